"""Rows, lists and native commands. Keys and values of rows are BLOBs, which hold any character and sort by their bytes."""
from __future__ import annotations

import re
import time

from holdfast_sdk import messages as pb
from holdfast_sdk.content import holds
from holdfast_sdk.record import notes
from sqlite_commands import Draw
from sqlite_shell import Database, Rejected, Shell

CLIENT = "sql"  # the function of a script that takes statements


def statement_of(op: pb.Op) -> str:
    key, to_key, value = (f"x'{text.encode().hex()}'" for text in (op.key, op.to_key, op.value))
    where = f"key = {key}" if op.op in ("get", "delete") else f"key >= {key}" + f" AND key < {to_key}" * bool(op.to_key)
    if op.op == "put":
        return f"REPLACE INTO kv VALUES ({key}, {value});"
    if op.op in ("get", "range"):
        return f"SELECT hex(key), hex(value) FROM kv WHERE {where} ORDER BY key;"
    return f"DELETE FROM kv WHERE {where}; SELECT changes();"


def invoke(database: Database, call: pb.Invoke, deadline: float) -> pb.Invoked:
    writes = [statement_of(op) for op in call.ops if op.op not in ("get", "range")]
    with database.transaction("BEGIN IMMEDIATE;" if writes else "BEGIN;", deadline) as shell:
        if not all(holds(one, _apply(shell, pb.Op("get", key=one.key), deadline).rows) for one in call.conditions):
            return pb.Invoked(refused=True)
        results = [_apply(shell, op, deadline) for op in call.ops]
    _note(writes)
    return pb.Invoked(results)


def transact(database: Database, call: pb.Transact, deadline: float) -> pb.Transacted:
    read, writes = [], []
    with database.transaction("BEGIN;", deadline) as shell:
        for step in call.steps:
            is_first = step is call.steps[0]
            if step.append:
                writes.append(f"INSERT INTO lists VALUES ('{step.key}', {step.append}, zeroblob({call.padding_bytes * is_first})) "
                              f"ON CONFLICT DO UPDATE SET items = items || ' {step.append}', padding = excluded.padding;")
                shell.run(writes[-1], deadline)
            else:
                read.append("".join(shell.run(f"SELECT items FROM lists WHERE key = '{step.key}';", deadline)))
            time.sleep(call.pause_ms / 1000 * is_first)
    _note(writes)
    return pb.Transacted(read)


def lists(database: Database, deadline: float) -> pb.Rows:
    lines = database.run("SELECT key, items FROM lists ORDER BY key;", deadline)
    return pb.Rows([pb.Row(key, items) for key, items in (line.split("|") for line in lines)])


def native(database: Database, draw: Draw, command: tuple[str, str], deadline: float) -> pb.NativeDone:
    """A command that misses its table is sent once more after one that makes the table."""
    try:
        return pb.NativeDone(_send(database, *command, deadline))
    except Rejected as error:
        missing = re.search(r"no such table: (?:main\.)?s\d+_([tfr])(\d+)", str(error))
        if not missing:
            raise
    made = _send(database, *draw.creation(missing[1], int(missing[2])), deadline)
    return pb.NativeDone(f"{made} {_send(database, *command, deadline)}")


def _send(database: Database, name: str, text: str, deadline: float) -> str:
    rejection = ""
    with database.connection(deadline) as shell:
        try:
            shell.run(text, deadline)
        except Rejected as error:
            rejection = str(error)
            raise Rejected(f"{text} {error}") from error
        finally:
            # A line of several statements may have had an effect before it failed.
            notes().command(CLIENT, text, name, bool(rejection) and (text.count(";") == 1 or "already exists" in rejection))
            if rejection and text.startswith(("BEGIN", "SAVEPOINT")):
                notes().command(CLIENT, "ROLLBACK;")
    return text


def _apply(shell: Shell, op: pb.Op, deadline: float) -> pb.Invoked.Result:
    lines = shell.run(statement_of(op), deadline)
    if op.op in ("delete", "delete_range"):
        return pb.Invoked.Result(count=int(lines[0]))
    rows = ([bytes.fromhex(part).decode(errors="replace") for part in line.split("|")] for line in lines)
    return pb.Invoked.Result([pb.Row(key, value) for key, value in rows])


def _note(writes: list[str]) -> None:
    if writes:
        notes().command(CLIENT, writes[0] if len(writes) == 1 else " ".join(["BEGIN;", *writes, "COMMIT;"]))
