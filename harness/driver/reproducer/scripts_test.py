#!/usr/bin/python3
"""Properties of findings of workloads in real servers: their evidence, their script, its control, and --known.

Usage: scripts_test.py HOLDFAST [TEST...]. The defects are ones that Debian's Redis, PostgreSQL and MariaDB have. Nothing is
searched for: testing/paced_driver.py meets each in one run, and the folders beside it are stored findings with short records.
"""
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[3] / "scenarios/backups"))
from verdicts import status_of  # noqa: E402

HOLDFAST = Path(sys.argv.pop(1)).resolve()
SOURCE = Path(__file__).resolve().parents[3]
TESTING = Path(__file__).resolve().with_name("testing")
PACED = f"--system={TESTING}/paced_driver.py"
NO_LIMIT = "--minimize-seconds=86400"
NO_SCRIPT = ("--repeat=0", "--no-minimize")
PLAN = """format_version: 1 seed: 1 clients: 1 skip_epilogue: true
shape {{ nodes: 1 replication_factor: 1 tables: 1 tablets_per_table: 1 }}
{settings}
steps {{ salt: 1 workload {{ kind: OWN_COMMANDS clients: 1 size: 10000 rest_us: 20000 objects: {objects} }} }}
steps {{ salt: 2 snapshot {{ create {{ snapshot: 1 tables: 0 }} }} }}
steps {{ salt: 3 snapshot {{ restore {{ snapshot: 1 restoration: 1 }} }} }}
"""


class WithFinding(unittest.TestCase):
    system: str
    settings: dict[str, str]
    objects = 2

    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        if missing := self.run_words(0, HOLDFAST, "systems", "missing", self.system).split():
            self.skipTest(f"{' '.join(missing)} is not installed")

    def run_words(self, status: int, *words: object) -> str:
        done = subprocess.run(list(map(str, words)), cwd=self.folder, env={**os.environ, "PACED_SYSTEM": self.system}, text=True,
                              errors="replace", check=False, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, status, done.stdout)
        return done.stdout

    def force(self, *flags: str) -> Path:
        """Returns the finding of a single run."""
        lines = (f'settings {{ name: "{name}" value: "{value}" }}' for name, value in self.settings.items())
        (self.folder / "plan").write_text(PLAN.format(settings="\n".join(lines), objects=self.objects))
        self.run_words(1, HOLDFAST, "run", PACED, "--plan=plan", "--out=out", *flags)
        finding, = (self.folder / "out").iterdir()
        return finding

    def stored(self) -> Path:
        return Path(shutil.copytree(TESTING / self.system, self.folder / "stored"))

    def replay(self, status: int, finding: Path) -> str:
        """Without steps the plan passes, so that only the kept backup can show the finding."""
        plan = finding / "minimal.textproto"
        plan.write_text(plan.read_text().partition("steps {")[0].replace("skip_epilogue: true", ""))
        return self.run_words(status, HOLDFAST, "replay", finding, PACED)

    def run_script(self, status: int, finding: Path, *flags: str) -> str:
        """Other tests may use the script's directory and ports, unless it has a directory and a network of its own."""
        copy = self.folder / "copy.sh"
        copy.write_text(re.sub(r"/tmp/\w+-defect-\w{4}", f"{self.folder}-script", (finding / "defect.sh").read_text()))
        network = ["unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"] if os.geteuid() == 0 else []
        return self.run_words(status, *network, "bash", copy, *flags)

    def check_script(self, finding: Path, commands: int) -> str:
        """Returns what the script prints."""
        steps = (finding / "defect.sh").read_text().partition("\n# The cluster\n")[2]
        sent = "".join(re.findall(r"<<'END'\n(.*?)^END$", steps, re.DOTALL | re.MULTILINE)).splitlines()
        self.assertEqual(len(sent), commands, steps)
        self.assertIn("The defect did not show.", self.run_script(0, finding, "--control"))
        self.assertRegex((finding / "report.md").read_text(), r"(?s)## Versions.*10 of 10 runs.*## Seen.*## Control")
        return self.run_script(1, finding)


class Redis(WithFinding):
    system = "redis"
    settings = {"bitfield-overflow": "FAIL", "backup": "appendonlydir"}

    def test_a_finding_gets_a_short_script_and_keeps_its_backup(self) -> None:
        finding = self.force(NO_LIMIT)
        self.assertRegex(self.check_script(finding, commands=1), r"(?s)< \{s\d\}string.*DEFECT")
        self.assertRegex((finding / "defect.sh").read_text(), r"\n\* .*BITFIELD .*OVERFLOW FAIL")
        self.assertRegex((finding / "evidence/differences.txt").read_text(), r"^expected string: \{s\d\}string")
        self.assertIn("kept backup: its restore shows the finding", self.replay(1, finding))
        shutil.copy(finding / "evidence/seen.txt", finding / "evidence/expected.txt")
        self.assertIn("kept backup: its restore shows nothing wrong", self.replay(0, finding))
        (finding / "evidence/expected.txt").write_text("no tab\n")
        self.assertIn("expected.txt:1: ", self.replay(2, finding))

    def test_a_record_without_the_cause_gets_no_script(self) -> None:
        finding = self.stored()
        record = finding / "evidence/record.textproto"
        whole = record.read_text()
        record.write_text(whole.replace("OVERFLOW FAIL", "OVERFLOW SAT"))
        self.assertIn("did not show the defect", self.run_words(3, HOLDFAST, "script", finding))
        self.assertFalse((finding / "defect.sh").exists())
        record.write_text("acts {\n  wrong: 1\n}")
        self.assertIn("record.textproto:2: ", self.run_words(2, HOLDFAST, "script", finding))
        record.write_text(whole)
        self.assertIn("10 of 10 runs", self.run_words(0, HOLDFAST, "script", finding, NO_LIMIT))

    def test_a_campaign_avoids_a_listed_defect_and_says_so(self) -> None:
        subprocess.run([HOLDFAST, "run", "--system=redis", "--profile=control", "--plans=1", "--seed=1", "--out=out",
                        "--known=valkey-default-user-off"], cwd=self.folder, capture_output=True, check=False)
        result = json.loads((self.folder / "out/campaign.json").read_text())
        self.assertIn("default-user=off (valkey-default-user-off)", "\n".join(result["notes"]))
        self.assertIn("BITFIELD", [command["name"] for command in result["coverage"]["commands"]])
        self.assertIn("no shipped defect", self.run_words(2, HOLDFAST, "run", "--out=other", "--known=valkey-nothing"))


class WithRace(WithFinding):
    system = "postgres"
    settings = {"backup": "dump", "commands": "tables", "during_dump": "rewrites", "dump_format": "plain"}

    def check_held_backup(self, finding: Path, commands: int) -> None:
        self.assertRegex(self.check_script(finding, commands), r"(?s)< postgres s\d\.t\d\|.*DEFECT")
        self.assertRegex((finding / "defect.sh").read_text(), r"await is_held\n\nsend sql <<'END'\n\* ALTER TABLE")


class Postgres(WithRace):
    def test_the_finding_of_a_race_has_the_rows_and_the_command_that_met_the_backup(self) -> None:
        finding = self.force(*NO_SCRIPT)
        self.assertRegex((finding / "evidence/rows.diff").read_text(), r"^table: s\d\.t\d.*\n-\(\d+,")
        self.assertRegex((finding / "evidence/record.textproto").read_text(),
                         r"(?s)CREATE TABLE s1\.t1 .*backup_begins.*ALTER TABLE s1\.t1 ALTER a TYPE bigint.*backup_ends.*restore: 1")

    def test_the_record_of_a_race_gets_a_script_that_holds_the_backup(self) -> None:
        finding = self.stored()
        self.run_words(0, HOLDFAST, "script", finding, NO_LIMIT)
        self.check_held_backup(finding, commands=4)


class PostgresInOneCommand(WithRace):
    """The record of a real run is longer than the stored one, so that its reduction takes longer."""

    def test_a_race_gets_a_script_that_holds_the_backup(self) -> None:
        self.check_held_backup(self.force(NO_LIMIT), commands=5)


class Mariadb(WithFinding):
    system = "mariadb"
    settings = {"backup": "incremental", "restore_to": "binlog"}
    objects = 1

    def test_a_replay_that_stops_keeps_its_backup(self) -> None:
        finding = self.force(*NO_SCRIPT)
        self.assertIn("ERROR 4119", (finding / "verdict.json").read_text())
        self.assertIn("kept backup: its restore shows the finding", self.replay(1, finding))

    def test_the_record_of_a_replay_that_stops_gets_a_script(self) -> None:
        finding = self.stored()
        self.run_words(0, HOLDFAST, "script", finding, NO_LIMIT)
        self.assertIn("ERROR 4119", self.check_script(finding, commands=4))


class Needs(unittest.TestCase):
    """What a shipped defect needs is what its driver offers."""

    def check(self, system: str, programs: Path) -> None:
        if not programs.exists():
            self.skipTest(f"build/systems lacks {programs.parent.name}, which ./dev installs with micromamba")
        environment = {**os.environ, "PATH": f"{programs}:{os.environ['PATH']}", "HOLDFAST_PROGRAMS": str(programs)}
        with subprocess.Popen([HOLDFAST.with_name(f"holdfast-driver-{system}")], env=environment, text=True,
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE) as driver:
            assert driver.stdin and driver.stdout
            print('{"id": 1, "deadline_ms": 60000, "describe": {}}', file=driver.stdin, flush=True)
            offered = json.loads(driver.stdout.readline())["describe"]
        if missing := offered.get("missing_packages"):
            self.skipTest(f"{' '.join(missing)} is not installed")
        commands = {name for family in offered["families"] for name in family["commands"]}
        values = {flag["flag"]: set(flag["values"]) for flag in offered["tuning"]}
        defects = [defect for defect in json.loads((SOURCE / f"scenarios/real/{system}/defects.json").read_text()) if defect.get("needs")]
        self.assertTrue(defects)
        for defect in defects:
            self.assertLessEqual(set(defect["needs"].get("commands", [])), commands, defect["name"])
            for flag, needed in defect["needs"].get("settings", {}).items():
                self.assertLess(set(needed), values[flag], defect["name"])

    def test_postgres(self) -> None:
        self.check("postgres", SOURCE / "build/systems/postgres-18/bin")

    def test_valkey(self) -> None:
        self.check("valkey", SOURCE / "build/systems/valkey/bin")

    def test_mongodb(self) -> None:
        self.check("mongodb", SOURCE / "build/systems/mongodb/bin")

    def test_mariadb(self) -> None:
        self.check("mariadb", Path("/usr/bin"))


if __name__ == "__main__":
    sys.exit(status_of(unittest.main(verbosity=2, exit=False).result))
