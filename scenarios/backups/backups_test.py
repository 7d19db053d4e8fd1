#!/usr/bin/python3
"""Property: wrong backup commands get a finding that names their mistake, and right ones pass.

Usage: backups_test.py HOLDFAST SYSTEM [--programs=DIR] [--duration=TIME] [--only=PATTERN]. It tries the cases of cases.py
for one system. A right pair gets two short plans of a fixed seed, and a wrong one its written plan. With --duration both
get the list of faults and random plans instead.
"""
import argparse
import functools
import re
import sys
from pathlib import Path

from cases import RIGHT, STOP, WRONG, Case
from verdicts import SANDBOX, expect_finding, expect_pass, need_abilities, need_system, run_once, run_tests


def check(case: Case, holdfast: str, *, programs: tuple[str, ...] = (), settings: tuple[str, ...] = (), duration: str = "") -> None:
    """`settings` are flags for random plans. A written plan has its own."""
    need_system(holdfast, case.system, *programs)
    need_abilities(holdfast, SANDBOX)
    save = case.save if duration else case.forced_save or case.save
    command = [holdfast, "run", f"--system={case.system}", *programs, f"--save={save}", f"--restore={case.restore}",
               f"--covers={case.covers}"]
    if case.finding:
        done = (run_once([*command, *settings, f"--duration={duration}"]) if duration else
                run_once(["env", *case.forced_environment, *command], case.finding.plan))
        expect_finding(done, case.finding, is_search=bool(duration))
        return
    # A command is held at its first connection until a transaction has begun, and that one counts for its backup.
    under_load = [] if STOP in case.save else ["under load +held in"]
    limit = [f"--duration={duration}"] if duration else ["--plans=2", "--seed=1"]
    expect_pass(run_once([*command, *settings, *limit]), *under_load)


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("holdfast", type=lambda path: str(Path(path).resolve()))
    parser.add_argument("system")
    parser.add_argument("--programs", default="")
    parser.add_argument("--duration", default="")
    parser.add_argument("--only", default="")
    options = parser.parse_args()
    has_programs = options.programs and Path(options.programs, "bin").is_dir()
    programs = (f"--programs={Path(options.programs).resolve()}",) if has_programs else ()
    return run_tests({case.name: functools.partial(check, case, options.holdfast, programs=programs, duration=options.duration)
                      for case in RIGHT + WRONG if case.system == options.system and re.search(options.only, case.name)})


if __name__ == "__main__":
    sys.exit(main())
