"""Follows the content of each space from command to command, so that busy spaces are checked too.

Holdfast itself compares only spaces that rest. Here a space is read before and after each command. Properties:
1. It changes only by its commands, and not by those that only reorganise data. A crash may take back what was not synced.
2. An imported column family has the rows of the exported one.
3. A backup holds one of the states that the space had while the backup ran.

Thread rule: a space gets one call at a time, and one backup runs at a time.
"""
from __future__ import annotations

import contextlib
import threading
from collections.abc import Iterator
from dataclasses import dataclass

from holdfast_sdk import Refused
from holdfast_sdk.content import differences
from holdfast_sdk.record import notes
from rocksdb_client import Connection, Content, Ended, ErrorReply
from rocksdb_commands import IN_MANIFEST, IN_STEPS, NEUTRAL

# The states of a space during a backup, each after the command that led to it. The first one has no command.
Moments = list[tuple[str, Content]]
LINES_SHOWN = 6


@dataclass
class Space:
    content: Content | None  # None: unknown
    life: str = ""  # of the server in whose memory a part of the content is; empty if all is durable
    running: str = ""  # the command that is on its way; one that got no reply in time stays so
    at_zero: Content | None = None  # the content when a snapshot got the sequence number 0
    meets_zero: bool = False  # That was during the running command, which adds files. Their rows may have that number too.


def lines_about(expected: Content, found: Content) -> list[str]:
    return [f"{one.key} is {one.found or 'missing'}, and should be {one.expected or 'absent'}"
            for one in differences(expected, found)[:LINES_SHOWN]]


def rows_of(content: Content, family: str) -> Content:
    start = f"row: {family}:"
    return {key[len(start):]: value for key, value in content.items() if key.startswith(start)}


def distance_of(state: Content, found: Content) -> int:
    """Counts the differences. A column family that only one side has counts once, whatever its rows, since one command drops it."""
    keys = [one.key for one in differences(state, found)]
    rows_of_lone_families = tuple(f"row: {key.removeprefix('family: ')}:" for key in keys if key.startswith("family: "))
    return sum(not key.startswith(rows_of_lone_families) for key in keys)


def shows(state: Content, key: str, found: Content) -> bool:
    """Says whether `found` has the last write to a key of the state. A merge appends its value to any other, after a comma."""
    return key in state and key in found and state[key].split(",")[-1] in found[key].split(",")


def first_lacked(states: list[Content], near: int, found: Content) -> int:
    """Each difference from the state `near` is blamed on the command that it lacks, or else on the next one."""
    def lacks(i: int, key: str) -> bool:
        return states[i].get(key) != states[i - 1].get(key) and not shows(states[i], key, found) and all(
            state[key] != found.get(key) for state in states[i:] if key in state)

    return min(max((i for i in range(1, near + 1) if lacks(i, one.key)), default=near + 1)
               for one in differences(states[near], found))


def how_torn(moments: Moments, found: Content) -> tuple[str, list[str]]:
    """Says how a restore differs from the states of its backup. The command that it names is a guess, to tell causes apart."""
    states = [state for _, state in moments]
    distances = [distance_of(state, found) for state in states]
    guesses = [(first_lacked(states, i, found), i) for i, distance in enumerate(distances) if distance == min(distances)]
    # The restore has come at least as far as its newest value, even if it lacks so much that an older state is nearer.
    reached = max((next((i for i, state in enumerate(states) if state.get(key) == found[key]), 0) for key in found), default=0)
    guesses.append((first_lacked(states, reached, found), reached))
    # The newest write that it has may also be a deletion.
    deleted = max((next((i for i, state in enumerate(states) if key not in state), 0) for key in states[0] if key not in found), default=0)
    if deleted > reached:
        guesses.append((first_lacked(states, deleted, found), deleted))
    # Writes are so frequent that one of them often fits by chance.
    lacked, near = min(guesses, key=lambda guess: guess[0] == len(states) or moments[guess[0]][0].startswith("write"))
    details = ["compared with the nearest of its states:", *lines_about(states[near], found)]
    if lacked == len(states):
        return "is restored to a state that it never had during the backup", details
    command = moments[lacked][0]
    return (f"is restored without a command {command.split()[0]}, but not as it was before that",
            [f"the command came during the backup: {command}", *details])


class Spaces:
    def __init__(self, syncs: bool, saves_wal: bool) -> None:
        self.commands_done = 0
        self.backup_point = ""  # where the running backup stands, if it does
        self.contradictions: list[str] = []
        self._syncs = syncs
        # Without a WAL nothing orders writes with the commands that go straight to the MANIFEST.
        self._unordered = IN_STEPS if saves_wal else IN_STEPS | IN_MANIFEST
        self._lock = threading.Lock()
        self._spaces: dict[str, Space] = {}
        self._moments: dict[str, Moments] = {}  # of the backup that runs; a space whose states are unknown has none
        self._is_saving = False

    def __getitem__(self, prefix: str) -> Space:
        with self._lock:
            if prefix not in self._spaces and self._is_saving:
                self._moments[prefix] = [("", {})]
            return self._spaces.setdefault(prefix, Space({}))

    def prefixes(self) -> list[str]:
        return list(self._spaces)

    def read(self, server: Connection, prefix: str, persists: bool = False) -> Content:
        """Returns the content after it has checked property 1."""
        space, life = self[prefix], server.ask("life")[0]
        if persists:
            server.ask("persist")
        found = self._dump(server, prefix)
        with self._lock:
            if space.content is None or space.life not in ("", life):
                self._moments.pop(prefix, None)
                space.life = life
            elif found != space.content:
                self._contradict(prefix, "has changed without a command", lines_about(space.content, found))
            space.content = None if space.running else found
            if persists:
                space.life = ""
        return found

    def run(self, server: Connection, prefix: str, name: str, text: str) -> None:
        """Raises Refused if the command is over and has not succeeded."""
        space, verb, refusal = self[prefix], text.split()[0], None
        try:
            before, life = self.read(server, prefix), server.ask("life")[0]
            with self._lock:
                space.running, space.meets_zero = verb, False
                if verb in self._unordered:
                    self._moments.pop(prefix, None)
            try:
                if server.ask(text) == ["0"] and verb == "snapshot":
                    self._note_snapshot_at_zero()
            except ErrorReply as error:
                refusal = error
            finally:
                notes().command("db", text, name, refused=refusal is not None)
            after = self._dump(server, prefix)
        except Exception as error:
            is_over = isinstance(error, (Ended, Refused))
            with self._lock:
                if space.running and verb not in NEUTRAL:
                    space.content = None
                    self._moments.pop(prefix, None)
                if is_over or verb in NEUTRAL:
                    space.running = ""
            raise Refused(f"{text}: {error}") if is_over else error
        with self._lock:
            space.content, space.running = after, ""
            if space.meets_zero:
                space.at_zero = after
            self.commands_done += 1
            if after != before and not self._syncs:
                space.life = life
            if after != before and prefix in self._moments:
                self._moments[prefix].append((text + f" (at {self.backup_point})" * bool(self.backup_point), after))
        if verb in NEUTRAL and after != before:
            self._contradict(prefix, f"was changed by {verb}", lines_about(before, after))
        if verb == "copy" and not refusal:
            if lines := lines_about(*(rows_of(after, family) for family in text.split()[1:3])):
                self._contradict(prefix, "has an imported family that differs from the exported one", lines)
        if refusal:
            raise Refused(f"{text}: {refusal}")

    @contextlib.contextmanager
    def saving(self, life: str) -> Iterator[dict[str, Moments]]:
        """Collects the moments of a backup. They are complete when the block has ended."""
        with self._lock:
            self._is_saving = True
            moments = self._moments = {
                prefix: [("", space.content)] for prefix, space in self._spaces.items()
                if space.content is not None and space.life in ("", life) and space.running not in self._unordered}
        try:
            yield moments
        finally:
            with self._lock:
                for prefix, space in self._spaces.items():
                    if space.running and space.running not in NEUTRAL:  # The backup may have what it has done so far.
                        moments.pop(prefix, None)
                self._is_saving, self._moments = False, {}

    def check_restore(self, server: Connection, moments: dict[str, Moments]) -> None:
        """Checks property 3. REQUIRES: nothing was written since the restore."""
        for prefix in {*self._spaces, *moments}:
            self._spaces[prefix] = Space(content=None)
            with contextlib.suppress(ErrorReply):
                found = self.read(server, prefix)
                if moments.get(prefix) and all(found != state for _, state in moments[prefix]):
                    self._contradict(prefix, *how_torn(moments[prefix], found))

    def _note_snapshot_at_zero(self) -> None:
        with self._lock:
            for space in self._spaces.values():
                space.at_zero, space.meets_zero = space.content, space.running in ("ingest", "copy")

    def _dump(self, server: Connection, prefix: str) -> Content:
        try:
            return server.pairs(f"dump {prefix}")
        except ErrorReply as error:
            self._contradict(prefix, "can't be read", [str(error)])
            raise

    def _contradict(self, prefix: str, what: str, details: list[str]) -> None:
        at_zero = self._spaces[prefix].at_zero or {}
        if any(line.startswith("row: ") and line.partition(" is ")[0] in at_zero for line in details):  # This tells causes apart.
            details = [*details, "such a row was there when a snapshot was taken at the sequence number 0"]
        self.contradictions.append("\n".join([f'the space "{prefix[:-1]}" {what}', *details]))
