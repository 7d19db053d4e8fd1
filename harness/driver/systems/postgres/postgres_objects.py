"""Puts the rows of the catalogs together to the objects that a user knows: tables, columns, owners, access lists."""
from __future__ import annotations

import dataclasses
import hashlib
import re
from collections.abc import Callable, Iterator
from typing import Any

from holdfast_sdk import messages as pb
from postgres_catalogs import OF_SERVER, OPERATORS, READ, Entry, Reading
from postgres_cluster import Connection, value
from postgres_spelling import Parser, Spellings, as_expressions, as_query

RELATIONS = {"v": "view", "m": "view", "S": "sequence", "i": "index", "I": "index"}  # All others are tables.
# Whether these exist is one object, and how they are defined another.
DEFINITIONS = {"table": "layout", "sequence": "options"}
PARTS = {"rolpassword": "password", "datdba": "owner"}
ROLE = r'(?:"[^"]*")+|[^=,/ ]*'
OWNER = "the owner"


def _grants(access_list: str) -> list[tuple[str, list[str]]]:
    """Returns what each role may do that PUBLIC may not. The owner has no name, since it is whoever has installed the extension."""
    privileges: dict[str, set[str]] = {}
    for role, letters, grantor in re.findall(rf"({ROLE})=([\w*]*)/({ROLE})", access_list):
        privileges.setdefault(OWNER if role == grantor else role, set()).update(re.findall(r"\w\*?", letters))
    of_public = privileges.get("", set())
    return sorted((role, own) for role, given in privileges.items() if (own := sorted(given - of_public if role else given)))


def _unless_as_installed(access: pb.Objects.Object, entry: Entry) -> list[pb.Objects.Object]:
    """Returns the access list of an object that initdb or an extension has made, unless a new installation has the same."""
    if entry.is_of_initdb:
        return [] if entry.has_first_access else [access]
    # Default privileges may have given a role more than the extension does, and a dump does not keep that.
    grants = _grants(access.value)
    is_as_installed = entry.has_first_access and all(role in ("", OWNER) or role.startswith("pg_") for role, _ in grants)
    return [] if is_as_installed else [dataclasses.replace(access, fingerprint=repr(grants))]


@dataclasses.dataclass
class Thing:
    entry: Entry
    kind: str
    lines: list[tuple[str, str, Parser | None]] = dataclasses.field(default_factory=list)  # name, text, what parses the text
    remarks: list[tuple[str, str]] = dataclasses.field(default_factory=list)  # comments and security labels

    def text(self, name: str) -> str | None:
        return next((text for line, text, _ in self.lines if line == name), None)


def things_of(reading: Reading, rows: list[Any], parser_of: Callable[[Entry, str], Parser | None] = lambda *_: None) -> dict[str, Thing]:
    """Returns the objects that the rows of the reading's query are about, by their addresses."""
    things: dict[str, Thing] = {}
    entries = map(Entry._make, rows)
    for entry in sorted(entries, key=lambda one: (not READ[one.catalog].kind, one.catalog, one.label.zfill(9), str(one.values))):
        values = {name: text for name, text in zip(reading.attributes[entry.catalog], entry.values) if text is not None}
        if kind := READ[entry.catalog].kind:
            kind = RELATIONS.get(values["relkind"], "table") if kind == "relation" else kind
            things.setdefault(entry.address, Thing(entry, kind))
        if not (thing := things.get(entry.address)):
            continue
        if entry.label.startswith(("comment", "security label")):
            thing.remarks.append((entry.label, values.get("description") or values.get("label") or ""))
        else:
            thing.lines += [(f"{name} {entry.label}".strip(), text, parser_of(entry, name)) for name, text in values.items()]
    return things


class Assembly:
    """The objects of one reading. `place` ends the names of those in another database than the first."""

    def __init__(self, connection: Connection, reading: Reading, spellings: Spellings, place: str) -> None:
        self._connection, self._spellings, self._place = connection, spellings, place
        self._types = {name: kind for attributes in reading.attributes.values() for name, kind in attributes.items()}
        self._things = things_of(reading, reading.rows(connection), self._parser)

    def objects(self, database_owner: str) -> Iterator[pb.Objects.Object]:
        for thing in self._things.values():
            parent = self._things.get(thing.entry.parent or "")
            if thing.entry.parent and not parent and not thing.entry.is_of_initdb:
                continue  # It is a part of something that is left out, such as a temporary table.
            for one in self._objects_of(thing, parent):
                # The role pg_database_owner, which owns this schema at first, stands for the owner of the database.
                if one.parent == "schema public" + self._place and one.kind in ("owner", "access list"):
                    one.fingerprint = repr(sorted(re.sub(r'"|\bpg_database_owner\b', lambda found: database_owner * (found[0] != '"'),
                                                         one.value).split(", ")))
                yield one

    def _objects_of(self, thing: Thing, parent: Thing | None) -> Iterator[pb.Objects.Object]:
        entry, whole = thing.entry, self._whole(parent or thing)
        is_of_initdb = entry.is_of_initdb and entry.catalog not in OF_SERVER and (thing.kind, entry.name) != ("schema", "public")
        is_installed = is_of_initdb or any(line[:2] == ("deptype", "e") for line in thing.lines)
        own = []
        for name, text, parser in thing.lines:
            kind = PARTS.get(name, "owner" if name.endswith("owner") else "")
            if name.endswith("acl") and READ[entry.catalog].access:
                if thing.kind != "index" and (text or not parent):
                    access = self._access_list(thing, parent, text, is_of_initdb)
                    yield from _unless_as_installed(access, entry) if is_installed else [access]
            elif name == OPERATORS:
                user = f" in the {thing.kind} {entry.name}" * bool(parent)
                yield from (pb.Objects.Object("operator", operator + user, whole) for operator in text.split("; "))
            elif not kind:
                own.append((name, text, parser))
            elif not parent and not is_installed:
                yield pb.Objects.Object(kind, "", whole, text)
        if is_of_initdb:
            return
        for label, text in thing.remarks:
            kind, _, provider = label.partition(" of ")
            yield pb.Objects.Object(kind, " ".join([provider, f"on the {thing.kind} {entry.name}" * bool(parent)]).strip(), whole, text)
        one = pb.Objects.Object(thing.kind, *((entry.name, whole) if parent else (entry.name + self._place, "")))
        if thing.kind in DEFINITIONS:
            if thing.kind == "table":
                yield one
            one = pb.Objects.Object(DEFINITIONS[thing.kind], "", whole)
        yield self._with_value(one, own)

    def _access_list(self, thing: Thing, parent: Thing | None, text: str, is_of_initdb: bool) -> pb.Objects.Object:
        if is_of_initdb:  # Such an object is not listed, and its access list is no new object.
            table = f" of {thing.entry.scope}" * (thing.kind == "column")
            name = f"for the {thing.kind} {thing.entry.name}{table}"
            return pb.Objects.Object("access list", name, "schema pg_catalog" + self._place, text)
        return pb.Objects.Object("access list", f"for {thing.entry.name}" * bool(parent), self._whole(parent or thing), text)

    def _whole(self, thing: Thing) -> str:
        return f"{thing.kind} {thing.entry.name}{self._place}"

    def _with_value(self, one: pb.Objects.Object, lines: list[tuple[str, str, Parser | None]]) -> pb.Objects.Object:
        one.value = "\n".join(text.strip() if name in ("definition", "atttypid") else f"{name}={text}" for name, text, _ in lines)
        # The definition of an index or a constraint only says in one line what its other attributes say.
        compared = [(name, self._spellings.first(self._connection, repr((one.kind, one.name, one.parent, name)), text, parser)
                     if parser else text) for name, text, parser in lines if name != "definition" or parser]
        one.fingerprint = hashlib.sha256(ascii(compared).encode()).hexdigest()[:32]
        return one

    def _parser(self, entry: Entry, name: str) -> Parser | None:
        number = entry.address.split()[1]
        if name == "definition":
            return self._parser_of_definition(entry, number)
        if self._types[name] != "pg_node_tree" or name == "relpartbound":
            return None
        if entry.catalog == "pg_constraint" and not entry.scope:
            base = value(self._connection, "SELECT format_type(typbasetype, typtypmod) FROM pg_type WHERE oid = %s",
                         [(entry.parent or "").split()[1]])
            return as_expressions(f"(SELECT NULL::{base}) domain(value)")
        # A dump has the expressions of statistics objects without the parentheses that are not needed.
        return as_expressions(entry.scope, is_pretty=entry.catalog == "pg_statistic_ext")

    def _parser_of_definition(self, entry: Entry, number: str) -> Parser | None:
        if entry.catalog == "pg_proc":
            return Parser("", f"SELECT pg_get_functiondef({number})")
        if entry.catalog == "pg_class":
            return None if entry.parent else as_query()
        if entry.catalog not in ("pg_trigger", "pg_rewrite"):
            return None
        kind, table = READ[entry.catalog].kind, (entry.parent or "").split()[1]
        table_column, name_column = READ[entry.catalog].uses.split()
        name = entry.name.replace("'", "''")
        return Parser(f"DROP {kind} {entry.name} ON {entry.scope}; ", f"SELECT pg_get_{kind}def(oid) FROM {entry.catalog} "
                      f"WHERE {table_column} = {table} AND quote_ident({name_column}) = '{name}'")
