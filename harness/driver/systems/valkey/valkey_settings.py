"""Which version is installed, which settings plans may draw for it, and how a server is started with them.

Every combination of settings has a documented way to make a write survive a loss of power; `durability` names it.
"""
from __future__ import annotations

import os
import re
import shutil
from hashlib import sha256

from holdfast_sdk import messages as pb
from holdfast_sdk.settings import chosen
from holdfast_sdk.stage import STAGE
from holdfast_sdk.tools import version_numbers, version_text

USER = PASSWORD = "holdfast"
DATABASES = 128
USUAL_SOCKET = "/run/redis/redis-server.sock"

# What a service manager and an operator do: a server that was told to shut down is started again, and the damaged end
# of an append-only file is repaired as the manual says. Any other end is passed on, with its reason as the last line.
SERVICE = r"""
name=$1 config=$2 output=$3
trap 'kill "$server"; wait "$server"; exit' TERM
trap '' XFSZ
while true; do
  exec 3> >(tee "$output")
  copier=$!
  "$name-server" "$config" >&3 2>&3 3>&- &
  server=$!
  exec 3>&-
  wait "$server" && continue
  status=$?
  wait "$copier"
  [ -z "$NO_REPAIR" ] || break
  last=$(awk '/ type i/ { file = $2 } END { print file }' appendonlydir/appendonly.aof.manifest)
  damage='Bad file format|Unexpected end of file'
  # A lost sector reads as zeros. If it begins near the name of a command, the server calls that command unknown.
  # Redis puts the quoted name before the words below, and Valkey 9.1 puts "Error" there.
  LC_ALL=C grep -qaP '\x00{512}|\x00$' "appendonlydir/$last" && damage+="|'|Error"
  grep -qE "($damage) reading the append only file \S*$last" "$output" || break
  echo y | "$name-check-aof" --fix "appendonlydir/$last" | grep 'Successfully truncated' || break
done
{ grep -m1 -E '==> |Guru Meditation|crashed by signal' "$output" || tail -n1 "$output"; } | cut -d' ' -f7-
exit "$status"
"""

# Flags that are settings of the server. A value that is listed twice is drawn more often.
SERVER_TUNING = {
    "aof-use-rdb-preamble": ["yes", "no"],
    "aof-load-truncated": [*["yes"] * 4, "no"],
    "aof-timestamp-enabled": ["no", "yes"],
    "auto-aof-rewrite-min-size": [*["64mb"] * 3, "200kb"],  # Constant rewrites replace a log before it is read.
    "repl-diskless-sync": ["yes", "no"],
    "repl-diskless-load": ["disabled", "swapdb", "on-empty-db"],
    "repl-backlog-size": ["10mb", "16kb"],
    "rdbcompression": ["yes", "no"],
    "rdb-key-save-delay": ["0", "200", "1000"],  # Microseconds. Few keys then take as long to save as many would.
    "sanitize-dump-payload": ["no", "yes"],
    "io-threads": ["1", "1", "2", "3"],
    "hz": ["10", "100"],
}
# Flags that the driver interprets. docs/databases/valkey.md explains them.
DRIVER_TUNING = {
    "topology": ["cluster", "replicas", "replicas", "chain"],
    "shards": ["2", "3"],
    "durability": ["always", "SAVE"],
    "replication": ["asynchronous", "WAIT"],
    "backup": ["BGSAVE", "--rdb", "appendonlydir"],
    "counters": [*["blocks"] * 3, "INCR", "types"],
    "pipelines": ["in-pieces", "in-pieces", "whole"],
    "databases": ["one", "many"],
    "encodings": ["default", "small"],
    "default-user": [*["on"] * 12, "off"],
    "key-expiry": ["late", "soon"],
    "active-expiry": ["off", "on"],
    "streams": ["entries", "groups", "groups", "groups", "statistics", "consumers"],
    "bitfield-overflow": ["SAT", "WRAP", "WRAP", "FAIL"],
}
SMALL_ENCODINGS = {"hash-max-listpack-entries": 2, "zset-max-listpack-entries": 2, "set-max-intset-entries": 2,
                   "list-max-listpack-size": 2, "list-compress-depth": 1, "stream-node-max-entries": 3,
                   "hll-sparse-max-bytes": 30}


class Installation:
    """The programs in PATH whose names begin with `name`. The version is empty if they are missing."""

    def __init__(self, name: str) -> None:
        self.name = name
        shown = ""
        if all(shutil.which(f"{name}-{program}") for program in ("server", "cli", "check-aof")):
            shown = version_text(f"{name}-server")
        found = re.search(r" v=([\d.]+)", shown)
        self.version = found[1] if found else ""
        self.is_valkey = not shown.startswith("Redis")  # Valkey also installs its programs under the names of Redis.

    def since(self, valkey: tuple[int, int] | None = None, redis: tuple[int, int] | None = None) -> bool:
        first = valkey if self.is_valkey else redis
        return first is not None and version_numbers(self.version) >= first

    def server_tuning(self) -> dict[str, list[str]]:
        flags = dict(SERVER_TUNING)
        if self.since(valkey=(8, 0)):
            flags["dual-channel-replication-enabled"] = ["no", "yes"]
        if self.since(valkey=(9, 1)):
            flags["io-threads-always-active"] = ["no", "no", "yes"]  # Otherwise only a busy server uses its threads.
        if self.since(redis=(8, 0)):
            flags["repl-rdb-channel"] = ["yes", "no"]
        return flags

    def tuning(self) -> dict[str, list[str]]:
        flags = {**DRIVER_TUNING, **self.server_tuning()}
        if self.since(valkey=(7, 2), redis=(7, 2)):
            flags["durability"] = [*flags["durability"], *["always+WAITAOF"] * 3, "everysec+WAITAOF"]
        if self.since(valkey=(9, 0), redis=(7, 4)):
            flags["field-expiry"] = ["never", "late", "soon", "soon", "soon"]
        if self.since(valkey=(9, 0), redis=(8, 4)):
            flags["migration"] = ["atomic", "MIGRATE", "both"]
        return flags


class Settings(dict[str, str]):
    """The value of each flag in one plan. Values that promise nothing together are replaced."""

    def __init__(self, installation: Installation, drawn: dict[str, str],
                 user_backup: pb.Node.UserBackup | None = None) -> None:
        super().__init__({"field-expiry": "never", "migration": "MIGRATE"})
        self.update(chosen(installation.tuning(), drawn))
        if STAGE:
            self.update(topology="replicas", durability="SAVE")
        self.installation, self.user_backup = installation, user_backup
        self.provided_users: dict[str, str] = {}  # the rules of the original's further users, by their names
        self.has_acl_file = user_backup is not None and user_backup.covers == "server"
        if self.has_acl_file:
            self["databases"] = "many"
        if self["topology"] == "cluster" and not self["durability"].startswith("always"):
            self["topology"] = "replicas"  # Nobody can wait for the disk of a node to which a slot moves.
        self.is_cluster = self["topology"] == "cluster"
        if self["field-expiry"] == "soon":
            # Valkey 9.1.0 can't send such fields over two channels. Plans with `late` show that, and hide nothing else.
            self["dual-channel-replication-enabled"] = "no"
        if self.is_cluster and not installation.since(valkey=(9, 0)):
            self["databases"] = "one"
        if self["topology"] != "replicas":
            self["replication"] = "asynchronous"
        if self.get("io-threads-always-active") == "yes" and self["io-threads"] == "1":
            self["io-threads"] = "2"
        self.appendfsync = "everysec" if self["durability"].startswith("everysec") else "always"
        self.has_aof = self["durability"] != "SAVE"
        if not self.has_aof:
            self["rdb-key-save-delay"] = "0"
            self["backup"] = self["backup"].replace("appendonlydir", "BGSAVE")

    def users(self) -> dict[str, str]:
        of_script = {user: f"on >{PASSWORD} {' '.join('#' + sha256(one.encode()).hexdigest() for one in passwords)} ~* &* +@all"
                     for user, passwords in STAGE.passwords().items()}
        return {"user default": f"on >{PASSWORD} ~* &* +@all" if self["default-user"] == "on" else "off",
                f"user {USER}": f"on >{PASSWORD} ~* &* +@all",
                **{f"user {name}": rules for name, rules in (of_script | self.provided_users).items()}}

    def fit_to_user(self, config: dict[str, object]) -> None:
        """Changes what of_server() has returned for a run with a user's backup commands."""
        if self.user_backup and self.user_backup.sandboxed and config["bind"] != "127.0.0.1":
            config["bind"] = f"{config['bind']} 127.0.0.1"
        if STAGE:
            # The server saves only when it is told to, or shuts down. That takes long enough for a script to overtake it.
            os.makedirs(os.path.dirname(USUAL_SOCKET), exist_ok=True)
            config.update({"save": "86400 1", "rdb-key-save-delay": 5000, "unixsocket": USUAL_SOCKET, "unixsocketperm": 777,
                           "dbfilename": f'"{os.path.basename(STAGE.data_file) or "dump.rdb"}"'})
        if self.has_acl_file:
            for user in self.users():
                del config[user]
            config["aclfile"] = "users.acl"

    def of_server(self, host: str, ports: dict[str, int]) -> dict[str, object]:
        config: dict[str, object] = {
            "bind": host, "port": ports["client"], "enable-debug-command": "yes", "databases": DATABASES,
            **self.users(), "masteruser": USER, "masterauth": PASSWORD,
            "appendfsync": self.appendfsync,
            "save": '""' if self.has_aof else "1 1", "shutdown-timeout": 1, "shutdown-on-sigterm": "now force",
            "repl-diskless-sync-delay": 0, "repl-ping-replica-period": 1, "crash-memcheck-enabled": "no",
            "io-threads-do-reads": "yes", **{flag: self[flag] for flag in self.installation.server_tuning()},
        }
        if self["encodings"] == "small":
            config.update(SMALL_ENCODINGS)
        if self.is_cluster:
            # The manual says that an automatic failover may lose confirmed writes.
            config.update({"cluster-enabled": "yes", "cluster-port": ports["bus"], "cluster-node-timeout": 4000,
                           "cluster-replica-no-failover": "yes", "cluster-allow-replica-migration": "no",
                           "cluster-require-full-coverage": "no"})
            if self.installation.since(valkey=(7, 2), redis=(7, 2)):
                config["cluster-ping-interval"] = 200  # Procedures wait until all nodes have heard of a change.
            if self["databases"] == "many":
                config["cluster-databases"] = DATABASES
        return config
