"""Reads everything that the servers hold, for the comparison of an original with what a user's commands have restored.

The keys that Holdfast writes are listed. All others are one group, and all times to live another.
"""
from __future__ import annotations

import binascii
import itertools
import json
import marshal
import re
import time
from collections.abc import Iterable, Iterator, Sequence
from typing import Any, BinaryIO, NamedTuple

from holdfast_sdk import messages as pb
from holdfast_sdk.content import brief
from holdfast_sdk.groups import Groups, Layout
from valkey_keys import GONE, NEVER, READS, Page, canonical, pages
from valkey_nodes import Connection, as_map

Kind = pb.Description.ObjectKind
Object = pb.Objects.Object
KINDS = [
    Kind("string", "strings", "rows"), Kind("hash", "hashes", "rows"), Kind("list", "lists", "rows"),
    Kind("set", "sets", "rows"), Kind("zset", "sorted sets", "rows"), Kind("stream", "streams", "rows"),
    Kind("array", "arrays", "rows"),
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
ROUNDING_S = 2  # A script may save a time to live in whole seconds.
LASTING_S = 10 * 86_400  # A key that expires sooner is none of Holdfast's.
MARSHAL_VERSION = 2  # Later ones write equal values in different ways, depending on which objects they share.


class Part(NamedTuple):
    """An object of a key."""

    kind: str  # Empty: the key itself.
    name: str
    end_ms: int
    value: Any = ""


def quoted(key: str) -> str:
    return json.dumps(key.encode(errors="surrogateescape").decode(errors="backslashreplace"), ensure_ascii=False)


def text_of(kind: str, held: Any) -> str:
    return brief(canonical(kind, held))


def _decoded(value: Any) -> Any:
    if isinstance(value, (list, tuple)):
        return [_decoded(one) for one in value]
    return value.decode(errors="surrogateescape") if isinstance(value, bytes) else value


def _lines(database: int, kind: str, part: Part, keys: Sequence[bytes], ends_ms: Iterable[int], values: Iterable[Any]) -> bytes:
    """Returns a line for this part of each key: the key, its database and type, the part's kind and name, its end, and its value."""
    middle = f"\t{database}\t{kind}\t{part.kind}\t{part.name}\t".encode()
    texts = map(binascii.b2a_base64, map(marshal.dumps, values, itertools.repeat(MARSHAL_VERSION)))
    return b"".join([b"%b%b%d\t%b" % fields for fields in zip(map(binascii.hexlify, keys), itertools.repeat(middle), ends_ms, texts)])


def _value(field: bytes) -> Any:
    return marshal.loads(binascii.a2b_base64(field))


def _object(key: bytes, database: int, kind: str, part: Part) -> Object:
    name = quoted(_decoded(key)) + f" in database {database}" * bool(database)
    whole = "key" if database else kind if kind in (*READS, "stream") else "module key"
    if part.kind == "time to live":
        text = time.strftime("until %Y-%m-%d %H:%M:%S UTC", time.gmtime(part.end_ms / 1000))
    elif part.kind:
        text = part.value
    else:
        text = brief(_decoded([field[:2] for field in part.value] if kind == "hash" else part.value))
    return Object(part.kind, part.name, f"{whole} {name}", text) if part.kind else Object(whole, name, "", text)


def _attributes(fields: dict[str, Any]) -> list[str]:
    return [f"{name}={brief(value)}" for name, value in fields.items() if name not in EXCLUDED_NAMES]


def _parts_of_stream(stream: dict[str, Any], end_ms: int) -> Iterator[Part]:
    yield Part("", "", end_ms, stream.pop("entries"))
    for group in map(as_map, stream.pop("groups")):
        lines = [f"consumer {quoted(as_map(consumer)['name'])}" for consumer in group.pop("consumers")]
        lines += [f"pending {entry} for {quoted(consumer)}, delivered {times} times" for entry, consumer, _, times in group.pop("pending")]
        yield Part("consumer group", quoted(group.pop("name")), end_ms, "\n".join(_attributes(group) + lines))
    yield Part("state", "", end_ms, "\n".join(_attributes(stream)))


def _parts_of_hash(held: list[bytes], end_ms: int, field_ends_ms: list[int]) -> Iterator[Part]:
    """A field that expires has that moment after its value. A hash that has no other fields ends with the last of them."""
    def earlier(field_end_ms: int) -> int:
        return field_end_ms if end_ms == NEVER else min(end_ms, field_end_ms)

    fields = sorted(field for field in zip(held[::2], held[1::2], field_ends_ms) if field[2] != GONE)
    for name, _, field_end_ms in fields:
        if field_end_ms != NEVER:
            yield Part("time to live", f"of the field {quoted(_decoded(name))}", earlier(field_end_ms))
    if fields:
        yield Part("", "", end_ms if NEVER in field_ends_ms else earlier(max(field_ends_ms)),
                   [field[:2] if field[2] == NEVER else field for field in fields])


def _has_expired(end_ms: int) -> bool:
    return end_ms != NEVER and end_ms / 1000 - ROUNDING_S <= time.time()


def _has_same_fields(expected: bytes, seen: bytes) -> bool:
    """Takes the values of two lines of a hash."""
    values = {name: value for name, value, *_ in _value(seen)}
    return values == {name: value for name, value, *end_ms in _value(expected)
                      if name in values or not any(map(_has_expired, end_ms))}


def _parts(page: Page, i: int) -> Iterator[Part]:
    held, end_ms = page.values[i], page.ends_ms[i]
    if page.kind == "stream":
        yield from _parts_of_stream(as_map(_decoded(held)), end_ms)
    elif page.kind == "hash" and page.extras:
        yield from _parts_of_hash(held, end_ms, page.extras[i])
    else:
        yield Part("", "", end_ms, [page.extras[i], held] if page.extras else canonical(page.kind, held))


class Expiring(Layout):
    """What has expired may be missing. A restore may keep the moment at which it expires, or count the time to live anew."""

    may_repeat_lines = True

    def __init__(self, kind: str) -> None:
        super().__init__(kind, "")
        self._began = time.time()

    def key(self, line: bytes) -> bytes:
        return line.rsplit(b"\t", 2)[0]

    def member(self, line: bytes) -> Object:
        key, database, kind, part, name, end_ms, value = line.decode().split("\t")
        return _object(bytes.fromhex(key), int(database), kind, Part(part, name, int(end_ms), _value(value.encode())))

    def is_equal(self, expected: bytes | None, seen: bytes | None) -> bool:
        if expected is None:
            return False
        _, _, kind, _, _, end_ms, value = expected.split(b"\t")
        if seen is None:
            return _has_expired(int(end_ms))
        _, seen_end_ms, seen_value = seen.rsplit(b"\t", 2)
        if self.kind == "time to live":
            return -ROUNDING_S <= (int(seen_end_ms) - int(end_ms)) / 1000 <= time.time() - self._began + ROUNDING_S
        return value == seen_value or kind == b"hash" and _has_same_fields(value, seen_value)


class Survey:
    """It outlives the servers. Keys that `own_keys` matches are listed, and objects of other kinds than `kinds` are left out."""

    def __init__(self, groups: Groups, own_keys: re.Pattern[bytes], kinds: set[str]) -> None:
        self._groups, self._own_keys, self._kinds = groups, own_keys, kinds
        self._values, self._lives = Expiring("string"), Expiring("time to live")

    def read_keys(self, databases: Iterator[tuple[Connection, int]]) -> list[Object]:
        objects: list[Object] = []

        def write(values: BinaryIO, lives: BinaryIO) -> None:
            for connection, database in databases:
                for page in pages(connection, database):
                    objects.extend(self._write(page, database, values, lives))

        def write_both(lives: BinaryIO) -> None:
            objects.extend(self._groups.read(self._values, lambda values: write(values, lives)))

        return self._groups.read(self._lives, write_both) + objects

    def _write(self, page: Page, database: int, values: BinaryIO, lives: BinaryIO) -> list[Object]:
        """Writes the lines of a page, and returns the objects that are listed instead."""
        if "time to live" in self._kinds and page.ends_ms.count(NEVER) < len(page.keys):
            keys, ends_ms = zip(*(pair for pair in zip(page.keys, page.ends_ms) if pair[1] != NEVER))
            lives.write(_lines(database, page.kind, Part("time to live", "", NEVER), keys, ends_ms, itertools.repeat("")))
        if page.kind != "stream" and not page.extras:  # Then a key has no parts, and all but Holdfast's are written at once.
            is_own = list(map(bool, map(self._own_keys.match, page.keys)))
            others = page.only([not one for one in is_own]) if any(is_own) else page
            values.write(_lines(database, page.kind, Part("", "", NEVER), others.keys, others.ends_ms, others.canonical_values()))
            page = page.only(is_own if any(is_own) else [])
        objects = []
        for i, key in enumerate(page.keys):
            for part in _parts(page, i):
                is_lasting = part.end_ms == NEVER or part.end_ms / 1000 - time.time() > LASTING_S
                if part.kind != "time to live" and is_lasting and self._own_keys.match(key):
                    objects.append(_object(key, database, page.kind, part))
                elif not part.kind or part.kind in self._kinds:
                    line = _lines(database, page.kind, part, [key], [part.end_ms], [part.value])
                    (lives if part.kind == "time to live" else values).write(line)
        return objects


def read_definitions(connection: Connection, place: str) -> Iterator[Object]:
    for library in map(as_map, connection.call("FUNCTION", "LIST", "WITHCODE")):
        yield Object("library", library["library_name"] + place, "", library["library_code"].encode(errors="backslashreplace").decode())
    for _, name, *rules in map(str.split, connection.call("ACL", "LIST")):
        # Only the order of the commands matters. A server adds the flag when it reads its file.
        commands = [rule for rule in rules if rule[0] in "+-"]
        others = sorted(rule[:13] if rule[0] == "#" else rule for rule in rules if rule[0] not in "+-" and rule != "sanitize-payload")
        yield Object("user", name + place, "", " ".join(others + commands).encode(errors="backslashreplace").decode())
