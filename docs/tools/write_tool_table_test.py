#!/usr/bin/python3
"""The table of tools has the present defects, and takes only campaigns that prove what it says."""
import json
import shlex
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
LIST = {"entries": 12, "done": 12, "is_whole": True, "not_struck": 0}
COMMAND = shlex.join(["holdfast", "run", f"--recipe={HERE.parent.parent}/scenarios/recipes/sqlite-dump"])
CAMPAIGN = {"command": COMMAND, "verdict": "PASS", "causes": [], "backups": {"list": LIST},
            "notes": ["the recipe's tool was v1.2", "the system under test was sqlite 3.4"],
            "counts": [{"name": "restores chaos", "times": 1234}]}


class ToolTable(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.page = Path(shutil.copy(HERE.parent / "tools.md", self.folder))
        self.shipped = self.page.read_text()
        (self.folder / "sqlite-dump").mkdir()

    def errors_of(self, *words: str) -> str:
        done = subprocess.run([sys.executable, "-B", HERE / "write_tool_table.py", f"--page={self.page}", *words, "sqlite-dump"],
                              stderr=subprocess.PIPE, text=True, check=False)
        self.assertEqual(done.returncode != 0, bool(done.stderr))
        return done.stderr

    def read(self, **fields: object) -> str:
        (self.folder / "sqlite-dump/campaign.json").write_text(json.dumps(CAMPAIGN | fields))
        return self.errors_of(f"--lists={self.folder}")

    def test_the_page_is_up_to_date(self) -> None:
        self.assertEqual(self.errors_of("--check"), "")
        self.page.write_text(self.shipped.replace("[sqlite-dump-infinity]", "[other]"))
        self.assertIn("out of date", self.errors_of("--check"))

    def test_a_campaign_changes_only_its_row(self) -> None:
        self.assertEqual(self.read(causes=[{"resembles": ["sqlite-dump-infinity: It is wrong."]}]), "")
        (row,) = set(self.page.read_text().splitlines()) - set(self.shipped.splitlines())
        self.assertIn("| `sqlite-dump` | 1.2, 3.4 | all 12 | 1,234 |", row)
        self.assertIn("[**sqlite-dump-infinity**](defects/sqlite.md#dump-infinity)", row)
        self.assertIn("[sqlite-dump-full-disk]", row)

    def test_a_list_that_could_still_grow_is_not_finished(self) -> None:
        self.read(backups={"list": LIST | {"is_whole": False, "not_struck": 2}})
        self.assertIn("| 12 of 12+, 2 not struck |", self.page.read_text())

    def test_other_campaigns_are_refused(self) -> None:
        self.assertIn("no known defect", self.read(causes=[{"resembles": [], "folder": "f", "headline": "It is wrong."}]))
        self.assertIn("INCONCLUSIVE", self.read(verdict="INCONCLUSIVE"))
        for command in ("holdfast run --recipe=mine/sqlite-dump", f"{COMMAND} --faults=none", f"{COMMAND} --shard=1/2"):
            self.assertIn("not a campaign on the whole list", self.read(command=command))
        self.assertEqual(self.page.read_text(), self.shipped)


if __name__ == "__main__":
    unittest.main()
