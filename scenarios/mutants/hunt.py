#!/usr/bin/env python3
"""Measures how many small random changes of the in-tree cluster random plans notice (mutation testing).

Each plan runs once without a change, which shows the changes that it reaches. Those run in random groups, since most
of them survive most plans. A group that fails is halved until single changes are left, so a change counts as found
only if a plan fails with it alone. One change can hide another in a group, so with --alone each survivor then runs by
itself. That includes those that survivors.tsv calls harmless or only slower, since such a label can be wrong.
"""

import argparse
import concurrent.futures
import dataclasses
import functools
import json
import os
import pathlib
import random
import re
import subprocess
import sys
import tempfile
from typing import Optional

ON, REACHED = 1, 2  # The bits are those of switches.cc.
VERBS = {"negate": "negate", "ignore": "ignore the failure in", "drop": "drop"}


@dataclasses.dataclass
class Mutant:
    number: int
    file: str
    line: int
    kind: str
    code: str
    reached: list[int] = dataclasses.field(default_factory=list)  # by these plans, counted from 1
    found_after: Optional[int] = None  # so many plans
    found_as: str = ""

    def text(self) -> str:
        return f"{self.file}:{self.line}: {VERBS[self.kind]} `{self.code[:100]}`"

    def reason(self) -> str:
        return known_reasons().get((self.file, self.kind, self.code[:100]), "Nobody has looked at it yet.")

    def matters(self) -> bool:
        return self.found_after is not None or not self.reason().startswith(("Harmless", "Only slower"))


@dataclasses.dataclass
class Run:
    failure: str  # This is the code of the violation, or empty if there is none.
    switches: bytes


class Hunt:
    def __init__(self, program: pathlib.Path, sites: int, mutants: list[Mutant], together: int) -> None:
        self.program, self.sites, self.mutants, self.together = program, sites, mutants, together

    def run(self, plan: pathlib.Path, group: list[Mutant]) -> Run:
        with tempfile.NamedTemporaryFile() as file:
            numbers = {mutant.number for mutant in group}
            file.write(bytes(ON if number in numbers else 0 for number in range(self.sites)))
            file.flush()
            done = subprocess.run([self.program, "replay", "--plan-timeout=10", plan], capture_output=True, text=True,
                                  errors="replace", env={**os.environ, "HOLDFAST_SWITCHES": file.name})
            if done.returncode not in (0, 1, 3):
                sys.exit(f"{plan} can't be run: {done.stderr}")
            codes = re.findall(r"\[([a-z-]+\.[a-z-]+)\]$", done.stdout, re.M)
            failure = [*codes, "no code"][0] if done.returncode == 1 else ""
            return Run(failure, pathlib.Path(file.name).read_bytes())

    def search(self, plan: pathlib.Path, group: list[Mutant]) -> list[tuple[Mutant, str]]:
        failure = self.run(plan, group).failure
        if not failure:
            return []
        if len(group) == 1:
            return [(group[0], failure)]
        return self.search(plan, group[:len(group) // 2]) + self.search(plan, group[len(group) // 2:])

    def try_plan(self, plan: pathlib.Path) -> tuple[list[Mutant], list[tuple[Mutant, str]]]:
        """Returns the mutants that the plan reaches, and those that it finds."""
        clean = self.run(plan, [])
        if clean.failure:
            sys.exit(f"{plan} fails without any change: {clean.failure}")
        reached = [mutant for mutant in self.mutants
                   if mutant.found_after is None and clean.switches[mutant.number] & REACHED]
        random.Random(plan.name).shuffle(reached)
        groups = -(-len(reached) // self.together)
        return reached, [found for first in range(groups) for found in self.search(plan, reached[first::groups])]

    def try_plans(self, plans: list[pathlib.Path], jobs: int) -> None:
        """Plans go in rounds, so that the result does not depend on the number of jobs."""
        with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
            tried = 0
            while tried < len(plans) and any(mutant.found_after is None for mutant in self.mutants):
                for reached, found in list(pool.map(self.try_plan, plans[tried:tried + 2 + tried // 8])):
                    tried += 1
                    for mutant in reached:
                        mutant.reached.append(tried)
                    for mutant, failure in found:
                        if mutant.found_after is None:
                            mutant.found_after, mutant.found_as = tried, failure

    def try_alone(self, mutant: Mutant, plans: list[pathlib.Path]) -> None:
        for number in mutant.reached:
            if failure := self.run(plans[number - 1], [mutant]).failure:
                mutant.found_after, mutant.found_as = number, failure
                return


@functools.cache
def known_reasons() -> dict[tuple[str, ...], str]:
    lines = pathlib.Path(__file__).with_name("survivors.tsv").read_text().splitlines()
    rows = [line.split("\t") for line in lines if not line.startswith("#")]
    return {tuple(row[:3]): row[3] for row in rows}


def report(mutants: list[Mutant], plans: int) -> int:
    """Prints the survivors and the totals, and returns how many mutants were found."""
    for mutant in mutants:
        if mutant.found_after is None:
            print(f"{mutant.text()}\n    {len(mutant.reached)} plans reach it. {mutant.reason()}")
    found = [mutant.found_after for mutant in mutants if mutant.found_after is not None]
    unreached = sum(not mutant.reached for mutant in mutants)
    print(f"found {len(found)} of {len(mutants)} changes within {plans} plans, {sum(after <= 100 for after in found)} of "
          f"them within 100; no plan reaches {unreached}")
    print(f"{sum(mutant.matters() for mutant in mutants)} changes are not known to be harmless or only slower")
    return len(found)


def random_plans(arguments: argparse.Namespace, folder: pathlib.Path) -> None:
    done = subprocess.run([arguments.program, "run", f"--profile={arguments.profile}", f"--seed={arguments.seed}",
                           f"--plans={arguments.plans}", f"--jobs={arguments.jobs}", f"--plans-to={folder}"],
                          capture_output=True, text=True)
    if done.returncode != 0:
        sys.exit(f"The campaign does not pass without any change:\n{done.stdout}{done.stderr}")


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", type=pathlib.Path, help="holdfast-mutants, in the folder where it was built")
    parser.add_argument("--mutants", type=int, default=200, help="how many changes [200]")
    parser.add_argument("--files", nargs="+", default=[""], metavar="TEXT", help="change only files with one of these in their path")
    parser.add_argument("--sites", nargs="+", type=int, metavar="N", help="change only these sites, as --json numbers them")
    parser.add_argument("--plans", type=int, default=1000, help="how many plans [1000]")
    parser.add_argument("--seed", type=int, default=random.randrange(10**9), help="of the changes and the plans [random]")
    parser.add_argument("--profile", default="all", help="of the plans [all]")
    parser.add_argument("--plans-from", type=pathlib.Path, help="take the plans that `holdfast run --plans-to` wrote there")
    parser.add_argument("--together", type=int, default=24, help="how many changes share a run at most [24]")
    parser.add_argument("--alone", action="store_true", help="try the survivors again, each by itself")
    parser.add_argument("--jobs", type=int, default=os.cpu_count(), help="how many plans run at the same time")
    parser.add_argument("--at-least", type=int, default=0, help="exit with status 1 if fewer changes are found")
    parser.add_argument("--json", type=pathlib.Path, help="write the fate of each change to this file")
    arguments = parser.parse_args()
    if min(arguments.mutants, arguments.plans, arguments.together, arguments.jobs) < 1:
        parser.error("--mutants, --plans, --together and --jobs are at least 1")
    if not arguments.program.with_name("sites.json").is_file():
        parser.error(f"{arguments.program}: there is no sites.json beside it; build the target holdfast-mutants")
    return arguments


def main() -> int:
    arguments = parse_arguments()
    sites = json.loads(arguments.program.with_name("sites.json").read_text())
    possible = [number for number, site in enumerate(sites) if any(text in site["file"] for text in arguments.files)]
    possible = [number for number in possible if not arguments.sites or number in arguments.sites]
    numbers = random.Random(arguments.seed).sample(possible, min(arguments.mutants, len(possible)))
    mutants = [Mutant(number, **sites[number]) for number in sorted(numbers)]
    print(f"seed {arguments.seed}: {len(mutants)} of {len(possible)} possible changes", flush=True)
    with tempfile.TemporaryDirectory() as own:
        folder = arguments.plans_from or pathlib.Path(own)
        if arguments.plans_from is None:
            random_plans(arguments, folder)
        plans = sorted(folder.glob("*.plan"), key=lambda plan: (len(plan.name), plan.name))[:arguments.plans]
        hunt = Hunt(arguments.program.absolute(), len(sites), mutants, arguments.together)
        hunt.try_plans(plans, arguments.jobs)
        survivors = [mutant for mutant in mutants if arguments.alone and mutant.found_after is None]
        with concurrent.futures.ThreadPoolExecutor(arguments.jobs) as pool:
            list(pool.map(lambda mutant: hunt.try_alone(mutant, plans), survivors))
    if arguments.json:
        arguments.json.write_text(json.dumps([dataclasses.asdict(mutant) for mutant in mutants], indent=1))
    return 0 if report(mutants, len(plans)) >= arguments.at_least else 1


if __name__ == "__main__":
    sys.exit(main())
