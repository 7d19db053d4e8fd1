#!/usr/bin/python3
"""Drivers under the command: where they find their modules, changes that cancel out, and the versions of tools.

Usage: drivers_test.py HOLDFAST [TEST...]. HOLDFAST may be the command of a build or of an installation.
"""
import os
import shutil
import subprocess
import sys
import tarfile
import tempfile
import unittest
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "scenarios/backups"))
from verdicts import status_of  # noqa: E402

HOLDFAST = os.path.abspath(sys.argv.pop(1))
SOURCE = Path(__file__).resolve().parents[2]
EXAMPLES = SOURCE / "harness/driver/example"
MONGODB = SOURCE / "build/systems/mongodb"
NO_MONGODB = "build/systems lacks mongodb, which ./dev installs with micromamba"
PLAN_HEAD = """format_version: 1 seed: 1 clients: 1 skip_epilogue: true
shape { nodes: 1 replication_factor: 1 tables: 1 tablets_per_table: 1 }
"""
PUT, DELETE = 'mutations {{ key: "{}" value: "1" }}', 'mutations {{ kind: DELETE key: "{}" }}'
# Each line is one write. Some watches do not see the key a, so that the last lines leave them nothing to report.
CANCELLING_WRITES = [
    [PUT.format("y")],
    [PUT.format("y")],
    [DELETE.format("y"), PUT.format("y")],
    [PUT.format("y"), DELETE.format("y")],
    [DELETE.format("y")],
    [PUT.format("z"), DELETE.format("z")],
    [PUT.format("a"), PUT.format("z"), DELETE.format("z")],
]

SAVE_AND_RESTORE = """steps { salt: 1 snapshot { create { snapshot: 1 tables: 0 } } }
steps { gap_us: 500000 salt: 2 snapshot { restore { snapshot: 1 } } }
"""
# It passes for a shipped driver by the name of its file. The setting "error" chooses how each restore fails.
REFUSING_DRIVER = """#!/usr/bin/python3
from first_driver import FirstDriver, Refused
from holdfast_sdk.settings import offered
ERRORS = {errors!r}
class Refusing(FirstDriver):
    def describe(self, call, deadline):
        description = super().describe(call, deadline)
        description.tuning = offered({{"error": list(ERRORS), "dump_format": ["directory", "tar"]}})
        return description
    def node(self, call, deadline):
        self.error = ERRORS[call.tuning.get("error", "usual")]
        return super().node(call, deadline)
    def restore(self, call, deadline):
        raise Refused("the tool failed; detail: " + self.error)
Refusing().main()
"""


class InFolder(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def holdfast(self, *words: str) -> str:
        """Returns the output of a command that must pass."""
        environment = {name: value for name, value in os.environ.items() if name != "PYTHONPATH"}
        done = subprocess.run([HOLDFAST, *words], cwd=self.folder, env=environment, text=True, check=False,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, 0, done.stdout)
        return done.stdout


class Modules(InFolder):
    def check_alone(self, driver: str) -> None:
        for name in (driver, "kv_server.py"):
            shutil.copy(EXAMPLES / name, self.folder)
        self.assertRegex(self.holdfast("systems", "test", f"./{driver}"), "snapshot, restore +ok")

    def test_a_driver_of_six_methods_finds_the_package(self) -> None:
        self.check_alone("first_driver.py")

    def test_a_driver_finds_the_older_module(self) -> None:
        self.check_alone("kv_driver.py")

    def test_the_included_drivers_find_their_modules(self) -> None:
        self.assertRegex(self.holdfast("systems"), r"(?s)\nmongodb .*\npostgres .*\nredis .*\nvalkey ")

    def test_a_released_driver_passes_with_its_own_copy_of_the_module(self) -> None:
        with tarfile.open(SOURCE / "scenarios/released/drivers/f28a2bb.tar.gz") as files:
            files.extractall(self.folder)
        self.assertRegex(self.holdfast("systems", "test", "./kv_driver.py"), "snapshot, restore +ok")


class MinimisingKeepsNames(InFolder):
    """Without the setting, the failure would resemble other shipped defects than it does now."""

    def minimal_plan(self, system: str, errors: dict[str, str], name: str, value: str) -> str:
        for file in ("first_driver.py", "kv_server.py"):
            shutil.copy(EXAMPLES / file, self.folder)
        driver = self.folder / f"{system}_driver.py"
        driver.write_text(REFUSING_DRIVER.format(errors=errors))
        driver.chmod(0o755)
        (self.folder / "plan").write_text(f'{PLAN_HEAD}settings {{ name: "{name}" value: "{value}" }}\n{SAVE_AND_RESTORE}')
        return self.holdfast("minimize", "plan", f"--system={driver}")

    def test_a_setting_that_rules_out_a_defect_stays(self) -> None:
        error = 'COPY failed for table "t": it violates foreign key constraint "fk"'
        self.assertIn("dump_format", self.minimal_plan("postgres", {"usual": error}, "dump_format", "tar"))

    def test_one_defect_does_not_become_another(self) -> None:
        errors = {"usual": "no such column: Inf", "other": "no such table: sqlite_sequence"}
        self.assertIn('"other"', self.minimal_plan("sqlite", errors, "error", "other"))

    def test_two_defects_do_not_become_one(self) -> None:
        errors = {"usual": "no such column: Inf", "other": "no such column: Inf; no such table: sqlite_sequence"}
        self.assertIn('"other"', self.minimal_plan("sqlite", errors, "error", "other"))

    def test_a_setting_that_changes_no_name_goes(self) -> None:
        self.assertNotIn("dump_format", self.minimal_plan("postgres", {"usual": "something new"}, "dump_format", "tar"))


class ChangesThatCancelOut(InFolder):
    """A run must not wait for an event that no watch has to report."""

    def check(self, *flags: str) -> str:
        steps = (f"steps {{ gap_us: 500000 salt: {salt} client {{ write {{ {' '.join(mutations)} }} }} }}\n"
                 for salt, mutations in enumerate(CANCELLING_WRITES, 1))
        (self.folder / "plan").write_text(PLAN_HEAD + "".join(steps))
        return self.holdfast("replay", "plan", *flags)

    def test_example(self) -> None:
        self.check(f"--system={EXAMPLES}/kv_driver.py", "--times=2")

    @unittest.skipUnless(shutil.which("etcd"), "etcd is not installed")
    def test_etcd(self) -> None:
        self.check("--system=etcd")

    @unittest.skipUnless(MONGODB.exists(), NO_MONGODB)
    def test_mongodb(self) -> None:
        output = self.check("--system=mongodb", f"--programs={MONGODB}")
        self.assertRegex(output, r"system: mongodb [\d.]+ \(mongodump [\d.]+, mongorestore [\d.]+\)")


@unittest.skipUnless(MONGODB.exists(), NO_MONGODB)
class VersionsOfMongodbTools(InFolder):
    def output_with(self, server: str, tools: str) -> str:
        """The programs are stand-ins that only print their versions."""
        for name, text in (("mongod", f"db version v{server}"), ("mongodump", f"mongodump version: {tools}"),
                           ("mongorestore", f"mongorestore version: {tools}")):
            (self.folder / name).write_text(f"#!/bin/sh\necho {text}\n")
        (self.folder / "python3").write_text(f'#!/bin/sh\nexec "{MONGODB}/bin/python3" "$@"\n')
        for program in self.folder.iterdir():
            program.chmod(0o755)
        return self.holdfast("plan", "generate", "--system=mongodb", f"--programs={self.folder}")

    def test_tools_that_are_older_than_the_server_get_a_warning(self) -> None:
        self.assertIn("warning: mongodump 100.13.0 and mongorestore 100.13.0 do not support MongoDB 8.3.7",
                      self.output_with("8.3.7", "100.13.0"))
        self.assertIn("warning:", self.output_with("8.0.23", "100.9.5"))

    def test_tools_that_support_the_server_get_none(self) -> None:
        self.assertNotIn("warning:", self.output_with("8.3.7", "100.18.0"))
        self.assertNotIn("warning:", self.output_with("8.0.23", "100.13.0"))

    def test_a_server_that_the_driver_does_not_know_gets_a_warning(self) -> None:
        self.assertIn("does not know which tools support MongoDB 12.0.1", self.output_with("12.0.1", "100.18.0"))


if __name__ == "__main__":
    sys.exit(status_of(unittest.main(verbosity=2, exit=False).result))
