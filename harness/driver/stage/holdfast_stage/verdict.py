"""Puts the short verdict together: the mistakes, each once, and what was assumed, tested and not tested."""
from __future__ import annotations

import os
import re
from typing import Any

from holdfast_stage import source
from holdfast_stage.machine import STAND_INS
from holdfast_stage.mistakes import Diagnosis, Failure, Mistake
from holdfast_stage.stage import Stage, distinct

SYSTEMS = {"postgres": "PostgreSQL", "mariadb": "MariaDB", "mysql": "MySQL", "mongodb": "MongoDB", "redis": "Redis", "valkey": "Valkey",
           "sqlite": "SQLite"}
LINE_CHARACTERS_MAX = 400
WARNINGS_MAX = 2


def _some(names: list[str]) -> str:
    return ", ".join(name.removeprefix(os.getcwd() + "/") for name in names[:3]) + (f" and {len(names) - 3} more" if names[3:] else "")


def _independent(stage: Stage, failures: list[Failure]) -> list[Mistake]:
    """The order is that of the lines, and not that in which the jobs have found them."""
    diagnosis = Diagnosis(stage)
    ordered = sorted(failures, key=lambda one: (one.failed_nights, "killed" not in one.fault, "dump" not in one.program, one.fault, one.code))
    found: dict[tuple[str, int, str], Mistake] = {}
    for failure in ordered:
        # What one failed night spoils, many do too.
        if failure.failed_nights > 1 and any(one.code == failure.code for one in found.values()):
            continue
        mistake = diagnosis.mistake(failure)
        found.setdefault(mistake[:3], mistake)
    located = {(one.file, one.code) for one in found.values() if one.line}
    return sorted((one for one in found.values() if one.line or (one.file, one.code) not in located), key=lambda one: one[:2])


def _setting(stage: Stage, notes: list[str]) -> str:
    version = re.findall(r"(?m)^the system under test was \S+ (\S+)", "\n".join(notes))
    parts = [" ".join([SYSTEMS[stage.system], *version[:1]])]
    if stage.family in ("redis", "sqlite"):
        parts += [_some([stage.data_file]), "in WAL mode" if stage.system == "sqlite" else "without an AOF"]
    else:
        parts.append(f"database{'s' * (len(stage.databases) > 1)} {_some(stage.databases)}")
    users = distinct(login.user for login in stage.logins if login.user != "default")
    return ", ".join(filter(None, [*parts, f"user {_some(users)}" * bool(users)]))


def _assumed(stage: Stage) -> list[str]:
    known = " ".join([*STAND_INS.values(), "sudo"]).split()
    # These may run only after a failure.
    senders = [name for name in STAND_INS["message"].split() if re.search(rf"(?<![\w.-]){name} +[-\"'$h]", source.code_of(stage.sources))]
    stand_ins = [{"sleep": "sleep (cut short)"}.get(name, name + " (to a local S3 server)" * (name in stage.s3_clients))
                 for name in distinct([*(call.program for call in stage.calls), *senders]) if name in known]
    ways = [*stage.hosts, *stage.addresses, *(f"port {port}" for port in stage.ports), *stage.sockets]
    made = [*stage.folders, *stage.files, *stage.program_paths, *stage.data_folders]
    sentences = [f"Led to the server: {_some(ways)}." * bool(ways), f"Provided: {_some(made)}." * bool(made),
                 f"Stand-ins: {', '.join(stand_ins)}." * bool(stand_ins), "One turn of its loop is a night." * bool(stage.ends_at_sleep)]
    return distinct([" ".join(filter(None, sentences))])


def _tested(stage: Stage, campaign: dict[str, Any], is_finished: bool) -> list[str]:
    backups = campaign.get("backups", {})
    entries = backups.get("list", {})
    counts = {count["name"]: int(count["times"]) for count in campaign["counts"]}
    kinds = sum(row["state"] in ("HELD", "FAILED") for row in backups.get("objects", []))
    struck = entries.get("done", 0) - entries.get("not_struck", 0)
    tested = (f"Tested: {struck} of {'' if entries.get('is_whole') else 'at least '}{entries.get('entries', 0)} faults and situations, "
              f"{counts.get('snapshots asked', 0)} nights, {kinds} kinds of objects, {counts.get('restores chaos', 0)} restores"
              + (f" of {_some(stage.restored)}." if stage.restored else "."))
    has_login = stage.system != "sqlite"
    why_not = " ".join(row["text"] for row in backups.get("situations", []))
    left_out = ["the other faults, until a backup restores without any" * (not is_finished and bool(campaign["causes"]) and not entries.get("is_whole")),
                "the real login and its privileges" * has_login, "accounts (--covers=server)" * (has_login and stage.covers != "server"),
                "the schema (--covers=database)" * (stage.covers == "rows"), f"the copy in {_some(stage.not_restored)}" * bool(stage.not_restored),
                "deletion by age in S3" * any(call.program in stage.s3_clients for call in stage.calls),
                "errors of the disk (see `holdfast doctor`)" * ("plain disk" in why_not), "a crash of the server" * bool(stage.why_no_crash),
                "power loss"]
    return [tested, f"Not tested: {'; '.join(filter(None, left_out))}."]


def verdict(stage: Stage, campaign: dict[str, Any], failures: list[dict[str, Any]]) -> dict[str, object]:
    """Returns a ScriptVerdict of campaign.proto. `failures` has the plan, the violation and the cause of each in turn."""
    def shown(text: str) -> str:
        text = stage.shown(text).replace(os.getcwd() + "/", "")
        return text if len(text) <= LINE_CHARACTERS_MAX else text[:LINE_CHARACTERS_MAX] + "..."

    mistakes = _independent(stage, [Failure(*failures[i:i + 3]) for i in range(0, len(failures), 3)])
    entries = campaign.get("backups", {}).get("list", {})
    is_finished = (entries.get("is_whole", False) and entries["done"] == entries["entries"]
                   and campaign["verdict"] == ("FINDINGS" if mistakes else "PASS"))
    result = (f"{len(mistakes)} mistake{'s' * (len(mistakes) > 1)}" if mistakes else "no mistake found" if is_finished else "no verdict")
    notes = [] if mistakes or is_finished else [campaign["headline"] if campaign["verdict"] != "PASS" else "The list of faults is not finished."]
    notes += [note[0].upper() + note[1:].rstrip(".") + "." for note in campaign["notes"]
              if re.match(r"warning|the script exits|no backup was made|.*was not judged", note)][:WARNINGS_MAX]
    return {"headline": shown(f"{os.path.basename(stage.script)}: {result}"), "setting": shown(_setting(stage, campaign["notes"])),
            "mistakes": [{name: shown(value) if isinstance(value, str) else value for name, value in one._asdict().items()} for one in mistakes],
            "notes": [*map(shown, [*notes, *_assumed(stage), *_tested(stage, campaign, is_finished)])], "is_finished": is_finished}
