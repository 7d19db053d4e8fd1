"""What an operator does with a primary and its asynchronous replicas, which follow it by GTID.

A replica does not start to replicate by itself; `mend` sees to it. MariaDB does not promise that a replica survives a crash while
it applies DDL or changes of other engines than InnoDB. So once there have been native commands, a replica that has crashed is
rebuilt from a backup of the primary. A replica is promoted only when it has all that the old primary has logged.

REQUIRES: Cluster.operation().
"""
from __future__ import annotations

import contextlib
import os
import shutil
import tempfile
import time

from holdfast_sdk import Refused, Uncertain, require
from holdfast_sdk.polling import eventually
from mariadb_backups import Backups
from mariadb_cluster import Cluster, Connection, Rejected, query, value
from mariadb_content import Namespaces
from mariadb_servers import give_to_server

# An admin operation that meets a lagging node is given up after so many seconds. No verdict depends on it.
LAG_S_MAX = 8
REBUILD_S_MAX = 120


def _status(replica: Connection) -> dict[str, str]:
    """Returns the columns of SHOW REPLICA STATUS that matter here, or nothing if the node follows no other."""
    positions = {"source": 1, "port": 3, "receives": 10, "applies": 11, "error": 36, "reason": 37}
    return {name: row[position] for row in query(replica, "SHOW REPLICA STATUS") for name, position in positions.items()}


class Replicas:
    def __init__(self, cluster: Cluster, namespaces: Namespaces, backups: Backups) -> None:
        self._cluster, self._servers = cluster, cluster.servers
        self._namespaces = namespaces
        self._backups = backups
        self._lives: dict[int, int] = {}  # the life in which each node was last known to be sound
        # The GTID from which a node with new files has to replicate. Restored nodes have no binlog, and so begin as new ones do.
        self._positions = {n: "" for n in self._servers.places if len(self._servers.places) > 1}

    def others(self) -> list[int]:
        return [n for n in self._servers.places if n != self._cluster.primary]

    def begin(self) -> None:
        """Lets new or restored nodes follow the primary, before anything is written."""
        for n in list(self._positions):
            self._follow(n)

    def catch_up(self, nodes: list[int], deadline: float) -> None:
        """Waits until the replicas have applied all that the primary has logged so far, and mends them if need be."""
        def attempt() -> None:
            self._mend(n, deadline)
            self._await(n, position)

        for n in set(nodes) - {self._cluster.primary}:
            with self._cluster.session() as connection:
                position = value(connection, self._servers.product.logged)
            eventually(attempt, deadline)

    def restart(self, n: int, deadline: float) -> None:
        self.catch_up([n], min(deadline, time.time() + LAG_S_MAX))
        with self._cluster.gate.closed(deadline):
            os.makedirs(self._servers.order(n), exist_ok=True)
            give_to_server(self._servers.order(n))
            self._await_order(n, deadline)
        self.catch_up([n], deadline)

    def rebuild(self, n: int) -> None:
        """Replaces the files of a replica by a new backup of the primary.

        This may outlast the call that began it. On a busy machine, a rebuild that began anew with each call would never end.
        """
        deadline = time.time() + REBUILD_S_MAX
        require(n != self._cluster.primary, "the node is the primary")
        self._await_order(n, deadline)
        tool = self._backups.tool
        backup = tool.take(self._cluster.primary, [], True, deadline)
        position = tool.position(backup)[2]
        draft = tempfile.mkdtemp(dir=self._servers.store)
        tool.restore([backup], draft + "/data", deadline)
        shutil.rmtree(backup)
        require(not self._cluster.is_retired, "the cluster was restored meanwhile")
        os.rename(give_to_server(draft), self._servers.order(n))
        self._positions[n] = position
        self._backups.forget(n)
        self._await_order(n, deadline)
        self._follow(n)

    def promote(self, heir: int, deadline: float) -> None:
        cluster, old = self._cluster, self._cluster.primary
        require(heir != old, "the node is the primary already")
        replicas = self.others()
        cluster.mark()
        self.catch_up(replicas, min(deadline, time.time() + LAG_S_MAX))
        with cluster.gate.closed(time.time() + LAG_S_MAX):
            life = self._servers.life(old)
            cluster.primary = 0
            cluster.term += 1
            try:
                position = self._fence(old)
                for n in replicas:
                    eventually(lambda: self._await(n, position), time.time() + LAG_S_MAX)
                with cluster.open(heir) as connection:
                    for statement in ("STOP REPLICA", "RESET REPLICA ALL", "FLUSH LOCAL TABLES"):
                        query(connection, statement)
                require(self._lives[heir] == self._servers.life(heir), "the replica has crashed meanwhile")
            except BaseException:
                cluster.primary = old
                raise
            self._lives[old] = life
            cluster.primary = heir
        self.catch_up(self.others(), deadline)

    def _fence(self, old: int) -> str:
        """Ends the sessions of clients, so that no delayed commit arrives later, and returns the last GTID."""
        def end_sessions() -> None:
            sessions = query(connection, "SELECT id FROM information_schema.processlist "
                                         "WHERE user = 'root' AND command NOT LIKE 'Binlog Dump%' AND id != CONNECTION_ID()")
            for (session,) in sessions:
                with contextlib.suppress(Rejected):
                    query(connection, f"KILL {session}")
            require(not sessions, "the old primary still has clients")

        with self._cluster.open(old) as connection:
            eventually(end_sessions, time.time() + LAG_S_MAX)
            return str(value(connection, self._servers.product.logged))

    def _await(self, n: int, position: str) -> None:
        with self._cluster.open(n) as replica:
            require(value(replica, self._servers.product.awaits, [position]) == "0",
                    f"node {n} has not applied {position}: {_status(replica)}")

    def _mend(self, n: int, deadline: float) -> None:
        self._await_order(n, deadline)
        with self._cluster.open(n) as replica:
            status = _status(replica)
        if n in self._positions:
            return self._follow(n)
        primary = self._servers.places[self._cluster.primary]
        if self._cluster.gate.was_used and self._lives[n] != self._servers.life(n):
            self.rebuild(n)
        elif status.get("error", "0") != "0":
            self._namespaces.contradictions.append(f"a replica has stopped with error {status['error']}\nnode {n}: {status['reason']}")
            self.rebuild(n)
        elif "No" in (status.get("receives", "No"), status.get("applies")) or \
                (status["source"], status["port"]) != (primary.host, str(primary.ports["sql"])):
            self._follow(n)

    def _follow(self, n: int) -> None:
        primary = self._servers.places[self._cluster.primary]
        with self._cluster.open(n) as node:
            life = self._servers.life(n)
            query(node, "STOP REPLICA")
            query(node, "RESET REPLICA ALL")  # MariaDB does not sync its note of the primary, so a power loss may have torn it.
            if n in self._positions and not self._servers.product.is_mysql:
                query(node, "RESET MASTER")
                query(node, "SET GLOBAL gtid_slave_pos = %s", [self._positions[n]])
            if n != self._cluster.primary:
                query(node, self._servers.product.follows.format(host=primary.host, port=primary.ports["sql"]))
            if self._positions.pop(n, None) is not None or not self._cluster.gate.was_used:
                self._lives[n] = life
            if n != self._cluster.primary:
                query(node, "START REPLICA")

    def _await_order(self, n: int, deadline: float) -> None:
        """Shuts the server down until it has started without an order."""
        def attempt() -> None:
            with self._cluster.open(n) as connection:
                if os.path.exists(self._servers.order(n)):
                    with contextlib.suppress(Uncertain):
                        query(connection, "SHUTDOWN")
                    raise Refused(f"node {n} has not carried out its order")

        if os.path.exists(self._servers.order(n)):
            eventually(attempt, deadline)
