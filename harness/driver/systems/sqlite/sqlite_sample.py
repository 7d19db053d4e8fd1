"""The sample database on which a user's backup commands are tested: what it holds, how it changes, and how it is read.

Nothing here is documented to break a kind of backup, so no text has a NUL character.
"""
from __future__ import annotations

import json
import random

from holdfast_sdk import Refused
from holdfast_sdk import messages as pb
from holdfast_sdk.content import brief
from holdfast_sdk.grammar import Grammar
from holdfast_sdk.sample import covered
from sqlite_content import SHOWN
from sqlite_shell import Damaged, Database, Rejected, Shell

Kind = pb.Description.ObjectKind
Object = pb.Objects.Object
KINDS = [
    Kind("table", "tables", "rows"), Kind("row", "rows", "rows"), Kind("definition", "tables", "database"),
    Kind("sequence", "sequences", "database"), Kind("index", "indexes", "database"), Kind("view", "views", "database"),
    Kind("trigger", "triggers", "database"), Kind("pragma", "user_version and application_id", "database"),
    Kind("statistics", "statistics of ANALYZE", "database", "they change no result, and ANALYZE makes them again")]
ROWS_SHOWN = 5000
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
INSERT INTO orders (id, account, amount, note) SELECT value, 1 + value % 20, value / 4.0, printf('%.200c', 'n')
  FROM generate_series(1, 300);
DELETE FROM orders WHERE id > 290;
INSERT INTO sample_values (value) VALUES (NULL), (''), (x''), (x'00ff0a'), ('it''s "Zürich" 東京 😀'), ('a' || char(10, 13, 9) || '\\n'),
  (9223372036854775807), (-9223372036854775808), (0.1), (1.0), (1e300), ('007'), (printf('%.2000000c', 'v'));
INSERT INTO "Audit Log" (id) VALUES (0);
INSERT INTO without_key VALUES (1, 'twice'), (1, 'twice'), (2, NULL);
INSERT INTO documents VALUES ('first', 'a backup that was never restored'), ('second', 'is only a hope');
INSERT INTO places VALUES (1, -1.5, 2.25), (2, 10, 20);
ANALYZE orders;"""
# The table, the id of a row, and the statement that changes it. The rows lie in distant pages.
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
# Litestream makes tables for itself. Shadow tables are read through their virtual tables, and checked by integrity_check.
OBJECTS = ("SELECT json_array(type, name, sql) FROM sqlite_schema WHERE name NOT GLOB 'sqlite_*' AND name NOT GLOB '_litestream_*' "
           "AND name NOT IN (SELECT name FROM pragma_table_list WHERE type = 'shadow');")


class Sample:
    def __init__(self, covers: str) -> None:
        self._covers = covers
        self._schema: list[str] | None = None  # of the original, as it was read first

    def populate(self, database: Database, deadline: float) -> None:
        database.run(f"BEGIN;{SCHEMA}\nCOMMIT;", deadline)

    def commit(self, database: Database, number: int, deadline: float) -> pb.Objects:
        objects = []
        with database.connection(deadline) as shell:
            shell.run(f".timeout {LOCK_MS}\nBEGIN IMMEDIATE;", deadline)  # A backup may hold its lock until it ends.
            for table, row, statement in TRANSACTION:
                row = row.format(n=number)
                before = _rows(shell, table, deadline, f"id = {row}") if statement.startswith("DELETE") else []
                shell.run(statement.format(n=number, id=row), deadline)
                objects += [Object("row", one.name, one.parent, is_gone=True) for one in before]
                objects += _rows(shell, table, deadline, f"id = {row}")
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
                return covered(self._read(shell, deadline), KINDS, self._covers)
        except (Damaged, Rejected) as error:
            raise Refused(f"the database is damaged: {error}") from error

    def provide(self, database: Database, nothing: bool, deadline: float) -> None:
        if self._covers == "rows" and self._schema and not nothing:
            database.run("\n".join(sql + ";" for sql in self._schema), deadline)
        database.close_idle()

    def _read(self, shell: Shell, deadline: float) -> list[Object]:
        if (complaints := shell.run("PRAGMA integrity_check(2);", deadline)) != ["ok"]:
            raise Damaged(" ".join(complaints))
        listed = [json.loads(line) for line in shell.run(OBJECTS, deadline)]
        if self._schema is None:
            self._schema = [sql for _, _, sql in listed]
        objects = [Object("pragma", name, "", shell.run(f"PRAGMA {name};", deadline)[0]) for name in ("user_version", "application_id")]
        for kind, name, sql in listed:
            text = brief(" ".join(sql.split()).split(" ")).replace('","', " ")[2:-2]
            if kind != "table":
                objects.append(Object(kind, name, "", text))
                continue
            objects += [Object("table", name), Object("definition", "", f"table {name}", text), *_rows(shell, name, deadline)]
        if shell.run("SELECT 1 FROM sqlite_schema WHERE name = 'sqlite_sequence';", deadline):
            positions = shell.run("SELECT json_array(name, max(seq)) FROM sqlite_sequence GROUP BY name;", deadline)
            objects += [Object("sequence", name, "", str(last), is_position=True) for name, last in map(json.loads, positions)]
        return objects


def _rows(shell: Shell, table: str, deadline: float, where: str = "1") -> list[Object]:
    """A row is named by its primary key. Rows without one are numbered in the order of their values."""
    name = table.replace("'", "''")
    columns = [json.loads(line) for line in
               shell.run(f"SELECT json_array(printf('\"%w\"', name), pk) FROM pragma_table_xinfo('{name}') WHERE hidden != 1;", deadline)]
    key = " || ', ' || ".join(SHOWN.replace("@", column) for column, is_key in columns if is_key) or "''"
    values = ", ".join(SHOWN.replace("@", column) for column, _ in columns)
    quoted = table.replace('"', '""')
    lines = shell.run(f'SELECT json_array({key}, {values}) FROM "{quoted}" WHERE {where};', deadline)
    rows = sorted([str(value) for value in json.loads(line)] for line in lines)
    objects = [Object("row", row[0] or f"number {i + 1}", f"table {table}", ", ".join(row[1:])) for i, row in enumerate(rows[:ROWS_SHOWN])]
    further = rows[ROWS_SHOWN:]
    return objects + [Object("row", "and all further ones", f"table {table}", f"{len(further)}: {brief(further)}")] * bool(further)
