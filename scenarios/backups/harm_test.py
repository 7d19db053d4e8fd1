#!/usr/bin/python3
"""Properties: a run changes nothing beside a user's script, keeps within its limits, and passes no secret on.

Usage: harm_test.py HOLDFAST [TEST...], as root. All that a script could reach here was made by the test.
"""
import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from verdicts import BACKUP, ONE_BACKUP, SANDBOX, SKIPPED, need_abilities, need_system, plan, status_of

HOLDFAST = Path(sys.argv.pop(1)).resolve()
SAVE = """sqlite3 -bail "$SQLITE_DATABASE" '.timeout 10000' ".backup $HOLDFAST_BACKUP/db" """
RESTORE = """sqlite3 -bail "$SQLITE_DATABASE" '.timeout 10000' ".restore $HOLDFAST_BACKUP/db" """
KEEPS_THREE = f"""{SAVE} && cp "$HOLDFAST_BACKUP/db" "backups/$(date +%s).db" && ls -t backups/* | tail -n +4 | xargs rm"""
CONNECTS = """/usr/bin/python3 -c 'import socket; socket.socket(socket.AF_UNIX).connect("relative.sock")'"""
RECIPE = Path(__file__).resolve().parents[1] / "recipes/sqlite-backup"
SECRET = "Tr0ub4dor-3"


class InFolder(unittest.TestCase):
    user = "root"

    def setUp(self) -> None:
        need_system(str(HOLDFAST), "sqlite")
        need_abilities(str(HOLDFAST), SANDBOX)
        # The folders of the user lie below one of root.
        top = Path(self.enterContext(tempfile.TemporaryDirectory()))
        top.chmod(0o755)
        self.folder, self.tmp, self.holdfast = top / "working", top / "tmp", HOLDFAST
        for folder in (self.folder, self.folder / "backups", self.tmp):
            folder.mkdir()
            shutil.chown(folder, self.user, "nogroup")
        for age, name in enumerate(("new", "middle", "old"), 1):
            (self.folder / "backups" / name).write_text(name)
            shutil.chown(self.folder / "backups" / name, self.user, "nogroup")
            os.utime(self.folder / "backups" / name, (0, 1000 - age))
        if self.user != "root":  # The build may lie where this user can't read.
            shutil.copytree(HOLDFAST.parent, top / "bin", ignore=shutil.ignore_patterns("CMakeFiles", "*_test", "*.a", "*-server"))
            self.holdfast = top / "bin/holdfast"

    def call(self, status: int, *words: str) -> str:
        done = subprocess.run([str(self.holdfast), *words], cwd=self.folder, env=os.environ | {"TMPDIR": str(self.tmp)},
                              user=self.user, group="nogroup", extra_groups=[], text=True, check=False,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, status, done.stdout)
        return done.stdout

    def try_once(self, status: int, save: str, *flags: str) -> str:
        return self.call(status, "systems", "test", "sqlite", f"--save={save}", f"--restore={RESTORE}", *flags)

    def backups(self) -> dict[str, bytes]:
        return {file.name: file.read_bytes() for file in (self.folder / "backups").iterdir()}


class Root(InFolder):
    def test_real_backups_beside_the_script_stay(self) -> None:
        before = self.backups()
        self.assertIn("wrote backups/#.db, and removed backups/old; the sandbox has undone that", self.try_once(0, KEEPS_THREE))
        self.assertEqual(self.backups(), before)

    def test_a_writable_folder_is_written_and_the_verdict_says_how(self) -> None:
        self.assertIn("really written, your commands wrote backups/#.db, and removed backups/old",
                      self.try_once(0, KEEPS_THREE, "--writable=."))
        self.assertNotIn("old", self.backups())

    def test_a_socket_with_a_relative_path_is_out_of_reach(self) -> None:
        listener = self.enterContext(socket.socket(socket.AF_UNIX))
        self.addCleanup(os.chdir, Path.cwd())
        os.chdir(self.folder)
        listener.bind("relative.sock")
        Path("relative.sock").chmod(0o777)
        listener.listen()
        listener.setblocking(False)
        for flags in ((), ("--writable=.",)):
            self.try_once(0, f"test -e relative.sock && ! {CONNECTS} && {SAVE}", *flags)
        self.assertRaises(BlockingIOError, listener.accept)
        self.try_once(0, f"{CONNECTS} && {SAVE}", "--no-sandbox")
        listener.accept()[0].close()

    def test_a_process_beside_the_run_is_out_of_reach(self) -> None:
        with subprocess.Popen(["cat"], stdin=subprocess.PIPE, user=self.user) as marker:
            self.try_once(0, f"! grep -qx cat /proc/{marker.pid}/comm && {SAVE}")
            self.assertIsNone(marker.poll())

    def test_the_settings_of_the_kernel_can_only_be_read(self) -> None:
        # The host name stays the same, so the test does no harm if it fails.
        self.try_once(0, f"! uname -n >/proc/sys/kernel/hostname && {SAVE}")

    def test_temporary_files_can_be_made(self) -> None:
        self.try_once(0, f"mktemp && {SAVE}")

    def test_without_a_sandbox_sudo_can_work(self) -> None:
        self.try_once(0, f"grep -q 'NoNewPrivs:.0' /proc/self/status && {SAVE}", "--no-sandbox")

    def test_what_the_overlay_can_not_do_is_no_finding(self) -> None:
        (self.folder / "log").touch()
        shutil.chown(self.folder / "log", self.user, "users")
        for command in ("echo more >>log", """/usr/bin/python3 -c 'import os; os.rename("backups", "old")'"""):
            output = self.call(0 if self.user == "root" else 2, "systems", "test", "sqlite", f"--save={SAVE}",
                               f"--restore={command} && {RESTORE}")
            self.assertEqual("name the folder with --writable" in output, self.user != "root", output)
        self.assertEqual(len(self.backups()), 3)


class OrdinaryUser(Root):
    user = "nobody"

    def test_a_file_of_a_recipe_that_can_not_be_read_is_named_unless_it_is_hidden(self) -> None:
        recipe = shutil.copytree(RECIPE, self.folder / "mine")
        (recipe / ".backup.swp").touch(0o600)
        self.call(0, "systems", "test", "sqlite", "--recipe=mine")
        (recipe / "settings").touch(0o600)
        self.assertIn("mine/settings: cannot be read", self.call(2, "systems", "test", "sqlite", "--recipe=mine"))


class Limits(InFolder):
    def test_a_full_sandbox_is_refused_and_is_no_finding(self) -> None:
        fills = 'for i in $(seq 30); do fallocate -l 100M "backups/$i"; done; false'
        self.assertIn("have filled the sandbox", self.try_once(2, fills))
        self.assertIn("have filled the sandbox", self.try_once(2, "fallocate -l 3G large"))
        self.assertIn("have filled the sandbox",
                      self.call(2, "run", "--system=sqlite", f"--save={SAVE}", f"--restore={fills}", "--plans=1", "--jobs=1"))

    def test_what_this_machine_lacks_is_no_finding_and_hides_none(self) -> None:
        for name, text in (("direct", "#!/no/such"), ("by-env", "#!/usr/bin/env no-such"), ("calls", "#!/bin/sh\nno-such")):
            (self.folder / name).write_text(text + "\n")
            (self.folder / name).chmod(0o755)
        cases = dict.fromkeys(("A=1 ./direct", "true && ./by-env", "./calls", "set -x; : ON_ERROR_STOP; no-such"),
                              (2, "a program that is missing"))
        cases['ln "$HOLDFAST_BACKUP/db" db'] = (2, "different file systems")
        cases['cat "$HOLDFAST_BACKUP/other" || no-such'] = (1, "other: No such file")
        for restore, (status, words) in cases.items():
            self.assertIn(words, self.call(status, "systems", "test", "sqlite", f"--save={SAVE}", f"--restore={restore}"))

    def test_a_restore_that_has_worked_is_not_excused_by_a_missing_program(self) -> None:
        (self.folder / "plan").write_text(plan(BACKUP, BACKUP))
        output = self.call(1, "run", "--system=sqlite", f"--save={SAVE}", f"--restore=no-such; mkdir once && {RESTORE}", "--plan=plan",
                           "--writable=.", "--no-minimize", "--repeat=0")
        self.assertIn("code: restore.command-fails", output)

    def test_ctrl_c_is_neither_a_finding_nor_a_pass(self) -> None:
        with subprocess.Popen([HOLDFAST, "systems", "test", "sqlite"], stdout=subprocess.PIPE, text=True, process_group=0) as holdfast:
            assert holdfast.stdout
            holdfast.stdout.readline()
            os.killpg(holdfast.pid, signal.SIGINT)
            self.assertNotIn("WRONG", holdfast.stdout.read())
        self.assertEqual(holdfast.returncode, 3)

    def test_endless_output_is_refused(self) -> None:
        self.assertIn("has printed more than 1 GiB", self.try_once(2, "fallocate -l 1025M /dev/stdout; sleep infinity"))

    def test_only_the_beginning_of_a_long_line_is_read(self) -> None:
        output = self.call(1, "systems", "test", "sqlite", f"--save={SAVE}",
                           "--restore=printf 'error: '; truncate -s 1T /dev/stdout; printf '\\nlast words\\n'; false")
        self.assertRegex(output, "error: (.|\n)*last words")


class Secrets(InFolder):
    def files_with_secret(self) -> list[str]:
        return [file.name for file in self.folder.rglob("*") if file.is_file() and SECRET.encode() in file.read_bytes()]

    def test_only_the_state_of_a_campaign_has_a_password(self) -> None:
        restore = f'set -x; export DB_PASSWORD={SECRET}; echo "$DB_PASSWORD"; false'
        commands = (f"--save=MYSQL_PWD={SECRET} {SAVE}", f"--restore={restore}")
        output = self.call(1, "run", "--system=sqlite", *commands, "--out=out", "--plans=1", "--seed=1", "--jobs=1",
                           "--no-minimize", "--repeat=0")
        self.assertIn("DB_PASSWORD=***", output)
        self.assertNotIn(SECRET, output)
        self.assertEqual(self.files_with_secret(), ["state"])
        finding = next((self.folder / "out/findings").iterdir())
        (finding / "minimal.textproto").write_text(ONE_BACKUP)
        self.call(1, "replay", str(finding))
        shutil.copytree(finding, self.folder / "passed-on")
        self.assertIn("--save is masked", self.call(2, "replay", "passed-on"))
        self.call(1, "replay", "passed-on", *commands)

    def test_a_secret_of_the_environment_stays_masked_in_another_environment(self) -> None:
        with mock.patch.dict(os.environ, MY_TOKEN=SECRET):
            self.call(1, "run", "--system=sqlite", f"--save={SAVE}", f"--restore=false {SECRET}", "--out=out", "--plans=1", "--seed=1",
                      "--jobs=1", "--no-minimize", "--repeat=0")
        self.call(1, "run", "--resume", "--out=out")
        self.call(1, "merge", "out", "--out=merged")
        self.assertEqual(self.files_with_secret(), ["state", "state"])

    def test_a_password_that_is_set_before_the_trace_begins_is_masked(self) -> None:
        (self.folder / "settings").write_text(f"DB_PASSWORD=other-{SECRET[::-1]}\n")
        (self.folder / "script").write_text(f'. "$(dirname "$0")/settings"; TOKEN={SECRET}\nset -x; false $TOKEN $DB_PASSWORD\n')
        self.assertIn("+ false *** ***", self.call(1, "systems", "test", "sqlite", f"--save={SAVE}", "--restore=bash script"))

    def test_a_password_in_the_name_of_a_backup_is_masked(self) -> None:
        backup = shutil.copytree(RECIPE, self.folder / "mine") / "backup"
        backup.write_text(backup.read_text().replace('echo "$name"', f'echo "sftp://me:{SECRET}@host/$name"'))
        output = self.call(1, "systems", "test", "sqlite", "--recipe=mine")
        self.assertIn("sftp://me:***@", output)
        self.assertNotIn(SECRET, output)

    def test_a_password_where_a_long_line_is_cut_is_masked(self) -> None:
        (self.folder / "line").write_text(f"{'.' * 4075} https://me:{SECRET}@example.org/{'.' * 5000}\n")
        output = self.call(1, "systems", "test", "sqlite", f"--save={SAVE}", "--restore=cat line; false")
        self.assertIn("https://me:***@", output)


if __name__ == "__main__":
    if os.geteuid() != 0:
        print("this test needs root")
        sys.exit(SKIPPED)
    sys.exit(status_of(unittest.main(verbosity=2, exit=False).result))
