#!/usr/bin/env python3
"""What users stored with a released version opens whole with this one.

Each archive has the commit of the release as its name and holds what its programs wrote:

  plan.textproto    a plan that passes
  findings/NAME     a finding of the planted bug restore-merges-rows
  campaign          a campaign with this bug that was interrupted in its first plans of 16; 88b8eaa kept no campaigns
  data              one node of a cluster. shop.orders had the rows 1 and 2 when its snapshot was made, then 2 and 3
  orders.snapshot   the export of this snapshot
  backup            a backup of shop.orders with the rows 2 and 3

27d2a8d/cluster.tar.gz has only the last three. All were written on Debian 12.

usage: open_test.py BUILD_FOLDER
"""

import contextlib
import json
import pathlib
import re
import socket
import subprocess
import sys
import tarfile
import tempfile
import time
import unittest

BUILD = pathlib.Path(sys.argv.pop()).resolve()
ARCHIVES = sorted(pathlib.Path(__file__).resolve().parent.glob("*.tar.gz"))


class ReleasedTest(unittest.TestCase):
    folder: pathlib.Path

    def run_program(self, expected: int, program: str, *arguments: str) -> str:
        """Returns what the program prints. Fails unless it ends with the expected status."""
        done = subprocess.run([BUILD / program, *arguments], cwd=self.folder, text=True, timeout=300, check=False,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, expected, f"{program} {' '.join(arguments)}:\n{done.stdout}")
        return done.stdout

    def reserve_port(self) -> int:
        """Returns a port that no other test and no outgoing connection takes, as FreePorts in test_servers.h does."""
        for port in range(10_000, 30_000):
            with contextlib.ExitStack() as held, socket.socket() as probe, contextlib.suppress(OSError):
                held.enter_context(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)).bind(f"\0sut-test-port-{port}")
                probe.bind(("127.0.0.1", port))
                self.enterContext(held.pop_all())
                return port
        self.fail("no port is free")

    def holdfast(self, expected: int, *arguments: str) -> str:
        return self.run_program(expected, "harness/cli/holdfast", *arguments)

    def check_runs(self) -> None:
        self.holdfast(0, "run", "--plan=plan.textproto")
        (finding,) = (self.folder / "findings").iterdir()
        self.assertIn("1 of 1 replays show the finding again", self.holdfast(1, "replay", str(finding)))

    def check_campaign(self) -> None:
        stored = json.loads((self.folder / "campaign/campaign.json").read_text())
        resumed = self.holdfast(1, "run", "--resume", "--out=campaign", "--jobs=1", "--minimize-seconds=5")
        # The new plans are those of this release, and the planted bug shows only in those with a restore.
        self.assertRegex(resumed, r"plans +16 run .*\n +verdicts +\d pass, 0 vacuous, 0 unknown, 1\d failed")
        campaign = json.loads((self.folder / "campaign/campaign.json").read_text())
        self.assertLessEqual({cause["id"] for cause in stored["causes"]}, {cause["id"] for cause in campaign["causes"]})

    def check_cluster(self) -> None:
        config = self.folder / "data/cluster.json"
        cluster = json.loads(config.read_text())
        port = self.reserve_port()
        cluster["nodes"][0].update(port=port, http_port=self.reserve_port())
        config.write_text(json.dumps(cluster))

        def rows(table: str) -> "list[str]":
            text = self.run_program(0, "sut/tools/sut-cqlsh", "--connect-timeout=60", "--request-timeout=60", "127.0.0.1", str(port),
                                    "-e", f"SELECT * FROM {table}")
            return sorted(re.findall(r"^ +\d+ \| +(\w+)", text, re.MULTILINE))

        def admin(*arguments: str) -> str:
            return self.run_program(0, "sut/tools/sut-admin", "--master_addresses", f"127.0.0.1:{port}", *arguments)

        self.run_program(0, "sut/tools/sut-ctl", "--data-dir=data", "start")
        try:
            self.assertEqual(rows("shop.orders"), ["three", "two"])
            snapshot = re.search(r"^([0-9a-f]{32})\s+COMPLETE", admin("list_snapshots"), re.MULTILINE)
            assert snapshot is not None
            admin("restore_snapshot", snapshot.group(1))
            give_up = time.monotonic() + 120
            while "RESTORING" in admin("list_snapshot_restorations"):  # the restore goes on after the command has ended
                self.assertLess(time.monotonic(), give_up, "the restore hangs")
                time.sleep(0.05)
            self.assertEqual(rows("shop.orders"), ["one", "two"])
            self.run_program(0, "sut/tools/sut-backup", "--data-dir=data", "restore", "backup", "--as", "shop.copy")
            self.assertEqual(rows("shop.copy"), ["three", "two"])
            self.assertIn("orders", admin("import_snapshot", "orders.snapshot", "shop", "imported"))
        finally:
            self.run_program(0, "sut/tools/sut-ctl", "--data-dir=data", "destroy")

    def test_everything_opens(self) -> None:
        self.assertTrue(ARCHIVES)
        for archive in ARCHIVES:
            with self.subTest(archive.name), tempfile.TemporaryDirectory() as folder:
                self.folder = pathlib.Path(folder)
                with tarfile.open(archive) as files:
                    files.extractall(folder)
                self.check_runs()
                if archive.name != "88b8eaa.tar.gz":
                    self.check_campaign()
                self.check_cluster()

    def test_the_cluster_of_27d2a8d_opens(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        with tarfile.open(pathlib.Path(__file__).resolve().parent / "27d2a8d/cluster.tar.gz") as files:
            files.extractall(self.folder)
        self.check_cluster()


if __name__ == "__main__":
    unittest.main()
