"""The lines of shell with which the script of a finding does what this driver does.

A script has only the settings that it is given. Without any, it takes a full physical backup. Node 1 is the primary for good. Only
native commands have scripts, and rows of Holdfast's clients have none.
"""
from __future__ import annotations

import shlex

from holdfast_sdk import Refused, require
from holdfast_sdk import messages as pb
from mariadb_products import Product
from mariadb_servers import account

FUNCTIONS = r"""export PATH=$PATH:/usr/sbin data=$dir/n1/data shelf=$dir
login='--no-defaults --host=127.0.0.1 --port=@port@ --user=root @without_tls@'
client() { @client@ $login --default-character-set=utf8mb4 --force --skip-column-names "$@"; }
# Each line is a session of its own.
sql() {
  sed 's/\(^\| \)\(system [^;]*\);/\n\2\n/g; s/$/\nconnect/' |
    client @commands@--init-command='SET lock_wait_timeout = 1, innodb_lock_wait_timeout = 1' "$@"
}
# Runs that have the same folder in CACHE share the files of a new server.
new_server() {
  local made=${CACHE:-$dir}/new-$(cksum <<<"${*:2}" | cut -d' ' -f1)
  [ -e "$made" ] && cp -a "$made" "$1/data" && return
  (run_in "$1" @initialize@ --datadir="$1/data" "${@:2}") && rm -f "$1/data/auto.cnf" || exit
  cp -a "$1/data" "$made.$$" && mv -T "$made.$$" "$made" || true
}"""
INITIALIZE = {"mariadb": "mariadb-install-db --no-defaults --auth-root-authentication-method=normal --skip-test-db --debug-no-sync",
              "mysql": "mysqld --no-defaults --initialize-insecure"}
# Smaller files than usual make a script quicker.
SIZES = {"mariadb": {"innodb_log_file_size": "16M", "innodb_data_file_path": "ibdata1:4M:autoextend", "innodb_autoextend_increment": "1"},
         "mysql": {"innodb_redo_log_capacity": "32M", "auto_generate_certs": "OFF"}}
FOLLOW = r"""follow() { [ "$(client -P "$1" -e 'SHOW REPLICA STATUS')" ] || client -P "$1" -e "@follows@; START REPLICA"; }
has_applied() { [ "$(client -P "$1" -e "@awaits@")" = 0 ]; }"""
FIRST_ERROR = r"""first_error() { "$@" >"$dir/output" 2>&1 || { grep -aiE -m 4 'error|fail|fatal|assert' "$dir/output"; false; }; }"""
MARIADB_BACKUP = r"""# back_up FOLDER [OPTION...]. The file `chain` lists the backups that a restore needs.
back_up() {
  @before@first_error mariadb-backup $login --backup --target-dir="$1" @basis@"${@:2}" &&
    echo "$1" @append@"$dir/chain"
}
restore() {
  local backup first
  rm -rf "$dir"/full "$dir/chain" && read -r first <"$1.chain" && cp -a "$first" "$dir/full" || return
  set -- "$1" mariadb-backup --defaults-file="$dir/full/backup-my.cnf" --prepare --target-dir="$dir/full"
  first_error "${@:2}" || return
  for backup in $(sed 1d "$1.chain"); do
    cp -a "$backup" "$dir/increment" && first_error "${@:2}" --incremental-dir="$dir/increment" && rm -r "$dir/increment" || return
  done
  mkdir "$dir/n1" && first_error mariadb-backup --no-defaults --copy-back --target-dir="$dir/full" --datadir="$data"
}"""
BASIS = """$(sed -n '$s/^/--incremental-basedir=/p' "$dir/chain" 2>/dev/null) """
CLONE = r"""back_up() {
  mkdir -m 777 "$1" && client -e "CLONE LOCAL DATA DIRECTORY = '$1/clone'" && echo "$1" >"$dir/chain"
}
restore() { rm -f "$dir/chain" && mkdir "$dir/n1" && cp -a "$(cat "$1.chain")/clone" "$data"; }"""
SAVE_BINLOG = {
    "mariadb": r"""save_binlog() {
  local file offset
  read -r file offset _ < <(cat "$(tail -n 1 "$dir/chain")"/*backup_binlog_info)
  (cd "$data" && mariadb-binlog --no-defaults --start-position="$offset" $(ls binlog.0*[0-9] | sed -n "/$file/,\$p")) >"$1.sql"
}""",
    "mysql": r"""save_binlog() { mysqlbinlog --no-defaults "$data"/binlog.0* >"$1.sql"; }"""}
CONTENT = r"""# Prints what the server at this port holds. The statements here write those that are sent in the end.
content() {
  client -P "$1" --raw 2>/dev/null <<'END' | client -P "$1" --binary-as-hex 2>&1 | @filter@LC_ALL=C sort
@query@;
END
  client -P "$1" -e 'FLUSH LOCAL TABLES'
}"""
# A script prints the kind, name and value of views and stored programs with these queries. The parameter is the database.
PROGRAMS = [
    "SELECT 'view', table_name, CONCAT_WS(' ', definer, security_type, {algorithm}check_option, view_definition) "
    "FROM information_schema.views WHERE table_schema = %s",
    "SELECT 'trigger', trigger_name, CONCAT_WS(' ', definer, action_timing, event_manipulation, event_object_table, action_order, "
    "action_statement, sql_mode) FROM information_schema.triggers WHERE trigger_schema = %s",
    "SELECT 'routine', CONCAT(routine_name, ' (', LOWER(routine_type), ')'), CONCAT_WS(' ', definer, security_type, is_deterministic, "
    "(SELECT GROUP_CONCAT(CONCAT_WS(' ', parameter_mode, parameter_name, dtd_identifier, collation_name) ORDER BY ordinal_position) "
    "FROM information_schema.parameters p WHERE specific_schema = r.routine_schema AND p.specific_name = r.specific_name "
    "AND p.routine_type = r.routine_type), routine_comment, routine_definition, sql_mode) "
    "FROM information_schema.routines r WHERE routine_schema = %s",
    "SELECT 'event', event_name, CONCAT_WS(' ', definer, interval_value, interval_field, starts, execute_at, event_comment, "
    "IF(status = 'ENABLED', 'enabled', 'disabled'), event_definition, sql_mode) FROM information_schema.events WHERE event_schema = %s",
]
OF_TABLES = ("FROM (SELECT table_schema AS s, table_name AS t, CONCAT('`', table_schema, '`.`', table_name, '`') AS name, "
             "table_type = 'SYSTEM VERSIONED' AS versioned\n  FROM information_schema.tables "
             "WHERE table_schema RLIKE '^s[0-9]' AND table_type != 'VIEW') tables")
ROWS = f"""SELECT CONCAT('CHECK TABLE ', name, ' EXTENDED; SELECT ', QUOTE(name), ', ', IFNULL(
  (SELECT GROUP_CONCAT('`', column_name, IF(data_type IN ('float', 'enum'), '` + 0e0', '`') ORDER BY ordinal_position)
   FROM information_schema.columns WHERE table_schema = s AND BINARY table_name = t), '1'),
  IF(versioned, CONCAT(', row_start, row_end FROM ', name, ' FOR SYSTEM_TIME ALL;'), CONCAT(' FROM ', name, ';')))\n{OF_TABLES}"""
DEFINITIONS = f"SELECT CONCAT('SELECT ', QUOTE(name), '; SHOW CREATE TABLE ', name, ';')\n{OF_TABLES}"
# Each line of a definition gets the name of its table.
BY_LINE = r"""awk '/^`/ { t = $0; next } { gsub(/@ignored@/, ""); gsub(/,?\\n/, "\n" t " "); print t, $0 }' | """
OF_DATABASES = "FROM information_schema.schemata WHERE schema_name RLIKE '^s[0-9]'"
BACKUP_HOLDS = [pb.ScriptLines.Hold("BACKUP STAGE START", moment="before it copies files"),
                pb.ScriptLines.Hold("BACKUP STAGE BLOCK_DDL", moment="after it has copied InnoDB's files, and before it blocks DDL")]


def _filled(text: str, **words: object) -> str:
    for word, meaning in words.items():
        text = text.replace(f"@{word}@", str(meaning))
    return text


class Script:
    """The lines for the servers that a request `node` has named."""

    def __init__(self, product: Product, servers: pb.Node) -> None:
        self._product = product
        self._ports = {place.n: place.ports["sql"] for place in servers.cluster}
        self._tuning = dict(sorted(servers.tuning.items()))
        self._is_dump = self._tuning.get("backup") == "dump"
        self._replays = self._tuning.get("restore_to") == "binlog" and not self._is_dump and len(self._ports) == 1

    def lines(self, call: pb.Script) -> pb.ScriptLines:
        request = call.request or pb.Request()
        if request.node:
            return self._server(request.node.n)
        if request.usable:
            return self._usable(call.node)
        if request.content:
            return pb.ScriptLines([f"content {self._ports[request.content.node or 1]}"], functions=self._content(call.kind))
        if request.snapshot:
            return self._save(request.snapshot.path, call)
        if request.restore:
            return self._restore(request.restore)
        if request.maintain:
            return self._maintain(request.maintain)
        raise Refused("there is no command for it")

    def _server(self, n: int) -> pb.ScriptLines:
        product = self._product
        settings = SIZES[product.name] | {flag: value for flag, value in self._tuning.items() if flag in product.parameters}
        first = [f"--{flag}={value}" for flag, value in settings.items() if flag.startswith(("innodb", "auto"))]
        more: dict[str, object] = {"character_set_server": "utf8mb4", "plugin_load_add": product.options["plugin_load_add"]}
        if product.is_mysql:
            more |= {"mysqlx": "OFF", "user": account(), "skip_log_bin": "ON"}
        if self._tuning.get("binlog") == "on" or self._replays or len(self._ports) > 1:
            more |= product.binlog_options | {"server_id": n}
        options = shlex.join(f"--{flag}={value}" for flag, value in (more | settings).items())
        functions = _filled(FUNCTIONS, port=self._ports[1], without_tls=product.without_tls, client=product.client,
                            commands="--loose-commands --loose-system-command " * product.is_mysql, initialize=INITIALIZE[product.name])
        return pb.ScriptLines([
            f'[ -e "$dir/n{n}/data" ] || new_server "$dir/n{n}" {shlex.join(first)}',
            f'run_in "$dir/n{n}" {product.server} --no-defaults --datadir="$dir/n{n}/data" --tmpdir="$dir/n{n}" --socket= '
            f"--bind-address=127.0.0.1 --port={self._ports[n]} \\\n    {options}"], functions=functions, user=account())

    def _usable(self, n: int) -> pb.ScriptLines:
        product, replicas = self._product, [port for node, port in self._ports.items() if node != 1]
        if n == 1 or not replicas:
            return pb.ScriptLines(["client -e 'DO 0'"])
        functions = _filled(FOLLOW, follows=product.follows.format(host="127.0.0.1", port=self._ports[1]),
                            awaits=product.awaits % f"'$(client --raw -e '{product.logged}')'")
        return pb.ScriptLines([f"follow {self._ports[n]}"] if n else [f"has_applied {port}" for port in replicas], functions=functions)

    def _content(self, kind: str) -> str:
        queries = {"table": ROWS, "position": ROWS, "sequence": DEFINITIONS, "prepared transaction": "SELECT 'XA RECOVER'",
                   "database": f"SELECT CONCAT('SHOW CREATE DATABASE ', schema_name, ';') {OF_DATABASES}",
                   **dict.fromkeys(("column", "index", "constraint", "options"), DEFINITIONS)}
        for sql in (one.format(algorithm="" if self._product.is_mysql else "algorithm, ") for one in PROGRAMS):
            head, tail = sql.replace("SELECT ", "SELECT @s, ", 1).split("%s")
            queries[sql.split("'")[1]] = f"SELECT CONCAT('SET @s = ', QUOTE(schema_name), '; ', \"{head}@s{tail};\")\n{OF_DATABASES}"
        require(kind in queries, f"a script can't compare each {kind}")
        ignored = " AUTO_INCREMENT=[0-9]+" + "| (CHARACTER SET|COLLATE) [a-z0-9_]+" * self._product.is_mysql
        return _filled(CONTENT, query=queries[kind], filter=BY_LINE * (queries[kind] == DEFINITIONS), ignored=ignored)

    def _physical(self) -> str:
        if self._product.is_mysql:
            return f"{FIRST_ERROR}\n\n{CLONE}"
        is_incremental = self._tuning.get("backup") == "incremental"
        checkpoint = "client -e 'SET GLOBAL innodb_log_checkpoint_now = ON' &&\n    " * (self._tuning.get("before_backup") == "checkpoint")
        return f"{FIRST_ERROR}\n\n" + _filled(MARIADB_BACKUP, before=checkpoint, basis=BASIS * is_incremental,
                                              append=">>" if is_incremental else ">")

    def _save(self, path: str, call: pb.Script) -> pb.ScriptLines:
        if self._is_dump:
            program, *options = self._product.dump
            names = f'$(client -e "SELECT schema_name {OF_DATABASES}")'
            return pb.ScriptLines([f"{program} $login --{self._tuning.get('dump_lock', 'single-transaction')} {shlex.join(options)} "
                                   f"--databases {names} >{path}.sql"], functions=FIRST_ERROR, saves_beginning=True)
        lists = f'cp "$dir/chain" {path}.chain'
        if self._replays:
            return pb.ScriptLines([f'{{ [ -e "$dir/chain" ] || back_up {path}; }}', f"save_binlog {path}", lists],
                                  functions=f"{self._physical()}\n\n{SAVE_BINLOG[self._product.name]}")
        return pb.ScriptLines([f"back_up {path}" + f" --port={call.relay_port}" * bool(call.hold), lists], functions=self._physical(),
                              holds=[] if self._product.is_mysql else BACKUP_HOLDS)

    def _restore(self, restore: pb.Restore) -> pb.ScriptLines:
        if restore.online and (self._is_dump or self._replays):
            return pb.ScriptLines([f"first_error {self._product.client} $login --binary-mode <{restore.path}.sql"])
        if restore.online or self._is_dump:
            return pb.ScriptLines(["true"])
        return pb.ScriptLines([f"restore {restore.path}" if restore.n == 1 else f'cp -a "$dir/n1" "$dir/n{restore.n}"'])

    def _maintain(self, maintain: pb.Maintain) -> pb.ScriptLines:
        n = maintain.node
        if maintain.kind == "backup" and not self._is_dump:
            return pb.ScriptLines(['back_up "$dir/earlier-$((++backups))" || exit 125'], functions=f"{self._physical()}\n\nbackups=0")
        lines = {"flush": [f"client -P {self._ports[n]} -e 'SET GLOBAL innodb_log_checkpoint_now = ON'"],
                 "restart": [f"client -P {self._ports[n]} -e SHUTDOWN", f'wait "${{server[{n}]}}"', f"stop {n}"]}
        require(maintain.kind in lines, "a script can't do this")
        return pb.ScriptLines(lines[maintain.kind])
