"""Defects of Barman, for defects.py."""
from __future__ import annotations

import re
from pathlib import Path

from scratch_server import Failed, result_or_error, run
from scratch_tools import Barman, Outcome, commit, return_to_older_files, status_of, with_fault


def info_not_synced(control: bool) -> Outcome:
    """The last backup.info is renamed into place without a sync. The control asks the same of the backup's pg_control."""
    Barman()
    run("strace", "--output=calls", "--decode-fds=path", "--trace=fsync,fdatasync,syncfs,sync,rename",
        "barman", "backup", "--wait", "main")
    calls = Path("calls").read_text()
    if not control:
        calls = calls.split("backup.info.tmp\", ")[-2] + calls.split("backup.info.tmp\", ")[-1]  # around the last rename
    file = "pg_control" if control else r"backup\.info(\.tmp)?"
    return "a sync", "a sync" if re.search(rf"sync\(\d+<.*{file}>", calls) else "no sync"


def index_lacks_segment(control: bool) -> Outcome:
    """archive-wal is killed after it has moved a segment, and before it lists it in xlog.db. The control is killed before both."""
    barman = Barman()
    backup = barman.back_up()
    commit(barman.server, "one")
    run("barman", "archive-wal", "main")
    segment = commit(barman.server, "two")
    (index,) = Path("home/main/wals").glob("*xlog.db")
    if status_of(*with_fault("openat" if control else "write", "error=EIO:signal=KILL", str(index)),
                 "barman", "archive-wal", "main") == 0:
        raise Failed("the fault has not struck")
    commit(barman.server, "three")
    run("barman", "archive-wal", "main")
    print(f"barman check has status {status_of('barman', 'check', 'main')}; xlog.db lists {segment}: {segment in index.read_text()}")
    return "one two three", barman.restore(backup, "--no-get-wal")


def other_history(control: bool) -> Outcome:
    """The server returns to older files, and writes segments whose names the archive has. In the control it does not return."""
    barman = Barman()
    barman.back_up()
    if control:
        barman.server.sql("INSERT INTO t (word) VALUES ('kept')")
    else:
        return_to_older_files(barman.server, segments=6)
    run("barman", "archive-wal", "main")
    backup = barman.back_up()
    return "kept", result_or_error(lambda: barman.restore(backup, "--target-immediate", "--target-action=promote"))


def segment_not_synced(control: bool) -> Outcome:
    """put-wal gives a segment its name before it syncs it. The control asks only whether the segment is synced at all."""
    barman = Barman()
    segment = barman.server.sql("SELECT pg_walfile_name(pg_current_wal_insert_lsn())")
    run("strace", "--follow-forks", "--output=calls", "--decode-fds=path", "--trace=fsync,fdatasync,syncfs,sync,rename",
        "barman-wal-archive", "localhost", "main", f"data/pg_wal/{segment}")
    before, rename, after = Path("calls").read_text().partition(f'/incoming/{segment}") = 0')
    if not rename:
        raise Failed("the segment was not renamed")
    return "a sync", "a sync" if re.search(rf"sync\(\d+<.*{segment}", before + after * control) else "no sync before the rename"


def compressed_not_synced(control: bool) -> Outcome:
    """archive-wal removes a segment before it syncs the compressed copy. The control asks only whether that is synced at all."""
    barman = Barman("backup_method = postgres", "compression = gzip")
    segment = commit(barman.server, "one")
    run("strace", "--follow-forks", "--output=calls", "--decode-fds=path", "--trace=fsync,fdatasync,syncfs,sync,unlink",
        "barman", "archive-wal", "main")
    before, removal, after = Path("calls").read_text().partition(f'/incoming/{segment}") = 0')
    if not removal:
        raise Failed("the segment was not removed")
    return "a sync", "a sync" if re.search(rf"sync\(\d+<.*/wals/.*{segment}", before + after * control) else "no sync before the removal"


def half_deleted(control: bool) -> Outcome:
    """The deletion of a backup is killed after some of its files. The control is killed before the first one."""
    barman = Barman()
    backup = barman.back_up()
    data = Path("home/main/base", backup, "data")
    files = {path.relative_to(data) for path in data.glob("base/*/*")}
    barman.back_up()
    if status_of(*with_fault("unlinkat", f"error=EIO:signal=KILL:when={1 if control else 400}"), "barman", "delete", "main", backup) == 0:
        raise Failed("the fault has not struck")
    if backup not in barman.done():
        return "not offered", "not offered"
    print(f"the backup has the status DONE, and barman check has status {status_of('barman', 'check', 'main')}")
    run("barman", "recover", "main", backup, str(Path("restored").resolve()))
    missing = files - {path.relative_to("restored") for path in Path("restored").glob("base/*/*")}
    return "all files", f"barman recover succeeds, and {len(missing)} files of tables are missing" if missing else "all files"


def index_torn(control: bool) -> Outcome:
    """A deletion is killed after it has rewritten xlog.db, and before it truncates it. The control is killed before both."""
    barman = Barman()
    backup = barman.back_up()
    barman.back_up()
    (index,) = Path("home/main/wals").glob("*xlog.db")
    # The end that stays is as long as the lines that go. If it had the longer line of a backup too, it could begin with a whole line.
    for _ in index.read_text().splitlines():
        commit(barman.server, "more")
    run("barman", "archive-wal", "main")
    if status_of(*with_fault("write" if control else "ftruncate", "error=EIO:signal=KILL", str(index)),
                 "barman", "delete", "main", backup) == 0:
        raise Failed("the fault has not struck")
    failing = [command for command in ("list-backups", "check") if status_of("barman", command, "main") != 0]
    failing += ["recover"] * (status_of("barman", "recover", "main", "latest", str(Path("restored").resolve())) != 0)
    run("barman", "rebuild-xlogdb", "main")
    print(f"after rebuild-xlogdb, list-backups has status {status_of('barman', 'list-backups', 'main')}")
    return "no command fails", f"these fail: {', '.join(failing)}" if failing else "no command fails"


def unreadable_segment(control: bool) -> Outcome:
    """get-wal can't open a segment in the middle of the archive. The control leaves it readable."""
    barman = Barman()
    Path("bin/sudo").write_text('#!/bin/sh\nshift 2\nexec "$@"\n')  # Barman's restore_command begins with `sudo -u USER`.
    Path("bin/sudo").chmod(0o755)
    backup = barman.back_up()
    segments = [commit(barman.server, word) for word in ("one", "two", "three")]
    run("barman", "archive-wal", "main")
    if not control:
        (file,) = Path("home/main/wals").rglob(segments[1])
        file.chmod(0)
    return "one two three", barman.restore(backup, "--get-wal")
