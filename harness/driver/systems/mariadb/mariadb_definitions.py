"""Reads the definitions of one database, for surveys and for the namespaces of native commands.

A definition has what SHOW CREATE gives, and a line for each column of each catalogue that describes the object.
mariadb_catalogues.py says what is left out. REQUIRES: the connection has the settings of mariadb_rows.SESSION.
"""
from __future__ import annotations

import collections
import re
from collections.abc import Iterator
from typing import NamedTuple

from mariadb_catalogues import OF_DATABASES, Record, compared, records
from mariadb_cluster import Connection, query
from mariadb_rows import SESSION, TableRows
from mariadb_survey import Table, is_mariadb, quoted, shown, unquoted

Key = tuple[str, str, str]  # the kind, the name of the table or program, and the name of the part
PROGRAMS = ("view", "trigger", "routine", "event")
JOINS = ("join", "straight_join")
TOKEN = re.compile(r"""(?:--\s|#).*|/\*(?s:.*?)\*/|(?P<text>'(?:[^'\\]|\\[\s\S])*'|"(?:[^"\\]|\\[\s\S])*"|`[^`]*`)|\w+|\S""")
# MySQL names the character set of a column or not, depending on how it was made. Its catalogue has the one in effect.
COLUMN_CHARACTER_SET = r"(?<=^definition=)(\w+(?:\((?:'[^']*'|[^')])*\))?)(?: CHARACTER SET \w+)?(?: COLLATE \w+)?"
# In expressions of a table, MySQL gives a literal the character set of the session that has last changed the table.
INTRODUCER = r"\b_(utf8mb[34]|latin1|ascii)(?=\\?')"
# The catalogues have question marks in place of these characters.
BEYOND_BMP = "[\U00010000-\U0010ffff]"


class Definition(NamedTuple):
    kind: str
    name: str
    parent: str
    lines: list[str]  # each as NAME=VALUE

    def with_keys_enabled(self) -> Definition:
        """Returns the definition as it is after ALTER TABLE ... ENABLE KEYS, which every dump has."""
        return self._replace(lines=[re.sub(r"^(\d+\.comment=)disabled$", r"\1", line) for line in self.lines])


def _words(line: str) -> list[str]:
    """Tools change the blanks between the words of a program."""
    return [token["text"] or " ".join(token[0].split()) for token in TOKEN.finditer(line)]


def _without_grouping_of_joins(words: list[str]) -> list[str]:
    """Drops the parentheses around the first joins of a FROM clause or of a group, where they have no effect.

    The server stores the tables of a list with commas as joins, and puts parentheses around these when it parses its own text.
    """
    kept: list[str | None] = list(words)
    opened: list[int] = []
    joins: set[int] = set()
    for i, word in enumerate(words):
        if word == "(":
            opened.append(i)
        elif word in JOINS and opened:
            joins.add(opened[-1])
        elif word == ")" and opened:
            begin = opened.pop()
            if begin in joins and words[begin - 1] in ("from", "(") and words[begin + 1] not in ("select", "with"):
                kept[begin] = kept[i] = None
    return [word for word in kept if word is not None]


def _with_columns_in_lower_case(words: list[str]) -> list[str]:
    """A view keeps the spelling that a column had when the view was made. In the name of a table, case matters."""
    def is_column(i: int) -> bool:
        if i < 2 or words[i - 1] != "." or words[i + 1:i + 2] == ["."]:
            return False
        return next((words[k] for k in reversed(range(i - 2)) if words[k] != "("), "") not in ("from", *JOINS)

    return [word.lower() if is_column(i) else word for i, word in enumerate(words)]


class Definitions:
    def __init__(self, connection: Connection, database: str) -> None:
        self._connection, self._database = connection, database
        self._described: dict[Key, list[str]] = collections.defaultdict(list)  # the lines that the catalogues have for each object
        self._columns: dict[str, list[Record]] = collections.defaultdict(list)  # by their tables
        present = {name.lower() for (name,) in query(connection, "SHOW TABLES IN information_schema")}
        for name in OF_DATABASES:
            if name in present:
                self._describe(name)

    def canonical(self, one: Definition) -> str:
        """Returns the same text for all spellings of a definition."""
        if one.kind == "view":
            return "\n".join(" ".join(_with_columns_in_lower_case(_without_grouping_of_joins(_words(line)))) for line in one.lines)
        if one.kind in PROGRAMS:
            return "\n".join(" ".join(_words(line)) for line in one.lines)
        text = "\n".join(one.lines)
        if is_mariadb(self._connection):
            return text
        return re.sub(INTRODUCER, "", re.sub(COLUMN_CHARACTER_SET, r"\1", text) if one.kind == "column" else text)

    def of_database(self) -> Definition:
        return Definition("database", shown(self._database), "", self._described["database", "", ""])

    def of_table(self, table: Table) -> Iterator[Definition]:
        def part(kind: str, name: str, listed_as: str, text: str) -> Definition:
            described = self._described.get((kind, table.plain_name, listed_as), [])
            return Definition(kind, name, f"table {table.name}", [f"definition={text}", *described])

        yield part("options", "", "", table.options.strip())
        for column, text in table.columns.items():
            yield part("column", shown(unquoted(column)), unquoted(column), text)
        for kind, name, text in table.indexes_and_constraints():
            yield part(kind, name, "PRIMARY" if name == "PRIMARY KEY" else unquoted(name), text)

    def of_sequence(self, table: Table) -> tuple[str, Record, Definition]:
        """Returns its position, its options, and these as a definition."""
        options = compared("sequence", records(self._connection, f"SELECT * FROM {table.sql}")[0])
        position = options.pop("next_not_cached_value")
        lines = [*(f"{option}={text}" for option, text in options.items()), f"definition={table.options.strip()}"]
        return position, options, Definition("range", "", f"sequence {table.name}", lines)

    def of_programs(self) -> Iterator[Definition]:
        for (kind, name, routine_type), lines in self._described.items():
            sql = f"{quoted(self._database)}.{quoted(name)}"
            if kind in ("routine", "event"):
                lines = [f"definition={self._show_create(routine_type or 'EVENT', sql)}", *lines]
            elif kind not in PROGRAMS:
                continue
            # The rest of SHOW CREATE may be spelled in another way after a restore.
            elif any("?" in line for line in lines) and (characters := re.findall(BEYOND_BMP, self._show_create(kind.upper(), sql))):
                lines = [*lines, f"characters_shown_as_question_marks={''.join(characters)}"]
            yield Definition(kind, f"{shown(self._database)}.{name}" + f" ({routine_type.lower()})" * bool(routine_type), "", lines)

    def rows(self, table: Table) -> TableRows:
        """The rows come with their history. A virtual column is not stored, and may depend on the clock."""
        stored = [column for column in sorted(self._columns[table.plain_name], key=lambda column: int(column["ordinal_position"]))
                  if "VIRTUAL GENERATED" not in column.get("extra", "")]
        source, key = table.sql, [unquoted(column) for column in table.key]
        if "WITH SYSTEM VERSIONING" in re.sub("'[^']*'", "", table.options):
            source += " FOR SYSTEM_TIME ALL"
            if not any(column.get("generation_expression") == "ROW END" for column in stored):
                stored += [{"column_name": name, "data_type": "timestamp"} for name in ("row_start", "row_end")]
                key += ["row_end"] * bool(key)
        return TableRows(table.name, source, stored, key)

    def _describe(self, name: str) -> None:
        catalogue, database = OF_DATABASES[name], self._database
        lines: dict[Key, list[str]] = collections.defaultdict(list)
        for record in records(self._connection, f"SELECT * FROM information_schema.{name} WHERE {catalogue.database} = %s", [database]):
            if record[catalogue.database] != database:  # The comparison of the server may ignore case.
                continue
            if name == "columns":
                self._columns[record["table_name"]].append(record)
            part = record.get("routine_type", "LIBRARY") if catalogue.kinds == "routine" else record.get(catalogue.part, "")
            details = catalogue.detail.split()
            prefix = "".join(f"{record[detail]}." for detail in details if detail in record)
            fields = compared(name, record, catalogue.database, catalogue.whole, catalogue.part, *details)
            for kind in catalogue.kinds.split():
                lines[kind, record.get(catalogue.whole, ""), part] += [f"{prefix}{field}={text}" for field, text in fields.items()]
        for key, more in lines.items():
            self._described[key] += sorted(more)

    def _show_create(self, what: str, name: str) -> str:
        if what.startswith("PACKAGE"):
            query(self._connection, "SET sql_mode = ORACLE")
        record = records(self._connection, f"SHOW CREATE {what} {name}")[0]
        if what.startswith("PACKAGE"):
            query(self._connection, SESSION)
        return record.get("sql original statement" if what == "TRIGGER" else f"create {what.lower()}", "")
