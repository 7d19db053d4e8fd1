"""The sample database on which a user's backup commands are tested: what it holds, and how it changes.

Transactions change only InnoDB tables, since a dump with --single-transaction promises one moment for no others. No value is left
out to spare a tool: mariadb_rows.py and mariadb_reader.py name the known defects that the sample meets.
"""
from __future__ import annotations

import contextlib
import os
import random
import tempfile

import mariadb_accounts as accounts
import mariadb_survey as survey
from holdfast_sdk import Refused, Uncertain, tools
from holdfast_sdk import messages as pb
from holdfast_sdk.grammar import Grammar
from holdfast_sdk.groups import Groups, listed
from holdfast_sdk.stage import LARGE_VALUE_REPEATS, STAGE
from mariadb_backups import load
from mariadb_clients import TABLES, transaction
from mariadb_cluster import Cluster, Connection, Rejected, be_patient, query
from mariadb_products import Product
from mariadb_reader import Reader
from mariadb_servers import DATABASE, DATABASE_NAME, Servers

Kind = pb.Description.ObjectKind
Object = pb.Objects.Object
KINDS = [
    Kind("database", "other databases", "server"), Kind("account", "users, roles, passwords, grants", "server"),
    Kind("password", "users, roles, passwords, grants", "server"), Kind("grants", "users, roles, passwords, grants", "server"),
    Kind("table", "tables and columns", "rows"), Kind("row", "rows", "rows"), Kind("column", "tables and columns", "database"),
    Kind("options", "tables and columns", "database"), Kind("sequence", "sequences", "database"), Kind("range", "sequences", "database"),
    Kind("view", "views", "database"), Kind("routine", "routines", "database"), Kind("trigger", "triggers", "database"),
    Kind("event", "events", "database"), Kind("constraint", "constraints", "database"), Kind("index", "indexes", "database"),
    Kind("time zone", "events", "database"), Kind("literal", "tables and columns", "database"),
    Kind("counter", "counters of AUTO_INCREMENT", "database"), Kind("system row", "other tables of the database mysql", "server"),
    Kind("memory row", "rows of MEMORY tables", "rows", "a backup of files does not keep them"),
    Kind("root password", "passwords of root", "server", "Holdfast logs in with the accounts that every new server has"),
]
# A line that begins with blanks continues a statement.
SCHEMA = """
CREATE USER shop_owner@localhost IDENTIFIED BY 'owner'
CREATE USER shop_app@'%' IDENTIFIED BY 'sample'
CREATE USER former_clerk@'%' IDENTIFIED BY 'former' WITH MAX_USER_CONNECTIONS 3 ACCOUNT LOCK
CREATE ROLE `Shop Readers`
GRANT ALL ON * TO shop_owner@localhost
CREATE TABLE sample_customers (id int PRIMARY KEY, name varchar(40) NOT NULL UNIQUE, balance bigint CHECK (balance >= 0))
CREATE TABLE sample_orders (id bigint AUTO_INCREMENT PRIMARY KEY, customer int NOT NULL, amount decimal(12, 2),
  KEY by_customer (customer), CONSTRAINT of_customer FOREIGN KEY (customer) REFERENCES sample_customers (id))
CREATE TABLE sample_values (id int PRIMARY KEY, words mediumtext, bytes mediumblob, number double, exact decimal(65, 30),
  moment timestamp(6) NULL, day datetime(6), document json, flags bit(9), place point, western varchar(20) CHARACTER SET latin1,
  single float)
CREATE TABLE `Audit Log` (id int PRIMARY KEY, `What Happened` text, stamps int DEFAULT 0)
CREATE TABLE invoices (id int AUTO_INCREMENT PRIMARY KEY, state enum('new', 'paid', 'zurück') DEFAULT 'new', net int,
  gross int AS (net * 2) STORED, CONSTRAINT positive CHECK (net >= 0)) COMMENT 'Amounts are in cents.'
CREATE TABLE visits (day date, page varchar(20)) PARTITION BY RANGE (YEAR(day))
  (PARTITION earlier VALUES LESS THAN (2020), PARTITION later VALUES LESS THAN MAXVALUE)
CREATE TABLE countries (code char(2) PRIMARY KEY, name varchar(40))
CREATE DEFINER = shop_owner@localhost VIEW open_invoices AS SELECT id, net FROM invoices WHERE state = 'new'
CREATE FUNCTION rate() RETURNS int DETERMINISTIC RETURN 19
CREATE DEFINER = shop_owner@localhost PROCEDURE pay(n int) BEGIN UPDATE invoices SET state = 'paid' WHERE id = n; SELECT n; END
CREATE TRIGGER stamp BEFORE UPDATE ON `Audit Log` FOR EACH ROW SET NEW.stamps = OLD.stamps + 1
CREATE EVENT tidy_up ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01' DO DELETE FROM visits WHERE page IS NULL
GRANT SELECT, INSERT ON sample_orders TO shop_app@'%'
GRANT SELECT (name) ON sample_customers TO `Shop Readers`
GRANT `Shop Readers` TO shop_app@'%'
"""
# Some of the texts look like lines of a dump, which filters such as grep and sed take for their business.
ROWS = r"""
INSERT INTO kv SELECT CONCAT('k', seq), '0' FROM seq_0_to_7
INSERT INTO lists SELECT CONCAT('l', seq), '0' FROM seq_0_to_3
INSERT INTO sample_customers SELECT seq, CONCAT('customer ', seq), 0 FROM seq_0_to_19
INSERT INTO sample_orders SELECT seq, seq % 20, seq * 1.25 FROM seq_1_to_120
INSERT INTO sample_values (id, words) VALUES (1, NULL), (2, ''), (3, 'Grüße, 日本語, Ελληνικά, 🐬'), (4, 'tab\t, "quote", it''s \\N'),
  (5, 'two\r\nlines\n-- and a comment\n'), (6, 'DEFINER=`root`@`localhost` ENGINE=MyISAM; DROP DATABASE x; ERROR'), (7, ' blanks '),
  (8, REPEAT('A value of three megabytes. ', {repeats}))
INSERT INTO sample_values (id, bytes) VALUES (10, x'00ff000d0a1a00'), (11, ''), (12, REPEAT(UNHEX(SHA2('bytes', 512)), 1000))
INSERT INTO sample_values (id, number, exact, moment, day) VALUES (20, 1e308, 1e-30, '2038-01-18 03:14:07.999999', '1000-01-01'),
  (21, 0.1e0 + 0.2e0, 12345678901234567890.1, '2021-10-31 01:30', '9999-12-31 23:59:59.999999')
INSERT INTO sample_values (id, document, flags, place, western) VALUES (30, '{"a": [1.10, null], "ü": {}}', 257, POINT(1, 2), 'café')
INSERT INTO sample_values (id, single) VALUES (40, 16777215), (41, 1.2345678), (42, 0.5)
INSERT INTO `Audit Log` (id, `What Happened`) SELECT seq, 'nothing' FROM seq_0_to_9
INSERT INTO invoices (net) SELECT seq FROM seq_1_to_30
ALTER TABLE invoices AUTO_INCREMENT = 1000
INSERT INTO visits VALUES ('2019-05-01', '/'), ('2024-02-29', '/cart'), ('2024-02-29', '/cart'), (NULL, NULL)
INSERT INTO countries VALUES ('fi', 'Suomi'), ('at', 'Österreich')
""".replace("{repeats}", str(LARGE_VALUE_REPEATS))
# MySQL's CLONE copies only InnoDB's tables.
OF_MARIADB = """
ALTER TABLE countries ENGINE=Aria
UPDATE sample_values SET day = '0000-00-00' WHERE id = 20
CREATE SEQUENCE tickets START WITH 700
DO NEXTVAL(tickets)
"""
SERVER = """
CREATE DATABASE `Old Shop` CHARACTER SET latin1
CREATE TABLE `Old Shop`.stock (id int PRIMARY KEY, item varchar(20))
INSERT INTO `Old Shop`.stock VALUES (1, 'a'), (2, 'ö')
"""
# Transaction number {n} changes one row of each of these tables. No row ever returns to an earlier value.
TRANSACTION = [
    ("sample_customers", "id = {n} % 20", "UPDATE {table} SET balance = {n} WHERE {row}"),
    ("sample_orders", "id = 120 + {n}", "INSERT INTO {table} VALUES (120 + {n}, {n} % 20, {n})"),
    ("sample_orders", "id = {n}", "DELETE FROM {table} WHERE {row}"),
    ("kv", "k = CONCAT('k', {n} % 8)", "UPDATE {table} SET v = '{n}' WHERE {row}"),
    ("lists", "k = CONCAT('l', {n} % 4)", "UPDATE {table} SET numbers = '{n}' WHERE {row}"),
    ("Audit Log", "id = {n} % 10", "UPDATE {table} SET `What Happened` = 'order {n}' WHERE {row}"),
]
# Native commands come between two backups, and while one stands still.
GRAMMAR = Grammar({"t": ["sample_added_<3>", "`Added <2>`"]})
OF_ROWS = [
    "INSERT INTO invoices (net) SELECT <1000> FROM seq_1_to_<1..9>",
    "UPDATE invoices SET state = '<paid|zurück>', net = <1000> WHERE id % 7 = <7>",
    "DELETE FROM invoices WHERE id % 11 = <11>",
    "UPDATE sample_values SET words = SHA2(<1000>, 224) WHERE id = <10..12>",
    "REPLACE INTO countries VALUES ('x<9>', 'country <1000>')",
    "OPTIMIZE TABLE <sample_orders|sample_customers|invoices>",
]
OF_DATABASE = [
    *["CREATE TABLE <t> AS SELECT seq AS id, SHA2(seq, 224) AS label FROM seq_1_to_<1..20>"] * 3,
    "DROP TABLE <t>", "TRUNCATE <t>", "RENAME TABLE <t> TO sample_added_<3>", "ALTER TABLE <t> ADD INDEX (<id|label>)",
    "ALTER TABLE <t> <ADD extra int DEFAULT <9>|DROP extra|MODIFY id int>", "ALTER FUNCTION rate COMMENT 'Rate <1000>'",
]
OF_SEQUENCES = ["DO SETVAL(tickets, <1..99>000)"]
OF_SERVER = ["<CREATE|DROP> USER clerk_<3>", "ALTER USER shop_app@'%' IDENTIFIED BY 'p<1000>'"]


def kinds(product: Product) -> list[pb.Description.ObjectKind]:
    return [kind for kind in KINDS if not product.is_mysql or kind.name not in ("sequence", "range")]


def _statements(text: str) -> list[str]:
    return text.replace("\n  ", " ").strip().split("\n")


def _make_logins(cluster: Cluster) -> None:
    """The driver itself is root@'%', without a password. Only MariaDB lets an account have many passwords."""
    for user, passwords in STAGE.passwords().items():
        if cluster.servers.product.is_mysql:
            passwords, how = [max(passwords)], "BY %s"
        else:
            how = "VIA " + " OR ".join(["mysql_native_password USING PASSWORD(%s)"] * len(passwords))
        with cluster.open(cluster.primary) as connection:
            for host in ("localhost", "127.0.0.1"):
                query(connection, "CREATE USER IF NOT EXISTS %s@%s", [user, host])
                query(connection, f"ALTER USER %s@%s IDENTIFIED {how}", [user, host, *passwords])
                query(connection, "GRANT ALL ON *.* TO %s@%s WITH GRANT OPTION", [user, host])


def _store_counters(connection: Connection) -> None:
    """Makes InnoDB write its counters of AUTO_INCREMENT as they are. A start would give back the numbers that it has only reserved."""
    query(connection, "SET sql_log_bin = OFF")
    for database in survey.databases(connection):
        for name, _ in survey.tables(connection, database):
            with contextlib.suppress(Rejected):
                table = survey.Table(connection, database, name)
                if table.engine == "InnoDB" and table.counter > 1:
                    query(connection, f"ALTER TABLE {table.sql} AUTO_INCREMENT = {table.counter}, ALGORITHM = INPLACE")


def _definitions(cluster: Cluster, connection: Connection, databases: list[str], deadline: float) -> bytes:
    """Returns a dump without rows. It leaves out the views that the original can't read either."""
    program, *options = cluster.servers.product.dump
    options = [option for option in options if option != "--dump-history"]
    for database, name in query(connection, "SELECT table_schema, table_name FROM information_schema.views WHERE table_schema IN %s",
                                [databases]):
        try:
            query(connection, f"SHOW COLUMNS FROM {survey.quoted(database)}.{survey.quoted(name)}")
        except Rejected:
            options.append(f"--ignore-table={database}.{name}")
    with tempfile.NamedTemporaryFile() as file:
        tools.run([program, *cluster.servers.login(cluster.primary), *options, "--no-data", "--skip-lock-tables",
                   f"--result-file={file.name}", "--databases", "--", *databases], deadline)
        return file.read()


class Sample:
    """It outlives the servers, since a new one is given what the original had."""

    def __init__(self, servers: Servers) -> None:
        self._covers = servers.covers
        self.groups = Groups(os.path.dirname(servers.places[1].dir))
        self._reader = Reader(self.groups, {f"{DATABASE_NAME}.{name}" for name, _, _ in TRANSACTION})
        self._provided: bytes | None = None  # statements
        self._is_new = False  # The server has not been started again since it was filled.

    def populate(self, cluster: Cluster) -> None:
        product = cluster.servers.product
        text = SCHEMA + ROWS[1:] + OF_MARIADB[1:] * (not product.is_mysql) + SERVER[1:] * (self._covers == "server")
        with cluster.open(cluster.primary) as connection:
            for statement in [*TABLES, f"USE {DATABASE}", *_statements(text), *STAGE.table_statements("`")]:
                query(connection, product.spell(statement))
            for database in (*STAGE.databases[1:], *STAGE.idle_databases):
                query(connection, f"CREATE DATABASE `{database}`")
            for database, table in STAGE.other_tables().items():
                query(connection, f"CREATE TABLE `{database}`.{table} (id int PRIMARY KEY) SELECT 1 AS id, 'ö' AS item")
        _make_logins(cluster)
        self._is_new = True

    def commit(self, cluster: Cluster, number: int) -> pb.Objects:
        objects = []
        with transaction(cluster, "read committed") as connection:
            for name, row, statement in TRANSACTION:
                rows, row = self._reader.listed[f"{DATABASE_NAME}.{name}"], row.format(n=number)
                gone = listed(rows, rows.lines(connection, f"WHERE {row}")) if statement.startswith("DELETE") else []
                query(connection, statement.format(table=f"{DATABASE}.`{name}`", row=row, n=number))
                objects += ([Object("row", one.name, one.parent, is_gone=True) for one in gone]
                            or listed(rows, rows.lines(connection, f"WHERE {row}")))
        return pb.Objects(objects)

    def change(self, cluster: Cluster, seed: int) -> str:
        choices = random.Random(seed)
        product = cluster.servers.product
        of_database = OF_DATABASE + OF_SEQUENCES * (not product.is_mysql)
        templates = OF_ROWS + of_database * (self._covers != "rows") + OF_SERVER * (self._covers == "server")
        command = product.spell(GRAMMAR.expand(choices.choice(templates), choices))
        with cluster.open(cluster.primary) as connection:
            query(connection, f"USE {DATABASE}")
            query(connection, command)
        return command

    def survey(self, cluster: Cluster, deadline: float) -> pb.Objects:
        """An error of the server means damage, and a server that does not answer leaves that open."""
        try:
            opened = cluster.open(cluster.primary)
        except Refused as error:
            raise Uncertain(str(error)) from error
        with opened as connection:
            be_patient(connection, deadline)
            if self._is_new:
                _store_counters(connection)
                self._is_new = False
            client = [cluster.servers.product.client, *cluster.servers.login(cluster.primary)]
            found = self._reader.read(connection, client, None if self._covers == "server" else DATABASE_NAME, deadline)
            if self._provided is None:
                self._provided = self._outside_scope(cluster, connection, deadline)
        return found

    def provide(self, cluster: Cluster, nothing: bool, deadline: float) -> None:
        if self._provided and not nothing:
            with tempfile.NamedTemporaryFile() as file:
                file.write(self._provided)
                file.flush()
                load(cluster, file.name, deadline)
        else:
            _make_logins(cluster)
        cluster.close_idle()

    def _outside_scope(self, cluster: Cluster, connection: Connection, deadline: float) -> bytes:
        """Returns statements that make the accounts, and the definitions that the backup need not hold."""
        if self._covers == "server":
            return b""
        database = query(connection, f"SHOW CREATE DATABASE {DATABASE}")[0][1]
        script = "".join(f"{statement};\n" for statement in ("SET NAMES utf8mb4", *accounts.copy(connection), database)).encode()
        names = survey.databases(connection)
        if STAGE and self._covers == "database":
            return script + "".join(f"CREATE DATABASE IF NOT EXISTS {survey.quoted(name)};\n" for name in names).encode()
        if self._covers == "rows" or names != [DATABASE_NAME]:
            script += _definitions(cluster, connection, names, deadline)
            if self._covers == "database":  # Its definitions were there only for the views of other databases that use them.
                script += f"SET foreign_key_checks = OFF;\nDROP DATABASE {DATABASE};\n{database};\n".encode()
        return script
