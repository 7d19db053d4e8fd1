#!/usr/bin/python3
"""The driver for SQLite, which has no server: a node is a file, and the processes that have it open.

This file says what SQLite promises, and hands each call of the protocol to the module that does the work.
docs/databases/sqlite.md lists the settings, and what is checked.
"""
from __future__ import annotations

import contextlib
import random
import shutil
import tempfile
import threading
import time
from collections.abc import Iterator
from pathlib import Path

import sqlite_clients
import sqlite_commands
import sqlite_content
import sqlite_litestream
from holdfast_sdk import Driver, Refused, Uncertain, require, tools
from holdfast_sdk import messages as pb
from holdfast_sdk.embedded import Machine
from holdfast_sdk.groups import Groups
from holdfast_sdk.polling import time_left
from holdfast_sdk.record import notes
from holdfast_sdk.sample import required
from holdfast_sdk.settings import offered
from holdfast_sdk.stage import STAGE
from sqlite_backups import restore_runs, save_arguments
from sqlite_litestream import Litestream
from sqlite_sample import INFINITY, Sample
from sqlite_script import IDLE_S, Script
from sqlite_settings import ALONE, FILE, HAS_LITESTREAM, OF_FILE, OPERATIONS, TABLES, TUNING, Settings
from sqlite_shell import SHELL, Damaged, Database, without_place
from sqlite_survey import KINDS

DURABILITY = "https://sqlite.org/pragma.html#pragma_synchronous"
STATEMENTS = {"flush": "PRAGMA wal_checkpoint(PASSIVE);", "compact": "VACUUM;"}
SPARSE_REST_S = 0.3
BACKUP = "backup"  # the one file in the folder of a snapshot that sqlite3 has made


class SqliteDriver(Driver):
    database: Database
    _script: Script

    def __init__(self) -> None:
        super().__init__()
        self.litestream: Litestream | None = None
        self.sample: Sample | None = None
        self._restored_from: Path | None = None  # a replica of Litestream
        self._native = threading.Lock()  # Native commands come one at a time, as SQLite's writers do anyway.
        self._operator = threading.Lock()  # Backups and procedures come one at a time.
        self._idle_until = 0.0

    # --- The file.

    def describe(self, call: pb.Describe, deadline: float) -> pb.Description:
        version = tools.version_in(tools.version_text("sqlite3"))  # It is that of the library which the program has loaded.
        variants = [{"backup": "VACUUM INTO", "restore_by": ".restore", "journal_mode": "delete"}, {"backup": ".dump"}]
        variants += [{"backup": ".backup"}, {"restore_to": "txid"}, {"restore_to": "time"}] * HAS_LITESTREAM
        return pb.Description(
            name="sqlite", version=version, missing_packages=[] if version else ["sqlite3"], embedded=True, cluster_sizes=[1],
            tools=[pb.Description.Tool("litestream", tools.version_in(tools.run(["litestream", "version"], deadline)))]
            if HAS_LITESTREAM else [],
            operations=["get", "put", "delete", "range", "delete_range"], transactions=True, conditions=True,
            isolation=[pb.Description.Isolation(levels=["strict-serializable"])],
            snapshot=pb.Description.Snapshots(of="cluster"), restore_offline=True, tuning=offered(TUNING),
            native=True, content=True, families=sqlite_commands.families(), records=True,
            sample=KINDS, hazards=[INFINITY], movable_files=True,
            maintenance=list(STATEMENTS), procedures=["checkpoint", "vacuum", "reconnect", "idle", *OPERATIONS],
            limits=[pb.Description.Limit(name, sqlite_commands.WITH_LITESTREAM) for name in OPERATIONS],
            variants=list(map(pb.Description.Variant, variants)),
            power_loss=[pb.Description.PowerLoss("always", {"synchronous": "extra"}, DURABILITY)],
            files=[pb.Description.Files("log", "*-wal"), pb.Description.Files("log", "*-journal"), pb.Description.Files("data", "*.db"),
                   pb.Description.Files("snapshot", "*.ltx*")])

    def node(self, call: pb.Node, deadline: float) -> pb.NodeCommand:
        settings = Settings(call.tuning, call.user_backup is not None)
        require(HAS_LITESTREAM or not settings.replicates, "backup=litestream: there is no program litestream")
        self.database = database = Database(Machine(call.cluster[0]), settings)
        if self.sample is None and call.user_backup and call.user_backup.covers != "covers_missing":
            self.sample = Sample(call.user_backup.covers, Groups(str(Path(database.machine.dir).parent)))
        if self.litestream:
            self.litestream.retire()
        if settings.replicates:
            replica = tempfile.mkdtemp(prefix="replica-", dir=Path(database.machine.dir).parent)
            if call.restored and self._restored_from and settings["replica_after_restore"] == "same":
                shutil.copytree(self._restored_from, replica, dirs_exist_ok=True)
            self.litestream = Litestream(database, replica)
        create = settings.pragmas([*OF_FILE, "journal_mode"]) + ("" if self.sample else TABLES)
        # The WAL is emptied and not removed, since the script sees it through a mount.
        close = pb.Command([*SHELL, database.path, ".filectrl persist_wal 1", "PRAGMA wal_checkpoint(TRUNCATE);"])
        return pb.NodeCommand(prepare=[pb.Command([*SHELL, "-bail", database.path, create])], close=[close] * bool(STAGE),
                              client_env={"SQLITE_DATABASE": database.path})

    def setup(self, call: pb.Setup, deadline: float) -> None:
        """A file is ready when it can be opened. Damage is left for the reads that follow, which report it at once."""
        with contextlib.suppress(Damaged):
            self.database.run("SELECT 1;" if self.sample else TABLES, deadline)
        if self.litestream:
            with contextlib.suppress(Refused):  # The next backup reports that.
                self.litestream.settle(deadline)

    # --- Clients.

    def invoke(self, call: pb.Invoke, deadline: float) -> pb.Invoked:
        self._await_work(deadline)
        return sqlite_clients.invoke(self.database, call, deadline)

    def transact(self, call: pb.Transact, deadline: float) -> pb.Transacted:
        self._await_work(deadline)
        return sqlite_clients.transact(self.database, call, deadline)

    def lists(self, call: pb.Lists, deadline: float) -> pb.Rows:
        return sqlite_clients.lists(self.database, deadline)

    def native(self, call: pb.Native, deadline: float) -> pb.NativeDone:
        if self.sample:
            return pb.NativeDone(self.sample.change(self.database, call.seed, deadline))
        if self.database.settings["changes"] == "sparse":
            time.sleep(random.Random(call.seed).uniform(0, SPARSE_REST_S))
        self._await_work(deadline)
        draw = sqlite_commands.Draw(call, self.database.settings)
        name, text = draw.command()
        if text:
            with _turn(self._native, deadline):
                return sqlite_clients.native(self.database, draw, (name, text), deadline)
        self.maintain(pb.Maintain(1, name), deadline)
        notes().command(sqlite_clients.CLIENT, f"-- {name}", name)  # Campaigns count commands by these notes.
        return pb.NativeDone(name)

    def content(self, call: pb.Content, deadline: float) -> pb.Rows:
        content = sqlite_content.read(self.database, call.space, deadline)
        content.contradictions += self.litestream.panics() if self.litestream else []
        return content

    def _await_work(self, deadline: float) -> None:
        require(self._idle_until < deadline - 1, "the application is idle")
        time.sleep(max(0, self._idle_until - time.time()))

    # --- Backups.

    def snapshot(self, call: pb.Snapshot, deadline: float) -> pb.SnapshotTaken:
        """Rows and lists are always written meanwhile. If native commands wait, the whole content is known."""
        database, path = self.database, Path(call.path)
        waits = database.settings["native_during_backup"] == "waits"
        path.mkdir()
        with _turn(self._operator, deadline), _turn(self._native, deadline) if waits else contextlib.nullcontext():
            notes().mark("backup_begins")
            if self.litestream:
                how = self.litestream.save(path, deadline)
            else:
                arguments = save_arguments(database.settings, database.path, str(path / BACKUP))
                tools.finish(database.machine.start([*SHELL, *arguments]), "sqlite3", deadline, stops=random.randrange(4))
                how = database.settings["backup"]
            notes().mark("backup_ends")
            content = None
            with contextlib.suppress(Refused, Uncertain):
                content = sqlite_content.read(database, 0, deadline) if waits else None
        return pb.SnapshotTaken(how=how, content=content if content and not content.contradictions else None)

    def restore(self, call: pb.Restore, deadline: float) -> None:
        settings, path, target = self.database.settings, Path(call.path), f"{call.cluster[0].dir}/{FILE}"
        if settings.replicates:
            self._restored_from = sqlite_litestream.restore(path, target, settings, deadline)
        elif runs := restore_runs(settings, str(path / BACKUP), target):
            try:
                for arguments in runs:
                    tools.run([*SHELL, *arguments], deadline)
            except tools.ToolFailed as error:
                raise Refused(without_place(error.errors)) from error
        else:
            require((path / BACKUP).exists(), "the backup has left no file")
            shutil.copyfile(path / BACKUP, target)

    def keep(self, call: pb.Keep, deadline: float) -> None:
        if call.path:
            if self.litestream:
                self.litestream.stop(deadline, is_killed=True)
            shutil.copytree(call.path, call.to + "/backup")  # It follows the link to the later replica.

    def script(self, call: pb.Script, deadline: float) -> pb.ScriptLines:
        if call.request and call.request.node:
            self._script = Script(call.request.node)
        require(hasattr(self, "_script"), "a script begins with its node")
        return self._script.lines(call)

    # --- The operator.

    def maintain(self, call: pb.Maintain, deadline: float) -> None:
        mode = random.Random(call.seed).choice(["PASSIVE", "FULL", "RESTART", "TRUNCATE"])
        statement = {**STATEMENTS, "checkpoint": f"PRAGMA wal_checkpoint({mode});", "vacuum": "VACUUM;"}.get(call.kind)
        if statement:
            self.database.run(statement, deadline)
        elif call.kind == "reconnect":
            self.database.close_idle()
        elif call.kind == "idle":
            self._idle_until = time.time() + IDLE_S
            time.sleep(IDLE_S)
        else:
            with _turn(self._operator, deadline):
                self._operate_litestream(call.kind, deadline)
        notes().procedure(statement or call.kind, 1)

    def _operate_litestream(self, kind: str, deadline: float) -> None:
        """What is stopped stays so until it is started, at the latest by the next backup."""
        if self.litestream is None or kind not in OPERATIONS:
            raise Refused("there is no such admin operation with these settings")
        if kind in ALONE:
            self.litestream.run_alone(ALONE[kind], deadline)
        elif kind == "litestream-start":
            self.litestream.start(deadline)
        elif kind == "litestream-disable":
            self.litestream.disable(deadline)
        else:
            self.litestream.stop(deadline, is_killed=kind == "litestream-kill")

    # --- The sample database.

    def populate(self, call: pb.Populate, deadline: float) -> None:
        required(self.sample).populate(self.database, call.without, deadline)

    def commit(self, call: pb.Commit, deadline: float) -> pb.Objects:
        return required(self.sample).commit(self.database, call.number, deadline)

    def survey(self, call: pb.Survey, deadline: float) -> pb.Objects:
        return required(self.sample).survey(self.database, deadline)

    def contrast(self, call: pb.Contrast, deadline: float) -> pb.Contrasted:
        return required(self.sample).contrast(call)

    def provide(self, call: pb.Provide, deadline: float) -> None:
        required(self.sample).provide(self.database, call.nothing, deadline)


@contextlib.contextmanager
def _turn(lock: threading.Lock, deadline: float) -> Iterator[None]:
    require(lock.acquire(timeout=time_left(deadline) * 0.9), "its turn did not come")
    try:
        yield
    finally:
        lock.release()


if __name__ == "__main__":
    SqliteDriver().main()
