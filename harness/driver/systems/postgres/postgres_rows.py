"""Reads the rows of PostgreSQL's tables and the positions of its sequences."""
from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from holdfast_sdk import messages as pb
from holdfast_sdk.groups import Groups, Layout, Rows, listed
from postgres_cluster import Connection, query, value

RELATIONS = """
SELECT c.oid::regclass::text, relkind = 'S', relpersistence = 'u', concat_ws(' ', c.oid, relfilenode, c.xmin),
  ARRAY(SELECT quote_ident(attname) FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped ORDER BY attname),
  ARRAY(SELECT quote_ident(attname) FROM pg_constraint JOIN pg_attribute ON attrelid = conrelid AND attnum = ANY (conkey)
    WHERE conrelid = c.oid AND contype = 'p')
FROM pg_class c WHERE relkind IN ('r', 'S') AND relpersistence != 't' AND c.oid >= 16384"""
# The fingerprint of an unlogged table or sequence that has its old files, and nothing in them.
RESET = "reset"
RESET_NOTE = "Unlogged tables and sequences that were empty after a crash or in a copy of files were accepted, as the manual says."
VALUES_LOGGED_AHEAD = 32  # A sequence skips up to so many in a recovery, besides its cache.
ESCAPES = str.maketrans({"\\": "\\\\", "\t": "\\t", "\n": "\\n", "\r": "\\r"})


class Relation(NamedTuple):
    name: str
    is_sequence: bool
    is_unlogged: bool
    files: str  # It is the same only on the original and in a copy of its files.
    columns: list[str]
    key: list[str]


def texts_of(columns: Sequence[str]) -> str:
    """Returns SQL for a row `t`, whose result `line_of` takes."""
    return f"ARRAY[{', '.join(f't.{column}::text' for column in columns)}]::text[]"


def line_of(texts: Sequence[str | None]) -> bytes:
    return "\t".join("\\N" if text is None else text.translate(ESCAPES) for text in texts).encode()


class RowReader:
    """It outlives the servers. The tables of `keys` are listed row by row, and each other one is a group."""

    def __init__(self, groups: Groups, keys: Mapping[str, str]) -> None:
        self._groups, self._keys = groups, keys
        self.layouts: dict[str, Rows] = {}  # of the listed tables, as they were read last
        self.notes: set[str] = set()
        # By the name and files of each unlogged one: the start of the server on which it was last seen with content.
        self._filled: dict[tuple[str, str], object] = {}
        self._cycling: dict[tuple[str, str], int] = {}  # the first position of each such sequence, by its name and files

    def read(self, connection: Connection, place: str) -> Iterator[pb.Objects.Object]:
        # Such a database may hold bytes that are no UTF-8.
        encoding = "SQL_ASCII" if value(connection, "SHOW server_encoding") == "SQL_ASCII" else "UTF8"
        for relation in map(Relation._make, query(connection, RELATIONS)):
            name = relation.name + place
            if relation.is_sequence:
                yield from self._sequence(connection, relation, name)
            elif name in self._keys:
                layout = self.layouts[name] = Rows(name, relation.columns, [self._keys[name]])
                rows = query(connection, f"SELECT {texts_of(relation.columns)} FROM ONLY {relation.name} t")
                yield from listed(layout, (line_of(texts) for (texts,) in rows))
            else:
                copy = f"COPY (SELECT {', '.join(relation.columns)} FROM ONLY {relation.name}) TO STDOUT (ENCODING '{encoding}')"
                yield from self._group(connection, relation, Rows(name, relation.columns, relation.key), copy)

    def contrast(self, call: pb.Contrast) -> pb.Contrasted:
        if call.seen == RESET or (call.expected, call.seen) == (RESET, ""):
            return pb.Contrasted()
        return self._groups.contrast(pb.Contrast(call.expected * (call.expected != RESET), call.seen))

    def _group(self, connection: Connection, relation: Relation, layout: Layout, copy: str) -> list[pb.Objects.Object]:
        with connection.cursor() as cursor:
            group = self._groups.read(layout, lambda file: cursor.copy_expert(copy, file))
        if not relation.is_unlogged:
            return group
        start = value(connection, "SELECT pg_postmaster_start_time()")
        if group:
            self._filled[layout.parent, relation.files] = start
        elif self._filled.get((layout.parent, relation.files), start) != start:
            self.notes.add(RESET_NOTE)
            return [pb.Objects.Object(layout.kind, "", layout.parent, "none", fingerprint=RESET, is_group=True)]
        return group

    def _sequence(self, connection: Connection, relation: Relation, name: str) -> list[pb.Objects.Object]:
        last, is_called, step, low, high, cache, cycles = query(connection, f"""
            SELECT last_value, is_called, seqincrement, seqmin, seqmax, seqcache, seqcycle
            FROM {relation.name} s JOIN pg_sequence ON seqrelid = s.tableoid""")[0]
        if relation.is_unlogged:
            copy = f"COPY (SELECT 'last given out', last_value FROM {relation.name} WHERE is_called) TO STDOUT"
            return [pb.Objects.Object("sequence", name), *self._group(connection, relation, Layout("value", f"sequence {name}"), copy)]
        position = last if is_called else last - step
        if cycles:
            # The values that a recovery skips may take it round its end.
            first = self._cycling.setdefault((name, relation.files), position)
            distance = (position - first if step > 0 else first - position) % (high - low + 1)
            position = first if distance <= (VALUES_LOGGED_AHEAD + cache) * abs(step) else position
        return [pb.Objects.Object("sequence", name, "", str(position), is_position=True, descends=step < 0)]
