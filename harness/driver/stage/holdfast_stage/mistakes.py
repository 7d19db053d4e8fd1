"""Names the mistake behind a failing entry of the list of faults: its line, what it costs, and the remedy.

A remedy follows from the code of the violation, the fault, and the program with its arguments. A wrong remedy is worse than none, so
scenarios/backups/try_test.py applies each kind.
"""
from __future__ import annotations

import os
import re
from typing import Any, NamedTuple

from holdfast_stage import clients, source
from holdfast_stage.stage import Call, Stage

COPIES = "cp|tar|rsync|zip|gzip|cat|scp|dd|aws|s3cmd|rclone"
UPLOADS = "aws|s3cmd|rclone|mc|scp"
DUMPS = r"pg_dump(all)?|pg_basebackup|(mysql|mariadb-)[dp]ump|maria(db-)?backup|mongodump"
# For kinds of objects: what they are called, the options that leave them out, and the option that saves them.
OMISSIONS = {
    "routine": ("stored routines", "skip-routines", "--routines"), "event": ("events", "skip-events", "--events"),
    "trigger": ("triggers", "skip-triggers", ""), "owner": ("owners", "no-owner|O", ""),
    "access list": ("grants", "no-acl|no-privileges|x", ""), "default access list": ("grants", "no-acl|no-privileges|x", ""),
    "comment": ("comments", "no-comments", ""), "large object": ("large objects", "no-blobs|no-large-objects|B", "")}
WORKAROUNDS = {"pg_dump-last-write": "Read the dump back with `pg_restore -f /dev/null FILE || exit 1`."}
LEAVES_OUT_DATA = {"postgres": r"schema-only|s|(exclude-)?(schema|table)(-data)?|[nNtT]", "mariadb": r"no-data|d|ignore-table|where|w"}


class Mistake(NamedTuple):
    """ScriptVerdict.Mistake of campaign.proto."""

    file: str
    line: int
    title: str
    code: str
    cost: str
    remedy: str = ""


class Failure:
    def __init__(self, plan: dict[str, Any], violation: dict[str, Any], cause: dict[str, Any]) -> None:
        self.code: str = violation["code"]
        self.facts: dict[str, str] = {fact["name"]: fact.get("text", fact.get("number")) for fact in violation["facts"]}
        self.evidence: list[str] = violation["evidence"]
        self.resembles: list[str] = cause["resembles"]
        drills = [step["drill"] for step in plan["steps"]][:int(self.facts.get("step", 0)) or None]
        struck = [drill for drill in drills if {drill["fault"], drill["restore_fault"]} != {"NO_FAULT"}]
        self.failed_nights = len(struck)
        self.place: dict[str, Any] = struck[0].get("call", {}) if struck else {}
        self.program: str = self.place.get("program", "")
        # A command that only stands still has nothing to report.
        self.fault = "" if self.facts.get("kind") in ("PAUSE", "CHANGES") else re.sub(
            r",? at (step \d+ of the command|byte \d+)", "", self.facts.get("fault", ""))
        self.wrong: str = (self.evidence[0] if self.code.endswith("hides-failure") else
                           self.facts.get("message", "") if self.code == "backup.spoilt" else violation["summary"])

    def outcome(self) -> str:
        """Says what the restore has met."""
        text = "\n".join(self.evidence)
        if damaged := re.search(r"([^/|]*) is incomplete or damaged", text):
            return f"{damaged[1].strip()} is incomplete or damaged"
        if "no complete backup matches" in text:
            return "no backup is left"
        return "the newest backup lacks what was written before that night" if self.is_too_old() else self.wrong

    def is_too_old(self) -> bool:
        return re.search("brings back (the data of the earlier|data that lacks)", self.wrong) is not None


def _sentence(text: str) -> str:
    """The name of a program or of a file keeps its small letter."""
    return re.sub(r"^(the|a|an|no|after|its) ", lambda word: word[0].capitalize(), text.strip()).rstrip(".") + "."


def _listed(words: list[str]) -> str:
    return " and ".join(filter(None, [", ".join(words[:-1]), words[-1]]))


class Diagnosis:
    def __init__(self, stage: Stage) -> None:
        self._stage = stage
        self._nowhere = Call("", [], stage.script, 0)

    def mistake(self, failure: Failure) -> Mistake:
        call, title, cost, remedy = self._explained(failure)
        file = call.file.removeprefix(os.getcwd() + "/") or "--restore"
        return Mistake(file, call.line, title, failure.code, _sentence(cost), remedy)

    def _explained(self, failure: Failure) -> tuple[Call, str, str, str]:
        if failure.resembles:
            remedy = WORKAROUNDS.get(failure.resembles[0].partition(":")[0], "")
            return self._reader(), "The backup meets a known defect of its tool.", failure.resembles[0], remedy
        if failure.code.startswith(("backup.changes", "backup.destroys", "database.")):
            return self._nowhere, "The original database is changed.", f"{failure.wrong}: {failure.evidence[0]}", ""
        if not failure.fault or "one moment" in failure.wrong:
            return self._without_fault(failure)
        return self._hidden_failure(failure) if failure.code.endswith("hides-failure") else self._spoilt(failure)

    # --- Calls.

    def _calls(self, programs: str, arguments: str = "", restores: bool = False) -> list[Call]:
        """The kernel knows only the first 15 letters of a program's name."""
        return [call for call in self._stage.calls if call.restores == restores and re.fullmatch(programs, call.program[:15])
                and re.search(arguments, " ".join(call.arguments), re.IGNORECASE) and not {"--version", "--help"} & set(call.arguments)]

    def _copier(self) -> list[Call]:
        names = [os.path.basename(self._stage.data_file), *(os.path.dirname(str(mount["target"])) for mount in self._stage.mounts)]
        return self._calls(COPIES, "|".join([*map(re.escape, filter(None, names)), r"\.rdb|/node-1/"])) or self._calls("tar|rsync|cp")

    def _dumper(self) -> list[Call]:
        return (self._calls(DUMPS, r"^(?!(.* )?(-g|--(globals|roles|schema)-only|--no-data)\b)") or self._calls(DUMPS)
                or self._calls("sqlite3", r"\.(backup|dump|clone)|vacuum into") or self._calls(".*-cli", "--rdb"))

    def _reader(self) -> Call:
        """Returns the call that takes the data out of the database."""
        return [*self._dumper(), *self._copier(), *self._calls("sqlite3"), self._nowhere][0]

    def _struck(self, failure: Failure, restores: bool) -> Call:
        """Of several calls of the program, the fault's file or connection tells which was meant."""
        calls = self._calls(re.escape(failure.program), restores=restores)
        if not failure.program:
            calls = [call for call in self._stage.calls if call.restores == restores and clients.family_of(call.program)][-1:]
        if not calls:
            files = [call.file for call in self._stage.calls if call.restores]
            return self._nowhere._replace(file=files[-1] if files else "") if restores else self._nowhere
        if len({call[2:4] for call in calls}) == 1:
            return calls[0]
        if failure.program.endswith("-cli"):
            return [*self._calls(".*-cli", r"\b(bg)?save\b|--rdb", restores), *calls][0]
        words = set(re.findall(r"[A-Za-z]+", failure.place.get("shape", "")))
        main = [*self._dumper(), *self._calls(UPLOADS, r"\b(cp|sync|put|copy\w*|move)\b")]
        ranks = {(len(words & set(re.findall(r"[A-Za-z]+", " ".join(call.arguments)))), call in main, call.file, call.line): call for call in calls}
        best, second = sorted(ranks, reverse=True)[:2]
        return ranks[best] if best[:2] > second[:2] or best[2:] == second[2:] else ranks[best]._replace(line=0)

    # --- Each of these returns the call, the title, the cost and the remedy.

    def _hidden_failure(self, failure: Failure) -> tuple[Call, str, str, str]:
        restores = failure.code.startswith("restore.")
        call = self._struck(failure, restores)
        on_line = [one.program for one in self._stage.calls if one[2:] == call[2:] and call.line] or [failure.program]
        what = ("restore" if restores else "dump" if any(map(clients.family_of, on_line)) else
                "upload" if any(re.fullmatch(UPLOADS, program) for program in on_line) else "step")
        return (call, f"A failed {what} is reported as a success.",
                f"{failure.fault}, the script exited with 0, and {failure.outcome()}", self._how_to_report(call, failure))

    def _how_to_report(self, call: Call, failure: Failure) -> str:
        code = source.code_of([call.file])
        lines = source.lines_of(call.file)
        line = lines.get(call.line, "")
        following = "\n".join([text for number, text in lines.items() if number > call.line][:1])
        loads = self._calls("psql", restores=True) if call.restores else []
        if loads and "ON_ERROR_STOP" not in code and failure.facts.get("program_status", "0") == "0" and "killed" not in failure.fault:
            return "psql goes on after errors. Add `-v ON_ERROR_STOP=1`."
        if not line or failure.facts.get("program_status") == "0":
            return ""
        is_tested = re.match(r"\s*(el)?if\b", line) or "||" in line or "$?" in line + following or "PIPESTATUS" in following
        stops = re.search(r"\bset +(-\w+ +)*-\w*e|errexit", code) or re.match(r"#!.* -\w*e", source.text_of(call.file))
        ends_script = re.search(r"\bexit +[^0]", code) if is_tested else (stops and "&&" not in line) or not following
        then = "let the branch for the failure end with `exit 1`" if is_tested else "end the line with `|| exit 1`"
        if re.search(r"""(-\w*c|ssh .*) +(["'])((?!\2).)*(?<!\|)\|(?!\|)""", line) and "pipefail" not in line:
            return "The inner shell has its own options. Run the pipe with `bash -o pipefail -c`" + ("." if ends_script else f", and {then}.")
        if re.search(r"(?<![|>])\|(?!\|)", line) and "pipefail" not in code:
            return "A pipe has the status of its last program. Use bash with `set -o pipefail`" + ("." if ends_script else f", and {then}.")
        if line.endswith("&"):
            return "`wait` alone ignores the status of a job. Use `wait $! || exit 1`."
        return f"The script goes on after the failure. {then[0].upper()}{then[1:]}."

    def _spoilt(self, failure: Failure) -> tuple[Call, str, str, str]:
        by_age = self._calls("find", "-delete|rm|-[mca](time|min)") + self._calls("xargs", r"\brm\b") + self._calls("tmpreaper|tmpwatch")
        later = "Delete old backups only after the new one has succeeded."
        if failure.failed_nights > 1:
            call = [*by_age, *self._calls("rm"), self._nowhere][0]
            if call is not self._nowhere or "incomplete" not in failure.outcome():
                return (call, "Failed nights delete the last good backup.",
                        f"after a row of nights in which {failure.fault}, {failure.outcome()}", later)
        reader, calls = self._reader(), self._stage.calls
        before = calls[:calls.index(reader)] if reader in calls else []
        removal = [call for call in before if call.program == "rm" or (call in by_age and not re.search("time|min", " ".join(call.arguments)))]
        cost = f"{failure.fault}, and then {failure.outcome()}"
        title = "A failed night spoils the last good backup."
        if removal:
            return removal[-1], title, cost, later
        if "restore" in self._stage.given:
            title = "After a failed night, the restore does not find a good backup."
        return self._struck(failure, False), title, cost, "Write under a temporary name, and rename the file when it is complete."

    def _without_fault(self, failure: Failure) -> tuple[Call, str, str, str]:
        stage, reader = self._stage, self._reader()
        options = clients.split_options(reader.program, reader.arguments)[0] if self._dumper() else {}
        terminals = [call for call in self._calls("docker.*|podman|kubectl|ssh", r"^((?!dump|cli).)*(^| )(-i?tt?i?|--tty) ")
                     if call[2:4] == reader[2:4] and re.search(r"(^| )(-i?tt?i?|--tty) ", " ".join(call.arguments))]
        kinds = failure.facts.get("wrong_kinds", "").split(",")
        if known := self._omission(failure, kinds, reader, options):
            return known
        if terminals and "one moment" not in failure.wrong:
            return (terminals[0], "A terminal damages the dump.", failure.outcome(),
                    "A terminal turns each LF into CR LF, and mixes warnings into the data. Leave out `-t`.")
        if narrowing := [name for name in options if re.fullmatch(LEAVES_OUT_DATA.get(stage.family, ""), name) and "missing" in failure.code]:
            return reader, "A part of the database is not saved.", failure.wrong, f"Leave out `{_option(narrowing[0])}`."
        if "one moment" in failure.wrong and self._dumper():
            remedy = {"mariadb": "" if "single-transaction" in options else "Add `--single-transaction`.",
                      "mongodb": "" if "oplog" in options else "Dump a replica set as a whole, with `--oplog` and without `--db`."}
            return reader, "The backup is not of one moment.", failure.wrong.partition(": ")[2], remedy.get(stage.family, "")
        if stage.family == "redis" and failure.is_too_old() and not self._dumper() and not self._calls(".*-cli", r"\bsave\b"):
            return (reader, "The file is copied before Redis has saved it.", "the backup lacks the writes since the previous save",
                    "Run `SAVE` before the copy. No fixed time is sure to be enough for `BGSAVE`.")
        stops = self._calls("systemctl|service|pg_ctlcluster|docker.*", r"\b(stop|down)\b") or self._calls("stop")
        if not self._dumper() and not stops and stage.family != "redis" and reader.program not in ("", "sqlite3"):
            remedy = "Use `sqlite3 FILE \".backup COPY\"`, which also reads the WAL." if stage.system == "sqlite" else "Stop the server for the copy."
            return reader, "The files of a running database are copied.", failure.outcome(), remedy
        if "restore" in stage.given:
            return self._nowhere, "This script and the restore command do not bring the database back.", failure.outcome(), ""
        title = "A night succeeds without a new backup." if failure.is_too_old() else "The backup does not bring the database back."
        return reader if not failure.is_too_old() else self._nowhere, title, failure.outcome(), ""

    def _omission(self, failure: Failure, kinds: list[str], reader: Call, options: dict[str, str]) -> tuple[Call, str, str, str] | None:
        if "sqlite-dump" in self._stage.formats and re.search("user_version|application_id", failure.wrong):
            return (reader, "`.dump` does not save user_version and application_id.", failure.wrong,
                    "Tools for migrations rely on them. Use `sqlite3 FILE \".backup COPY\"`.")
        if {"table", "row"} & set(kinds):
            return None
        for call in (reader, *self._calls("pg_restore", restores=True)):
            options = options if call is reader else clients.split_options(call.program, call.arguments)[0]
            names, removed, added = [], [], []
            for name, leaves_out, saves in (OMISSIONS[kind] for kind in OMISSIONS if kind in kinds):
                found = [_option(option) for option in options if re.fullmatch(leaves_out, option)]
                lacks = saves and options and not {saves[2:], saves[2].upper()} & set(options)
                if found or lacks:
                    names, removed, added = [*names, name], removed + found, added + [saves] * bool(lacks)
            if names:
                steps = [f"{verb} `{' '.join(dict.fromkeys(words))}`." for verb, words in (("Leave out", removed), ("Add", added)) if words]
                lines = [line for line in failure.evidence if " is missing" in line][:3]
                cost = "Missing after the restore: " + ", ".join(line.partition(" is missing")[0] for line in lines) if lines else failure.wrong
                title = f"{_listed(list(dict.fromkeys(names))).capitalize()} are not {'restored' if call.restores else 'saved'}."
                return call, title, cost, " ".join(steps)
        return None


def _option(name: str) -> str:
    return ("-" if len(name) == 1 else "--") + name
