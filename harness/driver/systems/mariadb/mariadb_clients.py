"""What clients do: operations on the rows of the table `kv`, and transactions on the table `lists`.

Rows must be linearizable, so their transactions are SERIALIZABLE, which InnoDB implements with locks. Every transaction has an
explicit end: a failure before that is a refusal, and any failure of the commit leaves the outcome open.
"""
from __future__ import annotations

import contextlib
import time
import uuid
from collections.abc import Iterator

from holdfast_sdk import Refused, Uncertain
from holdfast_sdk import messages as pb
from holdfast_sdk.content import as_rows, holds
from mariadb_cluster import Cluster, Connection, Rejected, query, value
from mariadb_servers import DATABASE
from mariadb_survey import prepared

KV, LISTS = f"{DATABASE}.kv", f"{DATABASE}.lists"
TABLES = [f"CREATE DATABASE IF NOT EXISTS {DATABASE}",
          f"CREATE TABLE IF NOT EXISTS {KV} (k varbinary(760) PRIMARY KEY, v longblob)",
          f"CREATE TABLE IF NOT EXISTS {LISTS} (k varchar(60) CHARACTER SET ascii COLLATE ascii_bin PRIMARY KEY, numbers mediumtext)",
          f"CREATE TABLE IF NOT EXISTS {DATABASE}.padding (id int AUTO_INCREMENT PRIMARY KEY, bytes longtext)",
          f"CREATE TABLE IF NOT EXISTS {DATABASE}.marks (id int PRIMARY KEY, n bigint)"]
APPEND = f"INSERT INTO {LISTS} VALUES (%s, %s) ON DUPLICATE KEY UPDATE numbers = CONCAT(numbers, ' ', VALUES(numbers))"
XA_PREFIX = "lists-"


def _literal(text: str) -> str:
    return f"x'{text.encode().hex()}'"


def _carry_out(connection: Connection, op: pb.Op) -> pb.Invoked.Result:
    key = _literal(op.key)
    if op.op == "put":
        query(connection, f"INSERT INTO {KV} VALUES ({key}, {_literal(op.value)}) ON DUPLICATE KEY UPDATE v = VALUES(v)")
        return pb.Invoked.Result()
    where = f"k = {key}"
    if op.op.endswith("range"):
        where = f"k >= {key}" + (f" AND k < {_literal(op.to_key)}" if op.to_key else "")
    if op.op.startswith("delete"):
        query(connection, f"DELETE FROM {KV} WHERE {where}")
        return pb.Invoked.Result(count=connection.affected_rows())
    rows = query(connection, f"SELECT k, v FROM {KV} WHERE {where} ORDER BY k")
    return pb.Invoked.Result([pb.Row(k.decode(), v.decode()) for k, v in rows])


@contextlib.contextmanager
def transaction(cluster: Cluster, isolation: str = "serializable", xid: str = "", patience_s: int = 50) -> Iterator[Connection]:
    """Commits at the end of the block. With `xid`, it commits in two phases. A lock is awaited for `patience_s`."""
    with cluster.session() as connection:
        try:
            query(connection, f"SET innodb_lock_wait_timeout = {patience_s}")
            query(connection, f"SET TRANSACTION ISOLATION LEVEL {isolation}")
            query(connection, f"XA START '{xid}'" if xid else "BEGIN")
            yield connection
            if xid:
                query(connection, f"XA END '{xid}'")
                query(connection, f"XA PREPARE '{xid}'")
        except Uncertain as error:
            raise Refused(str(error)) from error
        try:
            query(connection, f"XA COMMIT '{xid}'" if xid else "COMMIT")
        except Rejected as error:
            raise Uncertain(str(error)) from error


class Clients:
    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster

    def invoke(self, call: pb.Invoke) -> pb.Invoked:
        # A lone read needs no locks, and so does not wait for a writer.
        is_lone_read = not call.conditions and [op.op for op in call.ops] in (["get"], ["range"])
        with self._cluster.session() if is_lone_read else transaction(self._cluster) as connection:
            for condition in call.conditions:
                found = _carry_out(connection, pb.Op("get", key=condition.key))
                if not holds(condition, found.rows):
                    return pb.Invoked([found] if condition is call.conditions[0] else [], refused=True)
            return pb.Invoked([_carry_out(connection, op) for op in call.ops])

    def transact(self, call: pb.Transact) -> pb.Transacted:
        xid = XA_PREFIX + uuid.uuid4().hex if self._cluster.tuning["commit"] == "xa" else ""
        lists = []
        try:
            # A client that gives up soon goes on to other lists.
            with transaction(self._cluster, self._cluster.tuning["isolation"], xid, patience_s=1) as connection:
                for step in call.steps:
                    if step.append:
                        query(connection, APPEND, [step.key, str(step.append)])
                    else:
                        lists.append(value(connection, f"SELECT numbers FROM {LISTS} WHERE k = %s", [step.key]) or "")
                    if step is call.steps[0]:
                        if call.padding_bytes:
                            query(connection, f"INSERT INTO {DATABASE}.padding (bytes) VALUES (REPEAT('p', {call.padding_bytes}))")
                        time.sleep(call.pause_ms / 1000)
        except Refused:
            with contextlib.suppress(Refused, Uncertain):
                self.roll_back_orphans()
            raise
        return pb.Transacted(lists)

    def roll_back_orphans(self) -> None:
        """Ends the prepared transactions that a crash or a restore has left. No client was told that they committed."""
        if self._cluster.tuning["commit"] != "xa":
            return
        with self._cluster.session() as connection:
            for xid in prepared(connection):
                if xid.startswith(XA_PREFIX):
                    with contextlib.suppress(Rejected):  # The server refuses while the transaction's own session lives.
                        query(connection, "XA ROLLBACK %s", [xid])

    def lists(self) -> pb.Rows:
        self.roll_back_orphans()
        with transaction(self._cluster) as connection:
            return pb.Rows(as_rows(query(connection, f"SELECT k, numbers FROM {LISTS}")))
