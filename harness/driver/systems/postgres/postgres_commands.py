"""Chooses a native command from a seed, and sends it.

Of the commands that a plan names, several are tried on paper until one fits the objects that the space has.
"""
from __future__ import annotations

import contextlib
import random
import re
import string
import time

import psycopg2
from holdfast_sdk import Refused
from holdfast_sdk import messages as pb
from holdfast_sdk.grammar import Grammar
from holdfast_sdk.polling import poll
from holdfast_sdk.record import Notes
from postgres_cluster import Cluster, Connection, query, value
from postgres_content import DAMAGE_CODES
from postgres_fixed_mixes import NEW_BULK, OF_ROWS, fixed_mix
from postgres_templates import DATABASES, NEW_FAMILY, NEW_SPACE, REWRITES, ROWS, TEMPLATES, WORDS

GRAMMAR = Grammar()
TRIES = 12
SPACES_WITH_DATABASES = 3  # Each database has hundreds of files.
# Names such as t1, t1.c1, t1.k1, a_s1 and held_s1.
OBJECTS = """
WITH r AS (SELECT oid, relname FROM pg_class WHERE relnamespace = to_regnamespace(%s))
SELECT relname::text FROM r
UNION SELECT relname || '.' || name FROM r JOIN (
  SELECT attrelid, attname FROM pg_attribute WHERE attrelid IN (SELECT oid FROM r) AND attname ~ '^c\\d'
  UNION ALL SELECT conrelid, conname FROM pg_constraint UNION ALL SELECT tgrelid, tgname FROM pg_trigger
  UNION ALL SELECT polrelid, polname FROM pg_policy UNION ALL SELECT ev_class, rulename FROM pg_rewrite
) parts (oid, name) USING (oid)
UNION SELECT datname FROM pg_database UNION SELECT gid FROM pg_prepared_xacts"""
# The words before a name that the command gives to a new object.
MAKES = re.compile(r"(^CREATE [A-Z ]*(s\d+\.)?|ADD (CONSTRAINT )?|RENAME .*TO |PREPARE TRANSACTION '|\()$")


def fits(statement: str, objects: set[str]) -> bool:
    """Returns whether each object that the statement makes is new, and each other one that it names is there."""
    table = re.search(r"\bt\d\b", statement)
    for name in re.finditer(r"\b([tivck]\d|(a|b|held)_s\d+)\b", statement):
        is_part, before = name[0][0] in "ck", statement[:name.start()]
        is_new = bool(MAKES.search(before)) and not (before.endswith("(") and not is_part)
        if (table or not is_part) and is_new == ((f"{table[0]}." if table and is_part else "") + name[0] in objects):
            return False
    return True


class Command:
    """One command for a space. With `only_rows` it changes no definition."""

    def __init__(self, cluster: Cluster, call: pb.Native, only_rows: bool = False) -> None:
        self._cluster, self._call, self._only_rows = cluster, call, only_rows
        self._random = random.Random(call.seed)
        self._area = cluster.tuning["commands"]
        if cluster.tuning["backup"] == "dump" and self._area != "tables":
            self._area = "definitions"
        self._name = ""
        self._choose_words()
        self._database = "postgres"
        self._statements: list[str] = []
        if not call.commands:
            self._database, templates = (("postgres", OF_ROWS) if only_rows
                                         else fixed_mix(cluster, self._area, call.space, self._random))
            template = self._random.choice(templates).replace(";; ", ";; <|||CHECKPOINT;; >")
            self._statements = self._expand(template).split(";; ")

    def __str__(self) -> str:
        return ("" if self._database == "postgres" else f"in {self._database}: ") + "; ".join(self._statements)

    def send(self, n: int, connection: Connection, notes: Notes, settings: str = "") -> None:
        """Runs the command on node `n`, to which the connection leads. It is over when this returns or raises."""
        try:
            if "create-database" in self._call.commands and self._random.random() < 0.4:
                own = f"a_s{self._call.space}"
                if query(connection, "SELECT FROM pg_database WHERE datname = %s", [own]):
                    self._database = own
            if self._database == "postgres":
                self._execute(connection, notes, settings)
            else:
                with contextlib.closing(self._cluster.open(n, self._database)) as other:
                    self._execute(other, notes, settings)
        except psycopg2.Error as error:
            if error.pgcode in DAMAGE_CODES:
                self._cluster.contradictions.append(f"a command meets damage: {error}\n{self}")
            raise Refused(f"{self}: {error.diag.message_primary or error}") from error

    def _execute(self, connection: Connection, notes: Notes, settings: str) -> None:
        if not value(connection, f"{settings}SELECT to_regnamespace(%s)", [self._words["s"]]):
            more = {"definitions": NEW_FAMILY, "storage": "" if self._call.commands else NEW_BULK}.get(self._area, "")
            self._run(connection, self._expand(f"{NEW_SPACE}; {more}"), notes)
            self._run(connection, self._expand("VACUUM FREEZE $s.lasting"), notes)
        if self._call.commands:
            self._choose_named({name for name, in query(connection, OBJECTS, [self._words["s"]])})
        for statement in self._statements:
            if statement.startswith("VACUUM") and len(self._statements) > 1:
                self._outwait_snapshots(connection)
            self._run(connection, statement, notes)

    def _run(self, connection: Connection, statements: str, notes: Notes) -> None:
        is_refused = True
        try:
            query(connection, statements)
            is_refused = False
        finally:
            client = "sql" if self._database == "postgres" else f"sql -d {self._database}"
            for statement in re.split(r"; (?!END$)", statements.rstrip(";")):
                notes.command(client, statement + ";", self._name, is_refused)

    @staticmethod
    def _outwait_snapshots(connection: Connection) -> None:
        """Gives other sessions a moment to end the snapshots for which VACUUM would keep the rows just deleted."""
        now = value(connection, "SELECT pg_snapshot_xmax(pg_current_snapshot())::xid")
        older = "SELECT FROM pg_stat_get_activity(NULL) WHERE age(backend_xmin) > age(%s::xid)"
        poll(lambda: not query(connection, older, [now]), time.time() + 0.4)

    def _choose_named(self, objects: set[str]) -> None:
        names = self._possible_names()
        for _ in range(TRIES):
            self._name = self._random.choice(names)
            self._choose_words()
            self._statements = [self._expand(TEMPLATES[self._name])]
            if fits(self._statements[0], objects):
                return

    def _possible_names(self) -> list[str]:
        names = self._call.commands
        if self._only_rows or (self._cluster.tuning["backup"] == "dump" and self._cluster.is_backing_up):
            # The content of a dump is known only while the definitions stay.
            names = [name for name in names if name in ROWS or (name in REWRITES and not self._only_rows)]
        if self._database != "postgres":
            names = [name for name in names if name not in (*DATABASES, "prepare", "resolve")]
        elif self._call.space > SPACES_WITH_DATABASES:
            names = [name for name in names if name not in DATABASES]
        return [name for name in names if name != "catalogs" or self._database != "postgres"] or ["insert"]

    def _choose_words(self) -> None:
        space, objects = self._call.space, self._call.objects
        self._words = {"s": f"s{space}", "object": str(space * 1000 + self._random.randrange(3))}
        tablespace = "<pg_default|other>" if self._cluster.tuning["tablespace"] == "yes" else "pg_default"
        words = WORDS | {"tablespace": tablespace}
        if objects:
            # Definitions are about how tables relate to each other, so they name all of them.
            few = "ikc" if self._area == "definitions" else "ikctu"
            for name in few:
                words[name] = re.sub(r"\d(?=>)", lambda most: str(min(objects, int(most[0]))), words[name])
        for name, template in words.items():
            self._words[name] = self._expand(template)

    def _expand(self, template: str) -> str:
        return " ".join(GRAMMAR.expand(string.Template(template).substitute(self._words), self._random).split())
