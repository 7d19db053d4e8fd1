"""The sample database on which a user's backup commands are tested: what it holds, and how it changes."""
from __future__ import annotations

import random
from collections.abc import Collection

from holdfast_sdk import Refused
from holdfast_sdk import messages as pb
from holdfast_sdk.grammar import Grammar
from holdfast_sdk.groups import Groups
from holdfast_sdk.stage import STAGE
from sqlite_shell import Damaged, Database, Rejected
from sqlite_survey import Survey

INFINITY = pb.Description.Hazard(
    "sqlite-dump-infinity", "no such column: Inf",
    "SQLite's quote(), and the .dump of some versions, write an infinite real as Inf, which can't be loaded again.")
LOCK_MS = 600_000
SCHEMA = """
CREATE TABLE accounts (id INTEGER PRIMARY KEY, owner TEXT NOT NULL COLLATE NOCASE, balance INTEGER CHECK (balance > -1e9)) STRICT;
CREATE TABLE orders (id INTEGER PRIMARY KEY AUTOINCREMENT, account REFERENCES accounts ON DELETE CASCADE, amount REAL, note TEXT,
  gross AS (amount * 2) STORED, label AS ('order ' || id));
CREATE TABLE sample_values (id INTEGER PRIMARY KEY, value);
CREATE TABLE "Audit Log" (id INTEGER, "Who's it" TEXT DEFAULT 'nobody', PRIMARY KEY (id DESC)) WITHOUT ROWID;
CREATE TABLE without_key (a, b);
CREATE VIRTUAL TABLE documents USING fts5(title, body);
CREATE VIRTUAL TABLE places USING rtree(id, x0, x1);
CREATE UNIQUE INDEX by_owner ON accounts (owner);
CREATE INDEX large_orders ON orders (lower(note)) WHERE amount > 10;
CREATE VIEW totals AS SELECT account, sum(amount) FROM orders GROUP BY account;
CREATE TRIGGER keep_accounts BEFORE DELETE ON accounts BEGIN SELECT RAISE(ABORT, 'accounts stay; always'); END;
PRAGMA user_version = 17; PRAGMA application_id = 1215261796;
INSERT INTO accounts SELECT value, 'owner ' || value, 100 FROM generate_series(1, 20);
INSERT INTO sample_values (value) VALUES (NULL), (''), (x''), (x'00ff0a'), ('it''s "Zürich" 東京 😀'), ('a' || char(10, 13, 9) || '\\n'),
  (9223372036854775807), (-9223372036854775808), (0.1), (1.0), (1e300), ('007'), (printf('%.2000000c', 'v')),
  ('before' || char(0) || 'after');
INSERT INTO orders (id, account, amount, note) SELECT value, 1 + value % 20, value / 4.0, printf('%.200c', 'n')
  FROM generate_series(1, 300);
DELETE FROM orders WHERE id > 290;
INSERT INTO "Audit Log" (id) VALUES (0);
INSERT INTO without_key VALUES (1, 'twice'), (1, 'twice'), (2, NULL);
INSERT INTO documents VALUES ('first', 'a backup that was never restored'), ('second', 'is only a hope');
INSERT INTO places VALUES (1, -1.5, 2.25), (2, 10, 20);
ANALYZE orders;"""
# The table, the id of a row, and the statement that changes it. The large value lies between the accounts and the orders, so
# a copy is torn wherever a transaction meets it.
TRANSACTION = [
    ("accounts", "1 + {n} % 20", "UPDATE accounts SET balance = balance - {n} WHERE id = {id};"),
    ("orders", "1 + {n} * 37 % 290", "UPDATE orders SET amount = {n}, note = 'transaction {n}' WHERE id = {id};"),
    ("Audit Log", "{n}", "INSERT INTO \"Audit Log\" VALUES ({id}, printf('%.500c', 'a'));"),
    ("Audit Log", "{n} - 30", 'DELETE FROM "Audit Log" WHERE id = {id};')]
OF_ROWS = ["INSERT INTO orders (account, amount) VALUES (<1..20>, <100>.5)",
           "REPLACE INTO sample_values VALUES (<20..30>, zeroblob(<90000>))",
           "DELETE FROM sample_values WHERE id = <20..30>", "INSERT INTO documents VALUES ('more', 'word<100> word<100>')",
           "REPLACE INTO places VALUES (<3..40>, <10>, <10..20>)", "VACUUM", "PRAGMA wal_checkpoint(<PASSIVE|RESTART|TRUNCATE>)"]
OF_DATABASE = ["CREATE TABLE t<1..3> AS SELECT id, note FROM orders LIMIT <100>", "DROP TABLE t<1..3>", "PRAGMA user_version = <1000>",
               "ALTER TABLE without_key ADD COLUMN c<1..3> DEFAULT <100>", "CREATE INDEX i<1..3> ON orders (<amount|account>)",
               "DROP INDEX i<1..3>", "ALTER TABLE t<1..3> RENAME TO t<1..3>"]


class Sample:
    def __init__(self, covers: str, groups: Groups) -> None:
        self._covers = covers
        self._survey = Survey(groups, {table for table, _, _ in TRANSACTION})
        self.contrast = groups.contrast

    def populate(self, database: Database, without: Collection[str], deadline: float) -> None:
        infinite = "INSERT INTO sample_values (value) VALUES (9e999), (-9e999);" * (INFINITY.name not in without)
        of_script = "".join(statement + ";" for statement in STAGE.table_statements())
        database.run(f"BEGIN;{SCHEMA}\n{infinite}{of_script}\nCOMMIT;", deadline)

    def commit(self, database: Database, number: int, deadline: float) -> pb.Objects:
        objects = []
        with database.connection(deadline) as shell:
            shell.run(f".timeout {LOCK_MS}\nBEGIN IMMEDIATE;", deadline)  # A backup may hold its lock until it ends.
            for table, row, statement in TRANSACTION:
                row = row.format(n=number)
                before = self._survey.rows(shell, table, deadline, f"id = {row}") if statement.startswith("DELETE") else []
                shell.run(statement.format(n=number, id=row), deadline)
                objects += [pb.Objects.Object("row", one.name, one.parent, is_gone=True) for one in before]
                objects += self._survey.rows(shell, table, deadline, f"id = {row}")
            shell.run("COMMIT;", deadline)
        return pb.Objects(objects)

    def change(self, database: Database, seed: int, deadline: float) -> str:
        choices = random.Random(seed)
        command = Grammar().expand(choices.choice(OF_ROWS + OF_DATABASE * (self._covers != "rows")), choices)
        database.run(command + ";", deadline)
        return command

    def survey(self, database: Database, deadline: float) -> pb.Objects:
        try:
            with database.connection(deadline) as shell:
                shell.run(f".timeout {LOCK_MS}", deadline)
                return pb.Objects(list(self._survey.read(shell, deadline)), sorted(self._survey.notes))
        except (Damaged, Rejected) as error:
            raise Refused(f"the database is damaged: {error}") from error

    def provide(self, database: Database, nothing: bool, deadline: float) -> None:
        if self._covers == "rows" and self._survey.first_schema and not nothing:
            database.run("\n".join(sql + "\n;" for sql in self._survey.first_schema), deadline)
        database.close_idle()
