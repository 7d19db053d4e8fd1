"""Connections to the file. Each is a process of the program sqlite3, so that the installation under test does all work.

The shell reads a line, and skips the rest of it after an error. A connection that has met trouble is killed, so that
nothing of a request takes effect after its answer.
"""
from __future__ import annotations

import contextlib
import os
import re
import select
import signal
import subprocess
import time
from collections.abc import Iterator
from typing import BinaryIO

from holdfast_sdk import Refused, Uncertain
from holdfast_sdk.embedded import Machine
from holdfast_sdk.polling import time_left
from sqlite_settings import BUSY_MS, FILE, OF_CONNECTION, Settings

SHELL = ["sqlite3", "-batch", "-init", "/dev/null"]
END = b"-- end of answer\n"
DISK_ERROR = re.compile("disk I/O error|disk is full|unable to open|readonly database|locking protocol|out of memory|permission denied")
DAMAGE = re.compile("malformed|not a database|corrupt")


class Rejected(Refused):
    """A statement has failed for a reason that lies in the statement or in a lock, and was undone."""


class Damaged(Uncertain):
    """SQLite calls the file corrupt, or has crashed. Newer versions say the same of a read that fails."""


def without_place(errors: str) -> str:
    """Returns the first message without its line and file, which differ from run to run."""
    return re.sub(r"^.*?near line \d+[^:]*: ", "", errors.partition("\n")[0])


class Shell:
    def __init__(self, machine: Machine, path: str) -> None:
        self.work_dir = os.path.dirname(machine.dir)  # No fault strikes the files there.
        self._process = process = machine.start([*SHELL, path], stdin=subprocess.PIPE)
        assert process.stdin and process.stdout and process.stderr
        self._input, self._output, self._errors = files = [pipe.fileno() for pipe in (process.stdin, process.stdout, process.stderr)]
        for file in files:
            os.set_blocking(file, False)

    def is_alive(self) -> bool:
        return self._process.poll() is None

    def run(self, text: str, deadline: float, file: BinaryIO | None = None) -> list[str]:
        """Returns the lines that the statements print, or writes them to the file."""
        unsent, output, errors = memoryview(text.encode() + b"\n.print " + END), bytearray(), bytearray()
        while not output.endswith(END):
            readable, writable, _ = select.select([self._output, self._errors], [self._input] * bool(unsent), [], time_left(deadline))
            if time.time() > deadline:
                raise Uncertain("sqlite3 did not answer in time")
            if writable:
                with contextlib.suppress(BrokenPipeError):
                    unsent = unsent[os.write(self._input, unsent):]
            if self._output in readable:
                output += (part := os.read(self._output, 1 << 20))
                if not part:
                    raise self._ending(errors + self._read_errors())
                if file:
                    file.write(output[:-len(END)])
                    del output[:-len(END)]
            errors += self._read_errors()
        if errors:
            message = without_place(errors.decode(errors="replace"))
            raise (Damaged if DAMAGE.search(message) else Uncertain if DISK_ERROR.search(message) else Rejected)(message)
        return output[:-len(END)].decode(errors="backslashreplace").split("\n")[:-1]

    def close(self, patience_s: float = 0) -> None:
        """With patience the program can close the file in good order."""
        with self._process:
            with contextlib.suppress(subprocess.TimeoutExpired):
                if patience_s:
                    self._process.communicate(timeout=patience_s)
            self._process.kill()

    def _read_errors(self) -> bytes:
        try:
            return os.read(self._errors, 1 << 20)
        except BlockingIOError:
            return b""

    def _ending(self, errors: bytes) -> Uncertain:
        status = self._process.wait()
        if -status in (signal.SIGSEGV, signal.SIGABRT):
            return Damaged(f"sqlite3 has crashed with {signal.Signals(-status).name}")
        return Uncertain(f"sqlite3 has ended with status {status} {errors.decode(errors='replace')}")


class Database:
    """The file of one node, and the connections that an application would have to it."""

    def __init__(self, machine: Machine, settings: Settings) -> None:
        self.machine, self.settings, self.path = machine, settings, f"{machine.dir}/{FILE}"
        self._idle: list[Shell] = []

    @contextlib.contextmanager
    def connection(self, deadline: float, is_new: bool = False) -> Iterator[Shell]:
        shell = (None if is_new else self._take_idle()) or self._open(deadline)
        try:
            yield shell
        except Rejected:
            with contextlib.suppress(Rejected), _killed_in_trouble(shell):
                shell.run("ROLLBACK;", deadline)
            self._give_back(shell)
            raise
        except BaseException:
            shell.close()
            raise
        self._give_back(shell)

    @contextlib.contextmanager
    def transaction(self, begin: str, deadline: float) -> Iterator[Shell]:
        """Whatever goes wrong before the commit leaves no trace."""
        with self.connection(deadline) as shell:
            try:
                shell.run(begin, deadline)
                yield shell
            except Uncertain as error:
                raise Refused(str(error)) from error
            shell.run("COMMIT;", deadline)

    def run(self, text: str, deadline: float) -> list[str]:
        with self.connection(deadline) as shell:
            return shell.run(text, deadline)

    def close_idle(self) -> None:
        while shell := self._take_idle():
            shell.close(patience_s=5)

    def _take_idle(self) -> Shell | None:
        with contextlib.suppress(IndexError):
            while not (shell := self._idle.pop()).is_alive():
                shell.close()
            return shell
        return None

    def _open(self, deadline: float) -> Shell:
        shell = Shell(self.machine, self.path)
        try:
            shell.run(f".timeout {BUSY_MS}\n{self.settings.pragmas(OF_CONNECTION)}", deadline)
        except (Refused, Uncertain) as error:
            shell.close()
            raise error if isinstance(error, Damaged) else Refused(f"the file can't be opened: {error}")
        return shell

    def _give_back(self, shell: Shell) -> None:
        if self.settings["connections"] == "kept":
            self._idle.append(shell)
        else:
            shell.close(patience_s=1)


@contextlib.contextmanager
def _killed_in_trouble(shell: Shell) -> Iterator[None]:
    try:
        yield
    except Uncertain:
        shell.close()
        raise
