#!/usr/bin/python3
"""The driver for PostgreSQL 15 and later. Node 1 begins as the primary; the others copy it and follow it as standbys.

This file says what PostgreSQL promises, and hands each call of the protocol to the module that does the work.
docs/databases/postgres.md lists the settings, and what is checked.
"""
from __future__ import annotations

import contextlib
import glob
import importlib.util
import os
import random
import shlex
import time
import uuid
from pathlib import Path

from holdfast_sdk import Driver, Refused
from holdfast_sdk import messages as pb
from holdfast_sdk.groups import Groups
from holdfast_sdk.record import Notes, notes
from holdfast_sdk.sample import required
from holdfast_sdk.settings import offered
from postgres_servers import PROGRAMS, TUNING, VERSION, Servers, make_server_directory
from postgres_templates import COPIED_IN_BACKUP, families

HAS_CLIENT = importlib.util.find_spec("psycopg2") is not None
if HAS_CLIENT:
    import postgres_evidence as evidence
    import postgres_logical as logical
    from postgres_archiver import Archiver, begin_timeline
    from postgres_backups import LINKED, OTHER_TIMELINE, Backups, Snapshot, check_history, check_summarizer
    from postgres_clients import ALL_ROWS, EXTENSIONS, TABLES, Clients, result_of, statement
    from postgres_cluster import LAG_S_MAX, Cluster, query
    from postgres_commands import Command
    from postgres_content import Content
    from postgres_sample import Sample
    from postgres_script import Script
    from postgres_survey import KINDS

MANUAL = "https://www.postgresql.org/docs/current/"
PROCEDURES = ["switchover", "failover", "split-brain", "restart", "rebuild", "backup", "backup", "subscribe"]


def isolation_promises() -> list[pb.Description.Isolation]:
    promises = []
    for isolation in TUNING["isolation"]:
        levels = (["serializable"] if isolation == "serializable" else []) + ["strong-snapshot-isolation"]
        log_order = MANUAL + "runtime-config-wal.html#GUC-RECOVERY-TARGET-XID"
        promises += [pb.Description.Isolation({"isolation": isolation, "backup": "dump"}, levels),
                     pb.Description.Isolation({"isolation": isolation}, levels, snapshots_in_log_order=log_order)]
    return promises


def exceptions() -> list[pb.Description.Exception]:
    return [
        *(pb.Description.Exception(
            code=f"namespaces.{name}", text='"' + COPIED_IN_BACKUP,
            link=MANUAL + "continuous-archiving.html#CONTINUOUS-ARCHIVING-CAVEATS",
            reason="A database that is created during a base backup may get later changes of its template.")
          for name in ("changed", "restore-differs", "nodes-differ", "contradiction")),
        pb.Description.Exception(
            code="restore.fails", text=LINKED, link=MANUAL + "app-pgcombinebackup.html",
            reason="A server that runs on the output of pg_combinebackup --link changes the backups themselves."),
        pb.Description.Exception(
            code="restore.fails", text=OTHER_TIMELINE, link=MANUAL + "continuous-archiving.html#BACKUP-TIMELINES",
            reason="After a restore to an earlier point, a later one is reached only if its timeline is named."),
    ]


def limits() -> list[pb.Description.Limit]:
    needs = {**dict.fromkeys(("switchover", "failover", "split-brain", "rebuild"), pb.Description.Needs(nodes=3)),
             "backup": pb.Description.Needs(tuning={"backup": "incremental"}),
             "subscribe": pb.Description.Needs(tuning={"wal_level": "logical"})}
    return [pb.Description.Limit(procedure, [one]) for procedure, one in needs.items()]


def variants() -> list[pb.Description.Variant]:
    _, *others = dict.fromkeys(TUNING["backup"])
    return [pb.Description.Variant({"backup": kind}) for kind in others]


class PostgresDriver(Driver):
    cluster: Cluster
    clients: Clients
    backups: Backups
    _script: Script

    def __init__(self) -> None:
        super().__init__()
        self.archive_name = "archive"  # its name in the store
        self.snapshots: dict[str, Snapshot] = {}  # the physical ones, by their paths
        self.sample: Sample | None = None
        self._restored_at = 0.0  # when the last restore began

    # --- Servers.

    def describe(self, call: pb.Describe, deadline: float) -> pb.Description:
        return pb.Description(
            name="postgres", version=VERSION, ports=["sql"], cluster_sizes=[1, 3],
            # They come from the folder of the server's programs.
            tools=[pb.Description.Tool(tool, VERSION) for tool in ("pg_basebackup", "pg_dump") if PROGRAMS],
            missing_packages=([] if PROGRAMS else ["postgresql"]) + ([] if HAS_CLIENT else ["python3-psycopg2"]),
            operations=["get", "put", "delete", "range", "delete_range"], transactions=True, conditions=True,
            objects_max=1, value_bytes_max=1 << 20, moves_leader=True, maintenance=["flush", "compact"],
            snapshot=pb.Description.Snapshots(of="cluster"), restore_offline=True, restore_ends_online=True,
            native=True, content=True, procedures=PROCEDURES, isolation=isolation_promises(),
            exceptions=exceptions() if HAS_CLIENT else [], tuning=offered(TUNING), variants=variants(),
            families=families(), limits=limits(), records=True,
            sample=KINDS if HAS_CLIENT else [], usual_ports={"sql": 5432}, timelines=True, movable_files=True,
            power_loss=[pb.Description.PowerLoss("always", {"fsync": "on"}, MANUAL + "wal-reliability.html")],
            files=[pb.Description.Files("log", "*pg_wal/*"), pb.Description.Files("data", "*base/*"),
                   pb.Description.Files("manifest", "*global/pg_control")])

    def node(self, call: pb.Node, deadline: float) -> pb.NodeCommand:
        if hasattr(self, "cluster"):
            self.cluster.retire()
        else:
            self.backups, self._archiver = Backups(), Archiver()
        self.cluster = Cluster(Servers(call, self.archive_name))
        self.clients = Clients(self.cluster)
        if self.sample is None and self.cluster.servers.covers != "covers_missing":
            self.sample = Sample(self.cluster.servers.covers, Groups(os.path.dirname(call.cluster[0].dir)))
        return self.cluster.servers.node_command(call.n)

    def setup(self, call: pb.Setup, deadline: float) -> None:
        cluster = self.cluster
        cluster.begin()
        if self.sample:
            return self.usable(pb.Usable(), deadline)
        with cluster.session() as connection:
            query(connection, f"{EXTENSIONS}; {TABLES}")
        if cluster.tuning["commands"] == "databases":
            query(cluster.open(cluster.primary, "template1"), EXTENSIONS)
        self.usable(pb.Usable(), deadline)

    def usable(self, call: pb.Usable, deadline: float) -> None:
        with self.cluster.operation(deadline):
            self.cluster.catch_up(list(self.cluster.servers.places), deadline)
            if not self.sample:
                self.clients.roll_back_orphans()
                logical.remove_subscription(self.cluster)

    # --- Clients.

    def connect(self, call: pb.Connect, deadline: float) -> None:
        """Only the primary accepts writes, so every session goes there, as clients of PostgreSQL do."""

    def invoke(self, call: pb.Invoke, deadline: float) -> pb.Invoked:
        return self.clients.invoke(call)

    def transact(self, call: pb.Transact, deadline: float) -> pb.Transacted:
        return self.clients.transact(call)

    def native(self, call: pb.Native, deadline: float) -> pb.NativeDone:
        cluster = self.cluster
        if self.sample:
            return pb.NativeDone(self.sample.change(cluster, call.seed))
        with cluster.gate.command(deadline) as only_rows, cluster.session() as connection:
            command = Command(cluster, call, only_rows)
            command.send(cluster.primary, connection, notes())
        return pb.NativeDone(str(command))

    # --- What judges look at.

    def lists(self, call: pb.Lists, deadline: float) -> pb.Rows:
        return self.clients.lists()

    def scan(self, call: pb.Scan, deadline: float) -> pb.Rows:
        with self.cluster.session() as connection:
            return pb.Rows(result_of(connection, ALL_ROWS).rows)

    def content(self, call: pb.Content, deadline: float) -> pb.Rows:
        cluster, space = self.cluster, call.space
        content = Content(cluster, space, checks=True)
        content.contradictions += cluster.contradictions
        with contextlib.nullcontext() if space else cluster.gate.closed(deadline):
            if n := call.node:
                cluster.catch_up([n], deadline)
                connection = cluster.open(n)
                content.read_node(n, connection).fit_to_standbys(connection)
                content.contradictions += check_summarizer(n, connection, deadline)
            else:
                with cluster.session() as connection:
                    content.read_node(cluster.primary, connection)
        return content.answer()

    # --- Snapshots.

    def snapshot(self, call: pb.Snapshot, deadline: float) -> pb.SnapshotTaken:
        cluster, path = self.cluster, call.path
        os.mkdir(path)
        with cluster.operation(deadline):
            cluster.wait("the primary runs", lambda: cluster.open(cluster.primary), time.time() + LAG_S_MAX)
            logical.remove_subscription(cluster)
            if cluster.tuning["backup"] == "dump":
                self.clients.roll_back_orphans()
                how = f"pg_dump, {cluster.tuning['dump_format']}, during_dump={cluster.tuning['during_dump']}"
                return pb.SnapshotTaken(how=how, content=logical.dump(cluster, path, deadline).answer())
            snapshot, content = self.backups.snapshot(cluster, call.node or 1, deadline)
        self.snapshots[path] = snapshot
        os.symlink(snapshot.backup.path, path + "/base")
        how = ", then ".join(backup.how for backup in snapshot.backup.chain())
        return pb.SnapshotTaken(how=how, content=content.answer() if content else None)

    def delete_snapshot(self, call: pb.DeleteSnapshot, deadline: float) -> None:
        """A base backup stays in the store, since later ones may build on it."""
        self.snapshots.pop(call.path, None)
        super().delete_snapshot(call, deadline)

    def restore(self, call: pb.Restore, deadline: float) -> None:
        path = call.path
        if call.online and logical.is_dump(path):
            logical.load(self.cluster, path, deadline)
        elif call.online:
            check_history(self.cluster, deadline)
        if call.n != 1:
            return
        self.cluster.retire()
        self._restored_at = time.time()
        if logical.is_dump(path):
            self._begin_archive([])
            return
        if evidence.is_kept(path):
            self.snapshots[path] = evidence.take_kept(path, self.cluster.servers.store, deadline)
        if path not in self.snapshots:
            raise Refused("there is no such snapshot")
        snapshot = self.snapshots[path]
        self.archive_name = os.path.basename(snapshot.archive)
        if not self.backups.restore(self.cluster, snapshot, call.cluster[0].dir, deadline):
            self._begin_archive(glob.glob(f"{snapshot.archive}/{snapshot.timeline:08X}.history"))

    def _begin_archive(self, history_files: list[str]) -> None:
        """A cluster that begins no new timeline would write segments whose names the old archive has already."""
        self.archive_name = f"archive-{uuid.uuid4().hex[:8]}"
        directory = make_server_directory(f"{self.cluster.servers.store}/{self.archive_name}")
        for file in history_files:
            os.link(file, f"{directory}/{os.path.basename(file)}")

    def keep(self, call: pb.Keep, deadline: float) -> None:
        if rows := "".join(evidence.differing_rows(call.differences, self.cluster.servers.rows)):
            Path(call.to, "rows.diff").write_text(rows, "utf-8")
        if call.path in self.snapshots:
            evidence.keep_snapshot(self.snapshots[call.path], call.to + "/backup", self._restored_at, deadline)
        else:
            self.copy_snapshot(call)

    # --- The sample database.

    def populate(self, call: pb.Populate, deadline: float) -> None:
        required(self.sample).populate(self.cluster)

    def commit(self, call: pb.Commit, deadline: float) -> pb.Objects:
        return required(self.sample).commit(self.cluster, call.number)

    def survey(self, call: pb.Survey, deadline: float) -> pb.Objects:
        return required(self.sample).survey(self.cluster, deadline)

    def contrast(self, call: pb.Contrast, deadline: float) -> pb.Contrasted:
        return required(self.sample).contrast(call)

    def provide(self, call: pb.Provide, deadline: float) -> None:
        required(self.sample).provide(self.cluster, call.nothing, deadline)

    def archive(self, call: pb.Archive, deadline: float) -> None:
        self._archiver.check(self.cluster, call.finish_segment)

    def promote(self, call: pb.Promote, deadline: float) -> None:
        begin_timeline(self.cluster.servers.places[1].dir + "/data")

    # --- Operating the cluster.

    def leader(self, call: pb.Leader, deadline: float) -> pb.LeaderNode:
        return pb.LeaderNode(self.cluster.primary)

    def move(self, call: pb.Move, deadline: float) -> None:
        cluster = self.cluster
        with cluster.operation(deadline):
            if call.to != cluster.primary:
                logical.remove_subscription(cluster)
                cluster.hand_over(call.to, is_clean=True)

    def maintain(self, call: pb.Maintain, deadline: float) -> None:
        cluster, kind, n = self.cluster, call.kind, call.node or 1
        if kind == "flush" and self.sample and n == cluster.primary:
            with cluster.session() as connection:
                query(connection, "CHECKPOINT")
        elif kind == "flush":
            query(cluster.open(n), "CHECKPOINT")
            notes().procedure("flush", n)
        elif kind == "compact":
            query(cluster.open(cluster.primary), "VACUUM (FULL, FREEZE) kv")
        else:
            with cluster.operation(deadline):
                logical.remove_subscription(cluster)
                self._procedure(cluster, kind, n, random.Random(call.seed), deadline)

    def _procedure(self, cluster: Cluster, kind: str, n: int, choices: random.Random, deadline: float) -> None:
        def diverge(old: int) -> None:
            """Sends commands to the former primary, all of which pg_rewind has to undo."""
            connection = cluster.open(old)
            for _ in range(choices.randrange(40)):
                with contextlib.suppress(Refused):
                    command = Command(cluster, pb.Native(space=choices.randint(1, 3), seed=choices.getrandbits(32)))
                    command.send(old, connection, Notes(),
                                 "SET synchronous_commit = local; SET lock_timeout = '50ms'; ")
                query(connection, "ROLLBACK")

        standby = n if n != cluster.primary else n % len(cluster.servers.places) + 1
        if kind in ("switchover", "failover"):
            cluster.hand_over(standby, is_clean=kind == "switchover", others_rest=choices.random() < 0.6)
        elif kind == "split-brain":
            cluster.hand_over(standby, is_clean=choices.random() < 0.5, diverge=diverge)
        elif kind == "restart":
            is_clean = choices.random() < 0.7
            cluster.restart(n, is_clean)
            notes().procedure("restart" if is_clean else "kill", n)
        elif kind == "rebuild":
            cluster.rebuild(standby)
        elif kind == "subscribe":
            logical.replicate(cluster, choices, deadline)
        elif kind == "backup" and cluster.tuning["backup"] == "incremental":
            self.backups.take(cluster, n, deadline)
            notes().procedure("backup", 1)
        else:
            raise Refused("there is no such procedure with these settings")

    # --- Help for plans and reports.

    def shown(self, call: pb.Shown, deadline: float) -> pb.ShownTexts:
        found = query(self.cluster.open(1), "SELECT system_identifier FROM pg_control_system()")
        return pb.ShownTexts([pb.ShownTexts.Text(str(found[0][0]), "system identifier")])

    def script(self, call: pb.Script, deadline: float) -> pb.ScriptLines:
        request = call.request or pb.Request()
        if request.node:
            self._script = Script(request.node, request.node.restored and self._script.has_rows)
        if not request.invoke:
            return self._script.lines(call)
        if request.invoke.conditions:
            raise Refused("there is no command for it")
        # The conformance test sends these lines to its own servers, without the functions of a script.
        psql = ["sql"] if hasattr(self, "_script") else [PROGRAMS + "/psql", "-XqAt", "-d", self.cluster.servers.url()]
        sql = "; ".join(statement(op) for op in request.invoke.ops)
        return pb.ScriptLines([shlex.join([*psql, "-v", "ON_ERROR_STOP=1", "-c", sql])])


if __name__ == "__main__":
    PostgresDriver().main()
