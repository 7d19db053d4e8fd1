#!/usr/bin/python3
"""Properties of a system without a server: faults strike its processes, findings get scripts, and users' commands are judged.

Usage: sqlite_test.py HOLDFAST [TEST...]. The labels of commands, right and wrong, are model-labelled.
"""
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.append(str(HERE.parents[3] / "scenarios/backups"))
import verdicts  # noqa: E402
from backups_test import check  # noqa: E402
from cases import STOP, TORN, Case, after_changes, sh  # noqa: E402
from verdicts import BACKUP, DISK, SANDBOX, Finding, plan  # noqa: E402

HOLDFAST = Path(sys.argv.pop(1)).resolve()
HEAD = """format_version: 1 seed: 1 clients: 1 skip_epilogue: true
shape { nodes: 1 replication_factor: 1 tables: 1 tablets_per_table: 1 }
settings { name: "backup" value: ".backup" }
"""
PUT = 'steps {{ gap_us: 2000000 client {{ write {{ mutations {{ key: "k" value: "{}" }} }} }} }}\n'
GET = 'steps { gap_us: 2000000 client { get { key: "k" } } }\n'
NODE = "target { role: NODE node: 1 }"
# A driver with one change. The modules of the real one lie beside the command.
CHANGED = """#!/usr/bin/python3
import runpy
import sqlite_settings, sqlite_shell
from holdfast_sdk import embedded
{change}
runpy.run_path("{driver}", run_name="__main__")
"""
# It reports the state of a process of the node that has nothing to do with any request.
WATCHES = """
import threading, time
def watch(machine):
    process = machine.start(["sleep", "600"])
    while process.poll() is None:
        if ") T " in open(f"/proc/{process.pid}/stat").read():
            print("stopped", file=open("@/states", "a"))
        time.sleep(0.05)
    print("ended", process.returncode, file=open("@/states", "a"))
start, threads = embedded.Machine.start, []
def start_and_watch(machine, *words, **options):
    process = start(machine, *words, **options)
    if not threads:
        threads.append(threading.Thread(target=watch, args=[machine], daemon=True))
        threads[0].start()
    return process
embedded.Machine.start = start_and_watch
"""
NEVER_SYNCS = "sqlite_settings.Settings.pragmas = lambda *_: 'PRAGMA journal_mode=wal; PRAGMA synchronous=off;'"
NOTES_ERRORS = "sqlite_shell.without_place = lambda errors: print(errors, file=open('@/errors', 'a')) or errors"
ESCAPES = """
from subprocess import PIPE, Popen
embedded.Machine.start = lambda _, words, stdin=None: Popen(words, bufsize=0, stdin=stdin, stdout=PIPE, stderr=PIPE)
"""
NAMES_SERVER = """
import functools
from holdfast_sdk import messages
messages.NodeCommand = functools.partial(messages.NodeCommand, command=messages.Command(["true"]))
"""
FORGETS_TRIGGERS = """
import sqlite_backups
sqlite_backups.restore_runs = lambda _, file, database: [[database, f".restore {file}", "DROP TRIGGER IF EXISTS s1_g1"]]
"""
WORK = """steps { salt: 1 workload { kind: OWN_COMMANDS clients: 1 size: 30 rest_us: 20000 objects: 1 commands: ["trigger", "insert"] } }
steps { gap_us: 6000000 salt: 2 snapshot { create { snapshot: 1 tables: 0 } } }
steps { salt: 3 snapshot { restore { snapshot: 1 restoration: 1 } } }
"""

SQLITE = """sqlite3 -bail "$SQLITE_DATABASE" '.timeout 10000'"""
REMOVE = STOP + '\nrm -f "$SQLITE_DATABASE"*'
COPY_BACK = sh(REMOVE, 'cp "$HOLDFAST_BACKUP/db" "$SQLITE_DATABASE"')
LOAD = sh('sqlite3 -bail "$SQLITE_DATABASE" <"$HOLDFAST_BACKUP/dump"')
VACUUM_INTO = f"""{SQLITE} "VACUUM INTO '$HOLDFAST_BACKUP/db'" """
# In this copy only the second page, which has the table accounts, is of a later moment. Its first two changes may come from
# commits before the copy.
READ_ACCOUNTS = 'dd if="$SQLITE_DATABASE" bs=4096 skip=1 count=1 status=none'
TORN_COPY = sh(VACUUM_INTO, after_changes(f" <({READ_ACCOUNTS})", times=3), f'{READ_ACCOUNTS} of="$HOLDFAST_BACKUP/db" seek=1 conv=notrunc')
CASES = [
    Case("backup", "sqlite", sh(f'{SQLITE} ".backup $HOLDFAST_BACKUP/db"'), sh(f'{SQLITE} ".restore $HOLDFAST_BACKUP/db"')),
    Case("vacuum-into", "sqlite", sh(VACUUM_INTO), COPY_BACK),
    Case("copy-of-open-file", "sqlite", sh('cp "$SQLITE_DATABASE" "$HOLDFAST_BACKUP/db"'), COPY_BACK,
         mistake="The latest commits are in the WAL, and a checkpoint may change the file meanwhile.",
         finding=Finding("restore.mixed-moments", "older than the table accounts", searched=TORN), forced_save=TORN_COPY),
    Case("dump-without-header", "sqlite", sh(f'{SQLITE} .dump >"$HOLDFAST_BACKUP/dump"'), LOAD,
         mistake="A dump lacks the numbers in the file's header.",
         finding=Finding("restore.object-differs", "user_version|application_id")),
]
# Without `set -e`, these lines have the exit status of rm.
BY_WAY_OF_A_FILE = ("copy=$(mktemp)", f"""{SQLITE} "VACUUM INTO '$copy'" """, 'cp "$copy" "$HOLDFAST_BACKUP/db"', 'rm "$copy"')
# The watch of commands refuses a write of sqlite3, and the repository's disk one of cp.
FULL_AT_SYSTEM_CALL = f"{BACKUP} fault: FULL_DISK"
FULL_IN_REPOSITORY = f"{BACKUP} fault: FULL_DISK in_repository: true"


@unittest.skipUnless(shutil.which("sqlite3"), "sqlite3 is not installed")
class InFolder(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def run_words(self, status: int, *words: object) -> str:
        done = subprocess.run(list(map(str, words)), cwd=self.folder, text=True, errors="replace", check=False,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, status, done.stdout)
        return done.stdout

    def driver(self, change: str) -> Path:
        path = self.folder / "driver"
        path.write_text(CHANGED.format(change=change.replace("@", str(self.folder)), driver=HOLDFAST.parent / "holdfast-driver-sqlite"))
        path.chmod(0o755)
        return path

    def run_plan(self, status: int, steps: str, change: str = "", *flags: str) -> str:
        (self.folder / "plan").write_text(HEAD + steps)
        return self.run_words(status, HOLDFAST, "run", f"--system={self.driver(change)}", "--plan=plan", "--out=out", *flags)


class Faults(InFolder):
    def test_a_pause_stops_the_processes_and_a_crash_kills_them(self) -> None:
        self.run_plan(0, f"""{PUT.format(1)}
            steps {{ gap_us: 2000000 fault {{ pause {{ {NODE} resume_after_us: 4000000 }} }} }}
            steps {{ gap_us: 5000000 fault {{ crash {{ {NODE} restart_after_us: 100000 }} }} }} {GET}""", WATCHES)
        self.assertRegex((self.folder / "states").read_text(), r"^(stopped\n)+ended -9\n$")

    def test_a_loss_of_power_takes_only_what_was_not_synced(self) -> None:
        verdicts.need_abilities(str(HOLDFAST), DISK)
        steps = PUT.format(1) + "".join(
            f"steps {{ gap_us: 1000000 salt: {salt} fault {{ crash {{ {NODE} kind: POWER_LOSS restart_after_us: 100000 }} }} }}"
            + GET + PUT.format(salt) for salt in range(2, 5))
        self.run_plan(0, steps)
        # The row is missing if the first write is lost, and stale if a later one is.
        self.assertRegex(self.run_plan(1, steps, NEVER_SYNCS, "--no-minimize", "--repeat=0"),
                         r"\ncode: linearizability\.(row-missing|wrong-value)\n")

    def test_a_disk_fails_for_the_processes(self) -> None:
        verdicts.need_abilities(str(HOLDFAST), DISK)
        self.run_plan(0, f"""{PUT.format(1)}
            steps {{ gap_us: 2000000 fault {{ disk {{ {NODE} effect: NO_SPACE path_class: LOG lasting: true }} }} }}
            {PUT.format(2)} {GET}""", NOTES_ERRORS)
        self.assertRegex((self.folder / "errors").read_text(), "disk is full|disk I/O error")


class Conformance(InFolder):
    def test_processes_that_faults_miss_are_noticed(self) -> None:
        output = self.run_words(1, HOLDFAST, "systems", "test", self.driver(ESCAPES))
        self.assertEqual(re.findall(r"(?m)^(.*?) +WRONG .*faults miss the process", output), ["paused servers", "killed servers"], output)

    def test_a_server_is_refused(self) -> None:
        output = self.run_words(1, HOLDFAST, "systems", "test", self.driver(NAMES_SERVER))
        self.assertIn("names a server, although `describe` says `embedded`", output)


class Findings(InFolder):
    def test_a_wrong_restore_gets_a_script_and_keeps_its_backup(self) -> None:
        self.run_plan(1, WORK, FORGETS_TRIGGERS, "--repeat=1", "--minimize-seconds=600")
        finding, = (self.folder / "out").iterdir()
        self.assertRegex(self.run_words(1, "bash", finding / "defect.sh"), r"(?s)< definition: s\d_g1.*DEFECT")
        self.assertIn("The defect did not show.", self.run_words(0, "bash", finding / "defect.sh", "--control"))
        self.assertTrue((finding / "evidence/backup.tar.gz").exists())


@unittest.skipUnless(shutil.which("sqlite3"), "sqlite3 is not installed")
class Pairs(unittest.TestCase):
    """One right and one wrong pair, through the sandbox, the watch of commands and the disk."""

    def run_pair(self, options: str, *drills: str) -> "subprocess.CompletedProcess[str]":
        verdicts.need_abilities(str(HOLDFAST), SANDBOX, DISK)
        done: subprocess.CompletedProcess[str] = verdicts.run_once(
            [str(HOLDFAST), "run", "--system=sqlite", f"--save={sh(*BY_WAY_OF_A_FILE, options=options)}", f"--restore={COPY_BACK}"],
            plan(BACKUP, *drills))
        return done

    def test_the_right_pair_reports_a_full_disk(self) -> None:
        verdicts.expect_pass(self.run_pair("-eu", FULL_AT_SYSTEM_CALL, FULL_IN_REPOSITORY),
                             "rows +held in 3 restores", "disk full +held in 2 restores; the command reported the failure 2 times")

    def test_the_wrong_pair_hides_a_full_disk(self) -> None:
        finding = Finding("backup.hides-failure", "although the disk was full at the write to snapshot-2/db at byte 0 by cp")
        verdicts.expect_finding(self.run_pair("-u", FULL_IN_REPOSITORY), finding, is_search=False)


@unittest.skipUnless(shutil.which("sqlite3"), "sqlite3 is not installed")
class Commands(unittest.TestCase):
    duration = ""

    def test_right_ones_pass_and_wrong_ones_get_a_finding(self) -> None:
        for case in CASES:
            with self.subTest(case.name):
                check(case, str(HOLDFAST), settings=("--setting=journal_mode=wal",), duration=self.duration)


class CommandsInRandomPlans(Commands):
    duration = "5m"


if __name__ == "__main__":
    sys.exit(verdicts.status_of(unittest.main(verbosity=2, exit=False).result))
