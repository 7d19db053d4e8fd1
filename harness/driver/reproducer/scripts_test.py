#!/usr/bin/python3
"""Properties of findings of workloads in real servers: their evidence, their script, its control, and --known.

Usage: scripts_test.py HOLDFAST [TEST...]. The plans lead to defects that Debian's Redis, PostgreSQL and MariaDB have.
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

HOLDFAST = Path(sys.argv.pop(1)).resolve()
SOURCE = Path(__file__).resolve().parents[3]
PLAN = """format_version: 1 seed: 1 clients: 1 skip_epilogue: true system: "{system}"
shape {{ nodes: 1 replication_factor: 1 tables: 1 tablets_per_table: 1 }}
{settings}
steps {{ salt: 1 workload {{ kind: OWN_COMMANDS clients: 1 size: 30 rest_us: 20000 objects: {objects} commands: {commands} }} }}
steps {{ gap_us: 8000000 salt: 2 snapshot {{ create {{ snapshot: 1 tables: 0 }} }} }}
steps {{ salt: 3 snapshot {{ restore {{ snapshot: 1 restoration: 1 }} }} }}
"""


class WithFinding(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def run_words(self, status: int, *words: object) -> str:
        done = subprocess.run(list(map(str, words)), cwd=self.folder, text=True, errors="replace", check=False,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, status, done.stdout)
        return done.stdout

    def find(self, system: str, settings: dict[str, str], commands: list[str], objects: int, *flags: str) -> Path:
        lines = (f'settings {{ name: "{name}" value: "{value}" }}' for name, value in settings.items())
        plan = PLAN.format(system=system, settings="\n".join(lines), commands=commands, objects=objects)
        (self.folder / "plan").write_text(plan)
        self.run_words(1, HOLDFAST, "run", "--plan=plan", "--times=20", "--out=out", *flags)
        finding, = (self.folder / "out").iterdir()
        return finding

    def run_script(self, status: int, finding: Path, *flags: str) -> str:
        """Other tests may use the script's ports, unless it has a network of its own."""
        network = ["unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"] if os.geteuid() == 0 else []
        return self.run_words(status, *network, "bash", finding / "defect.sh", *flags)

    def check_script(self, finding: Path) -> str:
        """Returns what the script prints."""
        steps = (finding / "defect.sh").read_text().partition("\n# The cluster\n")[2]
        commands = "".join(re.findall(r"<<'END'\n(.*?)^END$", steps, re.DOTALL | re.MULTILINE)).splitlines()
        self.assertIn(len(commands), range(1, 16), steps)
        self.assertIn("The defect did not show.", self.run_script(0, finding, "--control"))
        self.assertRegex((finding / "report.md").read_text(), r"(?s)## Versions.*10 of 10 runs.*## Seen.*## Control")
        return self.run_script(1, finding)


@unittest.skipUnless(shutil.which("redis-server"), "Redis is not installed")
class Redis(WithFinding):
    def find_overflow(self, *flags: str) -> Path:
        """A later write to a key hides the defect, so the commands are spread over many keys."""
        return self.find("redis", {"bitfield-overflow": "FAIL", "backup": "appendonlydir"},
                         ["BITFIELD", "GETDEL/DELIFEQ/DELEX", "SADD", "SPOP"], 1000, *flags)

    def test_a_finding_gets_a_short_script_and_keeps_its_backup(self) -> None:
        finding = self.find_overflow()
        self.assertRegex(self.check_script(finding), r"(?s)< \{s\d\}string.*DEFECT")
        self.assertRegex((finding / "defect.sh").read_text(), r"\n\* .*BITFIELD .*OVERFLOW FAIL")
        self.assertRegex((finding / "evidence/differences.txt").read_text(), r"^expected string: \{s\d\}string")
        # Without steps the plan passes, so that only the kept backup can show the finding.
        plan = finding / "minimal.textproto"
        plan.write_text(plan.read_text().partition("steps {")[0].replace("skip_epilogue: true", ""))
        self.assertIn("kept backup: its restore shows the finding", self.run_words(1, HOLDFAST, "replay", finding))
        shutil.copy(finding / "evidence/seen.txt", finding / "evidence/expected.txt")
        self.assertIn("kept backup: its restore shows nothing wrong", self.run_words(0, HOLDFAST, "replay", finding))
        (finding / "evidence/expected.txt").write_text("no tab\n")
        self.assertIn("expected.txt:1: ", self.run_words(2, HOLDFAST, "replay", finding))

    def test_a_record_without_the_cause_gets_no_script(self) -> None:
        finding = self.find_overflow("--repeat=0", "--no-minimize")
        record = finding / "evidence/record.textproto"
        whole = record.read_text()
        record.write_text(whole.replace("OVERFLOW FAIL", "OVERFLOW SAT"))
        self.assertIn("did not show the defect", self.run_words(3, HOLDFAST, "script", finding))
        self.assertFalse((finding / "defect.sh").exists())
        record.write_text("acts {\n  wrong: 1\n}")
        self.assertIn("record.textproto:2: ", self.run_words(2, HOLDFAST, "script", finding))
        record.write_text(whole)
        self.assertIn("10 of 10 runs", self.run_words(0, HOLDFAST, "script", finding))

    def test_a_campaign_avoids_a_listed_defect_and_says_so(self) -> None:
        subprocess.run([HOLDFAST, "run", "--system=redis", "--profile=control", "--plans=1", "--seed=1", "--out=out",
                        "--known=valkey-default-user-off"], cwd=self.folder, capture_output=True, check=False)
        result = json.loads((self.folder / "out/campaign.json").read_text())
        self.assertIn("default-user=off (valkey-default-user-off)", "\n".join(result["notes"]))
        self.assertIn("BITFIELD", [command["name"] for command in result["coverage"]["commands"]])
        self.assertIn("no shipped defect", self.run_words(2, HOLDFAST, "run", "--out=other", "--known=valkey-nothing"))


@unittest.skipUnless(list(Path("/usr/lib/postgresql").glob("*/bin/postgres")), "PostgreSQL is not installed")
class Postgres(WithFinding):
    def test_a_race_gets_a_script_that_holds_the_backup_and_the_finding_has_the_rows(self) -> None:
        finding = self.find("postgres", {"backup": "dump", "commands": "tables", "during_dump": "rewrites"},
                            ["insert", "change-type"], 2)
        self.assertRegex(self.check_script(finding), r"(?s)< postgres s\d\.t\d\|.*DEFECT")
        self.assertRegex((finding / "defect.sh").read_text(), r"await is_held\n\nsend sql <<'END'\n\* ALTER TABLE")
        self.assertRegex((finding / "evidence/rows.diff").read_text(), r"^table: s\d\.t\d.*\n-\(\d+,")


@unittest.skipUnless(shutil.which("mariadb-backup"), "MariaDB is not installed")
class Mariadb(WithFinding):
    def test_a_replay_that_stops_gets_a_script_and_keeps_its_backup(self) -> None:
        finding = self.find("mariadb", {"backup": "incremental", "restore_to": "binlog"},
                            ["add-versioning", "alter-history", "drop-table"], 3)
        self.assertIn("ERROR 4119", self.check_script(finding))
        self.assertIn("kept backup: its restore shows the finding", self.run_words(1, HOLDFAST, "replay", finding))


class Needs(unittest.TestCase):
    def test_what_a_shipped_defect_needs_is_what_its_driver_offers(self) -> None:
        checked = 0
        for system, folder in (("postgres", "postgres-18"), ("valkey", "valkey"), ("mongodb", "mongodb"),
                               ("mariadb", "")):
            programs = SOURCE / "build/systems" / folder / "bin" if folder else Path("/usr/bin")
            if not programs.exists():
                continue
            environment = {**os.environ, "PATH": f"{programs}:{os.environ['PATH']}", "HOLDFAST_PROGRAMS": str(programs)}
            with subprocess.Popen([HOLDFAST.with_name(f"holdfast-driver-{system}")], env=environment, text=True,
                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE) as driver:
                assert driver.stdin and driver.stdout
                print('{"id": 1, "deadline_ms": 60000, "describe": {}}', file=driver.stdin, flush=True)
                offered = json.loads(driver.stdout.readline())["describe"]
            commands = {name for family in offered["families"] for name in family["commands"]}
            values = {flag["flag"]: set(flag["values"]) for flag in offered["tuning"]}
            for defect in json.loads((SOURCE / f"scenarios/real/{system}/defects.json").read_text()):
                needs = defect.get("needs", {})
                self.assertLessEqual(set(needs.get("commands", [])), commands, defect["name"])
                for flag, needed in needs.get("settings", {}).items():
                    self.assertLess(set(needed), values[flag], defect["name"])
                checked += bool(needs)
        self.assertGreater(checked, 0)


if __name__ == "__main__":
    unittest.main(verbosity=2)
