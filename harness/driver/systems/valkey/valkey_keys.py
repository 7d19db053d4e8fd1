"""Reads all keys of a database with all their state, a page at a time.

A key costs the server two commands, if it has the type that most keys of the last page had. The server works on the next page
while the caller works on this one, so the caller must leave the connection alone. SCAN may return a key twice.
"""
from __future__ import annotations

import collections
import itertools
import re
from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

from holdfast_sdk import Uncertain
from valkey_nodes import Command, Connection, ErrorReply, encode

# The command that reads a value of each type, without the key, which is its second word. Other types belong to modules.
READS: dict[str, Command] = {
    "string": ["GET"], "hash": ["HGETALL"], "list": ["LRANGE", 0, -1], "set": ["SMEMBERS"], "zset": ["ZRANGE", 0, -1, "WITHSCORES"],
    "array": ["ARSCAN", 0, 2**64 - 2]}
HYPERLOGLOG_HEADS = {head for text in ("HYLL\0\0\0\0", "HYLL\1\0\0\0") for head in (text, text.encode())}
KEYS_PER_PAGE = 1000
NEVER, GONE = -1, -2  # replies to PEXPIRETIME


class Page(NamedTuple):
    """Keys of one type. All texts are bytes."""

    kind: str
    keys: list[bytes]
    values: list[Any]  # the replies to read_of()
    ends_ms: list[int]  # when they expire
    # For an array, where it inserts next. For a hash, when its fields expire; the list is empty if no field of the database does.
    extras: list[Any]

    def only(self, is_kept: list[bool]) -> Page:
        keys, values, ends_ms, extras = (list(itertools.compress(column, is_kept)) for column in self[1:])
        return Page(self.kind, keys, values, ends_ms, extras)

    def canonical_values(self) -> list[Any]:
        is_plain = self.kind == "string" and b"HYLL" not in b"".join(self.values)
        return self.values if is_plain else [canonical(self.kind, value) for value in self.values]


def read_of(kind: str, key: str) -> Command:
    if kind == "stream":
        return "XINFO", "STREAM", key, "FULL", "COUNT", 0
    return (READS[kind][0], key, *READS[kind][1:]) if kind in READS else ("TYPE", key)


def canonical(kind: str, value: Any) -> Any:
    """Returns the same for all replies to read_of() that mean the same."""
    if kind == "hash":
        return sorted(zip(value[::2], value[1::2]))
    if kind == "zset":  # The text of a score depends on the encoding, and so does the sign of a zero.
        return [(member, repr(float(score) + 0.0)) for member, score in zip(value[::2], value[1::2])]
    if kind == "string" and value[:8] in HYPERLOGLOG_HEADS:  # Bytes 8 to 15 cache the last count.
        raw = value if isinstance(value, bytes) else value.encode(errors="surrogateescape")
        return ["hyperloglog", (raw[:8] + raw[16:]).hex()]
    return sorted(value) if kind == "set" else value


def pages(connection: Connection, database: int) -> Iterator[Page]:
    return _Scan(connection, database).pages()


def _encoded(words: Sequence[bytes]) -> list[bytes]:
    return [b"$%d\r\n%b\r\n" % (len(word), word) for word in words]


def _for_each(command: Command, keys: Sequence[bytes]) -> bytes:
    """Returns the requests for a command in which each of these encoded keys takes the place of the word KEY."""
    head, tail = encode([command]).split(b"$3\r\nKEY\r\n")
    return head + (tail + head).join(keys) + tail if keys else b""


def _request(words: Sequence[bytes]) -> bytes:
    """The words are encoded."""
    return b"*%d\r\n%b" % (len(words), b"".join(words))


class _Scan:
    def __init__(self, connection: Connection, database: int) -> None:
        self._connection = connection
        connection.call("SELECT", database)
        info = connection.info()
        self._is_cluster = info["cluster_enabled"] == "1"
        self._has_field_lives = (connection.call("COMMAND", "INFO", "HPEXPIRETIME") != [None]
                                 and not re.search(r"(subexpiry|keys_with_volatile_items)=0\b", info.get(f"db{database}", "")))

    def pages(self) -> Iterator[Page]:
        usual, ready = "string", list[Page]()
        cursor: bytes | None = b"0"
        keys: list[bytes] = []
        while keys or cursor:
            is_one_command = usual == "string" and bool(keys) and not self._is_cluster
            words = _encoded(keys)
            reads = _request(_encoded([b"MGET"]) + words) if is_one_command else _for_each(read_of(usual, "KEY"), words)
            scan = encode([("SCAN", cursor.decode(), "COUNT", KEYS_PER_PAGE)] if cursor else [])
            self._connection.send(reads + _for_each(("PEXPIRETIME", "KEY"), words) + scan)
            yield from ready
            count = 1 if is_one_command else len(keys)
            replies = self._connection.receive(count + len(keys) + bool(cursor), is_text=False)
            values, rest = _checked(replies[:1])[0] if is_one_command else replies[:count], _checked(replies[count:])
            ready = [self._with_extras(page) for page in self._by_type(Page(usual, keys, values, rest[:len(keys)], []))]
            _, usual = max(((len(page.keys), page.kind) for page in ready if page.kind in READS), default=(0, usual))
            cursor, keys = rest[-1] if cursor else (b"0", [])
            cursor = None if cursor == b"0" else cursor
        yield from ready

    def _by_type(self, tried: Page) -> list[Page]:
        """Reads those keys again that have another type, and leaves out those that have expired meanwhile."""
        if GONE not in tried.ends_ms and {type(None), ErrorReply}.isdisjoint(map(type, tried.values)):
            return [tried] * bool(tried.keys)
        found: dict[str, list[tuple[bytes, Any, int]]] = collections.defaultdict(list)
        others = []
        for key, value, end_ms in zip(tried.keys, tried.values, tried.ends_ms):
            if value is None or isinstance(value, ErrorReply):
                others.append(key)
            elif end_ms != GONE:
                found[tried.kind].append((key, value, end_ms))
        kinds = _checked(self._ask(_for_each(("TYPE", "KEY"), _encoded(others)), len(others)))
        for kind, group in itertools.groupby(sorted(zip(map(bytes.decode, kinds), others)), lambda pair: pair[0]):
            keys = [key for _, key in group]
            words = _encoded(keys)
            replies = self._ask(_for_each(read_of(kind, "KEY"), words) + _for_each(("PEXPIRETIME", "KEY"), words), 2 * len(keys))
            found[kind] += [one for one in zip(keys, replies, _checked(replies[len(keys):])) if one[2] != GONE]
        return [_page_of(kind, rows) for kind, rows in found.items() if rows]

    def _with_extras(self, page: Page) -> Page:
        if page.kind == "array":
            request = _for_each(("ARNEXT", "KEY"), _encoded(page.keys))
        elif page.kind == "hash" and self._has_field_lives:
            # A hash whose last field has expired may still be there for a moment.
            page = _page_of(page.kind, [row for row in zip(page.keys, page.values, page.ends_ms) if row[1]])
            request = b"".join(_request(_encoded([b"HPEXPIRETIME", key, b"FIELDS", b"%d" % (len(value) // 2), *value[::2]]))
                               for key, value in zip(page.keys, page.values))
        else:
            return page
        return page._replace(extras=_checked(self._ask(request, len(page.keys))))

    def _ask(self, request: bytes, count: int) -> list[Any]:
        self._connection.send(request)
        return self._connection.receive(count, is_text=False)


def _page_of(kind: str, rows: list[tuple[bytes, Any, int]]) -> Page:
    return Page(kind, [row[0] for row in rows], _checked([row[1] for row in rows]), [row[2] for row in rows], [])


def _checked(replies: list[Any]) -> list[Any]:
    if ErrorReply in map(type, replies):
        raise Uncertain(str(next(reply for reply in replies if isinstance(reply, ErrorReply))))
    return replies
