"""Makes the stage with which a rehearsal begins, from the flags of `holdfast try` or from --save and --restore."""
from __future__ import annotations

import argparse
import codecs
import os
import re
import shlex
from pathlib import Path

from holdfast_stage import clients, installed, layout, server_needs, source
from holdfast_stage.stage import PROGRAMS, CannotTest, Stage

VARIABLE = re.compile(r"""(?:export\s+)?([A-Za-z_]\w*)\s*=\s*(?:"((?:[^"\\]|\\.)*)"|'([^']*)'|((?!["']).*?))(?:\s+#.*)?""", re.ASCII)
STARTERS = re.compile(r"(ba|da|k|z)?sh|python[\d.]*|perl|node|php|ruby|env|(io)?nice|flock|timeout|chronic")  # as in a line of a crontab
SECRET_NAME = re.compile(r"pass|secret|token|key|(?<=_)pwd?\b", re.IGNORECASE)


def read_variables(path: str) -> dict[str, str]:
    """Reads a file as shells, Docker and systemd have it in common. Nothing is expanded."""
    try:
        with open(path, "rb") as file:
            data = file.read(source.BYTES_MAX + 1)
        if len(data) > source.BYTES_MAX:
            raise CannotTest(f"--env-file {path}: it is larger than 1 MiB")
        text = data.decode("utf-16" if data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)) else "utf-8-sig")
    except OSError as error:
        raise CannotTest(f"--env-file {path}: {error.strerror}") from error
    except UnicodeError as error:
        raise CannotTest(f"--env-file {path}: it is not UTF-8") from error
    variables = {}
    for number, line in enumerate(map(str.strip, re.split(r"\r\n?|\n", text)), 1):
        found = VARIABLE.fullmatch(line)
        if found and "\0" not in line:
            variables[found[1]] = re.sub(r'\\(["\\$`])', r"\1", found[2] or "") or found[3] or found[4] or ""
        elif line and not line.startswith("#"):
            raise CannotTest(f"--env-file {path}:{number}: the line is not NAME=value")
    return variables


def command_of(script: str, arguments: list[str]) -> str:
    """A script that was downloaded often lacks the right to be executed."""
    words = [script if "/" in script else "./" + script, *arguments]
    if os.access(script, os.X_OK):
        return shlex.join(words)
    first = source.text_of(script).partition("\n")[0].replace("/usr/bin/env ", "")
    return shlex.join([*(first[2:].split() if first.startswith("#!") else ["bash"]), *words])


def _of_commands(save: str, restore: str) -> Stage:
    source.COMMANDS |= {"--save": save, "--restore": restore}
    sources = source.files_of("--save")
    variables = set(re.findall(r"\b(?:HOLDFAST_[A-Z]+|SQLITE_DATABASE\b)", source.code_of([*sources, *source.files_of("--restore")])))
    return Stage(script=sources[0], save=save, restore=restore, sources=sources, knows_holdfast=bool(variables),
                 uses_plain_machine=bool(variables - {"HOLDFAST_BACKUP", "HOLDFAST_HOST", "HOLDFAST_PORT"}))


def _of_script(restore: str, name: str, *arguments: str) -> Stage:
    script = name if os.path.exists(name) else installed.find(name)
    if not Path(script).is_file() or not os.access(script, os.R_OK):
        raise CannotTest(f"{name}: {'it is no file that can be read' if script else 'there is no such file'}")
    installed.tracer()
    if os.path.isfile(restore) and Path(restore).with_name("campaign.json").exists():
        raise CannotTest(f"--restore {restore}: copy it out of that folder, which the next try replaces")
    restore = command_of(restore, []) if os.path.isfile(restore) else restore
    save = command_of(script, list(arguments))
    if STARTERS.fullmatch(os.path.basename(script)):
        script = next(filter(source.is_script, arguments), script)
    script = os.path.abspath(script)
    return Stage(script=script, save=save, restore=restore or f"exec {PROGRAMS}/restore.sh", sources=[script])


def first_stage(options: list[str]) -> Stage:
    parser = argparse.ArgumentParser()
    for flag in ("--save", "--restore", "--env-file", "--system", "--covers"):
        parser.add_argument(flag, default="")
    parser.add_argument("--database", action="append", default=[])
    end = [*options, "--"].index("--")
    flags = parser.parse_args(options[:end])
    stage = _of_commands(flags.save, flags.restore) if flags.save else _of_script(flags.restore, *options[end + 1:])
    stage.system, stage.covers = flags.system, flags.covers or "database"
    stage.environment = read_variables(flags.env_file) if flags.env_file else {}
    stage.given = [flag for flag, value in vars(flags).items() if value]
    code = source.code_of(stage.sources)
    values = {name: value for name, value in os.environ.items() if name in code} | source.assignments(code) | stage.environment
    stage.secrets = [value for variable, value in values.items() if SECRET_NAME.search(variable) and re.fullmatch(r"[^$/`]\S+", value)]
    for database in flags.database:
        if "/" in database or flags.system == "sqlite" or layout.DATA_FILE.search(database):
            stage.data_file = os.path.realpath(database)
        elif clients.is_name(database):
            stage.databases = list(dict.fromkeys(flags.database))
        else:
            raise CannotTest(f"--database {database}: a name has at most 63 letters, digits, blanks and any of _-.@")
    server_needs.learn_system(stage, [])
    layout.complete(stage)
    return stage
