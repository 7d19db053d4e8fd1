"""Reads everything that a file holds, for the comparison of an original with what a user's commands have restored."""
from __future__ import annotations

import dataclasses
import hashlib
import json
import re
import struct
from collections.abc import Callable, Collection, Iterator

from holdfast_sdk import messages as pb
from holdfast_sdk.groups import Groups, Rows, listed
from sqlite_pages import check_pages
from sqlite_shell import Damaged, Rejected, Shell

Kind = pb.Description.ObjectKind
Object = pb.Objects.Object
KINDS = [
    Kind("table", "tables", "rows"), Kind("row", "rows", "rows"), Kind("definition", "tables", "database"),
    Kind("sequence", "sequences", "database"), Kind("index", "indexes", "database"), Kind("view", "views", "database"),
    Kind("trigger", "triggers", "database"), Kind("pragma", "user_version and application_id", "database"),
    Kind("statistics", "statistics of ANALYZE", "database", "they change no result, and ANALYZE makes them again"),
    Kind("rowid", "rowids that are no column", "rows", "VACUUM may change them"),
    Kind("format", "page size, encoding, journal mode", "database", "they change no result")]
# What a file has and is not compared, by the reason: columns of the schema table, fields of the header, and tables.
EXCLUDED = {
    "It says how or where the data is stored.":
        "rootpage page_size page_count freelist_count schema_version encoding auto_vacuum journal_mode default_cache_size",
    "It follows from the definition.": "tbl_name",
    "ANALYZE makes it anew.": "sqlite_stat1 sqlite_stat2 sqlite_stat3 sqlite_stat4",
    "Litestream makes it for itself.": "_litestream_seq _litestream_lock",
}
EXCLUDED_NAMES = frozenset(" ".join(EXCLUDED.values()).split())
SCHEMA_COLUMNS = ("type", "name", "sql")
HEADER_FIELDS = ("user_version", "application_id")
# The pages of the index of a virtual table depend on the order in which it was built. What they hold is read through that table.
INDEX_PAGES = ("_data", "_idx", "_segments", "_segdir", "_stat", "_node", "_parent", "_rowid")
# An index without a text belongs to a constraint.
OBJECTS = f"""SELECT json_array({', '.join(SCHEMA_COLUMNS)}, name IN (SELECT name FROM pragma_table_list WHERE type = 'shadow'))
FROM sqlite_schema WHERE sql NOT NULL;"""
# Of several rows for one table, SQLite takes the first.
SEQUENCES = "SELECT json_array(name, seq) FROM sqlite_sequence WHERE rowid IN (SELECT min(rowid) FROM sqlite_sequence GROUP BY name);"
# The value of the column @ in one line. It tells all types and all bits of a real apart, except the sign of zero.
EXACT = ("CASE typeof(@) WHEN 'integer' THEN @ WHEN 'text' THEN json_quote(@ || '') "
         "WHEN 'real' THEN 'r' || hex(ieee754_to_blob(@ + 0.0)) ELSE quote(@) END")
TOKEN = re.compile(r"""--[^\n]*|/\*.*?(?:\*/|\Z)|('(?:[^']|'')*'|"(?:[^"]|"")*"|`[^`]*`|\[[^\]]*]|\w+|\S)""", re.DOTALL)
# The last is said of a table without rowids whose key has an unknown collation.
NEEDS_APPLICATION = "no such (collation sequence|module|tokenizer)|(unknown|no such) function|no query solution"
NUL_DEFECT = "The program sqlite3 writes a text only up to its first NUL character, in .dump and in every other output."


class TableRows(Rows):
    def member(self, line: bytes) -> Object:
        fields = (repr(struct.unpack(">d", bytes.fromhex(field[1:].decode()))[0]).encode() if field.startswith(b"r") else field
                  for field in line.split(b"\t"))
        return super().member(b"\t".join(fields))

    def defect(self, expected: bytes, seen: bytes) -> str:
        return NUL_DEFECT if re.sub(rb'(?<!\\)((?:\\\\)*)\\u0000[^\t]*', rb'\1"', expected) == seen else ""


def _quoted(name: str, mark: str = '"') -> str:
    return mark + name.replace(mark, mark * 2) + mark


def _definition(kind: str, name: str, parent: str, sql: str) -> Object:
    """Comments and the blanks between words do not count."""
    words = [word for word in TOKEN.findall(sql) if word]
    return Object(kind, name, parent, sql, fingerprint=hashlib.sha256(ascii(words).encode()).hexdigest()[:32])


def _check_integrity(shell: Shell, argument: str, deadline: float) -> bool:
    """Raises Damaged. Returns False if the check needs what an application adds to SQLite."""
    # A row that breaks a CHECK is no damage: an application may store it, and it is compared like any other.
    check = f"PRAGMA ignore_check_constraints = on;\nPRAGMA integrity_check({argument});\nPRAGMA ignore_check_constraints = off;"
    try:
        complaints = shell.run(check, deadline)
    except Rejected as error:
        if re.search(NEEDS_APPLICATION, str(error)):
            return False
        raise
    if complaints != ["ok"]:
        raise Damaged(" ".join(complaints[:2]))
    return True


class Survey:
    """It outlives the files. The tables of `listed_tables` are listed row by row, and each other one is a group."""

    def __init__(self, groups: Groups, listed_tables: Collection[str]) -> None:
        self._groups, self._listed_tables = groups, listed_tables
        self.first_schema: list[str] | None = None
        self.notes: set[str] = set()

    def read(self, shell: Shell, deadline: float) -> Iterator[Object]:
        schema = [entry for entry in map(json.loads, shell.run(OBJECTS, deadline)) if entry[1] not in EXCLUDED_NAMES]
        if not _check_integrity(shell, "2", deadline):
            for name in ["sqlite_schema", *(name for kind, name, _, _ in schema if kind == "table")]:
                if not _check_integrity(shell, _quoted(name, "'"), deadline):
                    self.notes.add(f"The table {name} needs a collation, a function or a module that only your application has. So "
                                   "its indexes were not checked, nor whether a page of the file has two uses or none.")
        elif (complaints := check_pages(shell, deadline)) != ["ok"]:
            raise Damaged(" ".join(complaints[:2]))
        if self.first_schema is None:
            self.first_schema = [sql for _, name, sql, is_shadow in schema if name != "sqlite_sequence" and not is_shadow]
        yield from (Object("pragma", name, "", shell.run(f"PRAGMA {name};", deadline)[0]) for name in HEADER_FIELDS)
        for kind, name, sql, is_shadow in schema:
            if name == "sqlite_sequence":
                positions = shell.run(SEQUENCES, deadline)
                yield from (Object("sequence", table, "", str(last), is_position=True) for table, last in map(json.loads, positions))
            elif kind != "table":
                yield _definition(kind, name, "", sql)
            elif is_shadow:
                yield from self._shadow(shell, name, sql, deadline)
            else:
                yield from (Object("table", name), _definition("definition", "", f"table {name}", sql))
                yield from self._content(shell, name, sql, deadline)

    def rows(self, shell: Shell, table: str, deadline: float, where: str = "1") -> list[Object]:
        layout, select = self._select(shell, table, deadline)
        return listed(layout, map(str.encode, shell.run(select(where), deadline)))

    def _content(self, shell: Shell, table: str, sql: str, deadline: float) -> list[Object]:
        if table in self._listed_tables:
            return self.rows(shell, table, deadline)
        words = [word.lower() for word in TOKEN.findall(sql) if word]
        module = words[words.index("using") + 1].strip("\"'`[]") if words[1] == "virtual" else ""
        is_text_search = module in ("fts3", "fts4", "fts5")
        index = [Object("index", "", f"table {table}", self._index(shell, table, module, deadline))] if module else []
        # A table that only indexes texts stored elsewhere has no rows to show, and those of dbstat are the pages of the file.
        if module == "dbstat" or is_text_search and re.search(r"content = (''|\"\")", " ".join(words)):
            return index
        try:
            layout, select = self._select(shell, table, deadline, with_rowid=is_text_search)
            return [*index, *self._groups.read(layout, lambda file: shell.run(select("1"), deadline, file))]
        except Rejected as error:
            if not re.search(NEEDS_APPLICATION, str(error)):
                raise
            self.notes.add(f"The rows of the table {table} were not compared, since only your application can read them.")
            return index

    def _shadow(self, shell: Shell, name: str, sql: str, deadline: float) -> Iterator[Object]:
        """A shadow table is a part of its virtual table, through which that with the rows is read."""
        parent = f"table {name.rpartition('_')[0]}"
        yield _definition("definition", f"of {name}", parent, sql)
        if not name.endswith((*INDEX_PAGES, "_content")):
            layout, select = self._select(shell, name, deadline)
            layout.kind, layout.parent = "index", parent
            for group in self._groups.read(layout, lambda file: shell.run(select("1"), deadline, file)):
                yield dataclasses.replace(group, name=name)

    @staticmethod
    def _select(shell: Shell, table: str, deadline: float, with_rowid: bool = False) -> tuple[Rows, Callable[[str], str]]:
        """Returns the layout of the table's lines, and what makes of a condition the text that prints them.

        A virtual column is left out: it is not stored, and may need a function of the application.
        """
        info = shell.run(f"SELECT json_array(name, pk) FROM pragma_table_xinfo({_quoted(table, chr(39))}) WHERE hidden IN (0, 3);",
                         deadline)
        columns = [("rowid", 1)] * with_rowid + list(map(json.loads, info))
        values = ", ".join(EXACT.replace("@", _quoted(name)) for name, _ in columns)
        return (TableRows(table, [name for name, _ in columns], [name for name, is_key in columns if is_key]),
                lambda where: f'.separator "\\t"\nSELECT {values} FROM {_quoted(table)} WHERE {where};\n.separator |')

    @staticmethod
    def _index(shell: Shell, table: str, module: str, deadline: float) -> str:
        """Returns what the index of a virtual table holds, which is the same in whatever order it was built."""
        name, shadow = _quoted(table), lambda suffix: _quoted(f"{table}_{suffix}")
        check = f"INSERT INTO {name} ({name}) VALUES ('integrity-check');"
        terms = "SELECT count(*) || ' places of words, hash ' || hex(substr(sha3_query('SELECT * FROM temp.terms'), 1, 8)) FROM temp.terms;"
        steps = {
            "fts5": [f"CREATE VIRTUAL TABLE temp.terms USING fts5vocab(main, {name}, instance);", terms, check,
                     f"SELECT 'totals ' || quote(block) FROM {shadow('data')} WHERE id = 1;",
                     # The number of a page begins with that of its segment. The check above misses a directory that is empty.
                     f"SELECT 'a segment has no directory' FROM {shadow('data')} WHERE id >> 37 BETWEEN 1 AND 65535 "
                     f"AND id >> 37 NOT IN (SELECT segid FROM {shadow('idx')} WHERE term = x'') LIMIT 1;"],
            "fts4": [f"CREATE VIRTUAL TABLE temp.terms USING fts4aux(main, {name});", terms, check,
                     *[f"SELECT 'totals ' || quote(value) FROM {shadow('stat')} WHERE id = 0;"] * (module == "fts4")],
            "rtree": [f"SELECT rtreecheck({_quoted(table, chr(39))});"],
        }.get({"fts3": "fts4", "rtree_i32": "rtree", "geopoly": "rtree"}.get(module, module), [])
        lines = []
        shell.run("BEGIN;", deadline)
        for step in steps:
            try:
                lines += shell.run(step, deadline)
            except (Damaged, Rejected) as error:  # The original may have an index that lags behind its texts.
                lines.append(f"damaged: {error}")
        shell.run("ROLLBACK;", deadline)
        return "\n".join(lines)
