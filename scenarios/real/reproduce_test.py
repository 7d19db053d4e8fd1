#!/usr/bin/env python3
"""reproduce.py accepts only a script or a plan that shows its own defect, and never passes over what it left out.

A copy of it runs in a folder with a table of its own. The scripts and the command `holdfast` are stand-ins.
"""
import json
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from typing import Any

SCRIPT = {"name": "toy-loss", "system": "toy", "version": "1.0", "script": "script loss"}
PLAN = {"name": "toy-loss", "system": "toy", "version": "1.0", "plan": "loss.plan", "judge": "restore"}
SYSTEMS = "echo system version state; echo toy 1.0 ready"
SHOWS = '[ "$2" = --control ] && exit; echo DEFECT: loss; exit 1'


def finding(code: str, resembled: str, status: int = 1) -> str:
    return f"echo FOUND; echo code: {code}; echo 'resembles the known defect {resembled}: Rows are lost.'; exit {status}"


class Judging(unittest.TestCase):
    def check(self, status: int, defects: list[dict[str, Any]], program: str, *flags: str, systems: str = SYSTEMS) -> str:
        """`program` is the text of the script, and of a run of the plan. Returns the output."""
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for module in ("reproduce.py", "defect_pages.py"):
            shutil.copy(Path(__file__).with_name(module), folder)
        (folder / "defects.json").write_text(json.dumps(defects))
        for name, text in (("script", program), ("holdfast", f'if [ "$1" = systems ]; then {systems}; else {program}; fi')):
            (folder / name).write_text(f"#!/bin/sh\n{text}\n")
            (folder / name).chmod(0o755)
        done = subprocess.run([sys.executable, folder / "reproduce.py", f"--holdfast={folder}/holdfast", "--check", *flags],
                              text=True, check=False, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, status, done.stdout)
        return done.stdout

    def test_a_script_that_says_that_it_saw_its_defect_is_accepted(self) -> None:
        self.assertIn("toy-loss: shown by 3 of 3 runs", self.check(0, [SCRIPT], SHOWS))

    def test_any_other_script_is_rejected(self) -> None:
        for program in ("echo the server does not start; exit 1", "exit 1", "echo DEFECT: loss-of-more; exit 1",
                        "echo DEFECT: loss", "echo DEFECT: loss; exit 2", "echo Traceback; " + SHOWS):
            with self.subTest(program):
                self.assertIn("toy-loss: shown by 0 of 3 runs", self.check(1, [SCRIPT], program))

    def test_a_script_whose_control_shows_the_defect_or_can_not_run_is_rejected(self) -> None:
        for status in (1, 2):
            program = SHOWS.replace("exit;", f"exit {status};")
            self.assertIn(f"toy-loss: its control has ended with status {status}", self.check(1, [SCRIPT], program))

    def test_a_plan_that_finds_its_defect_is_accepted(self) -> None:
        program = finding("restore.fails", "toy-loss")
        self.assertIn("toy-loss: shown by 5 of 5 runs", self.check(0, [PLAN], program))
        self.assertIn("toy-loss: found by replay 1 ", self.check(0, [SCRIPT | PLAN], program, "--plans"))

    def test_a_plan_of_a_tool_runs_on_its_recipe(self) -> None:
        program = '[ "$2" = --recipe=toy-dump ] || exit; ' + finding("restore.fails", "toy-loss")
        self.check(0, [{**PLAN, "plan_flags": ["--recipe=toy-dump"]}], program)
        self.check(1, [PLAN], program)

    def test_a_plan_with_any_other_finding_is_rejected(self) -> None:
        for program in (finding("restore.fails", "toy-loss-of-more"), finding("liveness.not-idle", "toy-loss"),
                        finding("restore.fails", "toy-loss", 3), "echo FOUND; echo code: restore.fails; exit 1", SHOWS):
            with self.subTest(program):
                self.assertIn("toy-loss: shown by 0 of 5 runs", self.check(1, [PLAN], program))
                self.assertIn("toy-loss: NOT found", self.check(1, [SCRIPT | PLAN], program, "--plans"))

    def test_what_is_left_out_is_a_skip_with_its_reason_and_hides_no_failure(self) -> None:
        defects = [SCRIPT, SCRIPT | {"name": "later", "version": "2.0"}]
        self.assertEqual(self.check(77, defects, SHOWS).splitlines()[-1], "1 of 2 defects were left out: toy 2.0 is not installed")
        self.assertIn("toy-loss: shown by 0 of 3 runs", self.check(1, defects, "exit 0"))

    def test_other_systems_are_not_missed_if_one_is_chosen(self) -> None:
        self.assertNotIn("other", self.check(0, [SCRIPT, SCRIPT | {"name": "other", "system": "absent"}], SHOWS, "--system=toy"))

    def test_it_is_a_failure_if_nothing_can_be_tried(self) -> None:
        self.assertIn("`holdfast systems` has failed", self.check(1, [SCRIPT], SHOWS, systems="exit 4"))
        self.assertIn("no defect fits", self.check(1, [SCRIPT], SHOWS, "--plans"))


if __name__ == "__main__":
    unittest.main(verbosity=2)
