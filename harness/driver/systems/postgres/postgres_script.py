"""The lines of shell with which the script of a finding does what this driver does.

A script has only the settings that it is given. Without any, it takes a full base backup and starts it as it is. Node 1
is the primary for good.
"""
from __future__ import annotations

import os
import shlex

from holdfast_sdk import Refused, require
from holdfast_sdk import messages as pb
from postgres_backups import UNMARKED_TARGETS
from postgres_clients import ALL_ROWS, TABLES
from postgres_logical import FORMATS
from postgres_servers import LOCALES, PARAMETERS, PROGRAMS, checksum_options

FUNCTIONS = r"""@path@export PGHOST=127.0.0.1 PGPORT=@port@ PGUSER=postgres PGDATABASE=postgres
sql() { PGOPTIONS='-c lock_timeout=1s' psql -XqAt "$@"; }
is_true() { [ "$(sql "${@:2}" -c "SELECT $1")" = t ]; }
# Runs that have the same folder in CACHE share what initdb has made.
new_cluster() {
  local made=${CACHE:-$dir}/initdb-$(cksum <<<"$*" | cut -d' ' -f1)
  [ -e "$made" ] && cp -a "$made" "$dir/n1/data" && return
  (run_in "$dir/n1" initdb -D data -U postgres -A trust -E UTF8 --no-locale --no-sync --wal-segsize=1 "$@") || exit
  cp -a "$dir/n1/data" "$made.$$" && mv -T "$made.$$" "$made" || true
}"""
TABLESPACE = r"""add_tablespace() {
  [ -e "$dir/n1/tablespace" ] ||
    { (run_in "$dir/n1" mkdir tablespace) && sql -c "CREATE TABLESPACE other LOCATION '$dir/n1/tablespace'"; }
}"""
FULL = r"""# base_backup FOLDER [OPTION...]
base_backup() { pg_basebackup -c fast --no-sync -D "$1/data" -T "$dir/n1/tablespace=$1/tablespace" "${@:2}"; }"""
COPY = r"""copy_backup() {
  pg_verifybackup -q "$1/data" && cp -aT "$1" "$dir/n1" &&
    find "$dir/n1/data/pg_tblspc" -type l -exec ln -sfn "$dir/n1/tablespace" {} \;
}"""
INCREMENTAL = r"""# Each backup builds on the one before it. The file `chain` lists those that a restore combines.
next_backup() {
  local last=$(tail -n 1 "$dir/chain" 2>/dev/null)
  base_backup "$@" ${last:+"--incremental=$last/backup_manifest"} &&
    echo "$1/data" >>"$dir/chain" && cp "$dir/chain" "$1.chain"
}
combine_backups() {
  cp "$1.chain" "$dir/chain" && mkdir -p "$dir/n1" && pg_verifybackup -q "$1/data" &&
    pg_combinebackup --no-sync -T "$1/tablespace=$dir/n1/tablespace" -o "$dir/n1/data" $(cat "$1.chain")
}"""
ONLY_FULL = """keep_only_full() { [ ! -e "$dir/chain" ] || sed -i '2,$d' "$dir/chain"; }"""
ARCHIVE = r"""archive=$dir/archive
mkdir -m 777 "$archive"
restore_point() {
  sql -c "SELECT pg_create_restore_point('$1')" >/dev/null &&
    await test -e "$archive/$(sql -c 'SELECT pg_walfile_name(pg_switch_wal())')"
}
# recover_to RESTORE_POINT TIMELINE
recover_to() {
  rm -f "$dir"/n1/data/pg_wal/0* && touch "$dir/n1/data/recovery.signal" &&
    printf '%s\n' "restore_command = 'cp $archive/%f %p'" "recovery_target_name = '$1'" \
      "recovery_target_timeline = $2" "recovery_target_action = promote" >"$dir/n1/data/postgresql.auto.conf"
}"""
FIRST_ERROR = r"""first_error() {
  "$@" >"$dir/output" 2>&1 || { grep -aom 1 'ERROR: .*' "$dir/output" || cat "$dir/output"; false; }
}"""
CONTENT = r"""# Prints what the databases of the server at this port hold.
content() {
  for database in $(sql -p "$1" -c "SELECT datname FROM pg_database WHERE datname !~ '^template'"); do
    sql -p "$1" -d "$database" 2>&1 <<'END' | sed "s/^/$database /; s/, port [0-9]*//"
@query@
END
  done | LC_ALL=C sort
}"""
# A script prints these attributes of each kind. They are fewer than the driver compares, so that it is short enough for a bug report.
DEFINITIONS = """
WITH n AS (SELECT oid, nspname FROM pg_namespace WHERE nspname ~ '^s[0-9]+$'),
r AS (SELECT c.*, c.oid::regclass::text AS name FROM pg_class c JOIN n ON n.oid = relnamespace)
SELECT 'relation: ' || name, concat_ws(' ', 'kind', relkind, 'persistence', relpersistence, 'identity', relreplident,
    'security', relrowsecurity, relforcerowsecurity, 'owner', relowner::regrole, reloptions,
    (SELECT array_agg(a::text ORDER BY a::text) FROM unnest(relacl) a WHERE a::text !~ ('^' || relowner::regrole)),
    (SELECT spcname FROM pg_tablespace WHERE oid = reltablespace), pg_get_expr(relpartbound, oid),
    pg_get_partkeydef(oid), CASE WHEN relkind IN ('v', 'm') THEN pg_get_viewdef(oid) END,
    (SELECT array_agg(inhparent::regclass ORDER BY inhseqno) FROM pg_inherits WHERE inhrelid = r.oid),
    (SELECT (seqtypid::regtype, seqincrement, seqmax, seqcache)::text FROM pg_sequence WHERE seqrelid = r.oid))
  FROM r WHERE relkind NOT IN ('i', 'I')
UNION ALL SELECT 'column: ' || name || '.' || attname, concat_ws(' ', format_type(atttypid, atttypmod),
    CASE WHEN attnotnull THEN 'not null' END, 'identity ' || nullif(attidentity::text, ''),
    'generated ' || nullif(attgenerated::text, ''), 'default ' || pg_get_expr(adbin, adrelid),
    'storage', attstorage, 'compression ' || nullif(attcompression::text, ''), 'statistics ' || attstattarget,
    nullif(attcollation, 0)::regcollation, attacl,
    -- PostgreSQL 17.12 stamps each column with a number that a dump does not keep.
    (SELECT array_agg(option) FROM unnest(attoptions) option WHERE option !~ '^pg_attver='))
  FROM r JOIN pg_attribute ON attrelid = r.oid LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum)
  WHERE attnum > 0 AND NOT attisdropped AND relkind IN ('r', 'p', 'c')
UNION ALL SELECT 'index: ' || name, concat_ws(' ', pg_get_indexdef(oid), 'clustered', indisclustered,
    'identity', indisreplident, (SELECT spcname FROM pg_tablespace WHERE oid = reltablespace))
  FROM r JOIN pg_index ON indexrelid = oid WHERE indisvalid OR relkind = 'I'
UNION ALL SELECT 'constraints: ' || coalesce(nullif(conrelid, 0)::regclass::text, contypid::regtype::text),
    string_agg(text, ', ' ORDER BY text)
  FROM pg_constraint c JOIN n ON n.oid = connamespace,
    concat(CASE WHEN contype <> 'n' THEN conname || ' ' END, pg_get_constraintdef(c.oid)) text
  WHERE contype <> 'f' OR conparentid = 0 GROUP BY 1
UNION ALL SELECT 'trigger: ' || name || '.' || tgname, concat(pg_get_triggerdef(t.oid), ' enabled ', tgenabled)
  FROM r JOIN pg_trigger t ON tgrelid = r.oid WHERE NOT tgisinternal
UNION ALL SELECT 'policy: ' || name || '.' || polname,
    concat_ws(' ', polcmd, polpermissive, pg_get_expr(polqual, r.oid))
  FROM r JOIN pg_policy ON polrelid = r.oid
UNION ALL SELECT 'rule: ' || name || '.' || rulename, concat(pg_get_ruledef(w.oid), ' enabled ', ev_enabled)
  FROM r JOIN pg_rewrite w ON ev_class = r.oid WHERE rulename <> '_RETURN'
UNION ALL SELECT 'statistics: ' || nspname || '.' || stxname, concat_ws(' ', stxrelid::regclass, stxkind, stxstattarget)
  FROM n JOIN pg_statistic_ext ON stxnamespace = n.oid
UNION ALL SELECT 'function: ' || p.oid::regprocedure, pg_get_functiondef(p.oid)
  FROM n JOIN pg_proc p ON pronamespace = n.oid WHERE p.oid >= 16384
UNION ALL SELECT 'type: ' || t.oid::regtype, concat_ws(' ', typtype, typnotnull, typdefault,
    (SELECT array_agg(enumlabel ORDER BY enumsortorder) FROM pg_enum WHERE enumtypid = t.oid))
  FROM n JOIN pg_type t ON typnamespace = n.oid WHERE typtype IN ('e', 'd')
UNION ALL SELECT 'comment: ' || (pg_identify_object(classoid, objoid, objsubid)).identity, description
  FROM pg_description WHERE objoid >= 16384 AND description ~ '^s[0-9]+ '
UNION ALL SELECT 'large object: ' || oid, md5(lo_get(oid))
  FROM pg_largeobject_metadata WHERE oid::text ~ '^[0-9]+...$'
UNION ALL SELECT 'prepared transaction: ' || gid, '' FROM pg_prepared_xacts WHERE gid ~ '_s[0-9]+$'
"""
ROWS_OF_TABLES = r"""SELECT format('SELECT %L, to_jsonb(t) FROM ONLY %s t', oid::regclass, oid::regclass)
FROM pg_class WHERE relkind = 'r' AND relpersistence = 'p' AND relnamespace::regnamespace::text ~ '^s[0-9]+$' \gexec"""
DATABASES = "SELECT spcname FROM pg_database, pg_tablespace t WHERE t.oid = dattablespace AND datname = :'DBNAME'"
BASE_BACKUP_HOLDS = [
    pb.ScriptLines.Hold(".tar", moment="when the server has begun to send files"),
    pb.ScriptLines.Hold(".tar", moment="in a large tablespace, before any file of the data directory")]
DUMP_HOLDS = [pb.ScriptLines.Hold("LOCK TABLE", moment="after it has taken its snapshot, and before it locks tables")]


def query_of(kind: str) -> str:
    """Returns SQL that prints a line for each thing of this kind in a content."""
    if kind in ("table", "database"):
        return ROWS_OF_TABLES if kind == "table" else DATABASES
    head, _, selects = DEFINITIONS.strip().partition("\nSELECT ")
    for select in selects.split("\nUNION ALL SELECT "):
        if select.startswith(f"'{kind}: "):
            return f"{head}\nSELECT {select}"
    raise Refused(f"a script can't compare each {kind}")


class Script:
    """The lines for the servers that a request `node` has named. `has_rows`: the script makes the table `kv`."""

    def __init__(self, servers: pb.Node, has_rows: bool) -> None:
        self.has_rows = has_rows
        self._ports = {place.n: place.ports["sql"] for place in servers.cluster}
        self._tuning = tuning = dict(sorted(servers.tuning.items()))
        self._backup = tuning.get("backup", "full")
        self._archives = self._backup != "dump" and tuning.get("restore_to", "end") not in UNMARKED_TARGETS
        self._has_tablespace = tuning.get("tablespace") == "yes" or tuning.get("commands") == "databases"

    def lines(self, call: pb.Script) -> pb.ScriptLines:
        request = call.request or pb.Request()
        if request.node:
            return self._server(request.node.n)
        if request.setup:
            return self._setup(request.setup)
        if request.usable:
            return pb.ScriptLines(self._usable(call.node))
        if request.scan:
            return pb.ScriptLines([f"sql -v ON_ERROR_STOP=1 -c {shlex.quote(ALL_ROWS)}"])
        if request.content:
            return pb.ScriptLines([f"content {self._ports[request.content.node or 1]}"],
                                  functions=CONTENT.replace("@query@", query_of(call.kind)))
        if request.snapshot:
            return self._save(request.snapshot.path, call)
        if request.restore:
            return self._restore(request.restore)
        if request.maintain:
            return self._maintain(request.maintain)
        raise Refused("there is no command for it")

    def _server(self, n: int) -> pb.ScriptLines:
        tuning = self._tuning
        settings = {"unix_socket_directories": "", "dynamic_shared_memory_type": "mmap", "fsync": "off",
                    **{name: value for name, value in tuning.items() if name in PARAMETERS}}
        # A script waits for its standbys itself.
        settings.pop("synchronous_standby_names", None)
        settings.pop("recovery_min_apply_delay", None)
        if tuning.get("commit") == "two-phase":
            settings["max_prepared_transactions"] = "10"
        if self._backup == "incremental":
            settings["summarize_wal"] = "on"
        options = shlex.join(f"--{name}={value}" for name, value in settings.items())
        if self._archives:
            options += ' --archive_mode=on --archive_command="cp %p $archive/new && mv $archive/new $archive/%f"'
        checksums = checksum_options(tuning["checksums"]) if "checksums" in tuning else []
        first = shlex.join(["new_cluster", *checksums, *LOCALES[tuning.get("locale", "C")]])
        if n != 1:
            first = (f'{{ await ready_1; pg_basebackup -c fast -R --no-sync -D "$dir/n{n}/data" '
                     f'-T "$dir/n1/tablespace=$dir/n{n}/tablespace"; '
                     f'sed -i /^recovery_/d "$dir/n{n}/data/postgresql.auto.conf"; }}')
        # The head of the script has the folder of --programs. Debian has most programs in no folder of PATH.
        path = "" if os.environ.get("HOLDFAST_PROGRAMS") == PROGRAMS else f"PATH={shlex.quote(PROGRAMS)}:$PATH\n"
        functions = FUNCTIONS.replace("@path@", path).replace("@port@", str(self._ports[1]))
        more = [TABLESPACE] * self._has_tablespace + [ARCHIVE] * self._archives
        return pb.ScriptLines([f'[ -e "$dir/n{n}/data" ] || {first}',
                               f'run_in "$dir/n{n}" postgres -D data -h 127.0.0.1 -p {self._ports[n]} {options}'],
                              functions="\n\n".join([functions, *more]), user="postgres")

    def _setup(self, setup: pb.Setup) -> pb.ScriptLines:
        self.has_rows = setup.objects > 0
        require(self.has_rows, "native commands need no tables")
        return pb.ScriptLines(["sql -v ON_ERROR_STOP=1 -c " + shlex.quote(TABLES.replace("\n", " "))])

    def _usable(self, n: int) -> list[str]:
        if n > 1:
            return [f"is_true true -p {self._ports[n]}"]
        if n == 1:  # The tablespace is there before a standby copies the primary.
            return ["is_true 'NOT pg_is_in_recovery()'", *["add_tablespace"] * self._has_tablespace]
        position = "pg_last_wal_replay_lsn() >= '$(sql -c 'SELECT pg_current_wal_lsn()')'"
        return [f'is_true "{position}" -p {port}' for n, port in self._ports.items() if n != 1] or ["ready_1"]

    def _save(self, path: str, call: pb.Script) -> pb.ScriptLines:
        port = f" -p {call.relay_port}" if call.hold else ""
        if self._backup == "dump":
            options, _ = FORMATS[self._tuning.get("dump_format", "plain")]
            return pb.ScriptLines([shlex.join(["pg_dump", "--no-sync", *options, "-f", path]) + port],
                                  holds=DUMP_HOLDS, saves_beginning=True)
        is_incremental = self._backup == "incremental"
        lines = [f"{'next_backup' if is_incremental else 'base_backup'} {path}{port}"]
        functions = [FULL, *[INCREMENTAL] * is_incremental]
        if is_incremental and self._tuning.get("incremental_on") == "full":
            lines.insert(0, "keep_only_full")
            functions.append(ONLY_FULL)
        if call.hold == 2:
            lines[:0] = ["add_tablespace", 'truncate -s 16M "$(echo "$dir"/n1/tablespace/PG_*)/filler"']
            functions += [TABLESPACE] * (not self._has_tablespace)
        if self._archives:
            lines.append(f"restore_point {os.path.basename(path)}")
        return pb.ScriptLines(lines, functions="\n\n".join(functions), holds=BASE_BACKUP_HOLDS)

    def _restore(self, restore: pb.Restore) -> pb.ScriptLines:
        path = restore.path
        if self._backup == "dump" and restore.online:
            _, options = FORMATS[self._tuning.get("dump_format", "plain")]
            words = (["psql", "-Xq", "-v", "ON_ERROR_STOP=1", "-f"] if options is None
                     else ["pg_restore", "-d", "postgres", "--exit-on-error", *options])
            return pb.ScriptLines([*["sql -c 'DROP TABLE kv, lists, padding'"] * self.has_rows,
                                   shlex.join(["first_error", *words, path])], functions=FIRST_ERROR)
        if self._backup == "dump" or restore.n != 1:
            return pb.ScriptLines(["true"])
        lines = [f"{'combine_backups' if self._backup == 'incremental' else 'copy_backup'} {path}"]
        if self._archives:
            is_latest = self._tuning.get("timeline") == "latest" and self._tuning["restore_to"] == "name"
            lines.append(f"recover_to {os.path.basename(path)} {'latest' if is_latest else 'current'}")
        return pb.ScriptLines(lines, functions="" if self._backup == "incremental" else COPY)

    def _maintain(self, maintain: pb.Maintain) -> pb.ScriptLines:
        n = maintain.node
        if maintain.kind == "backup" and self._backup == "incremental":
            return pb.ScriptLines(['next_backup "$dir/backup-$((++backups))" || exit 125'],
                                  functions="\n\n".join([FULL, INCREMENTAL, "backups=0"]))
        lines = {"flush": [f"sql -p {self._ports[n]} -c CHECKPOINT"], "kill": [f"stop {n}"],
                 "restart": [f'(run_in "$dir/n{n}" pg_ctl -s -D data stop)', f"stop {n}"]}
        require(maintain.kind in lines, "a script can't do this")
        return pb.ScriptLines(lines[maintain.kind])
