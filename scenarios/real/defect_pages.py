"""Makes the tables of docs/defects from the files defects.json.

"harm" is one of HARMS, "found_by" one of FOUND_BY, and "upstream" begins with one of STATES. A defect with "same_cause_as" shares the row
of that one in the list. Each page ends with its tables, which replace all that follows MARK.
"""
from __future__ import annotations

import json
import re
from pathlib import Path
from typing import Any, Iterable, NamedTuple

HERE = Path(__file__).resolve().parent
PAGES = HERE.parent.parent / "docs/defects"
MARK = "<!-- scenarios/real/reproduce.py writes the rest of this page. -->\n"
# These two are in the order of the rows.
HARMS = ["silent loss", "no restore", "minor"]
STATES = ["no report found", "tracker not searched", "open", "documented", "fixed"]
FOUND_BY = ["plans", "script, then plans", "script"]
TITLES = {"postgres": "PostgreSQL", "mariadb": "MariaDB", "mysql": "MySQL", "mongodb": "MongoDB", "valkey": "Valkey", "redis": "Redis",
          "rocksdb": "RocksDB", "sqlite": "SQLite", "etcd": "etcd", "nats": "NATS JetStream"}
# The reports of the other folders have the folder's name.
REPORTS = {"tools": "backup-tools", "mysql": "mariadb", "real": "etcd-nats"}
MOST_IMPORTANT = ["mongodb-lost-write", "mongodb-locked-copy", "deleted-rows-return", "pg_dump-last-write", "barman-index-lacks-segment",
                  "swap-loses-table", "mariadb-binlog-full-disk", "valkey-early-waitaof", "empty-wal", "sqlite-dump-full-disk"]

Fields = dict[str, Any]


def read_lists() -> dict[Path, list[Fields]]:
    return {file: json.loads(file.read_text()) for file in [*sorted(HERE.glob("*/defects.json")), HERE / "defects.json"]}


class Defect(NamedTuple):
    fields: Fields
    folder: Path

    @property
    def name(self) -> str:
        return str(self.fields["name"])

    @property
    def page(self) -> str:
        return REPORTS.get(self.folder.name, self.folder.name) + ".md"

    def report(self) -> str:
        """Returns the page and the anchor of the section that is named after the defect, or else of the first that mentions it."""
        _, *sections = re.split(r"(?m)^##+ ", (PAGES / self.page).read_text().partition(MARK)[0])
        texts = {section.partition("\n")[0]: section for section in sections}
        names = [self.name, *self.fields.get("script", "").split()[1:2], self.fields.get("same_cause_as")]
        headings = [name for name in names if name in texts]
        headings += [heading for heading, text in texts.items() if any(f"`{name}`" in text for name in names)]
        if not headings:
            raise SystemExit(f"{self.name}: {self.page} has no report on it")
        return self.page + "#" + re.sub(r"[^\w -]", "", headings[0].lower()).replace(" ", "-")

    def link(self) -> str:
        return f"[{self.name}]({self.report()})"

    def state(self) -> str:
        return next(filter(self.fields["upstream"].startswith, STATES), "")

    def rank(self) -> tuple[int, int]:
        if not self.state() or self.fields.get("harm") not in HARMS or self.fields.get("found_by") not in FOUND_BY:
            raise SystemExit(f"{self.name}: needs a harm of {HARMS}, a found_by of {FOUND_BY}, and an upstream that begins as in {STATES}")
        return HARMS.index(self.fields["harm"]), STATES.index(self.state())

    def found_by(self) -> str:
        is_unproven = "plans" in self.fields["found_by"] and "plan" not in self.fields
        return str(self.fields["found_by"]) + " (not kept)" * is_unproven

    def versions(self) -> str:
        return f"{TITLES[self.fields['system']]} {self.fields['version']}" + (
            ", " + re.sub(r"^(?=\d)", "tools ", self.fields["tools"]) if "tools" in self.fields else "")

    def reproducers(self) -> str:
        plan = self.fields.get("plan")
        flags = f" with `{' '.join(self.fields['plan_flags'])}`" if "plan_flags" in self.fields else ""
        return ", ".join([*([f"`{self.fields['script']}`"] if "script" in self.fields else []),
                          *([f"[plan](../../{self.folder.relative_to(HERE.parent.parent)}/{plan}){flags}"] if plan else [])])


def defects_of(lists: dict[Path, list[Fields]]) -> list[Defect]:
    return [Defect(fields, file.parent) for file, defects in lists.items() for fields in defects]


def _section(title: str, head: list[str], rows: Iterable[list[str]]) -> str:
    lines = ["| " + " | ".join(cells) + " |\n" for cells in (head, *rows)]
    return f"\n## {title}\n\n{lines[0]}{'|---' * len(head)}|\n{''.join(lines[1:])}"


def _list(defects: list[Defect]) -> str:
    by_name = {one.name: one for one in defects}
    for one in defects:
        if one.fields["system"] not in TITLES or one.fields.get("same_cause_as", one.name) not in by_name:
            raise SystemExit(f"{one.name}: its system has no title, or its same_cause_as names no defect")
    text = _section("Ten that matter most", ["name", "version", "defect"],
                    ([one.link(), one.versions(), one.fields["defect"]] for one in (by_name[name] for name in MOST_IMPORTANT)))
    causes = sorted((one for one in defects if "same_cause_as" not in one.fields), key=Defect.rank)
    for system, title in TITLES.items():
        text += _section(title, ["name", "harm", "upstream", "found by"], (
            [", ".join([one.link(), *(form.link() for form in defects if form.fields.get("same_cause_as") == one.name)]),
             one.fields["harm"], one.state(), one.found_by()] for one in causes if one.fields["system"] == system))
    return text


def pages(lists: dict[Path, list[Fields]]) -> dict[Path, str]:
    """Returns the text that each page should have."""
    defects = defects_of(lists)
    tables = {"README.md": _list(defects)}
    for page in sorted({one.page for one in defects}):
        tables[page] = _section("Reproducers and upstream", ["name", "version", "reproducer", "shown", "upstream"], (
            [f"`{one.name}`", one.versions(), one.reproducers(), one.fields["shown"], one.fields["upstream"]]
            for one in defects if one.page == page))
    return {PAGES / page: (PAGES / page).read_text().partition(MARK)[0].rstrip() + "\n\n" + MARK + text for page, text in tables.items()}
