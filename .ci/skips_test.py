#!/usr/bin/env python3
"""Tests .ci/skips on what ctest really writes for a small project with each kind of skipped test."""
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

SKIPS = Path(__file__).resolve().with_name("skips")
GOOGLETEST = """[ RUN      ] Disk.Works
[       OK ] Disk.Works (0 ms)
[ RUN      ] Kinds/Disk.LosesPower/0
disk_test.cc:12: Skipped
no /dev/fuse
[  SKIPPED ] Kinds/Disk.LosesPower/0 (1 ms)
[  SKIPPED ] 1 test, listed below:
[  SKIPPED ] Kinds/Disk.LosesPower/0
"""
UNITTEST = """import unittest
class Page(unittest.TestCase):
    def test_opens(self):
        "It has a line of documentation."
        self.skipTest("no browser")
    def test_works(self): pass
unittest.main()
"""
TESTS = {
    "passes": "add_test(passes true)",
    "google": "add_test(google cat google.txt)",
    "verbose": f'add_test(verbose "{sys.executable}" page.py -v)',
    "quiet": f'add_test(quiet "{sys.executable}" page.py)',
    "status": 'add_test(status sh -c "echo no server && exit 77")\n'
              "set_tests_properties(status PROPERTIES SKIP_RETURN_CODE 77)",
    "disabled": "add_test(disabled true)\nset_tests_properties(disabled PROPERTIES DISABLED ON)",
}


class Skips(unittest.TestCase):
    def check(self, test: str, allowed: str = "") -> subprocess.CompletedProcess[str]:
        with tempfile.TemporaryDirectory() as folder:
            files = {"CTestTestfile.cmake": f"add_test(other true)\n{TESTS[test]}\n", "google.txt": GOOGLETEST,
                     "page.py": UNITTEST, "allowed": allowed}
            for name, text in files.items():
                Path(folder, name).write_text(text)
            subprocess.run(["ctest", "--quiet", "--output-junit", "junit.xml"], cwd=folder, check=True)
            return subprocess.run([SKIPS, "junit.xml", "allowed"], cwd=folder, capture_output=True, text=True)

    def test_a_run_without_skips_passes(self) -> None:
        self.assertEqual(self.check("passes").returncode, 0)

    def test_each_kind_of_skip_fails_unless_it_is_listed(self) -> None:
        lines = {"google": "google/Kinds/Disk.LosesPower/0 | no /dev/fuse",
                 "verbose": "verbose/Page.test_opens | no browser",
                 "quiet": "quiet/unittest | 1 tests that it does not name",
                 "status": "status | no server", "disabled": "disabled | Disabled"}
        for test, line in lines.items():
            with self.subTest(test):
                done = self.check(test)
                self.assertEqual((done.returncode, done.stdout.count("NOT TESTED")), (1, 1))
                self.assertIn(line, done.stdout)
                self.assertEqual(self.check(test, line).returncode, 0)

    def test_a_listed_test_needs_the_same_reason(self) -> None:
        self.assertEqual(self.check("google", "google/* | no loop device").returncode, 1)
        self.assertIn("needs its reason", self.check("google", "google/*").stderr)


if __name__ == "__main__":
    unittest.main()
