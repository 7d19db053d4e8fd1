#!/usr/bin/env python3
"""Shows a defect of MariaDB without Holdfast: defects.py DEFECT [--control].

The programs are those in PATH. Servers live in a temporary directory and listen on a socket there, or on loopback for a replica; if this
script runs as root, it becomes the user mysql. A power loss and strace need root. With --control, the one step that matters is left out or
changed. The exit status is 1 if the defect shows, 0 if it does not, and 2 if the steps could not be carried out.
"""
from __future__ import annotations

import argparse
import contextlib
import os
import pwd
import socket
import sys
import tempfile
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from functools import partial

from scratch_server import Disk, Failed, Server, cleanup, restore, run

Outcome = tuple[str, str]  # what was expected, and what came out


def with_tables(*options: str) -> Server:
    """Returns a new server with the tables t and u, whose 1,000 rows hold the name of their table."""
    server = Server("data", *options)
    for name in "tu":
        server.sql(f"CREATE TABLE {name} (id int PRIMARY KEY, name char(1))", f"INSERT INTO {name} SELECT seq, '{name}' FROM seq_1_to_1000")
    return server


def compare(server: Server, restored: Callable[[], Server], *question: str) -> Outcome:
    question = question or ("SELECT COUNT(*), name FROM t GROUP BY name", "CHECK TABLE t")
    try:
        return server.sql(*question), restored().answer(*question)
    except Failed as error:
        return server.sql(*question), f"the restore fails: {error}"


def import_is_lost(control: bool) -> Outcome:
    """A tablespace is imported between a full and an incremental backup. The control takes a second full one."""
    server = with_tables()
    server.sql(*EXPORT)
    server.back_up("full")
    server.sql(*IMPORT)
    server.back_up("later", "" if control else "full")
    return compare(server, lambda: restore("later") if control else restore("full", "later"))


def import_during_backup(control: bool) -> Outcome:
    """A tablespace is imported during a full backup. The control imports it before."""
    server = with_tables()
    server.sql(*EXPORT, *IMPORT * control)
    server.back_up("full", during=IMPORT * (not control))
    return compare(server, lambda: restore("full"))


def import_before_backup(control: bool) -> Outcome:
    """A full backup follows the import of a tablespace. In the control a checkpoint lies between them."""
    server = with_tables()
    server.sql(*EXPORT, *IMPORT)
    if control:
        server.checkpoint()
    run("mariadb-backup", *server.login, "--backup", "--target-dir=full")
    return compare(server, lambda: restore("full"))


def import_into_new_table(increments: int) -> Callable[[bool], Outcome]:
    def show(control: bool) -> Outcome:
        """After a full backup, a table is made and imported, and incremental backups follow. The control does not import it."""
        server, chain = Server("data"), ["full"]
        server.back_up("full")
        server.sql("CREATE TABLE t (id int PRIMARY KEY, name char(1))", "CREATE TABLE u LIKE t", *EXPORT, *IMPORT * (not control))
        for number in range(increments):
            server.back_up(f"increment-{number}", chain[-1])
            chain.append(f"increment-{number}")
        return compare(server, lambda: restore(*chain))
    return show


def archive_table_returns(control: bool) -> Outcome:
    """An ARCHIVE table is dropped during a backup. In the control it is a MyISAM table."""
    plugin = "--plugin-load-add=ha_archive"
    server = Server("data", plugin)
    server.sql(f"CREATE TABLE t (id int) ENGINE={'MyISAM' if control else 'ARCHIVE'}")
    server.back_up("full", during=["DROP TABLE t"])
    return compare(server, lambda: restore("full", options=[plugin]), "SHOW TABLES")


def engine_change_loses_table(control: bool) -> Outcome:
    """A MyISAM table changes to InnoDB and back during a backup. In the control it stays with InnoDB."""
    server = with_tables("--default-storage-engine=MyISAM")
    server.back_up("full", during=["ALTER TABLE t ENGINE=InnoDB", *["ALTER TABLE t ENGINE=MyISAM"] * (not control)], stage="FLUSH")
    return compare(server, lambda: restore("full"))


def recreated_table_is_missing(control: bool) -> Outcome:
    """A MyISAM table is dropped and created again during a backup. In the control the tables are of InnoDB."""
    server = with_tables(*["--default-storage-engine=MyISAM"] * (not control))
    server.back_up("full", during=["DROP TABLE t", "CREATE TABLE t AS SELECT * FROM u"], stage="FLUSH")
    return compare(server, lambda: restore("full"))


def recreated_database_is_empty(control: bool) -> Outcome:
    """A database is dropped and created again during a backup, and gets a table. In the control another database is dropped."""
    server = with_tables()
    old = "other" if control else "e"
    server.sql(f"CREATE DATABASE {old}")
    server.back_up("full", during=[f"DROP DATABASE {old}", "CREATE DATABASE e", "CREATE TABLE e.t AS SELECT * FROM t"])
    return compare(server, lambda: restore("full"), "SELECT COUNT(*) FROM e.t")


def checkpoint_stops_prepare(control: bool) -> Outcome:
    """The server takes a checkpoint just after an incremental backup has asked where the log ends. The control takes a full one."""
    server = with_tables()
    server.back_up("full")
    # The tool has the log flushed first under its lock for DDL, and then under that for commits.
    at_flushes = iter(["UPDATE t SET name = 'x'", "SET GLOBAL innodb_log_checkpoint_now = ON"])
    with server.relay("later", "ENGINE LOGS", lambda: server.sql(next(at_flushes, "DO 0"))) as login:
        run("mariadb-backup", *login, "--backup", "--target-dir=later", *["--incremental-basedir=full"] * (not control))
    if next(at_flushes, None):
        raise Failed("the tool has not had the log flushed twice")
    return compare(server, lambda: restore("later") if control else restore("full", "later"))


def rebuild_loses_table(control: bool, later: str = "DO 0") -> Outcome:
    """A rebuild is under way when a full backup ends. The later statement and an increment follow; in the control, a full backup."""
    server = with_tables("--innodb-log-file-size=128M")  # The rebuild must not overwrite what the backup has yet to copy.
    server.sql("INSERT INTO t SELECT seq, 't' FROM seq_1001_to_500000")
    server.checkpoint()
    with ThreadPoolExecutor(1) as pool:
        def await_state(state: str) -> None:
            while server.sql(f"SELECT COUNT(*) FROM information_schema.processlist WHERE state = '{state}'") == "0":
                if rebuilds[0].done():
                    raise Failed(f"the rebuild was not seen in the state '{state}'")

        def at_lock() -> None:
            if rebuilds:
                await_state("Waiting for backup lock")
                server.checkpoint()
            else:
                rebuilds.append(pool.submit(server.sql, "ALTER TABLE t FORCE"))
                await_state("altering table")

        rebuilds: list[Future[str]] = []
        with server.relay("full", "BACKUP STAGE BLOCK_", at_lock) as login:  # first that for DDL, then that for commits
            run("mariadb-backup", *login, "--backup", "--target-dir=full")
        rebuilds[0].result()
    server.sql(later)
    server.back_up("later", "" if control else "full")
    return compare(server, lambda: restore("later") if control else restore("full", "later"))


def during_increment(statement: str, earlier: str = "DO 0") -> Callable[[bool], Outcome]:
    def show(control: bool) -> Outcome:
        """The statement comes during an incremental backup, and the earlier one before it. The control takes a second full one."""
        server = with_tables()
        server.back_up("full")
        server.sql(earlier)
        server.back_up("later", "" if control else "full", [statement])
        return compare(server, lambda: restore("later") if control else restore("full", "later"))
    return show


def swap_loses_idle_table(control: bool) -> Outcome:
    """A swap, a checkpoint and a truncation come before an incremental backup. In the control the checkpoint is the last of them."""
    server = with_tables()
    server.back_up("full")
    server.sql(SWAP)
    server.checkpoint()
    server.sql("TRUNCATE u")
    if control:
        server.checkpoint()
    run("mariadb-backup", *server.login, "--backup", "--target-dir=later", "--incremental-basedir=full")  # back_up takes a checkpoint.
    return compare(server, lambda: restore("full", "later"))


def swap_stops_next_prepare(control: bool) -> Outcome:
    """The steps of swap-loses-table, and then one more increment. In the control the tables keep their names."""
    server = with_tables()
    server.back_up("full")
    server.sql("DO 0" if control else SWAP)
    server.back_up("later", "full", ["TRUNCATE u"])
    server.back_up("last", "later")
    return compare(server, lambda: restore("full", "later", "last"))


def after_backup(statements: list[str], instead: list[str], *options: str, question: str = "") -> Callable[[bool], Outcome]:
    def show(control: bool) -> Outcome:
        """The statements, or in the control the others, come after a backup, and the binlog has to bring them back."""
        server = with_tables("--log-bin=binlog", *options)
        server.back_up("full")
        server.sql(*instead if control else statements)
        return compare(server, lambda: server.replay("full"), *filter(None, [question]))
    return show


def replay_failed_replace(control: bool) -> Outcome:
    """InnoDB refuses a table's options after the old table of that name was dropped. In the control there is no old table."""
    server = with_tables("--log-bin=binlog")
    server.back_up("full")
    answer = server.answer(f"CREATE OR REPLACE TABLE {'w' if control else 'u'} (id int) ROW_FORMAT=REDUNDANT PAGE_COMPRESSED=1")
    if "ERROR 1005" not in answer:
        raise Failed(f"InnoDB has not refused the options: {answer}")
    server.sql("UPDATE t SET name = 'x'")
    return compare(server, lambda: server.replay("full"))


def replay_failed_insert(control: bool) -> Outcome:
    """An INSERT into a table of MyISAM fails at its second row. The control logs rows instead of statements."""
    server = with_tables("--log-bin=binlog", *["--binlog-format=ROW"] * control)
    server.back_up("full")
    server.sql("ALTER TABLE u ENGINE=MyISAM")
    answer = server.answer("INSERT INTO u (id) VALUES (-1), (1)")
    if "ERROR 1062" not in answer:
        raise Failed(f"the row was no duplicate: {answer}")
    server.sql("UPDATE t SET name = 'x'")
    return compare(server, lambda: server.replay("full"))


def before_dump(statements: list[str], instead: list[str], question: str) -> Callable[[bool], Outcome]:
    def show(control: bool) -> Outcome:
        """The statements, or in the control the others, come before a dump."""
        server = with_tables()
        server.sql(*instead if control else statements)
        return compare(server, server.dump, question)
    return show


def rename_stops_prepare(control: bool) -> Outcome:
    """Tables get new names all through an incremental backup, so that some do while it lists the files. The control takes a full one."""
    server, tables = with_tables(), range(40)
    server.sql(*(f"CREATE TABLE r{table}_0 (id int)" for table in tables))
    server.back_up("full")
    for attempt in range(5):  # The race can also make the backup itself fail, which misleads nobody.
        turns, later = range(attempt * 20, attempt * 20 + 20), f"later-{attempt}"
        with contextlib.suppress(Failed), ThreadPoolExecutor() as client:
            renames = client.submit(server.sql, *(f"RENAME TABLE r{n}_{turn} TO r{n}_{turn + 1}" for turn in turns for n in tables))
            server.back_up(later, "" if control else "full")
            renames.result()
            return compare(server, lambda: restore(later) if control else restore("full", later))
    raise Failed("no backup has succeeded")


def alter_hides_foreign_key(control: bool) -> Outcome:
    """An ALTER TABLE fails since the parent of a foreign key has lost its index, and a dump follows. The control has no such ALTER."""
    server = with_tables()
    server.sql("ALTER TABLE t ADD FOREIGN KEY (id) REFERENCES u (id)", "SET foreign_key_checks = 0", "ALTER TABLE u DROP PRIMARY KEY")
    if not control:
        server.answer("ALTER TABLE t ADD n int, ALGORITHM=COPY")
    question = "SELECT COUNT(*) FROM information_schema.innodb_sys_foreign"
    return compare(server, server.dump, question)


def partitions_not_synced(control: bool) -> Outcome:
    """The power goes right after a partitioned table was made and filled. In the control it has no partitions."""
    disk, server = Disk(), Server("disk/data")
    run("sync", "--file-system", "disk")
    server.sql(f"CREATE TABLE t (id int PRIMARY KEY) {'' if control else 'PARTITION BY HASH (id) PARTITIONS 2'}",
               "INSERT INTO t SELECT seq FROM seq_1_to_1000")
    expected = server.sql("SELECT COUNT(*) FROM t")
    server.kill()
    disk.lose_power()
    server.start()
    return expected, server.answer("SELECT COUNT(*) FROM t")


def database_options_not_synced(control: bool) -> Outcome:
    """The power goes right after a database was made and got a table. In the control the file system is synced first."""
    disk, server = Disk(), Server("disk/data")
    run("sync", "--file-system", "disk")
    server.sql("CREATE DATABASE e CHARACTER SET ascii COMMENT 'kept'", "CREATE TABLE e.t (id int)", "INSERT INTO e.t VALUES (1)")
    expected = server.sql("SHOW CREATE DATABASE e")
    if control:
        run("sync", "--file-system", "disk")
    server.kill()
    disk.lose_power()
    server.start()
    return expected, server.answer("SHOW CREATE DATABASE e")


def recovered_alter_stops_replica(control: bool) -> Outcome:
    """The source dies before an ALTER TABLE is in its binlog, and a parallel replica follows. In the control it dies afterwards."""
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    source = with_tables("--log-bin=binlog", "--skip-networking=OFF", "--bind-address=127.0.0.1", f"--port={port}")
    alter = "ALTER TABLE t ADD n int"
    if control:
        source.sql(alter)
        source.kill()
    else:
        source.die_at_write("binlog.000001", alter)
    source.start()
    source.sql(*(f"UPDATE u SET name = 'x' WHERE id = {row}" for row in range(1, 21)))
    replica = Server("replica", "--server-id=2", "--log-bin=binlog", "--log-slave-updates", "--gtid-strict-mode",
                     "--slave-parallel-threads=4")
    replica.sql("DROP DATABASE d", "RESET MASTER", f"CHANGE MASTER TO MASTER_HOST='127.0.0.1', MASTER_PORT={port}, MASTER_USER='root'",
                "START SLAVE", f"DO MASTER_GTID_WAIT('{source.sql('SELECT @@gtid_binlog_pos')}', 10)")
    status = run("mariadb", *replica.login, "--vertical", text="SHOW SLAVE STATUS").split()
    if status[status.index("Slave_IO_Running:") + 1] != "Yes":
        raise Failed("the replica has not connected")
    return "replication error 0", f"replication error {status[status.index('Last_SQL_Errno:') + 1]}"


def savepoint_crashes_fulltext(control: bool) -> Outcome:
    """A row is deleted after a savepoint, brought back, and updated. In the control the transaction has inserted a row before."""
    server = Server("data")
    server.sql("CREATE TABLE t (id int PRIMARY KEY, words text, FULLTEXT (words))", "INSERT INTO t VALUES (1, 'old')")
    return "new", server.answer("BEGIN", f"INSERT IGNORE INTO t VALUES ({1 + control}, 'other')", "SAVEPOINT p",
                                "DELETE FROM t WHERE id = 1", "ROLLBACK TO p", "UPDATE t SET words = 'new' WHERE id = 1", "COMMIT",
                                "SELECT words FROM t WHERE id = 1")


EXPORT = ["FLUSH TABLES u FOR EXPORT", "system cp data/d/u.ibd data/d/u.cfg .\nUNLOCK TABLES"]
IMPORT = ["ALTER TABLE t DISCARD TABLESPACE", "system cp u.ibd data/d/t.ibd && cp u.cfg data/d/t.cfg\nALTER TABLE t IMPORT TABLESPACE"]
SWAP = "RENAME TABLE t TO x, u TO t, x TO u"
TAKE_OVER = "DROP TABLE t; RENAME TABLE u TO t"
VERSIONING = ["ALTER TABLE t ADD SYSTEM VERSIONING", "SET system_versioning_alter_history = KEEP"]
UNVERSIONED = [*VERSIONING, "ALTER TABLE t ADD n int WITHOUT SYSTEM VERSIONING"]
VIEWS = ["CREATE VIEW v AS SELECT id FROM t", "CREATE VIEW w AS SELECT id FROM v WITH CHECK OPTION"]
COMMENTED = r"CREATE PROCEDURE p() COMMENT 'a\\b' DO 0"
FULL_HISTORY = ["ALTER TABLE t ADD SYSTEM VERSIONING PARTITION BY SYSTEM_TIME LIMIT 9 AUTO", "DELETE FROM t"]
COUNTED_DOWN = ["CREATE SEQUENCE q INCREMENT -1 NOCACHE", "SELECT NEXTVAL(q) FROM seq_1_to_9"]
JOINED_UPDATE = ["UPDATE t JOIN u USING (id) SET t.name = 'a', u.name = 'b'", "UPDATE t SET name = 'x'"]
TEN_BLOBS = f"CREATE TABLE w ({', '.join(f'b{n} blob' for n in range(10))}) ROW_FORMAT=REDUNDANT"
DEFECTS: dict[str, Callable[[bool], Outcome]] = {
    "import-is-lost": import_is_lost,
    "import-during-backup": import_during_backup,
    "swap-loses-table": during_increment("TRUNCATE u", earlier=SWAP),
    "swap-stops-prepare": during_increment(SWAP),
    "replay-versioned-alter": after_backup([*VERSIONING, "ALTER TABLE t ADD n int"], VERSIONING),
    "replay-sequence-gtid": after_backup(
        ["CREATE SEQUENCE q", "UPDATE t SET name = NEXTVAL(q) WHERE id = 1", "UPDATE t SET name = 'x' WHERE id = 2"],
        ["CREATE SEQUENCE q", "UPDATE t SET name = 1 WHERE id = 1", "UPDATE t SET name = 'x' WHERE id = 2"], "--gtid-strict-mode"),
    "dump-row-too-large": before_dump([TEN_BLOBS, "ALTER TABLE w ADD more blob FIRST"], [TEN_BLOBS], "SELECT COUNT(*) FROM w"),
    "dump-sequence-default": before_dump(["CREATE SEQUENCE q", "ALTER TABLE t ADD n bigint DEFAULT (NEXTVAL(q))"],
                                         ["CREATE SEQUENCE q", "ALTER TABLE t ADD n bigint"], "SELECT COUNT(*) FROM t"),
    "dump-unversioned-column": before_dump([*UNVERSIONED, "ALTER TABLE t DROP SYSTEM VERSIONING"], UNVERSIONED,
                                           "SHOW COLUMNS FROM t LIKE 'n'"),
    "dump-rounds-float": before_dump(["ALTER TABLE t ADD n float", "UPDATE t SET n = 16777215"],
                                     ["ALTER TABLE t ADD n double", "UPDATE t SET n = 16777215"], "SELECT MAX(n + 0e0) FROM t"),
    "dump-check-option": before_dump([*VIEWS, "ALTER ALGORITHM = TEMPTABLE VIEW v AS SELECT id FROM t"], VIEWS, "SELECT COUNT(*) FROM t"),
    "import-stops-prepare": import_into_new_table(2),
    "import-loses-table": import_into_new_table(1),
    "archive-table-returns": archive_table_returns,
    "partitions-not-synced": partitions_not_synced,
    "reused-name-loses-table": during_increment("CREATE TABLE u (id int)", earlier=TAKE_OVER),
    "reused-name-stops-prepare": during_increment("CREATE TABLE u (id int); UPDATE t SET name = 'x'", earlier=TAKE_OVER),
    "rename-stops-prepare": rename_stops_prepare,
    "alter-hides-foreign-key": alter_hides_foreign_key,
    "engine-change-loses-table": engine_change_loses_table,
    "recreated-database-is-empty": recreated_database_is_empty,
    "checkpoint-stops-prepare": checkpoint_stops_prepare,
    "rebuild-loses-table": rebuild_loses_table,
    "rebuild-corrupts-table": partial(rebuild_loses_table, later="CREATE INDEX i ON t (name)"),
    "replay-doubles-backslash": after_backup(["SET sql_mode = NO_BACKSLASH_ESCAPES", COMMENTED], [COMMENTED],
                                             question="SELECT LENGTH(comment) FROM mysql.proc WHERE db = 'd'"),
    "dump-doubles-backslash": before_dump(["SET sql_mode = NO_BACKSLASH_ESCAPES", COMMENTED], [COMMENTED],
                                          "SELECT LENGTH(comment) FROM mysql.proc WHERE db = 'd'"),
    "replay-lacks-partition": after_backup([*FULL_HISTORY, "LOCK TABLES t WRITE"], [*FULL_HISTORY, "UPDATE t SET name = 'x'"],
                                           question="SELECT COUNT(*) FROM information_schema.partitions WHERE table_name = 't'"),
    "replay-failed-replace": replay_failed_replace,
    "replay-copy-gtid": after_backup(["CREATE TABLE w AS SELECT * FROM u", "UPDATE t SET name = 'x'"],
                                     ["CREATE TABLE w LIKE u", "INSERT INTO w SELECT * FROM u", "UPDATE t SET name = 'x'"],
                                     "--gtid-strict-mode", "--binlog-format=ROW"),
    "recovered-alter-stops-replica": recovered_alter_stops_replica,
    "swap-loses-idle-table": swap_loses_idle_table,
    "swap-stops-next-prepare": swap_stops_next_prepare,
    "dump-sequence-position": before_dump([*COUNTED_DOWN, "ALTER SEQUENCE q INCREMENT 1"], COUNTED_DOWN,
                                          "SELECT next_not_cached_value FROM q"),
    "replay-join-gtid": after_backup(["ALTER TABLE t ENGINE=MyISAM", *JOINED_UPDATE], JOINED_UPDATE, "--gtid-strict-mode"),
    "replay-failed-insert": replay_failed_insert,
    "recreated-table-is-missing": recreated_table_is_missing,
    "database-options-not-synced": database_options_not_synced,
    "import-before-backup": import_before_backup,
    "savepoint-crashes-fulltext": savepoint_crashes_fulltext,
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
            os.setresuid(account.pw_uid, account.pw_uid, 0)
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
