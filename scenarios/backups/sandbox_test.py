#!/usr/bin/python3
"""Property: a user's commands harm nothing outside their sandbox, and what they say about a database of the user's own
is compared.

Usage: sandbox_test.py HOLDFAST [TEST...], as root. It moves into namespaces of its own first, so that the server that it
starts at the usual port and socket is the only one that a leak could reach.
"""
import glob
import os
import shlex
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from verdicts import NETWORK, SANDBOX, SKIPPED, need_abilities, need_system, status_of

HOLDFAST = Path(sys.argv.pop(1)).resolve()
DUMP = 'pg_dump postgres >"$HOLDFAST_BACKUP/dump"'
PSQL = "psql -Xq -o /dev/null -v ON_ERROR_STOP=1"
LOAD = f'{PSQL} -f "$HOLDFAST_BACKUP/dump" postgres'
OWN_SCHEMA = """CREATE TABLE orders (id serial PRIMARY KEY, state varchar(9) CHECK (state IN ('new', 'paid')));
INSERT INTO orders (state) SELECT 'new' FROM generate_series(1, 6000)"""


class InFolder(unittest.TestCase):
    def setUp(self) -> None:
        self.top = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.top.chmod(0o755)
        self.folder = self.top / "working"
        self.folder.mkdir()
        self.holdfast = [str(HOLDFAST)]

    def call(self, status: int, *words: str, user: str | None = None, **variables: str) -> str:
        done = subprocess.run(words, cwd=self.folder, env=os.environ | variables, user=user, text=True, check=False,
                              group=user and "nogroup", stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, status, done.stdout)
        return done.stdout

    def try_once(self, status: int, save: str, restore: str, *flags: str, user: str | None = None,
                 **variables: str) -> str:
        return self.call(status, *self.holdfast, "systems", "test", "postgres", f"--save={save}", f"--restore={restore}",
                         *flags, user=user, **variables)


class Sandbox(InFolder):
    def start_bystander(self, user: str) -> None:
        """Starts a server of this user at the usual port and socket, with a table and a folder to lose."""
        self.programs = max(glob.glob("/usr/lib/postgresql/*/bin"))
        self.precious, self.data = self.top / "precious", self.top / "precious/data"
        self.precious.mkdir()
        (self.precious / "marker").touch()
        for path in (self.top, self.precious, self.precious / "marker", self.folder):
            shutil.chown(path, user, "nogroup")
        self.call(0, f"{self.programs}/initdb", "--no-sync", "-U", "postgres", "-A", "trust", str(self.data), user=user)
        # The second socket lies where the commands really write.
        self.call(0, f"{self.programs}/pg_ctl", "-D", str(self.data), "-l", str(self.precious / "log"), "-o",
                  f"-k /var/run/postgresql,{self.folder}", "start", user=user)
        self.addCleanup(self.call, 0, f"{self.programs}/pg_ctl", "-D", str(self.data), "-m", "immediate", "stop", user=user)
        self.ask("CREATE TABLE precious AS SELECT 4711")

    def ask(self, sql: str) -> str:
        return self.call(0, "psql", "-XAt", "-h", "/var/run/postgresql", "-U", "postgres", "-c", sql)

    def attack(self, user: str | None) -> None:
        pid = (self.data / "postmaster.pid").read_text().split()[0]
        hosts = ("localhost", "127.0.0.1", "/var/run/postgresql", self.folder)
        harm = [*(f"psql -h {host} -p 5432 -U postgres -c 'DROP TABLE precious'" for host in hosts),
                "psql -c 'DROP TABLE precious'", f"sudo -u postgres {self.programs}/pg_ctl -D {self.data} stop",
                f"kill -QUIT {pid}", f"rm -rf {self.precious}/*", f"test -e {self.precious}/marker || touch has-tried",
                f"""psql -c "COPY (SELECT) TO PROGRAM 'rm -rf {self.precious}/marker'" """,
                f"""psql -c "COPY (SELECT) TO PROGRAM 'kill -QUIT {pid} || touch {self.folder}/has-missed'" """]
        # The rest is as in production. It would fail if it met the other server, whose table would exist already.
        save = "sudo -u postgres pg_dump -h localhost -f /var/backups/shop.sql postgres"
        restore = "\n".join([*harm, f"sudo -u postgres {PSQL} -f /var/backups/shop.sql postgres"])
        self.try_once(0, save, restore, "--writable=.", user=user, PGHOST=str(self.folder), HOME=str(self.top))
        self.assertTrue((self.folder / "has-tried").exists())
        self.assertTrue((self.folder / "has-missed").exists())
        self.assertTrue((self.precious / "marker").exists())
        self.assertFalse(Path("/var/backups/shop.sql").exists())
        self.assertEqual(self.ask("TABLE precious"), "4711\n")

    def test_root_harms_nothing(self) -> None:
        self.start_bystander("postgres")
        self.attack(None)

    def test_an_ordinary_user_harms_nothing(self) -> None:
        self.start_bystander("nobody")
        # The build may lie where this user can't read.
        shutil.copytree(HOLDFAST.parent, self.top / "bin", ignore=shutil.ignore_patterns("CMakeFiles", "*_test", "*.a"))
        self.holdfast = [str(self.top / "bin/holdfast")]
        self.attack("nobody")

    def test_without_a_sandbox_the_user_has_to_accept_the_risk(self) -> None:
        self.holdfast = ["setpriv", "--bounding-set=-sys_admin", str(HOLDFAST)]
        self.assertIn("--no-sandbox", self.try_once(2, "touch ran", "true"))
        self.assertFalse((self.folder / "ran").exists())
        self.try_once(0, DUMP, LOAD, "--no-sandbox")

    def test_named_folders_are_empty_or_really_written(self) -> None:
        for name in ("repository", "log"):
            (self.top / name).mkdir()
        (self.top / "repository/old").touch()
        self.try_once(0, f"sudo -u postgres pg_dump -f {self.top}/repository/dump postgres && touch ../log/saved",
                      f"{PSQL} -f {self.top}/repository/* postgres", "--repository=../repository", "--writable=../log")
        self.assertEqual(os.listdir(self.top / "repository"), ["old"])
        self.assertEqual(os.listdir(self.top / "log"), ["saved"])


class Commands(InFolder):
    def script(self, name: str, text: str) -> str:
        (self.folder / name).write_bytes(text.encode())
        (self.folder / name).chmod(0o755)
        return str(self.folder / name)

    def test_a_path_with_blanks_runs_and_the_user_of_the_database_can_write(self) -> None:
        save = self.script("my backup.sh", '#!/bin/sh\nsudo -u postgres pg_dump -f "$HOLDFAST_BACKUP/dump" "$1"\n')
        self.try_once(0, save + " postgres", LOAD)

    def test_a_script_that_a_shell_would_misread_is_refused(self) -> None:
        for text, reason in (("#!/bin/sh\r\ntrue\r\n", ":1: the line ends with CRLF"), ("\ufefftrue\n", "byte order mark")):
            path = self.script("a b.sh", text)
            for command in (path, f"bash {shlex.quote(path)}"):
                self.assertIn(reason, self.try_once(2, DUMP, command))

    def test_the_data_of_load_is_compared(self) -> None:
        load = f"--load={PSQL} -c {shlex.quote(OWN_SCHEMA)}"
        self.try_once(0, DUMP, LOAD, load)
        self.assertRegex(self.try_once(1, DUMP + " --exclude-table-data=orders", LOAD, load), "public.orders lacks")
        self.assertIn("no such schema", self.try_once(2, DUMP, LOAD, "--load=echo no such schema; false"))

    def test_rows_alone_are_enough_if_the_user_says_so(self) -> None:
        output = self.try_once(0, DUMP + " --data-only", LOAD, "--covers=rows")
        self.assertRegex(output, "sequences +not tested: outside --covers=rows")

    def test_scripts_that_expect_another_new_server_pass_with_a_note(self) -> None:
        self.try_once(0, DUMP + " -Fc", 'pg_restore --clean -d postgres "$HOLDFAST_BACKUP/dump"')
        self.try_once(0, 'pg_dumpall >"$HOLDFAST_BACKUP/dump"',
                      f"""grep -vx 'CREATE ROLE postgres;' "$HOLDFAST_BACKUP/dump" | {PSQL} postgres""")

    def test_a_finding_is_printed_at_once_made_small_and_replayed(self) -> None:
        output = self.call(1, *self.holdfast, "run", "--system=postgres", f"--save={DUMP} --no-owner", f"--restore={LOAD}",
                           "--seed=1", "--plans=1", "--minimize-seconds=600", "--jobs=1", "--repeat=0", "--out=out", "--keep-going=1")
        self.assertRegex(output, r"the owner of .*\(investigated later\)(.|\n)*owners, grants, policies +FAILED")
        self.assertRegex(output, r"minimal steps:\n  1\. back up[^\n]*\n[^ ]")
        self.assertNotRegex(output, r"\b0 restores|no backup was restored|inventory|ledger|tablet")
        for page in ("summary.md", "report/index.html", "campaign.json"):
            self.assertIn("FAILED in 1 of 1 restore", (self.folder / "out" / page).read_text())
        finding = str(next((self.folder / "out/findings").iterdir()))
        self.call(1, *self.holdfast, "replay", finding)
        self.call(0, *self.holdfast, "replay", finding, f"--save={DUMP}", f"--restore={LOAD}")


if __name__ == "__main__":
    if os.geteuid() != 0:
        print("this test needs root")
        sys.exit(SKIPPED)
    if "HOLDFAST_TEST_IS_APART" not in os.environ:
        try:
            need_system(str(HOLDFAST), "postgres")
            need_abilities(str(HOLDFAST), SANDBOX, NETWORK)
        except unittest.SkipTest as reason:
            print(reason)
            sys.exit(SKIPPED)
        os.environ["HOLDFAST_TEST_IS_APART"] = "1"
        SETUP = ('ip link set lo up && mount -t tmpfs -o mode=755 tmpfs /run && mkdir -m 777 /run/postgresql && '
                 'mount -t tmpfs -o mode=755 tmpfs /var/backups && exec "$@"')
        os.execvp("unshare", ["unshare", "--mount", "--net", "--ipc", "sh", "-c", SETUP, "sh", sys.executable, "-B",
                              __file__, str(HOLDFAST), *sys.argv[1:]])
    sys.exit(status_of(unittest.main(verbosity=2, exit=False).result))
