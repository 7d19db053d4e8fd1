"""Reads what own commands have made, in a text that is the same after every kind of backup, and checks its storage.

Space 3 is the schema s3, the large objects 3000 to 3999, and the databases and prepared transactions whose names end
in _s3. What is documented to differ is left out: rows of unlogged tables, positions of sequences, and what a dump does
not keep (invalid indexes, rows of materialized views, the order of inherited columns).

REQUIRES: no own command runs in the spaces that are read.
"""
from __future__ import annotations

import contextlib
import hashlib
import os
import re
import threading
from collections.abc import Iterator
from typing import NamedTuple

import psycopg2
from holdfast_sdk import Refused
from holdfast_sdk import messages as pb
from holdfast_sdk.content import as_rows
from postgres_cluster import Cluster, Connection, query, value
from postgres_definitions import read_definitions
from postgres_servers import MAJOR

DAMAGE_CODES = ("XX001", "XX002", "58P01")  # data_corrupted, index_corrupted, undefined_file
EMPTY = "0 rows"
PREPARED = "SELECT gid FROM pg_prepared_xacts WHERE gid ~ ('_s' || %(space)s || '$')"
TABLES = """
SELECT c.oid::regclass::text, relpersistence = 'p' AND relkind = 'r',
  (SELECT string_agg(quote_ident(attname), ', ' ORDER BY attname) FROM pg_attribute
    WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped),
  ARRAY(SELECT DISTINCT attname::text FROM pg_index JOIN pg_attribute ON (attrelid, attnum) = (indrelid, indkey[0])
    WHERE indrelid = c.oid)
FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
WHERE nspname ~ ('^s' || %(space)s || '$') AND relkind IN ('r', 'm') AND relispopulated
  AND (relpersistence = 'p' OR NOT pg_is_in_recovery()) ORDER BY 1
"""
# Version 15.4 and later mark a database whose removal was interrupted by a limit of -2.
DATABASES = """SELECT datname, spcname FROM pg_database JOIN pg_tablespace t ON t.oid = dattablespace
WHERE datname ~ ('_s' || %(space)s || '$') AND datconnlimit <> -2"""
STORAGE_CHECKS = f"""
(SELECT 'amcheck finds damage in', concat('block ', blkno, ': ', msg) FROM verify_heapam(%(table)s) LIMIT 1)
UNION ALL (SELECT 'the visibility map calls a changed page all-visible in', 'block ' || blkno
  FROM pg_visibility(%(table)s::regclass) WHERE all_visible AND NOT pd_all_visible LIMIT 1)
UNION ALL (SELECT 'the visibility map wrongly calls a row frozen in', t_ctid::text
  FROM pg_check_frozen(%(table)s) LIMIT 1)
UNION ALL SELECT NULL, bt_index_check(indexrelid, NOT indcheckxmin{', true' if MAJOR >= 17 else ''})::text
  FROM pg_index JOIN pg_class c ON c.oid = indexrelid JOIN pg_am m ON m.oid = relam
  WHERE indrelid = %(table)s::regclass AND indisvalid AND amname = 'btree'
"""
# For each column that commands put indexes on, conditions that those indexes can answer.
PROBES = {"id": ["id > 0"], "a": ["a > 20", "a = 3"], "b": ["b > '4'"], "tags": ["tags && '{1, 5}'"],
          "span": ["span && '[10, 60)'"]}
SCANS = {"sequential": ["seqscan"], "index": ["indexscan"], "index-only": ["indexscan", "indexonlyscan"],
         "bitmap": ["bitmapscan"]}


class Table(NamedTuple):
    name: str
    keeps_rows: bool
    columns: str | None
    indexed_columns: list[str]


def _digest(columns: str | None) -> str:
    return f"concat(count(*), ' rows', ', hash ' || sum(hashtext(ROW({columns or ''})::text)))"


def rows_file(folder: str, key: str, digest: str) -> str:
    """Returns the file that has the rows behind the digest of a table."""
    return f"{folder}/{hashlib.sha1(f'{key} {digest}'.encode()).hexdigest()}"


class Content:
    """The content of one space, or of all for 0. With `checks`, tables are compared with their indexes and maps."""

    def __init__(self, cluster: Cluster, space: int = 0, checks: bool = False) -> None:
        self._cluster = cluster
        self.things: dict[str, str] = {}
        self.contradictions: list[str] = []
        self._space = {"space": str(space or "[0-9]+")}
        self._checks = checks

    def answer(self) -> pb.Rows:
        return pb.Rows(as_rows(self.things.items()), contradictions=self.contradictions)

    def read_node(self, n: int, connection: Connection) -> Content:
        self.read_database(connection)
        for database, tablespace in query(connection, DATABASES, self._space):
            self.things[f"database: {database}"] = tablespace
            try:
                with contextlib.closing(self._cluster.open(n, database)) as other:
                    self.read_database(other, database + ".")
            except Refused as error:
                if not re.search("is missing|could not (open|read)|invalid page|cache lookup", str(error)):
                    raise
                self.contradictions.append(f'the database "{database}" is listed, but can\'t be opened\n{error}')
        return self

    def read_database(self, connection: Connection, prefix: str = "") -> Content:
        tables = []
        with self._noting_damage(prefix + "pg_catalog"):
            prepared = {f"prepared transaction: {name}": "" for (name,) in query(connection, PREPARED, self._space)}
            for key, text in (read_definitions(connection, self._space["space"]) | prepared).items():
                self.things[key.replace(": ", ": " + prefix, 1)] = text
            tables = [Table(*row) for row in query(connection, TABLES, self._space)]
        for table in tables:
            name = prefix + table.name
            with self._noting_damage(name):
                if table.keeps_rows:
                    digest = value(connection, f"SELECT {_digest(table.columns)} FROM ONLY {table.name}")
                    self.things[f"table: {name}"] = digest
                    self._save_rows(connection, table, rows_file(self._cluster.servers.rows, f"table: {name}", digest))
                if self._checks:
                    self._compare_scans(connection, table, name)
                    self._check_storage(connection, table, name)
        return self

    def fit_to_standbys(self, connection: Connection) -> None:
        """Nodes are compared in rows and lists too, but not in prepared transactions, which a standby does not list."""
        self.things = {key: text for key, text in self.things.items() if not key.startswith("prepared")}
        for table in ("kv", "lists"):
            self.things[f"table: {table}"] = value(connection, f"SELECT {_digest(table + '.*')} FROM {table}")

    @staticmethod
    def _save_rows(connection: Connection, table: Table, file: str) -> None:
        """A finding can then show which rows differ. The file is outside the node's disk, where no fault strikes."""
        if not os.path.exists(file):
            draft = f"{file}.{threading.get_ident()}"
            query(connection, f"COPY (SELECT ROW({table.columns or ''})::text FROM ONLY {table.name}) TO %s", [draft])
            os.replace(draft, file)

    @contextlib.contextmanager
    def _noting_damage(self, name: str) -> Iterator[None]:
        try:
            yield
        except psycopg2.Error as error:
            if error.pgcode not in (*DAMAGE_CODES, "XX000"):
                raise
            self.contradictions.append(f'"{name}" is damaged: {error}')

    def _compare_scans(self, connection: Connection, table: Table, name: str) -> None:
        probes = [f"(SELECT {_digest(column)} FROM ONLY {table.name} WHERE {condition})"
                  for column in table.indexed_columns for condition in PROBES.get(column, [])]
        if not probes:
            return
        found = {}
        for scan, enabled in SCANS.items():
            settings = "".join(f"SET LOCAL enable_{method} = {method in enabled}; "
                               for method in ("seqscan", "indexscan", "indexonlyscan", "bitmapscan"))
            found[scan] = query(connection, f"{settings}SELECT {', '.join(probes)}")[0]
            for probe, expected, actual in zip(probes, found["sequential"], found[scan]):
                if actual != expected:
                    self.contradictions.append(f'sequential and {scan} scans of "{name}" find different rows\n'
                                               f"{probe}\nsequential: {expected}; {scan}: {actual}")
                    return

    def _check_storage(self, connection: Connection, table: Table, name: str) -> None:
        for problem, detail in query(connection, STORAGE_CHECKS, {"table": table.name}):
            if problem:
                self.contradictions.append(f'{problem} "{name}"\n{detail}')
        # All ids of this table come from its sequence.
        if table.name.endswith(".lasting"):
            highest, position = query(connection, f"SELECT (SELECT max(id) FROM {table.name}), last_value "
                                                  f"FROM {table.name}_id_seq")[0]
            if (highest or 0) > position:
                self.contradictions.append(f'the sequence of "{name}" is at {position}, but has given out {highest}')
