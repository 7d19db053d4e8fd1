"""Native commands from the chapters of SQLite's manual, as templates of holdfast_sdk.grammar with {braces}.

A space is a prefix of names. Most tables have the columns id, a, b and c, so that any statement fits most of them. No
statement depends on chance or on the time, so that a script can repeat it. In a template, ¦ stands for |.
"""
from __future__ import annotations

import random
import re

from holdfast_sdk import messages as pb
from holdfast_sdk.grammar import Grammar
from sqlite_content import HEADER_SPACE
from sqlite_settings import OPERATIONS, Settings

RULES = {
    "id": ["{1..20}", "{1..20}", "{1..600}"],
    "col": ["a", "b", "c"],
    "word": "alpha beta gamma delta running runs Zürich 東京 it''s 42".split(),
    "text": ["'{word} {word} {word}'", "'{word}'"],
    "value": ["{100}", "{100}", "{text}", "{100}.{100}", "NULL", "printf('%.{1..3000}c', '{x|y|z}')"],
    "where": ["id = {id}", "id = {id}", "id % {2..7} = 0", "id > {id}", "id < {id}", "{col} IS NULL", "{col} > {100}"],
    "type": ["", "", " INTEGER", " TEXT", " REAL", " BLOB", " NUMERIC", " VARCHAR(10)", " DATETIME", " ANY"],
    "collate": ["", " COLLATE {NOCASE|RTRIM|BINARY}"],
    "or": ["", " OR REPLACE", " OR REPLACE", " OR {IGNORE|ABORT|FAIL|ROLLBACK}"],
    "conflict": ["", " ON CONFLICT {REPLACE|IGNORE|FAIL|ROLLBACK}"],
    "columns": ["a{type}, b{type}{collate}, c{type}"],
    "expression": ["length(a)", "lower(b)", "typeof(a)", "a + 1", "a ¦¦ b", "coalesce(a, b)", "a IS NULL", "CAST(a AS TEXT)"],
    "action": ["CASCADE", "SET NULL", "SET DEFAULT", "RESTRICT", "NO ACTION"],
    "row": ["({id}, {value}, {value})"],
    "write": ["INSERT{or} INTO {t} (id, a, b) VALUES {row}", "UPDATE{or} {t} SET {col} = {value} WHERE {where}",
              "DELETE FROM {t} WHERE {where}"],
    "integer": ["0", "-1", "127", "32768", "2147483648", "9007199254740993", "9223372036854775807", "-9223372036854775808"],
    "real": ["0.1", "1.0", "-0.0", "1e999", "-1e999", "4.9e-324", "1.7976931348623157e308", "9223372036854775808.0", "1e15",
             "{1..999} / {3|7|11}.0", "ieee754({1..9007199254740991}, {-|}{900})", "{1..999}e{-|}{300}"],
    "piece": ["''''", "'\"'", "char({9|10|13|27|127})", "char(13, 10)", "'\\{n|r|012|u0041|\\}'", "' '", "';'", "'--'", "'/*'",
              "char({233|8232|65279|128512})", "'{NULL|go|/|.quit|1e5|007|0x10}'", "''", "'{word}'"],
    "box": ["{id}, {50}.{10}, {50..99}.{10}, -{50}, {50}"],
}


def _table(definition: str, options: str = "") -> str:
    return f"CREATE TABLE {{T}} ({definition}){options}; INSERT OR IGNORE INTO {{T}} (id, a, b) VALUES {{row}}, {{row}}"


def _insert(value: str) -> str:
    return f"REPLACE INTO {{t}} (id, a, b) VALUES ({{id}}, {value}, {value})"


# The first command of a family makes its objects. {T}, {F} and {R} are the same table in all of a command.
TABLE = {"create-table": _table("id INTEGER PRIMARY KEY, {columns}")}
FAMILIES = {
    "rows": {
        **TABLE, "insert": "INSERT{or} INTO {t} (id, a, b) VALUES {row}", "insert-defaults": "INSERT INTO {t} DEFAULT VALUES",
        "insert-many": "REPLACE INTO {t} (id, a, b) SELECT value, value * {9}, printf('%.{400}c', 'm') "
                       "FROM generate_series({id}, {600}, {1..5})",
        "insert-select": "INSERT{or} INTO {t} SELECT * FROM {t} LIMIT 200",
        "upsert": "INSERT INTO {t} (id, a, b) VALUES {row} ON CONFLICT DO {NOTHING|UPDATE SET c = excluded.a}",
        "update": "UPDATE{or} {t} SET {col} = {value} WHERE {where}",
        "update-key": "UPDATE{or} {t} SET id = id + {1..50} WHERE {where}",
        "delete": "DELETE FROM {t} WHERE {where}", "delete-all": "DELETE FROM {t}"},
    "transactions": {
        **TABLE, "commit": "BEGIN {DEFERRED|IMMEDIATE|EXCLUSIVE}; {write}; {write}; {write}; COMMIT",
        "rollback": "BEGIN; {write}; UPDATE {t} SET b = zeroblob({2000}); ROLLBACK",
        "savepoint": "SAVEPOINT p; {write}; SAVEPOINT q; UPDATE {t} SET b = zeroblob({2000}); ROLLBACK TO q; {write}; RELEASE p"},
    "tables": {
        **TABLE, "table-without-key": _table("id{type}, {columns}"),
        "table-with-other-key": _table("id {INT|TEXT} PRIMARY KEY{| DESC}, {columns}"),
        "without-rowid": _table("id{type}, {columns}, PRIMARY KEY (id{| DESC}{|, b})", " WITHOUT ROWID"),
        "strict": _table("id INTEGER PRIMARY KEY, a ANY, b {ANY|TEXT}, c {INT|REAL|BLOB|ANY}", " STRICT{|, WITHOUT ROWID}"),
        "generated": _table("id INTEGER PRIMARY KEY, {c{type} AS (id * 2), a, b|a, b, c{type} AS ({expression}) {STORED|VIRTUAL}}"),
        "column-names": _table("id{| INTEGER PRIMARY KEY}, a, b, c, {rowid|oid|\"select\"|[x y]|`q\"`|\"é\"|\"1\"} DEFAULT {100}"),
        "comments": _table("id INTEGER PRIMARY KEY /* the key; it's \"one\" */, {columns}"),
        "create-as": "CREATE TABLE {other t} AS SELECT id, a, b, {expression} AS c FROM {T} LIMIT 200",
        "drop-table": "DROP TABLE {t}"},
    "constraints": {
        "unique": _table("id INTEGER PRIMARY KEY, {columns}, UNIQUE ({a|a, b}){conflict}"),
        "not-null": _table("id INTEGER PRIMARY KEY{conflict}, a, b, c NOT NULL{conflict} DEFAULT {{100}|{text}|(1 + 2)|x'00'}"),
        "check": _table("id INTEGER PRIMARY KEY, {columns}, CONSTRAINT small CHECK ({length(a) < 900|id > 0|a IS NOT b})"),
        "foreign-key": _table("id INTEGER PRIMARY KEY, a, b, c REFERENCES {t} (id) ON DELETE {action} ON UPDATE {action}"
                              "{| DEFERRABLE INITIALLY DEFERRED}"),
        "refer": "UPDATE {t} SET c = {id} WHERE {where}", "write": "{write}"},
    "autoincrement": {
        "autoincrement": _table("id INTEGER PRIMARY KEY AUTOINCREMENT, {columns}"), "next-id": "INSERT INTO {t} (a) VALUES ({value})",
        "delete-last": "DELETE FROM {T} WHERE id = (SELECT max(id) FROM {T})",
        "set-sequence": "UPDATE sqlite_sequence SET seq = seq + {1000} WHERE name = '{name}'", "drop-table": "DROP TABLE {t}"},
    "values": {
        **TABLE, "integers": _insert("{integer}"), "reals": _insert("{real}"), "texts": _insert("{piece} ¦¦ {piece} ¦¦ {piece}"),
        "blobs": _insert("{x''|x'00'|x'{1000..9999}ff00'|zeroblob({5000})}"), "nul-in-text": _insert("{piece} ¦¦ char(0) ¦¦ {piece}"),
        "large": _insert("{printf('%.{200000}c', 'l')|zeroblob({200000})}"),
        "json": _insert("json_object('k', {text}, 'n', json_array({100}, null))"),
        "extreme-key": "REPLACE INTO {t} (id, a) VALUES ({-1|0|-9223372036854775808|4611686018427387904}, {value})"},
    "indexes": {
        **TABLE, "index": "CREATE {|UNIQUE }INDEX {i} ON {t} ({col}{collate}{| DESC}{|, id})",
        "partial-index": "CREATE INDEX {i} ON {t} ({col}) WHERE {where}", "expression-index": "CREATE INDEX {i} ON {t} ({expression})",
        "reindex": "REINDEX {t}", "analyze": "ANALYZE {t}", "drop-index": "DROP INDEX {i}", "write": "{write}"},
    "views and triggers": {
        **TABLE, "view": "CREATE VIEW {v}{| (id, a, b)} AS SELECT id, a, {b|{expression} AS b} FROM {{t}|{t}|{v}} WHERE {where}",
        "trigger": "CREATE TRIGGER {g} {BEFORE|AFTER} {INSERT|DELETE|UPDATE|UPDATE OF a} ON {t}{| WHEN {0|1}} BEGIN {write}; END",
        "raise": "CREATE TRIGGER {g} BEFORE INSERT ON {t} WHEN new.id % 5 = 0 BEGIN SELECT RAISE({IGNORE|ABORT, 'no; END'}); END",
        "instead-of": "CREATE TRIGGER {g} INSTEAD OF INSERT ON {v} BEGIN REPLACE INTO {t} (id, a) VALUES (new.id, new.a); END",
        "insert-into-view": "INSERT INTO {v} (id, a, b) VALUES {row}", "drop-view": "DROP VIEW {v}",
        "drop-trigger": "DROP TRIGGER {g}", "write": "{write}"},
    "alter": {
        **TABLE, "rename-table": "ALTER TABLE {T} RENAME TO {other t}",
        "rename-column": "ALTER TABLE {t} RENAME COLUMN {c TO d|d TO c|e TO \"e 2\"}",
        "add-column": "ALTER TABLE {t} ADD COLUMN {c|d|e}{type}{| DEFAULT {{100}|1.5|{text}}| NOT NULL DEFAULT 0| AS ({expression})}",
        "drop-column": "ALTER TABLE {t} DROP COLUMN {c|d|e}", "drop-table": "DROP TABLE {t}", "write": "{write}"},
    "full-text search": {
        "fts5": "CREATE VIRTUAL TABLE {F} USING fts5(a, b{| UNINDEXED}{|, prefix='2 3'|, tokenize={porter|trigram|ascii}|, content=''"
                "|, detail={none|column}|, columnsize=0}); INSERT INTO {F} (a, b) VALUES ({text}, {text})",
        "fts4": "CREATE VIRTUAL TABLE {F} USING {fts3(a, b)|fts4(a, b{|, prefix=2|, order=desc|, languageid=l|, notindexed=b})}",
        "fts-insert": "REPLACE INTO {f} (rowid, a, b) VALUES ({id}, {text}, {text})",
        "fts-insert-many": "INSERT INTO {f} (a, b) SELECT {text} ¦¦ value, {text} FROM generate_series(1, {100})",
        "fts-update": "UPDATE {f} SET a = {text} WHERE rowid % {2..7} = 0", "fts-delete": "DELETE FROM {f} WHERE a MATCH '{alpha|runs}'",
        "fts-maintain": "INSERT INTO {F} ({F}) VALUES ('{optimize|rebuild|integrity-check}')",
        "fts-configure": "INSERT INTO {F} ({F}, rank) VALUES ({'automerge', {2..8}|'pgsz', {64..4000}|'merge', {-|}{1..50}})",
        "fts-rename": "ALTER TABLE {F} RENAME TO {other f}", "fts-drop": "DROP TABLE {f}"},
    "r-tree": {
        "rtree": "CREATE VIRTUAL TABLE {R} USING rtree{|_i32}(id, x0, x1, y0, y1{|, +a}); "
                 "INSERT INTO {R} (id, x0, x1, y0, y1) VALUES ({box})",
        "rtree-insert": "REPLACE INTO {r} (id, x0, x1, y0, y1) VALUES ({box})",
        "rtree-insert-many": "REPLACE INTO {r} (id, x0, x1, y0, y1) SELECT value, value % 37, value + 40, -value, 0 "
                             "FROM generate_series(1, {300})",
        "rtree-update": "UPDATE {r} SET x1 = x1 + {50} WHERE id % {2..7} = 0", "rtree-delete": "DELETE FROM {r} WHERE x0 < {30}",
        "rtree-rename": "ALTER TABLE {R} RENAME TO {other r}", "rtree-drop": "DROP TABLE {r}"},
    "file": {
        **TABLE, "write": "{write}", "header": "PRAGMA {user_version|application_id} = {-|}{2147483647}",
        "checkpoint": "PRAGMA wal_checkpoint({PASSIVE|FULL|RESTART|TRUNCATE})", "vacuum": "VACUUM",
        "incremental-vacuum": "PRAGMA incremental_vacuum({20})", "auto-vacuum": "PRAGMA auto_vacuum = {0|1|2}; VACUUM",
        "page-size": "PRAGMA page_size = {512|2048|8192|65536}; VACUUM"},
}
TEMPLATES = {name: template for family in FAMILIES.values() for name, template in family.items()}
# A dump has neither the file's header nor, as https://sqlite.org/nulinstr.html says, text after a NUL character.
NOT_IN_DUMPS = ("header", "nul-in-text")
OBJECTS = 3
WITH_LITESTREAM = [pb.Description.Needs(tuning={"backup": "litestream"})]


def families() -> list[pb.Description.Family]:
    """Plans have only a few admin operations, so those of Litestream are also a family, in which they meet other commands."""
    of_litestream = pb.Description.Family("litestream", [*FAMILIES["file"], *OPERATIONS], WITH_LITESTREAM)
    return [pb.Description.Family(name, list(commands)) for name, commands in FAMILIES.items()] + [of_litestream] * bool(OPERATIONS)


class Draw:
    """The choices for one request. Its methods return the name and the text of a command."""

    def __init__(self, call: pb.Native, settings: Settings) -> None:
        self._choices, self._prefix, self._count = random.Random(call.seed), f"s{call.space}_", call.objects or OBJECTS
        left_out = NOT_IN_DUMPS if settings.dumps else ["header"] * (call.space != HEADER_SPACE)
        known = [*TEMPLATES, *OPERATIONS * settings.replicates]
        self._names = [name for name in call.commands or TEMPLATES if name in known and name not in left_out]

    def command(self) -> tuple[str, str]:
        """An operation of Litestream has no text."""
        name = self._choices.choice(self._names or list(TABLE))
        return (name, "") if name in OPERATIONS else self._expand(name, self._choices.randint(1, self._count))

    def creation(self, kind: str, number: int) -> tuple[str, str]:
        """Returns a command that makes this table, if possible one of those that the plan has chosen."""
        makers = [name for name, template in TEMPLATES.items() if re.match(f"CREATE [A-Z ]+ {{{kind.upper()}}}", template)]
        return self._expand(self._choices.choice([name for name in makers if name in self._names] or makers[:1]), number)

    def _expand(self, name: str, number: int) -> tuple[str, str]:
        def named(kind: str, n: int) -> str:
            return f'"{self._prefix}{kind}{n} é\'"' if n % 3 == 0 else f"{self._prefix}{kind}{n}"

        rules = {**RULES, "name": [named("t", number).strip('"').replace("'", "''")]}
        for kind in "tivgfr":
            rules[kind] = [named(kind, n) for n in range(1, self._count + 1)]
            rules[kind.upper()], rules["other " + kind] = [named(kind, number)], [named(kind, number + 1), *rules[kind]]
        return name, Grammar(rules, brackets="{}").expand(TEMPLATES[name], self._choices).replace("¦", "|") + ";"
