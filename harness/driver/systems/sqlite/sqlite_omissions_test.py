"""Tests that the reader of SQLite is complete, and that it takes equal things for equal."""
from __future__ import annotations

import contextlib
import shutil
import sqlite3
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[4]
sys.path += [str(ROOT / "scenarios/backups"), str(ROOT / "harness/driver/sdk")]
import omissions  # noqa: E402
from holdfast_sdk.embedded import Machine  # noqa: E402
from holdfast_sdk.groups import Groups  # noqa: E402
from holdfast_sdk.messages import Contrast, Objects, Place  # noqa: E402
from sqlite_shell import SHELL, Damaged, Rejected, Shell  # noqa: E402
from sqlite_survey import EXCLUDED_NAMES, NUL_DEFECT, SCHEMA_COLUMNS, Survey  # noqa: E402
from verdicts import status_of  # noqa: E402

SCHEMA = ROOT / "scenarios/backups/schemas/sqlite.sql"
HANG_S = 600


class File(omissions.Scratch):
    def __init__(self, folder: str) -> None:
        self.groups, self._path, self._machine = Groups(folder), Path(folder, "scratch.db"), Machine(Place(n=1, dir=folder + "/node"))
        Path(folder, "node.lock").touch()

    def run(self, script: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([*SHELL, "-cmd", "PRAGMA synchronous = off", self._path], input=script, capture_output=True, text=True,
                              check=False)

    def restore(self, statements: list[str]) -> list[str]:
        self._path.unlink(missing_ok=True)
        return self.run("\n".join(statements)).stderr.splitlines()

    def forget_free_list(self) -> None:
        data = self._path.read_bytes()
        self._path.write_bytes(data[:32] + bytes(8) + data[40:])

    def put_first_table_on_free_list(self) -> None:
        """Its page takes the place of the first leaf: https://sqlite.org/fileformat.html#the_freelist."""
        data = self._path.read_bytes()
        leaf = (int.from_bytes(data[32:36]) - 1) * int.from_bytes(data[16:18]) + 8
        self._path.write_bytes(data[:leaf] + (2).to_bytes(4) + data[leaf + 4:])

    def dump(self) -> list[str]:
        statements = [""]
        for line in self.run(".dump").stdout.splitlines(keepends=True):
            statements[-1] += line
            statements += [""] * sqlite3.complete_statement(statements[-1])
        return [statement.strip() for statement in statements if statement]

    def read(self) -> list[Objects.Object]:
        with contextlib.closing(Shell(self._machine, str(self._path))) as shell:
            try:
                return list(Survey(self.groups, ()).read(shell, time.time() + HANG_S))
            except (Damaged, Rejected):
                return []  # The driver answers that the database can't be read, which is a finding too.

    def first_accepted(self, before: list[str], series: list[list[str]]) -> list[str]:
        def is_accepted(statement: str) -> bool:
            return sqlite3.complete_statement(statement) and not self.restore([*before, statement])

        return [found for statements in series if (found := next(filter(is_accepted, statements), None))]


@unittest.skipUnless(shutil.which("sqlite3"), "sqlite3 is not installed")
class FileTest(unittest.TestCase):
    def setUp(self) -> None:
        self.file = File(self.enterContext(tempfile.TemporaryDirectory()))


class ReaderTest(FileTest):
    def readings(self, *scripts: str) -> list[list[Objects.Object]]:
        return [self.file.read() for script in scripts if not self.file.restore([script])]

    def test_each_column_of_the_schema_table_is_read_or_excluded(self) -> None:
        columns = self.file.run("SELECT name FROM pragma_table_xinfo('sqlite_schema');").stdout.split()
        self.assertEqual([column for column in columns if column not in EXCLUDED_NAMES], list(SCHEMA_COLUMNS))

    def test_only_blanks_between_words_and_comments_may_differ(self) -> None:
        first, same, other = self.readings("CREATE TABLE t (a DEFAULT 'x y');", "CREATE TABLE t(\n a /* why */ DEFAULT 'x y');",
                                           "CREATE TABLE t (a DEFAULT 'x  y');")
        self.assertEqual(omissions.differences(first, same, self.file.groups), [])
        self.assertNotEqual(omissions.differences(first, other, self.file.groups), [])

    def test_a_table_may_need_a_module_of_the_application(self) -> None:
        table = "CREATE VIRTUAL TABLE f USING fts5(t); PRAGMA writable_schema = on; UPDATE sqlite_schema SET sql = '{}' WHERE name = 'f';"
        for using in ("vec0(e float[4])", "fts5(t, tokenize = own)"):
            (objects,) = self.readings(table.format(f"CREATE VIRTUAL TABLE f USING {using}"))
            self.assertIn(("table", "f"), [(one.kind, one.name) for one in objects], using)

    def test_a_wrong_free_list_is_damage_whatever_comes_first_in_the_schema(self) -> None:
        tables = "CREATE TABLE t (a); CREATE TABLE u (a); INSERT INTO u VALUES (zeroblob(20000)); DROP TABLE u;"
        for last in ("", "CREATE VIEW v AS SELECT 1;", "CREATE VIRTUAL TABLE v USING dbstat;"):
            for spoil in (self.file.forget_free_list, self.file.put_first_table_on_free_list):
                with self.subTest(last=last, spoil=spoil.__name__):
                    (whole,) = self.readings(tables + last)
                    self.assertNotEqual(whole, [])
                    spoil()
                    self.assertEqual(self.file.read(), [])

    def test_only_a_text_that_ends_at_its_nul_meets_the_known_defect(self) -> None:
        table = "CREATE TABLE t (id PRIMARY KEY, a); INSERT INTO t VALUES (1, {});"
        for was, now, defect in (("char(97, 0, 98)", "'a'", NUL_DEFECT), ("char(97, 0, 98)", "'ab'", ""), (r"'a\u0000'", "'a'", "")):
            expected, seen = (objects[-1].fingerprint for objects in self.readings(table.format(was), table.format(now)))
            self.assertEqual([member.defect for member in self.file.groups.contrast(Contrast(expected, seen)).members], [defect])


class SomeOmissionsTest(FileTest):
    def test_are_noticed(self) -> None:
        omissions.check_schema(self, self.file, SCHEMA, step=3)


class EveryOmissionTest(FileTest):
    def test_is_noticed(self) -> None:
        omissions.check_schema(self, self.file, SCHEMA)


if __name__ == "__main__":
    sys.exit(status_of(unittest.main(verbosity=2, exit=False).result))
