"""Reads everything that the servers hold, for the comparison of an original with what a user's commands have restored.

The keys that Holdfast writes are listed. All others are one group, and all times to live another. A line of either has the
kind, name and parent of an object, the moment at which it expires, and its value.
"""
from __future__ import annotations

import json
import math
import re
import time
from collections.abc import Iterator
from typing import Any, BinaryIO

from holdfast_sdk import Uncertain
from holdfast_sdk import messages as pb
from holdfast_sdk.content import brief
from holdfast_sdk.groups import Groups, Layout
from valkey_nodes import Command, Connection, ErrorReply, as_map, encode

Kind = pb.Description.ObjectKind
Object = pb.Objects.Object
KINDS = [
    Kind("string", "strings", "rows"), Kind("hash", "hashes", "rows"), Kind("field", "hashes", "rows"), Kind("list", "lists", "rows"),
    Kind("set", "sets", "rows"), Kind("zset", "sorted sets", "rows"), Kind("stream", "streams", "rows"),
    Kind("time to live", "times to live", "database"), Kind("consumer group", "consumer groups", "database"),
    Kind("state", "consumer groups", "database"), Kind("library", "functions", "database"), Kind("key", "other databases", "server"),
    Kind("user", "users and passwords", "server"), Kind("module key", "names of the keys of modules", "rows"),
    Kind("other", "values of the keys of modules", "rows", "each module has commands of its own for reading them"),
    Kind("use", "idle times and counters of use", "database", "they begin anew with a restore"),
]
# The fields of XINFO STREAM that are not compared, by the reason.
EXCLUDED = {
    "It says how the data is stored.": "radix-tree-keys radix-tree-nodes",
    "It tells when a consumer was last there.": "seen-time active-time",
    "It only serves to estimate the lag of a group.": "entries-added entries-read lag max-deleted-entry-id recorded-first-entry-id",
    "It follows from what is compared.": "length pel-count",
}
EXCLUDED_NAMES = frozenset(" ".join(EXCLUDED.values()).split())
READS: dict[str, Command] = {"string": ["GET"], "hash": ["HGETALL"], "list": ["LRANGE", 0, -1], "set": ["SMEMBERS"],
                             "zset": ["ZRANGE", 0, -1, "WITHSCORES"]}
KEYS_AT_ONCE = 500
ROUNDING_S = 2  # A script may save a time to live in whole seconds.
LASTING_S = 10 * 86_400  # A key that expires sooner is none of Holdfast's.
NEVER = math.inf


def quoted(key: str) -> str:
    return json.dumps(key.encode(errors="surrogateescape").decode(errors="backslashreplace"), ensure_ascii=False)


def text_of(kind: str, held: Any) -> str:
    if kind == "zset":  # The text of a score depends on the encoding.
        return brief([[member, float(score) + 0.0] for member, score in zip(held[::2], held[1::2])])
    if kind == "string" and held.startswith("HYLL"):  # Bytes 8 to 15 cache the last count.
        raw = held.encode(errors="surrogateescape")
        return brief((raw[:8] + raw[16:]).hex())
    return brief(sorted(as_map(held).items()) if kind == "hash" else sorted(held) if kind == "set" else held)


def read_of(kind: str, key: str) -> Command:
    if kind == "stream":
        return "XINFO", "STREAM", key, "FULL", "COUNT", 0
    return (READS[kind][0], key, *READS[kind][1:]) if kind in READS else ("TYPE", key)


def _attributes(fields: dict[str, Any]) -> list[str]:
    return [f"{name}={brief(value)}" for name, value in fields.items() if name not in EXCLUDED_NAMES]


def _parts_of_stream(stream: dict[str, Any], whole: str) -> Iterator[Object]:
    for group in map(as_map, stream.pop("groups")):
        lines = [f"consumer {quoted(as_map(consumer)['name'])}" for consumer in group.pop("consumers")]
        lines += [f"pending {entry} for {quoted(consumer)}, delivered {times} times" for entry, consumer, _, times in group.pop("pending")]
        yield Object("consumer group", quoted(group.pop("name")), whole, "\n".join(_attributes(group) + lines))
    yield Object("state", "", whole, "\n".join(_attributes(stream)))


class Expiring(Layout):
    """What has expired may be missing. A restore may keep the moment at which it expires, or count the time to live anew."""

    def __init__(self, kind: str) -> None:
        super().__init__(kind, "")
        self._began = time.time()

    @staticmethod
    def line(one: Object, end: float) -> bytes:
        return f"{json.dumps([one.kind, one.name, one.parent])}\t{end}\t{json.dumps(one.value)}\n".encode()

    def member(self, line: bytes) -> Object:
        key, end, value = line.split(b"\t")
        kind, name, parent = json.loads(key)
        one = Object(kind, name, parent, json.loads(value))
        if one.kind == "time to live":
            one.value = time.strftime("until %Y-%m-%d %H:%M:%S UTC", time.gmtime(float(end)))
        return one

    def is_equal(self, expected: bytes | None, seen: bytes | None) -> bool:
        if expected is None:
            return False
        _, end, value = expected.split(b"\t")
        if seen is None:
            return float(end) - ROUNDING_S <= time.time()
        _, seen_end, seen_value = seen.split(b"\t")
        is_in_time = -ROUNDING_S <= float(seen_end) - float(end) <= time.time() - self._began + ROUNDING_S
        return value == seen_value and (is_in_time or self.kind != "time to live")


class Survey:
    """It outlives the servers. Keys that `own_keys` matches are listed, and objects of other kinds than `kinds` are left out."""

    def __init__(self, groups: Groups, own_keys: re.Pattern[str], kinds: set[str]) -> None:
        self._groups, self._own_keys, self._kinds = groups, own_keys, kinds
        self._values, self._lives = Expiring("string"), Expiring("time to live")

    def read_keys(self, databases: Iterator[tuple[Connection, int]]) -> list[Object]:
        objects: list[Object] = []

        def write(values: BinaryIO, lives: BinaryIO) -> None:
            for connection, database in databases:
                for key, one, end in self._objects(connection, database):
                    if one.kind == "time to live":
                        lives.write(Expiring.line(one, end) * (one.kind in self._kinds))
                    elif self._own_keys.match(key) and end - time.time() > LASTING_S:
                        objects.append(one)
                    elif one.kind in self._kinds:
                        values.write(Expiring.line(one, end))

        def write_both(lives: BinaryIO) -> None:
            objects.extend(self._groups.read(self._values, lambda values: write(values, lives)))

        return self._groups.read(self._lives, write_both) + objects

    def _objects(self, connection: Connection, database: int) -> Iterator[tuple[str, Object, float]]:
        """Yields each object with its key, and the moment at which it expires."""
        has_field_lives = connection.call("COMMAND", "INFO", "HPEXPIRETIME") != [None]
        names = connection.pipeline(("SELECT", database), ("KEYS", "*"))  # SCAN may return a key twice.
        for begin in range(0, len(names), KEYS_AT_ONCE):
            keys = names[begin:begin + KEYS_AT_ONCE]
            kinds = connection.exchange(encode([("TYPE", key) for key in keys]), len(keys))
            reads = [command for key, kind in zip(keys, kinds) for command in (read_of(kind, key), ("PEXPIRETIME", key))]
            replies = connection.exchange(encode(reads), len(reads))
            for key, kind, held, end_ms in zip(keys, kinds, replies[::2], replies[1::2]):
                if end_ms == -2:
                    continue  # It has expired meanwhile.
                if error := next((reply for reply in (kind, held, end_ms) if isinstance(reply, ErrorReply)), None):
                    raise Uncertain(str(error))
                fields = held[::2] if kind == "hash" and has_field_lives else []
                ends = connection.call("HPEXPIRETIME", key, "FIELDS", len(fields), *fields) if fields else []
                name = f"{quoted(key)} in database {database}" if database else quoted(key)
                whole = Object("key" if database else kind if kind in (*READS, "stream") else "module key", name)
                yield from ((key, one, end) for one, end in self._of_key(whole, kind, held, NEVER if end_ms < 0 else end_ms / 1000, ends))

    @staticmethod
    def _of_key(whole: Object, kind: str, held: Any, end: float, field_ends_ms: list[int]) -> Iterator[tuple[Object, float]]:
        parent = f"{whole.kind} {whole.name}"
        if end != NEVER:
            yield Object("time to live", "", parent), end
        if kind == "stream":
            stream = as_map(held)
            held = stream.pop("entries")
            yield from ((part, end) for part in _parts_of_stream(stream, parent))
        if field_ends_ms:
            fields = list(zip(held[::2], held[1::2], field_ends_ms))
            for field, value, end_ms in (one for one in fields if one[2] >= 0):
                yield Object("field", quoted(field), parent, brief(value)), min(end, end_ms / 1000)
                yield Object("time to live", f"of the field {quoted(field)}", parent), min(end, end_ms / 1000)
            held = [word for field, value, end_ms in fields if end_ms == -1 for word in (field, value)]
            end = end if held else min(end, max(field_ends_ms) / 1000)
        whole.value = text_of(kind, held)
        yield whole, end


def read_definitions(connection: Connection, place: str) -> Iterator[Object]:
    for library in map(as_map, connection.call("FUNCTION", "LIST", "WITHCODE")):
        yield Object("library", library["library_name"] + place, "", library["library_code"].encode(errors="backslashreplace").decode())
    for _, name, *rules in map(str.split, connection.call("ACL", "LIST")):
        # Only the order of the commands matters. A server adds the flag when it reads its file.
        commands = [rule for rule in rules if rule[0] in "+-"]
        others = sorted(rule[:13] if rule[0] == "#" else rule for rule in rules if rule[0] not in "+-" and rule != "sanitize-payload")
        yield Object("user", name + place, "", " ".join(others + commands).encode(errors="backslashreplace").decode())
