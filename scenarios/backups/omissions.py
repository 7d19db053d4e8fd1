"""Property: a driver's reader notices every change that the system's own dump shows, and no other.

A schema with every feature is dumped. Each statement of the dump and each optional clause is left out in turn, and the rest
is restored. If the dump of the result differs, the reader must show a difference that Holdfast's checker rejects. Nothing here
knows a grammar: a clause is optional if the server takes the statement without it.
"""
from __future__ import annotations

import abc
import collections
import re
import shutil
import sys
import tempfile
import unittest
from collections.abc import Iterator
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "harness/driver/sdk"))
from holdfast_sdk.groups import Groups  # noqa: E402
from holdfast_sdk.messages import Contrast, Objects  # noqa: E402

TOKEN = re.compile(r"""'(?:[^']|'')*'|"(?:[^"]|"")*"|`(?:[^`]|``)*`|(\$\w*\$).*?\1|/\*M?!\d*|\*/|[\w.]+|\S""", re.DOTALL)
UNITS_OF_A_CLAUSE_MAX = 12
Span = tuple[int, int]


class Scratch(abc.ABC):
    """A server of the test's own, with the reader of its driver."""

    groups: Groups

    @abc.abstractmethod
    def restore(self, statements: list[str]) -> list[str]:
        """Replaces all that the server holds by what the statements make. Returns the errors, none of which stops it."""

    @abc.abstractmethod
    def dump(self) -> list[str]:
        """Returns the statements of the system's own dump."""

    @abc.abstractmethod
    def read(self) -> list[Objects.Object]:
        pass

    @abc.abstractmethod
    def first_accepted(self, before: list[str], series: list[list[str]]) -> list[str]:
        """Returns of each series the first statement, if any, that the server takes after those before."""

    def create(self, schema: str) -> None:
        """Makes the original."""
        if errors := self.restore([schema]):
            raise AssertionError(errors)


def quick_folder() -> tempfile.TemporaryDirectory[str]:
    """Returns a temporary folder for a server, which is in memory if there is room."""
    has_room = Path("/dev/shm").is_dir() and shutil.disk_usage("/dev/shm").free > 2**30
    return tempfile.TemporaryDirectory(dir="/dev/shm" if has_room else None)


def topics_of(schema: Path) -> dict[str, str]:
    """Returns the independent parts of a schema, each of which begins with a line "-- Topic: NAME"."""
    _, *parts = re.split(r"^-- Topic: (.*)\n", schema.read_text("utf-8"), flags=re.MULTILINE)
    return dict(zip(parts[::2], parts[1::2]))


def _levels(statement: str) -> Iterator[list[Span]]:
    """Yields the units of the statement, and those within each pair of parentheses. A unit is a token or such a pair."""
    levels: list[list[Span]] = [[]]
    for token in TOKEN.finditer(statement):
        if token[0] == ")" and len(levels) > 1:
            yield levels.pop()
            levels[-1][-1] = (levels[-1][-1][0], token.end())
            continue
        levels[-1].append(token.span())
        if token[0] == "(":
            levels.append([])
    yield from levels


def shortened(statement: str) -> Iterator[list[str]]:
    """Yields for each place at which a clause may begin the statement without ever more of what follows."""
    for units in _levels(statement):
        texts = [statement[begin:end] for begin, end in units]
        for first, text in enumerate(texts):
            if first == 0 or text in (",", "(") or text.startswith("(") or text.isupper():
                ends = [end for _, end in units[first:first + UNITS_OF_A_CLAUSE_MAX]]
                ends = [end for end in ends if statement[end - 1] != ";" and (first > 0 or statement[end:] != ";")]
                yield [statement[:units[first][0]] + " " + statement[end:] for end in ends]


def differences(expected: list[Objects.Object], seen: list[Objects.Object], groups: Groups) -> list[str]:
    """Returns the objects for which harness/check/backups would reject the restore."""
    old, new = ({(one.kind, one.name, one.parent): one for one in objects} for objects in (expected, seen))
    wholes = {one.parent or f"{one.kind} {one.name}" for one in expected}
    found = []
    for key in sorted({*old, *new}):
        was, now = old.get(key), new.get(key)
        if was and now and (was.fingerprint or was.value) == (now.fingerprint or now.value):
            continue
        if was and now and was.is_position and (int(now.value) < int(was.value)) == was.descends:
            continue
        if not was and (key[2] or f"{key[0]} {key[1]}") not in wholes:
            continue
        if was and now and was.is_group and not groups.contrast(Contrast(was.fingerprint, now.fingerprint)).members:
            continue
        found.append(f"{key}: {was and was.value!r} became {now and now.value!r}")
    return found


def check_topic(test: unittest.TestCase, scratch: Scratch, schema: str, counts: collections.Counter[str], step: int = 1) -> None:
    """Tries every `step`-th omission, and adds to the counts."""
    scratch.create(schema)
    statements, original = scratch.dump(), scratch.read()
    test.assertEqual(scratch.restore(statements), [])
    test.assertEqual(differences(original, scratch.read(), scratch.groups), [])
    right = scratch.dump()
    omissions = []
    for i, statement in enumerate(statements):
        shorter = scratch.first_accepted(statements[:i], list(shortened(statement)))
        omissions += [(i, rest) for rest in ["", *{" ".join(rest.split()): rest for rest in shorter}.values()]]
    for i, rest in omissions[::step]:
        what = "clauses" if rest else "statements"
        counts[f"{what} left out"] += 1
        scratch.restore([*statements[:i], *[rest] * bool(rest), *statements[i + 1:]])
        restored = scratch.read()
        is_shown, found = scratch.dump() != right, differences(original, restored, scratch.groups)
        if not found and any(one.is_position and one not in restored for one in original):
            counts["a sequence is at a later position, which is right"] += 1
            continue
        counts["shown by the dump"] += is_shown
        counts["of these, noticed"] += is_shown and bool(found)
        counts["noticed, though the dump is the same"] += bool(found) and not is_shown
        with test.subTest(statement=statements[i], rest=rest):
            test.assertTrue(found or not is_shown, "the dump differs, and the reader shows no difference")


def check_schema(test: unittest.TestCase, scratch: Scratch, schema: Path, step: int = 1) -> None:
    counts: collections.Counter[str] = collections.Counter()
    for topic, text in topics_of(schema).items():
        with test.subTest(topic=topic):
            check_topic(test, scratch, text, counts, step)
    print("\n" + "".join(f"{name}: {count}\n" for name, count in counts.items()))
    test.assertGreater(counts["shown by the dump"], 0)
