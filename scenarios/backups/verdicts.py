"""What the tests of backup commands and of recipes share: written plans, the check of a finding, and skips with reasons."""
import functools
import re
import subprocess
import tempfile
import unittest
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import NamedTuple

SKIPPED = 77
# These are the subjects of `holdfast doctor`.
SANDBOX = "backup scripts in a sandbox"
NETWORK = "partitions of real servers"
DISK = "power loss and disk faults"
HEAD = "format_version: 1 seed: 1 clients: 1 shape { nodes: 1 replication_factor: 1 tables: 1 tablets_per_table: 1 }\n"
# With this salt, a power loss takes all names and data that were not synced.
SALT = 5
# This backup is held only at its connections, so it is the cheapest one.
BACKUP = "pace: 1000000"


def plan(*drills: str, **settings: str) -> str:
    """Returns a plan with a step for each drill, which is given by its fields."""
    return (HEAD + "".join(f'settings {{ name: "{name}" value: "{value}" }}\n' for name, value in settings.items())
            + "".join(f"steps {{ salt: {SALT} drill {{ {drill} }} }}\n" for drill in drills))


ONE_BACKUP = plan(BACKUP)


class Finding(NamedTuple):
    """What Holdfast has to say about a mistake."""

    code: str | tuple[str, ...]  # There are several if even the written plan can end in several ways.
    sentence: str  # A pattern for the first sentence.
    plan: str = ONE_BACKUP  # It shows the mistake in every run.
    searched: tuple[str, ...] = ()  # Random plans can meet a race or a fault in other ways, which have these codes.


def run_once(command: list[str], written_plan: str = "", jobs: int = 1, repeats: int = 0) -> "subprocess.CompletedProcess[str]":
    """Runs the written plan, or else the random plans that the command asks for. A finding is not minimised."""
    with tempfile.TemporaryDirectory() as folder:
        if written_plan:
            Path(folder, "plan").write_text(written_plan)
            command = [*command, "--plan=plan", "--strict"]
        return subprocess.run([*command, f"--jobs={jobs}", "--no-minimize", f"--repeat={repeats}"], cwd=folder, text=True,
                              errors="replace", stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)


def expect_pass(done: "subprocess.CompletedProcess[str]", *patterns: str) -> None:
    if done.returncode != 0:
        raise AssertionError(f"the exit status is {done.returncode}, and not 0\n{done.stdout}")
    for pattern in patterns:
        if not re.search(pattern, done.stdout):
            raise AssertionError(f"the verdict lacks {pattern!r}\n{done.stdout}")


def expect_finding(done: "subprocess.CompletedProcess[str]", finding: Finding, is_search: bool) -> None:
    found = re.search(r"^FOUND by .*\n(.*)\ncode: (\S+)$", done.stdout, re.MULTILINE)
    if done.returncode != 1 or not found:
        raise AssertionError(f"there is no finding, and the exit status is {done.returncode}\n{done.stdout}")
    sentence, code = found.groups()
    print(f"{code}: {sentence}", flush=True)
    if is_search and code in finding.searched:
        return
    codes = (finding.code,) if isinstance(finding.code, str) else finding.code
    if code not in codes or not re.search(finding.sentence, sentence):
        raise AssertionError(f"{finding.code} with {finding.sentence!r} is expected\n{done.stdout}")


@functools.cache
def answer_of(*command: str) -> str:
    return subprocess.check_output(command, text=True)


def need_system(holdfast: str, system: str, *flags: str) -> None:
    if answer_of(holdfast, "systems", "missing", system, *flags):
        raise unittest.SkipTest(f"{system} is not installed")


def need_abilities(holdfast: str, *subjects: str) -> None:
    for subject in subjects:
        if lack := re.search(f"^no +({subject}|real servers): .*", answer_of(holdfast, "doctor"), re.MULTILINE):
            raise unittest.SkipTest(" ".join(lack[0].split()))


def status_of(result: unittest.TestResult) -> int:
    """A run in which every test was skipped is no pass."""
    if not result.wasSuccessful() or not (result.testsRun or result.skipped):
        return 1
    if len(result.skipped) < result.testsRun:
        return 0
    print(result.skipped[-1][1])
    return SKIPPED


def run_tests(tests: Mapping[str, Callable[[], None]]) -> int:
    """Runs each function as a test of that name, and returns the exit status."""
    methods: dict[str, object] = {
        "test_" + name.replace("-", "_"): lambda _, test=test: test() for name, test in tests.items()}
    cases = type("Cases", (unittest.TestCase,), methods | {"__module__": "__main__"})
    return status_of(unittest.TextTestRunner(verbosity=2).run(unittest.TestSuite(map(cases, methods))))
