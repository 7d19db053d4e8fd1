#!/usr/bin/python3
"""Property: a part of Holdfast that stands still never gives a finding.

Usage: stall_test.py HOLDFAST [TEST...]. Only descendants of the command that a test has started are stopped.
"""
import concurrent.futures
import contextlib
import itertools
import os
import signal
import subprocess
import sys
import tempfile
import time
import unittest
from collections.abc import Callable, Iterator
from pathlib import Path

from verdicts import BACKUP, DISK, SANDBOX, need_abilities, need_system, plan, status_of

HOLDFAST = str(Path(sys.argv.pop(1)).resolve())
SQLITE = """sqlite3 -bail "$SQLITE_DATABASE" '.timeout 100000'"""
COMMANDS = {
    "sqlite": (f'{SQLITE} ".backup $HOLDFAST_BACKUP/db"',
               '"$HOLDFAST_STOP" && rm "$SQLITE_DATABASE"* && cp "$HOLDFAST_BACKUP/db" "$SQLITE_DATABASE"'),
    "postgres": ('pg_basebackup --checkpoint=fast -D "$HOLDFAST_BACKUP/data"',
                 '"$HOLDFAST_STOP" && rm -r "$PGDATA" && cp -a "$HOLDFAST_BACKUP/data" "$PGDATA"')}
# A command waits here until the test has stopped a process.
WAITS = "touch waits; until [ -e goes-on ]; do sleep 0.05; done"
PARTS = ("holdfast", "run", "init", "holdfast-driver", "holdfast-disk", "holdfast-command", "holdfast-guard")


def descendants(process: int, depth: int = 0) -> Iterator[tuple[int, str]]:
    """Yields the process and all below it, each with its name in PARTS or an empty one."""
    with contextlib.suppress(OSError):
        words = Path(f"/proc/{process}/cmdline").read_text(errors="replace").split("\0")[:2]
        name = next((part for part in PARTS[3:] for word in words if Path(word).name.startswith(part)), "")
        yield process, PARTS[min(depth, 2)] if words[0] == HOLDFAST else name
        for children in Path(f"/proc/{process}/task").glob("*/children"):
            for child in children.read_text().split():
                yield from descendants(int(child), depth + 1)


def run_with_stall(system: str, save: str, restore: str, part: str, seconds: int,
                   is_time: Callable[[Path, set[str]], bool]) -> tuple[int, str]:
    """Stops the part once it runs and the time has come. Returns the exit status and the output, or -1 if it never came to that."""
    with tempfile.TemporaryDirectory() as name, tempfile.TemporaryFile("w+") as output:
        folder = Path(name)
        (folder / "plan").write_text(plan(BACKUP, BACKUP))
        with subprocess.Popen([HOLDFAST, "run", f"--system={system}", f"--save={save}", f"--restore={restore}", "--plan=plan",
                               "--writable=.", "--no-minimize", "--repeat=0"], cwd=folder, stdout=output, stderr=output) as holdfast:
            stopped = None
            while stopped is None and holdfast.poll() is None:
                tree = {name: process for process, name in reversed(list(descendants(holdfast.pid)))}
                if part in tree and is_time(folder, set(tree)):
                    with contextlib.suppress(ProcessLookupError):
                        stopped = os.pidfd_open(tree[part])
                time.sleep(0.01)
            if stopped is not None:
                with contextlib.suppress(ProcessLookupError):
                    signal.pidfd_send_signal(stopped, signal.SIGSTOP)
                    (folder / "goes-on").touch()
                    time.sleep(seconds)
                    signal.pidfd_send_signal(stopped, signal.SIGCONT)
                os.close(stopped)
            (folder / "goes-on").touch()
        output.seek(0)
        return -1 if stopped is None else holdfast.returncode, output.read()


def is_waiting(folder: Path, _: set[str]) -> bool:
    return (folder / "waits").exists()


class Stalls(unittest.TestCase):
    def setUp(self) -> None:
        need_system(HOLDFAST, "sqlite")
        need_abilities(HOLDFAST, SANDBOX, DISK)
        self.save, self.restore = COMMANDS["sqlite"]

    def test_a_restore_waits_for_the_driver(self) -> None:
        status, output = run_with_stall("sqlite", self.save, f"{self.restore}; {WAITS}", "holdfast-driver", 15, is_waiting)
        self.assertEqual(status, 0, output)

    def test_a_failure_after_a_stall_is_neither_a_finding_nor_a_pass(self) -> None:
        def fail_after_stall(part: str, seconds: int) -> tuple[int, str]:
            return run_with_stall("sqlite", self.save, f"{WAITS}; false", part, seconds, is_waiting)

        self.assertEqual(fail_after_stall("run", 0)[0], 1)
        names = {"run": "the process of the run", "holdfast-driver": "the driver", "holdfast-command": "holdfast-command"}
        with concurrent.futures.ThreadPoolExecutor() as pool:
            for name, (status, output) in zip(names.values(), pool.map(fail_after_stall, names, itertools.repeat(8))):
                self.assertEqual(status, 3, output)
                self.assertIn(f"{name} stood still for", output)

    def test_a_conformance_test_does_not_blame_a_driver_that_is_stopped(self) -> None:
        with subprocess.Popen([HOLDFAST, "systems", "test", "sqlite"], stdout=subprocess.PIPE, text=True) as holdfast:
            assert holdfast.stdout
            holdfast.stdout.readline()
            driver = os.pidfd_open(next(process for process, name in descendants(holdfast.pid) if name == "holdfast-driver"))
            self.addCleanup(os.close, driver)
            signal.pidfd_send_signal(driver, signal.SIGSTOP)
            time.sleep(8)
            signal.pidfd_send_signal(driver, signal.SIGKILL)
            self.assertIn("the driver stood still for", holdfast.stdout.read())
        self.assertEqual(holdfast.returncode, 3)


class EveryPartAtEveryMoment(unittest.TestCase):
    """Each part is stopped for 15 s at five moments of a run with right commands."""

    def try_all(self, system: str) -> None:
        need_system(HOLDFAST, system)
        need_abilities(HOLDFAST, SANDBOX, DISK)
        save, restore = COMMANDS[system]
        moments: dict[str, tuple[str, str, Callable[[Path, set[str]], bool]]] = {
            "at the start": (save, restore, lambda _, parts: "holdfast-disk" in parts),
            "before a backup": (f"{WAITS}; {save}", restore, is_waiting),
            "after a backup": (f"{save} && {{ {WAITS}; }}", restore, is_waiting),
            "before a restore": (save, f"{WAITS}; {restore}", is_waiting),
            "after a restore": (save, f"{restore} && {{ {WAITS}; }}", is_waiting)}

        def try_one(case: tuple[str, str]) -> tuple[int, str]:
            save, restore, is_time = moments[case[1]]
            return run_with_stall(system, save, restore, case[0], 15, is_time)

        cases = list(itertools.product(PARTS, moments))
        with concurrent.futures.ThreadPoolExecutor(3) as pool:
            for case, (status, output) in zip(cases, pool.map(try_one, cases)):
                print(f"{system}: {case[0]} {case[1]}: exit status {status}", flush=True)
                with self.subTest(case):
                    self.assertIn(status, (0, 3), output)

    def test_sqlite(self) -> None:
        self.try_all("sqlite")

    def test_postgres(self) -> None:
        self.try_all("postgres")


if __name__ == "__main__":
    sys.exit(status_of(unittest.main(verbosity=2, exit=False).result))
