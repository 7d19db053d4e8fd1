"""When backups are taken, what they must hold, and the directory of a snapshot.

Clients write during every backup. The content of the namespaces is known if native commands stand still at the moment that the backup
is restored to.
"""
from __future__ import annotations

import concurrent.futures
import contextlib
import itertools
import json
import os
import random
import re
import threading
import time
from pathlib import Path

from holdfast_sdk import Refused, require, tools
from holdfast_sdk import messages as pb
from holdfast_sdk.record import notes
from mariadb_cluster import Cluster, query
from mariadb_content import Namespaces
from mariadb_physical import STOPS_MAX, tool_of
from mariadb_servers import DATABASE

CHAIN_MAX = 4
# A restore takes much longer than a command, so each backup gets some commands to hold. Few show other defects than many do.
COMMANDS_BEFORE_BACKUP = (3, 10, 30, 100)
STATEMENT_SHOWN = 60
STATEMENTS_SHOWN_MAX = 3
GTID_OUT_OF_ORDER = "1950"


class Snapshot:
    """Its directory has all that a restore needs: links to a chain of physical backups, and statements that are loaded afterwards."""

    def __init__(self, path: str) -> None:
        self._path = Path(path)
        self.statements = path + "/statements.sql"  # a dump, or the binlog after the chain; it may be missing

    def complete(self, chain: list[str], given_up: set[int]) -> None:
        for number, backup in enumerate(chain):
            (self._path / f"backup-{number}").symlink_to(backup)
        (self._path / "given-up.json").write_text(json.dumps(sorted(given_up)), encoding="utf-8")

    def chain(self) -> list[str]:
        return sorted(map(str, self._path.glob("backup-*")))

    def given_up(self) -> set[int]:
        """Returns the namespaces that were not compared any more."""
        require((self._path / "given-up.json").exists(), "there is no such snapshot")
        return set(json.loads((self._path / "given-up.json").read_text(encoding="utf-8")))


def checkpoint(cluster: Cluster, n: int) -> None:
    with cluster.open(n) as connection:
        query(connection, "SET GLOBAL innodb_log_checkpoint_now = ON")


def explained(error: str, file: str) -> str:
    """Returns the client's error, and with it the beginnings of those statements of a binlog that explain it.

    That is the statement itself if it was logged as one that failed in this way. If a GTID is out of order, it is the transaction before,
    since the replay of that one has used up the number.
    """
    found = re.match(r"ERROR (\d+) .*?at line (\d+)", error)
    if not found:
        return error
    header = line = ""
    earlier: list[str] = []
    current: list[str] = []
    with open(file, encoding="utf-8", errors="replace", newline="\n") as lines:
        for line in itertools.islice(lines, int(found[2])):
            if re.match(r"#\d+ .* server id ", line):
                header = line
                if "\tGTID " in line:
                    earlier, current = current, []
            elif statement := re.match(r"(?:#Q> )?((?:CREATE|DELETE|INSERT|LOAD|REPLACE|UPDATE) .*)", line):
                current.append(statement[1][:STATEMENT_SHOWN])
    if found[1] == GTID_OUT_OF_ORDER:
        return f"{error}; detail: the transaction before it has: {'; '.join(earlier[:STATEMENTS_SHOWN_MAX]) or 'no known statement'}"
    if not re.search(rf"\berror_code={found[1]}\b", header):
        return error
    return f"{error}; detail: the statement was logged with this error: {line.strip()[:STATEMENT_SHOWN]}"


def load(cluster: Cluster, file: str, deadline: float) -> None:
    """Feeds a file of statements to the primary."""
    servers = cluster.servers
    try:
        tools.run(["sh", "-c", 'exec "$@" <"$0"', file, servers.product.client, *servers.login(cluster.primary), "--binary-mode"], deadline)
    except tools.ToolFailed as error:
        errors = [explained(line, file) for line in re.findall("^ERROR.*", error.errors, re.MULTILINE)]
        raise Refused("; ".join(errors) or str(error)) from error
    with cluster.session() as connection:
        query(connection, "FLUSH TABLES")  # Some engines keep only closed tables through a crash.


class Backups:
    """The backups of one cluster. REQUIRES: Cluster.operation()."""

    def __init__(self, cluster: Cluster, namespaces: Namespaces, has_commands: threading.Event) -> None:
        self.tool = tool_of(cluster)
        self._cluster = cluster
        self._namespaces = namespaces
        self._has_commands = has_commands
        self._chains: dict[int, list[str]] = {}  # by node
        self._last_duration_s = 1.0

    def dump(self, snapshot: Snapshot, deadline: float) -> pb.SnapshotTaken:
        """The manual allows no DDL during a dump, and promises no common moment for the tables of other engines than InnoDB."""
        cluster, lock = self._cluster, self._cluster.tuning["dump_lock"]
        program, *options = cluster.servers.product.dump
        self._await_commands()
        with cluster.gate.closed(deadline):
            notes().mark("backup_begins")
            content = self._namespaces.read(0)
            with cluster.session() as connection:
                names = [DATABASE, *self._namespaces.databases(connection, 0)]
            tools.run([program, *cluster.servers.login(cluster.primary), f"--{lock}", *options, f"--result-file={snapshot.statements}",
                       "--databases", *names], deadline, stops=random.randrange(STOPS_MAX))
            notes().mark("backup_ends")
            snapshot.complete([], self._namespaces.given_up())
        return pb.SnapshotTaken(how=f"{program} --{lock}", content=content)

    def copy(self, snapshot: Snapshot, deadline: float) -> pb.SnapshotTaken:
        """Takes a physical backup, and saves the binlog after it if that is to be replayed."""
        cluster, n = self._cluster, self._cluster.primary
        life, replays = cluster.servers.life(n), cluster.tuning["restore_to"] == "binlog"
        lacks_basis = cluster.tuning["backup"] == "incremental" and not 0 < len(self._chains.get(n, [])) < CHAIN_MAX
        self._await_commands()
        for _ in range(lacks_basis + replays):
            self.extend(n, deadline)
            notes().procedure("backup", 1)
            self._await_commands()
        with contextlib.ExitStack() as stack:
            if replays or cluster.tuning["during_backup"] == "idle":
                stack.enter_context(cluster.gate.closed(deadline))
                notes().mark("backup_begins")
                is_known = True
                if replays:
                    self._save_binlog(self._chains[n][-1], snapshot.statements, deadline)
                    require(life == cluster.servers.life(n), "the server has crashed, so its binlog may lack changes that are not atomic")
                else:
                    self.extend(n, deadline)
            else:
                notes().mark("backup_begins")
                with concurrent.futures.ThreadPoolExecutor(1) as pool:
                    taking = pool.submit(self.extend, n, deadline)
                    concurrent.futures.wait([taking], random.uniform(0, self._last_duration_s))
                    stack.enter_context(cluster.gate.closed(deadline))
                    is_known = self.tool.witness()(taking.result())
            notes().mark("backup_ends")
            content = self._namespaces.read(0) if is_known else None
            snapshot.complete(self._chains[n], self._namespaces.given_up())
        how = "CLONE" if cluster.servers.product.is_mysql else "mariadb-backup, full" + ", incremental" * (len(self._chains[n]) - 1)
        return pb.SnapshotTaken(how=how + ", then the binlog" * replays, content=content)

    def extend(self, n: int, deadline: float) -> str:
        """Takes the next backup of the node's chain, and returns it."""
        tuning, chain = self._cluster.tuning, self._chains.get(n, [])
        if tuning["backup"] != "incremental" or len(chain) == CHAIN_MAX:
            chain = []
        is_busy = tuning["during_backup"] != "idle"
        with contextlib.nullcontext() if is_busy else self._cluster.gate.closed(deadline):
            if tuning.get("before_backup") == "checkpoint":
                checkpoint(self._cluster, n)
            began = time.time()
            self._chains[n] = [*chain, self.tool.take(n, chain[-1:], is_busy, deadline)]
        self._last_duration_s = time.time() - began
        return self._chains[n][-1]

    def forget(self, n: int) -> None:
        """The node has new files, on which its earlier backups can't be continued."""
        self._chains.pop(n, None)

    def _await_commands(self) -> None:
        if self._has_commands.is_set():
            self._cluster.gate.let_pass(random.choice(COMMANDS_BEFORE_BACKUP))

    def _save_binlog(self, backup: str, file: str, deadline: float) -> None:
        """Writes the statements from the position that the backup names up to now."""
        servers = self._cluster.servers
        first, start, _ = self.tool.position(backup)
        with self._cluster.session() as connection:
            last, stop, *_ = query(connection, servers.product.binlog_status)[0]
            names = [name for name, *_ in query(connection, "SHOW BINARY LOGS") if first <= name <= last]
        tools.run([servers.product.binlog_reader, "--no-defaults", f"--start-position={start}", f"--stop-position={stop}",
                   f"--result-file={file}", *(os.path.join(servers.data(self._cluster.primary), name) for name in names)], deadline)
