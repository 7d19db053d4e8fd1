"""Compares any number of rows in constant memory; see `is_group` and `contrast` in driver.proto.

A driver writes the members of a group to a file, a line for each and in any order. The group's fingerprint is the sum of
the lines' hashes. One file is kept for each fingerprint, so that the rows that differ can be found when the server that
had them is gone. Fingerprints hold only within one process.

Thread rule: one call at a time.
"""
from __future__ import annotations

import collections
import itertools
import os
import re
import subprocess
import tempfile
from collections.abc import Callable, Iterable, Iterator, Sequence
from hashlib import sha256
from pathlib import Path
from typing import BinaryIO

from holdfast_sdk.messages import Contrast, Contrasted, Objects

LISTED_MAX = 1000  # of the members that are missing, of those too many, and of those that have changed
_CHUNK_BYTES = 1 << 20
_SORT = ["sort", "--buffer-size=32M", "--parallel=1"]
_VALUE_BYTES_SHOWN = 80


def readable(value: bytes) -> str:
    """Returns a short text without line ends that differs if the value does."""
    text = value[:_VALUE_BYTES_SHOWN].decode(errors="backslashreplace")
    text = re.sub(r"[\x00-\x1f\x7f]", lambda control: repr(control[0])[1:-1], text)
    return text if len(value) <= _VALUE_BYTES_SHOWN else f"{text}... ({len(value)} bytes, hash {sha256(value).hexdigest()[:12]})"


class Layout:
    """Says what the lines of a group mean. They are passed without their ends."""

    may_repeat_lines = False  # A line that comes twice is then one member.

    def __init__(self, kind: str, parent: str) -> None:
        self.kind, self.parent = kind, parent

    def key(self, line: bytes) -> bytes:
        """Returns what identifies the member. Lines with the same key are versions of one member."""
        return line.partition(b"\t")[0]

    def member(self, line: bytes) -> Objects.Object:
        key, _, value = line.partition(b"\t")
        return Objects.Object(self.kind, readable(key), self.parent, readable(value))

    def is_equal(self, expected: bytes | None, seen: bytes | None) -> bool:
        """Returns whether two different lines mean the same. None stands for a member that is not there."""
        return False

    def defect(self, expected: bytes, seen: bytes) -> str:
        """Returns a sentence that names the known defect of a tool, if that turns one line into the other."""
        return ""


class Rows(Layout):
    """The rows of a table, with a tab between two columns. Without `key_columns`, all of a row identifies it."""

    def __init__(self, table: str, columns: Sequence[str], key_columns: Sequence[str]) -> None:
        super().__init__("row", f"table {table}")
        self.columns = list(columns)
        self._key = [i for i, column in enumerate(columns) if column in key_columns or not key_columns]

    def key(self, line: bytes) -> bytes:
        fields = line.split(b"\t")
        return b"\t".join(fields[i] for i in self._key)

    def member(self, line: bytes) -> Objects.Object:
        fields = [f"{column}={readable(field)}" for column, field in zip(self.columns, line.split(b"\t"))]
        return Objects.Object(self.kind, ", ".join(fields[i] for i in self._key), self.parent,
                              "\n".join(field for i, field in enumerate(fields) if i not in self._key))


def listed(layout: Layout, lines: Iterable[bytes]) -> list[Objects.Object]:
    """Returns an object for each line, as a table needs it that `commit` changes."""
    members = [layout.member(line) for line in sorted(lines)]
    times: collections.Counter[str] = collections.Counter()
    for member in members:
        times[member.name] += 1
        if times[member.name] > 1:
            member.name += f" (copy {times[member.name]})"
    return members


class Groups:
    """Keeps its files in a new folder below `parent`, which should lie in the run's work directory."""

    def __init__(self, parent: str) -> None:
        self._folder = Path(tempfile.mkdtemp(prefix="groups-", dir=parent))
        self._groups: dict[str, tuple[Layout, int]] = {}  # with the number of members, by fingerprint

    def read(self, layout: Layout, write: Callable[[BinaryIO], object]) -> list[Objects.Object]:
        """Returns the object of the group whose lines `write` puts into the open file, or none if there is no line."""
        descriptor, name = tempfile.mkstemp(dir=self._folder)
        draft = Path(name)
        with open(descriptor, "w+b", buffering=_CHUNK_BYTES) as file:
            write(file)
            file.seek(0)
            count = total = 0
            while chunk := file.read(_CHUNK_BYTES) + file.readline():
                lines = chunk.removesuffix(b"\n").split(b"\n")
                count, total = count + len(lines), total + sum(map(hash, lines))
        fingerprint = sha256(ascii((layout.kind, layout.parent, count, total)).encode()).hexdigest()[:32]
        if count == 0 or fingerprint in self._groups:
            draft.unlink()
        else:
            draft.rename(self._folder / fingerprint)
            self._groups[fingerprint] = layout, count
        return [Objects.Object(layout.kind, "", layout.parent, f"{count} in all", fingerprint=fingerprint, is_group=True)] if count else []

    def contrast(self, call: Contrast) -> Contrasted:
        old, count = self._groups[call.expected] if call.expected else (self._groups[call.seen][0], 0)
        new = self._groups[call.seen][0] if call.seen else old
        answer = Contrasted(expected=count)
        by_class: dict[tuple[bool, bool], list[Contrasted.Member]] = collections.defaultdict(list)
        for expected, seen in self._pairs(call, old, new):
            if old.is_equal(expected, seen):
                continue
            members = by_class[expected is None, seen is None]
            if len(members) == LISTED_MAX:
                members[-1].more += 1
                continue
            defect = old.defect(expected, seen) if expected is not None and seen is not None else ""
            members.append(Contrasted.Member(None if expected is None else old.member(expected),
                                             None if seen is None else new.member(seen), defect))
            answer.members.append(members[-1])
        return answer

    def _pairs(self, call: Contrast, old: Layout, new: Layout) -> Iterator[tuple[bytes | None, bytes | None]]:
        """Yields the lines that only one side has, in the order of their keys. Two that have the same key come together."""
        files = [str(self._folder / fingerprint) if fingerprint else os.devnull for fingerprint in (call.expected, call.seen)]
        keyed = self._folder / "keyed"
        for file in set(files) - {os.devnull}:
            self._run([*_SORT, *["--unique"] * old.may_repeat_lines, "-o", file, file])
        with keyed.open("wb") as output:
            for side, layout, hidden in ((b"0", old, "-23"), (b"1", new, "-13")):
                self._run(["comm", hidden, *files], self._folder / "only")
                for line in _lines_of(self._folder / "only"):
                    key = layout.key(line)
                    # With its length in front, a number sorts by its size.
                    output.write(b"%08x%s %s %s\n" % (len(key), key.hex().encode(), side, line))
        self._run([*_SORT, "-o", str(keyed), str(keyed)])
        for _, entries in itertools.groupby((line.split(b" ", 2) for line in _lines_of(keyed)), lambda entry: entry[0]):
            sides: dict[bytes, list[bytes]] = {b"0": [], b"1": []}
            for _, side, line in entries:
                sides[side].append(line)
            yield from itertools.zip_longest(sides[b"0"], sides[b"1"])

    def _run(self, words: list[str], output: Path = Path(os.devnull)) -> None:
        with output.open("wb") as file:
            subprocess.run(words, stdin=subprocess.DEVNULL, stdout=file, check=True,
                           env={**os.environ, "LC_ALL": "C", "TMPDIR": str(self._folder)})


def _lines_of(path: Path) -> Iterator[bytes]:
    with path.open("rb") as file:
        yield from (line.removesuffix(b"\n") for line in file)
