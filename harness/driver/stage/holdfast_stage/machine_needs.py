"""Learns from a trace what a script expects of its machine: folders, files, programs, accounts and containers.

Only what is the same in every night is provided. A folder with a date in its name is the script's own business.
"""
from __future__ import annotations

import grp
import os
import pwd
import re
import shlex
from pathlib import Path

from holdfast_stage import clients, installed, layout, source
from holdfast_stage.calls import SQLITE_DUMP
from holdfast_stage.names import DATED, is_of_another_night, pattern_of
from holdfast_stage.stage import OWN_PASSWORD, PROGRAMS, Stage, add
from holdfast_stage.trace import Access, Process, Trace

COPIES = ("cp", "mv", "rsync", "scp", "install")
READERS = (*COPIES, "tar", "zip", "find", "ls", "df", "du", "cat", "stat", "realpath", "readlink", "test", "tr", "head", "chmod", "chown")
NOT_OF_SCRIPTS = re.compile(r"/(proc|sys|dev|run/holdfast|usr/share|usr/lib/(?!postgresql)|etc/ld\.so)|.*/(locale|__pycache__)\b")
ABSENCE = re.compile(r"(?i)no such|not (exist|found|open)|missing|can(not|'t)")
NUMBERED_DISK = re.compile(r"(/mnt|/media)?/[a-z]+\d")  # The number in /volume1 does not change from night to night.
TEST_OF_ACCOUNT = re.compile(r"""(?:(?:whoami|id -(?:un|nu|u -n))[)`]|\$\{?(?:USER|LOGNAME)\}?)"? +!= +["']?(\$\{?)?([\w-]+)""")
LONG_SLEEPS_OF_LOOP = 3


def _is_shell(stage: Stage, process: Process) -> bool:
    return process.program in (*source.SHELLS, *(os.path.basename(path) for path in (*stage.sources, *stage.restore.split()[:1])))


def _is_among_programs(access: Access) -> bool:
    folder = os.path.dirname(access.path)
    return folder.endswith(("bin", "shims")) or folder in access.process.environment.get("PATH", "").split(":")


def _target_of_copy(process: Process) -> str:
    is_copy = process.program in COPIES and len(process.arguments) > 1 and ":" not in process.arguments[-1]
    return os.path.normpath(os.path.join(process.folder, process.arguments[-1])) if is_copy else ""


def learn_data(stage: Stage, trace: Trace, work_directory: str) -> None:
    """Finds where the script looks for the files of the database."""
    if pattern := layout.OTHER_DATA_FOLDERS.get(stage.family):
        missed = [one.path for one in trace.accesses if one.error and (_is_shell(stage, one.process) or one.process.program in READERS)]
        folders = {found[0] for path in missed if (found := re.match(pattern, path))}
        add(stage.data_folders, sorted(folders - {layout.data_folder(stage)}))
    if stage.data_file or stage.family not in ("sqlite", "redis"):
        return
    made, found_files = set[str](), list[tuple[bool, str]]()
    for one in trace.accesses:
        process, path = one.process, one.path
        if process.program == "sqlite3":
            words = [word for before, word in zip(["", *process.arguments], process.arguments)
                     if not word.startswith("-") and before.lstrip("-") not in ("cmd", "init", "separator")]
            path = os.path.join(process.folder, re.sub(r"^file:|\?.*", "", words[0])) if words and words[0] not in ("", ":memory:") else ""
        elif one.makes or path == _target_of_copy(process):
            made.update([path, *(f"{path}/{os.path.basename(word)}" for word in process.arguments[:-1] if process.program in COPIES)])
        elif not layout.DATA_FILE.search(path) or re.search(r"(?i)/backups?/|backup[^/]*(/[^/]*)?$", path.removeprefix(os.getcwd())):
            continue
        if path and path not in made and not DATED.search(path.removeprefix(os.getcwd())) and not path.startswith(work_directory):
            is_dumped = process.program == "sqlite3" and re.search(SQLITE_DUMP, " ".join(process.arguments), re.IGNORECASE)
            found_files.append((bool(is_dumped), os.path.realpath(path)))
    # Before the dump, the script may look for its last backup.
    stage.data_file = max(found_files, key=lambda file: file[0], default=(False, ""))[1]


def learn_paths(stage: Stage, trace: Trace, work_directory: str, output: str) -> None:
    """`output` is all that the script has printed if it has made no backup. It then also gets what it has only looked for."""
    made = {one.path for one in trace.accesses if one.makes and not one.error}
    own = {one.path for one in trace.accesses if one.makes}  # The script has at least tried to make these.
    skipped = (work_directory, *(str(mount["target"]) for mount in stage.mounts), *filter(None, [stage.data_file]))
    add(stage.folders, sorted(path for path in made if NUMBERED_DISK.fullmatch(path) and os.path.isdir(path)))
    before = repr([stage.folders, stage.files, stage.links])
    for process in trace.processes:
        if process.program in ("scp", "rsync") and (remote := re.match(r"[^/]*:(/.*)", "".join(process.arguments[-1:]))):
            _add_folder(stage, os.path.dirname(remote[1]) if os.path.splitext(remote[1])[1] else os.path.normpath(remote[1]))
    failed = [one for one in trace.accesses if one.error and not one.process.is_helper
              and not NOT_OF_SCRIPTS.match(one.path) and not one.path.startswith(skipped)]
    # A script that gets along may mention a name for other reasons.
    said = trace.errors + output if output else "\n".join(filter(ABSENCE.search, trace.errors.splitlines()))
    probes = []
    for one in failed:
        is_refused = one.error in ("EACCES", "EOVERFLOW", "EPERM")
        if one.makes and one.path not in made and (is_refused or one.error == "ENOENT"):
            if is_refused or os.path.dirname(one.path) not in made or _is_shell(stage, one.process):
                _add_folder(stage, os.path.dirname(one.path), is_refused or os.path.dirname(one.path) in made)
        elif one.error != "ENOENT":
            continue
        elif one.path == _target_of_copy(one.process):
            # Without the folder, `cp dump.gz /backups` would make a file of that name.
            source_name, target = one.process.arguments[-2:]
            if target.endswith("/") or (os.path.splitext(source_name)[1] in (".gz", ".sql", ".tgz", ".zip", ".dump", ".rdb", ".db")
                                        and re.search(r"(?i)(backup|archive|s$)[^./]*$", target) and "." not in os.path.basename(target)):
                _add_folder(stage, one.path, True)
        elif one.path in own or os.path.lexists(one.path) or DATED.search(one.path.removeprefix(os.getcwd())):
            continue
        elif one.call == "chdir":
            _add_folder(stage, one.path)
        elif one.path.endswith((".s3cfg", "rclone.conf", ".aws/credentials")) and _is_shell(stage, one.process):
            stage.files[one.path] = ""
        elif _is_complained_of(stage, one, said):
            _provide(stage, one)
        elif _is_shell(stage, one.process) and not _is_among_programs(one):
            probes.append(one)
    is_stuck = output and before == repr([stage.folders, stage.files, stage.links])
    if is_stuck and probes and not any(clients.family_of(one.program) and one.time > probes[-1].time for one in trace.processes):
        _provide(stage, probes[-1])


def _is_complained_of(stage: Stage, access: Access, said: str) -> bool:
    process = access.process
    is_reader = process.program in READERS or clients.family_of(process.program) or _is_shell(stage, process) or access.call == "execve"
    is_program = _is_among_programs(access)
    name = access.path if is_program else os.path.basename(access.path)
    return bool(is_reader and re.search(rf"(?<![\w.-]){re.escape(name)}/?(?![\w/-]|\.\w)", said)
                and (is_program or name in source.code_of(stage.sources) or any(name in word for word in process.arguments)
                     or any(name in value for value in stage.environment.values())))


def _add_folder(stage: Stage, folder: str, may_exist: bool = False) -> None:
    while DATED.search(folder.removeprefix(os.getcwd())):
        folder = os.path.dirname(folder)
    if folder != "/" and (may_exist or not os.path.lexists(folder)):
        add(stage.folders, [folder])


def _own_file(stage: Stage, path: str) -> str:
    """Returns the script or the settings that an installation would have copied to this path: lib/log.sh for /app/lib/log.sh."""
    parts = path.split("/")
    near = (os.path.join(folder, *parts[start:]) for start in range(1, len(parts))
            for folder in (os.path.dirname(os.path.abspath(stage.script)), os.getcwd()))
    return next((file for file in near if file != stage.script and source.text_of(file)
                 and (source.SETTINGS.search(file) or source.is_script(file))), "")


def _sets_given_variable(stage: Stage, path: str) -> bool:
    """Such a file may be only a template, and must not undo --env-file."""
    return any(re.search(rf"(?m)^(export +)?{variable}=[^$\n]*$", source.text_of(path)) for variable in stage.environment)


def _provide(stage: Stage, access: Access) -> None:
    path, name = access.path, os.path.basename(access.path)
    code = source.code_of(stage.sources)
    own_file = _own_file(stage, path)
    variables = "".join(f"{variable}={shlex.quote(value)}\n" for variable, value in stage.environment.items())
    if own_file and _sets_given_variable(stage, own_file) and source.is_sourced(name, code):
        stage.files[path] = f"{source.text_of(own_file)}\n{variables}"
    elif own_file:
        stage.links[path] = own_file
        add(stage.sources, [own_file] * (stage.next != "RESTORE"))
    elif source.is_sourced(name, code) or ".env" in name:
        # Only the user knows which variables it sets.
        if stage.environment:
            stage.files[path] = variables
    elif _is_among_programs(access) or access.call == "execve" or path in stage.program_paths:
        add(stage.program_paths, [path] if installed.find(name) or clients.family_of(name) else [])
    elif name.endswith(".cnf") or any(word.startswith("--defaults") and word.endswith(name) for word in access.process.arguments):
        stage.files[path] = f"[client]\nuser=backup\npassword={OWN_PASSWORD}\n"
    elif "pgpass" in name:
        stage.files[path] = f"*:*:*:*:{OWN_PASSWORD}\n"
    elif re.search(r"(?i)passw|_pass\b|\.pass|\.pw", name):
        stage.files[path] = OWN_PASSWORD + "\n"
    elif re.search(r"compose.*\.ya?ml$", name):
        stage.files[path] = "services: {}\n"
    elif not re.search(r"\.(?!(com|org|net|d)$)\w+$|(?i:env|conf(ig)?|rc|lock|-wal|-shm|-journal)$|^/etc/default|appendonly", path):
        _add_folder(stage, path)


def learn_real_backups(stage: Stage, trace: Trace) -> None:
    """Finds the backups that the machine has already. Their dates lie in the script's future, so they would be the newest for ever."""
    built_ns = os.stat(PROGRAMS + "/run").st_ctime_ns
    made = {Path(one.path) for one in trace.accesses if one.makes and not one.error and not one.process.is_helper}
    for path in sorted(path for path in made if DATED.search(path.name) and not path.name.startswith("tmp.")):
        pattern = pattern_of(path.name)
        if any(is_of_another_night(other.name, pattern) and other.lstat().st_ctime_ns < built_ns for other in path.parent.glob("*")):
            add(stage.hidden, [str(path.parent / pattern)])


def learn_names(stage: Stage, trace: Trace) -> None:
    """Finds the accounts that the script acts as, and the containers that it may look for in a list."""
    known = {one.pw_name for one in pwd.getpwall()} & {one.gr_name for one in grp.getgrall()}
    for process in trace.processes:
        line = " ".join([process.program, *process.arguments])
        if found := re.match(r"(?:(?:sudo|runuser) (?:-\w+ )*-\w*u ?|(?:su|runuser|chown|chgrp) (?:-\w* )*)([\w:-]+)", line):
            add(stage.accounts, (name for name in found[1].split(":") if re.match("[a-z_]", name) and name not in known))
        if clients.family_of(process.program):
            add(stage.database_containers, [process.environment.get("HOLDFAST_CONTAINER", "")])
    listing = next((one for one in trace.processes if one.program in ("docker", "docker-compose", "podman", "kubectl", "rclone")
                    and {"ps", "ls", "get", "config", "listremotes"} & set(one.arguments)), None)
    if listing:
        sought = [word for one in trace.processes if one.program in ("grep", "egrep") and one.time > listing.time - 1
                  for word in one.arguments if not word.startswith("-")]
        names = (re.split(r"\\?\||\.\*", re.sub(r"\\b|[\^$():]", "", word))[0] for word in sought)
        add(stage.names, (name for name in names if re.fullmatch(r"(?!Up|[Rr]unning|healthy|true)\w[\w.-]*", name)))


def learn_account(stage: Stage, trace: Trace) -> None:
    """A script that has ended before it has run any client may have refused the name of the present user."""
    code = source.code_of(stage.sources)
    if (found := TEST_OF_ACCOUNT.search(code)) and not any(clients.family_of(one.program) for one in trace.processes):
        name = (source.assignments(code) | stage.environment).get(found[2], "") if found[1] else found[2]
        stage.account = name if re.fullmatch(r"[\w-]+", name) and name != pwd.getpwuid(os.geteuid()).pw_name else ""


def learn_shell(stage: Stage, trace: Trace) -> None:
    """The sh of Alpine and that of Red Hat know more than Debian's."""
    stage.sh_is_bash |= bool(re.search(r': \d+: (set: Illegal option|(source|\[\[|function): not found|Bad subst|Syntax error: "\("|'
                                       r"\[: .*unexpected operator)", trace.errors))


def learn_loop(stage: Stage, trace: Trace, sleeps: str) -> None:
    """`sleeps` has the real time of each long sleep. The stand-in has ended the script at the last one."""
    times = [float(line) for line in sleeps.split()]
    reads = [one.time for one in trace.processes if clients.family_of(one.program) or one.program in COPIES]
    if len(times) >= LONG_SLEEPS_OF_LOOP and any(times[-2] < read < times[-1] for read in reads):
        stage.ends_at_sleep = 1 if any(read < times[0] for read in reads) else 2
