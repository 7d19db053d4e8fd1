"""Lists what a database holds, and splits the definitions of its tables into parts. mariadb_definitions.py builds on that."""
from __future__ import annotations

import re

from mariadb_cluster import Connection, named_query, query

NAME = r"`(?:[^`]|``)+`"
# SHOW CREATE TABLE has the counter, and in a comment the options of an earlier engine.
NO_DEFINITION = r" AUTO_INCREMENT=\d+| /\* [^*]*\*/"
OWN_DATABASES = ("information_schema", "performance_schema", "mysql", "sys")


def is_mariadb(connection: Connection) -> bool:
    return "MariaDB" in connection.get_server_info()


def quoted(name: str) -> str:
    return "`" + name.replace("`", "``") + "`"


def shown(name: str) -> str:
    return name if re.fullmatch(r"\w+", name) else quoted(name)


def unquoted(name: str) -> str:
    return name[1:-1].replace("``", "`")


def databases(connection: Connection) -> list[str]:
    return [name for (name,) in query(connection, "SHOW DATABASES") if name not in OWN_DATABASES]


def tables(connection: Connection, database: str) -> list[tuple[str, bool]]:
    """Returns the name of each table, and whether it is a sequence."""
    return [(name, kind == "SEQUENCE") for name, kind in query(connection, f"SHOW FULL TABLES IN {quoted(database)}") if kind != "VIEW"]


def prepared(connection: Connection) -> list[str]:
    """Returns the names of the prepared XA transactions."""
    return [xid if isinstance(xid, str) else xid.decode() for *_, xid in query(connection, "XA RECOVER")]


class Table:
    """The definition of a table, as SHOW CREATE TABLE has it."""

    def __init__(self, connection: Connection, database: str, name: str) -> None:
        self._connection = connection
        self.plain_name = name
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
        self.key = [column for line in self._lines if line.startswith("PRIMARY KEY") for column in re.findall(NAME, line)
                    if column in self.columns]
        self.engine = "".join(re.findall(r"^ ENGINE=(\w+)", self.options))

    def indexes_and_constraints(self) -> list[tuple[str, str, str]]:
        """Returns the kind, the name and the definition of each."""
        parts = []
        for line in self._lines:
            if not line.startswith("`"):
                name = re.match(rf"[A-Z ]+({NAME})|([A-Z_ ]+)", line)
                kind = "index" if re.match(r"(\w+ )?KEY", line) else "constraint"
                parts.append((kind, (name[1] or name[2]).strip() if name else line, line))
        return parts

    def damage(self, is_thorough: bool = True) -> str:
        """Returns the messages of CHECK TABLE if one of them is an error. Some engines have no check, and say so in a note."""
        messages = query(self._connection, f"CHECK TABLE {self.sql}" + " EXTENDED" * is_thorough)
        return "; ".join(text for *_, text in messages) if any(kind.lower() == "error" for _, _, kind, _ in messages) else ""
