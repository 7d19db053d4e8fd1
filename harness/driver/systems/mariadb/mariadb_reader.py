"""Reads all that a server holds, as the objects that a restore must bring back; see `survey` in driver.proto.

An object's value has its definition as SHOW CREATE gives it, and a line for each column of each catalogue that describes it.
mariadb_catalogues.py says what is left out. A reader outlives the servers, and the first one that it reads is the original.
"""
from __future__ import annotations

import collections
import json
import re
from collections.abc import Sequence
from hashlib import sha256

import mariadb_accounts as accounts
import mariadb_survey as survey
from holdfast_sdk import Refused
from holdfast_sdk.groups import Groups, Layout, listed
from holdfast_sdk.messages import Objects
from mariadb_catalogues import OF_ACCOUNTS, OF_DATABASES, OF_SERVER, Record, compared, is_excluded, records
from mariadb_cluster import Connection, Rejected, query
from mariadb_rows import SECRET, SESSION, TableRows
from mariadb_survey import quoted, shown

Object = Objects.Object
Key = tuple[str, str, str]  # the kind, the name of the table or program, and the name of the part
PROGRAMS = ("view", "trigger", "routine", "event")
TOKEN = re.compile(r"""(?:--\s|#).*|/\*(?s:.*?)\*/|(?P<text>'(?:[^'\\]|\\[\s\S])*'|"(?:[^"\\]|\\[\s\S])*"|`[^`]*`)|\w+|\S""")
# MySQL names the character set of a column or not, depending on how it was made. Its catalogue has the one in effect.
COLUMN_CHARACTER_SET = r"(?m)(?<=^definition=)(\w+(?:\((?:'[^']*'|[^')])*\))?)(?: CHARACTER SET \w+)?(?: COLLATE \w+)?"
# In expressions of a table, MySQL gives a literal the character set of the session that has last changed the table.
INTRODUCER = r"\b_(utf8mb[34]|latin1|ascii)(?=\\?')"
LOSES_TIME_ZONE = "mydumper 0.10 does not save the time zone of an event, so that the restored event runs by UTC."
# The catalogues have question marks in place of these characters.
BEYOND_BMP = "[\U00010000-\U0010ffff]"
LOSES_CHARACTERS = ("SHOW CREATE TABLE, and so every dump, has a question mark for each character of four bytes in a default, "
                    "or in a member of an ENUM or SET.")


class TimeZone(Layout):
    """The time zone of an event. It is a group with one member, since only a group can name a known defect."""

    def defect(self, expected: bytes, seen: bytes) -> str:
        return LOSES_TIME_ZONE if seen == b"\t+00:00" else ""


class Literals(Layout):
    """Those defaults and members of ENUM and SET in a table that its definition shows with a question mark, as they really are."""

    def defect(self, expected: bytes, seen: bytes) -> str:
        return LOSES_CHARACTERS if re.sub(BEYOND_BMP, "?", expected.decode(errors="replace")).encode() == seen else ""


class Reader:
    def __init__(self, groups: Groups, changing: set[str]) -> None:
        """The rows of the `changing` tables, named as DATABASE.TABLE, are listed one by one."""
        self.groups = groups
        self.changing = changing
        self.listed: dict[str, TableRows] = {}  # the changing tables, as the original has them
        # InnoDB reserves numbers in memory, and a start gives back those that no row has used. So a counter need only reach
        # the value that it had when the original was first read.
        self.counters: dict[str, int] = {}
        self.is_first = True

    def read(self, connection: Connection, client: Sequence[str], database: str | None, deadline: float) -> Objects:
        """Reads the accounts and one database, or the whole server for None. Raises Refused if a table is damaged."""
        query(connection, SESSION)
        reading = _Reading(self, connection, client, deadline)
        for name in survey.databases(connection):
            if database in (None, name):
                reading.add_database(name)
            else:
                reading.found.notes.append(f"The database {shown(name)} is not compared. It belongs to --covers=server.")
        reading.found.objects += accounts.read(connection)
        if database is None:
            reading.add_server()
        self.is_first = False
        return reading.found


class _Reading:
    """One pass over one server."""

    def __init__(self, reader: Reader, connection: Connection, client: Sequence[str], deadline: float) -> None:
        self.found = Objects()
        self._reader, self._connection, self._client, self._deadline = reader, connection, client, deadline
        self._is_mysql = not survey.is_mariadb(connection)
        self._catalogues = {name.lower() for (name,) in query(connection, "SHOW TABLES IN information_schema")}

    def add_server(self) -> None:
        tables = [("information_schema", name, name) for name in OF_SERVER if name in self._catalogues]
        tables += [("mysql", name, f"mysql.{name}") for name, _ in survey.tables(self._connection, "mysql") if name not in OF_ACCOUNTS]
        for database, name, catalogue in tables:
            if is_excluded(catalogue):
                continue
            columns = [{"column_name": one["field"], "data_type": SECRET if one["field"] == "Password" else re.split(r"\W", one["type"])[0]}
                       for one in records(self._connection, f"SHOW COLUMNS FROM {database}.{quoted(name)}")
                       if not is_excluded(catalogue, one["field"].lower())]
            rows = TableRows(f"{database}.{shown(name)}", f"{database}.{quoted(name)}", columns)
            rows.kind = "system row"
            self._add_group(rows)

    def add_database(self, database: str) -> None:
        described, columns = self._describe(database)
        self._add("database", shown(database), "", described["database", "", ""])
        for name, is_sequence in survey.tables(self._connection, database):
            try:
                table = survey.Table(self._connection, database, name)
                if is_sequence:
                    self._add_sequence(table)
                    continue
                self._add_definition(table, name, described)
                self._add_literals(table, database)
                damage = self._add_rows(table, f"{database}.{name}", columns[name])
            except Rejected as error:
                damage = str(error)
            if damage:
                raise Refused(f"the table {shown(database)}.{shown(name)} is damaged: {damage}")
        for (kind, name, routine_type), lines in described.items():
            if kind in PROGRAMS:
                self._add_program(database, (kind, name, routine_type), lines)

    def _describe(self, database: str) -> tuple[dict[Key, list[str]], dict[str, list[Record]]]:
        """Returns the lines that the catalogues have for each object, and the columns of each table."""
        described: dict[Key, list[str]] = collections.defaultdict(list)
        columns: dict[str, list[Record]] = collections.defaultdict(list)
        for name, catalogue in OF_DATABASES.items():
            if name not in self._catalogues:
                continue
            lines: dict[Key, list[str]] = collections.defaultdict(list)
            for record in records(self._connection, f"SELECT * FROM information_schema.{name} WHERE {catalogue.database} = %s", [database]):
                if record[catalogue.database] != database:  # The comparison of the server may ignore case.
                    continue
                if name == "columns":
                    columns[record["table_name"]].append(record)
                part = record.get("routine_type", "LIBRARY") if catalogue.kinds == "routine" else record.get(catalogue.part, "")
                details = catalogue.detail.split()
                prefix = "".join(f"{record[detail]}." for detail in details if detail in record)
                fields = compared(name, record, catalogue.database, catalogue.whole, catalogue.part, *details)
                for kind in catalogue.kinds.split():
                    lines[kind, record.get(catalogue.whole, ""), part] += [f"{prefix}{field}={text}" for field, text in fields.items()]
            for key, more in lines.items():
                described[key] += sorted(more)
        return described, columns

    def _add(self, kind: str, name: str, parent: str, lines: list[str]) -> None:
        text = "\n".join(lines)
        canonical = text
        if kind in PROGRAMS:  # Tools change the blanks between the words of a program.
            canonical = ascii([[token["text"] or " ".join(token[0].split()) for token in TOKEN.finditer(line)] for line in lines])
        elif self._is_mysql:
            canonical = re.sub(INTRODUCER, "", re.sub(COLUMN_CHARACTER_SET, r"\1", text) if kind == "column" else text)
        self.found.objects.append(Object(kind, name, parent, text, fingerprint=sha256(canonical.encode()).hexdigest()[:32]))

    def _add_definition(self, table: survey.Table, name: str, described: dict[Key, list[str]]) -> None:
        parent = f"table {table.name}"
        self.found.objects.append(Object("table", table.name))
        self._add("options", "", parent, [f"definition={table.options.strip()}", *described.get(("options", name, ""), [])])
        for column, text in table.columns.items():
            plain = _unquoted(column)
            self._add("column", shown(plain), parent, [f"definition={text}", *described.get(("column", name, plain), [])])
        for kind, part, text in table.indexes_and_constraints():
            listed_as = "PRIMARY" if part == "PRIMARY KEY" else _unquoted(part)
            self._add(kind, part, parent, [f"definition={text}", *described.get((kind, name, listed_as), [])])
        counters = self._reader.counters
        if self._reader.is_first and table.counter > 1 and table.engine != "MEMORY":
            counters[table.name] = table.counter
        if table.name in counters:
            self.found.objects.append(Object("counter", "", parent, str(min(table.counter, counters[table.name])), is_position=True))

    def _add_literals(self, table: survey.Table, database: str) -> None:
        """Stores each literal in a temporary copy of its column, since DEFAULT() may give NULL for a table without rows."""
        lines, copy = [], f"{quoted(database)}.`holdfast literals`"
        for column, text in table.columns.items():
            literals = {"default": "DEFAULT"} if re.match(r"(char|varchar|enum|set)\(.*? DEFAULT '([^']|'')*\?", text) else {}
            if listing := re.match(r"(enum|set)\(((?:'[^']*'|,)*)\)", text):
                literals |= {f"member {i + 1}": str(i + 1 if listing[1] == "enum" else 1 << i)
                             for i, member in enumerate(re.findall(r"(?:'[^']*')+", listing[2])) if "?" in member}
            for name, literal in literals.items():
                query(self._connection, "SET sql_log_bin = OFF")
                query(self._connection, f"CREATE TEMPORARY TABLE {copy} SELECT {column} AS c, 1 AS visible FROM {table.sql} LIMIT 0")
                query(self._connection, f"INSERT INTO {copy} (c) VALUES ({literal})")
                stored = records(self._connection, f"SELECT CONVERT(c USING utf8mb4) AS c FROM {copy}")[0].get("c")
                query(self._connection, f"DROP TEMPORARY TABLE {copy}")
                lines.append(f"{name} of {_in_one_line(_unquoted(column))}\t{_in_one_line(stored or '')}\n")
        if content := "".join(lines).encode():
            self.found.objects += self._reader.groups.read(Literals("literal", f"table {table.name}"), lambda file: file.write(content))

    def _add_rows(self, table: survey.Table, plain_name: str, columns: list[Record]) -> str:
        """Returns the damage that CHECK TABLE finds. A virtual column is not stored, and may depend on the clock."""
        if table.engine == "MEMORY":
            self.found.notes.append(f"The rows of the MEMORY table {table.name} are not compared, since a restart empties it.")
            return ""
        stored = [column for column in sorted(columns, key=lambda column: int(column["ordinal_position"]))
                  if "VIRTUAL GENERATED" not in column.get("extra", "")]
        source, key = table.sql, [_unquoted(column) for column in table.key]
        if "WITH SYSTEM VERSIONING" in re.sub("'[^']*'", "", table.options):
            source += " FOR SYSTEM_TIME ALL"
            if not any(column.get("generation_expression") == "ROW END" for column in stored):
                stored += [{"column_name": name, "data_type": "timestamp"} for name in ("row_start", "row_end")]
                key += ["row_end"] * bool(key)
        rows = TableRows(table.name, source, stored, key)
        if plain_name in self._reader.changing:
            self._reader.listed.setdefault(plain_name, rows)
            self.found.objects += listed(rows, rows.lines(self._connection))
            return table.damage()
        return table.damage(is_thorough=self._add_group(rows))

    def _add_group(self, rows: TableRows) -> bool:
        """Returns whether the table is small."""
        is_small: list[bool] = []
        self.found.objects += self._reader.groups.read(
            rows, lambda file: is_small.append(rows.write(self._connection, self._client, file, self._deadline)))
        return is_small[0]

    def _add_sequence(self, table: survey.Table) -> None:
        """A sequence that cycles has no order of its positions, so it must come back where it was."""
        options = compared("sequence", records(self._connection, f"SELECT * FROM {table.sql}")[0])
        self.found.objects.append(Object("sequence", table.name, "", options.pop("next_not_cached_value"),
                                         is_position=options["cycle_option"] == "0", descends=int(options["increment"]) < 0))
        self._add("range", "", f"sequence {table.name}",
                  [*(f"{option}={text}" for option, text in options.items()), f"definition={table.options.strip()}"])

    def _add_program(self, database: str, key: Key, lines: list[str]) -> None:
        kind, name, routine_type = key
        if kind in ("routine", "event"):
            lines = [f"definition={self._show_create(routine_type or 'EVENT', f'{quoted(database)}.{quoted(name)}')}", *lines]
        elif any("?" in line for line in lines):
            # The rest of SHOW CREATE may be spelled in another way after a restore.
            statement = self._show_create(kind.upper(), f"{quoted(database)}.{quoted(name)}")
            if characters := "".join(re.findall(BEYOND_BMP, statement)):
                lines = [*lines, f"characters_shown_as_question_marks={characters}"]
        whole = f"{shown(database)}.{name}" + f" ({routine_type.lower()})" * bool(routine_type)
        zones = [line for line in lines if line.startswith("time_zone=")]
        self._add(kind, whole, "", [line for line in lines if line not in zones])
        if zones:
            zone = zones[0].replace("time_zone=", "\t") + "\n"
            self.found.objects += self._reader.groups.read(TimeZone("time zone", f"{kind} {whole}"), lambda file: file.write(zone.encode()))

    def _show_create(self, what: str, name: str) -> str:
        if what.startswith("PACKAGE"):
            query(self._connection, "SET sql_mode = ORACLE")
        record = records(self._connection, f"SHOW CREATE {what} {name}")[0]
        if what.startswith("PACKAGE"):
            query(self._connection, SESSION)
        return record.get("sql original statement" if what == "TRIGGER" else f"create {what.lower()}", "")


def _in_one_line(text: str) -> str:
    return json.dumps(text, ensure_ascii=False)


def _unquoted(name: str) -> str:
    return name[1:-1].replace("``", "`")
