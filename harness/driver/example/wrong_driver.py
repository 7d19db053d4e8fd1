#!/usr/bin/python3
"""Drivers that are wrong in one way each, for the tests of Holdfast. Usage: wrong_driver.py MISTAKE

Each mistake is a small change of the example driver.
"""
import json
import os
import subprocess
import sys
import time

import kv_driver
from kv_driver import Driver
from holdfast_driver import Refused, Uncertain


class Unwatched(Driver):
    """Without the help that answers in place of a method that is late."""

    def _answer_late_requests(self):
        pass


class Dies(Driver):
    def scan(self, call, deadline):
        print("KeyError: 'rows'", file=sys.stderr, flush=True)
        os._exit(3)


class Hangs(Unwatched):
    def _answer(self, request, deadline):
        if "invoke" not in request and "usable" not in request and "setup" not in request:
            super()._answer(request, deadline)


class HangsAtOnce(Unwatched):
    def _answer(self, request, deadline):
        time.sleep(1000)


class WritesNonsense(Driver):
    def setup(self, call, deadline):
        print("the cluster is being set up", flush=True)


class WritesBrokenJson(Driver):
    def leader(self, call, deadline):
        return {"node": "one"}

    def shown(self, call, deadline):
        with self._output:
            print('{"id": 3, "outcome": "ok", ', flush=True)


class HasWorkloads(Driver):
    """Not wrong while one client works at a time. It keeps lists, counters and spaces in rows that `rows` leaves out."""

    def describe(self, call, deadline):
        return {**super().describe(call, deadline), "native": True, "content": True, "counters": True,
                "isolation": [{"levels": ["strict-serializable"]}], "watch": False}

    def rows(self, answer):
        return [row for row in super().rows(answer) if not row["key"].startswith("work/")]

    def load(self, kind, deadline):
        rows = self.ask(kind, {}, deadline, writes=False)["rows"]
        return {key.split("/")[2]: row[0] for key, row in rows.items() if key.startswith(f"work/{kind}/")}

    def store(self, kind, values, deadline):
        self.ask(kind, {"write": {f"work/{kind}/{key}": str(value) for key, value in values.items()}}, deadline, writes=True)

    def show(self, kind, deadline):
        return {"rows": [{"key": key, "value": value} for key, value in self.load(kind, deadline).items()]}

    def transact(self, call, deadline):
        lists, read = self.load("list", deadline), []
        for step in call["steps"]:
            if "append" in step:
                lists[step["key"]] = f"{lists.get(step['key'], '')} {step['append']}".strip()
            else:
                read.append(lists.get(step["key"], ""))
        self.store("list", lists, deadline)
        return {"lists": read}

    def lists(self, call, deadline):
        return self.show("list", deadline)

    def count(self, call, deadline):
        value = int(self.load("counter", deadline).get(call["key"], 0)) + call["times"]
        self.store("counter", {call["key"]: value}, deadline)
        return {"value": value}

    def counters(self, call, deadline):
        return self.show("counter", deadline)

    def native(self, call, deadline):
        self.store("space", {call["space"]: call.get("seed", 0)}, deadline)
        return {"command": f"make {call.get('seed', 0)}"}

    def content(self, call, deadline):
        return {"rows": [row for row in self.show("space", deadline)["rows"] if call.get("space", 0) in (0, int(row["key"]))]}


class NamesUnknownLevel(HasWorkloads):
    def describe(self, call, deadline):
        return {**super().describe(call, deadline), "isolation": [{"levels": ["perfect"]}]}


class ForgetsReads(HasWorkloads):
    def transact(self, call, deadline):
        super().transact(call, deadline)


class CountsOnce(HasWorkloads):
    def count(self, call, deadline):
        return super().count({**call, "times": 1}, deadline)


class MixesSpaces(HasWorkloads):
    def content(self, call, deadline):
        return super().content({}, deadline)


class ForgetsOwnThings(HasWorkloads):
    """Its snapshots lack a thing that the source had."""

    def snapshot(self, call, deadline):
        return {**super().snapshot(call, deadline), "content": {"rows": [{"key": "view: v1", "value": "all rows"}]}}


class CannotRestore(HasWorkloads):
    def describe(self, call, deadline):
        return {**super().describe(call, deadline), "restore_ends_online": True}

    def restore(self, call, deadline):
        if call.get("online"):
            raise Refused("the snapshot lacks a part")
        super().restore(call, deadline)


class PrintsItsLog(Driver):
    """Not wrong: a script can compare what its server has stored."""

    def script(self, call, deadline):
        return {"lines": [f"cat {self.place['dir']}/log"]} if "scan" in call["request"] else super().script(call, deadline)


class SyncsNothing(PrintsItsLog):
    """Its servers confirm what a loss of power takes."""

    def node(self, call, deadline):
        answer = super().node(call, deadline)
        answer["command"]["words"].append("careless")
        return answer


class UsesUnknownField(Driver):
    def scan(self, call, deadline):
        return {"lines": []}


class UsesUnknownOutcome(Driver):
    def _write(self, answer):
        super()._write({**answer, "outcome": "success"} if "scan" in answer else answer)


class FloodsOutput(Driver):
    def scan(self, call, deadline):
        with self._output:
            while True:
                sys.stdout.write("x" * 1000000)


class FloodsLog(Driver):
    def scan(self, call, deadline):
        while True:
            sys.stderr.write("retrying\n" * 100000)


class AnswersTwice(Driver):
    def _write(self, answer):
        # Both answers arrive together, so that the second one is not noticed in a later part of the trial.
        with self._output:
            os.write(sys.stdout.fileno(), (json.dumps(answer) + "\n").encode() * (2 if "scan" in answer else 1))


class AnswersStrangers(Driver):
    def _write(self, answer):
        super()._write({**answer, "id": answer["id"] + 1000} if "scan" in answer else answer)


class ForgetsOutcome(Driver):
    def _write(self, answer):
        super()._write({"id": answer["id"], "scan": answer["scan"]} if "scan" in answer else answer)


class SaysFailAfterTimeOut(Unwatched):
    """The classic mistake: no answer is taken for a refusal."""

    def invoke(self, call, deadline):
        try:
            return super().invoke(call, deadline)
        except Uncertain as error:
            raise Refused(str(error)) from error


class AnswersTooEarly(Unwatched):
    """Writes are answered before the server has confirmed them."""

    def ask(self, session, question, deadline, writes):
        try:
            return super().ask(session, question, deadline, writes)
        except (Refused, Uncertain):
            if not writes:
                raise
            return {"revision": 0, "deleted": 0}


class AnswersTooLate(Unwatched):
    def ask(self, session, question, deadline, writes):
        return super().ask(session, question, deadline + 1000, writes)


class SpoilsText(Driver):
    def invoke(self, call, deadline):
        for op in call["ops"]:
            if "value" in op:
                op["value"] = op["value"].replace("'", "")
        return super().invoke(call, deadline)


class IgnoresConditions(Driver):
    def invoke(self, call, deadline):
        return super().invoke({**call, "conditions": []}, deadline)


class SplitsTransactions(Driver):
    def invoke(self, call, deadline):
        return super().invoke({**call, "ops": call["ops"][:1]}, deadline)


class IncludesRangeEnd(Driver):
    def invoke(self, call, deadline):
        for op in call["ops"]:
            if op["op"] == "range" and "to_key" in op:
                op["to_key"] += "\x01"
        return super().invoke(call, deadline)


class WatchMissesDeletions(Driver):
    def report(self, watch, changes):
        super().report(watch, [change for change in changes if change[2] is not None])


class LacksSetup(Driver):
    setup = None


class RestoresHalf(Driver):
    def describe(self, call, deadline):
        description = super().describe(call, deadline)
        description["snapshot"]["refuses_truncated"] = True
        return description


class RestoresNothing(Driver):
    def restore(self, call, deadline):
        pass


class SavesNothing(Driver):
    def snapshot(self, call, deadline):
        return {"bytes": 17}


class OffersProcedure(Driver):
    def describe(self, call, deadline):
        return {**super().describe(call, deadline), "procedures": ["tidy"]}


class LosesRowInProcedure(OffersProcedure):
    def maintain(self, call, deadline):
        self.ask("control", {"write": {"holdfast-1": None}}, deadline, writes=True)


class RefusesProcedure(OffersProcedure):
    """Not wrong, but the procedure is not tested."""

    def maintain(self, call, deadline):
        raise Refused("there is nothing to tidy")


class EndsServerInProcedure(OffersProcedure):
    def node(self, call, deadline):
        node = super().node(call, deadline)
        script = '"$@" & until [ -e "$0" ]; do sleep 0.05; done; kill $!; wait; echo "tidy has gone wrong"'
        node["command"]["words"][:0] = ["sh", "-c", script, self.place["dir"] + "/end"]
        return node

    def maintain(self, call, deadline):
        open(self.place["dir"] + "/end", "w").close()
        while True:  # It raises when the server is gone.
            self.ask("control", {}, deadline, writes=False)


class LosesOneKindOfBackup(Driver):
    def describe(self, call, deadline):
        return {**super().describe(call, deadline), "variants": [{"tuning": {"backup": "tape"}}]}

    def node(self, call, deadline):
        self.is_tape = call.get("tuning", {}).get("backup") == "tape"
        return super().node(call, deadline)

    def restore(self, call, deadline):
        if not self.is_tape:
            super().restore(call, deadline)


class NamesWrongPort(Driver):
    def node(self, call, deadline):
        return {**super().node(call, deadline), "ready": {"kind": "tcp", "port": "admin"}}


class Throws(Driver):
    """An exception that nobody catches ends the thread of the session, and no answer comes."""

    def node(self, call, deadline):
        return self.place["ports"]


class StartsWrongServer(Driver):
    def node(self, call, deadline):
        return {**super().node(call, deadline), "command": {"words": ["sh", "-c", "echo no such disk; exit 5"]}}


class StartsMissingServer(Driver):
    def node(self, call, deadline):
        return {**super().node(call, deadline), "command": {"words": ["kv-server-that-is-missing"]}}


class WritesWrongScript(Driver):
    def script(self, call, deadline):
        return {"lines": ["true"]}


class RevisionsStandStill(Driver):
    def invoke(self, call, deadline):
        return {**super().invoke(call, deadline), "revision": 5}


class HidesThatNothingChanged(Driver):
    last = 0

    def invoke(self, call, deadline):
        answer = super().invoke(call, deadline)
        if any(op["op"] == "delete" for op in call["ops"]) and answer["results"][0].get("count") == 0:
            return {**answer, "revision": self.last}
        self.last = answer["revision"]
        return answer


class LeavesHelpers(Driver):
    """Not wrong as such: a process that has left its session and its parent must end with the run all the same."""

    def setup(self, call, deadline):
        subprocess.Popen(["sh", "-c", "sleep 1000 & sleep 1000"], start_new_session=True)


class NeverEnds(Driver):
    def main(self):
        os._exit = lambda status: time.sleep(1000)
        super().main()


class LacksPackages(Driver):
    def describe(self, call, deadline):
        return {"name": "example-kv", "missing_packages": ["kv-server", "kv-client"]}


if __name__ == "__main__":
    mistake = getattr(sys.modules[__name__], sys.argv[1])
    assert issubclass(mistake, kv_driver.Driver)
    mistake().main()
