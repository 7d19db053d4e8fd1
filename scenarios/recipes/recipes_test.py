#!/usr/bin/python3
"""Property: the recipes that ship pass, and each mistake of mistakes.py is found.

Usage: recipes_test.py HOLDFAST right|wrong [--programs=DIR] [--duration=TIME [--no-short-cuts]] [--only=PATTERN] [--system=NAME].
A right recipe gets one plan of a fixed seed, and a wrong one its written plan. With --duration both get the list of faults and then
random plans instead. Known defects of the tools then do not count, and a wrong recipe has the choices of its written plan.
The list itself must find the mistake, and that entry must fail again on a new server, without any short cut.
"""
import argparse
import functools
import os
import re
import shutil
import sys
import tempfile
import unittest
from pathlib import Path

from mistakes import MISTAKES, Mistake

HERE = Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "backups"))
from verdicts import DISK, SANDBOX, expect_finding, expect_pass, need_abilities, need_system, run_once, run_tests  # noqa: E402

# Each recipe must be complete in its folder, so these have a copy of the same file.
COPIES = {"pick-backup": ["pg_basebackup", "pgbackrest", "barman"],
          **dict.fromkeys(["list", "expire"], ["pg_dump", "mongodump", "etcdctl", "valkey-files", "volumes",
                                               "mariadb-dump", "mydumper", "mysqldump", "mysql-clone",
                                               "sqlite-backup", "sqlite-vacuum", "sqlite-dump"])}
# The other values meet a known defect even without a fault.
SAFE_CHOICES = {"litestream": ["--setting=WAL=truncated"]}


def changed_files(mistake: Mistake) -> dict[str, str]:
    texts: dict[str, str] = {}
    for file, old, new in mistake.changes:
        text = texts.get(file) or (HERE / mistake.recipe / file).read_text()
        if text.count(old) != 1:
            sys.exit(f"{mistake.name}: {mistake.recipe}/{file} has {old!r} {text.count(old)} times")
        texts[file] = text.replace(old, new)
    return texts


def check_sources() -> None:
    """Ends the test if copies differ, or if a change no longer fits its recipe."""
    for file, recipes in COPIES.items():
        if len({(HERE / recipe / file).read_text() for recipe in recipes}) != 1:
            sys.exit(f"the copies of {file} in {', '.join(recipes)} differ")
    for mistake in MISTAKES:
        changed_files(mistake)


def option_of(recipe: str, name: str) -> list[str]:
    """Returns the values of an option in the recipe's recipe.textproto."""
    (line,) = re.findall(f"^{name}: (.*)", (HERE / recipe / "recipe.textproto").read_text(), re.MULTILINE)
    return re.findall(r'"(.*?)"', line)


def check(recipe: str, mistake: Mistake | None, holdfast: str, programs: list[Path], search: list[str]) -> None:
    """`search` has the flags for the list of faults, or none."""
    flags = [f"--programs={folder}" for folder in programs]
    need_system(holdfast, *option_of(recipe, "system"), *flags)
    path = os.pathsep.join([*(str(folder / "bin") for folder in programs), os.environ["PATH"]])
    for program in option_of(recipe, "needs"):
        if not shutil.which(program, path=path):
            raise unittest.SkipTest(f"{program} is not installed")
    need_abilities(holdfast, SANDBOX, *[DISK] * bool(mistake))
    with tempfile.TemporaryDirectory() as folder:
        copy = shutil.copytree(HERE / recipe, Path(folder, recipe))
        for file, text in (changed_files(mistake) if mistake else {}).items():
            (copy / file).write_text(text)
        command = [holdfast, "run", *flags, f"--recipe={copy}", *SAFE_CHOICES.get(recipe, [])]
        if not mistake:
            limit = search or ["--faults=none", "--plans=1", "--seed=1"]
            expect_pass(run_once([*command, *limit], jobs=2 if search else 1), " held in [1-9]")
        elif search:
            choices = [f"--setting={name}={value}" for name, value in re.findall(r'name: "(\w+)" value: "(.*?)"', mistake.finding.plan)]
            done = run_once([*command, *search, *choices, "--seed=1", "--keep-going=1"], jobs=2, repeats=2)
            expect_finding(done, mistake.finding, is_search=True)
            if not re.search(r"^FOUND by the list of faults(?s:.*) [12] of 2 repeats", done.stdout, re.MULTILINE):
                raise AssertionError(f"no entry of the list fails both with and without short cuts\n{done.stdout}")
        else:
            expect_finding(run_once([*command, "--disk=xfs"], mistake.finding.plan), mistake.finding, is_search=False)


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("holdfast", type=lambda path: str(Path(path).resolve()))
    parser.add_argument("kind", choices=["right", "wrong"])
    parser.add_argument("--programs", default="")
    parser.add_argument("--duration", default="")
    parser.add_argument("--no-short-cuts", action="store_true")
    parser.add_argument("--only", default="")
    parser.add_argument("--system", default="")
    options = parser.parse_args()
    check_sources()
    programs = [Path(options.programs).resolve()] if options.programs and Path(options.programs, "bin").is_dir() else []
    cases: list[tuple[str, str, Mistake | None]] = [(mistake.name, mistake.recipe, mistake) for mistake in MISTAKES]
    if options.kind == "right":
        cases = [(file.parent.name, file.parent.name, None) for file in sorted(HERE.glob("*/recipe.textproto"))]
    search = []
    if options.duration:
        search = [f"--duration={options.duration}", "--out=out", "--known=all", *["--no-short-cuts"] * options.no_short_cuts]
    tests = {name: functools.partial(check, recipe, mistake, options.holdfast, programs, search)
             for name, recipe, mistake in cases
             if re.search(options.only, name) and options.system in ("", *option_of(recipe, "system"))}
    if not tests:
        sys.exit(f"no recipe matches {options.only!r}")
    return int(run_tests(tests))


if __name__ == "__main__":
    sys.exit(main())
