"""Names the mistake behind a failing entry of the list of faults: its line, what it costs, and the remedy.

A remedy follows from the code of the violation, the fault, and the program with its arguments. A wrong remedy is worse than none, so
scenarios/backups/try_test.py applies each kind.
"""
from __future__ import annotations

import re
from typing import NamedTuple

from holdfast_stage import clients, source
from holdfast_stage.calls import UPLOADS, Calls
from holdfast_stage.failure import Failure
from holdfast_stage.stage import Call, Stage, distinct

# For kinds of objects: what they are called, the options that leave them out, and the spellings of the option that saves them.
OMISSIONS = {
    "routine": ("stored routines", "skip-routines", "routines R"), "event": ("events", "skip-events", "events E"),
    "trigger": ("triggers", "skip-triggers", ""), "owner": ("owners", "no-owner|O", ""),
    "access list": ("grants", "no-acl|no-privileges|x", ""), "default access list": ("grants", "no-acl|no-privileges|x", ""),
    "comment": ("comments", "no-comments", ""), "large object": ("large objects", "no-blobs|no-large-objects|B", "")}
LEAVES_OUT_DATA = {"postgres": r"schema-only|s|(exclude-)?(schema|table)(-data)?|[nNtT]", "mariadb": r"no-data|d|ignore-table|where|w"}
# For each family: the option that gives a dump one moment, and the remedy.
SNAPSHOTS = {"mariadb": ("single-transaction", "Add `--single-transaction`."),
             "mongodb": ("oplog", "Dump a replica set as a whole, with `--oplog` and without `--db`.")}
THROUGH_CAT = "Let a program write the file that notices this: `set -o pipefail; {} ... | cat >FILE || exit 1`."
WORKAROUNDS = {"pg_dump-last-write": THROUGH_CAT.format("pg_dump"),
               "mongodb-last-write": "Let gzip write the file: `set -o pipefail; mongodump ... --archive | gzip >FILE`."}
# Only flags of `holdfast run` add these.
OF_FURTHER_FAULTS = {"TWICE": "Two backups at once spoil each other."} | dict.fromkeys(
    ("POWER", "POWER_AFTER"), "A backup that has succeeded does not survive a power loss.")
USE_BACKUP = 'Use `sqlite3 FILE ".backup COPY"`.'
DELETE_LATER = "Delete old backups only after the new one has succeeded."
PIPE = r"(?<![|>])\|(?!\|)"
PIPE_IN_INNER_SHELL = rf"""(\w*sh -\w*c|su .*-c|ssh .*) +(["'])((?!\2).)*{PIPE}"""


class Mistake(NamedTuple):
    call: Call
    title: str
    cost: str
    remedy: str = ""


def mistake_of(stage: Stage, failure: Failure) -> Mistake:
    calls = Calls(stage)
    if failure.resembles:
        defect = failure.resembles[0]
        call = calls.struck(failure) if clients.family_of(failure.program) else calls.reader()
        return Mistake(call, "The backup meets a known defect of its tool.", defect, WORKAROUNDS.get(defect.split(":")[0], ""))
    if failure.code.startswith(("backup.changes", "backup.destroys", "database.")):
        return Mistake(calls.nowhere, "The original database is changed.", f"{failure.wrong}: {failure.evidence[0]}")
    if title := OF_FURTHER_FAULTS.get(failure.facts.get("kind", "")):
        return Mistake(calls.nowhere, title, failure.summary)
    if failure.needs_fault and failure.code.endswith("hides-failure"):
        return _hidden_failure(Calls(stage, restores=failure.code.startswith("restore.")), failure)
    if failure.needs_fault:
        return _spoilt(stage, calls, failure)
    return (_omission(stage, calls, failure) or _wrong_dump(stage, calls, failure) or _wrong_copy(stage, calls, failure)
            or _unexplained(stage, calls, failure))


def _options(call: Call) -> list[str]:
    return list(clients.split_options(call.program, call.arguments)[0]) if clients.family_of(call.program) else []


def _spelt(options: list[str]) -> str:
    return "`" + " ".join(("-" if len(name) == 1 else "--") + name for name in distinct(options)) + "`"


# --- Mistakes that a fault shows.

def _hidden_failure(calls: Calls, failure: Failure) -> Mistake:
    call = calls.struck(failure)
    if failure.has_program_succeeded and call.program and not call.restores:
        writes_one_file = failure.is_of_write and re.fullmatch("(mysql|mariadb-)dump", call.program) and len(call.written) == 1
        return Mistake(call, f"{call.program} itself hides its failure.", f"{failure.fault}, it exited with 0, and {failure.outcome()}",
                       THROUGH_CAT.format(call.program) if writes_one_file else "")
    programs = [one.program for one in calls.on_line_of(call)]
    is_query = re.fullmatch("psql|mysql|mariadb|.*-cli", call.program) and all(dump.place != call.place for dump in calls.dumps())
    what = ("restore" if call.restores else "query" if is_query else "dump" if any(map(clients.family_of, programs)) else
            "upload" if any(re.fullmatch(UPLOADS, program) for program in programs) else "step")
    if call.restores and call.program == "psql" and not failure.program and "ON_ERROR_STOP" not in source.code_of([call.file]):
        remedy = "psql goes on after errors. Add `-v ON_ERROR_STOP=1`."
    elif call.line and source.is_shell_script(call.file) and not failure.has_program_succeeded:
        remedy = _how_to_report(call)
    else:
        remedy = ""
    return Mistake(call, f"A failed {what} is reported as a success.",
                   f"{failure.fault}, the script exited with 0, and {failure.outcome()}", remedy)


def _test_exits(call: Call) -> bool:
    """Returns whether the test of the call's status leads to an `exit`, itself or through a function."""
    rest = [text for number, text in source.lines_of(call.file).items() if number >= call.line]
    opening = re.search(r"\bif\b|\{$", "\n".join(rest[:1] if "||" in rest[0] else rest[:3]), re.MULTILINE)
    branch = re.split(r"(?m)\bfi\b|^\s*\}", "\n".join(rest))[0] if opening else "\n".join(rest[:2])
    return bool(re.search(r"\bexit +[^0]", source.with_functions(branch, call.file)))


def _how_to_report(call: Call) -> str:
    """REQUIRES: the call's program has exited with an error."""
    code, lines = source.code_of([call.file]), source.lines_of(call.file)
    program = source.pattern_of(call.program, code)
    # A pipe that only makes an argument is not the call's own.
    line = re.sub(r"`[^`]*`|\$\([^()]*\)", lambda inner: inner[0] if re.search(program, inner[0]) else "", lines.get(call.line, ""))
    following = next((text for number, text in lines.items() if number > call.line), "")
    if re.match(r"\s*(function +)?\w+ *\(\) *\{", line):
        return ""  # What follows this line would not belong to the function.
    kept = re.match(r"\s*(?:local +)?(\w+)=", following)
    if kept and not re.search(rf"((\[ |\(\().*|\b(test|case|exit|return)\W+)\b{kept[1]}\b", code):
        following = ":"  # The status is kept, but never tested.
    is_tested = re.search(r"^\s*(el)?if\b|\|\||\$\?|PIPESTATUS", line) or re.search(r"\$\?|PIPESTATUS", following)
    switches = re.findall(r"([-+])\w*o pipefail", "\n".join(text for number, text in lines.items() if number <= call.line))
    has_pipefail = switches[-1] == "-" if switches else "pipefail" in code
    ends_script = _test_exits(call) if is_tested else (source.has_errexit(call.file, call.line) and "&&" not in line) or not following
    then = "let the branch for the failure end with `exit 1`" if is_tested else "end the line with `|| exit 1`"
    if may_retry := source.may_be_tried_again(call.file, call.line, program):
        # `|| exit 1` would end the tries, and the text does not tell reliably what happens after the last one.
        then, ends_script = "make sure that `exit 1` follows when the command has failed and is not tried again", False
    if call.subshells > len(re.findall(r"[(`]", re.split(program, line)[0])):
        then = f"{'mind that the failure' if ends_script else then + '. That'} ends only a subshell, so test its status too"
        then += ", with `set -o pipefail`" * bool(not has_pipefail and re.search(r"\|&? *(tee|logger)\b", code))
        ends_script = False
    ending = "." if ends_script else f", and {then}."
    if source.LOSES_STATUS.match(line):
        return "The status of this substitution is lost. Assign it by itself, with `set -o pipefail`: `value=$(...) || exit 1`."
    if re.search(rf"[<>]\([^()]*({program})", line):
        return "The status of a process substitution is lost. Use a pipe with `set -o pipefail`, or a temporary file" + ending
    if re.search(PIPE_IN_INNER_SHELL, line) and "pipefail" not in line:
        return "The inner shell has its own options. Run the pipe with `bash -o pipefail -c`" + ending
    tested = re.findall(r"PIPESTATUS\[(\d)\]", line + following)
    if tested and str(len(re.findall(PIPE, re.split(program, line)[0]))) not in tested:
        return "That tests only one program of the pipe. Use `set -o pipefail`, test `$?`" + ending
    if re.search(PIPE, line) and not has_pipefail and not tested:
        return "A pipe has the status of its last program. Use bash with `set -o pipefail`" + ending
    if line.endswith("&"):
        return "`wait` alone ignores the status of a job. Use `wait $! || exit 1`."
    trap = source.with_functions("\n".join(re.findall(r"\btrap (?:(?!\btrap [^-]).)* (?:EXIT|(?<!\bexit )0)\b", code)), call.file)
    may_pass_on = "$?" in re.sub(r"""\b(echo|printf|log\w*) ("[^"]*"|[^;&|\n])*""", "", trap)  # It does more than print the status.
    if (ends_script or (may_retry and not may_pass_on)) and re.search(r"\bexit 0", trap):
        return "The trap for EXIT replaces the status. Leave out its `exit 0`" + ending
    return f"The script goes on after the failure. {then[0].upper()}{then[1:]}."


def _names_restored_copy(stage: Stage, call: Call) -> bool:
    if any(copy.startswith("s3:") for copy in stage.restored):
        return bool(re.search(rf"\b({UPLOADS}|s3(api)?)\b", f"{call.program} {source.lines_of(call.file).get(call.line, '')}"))
    return any(copy.startswith(word) for copy in stage.restored for word in call.arguments[:1])


def _spoilt(stage: Stage, calls: Calls, failure: Failure) -> Mistake:
    # No object is old enough for these in a rehearsal.
    removals_in_s3 = calls.in_text(r"\bs3 +rm\b|\bs3cmd\b.* (del|rm) |delete-object")
    by_age = [*filter(calls.may_take_backups, calls.of("find", "-[mca](time|min)|newer")), *calls.of("tmpreaper|tmpwatch"),
              *calls.of(UPLOADS, "--min-age|--older-than"), *removals_in_s3]
    others = [*filter(calls.may_take_backups, calls.of("find", r"-delete|\brm\b") + calls.of("rm")), *calls.of("xargs", r"\brm\b"),
              *calls.deletions_in_other_languages()]
    has_one_name = any("*" not in copy for copy in stage.restored)
    # Without a year in the names, a night may overwrite the backup of the week before.
    is_deleted = by_age or others or "incomplete" not in failure.outcome() or any("2023" in file for file in stage.backup_files)
    if failure.failed_nights > 1 and not has_one_name and is_deleted:
        deletion = max([*by_age, *calls.deletions_by_count(), *others, calls.nowhere], key=lambda call: _names_restored_copy(stage, call))
        return Mistake(deletion, "Failed nights delete the last good backup.",
                       f"after a row of nights in which {failure.fault}, {failure.outcome()}", DELETE_LATER)
    title, cost = "A failed night spoils the last good backup.", f"{failure.fault}, and then {failure.outcome()}"
    if removals := [call for call in calls.before(calls.reader()) if call in others and call not in by_age]:
        return Mistake(removals[-1], title, cost, DELETE_LATER)
    if "restore" in stage.given:
        title = "After a failed night, the restore does not find a good backup."
    return Mistake(calls.struck(failure), title, cost, "Write under a temporary name, and rename the file when it is complete.")


# --- Mistakes that need no fault. Each function returns None if the failure is not of its kind.

def _omission(stage: Stage, calls: Calls, failure: Failure) -> Mistake | None:
    if re.search("user_version|application_id", failure.wrong) and re.search(r"""[ "'\n]\.dump\b""", source.code_of(stage.sources)):
        return Mistake(calls.reader(), "`.dump` does not save user_version and application_id.", failure.wrong,
                       "Tools for migrations rely on them. " + USE_BACKUP)
    kinds = failure.facts.get("wrong_kinds", "").split(",")
    if "table" in kinds or "row" in kinds:
        return None
    for call in (*calls.dumps()[:1], *Calls(stage, restores=True).of("pg_restore")):
        names, removed, added = list[str](), list[str](), list[str]()
        for name, leaves_out, saves in (omission for kind, omission in OMISSIONS.items() if kind in kinds):
            harmful = [option for option in _options(call) if re.fullmatch(leaves_out, option)]
            lacking = [] if set(saves.split()) & set(_options(call)) else saves.split()[:1]
            if harmful or lacking:
                names, removed, added = distinct([*names, name]), removed + harmful, added + lacking
        if names:
            listed = " and ".join(filter(None, [", ".join(names[:-1]), names[-1]])).capitalize()
            missing = [line.partition(" is missing")[0] for line in failure.evidence if " is missing" in line]
            steps = [f"{verb} {_spelt(options)}." for verb, options in (("Leave out", removed), ("Add", added)) if options]
            return Mistake(call, f"{listed} are not {'restored' if call.restores else 'saved'}.",
                           "Missing after the restore: " + ", ".join(missing[:3]) if missing else failure.wrong, " ".join(steps))
    return None


def _narrowing(stage: Stage, call: Call, failure: Failure) -> list[str]:
    """Returns the options that leave out data. One that excludes by name counts only if the call names what is missing."""
    names = [re.split("[=.]", word)[-1].strip('"*') for word in call.arguments]
    is_named = any(name and name not in stage.databases and name in failure.wrong for name in names)
    return [option for option in _options(call) if re.fullmatch(LEAVES_OUT_DATA.get(stage.family, ""), option)
            and (is_named or not re.match("exclude|ignore|[NT]", option))]


def _wrong_dump(stage: Stage, calls: Calls, failure: Failure) -> Mistake | None:
    dump = calls.reader()
    if failure.is_of_mixed_moments and calls.dumps():
        option, remedy = SNAPSHOTS.get(stage.family, ("", ""))
        return Mistake(dump, "The backup is not of one moment.", failure.wrong.partition(": ")[2],
                       "" if option in _options(dump) else remedy)
    for call in (dump, *Calls(stage, restores=True).of("pg_restore")):
        if "missing" in failure.code and (narrowing := _narrowing(stage, call, failure)):
            return Mistake(call, f"A part of the database is not {'restored' if call.restores else 'saved'}.", failure.wrong,
                           f"Leave out {_spelt(narrowing)}.")
    for call in calls.terminals():
        if call.place == dump.place:
            return Mistake(call, "A terminal damages the dump.", failure.outcome(),
                           "A terminal turns each LF into CR LF, and mixes warnings into the data. Leave out `-t`.")
    return None


def _wrong_copy(stage: Stage, calls: Calls, failure: Failure) -> Mistake | None:
    # With its variables, a script has ways to hold the files still that its text does not show.
    if stage.next != "DONE" and re.search(r"(?i)HOLDFAST_(STOP|IMAGE)|\block|fsyncLock|backup.sta|begin|append|aof",
                                          source.code_of(stage.sources)):
        return None
    may_be_of_restore = "restore" in stage.given and failure.code == "restore.command-fails"
    if calls.dumps() or calls.reads_stopped_server() or may_be_of_restore or not calls.copies_of_data():
        return None
    if stage.family != "redis":
        remedy = "The newest writes are only in the WAL. " + USE_BACKUP if stage.system == "sqlite" else "Stop the server for the copy."
        return Mistake(calls.reader(), "The files of a running database are copied.", failure.outcome(), remedy)
    if not failure.is_too_old or calls.of(".*-cli", r"\bsave\b"):
        return None
    why = "No fixed time is sure to be enough for `BGSAVE`." if calls.of(".*-cli", "bgsave") else "Without an AOF, Redis may wait an hour."
    return Mistake(calls.reader(), "The file is copied before Redis has saved it.", "the backup lacks the writes since the previous save",
                   why + " Run `SAVE` before the copy.")


def _unexplained(stage: Stage, calls: Calls, failure: Failure) -> Mistake:
    if failure.failed_nights and not failure.fault:
        cause = "the whole command was killed" if failure.is_of_whole_command else f"{failure.program} had failed"
        return Mistake(calls.nowhere, "A failed night leaves something behind that spoils the next one.",
                       f"after {cause}, the next night exited with 0, and {failure.outcome()}")
    if "restore" in stage.given and failure.code == "restore.command-fails":
        return Mistake(Calls(stage, restores=True).nowhere, "A backup that has succeeded does not restore.", failure.outcome())
    if "restore" in stage.given:
        return Mistake(calls.nowhere, "This script and the restore command do not bring the database back.", failure.outcome())
    if failure.is_too_old and failure.night > 2 and len(deletions := calls.deletions_of_own_night(failure.night)) == 1:
        return Mistake(deletions[0], "The rotation deletes the newest backup.", f"after night {failure.night}, only older backups are left",
                       "Choose the oldest ones by their times, as `ls -t ... | tail -n +N` does.")
    if failure.is_too_old:
        return Mistake(calls.nowhere, "A night succeeds without a new backup.", f"no new file matches {', '.join(stage.restored)}")
    if failure.night > 2:
        return Mistake(calls.nowhere, "A later night leaves no good backup.", f"after night {failure.night}, {failure.outcome()}")
    return Mistake(calls.reader(), "The backup does not bring the database back.", failure.outcome())
