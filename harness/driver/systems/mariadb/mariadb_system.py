"""The driver for MariaDB and MySQL. Node 1 begins as the primary, and the others follow it as replicas.

This file says what they promise, and hands each call of the protocol to the module that does the work.
docs/databases/mariadb.md lists the settings, and what is checked.
"""
from __future__ import annotations

import contextlib
import importlib.util
import os
import shutil
import threading
import time

from holdfast_sdk import Driver, Refused, require, tools
from holdfast_sdk import messages as pb
from holdfast_sdk.polling import eventually
from holdfast_sdk.record import notes
from holdfast_sdk.sample import required
from holdfast_sdk.settings import offered
from mariadb_products import Product
from mariadb_servers import Servers
from mariadb_templates import families

HAS_CLIENT = importlib.util.find_spec("pymysql") is not None
if HAS_CLIENT:
    from mariadb_backups import Backups, Snapshot, checkpoint, load
    from mariadb_clients import KV, TABLES, Clients
    from mariadb_cluster import Cluster, Rejected, query
    from mariadb_commands import DAMAGE_CODES, Command
    from mariadb_content import Namespaces
    from mariadb_replicas import LAG_S_MAX, Replicas
    from mariadb_sample import Sample, kinds
    from mariadb_script import Script

DURABILITY = {"mariadb": "https://mariadb.com/kb/en/group-commit-for-the-binary-log",
              "mysql": "https://dev.mysql.com/doc/refman/en/replication-options-binary-log.html#sysvar_sync_binlog"}
MYSQL_SOURCE = pb.Description.Source("https://dev.mysql.com/downloads/mysql", ["mysql-server", "mysql-client"])
LEVELS = {"serializable": "strict-serializable", "repeatable read": "strong-snapshot-isolation"}


class MariadbDriver(Driver):
    cluster: Cluster
    clients: Clients
    namespaces: Namespaces
    backups: Backups
    replicas: Replicas
    _script: Script

    def __init__(self, product: Product) -> None:
        super().__init__()
        self.product = product
        self._has_commands = threading.Event()  # The plan sends native commands.
        self._is_restored = False
        self._given_up: set[int] = set()  # the namespaces that the restored snapshot has not compared
        self.sample: Sample | None = None

    # --- Servers.

    def describe(self, call: pb.Describe, deadline: float) -> pb.Description:
        product, tuning = self.product, self.product.tuning()
        version = tools.version_text(product.server_path())
        if product.is_mysql:  # MariaDB also installs its programs under the names of MySQL.
            version = version if "MariaDB" not in version and shutil.which("mysqldump") else ""
        installed = {"mariadb-server": version or product.is_mysql, "mariadb-backup": shutil.which("mariadb-backup") or product.is_mysql,
                     "python3-pymysql": HAS_CLIENT}
        needs = {"switchover": pb.Description.Needs(nodes=3), "rebuild": pb.Description.Needs(nodes=3)}
        if not product.is_mysql:
            needs["backup"] = pb.Description.Needs(tuning={"backup": "incremental"})
        full = "clone" if product.is_mysql else "full"
        texts = {tool: tools.version_text(tool) for tool in [product.dump[0]] + ["mariadb-backup"] * (not product.is_mysql)}
        return pb.Description(
            name=product.name, version=tools.version_in(version.partition(" Ver ")[2]),
            # Older dump tools print the number of their own format first.
            tools=[pb.Description.Tool(tool, tools.version_in(text.split(" Distrib ")[-1].removeprefix(tool)))
                   for tool, text in texts.items() if text],
            missing_packages=[package for package, found in installed.items() if not found],
            missing_from_debian=MYSQL_SOURCE if product.is_mysql and not version else None,
            ports=["sql"], usual_ports={"sql": 3306}, cluster_sizes=[1, 1, 3], tuning=offered(tuning),
            operations=["get", "put", "delete", "range", "delete_range"], transactions=True, conditions=True, value_bytes_max=1 << 20,
            snapshot=pb.Description.Snapshots(of="cluster"), restore_offline=True, restore_ends_online=True,
            native=True, content=True, families=families(product), records=True, sample=kinds(product) if HAS_CLIENT else [],
            movable_files=True,
            moves_leader=True, maintenance=["compact"] if product.is_mysql else ["flush", "compact"], procedures=["restart", *needs],
            limits=[pb.Description.Limit(procedure, [one]) for procedure, one in needs.items()],
            variants=[pb.Description.Variant({"backup": full, "restore_to": "binlog"}), pb.Description.Variant({"backup": "dump"})],
            isolation=[pb.Description.Isolation({"isolation": level}, [LEVELS[level]]) for level in tuning["isolation"]],
            power_loss=[pb.Description.PowerLoss("always", {"sync": "on"}, DURABILITY[product.name])],
            files=[pb.Description.Files("log", "*#ib_redo*" if product.is_mysql else "*ib_logfile*"),
                   pb.Description.Files("data", "*.ibd")])

    def node(self, call: pb.Node, deadline: float) -> pb.NodeCommand:
        require(call.user_backup is None or len(call.cluster) == 1, "backup commands are tested on one node")
        self._retire()
        self.cluster = Cluster(Servers(self.product, call))
        self.clients = Clients(self.cluster)
        self.namespaces = Namespaces(self.cluster, self._given_up)
        self.backups = Backups(self.cluster, self.namespaces, self._has_commands)
        self.replicas = Replicas(self.cluster, self.namespaces, self.backups)
        if self.sample is None and self.cluster.servers.covers != "covers_missing":
            self.sample = Sample(self.cluster.servers)
        return self.cluster.servers.node_command(call.n)

    def setup(self, call: pb.Setup, deadline: float) -> None:
        with self.cluster.operation(deadline):
            self.replicas.begin()
            with self.cluster.session() as connection:
                # A restore has to bring the tables back by itself.
                for statement in [] if self.sample or self._is_restored else TABLES:
                    query(connection, statement)
            self.replicas.catch_up(self.replicas.others(), deadline)

    def usable(self, call: pb.Usable, deadline: float) -> None:
        with self.cluster.operation(deadline):
            with self.cluster.session() as connection:
                query(connection, "DO 0")
            self.replicas.catch_up(self.replicas.others(), deadline)
        self.clients.roll_back_orphans()

    def _retire(self) -> None:
        if hasattr(self, "cluster"):
            self.cluster.is_retired = True
            for n in self.cluster.servers.places:
                shutil.rmtree(self.cluster.servers.order(n), ignore_errors=True)

    # --- Clients. Only the primary accepts writes, so every session goes there.

    def invoke(self, call: pb.Invoke, deadline: float) -> pb.Invoked:
        return self.clients.invoke(call)

    def transact(self, call: pb.Transact, deadline: float) -> pb.Transacted:
        return self.clients.transact(call)

    def lists(self, call: pb.Lists, deadline: float) -> pb.Rows:
        return self.clients.lists()

    def native(self, call: pb.Native, deadline: float) -> pb.NativeDone:
        if self.sample:
            return pb.NativeDone(self.sample.change(self.cluster, call.seed))
        self._has_commands.set()
        with self.namespaces.command(call.space, deadline) as connection:
            command = Command(self.cluster, call, connection, deadline)
            try:
                command.send()
            except Rejected as error:
                if error.code in DAMAGE_CODES:
                    self.namespaces.contradictions.append(f"a command meets damage: error {error.code}\n{error.text}")
                raise
        return pb.NativeDone(str(command))

    def content(self, call: pb.Content, deadline: float) -> pb.Rows:
        if call.node:
            with self.cluster.operation(deadline):
                self.replicas.catch_up([call.node], deadline)
        with contextlib.nullcontext() if call.space else self.cluster.gate.closed(deadline):
            return self.namespaces.read(call.space, call.node)

    # --- Snapshots.

    def snapshot(self, call: pb.Snapshot, deadline: float) -> pb.SnapshotTaken:
        os.mkdir(call.path)
        with self.cluster.operation(deadline):
            eventually(self.cluster.mark, min(deadline, time.time() + LAG_S_MAX))  # A primary that has crashed is back soon.
            take = self.backups.dump if self.cluster.tuning["backup"] == "dump" else self.backups.copy
            return take(Snapshot(call.path), deadline)

    def restore(self, call: pb.Restore, deadline: float) -> None:
        """Every node gets the files of a physical backup. Statements go to the primary, and reach the replicas by its binlog."""
        snapshot, servers = Snapshot(call.path), self.cluster.servers
        self._given_up, self._is_restored = snapshot.given_up(), True
        if call.online:
            if os.path.exists(snapshot.statements):
                load(self.cluster, snapshot.statements, deadline)
            return
        self._retire()
        if snapshot.chain() and call.n == 1:
            self.backups.tool.restore(snapshot.chain(), servers.data(1), deadline)
        elif snapshot.chain():
            tools.run(["cp", "-a", servers.data(1), servers.data(call.n)], deadline)

    def keep(self, call: pb.Keep, deadline: float) -> None:
        if call.path:
            shutil.copytree(call.path, call.to + "/backup")

    # --- The sample database.

    def populate(self, call: pb.Populate, deadline: float) -> None:
        required(self.sample).populate(self.cluster)

    def commit(self, call: pb.Commit, deadline: float) -> pb.Objects:
        return required(self.sample).commit(self.cluster, call.number)

    def survey(self, call: pb.Survey, deadline: float) -> pb.Objects:
        return required(self.sample).survey(self.cluster, deadline)

    def contrast(self, call: pb.Contrast, deadline: float) -> pb.Contrasted:
        return required(self.sample).groups.contrast(call)

    def provide(self, call: pb.Provide, deadline: float) -> None:
        required(self.sample).provide(self.cluster, call.nothing, deadline)

    # --- Operating the cluster.

    def leader(self, call: pb.Leader, deadline: float) -> pb.LeaderNode:
        return pb.LeaderNode(self.cluster.primary)

    def move(self, call: pb.Move, deadline: float) -> None:
        with self.cluster.operation(deadline):
            self.replicas.promote(call.to, deadline)

    def maintain(self, call: pb.Maintain, deadline: float) -> None:
        cluster, n = self.cluster, call.node or 1
        if call.kind == "flush":
            checkpoint(cluster, n)
            return notes().procedure("flush", n)
        with cluster.operation(deadline):
            replica = n if n != cluster.primary else n % len(cluster.servers.places) + 1
            if call.kind == "compact":
                with cluster.open(cluster.primary) as connection:
                    query(connection, "SET lock_wait_timeout = 1, innodb_lock_wait_timeout = 1")
                    query(connection, f"OPTIMIZE TABLE {KV}")
            elif call.kind == "switchover":
                self.replicas.promote(replica, deadline)
            elif call.kind == "restart":
                self.replicas.restart(n, deadline)
                notes().procedure("restart", n)
            elif call.kind == "rebuild":
                self.replicas.rebuild(replica)
            elif call.kind == "backup" and cluster.tuning["backup"] == "incremental":
                self.backups.extend(cluster.primary, deadline)
                notes().procedure("backup", 1)
            else:
                raise Refused("there is no such admin operation with these settings")

    def script(self, call: pb.Script, deadline: float) -> pb.ScriptLines:
        if call.request and call.request.node:
            self._script = Script(self.product, call.request.node)
        require(hasattr(self, "_script"), "there is no command for it")
        return self._script.lines(call)
