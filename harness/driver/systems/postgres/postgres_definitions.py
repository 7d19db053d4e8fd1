"""The definitions in the namespaces of native commands, as the reader of postgres_catalogs.py finds them.

Other namespaces may change meanwhile, and the server may be a standby. The kinds and the first words of a column are those that
the patterns of known defects name, and that the ids in files of known causes were made from.
"""
from __future__ import annotations

import collections

from postgres_catalogs import LOCAL_SETTINGS, OF_DATABASE, Reading
from postgres_cluster import Connection, query
from postgres_objects import Thing, things_of

# The schemas of the namespaces with all that depends on them, and their large objects.
WANTED = """WITH RECURSIVE wanted(class, number) AS (
  SELECT 'pg_namespace'::regclass, oid FROM pg_namespace WHERE nspname ~ ('^s' || current_setting('holdfast.spaces') || '$')
  UNION SELECT 'pg_largeobject'::regclass, oid FROM pg_largeobject_metadata
    WHERE oid::text ~ ('^' || current_setting('holdfast.spaces') || '...$')
  UNION SELECT classid::regclass, objid FROM wanted JOIN pg_depend ON (refclassid, refobjid) = (class::oid, number))
"""
KINDS = {"table": "relation", "view": "relation", "sequence": "relation", "statistics object": "statistics"}
WORDS_OF_COLUMNS = {"atttypid": "{}", "attnotnull": "not null", "attidentity": "identity {}", "attgenerated": "generated {}",
                    "adbin": "default {}", "attstorage": "storage {}", "attcompression": "compression {}"}
_READINGS: dict[int, Reading] = {}  # by the server's version


def read_definitions(connection: Connection, spaces: str) -> dict[str, str]:
    """Returns a text for each key such as "index: s1.i2". `spaces` is a regular expression for their numbers."""
    if connection.server_version not in _READINGS:
        _READINGS[connection.server_version] = Reading(connection, OF_DATABASE, only="SELECT * FROM wanted")
    reading = _READINGS[connection.server_version]
    things = things_of(reading, query(connection, f"{LOCAL_SETTINGS}; SET LOCAL holdfast.spaces = '{spaces}'; {WANTED}{reading.sql}"))
    texts: dict[str, list[str]] = collections.defaultdict(list)
    for thing in things.values():
        name = of_remarks = thing.entry.name
        kind = KINDS.get(thing.kind, thing.kind)
        if thing.entry.parent and kind != "index":
            if thing.entry.parent not in things:
                continue
            whole = things[thing.entry.parent].entry.name
            name, of_remarks = f"{whole}.{name}", f"{whole}.{name}" if kind == "column" else f"{name} on {whole}"
        if kind == "constraint":
            texts[f"constraints: {whole}"].append(f"{thing.entry.name} {_text(thing)}")
        else:
            texts[f"{kind}: {name}"].append(_text(thing))
        for label, text in thing.remarks:
            texts[f"{label}: {of_remarks}"].append(text)
    return {key: ", ".join(sorted(parts)) for key, parts in texts.items()}


def _text(thing: Thing) -> str:
    words = {"definition": "{}"} | (WORDS_OF_COLUMNS if thing.kind == "column" else {})
    first = [word.format(text.strip()) for name, word in words.items() if (text := thing.text(name)) is not None]
    return " ".join(first + [f"{name}={text}" for name, text, _ in thing.lines if name not in words])
