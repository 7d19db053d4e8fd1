"""Right and wrong pairs of commands for `holdfast run --save=... --restore=...`.

Each wrong pair was written for this project after the public report that it names, and is adapted to the servers of
Holdfast. The right pairs are meant to stay right when a program is killed, a connection breaks or the disk is full.
The labels, right and wrong, are model-labelled.
"""

from typing import NamedTuple

from verdicts import BACKUP, Finding, plan


class Case(NamedTuple):
    """A backup command and its restore command, each as the text for `bash -c`."""

    name: str
    system: str  # One of postgres, mongodb, valkey, redis and etcd.
    save: str
    restore: str
    covers: str = "database"
    mistake: str = ""  # It is empty for a right pair.
    source: str = ""  # The URL of the public report.
    finding: Finding | None = None  # Every wrong pair has one.
    # No plan can say when a command reads which file. If that decides a race, the written plan runs this instead of `save`.
    # It reads the files in an unlucky order, and waits in between until they have changed.
    forced_save: str = ""
    forced_environment: tuple[str, ...] = ()  # The servers of the written plan get these variables.


def sh(*lines: str, options: str = "-euo pipefail") -> str:
    """Joins lines to a script that begins by setting the options of the shell."""
    return "\n".join((f"set {options}", *lines))


def after_changes(file: str, times: int = 2, meanwhile: str = "sleep 0.02") -> str:
    """Waits until the file has changed so many times. The second change has begun after the wait did."""
    return f"""for _ in {{1..{times}}}; do
  old=$(cksum <{file})
  while [ "$(cksum <{file})" = "$old" ]; do {meanwhile}; done
done"""


def copy_while_files_vanish(arguments: str) -> str:
    """Runs cp, and does not fail for a file that the server has removed or replaced meanwhile."""
    return f"""errors=$(LC_ALL=C cp {arguments} 2>&1) ||
  [ -z "$(grep -Ev 'No such file|replaced while' <<<"$errors" || true)" -a -n "$errors" ]"""


def copy_again(*files: str) -> str:
    """Makes these files of the data directory the last ones to be copied."""
    return f'(cd "$HOLDFAST_DIR/data" && cp -a --parents {" ".join(files)} "$HOLDFAST_BACKUP/data")'


# A copy of files that change can end in any of these.
TORN = ("restore.command-fails", "restore.database-does-not-start", "restore.unreadable", "restore.mixed-moments",
        "restore.too-old", "restore.object-missing", "restore.object-extra", "restore.object-differs", "restore.position-behind",
        "restore.rows-missing", "restore.rows-extra", "restore.rows-differ", "backup.hides-failure", "restore.hides-failure")

GITHUB = "https://github.com/"
STOP = '"$HOLDFAST_STOP"'
START = '"$HOLDFAST_START"'
CLEAR = STOP + '\nrm -rf "$HOLDFAST_DIR/data"'
COPY_OUT = 'cp -a "$HOLDFAST_DIR/data" "$HOLDFAST_BACKUP"'
LIVE_COPY_OUT = copy_while_files_vanish('-a "$HOLDFAST_DIR/data" "$HOLDFAST_BACKUP"')
COPY_BACK = CLEAR + '\ncp -a "$HOLDFAST_BACKUP/data" "$HOLDFAST_DIR"'

PG_PATH = "PATH=$PATH:$(ls -dv /usr/lib/postgresql/*/bin | tail -n 1)"
PSQL = "psql -Xq -o /dev/null -v ON_ERROR_STOP=1"
TO_GZIP = ' | gzip >"$HOLDFAST_BACKUP/dump.gz"'
PG_LOAD = f'gunzip <"$HOLDFAST_BACKUP/dump.gz" | {PSQL} postgres'
PG_BASE = 'pg_basebackup --checkpoint=fast --wal-method=stream -D "$HOLDFAST_BACKUP/data"'
PG_CHECKPOINTS = after_changes('"$PGDATA/global/pg_control"')
# This does what pg_basebackup does, but reads one table later than the others, which a lock keeps at one moment.
PG_SLOW_BASE = f"""coproc psql -XAtq -v ON_ERROR_STOP=1 postgres
sql() {{ echo "$1;" >&"${{COPROC[1]}}" && read -r answer <&"${{COPROC[0]}}"; }}
sql "SELECT pg_create_physical_replication_slot('base', immediately_reserve => true, temporary => true)"
sql "SELECT pg_backup_start('base', fast => true)"
sql "BEGIN; LOCK sample_customers IN EXCLUSIVE MODE; CHECKPOINT; SELECT max(balance) FROM sample_customers"
before=$answer
{LIVE_COPY_OUT}
sql "COMMIT; SELECT 1"
while sql "SELECT max(balance) FROM sample_customers"; [ "$answer" = "$before" ]; do :; done
sql "CHECKPOINT; SELECT pg_relation_filepath('sample_customers')"
{copy_again('"$answer"', "pg_xact", "global/pg_control")}
sql "SELECT translate(encode(labelfile::bytea, 'base64'), E'\\n', '') FROM pg_backup_stop(wait_for_archive => false)"
base64 -d <<<"$answer" >"$HOLDFAST_BACKUP/data/backup_label"
{copy_while_files_vanish('-a "$PGDATA/pg_wal" "$HOLDFAST_BACKUP/data"')}
rm -r "$HOLDFAST_BACKUP"/data/{{postmaster.pid,pg_replslot/*}}"""
PG_GLOBALS = 'pg_dumpall --globals-only -f "$HOLDFAST_BACKUP/globals.sql"'
PG_EACH = """names=$(psql -XAt -c 'SELECT datname FROM pg_database WHERE NOT datistemplate' postgres)
while read -r db; do pg_dump -Fc -f "$HOLDFAST_BACKUP/$db.dump" {database}; done <<<"$names"
"""
PG_LOAD_EACH = f"""grep -vx 'CREATE ROLE postgres;' "$HOLDFAST_BACKUP/globals.sql" | {PSQL} template1
for file in "$HOLDFAST_BACKUP"/*.dump; do
  db=$(basename "$file" .dump)
  dropdb --maintenance-db=template1 --if-exists --force "$db"
  {{load}}
done"""
PG_RECREATE = PG_LOAD_EACH.format(load='pg_restore --clean --if-exists --create -e -d template1 "$file"')

MONGO = '--host="$HOLDFAST_HOST:$HOLDFAST_PORT"'
MONGO_DUMP = f"mongodump {MONGO} --oplog --archive{TO_GZIP}"
MONGO_RESTORE = f"mongorestore {MONGO} --drop --stopOnError --bypassDocumentValidation"
MONGO_LOAD = f'gunzip <"$HOLDFAST_BACKUP/dump.gz" | {MONGO_RESTORE} --archive'
MONGO_PLAIN_DUMP = f'mongodump {MONGO} --db=holdfast --out="$HOLDFAST_BACKUP/dump"'
MONGO_LINKS = 'links=$(mktemp -d -p "$HOLDFAST_DIR")\n' + """trap 'rm -rf "$links"' EXIT"""
MONGO_COPY_LINKS = 'cp -a "$links/data" "$HOLDFAST_BACKUP"'
MONGO_NAMES = """names=$(python3 -c 'import sys, pymongo
db = pymongo.MongoClient(sys.argv[1], directConnection=True).holdfast
print(*db.list_collection_names(filter={"type": "collection", "name": {"$regex": "^(?!system[.])"}}), sep="\\n")
' "$HOLDFAST_HOST:$HOLDFAST_PORT")"""

REDIS = 'redis-cli -e -h "$HOLDFAST_HOST" -p "$HOLDFAST_PORT"'
RDB_FETCH = f'{REDIS} --rdb "$HOLDFAST_BACKUP/dump.rdb"'
RDB_COPY = 'cp "$HOLDFAST_DIR/dump.rdb" "$HOLDFAST_BACKUP"'
RDB_CHECK = 'redis-check-rdb "$HOLDFAST_BACKUP/dump.rdb" >/dev/null'
# redis-cli exits with 0 if it can't cut the end marker off, which redis-check-rdb does not notice.
RDB_ENDS = """[ "$(tail -c 9 "$HOLDFAST_BACKUP/dump.rdb" | od -An -N1 -tu1)" -eq 255 ]"""
AOF_CLEAR = STOP + '\ncd "$HOLDFAST_DIR"\nrm -rf appendonlydir dump.rdb'
RDB_AS_AOF = AOF_CLEAR + """
mkdir appendonlydir
cp "$HOLDFAST_BACKUP/dump.rdb" appendonlydir/appendonly.aof.1.base.rdb
echo 'file appendonly.aof.1.base.rdb seq 1 type b' >appendonlydir/appendonly.aof.manifest"""
# The run ID shows that the server that reports the end of the save is the one that began it.
BGSAVE_AND_WAIT = f"""run=$({REDIS} INFO server | grep '^run_id:')
until [[ $({REDIS} BGSAVE) = 'Background saving started' ]]; do
  ((SECONDS < 20)); sleep 0.2
done
while info=$({REDIS} INFO); [[ $info != *rdb_bgsave_in_progress:0* ]]; do
  ((SECONDS < 40)); sleep 0.1
done
[[ $info = *"$run"* && $info = *rdb_last_bgsave_status:ok* ]] || exit 1"""
# The server replaces this file by a temporary one beside it. A pattern would match that too, and cp refuses a file that is replaced.
MANIFEST = "appendonlydir/appendonly.aof.manifest"
REWRITE_AOF = f"""until {REDIS} BGREWRITEAOF; do sleep 0.02; done
while cmp -s <(grep 'type b' "$HOLDFAST_DIR/{MANIFEST}") <(grep 'type b' "$HOLDFAST_BACKUP/{MANIFEST}"); do
  sleep 0.02
done"""
KEYS_AS_COMMANDS = r"""lua='local out = {}
for _, key in ipairs(redis.call("KEYS", "*")) do
  out[#out + 1] = "*5\r\n"
  for _, word in ipairs({"RESTORE", key, "0", redis.call("DUMP", key), "REPLACE"}) do
    out[#out + 1] = "$" .. #word .. "\r\n" .. word .. "\r\n"
  end
end
return table.concat(out)'"""

ETCDCTL = 'etcdctl --endpoints="$HOLDFAST_HOST:$HOLDFAST_PORT"'
ETCD_SAVE = f'{ETCDCTL} snapshot save "$HOLDFAST_BACKUP/db"'
ETCD_PEER = "peer=http://$HOLDFAST_HOST:$HOLDFAST_PORT_PEER"
ETCD_MEMBER = '--name=n1 --initial-cluster="n1=$peer" --initial-advertise-peer-urls="$peer"'
ETCD_RESTORE = f'{ETCD_PEER}\netcdctl snapshot restore "$HOLDFAST_BACKUP/db" {ETCD_MEMBER}'
ETCD_DATA = ' --data-dir="$HOLDFAST_DIR/data"'
ETCD_PUT_EACH = """python3 -c 'import http.client, json, sys
server = http.client.HTTPConnection(sys.argv[1])
for pair in json.load(sys.stdin)["kvs"]:
    server.request("POST", "/v3/kv/put", json.dumps({"key": pair["key"], "value": pair.get("value", "")}))
    reply = server.getresponse()
    text = reply.read()
    assert reply.status == 200, text
' "$HOLDFAST_HOST:$HOLDFAST_PORT" <"$HOLDFAST_BACKUP/keys.json"
"""

RIGHT: list[Case] = [
    Case("postgres-plain-dump", "postgres", sh("pg_dump postgres" + TO_GZIP), sh(PG_LOAD)),
    Case("postgres-directory-dump", "postgres",
         sh('pg_dump -Fd --jobs=2 -f "$HOLDFAST_BACKUP/dump" postgres',
            'pg_restore -f /dev/null "$HOLDFAST_BACKUP/dump"'),
         sh('pg_restore --jobs=2 --exit-on-error -d postgres "$HOLDFAST_BACKUP/dump"')),
    Case("postgres-base-backup", "postgres",
         sh(PG_PATH, PG_BASE, 'pg_verifybackup --quiet "$HOLDFAST_BACKUP/data"'), sh(COPY_BACK)),
    Case("postgres-stopped-copy", "postgres",
         sh(STOP, 'tar -C "$HOLDFAST_DIR" -cf "$HOLDFAST_BACKUP/files.tar" data fast-disk', START),
         sh(CLEAR, 'tar -C "$HOLDFAST_DIR" -xpf "$HOLDFAST_BACKUP/files.tar"'), covers="server"),
    Case("postgres-nightly-script", "postgres",
         sh("mkdir -p /var/backups/postgresql", "cd /var/backups/postgresql",
            "file=postgres-$(date -u +%Y%m%dT%H%M%S.%N).sql.gz",
            """trap 'rm -f "$file.part"' EXIT""",
            'sudo -u postgres pg_dump -h localhost -p 5432 postgres | gzip >"$file.part"',
            'gzip -t <"$file.part"', 'sync "$file.part"', 'mv "$file.part" "$file"', "sync .",
            "find . -name 'postgres-*.sql.gz' -mtime +14 -delete"),
         sh("cd /var/backups/postgresql", "files=(postgres-*.sql.gz)",
            'gunzip <"${files[-1]}" | ' + f"sudo -u postgres {PSQL} -h localhost -p 5432 postgres")),
    Case("mongodb-dump-with-oplog", "mongodb", sh(MONGO_DUMP), sh(MONGO_LOAD + " --oplogReplay")),
    Case("mongodb-stopped-copy", "mongodb", sh(STOP, COPY_OUT, START), sh(COPY_BACK)),
    Case("redis-fetched-rdb", "redis", sh(RDB_FETCH, RDB_CHECK, RDB_ENDS), sh(RDB_AS_AOF)),
    Case("redis-bgsave", "redis", sh(BGSAVE_AND_WAIT, RDB_COPY, RDB_CHECK), sh(RDB_AS_AOF)),
    Case("etcd-snapshot", "etcd", sh(ETCD_SAVE), sh(CLEAR, ETCD_RESTORE + ETCD_DATA)),
]

WRONG: list[Case] = [
    # Here sed does to the dump what the terminal of `docker exec -t` or `ssh -t` does. The header is spared: it has the time,
    # so a line feed would be in it now and then, and pg_restore would fail in other ways.
    Case("postgres-dump-through-terminal", "postgres",
         sh(r'''pg_dump -Fc postgres | { dd bs=1 count=51 status=none; LC_ALL=C sed 's/$/\r/'; } >"$HOLDFAST_BACKUP/dump"'''),
         sh('pg_restore --exit-on-error -d postgres "$HOLDFAST_BACKUP/dump"'),
         mistake="A binary dump passes through a terminal, which puts a carriage return before every line feed.",
         source=GITHUB + "dokku/dokku-postgres/issues/36",
         finding=Finding("restore.command-fails", "restore command fails.*pg_restore")),
    Case("postgres-only-public-schema", "postgres",
         sh("pg_dump -Fc postgres" + TO_GZIP),
         sh('gunzip <"$HOLDFAST_BACKUP/dump.gz" | pg_restore --schema=public -d postgres'),
         mistake="The restore takes only the schema public from a complete dump.",
         source=GITHUB + "flynn/flynn/issues/4357",
         finding=Finding("restore.object-missing", "the table .Back Office.* is missing")),
    Case("postgres-no-large-objects", "postgres",
         sh("pg_dump --no-blobs postgres" + TO_GZIP), sh(PG_LOAD),
         mistake="The dump has the tables, but not the large objects to which their rows refer.",
         source=GITHUB + "dbeaver/dbeaver/issues/8931",
         finding=Finding("restore.object-missing", "large object 70001 is missing")),
    Case("postgres-dump-through-uniq", "postgres",
         sh("pg_dump postgres | uniq" + TO_GZIP), sh(PG_LOAD),
         mistake="The dump is tidied with uniq, which also removes repeated rows and repeated lines of functions.",
         source=GITHUB + "supabase/cli/issues/2632",
         finding=Finding("restore.rows-missing", "public.padding")),
    Case("postgres-appended-sql-hides-failure", "postgres",
         sh("{ pg_dump postgres; echo 'ANALYZE;'; }" + TO_GZIP, options="-uo pipefail"), sh(PG_LOAD),
         mistake="A command that appends SQL to the dump hides the exit status of pg_dump, in spite of pipefail.",
         source=GITHUB + "trade-tariff/trade-tariff-backend/pull/3591",
         finding=Finding("backup.hides-failure", "exits with 0 although", plan(BACKUP, f"{BACKUP} fault: KILL at_permille: 500"))),
    Case("postgres-same-database-each-time", "postgres",
         sh(PG_GLOBALS, PG_EACH.format(database="$DB"), options="-eo pipefail"), sh(PG_RECREATE), covers="server",
         mistake="A misspelt variable is empty, so the file of every database holds the default database.",
         source=GITHUB + "k0lter/autopostgresqlbackup/issues/13",
         finding=Finding("restore.object-missing", "the database .Old Shop. is missing")),
    Case("postgres-no-database-settings", "postgres",
         sh(PG_GLOBALS, PG_EACH.format(database='"$db"')),
         sh(PG_LOAD_EACH.format(load='createdb --maintenance-db=template1 "$db"; pg_restore -e -d "$db" "$file"')),
         covers="server",
         mistake="The databases are made by createdb instead of pg_restore --create, so their settings are lost.",
         source=GITHUB + "dimitri/pgcopydb/pull/491",
         finding=Finding("restore.object-differs", "the owner of the database")),
    Case("postgres-no-passwords", "postgres",
         sh(PG_GLOBALS + " --no-role-passwords", PG_EACH.format(database='"$db"')), sh(PG_RECREATE), covers="server",
         mistake="The roles are saved without their passwords, and nothing sets them after the restore.",
         source=GITHUB + "timescale/docs/pull/2970",
         finding=Finding("restore.object-missing", "the password of the role")),
    Case("postgres-live-copy", "postgres", sh(COPY_OUT), sh(COPY_BACK, 'rm -f "$HOLDFAST_DIR/data/postmaster.pid"'),
         mistake="The files of a running server are copied one by one, so they are of different moments.",
         source=GITHUB + "PostgresApp/PostgresApp/issues/413",
         finding=Finding("restore.database-does-not-start", "checkpoint", searched=TORN),
         forced_save=sh(LIVE_COPY_OUT, PG_CHECKPOINTS, copy_again("global/pg_control"))),
    Case("postgres-base-backup-without-wal", "postgres",
         sh("work=$(mktemp -d)", """trap 'rm -rf "$work"' EXIT""", 'pg_basebackup --checkpoint=fast -Ft -D "$work"',
            'cp "$work/base.tar" "$HOLDFAST_BACKUP"'),
         sh(CLEAR, 'mkdir -m 700 "$HOLDFAST_DIR/data"', 'tar -C "$HOLDFAST_DIR/data" -xf "$HOLDFAST_BACKUP/base.tar"'),
         mistake="Only the base backup is kept, without the WAL that makes it consistent.",
         source=GITHUB + "EnterpriseDB/barman/issues/1099",
         finding=Finding("restore.database-does-not-start", "does not start.*checkpoint")),
    Case("postgres-reset-wal", "postgres", sh(PG_BASE),
         sh(PG_PATH, COPY_BACK, 'cd "$HOLDFAST_DIR/data"', "rm backup_label", "chown -R postgres .",
            'sudo -u postgres "$(command -v pg_resetwal)" --force .'),
         mistake="The restore removes backup_label and resets the WAL, so the server starts without its recovery.",
         source=GITHUB + "pgbackrest/pgbackrest/issues/778",
         finding=Finding("restore.mixed-moments", "older than the table public.sample_customers", searched=TORN),
         forced_save=sh(PG_SLOW_BASE)),
    Case("postgres-no-tablespace", "postgres", sh(STOP, COPY_OUT, START), sh(COPY_BACK), covers="server",
         mistake="The copy of the data directory has the link to a tablespace, but not the files behind it.",
         source=GITHUB + "wal-g/wal-g/issues/31",
         finding=Finding("restore.unreadable", "can't be read.*pg_tblspc")),

    Case("mongodb-no-oplog", "mongodb", sh(MONGO_PLAIN_DUMP), sh(f'{MONGO_RESTORE} --dir="$HOLDFAST_BACKUP/dump"'),
         mistake="Without --oplog, mongodump saves each collection at another moment.",
         source=GITHUB + "FootprintAI/Containarium/issues/1161",
         finding=Finding("restore.mixed-moments", "not of one moment", searched=("restore.rows-missing", "restore.rows-differ")),
         forced_save=sh(MONGO_PLAIN_DUMP, after_changes('"$HOLDFAST_BACKUP/dump/holdfast/sample_orders.bson"',
                                                        meanwhile=MONGO_PLAIN_DUMP + " --collection=sample_orders"))),
    Case("mongodb-restore-without-gzip", "mongodb",
         sh(f'mongodump {MONGO} --oplog --gzip --out="$HOLDFAST_BACKUP/dump"'),
         sh(f'{MONGO_RESTORE} --oplogReplay --dir="$HOLDFAST_BACKUP/dump"'),
         mistake="The dump is compressed, and mongorestore without --gzip skips the files of all collections.",
         source=GITHUB + "Percona-Lab/mongodb_consistent_backup/issues/217",
         finding=Finding("restore.command-fails", "restore command fails")),
    Case("mongodb-no-indexes", "mongodb", sh(MONGO_DUMP), sh(MONGO_LOAD + " --oplogReplay --noIndexRestore"),
         mistake="The restore avoids errors with --noIndexRestore, and nothing builds the indexes afterwards.",
         source=GITHUB + "RocketChat/Rocket.Chat/issues/8935",
         finding=Finding("restore.object-missing", "the index .* is missing")),
    Case("mongodb-export-as-json", "mongodb",
         sh(MONGO_NAMES, "while read -r name; do",
            f'  mongoexport {MONGO} -d holdfast -c "$name" -o "$HOLDFAST_BACKUP/$name.json"', 'done <<<"$names"'),
         sh('for file in "$HOLDFAST_BACKUP"/*.json; do',
            f'  mongoimport {MONGO} -d holdfast -c "$(basename "$file" .json)" --drop --file="$file"', "done"),
         mistake="An export as JSON serves as the backup, which changes the types of numbers and has no indexes.",
         source=GITHUB + "mongodb/mongo-tools/issues/53",
         # A transaction commits before each connection, so the first thing that is wrong is the moment of each export.
         finding=Finding("restore.mixed-moments", "not of one moment")),
    Case("mongodb-hard-links", "mongodb",
         sh(MONGO_LINKS, 'cp -al "$HOLDFAST_DIR/data" "$links"', MONGO_COPY_LINKS), sh(COPY_BACK),
         mistake="Hard links are taken for a snapshot, but the server goes on writing to the files during the copy.",
         source=GITHUB + "bitnami/charts/issues/5227",
         finding=Finding("restore.database-does-not-start", "does not start", searched=TORN),
         forced_save=sh(MONGO_LINKS, copy_while_files_vanish('-al "$HOLDFAST_DIR/data" "$links"'),
                        after_changes('"$HOLDFAST_DIR/data/WiredTiger.turtle"', times=6), MONGO_COPY_LINKS)),

    Case("redis-rdb-ignored", "redis",
         sh(RDB_FETCH, RDB_CHECK), sh(AOF_CLEAR, 'cp "$HOLDFAST_BACKUP/dump.rdb" .'),
         mistake="The restore puts dump.rdb in place, which a server with appendonly does not read.",
         source=GITHUB + "redis/redis/pull/1566",
         finding=Finding("restore.object-missing", "the string .* is missing")),
    Case("redis-bgsave-without-waiting", "redis", sh(f"{REDIS} BGSAVE", RDB_COPY), sh(RDB_AS_AOF),
         mistake="The script does not wait for the end of BGSAVE, so it can copy the dump of an earlier time.",
         source=GITHUB + "redis/redis/issues/9179",
         finding=Finding("restore.too-old", "the earlier backup 1", plan(BACKUP, BACKUP), searched=("backup.hides-failure",)),
         # The first backup is complete. In later ones the server takes ten minutes for each key.
         forced_save=sh(f'if [ ! -e "$HOLDFAST_DIR/dump.rdb" ]; then {REDIS} SAVE; else',
                        f"  {REDIS} CONFIG SET rdb-key-save-delay 600000000; {REDIS} BGSAVE", "fi", RDB_COPY)),
    Case("redis-no-times-to-live", "redis",
         sh(KEYS_AS_COMMANDS, f'{REDIS} --raw EVAL "$lua" 0{TO_GZIP}'),
         sh(f'gunzip <"$HOLDFAST_BACKUP/dump.gz" | {REDIS} --pipe'),
         mistake="The keys are saved without their times to live, so the restored ones never expire.",
         source=GITHUB + "ioBroker/ioBroker.js-controller/issues/1796",
         finding=Finding("restore.object-missing", "the time to live .* is missing")),
    # No plan rewrites the AOF of the sample database, so the command asks for that before it copies the manifest.
    Case("redis-live-copy-of-aof", "redis",
         sh('cp -a "$HOLDFAST_DIR/appendonlydir" "$HOLDFAST_BACKUP"', REWRITE_AOF,
            f'cat "$HOLDFAST_DIR/{MANIFEST}" >"$HOLDFAST_BACKUP/{MANIFEST}"'),
         sh(AOF_CLEAR, 'cp -a "$HOLDFAST_BACKUP/appendonlydir" .'),
         mistake="The AOF is copied while a rewrite may run, so the manifest can name files that the backup lacks.",
         source=GITHUB + "redis/redis/issues/10063",
         finding=Finding("restore.database-does-not-start", "appendonly.aof")),
    Case("redis-restore-by-download", "redis", sh(RDB_FETCH, RDB_CHECK),
         sh('cp "$HOLDFAST_BACKUP/dump.rdb" "$HOLDFAST_DIR"', f'{REDIS} --rdb "$HOLDFAST_DIR/dump.rdb"'),
         mistake="The restore takes --rdb for an upload, but it overwrites the file with a dump of the empty server.",
         source=GITHUB + "planetlabs/stratus/issues/19",
         finding=Finding("restore.object-missing", "the string .* is missing")),

    Case("etcd-default-data-dir", "etcd", sh(ETCD_SAVE), sh(STOP, 'cd "$HOLDFAST_DIR"', "rm -rf n1.etcd", ETCD_RESTORE),
         mistake="Without --data-dir, the snapshot is restored into a folder that the server does not use.",
         source=GITHUB + "apecloud/kubeblocks-addons/issues/1669",
         finding=Finding("restore.object-missing", "the key .* is missing")),
    Case("etcd-live-copy-of-db", "etcd",
         sh('cp "$HOLDFAST_DIR/data/member/snap/db" "$HOLDFAST_BACKUP"'),
         sh(CLEAR, ETCD_RESTORE + ETCD_DATA + " --skip-hash-check"),
         mistake="The file db of a running server is copied, so it can be torn or lack writes that are in the WAL.",
         source=GITHUB + "etcd-io/etcd/issues/13109",
         # The server keeps its writes out of the file for an hour instead of a tenth of a second.
         finding=Finding("restore.object-missing", "the key .* is missing", searched=TORN),
         forced_environment=("ETCD_BACKEND_BATCH_INTERVAL=1h",)),
    Case("etcd-backup-of-version-2", "etcd",
         sh(f'ETCDCTL_API=2 etcdctl backup{ETCD_DATA} --backup-dir="$HOLDFAST_BACKUP/data"'),
         sh(COPY_BACK, ETCD_PEER, "client=http://$HOLDFAST_HOST:$HOLDFAST_PORT",
            f'etcd --force-new-cluster{ETCD_DATA} {ETCD_MEMBER} --listen-peer-urls="$peer" \\',
            '  --listen-client-urls="$client" --advertise-client-urls="$client" &',
            'until etcdctl --endpoints="$client" endpoint health; do kill -0 $!; done', "kill $!", "wait $! || true"),
         mistake="The backup command of version 2 of the API leaves out all keys of version 3.",
         source=GITHUB + "etcd-io/etcd/issues/7615",
         finding=Finding("restore.object-missing", "the key .* is missing")),
    Case("etcd-export-as-json", "etcd",
         sh(f'{ETCDCTL} get "" --prefix -w json | cat >"$HOLDFAST_BACKUP/keys.json"'), sh(ETCD_PUT_EACH),
         mistake="Keys and values are exported as JSON and put back, so keys that had a lease never expire.",
         source=GITHUB + "etcd-io/etcd/issues/11680",
         finding=Finding("restore.object-missing", "the lease .* is missing")),
]
