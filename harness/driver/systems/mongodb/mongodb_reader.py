"""Reads all that a server holds, as the objects that a restore must bring back; see `survey` in driver.proto.

Every collection of every database is read, and every field of every definition, unless it stands in EXCLUDED. So what a new version
adds is compared without a change. Documents are compared as their bytes, which keeps the types of BSON and the order of fields.
"""
from __future__ import annotations

import binascii
import fnmatch
import functools
import re
from collections.abc import Collection, Iterator, Mapping
from hashlib import sha256
from typing import Any, BinaryIO

import bson
from bson import CodecOptions, DatetimeConversion, json_util
from holdfast_sdk.groups import Groups, Layout, listed, readable
from holdfast_sdk.messages import Objects
from holdfast_sdk.stage import STAGE
from mongodb_set import Document

Object = Objects.Object
DECODED: CodecOptions[Any] = CodecOptions(datetime_conversion=DatetimeConversion.DATETIME_MS, unicode_decode_error_handler="replace")
ACCOUNTS = {"user": "system.users", "role": "system.roles"}  # the collections of the database admin, by the kinds of their documents
# Each reason stands before patterns for collections as DATABASE.COLLECTION, or for fields as KIND:FIELD.
EXCLUDED = {
    "It belongs to this member and its replica set, which a restored server begins anew.": "local.* admin.system.keys admin.system.version",
    "It holds sessions, work in progress and settings of the running server, which no dump has.": "config.*",
    "It holds statistics.": "*.system.profile",
    "It stores views and time series, which are read by their own names.": "*.system.views *.system.buckets.*",
    "A restore gives the object a new id.": "collection:uuid user:userId",
    "It is compared with the other indexes.": "collection:idIndex",
    "It says how the index was built. mongorestore makes indexes of the newest version.": "index:v index:background",
}
# The server takes any number for these flags of an index, and mongorestore writes true or false.
FLAGS = ("sparse", "unique", "hidden")
# The type of a number matters only in these fields of a definition. In others, the tools and the server change it.
EXPRESSIONS = ("validator", "pipeline", "partialFilterExpression")
BATCH_DOCUMENTS = 20_000


def is_excluded(name: str) -> bool:
    return any(fnmatch.fnmatchcase(name, pattern) for patterns in EXCLUDED.values() for pattern in patterns.split())


def line_of(raw: bytes) -> bytes:
    return binascii.b2a_base64(raw, newline=False)


class Documents(Layout):
    """The documents of a collection, each as its bytes in base 64."""

    def __init__(self, full_name: str) -> None:
        super().__init__("document", f"collection {full_name}")

    def key(self, line: bytes) -> bytes:
        return _json(bson.decode(binascii.a2b_base64(line), DECODED).get("_id")).encode()

    def member(self, line: bytes) -> Object:
        """The last line of its value differs also if only the order of the fields does."""
        raw = binascii.a2b_base64(line)
        document = bson.decode(raw, DECODED)
        name = f"_id={readable(ascii(document.pop('_id', None)).encode())}"
        fields = [f"{readable(field.encode())}={readable(_json(value).encode())}" for field, value in document.items()]
        return Object(self.kind, name, self.parent, "\n".join([*fields, f"({len(raw)} bytes, hash {sha256(raw).hexdigest()[:12]})"]))


class Reader:
    def __init__(self, groups: Groups, changing: Collection[str]) -> None:
        """The documents of the `changing` collections, named as DATABASE.COLLECTION, are listed one by one."""
        self._groups, self._changing = groups, changing

    def read(self, client: Any, database: str | None) -> Objects:
        """Reads one database, or the whole server for None."""
        found = Objects()
        for name in client.list_database_names():
            db = client.get_database(name, codec_options=DECODED)
            entries = collections_of(db)
            if entries and database not in (None, name) and name not in STAGE.databases:
                found.notes.append(f"The database {name} is not compared. It belongs to --covers=server.")
            elif entries:
                found.objects.append(Object("database", name))
                for entry in entries:
                    found.objects += self._collection(db[entry["name"]], entry)
        for kind, collection in ACCOUNTS.items() if database is None else ():
            found.objects += [_account(kind, one) for one in client.admin.get_collection(collection, codec_options=DECODED).find()]
        return found

    def _collection(self, collection: Any, entry: Document) -> list[Object]:
        name, options = collection.full_name, entry["options"]
        fields = {**options, **entry["info"], **{field: entry[field] for field in entry if field not in ("name", "options", "info")}}
        if entry["type"] == "view":
            return [_defined(Object("view", name), "collection", fields)]
        layout = Documents(name)
        objects = [Object("collection", name), _defined(Object("definition", "", layout.parent), "collection", fields)]
        objects += [_defined(Object("index", index["name"], layout.parent), "index", index) for index in collection.list_indexes()]
        documents = _measurements(collection) if "timeseries" in options else _documents(collection)
        if name in self._changing:
            return objects + listed(layout, map(line_of, documents))
        order = sha256()
        objects += self._groups.read(layout, functools.partial(_write, documents, order if options.get("capped") else None))
        if options.get("capped"):
            objects.append(Object("order", "", layout.parent, f"that with the fingerprint {order.hexdigest()[:12]}"))
        return objects


def collections_of(db: Any) -> list[Document]:
    """Returns the entries of listCollections, without the excluded ones and those that hold accounts."""
    return [entry for entry in db.list_collections()
            if not is_excluded(f"{db.name}.{entry['name']}") and not (db.name == "admin" and entry["name"] in ACCOUNTS.values())]


def _documents(collection: Any) -> Iterator[bytes]:
    for batch in collection.find_raw_batches(batch_size=BATCH_DOCUMENTS):
        begin = 0
        while begin < len(batch):
            end = begin + int.from_bytes(batch[begin:begin + 4], "little")
            yield batch[begin:end]
            begin = end


def _measurements(collection: Any) -> Iterator[bytes]:
    """A time series does not keep the order of fields."""
    for raw in _documents(collection):
        yield bson.encode(dict(sorted(bson.decode(raw, DECODED).items())), codec_options=DECODED)


def _write(documents: Iterator[bytes], order: Any, file: BinaryIO) -> None:
    for raw in documents:
        file.write(binascii.b2a_base64(raw))
        if order:
            order.update(raw)


def _json(value: object) -> str:
    """Returns Extended JSON that names every type but the plain integer of 32 bits."""
    text: str = json_util.dumps(value, json_options=json_util.CANONICAL_JSON_OPTIONS, ensure_ascii=False)
    return re.sub(r'(?<!\\)\{"\$numberInt": "(-?\d+)"\}', r"\1", text)


def _by_value(value: object) -> object:
    if isinstance(value, Mapping):
        return {field: _by_value(one) for field, one in value.items()}
    return float(value) if isinstance(value, int) and not isinstance(value, bool) and abs(value) < 2**53 else value


def _compared(what: str, fields: Document) -> list[tuple[str, object]]:
    if what == "index":
        flags = {flag: bool(fields[flag]) for flag in FLAGS if flag in fields}
        fields = {field: value for field, value in {**fields, **flags}.items() if field != "name" and flags.get(field, True)}
    # The catalog keeps the index of a time series in this field as the user has given it.
    return sorted((field, dict(_compared(what, value)) if field == "originalSpec" else value)
                  for field, value in fields.items() if not is_excluded(f"{what}:{field}"))


def canonical(what: str, fields: Document) -> str:
    """Returns the same text for all spellings of the definition of a "collection", "index", "user" or "role"."""
    return _json({field: value if field in EXPRESSIONS else _by_value(value) for field, value in _compared(what, fields)})


def _defined(one: Object, what: str, fields: Document) -> Object:
    """Gives the object a line for each field."""
    one.value = "\n".join(f"{field}={_json(value)}" for field, value in _compared(what, fields))
    one.fingerprint = sha256(canonical(what, fields).encode()).hexdigest()[:32]
    return one


def _account(kind: str, stored: Document) -> Object:
    """Roles, privileges and their actions are sets. No report shows the hash of a password."""
    fields = dict(stored)
    if "credentials" in fields:
        credentials = sorted((mechanism, sorted(one.items()) if isinstance(one, Mapping) else one)
                             for mechanism, one in fields["credentials"].items())
        fields["credentials"] = f"those with the fingerprint {sha256(_json(credentials).encode()).hexdigest()[:12]}"
    if "privileges" in fields:
        fields["privileges"] = sorted(({**one, "actions": sorted(one["actions"])} for one in fields["privileges"]), key=_json)
    fields["roles"] = sorted(fields.get("roles", []), key=_json)
    return _defined(Object(kind, fields.pop("_id")), kind, fields)
