"""Notes of what a driver really does, from which Holdfast makes a script for a finding (Act in driver.proto).

The notes that a method takes go out with its answer. Another thread can add to them if it is given the same object.
"""
from __future__ import annotations

import threading
import time
from typing import Literal

from holdfast_sdk.messages import Act, Maintain


class Notes:
    """Each method is called when its act is over."""

    def __init__(self) -> None:
        self.acts: list[Act] = []

    def command(self, client: str, text: str, name: str = "", refused: bool = False) -> None:
        self._add(Act(command=Act.Typed(client, text, name, refused)))

    def procedure(self, kind: str, node: int) -> None:
        self._add(Act(maintain=Maintain(node, kind)))

    def mark(self, mark: Literal["backup_begins", "backup_ends"]) -> None:
        self._add(Act(mark=mark))

    def _add(self, act: Act) -> None:
        act.at_us = time.monotonic_ns() // 1000
        self.acts.append(act)


class _OfThread(threading.local):
    def __init__(self) -> None:
        self.notes = Notes()


_present = _OfThread()


def notes() -> Notes:
    """Returns the notes of the request that this thread answers."""
    return _present.notes


def begin_notes() -> Notes:
    _present.notes = Notes()
    return _present.notes
