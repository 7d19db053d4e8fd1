"""Decides after each traced run what comes next: another stage, the next run, the end of the rehearsal, or a refusal.

A stage fits when the script has made a backup in two nights, and has asked for nothing new in either.
"""
from __future__ import annotations

import os
import re
from dataclasses import dataclass
from pathlib import Path

from holdfast_stage import clients, layout, machine_needs, restore_script, server_needs, source
from holdfast_stage.stage import Call, CannotTest, Stage, add
from holdfast_stage.trace import Trace

ROUNDS_MAX = 8
# So many failed nights outlast names of weekdays. A script that names a longer retention gets more, up to a month.
FAILED_NIGHTS_MIN, RETENTION_MAX = 9, 31
RETENTION = (r"(?i)(?:keep|ret(?:ain|ention)|max|rotat|count|copies|days)\w*\W{1,4}(\d+)|(?:tail|head) (?:-n ?)?[-+](\d+)|"
             r"(\d+) days?|NR ?> ?(\d+)|-g[te] (\d+)")
COMPLAINT = re.compile(r"error|fatal|denied|fail|unknown|no such|not |usage", re.IGNORECASE)
UPLOADING = {"cp", "put", "sync", "copy", "copyto", "move", "mv", "rcat"}
MISSING_PROGRAM = re.compile(r"([\w./+-]+): (?:command )?not found$|env: .([\w.+-]+).: No such file", re.MULTILINE)


@dataclass
class Run:
    """RehearsedRun of stage.proto."""

    work_directory: str
    has_server: bool
    succeeded: bool
    complaint: str
    changed_files: list[str]
    backup_files: list[str]

    def record(self, name: str) -> str:
        return source.text_of(f"{self.work_directory}/stage/{name}")

    def output(self) -> str:
        return source.text_of(self.work_directory + ("/command/output" if self.has_server else "/output"))

    def files(self) -> dict[str, int]:
        """Returns all that the nights have left, with the time of its last change."""
        kept = [path for folder in ("stage-buckets", "repository") for path in Path(self.work_directory, folder).rglob("*")]
        return {str(path): path.stat().st_ctime_ns for path in (*map(Path, self.changed_files), *kept)
                if path.is_file() and not path.is_symlink()}


def learn(stage: Stage, run: Run) -> None:
    trace = Trace(run.work_directory + "/stage/trace")
    if not trace.processes:
        raise CannotTest(f"strace can't follow the script here: {run.output()[-300:]}")
    restores = stage.next == "RESTORE"
    calls = _calls(stage, trace, restores)
    files = run.files()
    has_backup = run.succeeded and (restores or any(os.path.getsize(path) > restore_script.BYTES_MIN for path in files))
    before, machine_before = _machine_of(stage), _machine_of(stage, with_server=False)
    if not run.has_server:
        server_needs.learn_system(stage, trace)
    server_needs.learn_server(stage, trace, run.succeeded)
    machine_needs.learn_data(stage, trace, run.work_directory)
    layout.complete(stage)
    machine_needs.learn_paths(stage, trace, run.work_directory, "" if has_backup else run.output() + "\n")
    machine_needs.learn_real_backups(stage, trace)
    machine_needs.learn_names(stage, trace)
    machine_needs.learn_loop(stage, trace, run.record("long-sleeps") if run.has_server else "")
    add(stage.s3_clients, (name for name in ("aws", "s3cmd", "rclone", "mc") if re.search(
        rf"(?<![\w.-]){name}(?![\w./-])", "\n".join([source.code_of(stage.sources), stage.restore, *(call.program for call in calls)]))))
    layout.complete(stage)

    if not run.has_server:
        has_asked = any(clients.family_of(call.program) for call in calls)
        stage.rounds += 1
        if has_asked or machine_before == _machine_of(stage, with_server=False) or stage.rounds == ROUNDS_MAX:
            stage.next, stage.rounds = "SERVER", 0
        if stage.next == "SERVER" and not stage.system:
            raise _refusal(stage, run, trace, "runs no tool of a database that Holdfast knows", "--system and --database name it")
    elif before != _machine_of(stage) and stage.rounds < ROUNDS_MAX:
        stage.next, stage.rounds = "START_OVER", stage.rounds + 1
        stage.calls, stage.good_messages = [], []
    else:
        stage.calls += calls
        if restores:
            _check_restore(stage, run, trace)
            stage.next = "DONE"
        else:
            _check_night(stage, run, trace, has_backup)
            _note_writes(stage, run, trace)
            stage.why_no_crash = _why_no_crash(stage, run, trace)
            _go_on(stage, run, files)


def _machine_of(stage: Stage, with_server: bool = True) -> str:
    """Returns a text that changes if the machine has to be built anew."""
    logins = [login for login in stage.logins if login[:2] not in (("postgres", ""), ("root", ""), ("default", "holdfast"))]
    return repr([stage.data_file, stage.folders, stage.files, stage.program_paths, stage.accounts, stage.names, *with_server * [
        stage.databases, stage.idle_databases, logins, stage.replica_set, stage.mounts, stage.hosts, stage.addresses, stage.ports,
        stage.sockets, stage.ends_at_sleep, stage.hidden, stage.s3_clients]])


def _calls(stage: Stage, trace: Trace, restores: bool) -> list[Call]:
    """Bash tells the line of each call. For other shells it is looked up in the text."""
    sources = stage.sources
    if restores:
        sources = [os.path.abspath(word) for word in re.findall(r"[^\s'\"]+", stage.restore) if source.text_of(word)]
    beside = os.path.dirname(stage.script)
    add(sources, (one.path for one in trace.accesses if one.call == "openat" and not one.error and not one.makes
                  and one.path.startswith((beside + "/", os.getcwd() + "/")) and re.search(r"\.(sh|bash|env|conf|config|cfg)$", one.path)))
    calls = []
    for process in trace.processes[1:]:
        if process.is_helper:
            continue
        name, _, line = process.environment.get("HOLDFAST_LINE", "").rpartition(":")
        file = next((path for path in sources if os.path.basename(path) == os.path.basename(name)), "")
        place = (file, source.first_line_of(file, int(line))) if file else source.locate(process.program, process.arguments, sources)
        calls.append(Call(process.program, process.arguments, *place, restores))
    return calls


def _refusal(stage: Stage, run: Run, trace: Trace, what: str, advice: str = "") -> CannotTest:
    errors = [line for line in trace.errors.splitlines() if line.strip() and not line.startswith("+")]
    said = [line for line in (*run.output().splitlines(), *errors) if COMPLAINT.search(line)]
    last = (said[:1] or errors[-1:] or run.output().splitlines()[-1:] or [run.complaint * (not run.succeeded)])[0].strip()
    unset = source.unset_variables(source.code_of(stage.sources), os.environ | stage.environment)
    if missing := MISSING_PROGRAM.search(trace.errors):
        advice = f"install {missing[1] or missing[2]}, or name its folder with --programs"
    elif re.search(r"(?i)usage|\b\$?[12]: (unbound|parameter)", last):
        advice = "its arguments belong into --restore" if stage.next == "RESTORE" else "its arguments follow its name"
    elif re.search(r"\broot\b(?!')|sudo", last) and os.geteuid() != 0:
        advice = "run Holdfast as root"
    elif unset and stage.next != "RESTORE":
        advice = f"--env-file gives it variables, of which it lacks {', '.join(sorted(unset, key=lambda name: name not in last)[:6])}"
    name = "the command of --restore" if stage.next == "RESTORE" else os.path.basename(stage.script)
    return CannotTest(f"{name} {what}" + (f": {stage.shown(last)[:300]}" if last else "") + (f"; {advice}" if advice else ""))


def _has_touched_server(stage: Stage, run: Run, trace: Trace) -> bool:
    data = (run.work_directory + "/node-1/", *(str(mount["target"]) for mount in stage.mounts))
    return bool(clients.requests_of(stage.family, trace) or any(one.path.startswith(data) for one in trace.accesses)
                or any(port in (layout.PORTS.get(stage.family), *stage.ports) for _, port in trace.endpoints))


def _check_night(stage: Stage, run: Run, trace: Trace, has_backup: bool) -> None:
    when = " in its second night" if stage.next == "SECOND_NIGHT" else ""
    if not run.succeeded or MISSING_PROGRAM.search(trace.errors):
        raise _refusal(stage, run, trace, f"fails{when} without any fault",
                       "--env-file, --database and --system correct what Holdfast has assumed")
    if not _has_touched_server(stage, run, trace):
        raise _refusal(stage, run, trace, f"succeeds{when} without touching the server under test", "--system and --database name it")
    if re.search(r"(?i)access denied|can't connect|unknown database|FATAL:|could not (connect|translate)|WRONGPASS|NOAUTH|auth\w* failed",
                 re.sub(r".*(template0|_schema).*", "", trace.errors)):
        raise _refusal(stage, run, trace, "exits with 0, but does not get into the server under test", "--env-file gives it a login")
    for process in trace.processes:
        is_upload = process.program in stage.s3_clients and UPLOADING & set(process.arguments)
        if process.status and (is_upload or process.program == "scp"):
            raise _refusal(stage, run, trace, f"exits with 0, but its {process.program} fails without any fault")
    if not has_backup:
        raise _refusal(stage, run, trace, "exits with 0, but leaves no backup outside the server's own folder")


def _check_restore(stage: Stage, run: Run, trace: Trace) -> None:
    """Any other failure of a restore is a finding."""
    if re.search("(?i)resource busy", trace.errors):
        raise _refusal(stage, run, trace, "moves or removes the folder of the data, which is a mount point here", "let it empty the folder")
    if MISSING_PROGRAM.search(trace.errors) or not _has_touched_server(stage, run, trace):
        raise _refusal(stage, run, trace, "does not reach the server under test", "it has to take the newest backup without asking")


def _why_no_crash(stage: Stage, run: Run, trace: Trace) -> str:
    if stage.family == "redis":
        return "without an AOF, a crash loses writes by design"
    stops = any(process.path == run.work_directory + "/command/stop" for process in trace.processes)
    return "the script stops the server" if stops and not clients.requests_of(stage.family, trace) else ""


def _note_writes(stage: Stage, run: Run, trace: Trace) -> None:
    stage.backup_files = run.backup_files
    for move in trace.moves:
        folders = dict(zip(("source", "target"), (os.path.realpath(os.path.dirname(path)) for path in move)))
        if folders["source"] != folders["target"] and folders not in stage.moves and not move[1].startswith(run.work_directory):
            stage.moves.append(folders)
    gone = tuple(path + "/" for path in (*trace.removed_folders, *(path for path, _ in trace.moves)))
    stage.may_need_plain_folders |= bool(stage.moves) or any(file.startswith(gone) for file in run.backup_files)


def _go_on(stage: Stage, run: Run, files: dict[str, int]) -> None:
    stage.good_messages.append(run.record("messages"))
    if stage.next != "SECOND_NIGHT":
        stage.next, stage.first_files = "SECOND_NIGHT", files
        return
    if "restore" not in stage.given:
        restore_script.write(stage, files, run.work_directory)
    said = "\n".join([source.code_of(stage.sources), *(" ".join([call.program, *call.arguments]) for call in stage.calls)])
    # The long last night outlasts what `find` deletes by age.
    by_age = {int(days) for days in re.findall(r"-[mc]time \+(\d+)", said)}
    kept = {int("".join(groups)) for groups in re.findall(RETENTION, said)} - by_age
    stage.failed_nights = max([FAILED_NIGHTS_MIN, *(nights + 2 for nights in kept if nights <= RETENTION_MAX)])
    stage.next, stage.first_files = "RESTORE" if "restore" in stage.given else "DONE", {}
