"""Finds, among the programs that a script has started in its rehearsal, those that play a certain part."""
from __future__ import annotations

import fnmatch
import os
import re

from holdfast_stage import clients, source
from holdfast_stage.failure import Failure
from holdfast_stage.names import pattern_of
from holdfast_stage.stage import Call, Stage

ONLY_ASKS = {"--version", "-V", "--help"}
COPIES = "cp|tar|rsync|zip|gzip|pigz|bzip2|xz|zstd|cat|scp|dd|aws|s3cmd|rclone"
UPLOADS = "aws|s3cmd|rclone|mc|scp"
CONTROLS = "systemctl|service|pg_ctlcluster|docker.*"
DUMPS = r"pg_dump(all)?|pg_basebackup|(mysql|mariadb-)[dp]ump|maria(db-)?backup|mongodump"
SQLITE_DUMP = r"(?<![\w})*])\.(backup|dump|clone)\b|vacuum into"
LINES_OF_LOOP = 6
WEEK = 7  # Its last night is the first of a month.
WITH_ROWS = r"^(?!(.* )?(-g|--(globals|roles|schema)-only|--no-data)\b)"


def _words(text: str) -> set[str]:
    return set(re.findall(r"[A-Za-z]+", text))


class Calls:
    """They are those of the backup script, or with `restores` those of the user's restore command."""

    def __init__(self, stage: Stage, restores: bool = False) -> None:
        self._stage = stage
        self.all = [call for call in stage.calls if call.restores == restores and not ONLY_ASKS & set(call.arguments)]
        file = "".join(call.file for call in self.all[-1:]) if restores else stage.script
        self.nowhere = Call("", [], file, 0, restores)

    def of(self, programs: str, arguments: str = "") -> list[Call]:
        """Both are regular expressions. The kernel knows only the first 15 letters of a program's name."""
        return [call for call in self.all
                if re.fullmatch(programs, call.program[:15]) and re.search(arguments, " ".join(call.arguments), re.IGNORECASE)]

    def in_text(self, pattern: str) -> list[Call]:
        """Returns lines of the backup script, for what starts no program or has not run in the rehearsal."""
        return [Call("", [], path, number) for path in self._stage.sources for number, line in source.lines_of(path).items()
                if re.search(pattern, line)]

    def deletions_by_count(self) -> list[Call]:
        return self.in_text(r"\b(lsf?|find)\b.*\| *(tail (-n ?)?.?\+|head -n ?.?-)")

    def deletions_in_other_languages(self) -> list[Call]:
        """Those that follow a look at the age of files, or at their order, come first."""
        looks = [call.place for call in self.in_text(r"(?i)(m|c|birth)time|sort|cutoff")]
        deletions = self.in_text(r"\b(unlink(Sync)?|os\.remove|rmtree|rmSync)\(")
        return sorted(deletions, key=lambda call: all((call.file, call.line - back) not in looks for back in range(LINES_OF_LOOP)))

    def deletions_by_name(self) -> list[Call]:
        by_time = self.in_text(r"\bls( +-\w+)* +-\w*t|=time|%[TC]|\bstat .*%[YZyzm]|(?<!-)(m|c|birth)time")
        in_shell = [call for call in self.deletions_by_count() if call not in by_time]
        # A sorted list may be only for the log.
        lists = r"\bxargs\b.*\brm\b|\brm .*(@]|\$\(|`)" + r"|\brm .*\$" * bool(self.in_text(r"\bwhile .*read|\bfor .*(\(|\[@])"))
        deletes_list = self.in_text(rf"^(?!.*(-[mc](time|min)|\btrap)\b).*({lists})")
        sorts = self.in_text(r"\b(ls|find)\b.*\| *sort\b") if self._stage.new_year_night and deletes_list else []
        return in_shell or ([] if by_time else self.deletions_in_other_languages()[:1] or sorts)

    def deletions_of_own_night(self, night: int) -> list[Call]:
        """Returns those that explain why this night has left no new backup. In the first week, the script may rest instead."""
        is_explained = night > WEEK or (night == WEEK and self._stage.new_year_night)
        return self.deletions_of_newest() or (self.deletions_by_name() if is_explained else [])

    def deletions_of_newest(self) -> list[Call]:
        """Returns the deletions by count that take the wrong end of their list."""
        def is_wrong(line: str) -> bool:
            line = re.sub(r"\| *tac\b", "-r", line.replace("--sort=time", "-t").replace("--reverse", "-r"))
            flags = "".join(re.findall(r" -(\w+)", "".join(re.findall(r"\b(?:ls|sort)\b[^|]*", line)[-1:])))
            is_newest_first = (flags.count("r") == 1) != ("t" in flags and "sort" not in line)
            return is_newest_first != bool(re.search(r"\| *tail", line))

        return [call for call in self.deletions_by_count() if is_wrong(source.lines_of(call.file)[call.line])]

    def on_line_of(self, call: Call) -> list[Call]:
        return [one for one in self.all if call.line and one.place == call.place] or [call]

    def dumps(self) -> list[Call]:
        return (self.of(DUMPS, WITH_ROWS) or self.of(DUMPS) or self.of("sqlite3", SQLITE_DUMP) or self.of(".*-cli", "--rdb")
                or (self.of("sqlite3") if re.search(SQLITE_DUMP, source.code_of(self._stage.sources), re.IGNORECASE) else []))

    def copies_of_data(self) -> list[Call]:
        names = [os.path.basename(self._stage.data_file), *(os.path.dirname(str(mount["target"])) for mount in self._stage.mounts)]
        of_library = [] if self.in_text(r"(?i)\.backup\([^)]|iterdump|vacuum into") else self.in_text(r"\bshutil\.copy|copyFile\w*\(")
        naming = self.of(COPIES, "|".join([*(re.escape(name) for name in names if name), r"\.rdb|/node-1/"]))
        # The folder of SQLite's file has others, such as uploads.
        return (sorted(naming, key=lambda call: not any(names[0] in word and "exclude" not in word for word in call.arguments))
                or self.of("tar|rsync|cp")
                or (of_library if len(of_library) == 1 else []) or self.in_text(rf"< *\S*{re.escape(names[0] or '.rdb')}"))

    def reads_stopped_server(self) -> bool:
        """Only a rehearsal tells the server from other services, and the order of the calls."""
        stops, starts = self.of(CONTROLS, r"\b(stop|down)\b"), self.of(CONTROLS, r"\b((re)?start|up)\b")
        if self._stage.next != "DONE":
            return bool(stops or self.of("stop"))
        earlier = [call for call in self.before(self.reader()) if call in stops + starts]
        return self._stage.stops_server and all(call in stops for call in earlier[-1:])

    def before(self, call: Call) -> list[Call]:
        return self.all[:self.all.index(call)] if call in self.all else []

    def terminals(self) -> list[Call]:
        return [call for call in self.of("docker.*|podman|ssh", r"^((?!dump|cli).)*(^| )(?-i:-i?tt?i?|--tty) ")
                if "exec" not in call.arguments or "compose" not in call.program + call.arguments[0]]

    def reader(self) -> Call:
        """Returns the call that takes the data out of the database."""
        return [*self.dumps(), *self.copies_of_data(), *self.of("sqlite3"), self.nowhere][0]

    def may_take_backups(self, call: Call) -> bool:
        """Returns whether this `find` or `rm` is about the files of a backup or their folders, and not about logs or temporary files."""
        parts = {part for file in self._stage.backup_files for part in file.split("/") if part}
        names = [os.path.basename(word.rstrip("/")) for word in call.arguments if not word.startswith("-")]
        if call.program == "find":
            if "".join(call.arguments).startswith("/") and names[0] not in parts:
                return False
            names = re.findall(r"(?<!!\0)(?<!-not\0)-i?name\0([^\0]+)", "\0".join(call.arguments)) or ["*"]
        return any(fnmatch.fnmatch(part, name) or pattern_of(part) == pattern_of(name) for part in parts for name in names)

    def struck(self, failure: Failure) -> Call:
        """Of several calls of the program, the fault's file tells which was meant. If it does not, the line is 0."""
        was_spared = failure.has_program_succeeded and not failure.resembles
        if "disk was full" in failure.fault and (was_spared or re.search(r"[./]logs?\b", failure.fault)):
            return self.nowhere  # The disk has stayed full, and may have harmed a later program.
        if was_spared and "server crashed" in failure.fault:
            return self.nowhere  # A later program has missed the server.
        calls = self.of(re.escape(failure.program))
        if not failure.program:  # The fault has struck the server.
            calls = [call for call in self.all if clients.family_of(call.program)][-1:]
        if failure.program.endswith("-cli") and not failure.is_of_write and source.has_errexit(self._stage.script):
            calls = [call for call in calls if source.LOSES_STATUS.match(source.lines_of(call.file).get(call.line, ""))] or calls
        main = [*self.dumps(), *self.of(".*-cli", r"\b(bg)?save\b"), *self.of(UPLOADS, r"\b(cp|sync|put|copy\w*|move)\b")]
        words = _words(failure.shape)

        def rank(call: Call) -> tuple[int, int, bool]:
            written = [len(words & _words(path)) for path in call.written if failure.is_of_write]
            return max(written, default=0), len(words & _words(" ".join(call.arguments))), any(one.place == call.place for one in main)

        best = max(calls, key=rank, default=self.nowhere)
        return best._replace(line=0) if any(rank(call) == rank(best) and call.place != best.place for call in calls) else best
