"""Tells whether two definitions are one, although the server spells them differently.

PostgreSQL stores a view or an expression as a tree, and the text that it shows for the tree may give another tree: it moves
casts, joins lists of conditions and names columns. Two texts are the same definition if they come out alike when one server
has parsed both. That takes statements, which are rolled back, so it is tried only if an object's text is not the one it had.
"""
from __future__ import annotations

import contextlib
from typing import NamedTuple

import psycopg2
from postgres_cluster import Connection, query, value

ROUNDS_MAX = 4  # No text is known that still changes after the second.
BEGIN = """BEGIN READ WRITE; SET LOCAL check_function_bodies = off; SET LOCAL standard_conforming_strings = on;
SELECT format('ALTER EVENT TRIGGER %I DISABLE', evtname) FROM pg_event_trigger"""


class Parser(NamedTuple):
    """How the server can be made to parse a text and show it again."""

    before: str  # SQL in front of the text
    show: str  # a query
    around: tuple[str, str] = ("", "")  # what makes of the first text one like those that `show` returns


def as_query(around: tuple[str, str] = ("", ""), is_pretty: bool = False) -> Parser:
    return Parser("DROP VIEW IF EXISTS pg_temp.holdfast; CREATE TEMPORARY VIEW holdfast AS ",
                  f"SELECT pg_get_viewdef('pg_temp.holdfast', {is_pretty})", around)


def as_expressions(source: str | None, is_pretty: bool = False) -> Parser:
    """`source` is what follows FROM. The result is a text, since a view can't have a column of any type."""
    return as_query(("SELECT ROW(", ")::text" + (f" FROM {source}" if source else "")), is_pretty)


class Spellings:
    """It outlives the servers."""

    def __init__(self) -> None:
        self._first: dict[str, dict[str, str]] = {}  # by place, for each text that it had the first one that means the same

    def first(self, connection: Connection, place: str, text: str, parser: Parser) -> str:
        """Returns the first of the texts that this place has had that is the same definition as this one."""
        known = self._first.setdefault(place, {})
        if text not in known:
            settled = self._settled(connection, text, parser) if known else None
            same = (old for old in dict.fromkeys(known.values()) if settled and self._settled(connection, old, parser) == settled)
            known[text] = next(same, text)
        return known[text]

    @staticmethod
    def _settled(connection: Connection, text: str, parser: Parser) -> str | None:
        """Returns the spelling that parsing changes no more, or None if this server does not take the text."""
        text = text.join(parser.around)
        try:
            for (statement,) in query(connection, BEGIN):
                query(connection, statement)
            for _ in range(ROUNDS_MAX):
                query(connection, parser.before + text)
                text, earlier = value(connection, parser.show), text
                if text == earlier:
                    break
            return text
        except psycopg2.Error:
            if connection.closed:
                raise
            return None
        finally:
            with contextlib.suppress(psycopg2.InterfaceError):
                query(connection, "ROLLBACK")
