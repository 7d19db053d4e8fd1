"""PostgreSQL's native commands by name, and the families in which plans choose them.

A command is a template of holdfast_sdk.grammar. In it, $name is a word that is chosen at random only once for the
command. Whatever the server accepts, backups must bring back.

The table `lasting` is never rewritten, so that its files live through a whole chain of incremental backups. Its
first pages seldom change, because such a backup takes the whole file if nine tenths of it have changed.
"""
from __future__ import annotations

from holdfast_sdk import messages as pb
from postgres_servers import since

COLUMNS = "a int, b text DEFAULT repeat('b', 60), tags int[], span int4range"
WORDS = {
    "t": "$s.t<1..4>", "u": "$s.t<1..4>", "any": "<$t|$s.lasting>", "i": "i<1..5>", "k": "k<1..4>", "c": "c<1..2>",
    "column": "<a|$c>", "alter": "ALTER TABLE <||ONLY> $t",
    "some": "<a = <0..99>|id = <1..3000>|a % 17 = 3>",
    "columns": f"id bigint NOT NULL DEFAULT nextval('$s.ids'), {COLUMNS}",
}
NEW_SPACE = f"""CREATE SCHEMA $s; CREATE SEQUENCE $s.ids; CREATE TABLE $s.held (a int);
CREATE TABLE $s.lasting (id bigserial PRIMARY KEY, {COLUMNS}); CREATE TABLE $s.t1 ($columns, PRIMARY KEY (id));
CREATE TABLE $s.t2 ($columns); ALTER TABLE $s.t2 REPLICA IDENTITY FULL;
INSERT INTO $s.lasting (a) SELECT CASE WHEN g > 900 THEN g % 100 ELSE -1 END FROM generate_series(1, 2000) g;
INSERT INTO $s.t1 (a) VALUES (1), (60); INSERT INTO $s.t2 (a) VALUES (2), (70)"""
# Most corners need a family of tables, so a space for definitions begins with one.
NEW_FAMILY = ("<CREATE TABLE $s.t3 () INHERITS ($s.t2); CREATE TABLE $s.t4 (<|a int>) INHERITS ($s.t1<|, $s.t3>)|"
              "CREATE TABLE $s.t3 ($columns) PARTITION BY RANGE (<a|id>); "
              "CREATE TABLE $s.t4 PARTITION OF $s.t3 DEFAULT>")

INSERT = ("INSERT INTO $any (a, b, tags, span) SELECT g % 100, md5(g::text), ARRAY[g % 7, g % 11], int4range(g, g + 5) "
          "FROM generate_series(1, <3|30|150>) g")
UPDATE = "UPDATE $any SET <a = (a + 1) % 100|b = md5(b)|tags = ARRAY[<1..9>]> WHERE $some"
DELETE = "DELETE FROM $any WHERE $some"
ROWS = {
    "insert": INSERT, "update": UPDATE, "delete": DELETE,
    "delete-tail": "DELETE FROM $any WHERE ctid >= '(<0..24>,0)' AND a IS DISTINCT FROM -1",
    "insert-large": "INSERT INTO $any (a, b) SELECT <0..99>, string_agg(<md5(g::text)|'same'>, '') "
                    "FROM generate_series(1, 600) g",
    "upsert": "INSERT INTO $any (id, a) SELECT id, 3 FROM $any WHERE $some "
              "ON CONFLICT (id) DO UPDATE SET a = excluded.a",
    "merge": "MERGE INTO $any t USING generate_series(1, 5) g ON t.a = g * <1..19> "
             "WHEN MATCHED THEN <DELETE|UPDATE SET b = 'm'> WHEN NOT MATCHED THEN INSERT (a) VALUES (g)",
    "savepoint": f"BEGIN; {INSERT}; SAVEPOINT p; {DELETE}; <ROLLBACK TO|RELEASE> p; {UPDATE}; <COMMIT|ROLLBACK>",
    "share-rows": f"BEGIN; SELECT FROM $any WHERE $some FOR <SHARE|KEY SHARE>; SAVEPOINT p; {UPDATE}; COMMIT",
    "lock-rows": "SELECT FROM $any WHERE $some FOR UPDATE",
    "vacuum-options": "VACUUM (<FREEZE|ANALYZE|INDEX_CLEANUP on|INDEX_CLEANUP off|TRUNCATE off|DISABLE_PAGE_SKIPPING>) "
                      "$any",
    "vacuum": "VACUUM $any",
    "large-object": "SELECT <lo_from_bytea($object, 'new')|lo_put($object, <0..30000>, 'changed')>",
}
TABLES = {
    "create-table": "CREATE <||UNLOGGED> TABLE $t ($columns<|, PRIMARY KEY (id)>) <|WITH (fillfactor = 30)> "
                    "TABLESPACE $tablespace",
    "copy-table": "CREATE TABLE $t <AS SELECT * FROM $u LIMIT 200|(LIKE $u INCLUDING DEFAULTS)>",
    "drop-or-rename-table": "<DROP TABLE $t CASCADE|ALTER TABLE $t RENAME TO t<1..4>>",
    "truncate": f"BEGIN; TRUNCATE $t; {INSERT}; <COMMIT|COMMIT|ROLLBACK>",
    "change-type": "ALTER TABLE $t ALTER a TYPE <int|bigint>",
    "plain-column": "ALTER TABLE $t <ADD $c int DEFAULT <1..9>|ADD $c text|DROP $c>",
    "move-table": "ALTER TABLE $t SET <LOGGED|LOGGED|UNLOGGED|TABLESPACE $tablespace>",
    "rebuild-table": "<VACUUM FULL $t|CLUSTER $t USING $i|REINDEX TABLE <|CONCURRENTLY> $any>",
    "create-index": "CREATE INDEX <|CONCURRENTLY> $i ON $any <(a)|(a DESC, id)|(a) INCLUDE (id)|(md5(b))|"
                    "(id) WHERE tags IS NULL|USING hash (a)|USING brin (a) WITH (pages_per_range = 2)|"
                    "USING gin (tags)|USING gist (span)|USING spgist (span)|USING spgist (b)>",
    "drop-or-move-index": "<DROP INDEX <|CONCURRENTLY> $s.$i|ALTER INDEX $s.$i SET TABLESPACE $tablespace>",
    "unlink-or-sequence": "<SELECT lo_unlink($object)|ALTER SEQUENCE $s.<ids|lasting_id_seq> INCREMENT <1..3>>",
}
STORAGE = {
    "copy": "COPY $any (a) FROM PROGRAM 'seq <1..2500>'",
    "copy-freeze": "BEGIN; TRUNCATE $t; COPY $t (a) FROM PROGRAM 'seq <1..1200>' (FREEZE); COMMIT",
    "summarize-index": "SELECT <brin_summarize_new_values|gin_clean_pending_list>('$s.$i')",
    "checkpoint": "CHECKPOINT",
    "prepare": "BEGIN; INSERT INTO $s.held VALUES (1); SAVEPOINT p; INSERT INTO $s.held VALUES (2); "
               "PREPARE TRANSACTION 'held_$s'",
    "resolve": "<COMMIT|ROLLBACK> PREPARED 'held_$s'",
}
BOUND = "<FOR VALUES FROM (MINVALUE) TO (50)|FOR VALUES FROM (50) TO (MAXVALUE)|DEFAULT>"
DEFINITIONS = {
    "create-partitioned": "CREATE TABLE $t ($columns) PARTITION BY RANGE (a)",
    "create-partition": f"CREATE TABLE $t PARTITION OF $u {BOUND}",
    "attach": f"ALTER TABLE $t ATTACH PARTITION $u {BOUND}",
    "detach": "ALTER TABLE $t DETACH PARTITION $u",
    "create-child": "CREATE TABLE $t (<|a int|a int NOT NULL|$c int DEFAULT 4>) INHERITS ($u<||, $s.t<1..4>>)",
    "inherit": "ALTER TABLE $t <||NO> INHERIT $u",
    "check": "$alter ADD CONSTRAINT $k CHECK ($column IS NOT NULL) <||NO INHERIT> <|NOT VALID>",
    "unique": "$alter ADD CONSTRAINT $k <UNIQUE|UNIQUE NULLS NOT DISTINCT|PRIMARY KEY> (id<|, a>) <||DEFERRABLE>",
    "exclude": "$alter ADD CONSTRAINT $k EXCLUDE (id WITH =)",
    "foreign-key": "$alter ADD CONSTRAINT $k FOREIGN KEY (id) REFERENCES $u (id) <|ON DELETE CASCADE> <|DEFERRABLE> "
                   "<|NOT VALID>",
    "change-constraint": "$alter <VALIDATE CONSTRAINT $k|DROP CONSTRAINT $k|RENAME CONSTRAINT $k TO k<1..4>>",
    "set-not-null": "$alter ALTER $column <SET|DROP> NOT NULL",
    "column-options": "$alter ALTER $column <SET DEFAULT '<1..9>'|DROP DEFAULT|SET STATISTICS <1..50>|"
                      "SET (n_distinct = 5)>",
    "generated-column": "$alter ADD $c <int GENERATED ALWAYS AS (a * 2) STORED|"
                        "int GENERATED <ALWAYS|BY DEFAULT> AS IDENTITY|serial>",
    "typed-column": "$alter ADD $c <$s.mood DEFAULT 'calm'|$s.amount DEFAULT <1..9>|text COLLATE \"POSIX\"|"
                    "float8 DEFAULT random()>",
    "change-generation": "$alter ALTER $c <DROP EXPRESSION|DROP IDENTITY|ADD GENERATED BY DEFAULT AS IDENTITY|"
                         "TYPE bigint>",
    "drop-or-rename-column": "$alter <DROP $c CASCADE|RENAME $c TO c<1..2>>",
    "table-options": "$alter <REPLICA IDENTITY <FULL|DEFAULT|USING INDEX $k>|CLUSTER ON $i|"
                     "OWNER TO <pg_monitor|postgres>>",
    "row-security": "$alter <ENABLE|DISABLE|FORCE> ROW LEVEL SECURITY",
    "policy": "CREATE POLICY $k ON $t AS <PERMISSIVE|RESTRICTIVE> USING (b IS NOT NULL)",
    "grant": "<GRANT <SELECT|UPDATE (a)|ALL> ON $t TO|REVOKE ALL ON $t FROM> <PUBLIC|pg_read_all_stats>",
    "trigger": "CREATE TRIGGER $k BEFORE UPDATE ON $t FOR EACH ROW "
               "EXECUTE FUNCTION suppress_redundant_updates_trigger()",
    "enable-trigger": "$alter <DISABLE|ENABLE|ENABLE REPLICA> <TRIGGER|RULE> $k",
    "rule": "CREATE RULE $k AS ON DELETE TO $t DO ALSO NOTHING",
    "create-view": "CREATE <|MATERIALIZED> VIEW $s.v<1..2> AS SELECT id, b FROM $t <|GROUP BY id>",
    "refresh-or-drop-view": "<REFRESH MATERIALIZED|DROP MATERIALIZED|DROP> VIEW $s.v<1..2>",
    "function": "CREATE OR REPLACE FUNCTION $s.f() RETURNS bigint BEGIN ATOMIC SELECT count(b) FROM $t; END",
    "enum": "<CREATE TYPE $s.mood AS ENUM ('calm')|ALTER TYPE $s.mood ADD VALUE 'm<1..9>' BEFORE 'calm'>",
    "domain": "<CREATE DOMAIN $s.amount int|"
              "ALTER DOMAIN $s.amount ADD CONSTRAINT $k CHECK (VALUE != <1..9>) <|NOT VALID>>",
    "statistics": "<CREATE STATISTICS $s.x ON id, a FROM $t|ALTER STATISTICS $s.x SET STATISTICS <1..50>>",
    "comment": "COMMENT ON <TABLE $t|COLUMN $t.$column|CONSTRAINT $k ON $t|TRIGGER $k ON $t|POLICY $k ON $t> "
               "IS '$s <1..99>'",
    **dict(since(17, ("set-expression", "$alter ALTER $c SET EXPRESSION AS (a + <1..9>)"))),
    **dict(since(18, ("virtual-column", "$alter ADD $c int GENERATED ALWAYS AS (a + 1) VIRTUAL"),
                 ("not-null-constraint", "$alter ADD CONSTRAINT $k NOT NULL $column <|NOT VALID|NO INHERIT>"),
                 ("unenforced-check", "$alter ADD CONSTRAINT $k CHECK ($column IS NOT NULL) NOT ENFORCED"),
                 ("alter-constraint", "$alter ALTER CONSTRAINT $k <ENFORCED|NOT ENFORCED|INHERIT|NO INHERIT>"))),
}
COLUMN_STORAGE = "$alter ALTER b SET <STORAGE <EXTERNAL|MAIN|EXTENDED>|COMPRESSION <lz4|pglz|default>>"
# The manual warns of changes to the template after a copy in a backup. Its name tells such a database from the others.
COPIED_IN_BACKUP = "copied_in_backup"
DATABASES = {
    "create-database": "CREATE DATABASE a_$s STRATEGY <wal_log|file_copy|file_copy> <|OID 900$object> "
                       "TABLESPACE $tablespace",
    "copy-or-rename-database": "<CREATE DATABASE b_$s TEMPLATE a_$s STRATEGY wal_log|"
                               "ALTER DATABASE b_$s RENAME TO a_$s>",
    "move-database": "ALTER DATABASE a_$s SET TABLESPACE $tablespace",
    "drop-database": "DROP DATABASE <a|b>_$s",
}
CATALOGS = "<VACUUM FULL|VACUUM FREEZE|REINDEX TABLE> <pg_class|pg_attribute|pg_type|pg_index>"
TEMPLATES = ROWS | TABLES | STORAGE | DEFINITIONS | DATABASES | {"column-storage": COLUMN_STORAGE, "catalogs": CATALOGS}
REWRITES = ("truncate", "change-type")


def families() -> list[pb.Description.Family]:
    """The setting `commands` names an area. A dump holds one database, and how rows are stored means nothing to it."""
    def family(name: str, commands: str, *needs: dict[str, str]) -> pb.Description.Family:
        return pb.Description.Family(name, [command for command in commands.split() if command in TEMPLATES],
                                     [pb.Description.Needs(tuning=tuning) for tuning in needs])

    physical = {"backup": "incremental|full|files"}
    definitions = ({"commands": "definitions"}, {"backup": "dump", "commands": "storage|databases"})
    return [
        family("rows", " ".join(ROWS)),
        family("tables", "create-table copy-table drop-or-rename-table truncate change-type plain-column move-table "
                         "rebuild-table unlink-or-sequence"),
        family("indexes", "create-index drop-or-move-index summarize-index insert update vacuum"),
        family("storage", "vacuum insert copy delete delete-tail checkpoint copy-freeze",
               physical | {"commands": "storage"}),
        family("two-phase", "prepare resolve checkpoint", physical | {"commit": "two-phase"}),
        family("databases", " ".join([*DATABASES, "catalogs"]), physical | {"commands": "databases"}),
        family("inheritance", "create-child inherit create-partitioned create-partition attach detach "
                              "drop-or-rename-table", *definitions),
        family("columns", "plain-column generated-column virtual-column typed-column change-generation set-expression "
                          "drop-or-rename-column set-not-null column-options column-storage comment", *definitions),
        family("constraints", "check unique exclude foreign-key not-null-constraint unenforced-check set-not-null "
                              "change-constraint alter-constraint comment", *definitions),
        family("access", "trigger rule policy enable-trigger row-security grant table-options comment", *definitions),
        family("other objects", "create-view refresh-or-drop-view function enum domain statistics", *definitions),
    ]
