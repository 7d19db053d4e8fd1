"""Raises CannotTest if a run of the rehearsal shows that no stage fits the script, and says what would help."""
from __future__ import annotations

import collections
import os
import re

from holdfast_stage import clients, layout, source
from holdfast_stage.rehearsed_run import Run
from holdfast_stage.server_needs import UNKNOWN_COLUMN, UNKNOWN_TABLE
from holdfast_stage.stage import CannotTest, Stage
from holdfast_stage.trace import Trace

COMPLAINT = re.compile(r"error|fatal|denied|fail|unknown|no such|not |usage", re.IGNORECASE)
ENDS_SCRIPT = re.compile(r"unbound variable|parameter not set|[Ss]yntax error|^[\w.]+Error: ")
ALARM = re.compile(r"(?im)^.*((?<![^\w-]0 )(?<!^0 )(?<!\bno )\b(backup|dump|verification|check) (has )?failed\b"
                   r"(?!\W*(0|no|none|false)\b|: *$)|/fail\b)")
UPLOADING = {"cp", "put", "sync", "copy", "copyto", "move", "mv", "rcat"}
MISSING_PROGRAM = re.compile(r"([\w./+-]+): (?:command )?not found$|env: .([\w.+-]+).: No such file", re.MULTILINE)
MISSING_MODULE = re.compile(r".*(?:No module named|Cannot find module) '([^']+)'")
ODD_NAME = re.compile(r"""(?i)["'`.](back|audit)( |["'`])""")  # The sample has "Back Office" and "Audit Log".
MEND = "look whether it does so in production too"
PROMPTS_MAX = 50
LAST_PROGRAMS = 8  # The one that has ended a script is among so many; the others report that and clean up.


def refusal(stage: Stage, run: Run, trace: Trace, what: str, advice: str = "") -> CannotTest:
    errors = [line for line in trace.errors.splitlines() if line.strip() and not line.startswith("+")]
    said = sorted(filter(COMPLAINT.search, (*run.output().splitlines(), *errors)), key=lambda line: "warn" in line.lower())
    said = [line for line in errors[-1:] if ENDS_SCRIPT.search(line)] or said
    last = (said[:1] or errors[-1:] or run.output().splitlines()[-1:] or [run.complaint * (not run.succeeded)])[0].strip()
    code = source.code_of(filter(source.is_shell_script, stage.sources))
    # A script that tests a variable either names it in its complaint, or gets along without it.
    unset = [name for name in source.unset_variables(code, trace.processes[0].environment | stage.environment)
             if not stage.environment or name in run.output() or not re.search(rf"\[ [^]]*\$\{{?{name}\b", code)]
    failed = [one for one in trace.processes if one.status and clients.family_of(one.program)]
    if failed and failed[-1].program not in last and not MISSING_PROGRAM.search(last):
        last += f" ({failed[-1].program} has exited with {failed[-1].status})"
    if missing := MISSING_PROGRAM.search(trace.errors):
        advice = _how_to_get(stage, missing[1] or missing[2])
    elif missing := MISSING_MODULE.search(trace.errors):
        last, advice = missing[0], f"install the module {missing[1]}"
    elif not run.succeeded and "pipefail" in code and (cut := [one for one in trace.processes[-LAST_PROGRAMS:] if one.has_lost_reader]):
        advice = (f"under pipefail, {cut[-1].program} fails when its reader ends early, as `grep -q` and `head` do. "
                  "That can happen in production too, so read all: `grep ... >/dev/null`")
    elif names := [name for one in trace.processes[-LAST_PROGRAMS:] if one.program == "printenv" and one.status for name in one.arguments]:
        advice = f"--env-file gives it {names[-1]}, which printenv has not found"
    elif re.search(r"(?i)server does(n't| not) support (SSL|it)", trace.errors):
        advice = "the server here has no TLS, so give it settings that do not require that"
    elif failed and ODD_NAME.search(last):
        advice = "the sample has names with blanks and capitals, which it has to quote"
    elif stage.next != "RESTORE" and re.search(f"{UNKNOWN_TABLE.pattern}|{UNKNOWN_COLUMN.pattern}", trace.errors):
        advice = "`holdfast run --save` with --load gives it the tables of its application"
    elif re.search(r"\d: (unexpected EOF|syntax error near|syntax error: unexpected)", last):
        advice = "its shell can't read it, and `bash -n` shows where"
    elif failed and f"Usage: {failed[-1].program}" in last:
        advice = f"{failed[-1].program} lacks an argument, so look for an empty variable; --env-file gives it variables"
    elif re.search(r"(?i)usage|\b\$?[12]: (unbound|parameter)", last):
        advice = "its arguments belong into --restore" if stage.next == "RESTORE" else "its arguments follow its name"
    elif unbound := re.search(r"(\w*[a-z]\w*): (unbound variable|parameter not set)", last):
        advice = f"--env-file gives it {unbound[1]}, unless that name is misspelt"
    elif re.search(r"\broot\b(?!')|sudo", last) and os.geteuid() != 0:
        advice = "run Holdfast as root"
    elif unset and stage.next != "RESTORE" and advice != MEND:
        advice = f"--env-file gives it variables, of which it lacks {', '.join(sorted(unset, key=lambda name: name not in last)[:6])}"
    if "save" in stage.given:  # That command has neither --env-file nor --database.
        advice = advice.replace("--env-file gives", "NAME=value before the script gives") * ("--database" not in advice)
    name = "the command of --restore" if stage.next == "RESTORE" else os.path.basename(stage.script)
    return CannotTest(f"{name} {what}" + (f": {stage.shown(last)[:300].rstrip('.')}" if last else "") + (f"; {advice}" if advice else ""))


def _how_to_get(stage: Stage, program: str) -> str:
    libraries = [path for path in stage.files if path.endswith((".sh", ".bash"))]
    if libraries and not clients.family_of(program):
        return f"put {os.path.basename(libraries[0])} beside it if that defines {program}, or else install that program"
    if program.endswith(".sh"):
        return "put that script there"
    return f"install {program}, or name its folder with --programs"


def _has_touched_server(stage: Stage, run: Run, trace: Trace) -> bool:
    data = (run.work_directory + "/node-1/", *(str(mount["target"]) for mount in stage.mounts))
    return bool(clients.requests_of(stage.family, trace) or any(one.path.startswith(data) for one in trace.accesses)
                or any(port in (layout.PORTS.get(stage.family), *stage.ports) for _, port in trace.endpoints))


def check_night(stage: Stage, run: Run, trace: Trace, has_backup: bool) -> None:
    when = " in its second night" if stage.next == "SECOND_NIGHT" else ""
    if not run.succeeded or MISSING_PROGRAM.search(trace.errors):
        raise refusal(stage, run, trace, f"fails{when} without any fault",
                      "if it works in production, --env-file, --database and --system correct what Holdfast has assumed")
    if not _has_touched_server(stage, run, trace):
        raise refusal(stage, run, trace, f"succeeds{when} without touching the server under test", "--system and --database name it")
    if re.search(r"(?i)access denied|can't connect|unknown database|FATAL:|could not (connect|translate)|WRONGPASS|NOAUTH|auth\w* failed",
                 re.sub(r".*(template0|_schema).*", "", trace.errors)):
        raise refusal(stage, run, trace, "exits with 0, but does not get into the server under test", "--env-file gives it a login")
    for process in trace.processes:
        is_upload = process.program in stage.s3_clients and UPLOADING & set(process.arguments)
        if process.status and (is_upload or process.program == "scp"):
            raise refusal(stage, run, trace, f"exits with 0, but its {process.program} fails without any fault", MEND)
    if alarm := ALARM.search(run.record("messages")):
        raise CannotTest(f"{os.path.basename(stage.script)} reports a failure{when} without any fault: {alarm[0][-200:]}; {MEND}")
    if not has_backup:
        raise refusal(stage, run, trace, "exits with 0, but leaves no backup outside the server's own folder")


def check_restore(stage: Stage, run: Run, trace: Trace) -> None:
    """Any other failure of a restore is a finding."""
    if re.search("(?i)resource busy", trace.errors):
        raise refusal(stage, run, trace, "moves or removes the folder of the data, which is a mount point here", "let it empty the folder")
    if MISSING_PROGRAM.search(trace.errors) or not _has_touched_server(stage, run, trace):
        raise refusal(stage, run, trace, "does not reach the server under test", "it has to take the newest backup without asking")
    if not run.succeeded and "save" in stage.given and not stage.needs_stage:  # It may have been written for the plain machine.
        raise refusal(stage, run, trace, "fails")


def check_prompts(stage: Stage, run: Run) -> None:
    """A menu that gets no answer prints itself for ever."""
    counts = collections.Counter(filter(str.strip, run.output().splitlines()))
    if max(counts.values(), default=0) > PROMPTS_MAX and re.search(r"(?m)^\s*(read|select) ", source.code_of(stage.sources)):
        raise CannotTest(f"{os.path.basename(stage.script)} asks for input again and again; try a script that pipes the answers into it")
