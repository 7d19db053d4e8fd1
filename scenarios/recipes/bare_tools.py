"""Finds out what a shipped recipe has to add to its tool.

Each addition has a short plan. It is needed if that plan fails with the choice BARE, and passes with the whole recipe. The plans are few,
so a recipe may need more than they show.
"""
import re
import sys
from collections.abc import Mapping
from pathlib import Path
from typing import NamedTuple

HERE = Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "backups"))
from verdicts import BACKUP, plan, run_once  # noqa: E402


class Addition(NamedTuple):
    words: str
    drills: tuple[str, ...] = ("pace: 1",)
    choices: Mapping[str, str] = {}


FIRST_WRITE = 'call { program: "*" operation: "any-write" shape: "*" nth: 1 }'
SYNCS = Addition("syncs", (f"{BACKUP} fault: POWER_AFTER",))
LOCK = Addition("a lock", (BACKUP, f"{BACKUP} fault: TWICE {FIRST_WRITE}"))
PROGRAMS = Addition("`--routines --events`", (BACKUP,))
# These are left out only by BARE=yes.
OPTIONS = {
    "pg_dump": Addition("`ON_ERROR_STOP`", (BACKUP, "action: RESTORE restore_fault: SERVER_DISK_FULL at_permille: 1000"),
                        {"FORMAT": "plain"}),
    "pg_basebackup": Addition("an archive command that syncs", (BACKUP, "action: ARCHIVE fault: POWER_AFTER"), {"FORMAT": "tar"}),
    "pgbackrest": Addition("`--set` after a failover", (BACKUP, "action: KEEP_FILES", BACKUP, "action: FAIL_OVER"), {"LAYOUT": "bundles"}),
    "barman": Addition("`--target-tli=latest`", (BACKUP, "action: KEEP_FILES", "action: FAIL_OVER"), {"WAL_AT_RESTORE": "no-get-wal"}),
    "restic": Addition("a file in place of a pipe", (BACKUP, f"{BACKUP} fault: CUT at_permille: 950")),
    "volumes": Addition("the backup mode", ("pace: 1 changes: 60",)),
    "mariadb-dump": PROGRAMS,
    "mysqldump": PROGRAMS,
    "mydumper": Addition("`--triggers --routines --events`", (BACKUP,)),
    "mongodump": Addition("`--oplog`"),
    "sqlite-dump": Addition("the numbers in the header", (BACKUP,)),
}


def _fails(command: list[str], addition: Addition, bare: str) -> bool:
    done = run_once(command, plan(*addition.drills, **addition.choices, BARE=bare))
    if done.returncode not in (0, 1):
        sys.exit(f"{done.stdout}the plan for {addition.words} has no verdict with BARE={bare}")
    found = re.search("^FOUND by .*\n(.*)", done.stdout, re.MULTILINE)
    print(f"{addition.words}, BARE={bare}: {found[1] if found else 'no finding'}", flush=True)
    return done.returncode == 1


def needed_additions(holdfast: str, recipe: str, flags: list[str]) -> list[str]:
    """Returns the words of each. Ends the program if a fault does not strike, or if the whole recipe fails."""
    command = [holdfast, "run", f"--recipe={HERE / recipe}", "--disk=xfs", *flags]
    with_options = "with-options" if '"with-options"' in (HERE / recipe / "recipe.textproto").read_text() else "yes"
    script = (HERE / recipe / "backup").read_text()
    trials = [(OPTIONS[recipe], "yes")] if recipe in OPTIONS else []
    trials += [(addition, with_options) for addition, program in ((SYNCS, "sync "), (LOCK, "flock ")) if program in script]
    needed = [addition for addition, bare in trials if _fails(command, addition, bare)]
    for addition in needed:
        if _fails(command, addition, "no"):
            sys.exit(f"{recipe}: the plan for {addition.words} fails with the whole recipe too")
    return [addition.words for addition in needed]
