#!/usr/bin/env python3
"""Property: the reader for MongoDB notices each option that is left out, and takes a right restore for the original.

Usage: mongodb_reader_test.py. It needs pymongo, and mongod and its tools in PATH, as build/systems/mongodb/bin has them. The server
is the test's own, and listens only on a socket in a temporary folder.
"""
from __future__ import annotations

import fnmatch
import shutil
import subprocess
import sys
import unittest
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from urllib.parse import quote

import pymongo
from bson import Code, DatetimeMS, Decimal128, Int64
from pymongo.errors import OperationFailure

ROOT = Path(__file__).resolve().parents[4]
sys.path += [str(ROOT / "scenarios/backups"), str(ROOT / "harness/driver/sdk")]
from holdfast_sdk.groups import Groups  # noqa: E402
from holdfast_sdk.messages import Objects  # noqa: E402
from mongodb_reader import ACCOUNTS, EXCLUDED, Reader  # noqa: E402
from mongodb_sample import copy_accounts  # noqa: E402
from mongodb_set import Document  # noqa: E402
from omissions import differences, quick_folder  # noqa: E402
from verdicts import status_of  # noqa: E402

GERMAN = {"locale": "de", "strength": 1}
RESTRICTIONS = [{"clientSource": ["192.0.2.0/24"]}]
# No field has its default, so leaving one out makes a difference.
COMMANDS: list[Document] = [
    {"create": "checked", "validator": {"a": {"$gte": Int64(0)}}, "validationLevel": "moderate", "validationAction": "warn",
     "collation": GERMAN, "storageEngine": {"wiredTiger": {"configString": "block_compressor=zlib"}},
     "indexOptionDefaults": {"storageEngine": {"wiredTiger": {"configString": "prefix_compression=false"}}}},
    {"create": "capped", "capped": True, "size": 8192.0, "max": 9},
    {"create": "clustered", "clusteredIndex": {"key": {"_id": 1}, "unique": True}, "expireAfterSeconds": 99},
    {"create": "series", "timeseries": {"timeField": "t", "metaField": "m", "granularity": "hours"}, "expireAfterSeconds": 2**30},
    {"create": "view", "viewOn": "checked", "pipeline": [{"$project": {"a": {"$add": ["$a", 1.0]}}}], "collation": GERMAN},
    *({"createIndexes": "indexed", "indexes": [index]} for index in (
        {"key": {"a": 1.0, "b": Int64(-1)}, "name": "plain", "unique": 1, "hidden": True, "collation": GERMAN,
         "partialFilterExpression": {"a": {"$gt": 0}}},
        {"key": {"c": 1}, "name": "expiring", "expireAfterSeconds": 60.0, "sparse": 1},
        {"key": {"d": "text"}, "name": "words", "weights": {"d": 5}, "default_language": "german", "language_override": "tongue"},
        {"key": {"e": "2d"}, "name": "plane", "bits": 20, "min": -9, "max": 9},
        {"key": {"f": "2dsphere"}, "name": "sphere", "2dsphereIndexVersion": 2},
        {"key": {"$**": 1}, "name": "wild", "wildcardProjection": {"g": 1}})),
    {"insert": "capped", "documents": [{"_id": 2, "a": Decimal128("1.10")}, {"_id": 1, "a": Int64(1)}]},
    {"insert": "series", "documents": [{"_id": i, "v": i, "t": DatetimeMS(2**41 + i), "m": {"b": 1, "a": 2}} for i in range(3)]},
    {"insert": "system.js", "documents": [{"_id": "f", "value": Code("function () { return 1; }")}]},
    {"createRole": "clerk", "roles": ["read"], "authenticationRestrictions": RESTRICTIONS,
     "privileges": [{"resource": {"db": "d", "collection": ""}, "actions": ["insert", "find"]}]},
    {"createUser": "app", "pwd": "sample", "roles": ["dbAdmin", "read"], "customData": {"team": "é"},
     "authenticationRestrictions": RESTRICTIONS},
]


def shortened(command: Document) -> Iterator[Document]:
    """Yields the command without each field but the first, and without each option of its index."""
    for field in list(command)[1:]:
        yield {name: value for name, value in command.items() if name != field}
    for index in command.get("indexes", []):
        yield from ({**command, "indexes": [shorter]} for shorter in shortened(index))


@unittest.skipUnless(shutil.which("mongod"), "MongoDB is not installed")
class ReaderTest(unittest.TestCase):
    folder: str
    uri: str
    client: Any
    groups: Groups

    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = cls.enterClassContext(quick_folder())
        socket = f"{cls.folder}/server.sock"
        server = cls.enterClassContext(subprocess.Popen(
            ["mongod", f"--dbpath={cls.folder}", f"--bind_ip={socket}", f"--unixSocketPrefix={cls.folder}",
             "--wiredTigerEngineConfigString=log=(file_max=4MB,prealloc=false)"], stdout=subprocess.DEVNULL))
        cls.addClassCleanup(server.kill)
        cls.uri = "mongodb://" + quote(socket, safe="")
        cls.client = cls.enterClassContext(pymongo.MongoClient(cls.uri, serverSelectionTimeoutMS=600_000))
        cls.groups = Groups(cls.folder)

    def make(self, *commands: Document) -> list[Objects.Object]:
        """Returns what a new server holds after the commands."""
        self.client.drop_database("d")
        for command in ({"dropAllUsersFromDatabase": 1}, {"dropAllRolesFromDatabase": 1}, *commands):
            self.client.d.command(command)
        return self.read()

    def read(self) -> list[Objects.Object]:
        objects: list[Objects.Object] = Reader(self.groups, []).read(self.client, None).objects
        return objects

    def test_a_right_restore_is_equal(self) -> None:
        original = self.make(*COMMANDS)
        options = [f"--uri={self.uri}", f"--archive={self.folder}/dump", "--quiet"]
        subprocess.run(["mongodump", *options], check=True)
        self.make()
        subprocess.run(["mongorestore", *options], check=True)
        self.assertEqual(differences(original, self.read(), self.groups), [])

    def test_each_omission_is_noticed(self) -> None:
        for command in COMMANDS:
            original = self.make(command)
            for shorter in [{"ping": 1}, *shortened(command)]:
                try:
                    seen = self.make(shorter)
                except OperationFailure:
                    continue  # The field is not optional.
                with self.subTest(command=shorter):
                    self.assertTrue(differences(unsalted(original), unsalted(seen), self.groups))

    def test_types_and_orders_are_noticed(self) -> None:
        capped = {"create": "c", "capped": True, "size": 8192}
        first, second = {"_id": 1, "a": 1, "b": 1}, {"_id": 2}
        original = self.make(capped, {"insert": "c", "documents": [first, second]})
        for documents in ([second, first], [{**first, "a": Int64(1)}, second], [{"_id": 1, "b": 1, "a": 1}, second]):
            self.assertTrue(differences(original, self.make(capped, {"insert": "c", "documents": documents}), self.groups), documents)

    def test_provided_accounts_are_those_of_the_original(self) -> None:
        original = self.make(*COMMANDS[-2:])
        accounts = {kind: list(self.client.admin[name].find()) for kind, name in ACCOUNTS.items()}
        self.make()
        copy_accounts(self.client.admin, accounts)
        self.assertEqual(self.read(), original)

    def test_every_collection_is_read_or_excluded(self) -> None:
        read = {one.name for one in self.make(*COMMANDS)} | {f"admin.{name}" for name in ACCOUNTS.values()}
        patterns = " ".join(EXCLUDED.values()).split()
        for database in self.client.list_database_names():
            for name in (f"{database}.{name}" for name in self.client[database].list_collection_names()):
                self.assertNotEqual(name in read, any(fnmatch.fnmatchcase(name, pattern) for pattern in patterns), name)


def unsalted(objects: list[Objects.Object]) -> list[Objects.Object]:
    """Leaves out the hashes of passwords, which differ for each new user."""
    return [Objects.Object("user", one.name, "", "\n".join(line for line in one.value.split("\n") if not line.startswith("credentials=")))
            if one.kind == "user" else one for one in objects]


if __name__ == "__main__":
    sys.exit(status_of(unittest.main(verbosity=2, exit=False).result))
