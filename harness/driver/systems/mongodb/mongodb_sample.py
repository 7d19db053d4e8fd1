"""The sample database on which a user's backup commands are tested: what it holds, and how it changes.

The one database is `holdfast`. Transactions only insert and update: the replay of an update and a delete of one document fails
by chance (update-delete in docs/defects/mongodb.md), so that one trial of the user's commands could not tell it from their mistakes.
"""
from __future__ import annotations

import random
from typing import Any

import bson
from bson import Binary, Code, DatetimeMS, Decimal128, Int64, MaxKey, ObjectId, Regex, Timestamp
from holdfast_sdk import Refused, Uncertain
from holdfast_sdk import messages as pb
from holdfast_sdk.groups import Groups
from holdfast_sdk.sample import covered
from holdfast_sdk.stage import STAGE
from mongodb_reader import ACCOUNTS, DECODED, Documents, Reader, collections_of, line_of
from mongodb_set import NAME, RAW, Document, reason
from pymongo import ReturnDocument
from pymongo.errors import OperationFailure, PyMongoError

Kind = pb.Description.ObjectKind
Object = pb.Objects.Object
KINDS = [
    Kind("database", "other databases", "server"), Kind("collection", "collections", "rows"),
    Kind("document", "documents", "rows"), Kind("view", "views", "database"), Kind("index", "indexes", "database"),
    Kind("definition", "validators, collations, caps", "database"), Kind("user", "users and roles", "server"),
    Kind("role", "users and roles", "server"), Kind("order", "documents", "rows"),
]
OTHER_DATABASE = "Reports"
VALUES = [None, "", "Grüße, 日本語, 🐘", "two\r\nlines\0", Int64(2**63 - 1), Int64(1), 1, 1.0, -0.0, float("nan"),
          0.1 + 0.2, Decimal128("12345678901234567890.10"), Binary(bytes(range(256))), DatetimeMS(-2**50),
          DatetimeMS(2**50), ObjectId("0" * 24), Regex("a.*", "im"), Code("x"), Timestamp(1, 2), MaxKey(), [], {},
          {"b": 1, "a": [{"c": None}]}, "A value of three megabytes. " * 110_000,
          Binary(random.Random(0).randbytes(64_000)), Binary(b""), Binary(b"", 2), float("inf")]
# Transactions change one document of each of these.
UPDATED = {"sample_customers": 20, "kv": 8, "lists0": 4, "lists1": 4}


def document_of(collection: Any, raw: bytes) -> Object:
    return Documents(collection.full_name).member(line_of(raw))


class Sample:
    """It outlives the servers, since a new one is given what the original had."""

    def __init__(self, covers: str, folder: str) -> None:
        self._covers = covers
        self.groups = Groups(folder)
        self._reader = Reader(self.groups, [f"{NAME}.{name}" for name in (*UPDATED, "sample_orders")])
        self._definitions: list[Document] | None = None  # commands that make the original's empty collections
        self._accounts: dict[str, list[Any]] = {}  # the original's users and roles, by their kinds

    def populate(self, client: Any) -> None:
        db = client[NAME]
        for name, count in UPDATED.items():
            db[name].insert_many({"_id": str(i), "name": f"{name} {i}", "v": "0"} for i in range(count))
        db.sample_orders.insert_many({"_id": -i, "customer": str(i % 20), "amount": i * 1.25} for i in range(1, 121))
        db.sample_values.insert_many({"_id": i, "value": value} for i, value in enumerate(VALUES))
        db["Audit Log"].insert_one({"_id": 1, "what": "a name with a blank"})
        db.create_collection("sample_invoices", validator={"net": {"$gte": 0}}, collation={"locale": "de", "strength": 1})
        db.sample_invoices.insert_many({"_id": i, "net": i, "due": DatetimeMS(2**42)} for i in range(30))
        db.create_collection("sample_recent", capped=True, size=65536, max=100).insert_one({"_id": 1})
        db.create_collection("sample_empty")
        if self._covers != "rows":  # A time series can only be restored together with its definition.
            db.create_collection("sample_readings", timeseries={"timeField": "t", "metaField": "sensor"}).insert_many(
                {"_id": i, "t": DatetimeMS(2**40 + i * 1000), "sensor": i % 2, "value": i / 3} for i in range(10))
        db.create_collection("sample_large_orders", viewOn="sample_orders", pipeline=[{"$match": {"amount": {"$gt": 100}}}])
        db.sample_customers.create_index("name", unique=True)
        db.sample_orders.create_index([("customer", 1), ("amount", -1)], partialFilterExpression={"amount": {"$gt": 0}})
        db.sample_invoices.create_index("due", expireAfterSeconds=3600)
        for database, collection in STAGE.other_tables().items():
            client[database][collection].insert_one({"_id": 1, "item": "ö"})
        for (database, user), password in {(one.database, one.user): one.password for one in STAGE.logins if one.password}.items():
            client[database].command("createUser", user, pwd=password, roles=[{"role": "root", "db": "admin"}])
        if self._covers == "server":
            client[OTHER_DATABASE].totals.insert_one({"_id": 1, "total": 7})
            db.command("createRole", "clerk", roles=[],
                       privileges=[{"resource": {"db": NAME, "collection": "sample_orders"}, "actions": ["find"]}])
            db.command("createUser", "shop_app", pwd="sample", roles=["clerk"])

    def commit(self, client: Any, number: int) -> pb.Objects:
        db, is_final = client.get_database(NAME, codec_options=RAW), False
        order = bson.encode({"_id": number, "customer": str(number % 20), "amount": number})
        try:
            with client.start_session() as session, session.start_transaction():
                db.sample_orders.insert_one(bson.decode(order), session=session)
                objects = [document_of(db.sample_orders, order)]
                for name, count in UPDATED.items():
                    changed = db[name].find_one_and_update({"_id": str(number % count)}, {"$set": {"v": str(number)}},
                                                           return_document=ReturnDocument.AFTER, session=session)
                    objects += [document_of(db[name], changed.raw)] if changed else []
                is_final = True
        except PyMongoError as error:
            raise (Uncertain if is_final else Refused)(reason(error)) from error
        return pb.Objects(objects)

    def change(self, client: Any, seed: int) -> str:
        choices = random.Random(seed)
        added, number = f"sample_added_{choices.randrange(3)}", choices.randrange(1000)
        some = {"_id": {"$mod": [7, number % 7]}}
        commands: list[Document] = [
            {"insert": "sample_invoices", "documents": [{"_id": 100 + number, "net": number}]},
            {"update": "sample_invoices", "updates": [{"q": some, "u": {"$set": {"net": number}}, "multi": True}]},
            {"delete": "sample_invoices", "deletes": [{"q": some, "limit": 1}]}]
        if self._covers != "rows":
            commands += [{"insert": added, "documents": [{"_id": number}]}, {"drop": added},
                         {"createIndexes": added, "indexes": [{"key": {"a": 1}, "name": "by_a"}]},
                         {"collMod": "sample_invoices", "validationLevel": choices.choice(["strict", "moderate"])}]
        command = choices.choice(commands)
        try:
            client[NAME].command({**command, "writeConcern": {"w": "majority"}})
        except OperationFailure as error:
            raise Refused(reason(error)) from error
        return f"db.runCommand({command})"

    def survey(self, client: Any) -> pb.Objects:
        try:
            if self._definitions is None:
                self._definitions = _definitions(client.get_database(NAME, codec_options=DECODED)) if self._covers == "rows" else []
                self._accounts = {kind: list(client.admin.get_collection(name, codec_options=RAW).find())
                                  for kind, name in ACCOUNTS.items() if self._covers != "server"}
            found = self._reader.read(client, None if self._covers == "server" else NAME)
        except OperationFailure as error:
            raise Refused(reason(error)) from error
        return pb.Objects(covered(found.objects, KINDS, self._covers).objects, found.notes)

    def provide(self, client: Any) -> None:
        for command in self._definitions or []:
            client[NAME].command(command)
        copy_accounts(client.admin, self._accounts)


def copy_accounts(admin: Any, accounts: dict[str, list[Any]]) -> None:
    """Adds users and roles as mongorestore does, since createUser can't take the hash of a password."""
    if not any(accounts.values()):
        return
    names = {kind: f"provided_{kind}s" if accounts[kind] else "" for kind in ACCOUNTS}
    for kind in filter(names.get, names):
        admin[names[kind]].insert_many(accounts[kind])
    admin.command({"_mergeAuthzCollections": 1, "tempUsersCollection": names["user"] and f"admin.{names['user']}",
                   "tempRolesCollection": names["role"] and f"admin.{names['role']}", "db": "", "drop": False})
    for name in filter(None, names.values()):
        admin.drop_collection(name)


def _definitions(db: Any) -> list[Document]:
    """Leaves out time series, since mongorestore refuses to fill one that exists."""
    commands = []
    for entry in (one for one in collections_of(db) if one["type"] != "timeseries"):
        commands.append({"create": entry["name"], **entry["options"]})
        indexes = db[entry["name"]].list_indexes() if entry["type"] != "view" else []
        if others := [index for index in indexes if index["name"] != "_id_" and not index.get("clustered")]:
            commands.append({"createIndexes": entry["name"], "indexes": others})
    return commands
