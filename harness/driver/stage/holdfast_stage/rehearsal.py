"""Decides after each traced run what comes next: another stage, the next run, the end of the rehearsal, or a refusal.

A stage fits when the script has made a backup in two nights, and has asked for nothing new in either.
"""
from __future__ import annotations

import os
import re

from holdfast_stage import clients, layout, machine_needs, places, refusals, restore_script, server_needs, source
from holdfast_stage.calls import DUMPS, ONLY_ASKS, Calls
from holdfast_stage.rehearsed_run import Run
from holdfast_stage.stage import OWN_DATABASES, Call, CannotTest, Stage, add
from holdfast_stage.trace import Trace

ROUNDS_MAX = 12
# So many failed nights outlast names of weekdays. A script that names a longer retention gets more, up to a month.
FAILED_NIGHTS_MIN, RETENTION_MAX = 9, 31
RETENTION = (r"(?i)(?:keep|ret(?:ain|ention)|max|rotat|count|copies|days)\w*\W{1,4}(\d+)|(?:tail|head) (?:-n ?)?[-+](\d+)|"
             r"(\d+) days?|NR ?> ?(\d+)|-g[te] (\d+)|sp?lice\((?:0, *-)?(\d+)\)|\[(\d+):\]|\[:-(\d+)\]|"
             r"(?:length|len\(\w+\)) *>=? *(\d+)")
YEAR_LAST = re.compile(r"(26\D?(04|Apr\w*)|(04|Apr\w*)\D?26)\D?(20)?23")  # the date of the second night


def learn(stage: Stage, run: Run) -> None:
    if not run.succeeded:
        refusals.check_prompts(stage, run)
    trace = Trace(run.work_directory + "/stage/trace")
    if not trace.processes:
        raise CannotTest(f"strace can't follow the script here: {run.output()[-300:]}")
    restores = stage.next == "RESTORE"
    calls = places.traced_calls(stage, trace, restores)
    files = run.files()
    # The folders of --repository are not among those whose changes the sandbox notes.
    written = [path for process in trace.processes for path in process.written
               if "save" in stage.given and os.path.isfile(path) and not path.startswith(run.work_directory)]
    has_backup = run.succeeded and (restores or any(os.path.getsize(path) > restore_script.BYTES_MIN for path in (*files, *written)))
    has_asked = not run.has_server and any(clients.family_of(call.program) for call in calls)
    before, machine_before = _machine_of(stage), _machine_of(stage, with_server=False)
    if not run.has_server:
        server_needs.learn_system(stage, trace.processes)
    server_needs.learn_server(stage, trace, run.succeeded)
    if not restores and run.has_server:
        server_needs.learn_tables(stage, trace)
    if not restores and not has_backup:
        machine_needs.learn_account(stage, trace)
    machine_needs.learn_data(stage, trace, run.work_directory)
    layout.complete(stage)
    machine_needs.learn_paths(stage, trace, run.work_directory, "" if has_backup or has_asked else run.output() + "\n")
    machine_needs.learn_real_backups(stage, trace)
    machine_needs.learn_shell(stage, trace)
    machine_needs.learn_names(stage, trace)
    machine_needs.learn_loop(stage, trace, run.record("long-sleeps") if run.has_server else "")
    add(stage.s3_clients, (name for name in ("aws", "s3cmd", "rclone", "mc") if re.search(
        rf"(?<![\w.-]){name}(?![\w./-])", "\n".join([source.code_of(stage.sources), stage.restore, *(call.program for call in calls)]))))
    layout.complete(stage)

    if not run.has_server:
        stage.needs_stage = _needs_stage(stage, calls)
        stage.rounds += 1
        if has_asked or machine_before == _machine_of(stage, with_server=False) or stage.rounds == ROUNDS_MAX:
            stage.next, stage.rounds = "SERVER", 0
        if stage.next == "SERVER" and not stage.system:
            raise refusals.refusal(stage, run, trace, "runs no tool of a database that Holdfast knows", "--system and --database name it")
    elif before != _machine_of(stage) and stage.rounds < ROUNDS_MAX:
        stage.next, stage.rounds = "START_OVER", stage.rounds + 1
        stage.calls, stage.good_messages = [], []
    else:
        stage.calls += calls
        if restores:
            refusals.check_restore(stage, run, trace)
            stage.next = "DONE"
        else:
            refusals.check_night(stage, run, trace, has_backup)
            _note_writes(stage, run, trace)
            stage.stops_server = any(process.path == run.work_directory + "/command/stop" for process in trace.processes)
            stage.why_no_crash = _why_no_crash(stage, trace)
            _go_on(stage, run, trace, files)


def _machine_of(stage: Stage, with_server: bool = True) -> str:
    """Returns a text that changes if the machine has to be built anew."""
    logins = [login for login in stage.logins if login[:2] not in (("postgres", ""), ("root", ""), ("default", "holdfast"))]
    return repr([stage.data_file, stage.folders, stage.files, stage.links, stage.program_paths, stage.accounts, stage.names,
                 stage.sh_is_bash, stage.account, stage.tables, stage.columns,
                 *with_server * [stage.databases, stage.idle_databases, logins, stage.replica_set, stage.mounts, stage.hosts,
                                 stage.addresses, stage.ports, stage.sockets, stage.ends_at_sleep, stage.hidden, stage.s3_clients]])


def _needs_stage(stage: Stage, calls: list[Call]) -> bool:
    """Returns whether the script has asked for more than the names that docs/backups.md gives the plain machine."""
    plain = ("postgres", "root", "default", "holdfast")
    stand_ins = " ".join(layout.STAND_INS[file] for file in ("container", "kubectl", "service", "remote", "s3")).split()
    return bool(stage.hosts or stage.addresses or stage.ports or stage.sockets or stage.data_file or stage.files or stage.folders
                or stage.links or (stage.databases != OWN_DATABASES and set(stage.databases) - set(plain))
                or any(login.user not in plain or login.password not in ("", "holdfast") for login in stage.logins)
                or any(call.program in stand_ins for call in calls))


def _why_no_crash(stage: Stage, trace: Trace) -> str:
    if stage.family == "redis":
        return "without an AOF, a crash loses writes by design"
    return "the script stops the server" if stage.stops_server and not clients.requests_of(stage.family, trace) else ""


def _note_writes(stage: Stage, run: Run, trace: Trace) -> None:
    stage.backup_files = run.backup_files
    for move in trace.moves:
        folders = dict(zip(("source", "target"), (os.path.realpath(os.path.dirname(path)) for path in move)))
        if folders["source"] != folders["target"] and folders not in stage.moves and not move[1].startswith(run.work_directory):
            stage.moves.append(folders)
    gone = tuple(path + "/" for path in (*trace.removed_folders, *(path for path, _ in trace.moves)))
    stage.may_need_plain_folders |= bool(stage.moves) or any(file.startswith(gone) for file in run.backup_files)


def _first_read_ns(stage: Stage, trace: Trace) -> int:
    """Returns when the script has begun to take the data out of the database, or 0 if that is not known."""
    readers = "|".join([DUMPS, *(re.escape(call.program) for call in Calls(stage).dumps())])
    begun = [one.time for one in trace.processes if re.fullmatch(readers, one.program) and not ONLY_ASKS & set(one.arguments)]
    data = tuple(str(mount["target"]) for mount in stage.mounts)
    begun = begun or [one.process.time for one in trace.accesses if one.call == "openat" and one.path.startswith(data)]
    return int(min(begun, default=0) * 1e9)


def _go_on(stage: Stage, run: Run, trace: Trace, files: dict[str, int]) -> None:
    stage.good_messages.append(run.record("messages"))
    if stage.next != "SECOND_NIGHT":
        stage.next, stage.first_files = "SECOND_NIGHT", files
        return
    if "restore" not in stage.given:
        restore_script.write(stage, files, _first_read_ns(stage, trace), run.work_directory)
    said = "\n".join([source.code_of(stage.sources), *(" ".join([call.program, *call.arguments]) for call in stage.calls)])
    # The long outage outlasts what `find` deletes by age.
    by_age = {int(days) for days in re.findall(r"-[mc]time \+(\d+)", said)}
    kept = {int("".join(groups)) for groups in re.findall(RETENTION, said)} - by_age
    stage.failed_nights = max([FAILED_NIGHTS_MIN, *(nights + 2 for nights in kept if nights <= RETENTION_MAX)])
    if not Calls(stage).deletions_of_newest() and any(map(YEAR_LAST.search, files)):
        stage.new_year_night = 2 + stage.failed_nights  # the last one of the good nights that outlast the retention
    stage.next, stage.first_files = "RESTORE" if "restore" in stage.given else "DONE", {}
