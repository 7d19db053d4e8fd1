#!/usr/bin/env bash
# run_googletest.sh PROGRAM ARGUMENT...: runs a GoogleTest program, and fails if it exits before its last test has ended.
#
# Code under test that calls exit(0) would otherwise pass, along with all later tests. GoogleTest removes this file at its end.
set -u
TEST_PREMATURE_EXIT_FILE=$(mktemp) || exit 1
export TEST_PREMATURE_EXIT_FILE
trap 'rm -f "$TEST_PREMATURE_EXIT_FILE"' EXIT

"$@" || exit
if [ -e "$TEST_PREMATURE_EXIT_FILE" ]; then
  echo "== the program exited before its last test had ended"
  exit 1
fi
