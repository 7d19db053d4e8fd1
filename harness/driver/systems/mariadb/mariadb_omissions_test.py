#!/usr/bin/python3
"""Property: the reader for MariaDB and MySQL leaves out only what it says, and tells equal things from different ones.

Usage: mariadb_omissions_test.py [CLASS]. The servers are the test's own, and listen only on a socket in a temporary folder.
scenarios/backups/omissions.py explains the omissions.
"""
from __future__ import annotations

import collections
import contextlib
import fnmatch
import getpass
import re
import socket
import subprocess
import sys
import time
import unittest
from collections.abc import Iterator
from pathlib import Path

import pymysql  # type: ignore[import]

ROOT = Path(__file__).resolve().parents[4]
sys.path += [str(ROOT / "scenarios/backups"), str(ROOT / "harness/driver/sdk")]
import mariadb_accounts as accounts  # noqa: E402
import omissions  # noqa: E402
from holdfast_sdk import Refused  # noqa: E402
from holdfast_sdk.groups import Groups  # noqa: E402
from holdfast_sdk.messages import Contrast, Objects  # noqa: E402
from mariadb_catalogues import EXCLUDED, OF_DATABASES, OF_SERVER, is_excluded  # noqa: E402
from mariadb_cluster import Connection, Rejected, query  # noqa: E402
from mariadb_products import MARIADB  # noqa: E402
from mariadb_reader import LOSES_CHARACTERS, Reader  # noqa: E402
from mariadb_rows import ROUNDS_FLOAT  # noqa: E402
from mariadb_survey import databases, quoted  # noqa: E402
from verdicts import status_of  # noqa: E402

SCHEMA = ROOT / "scenarios/backups/schemas/mariadb.sql"
MYSQL = ROOT / "build/systems/mysql/bin"
HANG_S = 600
# A restore may do these, although the dump shows them: SETVAL without its third argument moves a sequence forwards, and CREATE ROLE
# without WITH ADMIN also grants the role to root.
ALLOWED = r"^DO SETVAL\([^,]*,[^,]*\)$|^/\*M!\d+ CREATE ROLE '\w+' +\*/"
# The server may print each of these in another way after it has parsed its own text.
VIEWS = [
    "SELECT 'a', 1.0, 1e0, -1, - -a, x'41', b'1', NULL, TRUE, DATE '2020-01-01', _latin1'x', N'y', 'é' COLLATE utf8mb4_bin FROM t",
    "SELECT a FROM t UNION SELECT 1 + 1 UNION ALL SELECT LENGTH('a text that is so long that it cannot be the name of any column at all')",
    "SELECT (SELECT MAX(a) + 1 FROM t) AS m, EXISTS (SELECT * FROM t), a IN (SELECT a + 1 FROM t), a > ALL (SELECT 1) FROM t",
    "SELECT x.a FROM t x RIGHT JOIN (t y JOIN t z USING (a)) ON x.a = y.a WHERE NOT (x.a = 1 OR x.b LIKE 'a%')",
    "WITH RECURSIVE n (i) AS (SELECT 1 UNION SELECT i + 1 FROM n WHERE i < 5) SELECT i, SUM(i) OVER (ORDER BY i) FROM n",
    "SELECT b, COUNT(*), GROUP_CONCAT(DISTINCT a ORDER BY a SEPARATOR '; ') FROM t GROUP BY 1 HAVING COUNT(*) > 1 ORDER BY 2",
    "SELECT CASE WHEN a THEN 'x' ELSE b END AS c, CONCAT(a, l, 'é') AS d, CAST(a AS char) AS e, NOW() - INTERVAL 1 DAY AS f FROM t",
    "SELECT * FROM (SELECT a, NOT a, a IS NOT TRUE, a NOT BETWEEN 1 AND 2, b NOT REGEXP 'x', IF(l = b, 'it''s', '\\\\') FROM t) d",
    "SELECT '😀', CONCAT(b, '💩?') AS c, _utf8mb4 x'f09f9880' AS d FROM t WHERE b <> '🐬'",
    "SELECT a FROM t WHERE a AND NOT b AND l = 'é' AND (a, b) IN ((1, 'x'), (2, 'y')) AND a IN (1) AND TRIM(b) <=> NULL",
    "SELECT x.a FROM t x, t y, t z WHERE x.a = y.a AND z.a IN (SELECT p.a FROM t p, t q)",
    "SELECT x.a FROM t x, t y LEFT JOIN t z ON y.a = z.a, (SELECT p.a FROM t p, t q) d",
    "SELECT x.a FROM t x LEFT JOIN (t y, t z) ON x.a = y.a, t w STRAIGHT_JOIN t v",
    "SELECT d.a FROM (SELECT p.a FROM t p, t q UNION SELECT 1) d, t x JOIN (t y, t z, t w) ON x.a = y.a",
]
# MySQL spells the character sets of these columns and literals in another way after a restore.
OF_MYSQL = [
    "SET NAMES latin1",
    "CREATE TABLE m (a varchar(9) COLLATE utf8mb4_bin, e enum('a b', 'c)'), b varchar(9) AS (CONCAT(a, 'x')) STORED, CHECK (a <> 'x'), "
    "KEY ((LOWER(CONCAT(a, 'y'))))) COLLATE utf8mb4_unicode_ci",
    "ALTER TABLE m ADD n text",
    "SET NAMES utf8mb4",
]


class Server(omissions.Scratch):  # type: ignore[misc]
    def __init__(self, folder: str, is_mysql: bool) -> None:
        self._is_mysql, self._socket = is_mysql, f"{folder}/socket"
        self.client = [str(MYSQL / "mysql") if is_mysql else "mariadb", "--no-defaults", f"--socket={self._socket}", "--user=root"]
        self.groups = Groups(folder)
        self._reader = Reader(self.groups, set())
        with self.connect() as connection:
            self._new_accounts = accounts.copy(connection)

    def connect(self) -> contextlib.closing[Connection]:
        return contextlib.closing(pymysql.connect(unix_socket=self._socket, user="root", charset="utf8mb4", autocommit=True,
                                                  conv=pymysql.converters.encoders))

    def catalogues(self) -> dict[str, list[str]]:
        """Returns the columns of each catalogue."""
        found: dict[str, list[str]] = {}
        with self.connect() as connection:
            for database, table, column in query(connection, "SELECT table_schema, table_name, column_name FROM information_schema.columns "
                                                             "WHERE table_schema IN ('mysql', 'information_schema')"):
                found.setdefault("mysql." * (database == "mysql") + table.lower(), []).append(column.lower())
        return found

    def create(self, schema: str) -> None:
        self._reader = Reader(self.groups, set())
        if errors := self.restore(["CREATE DATABASE d", "USE d", *re.split(r";\n", schema.strip().removesuffix(";"))]):
            raise AssertionError(errors)
        if not self.read():
            raise AssertionError("the original can't be read")

    def restore(self, statements: list[str]) -> list[str]:
        errors = []
        with self.connect() as connection:
            query(connection, "SET foreign_key_checks = OFF")
            for name in databases(connection):
                query(connection, f"DROP DATABASE {quoted(name)}")
            tables = [*accounts.tables(connection), "servers"]
            for statement in [*(f"DELETE FROM mysql.{table}" for table in tables), *self._new_accounts]:
                query(connection, statement)
        with self.connect() as connection:
            for statement in statements:
                try:
                    query(connection, statement)
                except Rejected as error:
                    errors.append(f"{statement}: {error}")
            if statements:  # The dump makes this role for a moment. What a restore adds is named, but is no finding.
                query(connection, "DROP ROLE IF EXISTS mariadb_dump_import_role")
        return errors

    def dump(self) -> list[str]:
        """Leaves out the accounts that a new server has already, and adds the grants to PUBLIC, which mariadb-dump lacks."""
        words = ([str(MYSQL / "mysqldump"), *self.client[1:], "--set-gtid-purged=OFF"] if self._is_mysql else
                 ["mariadb-dump", *self.client[1:], "--dump-history", "--system=users,servers"])
        with self.connect() as connection:
            names = databases(connection)
            public = []
            if not self._is_mysql:
                query(connection, "ALTER TABLE mysql.global_priv ORDER BY User, Host")
                public = [grant for (grant,) in query(connection, "SHOW GRANTS FOR PUBLIC")]
        done = subprocess.run([*words, "--routines", "--events", "--hex-blob", "--skip-comments", "--skip-add-locks", "--skip-disable-keys",
                               "--skip-add-drop-table", "--force", *["--databases", *names] * bool(names)],
                              capture_output=True, check=False)
        statements = [one for one in _statements(done.stdout.decode(errors="replace")) if not re.search(
            r"(USER|TO|FOR) [`']?(root|mariadb\.sys)\b", one)]
        # The accounts come first, with a role once for each of its administrators. But a grant needs its table.
        first = next((i for i, one in enumerate(statements) if one.startswith("CREATE DATABASE")), 0)
        head = list(dict.fromkeys(statements[:first]))
        grants = [one for one in head if re.match("GRANT .* ON (PROCEDURE )?`d`.`", one)]
        return [*(one for one in head if one not in grants), *statements[first:], *grants, *public,
                *done.stderr.decode(errors="replace").splitlines()]

    def read(self) -> list[Objects.Object]:
        with self.connect() as connection:
            try:
                return self._reader.read(connection, self.client, None, time.time() + HANG_S).objects
            except Refused:
                return []  # Holdfast reports a table that can't be read.

    def first_accepted(self, before: list[str], series: list[list[str]]) -> list[str]:
        """A statement that is accepted may change the server, so that the next one needs a new start."""
        accepted = []
        with contextlib.ExitStack() as stack:
            connection = None
            for candidates in series:
                for statement in (one for one in candidates if not re.search(ALLOWED, one)):
                    if connection is None:
                        self.restore([])
                        connection = stack.enter_context(self.connect())
                        for earlier in before:
                            query(connection, earlier)
                    with contextlib.suppress(Rejected):
                        query(connection, statement)
                        accepted.append(statement)
                        stack.close()
                        connection = None
                        break
        return accepted


def _statements(dump: str) -> Iterator[str]:
    """Splits a dump as the client does."""
    delimiter = ";"
    lines: list[str] = []
    for line in dump.split("\n"):
        if line.startswith("DELIMITER "):
            delimiter = line.split()[1]
        elif line.rstrip().endswith(delimiter):
            yield "\n".join([*lines, line.rstrip().removesuffix(delimiter)]).strip()
            lines = []
        elif lines or line and not line.startswith(("--", "/*M!999999")):
            lines.append(line)


@contextlib.contextmanager
def started(is_mysql: bool = False) -> Iterator[Server]:
    program = str(MYSQL / "mysqld") if is_mysql else MARIADB.server_path()
    if not Path(program).is_file():
        raise unittest.SkipTest(f"{'MySQL' if is_mysql else 'MariaDB'} is not installed")
    with omissions.quick_folder() as folder:
        options = ["--no-defaults", f"--datadir={folder}/data", f"--user={getpass.getuser()}",
                   "--innodb-redo-log-capacity=8M" if is_mysql else "--innodb-log-file-size=4M"]
        subprocess.run([program, *options, "--initialize-insecure"] if is_mysql else
                       ["mariadb-install-db", *options, "--auth-root-authentication-method=normal", "--skip-test-db"],
                       capture_output=True, check=True)
        words = [program, *options, f"--socket={folder}/socket", "--skip-networking", "--skip-log-bin", "--loose-mysqlx=OFF",
                 "--character-set-server=utf8mb4"]
        with subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
            try:
                deadline = time.time() + HANG_S
                with socket.socket(socket.AF_UNIX) as client:
                    while client.connect_ex(f"{folder}/socket") != 0 and process.poll() is None and time.time() < deadline:
                        time.sleep(0.05)
                yield Server(folder, is_mysql)
            finally:
                process.kill()


class MysqlReaderTest(unittest.TestCase):
    """These tests hold for both products."""

    is_mysql = True
    server: Server

    @classmethod
    def setUpClass(cls) -> None:
        cls.server = cls.enterClassContext(started(cls.is_mysql))

    def test_every_catalogue_is_read_or_excluded(self) -> None:
        names = [name for name in self.server.catalogues() if not name.startswith("mysql.")]
        self.assertEqual([name for name in names if (name in OF_DATABASES or name in OF_SERVER) == is_excluded(name)], [])

    def test_definitions_are_equal_after_a_dump(self) -> None:
        table = "CREATE TABLE t (a int, b varchar(9) CHECK (b <> 'x'), l varchar(9) CHARACTER SET latin1 DEFAULT (CONCAT('a', 'b')))"
        clock = ["CREATE TABLE c (a int, b datetime(6) AS (NOW(6)))", "INSERT INTO c (a) VALUES (1)"]  # Only MariaDB allows it.
        server = self.server
        more = OF_MYSQL if self.is_mysql else clock
        server.create(";\n".join([table] + more + [f"CREATE VIEW v{i} AS {view}" for i, view in enumerate(VIEWS)]))
        original = server.read()
        self.assertEqual(server.restore(server.dump()), [])
        self.assertEqual(omissions.differences(original, server.read(), server.groups), [])

    def test_derived_tables_and_renamed_columns_are_equal_after_a_dump(self) -> None:
        server = self.server
        server.create("CREATE TABLE t (name text, x double);\nCREATE TABLE sums AS SELECT SUM(x) AS s, AVG(x * 2) AS a FROM t;\n"
                      "CREATE VIEW v AS SELECT t.name, u.name AS other FROM t, t u;\nALTER TABLE t CHANGE name Name text")
        original = server.read()
        self.assertEqual(server.restore(server.dump()), [])
        self.assertEqual(omissions.differences(original, server.read(), server.groups), [])

    def test_the_grouping_of_joins_and_the_case_of_tables_count(self) -> None:
        view = "CREATE TABLE t (a int);\nCREATE TABLE T (a int);\nCREATE VIEW v AS SELECT {}"
        for pair in (("1 FROM t x LEFT JOIN t y ON 1 JOIN t z", "1 FROM t x LEFT JOIN (t y JOIN t z) ON 1"),
                     ("1 FROM t x, t y", "1 FROM T x, t y"), ("1 FROM t x, t y", "1 FROM t x, T y"),
                     ("TRIM(1 FROM (a + 1) * 2) AS b FROM t", "TRIM(1 FROM a + 1 * 2) AS b FROM t")):
            readings = []
            for text in pair:
                self.server.create(view.format(text))
                readings.append(self.server.read())
            self.assertTrue(omissions.differences(readings[0], readings[1], self.server.groups), pair)

    def test_a_restore_may_enable_keys_and_not_disable_them(self) -> None:
        table = "CREATE TABLE t (a int, KEY (a)) ENGINE = MyISAM"
        disabled = table + ";\nALTER TABLE t DISABLE KEYS"
        server = self.server
        for first, second, is_different in ((disabled, table, False), (disabled, disabled, False), (table, disabled, True)):
            server.create(first)
            original = server.read()
            self.assertEqual(server.restore(["CREATE DATABASE d", "USE d", *second.split(";\n")]), [])
            self.assertEqual(bool(omissions.differences(original, server.read(), server.groups)), is_different)

    def test_what_alter_table_leaves_in_the_catalogues_is_no_difference(self) -> None:
        server = self.server
        server.create("CREATE TABLE t (b varchar(9), KEY ((LEFT(b, 5))));\nALTER TABLE t MODIFY b varchar(9) NOT NULL" if self.is_mysql else
                      "CREATE TABLE t (a int, c int DEFAULT 1);\nALTER TABLE t MODIFY c int AS (a * 2) STORED")
        original = server.read()
        self.assertEqual(server.restore(server.dump()), [])
        self.assertEqual(omissions.differences(original, server.read(), server.groups), [])

    def test_rows_are_the_same_in_small_and_large_tables(self) -> None:
        table = "CREATE TABLE t (a text, b blob, c float, d char(1) CHARSET latin1 DEFAULT 'ö', e char(1) CHARSET utf16 DEFAULT 'ö')"
        rows = r"('a\tb\nc\\d\0e\r''é🐬', x'00095c0a', 16777215), (NULL, NULL, NULL), ('NULL', '', 0)"
        server = self.server
        fingerprints = []
        for more in (0, 2000):
            server.create(f"{table};\nINSERT INTO t (a, b, c) VALUES {rows}" + ", ('x', 'x', 1)" * more)
            fingerprints += [one.fingerprint for one in server.read() if one.kind == "row"]
        members = server.groups.contrast(Contrast(*fingerprints)).members
        self.assertEqual([member for member in members if member.expected], [])
        self.assertEqual(sum(1 + member.more for member in members), 2000)

    def test_changed_characters_and_bytes_of_definitions_are_noticed(self) -> None:
        schemas = ["CREATE TABLE t (b binary(2) DEFAULT 0xff00)", "CREATE TABLE t (a varchar(5) NOT NULL DEFAULT '😀')",
                   "CREATE TABLE t (a enum('it''s', '😀'))", "CREATE TABLE t (a set('x', 'y', '😀'))", "CREATE VIEW v AS SELECT '😀' AS a",
                   "CREATE TABLE t (a text);\nCREATE TRIGGER r BEFORE INSERT ON t FOR EACH ROW SET NEW.a = '😀'"]
        server = self.server
        for schema in schemas:
            with self.subTest(schema=schema):
                readings = []
                for text in (schema, schema, schema.replace("😀", "💩").replace("0xff", "0xfe")):
                    server.create(text)
                    readings.append(server.read())
                self.assertEqual([bool(omissions.differences(readings[0], one, server.groups)) for one in readings[1:]], [False, True])

    def test_provided_accounts_are_those_of_the_original(self) -> None:
        of_mysql = "CREATE USER u IDENTIFIED BY 'sample' PASSWORD EXPIRE ACCOUNT LOCK COMMENT 'é';\nCREATE ROLE r;\nGRANT r TO u"
        server = self.server
        server.create(of_mysql if self.is_mysql else omissions.topics_of(SCHEMA)["accounts"])
        with server.connect() as connection:
            original, statements = accounts.read(connection), accounts.copy(connection)
        self.assertEqual(server.restore(statements), [])
        with server.connect() as connection:
            self.assertEqual(accounts.read(connection), original)


class ReaderTest(MysqlReaderTest):
    is_mysql = False

    def test_only_a_rounded_float_is_a_known_defect(self) -> None:
        server, fingerprints = self.server, []
        for rows in ("(1, 16777215), (2, 16777215)", "(1, 16777200), (2, 16777000)"):
            server.create(f"CREATE TABLE t (id int PRIMARY KEY, f float);\nINSERT INTO t VALUES {rows}")
            fingerprints += [one.fingerprint for one in server.read() if one.kind == "row"]
        self.assertEqual([member.defect for member in server.groups.contrast(Contrast(*fingerprints)).members], [ROUNDS_FLOAT, ""])

    def test_a_default_that_a_dump_loses_is_a_known_defect(self) -> None:
        server = self.server
        server.create("CREATE TABLE t (a varchar(5) DEFAULT 'a😀', b varchar(5) DEFAULT '?', c float DEFAULT 1.2345678, "
                      "d float DEFAULT 0.1)")
        original = server.read()
        self.assertEqual(server.restore(server.dump()), [])
        fingerprints = [one.fingerprint for one in original + server.read() if one.kind == "literal"]
        self.assertEqual([member.defect for member in server.groups.contrast(Contrast(*fingerprints)).members],
                         [LOSES_CHARACTERS, ROUNDS_FLOAT])


class SomeOmissionsTest(unittest.TestCase):
    def test_are_noticed(self) -> None:
        server = self.enterContext(started())
        for topic, schema in omissions.topics_of(SCHEMA).items():
            with self.subTest(topic=topic):
                server.create(schema)
                statements, original = server.dump(), server.read()
                self.assertEqual(server.restore(statements), [])
                self.assertEqual(omissions.differences(original, server.read(), server.groups), [])
        counts: collections.Counter[str] = collections.Counter()
        omissions.check_topic(self, server, omissions.topics_of(SCHEMA)["events"], counts, step=9)
        self.assertGreater(counts["shown by the dump"], 0)


class ExclusionsTest(unittest.TestCase):
    def test_none_is_stale(self) -> None:
        # These are keys within a column, and a column of every sequence.
        names = {"mysql.global_priv:access", "mysql.global_priv:version_id", "sequence:cycle_count"}
        names |= {"key_period_usage", "optimizer_costs", "periods", "sequences", "users"}  # These came with MariaDB 11.
        for is_mysql in (False, True):
            with started(is_mysql) as server:
                for name, columns in server.catalogues().items():
                    names |= {name} if is_excluded(name) else {f"{name}:{column}" for column in columns}
        self.assertEqual([pattern for pattern in " ".join(EXCLUDED.values()).split() if not fnmatch.filter(names, pattern)], [])


class EveryOmissionTest(unittest.TestCase):
    def test_every_omission_that_the_dump_shows_is_noticed(self) -> None:
        with started() as server:
            omissions.check_schema(self, server, SCHEMA)


if __name__ == "__main__":
    sys.exit(status_of(unittest.main(verbosity=2, exit=False).result))
