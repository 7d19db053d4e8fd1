"""The procedures of an operator: rewrites, restarts, resynchronisations, failovers and moves of slots.

None of them may change any data. They run one at a time. A handover of roles or slots begins only while all nodes are
in order, and if a fault interrupts it, settle() finishes or undoes it before the next one begins.
"""
from __future__ import annotations

import contextlib
import itertools
import random
import re
import resource
import sys
import threading
import time
from pathlib import Path
from typing import Any, Callable, Iterator, Sequence

from holdfast_sdk import Refused, Uncertain, require
from holdfast_sdk import messages as pb
from holdfast_sdk.polling import Result, eventually, poll
from holdfast_sdk.record import notes
from valkey_nodes import SLOTS, ClusterView, Nodes, as_map, parse_info, slot_of
from valkey_settings import PASSWORD, USER

PROCEDURES = ["rewrite", "save", "switch-appendonly", "reload", "restart", "partial-resync", "full-resync", "failover",
              "pause-clients", "file-quota", "file-limit", *["move-slots"] * 7]
QUOTA_BYTES_MIN = 4096  # The manifest and nodes.conf always fit.
PATIENCE_S = 5  # A procedure that can't begin within this time is left out.
MANUAL_FAILOVER_S = 6  # A replica gives CLUSTER FAILOVER up after five seconds.


def limits() -> list[pb.Description.Limit]:
    """Without a log on every write, the topology `cluster` is replaced by replicas."""
    nodes, waits = pb.Description.Needs(nodes=3), "always+WAITAOF|everysec+WAITAOF"
    has_shards = {"topology": "cluster", "durability": "always|always+WAITAOF"}
    has_replicas = [pb.Description.Needs(3, tuning) for tuning in (
        {"topology": "replicas|chain"}, {"shards": "2"}, {"durability": "SAVE|everysec+WAITAOF"})]
    needs = {"partial-resync": [nodes], "full-resync": [nodes], "failover": has_replicas,
             "move-slots": [pb.Description.Needs(3, has_shards)],
             "switch-appendonly": [pb.Description.Needs(tuning={"durability": waits}),
                                   pb.Description.Needs(3, {"durability": "always"})],
             "file-limit": [pb.Description.Needs(tuning={"durability": waits})]}
    return [*(pb.Description.Limit(name, some) for name, some in needs.items()),
            pb.Description.Limit("file-quota", only_in_written_plans=True)]


def node_id(n: int) -> str:
    return f"{n:040d}"


def cluster_file(nodes: Nodes, myself: int) -> str:
    """The nodes.conf of a cluster that is already formed, which saves each plan seconds of gossip."""
    ranges = dict.fromkeys(nodes.places, "")
    for owner, run in itertools.groupby(range(SLOTS), nodes.owners.__getitem__):
        slots = list(run)
        ranges[owner] += f" {slots[0]}-{slots[-1]}"
    text = ""
    for n, place in nodes.places.items():
        address = "%s:%d@%d" % (*nodes.address(n), place.ports["bus"])
        if nodes.settings.installation.since(valkey=(7, 2), redis=(7, 2)):
            address += f",,shard-id={node_id(100 + nodes.primary_of(n))}"
        role = f"slave {node_id(nodes.upstream[n])}" if n in nodes.upstream else "master -"
        flags = "myself," if n == myself else ""
        text += f"{node_id(n)} {address} {flags}{role} 0 0 {nodes.primary_of(n)} connected{ranges[n]}\n"
    return text + f"vars currentEpoch {len(nodes.places)} lastVoteEpoch 0\n"


def has_complete_aof(info: dict[str, str]) -> bool:
    """After a full copy or a change of `appendonly`, the files are out of date until a rewrite has succeeded."""
    return (info["aof_enabled"], info["aof_rewrite_in_progress"], info["aof_rewrite_scheduled"],
            info["aof_last_bgrewrite_status"], info["aof_last_write_status"]) == ("1", "0", "0", "ok", "ok")


class Operator:
    def __init__(self, nodes: Nodes, tags: Callable[[], list[str]]) -> None:
        self.nodes, self.settings, self.tags = nodes, nodes.settings, tags
        self.lock = threading.Lock()
        self.deadline = 0.0
        self.random = random.Random(0)
        self.unfinished: Callable[[], None] | None = None  # The rest of a handover; it is repeated until it succeeds.
        self.contradictions: list[str] = []
        self.last_move: tuple[list[int], int, int] | None = None  # slots, source and target

    @contextlib.contextmanager
    def turn(self, deadline: float) -> Iterator[None]:
        require(self.lock.acquire(timeout=max(0, deadline - time.time() - 0.5)), "another procedure is under way")
        try:
            self.deadline = deadline
            yield
        finally:
            self.lock.release()

    def run(self, name: str, n: int, seed: int, deadline: float) -> None:
        require(name in PROCEDURES, f"there is no procedure {name}")
        with self.turn(deadline):
            self.random.seed(seed)
            try:
                if name != "move-slots" and len(self.nodes.primaries()) > 1 and self.random.random() < 0.5:
                    self.move_once()  # The procedure meets what a move has left.
                getattr(self, name.replace("-", "_"))(n)
            finally:
                if self.nodes.trusted_lives is not None:
                    eventually(self.settle, deadline)

    def ask(self, n: int, *command: Any) -> Any:
        with self.nodes.connection(n, self.deadline) as connection:
            return connection.call(*command)

    def order(self, n: int, *command: Any) -> Any:
        """Sends a command that changes something, and logs it."""
        print(f"{time.strftime('%T')}.{int(time.time() % 1 * 1000):03d} node {n}:", *command, file=sys.stderr)
        return self.ask(n, *command)

    def info(self, n: int) -> dict[str, str]:
        return parse_info(self.ask(n, "INFO"))

    def view(self, n: int) -> ClusterView:
        return ClusterView(self.ask(n, "CLUSTER", "NODES"))

    def soon(self, attempt: Callable[[], Result]) -> Result:
        return eventually(attempt, min(self.deadline, time.time() + PATIENCE_S))

    def perhaps(self, chance: float, procedures: Sequence[Callable[[int], None]], n: int) -> None:
        if self.random.random() < chance:
            with contextlib.suppress(Refused):
                self.random.choice(procedures)(n)

    # --- Bringing the nodes in order. Each of these functions makes one attempt.
    def settle(self) -> None:
        """Ends a handover: afterwards all nodes agree on their roles and slots."""
        if self.unfinished:
            self.unfinished()
            self.unfinished = None
        if self.settings.is_cluster:
            first, *others = map(self.view, self.nodes.places)
            require(all(vars(view) == vars(first) for view in others) and all(first.owners),
                    "the nodes disagree about the owners of slots")
            self.nodes.upstream, self.nodes.owners = first.upstream, first.owners
        else:
            for n in [*self.nodes.primaries(), *self.nodes.upstream]:
                self.impose_role(n)
        self.nodes.trusted_lives = None

    def impose_role(self, n: int) -> None:
        info = self.info(n)
        if info["master_failover_state"] != "no-failover":
            self.order(n, "FAILOVER", "ABORT")
            info = self.info(n)
        wanted = self.nodes.address(self.nodes.upstream[n]) if n in self.nodes.upstream else ("NO", "ONE")
        if (info.get("master_host", "NO"), info.get("master_port", "ONE")) != tuple(map(str, wanted)):
            self.order(n, "REPLICAOF", *wanted)

    def put_in_order(self) -> set[str]:
        """Succeeds if all nodes serve, follow their primaries and have complete files. Returns their lives."""
        self.settle()
        lives = set()
        for n in self.nodes.upstream:
            self.notice_fallback(n)
        for n in self.nodes.places:
            with self.nodes.connection(n, self.deadline) as connection:
                self.nodes.catch_up(connection)
                if self.settings.has_aof:
                    self.complete_aof(n)
                if self.settings.is_cluster:
                    require("cluster_state:ok" in connection.call("CLUSTER", "INFO"), f"node {n}: the cluster is down")
                if self.settings["active-expiry"] == "off":  # Among many keys, expired ones also stay for long.
                    connection.call("DEBUG", "SET-ACTIVE-EXPIRE", 0)
                lives.add(connection.life)
        return lives

    def complete_aof(self, n: int) -> None:
        self.ask(n, "CONFIG", "SET", "appendonly", "yes", "appendfsync", self.settings.appendfsync)
        info = self.info(n)
        if info["aof_last_bgrewrite_status"] != "ok":
            self.rewrite(n)
        require(has_complete_aof(info), f"node {n} is rewriting its append-only file")

    def notice_fallback(self, n: int) -> None:
        """A replica that uses the old SYNC has no offset. That is reported at once, and the replica connects anew."""
        last_attempt = self.nodes.log(n).rpartition("replied to PING")[2]
        if found := re.search(r"\(reply: (.*)\)\n.*Retrying with SYNC", last_attempt):
            self.contradictions = [f"a replica has fallen back to SYNC, and acknowledges no writes: {found[1]}"]
            self.order(n, "CLIENT", "KILL", "TYPE", "master")

    def begin_handover(self) -> None:
        self.nodes.trusted_lives = self.soon(self.put_in_order)

    # --- Procedures on one node.
    def rewrite(self, n: int) -> None:
        self.order(n, "BGREWRITEAOF" if self.settings.has_aof else "BGSAVE")
        notes().procedure("rewrite", n)

    def save(self, n: int) -> None:
        self.order(n, "BGSAVE", "SCHEDULE")

    def switch_appendonly(self, n: int) -> None:
        require(self.settings.has_aof and (n in self.nodes.upstream or self.settings["durability"].endswith("WAITAOF")),
                "clients would not notice that their writes are not logged")
        self.soon(self.settle)
        for _ in range(self.random.randint(1, 3)):
            try:
                self.order(n, "CONFIG", "SET", "appendonly", "no")
                self.perhaps(0.3, [self.save], n)  # The rewrite has to wait for it.
            finally:
                eventually(lambda: self.order(n, "CONFIG", "SET", "appendonly", "yes"), self.deadline)
            time.sleep(self.random.uniform(0, 0.1))

    def file_quota(self, n: int) -> None:
        """The log reaches a limit on the size of files, and the operator makes room by a rewrite."""
        with self.limited_files(n) as primary:
            self.perhaps(0.8, [self.rewrite], primary)
        self.perhaps(0.5, [self.restart], primary)

    def file_limit(self, n: int) -> None:
        """Any short procedure may meet the limit."""
        with self.limited_files(n) as primary:
            self.perhaps(0.8, [self.rewrite, self.save, self.pause_clients, self.partial_resync], primary)

    @contextlib.contextmanager
    def limited_files(self, n: int) -> Iterator[int]:
        """Yields the primary of the node, whose log has reached a limit on the size of files."""
        require(self.settings["durability"].endswith("WAITAOF"), "with `always` alone, a failed write ends the server")
        self.soon(self.settle)
        n = self.nodes.primary_of(n)
        directory, info = Path(self.nodes.places[n].dir), self.info(n)
        pid = int(info["process_id"])
        require(has_complete_aof(info) and directory.samefile(f"/proc/{pid}/cwd"), f"node {n} is not ready for it")
        before = resource.prlimit(pid, resource.RLIMIT_FSIZE)
        try:
            self.order(n, "CONFIG", "SET", "appendfsync", "everysec")
            size = max(file.stat().st_size for file in directory.glob("appendonlydir/*.incr.aof"))
            resource.prlimit(pid, resource.RLIMIT_FSIZE, (max(size + 10, QUOTA_BYTES_MIN), before[1]))
            time.sleep(self.random.uniform(0.2, 0.8))
            yield n
        finally:
            with contextlib.suppress(ProcessLookupError):
                resource.prlimit(pid, resource.RLIMIT_FSIZE, before)
            eventually(lambda: self.complete_aof(n), self.deadline)

    def reload(self, n: int) -> None:
        # DEBUG promises nothing about what has expired: it drops that without telling the log or the replicas.
        if "soon" in (self.settings["key-expiry"], self.settings["field-expiry"]):
            self.restart(n)
        else:
            self.soon(self.put_in_order)
            self.order(self.nodes.primary_of(n), "DEBUG", "RELOAD")
            notes().procedure("reload", n)

    def restart(self, n: int) -> None:
        with contextlib.suppress(Uncertain):  # A server that shuts down does not reply.
            self.order(n, "SHUTDOWN", *self.random.choice([(), ("NOW",), ("SAVE",)]))
        notes().procedure("restart", n)
        self.soon(lambda: self.ask(n, "DBSIZE"))

    def pause_clients(self, n: int) -> None:
        self.order(n, "CLIENT", "PAUSE", self.random.randint(10, 300), self.random.choice(["WRITE", "ALL"]))

    def partial_resync(self, n: int) -> None:
        for _ in range(self.random.randint(1, 8)):
            self.order(n, "CLIENT", "KILL", "TYPE", "master" if n in self.nodes.upstream else "replica")
            time.sleep(self.random.uniform(0, 0.2))

    def full_resync(self, n: int) -> None:
        with self.nodes.connection(self.nodes.primary_of(n), self.deadline) as primary:
            primary.pipeline(("DEBUG", "CHANGE-REPL-ID"), ("CLIENT", "KILL", "TYPE", "replica"))
        notes().procedure("full-resync", n)
        self.perhaps(0.3, [self.partial_resync], n)  # This interrupts the copy.
        if self.nodes.trusted_lives is None:
            self.perhaps(0.4, [self.failover], n)

    # --- Failovers.
    def failover(self, n: int) -> None:
        require(self.nodes.upstream, "there is no replica")
        self.begin_handover()
        candidates = [replica for replica, source in self.nodes.upstream.items() if source in self.nodes.primaries()]
        heir = n if n in candidates else self.random.choice(candidates)
        if self.settings.is_cluster:
            self.order(heir, "CLUSTER", "FAILOVER")
            end = time.time() + MANUAL_FAILOVER_S
            self.unfinished = lambda: require(time.time() > end or self.info(heir)["role"] == "master",
                                              "the failover is under way")
        else:
            self.promote(heir)
        eventually(self.settle, self.deadline)
        notes().procedure("failover", heir)
        self.perhaps(0.4, [self.restart], heir)  # Now it matters what the heir wrote to its disk as a replica.

    def promote(self, heir: int) -> None:
        """No client writes to the heir before its disk has everything, so that settle() can undo any earlier step."""
        with self.nodes.connection(heir, self.deadline) as connection:
            require(connection.life in (self.nodes.trusted_lives or ()), f"node {heir} has restarted")
            if self.settings["replication"] == "WAIT":
                # Every replica has every confirmed write, so the primary is not asked.
                before, _ = connection.pipeline(("MULTI",), ("INFO",), ("REPLICAOF", "NO", "ONE"), ("EXEC",))
                require("master_link_status:up" in before, f"node {heir} had lost its primary")
            else:
                self.order(self.nodes.upstream[heir], "FAILOVER", "TO", *self.nodes.address(heir), "TIMEOUT", 2000)
            self.soon(lambda: require(connection.info()["role"] == "master", "the failover did not happen"))
            if self.settings.appendfsync == "everysec":
                self.soon(lambda: connection.call("BGREWRITEAOF"))
            if self.settings.has_aof:
                self.soon(lambda: require(has_complete_aof(connection.info()), "the heir is rewriting its log"))
            else:
                self.soon(lambda: connection.call("SAVE"))
        self.nodes.lead(heir)
        self.nodes.write_configs(self.settings.has_aof)

    # --- Slots.
    def move_slots(self, n: int) -> None:
        """Where there is only one shard, a series of other procedures takes its place."""
        if len(self.nodes.primaries()) == 1:
            others = [self.rewrite, self.switch_appendonly, self.restart, self.file_quota, self.file_quota]
            if self.nodes.upstream:
                others += [self.failover, self.full_resync, self.partial_resync] * 2
            for _ in range(3):
                self.perhaps(0.8, others, n)
            return
        for _ in range(self.random.randint(1, 3)):
            self.move_once()

    def move_once(self) -> None:
        self.begin_handover()
        self.last_move = slots, source, target = self.choose_move()
        way = self.settings["migration"]
        if way == "atomic" or (way == "both" and self.random.random() < 0.5):
            self.move_atomically(slots, source, target)
        else:
            self.unfinished = lambda: self.move_by_keys(slots, source, target)
        eventually(self.settle, self.deadline)
        # The next move or rewrite would replace what this move has left in the files and on the replicas.
        self.perhaps(0.6, [self.restart] * 3 + [self.failover], self.random.choice([source, *[target] * 3]))

    def choose_move(self) -> tuple[list[int], int, int]:
        """Slots often return to where they were, or try again, and meet what the last move has left there."""
        owners = self.nodes.owners
        if self.last_move and self.random.random() < 0.6:
            slots, *ends = self.last_move
            source = owners[slots[0]]
            target = next(n for n in map(self.nodes.primary_of, ends) if n != source)
        else:
            slots = sorted(set(map(slot_of, self.tags())))
            slots = self.random.sample(slots, self.random.randint(len(slots) * 3 // 4, len(slots)))
            source = owners[slots[0]]
            target = self.random.choice([n for n in self.nodes.primaries() if n != source])
        return sorted(slot for slot in slots if owners[slot] == source), source, target

    def move_atomically(self, slots: list[int], source: int, target: int) -> None:
        """The copy is slowed down as if the slots were large, and other procedures happen meanwhile."""
        duration_s = self.random.choice([0, 0.3, 0.6, 0.6])
        keys = 1 + sum(map(int, re.findall(r":keys=(\d+)", self.ask(source, "INFO", "keyspace"))))
        self.order(source, "CONFIG", "SET", "rdb-key-save-delay", min(50_000, int(duration_s * 1e6 / keys)))
        give_up = time.time() + PATIENCE_S
        self.unfinished = lambda: self.end_migrations(source, target, give_up)
        self.perhaps(0.2, [self.save, self.rewrite], source)
        ranges = [end for slot in slots for end in (slot, slot)]
        if self.settings.installation.is_valkey:
            part = int(self.random.uniform(0, 0.9) * self.keys_in(source, slots))
            self.order(source, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", *ranges, "NODE", node_id(target))
            self.await_keys(target, slots, part, time.time() + duration_s + 0.5)
        else:
            self.order(target, "CLUSTER", "MIGRATION", "IMPORT", *ranges)
            time.sleep(self.random.uniform(0, duration_s + 0.1))
        self.perhaps(0.5, [self.rewrite] * 3 + [self.save], target)
        self.perhaps(0.3, [self.full_resync] * 2 + [self.partial_resync, self.restart], target)
        self.perhaps(0.25, [self.cancel_migrations] * 2 + [self.full_resync, self.pause_clients, self.restart], source)

    def keys_in(self, n: int, slots: list[int]) -> int:
        """Counts in database 0. Valkey also counts the keys that it is importing."""
        with self.nodes.connection(n, self.deadline) as connection:
            return sum(connection.pipeline(("SELECT", 0), ("CLUSTER", "COUNTKEYSINSLOT", slot)) for slot in slots)

    def await_keys(self, n: int, slots: list[int], keys: int, latest: float) -> None:
        """The moment of a disturbance follows the progress of the copy, since the time until its start varies."""
        poll(lambda: self.keys_in(n, slots) >= keys, latest)

    def cancel_migrations(self, n: int) -> None:
        is_valkey = self.settings.installation.is_valkey
        self.order(n, "CLUSTER", *(["CANCELSLOTMIGRATIONS"] if is_valkey else ["MIGRATION", "CANCEL", "ALL"]))

    def end_migrations(self, source: int, target: int, give_up: float) -> None:
        is_valkey = self.settings.installation.is_valkey
        for n in (source, target):
            if is_valkey:
                states = {as_map(job)["state"] for job in self.ask(n, "CLUSTER", "GETSLOTMIGRATIONS")}
                is_active = bool(states - {"success", "cancelled", "failed"})
            else:
                is_active = parse_info(self.ask(n, "CLUSTER", "INFO"))["cluster_slot_migration_active_tasks"] != "0"
            if is_active and time.time() > give_up:
                with contextlib.suppress(Refused):
                    self.cancel_migrations(source if is_valkey else target)
            require(not is_active, f"a migration of slots on node {n} does not end")
        self.ask(source, "CONFIG", "SET", "rdb-key-save-delay", self.settings["rdb-key-save-delay"])

    def move_by_keys(self, slots: list[int], source: int, target: int) -> None:
        """The steps of the manual's page on CLUSTER SETSLOT. A repeated call goes on with the slot that is split."""
        for slot in [slot for slot in slots if slot >= (self.nodes.split_slot or 0)]:
            self.nodes.split_slot = slot
            self.nodes.splits += 1
            if self.view(source).owners[slot] == self.view(target).owners[slot] == source:
                self.order(target, "CLUSTER", "SETSLOT", slot, "IMPORTING", node_id(source))
                self.order(source, "CLUSTER", "SETSLOT", slot, "MIGRATING", node_id(target))
                self.migrate_keys(slot, source, target)
            for n in (target, source):
                self.order(n, "CLUSTER", "SETSLOT", slot, "NODE", node_id(target))
                self.ask(n, "CLUSTER", "SAVECONFIG")
        self.nodes.split_slot = None

    def migrate_keys(self, slot: int, source: int, target: int) -> None:
        with self.nodes.connection(source, self.deadline) as connection:
            for database in parse_info(connection.call("INFO", "keyspace")):
                number = database.removeprefix("db")
                connection.call("SELECT", number)
                while keys := connection.call("CLUSTER", "GETKEYSINSLOT", slot, self.random.randint(1, 10)):
                    connection.call("MIGRATE", *self.nodes.address(target), "", number, 60_000, "REPLACE",
                                    "AUTH2", USER, PASSWORD, "KEYS", *keys)
