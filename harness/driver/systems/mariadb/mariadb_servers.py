"""Where the nodes are, which settings they have, and how they are started.

A node has its files in `data` below its directory. A shell script starts its server, and starts it again if the driver has left an
order for that. Orders and backups lie in the store, a directory beside those of the nodes, which stands for a machine that never fails.
"""
from __future__ import annotations

import contextlib
import os
import pwd
import shutil
import stat
from collections.abc import Mapping
from pathlib import Path

from holdfast_sdk import messages as pb
from holdfast_sdk.settings import chosen
from holdfast_sdk.stage import STAGE
from mariadb_products import Product

DATABASE_NAME = STAGE.database_or("holdfast")
DATABASE = f"`{DATABASE_NAME}`" if STAGE else DATABASE_NAME  # as statements have it
USUAL_SOCKET = "/run/mysqld/mysqld.sock"

FIRST_STATEMENTS = {
    # Without the lookup of names, the account for the machine's own name can't be used, and a dump of accounts would stop at it.
    "mariadb": "INSERT INTO mysql.global_priv SELECT '%', User, Priv FROM mysql.global_priv WHERE Host = '::1';\n"
               "UPDATE mysql.proxies_priv SET Host = '%' WHERE Host = @current_hostname AND Host != 'localhost';\n"
               "DELETE FROM mysql.global_priv WHERE Host = @current_hostname AND Host != 'localhost';\n",
    "mysql": "SET sql_log_bin = OFF;\nCREATE USER root@'%';\nGRANT ALL ON *.* TO root@'%' WITH GRANT OPTION;\n"}
WITHOUT_SYS = "DROP DATABASE sys;\n"  # Its views are half of the files of a new MariaDB. Users' commands may expect them.
INITIALIZE = {
    "mariadb": 'mariadb-install-db --defaults-file="$PWD/server.cnf" --extra-file="$PWD/first.sql" '
               "--auth-root-authentication-method=normal --skip-test-db --skip-name-resolve --debug-no-sync",
    "mysql": '"$SERVER" --defaults-file="$PWD/server.cnf" --init-file="$PWD/first.sql" --initialize-insecure --plugin-load= '
             "--innodb-redo-log-capacity=32M"}
# New nodes get copies of the same files, which takes a fraction of the time. $0 is their place, which other runs may fill meanwhile.
# Without auto.cnf, each MySQL makes an id of its own.
INSTALL = r"""
if [ ! -d "$0" ]; then
  new=$(mktemp -d "$0.XXXXXX") && %s --datadir="$new/data" --tmpdir="$new" --skip-log-bin || exit
  rm -f "$new/data/auto.cnf"
  mv -T "$new/data" "$0"
  rm -rf "$new"
fi
cp -a "$0" data
"""
# These settings shape the files of a new server.
SHAPING = ("innodb_page_size", "innodb_checksum_algorithm", "innodb_undo_tablespaces", "innodb_file_per_table")
# An order is a directory. If it has `data`, that replaces the node's own.
SUPERVISOR = r"""
# The server inherits this lock, so that the next one waits until a killed one has let go of its files.
exec 9>>"$LIVES" && flock 9 && echo >&9
# After a kill, MySQL would take any process with the id in this file for the owner of its socket.
[ -z "$SOCKET" ] || rm -f "$SOCKET.lock"
trap 'kill "$(cat server.pid)"; wait; exit 0' TERM
while :; do
  if [ -d "$ORDER/data" ]; then rm -rf data && cp -a "$ORDER/data" . && find data -exec sync {} + || exit 1; fi
  [ ! -d "$ORDER" ] || { rm -rf "$ORDER.done" && mv "$ORDER" "$ORDER.done"; }
  "$SERVER" --defaults-file="$PWD/server.cnf" 2>&1 | tee "$LOG" &
  wait
  [ -d "$ORDER" ] || break
done
# The last line of the log names the cause, since findings quote that line.
cause=$(grep -aE 'ssertion|FATAL|got signal|^Query \(' "$LOG" || grep -aF '[ERROR]' "$LOG")
echo "the server has ended:" $(echo "$cause" | sed -E 's/^[-0-9: ]*(x\w+ +|\[ERROR\] )?//; s/ \(0x\w*\)//' | head -n 3)
exit 1
"""


def account() -> str:
    """Returns the user of the servers. Only Debian's packages make the user mysql, and only root can reach a private folder."""
    if not all(folder.stat().st_mode & stat.S_IXOTH for folder in Path(shutil.which("mysqld") or "/").resolve().parents):
        return "root"
    return "mysql" if "mysql" in (entry.pw_name for entry in pwd.getpwall()) else "nobody"


def give_to_server(path: str) -> str:
    """Lets servers write to the path and to all that is below it."""
    if os.geteuid() == 0:
        user = pwd.getpwnam(account())
        for part in (Path(path), *Path(path).rglob("*")):
            os.chown(part, user.pw_uid, user.pw_gid)
    return path


def _make_for_server(path: str) -> str:
    with contextlib.suppress(FileExistsError):
        os.mkdir(path)
        give_to_server(path)
    return path


def _section(name: str, options: Mapping[str, object]) -> str:
    return f"[{name}]\n" + "".join(f"{option} = {value}\n" for option, value in options.items())


class Servers:
    """The places and settings of all nodes."""

    def __init__(self, product: Product, call: pb.Node) -> None:
        self.product = product
        self.places = {place.n: place for place in call.cluster}
        self.tuning = chosen(product.tuning(), call.tuning)
        if len(self.places) > 1:
            # After a crash, the binlog and InnoDB may disagree about an XA transaction that was under way. And a replica would skip
            # those of the replayed transactions that have its own server_id.
            self.tuning |= {"binlog": "on", "commit": "plain", "restore_to": "backup"}
        if self.tuning["restore_to"] == "binlog":
            self.tuning["binlog"] = "on"
        if self.tuning["sync"] == "on":
            # The manual's promise for a power loss is about InnoDB together with the binlog.
            self.tuning |= {"engines": "innodb", "binlog": "on"}
        if product.is_mysql and (self.tuning["backup"] == "clone" or len(self.places) > 1):
            self.tuning["engines"] = "innodb"  # The manual says that a clone has the tables of other engines without their rows.
        self.covers = call.user_backup.covers if call.user_backup else "covers_missing"
        self._is_for_user = call.user_backup is not None
        self._is_sandboxed = call.user_backup is not None and call.user_backup.sandboxed
        self.store = _make_for_server(os.path.dirname(self.places[1].dir) + "/mariadb-store")
        self._cache = _make_for_server(f"{call.cache}/{product.name}") if call.cache else self.store

    def login(self, n: int) -> list[str]:
        return self.product.login(self.places[n].host, self.places[n].ports["sql"])

    def data(self, n: int) -> str:
        return self.places[n].dir + "/data"

    def order(self, n: int) -> str:
        return f"{self.store}/order-{n}"

    def life(self, n: int) -> int:
        """Returns how often Holdfast has started the node. The number rises after a crash, before the server answers again."""
        return os.path.getsize(f"{self.store}/lives-{n}")

    def node_command(self, n: int) -> pb.NodeCommand:
        place = self.places[n]
        # A production script is not told where its server is.
        address: dict[str, object] = {"user": "root"} if STAGE else {"host": place.host, "port": place.ports["sql"], "user": "root"}
        if self._is_sandboxed:
            os.makedirs(os.path.dirname(USUAL_SOCKET), exist_ok=True)
            give_to_server(os.path.dirname(USUAL_SOCKET))
        name, lacks_sys = self.product.name, not self._is_for_user and not self.product.is_mysql
        new = "-".join([f"{self._cache}/new", str(lacks_sys), *(self.tuning.get(flag, "") for flag in SHAPING)])
        # The tools read my.cnf in this folder after the files of /etc.
        home = {"MYSQL_HOME": place.dir} if self.product.is_mysql else {"MARIADB_HOME": place.dir, "MYSQL_HOME": ""}
        return pb.NodeCommand(
            user=account(), prepare=[pb.Command(["sh", "-c", INSTALL % INITIALIZE[name], new])],
            command=pb.Command(["sh", "supervisor.sh"]),
            env={"SERVER": self.product.server_path(), "ORDER": self.order(n), "LIVES": f"{self.store}/lives-{n}",
                 "LOG": f"{self.store}/log-{n}", "SOCKET": USUAL_SOCKET * self._is_sandboxed},
            client_env={**home, "MYSQL_HOST": "" if STAGE else place.host, "MYSQL_TCP_PORT": str(place.ports["sql"]),
                        "MYSQL_UNIX_PORT": USUAL_SOCKET if STAGE else "", "MYSQL_PWD": "", "MYSQL_GROUP_SUFFIX": ""},
            files={"supervisor.sh": SUPERVISOR, "first.sql": FIRST_STATEMENTS[name] + WITHOUT_SYS * lacks_sys,
                   "server.cnf": _section("mysqld", self._options(n)),
                   "my.cnf": _section("client", address) + _section("mysqld", {"datadir": self.data(n)})},
            ready=pb.NodeCommand.Ready(kind="log", text="ready for connections"))

    def _options(self, n: int) -> dict[str, object]:
        place, is_synced = self.places[n], self.tuning["sync"] == "on"
        options: dict[str, object] = {
            **self.product.options, "datadir": self.data(n), "tmpdir": place.dir, "pid_file": place.dir + "/server.pid", "server_id": n,
            "bind_address": place.host, "port": place.ports["sql"], "socket": '""',
            "innodb_flush_log_at_trx_commit": 1 if is_synced else 2, "sync_binlog": int(is_synced)}
        if self.product.is_mysql:
            options["user"] = account()
        else:
            options["innodb_snapshot_isolation"] = "ON" if self.tuning["isolation"] == "repeatable read" else "OFF"
            options["debug_no_sync"] = "OFF" if is_synced else "ON"  # Only a power loss could tell the difference.
        if self.tuning["binlog"] == "on":
            options |= self.product.binlog_options
        if self._is_sandboxed:
            options |= {"bind_address": ",".join(sorted({place.host, "127.0.0.1"})), "socket": USUAL_SOCKET}
        if STAGE and self.product.is_mysql:  # A login with a password needs keys, and no distribution turns GTIDs on.
            options |= {"auto_generate_certs": "ON", "caching_sha2_password_auto_generate_rsa_keys": "ON", "gtid_mode": "OFF"}
        return options | {flag: value for flag, value in self.tuning.items() if flag not in self.product.choices}
