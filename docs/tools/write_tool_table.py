#!/usr/bin/env python3
"""Writes docs/tools.md: what each shipped recipe has withstood.

Usage: write_tool_table.py --holdfast=PROGRAM [--section=TITLE] [--duration=TIME] [--programs=DIR]... FOLDER
       write_tool_table.py FOLDER

FOLDER has a campaign in each of its folders. With --holdfast, a campaign of each recipe is run into it first, with the first
folder of --programs that has one of the programs that the recipe needs. Campaigns of the same versions share a column.
A section of the page keeps its text if FOLDER has no campaign of its recipes, and --section runs only those of one section.
A finding or a failed situation that tool_findings.py does not explain ends the script with status 1, and nothing is written.
"""
import argparse
import json
import re
import subprocess
import sys
from collections import Counter
from dataclasses import dataclass, field
from pathlib import Path

from tool_findings import FINDINGS, SCRIPTED

ROOT = Path(__file__).resolve().parent.parent.parent
RECIPES = ROOT / "scenarios/recipes"
TABLES = {"PostgreSQL with an archive": ["pg_basebackup", "pgbackrest", "barman"],
          "PostgreSQL without an archive": ["pg_dump", "restic", "volumes"],
          "MariaDB and MySQL": ["mariadb-dump", "mydumper", "mariadb-backup", "mariadb-binlog", "mysqldump", "mysql-clone"],
          "RocksDB": ["backup-engine", "ldb"],
          "SQLite": ["sqlite-backup", "sqlite-vacuum", "sqlite-dump", "litestream"],
          "Other databases": ["mongodump", "etcdctl", "valkey-files"]}
# Of several campaigns, the last of these states counts.
STATES = {"NOT_TESTED": "not tested", "NOT_PROMISED": "not promised", "HELD": "held", "FAILED": "failed"}
HEAD = """# What the tools withstand

Each column is [a shipped recipe](../scenarios/recipes/README.md) under random plans with [faults](recipes.md#faults).

- *Held* means that every restore after that situation was right. The number says how often the fault struck or the event happened. It is
  small, so *held* is no proof, and a tool that was run longer had more chances to fail.
- *Failed* links to the defect. It may need one of the recipe's choices, such as a format. *In a script* means that these
  plans have missed it.
- *Not tested* means that no such fault struck, or that no restore followed. A dash means that the recipe has no such thing.

This command runs the campaigns, and writes the page. Without `--holdfast` it reads those that are in the folder. A section
without any campaign there stays as it is, and `--section=TITLE` runs the campaigns of one section.

    docs/tools/write_tool_table.py --holdfast=build/release/harness/cli/holdfast --duration=20m [--programs=DIR]... campaigns
"""


@dataclass
class Column:
    """The campaigns of one recipe with one version of its tool and its server."""

    recipe: str
    tool: str
    server: str
    seconds: float = 0
    plans: int = 0
    states: dict[str, str] = field(default_factory=dict)  # by situation
    struck: Counter[str] = field(default_factory=Counter)
    links: dict[str, set[str]] = field(default_factory=dict)
    absent: set[str] = field(default_factory=set)

    def cell(self, situation: str) -> str:
        state = self.states[situation]
        if state == "FAILED":
            return ", ".join(f"[**failed**](defects/{link})" for link in sorted(self.links[situation]))
        if link := SCRIPTED.get((self.recipe, self.tool, situation)):
            return f"[**failed** in a script](defects/{link})"
        if situation in self.absent:
            return "-"
        return STATES[state] + (f" ({self.struck[situation]})" if state == "HELD" and self.struck[situation] else "")


def run_campaigns(holdfast: str, duration: str, programs: list[Path], folder: Path, section: str | None) -> None:
    for recipe in (recipe for title, recipes in TABLES.items() if section in (None, title) for recipe in recipes):
        (needs,) = re.findall(r"^needs: (\[.*\])", (RECIPES / recipe / "recipe.textproto").read_text(), re.MULTILINE)
        own = [path for path in programs if any((path / "bin" / name).exists() for name in json.loads(needs))]
        done = subprocess.run([holdfast, "run", f"--recipe={RECIPES / recipe}", f"--duration={duration}", "--no-minimize",
                               "--plans=1000000", "--repeat=0", f"--out={folder / recipe}",
                               *(f"--programs={path}" for path in own[:1])], check=False)
        if done.returncode not in (0, 1):
            sys.exit(f"the campaign of {recipe} has ended with status {done.returncode}")


def version_in(notes: list[str], beginning: str, file: Path) -> str:
    versions = re.findall(rf"^{beginning} .*?(\d+(?:\.\d+)+)", "\n".join(notes), re.MULTILINE)
    if not versions:
        sys.exit(f"{file}: no note begins with {beginning!r}")
    return str(versions[0])


def add_campaign(file: Path, columns: dict[tuple[str, str, str], Column]) -> None:
    campaign = json.loads(file.read_text())
    named = re.search(r"--recipe=\S*?([\w-]+)/?'?(?: |$)", campaign["command"])
    if not named or not any(named[1] in recipes for recipes in TABLES.values()):
        sys.exit(f"{file}: it is not the campaign of a shipped recipe")
    key = (named[1], version_in(campaign["notes"], "the recipe's tool was", file),
           version_in(campaign["notes"], "the system under test was", file))
    column = columns.setdefault(key, Column(*key))
    column.seconds += campaign["seconds"]
    column.plans += campaign["plans"]
    seen = []
    for cause in campaign["causes"]:
        text = "\n".join([cause["headline"], *cause["evidence"]])
        known = [one for one in FINDINGS if one.recipe == column.recipe and re.search(one.pattern, text, re.DOTALL)]
        if not known:
            sys.exit(f"{file.parent / cause['folder']}: tool_findings.py does not explain this finding: {cause['headline']}")
        seen.append(known[0])
    for row in campaign["backups"]["situations"]:
        name = row["name"]
        column.states[name] = max(column.states.get(name, "NOT_TESTED"), row["state"], key=list(STATES).index)
        column.struck[name] += row["struck"]
        if re.search("the recipe has no|can't fork", row["text"]):
            column.absent.add(name)
        if row["state"] == "FAILED":
            links = {one.link for one in seen if name in one.situations}
            if not links:
                sys.exit(f"{file}: tool_findings.py does not explain the failure of the situation {name!r}")
            column.links.setdefault(name, set()).update(links)


def table(columns: list[Column]) -> str:
    rows = [["", *(f"`{column.recipe}`" for column in columns)], ["---"] * (len(columns) + 1),
            ["version of the tool", *(column.tool for column in columns)],
            ["version of the server", *(column.server for column in columns)],
            ["minutes, plans", *(f"{column.seconds / 60:.0f}, {column.plans}" for column in columns)]]
    for situation in columns[0].states:
        if any(situation not in column.absent for column in columns):
            rows.append([situation, *(column.cell(situation) for column in columns)])
    return "".join("| " + " | ".join(row) + " |\n" for row in rows)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("folder", type=Path)
    parser.add_argument("--holdfast")
    parser.add_argument("--section", choices=TABLES)
    parser.add_argument("--duration", default="20m")
    parser.add_argument("--programs", metavar="DIR", action="append", default=[], type=Path)
    parser.add_argument("--page", default=ROOT / "docs/tools.md", type=Path)
    options = parser.parse_args()
    if options.holdfast:
        run_campaigns(options.holdfast, options.duration, options.programs, options.folder, options.section)
    columns: dict[tuple[str, str, str], Column] = {}
    for file in sorted(options.folder.glob("*/campaign.json")):
        add_campaign(file, columns)
    if not columns:
        sys.exit(f"{options.folder}: none of its folders has a campaign")
    page = HEAD
    old = options.page.read_text() if options.page.exists() else ""
    sections = dict(re.findall(r"^## (.*)\n\n((?:\|.*\n)+)", old, re.MULTILINE))
    for title, recipes in TABLES.items():
        if own := [columns[key] for recipe in recipes for key in sorted(columns) if key[0] == recipe]:
            sections[title] = table(own)
        if title in sections:
            page += f"\n## {title}\n\n{sections[title]}"
    options.page.write_text(page)


if __name__ == "__main__":
    main()
