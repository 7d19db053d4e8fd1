"""The class that a driver extends: it reads Holdfast's requests, calls the method of each one's name, and answers.

A method gets the message of its call and a deadline, a time as time.time() has it. It returns the result, or raises
Refused or Uncertain; any other exception counts as Uncertain. A method that is not done at its deadline is not waited
for: the outcome is indeterminate then, and what the method returns later is ignored.

Thread rule: the requests of one session are answered one after the other, and all others at the same time.
"""
from __future__ import annotations

import json
import os
import queue
import shutil
import sys
import threading
import time
import traceback
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from holdfast_sdk import _json, record
from holdfast_sdk.messages import (Calls, Connect, DeleteSnapshot, Invoke, Keep, Op, Rows, Scan, Setup, Usable,
                                   Watch, WatchNews)
from holdfast_sdk.outcomes import Refused, Uncertain, UnknownCall

SCAN_SESSION = 2**32 - 1  # No client of Holdfast has this number.
_ENVELOPE = ("id", "epoch", "deadline_ms")
_DEADLINE_SHARE = 0.9  # The answer is there a little before Holdfast stops waiting.
_LOOK_EVERY_S = 0.02


class Driver(Calls):
    """A first driver has `describe`, `node`, `setup` and `invoke`, and for backups `snapshot` and `restore`.

    The other required calls have defaults here. A subclass that has an __init__ calls this one.
    """

    def __init__(self) -> None:
        self.__server = _Server(self)
        self.__scanning = threading.Lock()

    def main(self) -> None:
        """Answers requests until Holdfast says goodbye or closes the standard input, and then ends the process."""
        self.__server.serve()
        os._exit(0)  # Threads may still wait for servers.

    # --- Defaults of required calls.

    def connect(self, call: Connect, deadline: float) -> None:
        """Does nothing, which suits a driver that keeps no connections."""

    def usable(self, call: Usable, deadline: float) -> None:
        """Repeats `setup`, which must tolerate that everything exists."""
        self.setup(self.__server.last_setup, deadline)

    def scan(self, call: Scan, deadline: float) -> Rows:
        """Invokes the operation `range` on all keys, in a session of its own."""
        with self.__scanning:
            self.connect(Connect(session=SCAN_SESSION, node=call.node or 1), deadline)
            done = self.invoke(Invoke(session=SCAN_SESSION, ops=[Op(op="range", object=call.object)]), deadline)
        return Rows(rows=done.results[0].rows, revision=done.revision)

    def delete_snapshot(self, call: DeleteSnapshot, deadline: float) -> None:
        """Removes the file or the directory."""
        if os.path.isdir(call.path):
            shutil.rmtree(call.path)
        else:
            Path(call.path).unlink(missing_ok=True)

    def copy_snapshot(self, call: Keep) -> None:
        """Does the work of `keep` for a snapshot whose file or directory has all that a restore needs."""
        if os.path.isdir(call.path):
            shutil.copytree(call.path, call.to + "/backup", symlinks=True)
        elif call.path:
            shutil.copyfile(call.path, call.to + "/backup")

    # --- Watches.

    def follow(self, watch: int, call: Watch, revision: int) -> None:
        """Runs in a thread of its own once `watch` has answered with this revision.

        It reports the later changes with send_news(), for as long as is_watched().
        """

    def is_watched(self, watch: int) -> bool:
        return watch in self.__server.watches

    def send_news(self, watch: int, news: WatchNews) -> None:
        self.__server.send({"id": watch, "watch": news})


@dataclass(frozen=True)
class _Call:
    id: int
    name: str
    message: object  # A dictionary if messages.py does not have the call.
    deadline: float

    @property
    def session(self) -> int | None:
        return getattr(self.message, "session", None)


class _Server:
    def __init__(self, driver: Driver) -> None:
        self.watches: set[int] = set()  # ids of the requests that began them
        self.last_setup = Setup()
        self._driver = driver
        self._output = threading.Lock()
        self._open: dict[int, _Call] = {}  # Whoever removes a call answers it.
        self._lanes: dict[int | None, queue.SimpleQueue[_Call]] = {}  # by session

    def serve(self) -> None:
        threading.Thread(target=self._answer_late_calls, daemon=True).start()
        for line in sys.stdin:
            fields = json.loads(line)
            request = _json.read_request(fields)
            if request.bye or request.cancel:
                self.watches.discard(request.cancel.id if request.cancel else 0)
                self.send({"id": request.id, "outcome": "ok"})
                if request.bye:
                    return
                continue
            self.last_setup = request.setup or self.last_setup
            name = next((name for name in fields if name not in _ENVELOPE), "")
            deadline = time.time() + request.deadline_ms / 1000 * _DEADLINE_SHARE
            self._begin(_Call(request.id, name, getattr(request, name, fields.get(name)), deadline))

    def send(self, answer: Mapping[str, object]) -> None:
        line = _json.write(answer) + "\n"
        with self._output:
            sys.stdout.write(line)
            sys.stdout.flush()

    def _begin(self, call: _Call) -> None:
        self._open[call.id] = call
        if call.session is None:
            threading.Thread(target=self._answer, args=(call,), daemon=True).start()
            return
        lane = self._lanes.get(call.session)
        if lane is None:
            lane = self._lanes[call.session] = queue.SimpleQueue()
            threading.Thread(target=self._work, args=(lane,), daemon=True).start()
        lane.put(call)

    def _work(self, lane: queue.SimpleQueue[_Call]) -> None:
        while True:
            self._answer(lane.get())

    def _answer(self, call: _Call) -> None:
        if call.id not in self._open:
            return  # Its time was over before its turn came.
        notes = record.begin_notes()
        answer = self._carry_out(call)
        if notes.acts:
            answer["acts"] = list(notes.acts)
        if self._open.pop(call.id, None) is None:
            return
        begun = answer.get("watch")
        if begun is not None:
            self.watches.add(call.id)  # A `cancel` may follow the answer at once.
        try:
            self.send({"id": call.id, **answer})
        except TypeError as error:
            self.send({"id": call.id, **_failure("indeterminate", f"the result is no message: {error}")})
        if isinstance(begun, WatchNews):
            arguments = (call.id, call.message, begun.revision)
            threading.Thread(target=self._driver.follow, args=arguments, daemon=True).start()

    def _carry_out(self, call: _Call) -> dict[str, object]:
        try:
            method = getattr(self._driver, call.name, None)
            if method is None:
                raise UnknownCall
            result = method(call.message, call.deadline)
            return {"outcome": "ok"} if result is None else {"outcome": "ok", call.name: result}
        except UnknownCall as error:
            return {**_failure("fail", str(error)), "unknown_call": True}
        except Refused as error:
            return _failure("fail", str(error))
        except Uncertain as error:
            return _failure("indeterminate", str(error))
        except Exception as error:
            traceback.print_exc()
            return _failure("indeterminate", f"{type(error).__name__}: {error}")

    def _answer_late_calls(self) -> None:
        while True:
            time.sleep(_LOOK_EVERY_S)
            for call in list(self._open.values()):
                if time.time() > call.deadline and self._open.pop(call.id, None) is not None:
                    self._lanes.pop(call.session, None)  # Later calls of the session do not wait for this one.
                    self.send({"id": call.id, **_failure("indeterminate", "no answer in time")})


def _failure(outcome: str, reason: str) -> dict[str, object]:
    return {"outcome": outcome, "reason": " ".join(reason.split())}
