"""The servers of one plan as clients see them: who owns which keys, and when a write counts as confirmed.

Commands go over plain sockets, and hiredis parses the replies. redis-py is not used, since it reconnects by itself and
turns some refusals into errors of the connection. Here a connection stands for one life of one server, on which WAIT,
WAITAOF and SAVE rely, and each reply of a pipeline has its own outcome.

Any thread may call Nodes. Only the operator, who does one thing at a time, changes roles.
"""
from __future__ import annotations

import binascii
import contextlib
import os
import re
import select
import socket
import struct
import time
from typing import Any, Iterator, Sequence

from holdfast_sdk import Refused, Uncertain, require
from holdfast_sdk import messages as pb
from holdfast_sdk.polling import eventually, time_left
from holdfast_sdk.stage import STAGE
from valkey_settings import PASSWORD, USER, Settings

try:
    import hiredis
    HAS_HIREDIS = True
except ImportError:
    HAS_HIREDIS = False

Command = Sequence[Any]

SLOTS = 16384
PIECES, PIECE_GAP_S = 25, 0.01
# Errors with which a server rejects a command before it runs.
REFUSALS = ("MOVED", "ASK", "TRYAGAIN", "CLUSTERDOWN", "LOADING", "READONLY", "MASTERDOWN", "EXECABORT", "MISCONF")


class ErrorReply(Exception):
    """An error that a server has sent as its reply."""


def slot_of(tag: str) -> int:
    return binascii.crc_hqx(tag.encode(), 0) % SLOTS


def encode(commands: Sequence[Command]) -> bytes:
    parts = []
    for command in commands:
        words = [str(word).encode(errors="surrogateescape") for word in command]
        parts += [b"*%d\r\n" % len(words), *(b"$%d\r\n%b\r\n" % (len(word), word) for word in words)]
    return b"".join(parts)


def as_map(flat: list[Any]) -> dict[str, Any]:
    return dict(zip(flat[::2], flat[1::2]))


def parse_info(text: str) -> dict[str, str]:
    return dict(line.split(":", 1) for line in text.splitlines() if ":" in line)


def is_refusal(reply: Any) -> bool:
    return isinstance(reply, ErrorReply) and str(reply).split()[0] in REFUSALS


class ClusterView:
    """What one node believes, from its reply to CLUSTER NODES."""

    def __init__(self, text: str) -> None:
        self.upstream: dict[int, int] = {}
        self.epochs: dict[int, str] = {}
        self.owners = [0] * SLOTS
        for name, _, _, primary, _, _, epoch, _, *ranges in map(str.split, text.splitlines()):
            if primary != "-":
                self.upstream[int(name)] = int(primary)
                continue
            self.epochs[int(name)] = epoch
            for ends in (word.split("-") for word in ranges if not word.startswith("[")):
                first, end = int(ends[0]), int(ends[-1]) + 1
                self.owners[first:end] = [int(name)] * (end - first)


class Connection:
    def __init__(self, n: int, address: tuple[str, int], deadline: float) -> None:
        self.n, self.deadline = n, deadline
        self.reader = hiredis.Reader(replyError=ErrorReply, encoding="utf-8", errors="surrogateescape")
        try:
            self.socket = socket.create_connection(address, min(2, time_left(self.deadline)))
            self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            # What a cut link has held back is dropped when the connection is closed.
            self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            self.call("AUTH", USER, PASSWORD)
            self.life = self.info()["run_id"]
        except (OSError, Uncertain) as error:
            raise Refused(f"no connection to node {n}: {error}") from error

    def is_closed(self) -> bool:
        """An idle connection has something to read only if the server has closed it."""
        poll = select.poll()
        poll.register(self.socket, select.POLLIN)
        return bool(poll.poll(0))

    def exchange(self, request: bytes, count: int, pieces: int = 1) -> list[Any]:
        """A request in several pieces arrives as over a slow link, so that faults meet the server at work."""
        size = len(request) // pieces + 1
        for begin in range(0, len(request), size):
            if begin:
                time.sleep(PIECE_GAP_S)
            self.send(request[begin:begin + size])
        return self.receive(count)

    def send(self, request: bytes) -> None:
        with self._closing_on_errors():
            self.socket.sendall(request)

    def receive(self, count: int, is_text: bool = True) -> list[Any]:
        replies: list[Any] = []
        with self._closing_on_errors():
            while len(replies) < count:
                received = self.socket.recv(1 << 16)
                if not received:
                    raise ConnectionError("the server has closed the connection")
                self.reader.feed(received)
                while (reply := self.reader.gets(is_text)) is not False:
                    replies.append(reply)
        return replies

    @contextlib.contextmanager
    def _closing_on_errors(self) -> Iterator[None]:
        try:
            self.socket.settimeout(time_left(self.deadline))
            yield
        except (OSError, hiredis.ProtocolError) as error:
            self.socket.close()
            raise Uncertain(f"node {self.n}: {error}") from error

    def pipeline(self, *commands: Command) -> Any:
        """Returns the reply to the last command."""
        replies = self.exchange(encode(commands), len(commands))
        for command, reply in zip(commands, replies):
            if isinstance(reply, ErrorReply):
                raise Refused(f"{command[0]} on node {self.n}: {reply}")
        return replies[-1]

    def call(self, *command: Any) -> Any:
        return self.pipeline(command)

    def info(self) -> dict[str, str]:
        return parse_info(self.call("INFO"))


class Nodes:
    def __init__(self, places: list[pb.Place], settings: Settings) -> None:
        self.places = {place.n: place for place in places}
        self.settings = settings
        self.idle: dict[int, list[Connection]] = {n: [] for n in self.places}
        self.upstream: dict[int, int] = {}  # replica -> the node that it copies
        if not settings.is_cluster:
            self.lead(1)
        elif settings["shards"] == "2":
            self.upstream = {n: 2 - n % 2 for n in self.places if n > 2}
        primaries = self.primaries()
        self.owners = [primaries[slot * len(primaries) // SLOTS] for slot in range(SLOTS)]
        # While roles or slots change hands, clients use only these lives of the servers. One that has restarted
        # meanwhile may take itself for the owner of what it has given away, and the manual promises nothing then.
        self.trusted_lives: set[str] | None = None
        self.split_slot: int | None = None  # MIGRATE has moved only some of its keys.
        self.splits = 0  # how often a slot was split so far

    def address(self, n: int) -> tuple[str, int]:
        return self.places[n].host, self.places[n].ports["client"]

    def primaries(self) -> list[int]:
        return [n for n in self.places if n not in self.upstream]

    def primary_of(self, n: int) -> int:
        upstream = self.upstream
        while n in upstream:
            n = upstream[n]
        return n

    def lead(self, primary: int) -> None:
        """Notes that all other nodes are to copy this one."""
        order = [primary] + [n for n in self.places if n != primary]
        is_chain = self.settings["topology"] == "chain"
        self.upstream = {n: before if is_chain else primary for before, n in zip(order, order[1:])}
        self.owners = [primary] * SLOTS

    def beside(self, n: int, suffix: str) -> str:
        """A file of the operator about a node. It lies outside the node's disk, so that no loss of power changes it."""
        return f"{self.places[n].dir}.{suffix}"

    def log(self, n: int) -> str:
        """What a server has printed since its last start."""
        with open(self.beside(n, "output"), encoding="utf-8", errors="replace") as log:
            return log.read()

    def write_configs(self, appendonly: bool) -> None:
        for n, place in self.places.items():
            config = self.settings.of_server(place.host, place.ports)
            self.settings.fit_to_user(config)
            config["appendonly"] = "yes" if appendonly else "no"
            if n in self.upstream and not self.settings.is_cluster:
                config["replicaof"] = "%s %d" % self.address(self.upstream[n])
            with open(self.beside(n, "new"), "w", encoding="utf-8") as file:
                file.writelines(f"{name} {value}\n" for name, value in config.items())
            os.replace(self.beside(n, "new"), self.beside(n, "conf"))

    @contextlib.contextmanager
    def connection(self, n: int, deadline: float) -> Iterator[Connection]:
        try:
            while (connection := self.idle[n].pop()).is_closed():
                connection.socket.close()
        except IndexError:
            connection = Connection(n, self.address(n), deadline)
        connection.deadline = deadline
        try:
            yield connection
        finally:
            if connection.socket.fileno() >= 0:
                self.idle[n].append(connection)

    def send(self, tag: str, commands: Sequence[Command], deadline: float, *, database: int = 0, times: int = 1,
             confirm: bool = True, follow_ask: bool = False) -> list[Any]:
        """Sends the commands so many times to the owner of a tag, and returns the last reply of each time.

        A redirection is followed only if nothing has run. Without `follow_ask` the call waits while the slot is split.
        """
        slot = slot_of(tag)
        if not follow_ask:
            eventually(lambda: require(slot != self.split_slot, "the slot is being moved"), deadline)
        n, unit = self.owners[slot], list(commands)
        pieces = min(times, PIECES) if self.settings["pipelines"] == "in-pieces" else 1
        for _ in range(3):
            with self.connection(n, deadline) as connection:
                lives = self.trusted_lives
                require(lives is None or connection.life in lives, f"node {n} has restarted during a handover")
                require(self.settings.is_cluster or n == self.owners[slot], f"node {n} is no longer the primary")
                replies = connection.exchange(encode([("SELECT", database)]) + encode(unit) * times,
                                              1 + len(unit) * times, pieces)
                results = replies[len(unit)::len(unit)]
                if not all(map(is_refusal, results)):
                    if confirm:
                        self.confirm(connection)
                    return results
            refusal = str(next(filter(is_refusal, replies)))
            require(refusal.startswith(("MOVED", "ASK") if follow_ask else "MOVED"), refusal)
            n = next(n for n in self.places if refusal.endswith(" %s:%d" % self.address(n)))
            unit = [("ASKING",), *commands] if refusal.startswith("ASK") else list(commands)
        raise Refused(refusal)

    def transaction(self, tag: str, commands: Sequence[Command], deadline: float, database: int = 0) -> list[Any]:
        """Runs the commands at one moment, and confirms what they wrote and what they read.

        The block always contains a write. So only a primary runs it, and its confirmation covers all earlier writes.
        """
        block = [("MULTI",), *commands, ("INCR", f"fence{{{tag}}}"), ("EXEC",)]
        replies = self.send(tag, block, deadline, database=database)[0]
        for reply in replies if isinstance(replies, list) else [replies]:
            if isinstance(reply, ErrorReply):
                raise Uncertain(str(reply))
        return replies[:-1]

    def confirm(self, connection: Connection) -> None:
        """Returns when the manual calls the writes of this connection safe. With `always`, their replies said so."""
        replicas = len(self.upstream) if self.settings["replication"] == "WAIT" else 0
        try:
            if self.settings["durability"].endswith("WAITAOF"):
                self.insist(connection, ("WAITAOF", 1, replicas, 0), "appendonly is disabled")
            elif replicas:
                connection.call("WAIT", replicas, 0)
            if not self.settings.has_aof and not STAGE:
                self.insist(connection, ("SAVE",), "already in progress")
        except Refused as error:
            raise Uncertain(str(error)) from error

    @staticmethod
    def insist(connection: Connection, command: Command, passing_error: str) -> None:
        while True:
            try:
                connection.call(*command)
                return
            except Refused as error:
                if passing_error not in str(error) or time.time() > connection.deadline:
                    raise
            time.sleep(0.02)

    def catch_up(self, connection: Connection) -> None:
        """Waits until a node has applied all that its primary has written so far."""
        with self.connection(self.primary_of(connection.n), connection.deadline) as primary:
            goal = primary.info()
        while True:
            info = connection.info()
            require(info["loading"] == "0" and time.time() < connection.deadline, f"node {connection.n} lags behind")
            if info.get("master_link_status") == "down" or info["master_replid"] != goal["master_replid"]:
                warnings = re.findall(r" # (?!WARNING)(.*)", self.log(primary.n))[-4:]
                raise Refused("; ".join([f"node {connection.n} does not follow its primary", *warnings]))
            if int(info["master_repl_offset"]) >= int(goal["master_repl_offset"]):
                return
            time.sleep(0.01)
