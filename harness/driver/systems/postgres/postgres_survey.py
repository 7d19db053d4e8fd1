"""Reads everything that a server holds, for the comparison of an original with what a user's commands have restored."""
from __future__ import annotations

import contextlib
from collections.abc import Callable, Mapping

import psycopg2
from holdfast_sdk import Refused, Uncertain
from holdfast_sdk import messages as pb
from holdfast_sdk.groups import Groups
from holdfast_sdk.stage import STAGE
from postgres_catalogs import LOCAL_SETTINGS, NOTES, OF_DATABASE, OF_SERVER, Reading
from postgres_cluster import Connection, query, value
from postgres_objects import Assembly
from postgres_rows import RowReader
from postgres_servers import SAMPLE_DATABASE
from postgres_spelling import Spellings

Kind = pb.Description.ObjectKind
OTHERS = ("language", "cast", "transform", "collation", "conversion", "access method", "operator", "operator class", "operator family",
          "text search configuration", "text search dictionary", "text search parser", "text search template", "foreign-data wrapper",
          "foreign server", "user mapping", "publication", "subscription", "member", "statistics object")
KINDS = [
    Kind("role", "roles and passwords", "server"), Kind("database", "other databases", "server"),
    Kind("password", "roles and passwords", "server"), Kind("membership", "roles and passwords", "server"),
    Kind("tablespace", "tablespaces", "server"), Kind("table", "tables and columns", "rows"),
    Kind("row", "rows", "rows"), Kind("schema", "schemas", "database"), Kind("sequence", "sequences", "database"),
    Kind("value", "sequences", "database"), Kind("options", "sequences", "database"), Kind("column", "tables and columns", "database"),
    Kind("extension", "extensions", "database"), Kind("type", "types", "database"), Kind("view", "views", "database"),
    Kind("function", "functions and triggers", "database"), Kind("trigger", "functions and triggers", "database"),
    Kind("rule", "functions and triggers", "database"), Kind("constraint", "constraints", "database"),
    Kind("index", "indexes", "database"), Kind("layout", "tables and columns", "database"),
    Kind("large object", "large objects", "database"),
    *(Kind(name, "owners, grants, policies", "database") for name in ("owner", "access list", "default access list", "policy")),
    Kind("comment", "comments", "database"), Kind("security label", "comments", "database"),
    *(Kind(name, "publications, foreign servers, operators", "database") for name in OTHERS),
    Kind("configuration", "settings of databases and roles", "server"), Kind("parameter", "settings of databases and roles", "server"),
    Kind("stored result", "rows of materialized views", "rows", "a restore of a dump computes them anew"),
    Kind("statistic", "statistics of the planner", "database", "ANALYZE makes them anew"),
    Kind("slot", "replication slots and progress", "server", "replication begins anew after a restore"),
    Kind("setting", "configuration files", "server", "a restored server gets those of the original"),
]
# In a narrower scope these count only in the original. The owner of a database has the same kind as that of a table.
KINDS_OF_SERVER = {kind.name for kind in KINDS if kind.covers == "server"}
DATABASE_DIFFERS = (f"Your commands leave the database {SAMPLE_DATABASE} with another owner, other grants or another encoding or locale "
                    "than it had, as dropdb and createdb can. After a restore, that is a finding only with --covers=server.")
OTHER_DATABASES = """SELECT datname, quote_ident(datname) FROM pg_database
WHERE datallowconn AND datconnlimit != -2 AND datname != current_database() ORDER BY 1"""
OWNER = "SELECT pg_get_userbyid(datdba) FROM pg_database WHERE datname = current_database()"
# A copy of files that changed meanwhile can have the right rows, and indexes that lack some of them.
CHECK_INDEXES = """SELECT public.bt_index_check(indexrelid, true) FROM pg_index JOIN pg_class c ON c.oid = indexrelid
WHERE indrelid IN (to_regclass('public.sample_orders'), to_regclass('public.sample_customers')) AND indisvalid AND relam = 403"""
HAS_AMCHECK = "SELECT FROM pg_proc WHERE proname = 'bt_index_check' AND pronamespace = to_regnamespace('public')"


class Survey:
    """It outlives the servers. `keys` has the key column of each table that is to be listed row by row."""

    def __init__(self, covers: str, groups: Groups, keys: Mapping[str, str]) -> None:
        self._covers = covers
        self.rows = RowReader(groups, keys)
        self._spellings = Spellings()
        self._notes: set[str] = set()
        self._readings: dict[tuple[int, bool], Reading] = {}  # by the server's version, and whether it is of the shared catalogs
        self._owners: dict[str, str] = {}  # of the databases, as they were at first
        self._first_database = ""  # the owner, grants and attributes that the sample's database had at first

    def read(self, connect: Callable[[str], Connection]) -> pb.Objects:
        """`connect` opens a new connection to a database."""
        objects: list[pb.Objects.Object] = []
        databases = [(SAMPLE_DATABASE, "")]
        try:
            for database, place in databases:
                with contextlib.closing(connect(database)) as connection:
                    query(connection, LOCAL_SETTINGS.replace(" LOCAL", ""))
                    objects += self._read_database(connection, place)
                    if not place:
                        objects += self._read_shared(connection)
                        databases += [(name, f" in the database {quoted}") for name, quoted in query(connection, OTHER_DATABASES)
                                      if self._covers == "server" or name in STAGE.databases]
        except psycopg2.Error as error:
            is_damage = (error.pgcode or "")[:2] in ("XX", "58")
            raise (Refused if is_damage else Uncertain)(str(error)) from error
        return pb.Objects(objects, sorted(self._notes | self.rows.notes))

    def _read_shared(self, connection: Connection) -> list[pb.Objects.Object]:
        shared = list(self._assembly(connection, "", is_shared=True).objects(""))
        if self._covers == "server":
            return shared
        name = value(connection, "SELECT quote_ident(current_database())")
        access = "\n".join(f"{one.kind}={one.value}" for one in shared
                           if one.parent == f"database {name}" and one.kind in ("owner", "access list"))
        database = access + "".join(one.value for one in shared if (one.kind, one.name) == ("database", name))
        self._first_database = self._first_database or database
        if database != self._first_database:
            self._notes.add(DATABASE_DIFFERS)
        return [*(one for one in shared if one.kind in KINDS_OF_SERVER),
                pb.Objects.Object("configuration", "of access", f"database {name}", access)]

    def _read_database(self, connection: Connection, place: str) -> list[pb.Objects.Object]:
        owner = self._owners.setdefault(place, value(connection, OWNER))
        objects = [*self._assembly(connection, place).objects(owner), pb.Objects.Object("schema", "pg_catalog" + place),
                   *self.rows.read(connection, place)]
        self._notes.update(note for (note,) in query(connection, NOTES))
        if query(connection, HAS_AMCHECK):
            query(connection, CHECK_INDEXES)
        return objects

    def _assembly(self, connection: Connection, place: str, is_shared: bool = False) -> Assembly:
        key = connection.server_version, is_shared
        if key not in self._readings:
            self._readings[key] = Reading(connection, OF_SERVER if is_shared else OF_DATABASE)
            unread = self._readings[key].unread
            self._notes.update(f"Holdfast does not know the catalog {name}, and has not compared it." for name in unread)
        return Assembly(connection, self._readings[key], self._spellings, place)
