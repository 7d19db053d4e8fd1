"""The namespaces of native commands: what they hold, and which of them a crash has made unfit for a comparison.

Namespace 3 is the databases s3 and s3_other, and the XA transactions whose names begin with "s3-". MariaDB promises less for a
crash than Holdfast expects of a namespace: some DDL is not atomic, and engines such as MyISAM, CSV and ARCHIVE keep only tables that
were closed. So such tables are closed when their namespace is read, and a namespace is given up for good if a command got no answer,
or if the server crashed while it may have had such tables open.
"""
from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator

import mariadb_survey as survey
from holdfast_sdk import Uncertain
from holdfast_sdk import messages as pb
from holdfast_sdk.content import as_rows
from mariadb_cluster import Cluster, Connection, Rejected, query
from mariadb_definitions import Definitions
from mariadb_rows import SESSION
from mariadb_servers import DATABASE

LOCK_ERRORS = (1205, 1213)
DISCARDED = 1814
# A replica marks the events that it has received, and may then become the primary.
DISABLED_ON_REPLICA = r"(?<=DISABLE) ON (SLAVE|REPLICA)|(SLAVE|REPLICA_)SIDE_(?=DISABLED)"


class Namespaces:
    def __init__(self, cluster: Cluster, given_up: set[int]) -> None:
        self._given_up = set(given_up)
        self.contradictions: list[str] = []  # those that were noticed outside of `read`
        self._cluster = cluster
        self._open: dict[int, tuple[int, int]] = {}  # the node on which a namespace may have open tables, and the life of that node

    @contextlib.contextmanager
    def command(self, space: int, deadline: float) -> Iterator[Connection]:
        """Lends a new connection to the primary for one command."""
        cluster = self._cluster
        with cluster.gate.command(deadline), cluster.open(cluster.primary) as connection:
            if space in self.given_up():
                raise Uncertain("the server has crashed while tables of this namespace were open that are not crash-safe")
            if cluster.tuning["engines"] != "innodb":
                self._open[space] = cluster.primary, cluster.servers.life(cluster.primary)
            try:
                yield connection
            except Uncertain:
                self._given_up.add(space)
                raise

    def given_up(self) -> set[int]:
        self._given_up |= {space for space, (n, life) in list(self._open.items()) if life != self._cluster.servers.life(n)}
        return set(self._given_up)

    def databases(self, connection: Connection, space: int) -> list[str]:
        """Returns the databases of one namespace, or of all for 0."""
        return [name for name in survey.databases(connection) if self._is_wanted(name, space)]

    def read(self, space: int, n: int = 0) -> pb.Rows:
        """Reads the primary, or node `n` with the tables of clients too. REQUIRES: no command runs in these namespaces."""
        things: dict[str, str] = {}
        contradictions = list(self.contradictions)
        with self._cluster.open(n or self._cluster.primary) as connection:
            query(connection, SESSION)
            for database in self.databases(connection, space) + [DATABASE] * (n != 0):
                definitions = Definitions(connection, database)
                for one in (definitions.of_database(), *definitions.of_programs()):
                    things[f"{one.kind}: {one.name}"] = re.sub(DISABLED_ON_REPLICA, "", definitions.canonical(one))
                for name, is_sequence in survey.tables(connection, database):
                    try:
                        contradictions += _read_table(connection, definitions, survey.Table(connection, database, name),
                                                      is_sequence, things)
                    except Rejected as error:
                        if error.code in LOCK_ERRORS:
                            raise
                        contradictions.append(f'the table "{database}.{name}" is listed, but can\'t be read: error {error.code}\n{error}')
            for xid in survey.prepared(connection):
                if self._is_wanted(xid, space):
                    things[f"prepared transaction: {xid}"] = ""
        if n in (0, self._cluster.primary):
            for closed in [space] if space else list(self._open):
                self._open.pop(closed, None)
        return pb.Rows(as_rows(things.items()), contradictions=contradictions)

    def _is_wanted(self, name: str, space: int) -> bool:
        found = re.match(r"s(\d+)", name)
        return found is not None and space in (0, int(found[1])) and int(found[1]) not in self.given_up()


def _read_table(connection: Connection, definitions: Definitions, table: survey.Table, is_sequence: bool,
                things: dict[str, str]) -> list[str]:
    """Adds the table to the things, and returns its contradictions."""
    contradictions = []
    if is_sequence:
        things[f"position: {table.name}"], _, definition = definitions.of_sequence(table)
        things[f"sequence: {table.name}"] = definitions.canonical(definition)
    else:
        for part in definitions.of_table(table):
            things[f"{part.kind}: {table.name} {part.name}".strip()] = definitions.canonical(part.with_keys_enabled())
        try:
            things[f"table: {table.name}"] = definitions.rows(table).digest(connection)
        except Rejected as error:
            if error.code != DISCARDED:
                raise
            things[f"table: {table.name}"] = "discarded"  # A backup may come between the statements of an import.
            return []
        if damage := table.damage():
            contradictions.append(f'CHECK TABLE finds damage in the {table.engine} table "{table.name}"\n{damage}')
    if table.engine != "InnoDB" and "TRANSACTIONAL=1" not in table.options:
        query(connection, f"FLUSH LOCAL TABLES {table.sql}")
    return contradictions
