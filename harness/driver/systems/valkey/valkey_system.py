"""Holdfast's requests, translated for Valkey and Redis.

Rows are the fields of one hash, and all lists share one slot. Counters are spread over several slots and databases.
Every request goes to the primary that owns its keys, and is `ok` only when valkey_nodes.py has confirmed it.
"""
from __future__ import annotations

import collections
import contextlib
import sys
import time
import zlib
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import valkey_backups
from holdfast_sdk import Driver, Refused, Uncertain, require
from holdfast_sdk import messages as pb
from holdfast_sdk.content import as_rows, brief, in_range, repeated
from holdfast_sdk.groups import Groups
from holdfast_sdk.polling import eventually
from holdfast_sdk.record import notes
from holdfast_sdk.sample import required
from holdfast_sdk.settings import offered
from valkey_commands import SHARED_DATABASES, Draw, Space, as_typed, families
from valkey_nodes import HAS_HIREDIS, Command, ErrorReply, Nodes, as_map, is_refusal, slot_of
from valkey_operator import PROCEDURES, Operator, cluster_file, limits
from valkey_sample import Sample
from valkey_script import Script, as_line, client_of
from valkey_settings import PASSWORD, SERVICE, Installation, Settings
from valkey_survey import KINDS

NOTED_TRANSACTIONS = 5  # They are all alike, as are the increments of a counter, so a few are enough for a script.
COUNTER_TAGS = [f"c{i}" for i in range(6)]
COUNTER_KINDS = {"INCR": ["INCR"], "blocks": ["INCR", *["MULTI", "EVAL", "FCALL"] * 3],
                 "types": ["INCR", "HINCRBY", "ZINCRBY", "INCRBYFLOAT", "APPEND", "RPUSH", "MULTI"]}
# A block first adds too much and takes that back at its end, so that the counter shows if only a part takes effect.
FILLER = "x" * 300
INCREMENT = (f"redis.call('INCRBY', KEYS[1], 1000001) redis.call('SET', KEYS[2], '{FILLER}') "
             "return redis.call('DECRBY', KEYS[1], 1000000)")
LIBRARY = f"#!lua name=counters\nredis.register_function('increment', function(KEYS) {INCREMENT} end)"
READ_LISTS = """
local lists = {}
for _, key in ipairs(redis.call('KEYS', KEYS[1] .. '*')) do
  lists[#lists + 1] = {key:sub(#KEYS[1] + 1), table.concat(redis.call('LRANGE', key, 0, -1), ' ')}
end
return lists
"""


class Counter:
    """Where a counter is kept, the commands that add 1 and return the sum, and the command that reads it."""

    def __init__(self, name: str, settings: Settings) -> None:
        number = zlib.crc32(name.encode())
        self.name, self.tag = name, COUNTER_TAGS[number % len(COUNTER_TAGS)]
        self.database = (number >> 8) % SHARED_DATABASES if settings["databases"] == "many" else 0
        key = f"{{{self.tag}}}{name}"
        filler = f"filler{{{self.tag}}}"
        block = [("INCRBY", key, 1000001), ("SET", filler, FILLER), ("DECRBY", key, 1000000)]
        ways: dict[str, tuple[list[Command], Command]] = {
            "INCR": ([("INCR", key)], ("GET", key)),
            "MULTI": ([("MULTI",), *block, ("EXEC",)], ("GET", key)),
            "EVAL": ([("EVAL", "#!lua\n" + INCREMENT, 2, key, filler)], ("GET", key)),
            "FCALL": ([("FCALL", "increment", 2, key, filler)], ("GET", key)),
            "HINCRBY": ([("HINCRBY", key, "n", 1)], ("HGET", key, "n")),
            "ZINCRBY": ([("ZINCRBY", key, 1, "n")], ("ZSCORE", key, "n")),
            "INCRBYFLOAT": ([("INCRBYFLOAT", key, 1)], ("GET", key)),
            "APPEND": ([("APPEND", key, "x")], ("STRLEN", key)),
            "RPUSH": ([("RPUSH", key, "x")], ("LLEN", key)),
        }
        kinds = COUNTER_KINDS[settings["counters"]]
        self.increment, self.read = ways[kinds[(number >> 16) % len(kinds)]]


def command_of(op: pb.Op) -> Command:
    commands = {"get": ("HGET", "rows", op.key), "put": ("HSET", "rows", op.key, op.value),
                "delete": ("HDEL", "rows", op.key), "range": ("HGETALL", "rows")}
    require(op.op in commands, f"there is no operation {op.op}")
    return commands[op.op]


def result_of(op: pb.Op, reply: Any) -> pb.Invoked.Result:
    if op.op == "range":
        return pb.Invoked.Result(as_rows(row for row in as_map(reply).items() if in_range(op, row[0])))
    if op.op == "get":
        return pb.Invoked.Result([] if reply is None else [pb.Row(op.key, reply)])
    return pb.Invoked.Result(count=reply if op.op == "delete" else 0)


def variants(flags: dict[str, list[str]]) -> list[pb.Description.Variant]:
    """With the first settings, these have every kind of backup, of failover and of moving slots."""
    found = [pb.Description.Variant({"backup": "--rdb", "topology": "replicas"}, 3, ["failover"]),
             pb.Description.Variant({"backup": "appendonlydir"}, 3, ["failover", "move-slots"])]
    if "always+WAITAOF" in flags["durability"]:
        found.append(pb.Description.Variant({"durability": "always+WAITAOF"}, procedures=["file-quota", "file-limit"]))
    if "migration" in flags:
        found.append(pb.Description.Variant({"migration": "MIGRATE"}, 3, ["move-slots"]))
    return found


class ValkeyDriver(Driver):
    nodes: Nodes
    operator: Operator
    _script: Script

    def __init__(self, name: str) -> None:
        super().__init__()
        self.installation = Installation(name)
        self.settings = Settings(self.installation, {})
        self.known_commands: set[str] = set()
        self.used_counters: dict[str, Counter] = {}
        self.used_spaces: dict[int, Space] = {}
        self.sample: Sample | None = None
        self._lists_noted = 0

    # --- Servers.
    def describe(self, call: pb.Describe, deadline: float) -> pb.Description:
        name, flags = self.installation.name, self.installation.tuning()
        description = pb.Description(
            name=name, version=self.installation.version, ports=["client", "bus"], cluster_sizes=[1, 3, 3, 3],
            missing_packages=[] if HAS_HIREDIS else ["python3-hiredis"],
            operations=["get", "put", "delete", "range"], transactions=True, counters=True,
            isolation=[pb.Description.Isolation(levels=["strict-serializable"])], native=True, content=True,
            snapshot=pb.Description.Snapshots(of="node"), restore_offline=True, procedures=PROCEDURES,
            power_loss=[pb.Description.PowerLoss("always", link="https://valkey.io/topics/persistence/")],
            files=[pb.Description.Files("log", "*.incr*"), pb.Description.Files("data", "*.rdb"),
                   pb.Description.Files("manifest", "*.manifest"), pb.Description.Files("tmp", "*temp-*")],
            families=families(flags, self.installation.since(redis=(8, 8))), limits=limits(), records=True,
            tuning=offered(flags), variants=variants(flags), sample=KINDS, movable_files=True,
            usual_ports={"client": 6379, "bus": 16379})
        if not self.installation.version and name == "redis":
            description.missing_packages.append("redis-server")
        elif not self.installation.version:
            description.missing_from_debian = pb.Description.Source("https://valkey.io/download/", ["valkey-server"])
        return description

    def begin(self, places: list[pb.Place], restored: bool) -> None:
        self.nodes = Nodes(places, self.settings)
        self.operator = Operator(self.nodes, self.tags)
        # A server with `appendonly yes` ignores dump.rdb. As the manual says, the log is switched on after the start.
        # A user's restore has to see to that itself.
        from_dump = restored and self.settings["backup"] != "appendonlydir" and not self.settings.user_backup
        self.nodes.write_configs(self.settings.has_aof and not from_dump)

    def tags(self) -> list[str]:
        return ["rows", "lists", *COUNTER_TAGS, *(space.tag for space in list(self.used_spaces.values()))]

    def node(self, call: pb.Node, deadline: float) -> pb.NodeCommand:
        n = call.n
        self.settings = Settings(self.installation, call.tuning, call.user_backup)
        if self.sample is None and call.user_backup and call.user_backup.covers != "covers_missing":
            self.sample = Sample(call.user_backup.covers, Groups(str(Path(call.cluster[0].dir).parent)))
        if n == 1:
            print("settings:", *map("=".join, call.tuning.items()), file=sys.stderr)
        self.begin(call.cluster, call.restored)
        form_cluster = ["sh", "-c", 'printf %s "$0" > nodes.conf', cluster_file(self.nodes, n)]
        words = ["bash", "-c", SERVICE, "service", self.installation.name, self.nodes.beside(n, "conf"),
                 self.nodes.beside(n, "output")]
        write_users = ["sh", "-c", 'printf "%s\\n" "$@" > users.acl', "sh", *map(" ".join, self.settings.users().items())]
        prepare = [pb.Command(form_cluster)] * self.settings.is_cluster
        prepare += [pb.Command(write_users)] * self.settings.has_acl_file
        return pb.NodeCommand(prepare=prepare, command=pb.Command(words), ready=pb.NodeCommand.Ready("tcp", "client"),
                              env={"LC_ALL": "C", "NO_REPAIR": "yes" if self.sample and call.restored else ""},
                              client_env={"REDISCLI_AUTH": PASSWORD, "VALKEYCLI_AUTH": PASSWORD})

    def setup(self, call: pb.Setup, deadline: float) -> None:
        with self.operator.turn(deadline):
            eventually(self.operator.put_in_order, deadline)
            self.nodes.write_configs(self.settings.has_aof)
        if self.sample:
            return
        for n in self.nodes.primaries():
            with self.nodes.connection(n, deadline) as connection:
                self.known_commands = set(connection.call("COMMAND", "LIST"))
                connection.call("FUNCTION", "LOAD", "REPLACE", LIBRARY)
                self.nodes.confirm(connection)
        for tag in COUNTER_TAGS if self.settings.is_cluster else []:
            # A migration sends a small slot in one piece, so that its target would never hold a part of it.
            self.nodes.transaction(tag, [("SETRANGE", f"padding{i}{{{tag}}}", 17_000, "x") for i in range(3)], deadline)

    def usable(self, call: pb.Usable, deadline: float) -> None:
        with self.operator.turn(deadline):
            self.operator.soon(self.operator.put_in_order)

    def leader(self, call: pb.Leader, deadline: float) -> pb.LeaderNode:
        return pb.LeaderNode(self.nodes.owners[slot_of("rows")])

    def maintain(self, call: pb.Maintain, deadline: float) -> None:
        self.operator.run(call.kind, call.node or 1, call.seed, deadline)

    # --- Rows, lists and counters.
    def connect(self, call: pb.Connect, deadline: float) -> None:
        """Only the owner of a key promises anything, so sessions have no node of their own."""

    def invoke(self, call: pb.Invoke, deadline: float) -> pb.Invoked:
        replies = self.nodes.transaction("rows", [command_of(op) for op in call.ops], deadline)
        return pb.Invoked([result_of(op, reply) for op, reply in zip(call.ops, replies)])

    def scan(self, call: pb.Scan, deadline: float) -> pb.Rows:
        return pb.Rows(self.invoke(pb.Invoke(ops=[pb.Op("range")]), deadline).results[0].rows)

    def transact(self, call: pb.Transact, deadline: float) -> pb.Transacted:
        commands: list[Command] = []
        for step in call.steps:
            key = "{lists}" + step.key
            commands.append(("RPUSH", key, step.append) if step.append else ("LRANGE", key, 0, -1))
        if call.padding_bytes:
            commands.insert(1, ("SET", "padding{lists}", "x" * call.padding_bytes))
        replies = self.nodes.transaction("lists", commands, deadline)
        if self._lists_noted < NOTED_TRANSACTIONS and not call.padding_bytes:
            self._lists_noted += 1
            for command in [("MULTI",), *commands, ("EXEC",)]:
                notes().command("cli", as_line(command))
        return pb.Transacted([" ".join(reply) for reply in replies if isinstance(reply, list)])

    def read_slot(self, tag: str, commands: list[Command], deadline: float) -> list[Any]:
        """For commands that search for keys, and would miss those that MIGRATE has taken away."""
        splits = self.nodes.splits
        replies = self.nodes.transaction(tag, commands, deadline)
        require(splits == self.nodes.splits, "keys were moved during the read")
        return replies

    def lists(self, call: pb.Lists, deadline: float) -> pb.Rows:
        return pb.Rows(as_rows(self.read_slot("lists", [("EVAL_RO", READ_LISTS, 1, "{lists}")], deadline)[0]))

    def count(self, call: pb.Count, deadline: float) -> pb.Counted:
        is_new = call.key not in self.used_counters
        counter = self.used_counters[call.key] = Counter(call.key, self.settings)
        for command in [("FUNCTION", "LOAD", "REPLACE", LIBRARY), *counter.increment] if is_new else []:
            notes().command(client_of(counter.database), as_line(command))
        replies = self.nodes.send(counter.tag, counter.increment, deadline, database=counter.database,
                                  times=call.times, follow_ask=True)
        sums = [reply for reply in replies if not isinstance(reply, ErrorReply)]
        if len(sums) < len(replies):
            for reply in replies:
                if isinstance(reply, ErrorReply) and not is_refusal(reply):
                    raise Uncertain(str(reply))
        last = sums[-1][-1] if isinstance(sums[-1], list) else sums[-1]
        return pb.Counted(value=int(float(last)), refused=len(replies) - len(sums))

    def counters(self, call: pb.Counters, deadline: float) -> pb.Rows:
        groups = collections.defaultdict(list)
        for counter in list(self.used_counters.values()):
            groups[counter.tag, counter.database].append(counter)

        def read(group: list[Counter]) -> list[tuple[str, int]]:
            values = self.nodes.transaction(group[0].tag, [one.read for one in group], deadline, group[0].database)
            return [(one.name, int(float(value))) for one, value in zip(group, values) if value]

        with ThreadPoolExecutor(len(groups) + 1) as pool:  # Each confirmation may take a second.
            return pb.Rows(as_rows(row for rows in pool.map(read, groups.values()) for row in rows))

    # --- The system's own commands. They need no confirmation, since the next read of the content confirms them.
    def space(self, number: int) -> Space:
        return self.used_spaces.setdefault(number, Space(number, self.settings))

    def native(self, call: pb.Native, deadline: float) -> pb.NativeDone:
        if self.sample:
            return pb.NativeDone(self.sample.change(self.nodes, call.seed, deadline))
        space = self.space(call.space)
        draw, noted = Draw(space, call, self.known_commands), notes()
        client = client_of(draw.database)
        typed = [f"SELECT {draw.database}"] if draw.database else []

        def send(block: list[Command]) -> None:
            reply = self.nodes.send(space.tag, block, deadline, database=draw.database, confirm=False)[0]
            typed.append("; ".join(map(as_typed, block)) + (" (error)" if isinstance(reply, ErrorReply) else ""))
            for command in block:
                # A command in a script can fail after it has changed something, so none counts as refused there.
                noted.command(client, as_line(command), draw.names.get(tuple(command), ""),
                              isinstance(reply, ErrorReply) and command[0] != "EVAL")

        with ThreadPoolExecutor(1) as pool:
            blocking = draw.blocking()
            blocked = pool.submit(send, [blocking]) if blocking else None
            try:
                for block in draw.blocks():
                    pause_s = draw.random.choice([0, 0, 0.002])  # The shortest times to live end meanwhile.
                    if pause_s and "soon" in (self.settings["key-expiry"], self.settings["field-expiry"]):
                        time.sleep(pause_s)
                        noted.command(client, f"DEBUG SLEEP {pause_s}")
                    send(block)
            except Refused as error:
                raise Refused("; ".join([*typed, str(error)])) from error
            finally:
                if blocked:
                    with contextlib.suppress(Refused):
                        blocked.result()
        return pb.NativeDone("; ".join(typed))

    def content(self, call: pb.Content, deadline: float) -> pb.Rows:
        spaces = [self.space(call.space)] if call.space else list(self.used_spaces.values())
        if call.node:
            rows = eventually(lambda: self.held_by(call.node, spaces, deadline), deadline)
        else:
            rows = [row for one in spaces for row in one.content(*self.read_slot(one.tag, one.reads(), deadline))]
        twice = [f'KEYS lists "{key}" twice' for key in repeated(key for key, _ in rows)[:1]]
        return pb.Rows(as_rows(dict(rows).items()), contradictions=self.operator.contradictions + twice,
                       shard=str(self.nodes.primary_of(call.node)) if call.node else "")

    def held_by(self, n: int, spaces: list[Space], deadline: float) -> list[tuple[str, str]]:
        """Has the counters too, since no client reads those of a replica."""
        def is_here(tag: str) -> bool:
            return self.nodes.owners[slot_of(tag)] == self.nodes.primary_of(n)

        rows = []
        with self.nodes.connection(n, deadline) as connection, contextlib.closing(connection.socket):
            self.nodes.catch_up(connection)
            if self.settings.is_cluster:
                connection.call("READONLY")
            for space in spaces:
                if is_here(space.tag):
                    rows += space.content(*(connection.call(*read) for read in space.reads()))
            for counter in list(self.used_counters.values()):
                if is_here(counter.tag) and (value := connection.pipeline(("SELECT", counter.database), counter.read)):
                    rows.append((f"counter: {counter.name}", brief(int(float(value)))))
        return rows

    # --- The sample database.
    def populate(self, call: pb.Populate, deadline: float) -> None:
        required(self.sample).populate(self.nodes, deadline)

    def commit(self, call: pb.Commit, deadline: float) -> pb.Objects:
        return required(self.sample).commit(self.nodes, call.number, deadline)

    def survey(self, call: pb.Survey, deadline: float) -> pb.Objects:
        return required(self.sample).survey(self.nodes, deadline)

    def provide(self, call: pb.Provide, deadline: float) -> None:
        required(self.sample).provide(self.nodes, call.nothing, deadline)

    def contrast(self, call: pb.Contrast, deadline: float) -> pb.Contrasted:
        return required(self.sample).contrast(call)

    # --- Backups.
    def snapshot(self, call: pb.Snapshot, deadline: float) -> pb.SnapshotTaken:
        path = Path(call.path)
        with self.operator.turn(deadline):
            how = self.operator.soon(lambda: valkey_backups.take(self.operator, call.node or 1, path))
        return pb.SnapshotTaken(how=how, bytes=sum(file.stat().st_size for file in path.rglob("*") if file.is_file()))

    def restore(self, call: pb.Restore, deadline: float) -> None:
        require(Path(call.path, "slots.json").exists(), "there is no complete backup")
        self.begin(call.cluster, restored=True)
        valkey_backups.restore(self.nodes, call.n, Path(call.path))

    def keep(self, call: pb.Keep, deadline: float) -> None:
        self.copy_snapshot(call)

    def script(self, call: pb.Script, deadline: float) -> pb.ScriptLines:
        if call.request and call.request.node:
            self._script = Script(self.installation, call.request.node)
        require(hasattr(self, "_script"), "only native commands have scripts")
        return self._script.lines(call)
