"""Chooses a native command from a seed, sends it, and notes it for scripts.

A command is drawn again while it names an object that is missing, or gives a name that is taken. A statement that begins with `system`
is for the shell, as it is in the server's own client. There $data is the data directory, and $shelf a folder for exported tables.
"""
from __future__ import annotations

import contextlib
import random
import re
import string

import mariadb_templates as templates
from holdfast_sdk import require, tools
from holdfast_sdk import messages as pb
from holdfast_sdk.grammar import Grammar
from holdfast_sdk.record import notes
from mariadb_cluster import Cluster, Connection, Rejected, query
from mariadb_survey import Table

# The server has found a table or its files damaged.
DAMAGE_CODES = (1034, 1194, 1195, 1712, 1812, 1877, 1932)
GRAMMAR = Grammar()
NAMES_MAX = 3  # of each kind
TRIES = 12
EXPORT = ("FLUSH TABLES {t} FOR EXPORT;; system cp -p $data/{s}/{t}.ibd $shelf/{shelved}.ibd;; "
          "system cp -p $data/{s}/{t}.cfg $shelf/{shelved}.cfg;; UNLOCK TABLES")
IMPORT = ("ALTER TABLE {t} DISCARD TABLESPACE;; system cp -p $shelf/{shelved}.cfg $data/{s}/{t}.cfg;; "
          "system cp -p $shelf/{shelved}.ibd $data/{s}/{t}.ibd && sync $data/{s}/{t}.ibd;; ALTER TABLE {t} IMPORT TABLESPACE;; "
          "system rm -f $data/{s}/{t}.cfg")


class Command:
    """One command for a namespace. It is over when send() returns or raises Refused, and its connection is not fit for another one."""

    def __init__(self, cluster: Cluster, call: pb.Native, connection: Connection, deadline: float) -> None:
        self._cluster, self._call, self._connection, self._deadline = cluster, call, connection, deadline
        self._random = random.Random(call.seed)
        self._database = f"s{call.space}"
        self._numbers = range(1, min(call.objects or NAMES_MAX, NAMES_MAX) + 1)
        self._words: dict[str, str] = {}
        self._name = ""
        self._sent: list[str] = []

    def __str__(self) -> str:
        return "; ".join(self._sent)

    def send(self) -> None:
        query(self._connection, "SET lock_wait_timeout = 5, innodb_lock_wait_timeout = 1")
        try:
            table = self._enter()
            statements = self._choose()
            if self._name in templates.TABLESPACES:
                shelved = [name for name in self._cluster.exported if name.startswith(self._database + ".")]
                if self._name == "import" and shelved:
                    self._import(table, table.name if table.name in shelved else self._random.choice(shelved))
                else:
                    self._export(table)
            else:
                self._run(statements)
        except Rejected as error:
            with contextlib.suppress(Rejected):
                query(self._connection, "ROLLBACK")  # The server would do it after the connection has closed, and so too late.
            raise Rejected(error.code, f"{self}: {error.text}") from error

    def _enter(self) -> Table:
        """Goes to the namespace, makes what is missing of it, and chooses the words. Returns the table $t."""
        connection, database = self._connection, self._database
        is_new = not query(connection, "SHOW DATABASES LIKE %s", [database])
        if is_new:
            self._run(f"CREATE DATABASE {database}", client="sql")
        query(connection, f"USE {database}")
        self._choose_words()
        tables = {name for name, in query(connection, "SHOW TABLES")}
        for template in [templates.NEW_SPACE] * is_new + [templates.NEW_TABLE] * (self._words["t"] not in tables):
            for statement in self._expand(template).split(";; "):
                self._run(statement)
        table = Table(connection, database, self._words["t"])
        self._choose_names("u", [f"t{n}" for n in range(1, len(self._numbers) + 2) if f"t{n}" != self._words["t"]], tables)
        parts = set(re.findall(r"\w+", table.definition)) | ({"p0"} if "PARTITION" in table.definition else set())
        for letter in "ci":
            self._choose_names(letter, [f"{letter}{n}" for n in self._numbers], parts)
        self._choose_names("k", [f"{self._words['t']}k{n}" for n in self._numbers], parts)  # These names are those of the database.
        self._choose_names("p", ["p0", "p1", "p2", "p3"], parts)
        return table

    def _choose_words(self) -> None:
        name, choice = self._cluster.servers.product.name, self._random.choice
        self._words = {"s": self._database, "t": f"t{choice(self._numbers)}", "G": f"g{choice((1, 2))}"}
        engines = [templates.INNODB[name]] + [templates.OTHER_ENGINES[name]] * (self._cluster.tuning["engines"] == "all")
        engine = self._expand(choice(engines))
        has_key = not re.search("CSV|ARCHIVE", engine) and self._random.random() < 0.8
        self._words |= {"engine": engine, "columns": templates.COLUMNS if has_key else templates.PLAIN_COLUMNS}
        for word, template in templates.WORDS.items():
            self._words[word] = self._expand(template)

    def _choose_names(self, letter: str, names: list[str], present: set[str]) -> None:
        for word, is_present in ((letter, True), (letter.upper(), False)):
            if fitting := [name for name in names if (name in present) == is_present]:
                self._words[word] = self._random.choice(fitting)

    def _choose(self) -> str:
        cluster = self._cluster
        possible: dict[str, str] = {}
        for group, commands in templates.groups(cluster.servers.product).items():
            is_met = all(cluster.tuning[flag] in values.split("|") for flag, values in templates.NEEDS.get(group, {}).items())
            if is_met and (group != "tablespaces" or len(cluster.servers.places) == 1):
                possible |= commands
        names = [name for name in self._call.commands or possible if name in possible]
        for self._name in self._random.choices(names, k=TRIES) if names else []:
            with contextlib.suppress(KeyError):
                return self._expand(possible[self._name])
        self._name = "insert"
        return self._expand(templates.INSERT)

    def _run(self, statements: str, client: str = "") -> None:
        """Notes the statements as one line, up to the first that fails."""
        first, is_refused = len(self._sent), True
        servers = self._cluster.servers
        try:
            for statement in statements.split(";; "):
                self._sent.append(statement)
                if statement.startswith("system "):
                    tools.run(["sh", "-c", statement.removeprefix("system ")], self._deadline,
                              env={"data": servers.data(self._cluster.primary), "shelf": servers.store})
                else:
                    query(self._connection, statement)
            is_refused = False
        finally:
            notes().command(client or f"sql {self._database}", "; ".join(self._sent[first:]) + ";", self._name, is_refused)

    def _export(self, table: Table) -> None:
        """Keeps the files and the definition of a table for a later import. The manuals allow no import of some tables."""
        is_fit = table.engine == "InnoDB" and not re.search("FULLTEXT|FOREIGN KEY|PARTITION|TABLESPACE", table.definition)
        require(is_fit and self._cluster.tuning["innodb_file_per_table"] == "ON", f"export {table.name}: the table is not fit for it")
        self._cluster.exported.pop(table.name, None)
        self._run(EXPORT.format(**self._words, shelved=table.name))
        self._cluster.exported[table.name] = _body(table)

    def _import(self, table: Table, shelved: str) -> None:
        """Replaces the table by an exported one."""
        body, name = self._cluster.exported[shelved], self._words["t"]
        if _body(table) != body:
            self._run(f"DROP TABLE {name};; CREATE TABLE {name} ({body}")
        try:
            self._run(IMPORT.format(**self._words, shelved=shelved))
        except (Rejected, tools.ToolFailed):
            if "DISCARD" not in self._sent[-1]:
                self._run(f"system rm -f $data/{self._database}/{name}.ibd $data/{self._database}/{name}.cfg;; DROP TABLE {name}")
            raise

    def _expand(self, template: str) -> str:
        """Raises KeyError if no object fits a word."""
        text = string.Template(GRAMMAR.expand(template, self._random)).substitute(self._words)
        return self._cluster.servers.product.spell(" ".join(text.split()))


def _body(table: Table) -> str:
    return " ".join(table.definition.partition(" (")[2].split())
