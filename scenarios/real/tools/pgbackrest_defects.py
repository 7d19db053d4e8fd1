"""Defects of pgBackRest, for defects.py."""
from __future__ import annotations

import os
from pathlib import Path

from scratch_server import Failed, result_or_error, run
from scratch_tools import Backrest, Outcome, commit, return_to_older_files, status_of, with_fault


def other_history(control: bool) -> Outcome:
    """The server returns to older files, and writes segments whose names the archive has. In the control it has few of them."""
    tool = Backrest()
    tool.run("backup")
    return_to_older_files(tool.server, segments=1 if control else 8)
    result_or_error(lambda: tool.run("--type=full", "backup"))
    if len(tool.labels()) == 1:
        return "the backup fails, or restores", "the backup fails, or restores"
    return "kept", result_or_error(lambda: tool.restore("--type=immediate", "--target-action=promote"))


def unreadable_segment(control: bool) -> Outcome:
    """A segment in the middle of the archive can't be opened. The control leaves it readable."""
    tool = Backrest()
    tool.run("backup")
    segments = [commit(tool.server, word) for word in ("one", "two", "three")]
    if not control:
        (file,) = Path("repo/archive").rglob(segments[1] + "-*")
        file.chmod(0)
    return "one two three", tool.restore()


def delta_not_synced(control: bool) -> Outcome:
    """A restore is killed before it syncs a file that it has written, and is repeated with --delta. The control removes the file."""
    tool = Backrest()
    commit(tool.server, "one")
    tool.run("backup")
    file = os.path.abspath("restored/" + tool.server.sql("SELECT pg_relation_filepath('t')"))
    restore = [*tool.words, f"--pg1-path={os.getcwd()}/restored", "restore"]
    if status_of(*with_fault("fsync", "error=EIO:signal=KILL", file), *restore) == 0:
        raise Failed("the fault has not struck")
    if control:
        os.remove(file)
    run("strace", "--follow-forks", "--output=calls", "--decode-fds=path", "--trace=fsync,fdatasync,syncfs,sync", *restore, "--delta")
    calls = Path("calls").read_text()
    return "a sync", "a sync" if f"<{file}>" in calls or " syncfs(" in calls or " sync(" in calls else "no sync"


def half_expired(control: bool) -> Outcome:
    """An expiry is killed before it replaces backup.info. The control is killed before it removes the first manifest."""
    tool = Backrest()
    commit(tool.server, "one")
    for _ in range(2):
        tool.run("--type=full", "backup")
    oldest = tool.labels()[0]
    calls, file = ("/^unlink", f"{oldest}/backup.manifest") if control else ("/^rename", "backup.info.pgbackrest.tmp")
    fault = with_fault(calls, "error=EIO:signal=KILL", f"repo/backup/main/{file}")
    if status_of(*fault, *tool.words, "--repo1-retention-full=1", "expire") == 0:
        raise Failed("the fault has not struck")
    if oldest not in tool.labels():
        return "not offered", "not offered"
    return "one", result_or_error(lambda: tool.restore(f"--set={oldest}"))
