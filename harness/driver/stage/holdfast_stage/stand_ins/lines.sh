# shellcheck shell=bash
# In a rehearsal, every bash reads this file first. It gives each program the place from which the user's script has started it.
# A trap would change $_, unless its last command ends with that.
if [[ ! -v BASH_EXECUTION_STRING && ! -e /run/holdfast/bin/${0##*/} && $0 != */@(shims|libexec|init.d)/* ]]; then
  export HOLDFAST_LINE=
  set -o functrace
  trap '{ holdfast_last=$_; HOLDFAST_LINE=${BASH_SOURCE-}:$LINENO:$BASH_SUBSHELL; : "$holdfast_last"; } 2>/dev/null' DEBUG
fi
