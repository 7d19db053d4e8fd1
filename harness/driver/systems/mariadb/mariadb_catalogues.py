"""Which catalogues of MariaDB and MySQL are compared, and the table of all that is left out, with the reasons.

Every column of a catalogue that is read is compared unless it is excluded here. So is every table of the database `mysql`.
mariadb_omissions_test.py fails if information_schema has a table that is named nowhere in this file.
"""
from __future__ import annotations

import fnmatch
import functools
from collections.abc import Sequence
from typing import NamedTuple

from mariadb_cluster import Connection, named_query

Record = dict[str, str]  # a row by the names of its columns in lower case, without those that are NULL


class Catalogue(NamedTuple):
    """A table of information_schema whose rows describe the objects of one database. All but `kinds` are names of its columns."""

    kinds: str  # of the objects that its rows describe
    database: str
    whole: str = ""  # It names the table, view or stored program.
    part: str = ""  # It names the column, index or constraint.
    detail: str = ""  # These tell apart the rows that describe one object.


OF_DATABASES = {
    "schemata": Catalogue("database", "schema_name"),
    "schemata_extensions": Catalogue("database", "schema_name"),
    "tables": Catalogue("options", "table_schema", "table_name"),
    "tables_extensions": Catalogue("options", "table_schema", "table_name"),
    "partitions": Catalogue("options", "table_schema", "table_name", detail="partition_name subpartition_name"),
    "columns": Catalogue("column", "table_schema", "table_name", "column_name"),
    "columns_extensions": Catalogue("column", "table_schema", "table_name", "column_name"),
    "st_geometry_columns": Catalogue("column", "table_schema", "table_name", "column_name"),
    "statistics": Catalogue("index", "table_schema", "table_name", "index_name", "seq_in_index"),
    "table_constraints": Catalogue("constraint index", "table_schema", "table_name", "constraint_name", "constraint_type"),
    "table_constraints_extensions": Catalogue("constraint index", "constraint_schema", "table_name", "constraint_name"),
    "referential_constraints": Catalogue("constraint", "constraint_schema", "table_name", "constraint_name"),
    "key_column_usage": Catalogue("constraint index", "table_schema", "table_name", "constraint_name", "ordinal_position"),
    "views": Catalogue("view", "table_schema", "table_name"),
    "json_duality_views": Catalogue("view", "table_schema", "table_name"),
    "triggers": Catalogue("trigger", "trigger_schema", "trigger_name"),
    "events": Catalogue("event", "event_schema", "event_name"),
    "routines": Catalogue("routine", "routine_schema", "routine_name"),
    "parameters": Catalogue("routine", "specific_schema", "specific_name", detail="ordinal_position"),
    "libraries": Catalogue("routine", "library_schema", "library_name"),
    "routine_libraries": Catalogue("routine", "routine_schema", "routine_name", detail="library_schema library_name"),
}
# The rows of these tables of information_schema belong to the server as a whole.
OF_SERVER = ("resource_groups", "st_spatial_reference_systems")
# These tables of the database `mysql` describe accounts, each with the columns that name the account. The first two list them.
OF_ACCOUNTS = {
    **dict.fromkeys(("global_priv", "user", "db", "tables_priv", "columns_priv", "procs_priv", "proxies_priv", "roles_mapping",
                     "global_grants", "default_roles"), ("user", "host")),
    "role_edges": ("to_user", "to_host"),
}

# Each reason stands before patterns for catalogues, or for their columns as CATALOGUE:COLUMN. Tables of `mysql` have that prefix.
EXCLUDED = {
    "It comes with the server's programs or settings, which are no part of a backup.":
        "all_plugins plugins engines character_sets collations collation_character_set_applicability keywords sql_functions key_caches "
        "optimizer_costs *_variables spatial_ref_sys st_units_of_measure mysql.help_* *:*_catalog *:catalog_name",
    "It shows what the server or a session does at the moment.":
        "processlist profiling optimizer_trace *_status thread_pool_* enabled_roles columns:privileges mysql.general_log mysql.slow_log",
    "It holds statistics, which the server can compute again.":
        "client_statistics index_statistics table_statistics user_statistics column_statistics mysql.*_stats statistics:cardinality "
        "*:table_rows *:avg_row_length *:data_length *:max_data_length *:index_length *:max_index_length *:data_free *:checksum",
    "It shows how and where the data is stored.":
        "innodb_* files tablespaces tablespaces_extensions tables:version tables:row_format statistics:packed partitions:tablespace_name",
    "It says when, where or by whom an object was made, changed or used, and a restore makes the object again.":
        "*:create_time *:update_time *:check_time *:created *:last_altered *:last_executed events:originator mysql.*:timestamp "
        "mysql.*:grantor mysql.*:last_update mysql.*:password_last_changed mysql.global_priv:version_id",
    "It is the position or the configuration of this server in its replication, which a restored server begins anew.":
        "mysql.gtid_* mysql.slave_* mysql.replication_* mysql.ndb_binlog_index mysql.transaction_registry",
    "It lists earlier passwords. No statement can restore them, and each CREATE USER adds one.": "mysql.password_history",
    "It follows from the tables of accounts, or from SHOW GRANTS.":
        "*_privileges applicable_roles administrable_role_authorizations role_*_grants user_attributes mysql.global_priv:access "
        "mysql.tables_priv:column_priv users",
    "It follows from definitions that are compared, and may depend on the order in which they were made.":
        "view_*_usage json_duality_view_* geometry_columns columns:column_key views:is_updatable statistics:nullable "
        "referential_constraints:unique_constraint_*",
    "SHOW CREATE, which is compared, has it more exactly.":
        "mysql.proc mysql.event check_constraints tables:auto_increment tables:create_options routines:routine_definition "
        "events:event_definition columns:column_default columns:numeric_precision periods key_period_usage sequences",
    "It counts how often a sequence has begun again, which has no effect on its values.": "sequence:cycle_count",
}


@functools.lru_cache(maxsize=None)
def is_excluded(catalogue: str, column: str = "") -> bool:
    name = f"{catalogue}:{column}" if column else catalogue
    return any(fnmatch.fnmatchcase(name, pattern) for patterns in EXCLUDED.values() for pattern in patterns.split()
               if (":" in pattern) == bool(column) and (column or pattern.startswith("mysql.") == name.startswith("mysql.")))


def records(connection: Connection, sql: str, parameters: Sequence[object] | None = None) -> list[Record]:
    names, rows = named_query(connection, sql, parameters)
    names = [name.lower() for name in names]
    return [{name: field.decode(errors="backslashreplace") for name, field in zip(names, row) if field is not None} for row in rows]


def compared(catalogue: str, record: Record, *known: str) -> Record:
    """Returns the record without the excluded columns, and without those that are `known` from the name of the object."""
    return {column: text for column, text in record.items() if column not in known and not is_excluded(catalogue, column)}
