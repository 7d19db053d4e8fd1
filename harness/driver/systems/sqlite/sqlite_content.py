"""What the spaces hold: definitions, rows, sequences, statistics and the numbers in the file's header.

One query prints the queries that show all this, in the driver and in scripts. Each of their lines is "KIND: NAME|...".
Rowids are shown only for virtual tables, since VACUUM may change those that are no column. The shadow tables of FTS and
R-tree are shown like any others, so their indexes are compared too.
"""
from __future__ import annotations

import collections
import re
from pathlib import Path

from holdfast_sdk import Uncertain
from holdfast_sdk import messages as pb
from holdfast_sdk.content import as_rows, brief
from sqlite_pages import check_pages
from sqlite_settings import FILE
from sqlite_shell import Damaged, Database, Rejected
from sqlite_survey import EXACT, HEADER_FIELDS

# The value of the column @ with a digest in place of a long one, and with a real also in digits.
SHOWN = ("CASE WHEN length(CAST(@ AS BLOB)) > 60 THEN typeof(@) || ' ' || hex(substr(sha3(@), 1, 6)) "
         f"ELSE iif(typeof(@) = 'real', quote(@ + 0.0) || ' ', '') || {EXACT} END")
QUERIES = """SELECT printf('SELECT %Q, %s FROM "%w";', '{kind}: ' || name, iif(sql LIKE 'CREATE VIRTUAL%', 'rowid, *', (
    SELECT group_concat(replace('{shown}', '@', printf('"%w"', name)))
    FROM pragma_table_xinfo(t.name))), name) FROM sqlite_schema t WHERE type = 'table' AND name GLOB '{names}';
SELECT 'SELECT ''definition: '' || name, json_quote(sql) FROM sqlite_schema WHERE name GLOB ''{names}'';';
SELECT 'SELECT ''sequence: '' || name, seq FROM sqlite_sequence WHERE name GLOB ''{names}'';'
    FROM sqlite_schema WHERE name = 'sqlite_sequence';
SELECT 'SELECT ''statistics: '' || tbl, idx, stat FROM sqlite_stat1 WHERE tbl GLOB ''{names}'';'
    FROM sqlite_schema WHERE name = 'sqlite_stat1';"""
HEADER = "".join(f"\nSELECT 'SELECT ''header: {name}'', * FROM pragma_{name} WHERE {name} != 0;';"
                 for name in HEADER_FIELDS)
HEADER_SPACE = 1  # The header belongs to the whole file, so only one space may change it.


def queries(space: int, kind: str = "table") -> str:
    names = "lists" if kind == "list" else f"s{space or '[0-9]*'}_*"
    return QUERIES.format(kind=kind, names=names, shown=SHOWN.replace("'", "''")) + HEADER * (space in (0, HEADER_SPACE))


def read(database: Database, space: int, deadline: float) -> pb.Rows:
    """A read that a fault of the disk has struck looks like damage. So damage counts only if the files can be read,
    and a new connection then meets the same."""
    first = _read(database, space, deadline, is_new=False)
    if not first.contradictions:
        return first
    try:
        for path in Path(database.machine.dir).glob(FILE + "*"):
            path.read_bytes()
    except OSError as error:
        raise Uncertain(f"the files can't be read: {error}") from error
    second = _read(database, space, deadline, is_new=True)
    if second.contradictions and second.contradictions != first.contradictions:
        raise Uncertain(second.contradictions[0])
    return second


def _read(database: Database, space: int, deadline: float, is_new: bool) -> pb.Rows:
    try:
        with database.connection(deadline, is_new) as shell:
            shell.run("BEGIN; SELECT count(*) FROM sqlite_schema;", deadline)
            try:
                lines = shell.run("\n".join(shell.run(queries(space), deadline)), deadline)
                if (report := shell.run("PRAGMA integrity_check(4);", deadline)) == ["ok"]:
                    report = check_pages(shell, deadline)
            except Rejected as error:  # The transaction has its lock, so no other client is the reason.
                raise Damaged(str(error)) from error
            shell.run("COMMIT;", deadline)
    except Damaged as error:
        return pb.Rows(contradictions=[f"the database can't be read: {error}"])
    if (complaints := [line for line in report if not line.startswith("***")]) != ["ok"]:
        return pb.Rows(contradictions=["\n".join(["integrity_check fails: " + re.sub(r"\d+", "N", complaints[0]), *complaints])])
    things = collections.defaultdict(list)
    for line in lines:
        key, _, value = line.partition("|")
        things[key].append(value.replace('"', "'"))
    return pb.Rows(as_rows((key, f"{len(values)}: {brief(sorted(values))}") for key, values in things.items()))
