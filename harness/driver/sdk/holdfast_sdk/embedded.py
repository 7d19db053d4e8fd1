"""Processes on a node of a system without a server (Description.embedded in driver.proto).

Holdfast's crashes, pauses and losses of power strike every process that is started here, and no other one.
"""
from __future__ import annotations

import fcntl
import os
import subprocess
import time
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import IO

from holdfast_sdk.messages import Place
from holdfast_sdk.outcomes import Refused
from holdfast_sdk.polling import poll

_START_S = 5


class Machine:
    def __init__(self, place: Place) -> None:
        self.dir = place.dir
        self.log = place.dir + ".log"  # A finding shows the end of this file.

    def start(self, words: Sequence[str], *, env: Mapping[str, str] | None = None, stdin: int = subprocess.DEVNULL,
              stdout: int | IO[bytes] = subprocess.PIPE, stderr: int = subprocess.PIPE) -> subprocess.Popen[bytes]:
        """Raises Refused while the node is down or paused."""
        with open(self.dir + ".lock", "rb") as gate:
            try:
                fcntl.flock(gate, fcntl.LOCK_SH | fcntl.LOCK_NB)
            except BlockingIOError as error:
                raise Refused("the node is down or paused") from error
            try:
                process = subprocess.Popen(words, env={**os.environ, **(env or {}), "HOLDFAST_NODE": self.dir}, bufsize=0,
                                           stdin=stdin, stdout=stdout, stderr=stderr)
                poll(lambda: process.poll() is not None or _has_environment(process.pid), time.time() + _START_S, 0.0002)
            finally:
                fcntl.flock(gate, fcntl.LOCK_UN)  # A child of another thread may have the file open for a moment.
        return process


def _has_environment(pid: int) -> bool:
    """Linux shows it only some time after the program was loaded."""
    try:
        return b"HOLDFAST_NODE=" in Path(f"/proc/{pid}/environ").read_bytes()
    except ProcessLookupError:
        return False
