#!/usr/bin/python3
"""Property: for a user who is not root, links are cut and disks lose their power, and `holdfast doctor` tells the truth.

Usage: ordinary_user_test.py HOLDFAST [TEST...], as root, which becomes `nobody` for each command. The test has mounts of
its own, in which /dev/fuse is a file of the test. So its mode can change while that of the machine's stays.
"""
import os
import shutil
import stat
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parent / "backups"))
from verdicts import SKIPPED, need_system, status_of  # noqa: E402

HOLDFAST = Path(sys.argv.pop(1)).resolve()
SANITIZERS = {name: value for name, value in os.environ.items() if name in ("ASAN_OPTIONS", "UBSAN_OPTIONS", "HOLDFAST_SANITIZER_REPORTS")}
EXAMPLE = Path(__file__).resolve().parent.parent / "harness/driver/example"
HEAD = "format_version: 1 seed: 1 clients: 1 shape { nodes: %d replication_factor: %d tables: 1 tablets_per_table: 1 }\n"
WRITE = 'steps { gap_us: %d client { write { mutations { key: "a" value: "%s" } } } }\n'
CUT = "steps { gap_us: 4000000 fault { partition { side { node: %d } heal_after_us: 60000000 } } }\n"
POWER_LOSS = "steps { gap_us: 2000000 salt: %d fault { crash_all { kind: POWER_LOSS restart_after_us: 100000 } } }\n"
# In a user namespace of its own, this limit forbids further ones and changes nothing for the machine.
WITHOUT_NAMESPACES = ("unshare", "--map-current-user", "--keep-caps", "sh", "-c", "echo 0 >/proc/sys/user/max_user_namespaces"
                      ' && exec setpriv --inh-caps=-all --ambient-caps=-all "$@"', "sh")


class AsNobody(unittest.TestCase):
    top: Path

    @classmethod
    def setUpClass(cls) -> None:
        cls.top = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        subprocess.run(["mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", cls.top], check=True)
        cls.addClassCleanup(subprocess.check_call, ["umount", "--lazy", cls.top])
        # The build may lie where this user can't read.
        for name, folder in (("bin", HOLDFAST.parent), ("example", EXAMPLE)):
            (cls.top / name).mkdir()
            subprocess.run(["mount", "--bind", "-o", "ro", folder, cls.top / name], check=True)
        os.mknod(cls.top / "fuse", stat.S_IFCHR, os.stat("/dev/fuse").st_rdev)
        subprocess.run(["mount", "--bind", cls.top / "fuse", "/dev/fuse"], check=True)

    def setUp(self) -> None:
        (self.top / "fuse").chmod(0o666)
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.folder / "tmp").mkdir()
        for folder in (self.folder, self.folder / "tmp"):
            shutil.chown(folder, "nobody", "nogroup")

    def start(self, *words: str, before: tuple[str, ...] = ()) -> "subprocess.Popen[str]":
        return subprocess.Popen([*before, str(self.top / "bin/holdfast"), *words], cwd=self.folder, text=True,
                                env={**SANITIZERS, "PATH": "/usr/bin:/bin", "TMPDIR": str(self.folder / "tmp")}, user="nobody",
                                group="nogroup", extra_groups=[], stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def call(self, status: int, *words: str, before: tuple[str, ...] = ()) -> str:
        with self.start(*words, before=before) as process:
            output = process.communicate()[0]
        self.assertEqual(process.returncode, status, output)
        self.assertEqual(os.listdir(self.folder / "tmp"), [])
        return output

    def write_plan(self, nodes: int, *steps: str) -> None:
        (self.folder / "plan").write_text(HEAD % (nodes, nodes) + "".join(steps))


class Etcd(AsNobody):
    def setUp(self) -> None:
        need_system(str(HOLDFAST), "etcd")
        super().setUp()

    def test_the_doctor_finds_etcd(self) -> None:
        self.assertIn("\nyes  etcd", self.call(0, "doctor"))

    def test_etcd_acknowledges_nothing_while_its_links_are_cut(self) -> None:
        self.write_plan(3, WRITE % (0, "before"), CUT % 1, CUT % 2, WRITE % (1_000_000, "meanwhile"),
                        WRITE % (4_000_000, "last"))
        output = self.call(0, "replay", "--timeline", "plan", "--system=etcd")
        while_cut = output[output.index("step 3: cut off node 2"):output.index("heal: all faults end")]
        self.assertIn('put "a" = "meanwhile"', while_cut)
        self.assertNotIn("step 4 ended: ok", while_cut)


class OrdinaryUser(AsNobody):
    def test_a_power_loss_takes_what_a_server_has_not_synced(self) -> None:
        self.write_plan(1, *(WRITE % (2_000_000, salt) + POWER_LOSS % salt for salt in range(1, 4)))
        careless = self.folder / "careless"
        careless.write_text(f"#!/bin/sh\nexec {self.top}/example/wrong_driver.py SyncsNothing\n")
        careless.chmod(0o755)
        run = ("run", "--plan=plan", "--no-minimize", "--repeat=0")
        # The server uses the index of a lost write again. If no write follows the loss, the last read shows it instead.
        self.assertRegex(self.call(1, *run, "--system=./careless"),
                         r"\ncode: (replica-agreement\.rows-differ|linearizability\.(row-missing|wrong-value))\n")
        self.call(0, *run, f"--system={self.top}/example/kv_driver.py")

    def test_nothing_is_left_of_a_run_that_is_killed(self) -> None:
        self.write_plan(1, *(WRITE % (20_000_000, value) for value in range(10)))
        with self.start("run", "--plan=plan", f"--system={self.top}/example/kv_driver.py") as process:
            while process.poll() is None and "holdfast-disk" not in Path(f"/proc/{process.pid}/mounts").read_text():
                time.sleep(0.05)
            self.assertIsNone(process.poll())
            process.kill()
        deadline = time.monotonic() + 120
        while os.listdir(self.folder / "tmp") and time.monotonic() < deadline:
            time.sleep(0.05)
        self.assertEqual(os.listdir(self.folder / "tmp"), [])

    def test_the_doctor_finds_everything_possible(self) -> None:
        output = self.call(0, "doctor")
        for subject in ("backup scripts", "partitions", "power loss"):
            self.assertIn(f"\nyes  {subject}", output)

    def test_the_doctor_names_a_closed_device(self) -> None:
        (self.top / "fuse").chmod(0o600)
        output = self.call(0, "doctor")
        self.assertRegex(output, r"yes  partitions.*\nno   power loss.*/dev/fuse.*\n +fix: sudo chmod 666 /dev/fuse\n")

    def test_without_user_namespaces_the_doctor_and_a_run_say_what_is_missing(self) -> None:
        for before, remedy in ((WITHOUT_NAMESPACES, "sudo sysctl user.max_user_namespaces="),
                               (("env", "HOLDFAST_NO_USER_NAMESPACE=1"), "unset HOLDFAST_NO_USER_NAMESPACE")):
            output = self.call(0, "doctor", before=before)
            for subject in ("partitions", "power loss"):
                self.assertRegex(output, f"no   {subject}.*\n +fix: {remedy}")
        self.write_plan(1, WRITE % (0, "only"))
        output = self.call(0, "run", "--plan=plan", f"--system={self.top}/example/kv_driver.py", before=WITHOUT_NAMESPACES)
        self.assertRegex(output, "no links are cut.*holdfast doctor")


if __name__ == "__main__":
    if os.geteuid() != 0 or not os.path.exists("/dev/fuse"):
        print("this test needs root and /dev/fuse")
        sys.exit(SKIPPED)
    if "HOLDFAST_TEST_IS_APART" not in os.environ:
        os.environ["HOLDFAST_TEST_IS_APART"] = "1"
        os.execvp("unshare", ["unshare", "--mount", sys.executable, "-B", __file__, str(HOLDFAST), *sys.argv[1:]])
    sys.exit(status_of(unittest.main(verbosity=2, exit=False).result))
