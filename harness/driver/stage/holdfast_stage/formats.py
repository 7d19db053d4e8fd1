"""Tells from its bytes what a file holds of the sample database, through any layers of compression and archives."""
from __future__ import annotations

import os
import re
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

LAYERS_MAX = 5
BYTES_READ = 32 << 20
COMPRESSIONS = {b"\x1f\x8b": "gzip", b"\x28\xb5\x2f\xfd": "zstd", b"\xfd7zXZ": "xz", b"BZh": "bzip2", b"\x04\x22\x4d\x18": "lz4"}
EXTRACTIONS = {"untar": 'tar -xf "$0" -C "$1"', "unzip_all": 'unzip -qP "" "$0" -d "$1"', "unstream": 'mbstream -x -C "$1" <"$0"'}
MAGICS = {b"PGDMP": "pg_restore", b"REDIS0": "rdb", b"VALKEY0": "rdb", b"SQLite format 3\0": "sqlite-file",
          b"\x6d\xe2\x99\x81": "mongo-archive"}
# A backup that is a folder is known by one of its files.
MARKERS = {r"toc\.dat": "pg-folder", "pg_control": "pg-files", "ibdata1": "mysql-files",
           r"(sample_orders|stock_\d+)\.bson(\.gz)?": "mongo-folder"}
SQL = {"pg_dumpall": rb"-- PostgreSQL database cluster dump", "psql": rb"-- PostgreSQL database dump|SET statement_timeout = 0",
       "mysql": rb"-- (MySQL|MariaDB) dump|/\*M?!\d{5}|CREATE TABLE `", "sqlite-dump": rb"BEGIN TRANSACTION;"}
ENDINGS = ("database cluster dump complete", "database dump complete", "-- Dump completed", "COMMIT;")


class Content(NamedTuple):
    format: str
    steps: list[tuple[str, ...]]  # calls of the restore script's functions, which lead from the file to this content
    databases: frozenset[int] | None = None  # by their positions in the stage; None: the whole server
    has_schema: bool = True
    has_rows: bool = True
    creates_database: bool = False
    has_oplog: bool = False
    is_gzipped: bool = False  # of the files of mongodump
    is_whole: bool = True  # It has all tables, and not only some.


def contents_of(path: Path, scratch: str, steps: tuple[tuple[str, ...], ...] = ()) -> Iterator[Content]:
    if len(steps) > 2 * LAYERS_MAX:
        return
    if marked := next((name for pattern, name in MARKERS.items() if re.fullmatch(pattern, path.name)), None):
        yield _of_folder(marked, path, list(steps))
        return
    with path.open("rb") as file:
        head = file.read(4096)
    tool = next((name for magic, name in COMPRESSIONS.items() if head.startswith(magic)), None)
    archive = ("untar" if head[257:262] == b"ustar" else "unzip_all" if head.startswith(b"PK\3\4") else
               "unstream" if head.startswith(b"XBSTCK01") else None)
    if tool:
        plain = Path(tempfile.mkdtemp(dir=scratch), "plain")
        is_sound = _succeeds(f'{tool} -dc <"$0" >"$1"', path, plain)
        inner = list(contents_of(plain, scratch, (*steps, ("through", tool))))
        yield from inner or ([] if is_sound else [Content("damaged", [*steps, ("through", tool)])])
    elif archive and not head.startswith(b"toc.dat"):
        folder = Path(tempfile.mkdtemp(dir=scratch))
        _succeeds(EXTRACTIONS[archive], path, folder)
        for member in sorted(folder.rglob("*")):
            if member.is_file() and not member.is_symlink():
                yield from contents_of(member, scratch, (*steps, (archive,), ("member", str(member.relative_to(folder)))))
    elif name := "pg_restore" if archive else _format_of(head):
        with path.open("rb") as file:
            yield _of_file(name, file.read(BYTES_READ), [*steps, ("has_last_member",)] if archive else list(steps))


def _format_of(head: bytes) -> str:
    by_magic = [name for magic, name in MAGICS.items() if head.startswith(magic)]
    by_text = [name for name, pattern in SQL.items() if b"\0" not in head[:200] and re.search(pattern, head)]
    return [*by_magic, *by_text, ""][0]


def _succeeds(command: str, source: Path, target: Path) -> bool:
    return subprocess.run(["sh", "-c", command, source, target], stdin=subprocess.DEVNULL, capture_output=True,
                          check=False).returncode == 0


def _databases_in(data: bytes) -> frozenset[int]:
    """The sample is in database 0, and each other database has a table with its number."""
    return frozenset([*map(int, re.findall(rb"stock_(\d+)", data)), *[0][:b"sample_" in data]])


def _of_folder(name: str, marker: Path, steps: list[tuple[str, ...]]) -> Content:
    if name == "pg-folder":
        return _of_file(name, marker.read_bytes(), steps)
    if name != "mongo-folder":
        return Content(name, steps)
    has_oplog = any(marker.parent.parent.glob("oplog.bson*"))
    return Content(name, steps, None if has_oplog else _databases_in(os.fsencode(marker.name)), has_oplog=has_oplog,
                   is_gzipped=marker.suffix == ".gz")


def _of_file(name: str, data: bytes, steps: list[tuple[str, ...]]) -> Content:
    if name in ("rdb", "sqlite-file"):
        return Content(name, steps)
    if name == "mongo-archive":
        return Content(name, steps, _databases_in(data), has_oplog=b"\0oplog\0" in data)
    if name in SQL:
        steps += [("ends_with", ending) for ending in ENDINGS if ending.encode() in data[-300:]][:1]
    # The rows of a system database name the tables of all others.
    tables = b" ".join(re.findall(rb"(?m)^(?:CREATE TABLE|COPY|INSERT|REPLACE) [^(\n]*", data)) if name in SQL else data
    databases = None if name == "sqlite-dump" else _databases_in(tables)
    return Content(name, steps, databases, has_schema=b"CREATE TABLE" in data,
                   has_rows=re.search(rb"COPY |(INSERT|REPLACE) [A-Z ]*INTO|TABLE DATA", data) is not None,
                   creates_database=name in SQL and b"\nCREATE DATABASE" in data,
                   is_whole=0 not in (databases or ()) or (b"sample_values" in tables and b"sample_orders" in tables))
