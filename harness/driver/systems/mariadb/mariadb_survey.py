"""Lists what a database holds, and splits the definitions of its tables into parts. mariadb_reader.py builds on that.

For the namespaces of native commands, it also gives the short texts that the scripts of findings can print with SQL alone. What is
documented to differ is left out of them: the counters of AUTO_INCREMENT, and the order of indexes.
"""
from __future__ import annotations

import re

from holdfast_sdk import messages as pb
from holdfast_sdk.content import brief
from mariadb_cluster import Connection, named_query, query

Object = pb.Objects.Object
NAME = r"`(?:[^`]|``)+`"
# SHOW CREATE TABLE has the counter, and in a comment the options of an earlier engine.
NO_DEFINITION = r" AUTO_INCREMENT=\d+| /\* [^*]*\*/"
# MySQL spells a column's collation out or not, depending on how it was made. The collation in effect is compared instead.
CHARACTER_SETS = r" (CHARACTER SET|COLLATE) \w+|\b_(utf8mb[34]|latin1)(?=\\?')"
BINARY_TYPE = r"\w*(blob|binary)|bit|geometry\w*|(multi)?(point|linestring|polygon)"
# Each of these queries returns kind, name and value. The parameter is the database.
PROGRAMS = [
    "SELECT 'view', table_name, CONCAT_WS(' ', definer, security_type, {algorithm}check_option, view_definition) "
    "FROM information_schema.views WHERE table_schema = %s",
    "SELECT 'trigger', trigger_name, CONCAT_WS(' ', definer, action_timing, event_manipulation, event_object_table, action_order, "
    "action_statement, sql_mode) FROM information_schema.triggers WHERE trigger_schema = %s",
    "SELECT 'routine', CONCAT(routine_name, ' (', LOWER(routine_type), ')'), CONCAT_WS(' ', definer, security_type, is_deterministic, "
    "(SELECT GROUP_CONCAT(CONCAT_WS(' ', parameter_mode, parameter_name, dtd_identifier, collation_name) ORDER BY ordinal_position) "
    "FROM information_schema.parameters p WHERE specific_schema = r.routine_schema AND p.specific_name = r.specific_name "
    "AND p.routine_type = r.routine_type), routine_comment, routine_definition, sql_mode) "
    "FROM information_schema.routines r WHERE routine_schema = %s",
    "SELECT 'event', event_name, CONCAT_WS(' ', definer, interval_value, interval_field, starts, execute_at, event_comment, "
    "IF(status = 'ENABLED', 'enabled', 'disabled'), event_definition, sql_mode) FROM information_schema.events WHERE event_schema = %s",
]
OWN_DATABASES = ("information_schema", "performance_schema", "mysql", "sys")


def is_mariadb(connection: Connection) -> bool:
    return "MariaDB" in connection.get_server_info()


def programs_queries(has_algorithm: bool) -> list[str]:
    return [sql.format(algorithm="algorithm, " * has_algorithm) for sql in PROGRAMS]


def quoted(name: str) -> str:
    return "`" + name.replace("`", "``") + "`"


def shown(name: str) -> str:
    return name if re.fullmatch(r"\w+", name) else quoted(name)


def short(text: str) -> str:
    text = " ".join(text.split())
    return text if len(text) <= 300 else brief(text)


def databases(connection: Connection) -> list[str]:
    return [name for (name,) in query(connection, "SHOW DATABASES") if name not in OWN_DATABASES]


def tables(connection: Connection, database: str) -> list[tuple[str, bool]]:
    """Returns the name of each table, and whether it is a sequence."""
    return [(name, kind == "SEQUENCE") for name, kind in query(connection, f"SHOW FULL TABLES IN {quoted(database)}") if kind != "VIEW"]


def programs(connection: Connection, database: str) -> list[Object]:
    """Returns the views, triggers, routines and events."""
    return [Object(kind, f"{shown(database)}.{name}", "", short(text))
            for sql in programs_queries(is_mariadb(connection)) for kind, name, text in query(connection, sql, [database])]


def prepared(connection: Connection) -> list[str]:
    """Returns the names of the prepared XA transactions."""
    return [xid if isinstance(xid, str) else xid.decode() for *_, xid in query(connection, "XA RECOVER")]


def sequence(connection: Connection, database: str, name: str) -> list[Object]:
    """Returns the sequence with its position, and its options."""
    whole = f"{shown(database)}.{shown(name)}"
    position, *options, increment, cycles = query(
        connection, "SELECT next_not_cached_value, minimum_value, maximum_value, start_value, cache_size, increment, cycle_option "
                    f"FROM {quoted(database)}.{quoted(name)}")[0]
    rises = int(increment) > 0 and cycles == "0"
    text = "from {} to {}, start {}, cache {}, by {}, cycle {}".format(*options, increment, cycles)
    return [Object("sequence", whole, "", position if rises else "", is_position=rises), Object("range", "", f"sequence {whole}", text)]


class Table:
    """The definition of a table, as SHOW CREATE TABLE has it."""

    def __init__(self, connection: Connection, database: str, name: str) -> None:
        self._connection = connection
        self.name = f"{shown(database)}.{shown(name)}"
        self.sql = f"{quoted(database)}.{quoted(name)}"
        # The default of a binary column is shown as its bytes.
        whole = named_query(connection, f"SHOW CREATE TABLE {self.sql}")[1][0][-1].decode(errors="backslashreplace")
        self.definition: str = re.sub(NO_DEFINITION, "", whole)
        counter = re.search(r"\n\) [^'\n]*? AUTO_INCREMENT=(\d+)", whole)
        self.counter = int(counter[1]) if counter else 1
        body, self.options = self.definition.split("\n)", 1)
        self._lines = [line.strip().removesuffix(",") for line in body.split("\n")[1:]]
        self.columns = {found[1]: found[2] for line in self._lines if (found := re.match(f"({NAME}) (.*)", line))}
        self._collation = "utf8mb4_nopad_bin" if is_mariadb(connection) else "utf8mb4_0900_bin"
        self.key = [column for line in self._lines if line.startswith("PRIMARY KEY") for column in re.findall(NAME, line)
                    if column in self.columns]
        self.engine = "".join(re.findall(r"^ ENGINE=(\w+)", self.options))

    def parts(self) -> list[Object]:
        parent = f"table {self.name}"
        objects = [Object("table", self.name), Object("options", "", parent, short(self.options))]
        collations = {quoted(name): collation for name, _, collation, *_ in query(self._connection, f"SHOW FULL COLUMNS FROM {self.sql}")}
        objects += [Object("column", shown(column[1:-1]), parent,
                           short(f"number {number}, {re.sub(CHARACTER_SETS, '', text)} {collations.get(column) or ''}"))
                    for number, (column, text) in enumerate(self.columns.items(), 1)]
        return objects + [Object(kind, name, parent, short(line)) for kind, name, line in self.indexes_and_constraints()]

    def indexes_and_constraints(self) -> list[tuple[str, str, str]]:
        """Returns the kind, the name and the definition of each."""
        parts = []
        for line in self._lines:
            if not line.startswith("`"):
                name = re.match(rf"[A-Z ]+({NAME})|([A-Z_ ]+)", line)
                kind = "index" if re.match(r"(\w+ )?KEY", line) else "constraint"
                parts.append((kind, (name[1] or name[2]).strip() if name else line, line))
        return parts

    def digest(self) -> str:
        """Returns a short text for all rows, with their history if the table keeps one."""
        history = " FOR SYSTEM_TIME ALL" if "SYSTEM VERSIONING" in self.options else ""
        row = f"CONCAT({self._text(list(self.columns))}{', row_start, row_end' if history else ''})"
        count, checksum = query(self._connection, f"SELECT COUNT(*), SUM(CRC32({row})) FROM {self.sql}{history}")[0]
        return f"{count} rows, checksum {checksum or 0}"

    def damage(self, is_thorough: bool = True) -> str:
        """Returns the messages of CHECK TABLE if one of them is an error. Some engines have no check, and say so in a note."""
        messages = query(self._connection, f"CHECK TABLE {self.sql}" + " EXTENDED" * is_thorough)
        return "; ".join(text for *_, text in messages) if any(kind.lower() == "error" for _, _, kind, _ in messages) else ""

    def _text(self, columns: list[str]) -> str:
        """Returns an expression that lists these columns of a row, with a digest in place of a long value."""
        values = []
        for column in columns:
            kind = self.columns[column]
            text = f"QUOTE(CONVERT({column} USING utf8mb4))"
            if re.match(BINARY_TYPE, kind):
                text = f"CONCAT('0x', HEX({column}))"
            elif re.match(r"\w*int\b|decimal|double", kind):
                text = column
            elif re.match("float|enum", kind):  # The text of a float has only six digits, and that of an enum may be empty.
                text = f"CONCAT({text}, ' ', {column} + 0e0)"
            label = self._connection.escape(column[1:-1] + "=")
            values.append(f"CONCAT({label}, CASE WHEN {column} IS NULL THEN 'NULL' WHEN LENGTH({column}) > 70 "
                          f"THEN CONCAT(LENGTH({column}), ' bytes, sha2 ', LEFT(SHA2({column}, 224), 12)) ELSE {text} END)")
        return f"CONCAT_WS(', ', {', '.join(values) or 'NULL'}) COLLATE {self._collation}"
