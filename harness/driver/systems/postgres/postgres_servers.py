"""The installed programs of PostgreSQL, the settings that plans draw, and how a node is started.

A node has its files in `data` and `tablespace` below its directory. A shell script keeps its server running. Between a
stop and the next start it carries out the order that the driver has left for it, such as a rewind. Orders, archives and
base backups lie in the store, a directory beside those of the nodes, which stands for a machine that never fails.
"""
from __future__ import annotations

import glob
import os
import re
import shutil
from collections.abc import Mapping
from pathlib import Path
from typing import TypeVar

from holdfast_sdk import messages as pb
from holdfast_sdk import tools
from holdfast_sdk.settings import chosen
from holdfast_sdk.stage import STAGE

Thing = TypeVar("Thing")


def _find_programs() -> str:
    named = shutil.which("postgres", path=os.environ.get("HOLDFAST_PROGRAMS", ""))
    debian = sorted(glob.glob("/usr/lib/postgresql/*/bin/postgres"), key=lambda path: -float(path.split("/")[-3]))
    return os.path.dirname(named or next(iter(debian), None) or shutil.which("postgres") or "")


PROGRAMS = _find_programs()
VERSION = tools.version_in(tools.version_text(PROGRAMS + "/postgres")) if PROGRAMS else ""
MAJOR = tools.version_numbers(VERSION or "0")[0]


def since(major: int, *things: Thing) -> list[Thing]:
    """Returns the things if the installed version is at least `major`."""
    return list(things) if MAJOR >= major else []


def if_built_with(function: bytes, choice: str) -> list[str]:
    """Returns the choice if the server calls this function of an optional library."""
    return [choice] if PROGRAMS and function in Path(PROGRAMS, "postgres").read_bytes() else []


# Parameters of the server, which it gets as they are.
PARAMETERS = {
    "fsync": ["off", "off", "off", "on"],
    "synchronous_standby_names": ["ANY 1 (*)", ""],
    "recovery_min_apply_delay": ["200ms", "0"],
    "max_wal_size": ["64MB", "2MB"],
    "shared_buffers": ["16MB", "2MB"],
    "wal_level": ["logical", "replica"],
    "wal_compression": ["off", "pglz", *if_built_with(b"LZ4_compress", "lz4")],
    "wal_log_hints": ["on", "off"],
    "autovacuum_naptime": ["60s", "2s"],
}
# docs/databases/postgres.md explains the choices. A value that is listed twice is drawn twice as often.
TUNING = PARAMETERS | {
    "checksums": ["on", "off"],
    "locale": ["C", *if_built_with(b"ucol_open", "icu"), *since(17, "builtin")],
    "tablespace": ["no", "yes"],
    "standby_log": ["stream", "archive"],
    "isolation": ["serializable", "repeatable read"],
    "commit": ["plain", "plain", "two-phase", "two-phase"],
    "commands": ["storage", "tables", "definitions", "databases", "databases"],
    "backup": [*since(17, "incremental"), "full", "dump", "dump", "dump", "files"],
    "backup_format": ["plain", "tar", "tar-gzip", *if_built_with(b"LZ4_compress", "server-lz4"),
                      *if_built_with(b"ZSTD_compress", "server-zstd")],
    "backup_rate": ["1024M", "16M"],
    "wal_method": ["stream", "fetch", "none"],
    "incremental_on": ["newest", "previous", "full"],
    "combine": ["copy", *["stepwise", "copy-file-range", *since(18, "link")] * 3, *since(18, "link-originals")],
    "restore_to": ["name", "time", "xid", "lsn", "immediate", "end", "end", "end"],
    "timeline": ["own", "own", "latest"],
    "dump_format": ["directory", "custom", "tar", "plain", "inserts"],
    "during_dump": ["rows", "rows", "rewrites"],
}
LOCALES: dict[str, list[str]] = {"C": [], "icu": ["--locale-provider=icu", "--icu-locale=en"],
                                 "builtin": ["--locale-provider=builtin", "--builtin-locale=C.UTF-8"]}
SEGMENT_BYTES = 1 << 20
SOCKETS = "/var/run/postgresql"
SAMPLE_DATABASE = STAGE.database_or("postgres")

# Copies `data` from the folder $0, or else lets the arguments make it. Of several runs, the first rename counts.
CACHED = """if [ -e "$0" ]; then exec cp -a "$0" data; fi
"$@" && cp -a data "$0.$$" && { mv -T "$0.$$" "$0" 2>/dev/null || rm -r "$0.$$"; }"""
# The arguments are options of pg_basebackup. The manual asks for a new copy after a rewind that did not succeed.
SUPERVISOR = r"""
PATH=$PROGRAMS:$PATH
await() { until [ "$(psql -XAt -d "$1" -c 'SELECT pg_is_in_recovery()' 2>&1)" = f ]; do sleep 0.1; done; }
clone() {
  until await "$source" && rm -rf data tablespace && pg_basebackup -d "$source" -D data -c fast $NO_SYNC "$@"; do
    sleep 0.1
  done
}
# Before version 16, pg_rewind takes a promoted source to be on an old timeline until it has made a checkpoint.
rewind() {
  await "$source" && { [ "$SERVER_MAJOR" -ge 16 ] || psql -Xq -d "$source" -c CHECKPOINT; } &&
    echo "clone $source" >"$ORDER.new" && mv "$ORDER.new" "$ORDER" &&
    pg_rewind -D data --source-server="$source" --restore-target-wal $NO_SYNC
}
# Of PostgreSQL's ways to stop, the fast one is what service managers use.
[ -z "$FOR_USER" ] || trap 'kill -INT "$(head -n 1 data/postmaster.pid)"; wait; exit 0' TERM
follow() { touch data/standby.signal && { [ -n "$NO_SYNC" ] || sync data/standby.signal data; }; }
while :; do
  rm -f data/postmaster.pid $SOCKET_LOCK
  order=start source=$FIRST_NODE
  [ -e data ] || [ "$FOR_USER" = 1 ] || order=clone
  [ ! -e "$ORDER" ] || read -r order source <"$ORDER"
  case $order in
    clone) clone "$@"; follow ;;
    rewind) rewind || clone "$@"; follow ;;
    rest) touch "$ORDER.rests"; while grep -qs '^rest' "$ORDER"; do sleep 0.1; done ;;
  esac
  rm -f "$ORDER"
  postgres -D data $OPTIONS 2>&1 | tee last.log &
  wait
  [ -e "$ORDER" ] || break
done
# The last line of the log names the cause, since findings quote that line.
cause=$(grep -aE '(startup|checkpointer|postmaster) FATAL|PANIC|terminated by signal' last.log | tail -n 2)
[ -n "$cause" ] || [ -z "$FOR_USER" ] || cause=$(grep -am 1 FATAL last.log || head -n 1 last.log)
echo "the server has ended:" $cause $(sed -n 's/^# note: //p' data/postgresql.auto.conf 2>/dev/null)
exit 1
"""


def run(words: list[str], deadline: float) -> str:
    """Runs a program, one of PostgreSQL if it has one of this name. Raises Refused if the program fails."""
    return tools.run([shutil.which(words[0], path=PROGRAMS) or words[0], *words[1:]], deadline)


def make_server_directory(path: str) -> str:
    """Makes a directory that servers can write to."""
    os.makedirs(path, mode=0o700, exist_ok=True)
    if os.geteuid() == 0:
        shutil.chown(path, "postgres")
    return path


def checksum_options(checksums: str) -> list[str]:
    """Returns options of initdb."""
    return ["--data-checksums"] if checksums == "on" else since(18, "--no-data-checksums")


def configuration(settings: Mapping[str, object]) -> str:
    return "".join("{} = '{}'\n".format(name, str(value).replace("'", "''")) for name, value in settings.items())


class Servers:
    """The places and settings of all nodes."""

    def __init__(self, call: pb.Node, archive: str) -> None:
        self.places = {place.n: place for place in call.cluster}
        self.tuning = chosen(TUNING, call.tuning)
        if self.tuning["commands"] == "databases":
            self.tuning["tablespace"] = "yes"
        self.user_backup = call.user_backup
        self._is_test_restore = call.restored and not (call.user_backup and call.user_backup.goes_on)
        self.covers = call.user_backup.covers if call.user_backup else "covers_missing"
        self.store = os.path.dirname(self.places[1].dir) + "/postgres-store"
        self.archive = f"{self.store}/{archive}"
        self.rows = self.store + "/rows"
        self._cache = make_server_directory(call.cache + "/postgres") if call.cache else ""

    def url(self, n: int = 0, database: str = "postgres") -> str:
        """Returns the address of node `n`, or for 0 that of whichever node accepts writes."""
        places = [self.places[n]] if n else list(self.places.values())
        database = re.sub(r"([ '\\])", r"\\\1", database)
        return (f"host={','.join(place.host for place in places)} user=postgres dbname={database} "
                f"port={','.join(str(place.ports['sql']) for place in places)} sslmode=disable gssencmode=disable "
                "keepalives_idle=1 keepalives_interval=1 keepalives_count=120"
                + ("" if n else " connect_timeout=2 target_session_attrs=read-write"))

    def order_file(self, n: int) -> str:
        return f"{self.store}/order-{n}"

    def tablespace_options(self, directory: str) -> list[str]:
        """Returns the options with which pg_basebackup puts the tablespace of any node below `directory`."""
        return [f"-T{place.dir}/tablespace={directory}/tablespace" for place in self.places.values()]

    def node_command(self, n: int) -> pb.NodeCommand:
        return pb.NodeCommand(
            user="postgres",
            prepare=[pb.Command(words) for words in self._first_commands()] if n == 1 else [],
            command=pb.Command(["sh", "supervisor.sh", *self.tablespace_options(self.places[n].dir)]),
            env={"PROGRAMS": PROGRAMS, "ORDER": self.order_file(n), "FIRST_NODE": self.url(1), "LC_ALL": "C",
                 "SERVER_MAJOR": str(MAJOR), "NO_SYNC": "--no-sync" if self.tuning["fsync"] == "off" else "",
                 "SOCKET_LOCK": f"{SOCKETS}/.s.PGSQL.{self.places[n].ports['sql']}.lock" if self._has_socket(n) else "",
                 "FOR_USER": str(n) if self.user_backup else "",
                 "OPTIONS": " ".join("-c " + setting for setting in self._forced_settings())},
            client_env=self._client_env(n),
            files={"supervisor.sh": SUPERVISOR, "settings.conf": configuration(self._settings(n)),
                   "hba.conf": "".join(f"host {name} all all trust\nlocal {name} all trust\n"
                                       for name in ("all", "replication"))},
            ready=pb.NodeCommand.Ready(kind="log", text="database system is ready to accept"))

    def _forced_settings(self) -> list[str]:
        """Returns the settings that a user's commands can't change."""
        # The log tells when the server is ready, and why it has ended.
        settings = ["logging_collector=off", "log_destination=stderr", "log_min_messages=warning", "lc_messages=C"]
        # A restored server that wrote to the user's archive would change what later restores find there.
        if self._is_test_restore and self.covers != "covers_missing":
            settings.append("archive_mode=off")
        return settings if self.user_backup else []

    def _has_socket(self, n: int) -> bool:
        return n == 1 and self.user_backup is not None and self.user_backup.sandboxed

    def _client_env(self, n: int) -> dict[str, str]:
        place = self.places[n]
        removed = ("PGHOSTADDR", "PGSERVICE", "PGCLUSTER", "PGDATABASE", "PGSSLMODE", "PGREQUIRESSL", "PGOPTIONS")
        return {**dict.fromkeys(removed, ""), "PGHOST": SOCKETS if self._has_socket(n) else place.host,
                "PGPORT": str(place.ports["sql"]), "PGDATA": f"/var/lib/postgresql/{MAJOR}/main" if STAGE else place.dir + "/data",
                "PGUSER": "postgres"}

    def _settings_for_user(self, n: int) -> dict[str, object]:
        settings: dict[str, object] = {}
        if self.user_backup and self.user_backup.sandboxed:
            settings["listen_addresses"] = ",".join({self.places[n].host, "127.0.0.1", "::1"})
        if self._has_socket(n):
            settings["unix_socket_directories"] = make_server_directory(SOCKETS)
            os.chmod(SOCKETS, 0o755)
        if self.user_backup and len(self.places) == 1:
            # The driver's archive would help a restore. A user's commands can set up their own with ALTER SYSTEM.
            settings |= {"archive_mode": "on", "archive_command": "true", "restore_command": "false"}
        return settings

    def _first_commands(self) -> list[list[str]]:
        initdb = [PROGRAMS + "/initdb", "-D", "data", "-U", "postgres", "-A", "trust", "-E", "UTF8", "--no-locale",
                  "--no-sync", f"--wal-segsize={SEGMENT_BYTES >> 20}", *checksum_options(self.tuning["checksums"]),
                  *LOCALES[self.tuning["locale"]]]
        if self._cache:
            initdb[:0] = ["sh", "-c", CACHED, f"{self._cache}/{self.tuning['checksums']}-{self.tuning['locale']}"]
        commands = [initdb, ["sh", "-c", "echo \"include_if_exists '../settings.conf'\" >data/postgresql.conf"]]
        if STAGE:  # The script sees `cluster` as /var/lib/postgresql/N.
            commands.append(["sh", "-c", "mkdir cluster && mv data cluster/main && ln -s cluster/main data"])
        if self.tuning["tablespace"] == "yes":
            # It is made before there are standbys, which would otherwise use the same directory.
            commands.append(["sh", "-c", "mkdir tablespace && echo \"CREATE TABLESPACE other LOCATION '$1/tablespace'\""
                             ' | "$0" --single -D data -c synchronous_commit=local postgres',
                             PROGRAMS + "/postgres", self.places[1].dir])
        return commands

    def _settings(self, n: int) -> dict[str, object]:
        place, archive = self.places[n], self.archive
        settings: dict[str, object] = {
            "listen_addresses": place.host, "port": place.ports["sql"], "unix_socket_directories": "",
            "hba_file": place.dir + "/hba.conf", "cluster_name": f"node{n}", "restart_after_crash": "off",
            "log_line_prefix": "%m %b ", "log_min_error_statement": "panic", "jit": "off", "min_wal_size": "2MB",
            "max_prepared_transactions": 40, "max_wal_senders": 20, "max_parallel_workers_per_gather": 0,
            "logical_decoding_work_mem": "64kB", "dynamic_shared_memory_type": "mmap", "checkpoint_warning": 0,
            "primary_conninfo": self.url(), "wal_retrieve_retry_interval": "200ms",
            # Standbys archive too, so that a promotion leaves no gap.
            "archive_mode": "always",
            "archive_command": f"a={archive}; test -e $a/%f || {{ cp %p $a/.{n} && mv $a/.{n} $a/%f; }}",
            "restore_command": f"test -e {archive}/%f && cp {archive}/%f %p",
        }
        if self.tuning["standby_log"] == "stream":
            # Standbys still need the history files, or a promotion would use the number of a timeline again.
            only_history = "case %f in *.history) ;; *) test ! -e standby.signal ;; esac"
            settings |= {"wal_keep_size": "1GB", "restore_command": f"{only_history} && {settings['restore_command']}"}
        if self.tuning["backup"] == "incremental":
            settings["summarize_wal"] = "on"
        settings |= {flag: value for flag, value in self.tuning.items() if flag in PARAMETERS or flag not in TUNING}
        if len(self.places) == 1:
            del settings["synchronous_standby_names"]
        return settings | self._settings_for_user(n)
