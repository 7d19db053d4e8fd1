#!/usr/bin/python3
"""Tests the commands around recipes: their list, their copies, wrong folders, and crash points.

Usage: commands_test.py HOLDFAST [TEST...]
"""
import json
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "backups"))
from verdicts import BACKUP, DISK, SALT, SANDBOX, need_abilities, need_system, plan, status_of  # noqa: E402

HOLDFAST = str(Path(sys.argv.pop(1)).resolve())
SHIPPED = sorted(file.parent.name for file in HERE.glob("*/recipe.textproto"))
POWER_AFTER_ARCHIVING = plan(BACKUP, "action: ARCHIVE", "action: ARCHIVE fault: POWER_AFTER", FORMAT="tar", WAL_METHOD="stream")


class InFolder(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def holdfast(self, *words: str, status: int = 0) -> str:
        done = subprocess.run([HOLDFAST, *words], cwd=self.folder, text=True, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, check=False)
        self.assertEqual(done.returncode, status, done.stdout)
        return done.stdout

    def copy(self, recipe: str, name: str = "mine") -> Path:
        self.holdfast("recipes", "copy", str(HERE / recipe), name)
        return self.folder / name

    def replace(self, file: Path, old: str, new: str) -> None:
        text = file.read_text()
        self.assertIn(old, text)
        file.write_text(text.replace(old, new))


class Folders(InFolder):
    """These start no server."""

    def assert_refused(self, pattern: str, *words: str) -> None:
        lines = self.holdfast(*words, status=2).splitlines()
        self.assertEqual(len(lines), 1, lines)
        self.assertRegex(lines[0], pattern)

    def test_the_list_has_every_recipe(self) -> None:
        self.assertEqual([line.split()[0] for line in self.holdfast("recipes").splitlines()[1:]], SHIPPED)

    def test_a_copy_has_all_files_and_can_run_them(self) -> None:
        def files(folder: Path) -> dict[Path, tuple[bytes, bool]]:
            return {path.relative_to(folder): (path.read_bytes(), os.access(path, os.X_OK))
                    for path in folder.rglob("*") if path.is_file()}

        for recipe in SHIPPED:
            self.assertIn(f"--recipe=my-{recipe}", self.holdfast("recipes", "copy", recipe, f"my-{recipe}"))
            self.assertEqual(files(self.folder / f"my-{recipe}"), files(HERE / recipe))

    def test_a_copy_replaces_nothing(self) -> None:
        backup = self.copy("etcdctl") / "backup"
        backup.write_text("edited")
        self.assert_refused("mine: it exists", "recipes", "copy", "pg_dump", "mine")
        self.assertEqual(backup.read_text(), "edited")

    def test_an_unknown_name_gets_the_known_ones(self) -> None:
        self.assert_refused("pgdump: .*pg_dump", "run", "--recipe=pgdump")
        self.assert_refused("pgdump: .*pg_dump", "recipes", "copy", "pgdump", "mine")

    def test_wrong_options_get_their_line(self) -> None:
        first = 'system: "postgres"\n'
        for number, (text, reason) in enumerate([
                ("durabel: true", "durabel"),
                ('covers: "all"', "rows, database or server"),
                ('targets: ["name", "lsn"]', "name, latest and time"),
                ('targets: ["name", "time"]', "needs archive"),
                ('repository: "backups"', "absolute path"),
                ('choices { name: "A B" values: "x" }', "environment variable"),
                ('choices { name: "A" }', "no values")]):
            with self.subTest(text):
                (self.copy("pg_dump", f"r{number}") / "recipe.textproto").write_text(first + text + "\n")
                self.assert_refused(rf"r{number}/recipe.textproto:2\b.*{reason}", "run", f"--recipe=r{number}")

    def test_missing_files_are_named(self) -> None:
        for file in ("recipe.textproto", "backup", "restore"):
            with self.subTest(file):
                (self.copy("pg_dump", f"no-{file}") / file).unlink()
                self.assert_refused(f"no-{file}/{file}: ", "run", f"--recipe=no-{file}")

    def test_a_script_must_be_executable(self) -> None:
        (self.copy("pg_dump") / "expire").chmod(0o644)
        self.assert_refused("mine/expire.*chmod", "run", "--recipe=mine")

    def test_a_script_that_nothing_would_run_is_named(self) -> None:
        (self.copy("pg_dump") / "setup.sh").write_text("#!/bin/sh\n")
        for name, text in (("README.md", "setup.sh"), ("setup.sh~", "setup.sh"), ("other.sh", "# setup.sh\n./my-setup.sh")):
            (self.folder / "mine" / name).write_text(text)
        self.assert_refused("mine/setup.sh: .*rename it to setup", "run", "--recipe=mine")


class Sqlite(InFolder):
    def setUp(self) -> None:
        need_system(HOLDFAST, "sqlite")
        need_abilities(HOLDFAST, SANDBOX)
        super().setUp()
        self.recipe = self.copy("sqlite-backup")

    def test_a_recipe_that_the_sandbox_hides_is_refused(self) -> None:
        with tempfile.TemporaryDirectory(dir="/dev/shm") as hidden:
            self.copy("sqlite-backup", hidden + "/mine")
            self.assertIn("there is no such recipe in the sandbox", self.holdfast("run", f"--recipe={hidden}/mine", status=2))

    def test_the_bare_tool_runs_only_on_request(self) -> None:
        need_abilities(HOLDFAST, DISK)
        self.copy("sqlite-dump", "dump")
        power = ["enumerate", "--recipe=dump", "--setting=COMPRESS=none", "--fault=POWER_AFTER", "--every=4", "--folders=0"]
        self.holdfast(*power)
        self.assertIn("the power went", self.holdfast(*power, "--setting=BARE=with-options", status=1))
        self.assertIn('"no", "yes"', self.holdfast("run", "--recipe=mine", "--setting=BARE=maybe", status=2))

    def test_a_list_of_tables_that_is_out_of_date_is_found_if_ddl_is_allowed(self) -> None:
        need_abilities(HOLDFAST, DISK)
        ddl = ["enumerate", "--recipe=mine", "--setting=RESTORE=cp", "--fault=CHANGES", "--folders=0"]
        self.assertRegex(self.holdfast(*ddl), "PASS: .* [1-9][0-9]* struck")
        # The script takes the names of the tables first, and drops the others from its copy.
        tables = "SELECT group_concat(quote(name)) FROM sqlite_schema"
        self.replace(self.recipe / "backup", "sqlite3 -bail", f'names=$(sqlite3 "$SQLITE_DATABASE" "{tables}")\n'
                     'echo "$names" >"$new/names"\nsqlite3 -bail')
        others = "SELECT 'DROP ' || type || ' IF EXISTS ' || name || ';' FROM sqlite_schema WHERE name NOT IN ($names)"
        self.replace(self.recipe / "backup", '\n[ "$BARE" != no ]', f'drops=$(sqlite3 "$new/db" "{others}")\n'
                     'sqlite3 "$new/db" "$drops"\n[ "$BARE" != no ]')
        self.assertIn("exits with 0 although native commands ran", self.holdfast(*ddl, status=1))
        self.replace(self.recipe / "recipe.textproto", "allows_ddl: true\n", "")
        self.holdfast(*ddl)

    def test_a_known_defect_does_not_end_the_search_for_a_mistake(self) -> None:
        need_abilities(HOLDFAST, DISK)
        # The list fills the disk, which sqlite3 overlooks, before it comes to the faults of a restore.
        self.replace(self.copy("sqlite-dump", "dump") / "restore", "set -euo pipefail", "trap 'exit 0' EXIT")
        output = self.holdfast("run", "--recipe=dump", "--setting=COMPRESS=none", "--jobs=1", "--no-minimize", "--repeat=0", "--out=out",
                               "--known=all", "--keep-going=1", status=1)
        self.assertIn("restore.hides-failure", output)
        self.assertRegex(output, r"1 new\. Besides: \d+ known")

    def test_a_known_cause_that_cuts_the_list_short_is_no_pass(self) -> None:
        # The run that counts the places of restores and expiries has a fifth backup.
        self.replace(self.recipe / "backup", 'echo "$name"', '((HOLDFAST_NUMBER == 5)) || echo "$name"')
        run = ["run", "--recipe=mine", "--setting=RESTORE=cp", "--faults=none", "--jobs=1", "--no-minimize", "--repeat=0"]
        self.holdfast(*run, "--out=first", status=1)
        causes = json.loads((self.folder / "first/campaign.json").read_text())["causes"]
        (self.folder / "known").write_text("".join(
            f'known {{ cause: "{cause["id"]}" reason: "r" link: "https://example.org/1" expires: "2999-01-01" }}\n' for cause in causes))
        self.assertIn("the list of faults lacks entries", self.holdfast(*run, "--out=second", "--known=known", status=3))

    def test_a_fault_that_has_no_place_does_not_pass(self) -> None:
        self.assertIn(" 0 struck", self.holdfast("enumerate", "--recipe=mine", "--setting=RESTORE=cp", "--fault=CUT", status=3))

    def test_a_power_loss_reaches_files_outside_the_repository(self) -> None:
        need_abilities(HOLDFAST, DISK)
        (store := self.folder / "store").mkdir()
        self.replace(self.recipe / "backup", 'mv "$new" ', f'cp "$new/db" {store}/"$name"\nmv "$new" ')
        self.replace(self.recipe / "restore", 'cp "$backup/db"', f'cp {store}/"$name"')
        (self.folder / "plan").write_text(plan(BACKUP, f"{BACKUP} fault: POWER_AFTER", RESTORE="cp"))
        self.assertIn("the power went", self.holdfast("run", "--recipe=mine", "--plan=plan", "--no-minimize", "--repeat=0", status=1))

    def test_the_lock_of_an_editor_and_a_script_that_is_called_do_no_harm(self) -> None:
        (self.recipe / ".#backup").symlink_to("me@host.1234")
        (self.recipe / "setup.sh").write_text("true\n")
        self.replace(self.recipe / "backup", "set -euo pipefail\n", "set -euo pipefail\n. ./setup.sh\n")
        (self.recipe / "archive").touch()
        output = self.holdfast("systems", "test", "sqlite", "--recipe=mine")
        self.assertIn("does not run setup.sh, since it is not named setup", output)
        self.assertIn("does not run archive, since the recipe lacks archive: true", output)

    def test_a_missing_interpreter_is_named(self) -> None:
        for line in ("#!/no/such/shell", "#!/usr/bin/env no-such-shell", "#!/usr/bin/env -S no-such-shell -u"):
            (self.recipe / "restore").write_text(line + "\n")
            self.assertRegex(self.holdfast("run", "--recipe=mine", status=2), "mine/restore:1: its interpreter .*shell")


class Litestream(InFolder):
    def test_the_list_has_a_checkpoint_between_two_backups_and_names_the_loss(self) -> None:
        programs = Path(os.environ.get("LITESTREAM_PREFIX", "/usr"))
        if not (programs / "bin/litestream").exists():
            self.skipTest("litestream is not installed")
        need_abilities(HOLDFAST, SANDBOX, DISK)  # Only the disk tells which program has written the backup.
        # This shard lacks the backups under load, which can meet the defect by chance.
        output = self.holdfast("run", f"--recipe={HERE / 'litestream'}", f"--programs={programs}", "--setting=SNAPSHOT=first",
                               "--shard=3/3", "--out=out", "--keep-going=1", "--jobs=1", "--no-minimize", "--repeat=0", status=1)
        self.assertIn("the list of faults, step 2: BACKUP; BACKUP,", output)
        self.assertIn("resembles the known defect litestream-lost-while-stopped", output)


class Mysql(InFolder):
    def test_a_server_that_is_killed_while_it_writes_the_backup_is_started_again(self) -> None:
        programs = f"--programs={os.environ['MYSQL_PREFIX']}"
        if not Path(os.environ["MYSQL_PREFIX"], "bin/mysqld").exists():
            self.skipTest("mysql is not installed")
        need_abilities(HOLDFAST, SANDBOX, DISK)
        # Whether its client or its supervisor ends first is a race, so there are several kills.
        kill = 'fault: KILL in_repository: true call { program: "mysqld" operation: "any-write" shape: ".new-#Z/data/*.ibd" nth: %d }'
        calm = f"{BACKUP} is_calm: true"
        (self.folder / "plan").write_text(plan(calm, *(f"{calm} {kill % nth}" for nth in range(1, 7))))
        output = self.holdfast("run", "--recipe=mysql-clone", programs, "--plan=plan", "--strict", "--no-minimize", "--repeat=0")
        self.assertRegex(output, "backup tool killed .*reported the failure 6 times")


class Etcd(InFolder):
    def setUp(self) -> None:
        need_system(HOLDFAST, "etcd")
        need_abilities(HOLDFAST, SANDBOX, DISK)
        super().setUp()

    def test_a_missing_program_is_named(self) -> None:
        self.replace(self.copy("etcdctl") / "recipe.textproto", '"flock"', '"no-such-tool"')
        self.assertIn("needs the program no-such-tool", self.holdfast("run", "--recipe=mine", status=2))

    def test_a_server_without_an_archive_command_needs_the_executable(self) -> None:
        recipe = self.copy("etcdctl")
        self.replace(recipe / "recipe.textproto", "needs:", "archive: true\nneeds:")
        self.assertIn("needs the executable archive", self.holdfast("run", "--recipe=mine", status=2))
        (recipe / "archive").write_text("#!/bin/sh\n")
        self.assertRegex(self.holdfast("run", "--recipe=mine", status=2), "mine/archive.*chmod")

    def test_crash_points_show_a_snapshot_under_its_final_name(self) -> None:
        recipe = self.copy("etcdctl")
        (recipe / "expire").unlink()
        self.replace(recipe / "backup", "/.new\n", "/$name\n")
        self.replace(recipe / "backup", 'mv "$new" "$HOLDFAST_REPOSITORY/$name"\n', "")
        points = ["--kind=process-death", "--samples=1", "--every=3", "--jobs=1"]
        self.assertIn("was killed", self.holdfast("enumerate", "--recipe=mine", *points, status=1))


class Postgres(InFolder):
    def setUp(self) -> None:
        need_system(HOLDFAST, "postgres")
        need_abilities(HOLDFAST, SANDBOX, DISK)
        super().setUp()

    def test_a_power_loss_after_the_only_backup_is_blamed_on_the_tool_only_if_a_file_is_cut(self) -> None:
        script = self.copy("pg_dump") / "backup"
        run = ["run", "--recipe=mine", f"--plan={HERE.parent / 'real/tools/pg_dump-plain-not-synced.plan'}", "--disk=xfs", "--repeat=0",
               "--no-minimize"]
        self.assertIn("resembles the known defect pg_dump-plain-not-synced", self.holdfast(*run, status=1))
        self.replace(script, 'sync "$HOLDFAST_REPOSITORY"', "true")
        self.assertNotIn("resembles", self.holdfast(*run, status=1))

    def test_a_recovery_may_fail_after_an_expiry_only_if_it_fetches_the_log_itself(self) -> None:
        script = self.copy("pg_basebackup") / "restore"
        self.replace(script.with_name("backup"), "tries < 50", "tries < 500")
        self.replace(script, "fetch=$", 'head -c 0 "$backup/tablespaces" || true; fetch=$')
        expiry = 'action: RESTORE restore_fault: EXPIRY call { program: "head" operation: "open" shape: "*" nth: 1 }'
        steps = plan(BACKUP, BACKUP, expiry, FORMAT="tar", WAL_METHOD="none")
        (self.folder / "plan").write_text(steps.replace(f"salt: {SALT}", "salt: 0"))  # It chooses the first backup.
        run = ["run", "--recipe=mine", "--plan=plan", "--strict", "--repeat=0", "--no-minimize"]
        self.assertRegex(self.holdfast(*run), "expiry during a restore +held: the command reported")
        right = script.read_text()
        script.write_text(right + '[ -e "$backup" ] || rm "$PGDATA/PG_VERSION"\n')
        self.assertIn("restore.hides-failure", self.holdfast(*run, status=1))
        script.write_text(right)
        self.replace(script, "$HOLDFAST_REPOSITORY/wal/%f", "$PGDATA/wal/%f")
        self.replace(script, "touch ", 'cp -r "$HOLDFAST_REPOSITORY/wal" "$PGDATA"; touch ')
        self.assertIn("restore.hides-failure", self.holdfast(*run, status=1))

    def test_a_restored_server_may_be_set_to_log_elsewhere(self) -> None:
        script = self.copy("pg_basebackup") / "restore"
        settings = "logging_collector=on log_destination=csvlog log_min_messages=panic"
        script.write_text(script.read_text() + f'printf "%s\\n" {settings} >>"$PGDATA/postgresql.auto.conf"\n')
        (self.folder / "plan").write_text(plan(BACKUP))
        self.assertRegex(self.holdfast("run", "--recipe=mine", "--plan=plan", "--strict", "--repeat=0", "--no-minimize"), " held in [1-9]")

    def test_a_bare_sync_makes_the_archive_durable(self) -> None:
        script = self.copy("pg_basebackup") / "archive-wal"
        self.replace(script.with_name("backup"), "tries < 50", "tries < 500")
        (self.folder / "power.plan").write_text(POWER_AFTER_ARCHIVING)
        run = ["run", "--recipe=mine", "--plan=power.plan", "--strict", "--disk=xfs", "--repeat=0", "--no-minimize"]
        script.write_text('#!/bin/sh\ncp "$1" "$2.new" && mv "$2.new" "$2" && sync\n')
        self.assertRegex(self.holdfast(*run), r"power lost afterwards +held")
        self.replace(script, " && sync", "")
        self.assertRegex(self.holdfast(*run, status=1), r"the power went.*\ncode: restore\.latest-(is-wrong|lacks-commits)\n")


if __name__ == "__main__":
    sys.exit(status_of(unittest.main(verbosity=2, exit=False).result))
