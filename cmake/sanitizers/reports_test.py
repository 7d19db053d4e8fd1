#!/usr/bin/env python3
"""Property: a report of a sanitizer fails a test, even if its process is a child whose status and output nobody reads.

Usage: reports_test.py MISTAKES HOLDFAST, both built with the sanitizers.
"""
import shlex
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

LAUNCHER = Path(__file__).resolve().with_name("fail_on_reports.sh")
MISTAKES, HOLDFAST = sys.argv.pop(1), sys.argv.pop(1)
REPORTS = {"overflow": "signed integer overflow", "use-after-free": "heap-use-after-free", "leak": "detected memory leaks"}


def unnoticed(mistake: str) -> str:
    return f"{shlex.quote(MISTAKES)} {mistake} >/dev/null 2>&1 || true"


class Reports(unittest.TestCase):
    def launch(self, *words: str) -> subprocess.CompletedProcess[str]:
        with tempfile.TemporaryDirectory() as folder:
            return subprocess.run([LAUNCHER, *words], cwd=folder, text=True, capture_output=True, check=False)

    def test_without_a_report_the_status_is_that_of_the_test(self) -> None:
        for status in (0, 1, 77):
            done = self.launch("sh", "-c", f"{unnoticed('none')}; exit {status}")
            self.assertEqual((done.returncode, done.stdout), (status, ""))

    def test_each_kind_of_report_fails_the_test(self) -> None:
        for mistake, report in REPORTS.items():
            with self.subTest(mistake):
                done = self.launch("sh", "-c", unnoticed(mistake))
                self.assertEqual(done.returncode, 1)
                self.assertIn(report, done.stdout)

    def test_a_report_leaves_the_sandbox(self) -> None:
        done = self.launch(HOLDFAST, "run", "--system=sqlite", f"--save={unnoticed('use-after-free')}; false", "--restore=true",
                           "--plans=1", "--seed=1", "--jobs=1", "--faults=none")
        if "--no-sandbox" in done.stdout + done.stderr:
            self.skipTest("this user can't have a sandbox")
        self.assertRegex(done.stdout, r"(?s)a sanitizer has reported, in report\.sanitizer_mistakes.*heap-use-after-free")


if __name__ == "__main__":
    unittest.main(verbosity=2)
