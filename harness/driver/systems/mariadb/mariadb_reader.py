"""Reads all that a server holds, as the objects that a restore must bring back; see `survey` in driver.proto.

A reader outlives the servers, and the first one that it reads is the original.
"""
from __future__ import annotations

import json
import re
from collections.abc import Sequence
from hashlib import sha256

import mariadb_accounts as accounts
import mariadb_survey as survey
from holdfast_sdk import Refused
from holdfast_sdk.groups import Groups, Layout, listed
from holdfast_sdk.messages import Objects
from holdfast_sdk.stage import STAGE
from mariadb_catalogues import OF_ACCOUNTS, OF_SERVER, is_excluded, records
from mariadb_cluster import Connection, Rejected, query
from mariadb_definitions import BEYOND_BMP, Definition, Definitions
from mariadb_rows import ROUNDS_FLOAT, SECRET, SESSION, TableRows, is_rounded
from mariadb_survey import quoted, shown, unquoted

Object = Objects.Object
LOSES_TIME_ZONE = "mydumper 0.10 does not save the time zone of an event, so that the restored event runs by UTC."
LOSES_CHARACTERS = ("SHOW CREATE TABLE, and so every dump, has a question mark for each character of four bytes in a default, "
                    "or in a member of an ENUM or SET.")


class TimeZone(Layout):
    """The time zone of an event. It is a group with one member, since only a group can name a known defect."""

    def defect(self, expected: bytes, seen: bytes) -> str:
        return LOSES_TIME_ZONE if seen == b"\t+00:00" else ""


class Literals(Layout):
    """Those defaults and members of ENUM and SET in a table that its definition rounds or shows with a question mark."""

    def defect(self, expected: bytes, seen: bytes) -> str:
        was, now = (line.rpartition(b"\t")[2] for line in (expected, seen))
        if not was.startswith(b'"') and not now.startswith(b'"'):
            return ROUNDS_FLOAT if is_rounded(was, now) else ""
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
        self.without_keys: set[str] = set()  # the tables whose keys were disabled in the original, which a restore may enable
        self.is_first = True

    def read(self, connection: Connection, client: Sequence[str], database: str | None, deadline: float) -> Objects:
        """Reads the accounts and one database, or the whole server for None. Raises Refused if a table is damaged."""
        query(connection, SESSION)
        reading = _Reading(self, connection, client, deadline)
        for name in survey.databases(connection):
            if database in (None, name) or name in STAGE.databases:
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

    def add_server(self) -> None:
        present = {name.lower() for (name,) in query(self._connection, "SHOW TABLES IN information_schema")}
        tables = [("information_schema", name, name) for name in OF_SERVER if name in present]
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
        definitions = Definitions(self._connection, database)
        self._add(definitions, definitions.of_database())
        for name, is_sequence in survey.tables(self._connection, database):
            try:
                table = survey.Table(self._connection, database, name)
                if is_sequence:
                    self._add_sequence(definitions, table)
                    continue
                self.found.objects.append(Object("table", table.name))
                for part in definitions.of_table(table):
                    if self._reader.is_first and part != part.with_keys_enabled():
                        self._reader.without_keys.add(table.name)
                    self._add(definitions, part.with_keys_enabled() if table.name in self._reader.without_keys else part)
                self._add_counter(table)
                self._add_literals(table, database)
                damage = self._add_rows(table, f"{database}.{name}", definitions.rows(table))
            except Rejected as error:
                damage = str(error)
            if damage:
                raise Refused(f"the table {shown(database)}.{shown(name)} is damaged: {damage}")
        for program in definitions.of_programs():
            self._add_program(definitions, program)

    def _add(self, definitions: Definitions, one: Definition) -> None:
        fingerprint = sha256(definitions.canonical(one).encode()).hexdigest()[:32]
        self.found.objects.append(Object(one.kind, one.name, one.parent, "\n".join(one.lines), fingerprint=fingerprint))

    def _add_counter(self, table: survey.Table) -> None:
        counters = self._reader.counters
        if self._reader.is_first and table.counter > 1 and table.engine != "MEMORY":
            counters[table.name] = table.counter
        if table.name in counters:
            self.found.objects.append(Object("counter", "", f"table {table.name}", str(min(table.counter, counters[table.name])),
                                             is_position=True))

    def _add_literals(self, table: survey.Table, database: str) -> None:
        """Stores each literal in a temporary copy of its column, since DEFAULT() may give NULL for a table without rows."""
        lines, copy = [], f"{quoted(database)}.`holdfast literals`"
        for column, text in table.columns.items():
            if re.match(r"float[^']* DEFAULT '?-?\d", text):
                lines += self._default_of_float(table, column)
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
                lines.append(f"{name} of {_in_one_line(unquoted(column))}\t{_in_one_line(stored or '')}\n")
        if content := "".join(lines).encode():
            self.found.objects += self._reader.groups.read(Literals("literal", f"table {table.name}"), lambda file: file.write(content))

    def _default_of_float(self, table: survey.Table, column: str) -> list[str]:
        """A copy of the column has the rounded default. So nothing shows that of a NOT NULL column in a table without rows."""
        value = f"DEFAULT({column}) + 0e0"
        rows = (query(self._connection, f"SELECT {value} FROM {table.sql} LIMIT 1")
                or query(self._connection, f"SELECT {value}, COUNT(*) FROM {table.sql}"))
        return [] if rows[0][0] is None else [f"default of {_in_one_line(unquoted(column))}\t{rows[0][0]}\n"]

    def _add_rows(self, table: survey.Table, plain_name: str, rows: TableRows) -> str:
        """Returns the damage that CHECK TABLE finds."""
        if table.engine == "MEMORY":
            self.found.notes.append(f"The rows of the MEMORY table {table.name} are not compared, since a restart empties it.")
            return ""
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

    def _add_sequence(self, definitions: Definitions, table: survey.Table) -> None:
        """A sequence that cycles has no order of its positions, so it must come back where it was."""
        position, options, definition = definitions.of_sequence(table)
        self.found.objects.append(Object("sequence", table.name, "", position,
                                         is_position=options["cycle_option"] == "0", descends=int(options["increment"]) < 0))
        self._add(definitions, definition)

    def _add_program(self, definitions: Definitions, program: Definition) -> None:
        zones = [line for line in program.lines if line.startswith("time_zone=")]
        self._add(definitions, program._replace(lines=[line for line in program.lines if line not in zones]))
        if zones:
            zone = zones[0].replace("time_zone=", "\t") + "\n"
            layout = TimeZone("time zone", f"{program.kind} {program.name}")
            self.found.objects += self._reader.groups.read(layout, lambda file: file.write(zone.encode()))


def _in_one_line(text: str) -> str:
    return json.dumps(text, ensure_ascii=False)
