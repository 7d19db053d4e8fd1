"""What a reading of PostgreSQL's system catalogs leaves out, and the query that reads all the rest.

The query is made from what the server says about its catalogs, so a column that a new version adds is compared without a
change here. Numbers of objects and columns become names. A new catalog needs an entry in READ or EXCLUDED, and the verdict
names it until it has one.
"""
from __future__ import annotations

import itertools
from typing import Any, NamedTuple

from postgres_cluster import Connection, query

# Whole catalogs and single columns, by the reason why they are not compared.
EXCLUDED = {
    "It is a number that each server assigns, or a name that is made up.":
        "oid pg_class.reltype pg_type.typarray pg_type.typrelid pg_subscription.subdbid pg_attribute.attnum pg_enum.enumsortorder",
    "It says how or where the data is stored.":
        "pg_class.relfilenode pg_class.relrewrite pg_class.relnatts pg_attribute.atthasmissing pg_attribute.attmissingval "
        "pg_attribute.attcacheoff pg_attribute.attisdropped pg_index.indcheckxmin",
    "ANALYZE and VACUUM make it anew.":
        "pg_statistic pg_statistic_ext_data pg_class.relpages pg_class.reltuples pg_class.relallvisible pg_class.relallfrozen "
        "pg_class.relfrozenxid pg_class.relminmxid pg_database.datfrozenxid pg_database.datminmxid",
    "It is a hint that stays set when its cause is gone.":
        "pg_class.relhasindex pg_class.relhasrules pg_class.relhastriggers pg_class.relhassubclass pg_database.dathasloginevt",
    "It follows from what is compared.":
        "pg_shdepend pg_init_privs pg_attribute.attlen pg_attribute.attbyval pg_attribute.attalign pg_attribute.atthasdef "
        "pg_constraint.conindid",
    "The server ignores it.": "pg_attribute.attndims pg_type.typndims",
    "It only says whether the collation could serve a database with another encoding.": "pg_collation.collencoding",
    "It is the version of a library on the machine.": "pg_collation.collversion pg_database.datcollversion",
    "An extension belongs to whoever installs it, and no statement changes that.": "pg_extension.extowner",
    "It is the progress of replication, which the manual says to begin anew after a restore.":
        "pg_replication_origin pg_subscription_rel pg_subscription.subenabled pg_subscription.subskiplsn "
        "pg_subscription.subtwophasestate",
    "It is compared as a part of the definition, the type or the content that the server shows.":
        "pg_largeobject pg_attribute.atttypmod pg_proc.prosrc pg_proc.prosqlbody pg_proc.proargdefaults pg_proc.proconfig "
        "pg_rewrite.ev_qual pg_rewrite.ev_action pg_trigger.tgqual",
}
EXCLUDED_NAMES = frozenset(" ".join(EXCLUDED.values()).split())


class Catalog(NamedTuple):
    """How the rows `t` of a catalog become objects. Each text but `kind` is SQL."""

    kind: str  # Empty: a row adds attributes to an object of another catalog.
    about: str = ""  # the catalog, number and column number of the object; empty: the row's own
    where: str = "true"
    parent: str = "NULL::regclass, NULL::oid"  # the catalog and number of the object that it is a part of
    name: str = "NULL"  # NULL: the server's name for it
    label: str = "''"  # tells apart the rows that add to one object
    access: str = ""  # the code of acldefault() for this kind, and the column of the owner
    uses: str = ""  # the columns that the fields above account for


def _of_relation(column: str, where: str = "true", label: str = "''", uses: str = "") -> Catalog:
    return Catalog("", f"'pg_class'::regclass, {column}, 0", where, label=label, uses=f"{column} {uses}")


def _in_relation(kind: str, column: str, name: str, where: str = "true") -> Catalog:
    return Catalog(kind, "", where, f"'pg_class'::regclass, {column}", f"quote_ident({name})", uses=f"{column} {name}")


def _remark(kind: str, column: str = "objsubid", label: str = "''", where: str = "true") -> Catalog:
    return Catalog("", f"classoid::regclass, objoid, {column}", where, label=f"'{kind}' || {label}", uses="classoid objoid objsubid")


def _is_internal(catalog: str) -> str:
    return f"t.oid IN (SELECT objid FROM pg_depend WHERE classid = '{catalog}'::regclass AND deptype = 'i')"


def identity(catalog: str, number: str, column: str = "0") -> str:
    return f"(pg_identify_object({catalog}, nullif({number}, 0), {column})).identity"


OPERATORS = "operators"  # This attribute lists those that an object uses, unless they are built in.
FIRST_OWN = 16384  # Objects with lower numbers come from initdb.
_IS_SHOWN_RELATION = """relkind NOT IN ('t', 'c') AND relpersistence != 't' AND relnamespace != 'pg_toast'::regnamespace
  AND (relkind != 'i' OR t.oid NOT IN (SELECT indexrelid FROM pg_index WHERE NOT indisvalid))"""
_TYPE_OF_RELATION = "(SELECT reltype FROM pg_class WHERE oid = attrelid AND relkind = 'c')"
_HAS_MADE_UP_NAME = """rtrim(conname, '0123456789') = (SELECT format('%s_%s_not_null', relname, attname)
  FROM pg_class c JOIN pg_attribute ON attrelid = c.oid WHERE c.oid = conrelid AND attnum = conkey[1])"""
_COMMENTS_OF_INITDB = "'standard public schema', 'default administrative connection database'"

OF_DATABASE = {
    "pg_namespace": Catalog("schema", where="nspname !~ '^pg_(toast_)?temp_'", access="'n', nspowner", uses="nspname"),
    "pg_class": Catalog("relation", where=_IS_SHOWN_RELATION, uses="relname relnamespace",
                        parent="'pg_class'::regclass, (SELECT indrelid FROM pg_index WHERE indexrelid = t.oid)",
                        access="""CASE relkind WHEN 'S' THEN 's' ELSE 'r' END::"char", relowner"""),
    "pg_attribute": Catalog(
        "column", "'pg_class'::regclass, attrelid, attnum::int", name="quote_ident(attname)", uses="attrelid attname",
        where="NOT attisdropped AND (attnum > 0 OR cardinality(attacl) > 0) "
              "AND attrelid IN (SELECT oid FROM pg_class WHERE relkind NOT IN ('i', 'I', 'S', 't'))",
        parent=f"CASE WHEN {_TYPE_OF_RELATION} > 0 THEN 'pg_type' ELSE 'pg_class' END::regclass, coalesce({_TYPE_OF_RELATION}, attrelid)",
        access="'c', 0"),
    "pg_attrdef": Catalog("", "'pg_class'::regclass, adrelid, adnum::int", uses="adrelid adnum"),
    "pg_index": _of_relation("indexrelid", uses="indrelid"),
    "pg_sequence": _of_relation("seqrelid"),
    "pg_foreign_table": _of_relation("ftrelid"),
    "pg_partitioned_table": _of_relation("partrelid"),
    "pg_inherits": _of_relation("inhrelid", label="(rank() OVER (PARTITION BY inhrelid ORDER BY inhseqno))::text", uses="inhseqno"),
    # The server makes up the names of the foreign keys that it copies to partitions, and of most not-null constraints.
    "pg_constraint": Catalog("constraint", where="contype != 'f' OR conparentid = 0",
                             name=f"CASE WHEN contype = 'n' AND ({_HAS_MADE_UP_NAME} OR coninhcount > 0) "
                                  "THEN pg_get_constraintdef(t.oid) ELSE quote_ident(conname) END",
                             parent="CASE conrelid WHEN 0 THEN 'pg_type' ELSE 'pg_class' END::regclass, greatest(conrelid, contypid)",
                             uses="conname connamespace conrelid contypid"),
    "pg_trigger": _in_relation("trigger", "tgrelid", "tgname", "NOT tgisinternal"),
    "pg_rewrite": _in_relation("rule", "ev_class", "rulename", "rulename != '_RETURN'"),
    "pg_policy": _in_relation("policy", "polrelid", "polname"),
    "pg_statistic_ext": Catalog("statistics object", uses="stxname stxnamespace"),
    "pg_proc": Catalog("function", where=f"NOT {_is_internal('pg_proc')}", access="'f', proowner", uses="proname pronamespace"),
    "pg_aggregate": Catalog("", "'pg_proc'::regclass, aggfnoid::oid, 0", uses="aggfnoid"),
    "pg_type": Catalog("type", where=f"NOT {_is_internal('pg_type')}", access="'T', typowner", uses="typname typnamespace"),
    "pg_enum": Catalog("", "'pg_type'::regclass, enumtypid, 0", uses="enumtypid",
                       label="(rank() OVER (PARTITION BY enumtypid ORDER BY enumsortorder))::text"),
    "pg_range": Catalog("", "'pg_type'::regclass, rngtypid, 0", uses="rngtypid"),
    "pg_largeobject_metadata": Catalog("large object", "'pg_largeobject'::regclass, t.oid, 0", access="'L', lomowner"),
    "pg_default_acl": Catalog("default access list"),
    "pg_extension": Catalog("extension", uses="extname"),
    "pg_event_trigger": Catalog("trigger", uses="evtname"),
    "pg_language": Catalog("language", access="'l', lanowner"),
    "pg_cast": Catalog("cast", where=f"NOT {_is_internal('pg_cast')}"),
    "pg_transform": Catalog("transform"),
    "pg_collation": Catalog("collation"),
    "pg_conversion": Catalog("conversion"),
    "pg_am": Catalog("access method"),
    "pg_operator": Catalog("operator", where="oprcode != 0"),  # The others only hold a name that an operator has mentioned.
    "pg_opclass": Catalog("operator class"),
    "pg_opfamily": Catalog("operator family"),
    "pg_amop": Catalog("member", parent="'pg_opfamily'::regclass, amopfamily", where=f"amopfamily >= {FIRST_OWN}"),
    "pg_amproc": Catalog("member", parent="'pg_opfamily'::regclass, amprocfamily", where=f"amprocfamily >= {FIRST_OWN}"),
    "pg_ts_config": Catalog("text search configuration"),
    "pg_ts_config_map": Catalog("", "'pg_ts_config'::regclass, mapcfg, 0", label="maptokentype || '.' || mapseqno",
                                uses="mapcfg maptokentype mapseqno"),
    "pg_ts_dict": Catalog("text search dictionary"),
    "pg_ts_parser": Catalog("text search parser"),
    "pg_ts_template": Catalog("text search template"),
    "pg_foreign_data_wrapper": Catalog("foreign-data wrapper", access="'F', fdwowner"),
    "pg_foreign_server": Catalog("foreign server", access="'S', srvowner"),
    "pg_user_mapping": Catalog("user mapping"),
    "pg_publication": Catalog("publication"),
    "pg_publication_rel": Catalog("member", parent="'pg_publication'::regclass, prpubid", name="prrelid::regclass::text"),
    "pg_publication_namespace": Catalog("member", parent="'pg_publication'::regclass, pnpubid", name="pnnspid::regnamespace::text"),
    "pg_subscription": Catalog("subscription", where="subdbid = (SELECT oid FROM pg_database WHERE datname = current_database())"),
    # The other dependencies follow from definitions, or are read by _operators. These tie objects to extensions, and sequences to columns.
    "pg_depend": Catalog("", "classid::regclass, objid, 0", uses="classid objid objsubid refclassid refobjsubid",
                         where="deptype IN ('e', 'x') OR objid IN (SELECT seqrelid FROM pg_sequence) AND deptype IN ('a', 'i') "
                               "AND classid = 'pg_class'::regclass"),
    "pg_description": _remark("comment", where=f"description NOT IN ({_COMMENTS_OF_INITDB})"),
    "pg_seclabel": _remark("security label", label="' of ' || provider"),
}
OF_SERVER = {
    "pg_authid": Catalog("role", uses="rolname"),
    "pg_auth_members": Catalog("membership", "'pg_authid'::regclass, member, -roleid::int", parent="'pg_authid'::regclass, member",
                               name="'in ' || roleid::regrole", uses="roleid member"),
    "pg_database": Catalog("database", where="datname NOT IN ('template0', 'template1') AND datconnlimit != -2",
                           access="'d', datdba", uses="datname"),
    "pg_db_role_setting": Catalog(
        "configuration", "'pg_db_role_setting'::regclass, setrole, setdatabase::int", uses="setdatabase setrole",
        parent="CASE setrole WHEN 0 THEN 'pg_database' ELSE 'pg_authid' END::regclass, coalesce(nullif(setrole, 0), setdatabase)",
        name=f"""CASE WHEN setrole = 0 AND setdatabase = 0 THEN 'of all roles' WHEN setrole = 0 OR setdatabase = 0 THEN ''
                 ELSE 'in ' || {identity("'pg_database'::regclass", "setdatabase")} END"""),
    "pg_tablespace": Catalog("tablespace", access="'t', spcowner", uses="spcname"),
    "pg_parameter_acl": Catalog("parameter", access="'p', 10"),
    "pg_shdescription": _remark("comment", "0", where=f"description NOT IN ({_COMMENTS_OF_INITDB})"),
    "pg_shseclabel": _remark("security label", "0", "' of ' || provider"),
}
READ = OF_DATABASE | OF_SERVER
# With these, the server shows definitions and values in the same way whatever a restore has set.
SETTINGS = {"search_path": "", "TimeZone": "UTC", "DateStyle": "ISO", "IntervalStyle": "postgres", "extra_float_digits": "3",
            "bytea_output": "hex", "client_encoding": "UTF8", "lc_monetary": "C", "quote_all_identifiers": "off", "jit": "off",
            "standard_conforming_strings": "on", "statement_timeout": "0", "synchronize_seqscans": "off", "role": "none"}
LOCAL_SETTINGS = "; ".join(f"SET LOCAL {name} = '{text}'" for name, text in SETTINGS.items())
# A query for sentences about rows that are left out above, and that a user could miss.
NOTES = f"""SELECT 'What was added to the built-in operator families was not compared, since pg_dump never keeps it.'
WHERE EXISTS (SELECT FROM pg_amop WHERE oid >= {FIRST_OWN} AND amopfamily < {FIRST_OWN})
   OR EXISTS (SELECT FROM pg_amproc WHERE oid >= {FIRST_OWN} AND amprocfamily < {FIRST_OWN})
UNION ALL SELECT 'Whether subscriptions are enabled was not compared, since a dump restores them disabled.'
WHERE EXISTS (SELECT FROM pg_subscription WHERE subenabled)
UNION ALL SELECT format('What is in the database %I was not compared, since it allows no connections.', datname)
FROM pg_database WHERE NOT datallowconn AND datname != 'template0'
UNION ALL SELECT format('The extension %I is not at its default version, which is the one that a dump restores.', name)
FROM pg_available_extensions WHERE installed_version != default_version"""


def _sorted(array: str, element: str = "e::text") -> str:
    return f"""(SELECT string_agg(x, ', ' ORDER BY x COLLATE "C") FROM (SELECT {element} FROM unnest({array}) e) a(x))"""


def _column_name(relation: str, number: str = "e") -> str:
    return f"coalesce((SELECT quote_ident(attname) FROM pg_attribute WHERE (attrelid, attnum) = ({relation}, {number})), '-')"


def _column_order(relation: str) -> str:
    """A dump puts inherited columns first, wherever they were."""
    return f"""(SELECT string_agg(quote_ident(attname), ', ' ORDER BY attnum) FROM pg_attribute JOIN pg_class c ON c.oid = attrelid
      WHERE attrelid = {relation} AND attnum > 0 AND NOT attisdropped AND c.relkind NOT IN ('i', 'I', 'S')
        AND (attinhcount = 0 OR c.relispartition))"""


def _operators(catalog: str, numbers: str = "t.oid") -> dict[str, str]:
    """The text of JOIN USING, IS DISTINCT FROM, NULLIF or CASE does not name its operator, and a restore may choose another one."""
    name = "refobjid::regoperator::text"
    return {OPERATORS: f"""(SELECT string_agg(DISTINCT {name}, '; ' ORDER BY {name}) FROM pg_depend
      WHERE classid = '{catalog}'::regclass AND objid IN ({numbers}) AND refclassid = 'pg_operator'::regclass)"""}


def _unless_of_initdb(texts: dict[str, str]) -> dict[str, str]:
    """Of initdb's relations only the access lists are compared, and its views would take as long as all the rest."""
    return {name: f"CASE WHEN t.oid >= {FIRST_OWN} THEN {text} END" for name, text in texts.items()}


# What is read in place of a column, or, under another name, in addition. These come first in a value.
SHOWN_AS = {
    "pg_class": _unless_of_initdb({
        "definition": "CASE WHEN relkind IN ('v', 'm') THEN pg_get_viewdef(t.oid) "
                      "WHEN relkind IN ('i', 'I') THEN pg_get_indexdef(t.oid) END",
        "columns": _column_order("t.oid"),
        "reltoastrelid": f"(SELECT {_sorted('toast.reloptions')} FROM pg_class toast WHERE toast.oid = t.reltoastrelid)",
        "disabled triggers of constraints":
            "nullif((SELECT count(*) FROM pg_trigger WHERE tgrelid = t.oid AND tgisinternal AND tgenabled != 'O'), 0)",
        **_operators("pg_rewrite", "SELECT oid FROM pg_rewrite WHERE ev_class = t.oid AND rulename = '_RETURN'"),
    }),
    "pg_attribute": {
        "atttypid": "format_type(atttypid, atttypmod)",
        # PostgreSQL 17.12 stamps each column with a number that a dump does not keep.
        "attoptions": _sorted("attoptions", "CASE WHEN e !~ '^pg_attver=' THEN e END"),
    },
    "pg_index": {"options of columns": """(SELECT string_agg(concat_ws(' ', attnum, nullif(attstattarget, -1), attoptions), ', '
        ORDER BY attnum) FROM pg_attribute WHERE attrelid = indexrelid AND (attstattarget >= 0 OR attoptions IS NOT NULL))""",
                 **_operators("pg_class", "indexrelid")},
    "pg_partitioned_table": _operators("pg_class", "partrelid"),
    "pg_constraint": {
        "definition": "pg_get_constraintdef(t.oid)",
        "connoinherit": "CASE WHEN contype IN ('c', 'n') THEN nullif(connoinherit, false) END",  # Of others it tells how they were made.
        # In a partition, one that the parent has too can't be dropped, and stays after a DETACH, whoever had it first.
        "conislocal": "nullif(conislocal AND (coninhcount = 0 OR conrelid IN (SELECT oid FROM pg_class WHERE NOT relispartition)), false)",
        "confdelsetcols": _sorted("confdelsetcols", _column_name("conrelid")),
    },
    "pg_trigger": {"definition": "CASE tgparentid WHEN 0 THEN pg_get_triggerdef(t.oid) END"},
    "pg_rewrite": {"definition": "pg_get_ruledef(t.oid)"},
    "pg_policy": {"polroles": _sorted("polroles", "CASE e WHEN 0 THEN 'PUBLIC' ELSE e::regrole::text END")},
    "pg_statistic_ext": {"stxkeys": _sorted("stxkeys", _column_name("stxrelid"))},
    "pg_proc": {"definition": "CASE WHEN prokind != 'a' THEN pg_get_functiondef(t.oid) END"},
    "pg_type": {"columns": _column_order("typrelid"), "typdefault": "CASE WHEN typdefaultbin IS NULL THEN typdefault END"},
    "pg_largeobject_metadata": {"content": """(SELECT format('%s bytes, md5 %s', size, md5(string_agg(md5(lo_get(t.oid, first, 1 << 20)),
        '' ORDER BY first))) FROM (SELECT coalesce(max(pageno::bigint * current_setting('block_size')::int / 4 + length(data)), 0)
        FROM pg_largeobject WHERE loid = t.oid) s(size), generate_series(0, size, 1 << 20) first GROUP BY size)"""},
    # If only one of two operators names the other, a dump makes that mutual.
    "pg_operator": {link: identity("'pg_operator'::regclass",
                                   f"coalesce(nullif({link}, 0), (SELECT min(oid) FROM pg_operator WHERE {link} = t.oid))")
                    for link in ("oprcom", "oprnegate")},
    "pg_publication_rel": {"prattrs": _sorted("prattrs", _column_name("prrelid"))},
    "pg_subscription": {"subpublications": _sorted("subpublications")},
    "pg_depend": {"refobjid": identity("refclassid", "refobjid", "refobjsubid")},
    "pg_authid": {"rolpassword": "'that with the fingerprint ' || left(md5(rolpassword), 8)"},
    # Before version 16 the grantor may have been dropped, and a dump then names none.
    "pg_auth_members": {"grantor": "(SELECT rolname FROM pg_authid WHERE oid = grantor AND oid != 10)"},
}
# The table whose columns the expressions of a catalog name.
SCOPES = {"pg_attrdef": "adrelid", "pg_index": "indrelid", "pg_partitioned_table": "partrelid", "pg_constraint": "conrelid",
          "pg_policy": "polrelid", "pg_statistic_ext": "stxrelid", "pg_publication_rel": "prrelid", "pg_class": "t.oid",
          "pg_attribute": "attrelid", "pg_trigger": "tgrelid", "pg_rewrite": "ev_class"}

_UNION = "\nUNION ALL "
COLUMNS = """
SELECT relname::text, attname::text, format_type(atttypid, NULL), key.pktable::text, key.fkcols[1]
FROM pg_class c JOIN pg_attribute ON attrelid = c.oid AND attnum > 0
  LEFT JOIN pg_get_catalog_foreign_keys() key ON fktable = c.oid AND fkcols[cardinality(fkcols)] = attname
WHERE relkind = 'r' AND relnamespace = 'pg_catalog'::regnamespace ORDER BY relname, attnum"""


class Column(NamedTuple):
    catalog: str
    name: str
    type: str
    target: str | None  # the catalog that it refers to
    relation: str | None  # If that is pg_attribute: the column with the table.

    def is_excluded(self) -> bool:
        return not EXCLUDED_NAMES.isdisjoint((self.catalog, self.name, f"{self.catalog}.{self.name}"))

    def text(self) -> str:
        """Returns SQL for its value, which is NULL if that says nothing."""
        name = f"t.{self.name}"
        if self.target:
            is_array = self.type.endswith(("[]", "vector"))
            number = "e" if is_array else name
            one = (_column_name(f"t.{self.relation}", number) if self.target == "pg_attribute"
                   else identity(f"'{self.target}'::regclass", number + "::oid"))
            return (f"(SELECT string_agg(coalesce({one}, '-'), ', ' ORDER BY i) FROM unnest({name}) WITH ORDINALITY a(e, i))"
                    if is_array else one)
        if self.type == "pg_node_tree":
            return f"pg_get_expr({name}, {SCOPES.get(self.catalog, '0')})"
        if self.type == "aclitem[]" and READ[self.catalog].access:
            return f"coalesce({_sorted(f'coalesce({name}, acldefault({READ[self.catalog].access}))')}, '')"
        if self.type == "aclitem[]" or self.type == "text[]" and self.name.endswith(("options", "config", "tags")):
            return _sorted(name)
        if self.type == '"char"':
            return f"nullif(trim({name}::text), '')"
        nothing = {"boolean": "false", "smallint": "0", "integer": "0"}.get(self.type)
        return f"nullif({name}, {nothing})" if nothing else name


class Entry(NamedTuple):
    """A row of a catalog."""

    catalog: str
    address: str  # of the object that it is about
    parent: str | None  # an address
    is_of_initdb: bool
    has_first_access: bool  # Its access list is the one with which it was made.
    name: str
    label: str
    scope: str | None  # the table whose columns its expressions name
    values: list[str | None]  # those of Reading.attributes


class Reading:
    """The query for some catalogs of one version of the server. Each row of its result is an Entry.

    `only` is a subquery for the catalogs and numbers of the objects that are read. Other objects may then change meanwhile.
    """

    def __init__(self, connection: Connection, catalogs: dict[str, Catalog], only: str = "") -> None:
        self._only = only
        self.columns = [Column(*row) for row in query(connection, COLUMNS)]
        self.unread = sorted({column.catalog for column in self.columns} - set(READ) - EXCLUDED_NAMES)
        self.attributes: dict[str, dict[str, str]] = {}  # the type of each, by catalog and name
        self._probes: list[str] = []  # Each gives the name of its catalog if that may have rows to read.
        self._selects = {name: self._select(name, catalogs[name], list(columns))
                         for name, columns in itertools.groupby(self.columns, lambda column: column.catalog) if name in catalogs}
        self.sql = _UNION.join(self._selects.values())

    def rows(self, connection: Connection) -> list[Any]:
        """Returns the result of `sql`, if no object is made meanwhile. Most of its time would go to plans for catalogs without rows."""
        return query(connection, _UNION.join(self._selects[name] for (name,) in query(connection, _UNION.join(self._probes))))

    def _select(self, name: str, catalog: Catalog, columns: list[Column]) -> str:
        read = [column for column in columns if not column.is_excluded() and column.name not in catalog.uses.split()]
        texts = dict(SHOWN_AS.get(name, {}))
        for column in read:
            texts.setdefault(column.name, column.text())
        if name != "pg_class" and columns[0].name == "oid" and any(column.type == "pg_node_tree" for column in columns):
            texts |= _operators(name)
        self.attributes[name] = dict.fromkeys(texts, "text") | {column.name: column.type for column in read}
        is_wanted = "true" if name in OF_SERVER else f"o.number >= {FIRST_OWN}"
        if name in ("pg_namespace", "pg_description", "pg_seclabel"):
            is_wanted += " OR (o.class, o.number) = ('pg_namespace'::regclass, 2200)"
        # Of what initdb or an extension has made, only the access lists count that somebody has changed since.
        is_as_made, may_be_wanted = "false", is_wanted
        if catalog.access and name in OF_DATABASE:
            (access,) = (column.name for column in read if column.type == "aclitem[]")
            is_as_made = f"""({access} IS NULL OR (SELECT first @> {access} AND first <@ {access} FROM coalesce((SELECT initprivs
              FROM pg_init_privs WHERE (objoid, classoid, objsubid) = (o.number, o.class, o.part)), acldefault({catalog.access})) first))"""
            is_wanted += f" OR NOT {is_as_made}"
            may_be_wanted += f" OR {access} IS NOT NULL"
        if self._only:
            is_wanted = may_be_wanted = f"(o.class, o.number) IN ({self._only})"
        source = f"""{name} t, LATERAL (SELECT {catalog.about or f"'{name}'::regclass, t.oid, 0"}) o(class, number, part)"""
        self._probes.append(f"SELECT '{name}' WHERE EXISTS (SELECT FROM {source} WHERE {may_be_wanted})")
        return f"""SELECT '{name}', concat_ws(' ', o.class, o.number, o.part), p.class || ' ' || nullif(p.number, 0) || ' 0',
            o.number < {FIRST_OWN}, {is_as_made}, coalesce({catalog.name}, {identity('o.class', 'o.number', 'o.part')}), {catalog.label},
            nullif({SCOPES.get(name, '0')}, 0)::regclass::text, ARRAY[{', '.join(f'({text})::text' for text in texts.values())}]::text[]
          FROM {source}, LATERAL (SELECT {catalog.parent}) p(class, number) WHERE ({is_wanted}) AND ({catalog.where})"""
