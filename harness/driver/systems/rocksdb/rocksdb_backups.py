"""Takes backups, and lets them stand still at random points while commands go on.

The folder of a snapshot has the states that the spaces had during it, and the files of a checkpoint or an export. All
snapshots of a BackupEngine share the folder "repository" beside them.

A checkpoint is made on the node's own disk, where it has hard links to the database's files and meets the same power
losses. A restore empties that disk, so the snapshot's folder has a copy, which follows every change of the checkpoint.
"""
from __future__ import annotations

import contextlib
import json
import os
import random
import shutil
import threading
import time
from collections.abc import Iterator
from pathlib import Path

from holdfast_sdk import Refused, Uncertain
from holdfast_sdk import messages as pb
from holdfast_sdk.polling import poll
from holdfast_sdk.record import notes
from rocksdb_client import Connection, word
from rocksdb_spaces import Moments, Spaces

CHANCES = [0, 0.1, 0.3, 0.3]  # that a backup stops at a point. With 0 it races with the commands.
STAND_S_MAX = 0.25
TURN_S_MAX = 1.5  # A command and a backup may need each other to go on.
COMMANDS_AT_POINT_MAX = 12


def moments_of(path: Path) -> dict[str, Moments]:
    moments: dict[str, Moments] = json.loads((path / "moments.json").read_text())
    return moments


def listing(folder: Path) -> list[tuple[str, int, int]]:
    return sorted((file.name, file.stat().st_size, file.stat().st_mtime_ns) for file in os.scandir(folder))


class Backups:
    """The backups of one node, until its next restore."""

    def __init__(self, place: pb.Place, uses_engine: bool, spaces: Spaces) -> None:
        self.turn = threading.Lock()  # for backups, and for procedures that would wait for them
        self._changed = threading.Condition()  # for the next four
        self._hold = ""  # the line of a script that leads the running backup to the point where it stands
        self._moves = False  # A backup is on its way to its next point.
        self._commands = 0  # on their way
        self._noted: dict[int, str] = {}  # by space: the last hold in the record
        self._place, self._uses_engine, self._spaces = place, uses_engine, spaces
        self._copying = threading.Lock()
        self._copied: dict[Path, list[tuple[str, int, int]]] = {}  # by snapshot: its checkpoint at the last copy

    def take(self, path: Path, deadline: float) -> list[str]:
        """Returns the points at which commands have met the backup."""
        target = path if self._uses_engine else self._on_node(path)
        with self.turn, Connection(self._place, deadline) as server:
            life = server.ask("life")[0]
            chance = random.choice(CHANCES) if self._spaces.prefixes() else 0
            try:
                self._set(moves=chance > 0)
                with self._spaces.saving(life) as moments:
                    notes().mark("backup_begins")
                    points = self._step_through(server, target, chance)
                    notes().mark("backup_ends")
            finally:
                self._set(moves=False)
            path.mkdir()
            (path / "moments.json").write_text(json.dumps(moments))
            if not self._uses_engine:
                with self._copying:
                    self._copy(server, path)
        return points

    @contextlib.contextmanager
    def command(self, space: int) -> Iterator[None]:
        """A native command runs in this block. It takes turns with a backup that stops, so that a script can repeat both."""
        with self._changed:
            self._changed.wait_for(lambda: not self._moves, TURN_S_MAX)
            self._commands += 1
            if self._hold and self._noted.get(space) != self._hold:  # A script may have only one of the spaces.
                self._noted[space] = self._hold
                notes().command("db", self._hold)
        try:
            yield
        finally:
            with self._changed:
                self._commands -= 1
                self._changed.notify_all()

    def follow_checkpoints(self, server: Connection) -> None:
        with self._copying:
            for path in list(self._copied):
                with contextlib.suppress(Refused, Uncertain):
                    self._copy(server, path)

    def delete(self, path: Path, deadline: float) -> None:
        with self._copying:
            self._copied.pop(path, None)
        for folder in (path, self._on_node(path)):
            shutil.rmtree(folder, ignore_errors=True)
        if self._uses_engine:
            with self.turn, Connection(self._place, deadline) as server:
                server.ask(f"delete-backup {word(str(path))}")

    def _on_node(self, path: Path) -> Path:
        return Path(self._place.dir, path.name)

    def _set(self, moves: bool, hold: str = "") -> None:
        with self._changed:
            self._moves, self._hold = moves, hold
            self._changed.wait_for(lambda: not moves or self._commands == 0, TURN_S_MAX)
            self._spaces.backup_point = hold.rpartition(" ")[2]
            self._changed.notify_all()

    def _step_through(self, server: Connection, target: Path, chance: float) -> list[str]:
        """The later points of a function are mostly those of a loop, and get less weight."""
        points = []
        while (point := server.ask(f"backup {word(str(target))} {'next' if chance else 'end'}")[0]) != "end":
            if random.random() >= chance / max(1, int(point.partition("#")[2]) - 1) ** 2:
                continue
            before = self._spaces.commands_done
            enough = before + random.randint(1, COMMANDS_AT_POINT_MAX)
            self._set(moves=False, hold=f"hold {target.name} {point}")
            poll(lambda: self._spaces.commands_done >= enough, time.time() + STAND_S_MAX, every_s=0.005)
            self._set(moves=True)
            points += [point] * (self._spaces.commands_done > before)
        return points

    def _copy(self, server: Connection, path: Path) -> None:
        """The last request shows that the server has lived all the time, so the disk has not lost its power meanwhile."""
        source, new = self._on_node(path) / "db", path / "new"
        try:
            files = listing(source)
            if files == self._copied.get(path):
                return
            shutil.rmtree(new, ignore_errors=True)
            shutil.copytree(source, new)
        except FileNotFoundError:
            files = []
            new.mkdir(exist_ok=True)
        except OSError as error:
            raise Refused(f"the checkpoint can't be copied: {error}") from error
        server.ask("life")
        shutil.rmtree(path / "db", ignore_errors=True)
        new.rename(path / "db")
        self._copied[path] = files
