#!/usr/bin/env bash
# Property: the archive and the .deb run the manual's pair of scripts in a fresh Debian 12 and a fresh Debian 13, the README can be
# followed there, and lintian misses nothing but a licence.
#
# Usage: packages_test.sh BUILD [SYSTEMS], as root. debootstrap fetches the systems, unless the folder SYSTEMS has fresh ones
# to copy, named bookworm and trixie. The archive runs as an ordinary user, and before the .deb has installed anything.
set -euo pipefail
here=$(dirname "$(realpath "${BASH_SOURCE[0]}")")
systems=${2-}
if [ "$(id -u)" -ne 0 ] || ! command -v debootstrap >/dev/null; then
  echo "this test needs root and debootstrap"
  exit 77
fi
work=$(mktemp -d)
trap 'rm -rf --one-file-system "$work"' EXIT
"$here/../../cmake/package/make_packages.sh" "$1" "$work/packages"

fail() {
  printf '%s\nFAILED: %s\n' "$2" "$1"
  exit 1
}

inside() { "$here/in_root.sh" "$root" env --chdir=/srv DEBIAN_FRONTEND=noninteractive "$@"; }
apt_get() { inside apt-get -y -qq --no-install-recommends "$@" >"$work/apt.log" 2>&1 || fail "apt-get $*" "$(cat "$work/apt.log")"; }

# Prints the block of the manual that is marked as this file.
script_of_manual() {
  awk -v mark="file=$1" 'on && /^```/ { exit } on { print } $2 == mark { on = 1 }' "$here/../../docs/backups.md"
}

make_root() {
  if [ -n "$systems" ]; then cp -a "$systems/$1" "$root"; else debootstrap --variant=minbase "$1" "$root" >/dev/null; fi
  printf '#!/bin/sh\nexit 101\n' | install -m 755 /dev/stdin "$root/usr/sbin/policy-rc.d" # No service starts.
  cp "$work"/packages/* "$here/../../README.md" "$here/../../docs/tools/run_guide.py" "$root/srv"
  script_of_manual backup.sh >"$root/srv/right.sh"
  script_of_manual restore.sh >"$root/srv/restore.sh"
  sed 's/set -euo pipefail/set -eu/' "$root/srv/right.sh" >"$root/srv/backup.sh"
  chmod 755 "$root"/srv/*.sh
  chmod 777 "$root/srv"
  apt_get update
}

# run_example NAME HOLDFAST...: the right script passes, and the one without pipefail is found out.
run_example() {
  local name=$1 output status=0
  shift
  output=$(inside "$@" doctor)
  [ "$(grep -cE '^yes +(backup scripts|partitions|postgres)' <<<"$output")" = 3 ] || fail "$name: doctor" "$output"
  output=$(inside "$@" run --plans=2 --seed=1 2>&1) || fail "$name: the simulator" "$output"
  output=$(inside "$@" systems test postgres --save=./right.sh --restore=./restore.sh 2>&1) || fail "$name: right.sh" "$output"
  output=$(inside "$@" run --system=postgres --save=./backup.sh --restore=./restore.sh --jobs=1 --duration=10m \
    --no-minimize --repeat=0 2>&1) || status=$?
  [[ $status = 1 && $output == *'code: backup.hides-failure'* ]] || fail "$name: backup.sh, exit status $status" "$output"
  echo "ok: $name, after $SECONDS s"
}

releases=(bookworm trixie)
if dpkg --compare-versions "$(getconf GNU_LIBC_VERSION | cut -d' ' -f2)" gt 2.36; then
  echo "Debian 12 is left out: its C library is older than the one that these packages were built with"
  releases=(trixie)
fi
for release in "${releases[@]}"; do
  root=$work/$release
  make_root "$release"

  mkdir "$root/opt/holdfast"
  tar -xzf "$root"/srv/*.tar.gz -C "$root/opt/holdfast" --strip-components=1
  outside=$(inside sh -c 'find /opt/holdfast/bin -type f -exec ldd {} +' | grep '=>' |
    grep -vE '=> /opt/holdfast/|^\s*lib(c|m|dl|rt|pthread|resolv)\.so' || true)
  [ -z "$outside" ] || fail "the archive lacks libraries" "$outside"
  apt_get satisfy "$(cat "$root/opt/holdfast/dependencies.txt"), postgresql, python3-psycopg2"
  run_example "the archive in $release" setpriv --reuid=nobody --regid=nogroup --clear-groups env HOME=/srv \
    /opt/holdfast/bin/holdfast
  rm -r "$root/opt/holdfast"

  deb=./$(basename "$root"/srv/*.deb)
  apt_get install "$deb"
  run_example "the .deb in $release" holdfast
  output=$(inside sh -c 'find /usr/bin \( -name "holdfast*" -o -name "sut-*" \) -type f -exec ldd {} +')
  [[ $output != *'not found'* ]] || fail "the .deb lacks libraries" "$output"

  # The README must name all that it needs, so it gets another fresh system. Only run_guide.py needs Python beforehand.
  rm -r --one-file-system "$root"
  make_root "$release"
  apt_get install python3
  output=$(inside ./run_guide.py --installed README.md 2>&1) || fail "the README in $release" "$output"
  printf 'ok: the README in %s\n%s\n' "$release" "$output"
done

apt_get install lintian
output=$(inside lintian --allow-root --fail-on error,warning --suppress-tags no-copyright-file "$deb" 2>&1) || fail lintian "$output"
echo "ok: lintian"
