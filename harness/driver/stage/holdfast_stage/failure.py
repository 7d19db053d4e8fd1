"""One failing entry of the list of faults, as far as it matters to the author of the script."""
from __future__ import annotations

import re
from typing import Any

STRUCK_PROGRAM = (r"^(\S+) was killed|^the connection of (\S+) broke| by (\S+) failed$|"
                  r"^the disk was full (?:when (\S+) wrote|at .* by (\S+)$)")


class Failure:
    """The arguments are a Plan, its Violation and its Cause, in the JSON form of protobuf."""

    def __init__(self, plan: dict[str, Any], violation: dict[str, Any], cause: dict[str, Any]) -> None:
        self.code: str = violation["code"]
        self.facts: dict[str, str] = {fact["name"]: fact.get("text", fact.get("number")) for fact in violation["facts"]}
        self.evidence: list[str] = violation["evidence"]
        self.resembles: list[str] = cause["resembles"]
        drills = [step["drill"] for step in plan["steps"]][:int(self.facts.get("step", 0)) or None]
        struck = [drill for drill in drills if {drill["fault"], drill["restore_fault"]} != {"NO_FAULT"}]
        self.night = sum(drill["action"] == "BACKUP" for drill in drills)
        self.failed_nights = struck.count(struck[-1]) if struck else 0
        place = struck[-1].get("call", {}) if struck else {}
        named = re.search(STRUCK_PROGRAM, self.facts.get("fault", ""))  # A random plan leaves it open which program is struck.
        self.program: str = place.get("program") or ("".join(named.groups("")) if named else "")
        # A broken connection ends the client of Redis with SIGPIPE, so the status is that of its other calls.
        self.has_program_succeeded = self.facts.get("program_status") == "0" and not (
            self.program.endswith("-cli") and self.facts["kind"] == "CUT")
        self.is_of_whole_command = bool(place.get("kills_all"))
        self.shape: str = place.get("shape", "")  # of its file
        self.is_of_write = place.get("operation") in ("any-write", "append", "append-elsewhere", "create", "close", "rename", "link")
        self.fault = re.sub(r",? at (step \d+ of the command|byte \d+|a write to a (file|pipe)$)", "", self.facts.get("fault", ""))
        self.outlasts_failed_night = self.failed_nights > 1 or (self.failed_nights > 0 and not self.fault)
        self.summary: str = violation["summary"]
        # It says what is wrong with the restored database, without a word about the fault.
        self.wrong = self.summary
        if self.fault:
            self.wrong = self.facts.get("message") or self.evidence[0]
        self.is_of_mixed_moments = "not of one moment" in self.wrong
        self.is_too_old = re.search("brings back (the data of the earlier|data that lacks)", self.wrong) is not None
        # A command that only stands still has nothing to report.
        self.needs_fault = bool(self.fault) and self.facts["kind"] not in ("PAUSE", "CHANGES") and not self.is_of_mixed_moments

    def outcome(self) -> str:
        """Says what the restore has met. The first two texts are those of the restore script that Holdfast writes."""
        text = "\n".join(self.evidence)
        if damaged := re.search(r"([^/|]*) is incomplete or damaged", text):
            return f"{damaged[1].strip()} is incomplete or damaged"
        if "no complete backup matches" in text:
            return "no backup is left"
        if self.wrong.startswith("the restore command fails"):
            return "the restore fails: " + (self.wrong.partition(": ")[2] or "it prints nothing")
        return "the newest backup lacks what was written before that night" if self.is_too_old else self.wrong
