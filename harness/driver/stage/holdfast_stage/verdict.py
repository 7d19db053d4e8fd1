"""Puts the short verdict together: the mistakes, each once, and what was assumed, tested and not tested."""
from __future__ import annotations

import os
import re
from typing import Any

from holdfast_stage import places, source
from holdfast_stage.calls import Calls
from holdfast_stage.failure import Failure
from holdfast_stage.layout import STAND_INS
from holdfast_stage.mistakes import Mistake, mistake_of
from holdfast_stage.stage import CannotTest, Stage, distinct

SYSTEMS = {"postgres": "PostgreSQL", "mariadb": "MariaDB", "mysql": "MySQL", "mongodb": "MongoDB", "redis": "Redis", "valkey": "Valkey",
           "sqlite": "SQLite"}
LINE_CHARACTERS_MAX = 400
WARNINGS = re.compile(r"warning|the script exits|no backup was made|.*was not judged")
REFUSED_NIGHT = re.compile(r"no backup was made.*? and printed: (?:.* \| )?(.*) \(\d+ times\)")
PREPARING = ("mkdir", "touch", "mktemp")
WARNINGS_MAX = 2
MISSED_SHARE_MAX = 0.1  # of the entries, if there is to be a pass


def verdict(stage: Stage, campaign: dict[str, Any], failures: list[dict[str, Any]]) -> dict[str, object]:
    """Returns a ScriptVerdict of campaign.proto. `failures` has the plan, the violation and the cause of each in turn."""
    def shown(text: str) -> str:
        text = re.sub(rf"(?<![^\s'\"]){re.escape(os.getcwd())}/", "", stage.shown(text))
        return text if len(text) <= LINE_CHARACTERS_MAX else text[:LINE_CHARACTERS_MAX] + "..."

    is_staged = stage.next == "DONE"
    stage.calls = stage.calls if is_staged else places.written_calls(stage)
    met = [Failure(*failures[i:i + 3]) for i in range(0, len(failures), 3)]
    certain = _certain(stage, met)
    found = _independent(stage, certain)
    mistakes = [{"file": shown(one.call.file) or "--restore", "line": one.call.line, "title": one.title, "code": code,
                 "cost": shown(_sentence(one.cost)), "remedy": shown(one.remedy)} for code, one in found]
    result = _counted(len(mistakes), "mistake") if mistakes else "no mistake found"
    name = os.path.basename(stage.script)
    if not is_staged:  # The table and the evidence follow.
        return {"headline": shown(f"{name}: {result}"), "setting": SYSTEMS[stage.system], "mistakes": mistakes}
    backups = campaign.get("backups", {"objects": [], "situations": []})
    entries = backups.setdefault("list", {"is_whole": "save" in stage.given, "done": 0, "entries": 0, "not_struck": 0})
    has_missed = entries["not_struck"] > entries["entries"] * MISSED_SHARE_MAX
    is_finished = entries["is_whole"] and entries["done"] == entries["entries"] and not has_missed
    is_finished &= bool(mistakes) or campaign["verdict"] == "PASS"
    warnings = distinct(REFUSED_NIGHT.sub(r"warning: a night that no fault has struck fails: \1", note)
                        for note in campaign["notes"] if WARNINGS.match(note))[:WARNINGS_MAX]
    # One backup alone has no report, which would have the other notes.
    notes = [_sentence(note) for note in (warnings if campaign["started"] else campaign["notes"]) if "$HOLDFAST_BACKUP" not in note]
    if not mistakes and not is_finished:
        result = "no mistake found so far" if "save" in stage.given else "no verdict"
        why = "Many faults did not strike, since the script does other things each night." if has_missed else "The list is not finished."
        notes.insert(0, why if campaign["verdict"] == "PASS" else campaign["headline"])
    if len(certain) < len(met):
        notes.append("Not judged: several nights in a row, since some days leave no backup under the rehearsed name.")
    notes += [_assumed(stage), _tested(stage, campaign, backups), _not_tested(stage, backups, campaign["command"], is_finished)]
    return {"headline": shown(f"{name}: {result}"), "setting": shown(_setting(stage, campaign["notes"])),
            "mistakes": mistakes, "notes": [shown(note) for note in notes if note], "is_finished": is_finished}


def _certain(stage: Stage, failures: list[Failure]) -> list[Failure]:
    """The restore script knows the names of the two rehearsed nights. On other days the script may rest, or use other names."""
    if not stage.restore_script:
        return failures
    doubtful = [one for one in failures if one.is_too_old and not one.failed_nights and one.night > 2
                and not Calls(stage).deletions_of_own_night(one.night)]
    # Such a day may also follow a failed night, and passes for a good one.
    doubtful += [one for one in failures if doubtful and one.outlasts_failed_night]
    if doubtful and len(doubtful) == len(failures):
        raise CannotTest(f"in night {doubtful[0].night}, {os.path.basename(stage.script)} exits with 0 and writes nothing that matches "
                         f"{_some(stage.restored)}; if that backup has another name, give a command that finds it with --restore, "
                         "and if it rests on that day, leave the choice of days to cron")
    return [one for one in failures if one not in doubtful]


def _independent(stage: Stage, failures: list[Failure]) -> list[tuple[str, Mistake]]:
    """Returns each mistake with its code. Neither their order nor their examples depend on which job was first."""
    failures.sort(key=lambda one: (one.failed_nights, "killed" not in one.fault, "dump" not in one.program, one.fault, one.code))
    found: dict[object, tuple[str, Mistake]] = {}
    for failure in failures:
        # What one failed night spoils, many do too, and what is wrong anyway is also wrong in the night after one.
        if not failure.outlasts_failed_night or all(code != failure.code for code, _ in found.values()):
            mistake = mistake_of(stage, failure)
            found.setdefault((mistake.call.place, mistake.title), (failure.code, mistake))
    located = {(code, one.call.restores) for code, one in found.values() if one.call.line}
    kept = [(code, one) for code, one in found.values() if one.call.line or (code, one.call.restores) not in located]
    # A step that only prepares another one needs no test of its own once that one has it.
    last = max((one.call.place for code, one in kept if code == "backup.hides-failure"), default=("", 0))
    kept = [(code, one) for code, one in kept if not (one.call.program in PREPARING and one.call.place < last)]
    return sorted(kept, key=lambda pair: pair[1].call.place)


def _sentence(text: str) -> str:
    """The name of a program or of a file keeps its small letter."""
    return re.sub(r"^(your|the|a|an|no|after|its|step|warning:) ", lambda word: word[0].capitalize(), text.strip()).rstrip(".") + "."


def _counted(number: int, noun: str) -> str:
    return f"{number} {noun}{'s' * (number != 1)}"


def _some(names: list[str]) -> str:
    return ", ".join(names[:3]) + (f" and {len(names) - 3} more" if names[3:] else "")


def _setting(stage: Stage, notes: list[str]) -> str:
    version = re.findall(r"(?m)^the system under test was \S+ (\S+)", "\n".join(notes))
    parts = [" ".join([SYSTEMS[stage.system], *version[:1]])]
    if stage.family in ("redis", "sqlite"):
        parts += [stage.data_file, "in WAL mode" if stage.system == "sqlite" else "without an AOF"]
    else:
        parts.append(f"database{'s' * (len(stage.databases) > 1)} {_some(stage.databases)}")
    if users := distinct(login.user for login in stage.logins if login.user != "default"):
        parts.append(f"user{'s' * (len(users) > 1)} {_some(users)}")
    return ", ".join(filter(None, parts))


def _assumed(stage: Stage) -> str:
    known = " ".join([*STAND_INS.values(), "sudo"]).split()
    # These may run only after a failure.
    senders = [name for name in STAND_INS["message"].split() if re.search(rf"(?<![\w.-]){name} +[-\"'$h]", source.code_of(stage.sources))]
    remarks = {"sleep": " (cut short)"} | dict.fromkeys(stage.s3_clients, " (to a local S3 server)")
    stand_ins = [name + remarks.get(name, "") for name in distinct([*(call.program for call in stage.calls), *senders]) if name in known]
    lists = {"Led to the server": _some([*stage.hosts, *stage.addresses, *(f"port {port}" for port in stage.ports), *stage.sockets]),
             "Provided": _some([*stage.folders, *stage.files, *stage.program_paths, *stage.data_folders]),
             "Made-up tables": _some(stage.tables), "Its user is called": stage.account,
             "Taken from the script's folder": _some(list(stage.links)),
             "Hidden from the script": _some(stage.hidden), "Stand-ins": ", ".join(stand_ins)}
    sentences = [f"{heading}: {names}." for heading, names in lists.items() if names]
    others = {"One turn of its loop is a night.": stage.ends_at_sleep, "It has errors under Debian's sh, so sh was bash.": stage.sh_is_bash,
              "What it stops is taken to close the database, which empties the WAL.": stage.system == "sqlite" and stage.stops_server}
    return " ".join([*filter(others.get, others), *sentences])


def _tested(stage: Stage, campaign: dict[str, Any], backups: dict[str, Any]) -> str:
    entries = backups["list"]
    counts = {count["name"]: int(count["times"]) for count in campaign["counts"]}
    kinds = sum(row["state"] in ("HELD", "FAILED") for row in backups["objects"])
    if not campaign["started"]:
        return f"Tested: one backup and its restore, {kinds} kinds of objects. `holdfast run` makes many, and adds faults."
    done = (f"{entries['done'] - entries['not_struck']} of {'' if entries['is_whole'] else 'at least '}{entries['entries']} "
            "faults and situations" if entries["entries"] else _counted(campaign["plans"], "plan"))
    return (f"Tested: {done}, {_counted(counts.get('snapshots asked', 0), 'night')}, {kinds} kinds of objects, "
            + _counted(counts.get("restores chaos", 0), "restore") + (f" of {_some(stage.restored)}." if stage.restored else "."))


def _not_tested(stage: Stage, backups: dict[str, Any], command: str, is_finished: bool) -> str:
    untested = [row["name"] for row in backups["situations"] if row["state"] == "NOT_TESTED"]
    is_finished = is_finished and backups["list"]["entries"] > 0
    has_login = stage.system != "sqlite"
    cases = {"the other faults, so further mistakes may show": not is_finished,
             "a program that is killed": is_finished and "backup tool killed" in untested,
             "a kill of the whole script": is_finished,
             "faults whose operations did not come again": backups["list"]["not_struck"],
             "the real login and its privileges": has_login,
             "accounts (--covers=server)": has_login and stage.covers != "server",
             "the schema (--covers=database)": stage.covers == "rows",
             f"the copy in {_some(stage.not_restored)}": stage.not_restored,
             "lifecycle rules of S3": any(call.program in stage.s3_clients for call in stage.calls),
             "errors of the backup's disk": is_finished and "a write or sync fails" in untested,
             "a crash of the server": is_finished and "database crashed" in untested,
             "a save that fails in the server, or takes minutes": Calls(stage).of(".*-cli", r"\b(bg)?save\b"),
             "power loss": "--durable" not in command or "power lost afterwards" in untested}
    return f"Not tested: {'; '.join(case for case, applies in cases.items() if applies)}."
