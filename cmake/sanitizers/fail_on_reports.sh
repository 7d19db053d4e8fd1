#!/usr/bin/env bash
# fail_on_reports.sh COMMAND...: runs a test, and fails if a sanitizer reports anything in any process that the test has started.
#
# The status and the output of a child process often reach nobody, or pass for a crash that the test has caused. So the
# sanitizers write their reports into a folder, which other users and the sandbox can write to as well.
set -u
reports=$(mktemp -d /tmp/holdfast-sanitizers.XXXXXX) || exit 1
trap 'rm -rf "$reports"' EXIT
chmod 1777 "$reports"
export HOLDFAST_SANITIZER_REPORTS=$reports
# To record a long stack for each allocation takes a fifth of the time. ASAN_OPTIONS=malloc_context_size=30 shows it whole.
export ASAN_OPTIONS="malloc_context_size=6:${ASAN_OPTIONS-}:log_path=$reports/report:log_exe_name=1"
export UBSAN_OPTIONS="print_stacktrace=1:${UBSAN_OPTIONS-}:log_path=$reports/report:log_exe_name=1"

"$@"
status=$?
for report in "$reports"/*; do
  [ -s "$report" ] || continue
  printf '== a sanitizer has reported, in %s:\n' "${report##*/}"
  cat "$report"
  status=1
done
exit $status
