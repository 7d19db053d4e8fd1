# shellcheck shell=bash
# What all stand-ins share. The variables stage_* are those that machine.py writes.
set +eu
. /run/holdfast/settings
stand_in=${0##*/}
stand_in_call="$stand_in $*"
# The rehearsal does not take the programs that a stand-in needs for those of the script.
export HOLDFAST_IN_STAND_IN=yes

# give_up REASON: ends the whole run with exit status 2, whatever the script does about this failure.
give_up() {
  echo "$*" >>"$stage_records/problem"
  echo "$*" >&2
  exit 125
}

unknown() { give_up "the script calls \`${stand_in_call:0:200}\`, and Holdfast's stand-in for $stand_in does not know ${1:-that}"; }

# is_database NAME: succeeds if that service or container is the database.
is_database() {
  [[ " ${stage_database_containers[*]} " != *" $1 "* ]] || return 0
  # Even a bystander may have a database of its own.
  if [[ ${1,,} =~ $stage_bystanders ]]; then
    [[ -n ${BASH_REMATCH[2]} && $stage_data_file == *"${BASH_REMATCH[2]}"* ]]
  else
    [[ ${1,,} =~ $stage_service_words|database|(^|[-_])(db|pg)([-_.0-9]|data|$) ]]
  fi
}

is_stopped() { [ -s "$stage_records/stopped" ]; }

# control stop|start|restart: does that with the server under test, if the rehearsal has one yet.
control() {
  local PATH=/run/holdfast/real:$PATH
  if [ "$1" != start ]; then "${HOLDFAST_STOP:-true}" && echo >"$stage_records/stopped" || return; fi
  if [ "$1" != stop ]; then "${HOLDFAST_START:-true}" && : >"$stage_records/stopped" || return; fi
}

# run_beside_server HAS_INPUT HAS_TERMINAL WORD...: the first two are "yes" or empty.
run_beside_server() {
  [ -n "$1" ] || exec </dev/null
  unset HOLDFAST_IN_STAND_IN
  [[ -z $2 || -e /dev/ptmx ]] || give_up "the script asks $stand_in for a terminal, and this sandbox has none"
  [ -z "$2" ] || set -- "$1" "$2" SHELL=/bin/bash script -qefE never -c "exec env $(printf '%q ' "${@:3}")" /dev/null
  # As with the real client, the command writes to a pipe, and another program to the file. That one has the client's name.
  set -o pipefail
  env "${@:3}" | HOLDFAST_IN_STAND_IN=yes "/run/holdfast/relays/$stand_in"
  exit
}

# enter_container NAME: sets the variables of the official images, unless the user has given them.
enter_container() {
  local variable
  export HOLDFAST_CONTAINER=$1
  for variable in POSTGRES_USER=postgres {POSTGRES_DB,{MYSQL,MARIADB,MONGO_INITDB}_DATABASE}="$stage_database" \
    {MYSQL,MARIADB}_USER=app MONGO_INITDB_ROOT_USERNAME=root \
    {POSTGRES,REDIS,MYSQL,MARIADB,{MYSQL,MARIADB,MONGO_INITDB}_ROOT}_PASSWORD="$stage_password"; do
    [ -v "${variable%%=*}" ] || export "${variable?}"
  done
}

# copy_between [PLACE:]FROM [PLACE:]TO: containers and other hosts have the files of this machine.
copy_between() {
  local from=$1 to=$2
  [[ $from == [/.]* ]] || from=${from#*:}
  [[ $to == [/.]* ]] || to=${to#*:}
  [[ $to != - && $from != - ]] || unknown "a stream"
  [[ ! $from -ef $to && ! $from -ef $to/${from##*/} ]] || unknown "how to keep two files of one path apart"
  HOLDFAST_IN_STAND_IN='' cp -r -- "$from" "$to"
}
