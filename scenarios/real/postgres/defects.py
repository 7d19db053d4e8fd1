#!/usr/bin/env python3
"""Shows a defect of PostgreSQL without Holdfast: defects.py DEFECT [--control].

The programs are those in PATH, or else Debian's. Servers live in a temporary directory and listen on a socket there;
if this script runs as root, it becomes the user postgres. With --control, the one step that matters is left out or
changed. The exit status is 1 if the defect shows, 0 if it does not, and 2 if the steps could not be carried out.
"""
from __future__ import annotations

import argparse
import functools
import glob
import os
import pwd
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path

from dump_cases import DUMP_CASES, DumpCase
from scratch_server import Failed, Server, archive_settings, cleanup, combine, result_or_error, run, wait_until

Outcome = tuple[str, str]  # what was expected, and what came out


def deleted_rows_return(control: bool) -> Outcome:
    """COPY extends a truncated table by more pages than it fills. The control uses INSERT."""
    server = Server("data", "summarize_wal = on")
    server.sql("CREATE TABLE t AS SELECT generate_series(1, 20000) AS a", "VACUUM t")
    server.back_up("full")
    server.sql("DELETE FROM t WHERE a > 10000", "VACUUM t",
               "INSERT INTO t SELECT generate_series(1, 1200)" if control else "COPY t FROM PROGRAM 'seq 1200'")
    server.back_up("incremental", "--incremental=full/backup_manifest")
    question = "SELECT count(*) || ' rows, deleted ones: ' || count(*) FILTER (WHERE a > 10000) FROM t"
    return server.sql(question), combine("full", "incremental").sql(question)


def inserted_rows_are_lost(control: bool) -> Outcome:
    """Tables shrink and grow again, with a checkpoint in between. In the control it comes afterwards."""
    server = Server("data", "summarize_wal = on")
    tables = [f"t{number}" for number in range(10)]
    server.sql(*(f"CREATE TABLE {table} AS SELECT generate_series(1, 20000) AS a" for table in tables), "VACUUM")
    server.back_up("full")
    for table in tables:
        steps = ["CHECKPOINT", f"INSERT INTO {table} SELECT -generate_series(1, 1000)"]
        server.sql(f"DELETE FROM {table} WHERE a > 10000", f"VACUUM {table}", *(reversed(steps) if control else steps))
    server.back_up("incremental", "--incremental=full/backup_manifest")
    rows = " UNION ALL ".join(f"TABLE {table}" for table in tables)
    question = ("SELECT count(*) FILTER (WHERE a < 0) || ' inserted rows, deleted ones: ' "
                f"|| count(*) FILTER (WHERE a > 10000) FROM ({rows}) AS all_rows")
    return server.sql(question), combine("full", "incremental").sql(question)


def incremental_on_other_history(control: bool) -> Outcome:
    """A restored server accepts a basis from the history that it has left. The control takes the restored backup."""
    server = Server("data", "summarize_wal = on")
    server.sql("CREATE TABLE t AS SELECT generate_series(1, 1000) AS a")
    server.back_up("monday")
    server.sql("DELETE FROM t WHERE a > 10")
    server.back_up("tuesday")
    restored = Server(shutil.copytree("monday", "restored"))
    restored.sql("CREATE TABLE more AS SELECT generate_series(1, 100000)")
    basis = "monday" if control else "tuesday"
    restored.back_up("wednesday", f"--incremental={basis}/backup_manifest")
    question = "SELECT count(*) || ' rows' FROM t"
    return restored.sql(question), result_or_error(lambda: combine(basis, "wednesday").sql(question))


def incremental_after_restore(control: bool) -> Outcome:
    """A server is restored to a point in a backup, and accepts that as a basis. The control takes the one before."""
    server = Server("data", "summarize_wal = on", *archive_settings())
    server.sql("CREATE TABLE t AS SELECT generate_series(1, 1000) AS a", "VACUUM")
    server.back_up("monday")
    with server.slow_backup("tuesday"):
        wait_until(lambda: os.path.exists("tuesday/backup_label"))
        server.sql("SELECT pg_create_restore_point('point')", "DELETE FROM t WHERE a % 100 > 0", "VACUUM t",
                   "CHECKPOINT")
    server.stop()
    Path(shutil.copytree("monday", "restored"), "recovery.signal").touch()
    restored = Server("restored", "recovery_target_name = point")
    wait_until(lambda: restored.sql("SELECT pg_is_in_recovery()") == "f")
    restored.sql("CREATE TABLE more AS SELECT generate_series(1, 100000)")
    basis = "monday" if control else "tuesday"
    restored.back_up("wednesday", f"--incremental={basis}/backup_manifest")
    question = "SELECT count(*) || ' rows' FROM t"
    return restored.sql(question), combine(basis, "wednesday").sql(question)


def try_incremental(server: Server) -> Outcome:
    def back_up() -> str:
        server.back_up("incremental", "--incremental=full/backup_manifest")
        return "an incremental backup"

    return "an incremental backup", result_or_error(back_up).split("ERROR:")[-1].strip()


def summarizer_is_stuck(control: bool) -> Outcome:
    """A standby is down during a failover, and catches up from the archive. In the control it streams that log."""
    server = Server("data", "summarize_wal = on", "wal_retrieve_retry_interval = 100ms", *archive_settings())
    server.back_up("heir", "--write-recovery-conf")
    standby, heir = Server(shutil.copytree("heir", "standby")), Server("heir")
    server.sql("CREATE TABLE early ()")
    wait_until(lambda: standby.sql("SELECT to_regclass('early')"))
    standby.stop()
    server.sql("CREATE TABLE late ()")
    wait_until(lambda: heir.sql("SELECT to_regclass('late')"))
    server.stop("immediate")
    heir.sql("SELECT pg_promote()")
    heir.back_up("full")
    wait_until(lambda: not glob.glob("heir/pg_wal/archive_status/*.ready"))
    Path("standby/postgresql.auto.conf").write_text(f"primary_conninfo = 'host={heir.host}'\n", encoding="utf-8")
    standby = Server("standby", *(["restore_command = ''"] if control else []))
    heir.sql("CHECKPOINT", "CREATE TABLE last ()")
    wait_until(lambda: standby.sql("SELECT to_regclass('last')"))
    return try_incremental(standby)


def summarizer_goes_back(control: bool) -> Outcome:
    """A standby that archives follows a switchover, and restarts after a restartpoint.

    In the control it does not archive.
    """
    server = Server("data", "summarize_wal = on", "wal_retrieve_retry_interval = 100ms", *archive_settings())
    server.back_up("heir", "--write-recovery-conf")
    standby = Server(shutil.copytree("heir", "standby"), "wal_keep_size = 0", "archive_command = true",
                     f"archive_mode = {'off' if control else 'always'}")
    heir = Server("heir")
    wait_until(lambda: server.sql("SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'") == "2")
    server.stop()
    heir.sql("SELECT pg_promote()")
    wait_until(lambda: "new target timeline is 2" in standby.log())
    standby.sql(f"ALTER SYSTEM SET primary_conninfo = 'host={heir.host}'", "SELECT pg_reload_conf()")
    heir.back_up("full")
    start = heir.sql("CREATE TABLE early ()", "SELECT redo_lsn FROM pg_control_checkpoint()")
    wait_until(lambda: standby.sql("SELECT to_regclass('early') FROM pg_get_wal_summarizer_state() "
                                   f"WHERE summarized_lsn >= '{start}'"))
    wait_until(lambda: not glob.glob("standby/pg_wal/archive_status/*.ready"))
    standby.stop()
    print("the standby's log:", *sorted(glob.glob("0*", root_dir="standby/pg_wal")))
    standby.start()
    heir.sql("CHECKPOINT", "CREATE TABLE last ()")
    wait_until(lambda: standby.sql("SELECT to_regclass('last')"))
    return try_incremental(standby)


def moved_database_is_lost(control: bool) -> Outcome:
    """A database moves to a tablespace that the backup has copied already. The control moves only its table."""
    server, tablespace = Server("data"), tempfile.mkdtemp(dir=os.getcwd())
    server.sql(f"CREATE TABLESPACE other LOCATION '{tablespace}'", "CREATE DATABASE a", "CREATE DATABASE b")
    # Directories are copied in the order in which they are listed.
    names = dict(line.split("|") for line in server.sql("SELECT oid, datname FROM pg_database").splitlines())
    last = [names[oid] for oid in os.listdir("data/base") if names.get(oid) in ("a", "b")][-1]
    server.sql("CREATE TABLE t AS SELECT generate_series(1, 1000)", database=last)
    with server.slow_backup("backup", f"-T{tablespace}={tablespace}-copy"):
        wait_until(lambda: os.path.exists("backup/backup_label"))
        if control:
            server.sql("ALTER TABLE t SET TABLESPACE other", database=last)
        else:
            server.sql(f"ALTER DATABASE {last} SET TABLESPACE other")
    question = "SELECT count(*) || ' rows' FROM t"
    return server.sql(question, database=last), result_or_error(lambda: Server("backup").sql(question, database=last))


def standby_loses_moved_database(control: bool) -> Outcome:
    """A standby crashes after it has replayed the move of a database. In the control it stops cleanly."""
    server, tablespace = Server("data"), tempfile.mkdtemp(dir=os.getcwd())
    server.sql(f"CREATE TABLESPACE other LOCATION '{tablespace}'", "CREATE DATABASE a")
    server.sql("CREATE TABLE t AS SELECT generate_series(1, 1000)", database="a")
    server.back_up("standby", "--write-recovery-conf", f"-T{tablespace}={tablespace}-copy")
    standby = Server("standby")
    server.sql("ALTER DATABASE a SET TABLESPACE other", "CREATE TABLE moved ()")
    wait_until(lambda: standby.sql("SELECT to_regclass('moved')"))
    question = "SELECT count(*) || ' rows' FROM t"
    before = standby.sql(question, database="a")
    standby.stop("fast" if control else "immediate")
    standby.start()
    wait_until(lambda: standby.sql("SELECT to_regclass('moved')"))
    return before, result_or_error(lambda: standby.sql(question, database="a"))


def interrupted_move_breaks_replay(control: bool) -> Outcome:
    """A server crashes while it moves a database, which later is a template. In the control the move is cancelled."""
    server = Server("data", "max_prepared_transactions = 1", *archive_settings())
    tablespace = tempfile.mkdtemp(dir=os.getcwd())
    server.sql(f"CREATE TABLESPACE other LOCATION '{tablespace}'", "CREATE DATABASE a TABLESPACE other")
    server.back_up("backup", f"-T{tablespace}={tablespace}-copy")
    # This transaction only holds the move up, as a large database would.
    server.sql("BEGIN; ALTER DATABASE a CONNECTION LIMIT 9; PREPARE TRANSACTION 'p'")
    mover = "FROM pg_locks WHERE NOT granted"
    with subprocess.Popen([*server.psql(), "-c", "ALTER DATABASE a SET TABLESPACE pg_default"],
                          stderr=subprocess.DEVNULL):
        wait_until(lambda: server.sql(f"SELECT pid {mover}"))
        if control:
            server.sql(f"SELECT pg_cancel_backend(pid) {mover}")
        else:
            server.stop("immediate")
            server.start()
    server.sql("ROLLBACK PREPARED 'p'", "CREATE DATABASE b TEMPLATE a STRATEGY file_copy")
    server.stop()

    def restore() -> str:
        Path("backup/recovery.signal").touch()
        restored = Server("backup")
        wait_until(lambda: "is ready to accept connections" in restored.log() or "is shut down" in restored.log())
        return restored.log() if "is shut down" in restored.log() else "a running server"

    return "a running server", result_or_error(restore).split("PANIC:")[-1].splitlines()[0].strip()


def prepared_transaction_is_lost(control: bool, restarts: bool = False) -> Outcome:
    """A transaction is prepared during a backup, and a checkpoint follows. The control has no checkpoint.

    With `restarts`, the restored server reads the table and restarts before the transaction commits.
    """
    server, tablespace = Server("data", "max_prepared_transactions = 5"), tempfile.mkdtemp(dir=os.getcwd())
    # A tablespace is copied first, which leaves some seconds until pg_twophase has its turn.
    server.sql(f"CREATE TABLESPACE other LOCATION '{tablespace}'", "CREATE TABLE t (a int)",
               "CREATE TABLE ballast TABLESPACE other AS SELECT generate_series(1, 400000)")
    with server.slow_backup("backup", f"-T{tablespace}={tablespace}-copy"):
        wait_until(lambda: glob.glob(tablespace + "-copy/*"))
        server.sql("INSERT INTO t VALUES (1)", "BEGIN; INSERT INTO t VALUES (2); PREPARE TRANSACTION 'p'",
                   "SELECT" if control else "CHECKPOINT")
    questions = "COMMIT PREPARED 'p'", "SELECT count(*) || ' rows' FROM t"
    restored = Server("backup")
    if restarts:
        restored.sql("TABLE t")
        restored.stop()
        restored.start()
    return server.sql(*questions), result_or_error(lambda: restored.sql(*questions))


def history_goes_backwards(control: bool) -> Outcome:
    """A second restore goes to an earlier point than the first. The control names the backup's own timeline."""
    server = Server("data", "summarize_wal = on", *archive_settings())
    server.back_up("base", "--wal-method=none")
    server.sql("SELECT pg_create_restore_point('early')", "CREATE TABLE t AS SELECT generate_series(1, 100000)",
               "SELECT pg_create_restore_point('late')")
    for target in ("late", "early"):
        server.stop()
        Path(shutil.copytree("base", target), "recovery.signal").touch()
        server = Server(target, f"recovery_target_name = {target}",
                        f"recovery_target_timeline = {'current' if control else 'latest'}")
        wait_until(lambda: server.sql("SELECT pg_is_in_recovery()") == "f")
    print(Path("early/pg_wal/00000003.history").read_text(encoding="utf-8"))
    server.back_up("full")
    return try_incremental(server)


def second_restore_fails(control: bool) -> Outcome:
    """The same point is restored twice, and a transaction is prepared at it. The control commits that before."""
    server = Server("data", "max_prepared_transactions = 1", *archive_settings())
    server.back_up("base", "--wal-method=none")
    server.sql("BEGIN", "CREATE TABLE t ()", "COMMIT" if control else "PREPARE TRANSACTION 'p'",
               "SELECT pg_create_restore_point('point')")
    server.stop()

    def restore(directory: str) -> str:
        Path(shutil.copytree("base", directory), "recovery.signal").touch()
        restored = Server(directory, "recovery_target_name = point")
        wait_until(lambda: "is ready to accept connections" in restored.log() or "is shut down" in restored.log())
        if "is shut down" in restored.log():
            return restored.log().split("FATAL:")[-1].splitlines()[0].strip()
        restored.stop()
        return "a running server"

    return restore("first"), result_or_error(lambda: restore("second"))


def rewritten_table_is_empty(control: bool) -> Outcome:
    """pg_dump begins while a table is being rewritten. In the control, the change needs no rewrite."""
    server = Server("data")
    server.sql("CREATE DATABASE restored", "CREATE TABLE t AS SELECT generate_series(1, 1000) AS a")
    locks = "SELECT 1 FROM pg_locks WHERE relation = 't'::regclass"
    change = (f"ALTER TABLE t ALTER a TYPE {'int' if control else 'bigint'}; "
              f"DO $$BEGIN WHILE NOT EXISTS ({locks} AND NOT granted) LOOP PERFORM pg_sleep(0.05); END LOOP; END$$")
    with subprocess.Popen([*server.psql(), "-c", "SET statement_timeout = '2min'", "-c", change]):
        wait_until(lambda: server.sql(locks))
        run("pg_dump", "-h", server.host, "--no-sync", "-f", "dump.sql", "postgres")
    run(*server.psql("restored"), "-f", "dump.sql")
    question = "SELECT count(*) || ' rows' FROM t"
    return server.sql(question), server.sql(question, database="restored")


def dump_and_restore(case: DumpCase, control: bool) -> Outcome:
    server = Server("data")
    server.sql("CREATE DATABASE restored", case.steps, case.control if control else case.trigger)

    def restore() -> str:
        if case.is_parallel:
            run("pg_dump", "-h", server.host, "--no-sync", "-Fd", "-f", "dump", "postgres")
            run("pg_restore", "-h", server.host, "--jobs=2", "-d", "restored", "dump")
        else:
            run("pg_dump", "-h", server.host, "--no-sync", "-f", "dump.sql", "postgres")
            run(*server.psql("restored"), "-f", "dump.sql")
        return server.sql(case.question, database="restored")

    found = result_or_error(restore)
    return server.sql(case.question), found


DEFECTS: dict[str, Callable[[bool], Outcome]] = {
    "deleted-rows-return": deleted_rows_return,
    "inserted-rows-are-lost": inserted_rows_are_lost,
    "incremental-on-other-history": incremental_on_other_history,
    "incremental-after-restore": incremental_after_restore,
    "summarizer-is-stuck": summarizer_is_stuck,
    "summarizer-goes-back": summarizer_goes_back,
    "moved-database-is-lost": moved_database_is_lost,
    "standby-loses-moved-database": standby_loses_moved_database,
    "interrupted-move-breaks-replay": interrupted_move_breaks_replay,
    "prepared-transaction-is-lost": prepared_transaction_is_lost,
    "prepared-transaction-loses-row": functools.partial(prepared_transaction_is_lost, restarts=True),
    "history-goes-backwards": history_goes_backwards,
    "second-restore-fails": second_restore_fails,
    "rewritten-table-is-empty": rewritten_table_is_empty,
    **{name: functools.partial(dump_and_restore, case) for name, case in DUMP_CASES.items()},
}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("defect", choices=DEFECTS)
    parser.add_argument("--control", action="store_true")
    arguments = parser.parse_args()
    path = ":".join([os.environ["PATH"], *sorted(glob.glob("/usr/lib/postgresql/*/bin"), reverse=True)])
    os.environ.clear()
    os.environ.update(PATH=path, PGUSER="postgres", LC_ALL="C")
    try:
        if os.geteuid() == 0:
            account = pwd.getpwnam("postgres")
            os.setgid(account.pw_gid)
            os.setuid(account.pw_uid)
        with cleanup:
            os.chdir(cleanup.enter_context(tempfile.TemporaryDirectory()))
            print(run("postgres", "--version"))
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
