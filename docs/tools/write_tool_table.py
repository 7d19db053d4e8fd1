#!/usr/bin/env python3
"""Writes the table of docs/tools.md, which has a row for each shipped recipe.

Usage: write_tool_table.py --holdfast=PROGRAM --lists=FOLDER [--duration=TIME] [--jobs=N] [--work-dir=DIR] [--programs=DIR]... [RECIPE...]
       write_tool_table.py --holdfast=PROGRAM --bare [--programs=DIR]... [RECIPE...]
       write_tool_table.py [--lists=FOLDER] [--check]

--lists works through the list of faults of each recipe in FOLDER/RECIPE, and goes on with one that is not finished. Without --holdfast it
reads the campaigns that are there. One that was inconclusive, or has a finding that is no known defect, ends the script with
status 1. --bare finds out what each recipe has to add to its tool. A recipe gets the first folder of --programs that has its
tool. Cells that were not measured stay as they are, and the defects come from the files defects.json. --check writes nothing, and has
status 1 if the page is out of date.
"""
import argparse
import dataclasses
import json
import re
import shlex
import subprocess
import sys
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parent.parent.parent
RECIPES = ROOT / "scenarios/recipes"
sys.path += [str(RECIPES), str(ROOT / "scenarios/real")]
from bare_tools import needed_additions  # noqa: E402
from defect_pages import defects_of, read_lists  # noqa: E402

HEAD = "| recipe | tool, server | entries done | restores | the recipe has to add | known defects |\n|---|---|---|---|---|---|\n"
NOT_RUN = "not run"
OF_ROCKSDB = "empty-wal.*|wal-measured-late"
# The recipes in the order of the rows, each with a pattern for the names of those defects of its system that its tool has or meets.
DEFECTS = {
    "pg_dump": "pg_dump-.*|dump-.*|rewritten-table-is-empty",
    "pg_basebackup": "prepared-transaction-is-lost|moved-database-is-lost|second-restore-fails|interrupted-move-.*|"
                     "(inserted|deleted)-rows-.*|incremental-.*|summarizer-.*|history-goes-backwards",
    "pgbackrest": "pgbackrest-.*",
    "barman": "barman-.*",
    "restic": "restic-.*",
    "volumes": "",
    "mariadb-dump": "dump-.*|alter-hides-foreign-key",
    "mydumper": "mydumper-.*|dump-rounds-float",
    "mariadb-backup": "(mariadb-backup|import|swap|rename|reused-name|recreated|checkpoint|rebuild|engine-change|archive-table)-.*",
    "mariadb-binlog": "mariadb-binlog-.*|replay-.*",
    "mysqldump": "(mysql)?dump-.*",
    "mysql-clone": "clone-.*",
    "mongodump": "(?!.*-copy).*",
    "sqlite-backup": "sqlite-backup-.*",
    "sqlite-vacuum": "sqlite-vacuum-.*",
    "sqlite-dump": "sqlite-dump-.*",
    "litestream": "litestream-.*",
    "backup-engine": OF_ROCKSDB + "|drop-.*-flush|flush-skips-family",
    "ldb": OF_ROCKSDB,
    "etcdctl": "etcd-key-of-member-id",
    "valkey-files": "valkey-(half-multi|default-user-off|pending-deleted-entry|idle-consumer|bitfield-overflow|expired-field-returns)",
}


@dataclasses.dataclass
class Row:
    versions: str = ""
    entries: str = NOT_RUN
    restores: str = ""
    additions: str = NOT_RUN
    met: frozenset[str] = frozenset()  # the defects that the campaign has met


def option_of(recipe: str, name: str) -> Any:
    (text,) = re.findall(f"^{name}: (.*)", (RECIPES / recipe / "recipe.textproto").read_text(), re.MULTILINE)
    return json.loads(text)


def links_to_defects() -> dict[tuple[str, str], str]:
    """Returns them by system and name."""
    return {(one.fields["system"], one.name): "defects/" + one.report() for one in defects_of(read_lists())}


def rows_of(table: str) -> dict[str, Row]:
    rows = {recipe: Row() for recipe in DEFECTS}
    for line in table.splitlines():
        recipe, versions, entries, restores, additions, defects = (cell.strip() for cell in line.strip("|").split("|"))
        rows[recipe.strip("`")] = Row(versions, entries, restores, additions, frozenset(re.findall(r"\*\*(.*?)\*\*", defects)))
    return rows


def table_of(rows: dict[str, Row]) -> str:
    links, table = links_to_defects(), ""
    for recipe, pattern in DEFECTS.items():
        row, own_system = rows[recipe], option_of(recipe, "system")
        defects = [f"[**{name}**]({link})" if name in row.met else f"[{name}]({link})" for (system, name), link in links.items()
                   if system == own_system and (name in row.met or re.fullmatch(pattern, name))]
        table += f"| `{recipe}` | {row.versions} | {row.entries} | {row.restores} | {row.additions} | {', '.join(defects)} |\n"
    return table


def is_finished(campaign: dict[str, Any]) -> bool:
    counts = campaign.get("backups", {}).get("list")
    return bool(counts and counts["is_whole"] and counts["done"] == counts["entries"])


def run_list(holdfast: str, recipe: str, out: Path, flags: list[str]) -> None:
    file = out / "campaign.json"
    if file.exists() and is_finished(json.loads(file.read_text())):
        return
    begin = ["--resume"] if file.exists() else [f"--recipe={RECIPES / recipe}", "--no-minimize", "--repeat=0", "--known=all"]
    status = subprocess.run([holdfast, "run", *begin, f"--out={out}", *flags], check=False).returncode
    if status != 0:
        sys.exit(f"the campaign of {recipe} has ended with status {status}")


def read_list(recipe: str, file: Path, row: Row) -> None:
    campaign = json.loads(file.read_text())
    command = campaign["command"]
    if f"--recipe={RECIPES / recipe}" not in shlex.split(command) or re.search("--(setting|shard|faults|plans)=", command):
        sys.exit(f"{file}: it is not a campaign on the whole list of {recipe}")
    for cause in campaign["causes"]:
        if not cause["resembles"]:
            sys.exit(f"{file.parent / cause['folder']}: this finding is no known defect: {cause['headline']}")
    if campaign["verdict"] != "PASS":
        sys.exit(f"{file}: its verdict is {campaign['verdict']}")
    notes, counts = "\n".join(campaign["notes"]), campaign["backups"]["list"]
    versions = [re.findall(rf"^the {subject} was .*?(\d+(?:\.\d+)+)", notes, re.MULTILINE)[0]
                for subject in ("recipe's tool", "system under test")]
    row.versions = ", ".join(dict.fromkeys(versions))
    length = f"{counts['entries']}{'' if counts['is_whole'] else '+'}"
    row.entries = f"all {counts['done']}" if is_finished(campaign) else f"{counts['done']} of {length}"
    if counts["not_struck"]:
        row.entries += f", {counts['not_struck']} not struck"
    row.restores = next(f"{count['times']:,.0f}" for count in campaign["counts"] if count["name"] == "restores chaos")
    row.met = frozenset(line.partition(":")[0] for cause in campaign["causes"] for line in cause["resembles"])


def measure(recipe: str, options: argparse.Namespace, row: Row) -> None:
    tool = option_of(recipe, "needs")[0]
    programs = [f"--programs={path.resolve()}" for path in options.programs if (path / "bin" / tool).exists()][:1]
    if options.bare:
        row.additions = ", ".join(needed_additions(options.holdfast, recipe, programs)) or "nothing seen"
    if options.lists and options.holdfast:
        limits = [f"--{name}={value}" for name in ("duration", "jobs", "work-dir") if (value := getattr(options, name.replace("-", "_")))]
        run_list(options.holdfast, recipe, options.lists / recipe, [*programs, *limits])
    if options.lists and (file := options.lists / recipe / "campaign.json").exists():
        read_list(recipe, file, row)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("recipes", metavar="RECIPE", nargs="*")
    parser.add_argument("--holdfast", type=lambda path: str(Path(path).resolve()))
    parser.add_argument("--lists", metavar="FOLDER", type=Path)
    parser.add_argument("--bare", action="store_true")
    parser.add_argument("--duration")
    parser.add_argument("--jobs")
    parser.add_argument("--work-dir", metavar="DIR")
    parser.add_argument("--programs", metavar="DIR", action="append", default=[], type=Path)
    parser.add_argument("--page", default=ROOT / "docs/tools.md", type=Path)
    parser.add_argument("--check", action="store_true")
    options = parser.parse_args()
    if unknown := {*options.recipes, *(file.parent.name for file in RECIPES.glob("*/recipe.textproto"))} - set(DEFECTS):
        parser.error(f"the table has no row for {', '.join(sorted(unknown))}")
    if options.bare and not options.holdfast:
        parser.error("--bare needs --holdfast")
    if options.lists and not options.holdfast and not any(options.lists.glob("*/campaign.json")):
        parser.error(f"{options.lists}: none of its folders has a campaign")
    # The page is written after each recipe, since all of them take hours.
    for recipe in options.recipes or DEFECTS:
        before, head, rest = options.page.read_text().partition(HEAD)
        table, _, after = rest.partition("\n\n")
        if not head:
            parser.error(f"{options.page} has no table of tools")
        rows = rows_of(table)
        measure(recipe, options, rows[recipe])
        page = f"{before}{HEAD}{table_of(rows)}\n{after}"
        if not options.check:
            options.page.write_text(page)
        elif page != options.page.read_text():
            sys.exit(f"{options.page} is out of date; write_tool_table.py writes it")


if __name__ == "__main__":
    main()
