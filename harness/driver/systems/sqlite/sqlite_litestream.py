"""Litestream as a service of the node, and backups that are points of its replica.

The replica is a folder outside the node, which no fault strikes, as a bucket would be. A backup is complete when
`litestream sync -wait` has succeeded. Its folder has:

    replica   the replica as it was right afterwards
    later     a link to the replica that Litestream went on writing, compacting and expiring
    point     the option of `litestream restore` that names the backup's moment in `later`
"""
from __future__ import annotations

import contextlib
import datetime
import http.client
import json
import os
import re
import shutil
import socket
import subprocess
import sys
import threading
import time
from pathlib import Path

from holdfast_sdk import Refused, require, tools
from holdfast_sdk.polling import eventually, poll, time_left
from sqlite_settings import Settings
from sqlite_shell import Database
from sqlite_wal_restarts import DISABLED, DOWN, UNLOCKED, WalRestarts, has_read_lock

RESTART_S = 0.1  # as RestartSec of systemd
START_S = 4
FIRST_SNAPSHOT_S = 2.5
AFTER_THE_END = "timestamp does not exist"  # Litestream refuses a time after its last file.
TICK_S = 0.002  # Litestream's times have whole milliseconds.


class Litestream:
    def __init__(self, database: Database, replica: str) -> None:
        self._database, self._machine, self._replica = database, database.machine, replica
        self._config, self._socket = replica + ".yml", database.machine.dir + ".socket"
        Path(self._config).write_text(database.settings.litestream_config(database.path, replica, self._socket))
        self._process: subprocess.Popen[bytes] | None = None
        self._lock = threading.Lock()  # of _process and _is_wanted
        self._is_wanted, self._is_disabled, self._is_retired = True, False, False
        self._is_settled = False
        self._restarts, self._has_opened = WalRestarts(replica), False
        threading.Thread(target=self._supervise, daemon=True).start()

    def retire(self) -> None:
        with self._lock:
            self._is_retired = True

    def panics(self) -> list[str]:
        log = Path(self._machine.log)
        found = re.search(r"^(panic|fatal error): .*(\n.*){0,14}", log.read_text(errors="replace") if log.exists() else "", re.M)
        return ["Litestream has crashed: " + found[0]] if found else []

    def settle(self, deadline: float) -> None:
        """Waits for the first copy and the first snapshot, once. Otherwise most backups of a short plan would be these."""
        if not self._is_settled:
            self._is_settled = True
            self.start(deadline)
            poll(lambda: any(Path(self._replica).glob("ltx/9/*.ltx")), min(deadline, time.time() + FIRST_SNAPSHOT_S))

    def start(self, deadline: float) -> int:
        """Waits until the replica has all commits, and returns the id of its last transaction."""
        with self._lock:
            self._is_wanted = True
            self._launch()
        if self._is_disabled:
            self._restarts.note(DISABLED)
            self._control("start", deadline)
            self._is_disabled = False
        txid = eventually(lambda: self._sync(deadline), min(deadline, time.time() + START_S))
        self._has_opened = True
        return txid

    def stop(self, deadline: float, is_killed: bool = False) -> None:
        with self._lock:
            self._is_wanted, process = False, self._process
        if process:
            process.kill() if is_killed else process.terminate()
            try:
                process.wait(min(time_left(deadline), START_S))
            except subprocess.TimeoutExpired:
                process.kill()  # as a service manager does
                process.wait(time_left(deadline))

    def disable(self, deadline: float) -> None:
        self._has_opened = False
        self._control("stop", deadline)
        self._is_disabled = True

    def run_alone(self, words: list[str], deadline: float) -> None:
        """Runs a command for which the service has to be stopped, and leaves it stopped."""
        self.stop(deadline)
        self._restarts.note(DOWN)
        command = ["litestream", words[0], "-config", self._config, *(words[1:] or [self._database.path])]
        tools.finish(self._machine.start(command, stderr=subprocess.STDOUT), "litestream", deadline)

    def save(self, path: Path, deadline: float) -> str:
        txid = self.start(deadline)
        time.sleep(TICK_S)
        now = datetime.datetime.now(datetime.timezone.utc).isoformat(timespec="milliseconds")
        time.sleep(TICK_S)
        require(poll(lambda: _link_files(self._replica, path / "replica"), deadline, 0.001), "the replica never rests")
        (path / "later").symlink_to(self._replica)
        point = {"latest": "", "txid": f"-txid={txid:016x}", "time": f"-timestamp={now}"}[restore_target(self._database.settings)]
        (path / "point").write_text(point)
        return f"litestream sync -wait, at transaction {txid:x}; {self._restarts.text()}; restored with {point or 'no option'}"

    def _control(self, word: str, deadline: float) -> None:
        command = ["litestream", word, "-socket", self._socket, self._database.path]
        tools.finish(self._machine.start(command, stderr=subprocess.STDOUT), "litestream", deadline)

    def _sync(self, deadline: float) -> int:
        """Sends the request of `litestream sync -wait`. A start of that program takes longer than all else in a backup."""
        try:
            with contextlib.closing(http.client.HTTPConnection("localhost")) as connection:
                connection.sock = socket.socket(socket.AF_UNIX)
                connection.sock.settimeout(time_left(deadline))
                connection.sock.connect(self._socket)
                connection.request("POST", "/sync", json.dumps({"path": self._database.path, "wait": True}))
                response = connection.getresponse()
                text = response.read().decode(errors="replace")
        except (OSError, http.client.HTTPException) as error:
            raise Refused(f"Litestream does not answer: {error}") from error
        require(response.status == http.client.OK, text)
        return int(json.loads(text)["txid"])

    def _launch(self) -> None:
        if self._is_wanted and not self._is_retired and (self._process is None or self._process.poll() is not None):
            self._restarts.note(DOWN)
            self._has_opened = False
            with open(self._machine.log, "ab") as log:
                self._process = self._machine.start(["litestream", "replicate", "-config", self._config], stdout=log,
                                                    stderr=subprocess.STDOUT)
            self._is_disabled = False

    def _supervise(self) -> None:
        while not self._is_retired:
            with self._lock, contextlib.suppress(Refused):
                self._launch()
                self._watch_lock()
            self._restarts.read_new_files()
            time.sleep(RESTART_S)

    def _watch_lock(self) -> None:
        """From the moment at which it has opened the database, Litestream should always have its read lock."""
        if self._process is None or not self._is_wanted or self._is_disabled:
            return
        if has_read_lock(self._process.pid):
            self._has_opened = True
        elif self._has_opened and self._process.poll() is None:
            self._restarts.note(UNLOCKED)


def restore_target(settings: Settings) -> str:
    """A restore to a time gives an earlier state once the files of that time have expired, as the manual says."""
    return "latest" if (settings["restore_to"], settings["retention"]) == ("time", "short") else settings["restore_to"]


def restore(backup: Path, target: str, settings: Settings, deadline: float) -> Path:
    """Returns the replica that it has used."""
    def attempt(replica: Path, *options: str) -> Path:
        command = ["litestream", "restore", *options, "-o", target, f"file://{replica.resolve()}"]
        try:
            tools.finish(subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT),
                         "litestream", deadline)
        except tools.ToolFailed as error:
            raise Refused(re.sub(r'time=\S+ level=ERROR msg="failed to run" error=', "", error.errors)) from error
        return replica

    if point := (backup / "point").read_text():
        try:
            return attempt(backup / "later", point)
        except Refused as error:
            if AFTER_THE_END in str(error):
                return attempt(backup / "later")
            if settings["retention"] != "short":
                raise
            print("the transaction may have expired, so the older replica is used:", error, file=sys.stderr)
    return attempt(backup / "replica")


def _link_files(replica: str, target: Path) -> bool:
    """Litestream never changes a finished file, so links are a copy. It is of one moment if the list has not changed."""
    def files() -> dict[Path, int]:
        return {path.relative_to(replica): path.stat().st_ino for path in Path(replica).rglob("*.ltx")}

    shutil.rmtree(target, ignore_errors=True)
    try:
        before = files()
        for name in before:
            (target / name).parent.mkdir(parents=True, exist_ok=True)
            os.link(Path(replica, name), target / name)
        return before == files()
    except FileNotFoundError:
        return False
