"""Logical copies of the database: dumps, and subscriptions.

A dump uses a snapshot that the driver exports while own commands stand still, so that its content is known. A
subscription copies the tables of all spaces into another database while their rows change, and is then compared.

REQUIRES: Cluster.operation().
"""
from __future__ import annotations

import contextlib
import json
import random
import time
from pathlib import Path

from holdfast_sdk import Refused
from holdfast_sdk.content import differences
from holdfast_sdk.record import notes
from postgres_cluster import LAG_S_MAX, Cluster, query, value
from postgres_content import EMPTY, Content
from postgres_servers import run, since

# For each format, the options of pg_dump and those of pg_restore. None: psql restores it.
FORMATS: dict[str, tuple[list[str], list[str] | None]] = {
    "directory": (["-Fd", "--jobs=2"], ["--jobs=2"]), "custom": (["-Fc"], ["--jobs=3"]),
    "tar": (["-Ft", *since(18, "--statistics")], ["--single-transaction"]), "plain": ([], None),
    "inserts": (["--column-inserts", "--rows-per-insert=100"], None)}
PSQL = ["psql", "-Xq", "-v", "ON_ERROR_STOP=1"]
FILES = "SELECT oid::regclass::text, relfilenode FROM pg_class WHERE relkind = 'r'"


def dump(cluster: Cluster, path: str, deadline: float) -> Content:
    dump_options, restore_options = FORMATS[cluster.tuning["dump_format"]]
    with contextlib.ExitStack() as stack:
        stack.enter_context(cluster.backing_up())
        exporter = stack.enter_context(cluster.session())
        if cluster.tuning["during_dump"] == "rows":
            stack.enter_context(cluster.gate.closed(deadline, except_rows=True))
        with cluster.gate.closed(deadline), cluster.session() as reader:
            # This is what --serializable-deferrable does.
            query(exporter, "BEGIN ISOLATION LEVEL SERIALIZABLE READ ONLY DEFERRABLE")
            name = value(exporter, "SELECT pg_export_snapshot()")
            notes().mark("backup_begins")
            content, files = Content(cluster).read_database(reader), set(query(reader, FILES))
        if cluster.tuning["during_dump"] == "rewrites" and "--jobs=2" in dump_options:
            # Jobs give up whenever a command waits for their table. So tables are rewritten only for a moment after
            # the snapshot, as they can while pg_dump waits for its first lock.
            time.sleep(0.3)
            stack.enter_context(cluster.gate.closed(deadline, except_rows=True))
        run(["pg_dump", "-d", cluster.servers.url(cluster.primary), f"--snapshot={name}", "--no-sync", *dump_options,
             "-f", path + "/dump"], deadline)
        files -= set(query(exporter, "COMMIT; " + FILES))
    rewritten = sorted(table for table, _ in files if content.things.get(f"table: {table}", EMPTY) != EMPTY)
    Path(path, "dump.json").write_text(json.dumps({"options": restore_options, "rewritten": rewritten}), "utf-8")
    return content


def is_dump(path: str) -> bool:
    return Path(path, "dump.json").exists()


def load(cluster: Cluster, path: str, deadline: float) -> None:
    """Restores a dump into a new cluster."""
    saved = json.loads(Path(path, "dump.json").read_text("utf-8"))
    url = cluster.servers.url(cluster.primary) + " options='-c synchronous_commit=local'"
    with cluster.session() as connection:
        query(connection, "DROP TABLE kv, lists, padding")
        if saved["options"] is None:
            run([*PSQL, "-d", url, "-f", path + "/dump"], deadline)
        else:
            run(["pg_restore", "-d", url, "--exit-on-error", *saved["options"], path + "/dump"], deadline)
        # The comparison of contents would notice this loss too, but could not name its cause.
        for table in saved["rewritten"]:
            if value(connection, "SELECT pg_relation_size(to_regclass(%s)) = 0", [table]):
                cluster.contradictions.append(f'the table "{table}" was rewritten while pg_dump began, and is empty')


def replicate(cluster: Cluster, choices: random.Random, deadline: float) -> None:
    """Notes a contradiction if a subscriber that has caught up has other rows than its publisher."""
    publisher = cluster.open(cluster.primary)
    with cluster.gate.closed(deadline, except_rows=True):
        # A subscriber computes generated columns itself, checks all constraints, and writes as the table's owner.
        tables = [row[0] for row in query(publisher, """SELECT oid::regclass::text FROM pg_class c
            WHERE relnamespace::regnamespace::text ~ '^s[0-9]+$' AND relkind = 'r' AND relpersistence = 'p'
              AND relowner = 'postgres'::regrole
              AND NOT EXISTS (SELECT FROM pg_constraint WHERE conrelid = c.oid AND NOT convalidated)
              AND (relreplident = 'f' OR pg_get_replica_identity_index(oid) IS NOT NULL)
              AND NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid AND attgenerated <> '') ORDER BY 1""")]
        if not tables or cluster.tuning["wal_level"] != "logical":
            raise Refused("there is nothing to publish")
        if query(publisher, "SELECT FROM pg_prepared_xacts WHERE gid LIKE 'held%'"):
            raise Refused("a slot would wait for a prepared transaction")
        tables = choices.sample(tables, min(len(tables), 6))
        try:
            _subscribe(cluster, tables, choices, deadline)
            _compare_subscriber(cluster, tables, min(deadline, time.time() + 2 * LAG_S_MAX))
        finally:
            remove_subscription(cluster)


def _subscribe(cluster: Cluster, tables: list[str], choices: random.Random, deadline: float) -> None:
    n, servers = cluster.primary, cluster.servers
    publisher, schema = cluster.open(n), servers.store + "/schema.sql"
    query(publisher, "CREATE DATABASE subscriber STRATEGY file_copy")
    run(["pg_dump", "-d", servers.url(n), "--schema-only", "--schema=s[0-9]+", "--no-sync", "-f", schema], deadline)
    run([*PSQL, "-d", servers.url(n, "subscriber"), "--single-transaction", "-f", schema], deadline)
    query(publisher, "CREATE TABLE caught_up (); CREATE PUBLICATION spaces FOR TABLE caught_up, "
          + ", ".join("ONLY " + table for table in tables))
    query(publisher, "SELECT pg_create_logical_replication_slot('spaces', 'pgoutput')")
    query(cluster.open(n, "subscriber"),
          "CREATE TABLE caught_up (); CREATE SUBSCRIPTION spaces CONNECTION %s PUBLICATION spaces "
          "WITH (create_slot = false, binary = %s, streaming = %s)",
          [servers.url(n), choices.random() < 0.5, choices.choice(["off", "on", *since(16, "parallel")])])


def _compare_subscriber(cluster: Cluster, tables: list[str], deadline: float) -> None:
    def ask(sql: str) -> bool:
        time.sleep(0.2)  # Each question has a new connection, since the server may be killed meanwhile.
        return value(cluster.open(cluster.primary, "subscriber"), sql)

    cluster.wait("all is copied", lambda: ask("SELECT bool_and(srsubstate = 'r') FROM pg_subscription_rel"), deadline)
    with cluster.gate.closed(deadline), cluster.session() as publisher:
        query(publisher, "INSERT INTO caught_up DEFAULT VALUES")
        cluster.wait("the subscriber has caught up", lambda: ask("SELECT count(*) > 0 FROM caught_up"), deadline)
        found = Content(cluster).read_database(cluster.open(cluster.primary, "subscriber")).things
        # This fails if the server was restarted after the insert, which may have set the subscriber back.
        expected = Content(cluster).read_database(publisher).things
    for key, published, copied in differences(expected, found):
        kind, _, table = key.partition(": ")
        if kind == "table" and table in tables:
            cluster.contradictions.append(f'a subscriber has other rows in "{table}" than its publisher\n'
                                          f"publisher: {published}; subscriber: {copied}")


def remove_subscription(cluster: Cluster) -> None:
    """Removes what `replicate` has made, however far it came."""
    with cluster.session() as publisher:
        if not query(publisher, "SELECT FROM pg_database WHERE datname = 'subscriber'"):
            return
        if query(publisher, "SELECT FROM pg_subscription"):
            with contextlib.closing(cluster.open(cluster.primary, "subscriber")) as subscriber:
                query(subscriber, "ALTER SUBSCRIPTION spaces DISABLE")
                query(subscriber, "ALTER SUBSCRIPTION spaces SET (slot_name = NONE)")
                query(subscriber, "DROP SUBSCRIPTION spaces")
        slots = "FROM pg_replication_slots WHERE slot_type = 'logical'"
        query(publisher, f"SELECT pg_terminate_backend(active_pid, 5000) {slots}")
        query(publisher, f"SELECT pg_drop_replication_slot(slot_name) {slots}")
        query(publisher, "DROP PUBLICATION IF EXISTS spaces; DROP TABLE IF EXISTS caught_up")
        query(publisher, "DROP DATABASE subscriber (FORCE)")
