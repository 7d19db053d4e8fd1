"""The lines of shell with which the script of a finding does what this driver does.

A script has one primary, and its other nodes are replicas. It has only the settings that it is given, and without any
its servers sync every write to their append-only files. It moves no slots.
"""
from __future__ import annotations

import re
import shlex

from holdfast_sdk import Refused, require
from holdfast_sdk import messages as pb
from valkey_commands import LATE_MS
from valkey_nodes import Command
from valkey_settings import DATABASES, PASSWORD, SMALL_ENCODINGS, USER, Installation

FUNCTIONS = r"""primary=@port@
cli() { @name@-cli -p "$primary" @login@"$@"; }
says() { cli "${@:2}" | grep -q "$1"; }"""
HAS_LOG = r"""has_complete_log() {
  says OK -p "$1" CONFIG SET appendonly yes &&
    [ "$(cli -p "$1" INFO persistence | grep -cE 'aof_(enabled:1|rewrite_(in_progress|scheduled):0)')" = 3 ]
}"""
FAILOVER = r"""failover() {
  [ "$1" != "$primary" ] || return 0
  says OK FAILOVER TO 127.0.0.1 "$1" && await says ^master -p "$1" ROLE || exit 125
  primary=$1
  for port in @ports@; do [ "$port" = "$1" ] || says OK -p "$port" REPLICAOF 127.0.0.1 "$1"; done
}"""
CONTENT = r"""# Prints what the server at this port holds. What expires within days is left out.
content() {
  cli -p "$1" EVAL_RO "$(cat <<'END'
local lines, call = {}, redis.call
local function map(flat) local made = {} for i = 1, #flat, 2 do made[flat[i]] = flat[i + 1] end return made end
local function lasts(left) return left == -1 or left > @late@ end
for database = 0, @last@ do
  call('SELECT', database)
  for _, key in ipairs(call('KEYS', '{*')) do
    local function show(...) lines[#lines + 1] = key .. ' in database ' .. database .. ': ' .. cjson.encode({...}) end
    if @wanted@lasts(call('PTTL', key)) then
      @show@
    end
  end
end
return lines
END
)" 0 | LC_ALL=C sort
}"""
STREAM = "local stream = map(call('XINFO', 'STREAM', key, 'FULL', 'COUNT', 0))\n      "
GROUPS = STREAM + "for _, flat in ipairs(stream.groups) do local group = map(flat); {} end"
PENDING = GROUPS.format("for _, entry in ipairs(group.pending) do show(group.name, entry[1], {}) end")
# For each kind of thing in a content, the type of its keys, and Lua that shows it.
KINDS = {
    **dict.fromkeys(("string", "counter"), ("string", "local held = call('GET', key); if not held:find('^HYLL') then "
                                                      "show(#held, held:sub(1, 40), redis.sha1hex(held)) end")),
    "hyperloglog": ("string", "show(redis.sha1hex(call('GETRANGE', key, 16, -1)))"),
    "list": ("list", "show(call('LRANGE', key, 0, -1))"),
    "set": ("set", "for _, member in ipairs(call('SMEMBERS', key)) do show(member) end"),
    "zset": ("zset", "for member, score in pairs(map(call('ZRANGE', key, 0, -1, 'WITHSCORES'))) do "
                     "show(member, tostring(score + 0)) end"),
    "hash": ("hash", "for field, held in pairs(map(call('HGETALL', key))) do\n"
                     "        local left = redis.pcall('HPTTL', key, 'FIELDS', 1, field)[1] or -1\n"
                     "        if lasts(left) then show(field, held, left == -1 and 'stays' or 'expires') end\n"
                     "      end"),
    "expiry": ("", "show(call('PEXPIRETIME', key))"),
    "stream": ("stream", STREAM + "show(stream['last-generated-id'], stream.entries)"),
    "entries added": ("stream", STREAM + "show(stream['entries-added'], stream['max-deleted-entry-id'])"),
    "groups": ("stream", GROUPS.format("show(group.name, group['last-delivered-id'])")),
    "entries read": ("stream", GROUPS.format("show(group.name, group['entries-read'])")),
    "consumers": ("stream", GROUPS.format("for _, one in ipairs(group.consumers) do show(group.name, one[2]) end")),
    **dict.fromkeys(("pending entries", "pending deleted entries"), ("stream", PENDING.format("entry[2]"))),
    "times delivered": ("stream", PENDING.format("'deliveries', entry[4]")),
}


def as_line(command: Command) -> str:
    """Returns the command as the client reads it from its standard input."""
    def quoted(word: str) -> str:
        if re.fullmatch(r"[!#-&(-\[\]-~]+", word):
            return word
        bytes_ = word.encode(errors="surrogateescape")
        return '"' + "".join(chr(b) if 32 <= b < 127 and b not in b'"\\' else f"\\x{b:02x}" for b in bytes_) + '"'

    return " ".join(quoted(str(word)) for word in command)


def client_of(database: int) -> str:
    return f"cli -n {database}" if database else "cli"


class Script:
    """The lines for the servers that a request `node` has named."""

    def __init__(self, installation: Installation, servers: pb.Node) -> None:
        self._installation, self._tuning = installation, servers.tuning
        self._ports = {place.n: place.ports["client"] for place in servers.cluster}
        self._has_log = self._tuning.get("durability") != "SAVE"
        self._databases = DATABASES if self._tuning.get("databases") == "many" else 1
        self._copies_log = self._has_log and self._tuning.get("backup") == "appendonlydir"

    def lines(self, call: pb.Script) -> pb.ScriptLines:
        request = call.request or pb.Request()
        if request.node:
            return self._server(request.node.n)
        if request.usable:
            return self._ready(self._ports[call.node]) if call.node else self._all_stored()
        if request.content:
            return self._content(request.content.node, call.kind)
        if request.snapshot:
            return self._save(request.snapshot.path)
        if restore := request.restore:
            copy = f'cp -r {restore.path} "$dir/n1/{"appendonlydir" if self._copies_log else "dump.rdb"}"'
            return pb.ScriptLines([f"primary={self._ports[1]}", 'mkdir "$dir/n1"', copy] if restore.n == 1 else ["true"])
        if request.maintain:
            return self._maintain(request.maintain.kind, request.maintain.node)
        raise Refused("there is no command for it")

    def _server(self, n: int) -> pb.ScriptLines:
        name, port, tuning = self._installation.name, self._ports[n], self._tuning
        settings = {"port": port, "bind": "127.0.0.1", "appendfsync": "always", "enable-debug-command": "yes",
                    **({"databases": self._databases} if self._databases > 1 else {}),
                    **({"repl-diskless-sync-delay": 0} if len(self._ports) > 1 else {}),
                    **(SMALL_ENCODINGS if tuning.get("encodings") == "small" else {}),
                    **{flag: tuning[flag] for flag in self._installation.server_tuning() if flag in tuning}}
        options, login = " ".join(f"--{flag} {value}" for flag, value in settings.items()), ""
        if tuning.get("default-user") == "off":
            options += (f" --user default off --user {USER} on '>{PASSWORD}' '~*' '&*' +@all"
                        f" --masteruser {USER} --masterauth {PASSWORD}")
            login = f"--user {USER} --pass {PASSWORD} --no-auth-warning "
        lines = []
        if self._has_log:
            lines += ["# A server with an append-only file would ignore a restored dump.rdb.",
                      f'local log=yes; [ -e "$dir/n{n}/appendonlydir" ] || [ ! -e "$dir/n{n}/dump.rdb" ] || log=no']
            options += " --appendonly $log"
        if len(self._ports) > 1:
            options += f' $([ "$primary" = {port} ] || echo --replicaof 127.0.0.1 "$primary")'
        functions = FUNCTIONS.replace("@port@", str(self._ports[1])).replace("@name@", name).replace("@login@", login)
        return pb.ScriptLines([*lines, f'run_in "$dir/n{n}" {name}-server {options}'], functions=functions)

    def _ready(self, port: int) -> pb.ScriptLines:
        is_lazy = self._tuning.get("active-expiry") == "off"
        return pb.ScriptLines([f"says PONG -p {port} PING", *[f"says OK -p {port} DEBUG SET-ACTIVE-EXPIRE 0"] * is_lazy])

    def _all_stored(self) -> pb.ScriptLines:
        replicas = len(self._ports) - 1
        lines = [f"printf 'INCR fence\\nWAIT {replicas} 500\\n' | cli | tail -n 1 | grep -qx {replicas}"] * bool(replicas)
        lines += [f"has_complete_log {port}" if self._has_log else f"says OK -p {port} SAVE"
                  for port in self._ports.values()]
        return pb.ScriptLines(lines, functions=HAS_LOG * self._has_log)

    def _content(self, n: int, kind: str) -> pb.ScriptLines:
        port = self._ports.get(n, "$primary")
        if kind == "library":
            return pb.ScriptLines([f"cli -p {port} FUNCTION LIST WITHCODE | LC_ALL=C sort"])
        require(kind in KINDS, f"a script can't compare each {kind}")
        of_type, show = KINDS[kind]
        words = {"late": str(LATE_MS // 2), "last": str(self._databases - 1), "show": show,
                 "wanted": f"call('TYPE', key).ok == '{of_type}' and " * bool(of_type)}
        return pb.ScriptLines([f"content {port}"],
                              functions=re.sub(r"@(\w+)@", lambda word: words[word[1]], CONTENT))

    def _save(self, path: str) -> pb.ScriptLines:
        folder = "\"$(cli CONFIG GET dir | tail -n 1)\""
        if self._copies_log:
            lines = ["says OK CONFIG SET auto-aof-rewrite-percentage 0", "await all_stored",
                     f"cp -r {folder}/appendonlydir {path}"]
        elif self._tuning.get("backup") == "--rdb":
            lines = [f"cli --rdb {path} >/dev/null 2>&1"]
        else:
            lines = ["await says started BGSAVE", "await says rdb_bgsave_in_progress:0 INFO", f"cp {folder}/dump.rdb {path}"]
        return pb.ScriptLines(lines, saves_beginning=True)

    def _maintain(self, kind: str, n: int) -> pb.ScriptLines:
        port = self._ports[n]
        lines = {"restart": [f"cli -p {port} SHUTDOWN NOW", f"stop {n}"], "reload": ["says OK DEBUG RELOAD"]}
        if self._has_log:
            lines["rewrite"] = [f"says started -p {port} BGREWRITEAOF", "await all_stored"]
        if len(self._ports) > 1:
            lines["full-resync"] = ["says OK DEBUG CHANGE-REPL-ID", "says . CLIENT KILL TYPE replica"]
            lines["failover"] = [f"failover {port}"]
        require(kind in lines, "a script can't do this")
        functions = FAILOVER.replace("@ports@", shlex.join(map(str, self._ports.values())))
        return pb.ScriptLines(lines[kind], functions=functions * (kind == "failover"))
