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
from backups_test import problem_of  # noqa: E402
from cases import STOP, Case, sh  # noqa: E402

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
CASES = [
    Case("backup", "sqlite", sh(f'{SQLITE} ".backup $HOLDFAST_BACKUP/db"'), sh(f'{SQLITE} ".restore $HOLDFAST_BACKUP/db"')),
    Case("vacuum-into", "sqlite", sh(f"""{SQLITE} "VACUUM INTO '$HOLDFAST_BACKUP/db'" """), COPY_BACK),
    Case("copy-of-open-file", "sqlite", sh('cp "$SQLITE_DATABASE" "$HOLDFAST_BACKUP/db"'), COPY_BACK,
         mistake="The latest commits are in the WAL, and a checkpoint may change the file meanwhile."),
    Case("dump-without-header", "sqlite", sh(f'{SQLITE} .dump >"$HOLDFAST_BACKUP/dump"'), LOAD,
         mistake="A dump lacks the numbers in the file's header.", finding="user_version|application_id"),
]
HAS_DISKS = subprocess.run(["sh", "-c", "unshare --mount true <>/dev/fuse"], capture_output=True, check=False).returncode == 0 \
    if Path("/dev/fuse").exists() else False
needs_disks = unittest.skipUnless(HAS_DISKS, "no disk can fail here")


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

    @needs_disks
    def test_a_loss_of_power_takes_only_what_was_not_synced(self) -> None:
        steps = PUT.format(1) + "".join(
            f"steps {{ gap_us: 1000000 salt: {salt} fault {{ crash {{ {NODE} kind: POWER_LOSS restart_after_us: 100000 }} }} }}"
            + GET + PUT.format(salt) for salt in range(2, 5))
        self.run_plan(0, steps)
        self.assertIn("FOUND", self.run_plan(1, steps, NEVER_SYNCS, "--no-minimize", "--repeat=0"))

    @needs_disks
    def test_a_disk_fails_for_the_processes(self) -> None:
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
        self.run_plan(1, WORK, FORGETS_TRIGGERS, "--times=5", "--repeat=1", "--minimize-seconds=600")
        finding, = (self.folder / "out").iterdir()
        self.assertRegex(self.run_words(1, "bash", finding / "defect.sh"), r"(?s)< definition: s\d_g1.*DEFECT")
        self.assertIn("The defect did not show.", self.run_words(0, "bash", finding / "defect.sh", "--control"))
        self.assertTrue((finding / "evidence/backup.tar.gz").exists())


@unittest.skipUnless(shutil.which("sqlite3"), "sqlite3 is not installed")
class Commands(unittest.TestCase):
    def test_right_ones_pass_and_wrong_ones_get_a_finding(self) -> None:
        for case in CASES:
            with self.subTest(case.name):
                self.assertEqual(problem_of(case, [str(HOLDFAST), "run", "--system=sqlite", "--setting=journal_mode=wal"], ""), "")


if __name__ == "__main__":
    unittest.main()
