"""Reads what strace has recorded of a script: a file for each thread, with times, the paths of open files, and all texts in hex."""
from __future__ import annotations

import glob
import os
import re
from dataclasses import dataclass, field
from typing import NamedTuple

OPTIONS = ["-ff", "--seccomp-bpf", "-ttt", "-xx", "-y", "-s", "2048", "-e", "abbrev=!execve", "-e", "signal=none", "-q",
           "-e", "trace=%file,%process,connect,write,writev"]
LINE = re.compile(r"([\d.]+) (\w+)\((.*)\) += (?:-1 (\w+)|(\d+))?")
TEXT = re.compile(r'"([^"]*)"')
PATH = re.compile(r'(?:<([^>]*)>, )?"([^"]+)"')
WRAPPER = re.compile(r"/shims/|env/libexec/")
MAKES = ("mkdir", "creat", "rename", "link", "symlink", "mknod")


@dataclass(eq=False)
class Process:
    """The run of one program, from its `execve` on, with its subshells and threads."""

    time: float
    path: str = ""
    arguments: list[str] = field(default_factory=list)
    environment: dict[str, str] = field(default_factory=dict)
    folder: str = ""
    status: int | None = None
    parent: Process | None = None
    written: set[str] = field(default_factory=set)  # the paths of these files
    has_lost_reader: bool = False  # It has written to a pipe that was closed.

    def lineage(self) -> list[Process]:
        """Returns this process, and then those that have led to it."""
        return [self, *(self.parent.lineage() if self.parent else [])]

    @property
    def program(self) -> str:
        return os.path.basename(self.path)

    @property
    def is_helper(self) -> bool:
        """Returns whether it works for a stand-in, or for a wrapper that chooses the version of an interpreter."""
        return bool(self.environment.get("HOLDFAST_IN_STAND_IN") or WRAPPER.search(" ".join([self.path, *self.arguments[:1]])))


class Access(NamedTuple):
    time: float
    call: str
    path: str
    error: str  # such as ENOENT; empty if it has succeeded
    makes: bool
    process: Process


def _text(digits: str) -> str:
    return bytes.fromhex(digits.replace("\\x", "")).decode(errors="replace")


class Trace:
    """All lists are in the order of time."""

    def __init__(self, prefix: str) -> None:
        self.processes: list[Process] = []
        self.accesses: list[Access] = []
        self.endpoints: list[tuple[str, int]] = []  # to which a connection was tried
        self.moves: list[tuple[str, str]] = []  # renames and hard links
        self.removed_folders: list[str] = []
        self.missing_sockets: list[str] = []
        self.short_writes: list[str] = []
        self._errors: list[tuple[float, str]] = []
        self._parents: dict[int, Process] = {}  # by the ids of the threads that they have started
        for thread in sorted(int(path.rpartition(".")[2]) for path in glob.glob(glob.escape(prefix) + ".*")):
            self._read_thread(f"{prefix}.{thread}", self._parents.get(thread, Process(0)))
        self.processes.sort(key=lambda process: process.time)
        self.accesses.sort(key=lambda access: access.time)
        self.errors = "".join(text for _, text in sorted(self._errors))  # The standard error, wherever the script has sent it.

    def _read_thread(self, path: str, parent: Process) -> None:
        process, said = parent, list[str]()
        with open(path, encoding="ascii", errors="replace") as file:
            for line in file:
                if process is not parent and (ending := re.match(r"[\d.]+ \+\+\+ (?:exited with (\d+))?", line)):
                    process.status = int(ending[1] or 128)
                if not (found := LINE.match(line)):
                    continue
                time, call, fields, error = float(found[1]), found[2], found[3], found[4] or ""
                if call == "execve" and not error:
                    process = self._begin(time, fields, process)
                elif call in ("clone", "clone3", "fork", "vfork"):
                    self._parents[int(found[5] or 0)] = process
                elif process.is_helper and process.program not in ("python", "python3", "aws", "s3cmd", "rclone", "mc"):
                    continue
                elif call == "connect":
                    self._connect(fields, error)
                elif not call.startswith("write"):
                    self._access(Access(time, call, "", error, call.startswith(MAKES) or "O_CREAT" in fields, process), fields)
                elif fields.startswith("2<"):
                    said.append(_text("".join(TEXT.findall(fields))))
                    if said[-1].endswith("\n"):
                        self._errors.append((time, "".join(said)))
                        said = []
                else:
                    process.has_lost_reader |= error == "EPIPE"
                    process.written.update(map(_text, re.findall(r"^\d+<([\\\w]*)>", fields)))
                    if '"...' not in fields:
                        self.short_writes.append(_text("".join(TEXT.findall(fields))))

    def _begin(self, time: float, fields: str, parent: Process) -> Process:
        path, words, variables = ([*map(_text, TEXT.findall(part))] for part in [*fields.split("["), "", ""][:3])
        environment = dict(variable.partition("=")[::2] for variable in variables)
        self.processes.append(Process(time, "".join(path), words[1:], environment, environment.get("PWD", ""), parent=parent))
        return self.processes[-1]

    def _connect(self, fields: str, error: str) -> None:
        place = "".join(map(_text, TEXT.findall(fields)))
        if port := re.search(r"sin_port=htons\((\d+)", fields):
            self.endpoints.append((place, int(port[1])))
        elif error and place.startswith("/"):
            self.missing_sockets.append(place)

    def _access(self, access: Access, fields: str) -> None:
        process = access.process
        if here := re.match(r"AT_FDCWD<([^>]*)>", fields):
            process.folder = _text(here[1])
        paths = ["/" + os.path.normpath(os.path.join(_text(base) or process.folder or os.getcwd(), _text(name))).lstrip("/")
                 for base, name in PATH.findall(fields)]
        if not paths:
            return
        self.accesses.append(access._replace(path=paths[-1 if access.makes else 0]))
        if access.makes:
            process.written.add(paths[-1])
        if not access.error and access.call.startswith(("rename", "link")):
            self.moves.append((paths[0], paths[-1]))
        if not access.error and (access.call == "rmdir" or "AT_REMOVEDIR" in fields):
            self.removed_folders.append(paths[0])
