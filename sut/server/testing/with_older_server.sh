#!/usr/bin/env bash
# Runs a command with SUT_OLDER_SERVER set to the sut-server of a released commit. The program is built from this repository's
# history in BUILD/older/COMMIT, which takes minutes the first time.
#
# Usage: with_older_server.sh BUILD COMMIT COMMAND... The exit status is 77 if the history lacks the commit.
set -euo pipefail
if [ $# -lt 3 ]; then
  echo "usage: $0 BUILD COMMIT COMMAND..." >&2
  exit 2
fi
repository=$(realpath "$(dirname "${BASH_SOURCE[0]}")/../../..")
commit=$2
older=$(realpath "$1")/older/$commit
shift 2

if ! git -C "$repository" cat-file -e "$commit^{commit}"; then
  echo "the history of this clone lacks the released commit $commit"
  exit 77
fi
# The files get the time of the commit, so unpacking them again causes no new build.
mkdir -p "$older"
git -C "$repository" archive "$commit" | tar -x -C "$older"
(cd "$older" && cmake --preset release && cmake --build --preset release -j "$(getconf _NPROCESSORS_ONLN)" --target sut-server)
SUT_OLDER_SERVER=$older/build/release/sut/server/sut-server exec "$@"
