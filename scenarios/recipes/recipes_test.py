#!/usr/bin/python3
"""Property: the recipes that ship pass without faults, and each mistake of mistakes.py is found.

Usage: recipes_test.py HOLDFAST right|wrong [--programs=DIR] [--duration=TIME] [--only=PATTERN]. A right recipe gets one plan,
or all of --duration; a wrong one gets the time up to its finding. Recipes whose programs are not installed are left out.
"""
import argparse
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from mistakes import MISTAKES, Mistake

HERE = Path(__file__).resolve().parent
SKIPPED = 77
SEARCH_TIME = "10m"
# Each recipe must be complete in its folder, so these have a copy of the same file.
COPIES = {"pick-backup": ["pg_basebackup", "pgbackrest", "barman"],
          **dict.fromkeys(["list", "expire"], ["pg_dump", "mongodump", "etcdctl", "valkey-files", "volumes",
                                               "mariadb-dump", "mydumper", "mysqldump", "mysql-clone"])}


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


def is_installed(recipe: str, holdfast: str, programs: list[Path]) -> bool:
    options = (HERE / recipe / "recipe.textproto").read_text()
    (system,) = re.findall(r'^system: "(.*)"', options, re.MULTILINE)
    (needs,) = re.findall(r"^needs: \[(.*)\]", options, re.MULTILINE)
    path = os.pathsep.join([*(str(folder / "bin") for folder in programs), os.environ["PATH"]])
    missing = subprocess.check_output([holdfast, "systems", "missing", system, *(f"--programs={f}" for f in programs)])
    return not missing and all(shutil.which(name, path=path) for name in re.findall(r'"(.*?)"', needs))


def problem_of(recipe: str, mistake: Mistake | None, command: list[str], duration: str) -> str:
    """Returns what is wrong with the verdict, or an empty text."""
    if mistake:
        flags = [f"--duration={duration or SEARCH_TIME}", "--seed=1"]
    else:
        flags = ["--faults=none", *([f"--duration={duration}"] if duration else ["--plans=1", "--seed=1"])]
    with tempfile.TemporaryDirectory() as folder:
        copy = shutil.copytree(HERE / recipe, Path(folder, recipe))
        for file, text in (changed_files(mistake) if mistake else {}).items():
            (copy / file).write_text(text)
        done = subprocess.run([*command, f"--recipe={copy}", *flags, "--jobs=1", "--no-minimize", "--repeat=0"],
                              cwd=folder, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
    sentence = re.search(r"^FOUND by .*\n(.*)|^PASS: (.*)", done.stdout, re.MULTILINE)
    print("   ", sentence and (sentence[1] or sentence[2]))
    if done.returncode != (1 if mistake else 0):
        return f"exit status {done.returncode}\n{done.stdout}"
    if mistake and not (sentence and re.search(mistake.finding, sentence[1])):
        return f"the first sentence lacks {mistake.finding!r}\n{done.stdout}"
    return ""


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("holdfast", type=lambda path: str(Path(path).resolve()))
    parser.add_argument("kind", choices=["right", "wrong"])
    parser.add_argument("--programs", default="")
    parser.add_argument("--duration", default="")
    parser.add_argument("--only", default="")
    options = parser.parse_args()
    check_sources()
    programs = [Path(options.programs).resolve()] if options.programs and Path(options.programs, "bin").is_dir() else []
    command = [options.holdfast, "run", *(f"--programs={folder}" for folder in programs)]
    cases: list[tuple[str, str, Mistake | None]] = [(mistake.name, mistake.recipe, mistake) for mistake in MISTAKES]
    if options.kind == "right":
        cases = [(file.parent.name, file.parent.name, None) for file in sorted(HERE.glob("*/recipe.textproto"))]
    cases = [case for case in cases if re.search(options.only, case[0])]
    if not cases:
        sys.exit(f"no recipe matches {options.only!r}")
    tried = failed = 0
    for name, recipe, mistake in cases:
        if not is_installed(recipe, options.holdfast, programs):
            print(f"{name}: left out, since its programs are not installed")
            continue
        began = time.monotonic()
        print(name, flush=True)
        problem = problem_of(recipe, mistake, command, options.duration)
        print(f"    {'WRONG VERDICT: ' + problem if problem else 'as expected'}, {time.monotonic() - began:.0f} s")
        tried += 1
        failed += bool(problem)
    print(f"{tried - failed} of {tried} verdicts are right")
    return 1 if failed else 0 if tried else SKIPPED


if __name__ == "__main__":
    sys.exit(main())
