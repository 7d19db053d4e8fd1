"""A running cluster between two restores: connections, which node is the primary, and when native commands may run.

Every change of the primary begins a new term, and no connection of an earlier term is used again. Values come back as text,
or as bytes if they are binary.
"""
from __future__ import annotations

import contextlib
import select
import socket
import threading
import time
from collections.abc import Iterator, Sequence
from typing import Any

import pymysql  # type: ignore[import]
from holdfast_sdk import Refused, Uncertain
from holdfast_sdk.polling import time_left
from mariadb_servers import DATABASE, Servers

Connection = Any
CONNECT_S = 5
PASSING_S_MAX = 3
SILENCE_S_MAX = 60
# The server shuts down, or the statement or its connection was killed.
INTERRUPTIONS = (1053, 1317, 1927)
CLIENT_ERRORS = range(2000, 3000)


class Rejected(Refused):
    """The server has answered a statement with an error."""

    def __init__(self, code: int, text: str) -> None:
        super().__init__(f"error {code}: {text}")
        self.code, self.text = code, text


def query(connection: Connection, sql: str, parameters: Sequence[object] | None = None) -> list[Any]:
    """Returns the rows of a statement. Raises Rejected, or Uncertain if the statement may still run or was cut short."""
    return _execute(connection, sql, parameters)[1]


def named_query(connection: Connection, sql: str, parameters: Sequence[object] | None = None) -> tuple[list[str], list[Any]]:
    """Returns the names of the columns, and rows in which every value is bytes or None."""
    connection.use_unicode = False
    try:
        return _execute(connection, sql, parameters)
    finally:
        connection.use_unicode = True


def be_patient(connection: Connection, deadline: float) -> None:
    """Lets statements take until the deadline."""
    setattr(connection, "_read_timeout", time_left(deadline))


def _execute(connection: Connection, sql: str, parameters: Sequence[object] | None) -> tuple[list[str], list[Any]]:
    try:
        with connection.cursor() as cursor:
            cursor.execute(sql, parameters)
            return [column[0] for column in cursor.description or ()], list(cursor.fetchall())
    except pymysql.Error as error:
        code = error.args[0] if error.args else 0
        if not isinstance(code, int) or code == 0 or code in CLIENT_ERRORS or code in INTERRUPTIONS:
            raise Uncertain(str(error)) from error
        raise Rejected(code, error.args[1]) from error


def value(connection: Connection, sql: str, parameters: Sequence[object] | None = None) -> Any:
    """Returns the last value of the first row, or None if there is no row."""
    rows = query(connection, sql, parameters)
    return rows[0][-1] if rows else None


class Gate:
    """Holds native commands back."""

    def __init__(self) -> None:
        self._changed = threading.Condition()
        self._running = self._holders = self._admitted = 0

    @contextlib.contextmanager
    def command(self, deadline: float) -> Iterator[None]:
        with self._changed:
            if not self._changed.wait_for(lambda: not self._holders, time_left(deadline) / 2):
                raise Refused("native commands are held back")
            self._running += 1
            self._admitted += 1
        try:
            yield
        finally:
            with self._changed:
                self._running -= 1
                self._changed.notify_all()

    @contextlib.contextmanager
    def closed(self, deadline: float) -> Iterator[None]:
        try:
            with self._changed:
                self._holders += 1
                if not self._changed.wait_for(lambda: not self._running, time_left(deadline)):
                    raise Refused("a native command does not end")
            yield
        finally:
            with self._changed:
                self._holders -= 1
                self._changed.notify_all()

    @property
    def was_used(self) -> bool:
        return self._admitted > 0

    def let_pass(self, commands: int) -> None:
        """Waits for so many more commands, unless they take seconds or have stopped to come."""
        deadline = time.time() + PASSING_S_MAX
        with self._changed:
            goal = self._admitted + commands
            while self._admitted < goal and time.time() < deadline and self._changed.wait(PASSING_S_MAX / 3):
                pass


class Cluster:
    def __init__(self, servers: Servers) -> None:
        self.servers = servers
        self.tuning = servers.tuning
        self.gate = Gate()
        self.primary = 1  # 0 while there is none
        self.term = 0
        self.exported: dict[str, str] = {}  # the definitions of the tables that were exported, by their names
        self.is_retired = False  # A restore has replaced the cluster, and its threads must leave the new one alone.
        self._idle: list[tuple[int, socket.socket, Connection]] = []  # connections to the primary, each with its term
        self._operator = threading.Lock()

    def open(self, n: int) -> contextlib.closing[Connection]:
        """Returns a new connection, for `with`."""
        return contextlib.closing(self._connect(n)[1])

    @contextlib.contextmanager
    def session(self) -> Iterator[Connection]:
        """Lends a connection to the primary. An exception closes it, which rolls its transaction back."""
        term, link, connection = self._take_idle() or (self.term, *self._connect(self.primary))
        try:
            if term != self.term:
                raise Refused("the primary has changed")
            yield connection
        except BaseException:
            connection.close()
            raise
        self._idle.append((term, link, connection))

    def close_idle(self) -> None:
        while idle := self._take_idle():
            idle[2].close()

    def mark(self) -> None:
        """Commits a transaction that changes nothing that is compared."""
        with self.session() as connection:
            query(connection, f"INSERT INTO {DATABASE}.marks VALUES (1, 1) ON DUPLICATE KEY UPDATE n = n + 1")

    @contextlib.contextmanager
    def operation(self, deadline: float) -> Iterator[None]:
        """Backups and admin operations come one after the other."""
        if not self._operator.acquire(timeout=max(0, deadline - time.time()) * 0.7):
            raise Refused("an earlier backup or admin operation is not finished")
        try:
            yield
        finally:
            self._operator.release()

    def _connect(self, n: int) -> tuple[socket.socket, Connection]:
        if self.is_retired or n == 0:
            raise Refused("no node accepts writes")
        place = self.servers.places[n]
        connection = pymysql.connect(user="root", charset="utf8mb4", autocommit=True, conv=pymysql.converters.encoders,
                                     read_timeout=CONNECT_S, write_timeout=SILENCE_S_MAX, defer_connect=True)
        try:
            link = socket.create_connection((place.host, place.ports["sql"]), CONNECT_S)
            # Probes reveal a server that was killed while its link was cut.
            link.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
            for option, number in ((socket.TCP_NODELAY, 1), (socket.TCP_KEEPIDLE, 1), (socket.TCP_KEEPINTVL, 1),
                                   (socket.TCP_KEEPCNT, SILENCE_S_MAX)):
                link.setsockopt(socket.IPPROTO_TCP, option, number)
            connection.connect(link)
        except (OSError, pymysql.Error) as error:
            raise Refused(f"node {n}: {error}") from error
        setattr(connection, "_read_timeout", SILENCE_S_MAX)  # PyMySQL has no limit for the handshake alone.
        if self.is_retired:
            raise Refused("the cluster was restored meanwhile")
        return link, connection

    def _take_idle(self) -> tuple[int, socket.socket, Connection] | None:
        with contextlib.suppress(IndexError):
            while True:
                term, link, connection = self._idle.pop()
                if term == self.term and not self.is_retired and not select.select([link], [], [], 0)[0]:
                    return term, link, connection
                connection.close()
        return None
