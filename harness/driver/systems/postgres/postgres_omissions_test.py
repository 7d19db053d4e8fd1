"""Tests that the reader of PostgreSQL is complete, and that it takes equal things for equal."""
from __future__ import annotations

import contextlib
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

# With PGHOSTADDR or PGSERVICE, libpq would connect to somebody's own server, which these tests would empty.
for variable in [name for name in os.environ if name.startswith("PG")]:
    del os.environ[variable]

ROOT = Path(__file__).resolve().parents[4]
sys.path += [str(ROOT / "scenarios/backups"), str(ROOT / "harness/driver/sdk")]
import omissions  # noqa: E402
import psycopg2  # noqa: E402
from holdfast_sdk.groups import Groups  # noqa: E402
from holdfast_sdk.messages import Contrast, Objects  # noqa: E402
from postgres_catalogs import EXCLUDED_NAMES, OF_DATABASE, Reading  # noqa: E402
from postgres_cluster import Connection, query  # noqa: E402
from postgres_definitions import read_definitions  # noqa: E402
from postgres_servers import MAJOR, PROGRAMS, make_server_directory  # noqa: E402
from postgres_survey import Survey  # noqa: E402
from verdicts import status_of  # noqa: E402

SCHEMA = ROOT / "scenarios/backups/schemas/postgres.sql"
# These lines of a dump only set up the session.
SESSION = re.compile(r"SET (?!default_table)|SELECT pg_catalog.set_config|\\(un)?restrict|CREATE ROLE postgres;")
OPTIONS = "-c search_path= -c check_function_bodies=off -c allow_in_place_tablespaces=on"
USER = "postgres" if os.geteuid() == 0 else None


def statements_of(script: str) -> list[str]:
    statements, begin = [], 0
    script = re.sub(r"^(--.*|\\(un)?restrict .*)\n", "", script, flags=re.MULTILINE)
    script = re.sub(r"^\\connect .*", r"\g<0>;", script, flags=re.MULTILINE)
    for token in omissions.TOKEN.finditer(script):
        text = script[begin:token.end()].strip()
        if token[0] == ";" and ("BEGIN ATOMIC" not in text or text.endswith("END;")):
            statements.append(text)
            begin = token.end()
    return statements


class Server(omissions.Scratch):
    """With `is_whole`, what is dumped is the server. Otherwise it is the database `postgres`."""

    def __init__(self, cleanup: contextlib.ExitStack) -> None:
        self.folder = make_server_directory(cleanup.enter_context(tempfile.TemporaryDirectory()))
        self.groups, self.is_whole = Groups(self.folder), False
        self.survey = Survey("server", self.groups, {})
        self.run("initdb", "-D", "data", "-U", "postgres", "-A", "trust", "-E", "UTF8", "--no-locale", "--no-sync")
        self.run("pg_ctl", "start", "-D", "data", "-l", "log", "-o", f"-h '' -k {self.folder} -F -c autovacuum=off -c wal_level=logical")
        cleanup.callback(self.run, "pg_ctl", "stop", "-D", "data", "-m", "immediate")

    def run(self, program: str, *words: str) -> str:
        return subprocess.run([f"{PROGRAMS}/{program}", *words], cwd=self.folder, user=USER,
                              env={"PGHOST": self.folder, "PGUSER": "postgres", "PGCTLTIMEOUT": "600", "PATH": os.defpath},
                              check=True, text=True, stdout=subprocess.PIPE).stdout

    def connect(self, database: str = "postgres", options: str = "") -> Connection:
        connection = psycopg2.connect(host=self.folder, port=5432, user="postgres", dbname=database, options=options)
        connection.autocommit = True
        return connection

    def create(self, schema: str) -> None:
        self.is_whole = "CREATE DATABASE" in schema
        self.survey = Survey("server" if self.is_whole else "database", self.groups, {})
        if errors := self.restore(["SET search_path = public", *statements_of(schema)]):
            raise AssertionError(errors)

    def restore(self, statements: list[str]) -> list[str]:
        self._clear()
        errors = []
        with contextlib.ExitStack() as stack:
            connection = stack.enter_context(contextlib.closing(self.connect(options=OPTIONS)))
            for statement in statements:
                try:
                    if statement.startswith("\\connect"):
                        connection = stack.enter_context(contextlib.closing(self.connect(statement[:-1].split()[-1], OPTIONS)))
                    else:
                        query(connection, statement)
                except psycopg2.Error as error:
                    errors += [f"{statement}: {error}"] * (statement not in ("CREATE ROLE ann;", "CREATE ROLE bob;"))
        return errors

    def dump(self) -> list[str]:
        words = ["pg_dumpall"] if self.is_whole else ["pg_dump", "postgres"]
        script = re.sub(r"LOCATION 'pg_tblspc/\d+'", "LOCATION ''", self.run(*words, "--inserts"))
        return [statement for statement in statements_of(script) if not SESSION.match(statement)]

    def read(self) -> list[Objects.Object]:
        return self.survey.read(self.connect).objects

    def first_accepted(self, before: list[str], series: list[list[str]]) -> list[str]:
        def is_accepted(statement: str) -> bool:
            try:
                query(connection, "BEGIN; " + statement)
                return True
            except psycopg2.errors.ActiveSqlTransaction:
                return True  # It was parsed, but can't be tried in a transaction.
            except psycopg2.Error:
                return False
            finally:
                query(connection, "ROLLBACK")

        self.restore(before)
        with contextlib.closing(self.connect(options=OPTIONS)) as connection:
            return [found for statements in series if (found := next(filter(is_accepted, statements), None))]

    def _clear(self) -> None:
        with contextlib.closing(self.connect()) as connection:
            for (name,) in query(connection, "SELECT subname FROM pg_subscription"):
                query(connection, f"ALTER SUBSCRIPTION {name} DISABLE; ALTER SUBSCRIPTION {name} SET (slot_name = NONE)")
                query(connection, f"DROP SUBSCRIPTION {name}")
        with contextlib.closing(self.connect("template1")) as connection:
            query(connection, "UPDATE pg_database SET datistemplate = false WHERE datname = 'other'; DROP TABLE IF EXISTS public.t")
            for statement in ("DROP DATABASE postgres (FORCE)", "CREATE DATABASE postgres STRATEGY FILE_COPY"):
                query(connection, statement)
            for statement in ("DROP DATABASE IF EXISTS other (FORCE)", "DROP TABLESPACE IF EXISTS fast"):
                query(connection, statement)
            for (role,) in query(connection, "SELECT oid::regrole::text FROM pg_roles WHERE oid >= 16384"):
                query(connection, f"DROP OWNED BY {role}; DROP ROLE {role}")
            query(connection, "CREATE ROLE ann; CREATE ROLE bob")


@unittest.skipUnless(PROGRAMS and shutil.which("sort"), "PostgreSQL is not installed")
class ServerTest(unittest.TestCase):
    def setUp(self) -> None:
        self.server = Server(self.enterContext(contextlib.ExitStack()))


class ReaderTest(ServerTest):
    def differences(self, first: str, second: str) -> list[str]:
        self.server.create(first)
        original = self.server.read()
        self.assertEqual(self.server.restore(["SET search_path = public", *statements_of(second)]), [])
        return omissions.differences(original, self.server.read(), self.server.groups)

    def test_each_catalog_is_read_or_excluded(self) -> None:
        with contextlib.closing(self.server.connect()) as connection:
            self.assertEqual(Reading(connection, OF_DATABASE).unread, [])
            query(connection, "SET allow_system_table_mods = on; CREATE TABLE pg_catalog.pg_news (a int)")
            self.assertEqual(Reading(connection, OF_DATABASE).unread, ["pg_news"])
        self.assertIn("pg_news", "".join(self.server.survey.read(self.server.connect).notes))

    def test_each_exclusion_names_something(self) -> None:
        with contextlib.closing(self.server.connect()) as connection:
            columns = Reading(connection, OF_DATABASE).columns
        names = {name for column in columns for name in (column.catalog, column.name, f"{column.catalog}.{column.name}")}
        of_other_versions = {"pg_class.relallfrozen", "pg_database.dathasloginevt", *["pg_attribute.attcacheoff"] * (MAJOR >= 18)}
        self.assertEqual(EXCLUDED_NAMES - names - of_other_versions, set())

    def test_text_that_the_server_rewrites_is_equal(self) -> None:
        is_in = "b IN ('x', 'y') AND a BETWEEN 1 AND 5 AND a > 0"
        self.server.create(f"""CREATE TABLE t (a int, b varchar(9), c bool GENERATED ALWAYS AS ({is_in}) STORED, CHECK ({is_in}));
            CREATE VIEW v AS SELECT 'a' AS x, NULL AS y UNION ALL SELECT 'b', 'c' FROM t WHERE EXISTS (SELECT 'x');
            CREATE INDEX ON t (a) WHERE {is_in}; CREATE POLICY p ON t USING ({is_in}); CREATE STATISTICS s ON a, ({is_in}) FROM t;
            CREATE DOMAIN d AS varchar(9) CHECK (VALUE IN ('x', 'y')); CREATE RULE r AS ON INSERT TO t WHERE {is_in} DO NOTHING;
            CREATE FUNCTION f(a int, b varchar) RETURNS bool RETURN {is_in};
            CREATE TRIGGER g AFTER UPDATE ON t FOR EACH ROW WHEN (NEW.b IN ('x', 'y'))
              EXECUTE FUNCTION suppress_redundant_updates_trigger();""")
        original, dump = self.server.read(), self.server.dump()
        self.assertEqual(self.server.restore(dump), [])
        restored = self.server.read()
        texts = {one.value for one in original}
        self.assertLessEqual({"view", "constraint", "column", "index", "policy", "rule", "function", "trigger", "statistics object"},
                             {one.kind for one in restored if one.value not in texts})
        self.assertEqual(omissions.differences(original, restored, self.server.groups), [])

    def test_constraints_of_partitions_are_equal_after_a_dump(self) -> None:
        self.server.create("""CREATE TABLE p (id int NOT NULL, a int) PARTITION BY LIST (id);
            CREATE TABLE gone PARTITION OF p FOR VALUES IN (1); CREATE TABLE rest PARTITION OF p DEFAULT;
            ALTER TABLE p DETACH PARTITION gone; ALTER TABLE rest ALTER a SET NOT NULL; ALTER TABLE p ALTER a SET NOT NULL;""")
        original = self.server.read()
        self.assertEqual(self.server.restore(self.server.dump()), [])
        self.assertEqual(omissions.differences(original, self.server.read(), self.server.groups), [])

    def test_the_name_that_a_user_gives_to_a_not_null_constraint_counts(self) -> None:
        differences = self.differences("CREATE TABLE t (a int CONSTRAINT a_not_null NOT NULL);", "CREATE TABLE t (a int NOT NULL);")
        self.assertEqual(bool(differences), MAJOR >= 18)  # Older versions do not store it.

    def test_a_namespace_has_all_attributes_of_its_own_objects_only(self) -> None:
        self.server.create("""CREATE SCHEMA s1; CREATE SCHEMA s2; CREATE TABLE s1.t (a int NOT NULL DEFAULT 4); CREATE TABLE s2.t ();
            CREATE POLICY k1 ON s1.t USING (true); COMMENT ON POLICY k1 ON s1.t IS 'kept'; SELECT lo_create(1000), lo_create(2000);""")
        with contextlib.closing(self.server.connect()) as connection:
            before = read_definitions(connection, "1")
            query(connection, "ALTER POLICY k1 ON s1.t TO ann")
            after = read_definitions(connection, "1")
        self.assertEqual({key for key in before if not key.startswith("constraints")},
                         {"schema: s1", "relation: s1.t", "column: s1.t.a", "policy: s1.t.k1", "comment: k1 on s1.t", "large object: 1000"})
        self.assertRegex(before["column: s1.t.a"], "^integer not null default 4 storage p ")
        self.assertEqual([key for key in before if before[key] != after[key]], ["policy: s1.t.k1"])

    def lost_by_a_dump(self, schema: str) -> list[str]:
        self.server.create(schema)
        original = self.server.read()
        self.assertEqual(self.server.restore(self.server.dump()), [])
        return omissions.differences(original, self.server.read(), self.server.groups)

    def test_an_operator_that_a_dump_replaces_is_noticed(self) -> None:
        schema = """CREATE EXTENSION citext; CREATE TABLE t (a citext, b citext, c bool DEFAULT ({1}), CHECK ({0}));
            CREATE VIEW v AS SELECT FROM t WHERE {0}; CREATE INDEX ON t (a) WHERE {0}; CREATE POLICY p ON t USING ({0});
            CREATE RULE r AS ON INSERT TO t WHERE {0} DO NOTHING; CREATE FUNCTION f(a citext, b citext) RETURNS bool RETURN {0};"""
        self.assertEqual(self.lost_by_a_dump(schema.format("a IN (b, 'x')", "'a'::citext = 'A'")), [])
        lost = self.lost_by_a_dump(schema.format("a IS DISTINCT FROM b", "'a'::citext IS DISTINCT FROM 'A'"))
        for user in ("in the column c", "in the constraint", "view public.v", "in the index", "in the policy", "in the rule", "function"):
            self.assertTrue([one for one in lost if one.startswith("('operator', 'public.=(") and user in one], user)

    def test_default_privileges_on_the_objects_of_an_extension_count(self) -> None:
        schema = "ALTER DEFAULT PRIVILEGES GRANT {} TO ann; CREATE EXTENSION {};"
        self.assertIn("ann=r", "".join(self.lost_by_a_dump(schema.format("SELECT ON TABLES", "pg_buffercache"))))
        self.assertEqual(self.lost_by_a_dump(schema.format("EXECUTE ON FUNCTIONS", "citext")), [])  # PUBLIC may call them too.

    def test_parentheses_and_casts_count(self) -> None:
        for schema in ("CREATE VIEW v AS SELECT {} AS x FROM t;", "ALTER TABLE t ADD CHECK ({} > 0);", "CREATE INDEX i ON t (({}));"):
            for first, second in (("(a + 1) * 2", "a + 1 * 2"), ("(a::float8 / 2)::int", "(a / 2)::int")):
                with self.subTest(schema=schema, first=first):
                    self.assertTrue(self.differences(*("CREATE TABLE t (a int);" + schema.format(text) for text in (first, second))))

    def test_unlogged_rows_may_be_missing_only_from_the_same_files(self) -> None:
        self.server.create("CREATE UNLOGGED TABLE u (a serial); INSERT INTO u DEFAULT VALUES;")
        original = [one for one in self.server.read() if one.is_group]
        self.server.run("pg_ctl", "restart", "-D", "data", "-l", "log", "-m", "immediate")
        for was, now in zip(original, [one for one in self.server.read() if one.is_group], strict=True):
            self.assertNotEqual(was.fingerprint, now.fingerprint)
            self.assertEqual(self.server.survey.rows.contrast(Contrast(was.fingerprint, now.fingerprint)).members, [])
        self.server.restore(["CREATE UNLOGGED TABLE public.u (a int)"])
        self.assertEqual([one for one in self.server.read() if one.is_group], [])

    def test_unlogged_rows_may_not_vanish_while_the_server_runs(self) -> None:
        self.server.create("CREATE UNLOGGED TABLE u AS SELECT 1 AS a;")
        original = self.server.read()
        with contextlib.closing(self.server.connect()) as connection:
            query(connection, "DELETE FROM u")
        self.assertTrue(omissions.differences(original, self.server.read(), self.server.groups))


@unittest.skipUnless(PROGRAMS and MAJOR >= 18, "HOLDFAST_PROGRAMS names no PostgreSQL 18")
class Reader18Test(ReaderTest):
    def setUp(self) -> None:
        if subprocess.run(["test", "-x", f"{PROGRAMS}/postgres"], user=USER, check=False).returncode != 0:
            self.skipTest("the user postgres can't enter build/systems")
        super().setUp()


class SomeOmissionsTest(ServerTest):
    def test_are_noticed(self) -> None:
        omissions.check_schema(self, self.server, SCHEMA, step=40)


class EveryOmissionTest(ServerTest):
    def test_is_noticed(self) -> None:
        omissions.check_schema(self, self.server, SCHEMA)


if __name__ == "__main__":
    sys.exit(status_of(unittest.main(verbosity=2, exit=False).result))
