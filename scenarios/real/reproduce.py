#!/usr/bin/env python3
"""Reproduces the defects of released systems that the files defects.json list, and writes the tables in docs/defects.

Usage: reproduce.py --holdfast=PROGRAM [--programs=DIR]... [--check] [--only=NAME] [--system=NAME] [--plans]
       reproduce.py --table [--check]

A defect is shown by its script if it has one, and by its plan otherwise. A script shows it by the exit status 1 and the line
"DEFECT: ARGUMENT", with its own first argument. A plan shows it by a finding of its "judge" that Holdfast says resembles it. A defect
that did not show ends this script with status 1, and nothing is written. Defects of a version that is neither in PATH nor in a folder
of --programs are left out; the tables keep their rows. The status is 77 then, which ctest counts as skipped, and the last line says
why. --check writes nothing. --table writes the tables from the files, and runs nothing; with --check, its status is 1 if they are out
of date. --plans runs each stored plan until Holdfast finds its defect, also where there is a script, and writes nothing.

Each script also runs once with --control, and must then exit with 0. defect_pages.py explains the fields that the tables show.
A plan runs on the driver's own backups, unless "plan_flags" has other flags for `holdfast run`, such as a recipe.
The order within a file is a part of the ids of causes, so new defects go at its end.

Holdfast names a defect in a finding of its "system" (or "also_in") if a clause of "matches" holds, and none of "unless" does.
For a user's own commands the list is "matches_commands"; with "no_script_can_guard", such a finding is only a warning.
harness/campaign/findings/defect_match.h says what a clause can ask of the code, the facts and the plan.
"""
import argparse
import json
import os
import pathlib
import shlex
import subprocess
import sys
import tempfile

from defect_pages import pages, read_lists

REPLAYS = 5  # Some defects show in every other run only. Those that take minutes have a number of their own.
SCRIPT_RUNS = 3
PLAN_REPLAYS_MAX = 30  # for --plans, since a plan meets a race less often than a script that aims at it


def run(words, programs):
    path = os.pathsep.join(filter(None, [programs, os.environ["PATH"]]))
    environment = {**os.environ, "PATH": path, **({"HOLDFAST_PROGRAMS": programs} if programs else {})}
    return subprocess.run(words, env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)


def installed(holdfast, folders):
    """The folder with the programs of each system and version that can be tested; empty for those in PATH."""
    found = {}
    for folder in [""] + [str((path / "bin" if (path / "bin").is_dir() else path).resolve()) for path in folders]:
        listed = run([holdfast, "systems"], folder)
        if listed.returncode != 0:
            sys.exit(f"`holdfast systems` has failed:\n{listed.stdout}")
        for words in map(str.split, listed.stdout.splitlines()[1:]):
            if words[2:] == ["ready"]:
                found.setdefault((words[0], words[1]), folder)
    return found


def has_tools(defect, programs):
    """A defect of a backup tool has the command "tools_version", which must print the version of "tools"."""
    return "tools_version" not in defect or defect["tools"].split()[-1] in run(["env", *defect["tools_version"]], programs).stdout


def why_left_out(defect, programs):
    if programs is None:
        return f"{defect['system']} {defect['version']} is not installed"
    if not has_tools(defect, programs):
        return f"{defect['tools']} is not installed"
    return "only root can mount its disk" if defect.get("needs_root") and os.geteuid() != 0 else None


def command_of(defect, folder):
    script, *arguments = shlex.split(defect["script"])
    return [str(folder / script), *arguments]


def run_script(defect, folder, programs):
    """Returns whether the script shows the defect, and its output."""
    command = command_of(defect, folder)
    done = run(command, programs)
    return done.returncode == 1 and f"DEFECT: {command[1]}" in done.stdout.splitlines() and "Traceback" not in done.stdout, done.stdout


def control_passes(defect, folder, programs):
    """Without the step that matters, a script must show nothing. Otherwise it proves nothing."""
    done = run([*command_of(defect, folder), "--control"], programs)
    if done.returncode != 0:
        print(f"{defect['name']}: its control has ended with status {done.returncode}:\n{done.stdout}", flush=True)
    return done.returncode == 0


def run_plan(defect, folder, holdfast, programs):
    """The same for the plan. Unlike `replay`, `run` names the known defects that its finding resembles."""
    flags = defect.get("plan_flags", [f"--system={defect['system']}"])
    with tempfile.TemporaryDirectory() as out:
        done = run([holdfast, "run", *flags, f"--plan={folder / defect['plan']}", "--repeat=0", "--no-minimize", f"--out={out}"], programs)
    said = (f"\ncode: {defect['judge']}.", f"\nresembles the known defect {defect['name']}: ")
    return done.returncode == 1 and all(line in done.stdout for line in said), done.stdout


def reproduce(defect, folder, holdfast, programs):
    """Notes in the defect how often it showed, and returns whether it did while its control did not."""
    if "script" in defect:
        runs = [run_script(defect, folder, programs) for _ in range(SCRIPT_RUNS)]
    else:
        runs = [run_plan(defect, folder, holdfast, programs) for _ in range(defect.get("replays", REPLAYS))]
    shown = sum(shows for shows, _ in runs)
    defect["shown"] = f"{shown} of {len(runs)}"
    print(f"{defect['name']}: shown by {defect['shown']} runs", flush=True)
    if shown == 0:
        print("\n".join(output for _, output in runs))
    return shown > 0 and ("script" not in defect or control_passes(defect, folder, programs))


def find_by_plan(defect, folder, holdfast, programs):
    """Returns whether a replay of the defect's plan shows it."""
    for number in range(1, PLAN_REPLAYS_MAX + 1):
        shows, output = run_plan(defect, folder, holdfast, programs)
        if shows:
            print(f"{defect['name']}: found by replay {number} of its plan", flush=True)
            return True
    print(f"{defect['name']}: NOT found by {PLAN_REPLAYS_MAX} replays of its plan; the last one printed:\n{output}", flush=True)
    return False


def write(lists):
    for page, text in pages(lists).items():
        page.write_text(text)
    for file, defects in lists.items():
        file.write_text(json.dumps(defects, indent=2) + "\n")


def main():
    lists = read_lists()
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    task = parser.add_mutually_exclusive_group(required=True)
    task.add_argument("--holdfast")
    task.add_argument("--table", action="store_true")
    parser.add_argument("--programs", metavar="DIR", action="append", default=[], type=pathlib.Path)
    parser.add_argument("--check", action="store_true")
    parser.add_argument("--plans", action="store_true")
    parser.add_argument("--only", metavar="NAME", choices=[defect["name"] for defects in lists.values() for defect in defects])
    parser.add_argument("--system", choices=sorted({defect["system"] for defects in lists.values() for defect in defects}))
    options = parser.parse_args()
    left_out = []
    if options.holdfast:
        versions = installed(options.holdfast, options.programs)
        results = []
        for file, defects in lists.items():
            for defect in (defect for defect in defects if options.only in (None, defect["name"])):
                programs = versions.get((defect["system"], defect["version"]))
                if (options.plans and "plan" not in defect) or options.system not in (None, defect["system"]):
                    continue
                if reason := why_left_out(defect, programs):
                    print(f"{defect['name']}: left out, since {reason}")
                    left_out.append(reason)
                else:
                    results.append((find_by_plan if options.plans else reproduce)(defect, file.parent, options.holdfast, programs))
        if not all(results):
            sys.exit(1)
        if not results and not left_out:
            sys.exit("no defect fits these options")
    if not options.check and not options.plans:
        write(lists)
    elif options.table and any(page.read_text() != text for page, text in pages(lists).items()):
        sys.exit("the tables of docs/defects differ from the files defects.json; reproduce.py --table writes them")
    if left_out:
        print(f"{len(left_out)} of {len(left_out) + len(results)} defects were left out: {'; '.join(sorted(set(left_out)))}")
        sys.exit(77)


if __name__ == "__main__":
    main()
