"""The sample database on which a user's backup commands are tested: what it holds, and how it changes. The one database is number 0."""
from __future__ import annotations

import random
import re
import time
from collections.abc import Iterator
from typing import Any

from holdfast_sdk import Refused, Uncertain
from holdfast_sdk import messages as pb
from holdfast_sdk.grammar import Grammar
from holdfast_sdk.groups import Groups
from holdfast_sdk.polling import poll
from holdfast_sdk.sample import covered, kinds_within
from holdfast_sdk.stage import STAGE
from valkey_keys import read_of
from valkey_nodes import Command, Connection, ErrorReply, Nodes, is_refusal
from valkey_settings import USER
from valkey_survey import KINDS, Survey, quoted, read_definitions, text_of

Object = pb.Objects.Object
TTL_S = 30 * 86_400
OWN_KEYS = re.compile(rb"\{(shop|n|[a-g]|item\d+)\}")
BINARY = bytes(range(256)).decode(errors="surrogateescape")
# Each key has a hash tag. Transactions use the keys with the tag `shop`.
KEYS: list[Command] = [
    ("SET", "{a}Grüße 日本語", "Ελληνικά 🐘"), ("SET", "{a}with blanks", " two\r\nlines\n"), ("SET", "{b}empty", ""),
    ("SET", "{b}binary\0\n\udcff", BINARY), ("SET", "{c}large", "A value of three megabytes. " * 110_000),
    ("SET", "{c}number", "007"), ("SET", "{d}session", "s", "EX", TTL_S), ("PFADD", "{d}visitors", "a", "b"),
    ("HSET", "{e}profile", "name", "O'Neil \"Jr\"", "", "\0"), ("EXPIRE", "{e}profile", TTL_S),
    ("RPUSH", "{e}queue", "b", "", "a", "a"), ("SADD", "{f}tags", "x", "", "1"),
    ("ZADD", "{f}scores", "inf", "top", "-inf", "bottom", 0.1 + 0.2, "sum", 1e-300, "tiny"),
    ("XADD", "{g}events", "1-1", "what", "opened"), ("XADD", "{g}events", "2-1", "what", "closed"),
    ("XGROUP", "CREATE", "{g}events", "mailer", "1-1"), ("XREADGROUP", "GROUP", "mailer", "worker", "STREAMS", "{g}events", ">"),
    *(("SET", f"{{item{i}}}name", f"item {i}") for i in range(40)),
]
LIBRARY = "#!lua name=shop\nredis.register_function('discount', function() return 10 end)"
OTHER_DATABASE = 5
ORDERS_KEPT = 10
GRAMMAR = Grammar()
COMMANDS = ["SET {n}string<3> v<1000>", f"SET {{n}}string<3> v<1000> EX {TTL_S}", "DEL {n}<string|hash|list|set><3>",
            "HSET {n}hash<3> f<4> <1000>", "HDEL {n}hash<3> f<4>", "RPUSH {n}list<3> <1000>", "LPOP {n}list<3>",
            "SADD {n}set<3> <9>", "ZINCRBY {n}zset<3> 0.<1000> m<4>", "RENAME {n}string<3> {n}string<3>",
            "PERSIST {n}string<3>", "XADD {g}events * what <1000>"]


def tag_of(command: Command) -> str:
    return next(str(word)[1:].partition("}")[0] for word in command if str(word).startswith("{"))


class Sample:
    def __init__(self, covers: str, groups: Groups) -> None:
        self._covers = covers
        self._survey = Survey(groups, OWN_KEYS, kinds_within(KINDS, covers))
        self.contrast = groups.contrast
        self._users: dict[str, str] | None = None  # the rules of those that --load has made, by their names
        self._is_original = True

    def populate(self, nodes: Nodes, deadline: float) -> None:
        for command in KEYS:
            self._send(nodes, [command], deadline)
        if self._covers == "server" and nodes.settings["databases"] == "many":
            nodes.send("a", [("SET", "{a}elsewhere", "in another database")], deadline, database=OTHER_DATABASE)
        for n in nodes.places:
            with nodes.connection(n, deadline) as connection:
                if n in nodes.primaries():
                    connection.call("FUNCTION", "LOAD", LIBRARY)
                if self._covers == "server":
                    connection.pipeline(("ACL", "SETUSER", "shop", "on", ">sample", "~{shop}*", "+@read"), ("ACL", "SAVE"))
                if STAGE:
                    connection.call("SAVE")

    def commit(self, nodes: Nodes, n: int, deadline: float) -> pb.Objects:
        written = [("string", f"{{shop}}balance:{n % 8}"), ("hash", "{shop}customers"), ("list", "{shop}orders"),
                   ("zset", "{shop}ranking"), ("set", f"{{shop}}order:{n}")]
        gone = f"{{shop}}order:{n - ORDERS_KEPT}"
        keys = [key for _, key in written]
        block: list[Command] = [
            ("MULTI",), ("SET", keys[0], n), ("HSET", keys[1], n % 8, n), ("RPUSH", keys[2], n),
            ("LTRIM", keys[2], -ORDERS_KEPT, -1), ("ZADD", keys[3], n, n % 8), ("SADD", keys[4], n), ("DEL", gone),
            *(read_of(kind, key) for kind, key in written), ("EXEC",)]
        replies = self._send(nodes, block, deadline)[-len(written):]
        objects = [Object(kind, quoted(key), "", text_of(kind, held)) for (kind, key), held in zip(written, replies)]
        return pb.Objects([*objects, Object("set", quoted(gone), is_gone=True)])

    def change(self, nodes: Nodes, seed: int, deadline: float) -> str:
        choices = random.Random(seed)
        command = GRAMMAR.expand(choices.choice(COMMANDS), choices)
        if isinstance(reply := nodes.send(tag_of(command.split()), [command.split()], deadline)[0], ErrorReply):
            raise Refused(f"{command}: {reply}")
        return command

    def survey(self, nodes: Nodes, deadline: float) -> pb.Objects:
        objects = self._survey.read_keys(self._databases(nodes, deadline))
        for n in nodes.primaries():
            with nodes.connection(n, deadline) as connection:
                objects += read_definitions(connection, f" on node {n}" if len(nodes.primaries()) > 1 else "")
                if self._users is None:
                    lines = (line.split(" ", 2) for line in connection.call("ACL", "LIST"))
                    self._users = {name: rules for _, name, rules in lines if name not in ("default", USER)}
                if self._is_original:
                    # Scripts wait until LASTSAVE changes, which it does not for a second save within the same second.
                    saved_at = int(connection.info()["rdb_last_save_time"])
                    poll(lambda: time.time() >= saved_at + 1, deadline)
        return covered(objects, KINDS, self._covers)

    def provide(self, nodes: Nodes, nothing: bool, deadline: float) -> None:
        self._is_original = False
        if nothing or self._covers == "server" or not self._users:
            return
        nodes.settings.provided_users = self._users
        nodes.write_configs(nodes.settings.has_aof)
        for n in nodes.places:
            with nodes.connection(n, deadline) as connection:
                connection.pipeline(*(("ACL", "SETUSER", name, *rules.split()) for name, rules in self._users.items()))

    def _databases(self, nodes: Nodes, deadline: float) -> Iterator[tuple[Connection, int]]:
        for n in nodes.primaries():
            with nodes.connection(n, deadline) as connection:
                others = [int(name[2:]) for name in connection.info() if name.startswith("db") and name[2:].isdigit()]
                yield from ((connection, database) for database in (sorted({0, *others}) if self._covers == "server" else [0]))

    @staticmethod
    def _send(nodes: Nodes, commands: list[Command], deadline: float) -> Any:
        reply = nodes.send(tag_of([word for command in commands for word in command]), commands, deadline)[0]
        if isinstance(reply, ErrorReply):
            raise (Refused if is_refusal(reply) else Uncertain)(str(reply))
        return reply
