"""The lines of shell with which the script of a finding does what this driver does.

Each batch of statements has a connection of its own. Where the application keeps its connections, an idle one stays open
beside them, so that the WAL is not removed in between.
"""
from __future__ import annotations

import shlex

import sqlite_content
from holdfast_sdk import Refused
from holdfast_sdk import messages as pb
from sqlite_backups import restore_runs, save_arguments
from sqlite_clients import statement_of
from sqlite_litestream import AFTER_THE_END, restore_target
from sqlite_pages import CHECK_OF_COPY
from sqlite_settings import ALONE, BUSY_MS, FILE, OF_CONNECTION, OF_FILE, TABLES, Settings

IDLE_S = 1.5
FUNCTIONS = """db=$dir/n1/{file}
sql() {{ sqlite3 -batch -init /dev/null -cmd '.timeout {busy}' -cmd '.output /dev/null' -cmd {pragmas} -cmd .output "$db" "$@"; }}"""
KEPT = """# An application keeps a connection open.
stay_connected() { { echo 'SELECT 1 FROM sqlite_schema;'; echo ".shell touch $dir/open"; sleep 600; } | sql; }
connect() { rm -f "$dir/open"; spawn 1 stay_connected; application=$!; await test -e "$dir/open"; }"""
LITESTREAM = """replica=$dir/replica replicator= is_wanted=yes
control() {{ litestream "$@" -socket "$dir/socket" "$db"; }}
litestream_start() {{
  is_wanted=yes
  cat >"$dir/litestream.yml" <<END
{config}
END
  if kill -0 "$replicator" 2>/dev/null; then
    control start >/dev/null 2>&1
  else
    spawn 1 litestream replicate -config "$dir/litestream.yml"
    replicator=$!
  fi
  await control sync -wait
  # Litestream takes its first snapshot within seconds. One that came after the next steps would hide what they do.
  for _ in $(seq 50); do compgen -G "$replica/ltx/9/*.ltx" >/dev/null && break; sleep 0.05; done
}}
litestream_stop() {{ is_wanted=; kill "-$1" "$replicator" && wait "$replicator"; true; }} 2>/dev/null"""
COPY_REPLICA = """# Copies the replica as it is at one moment.
copy_replica() { rm -rf "$1" && cp -al "$replica" "$1" && diff -r "$replica" "$1"; }"""
RESTORE = """restore_from() {
  source=$1
  litestream restore "${@:2}" -o "$db" "file://$source" >"$dir/restore.log" 2>&1 || ! sed 's/.* error=//' "$dir/restore.log"
}"""
LOAD = """# Runs sqlite3, and prints its errors without their places.
load() { sqlite3 "$@" 2>&1 | sed 's/.*near line [0-9]*[^:]*: //'; return "${PIPESTATUS[0]}"; }"""
CONTENT = """# Prints what the database holds. The first program prints the queries for the second one.
content() {{
  {{
    sql <<'END' | sql
{queries}
END
    sql 'PRAGMA integrity_check'
    # With a view or a virtual table in the schema, that may skip the free list. So a copy without them is checked, too.
    rm -f "$dir"/pages.db* && sql ".backup '$dir/pages.db'" && sqlite3 -batch -init /dev/null "$dir/pages.db" {check_of_copy}
  }} 2>&1 | grep -a {wanted} | LC_ALL=C sort
}}"""


class Script:
    def __init__(self, node: pb.Node) -> None:
        self._settings, self._tuning, self._database = Settings(node.tuning), node.tuning, f"{node.cluster[0].dir}/{FILE}"

    def lines(self, call: pb.Script) -> pb.ScriptLines:
        request = call.request or pb.Request()
        if request.node:
            return self._node()
        if request.usable:
            return pb.ScriptLines(["true"])  # Damage shows in the content.
        if request.content:
            return self._content(call.kind)
        if request.scan:
            return pb.ScriptLines(["sql 'SELECT quote(key), hex(sha3(value)) FROM kv ORDER BY key'"])
        if request.invoke and not request.invoke.conditions:
            return pb.ScriptLines(["sql " + _quoted(" ".join(["BEGIN;", *map(statement_of, request.invoke.ops), "COMMIT;"]))])
        if request.snapshot:
            return self._save(request.snapshot.path)
        if request.restore:
            return self._restore(request.restore.path)
        if request.maintain:
            return self._maintain(request.maintain.kind)
        raise Refused("there is no command for it")

    def _node(self) -> pb.ScriptLines:
        settings = self._settings
        functions = [FUNCTIONS.format(file=FILE, busy=BUSY_MS, pragmas=shlex.quote(settings.pragmas(OF_CONNECTION, self._tuning)))]
        create = f"{settings.pragmas(OF_FILE, self._tuning)} {TABLES}".strip()
        lines = [f'[ -e "$db" ] || sqlite3 "$db" {shlex.quote(create)}']
        if settings["connections"] == "kept":
            functions.append(KEPT)
            lines.append("connect")
        if settings.replicates:
            functions.append(LITESTREAM.format(config=settings.litestream_config("$db", "$replica", "$dir/socket")))
            lines.append('[ -z "$is_wanted" ] || litestream_start')
        return pb.ScriptLines(lines, functions="\n\n".join(functions))

    def _content(self, kind: str) -> pb.ScriptLines:
        # Errors and complaints count as differences of tables.
        wanted = "-vE '^(definition|sequence|statistics|header): '" if kind == "table" else f"'^{kind}: '"
        queries = sqlite_content.queries(0, "list" if kind == "list" else "table")
        return pb.ScriptLines(["content"], functions=CONTENT.format(queries=queries, wanted=wanted,
                                                                    check_of_copy=shlex.join(CHECK_OF_COPY)))

    def _save(self, path: str) -> pb.ScriptLines:
        if not self._settings.replicates:
            return pb.ScriptLines([_shell("sqlite3", save_arguments(self._settings, self._database, path))])
        points = {"txid": [f"""control sync -wait | awk '/"txid"/ {{ printf "-txid=%016x", $2 }}' >{path}.point"""],
                  "time": ["sleep 0.01", f"date -u +-timestamp=%FT%T.%3NZ >{path}.point"]}
        point = points.get(restore_target(self._settings), [])
        return pb.ScriptLines(["litestream_start", *point, f"await copy_replica {path}", f'ln -s "$replica" {path}.later'],
                              functions=COPY_REPLICA)

    def _restore(self, path: str) -> pb.ScriptLines:
        settings, lines = self._settings, ['mkdir -p "$dir/n1"']
        if not settings.replicates:
            runs = [_shell("load", arguments) for arguments in restore_runs(settings, path, self._database)]
            return pb.ScriptLines(lines + (runs or [f'cp {path} "$db"']), functions=LOAD * bool(runs))
        earlier = f'restore_from {path}.later "$(cat {path}.point)"'
        if restore_target(settings) == "latest":
            lines.append(f"restore_from {path}")
        elif restore_target(settings) == "time":
            lines.append(f"""{{ {earlier} || {{ grep -q '{AFTER_THE_END}' "$dir/restore.log" && restore_from {path}.later; }}; }}""")
        else:
            lines.append(f"{{ {earlier} || restore_from {path}; }}" if settings["retention"] == "short" else earlier)
        lines.append('is_wanted=yes replica=$(mktemp -d "$dir/replica-XXX")')
        return pb.ScriptLines(lines + ['cp -a "$source/." "$replica"'] * (settings["replica_after_restore"] == "same"),
                              functions=RESTORE)

    def _maintain(self, kind: str) -> pb.ScriptLines:
        if kind.endswith(";"):
            return pb.ScriptLines([f"sql {shlex.quote(kind)} >/dev/null"])
        lines = {"idle": [f"sleep {IDLE_S}"]}
        if self._settings["connections"] == "kept":
            lines["reconnect"] = ['kill -- "-$application"', 'wait "$application" 2>/dev/null', "sql 'PRAGMA schema_version' >/dev/null",
                                  "connect"]
        if self._settings.replicates:
            lines.update({"litestream-stop": ["litestream_stop TERM"], "litestream-kill": ["litestream_stop KILL"],
                          "litestream-start": ["litestream_start"], "litestream-disable": ["control stop >/dev/null"]})
            for name, words in ALONE.items():
                arguments = " ".join([words[0], '-config "$dir/litestream.yml"', *(words[1:] or ['"$db"'])])
                lines[name] = ["litestream_stop TERM", f'litestream {arguments} >>"$dir/n1.log" 2>&1']
        if kind not in lines:
            raise Refused("a script can't do this")
        return pb.ScriptLines(lines[kind])


def _quoted(word: str) -> str:
    """No word here has a character that is special between double quotes."""
    return f'"{word}"' if "'" in word else shlex.quote(word)


def _shell(program: str, arguments: list[str]) -> str:
    return " ".join([program, *map(_quoted, arguments)])
