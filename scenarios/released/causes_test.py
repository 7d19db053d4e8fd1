#!/usr/bin/env python3
"""The causes that users stored with release 27d2a8d, whose violations had no codes, stay the same causes.

27d2a8d/nightly.tar.gz is the folder of a nightly run of that release with the arguments below, and 27d2a8d/known.textproto
lists the ids of its three causes.

usage: causes_test.py HOLDFAST
"""

import json
import pathlib
import re
import subprocess
import sys
import tarfile
import tempfile
import unittest

HOLDFAST = pathlib.Path(sys.argv.pop()).resolve()
SAMPLES = pathlib.Path(__file__).resolve().parent / "27d2a8d"
KNOWN = SAMPLES / "known.textproto"
IDS = re.findall(r'cause: "(.*)"', KNOWN.read_text())
ARGUMENTS = ["nightly", "--out=nightly", "--plans=12", "--seed=1", "--jobs=1", "--regressions=empty", "--canary=restore-merges-rows",
             "--bug=restore-merges-rows", "--bug=metadata-not-synced", "--bug=new-master-forgets-creating"]


class ReleasedCausesTest(unittest.TestCase):
    def run_nightly(self, folder: str, status: int, *arguments: str) -> dict[str, str]:
        """Returns the state of each cause by its id."""
        pathlib.Path(folder, "empty").mkdir()
        # The id of a cause depends on its minimal plan, so the clock must not end the minimiser.
        command = [str(HOLDFAST), *ARGUMENTS, "--minimize-seconds=600", *arguments]
        done = subprocess.run(command, cwd=folder, text=True, capture_output=True, timeout=600, check=False)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        causes = json.loads(pathlib.Path(folder, "nightly/campaign.json").read_text())["causes"]
        return {cause["id"]: cause["state"] for cause in causes}

    def test_a_known_file_names_the_causes_of_a_new_folder(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            # No cause is new, and no plan passes: the run is inconclusive.
            self.assertEqual(list(self.run_nightly(folder, 3, f"--known={KNOWN}").values()), ["KNOWN"] * len(IDS))

    def test_a_nightly_folder_goes_on_with_its_causes(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            with tarfile.open(SAMPLES / "nightly.tar.gz") as files:
                files.extractall(folder)
            self.assertEqual(self.run_nightly(folder, 1), dict.fromkeys(IDS, "STILL_THERE"))


if __name__ == "__main__":
    unittest.main()
