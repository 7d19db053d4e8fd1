#!/usr/bin/env python3
"""The table of codes, the checkers that use it and the page of the manual agree.

usage: codes_test.py HOLDFAST
"""

import pathlib
import re
import subprocess
import sys
import unittest

HOLDFAST = sys.argv.pop()
ROOT = pathlib.Path(__file__).resolve().parent.parent
TABLES = ROOT / "harness/check/violation"


def codes(*arguments: str) -> "subprocess.CompletedProcess[str]":
    return subprocess.run([HOLDFAST, "codes", *arguments], text=True, capture_output=True, timeout=60, check=False)


def listed(*arguments: str) -> set[str]:
    return {line.split()[0] for line in codes(*arguments).stdout.splitlines()}


class CodesTest(unittest.TestCase):
    def test_the_page_is_not_stale(self) -> None:
        self.assertEqual((ROOT / "docs/reference/codes.md").read_text(), codes("--markdown").stdout,
                         "run `holdfast codes --markdown > docs/reference/codes.md`")

    def test_checkers_report_all_codes_of_the_table_and_no_others(self) -> None:
        checkers = "|".join({code.split(".")[0] for code in listed()})
        used: set[str] = set()
        for source in [*ROOT.glob("harness/**/*.cc"), *ROOT.glob("harness/**/*.h")]:
            # Plans name steps and messages in the form of codes, such as "schedule.create".
            names_steps = source.is_relative_to(ROOT / "harness/plan") or source.stem == "message_kinds"
            if source.parent != TABLES and not source.stem.endswith("_test") and not names_steps:
                used.update(re.findall(rf'"((?:{checkers})\.[a-z-]+)"', source.read_text()))
        self.assertEqual({name for name in used if not name.endswith((".sh", ".log", ".json", ".asked"))}, listed())

    def test_no_released_code_is_gone(self) -> None:
        released = set(re.findall(r'\{"([a-z-]+\.[a-z-]+)",', (TABLES / "released_wording.cc").read_text()))
        self.assertIn("counters.lost", released)
        self.assertLessEqual(released, listed())

    def test_a_prefix_selects_and_an_unknown_one_is_refused(self) -> None:
        self.assertEqual(listed("consumers"), {"consumers.never-delivered", "consumers.redelivered"})
        refused = codes("nothing")
        self.assertEqual((refused.returncode, refused.stdout, refused.stderr.count("\n")), (2, "", 1))


if __name__ == "__main__":
    unittest.main()
