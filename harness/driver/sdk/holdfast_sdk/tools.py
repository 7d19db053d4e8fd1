"""Running the programs of a database, such as its tools for backups. None of them outlives its deadline.

Programs are looked up in PATH, which begins with the folder that the user has named with --programs.
"""
from __future__ import annotations

import os
import random
import re
import shutil
import signal
import subprocess
import time
from collections.abc import Mapping, Sequence

from holdfast_sdk.outcomes import Refused, Uncertain
from holdfast_sdk.polling import time_left

_REASON_CHARACTERS = 800
_DESCRIBE_S = 15
_STOP_S = 0.03


class ToolFailed(Refused):
    """The program has ended with another status than 0. `errors` is all that it wrote to its standard error."""

    def __init__(self, name: str, status: int, errors: str) -> None:
        super().__init__(errors[:_REASON_CHARACTERS] or f"{name} has ended with status {status}")
        self.errors = errors


class ToolTimedOut(Uncertain):
    """The program was killed at its deadline. `errors` is what it had written to its standard error."""

    def __init__(self, name: str, errors: str) -> None:
        super().__init__(f"{name} did not end in time")
        self.errors = errors


def run(words: Sequence[str], deadline: float, *, env: Mapping[str, str] | None = None, stops: int = 0) -> str:
    """Returns the standard output of a program, which gets no input. `env` is added to the environment.

    The program is paused `stops` times for a moment, so that it meets as many changes as it would in a large database.
    """
    return finish(subprocess.Popen(words, env={**os.environ, **(env or {})}, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                   stderr=subprocess.PIPE), os.path.basename(words[0]), deadline, stops=stops)


def finish(tool: subprocess.Popen[bytes], name: str, deadline: float, *, stops: int = 0) -> str:
    """Does the same for a program that was started in another way, with a pipe for each output or one for both."""
    with tool:
        _hold_up(tool, stops)
        try:
            output, errors = tool.communicate(timeout=time_left(deadline))
        except subprocess.TimeoutExpired as error:
            tool.kill()
            raise ToolTimedOut(name, (error.stderr or b"").decode(errors="replace")) from error
    if tool.returncode != 0:
        raise ToolFailed(name, tool.returncode, _text(output if errors is None else errors))
    return _text(output)


def version_text(program: str) -> str:
    """Returns what `program --version` prints, or an empty text if the program is missing or fails."""
    try:
        return run([program, "--version"], time.time() + _DESCRIBE_S) if shutil.which(program) else ""
    except ToolFailed:
        return ""


def version_in(text: str) -> str:
    """Returns the first version in the text, such as "8.3.7" or "19beta1", or an empty text."""
    found = re.search(r"\d+(\.\d+)+\w*|\d+(beta|rc|devel)\d*", text)
    return found[0] if found else ""


def version_numbers(version: str) -> tuple[int, ...]:
    """Returns the version in a form that can be compared."""
    return tuple(map(int, re.findall(r"\d+", version)))


def _text(output: bytes) -> str:
    return re.sub(r"\r\n?", "\n", output.decode(errors="replace"))


def _hold_up(tool: subprocess.Popen[bytes], stops: int) -> None:
    for _ in range(stops):
        time.sleep(random.uniform(0.001, 0.008))
        if tool.poll() is not None:
            return
        tool.send_signal(signal.SIGSTOP)
        time.sleep(_STOP_S)
        tool.send_signal(signal.SIGCONT)
