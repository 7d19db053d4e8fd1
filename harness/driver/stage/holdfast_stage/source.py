"""Reads shell scripts as far as that is possible without running them: their lines, their variables, and where a call stands."""
from __future__ import annotations

import functools
import itertools
import os
import re
import shlex
from collections.abc import Iterable

BYTES_MAX = 1 << 20
SHELLS = ("bash", "sh", "dash", "zsh", "ksh")
OTHER_LANGUAGES = (".py", ".pl", ".rb", ".php", ".js", ".mjs", ".cjs")
SETTINGS = re.compile(r"\.(sh|bash|env|conf|config|cfg|ya?ml)$")
# The user's commands count as files with the names of their flags.
COMMANDS: dict[str, str] = {}
BEFORE_COMMAND = re.compile(r"^\s*(?:(?:if|elif|then|else|do|while|until|!|\{|exec|env|nice|time|sudo(?: -u \S+)?|\w+=\S*)\s+)*")
ONLY_MENTIONS = re.compile(
    r"\s*(?:(?:if|elif|!)\s+)*(?:echo|printf|log\w*|command -v|which|type|hash|for|\[+|test)\s[^|&`]*(?:$|\|\||&>|&[12])")
LOSES_STATUS = re.compile(
    r"\s*((for|local|export|declare|readonly|echo|done|mapfile|readarray)\b|((if|while|until) +)?\[)[^;\]]*([$<]\(|`)")
LOOP_WORD = re.compile(r"(?m)(?:^|[;&|(){]|\b(?:then|do|else|time|fi) )[ \t]*(for|while|until|done)(?![^\s;&|()<>])(?! *=)")
QUOTED_OR_COMMENT = re.compile(r"""\\.|'[^']*'|"(?:\\.|[^"\\])*"|(?<!\S)#.*""")
ASSIGNMENT = re.compile(
    r"""^\s*(?:export |local |readonly |declare (?:-\w+ )?)?(\w+)=(?:"(.*)"|'(.*)'|(\$?\(.*\)|`.*`|\S*));?\s*$""", re.MULTILINE)


@functools.cache
def text_of(path: str) -> str:
    """Returns an empty text for a file that can't be read, or is no text."""
    if path in COMMANDS or not os.path.isfile(path):
        return COMMANDS.get(path, "")
    try:
        with open(path, encoding="utf-8", errors="replace") as file:
            text = file.read(BYTES_MAX)
    except OSError:
        return ""
    return "" if "\0" in text else text


@functools.cache
def lines_of(path: str) -> dict[int, str]:
    """Returns the commands without comments, by the numbers of their first lines. A line that is continued is joined."""
    lines: dict[int, str] = {}
    first = 0
    for number, line in enumerate(text_of(path).split("\n"), 1):
        line = re.sub(r"""^\s*#.*|\s#[^"']*$""", "", line).rstrip()
        if line:
            first = first or number
            lines[first] = lines.get(first, "") + line.removesuffix("\\")
        if not line.endswith(("\\", "|", "&&")):
            first = 0
    return lines


def is_script(path: str) -> bool:
    return bool(text_of(path).startswith("#!") or (path.endswith((".sh", ".bash", *OTHER_LANGUAGES)) and text_of(path)))


def is_shell_script(path: str) -> bool:
    first = text_of(path).partition("\n")[0]
    return bool(re.search(rf"\b({'|'.join(SHELLS)})\b", first) if first.startswith("#!") else
                text_of(path) and not path.endswith((*OTHER_LANGUAGES, ".yaml", ".yml")))


def has_errexit(path: str, line: int = 0) -> bool:
    before = "\n".join(text for number, text in lines_of(path).items() if number < line)
    # One that stands in another function has not run.
    if re.findall(r"(?m)\bset +([-+])\w*e|^\}", before)[-1:] == ["+"]:
        return False
    return bool(re.search(r"\bset +(-\w+ +)*-\w*e|errexit", code_of([path])) or re.match(r"#!.* -\w*e", text_of(path)))


def commands_in(line: str) -> list[list[str]]:
    """Returns the words of each simple command, from its program on."""
    try:
        parts = re.findall(r"""(?:"(?:[^"\\]|\\.)*"|'[^']*'|\\.|>&|[^"'|&;()`])+""", line)
        return [words for part in parts if (words := shlex.split(BEFORE_COMMAND.sub("", part)))]
    except ValueError:
        return []


def files_of(flag: str) -> list[str]:
    """Returns the scripts that the command of this flag starts, the command itself, and the scripts that those name plainly."""
    def named_in(text: str, folder: str) -> list[str]:
        words = [text, *(word for line in text.splitlines() for words in commands_in(line) for word in words[:3])]
        paths = [os.path.abspath(os.path.join(base, re.sub(r"^\$.*?/(?!\*)", "", word))) for word in words for base in ("", folder)]
        return [path for path in paths if not path.startswith(("/usr/bin/", "/bin/")) and is_script(path)]

    scripts = named_in(text_of(flag), "")
    return list(dict.fromkeys([*scripts, flag, *(path for one in scripts for path in named_in(code_of([one]), os.path.dirname(one)))]))


def code_of(paths: Iterable[str]) -> str:
    return "\n".join(line for path in paths for line in lines_of(path).values())


def assignments(code: str) -> dict[str, str]:
    """Returns the last value of each variable. Of `${NAME:-default}` it is the default."""
    return {name: re.sub(r"^\$\{\w+:?[-=](.*)\}$", r"\1", "".join(values)) for name, *values in ASSIGNMENT.findall(code)}


def unset_variables(code: str, environment: Iterable[str]) -> list[str]:
    """Returns those that the script uses without a default, and never sets."""
    used = re.findall(r"\$([A-Z][A-Z\d_]+)|\$\{([A-Z][A-Z\d_]+)(?::?\?[^}]*|:?-)?\}", code)
    of_shell = r"BASH.*|E?UID|PIPESTATUS|OPT(ARG|IND)|LINENO|RANDOM|SECONDS|HOSTNAME|OSTYPE|FUNCNAME|REPLY|IFS|PPID|NF|USER|HOLDFAST_.*"
    return [name for name in dict.fromkeys(map("".join, used)) if name not in environment and not re.fullmatch(of_shell, name)
            and not re.search(rf"\b{name}(=(?!\"?\$\{{{name}(:?\?|:?-\}}|\}}))|:=)|\b(for|read) [^$\n]*\b{name}\b", code)]


def first_line_of(path: str, line: int) -> int:
    """Returns the line in which the command begins that goes on in this one."""
    return max((first for first in lines_of(path) if first <= line), default=0)


def pattern_of(program: str, code: str) -> str:
    """Returns a regular expression for the program, and for the variables that hold it."""
    word = rf"(?<![\w.-]){re.escape(program)}(?![\w./-])"
    holders = [name for name, value in assignments(code).items() if re.search(word, value) and (
        not re.match(r"\$\(|`", value) or re.search("which|command -v", value))]
    return "|".join([word, *(rf"\$\{{?{name}\b" for name in holders)])


def with_functions(text: str, path: str) -> str:
    """Returns the text, and the bodies of the file's functions that it names."""
    functions = re.findall(r"(?ms)^(?:function +)?(\w+) *(?:\(\))?\s*\{(.*?)(?:^|; *)\}", code_of([path]))
    return "\n".join([text, *(body for name, body in functions if re.search(rf"\b{name}\b", text))])


def _without_quoted(line: str, place: int = -1) -> str:
    """Returns the line with underscores for quoted text and comments. Quotes around `place` hold commands, which stay."""
    def blank(text: re.Match[str]) -> str:
        if text.start() < place < text.end():
            return f";{_without_quoted(text[0][1:-1], place - text.start() - 1)};"
        return "_" * len(text[0])
    return QUOTED_OR_COMMENT.sub(blank, line)


def may_be_tried_again(path: str, line: int, program: str) -> bool:
    """Returns whether the program of this line stands in a loop whose end may depend on its status. `program` is a pattern."""
    lines = lines_of(path)
    own = lines.get(line, "")
    place = found.start() if (found := re.search(program, own)) else len(own.partition(";")[0])
    own = _without_quoted(own, place)
    before = "\n".join([*(_without_quoted(text) for number, text in lines.items() if number < line), own[:place]])
    after = "\n".join([own[place:], *(_without_quoted(text) for number, text in lines.items() if number > line)])
    heads: list[str] = []
    for word in LOOP_WORD.finditer(before):
        heads = heads[:-1] if word[1] == "done" else [*heads, before[word.start(1):]]
    if not heads:
        return False
    depths = itertools.accumulate(-1 if word[1] == "done" else 1 for word in LOOP_WORD.finditer(after))
    end = next((word.start() for word, depth in zip(LOOP_WORD.finditer(after), depths, strict=True) if depth == -len(heads)), None)
    has_condition = any(re.match(r"until|while +(!|\[|\(\(|test)", head) for head in heads)
    return has_condition or bool(re.search(r"(?<![\w-])(break|continue|(return|exit)(?! +[^0;}|]))(?![\w-])", after[:end]))


def is_sourced(name: str, code: str) -> bool:
    return bool(re.search(rf"(?m)(^|[;&]|then)\s*(source|\.) [^|\n]*({pattern_of(name, code)})\W*($|\|\|)", code))


def locate(program: str, arguments: list[str], paths: list[str]) -> tuple[str, int]:
    """Returns the file and the line that have most likely started the program. The line is 0 if several are as likely."""
    pattern = re.compile(pattern_of(program, code_of(paths)))
    words = {word.partition("=")[0] for word in arguments}
    ranked = []
    for path in paths:
        for number, line in lines_of(path).items():
            is_plain_assignment = ASSIGNMENT.match(line) and not re.search(r"(\$\(|`)(?!which|command -v)", line)
            if pattern.search(line) and not ONLY_MENTIONS.match(line) and not is_plain_assignment:
                ranked.append((len(words & set(re.split(r"""[\s"'=]+""", line))), path, number))
    ranked.sort(reverse=True)
    return ranked[0][1:] if ranked and (len(ranked) == 1 or ranked[0][0] > ranked[1][0]) else ("".join(paths[:1]), 0)
