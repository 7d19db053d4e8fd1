"""Tests holdfast_sdk.groups."""
from __future__ import annotations

import tempfile
import unittest
from collections.abc import Iterable

from holdfast_sdk.groups import LISTED_MAX, Groups, Rows, listed
from holdfast_sdk.messages import Contrast, Contrasted

LAYOUT = Rows("t", ["id", "text"], ["id"])


class GroupsTest(unittest.TestCase):
    def setUp(self) -> None:
        self.groups = Groups(self.enterContext(tempfile.TemporaryDirectory()))

    def fingerprint(self, lines: Iterable[str]) -> str:
        group = self.groups.read(LAYOUT, lambda file: file.writelines(f"{line}\n".encode() for line in lines))
        return group[0].fingerprint if group else ""

    def contrast(self, expected: Iterable[str], seen: Iterable[str]) -> Contrasted:
        return self.groups.contrast(Contrast(self.fingerprint(expected), self.fingerprint(seen)))

    def test_the_order_does_not_count_but_repetitions_do(self) -> None:
        self.assertEqual(self.fingerprint(["1\ta", "2\tb"]), self.fingerprint(["2\tb", "1\ta"]))
        self.assertNotEqual(self.fingerprint(["1\ta", "1\ta", "2\tb"]), self.fingerprint(["1\ta", "2\tb", "2\tb"]))
        self.assertNotEqual(self.fingerprint(["1\ta", "2\tb"]), self.fingerprint(["1\tb", "2\ta"]))

    def test_one_row_of_many_is_found(self) -> None:
        answer = self.contrast((f"{i}\tsame" for i in range(200_000)), (f"{i}\t{'same' * (i != 77_777)}" for i in range(200_000)))
        self.assertEqual(answer.expected, 200_000)
        self.assertEqual([(one.expected, one.seen) for one in answer.members], [(LAYOUT.member(b"77777\tsame"), LAYOUT.member(b"77777\t"))])

    def test_the_first_rows_are_listed_and_all_are_counted(self) -> None:
        members = self.contrast((f"{i}\ta" for i in range(3 * LISTED_MAX)), []).members
        self.assertEqual([one.expected and one.expected.name for one in members], [f"id={i}" for i in range(LISTED_MAX)])
        self.assertEqual(sum(1 + one.more for one in members), 3 * LISTED_MAX)

    def test_listed_rows_with_one_key_stay_apart(self) -> None:
        self.assertEqual([one.name for one in listed(LAYOUT, [b"1\ta", b"1\ta"])], ["id=1", "id=1 (copy 2)"])


if __name__ == "__main__":
    unittest.main()
