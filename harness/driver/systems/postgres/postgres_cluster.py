"""A running cluster between two restores: connections, which node is the primary, and how that changes.

PostgreSQL leaves failover to its operator, which is this driver. Every change of the primary begins a new term. An
answer that arrives after its term counts as uncertain, and the heir is promoted only when it has replayed all that the
old primary had flushed at the end of the term. So nothing that a client was told may be lost, whatever else fails.
"""
from __future__ import annotations

import contextlib
import os
import select
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import psycopg2
from holdfast_sdk import Refused, Uncertain
from holdfast_sdk.polling import poll
from postgres_servers import Servers, make_server_directory

Connection = Any
FOREVER = float("inf")
# A procedure that meets a lagging node is given up after so many seconds. No verdict depends on it.
LAG_S_MAX = 5
WRITE_TO_LOG = "SET LOCAL synchronous_commit = local; SELECT pg_logical_emit_message(true, 'holdfast', '')"


def query(connection: Connection, sql: str, parameters: Any = None) -> list[Any]:
    """Returns the rows of the last statement."""
    with connection.cursor() as cursor:
        cursor.execute(sql, parameters)
        return [] if cursor.description is None else cursor.fetchall()


def value(connection: Connection, sql: str, parameters: Any = None) -> Any:
    """Returns the first value of the result, or None if it has no row."""
    rows = query(connection, sql, parameters)
    return rows[0][0] if rows else None


class Gate:
    """Holds own commands back: all of them, or those that change more than rows."""

    def __init__(self) -> None:
        self._changed = threading.Condition()
        self._commands: list[bool] = []  # for each running command, whether it changes only rows
        self._holders: list[bool] = []  # for each holder, whether it lets such commands pass
        self._admitted = 0

    @contextlib.contextmanager
    def command(self, deadline: float) -> Iterator[bool]:
        """Admits a command, and yields whether it has to confine itself to rows."""
        with self._changed:
            if not self._changed.wait_for(lambda: all(self._holders), (deadline - time.time()) / 2):
                raise Refused("own commands are held back")
            only_rows = bool(self._holders)
            self._commands.append(only_rows)
            self._admitted += 1
        try:
            yield only_rows
        finally:
            self._leave(self._commands, only_rows)

    @contextlib.contextmanager
    def closed(self, deadline: float, except_rows: bool = False) -> Iterator[None]:
        try:
            with self._changed:
                self._holders.append(except_rows)
                if not self._changed.wait_for(lambda: all(except_rows and only_rows for only_rows in self._commands),
                                              deadline - time.time()):
                    raise Refused("an own command does not end")
            yield
        finally:
            self._leave(self._holders, except_rows)

    def let_pass(self, commands: int) -> None:
        """Waits for so many more commands, but at most two seconds, and not at all if there has never been one."""
        with self._changed:
            if before := self._admitted:
                self._changed.wait_for(lambda: self._admitted >= before + commands, 2)

    def _leave(self, entries: list[bool], entry: bool) -> None:
        with self._changed:
            entries.remove(entry)
            self._changed.notify_all()


class Cluster:
    def __init__(self, servers: Servers) -> None:
        self.servers = servers
        self.tuning = servers.tuning
        self.gate = Gate()
        self.primary = 0  # 0 while there is none
        self.is_retired = False  # A restore has replaced the cluster, and its threads must leave the new one alone.
        self.is_backing_up = False
        self.contradictions: list[str] = []  # those that were noticed outside of `content`
        self._term = 0
        self._database = "postgres"  # of the sessions
        self._idle: list[tuple[int, Connection]] = []  # connections to the primary, each with its term
        self._operator = threading.Lock()

    # --- Connections. One that nobody refers to any more closes.

    def open(self, n: int, database: str = "postgres") -> Connection:
        if self.is_retired or n == 0:
            raise Refused("no node accepts writes")
        try:
            connection = psycopg2.connect(self.servers.url(n, database), connect_timeout=5, client_encoding="UTF8",
                                          options="-c lock_timeout=3s")
        except psycopg2.Error as error:
            raise Refused(str(error)) from error
        connection.autocommit = True
        return connection

    @contextlib.contextmanager
    def session(self) -> Iterator[Connection]:
        """Lends a connection to the primary. A transaction that is left open is rolled back."""
        term = self._term
        connection = self._take_idle(term) or self.open(self.primary, self._database)
        try:
            yield connection
        finally:
            with contextlib.suppress(psycopg2.Error):
                if connection.info.transaction_status != psycopg2.extensions.TRANSACTION_STATUS_IDLE:
                    query(connection, "ROLLBACK")
            if connection.closed:
                self._idle = []  # The server is going down, and its other processes may not know the last commits.
            else:
                self._idle.append((term, connection))
        if term != self._term:
            raise Uncertain("the answer is from a former primary")

    def session_in(self, database: str) -> contextlib.AbstractContextManager[Connection]:
        """Later sessions are in this database too."""
        if database != self._database:
            self._database, self._idle = database, []
        return self.session()

    def close_idle(self) -> None:
        self._idle = []

    def _take_idle(self, term: int) -> Connection | None:
        with contextlib.suppress(IndexError):
            while True:
                its_term, connection = self._idle.pop()
                if its_term == term and not select.select([connection], [], [], 0)[0]:
                    return connection
        return None

    # --- Waiting.

    def wait(self, what: str, is_done: Callable[[], Any], deadline: float) -> None:
        """Asks until the answer is true, also while servers are away."""
        problem = ""

        def is_over() -> object:
            nonlocal problem
            try:
                return self.is_retired or is_done()
            except (Refused, psycopg2.Error) as error:
                problem = f": {error}"
                time.sleep(0.1)
                return False

        if not poll(is_over, deadline - 0.2, every_s=0.04) or self.is_retired:
            raise Refused(f"waited in vain until {what}{problem}")

    def catch_up(self, nodes: list[int], deadline: float) -> None:
        """Waits until the nodes have replayed all that the primary has written so far."""
        with self.session() as connection:
            self._await_replay(connection, [n for n in nodes if n != self.primary], deadline)

    def _await_replay(self, primary: Connection, nodes: list[int], deadline: float) -> None:
        position = value(primary, WRITE_TO_LOG)
        for n in nodes:
            standby = self.open(n)
            self.wait(f"node {n} has caught up", lambda: standby.closed or value(
                standby, "SELECT pg_last_wal_replay_lsn() >= %s", [position]), deadline)
            if standby.closed:
                raise Refused(f"node {n} has gone away")

    # --- What an operator does.

    def begin(self) -> None:
        """Finds the primary among servers that have just been started."""
        make_server_directory(self.servers.store)
        make_server_directory(self.servers.archive)
        make_server_directory(self.servers.rows)
        self.primary = self.primary or next((n for n in self.servers.places if self._is_primary(n)), 0)

    def retire(self) -> None:
        self.is_retired = True
        self._idle = []
        for n in self.servers.places:
            Path(self.servers.order_file(n)).unlink(missing_ok=True)

    @contextlib.contextmanager
    def operation(self, deadline: float) -> Iterator[None]:
        """Backups and procedures come one after the other. REQUIRED for the methods below."""
        if not self._operator.acquire(timeout=max(0, deadline - time.time()) * 0.7):
            raise Refused("an earlier backup or procedure is not finished")
        try:
            yield
        except psycopg2.Error as error:
            raise Refused(str(error)) from error
        finally:
            self._operator.release()

    @contextlib.contextmanager
    def backing_up(self) -> Iterator[None]:
        """Lets own commands prefer what is hard for a backup."""
        self.is_backing_up = True
        try:
            yield
        finally:
            self.is_backing_up = False

    def restart(self, n: int, is_clean: bool) -> None:
        self._order(n, "start")
        self._await_order(n, is_clean)

    def rebuild(self, n: int) -> None:
        """Replaces a standby by a new copy of the primary."""
        if n == self.primary:
            raise Refused("the node is the primary")
        self._order(n, f"clone {self.servers.url(self.primary)}")
        self._await_order(n, is_clean=False)

    def hand_over(self, heir: int, is_clean: bool, diverge: Callable[[int], None] | None = None,
                  others_rest: bool = False) -> None:
        """Promotes the heir. The old primary stops before that, or afterwards if `diverge` is to write to it.

        With `others_rest`, the other standbys are down meanwhile, and until the heir has finished a segment of its log.
        """
        old, rewind = self.primary, f"rewind {self.servers.url(heir)}"
        if heir == old:
            raise Refused("the node is the primary already")
        others = self.servers.places.keys() - {old, heir}
        resting = others if others_rest else set()
        self.catch_up(list(self.servers.places), time.time() + LAG_S_MAX)
        with contextlib.ExitStack() as stack:
            for n in resting:
                stack.enter_context(self._resting(n))
            self._end_term(heir)
            # A standby that gets ahead of the heir can't start again as it is, so its order is there before any crash.
            for n in others - resting:
                self._order(n, rewind)
            self._change_primary(old, heir, is_clean, diverge)
            if resting:
                with contextlib.suppress(Refused, psycopg2.Error):
                    query(self.open(heir), "SELECT pg_switch_wal()")
        for n in resting:
            self._order(n, rewind)
        for n in others:
            if diverge is None and self._follows(n):
                Path(self.servers.order_file(n)).unlink(missing_ok=True)
            else:
                self._await_order(n, is_clean=True)

    @contextlib.contextmanager
    def _resting(self, n: int) -> Iterator[None]:
        def is_down() -> bool:
            if sign.exists():
                return True
            self._stop_for_order(n, is_clean=True)
            return False

        sign = Path(self.servers.order_file(n) + ".rests")
        sign.unlink(missing_ok=True)
        self._order(n, "rest")
        self.wait(f"node {n} is down", is_down, FOREVER)
        try:
            yield
        finally:
            self.restart(n, is_clean=True)

    def _change_primary(self, old: int, heir: int, is_clean: bool, diverge: Callable[[int], None] | None) -> None:
        rewind = f"rewind {self.servers.url(heir)}"
        if diverge is None:
            self._order(old, rewind)
            with contextlib.suppress(Refused, psycopg2.Error):
                self._stop_for_order(old, is_clean)
                standby = self.open(heir)
                self.wait("the stream has ended", lambda: not self._streamed_timeline(standby), time.time() + LAG_S_MAX)
        self.wait("the heir is promoted", lambda: self._promote(heir), FOREVER)
        self.primary = heir
        if diverge is not None:
            with contextlib.suppress(Refused, psycopg2.Error):
                diverge(old)
            self._order(old, rewind)
        self._await_order(old, is_clean)

    def _end_term(self, heir: int) -> None:
        old = self.primary
        with self.gate.closed(time.time() + LAG_S_MAX):
            self.primary = 0
            self._term += 1
            try:
                self._await_replay(self.open(old), [heir], time.time() + LAG_S_MAX)
            except (Refused, psycopg2.Error):
                self.primary = old
                raise

    def _is_primary(self, n: int) -> bool:
        return not value(self.open(n), "SELECT pg_is_in_recovery()")

    def _promote(self, n: int) -> bool:
        connection = self.open(n)
        if not value(connection, "SELECT CASE WHEN pg_is_in_recovery() THEN pg_promote() ELSE true END"):
            return False
        return os.path.exists(f"{self.servers.archive}/{timeline_of(connection):08X}.history")

    @staticmethod
    def _streamed_timeline(standby: Connection) -> int | None:
        return value(standby, "SELECT received_tli FROM pg_stat_wal_receiver WHERE status = 'streaming'")

    def _follows(self, n: int) -> bool:
        """Returns whether a standby changes to the new timeline by itself. It can't if it was ahead of the heir."""
        try:
            timeline, standby = timeline_of(self.open(self.primary)), self.open(n)
            self.wait("it follows", lambda: self._streamed_timeline(standby) == timeline, time.time() + LAG_S_MAX)
        except (Refused, psycopg2.Error):
            return False
        return True

    def _order(self, n: int, order: str) -> None:
        if self.is_retired:
            raise Refused("the cluster was restored meanwhile")
        draft = Path(self.servers.order_file(n) + ".draft")
        draft.write_text(order + "\n", encoding="utf-8")
        draft.chmod(0o644)
        draft.rename(self.servers.order_file(n))

    def _stop_for_order(self, n: int, is_clean: bool) -> None:
        stop = f"kill -{'INT' if is_clean else 'QUIT'} $(head -n 1 postmaster.pid)"
        with contextlib.suppress(psycopg2.Error):
            query(self.open(n), "COPY (SELECT WHERE false) TO PROGRAM %s",
                  [f"test ! -e {self.servers.order_file(n)} || {stop}"])

    def _await_order(self, n: int, is_clean: bool) -> None:
        def is_done() -> bool:
            if not os.path.exists(self.servers.order_file(n)):
                return True
            self._stop_for_order(n, is_clean)
            return False

        self.wait(f"node {n} has carried out its order", is_done, FOREVER)
        with contextlib.suppress(Refused):
            self.wait(f"node {n} is back", lambda: self.open(n), time.time() + LAG_S_MAX)


def timeline_of(primary: Connection) -> int:
    return int(value(primary, "SELECT pg_walfile_name(pg_current_wal_lsn())")[:8], 16)
