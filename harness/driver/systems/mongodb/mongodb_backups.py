"""Backups of one member, and their restores into a new replica set.

The setting `backup` selects a dump with its log, a dump whose log is continued to a later time, or a copy of the files
of a locked member. Each backup claims a cluster time, that of the last entry of its log. The source is read at that
time, which tells exactly what the restore must bring back.
"""
from __future__ import annotations

import contextlib
import gzip
import os
import re
import shutil
import subprocess
import tempfile
import threading
import time
from collections.abc import Iterator
from typing import Any
from urllib.parse import quote_plus

import bson
import pymongo
from bson import json_util
from bson.raw_bson import RawBSONDocument
from holdfast_sdk import Refused, tools
from holdfast_sdk import messages as pb
from holdfast_sdk.record import notes
from mongodb_content import VIEWS, Content
from mongodb_set import CACHE, RAW, Document, ReplicaSet
from pymongo.errors import AutoReconnect, OperationFailure, PyMongoError

SETTINGS = {
    "backup": ["dump", "dump --gzip", "dump --archive", "dump and log", "files", "files", "files, new set"],
    "backup-from": ["primary", "any"],
    "numParallelCollections": ["4", "1"],
    # A slow dump is stopped most of the time. It meets many changes, as the dump of a large database does.
    "dump-pace": ["fast", "slow"],
}
LEAD_S = 0.2  # Own commands are dense for so long before a backup begins. No client rests for longer.
TRICKLE_REST_S = 0.005
LOG_S = 0.5  # "dump and log" ends so long after its dump.
SLOW_STOPS = 30
PRIMARY = 1
SNAPSHOT_UNAVAILABLE = 246
ARCHIVE_TERMINATOR = b"\xff" * 4


class Backups:
    def __init__(self, members: ReplicaSet, settings: dict[str, str]) -> None:
        self._members, self._settings, self._kind = members, settings, settings["backup"]
        self._is_copy = self._kind.startswith("files")
        self._unfinished: set[str] = set()  # paths of the backups that are being made
        self._locked: set[int] = set()  # members that a copy of files may have left locked
        self._copying = threading.Lock()

    def is_busy(self) -> bool:
        return bool(self._unfinished)

    def take(self, n: int, path: str, deadline: float) -> pb.SnapshotTaken:
        members = self._members
        now = members.now(deadline)
        if self._settings["backup-from"] == "primary":
            n = members.primary() or n
        members.wait_for(n, now, deadline)  # So the backup must hold all that is confirmed by now.
        if self._is_copy:
            status = self._copy_files(n, path, deadline)
            last = status["optimes"]["appliedOpTime"]  # The lock waits until the member has applied all of its log.
        else:
            status = members.admin(n, {"replSetGetStatus": 1})
            rollbacks = members.admin(n, {"replSetGetRBID": 1})["rbid"]  # A crash counts as one, too.
            last = self._dump(n, path, deadline)
            if members.admin(n, {"replSetGetRBID": 1})["rbid"] != rollbacks:
                raise Refused("the member crashed or rolled back, so the dump may hold writes that its log has lost")
        role = "primary" if status["myState"] == PRIMARY else "secondary"
        members.wait_for(n, last["ts"], deadline)
        if not members.member(n).local["oplog.rs"].find_one({"ts": last["ts"], "t": last["t"]}, {"ts": 1}):
            raise Refused("the backup holds writes that were never confirmed and have been rolled back")
        taken = pb.SnapshotTaken(members.revision(last["ts"]), how=f"{self._kind} of a {role}, up to {last['ts']}")
        try:
            content = Content(members, n=n, space=0, at=last["ts"], deadline=deadline)
            # Members that start from a copy of files go on with the build of an index.
            if not (content.is_building_index() if self._is_copy else content.may_be_trimming()):
                taken.content = pb.Rows(content.rows())
        except OperationFailure as error:
            if error.code != SNAPSHOT_UNAVAILABLE:  # The past of views can't always be read.
                raise
        return taken

    def restore_files(self, path: str, place: pb.Place) -> None:
        """Only the first member gets the files. The others copy its data by an initial sync."""
        if self._is_copy and place.n == 1:
            shutil.copytree(path, place.dir + "/data", copy_function=copy_durably)
            if self._kind == "files, new set":
                drop_local_database(place.dir + "/data")

    def restore_dump(self, path: str, deadline: float) -> None:
        """mongorestore does not promise to survive an election, so that people would begin again after one."""
        client = self._members.client()
        while not self._is_copy:
            election = self._election(deadline)
            for name in set(client.list_database_names()) - {"admin", "config", "local"}:
                client.drop_database(name)
            failure = run(self.restore_words(path), deadline)
            if self._election(deadline) != election:
                continue
            if failure:
                raise Refused(self._explained(failure, path))
            return

    def dump_words(self, n: int, path: str) -> list[str]:
        return ["mongodump", f"--host={self._members.address(n)}", "--oplog", *self._options(path, "--out")]

    def restore_words(self, path: str) -> list[str]:
        return ["mongorestore", f"--uri={self._members.url()}", "--drop", "--oplogReplay", "--stopOnError",
                "--bypassDocumentValidation", "--keepIndexVersion", "--writeConcern={w:1}",
                *self._options(path, "--dir")]

    def unlock(self) -> None:
        """Unlocks the members that could not be reached at the end of a copy."""
        with self._copying:
            for n in list(self._locked):
                self._unlock(n)

    def _options(self, path: str, directory_flag: str) -> list[str]:
        return [f"{'--archive' if '--archive' in self._kind else directory_flag}={path}",
                f"--numParallelCollections={self._settings['numParallelCollections']}",
                *(["--gzip"] if "--gzip" in self._kind else [])]

    def _explained(self, failure: str, path: str) -> str:
        """Adds what tells apart the causes for which mongorestore has the same words."""
        if "applyOps had one or more errors" in failure:
            lines = self._members.client().admin.command({"getLog": "global"})["log"]
            errors = re.findall(r'applyOps error applying.*?"codeName":"(\w+)","errmsg":(.{,300})', "\n".join(lines))
            return f"the replay meets {errors[-1][0]}: {failure}: {errors[-1][1]}" if errors else failure
        if missing := re.search(r"non-existent namespace (\w+)\.(.+?): ", failure):
            if missing[2] == VIEWS:
                return f"the log writes a view into a database that has none: {failure}"
            is_dropped = any(entry["ns"] == f"{missing[1]}.$cmd" and entry["o"].get("drop") == missing[2]
                             for entry in self._log(path))
            return f"the log writes to a collection that {'it drops' if is_dropped else 'the dump lacks'}: {failure}"
        return failure

    def _election(self, deadline: float) -> Any:
        """Waits until a majority has all writes, and returns the id of the election of the primary."""
        self._members.now(deadline)
        return self._members.client().admin.command("hello")["electionId"]

    @contextlib.contextmanager
    def _busy(self, path: str) -> Iterator[None]:
        self._unfinished.add(path)
        try:
            time.sleep(LEAD_S)
            notes().mark("backup_begins")
            yield
            notes().mark("backup_ends")
        finally:
            self._unfinished.remove(path)

    @contextlib.contextmanager
    def _trickle(self) -> Iterator[None]:
        """Sends small writes, which overtake the slow ones of other clients, as they do in any busy database."""
        is_over = threading.Event()

        def write() -> None:
            while not is_over.wait(TRICKLE_REST_S):
                with contextlib.suppress(PyMongoError, Refused):  # Nothing depends on these writes.
                    self._members.now(time.time() + 1)
        writer = threading.Thread(target=write, daemon=True)
        writer.start()
        try:
            yield
        finally:
            is_over.set()
            writer.join()

    def _dump(self, n: int, path: str, deadline: float) -> Any:
        """Returns the last entry of the log that a restore replays."""
        with self._trickle(), self._busy(path):
            stops = SLOW_STOPS if self._settings["dump-pace"] == "slow" else 0
            if failure := run(self.dump_words(n, path), deadline, stops):
                raise Refused(failure)
        if self._kind == "dump and log":
            time.sleep(LOG_S)
            self._continue_log(n, path, deadline)
            notes().mark("backup_ends")
        return self._log(path)[-1]

    def _continue_log(self, n: int, path: str, deadline: float) -> None:
        last = self._log(path)[-1]
        query = json_util.dumps({"ts": {"$gte": last["ts"]}})
        with tempfile.TemporaryDirectory(dir=path) as folder:
            words = ["mongodump", f"--host={self._members.address(n)}", "--db=local", "--collection=oplog.rs",
                     f"--query={query}", f"--out={folder}"]
            if failure := run(words, deadline):
                raise Refused(failure)
            with open(f"{folder}/local/oplog.rs.bson", "rb") as later, open(f"{path}/oplog.bson", "ab") as log:
                if later.read(len(last.raw)) != last.raw:
                    raise Refused("the end of the dump has been rolled back")
                shutil.copyfileobj(later, log)

    def _log(self, path: str) -> list[Any]:
        if "--archive" in self._kind:
            return list(log_of_archive(path))
        with gzip.open(f"{path}/oplog.bson") if "--gzip" in self._kind else open(f"{path}/oplog.bson", "rb") as file:
            return bson.decode_all(file.read(), RAW)

    def _copy_files(self, n: int, path: str, deadline: float) -> Document:
        """Returns the status that the member had while it was locked."""
        with self._copying:
            self._locked.add(n)
            try:
                with self._busy(path):
                    self._members.admin(n, {"fsync": 1, "lock": True})
                status = self._members.admin(n, {"replSetGetStatus": 1})
                shutil.copytree(self._members.places[n].dir + "/data", path)
                self._members.admin(n, {"fsyncUnlock": 1})  # This fails if a restart has ended the lock too early.
            finally:
                while n in self._locked and time.time() < deadline:
                    with contextlib.suppress(AutoReconnect):
                        self._unlock(n)
        return status

    def _unlock(self, n: int) -> None:
        with contextlib.suppress(OperationFailure):  # It is not locked.
            while self._members.admin(n, {"fsyncUnlock": 1})["lockCount"]:
                pass
        self._locked.discard(n)


def run(words: list[str], deadline: float, stops: int = 0) -> str:
    """Runs a tool, and holds it up so many times. Returns why it failed, or an empty text."""
    try:
        tools.run(words, deadline, stops=stops)
    except tools.ToolFailed as error:
        failures = re.findall(r"\tFailed: (?:restore error: )?(.*)", error.errors)
        return f"{words[0]}: {'; '.join(failures) or error.errors[-1000:] or error}"
    return ""


def log_of_archive(path: str) -> Iterator[Any]:
    """After its magic number, an archive consists of blocks: a header, documents, and a terminator."""
    with open(path, "rb") as file:
        file.read(4)
        header = None
        while size := file.read(4):
            if size == ARCHIVE_TERMINATOR:
                header = None
                continue
            document = RawBSONDocument(size + file.read(int.from_bytes(size, "little") - 4))
            if header is None:
                header = document
            elif (header.get("db"), header.get("collection")) == ("", "oplog"):
                yield document


def drop_local_database(data: str) -> None:
    """Makes the files forget their replica set. The server that does it listens on a Unix socket only."""
    with tempfile.TemporaryDirectory(dir="/tmp") as folder:  # The path of a socket must be short.
        socket = f"{folder}/mongod.sock"
        words = ["mongod", f"--dbpath={data}", f"--bind_ip={socket}", "--nounixsocket",
                 f"--wiredTigerEngineConfigString={CACHE}256MB"]
        with subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL) as server:
            try:
                with pymongo.MongoClient[Document](f"mongodb://{quote_plus(socket)}") as client:
                    client.drop_database("local")
            finally:
                server.terminate()


def copy_durably(source: str, target: str) -> None:
    shutil.copyfile(source, target)
    with open(target, "rb") as file:
        os.fsync(file.fileno())
