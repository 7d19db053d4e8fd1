#!/usr/bin/env bash
# rocksdb_build.sh PREFIX: builds the server from the sources beside this file, against the RocksDB that is installed in
# PREFIX, and prints the path of the program. It is kept in the user's cache, and built only once.
set -euo pipefail
prefix=$1
cd "$(dirname "$(readlink -f "$0")")"
key=$({ echo "$prefix"; cat "$prefix/include/rocksdb/version.h" rocksdb_*.h rocksdb_server.cc; } | grep . | md5sum)
cache=${XDG_CACHE_HOME:-${HOME-}/.cache}/holdfast
if ! { mkdir -p "$cache" 2>/dev/null && [ -w "$cache" ]; }; then
  cache=${TMPDIR:-/tmp}/holdfast-cache-$(id -u)
  mkdir -p "$cache"
  [ -O "$cache" ] || { echo "$cache belongs to another user" >&2; exit 1; }
fi
program=$cache/rocksdb-server-${key:0:16}
if [ ! -x "$program" ]; then
  exec 9>"$cache/rocksdb-server.lock"
  flock 9
fi
if [ ! -x "$program" ]; then
  elsewhere=()
  [ "$prefix" = /usr ] || elsewhere=(-isystem "$prefix/include" -L"$prefix/lib" "-Wl,-rpath,$prefix/lib")
  "${CXX:-c++}" -std=c++20 -fno-rtti rocksdb_server.cc "${elsewhere[@]}" -lrocksdb -pthread -ldl -o "$program.new" >&2
  mv "$program.new" "$program"
fi
echo "$program"
