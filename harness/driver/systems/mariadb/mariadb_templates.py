"""The native commands of MariaDB and MySQL by name, and their families.

A command is a template of holdfast_sdk.grammar, and ";;" separates its statements. Each group follows a chapter of the manuals, and no
command of a group is preferred. $t is a table that exists, and $any is that one or `lasting`. $u, $c, $i, $k and $p are another table,
and a column, an index, a constraint and a partition of $t. With a capital letter, they are names that are still free.

The table `lasting` gets only changes of rows, so that its file lives through a whole chain of incremental backups. Views and
programs refer to it alone, since a dump stops at a view whose table is gone.
"""
from __future__ import annotations

from holdfast_sdk import messages as pb
from mariadb_products import Product

PLAIN_COLUMNS = "id int NOT NULL, a int NOT NULL DEFAULT 0, b varchar(100) NOT NULL DEFAULT '', c text NOT NULL DEFAULT ('')"
COLUMNS = PLAIN_COLUMNS + ", PRIMARY KEY (id)"
FILL = "(id, a, b, c) SELECT $first + seq, seq % 100, SHA2(seq + <1000>, 224), REPEAT('c', <0|40|40|300>) FROM seq_1_to_"
NEW_SPACE = f"CREATE TABLE lasting ({COLUMNS}, KEY (a));; INSERT INTO lasting {FILL}600;; CREATE TABLE held (id int PRIMARY KEY)"
NEW_TABLE = f"CREATE TABLE $t ($columns) $engine;; INSERT IGNORE INTO $t {FILL}<5|40|300>"
WORDS = {"xid": "$s-<2>", "first": "<3000>", "some": "<a = <100>|id % 50 = <50>|a % 7 = <7>>", "any": "<$t|$t|lasting>"}

INSERT = f"INSERT <|IGNORE|IGNORE> INTO $any {FILL}<1|5|60>"
UPDATE = "UPDATE $any SET <a = (a + 1) % 100|b = SHA2(b, 224)|c = REPEAT(b, <0|3|400>)> WHERE $some"
DELETE = "DELETE FROM $any WHERE $some"
ROWS = {
    "insert": INSERT, "update": UPDATE, "delete": DELETE, "delete-all": "DELETE FROM $t",
    "replace": f"REPLACE INTO $any {FILL}<1|20>", "upsert": f"INSERT INTO $any {FILL}9 ON DUPLICATE KEY UPDATE b = 'again'",
    "insert-select": "INSERT IGNORE INTO $t (id, a, b, c) SELECT id, a, b, c FROM lasting WHERE $some ORDER BY id",
    "update-join": "UPDATE $t x JOIN lasting y USING (id) SET x.b = y.b, y.a = <100> WHERE x.id % 7 = <7>",
    "functions": "SET @v = <1000>;; UPDATE $any SET b = CONCAT(@v, <RAND()|NOW(6)|UUID()|CONNECTION_ID()>) WHERE $some",
    "savepoint": f"BEGIN;; {INSERT};; SAVEPOINT p;; {DELETE};; <ROLLBACK TO|RELEASE SAVEPOINT> p;; {UPDATE};; <COMMIT|ROLLBACK>",
    "lock-tables": f"LOCK TABLES $any WRITE;; {UPDATE};; UNLOCK TABLES",
    "unchecked-insert": f"SET unique_checks = 0, foreign_key_checks = 0;; INSERT INTO $any {FILL}60",
}
# A prepared transaction keeps its locks, so it has a table of its own.
XA = {
    "xa-prepare": "XA START '$xid';; INSERT INTO held VALUES ($first);; XA END '$xid';; XA PREPARE '$xid'",
    "xa-resolve": "XA <COMMIT|ROLLBACK> '$xid'",
    "xa-one-phase": "XA START '$xid';; INSERT INTO held VALUES ($first);; XA END '$xid';; XA COMMIT '$xid' ONE PHASE",
}
ALGORITHM = "<||||, ALGORITHM=COPY|, ALGORITHM=INPLACE|, ALGORITHM=INSTANT>"
ODD_NAME = "`<t 1|t-é|t#p|T1>`"  # Names of files spell these in a code of their own.
TABLES = {
    "create-table": "CREATE TABLE $U ($columns) $engine", "copy-table": "CREATE TABLE $U <LIKE $t|$engine AS SELECT id, a, b, c FROM $t>",
    "drop-table": "DROP TABLE $t", "truncate": "TRUNCATE TABLE $t",
    "rename-table": "<RENAME TABLE $t TO $U|ALTER TABLE $t RENAME TO $U>", "swap-tables": "RENAME TABLE $t TO swap, $u TO $t, swap TO $u",
    "odd-name": f"RENAME TABLE <$t TO {ODD_NAME}|{ODD_NAME} TO $U>",
    "move-table": "CREATE DATABASE IF NOT EXISTS ${s}_other;; RENAME TABLE <$t TO ${s}_other.$t|${s}_other.$U TO $U>",
    "drop-database": "DROP DATABASE ${s}_other", "alter-database": "ALTER DATABASE $s CHARACTER SET <latin1|utf8mb4>",
}
STORAGE = {
    "rebuild-table": "ALTER TABLE $t <FORCE|ORDER BY a, id>", "change-engine": "ALTER TABLE $t $engine",
    "maintain-table": "<OPTIMIZE|ANALYZE|REPAIR|CHECKSUM> TABLE $t",
    "flush": "<FLUSH LOCAL TABLES $any|FLUSH LOCAL <ENGINE|BINARY> LOGS|FLUSH TABLES $any FOR EXPORT;; UNLOCK TABLES>",
    "table-options": "ALTER TABLE $t <COMMENT 'table <99>'|AUTO_INCREMENT <5000>|STATS_PERSISTENT <0|1>|CHECKSUM <0|1>>",
}
# mariadb_commands.py writes the statements of these two, which depend on the table.
TABLESPACES = {"export": "export $t", "import": "import $t"}
INDEXES = {
    "add-index": f"ALTER TABLE $t ADD <INDEX|INDEX|UNIQUE> $I (<a|b|a DESC, id|b(10)|c(20)|$c>){ALGORITHM}",
    "drop-index": "DROP INDEX $i ON $t", "fulltext-index": "ALTER TABLE $t ADD FULLTEXT $I (b)",
    "alter-index": "ALTER TABLE $t <RENAME INDEX $i TO $I|<DISABLE|ENABLE> KEYS>",
    "primary-key": "ALTER TABLE $t <DROP PRIMARY KEY|ADD PRIMARY KEY (<id|a, id>)>",
    "check": "ALTER TABLE $t ADD CONSTRAINT $K CHECK (a != <100..199>)", "drop-constraint": "ALTER TABLE $t DROP CONSTRAINT $k",
    "foreign-key": "SET foreign_key_checks = <0|1>;; "
                   "ALTER TABLE $t ADD CONSTRAINT $K FOREIGN KEY (id) REFERENCES $u (id) <|ON DELETE CASCADE|ON UPDATE CASCADE>",
}
TYPES = ("<tinyint unsigned|bigint unsigned|decimal(20, 5)|float|double|bit(9)|char(3) CHARACTER SET <latin1|utf16|binary>|varbinary(9)|"
         "varchar(300)|blob|enum('1', 'x', '')|set('1', 'x')|json|date|datetime(3)|timestamp(6) NULL|time|year|point|int INVISIBLE>")
VALUES = "<a|b|NULL|0|-1|a / 7|id * 1e15|''|' '|'x'|x'00ff1a'|'é'|'[1.10]'|'2021-10-31 01:30:00.5'|POINT(a, 0.1)>"
DEFINITIONS = {
    "add-column": f"ALTER TABLE $t ADD $C <int DEFAULT <9>|varchar(20)|blob|int DEFAULT (a + 1)> <|FIRST|AFTER id>{ALGORITHM}",
    "drop-column": f"ALTER TABLE $t DROP $c{ALGORITHM}", "typed-column": f"ALTER TABLE $t <ADD $C|MODIFY $c> {TYPES}{ALGORITHM}",
    "set-value": f"UPDATE IGNORE $t SET $c = {VALUES} WHERE $some",
    "generated-column": "ALTER TABLE $t ADD $C int AS (a * 2) <VIRTUAL|STORED> <||INVISIBLE>",
    "alter-column": "ALTER TABLE $t <RENAME COLUMN $c TO $C|ALTER $c SET DEFAULT 1|ALTER $c DROP DEFAULT>",
    "widen-column": "ALTER TABLE $t MODIFY <a <int|bigint> NOT NULL DEFAULT 0|b varchar(<100|150>) NOT NULL DEFAULT ''> "
                    f"<|FIRST>{ALGORITHM}",
    "auto-increment": "ALTER TABLE $t MODIFY id int NOT NULL AUTO_INCREMENT;; "
                      "<INSERT INTO $t (a) VALUES (1), (2)|UPDATE $t SET id = 0 ORDER BY id LIMIT 1>",
    "character-set": "ALTER TABLE $t <CONVERT TO|DEFAULT> CHARACTER SET <latin1|utf8mb3|utf8mb4 COLLATE utf8mb4_bin>",
}
MODE = "<||SET sql_mode = '<ANSI|NO_BACKSLASH_ESCAPES|TRADITIONAL|>';; |SET NAMES latin1;; >"
TEXT = "'<text|é|it''s|a\\\\b|-- c|/* c */|a;b>'"
PROGRAMS = {
    "view": f"{MODE}CREATE OR REPLACE <|ALGORITHM = TEMPTABLE> <|SQL SECURITY INVOKER> VIEW v1 AS "
            f"SELECT id, a, <b|{TEXT} AS b> FROM lasting WHERE $some",
    "view-of-view": "CREATE OR REPLACE VIEW <v0|v2> AS SELECT id, b FROM v1 <|WITH CHECK OPTION>",
    "trigger": f"DROP TRIGGER IF EXISTS $G;; {MODE}CREATE TRIGGER $G BEFORE <INSERT|UPDATE> ON $t FOR EACH ROW <||PRECEDES g<1..2>> "
               f"SET <NEW.a = (NEW.a + <9>) % 100|NEW.b = {TEXT}>",
    "procedure": f"DROP PROCEDURE IF EXISTS p;; {MODE}CREATE PROCEDURE p() <|COMMENT {TEXT}> SELECT {TEXT} FROM lasting",
    "function": f"DROP FUNCTION IF EXISTS f;; {MODE}CREATE FUNCTION f() RETURNS char(9) DETERMINISTIC RETURN {TEXT}",
    "event": f"DROP EVENT IF EXISTS e;; {MODE}CREATE EVENT e ON SCHEDULE EVERY <1..9> DAY STARTS '2037-01-01' DISABLE DO DO {TEXT}",
    "drop-program": "DROP <VIEW <v0|v2>|TRIGGER $G|PROCEDURE p|FUNCTION f|EVENT e>",
}
RANGES = "(PARTITION p0 VALUES LESS THAN (1000), PARTITION p1 VALUES LESS THAN (2000), PARTITION p2 VALUES LESS THAN (3100))"
PARTITIONS = {
    "range-partitions": f"ALTER TABLE $t PARTITION BY RANGE (id) <||SUBPARTITION BY HASH (id) SUBPARTITIONS 2> {RANGES}",
    "hash-partitions": "ALTER TABLE $t PARTITION BY <HASH|KEY|LINEAR HASH> (id) PARTITIONS <1..3>",
    "remove-partitioning": "ALTER TABLE $t REMOVE PARTITIONING",
    "add-partition": "ALTER TABLE $t <ADD PARTITION (PARTITION $P VALUES LESS THAN MAXVALUE)|ADD PARTITION PARTITIONS 1>",
    "drop-partition": "ALTER TABLE $t <DROP PARTITION $p|COALESCE PARTITION 1>",
    "maintain-partition": "ALTER TABLE $t <TRUNCATE|REBUILD|OPTIMIZE|ANALYZE|REPAIR> PARTITION $p",
    "reorganize-partitions": "ALTER TABLE $t REORGANIZE PARTITION p0, p1 INTO "
                             "(PARTITION p0 VALUES LESS THAN (<1..1999>), PARTITION p1 VALUES LESS THAN (2000))",
    "exchange-partition": "CREATE TABLE $U LIKE $t;; ALTER TABLE $U REMOVE PARTITIONING;; "
                          "ALTER TABLE $t EXCHANGE PARTITION $p WITH TABLE $U",
}
GROUPS = {"rows": ROWS, "xa": XA, "tables": TABLES, "storage": STORAGE, "tablespaces": TABLESPACES, "indexes": INDEXES,
          "columns": DEFINITIONS, "programs": PROGRAMS, "partitions": PARTITIONS}

# The sequence stays, since a table whose default names a missing one can't be opened.
SEQUENCE = "CREATE SEQUENCE IF NOT EXISTS q <|CACHE 5|NOCACHE> <|INCREMENT -1|MAXVALUE 9 CYCLE> ENGINE=InnoDB"
ONLY_MARIADB = {
    "tables": {"replace-table": "CREATE OR REPLACE TABLE $t <($columns) $engine|LIKE $u>",
               "comment-database": f"ALTER DATABASE $s COMMENT {TEXT}"},
    "storage": {"checkpoint": "SET GLOBAL innodb_log_checkpoint_now = ON"},
    "indexes": {"hash-index": "ALTER TABLE $t ADD UNIQUE $I (c, id) USING HASH",
                "ignore-index": "ALTER TABLE $t ALTER INDEX $i <|NOT> IGNORED"},
    "columns": {"plugin-type": "ALTER TABLE $t <ADD $C|MODIFY $c> <uuid|inet6|inet4|text COMPRESSED>"},
    "partitions": {"partition-to-table": "ALTER TABLE $t CONVERT PARTITION $p TO TABLE $U",
                   "table-to-partition": "ALTER TABLE $t CONVERT TABLE $u TO PARTITION $P VALUES LESS THAN MAXVALUE"},
    "history": {
        "add-versioning": "ALTER TABLE $t ADD SYSTEM VERSIONING", "drop-versioning": "ALTER TABLE $t DROP SYSTEM VERSIONING",
        "delete-history": "DELETE HISTORY FROM $t",
        "alter-history": "SET system_versioning_alter_history = KEEP;; ALTER TABLE $t <ADD $C int <|WITHOUT SYSTEM VERSIONING>|DROP $c>",
        "history-partitions": "ALTER TABLE $t PARTITION BY SYSTEM_TIME <|LIMIT 9 <PARTITIONS 3|AUTO>>",
        "add-period": "ALTER TABLE $t ADD f date NOT NULL DEFAULT '2000-01-01', ADD g date NOT NULL DEFAULT '2010-01-01', "
                      "ADD PERIOD FOR life (f, g)",
        "delete-portion": "DELETE FROM $t FOR PORTION OF life FROM '1990-01-01' TO '200<9>-06-01' WHERE $some"},
    "sequences": {
        # A sequence is durable once a transaction that has used it commits.
        "next-value": f"{SEQUENCE};; REPLACE INTO lasting (id, b) VALUES (0, CONCAT(NEXTVAL(q), ' ', <1000000>))",
        "alter-sequence": "ALTER SEQUENCE q <INCREMENT <1..9>|CACHE <1..9>|RESTART <1..9>|<NOCYCLE|CYCLE>>",
        "sequence-default": f"{SEQUENCE};; ALTER TABLE $t ADD $C bigint;; ALTER TABLE $t ALTER $C SET DEFAULT (PREVIOUS VALUE FOR q)"},
}
ONLY_MYSQL = {
    "storage": {"histogram": "ANALYZE TABLE $t <UPDATE|DROP> HISTOGRAM ON a",
                "autoextend": "ALTER TABLE $t AUTOEXTEND_SIZE <0|4M>"},
    "indexes": {"functional-index": "ALTER TABLE $t ADD INDEX $I ((<a + 1|LEFT(b, 5)|CAST(JSON_ARRAY(a, id) AS SIGNED ARRAY)>))",
                "hide-index": "ALTER TABLE $t ALTER INDEX $i <VISIBLE|INVISIBLE>",
                "enforce-check": "ALTER TABLE $t ALTER CHECK $k <|NOT> ENFORCED"},
    "columns": {"hide-column": "ALTER TABLE $t ALTER $c SET <VISIBLE|INVISIBLE>"},
    "general tablespaces": {
        "create-tablespace": "CREATE TABLESPACE ${s}_<1..2>", "drop-tablespace": "DROP TABLESPACE ${s}_<1..2>",
        "rename-tablespace": "ALTER TABLESPACE ${s}_<1..2> RENAME TO ${s}_<1..2>",
        "change-tablespace": "ALTER TABLE $t TABLESPACE <${s}_<1..2>|innodb_file_per_table|innodb_system>"},
}
ROW_FORMATS = "ROW_FORMAT=<DYNAMIC|DYNAMIC|COMPACT|REDUNDANT|COMPRESSED>"
INNODB = {"mariadb": f"ENGINE=InnoDB <PAGE_COMPRESSED=0 {ROW_FORMATS}|ROW_FORMAT=DYNAMIC PAGE_COMPRESSED=<0|1>>",
          "mysql": f"ENGINE=InnoDB {ROW_FORMATS}"}
OTHER_ENGINES = {"mariadb": "ENGINE=<Aria TRANSACTIONAL=<0|1>|Aria TRANSACTIONAL=<0|1>|MyISAM|MyISAM|CSV|ARCHIVE|BLACKHOLE>",
                 "mysql": "ENGINE=<MyISAM|MyISAM|ARCHIVE|BLACKHOLE>"}
# A dump keeps neither prepared transactions nor tablespaces, and the binlog does not have the files of an import.
PHYSICAL = {"backup": "incremental|full|clone"}
NEEDS = {"xa": PHYSICAL, "general tablespaces": PHYSICAL, "tablespaces": {"restore_to": "backup"}}


def groups(product: Product) -> dict[str, dict[str, str]]:
    own = ONLY_MYSQL if product.is_mysql else ONLY_MARIADB
    return {group: GROUPS.get(group, {}) | own.get(group, {}) for group in GROUPS | own}


def families(product: Product) -> list[pb.Description.Family]:
    """Every family also changes rows, since a change of a definition shows in what happens to them.

    The manuals treat the export and the import of tablespaces in their chapters on storage, too.
    """
    shared = {"storage": TABLESPACES}
    return [pb.Description.Family(group, list(dict.fromkeys([*commands, *shared.get(group, {}), "insert", "update", "delete"])),
                                  [pb.Description.Needs(tuning=NEEDS[group])] if group in NEEDS else [])
            for group, commands in groups(product).items()]
