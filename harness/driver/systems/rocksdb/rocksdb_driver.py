#!/usr/bin/python3
"""Holdfast's requests, translated for RocksDB behind the server of rocksdb_server.cc.

Rows and lists are spread over three column families, so that a transaction is a WriteBatch over several of them.
"""
from __future__ import annotations

import contextlib
import shutil
import zlib
from pathlib import Path

import rocksdb_sample
import rocksdb_script
from holdfast_sdk import Driver, Refused, Uncertain, require
from holdfast_sdk import messages as pb
from holdfast_sdk.content import as_rows, in_range
from holdfast_sdk.groups import Groups
from holdfast_sdk.polling import eventually
from holdfast_sdk.record import notes
from holdfast_sdk.sample import required
from holdfast_sdk.settings import offered
from holdfast_sdk.tools import run
from rocksdb_backups import Backups, moments_of
from rocksdb_client import Connection, Content, Ended, text_of, word
from rocksdb_commands import PROCEDURES, draw, families, prefix_of
from rocksdb_settings import SERVER, Installation
from rocksdb_spaces import Moments, Spaces

SHARED_FAMILIES = ["default", "left", "right"]
FILES = {"log": "*.log", "data": "*.sst", "manifest": "*MANIFEST-*", "tmp": "*tmp"}
Description = pb.Description


def place_of(prefix: str, key: str) -> str:
    """Returns the words for the family and the key of a row or a list."""
    return f"{SHARED_FAMILIES[zlib.crc32(key.encode()) % len(SHARED_FAMILIES)]} {word(prefix + key)}"


class RocksDriver(Driver):
    servers: pb.Node
    settings: dict[str, str]
    spaces: Spaces
    backups: Backups

    def __init__(self) -> None:
        super().__init__()
        self.installation = Installation()
        self.unchecked_restore: dict[str, Moments] | None = None
        self.groups: Groups | None = None

    # --- The server.
    def describe(self, call: pb.Describe, deadline: float) -> Description:
        flags = self.installation.flags()
        variants = [Description.Variant({"backup": kind}) for kind in sorted({*flags["backup"][1:]})]
        return Description(
            name="rocksdb", version=self.installation.version, missing_packages=self.installation.missing_packages(),
            ports=["client"], cluster_sizes=[1], operations=["get", "put", "delete", "range"], transactions=True,
            isolation=[Description.Isolation(levels=["strict-serializable"])], native=True, content=True, records=True,
            snapshot=Description.Snapshots(of="node"), restore_offline=True, procedures=list(PROCEDURES),
            limits=[Description.Limit("spare-backup", [Description.Needs(tuning={"backup": "engine|engine-without-wal"})])],
            power_loss=[Description.PowerLoss("always", link="https://github.com/facebook/rocksdb/wiki/WAL-Performance")],
            files=[Description.Files(kind, pattern) for kind, pattern in FILES.items()], tuning=offered(flags),
            families=families(self.installation.since(8, 3)), variants=variants, sample=rocksdb_sample.KINDS)

    def program(self, *arguments: str) -> list[str]:
        return [SERVER, f"--dir={self.place.dir}", *self.installation.arguments(self.settings), *arguments]

    def node(self, call: pb.Node, deadline: float) -> pb.NodeCommand:
        self.servers, self.place, self.settings = call, call.cluster[0], self.installation.settings(call.tuning)
        if call.user_backup:  # A user's commands can then ask the server for a checkpoint.
            self.settings["backup"] = "checkpoint"
            self.groups = self.groups or Groups(str(Path(self.place.dir).parent))
        self.repository = Path(self.place.dir).with_name("repository")
        self.uses_engine = self.settings["backup"].startswith("engine")
        known = self.spaces.prefixes() if call.restored and hasattr(self, "spaces") else []
        self.spaces = Spaces(syncs=self.settings["durability"] == "sync",
                             saves_wal=not {"no-wal", "engine-without-wal"} & {*self.settings.values()})
        if self.unchecked_restore is not None:
            self.unchecked_restore = {**dict.fromkeys(known, []), **self.unchecked_restore}
        self.backups = Backups(self.place, self.uses_engine, self.spaces)
        words = self.program(f"--repository={self.repository}", f"--host={self.place.host}",
                             f"--port={self.place.ports['client']}")
        return pb.NodeCommand(prepare=[pb.Command([SERVER, "--version"])], command=pb.Command(words),
                              env=self.installation.environment, client_env=self.installation.environment,
                              ready=pb.NodeCommand.Ready("tcp", "client"))

    def setup(self, call: pb.Setup, deadline: float) -> None:
        with Connection(self.place, deadline) as server:
            server.ask("life")
            if self.unchecked_restore is not None:
                self.spaces.check_restore(server, self.unchecked_restore)
                self.unchecked_restore = None

    def maintain(self, call: pb.Maintain, deadline: float) -> None:
        with contextlib.ExitStack() as stack:
            if call.kind in ("reopen", "spare-backup"):  # They would wait for a backup, and make it time out.
                stack.enter_context(self.backups.turn)
            if call.kind == "reopen":
                stack.enter_context(contextlib.suppress(Ended))
            server = stack.enter_context(Connection(self.place, deadline))
            for command in PROCEDURES[call.kind]:
                server.ask(command)
        eventually(lambda: self.setup(pb.Setup(), deadline), deadline)
        notes().procedure(call.kind, 1)

    # --- Rows and lists.
    def exchange(self, prefix: str, changes: list[str], deadline: float) -> Content:
        """Writes the changes as one batch, and returns what there was right before it."""
        with Connection(self.place, deadline) as server:
            found = server.pairs(" ".join(["transaction", prefix, *changes]))
        return {text_of(key)[len(prefix):]: text_of(value) for key, value in found.items()}

    def invoke(self, call: pb.Invoke, deadline: float) -> pb.Invoked:
        changes = [f"{op.op} {place_of('rows/', op.key)} {word(op.value) * (op.op == 'put')}"
                   for op in call.ops if op.op in ("put", "delete")]
        rows, results = self.exchange("rows/", changes, deadline), []
        for op in call.ops:
            read = [row for row in rows.items() if (in_range(op, row[0]) if op.op == "range" else row[0] == op.key)]
            results.append(pb.Invoked.Result(as_rows(read)) if op.op in ("get", "range") else
                           pb.Invoked.Result(count=len(read) * (op.op == "delete")))
            if op.op == "put":
                rows[op.key] = op.value
            elif op.op == "delete":
                rows.pop(op.key, None)
        return pb.Invoked(results)

    def scan(self, call: pb.Scan, deadline: float) -> pb.Rows:
        with Connection(self.place, deadline) as server:
            self.backups.follow_checkpoints(server)
        return pb.Rows(as_rows(self.exchange("rows/", [], deadline).items()))

    def transact(self, call: pb.Transact, deadline: float) -> pb.Transacted:
        changes = [f"merge {place_of('lists/', step.key)} {step.append}" for step in call.steps if step.append]
        changes[1:1] = [f"put right padding p*{call.padding_bytes}"] * bool(call.padding_bytes)
        lists, reads = self.exchange("lists/", changes, deadline), []
        for step in call.steps:
            if step.append:
                lists[step.key] = f"{lists.get(step.key, '')},{step.append}"
            else:
                reads.append(lists.get(step.key, "").replace(",", " ").strip())
        return pb.Transacted(reads)

    def lists(self, call: pb.Lists, deadline: float) -> pb.Rows:
        return pb.Rows(as_rows((key, held.replace(",", " ")) for key, held in self.exchange("lists/", [], deadline).items()))

    # --- Native commands.
    def native(self, call: pb.Native, deadline: float) -> pb.NativeDone:
        with Connection(self.place, deadline) as server:
            if self.servers.user_backup and self.servers.user_backup.covers != "covers_missing":
                return pb.NativeDone(rocksdb_sample.change(server, call.seed))
            name, text = draw(call, self.spaces[prefix_of(call.space)].content or {})
            with self.backups.command(call.space):
                self.spaces.run(server, prefix_of(call.space), name, text)
        return pb.NativeDone(text)

    def content(self, call: pb.Content, deadline: float) -> pb.Rows:
        prefixes, rows = [prefix_of(call.space)] if call.space else self.spaces.prefixes(), {}
        try:
            with Connection(self.place, deadline) as server:
                self.backups.follow_checkpoints(server)
                for prefix in prefixes:
                    rows.update(self.spaces.read(server, prefix, persists=True))
        except (Refused, Uncertain):
            if not self.spaces.contradictions:  # One of them may be the reason.
                raise
        return pb.Rows(as_rows(rows.items()), contradictions=self.spaces.contradictions[:1])

    # --- The sample database.
    def populate(self, call: pb.Populate, deadline: float) -> None:
        with Connection(self.place, deadline) as server:
            for command in rocksdb_sample.POPULATE:
                server.ask(command)

    def commit(self, call: pb.Commit, deadline: float) -> pb.Objects:
        with Connection(self.place, deadline) as server:
            return rocksdb_sample.commit(server, call.number)

    def survey(self, call: pb.Survey, deadline: float) -> pb.Objects:
        with Connection(self.place, deadline) as server:
            return rocksdb_sample.survey(server, required(self.groups))

    def contrast(self, call: pb.Contrast, deadline: float) -> pb.Contrasted:
        return required(self.groups).contrast(call)

    def provide(self, call: pb.Provide, deadline: float) -> None:
        """Every scope has the whole database."""

    # --- Backups.
    def snapshot(self, call: pb.Snapshot, deadline: float) -> pb.SnapshotTaken:
        points = self.backups.take(Path(call.path), deadline)
        how = f"{self.settings['backup']}, flush: {self.settings['flush']}"
        return pb.SnapshotTaken(how=how + f", commands came at {' '.join(points)}" * bool(points))

    def delete_snapshot(self, call: pb.DeleteSnapshot, deadline: float) -> None:
        self.backups.delete(Path(call.path), deadline)

    def restore(self, call: pb.Restore, deadline: float) -> None:
        path = Path(call.path)
        require((path / "moments.json").exists(), "there is no complete backup")
        kept = next(path.glob("snapshot-*"), None)
        repository = path / "repository" if kept else self.repository
        run(self.program(f"--repository={repository}", f"--restore-from={kept or path}"), deadline,
            env=self.installation.environment)
        self.unchecked_restore = moments_of(path)

    def keep(self, call: pb.Keep, deadline: float) -> None:
        self.copy_snapshot(call)
        if call.path and self.uses_engine:
            shutil.copytree(self.repository, Path(call.to, "backup/repository"))
            Path(call.to, "backup", Path(call.path).name).touch()  # The repository knows the backup by this name.

    def script(self, call: pb.Script, deadline: float) -> pb.ScriptLines:
        if call.request and call.request.node:
            self.servers = call.request.node
        if not hasattr(self, "servers"):
            raise Refused("only native commands have scripts")
        return rocksdb_script.lines_for(self.installation, self.servers, call)


if __name__ == "__main__":
    RocksDriver().main()
