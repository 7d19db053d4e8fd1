"""What a finding keeps of a run: a physical backup with its chain and its archive, and the rows that differ."""
from __future__ import annotations

import collections
import json
import os
import shutil
from collections.abc import Iterator
from pathlib import Path

from holdfast_sdk import messages as pb
from postgres_backups import Backup, Snapshot, copy_backup
from postgres_content import rows_file
from postgres_servers import make_server_directory

NOTES = "snapshot.json"


def keep_snapshot(snapshot: Snapshot, target: str, restored_at: float, deadline: float) -> None:
    """Leaves out what the restored server has archived, since that changes what the next restore does."""
    chain = snapshot.backup.chain()
    for number, backup in enumerate(chain):
        copy_backup(backup.path, f"{target}/{number}", deadline)
    os.mkdir(target + "/archive")
    for file in Path(snapshot.archive).glob("0*"):
        if file.stat().st_mtime < restored_at:
            shutil.copy(file, target + "/archive")
    Path(target, NOTES).write_text(json.dumps({"timeline": snapshot.timeline, "targets": snapshot.targets,
                                               "chain": [[one.how, one.has_log] for one in chain]}), "utf-8")


def is_kept(path: str) -> bool:
    return Path(path, NOTES).exists()


def take_kept(path: str, store: str, deadline: float) -> Snapshot:
    """Copies into the store what keep_snapshot() has made."""
    notes = json.loads(Path(path, NOTES).read_text("utf-8"))
    archive = make_server_directory(store + "/kept-archive")
    for file in Path(path, "archive").iterdir():
        shutil.copyfile(file, f"{archive}/{file.name}", follow_symlinks=False)
    backup = None
    for number, (how, has_log) in enumerate(notes["chain"]):
        backup = Backup(copy_backup(f"{path}/{number}", f"{store}/kept-{number}", deadline), how, backup, has_log)
    assert backup is not None
    return Snapshot(backup, archive, int(notes["timeline"]), notes["targets"])


def differing_rows(differences: list[pb.Keep.Difference], folder: str) -> Iterator[str]:
    """Yields lines for the tables among the differences: "-" before a row that is missing, "+" before one too many."""
    def rows(key: str, digest: str) -> collections.Counter[str]:
        file = Path(rows_file(folder, key, digest))
        return collections.Counter(file.read_text("utf-8", "replace").splitlines() if file.exists() else [])

    for table in differences:
        if table.key.startswith("table: "):
            expected, seen = rows(table.key, table.expected), rows(table.key, table.seen)
            yield f"{table.key}, with its columns in the order of their names\n"
            yield from (f"-{row}\n" for row in (expected - seen).elements())
            yield from (f"+{row}\n" for row in (seen - expected).elements())
