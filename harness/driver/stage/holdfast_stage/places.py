"""Finds the files that a script consists of, and the line that has started each program."""
from __future__ import annotations

import os
import re

from holdfast_stage import clients, source
from holdfast_stage.stage import PROGRAMS, Call, Stage, add
from holdfast_stage.trace import Process, Trace

LINE_VARIABLE = "HOLDFAST_LINE"  # stand_ins/lines.sh sets it.
WRITTEN_MAX = 8


def traced_calls(stage: Stage, trace: Trace, restores: bool) -> list[Call]:
    """Bash tells the line of each call. For other interpreters it is looked up in the text."""
    sources = source.files_of("--restore") if restores else stage.sources
    folders = (os.path.dirname(os.path.abspath(stage.script)) + "/", os.getcwd() + "/")
    add(sources, (one.path for one in trace.accesses if one.call == "openat" and not one.error and not one.makes
                  and one.path.startswith(folders) and source.SETTINGS.search(one.path)))
    processes = [process for process in trace.processes[1:] if not process.is_helper]
    # A job of cron often only starts the script that does the work.
    for process in processes:
        if clients.family_of(process.program):
            files = [stage.links.get(file, file) for one in process.lineage() for file in (_told_place(one)[0], _script_of(one))]
            add(sources, (file for file in files if source.is_shell_script(file) and not clients.family_of(os.path.basename(file))))
    return [Call(process.program, process.arguments, *_place(process, sources), restores, sorted(process.written)[:WRITTEN_MAX])
            for process in processes]


def written_calls(stage: Stage) -> list[Call]:
    """Returns what the text shows, for commands that were not rehearsed. Their variables are not expanded."""
    return [Call(os.path.basename(words[0]), words[1:], path, number, restores=restores)
            for restores, paths in ((False, stage.sources), (True, source.files_of("--restore")))
            for path in filter(source.is_shell_script, paths)
            for number, line in source.lines_of(path).items() for words in source.commands_in(line)]


def _script_of(process: Process) -> str:
    words = [word for word in process.arguments if not word.startswith("-")] if process.program in source.SHELLS else [process.path]
    path = os.path.normpath(os.path.join(process.environment.get("PWD", ""), *words[:1]))
    return "" if process.is_helper or os.path.realpath(path).startswith(PROGRAMS) else path


def _told_place(process: Process) -> tuple[str, int, int]:
    """The file is empty unless the process's own parent has told it."""
    told = process.environment.get(LINE_VARIABLE, "")
    found = re.fullmatch(r"(.+):(\d+):(\d+)", told)
    if not found or not process.parent or process.parent.is_helper or told == process.parent.environment.get(LINE_VARIABLE):
        return "", 0, 0
    return os.path.normpath(os.path.join(process.parent.environment.get("PWD", ""), found[1])), int(found[2]), int(found[3])


def _place(process: Process, sources: list[str]) -> tuple[str, int, int]:
    for one in process.lineage():
        name, line, subshells = _told_place(one)
        # The script may have changed its folder before it has read another one.
        file = name if name in sources else next((path for path in sources if os.path.basename(path) == os.path.basename(name)), "")
        if file:
            return file, source.first_line_of(file, line), subshells
        if one.parent and _script_of(one.parent) in sources:
            break
    return (*source.locate(process.program, process.arguments, sources), 0)
