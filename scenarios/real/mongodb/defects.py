#!/usr/bin/env python3
"""Shows defects of MongoDB's backups. docs/defects/mongodb.md has a report on each of them.

    defects.py DEFECT... [--control] [--rounds=N]

It needs mongod, mongodump and mongorestore in PATH, and pymongo, but nothing of Holdfast. It starts servers with
default settings on free ports of 127.0.0.1, which end with the script. No fail point is used.

Exit status: 1 if a defect shows, 0 if none does, 2 if the attempt went wrong.
"""
from __future__ import annotations

import argparse
import contextlib
import datetime
import functools
import itertools
import pathlib
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import traceback
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import bson
import pymongo
from pymongo.errors import OperationFailure

SERIES = "db.create_collection('c', timeseries={'timeField': 't', 'metaField': 'm'})"
# For each defect: the commands before a dump, and those during it. The control sends all of them before the dump.
DURING_DUMP = {
    "update-delete": ("db.c.insert_one({'_id': 1})",
                      "db.c.update_one({'_id': 1}, {'$set': {'a': 1}}); db.c.delete_one({'_id': 1})"),
    "capped": ("db.create_collection('c', capped=True, size=4096, max=5); "
               "db.c.insert_many({'_id': n} for n in range(5))",
               "db.command('collMod', 'c', cappedMax=100); db.c.insert_many({'_id': n} for n in range(5, 10))"),
    "series-insert": (SERIES + "; db.c.insert_one({'t': second(0), 'a': 0})",
                      "db.c.insert_one({'t': second(1), 'a': 1}); db.c.insert_one({'t': second(2), 'b': 2})"),
    "series-drop": (SERIES, "db.c.drop()"),
    "view": ("db.create_collection('v', viewOn='c'); db.v.drop()", "db.create_collection('v', viewOn='c')"),
    "empty-binary": ("db.c.insert_one({'_id': 0})", "db.c.insert_one({'_id': 1, 'a': bson.Binary(b'', 2)})"),
    "field-name": ("db.c.insert_one({'_id': 0})", "db.c.insert_one({'renameCollection': 1})"),
    "modify-index": ("db.c.create_index('a')",
                     "db.command('collMod', 'c', index={'name': 'a_1', 'prepareUnique': True})"),
    "validator": ("db.create_collection('c', validator={'a': 1})",
                  "db.c.insert_one({'_id': 1}, bypass_document_validation=True)"),
}


class Server:
    """A mongod. Its role is "primary" of a new set, "secondary" that waits to be added to one, or "standalone"."""

    def __init__(self, data: pathlib.Path, role: str = "primary") -> None:
        self.data, self.role = data, role
        with socket.create_server(("127.0.0.1", 0)) as free:
            self.port = free.getsockname()[1]

    def __enter__(self) -> Server:
        is_new = not self.data.exists()
        self.data.mkdir(exist_ok=True)
        self.process = subprocess.Popen(
            ["mongod", f"--dbpath={self.data}", "--bind_ip=127.0.0.1", f"--port={self.port}", "--nounixsocket",
             "--wiredTigerCacheSizeGB=1", *([] if self.role == "standalone" else ["--replSet=set"])],
            stdout=subprocess.DEVNULL)
        try:
            with self.connect() as client:  # A client that meets the set this early can't use sessions.
                if is_new and self.role == "primary":
                    members = [{"_id": 0, "host": f"127.0.0.1:{self.port}"}]
                    client.admin.command("replSetInitiate", {"_id": "set", "members": members})
                while not client.admin.command("hello")["isWritablePrimary"] and self.role == "primary":
                    time.sleep(0.1)
        except BaseException:
            self.process.kill()
            raise
        self.client = self.connect()
        self.db = self.client.shop
        return self

    def __exit__(self, *_: Any) -> None:
        self.client.close()
        self.process.kill()
        self.process.wait()

    def connect(self) -> Any:
        return pymongo.MongoClient("127.0.0.1", self.port, directConnection=True)

    def send(self, commands: str) -> None:
        exec(commands, {"db": self.db, "bson": bson, "second": datetime.datetime.fromtimestamp})

    def dump(self, *options: str) -> None:
        if failure := run("mongodump", f"--port={self.port}", *options):
            raise RuntimeError(failure)

    def restore(self, *options: str) -> str:
        return run("mongorestore", f"--port={self.port}", "--drop", "--oplogReplay", "--bypassDocumentValidation",
                   *options)

    def state(self) -> dict[str, Any]:
        found = {}
        for entry in self.db.list_collections(filter={"name": {"$not": {"$regex": "^system"}}}):
            name = entry["name"]
            found[f"options of {name}"] = entry["options"]
            if entry["type"] != "view":
                found[f"indexes of {name}"] = self.db[name].index_information()
                order = "$natural" if entry["options"].get("capped") else "_id"
                found[f"documents of {name}"] = list(self.db[name].find().sort(order))
        return found


class Attempt:
    """One backup and its restore. Each method for a defect returns what is wrong, or an empty text."""

    def __init__(self, source: Server, target: Server, folder: pathlib.Path, control: bool) -> None:
        self.source, self.target, self.folder, self.control = source, target, folder, control
        self.db, self.dump = source.db, folder / "dump"
        for server, name in itertools.product((source, target), ("shop", "ballast")):
            server.client.drop_database(name)

    def during_dump(self, before: str, during: str) -> str:
        """The dump writes into a pipe that nobody reads for a while, so that it waits before it reads `shop`."""
        self.source.client.ballast.c.insert_many({"p": "p" * 100_000} for _ in range(200))
        self.source.send(f"{before}\n{during}" if self.control else before)
        self.source.client.ballast.c.insert_one({})  # The log of a dump begins with the last write before it.
        words = ["mongodump", f"--port={self.source.port}", "--oplog", "--archive", "--numParallelCollections=1"]
        with subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as tool:
            assert tool.stdout and tool.stderr
            beginning = tool.stdout.read(100_000)
            self.source.send("" if self.control else during)
            self.dump.write_bytes(beginning + tool.stdout.read())
            if tool.wait():
                return "mongodump: " + failure_in(tool.stderr.read().decode())
        return self.target.restore(f"--archive={self.dump}") or self.differences()

    def locked_copy(self) -> str:
        """The control waits for the journal after each write."""
        with Server(self.folder / "data") as server:
            server.db.create_collection("c")
            orders = server.db.get_collection("c", write_concern=pymongo.WriteConcern(w=1, j=self.control))
            for n in range(100):
                orders.insert_one({"_id": n})
            server.client.admin.command("fsync", lock=True)
            locked = orders.count_documents({})
            shutil.copytree(server.data, self.folder / "copy")
        server.data = self.folder / "copy"
        with server:
            copied = server.db.c.count_documents({})
        return "" if copied == locked else f"the locked server has {locked} documents, and its copy has {copied}"

    def standalone_copy(self) -> str:
        """The copy of a primary whose secondary lags starts without --replSet. In the control, nobody lags."""
        with Server(self.folder / "1") as primary, Server(self.folder / "2", "secondary") as secondary:
            config = primary.client.admin.command("replSetGetConfig")["config"]
            config["members"].append({"_id": 1, "host": f"127.0.0.1:{secondary.port}", "priority": 0})
            primary.client.admin.command("replSetReconfig", {**config, "version": config["version"] + 1})
            while primary.client.admin.command("replSetGetStatus")["writeMajorityCount"] < 2:
                time.sleep(0.1)
            primary.db.c.insert_one({})
            if not self.control:
                secondary.process.send_signal(signal.SIGSTOP)
            concern = pymongo.WriteConcern(w="majority" if self.control else 1, j=True)
            primary.db.get_collection("c", write_concern=concern).insert_many({} for _ in range(99))
            primary.client.admin.command("fsync", lock=True)
            locked = primary.db.c.count_documents({})
            shutil.copytree(primary.data, self.folder / "copy")
        with Server(self.folder / "copy", "standalone") as server:
            copied = server.db.c.count_documents({})
        return "" if copied == locked else f"the locked server has {locked} documents, and its copy has {copied}"

    def lost_write(self) -> str:
        """Updates are slow because of an index on a long array. The control has no second writer."""
        self.db.c.create_index("a")
        self.db.c.insert_many({"_id": n} for n in range(100))
        slow = "db.c.find_one_and_update({'_id': NUMBER}, {'$set': {'a': list(range(50000))}})"
        return self.race(slow, alone=self.control) or self.lost_ids()

    def create(self) -> str:
        """The control writes to a collection that exists."""
        self.db.create_collection("c")
        return self.race("db.c.insert_one({})" if self.control else "db.cNUMBER.insert_one({})")

    def write_drop(self) -> str:
        """The control drops nothing."""
        for n in range(30):
            self.source.client.ballast.create_collection(f"c{n}")  # The dump takes a while to list these.
        write = "for _ in range(5): db.cNUMBER.insert_one({})"
        return self.race(write if self.control else write + "\ndb.cNUMBER.drop()", alone=True)

    def index(self) -> str:
        """The build of a unique index meets a duplicate. The control lets it fail before the dump."""
        self.db.c.insert_many({"_id": n, "a": max(n, 1)} for n in range(100_000))
        with ThreadPoolExecutor() as pool:
            build = pool.submit(self.db.c.create_index, "a", unique=True)
            while not build.done() and (self.control or "a_1" not in self.db.c.index_information()):
                time.sleep(0.005)
            self.source.dump("--oplog", f"--out={self.dump}")
        assert isinstance(build.exception(), OperationFailure)
        return self.target.restore(str(self.dump))

    def last_write(self) -> str:
        """A limit on the size of files stands in for a disk that lacks 1,000 bytes. The control does not compress."""
        self.db.c.insert_many({"n": n} for n in range(3000))
        options = [f"--archive={self.dump}", *([] if self.control else ["--gzip"])]
        self.source.dump(*options)
        limit = ["env", "--ignore-signal=XFSZ", "prlimit", f"--fsize={self.dump.stat().st_size - 1000}"]
        has_failed = run(*limit, "mongodump", f"--port={self.source.port}", *options)
        return "" if has_failed else run("mongorestore", f"--port={self.target.port}", *options)

    def old_index(self) -> str:
        """The control's collection has no collation."""
        self.db.create_collection("c", collation={"locale": "simple" if self.control else "en"})
        self.db.c.create_index("a", v=1)
        self.db.c.insert_one({})
        self.source.dump("--oplog", f"--out={self.dump}")
        return self.target.restore("--keepIndexVersion", str(self.dump))

    def rename(self) -> str:
        """The control renames before the dump."""
        before, rename = "db.c.insert_one({'a': 1}); db.c.create_index('a', unique=True)", "db.c.rename('d')"
        self.source.send(f"{before}; {rename}; db.x.insert_one({{}})" if self.control else before)
        self.dump_and_log("" if self.control else rename)
        return self.target.restore(str(self.dump)) or self.differences()

    def drop(self) -> str:
        """The restore ends before an accident, and goes into the same server. The control takes another server."""
        self.db.x.insert_one({})
        self.dump_and_log("db.c.insert_one({}); db.c.drop()")
        accident = next(entry["ts"] for entry in self.log() if "drop" in entry["o"])
        server = self.target if self.control else self.source
        return server.restore(f"--oplogLimit={accident.time}:{accident.inc}", str(self.dump))

    def race(self, command: str, alone: bool = False) -> str:
        """Dumps while one client repeats the command and another one writes elsewhere, and restores the dump."""
        self.db.other.insert_one({})
        with repeated(self.source, command), repeated(self.source, "" if alone else "db.other.insert_one({})"):
            time.sleep(0.03)
            self.source.dump("--oplog", f"--out={self.dump}")
        return self.target.restore(str(self.dump))

    def dump_and_log(self, later: str) -> None:
        """Makes a dump, sends the later commands, and continues the dump's log up to the present."""
        self.source.dump("--oplog", f"--out={self.dump}")
        self.source.send(later)
        entries = self.source.client.local["oplog.rs"].find_raw_batches({"ts": {"$gt": self.log()[-1]["ts"]}})
        with open(self.dump / "oplog.bson", "ab") as file:
            file.writelines(entries)

    def log(self) -> list[Any]:
        return bson.decode_all((self.dump / "oplog.bson").read_bytes())

    def lost_ids(self) -> str:
        """Compares the restore with the source at the time of the last entry of the dump's log."""
        concern = {"level": "snapshot", "atClusterTime": self.log()[-1]["ts"]}
        expected = self.db.command("distinct", "c", key="_id", query={"a": 0}, readConcern=concern)["values"]
        found = self.target.db.c.distinct("_id", {"a": 0})
        return "" if found == expected else f"the source had the writes {expected}, and the restore has {found}"

    def differences(self) -> str:
        source, target = self.source.state(), self.target.state()
        return "; ".join(f"{name}: the source has {source.get(name)}, and the restore has {target.get(name)}"
                         for name in sorted({*source, *target}) if source.get(name) != target.get(name))


@contextlib.contextmanager
def repeated(server: Server, command: str) -> Iterator[None]:
    """Sends a command again and again, with 0, 1, 2 and so on in the place of NUMBER."""
    is_over = threading.Event()

    def repeat() -> None:
        numbers = itertools.count()
        while not is_over.wait(0.002):
            server.send(command.replace("NUMBER", str(next(numbers))))
    with ThreadPoolExecutor() as pool:
        client = pool.submit(repeat)
        try:
            yield
        finally:
            is_over.set()
        client.result()


def run(*words: str) -> str:
    """Returns why the program failed, or an empty text."""
    done = subprocess.run(words, stderr=subprocess.PIPE, text=True, check=False)
    return f"{words[0]}: {failure_in(done.stderr)}" if done.returncode else ""


def failure_in(output: str) -> str:
    return "; ".join(line.partition("\t")[2] for line in output.splitlines() if "\tFailed" in line) or output


DEFECTS: dict[str, Callable[[Attempt], str]] = {
    "lost-write": Attempt.lost_write, "locked-copy": Attempt.locked_copy, "standalone-copy": Attempt.standalone_copy,
    "create": Attempt.create, "write-drop": Attempt.write_drop, "index": Attempt.index, "rename": Attempt.rename,
    "drop": Attempt.drop, "old-index": Attempt.old_index, "last-write": Attempt.last_write,
    **{name: functools.partial(Attempt.during_dump, before=before, during=during)
       for name, (before, during) in DURING_DUMP.items()},
}
# The other defects are no races, and need one round.
ROUNDS = {"locked-copy": 3, "lost-write": 10, "create": 20, "write-drop": 20, "index": 3}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("defects", nargs="+", choices=DEFECTS)
    parser.add_argument("--control", action="store_true", help="leave out what causes the defect")
    parser.add_argument("--rounds", type=int, help="how many backups to make for each defect")
    flags = parser.parse_args()
    shows = False
    with (tempfile.TemporaryDirectory() as top, Server(pathlib.Path(top, "source")) as source,
          Server(pathlib.Path(top, "target")) as target):
        print("mongod", source.client.server_info()["version"])
        for name in flags.defects:
            results = []
            for _ in range(flags.rounds or ROUNDS.get(name, 1)):
                with tempfile.TemporaryDirectory(dir=top) as folder:
                    results.append(DEFECTS[name](Attempt(source, target, pathlib.Path(folder), flags.control)))
            wrong = [result[:700] for result in results if result]
            print(f"{name}: {len(wrong)} of {len(results)} backups are wrong", *wrong[:1], sep="\n  ", flush=True)
            if wrong:
                print("DEFECT:", name, flush=True)
                shows = True
    return int(shows)


if __name__ == "__main__":
    try:
        sys.exit(main())
    except Exception:  # pylint: disable=broad-except
        traceback.print_exc()
        sys.exit(2)
