#!/usr/bin/env python3
"""Shows a defect of a backup tool for MariaDB without Holdfast: mariadb_defects.py DEFECT [--control].

The programs are those in PATH; faults need strace. Servers live in a temporary directory and listen on a socket there; if this script
runs as root, it becomes the user mysql. With --control, the one step that matters is left out or changed. The exit status is 1 if the
defect shows, 0 if it does not, and 2 if the steps could not be carried out.
"""
from __future__ import annotations

import argparse
import os
import pwd
import resource
import select
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parent.parent / "mariadb"))

from scratch_server import Failed, Server, cleanup, restore, run  # noqa: E402

Outcome = tuple[str, str]  # what was expected, and what came out
COUNT = "SELECT COUNT(*), 'rows' FROM t"
LOADS = 1000  # On two cores, about one load in a hundred meets the deadlock of myloader.


def fails_under(call: str, fault: str, path: str, *words: str, in_all_threads: bool = True) -> bool:
    """Runs a command in which this system call on this file meets a fault, such as error=EIO. Returns whether the command fails."""
    done = subprocess.run(["strace", *["--follow-forks"] * in_all_threads, "--quiet=all", "--output=calls", f"--trace={call}",
                           f"--inject={call}:{fault}", f"--trace-path={os.path.abspath(path)}", *words], capture_output=True, check=False)
    if "INJECTED" not in Path("calls").read_text():
        raise Failed(f"no {call} of {path} has met the fault")
    return done.returncode != 0


def with_rows(*options: str) -> Server:
    server = Server("data", *options)
    server.sql("CREATE TABLE t (id int PRIMARY KEY)", "INSERT INTO t SELECT seq FROM seq_1_to_100")
    return server


def mydumper_last_write(control: bool) -> Outcome:
    """The disk is full when mydumper writes the compressed rows of a table. The control does not compress."""
    server = with_rows()
    login = ["--user=root", f"--socket={server.data}.sock"]
    print(run("mydumper", "--version"))
    if fails_under("write", "error=ENOSPC", "dump/d.t.sql" if control else "dump/d.t.sql.gz",
                   "mydumper", *login, "--database=d", "--outputdir=dump", *["--compress"] * (not control)):
        return "mydumper fails", "mydumper fails"
    run("myloader", *login, "--overwrite-tables", "--directory=dump")
    return "mydumper fails", f"mydumper and myloader succeed, and the table of 100 rows has {server.sql(COUNT)}"


def mydumper_short_write(control: bool) -> Outcome:
    """One write of rows takes only a part of its bytes. The control lets it finish.

    The file is a named pipe during the dump, since a write to a full pipe returns early when the program is stopped.
    """
    server = Server("data")
    server.sql("CREATE TABLE t (id int PRIMARY KEY) SELECT seq AS id, REPEAT('x', 1000) AS text FROM seq_1_to_1000")
    login = ["--user=root", f"--socket={server.data}.sock"]
    print(run("mydumper", "--version"))
    rows = Path("dump/d.t.sql")
    rows.parent.mkdir()
    os.mkfifo(rows)
    # A reader that does not wait for the writer, which may fail before it opens the pipe.
    with (open(os.open(rows, os.O_RDONLY | os.O_NONBLOCK), "rb") as pipe,
          subprocess.Popen(["mydumper", *login, "--database=d", "--outputdir=dump", "--statement-size=300000"]) as dump):
        if not select.select([pipe], [], [], 60)[0]:
            dump.kill()
            raise Failed("mydumper writes no rows")
        os.set_blocking(pipe.fileno(), True)
        text = pipe.read(10000)
        if not control:
            dump.send_signal(signal.SIGSTOP)
            os.waitid(os.P_PID, dump.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
            dump.send_signal(signal.SIGCONT)
        text += pipe.read()
    if dump.returncode != 0:
        raise Failed("mydumper fails")
    rows.unlink()
    rows.write_bytes(text)
    expected = "mydumper and myloader succeed, and the table has 1000 rows"
    try:
        run("myloader", *login, "--overwrite-tables", "--directory=dump")
    except Failed:
        return expected, "mydumper succeeds, and myloader fails"
    return expected, f"mydumper and myloader succeed, and the table has {server.sql(COUNT)}"


def mydumper_ignores_rename(control: bool) -> Outcome:
    """The rename of the file metadata.partial fails, with which a dump ends. In the control its creation fails."""
    server = with_rows()
    login = ["--user=root", f"--socket={server.data}.sock"]
    print(run("mydumper", "--version"))
    if fails_under("openat" if control else "/^rename", "error=EIO", "dump/metadata.partial",
                   "mydumper", *login, "--database=d", f"--outputdir={os.path.abspath('dump')}"):
        return "mydumper fails", "mydumper fails"
    try:
        run("myloader", *login, "--overwrite-tables", "--directory=dump")
    except Failed:
        return "mydumper fails", "mydumper succeeds, and myloader fails"
    return "the dump restores", "the dump restores"


def myloader_deadlocks(control: bool) -> Outcome:
    """Several threads load chunks of one empty table. That is a race, so the dump is loaded many times. The control has one thread."""
    server = Server("data")
    for table in range(3):
        server.sql(f"CREATE TABLE t{table} (id int PRIMARY KEY) SELECT seq AS id FROM seq_1_to_400")
    login = ["--user=root", f"--socket={server.data}.sock"]
    print(run("mydumper", "--version"))
    run("mydumper", *login, "--database=d", "--rows=10", "--outputdir=dump")
    for attempt in range(1, LOADS + 1):
        try:
            run("myloader", *login, "--overwrite-tables", "--directory=dump", f"--threads={1 if control else 16}")
        except Failed as error:
            if "Deadlock found" not in str(error):
                raise
            return "each load succeeds", f"load {attempt} ends with a deadlock"
    return "each load succeeds", "each load succeeds"


def binlog_ignores_full_disk(control: bool) -> Outcome:
    """The disk fills up while mariadb-binlog fetches a file of the binlog. The control copies the file with dd."""
    server = with_rows("--log-bin=binlog")
    server.sql(*(f"INSERT INTO t VALUES ({number})" for number in range(101, 201)), "FLUSH BINARY LOGS")
    fetch = ["mariadb-binlog", *server.login, "--read-from-remote-server", "--raw", "--result-file=copy-", "binlog.000001"]
    if control:
        fetch = ["dd", "bs=64", "if=data/binlog.000001", "of=copy-binlog.000001"]
    if fails_under("write", "error=ENOSPC:when=100+", "copy-binlog.000001", *fetch):
        return "the copy fails", "the copy fails"
    server.sql("DROP DATABASE d")
    run("mariadb", *server.login, text=run("mariadb-binlog", "--no-defaults", "copy-binlog.000001"))
    return "the copy fails", f"the copy and its replay succeed, and the table of 200 rows has {server.sql(COUNT)}"


def backup_with_failed_write(file: str, in_all_threads: bool) -> Outcome:
    server = with_rows()
    if fails_under("write", "error=EIO", f"backup/{file}", "mariadb-backup", *server.login, "--backup", "--target-dir=backup",
                   in_all_threads=in_all_threads):
        return "the backup fails", "the backup fails"
    try:
        restore("backup")
    except Failed as error:
        return "the backup fails", f"the backup succeeds, and can't be restored: {error}"
    return "the backup restores", "the backup restores"


def backup_ignores_last_write(control: bool) -> Outcome:
    """The write of the last page of Aria's log fails, which the main thread makes. In the control the earlier ones fail too."""
    return backup_with_failed_write("aria_log.00000001", in_all_threads=control)


def backup_ignores_statistics(control: bool) -> Outcome:
    """The write of a table of statistics fails. In the control it is another Aria table."""
    return backup_with_failed_write("mysql/global_priv.MAD" if control else "mysql/index_stats.MAD", in_all_threads=True)


def backup_ignores_end_of_redo(control: bool) -> Outcome:
    """The copy of the redo log can't grow for the last commit. In the control that commit is too large for one write."""
    server = with_rows()
    # The limit on the size of files is to stop no other file, so the redo log has to be the largest that is still written.
    server.sql("CREATE TABLE filler ENGINE=InnoDB SELECT seq, REPEAT('x', 1000) FROM seq_1_to_2000")
    rows = 100_000 if control else 200

    def fill_disk_and_commit() -> None:
        size = os.path.getsize("backup/ib_logfile0")
        resource.prlimit(tool.pid, resource.RLIMIT_FSIZE, (size, size))
        server.sql(f"INSERT INTO t SELECT seq FROM seq_101_to_{rows}")

    with server.relay("backup", "BACKUP STAGE BLOCK_COMMIT", fill_disk_and_commit) as login:
        # Like Python, the tool ignores the signal of the limit, so that its write fails.
        tool = subprocess.Popen(["mariadb-backup", *login, "--backup", "--target-dir=backup"], stderr=subprocess.PIPE,
                                restore_signals=False)
        if b"write to ib_logfile0 failed" not in tool.communicate()[1]:
            raise Failed("no write of the redo log has met the limit")
    if tool.returncode != 0:
        return "the backup fails", "the backup fails"
    return "the backup fails", f"the backup and its restore succeed, and the table of {rows} rows has {restore('backup').sql(COUNT)}"


DEFECTS = {
    "mariadb-backup-last-write": backup_ignores_last_write,
    "mariadb-backup-statistics": backup_ignores_statistics,
    "mariadb-backup-redo-is-cut": backup_ignores_end_of_redo,
    "mydumper-last-write": mydumper_last_write,
    "mydumper-short-write": mydumper_short_write,
    "mydumper-rename": mydumper_ignores_rename,
    "mydumper-deadlock": myloader_deadlocks,
    "mariadb-binlog-full-disk": binlog_ignores_full_disk,
}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("defect", choices=DEFECTS)
    parser.add_argument("--control", action="store_true")
    arguments = parser.parse_args()
    path = os.environ["PATH"] + ":/usr/sbin"
    os.environ.clear()
    os.environ.update(PATH=path, LC_ALL="C")
    try:
        if os.geteuid() == 0:
            account = pwd.getpwnam("mysql")
            os.setgid(account.pw_gid)
            os.setuid(account.pw_uid)
        with cleanup:
            os.chdir(cleanup.enter_context(tempfile.TemporaryDirectory()))
            print(run("mariadbd", "--version"))
            expected, found = DEFECTS[arguments.defect](arguments.control)
    except (Failed, OSError, KeyError) as error:
        print(f"the steps could not be carried out: {error}", file=sys.stderr)
        return 2
    print(f"expected: {expected}\nfound:    {found}")
    if found != expected:
        print("DEFECT:", arguments.defect)
    return int(found != expected)


if __name__ == "__main__":
    sys.exit(main())
