#!/usr/bin/python3
"""The included driver that $PACED_SYSTEM names, with native commands that run only at fixed points of a backup.

A plan says when a backup begins, but not how many commands a machine sends before it or during it. Here the backup waits
for written commands, and all others are refused. So one run meets a known defect, however slow the machine is.
"""
from __future__ import annotations

import dataclasses
import os
import queue
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

from holdfast_sdk import Driver, Refused
from holdfast_sdk import messages as pb
from holdfast_sdk.record import notes

SYSTEMS = Path(__file__).resolve().parents[2] / "systems"


class Pace:
    """Takes the place of the method `native` of a driver."""

    def __init__(self, driver: Any) -> None:
        self._native: Callable[[pb.Native, float], pb.NativeDone] = driver.native
        self._waiting: queue.Queue[tuple[str, int]] = queue.Queue()
        driver.native = self._send_next

    def run(self, *commands: tuple[str, int]) -> None:
        """Returns when the client of the plan has sent these commands. Each is a name and a seed."""
        for command in commands:
            self._waiting.put(command)
        self._waiting.join()

    def _send_next(self, call: pb.Native, deadline: float) -> pb.NativeDone:
        if self._waiting.empty():
            raise Refused("no command is due")
        name, seed = self._waiting.get()
        try:
            return self._native(dataclasses.replace(call, commands=[name], seed=seed), deadline)
        finally:
            self._waiting.task_done()


def redis() -> Driver:
    """A BITFIELD that fails makes a string longer, and the log lacks that."""
    sys.path.insert(0, str(SYSTEMS / "valkey"))
    from valkey_system import ValkeyDriver

    driver = ValkeyDriver("redis")
    pace, take, read = Pace(driver), driver.snapshot, driver.content

    def snapshot(call: pb.Snapshot, deadline: float) -> pb.SnapshotTaken:
        pace.run(("SADD", 2), ("BITFIELD", 162))
        notes().mark("backup_begins")
        # No space has rested since the backup was asked for, so the judge has to be told the content.
        return dataclasses.replace(take(call, deadline), content=content(pb.Content(), deadline))

    def content(call: pb.Content, deadline: float) -> pb.Rows:
        driver.space(1)  # The driver reads only spaces that it knows, and the restore of a kept backup names none.
        return read(call, deadline)
    driver.snapshot, driver.content = snapshot, content
    return driver


def postgres() -> Driver:
    """A table is rewritten after the snapshot of a dump was taken, and before pg_dump locks it."""
    sys.path.insert(0, str(SYSTEMS / "postgres"))
    import postgres_logical
    from postgres_driver import PostgresDriver

    driver = PostgresDriver()
    pace, take, run = Pace(driver), driver.snapshot, postgres_logical.run

    def snapshot(call: pb.Snapshot, deadline: float) -> pb.SnapshotTaken:
        pace.run(("insert", 1))
        return take(call, deadline)

    def run_tool(words: list[str], deadline: float) -> str:
        if words[0] == "pg_dump":
            pace.run(("change-type", 5))
        return run(words, deadline)
    driver.snapshot, postgres_logical.run = snapshot, run_tool
    return driver


def mariadb() -> Driver:
    """The binlog after a backup alters a versioned table, and lacks the setting of the session that allowed it."""
    sys.path.insert(0, str(SYSTEMS / "mariadb"))
    from mariadb_backups import Backups
    from mariadb_products import MARIADB
    from mariadb_system import MariadbDriver

    driver = MariadbDriver(MARIADB)
    pace = Pace(driver)
    # They run before the full backup, before the incremental one, and before the binlog is saved.
    commands = iter([("insert", 1), ("add-versioning", 1), ("alter-history", 1)])
    Backups._await_commands = lambda _: pace.run(next(commands))
    return driver


if __name__ == "__main__":
    sys.dont_write_bytecode = True
    {"redis": redis, "postgres": postgres, "mariadb": mariadb}[os.environ["PACED_SYSTEM"]]().main()
