"""The lines of shell with which the script of a finding does what this driver does.

A script has the sources of the server, and builds it. Its command `hold SNAPSHOT POINT` begins that backup, and leads it
to the point; the backup ends where the script has it.
"""
from __future__ import annotations

import shlex
from pathlib import Path

from holdfast_sdk import Refused, require
from holdfast_sdk import messages as pb
from rocksdb_commands import PROCEDURES
from rocksdb_settings import SOURCES, Installation

CLIENT = r"""# Sends one command to the server, and prints its reply.
ask() {
  local line=
  { echo "$*" >&3; while read -r line <&3 && [ "$line" != ok ]; do echo "$line"; [[ $line != error* ]] || break; done; } \
    3<>/dev/tcp/127.0.0.1/@port@
  [ "$line" = ok ]
}

# Sends each line. "hold NAME POINT" lets that backup run up to a point in a function of RocksDB, where it stands still.
# If it does not pass that point, it stops at that of a later line. The states of the database during a backup are noted.
db() {
  local verb name rest
  mapfile -t lines
  for i in "${!lines[@]}"; do
    read -r verb name rest <<<"${lines[i]}"
    if [ "$verb" != hold ]; then
      ask "${lines[i]}"
    elif [ -n "${planned[$name]-}" ]; then
      run_backup "$name" $(printf '%s\n' "${lines[@]:i}" | sed -n "s/^hold $name //p")
    fi
    [ ! -e "$dir/states" ] || ask dump s | md5sum >>"$dir/states"
  done
}
declare -A planned=()
run_backup() {
  ask dump s | md5sum >>"$dir/states"
  ask backup "$dir/$1" "${@:2}" >/dev/null || return
  [ "$2" != end ] || mv "$dir/states" "$dir/$1.states"
}

# Prints all families and rows. A restore may hold any state of its backup, which then counts as the last one.
content() {
  ask dump s >"$dir/now"
  if [ -n "${restored-}" ] && grep -qxF "$(md5sum <"$dir/now")" "$dir/snapshot-$restored.states"; then
    cp "$dir/content-$restored" "$dir/now"
  fi
  restored=
  cat "$dir/now"
}"""


def program_lines(installation: Installation) -> str:
    """Holdfast divides functions at empty lines, so the sources have none."""
    lines = ["# A small server around RocksDB. ROCKSDB_PREFIX may name another installation.", 'mkdir "$dir/source"']
    for file in sorted(file for kind in ("h", "cc", "sh") for file in SOURCES.glob(f"rocksdb_*.{kind}")):
        lines += [f"cat >\"$dir/source/{file.name}\" <<'SOURCE'", *filter(None, file.read_text().splitlines()), "SOURCE"]
    prefix = shlex.quote(str(installation.prefix))
    return "\n".join([*lines, f"export ROCKSDB_PREFIX=${{ROCKSDB_PREFIX:-{prefix}}}", "program=$dir/source/rocksdb_server.sh",
                      'chmod +x "$program" && "$program" --version || exit 125'])


def lines_for(installation: Installation, servers: pb.Node, call: pb.Script) -> pb.ScriptLines:
    """`servers` is the last request `node` of the script."""
    request, port = call.request or pb.Request(), servers.cluster[0].ports["client"]
    arguments = shlex.join(installation.arguments(installation.settings(servers.tuning)))
    program = f'"$program" --dir="$dir/n1" --repository="$dir/repository" {arguments}'.strip()
    if request.node:
        return pb.ScriptLines([f'run_in "$dir/n1" {program} --host=127.0.0.1 --port={port}'],
                              functions=program_lines(installation) + "\n\n" + CLIENT.replace("@port@", str(port)))
    if request.usable:
        return pb.ScriptLines(["ask life" if call.node else "ask persist"])
    if request.content:
        require(call.kind in ("family", "row", "prepared", "table"), f"a script can't compare each {call.kind}")
        return pb.ScriptLines(["content"])
    if request.snapshot:
        name = Path(request.snapshot.path).name
        return pb.ScriptLines([f"run_backup {name} end"], functions=f"planned[{name}]=yes")
    if request.restore:
        name = Path(request.restore.path).name
        return pb.ScriptLines([f"restored={name.partition('-')[2]}", f'{program} --restore-from="$dir/{name}"'])
    if request.maintain and request.maintain.kind in PROCEDURES:
        return pb.ScriptLines([*(f"ask {command}" for command in PROCEDURES[request.maintain.kind]), "await ask life"])
    raise Refused("there is no command for it")
