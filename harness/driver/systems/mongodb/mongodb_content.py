"""The content of spaces at a cluster time: collections, indexes, views and every byte of every document.

Space 3 is the database s3. Definitions come from $listCatalog, which, unlike listCollections, can read the past. They
are compared as mongodb_reader.py says. The buckets of time series are left out, since a restore need not keep them.
"""
from __future__ import annotations

import functools
import re
import zlib
from collections.abc import Iterator
from typing import Any

import bson
from bson import Timestamp
from holdfast_sdk import messages as pb
from holdfast_sdk.content import as_rows
from mongodb_reader import DECODED, canonical
from mongodb_set import Document, ReplicaSet
from pymongo.errors import OperationFailure

VIEWS = "system.views"
CHARACTERS_SHOWN = 120
INVALID_BSON = (22, 378)


def database_of(space: int) -> str:
    return f"s{space}"


class Content:
    """What member `n` (0: the primary) holds in a space (0: in all spaces) at the time `at`."""

    def __init__(self, members: ReplicaSet, *, n: int, space: int, at: Timestamp, deadline: float) -> None:
        self._members, self._n, self._at, self._deadline = members, n, at, deadline
        wanted = {"db": database_of(space) if space else re.compile(r"^s\d+$"), "md": {"$exists": True},
                  "md.options.temp": {"$ne": True}}
        entries = self._read("admin", {"aggregate": 1, "pipeline": [{"$listCatalog": {}}, {"$match": wanted}]})
        self._collections = [bson.decode(entry.raw, DECODED) for entry in entries]

    def is_building_index(self) -> bool:
        return any(not index["ready"] for entry in self._collections for index in entry["md"]["indexes"])

    def may_be_trimming(self) -> bool:
        """Can the time lie inside a write to a full capped collection, between its insert and its deletes?

        Those have times of their own. A read of such a time shows too many documents, and a restore removes them.
        """
        capped = [entry["ns"] for entry in self._collections if entry["md"]["options"].get("capped")]
        if not capped:
            return False
        self._members.wait_for(self._n, self._members.now(self._deadline), self._deadline)
        log = self._members.member(self._n).local["oplog.rs"]
        following = (log.find_one({"ts": {"$gt": self._at}, "ns": name}, {"op": 1}) for name in capped)
        return any(entry and entry["op"] == "d" for entry in following)

    def rows(self) -> list[pb.Row]:
        things = dict(self._views())
        for entry in self._collections:
            # The buckets of a time series are made before its view and dropped after it. Alone they are no collection.
            view = entry["ns"].replace(".system.buckets.", ".")
            if entry["name"] != VIEWS and (view == entry["ns"] or f"view: {view}" in things):
                things.update(self._things(entry))
        return as_rows(things.items())

    def contradictions(self) -> list[str]:
        """Returns what `validate` finds wrong with the member's collections and indexes as they are now."""
        found = []
        for entry in self._collections:
            result = self._members.member(self._n)[entry["db"]].command({"validate": entry["name"]})
            if not result["valid"]:
                found.append("\n".join([f'validate finds errors in "{entry["ns"]}"', *result["errors"]]))
        return found

    def _read(self, database: str, query: Document) -> list[Any]:
        return self._members.read(self._n, database, query, self._deadline, self._at)[0]

    def _views(self) -> Iterator[tuple[str, str]]:
        for database in (entry["db"] for entry in self._collections if entry["name"] == VIEWS):
            for view in self._read(database, {"find": VIEWS}):
                yield f"view: {view['_id']}", canonical("collection", bson.decode(view.raw, DECODED))

    def _things(self, entry: Document) -> Iterator[tuple[str, str]]:
        name, options = entry["ns"], entry["md"]["options"]
        yield f"collection: {name}", canonical("collection", options)
        for index in entry["md"]["indexes"]:
            if index["ready"]:
                yield f"index: {name} {index['spec']['name']}", canonical("index", index["spec"])
        if "timeseries" in options:
            yield from self._measurements(entry)
            return
        documents = [shown(document.raw) for document in self._read(entry["db"], {"find": entry["name"]})]
        kind = "capped document" if options.get("capped") else "document"
        yield from ((f"{kind}: {name} {key}", text) for key, text in documents)
        yield f"number of documents: {name}", str(len(documents))
        if options.get("capped") and entry["name"].startswith("log"):  # A converted collection has no defined order.
            yield f"order of a capped collection: {name}", " ".join(key for key, _ in documents)

    def _measurements(self, entry: Document) -> Iterator[tuple[str, str]]:
        """Reads the buckets, since the view of a time series may be gone by now."""
        unpack = {"$_unpackBucket": {"timeField": "t", "metaField": "m"}}
        try:
            found = self._read(entry["db"], {"aggregate": entry["name"], "pipeline": [unpack]})
        except OperationFailure as error:
            if error.code not in INVALID_BSON:
                raise
            yield f"unreadable time series: {entry['ns']}", str(error.code)
            return
        for measurement in (bson.decode(document.raw, DECODED) for document in found):
            yield f"measurement: {entry['ns']} {measurement.get('_id')}", ascii(sorted(measurement.items()))
        yield f"number of measurements: {entry['ns']}", str(len(found))


@functools.lru_cache(maxsize=4096)
def shown(raw: bytes) -> tuple[str, str]:
    """Returns the id of a document, and a text that differs if any byte does."""
    document = bson.decode(raw, DECODED)
    return ascii(document["_id"]), f"{ascii(document)[:CHARACTERS_SHOWN]} ({len(raw)} bytes, CRC {zlib.crc32(raw):08x})"
