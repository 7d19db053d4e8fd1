"""Reads the rows of a table as lines with a tab between two columns, in constant memory.

A line has the stored bytes of each value, or a hash in place of a long one. Large tables are read by the server's own client, which
is many times as fast as PyMySQL. Both give the same lines.
"""
from __future__ import annotations

import re
import struct
import subprocess
from collections.abc import Sequence
from typing import BinaryIO

from holdfast_sdk import Uncertain
from holdfast_sdk.groups import Rows
from holdfast_sdk.polling import time_left
from mariadb_catalogues import Record
from mariadb_cluster import CLIENT_ERRORS, INTERRUPTIONS, Connection, Rejected, named_query, query
from mariadb_survey import quoted

# What a restore may have set for all sessions must not change how definitions and values are shown.
SESSION = "SET time_zone = '+00:00', sql_mode = '', sql_select_limit = 18446744073709551615, sql_quote_show_create = ON"
SMALL_TABLE_ROWS_MAX = 1000
VALUE_BYTES_MAX = 70
SECRET = "secret"  # as the type of a column whose values no report may show
PLAIN_TYPE = r"(tiny|small|medium|big)?int|decimal|date|time|datetime|timestamp|year|uuid|inet[46]"
TEXT_TYPE = r"\w*(char|text)|enum|set|json"
ROUNDS_FLOAT = ("mariadb-dump, mysqldump and mydumper write a FLOAT with six digits, so that 16777215 comes back as 16777200 "
                "(dump-rounds-float in docs/defects/mariadb.md).")


class TableRows(Rows):
    def __init__(self, name: str, source: str, columns: Sequence[Record], key: Sequence[str] = ()) -> None:
        """`source` follows FROM, and `columns` are rows of information_schema.columns."""
        super().__init__(name, [column["column_name"] for column in columns], key)
        self._types = [column["data_type"] for column in columns]
        self._source, self._expressions = source, [_expression(column) for column in columns] or ["1"]
        self._select = f"SELECT {', '.join(self._expressions)} FROM {source}"

    def digest(self, connection: Connection) -> str:
        """Returns a short text for all rows, which the server computes."""
        row = ", ".join(f"IFNULL(CAST({expression} AS BINARY), 'NULL')" for expression in self._expressions)
        count, checksum = query(connection, f"SELECT COUNT(*), SUM(CRC32(CONCAT_WS(x'09', {row}))) FROM {self._source}")[0]
        return f"{count} rows, checksum {checksum or 0}"

    def lines(self, connection: Connection, clause: str = "") -> list[bytes]:
        return [b"\t".join(map(_escaped, row)) for row in named_query(connection, f"{self._select} {clause}")[1]]

    def write(self, connection: Connection, client: Sequence[str], file: BinaryIO, deadline: float) -> bool:
        """Writes all lines, and returns whether the table is small. `client` is the program with the options that reach the server."""
        lines = self.lines(connection, f"LIMIT {SMALL_TABLE_ROWS_MAX + 1}")
        if len(lines) <= SMALL_TABLE_ROWS_MAX:
            file.writelines(line + b"\n" for line in lines)
            return True
        words = [*client, "--batch", "--quick", "--skip-column-names", "--binary-mode", "--default-character-set=utf8mb4"]
        tool = subprocess.Popen(words, stdin=subprocess.PIPE, stdout=file, stderr=subprocess.PIPE)
        _finish(tool, f"{SESSION}; {self._select};", deadline)
        return False

    def defect(self, expected: bytes, seen: bytes) -> str:
        old, new = expected.split(b"\t"), seen.split(b"\t")
        is_defect = len(old) == len(new) and all(was == now or kind == "float" and is_rounded(was, now)
                                                 for kind, was, now in zip(self._types, old, new))
        return ROUNDS_FLOAT if is_defect else ""


def _finish(tool: subprocess.Popen[bytes], statements: str, deadline: float) -> None:
    with tool:
        try:
            errors = tool.communicate(statements.encode(), time_left(deadline))[1].decode(errors="replace")
        except subprocess.TimeoutExpired as error:
            tool.kill()
            raise Uncertain("the rows of a table were not read in time") from error
    found = re.search(r"^ERROR (\d+).*?: (.*)", errors, re.MULTILINE)
    if found and int(found[1]) not in (*CLIENT_ERRORS, *INTERRUPTIONS):
        raise Rejected(int(found[1]), found[2])
    if tool.returncode != 0:
        raise Uncertain(errors)


def _expression(column: Record) -> str:
    name, kind = quoted(column["column_name"]), column["data_type"]
    if re.fullmatch(PLAIN_TYPE, kind):
        return name
    if kind in ("float", "double"):  # The text of a FLOAT has only six digits.
        return f"{name} + 0e0"
    if kind == SECRET:
        return f"CONCAT('sha2 ', LEFT(SHA2({name}, 256), 12))"
    if kind == "bit":
        return f"{name} + 0"
    text = f"CONCAT(x'27', CAST({name} AS BINARY), x'27')" if re.fullmatch(TEXT_TYPE, kind) else f"CONCAT('0x', HEX({name}))"
    if kind == "enum":  # The value that stands for an invalid one has the same text as an empty member.
        return f"IF({name} = 0, 'invalid', {text})"
    return f"IF(LENGTH({name}) > {VALUE_BYTES_MAX}, CONCAT(LENGTH({name}), ' bytes, sha2 ', LEFT(SHA2({name}, 256), 24)), {text})"


def _escaped(field: bytes | None) -> bytes:
    """Returns what the client prints with --batch."""
    if field is None:
        return b"NULL"
    return field.replace(b"\\", b"\\\\").replace(b"\0", b"\\0").replace(b"\t", b"\\t").replace(b"\n", b"\\n")


def is_rounded(was: bytes, now: bytes) -> bool:
    return b"NULL" not in (was, now) and struct.pack("f", float(f"{float(was):.6g}")) == struct.pack("f", float(now))
