// The shell functions of the scripts of defect_script.h. Every script begins with the first ones, after its headline
// and the line that sets `dir`, and has the others if it calls them.

#ifndef HARNESS_DRIVER_REPRODUCER_DEFECT_SCRIPT_HELPERS_H_
#define HARNESS_DRIVER_REPRODUCER_DEFECT_SCRIPT_HELPERS_H_

namespace holdfast::driver {

inline constexpr char kScriptHelpers[] = R"sh(
mkdir "$dir" || exit 125
declare -A server=()  # the process group of each node that runs
others=() disks=()    # further process groups, and the file systems that the script has mounted
end() {
  for n in "${!server[@]}"; do stop "$n"; done
  for group in "${others[@]}"; do kill -KILL -- "-$group"; done
  wait
  for disk in "${disks[@]}"; do umount -l "$disk"; done
  rm -rf "$dir"
} 2>/dev/null
trap end EXIT

)sh";

inline constexpr char kScriptServers[] = R"sh(start() {
  [ -z "${server[$1]-}" ] || return 0
  mkdir -p "$dir/n$1"
  "server_$1" >>"$dir/n$1.log" 2>&1 &
  server[$1]=$!
}
stop() {
  [ -n "${server[$1]-}" ] || return 0
  kill -KILL -- "-${server[$1]}" $(cat /proc/"${server[$1]}"/task/*/children)  # Children may have left the group.
  wait "${server[$1]}"
  unset "server[$1]"
} 2>/dev/null
)sh";

// These take the place of kScriptServers and kScriptServes if the system is embedded.
inline constexpr char kScriptEmbedded[] =
    R"sh(# There is no server. A node has the processes that `spawn` has started since its start, and `stop` kills them.
start() {
  [ -z "${server[$1]-}" ] || return 0
  mkdir -p "$dir/n$1"
  server[$1]=' '
  "server_$1"
}
spawn() {
  "${@:2}" >>"$dir/n$1.log" 2>&1 &
  server[$1]+=" $!"
}
stop() {
  local group
  for group in ${server[$1]-}; do kill -STOP -- "-$group"; done
  for group in ${server[$1]-}; do kill -KILL -- "-$group" && wait -f "$group"; done
  unset "server[$1]"
} 2>/dev/null
serves() { "ready_$1"; }
)sh";

inline constexpr char kScriptAwait[] = R"sh(# Waits until a command succeeds, for a minute.
await() {
  local end=$((SECONDS + 60))
  until "$@" >/dev/null 2>&1; do
    [ $SECONDS -lt $end ] || { echo "This does not succeed: $*" >&2; exit 125; }
    sleep 0.05
  done
}
defect() {
  echo "DEFECT: $1"
  exit 1
})sh";

// For rows, which replicas may show late.
inline constexpr char kScriptEqual[] =
    R"sh(commands=() load=  # the process groups that send native commands, and that of a load
# Compares what two commands print, until it is the same or some seconds are over.
await_equal() {
  for _ in $(seq 15); do
    sleep 1
    eval "$1" >"$dir/left" 2>/dev/null
    eval "$2" >"$dir/right" 2>/dev/null
    cmp -s "$dir/left" "$dir/right" && return
  done
  return 1
}
equal() {
  await_equal "$1" "$2" && return
  diff "$dir/left" "$dir/right" | head -n 20
  defect "$3"
})sh";

inline constexpr char kScriptServes[] =
    R"sh(# Waits until a node takes requests. Fails, with the end of its log, if its server ends.
has_started() { "ready_$1" || ! kill -0 "${server[$1]}"; }
serves() {
  await has_started "$1"
  kill -0 "${server[$1]}" 2>/dev/null || { tail -n 8 "$dir/n$1.log"; return 1; }
})sh";

inline constexpr char kScriptSend[] =
    R"sh(# Passes commands to a client, and ignores their errors. The control leaves out the one after a star.
send() { sed -e "${control:+/^\*/d}" -e 's/^..//' | "$@" >>"$dir/clients.log" 2>&1; })sh";

// Holdfast runs a script with this in place of kScriptSend to learn which of its commands fail. They are counted from
// 0.
inline constexpr char kScriptSendEach[] = R"sh(sent=0
send() {
  while IFS= read -r line; do
    reply=$("$@" 2>&1 <<<"${line:2}") && ! grep -qiE '^(\S+: ?)*\(?(err|error|wrongtype)' <<<"$reply" ||
      echo "command $sent fails"
    sent=$((sent + 1))
  done
})sh";

inline constexpr char kScriptCompare[] =
    R"sh(# compare FILE NODE SENTENCE: "<" stands before the lines of the file that the node lacks, and ">" before its others.
compare() {
  "content_$2" >"$dir/seen"
  diff -a "$dir/$1" "$dir/seen" | grep -a '^[<>]' | cut -c 1-400 | head -n 200 | grep -a . && defect "$3"
  echo "$(wc -l <"$dir/seen") things are as expected."
})sh";

inline constexpr char kScriptRelay[] =
    R"sh(# relay PORT TO TEXT N: leads connections from one port to another. They stand still before the Nth request or reply
# with the text, for as long as the file `held` exists, which the relay makes then.
relay() {
  rm -f "$dir/listens"
  python3 - "$@" "$dir" <<'END' 2>>"$dir/relay.log" &
import asyncio, os, sys
port, to, text, left, folder = int(sys.argv[1]), int(sys.argv[2]), sys.argv[3].encode(), int(sys.argv[4]), sys.argv[5]
async def copy(source, target):
    global left
    try:
        while data := await source.read(1 << 16):
            if text in data and (left := left - 1) == 0: open(folder + "/held", "w").close()
            while os.path.exists(folder + "/held"): await asyncio.sleep(0.01)
            target.write(data)
            await target.drain()
    finally: target.close()
async def connect(from_tool, to_tool):
    from_server, to_server = await asyncio.open_connection("127.0.0.1", to)
    await asyncio.gather(copy(from_tool, to_server), copy(from_server, to_tool))
async def main():
    listener = await asyncio.start_server(connect, "127.0.0.1", port)
    open(folder + "/listens", "w").close()
    await listener.serve_forever()
asyncio.run(main())
END
  relay=$!
  others+=($!)
  await test -e "$dir/listens"
}
is_held() { [ -e "$dir/held" ] || ! kill -0 "$backup"; }
# Lets the backup go on, and waits for its end.
release() { rm "$dir/held" && wait "$backup" && { kill "$relay"; wait "$relay" || true; }; } 2>/dev/null)sh";

// A script in which nodes lose their power begins with this, before it makes anything. Its mounts end with it, however
// it ends.
inline constexpr char kScriptOwnMounts[] = R"sh(
unshare --mount true || { echo 'This script mounts file systems, as root.' >&2; exit 125; }
[ -n "${OWN_MOUNTS-}" ] || OWN_MOUNTS=1 exec unshare --mount bash "$0" "$@"
)sh";

// The disks of such a script. The request EXT4_IOC_SHUTDOWN is how the tests of Linux's own file systems play a loss of
// power.
inline constexpr char kScriptDisks[] = R"sh(
# Each node has a real ext4 with default options, in a file.
new_disk() {
  mkdir -p "$dir/n$1" && truncate -s 4G "$dir/disk$1" && mkfs.ext4 -q "$dir/disk$1" &&
    mount -o loop "$dir/disk$1" "$dir/n$1" && rmdir "$dir/n$1/lost+found" && sync -f "$dir/n$1" || exit 125
  disks+=("$dir/n$1")
}
# The file system of a stopped node ends at once, and writes neither data nor its journal (EXT4_IOC_SHUTDOWN, NOLOGFLUSH).
lose_power() {
  perl -e 'open(F, "<", $ARGV[0]) && ioctl(F, 0x8004587d, $how = pack("L", 2)) or die "$!"' "$dir/n$1" || exit 125
  await umount "$dir/n$1"
  mount -o loop "$dir/disk$1" "$dir/n$1" || exit 125
}
)sh";

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_REPRODUCER_DEFECT_SCRIPT_HELPERS_H_
