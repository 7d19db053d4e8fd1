"""comparison_test.py HOLDFAST [TEST...]: checks what the comparison of a user's backups excuses, and what it does not."""
from __future__ import annotations

import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from verdicts import (BACKUP, ONE_BACKUP, SANDBOX, Finding, expect_finding, expect_pass, need_abilities, need_system, plan, run_once,
                      status_of)

HOLDFAST = sys.argv[1]
SQL = 'sqlite3 -bail -cmd ".timeout 10000" "$SQLITE_DATABASE"'
PSQL = "psql -Xq -o /dev/null -v ON_ERROR_STOP=1 postgres"


class Pairs(unittest.TestCase):
    system: str
    save: str
    restore: str

    def setUp(self) -> None:
        need_system(HOLDFAST, self.system)
        need_abilities(HOLDFAST, SANDBOX)

    def verdict(self, *flags: str, save: str = "{}", restore: str = "{}", steps: str = ONE_BACKUP) -> subprocess.CompletedProcess[str]:
        """In the two commands, {} stands for the right one."""
        return run_once([HOLDFAST, "run", f"--system={self.system}", "--faults=none", "--save=set -e; " + save.replace("{}", self.save),
                         "--restore=set -e; " + restore.replace("{}", self.restore), *flags], steps)

    def expect(self, done: subprocess.CompletedProcess[str], code: str, sentence: str, *lines: str) -> None:
        expect_finding(done, Finding(code, sentence), is_search=False)
        for line in lines:
            self.assertIn(line, done.stdout)


class Sqlite(Pairs):
    system, save, restore = "sqlite", f'{SQL} ".backup $HOLDFAST_BACKUP/db"', f'{SQL} ".restore $HOLDFAST_BACKUP/db"'
    dump = f'{SQL} .dump ".print PRAGMA user_version = 17; PRAGMA application_id = 1215261796;" >"$HOLDFAST_BACKUP/sql"'
    load_dump = f'{SQL} <"$HOLDFAST_BACKUP/sql"'

    def test_a_backup_may_not_change_the_original(self) -> None:
        done = self.verdict(save=f"{SQL} 'UPDATE without_key SET b = 7 WHERE a = 2'; {{}}")
        self.expect(done, "backup.destroys-data", "", "without_key")
        self.expect(self.verdict(save=f"{SQL} 'UPDATE sample_values SET value = 7 WHERE id = 2'; {{}}"), "backup.changes-data", "", "id=2")

    def test_a_backup_may_keep_a_log_and_a_restore_a_mark(self) -> None:
        done = self.verdict(save=f"{{}}; {SQL} 'CREATE TABLE IF NOT EXISTS log (a); INSERT INTO log VALUES (1)'",
                            restore=f"{{}}; {SQL} 'CREATE TABLE mark (a)'", steps=plan(BACKUP, BACKUP))
        expect_pass(done, "itself writes to the table log", "the restore adds .* the table mark")

    def test_each_attempt_at_a_restore_has_a_fresh_machine(self) -> None:
        done = self.verdict(restore="trap 'touch /var/log/restored' EXIT; mv /var/log/restored /var/log/old; {}")
        self.expect(done, "restore.command-fails", "")

    def test_one_row_of_many_is_named_with_the_true_count(self) -> None:
        load = f"--load={SQL} 'CREATE TABLE big (id PRIMARY KEY, a); INSERT INTO big SELECT value, 1 FROM generate_series(1, 100000)'"
        done = self.verdict(load, restore=f"{{}}; {SQL} 'UPDATE big SET a = 2 WHERE id = 77777'")
        self.expect(done, "restore.rows-differ", "100,?000", "id=77777")

    def test_a_known_defect_is_a_warning_until_it_meets_the_users_data(self) -> None:
        expect_pass(self.verdict(save=self.dump, restore=self.load_dump), "warning: a known defect .* NUL")
        load = f"--load={SQL} 'CREATE TABLE mine (id PRIMARY KEY, a); INSERT INTO mine VALUES (1, char(97, 0, 98))'"
        self.expect(self.verdict(load, save=self.dump, restore=self.load_dump), "restore.rows-differ", "mine", "known defect")

    def test_a_defect_that_fails_the_whole_restore_is_a_warning(self) -> None:
        as_inf = f"""{self.dump}; sed -i 's/,\\(-\\?\\)\\(1e999\\|9\\.0e+999\\));$/,\\1Inf);/' "$HOLDFAST_BACKUP/sql" """
        expect_pass(self.verdict(save=as_inf, restore=self.load_dump), "warning: .* infinite real")

    def test_a_table_may_need_a_collation_of_the_application(self) -> None:
        make = ("import os, sqlite3; c = sqlite3.connect(os.environ['SQLITE_DATABASE']); c.create_collation('own', lambda a, b: 0); "
                "c.executescript('CREATE TABLE mine (id PRIMARY KEY, a COLLATE own UNIQUE, b); INSERT INTO mine VALUES (1, 2, 3);"
                "CREATE TABLE keyed (a COLLATE own PRIMARY KEY) WITHOUT ROWID')")
        load = f'--load=python3 -c "{make}"'
        expect_pass(self.verdict(load), "table mine needs a collation", "rows of the table keyed were not compared")
        self.expect(self.verdict(load, restore=f"{{}}; {SQL} 'UPDATE mine SET b = 4'"), "restore.rows-differ", "mine")

    def test_the_load_runs_once_for_a_campaign(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            load = f"--load={SQL} 'CREATE TABLE mine AS SELECT random() AS a'"
            save = f"{SQL} 'SELECT a FROM mine' >>{folder}/seen; {{}}"
            expect_pass(self.verdict(load, f"--writable={folder}", "--plans=2", "--seed=1", save=save, steps=""))
            first, *later = Path(folder, "seen").read_text("utf-8").split()
            self.assertEqual(set(later), {first})


class Postgres(Pairs):
    system, save, restore = "postgres", 'pg_dump -f "$HOLDFAST_BACKUP/sql" postgres', f'{PSQL} -f "$HOLDFAST_BACKUP/sql"'

    def test_provided_roles_are_those_of_the_original(self) -> None:
        load = f"""--load={PSQL} -c "CREATE ROLE app LOGIN CREATEDB PASSWORD 'p' IN ROLE shop_app; ALTER DATABASE postgres OWNER TO app" """
        roles = "psql -XAt -U app postgres -c 'SELECT FROM sample_orders'; pg_dumpall -r | grep ROLE"
        expect_pass(self.verdict(load, save='{}; pg_dumpall -r | grep ROLE >"$HOLDFAST_BACKUP/roles"',
                                 restore=f'{{}}; {roles} | cmp - "$HOLDFAST_BACKUP/roles"'))

    def test_tablespaces_are_provided(self) -> None:
        tablespace = """-c 'SET allow_in_place_tablespaces = on' -c "CREATE TABLESPACE fast LOCATION ''" """
        expect_pass(self.verdict(f"--load={PSQL} {tablespace} -c 'CREATE TABLE t (a int) TABLESPACE fast'"))

    def test_the_schema_public_may_be_made_anew_with_its_grants(self) -> None:
        anew = f"{PSQL} -c 'DROP SCHEMA public; CREATE SCHEMA public"
        expect_pass(self.verdict(restore=anew + "; GRANT USAGE ON SCHEMA public TO PUBLIC'; {}"))
        self.expect(self.verdict(restore=anew + "'; {}"), "restore.object-differs", "the access list of the schema public")

    def test_a_backup_may_not_harm_what_it_does_not_cover(self) -> None:
        self.expect(self.verdict(save=f"{{}}; {PSQL} -c 'ALTER ROLE shop_app NOLOGIN'"), "backup.changes-data", "", "shop_app")

    def test_a_database_that_is_made_anew_may_differ_with_a_note(self) -> None:
        load = f"--load={PSQL} -c 'GRANT CREATE ON DATABASE postgres TO shop_app'"
        anew = "dropdb -f --maintenance-db=template1 postgres; createdb --maintenance-db=template1 postgres"
        expect_pass(self.verdict(load, restore=anew + "; {}"), "another owner, other grants")
        expect_pass(self.verdict(restore=anew + " -T template0 -E SQL_ASCII; {}"), "another encoding")
        self.expect(self.verdict(save=f"{{}}; {PSQL} -c 'REVOKE CONNECT ON DATABASE postgres FROM PUBLIC'"), "backup.changes-data", "")

    def test_a_grant_on_a_catalog_is_no_new_object(self) -> None:
        self.expect(self.verdict(restore=f"{{}}; {PSQL} -c 'GRANT SELECT ON pg_authid TO PUBLIC'"), "restore.object-extra", "pg_authid")

    def test_a_definition_is_shown_as_it_is(self) -> None:
        load = f"--load={PSQL} -c 'CREATE VIEW v AS SELECT (id + 1) * 2 AS x FROM sample_values'"
        done = self.verdict(load, restore=f"{{}}; {PSQL} -c 'CREATE OR REPLACE VIEW v AS SELECT id + 1 * 2 AS x FROM sample_values'")
        self.expect(done, "restore.object-differs", "the view public.v", "id + 1) * 2")


if __name__ == "__main__":
    sys.exit(status_of(unittest.main(argv=[sys.argv[0], *sys.argv[2:]], verbosity=2, exit=False).result))
