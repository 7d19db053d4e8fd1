"""Tests the parts of holdfast-stage that need no sandbox. scenarios/backups/try_test.py tests the whole."""
import fnmatch
import gzip
import os
import subprocess
import tarfile
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from holdfast_stage import clients, restore_script, source
from holdfast_stage.calls import Calls
from holdfast_stage.failure import Failure
from holdfast_stage.first_stage import read_variables
from holdfast_stage.formats import contents_of
from holdfast_stage.mistakes import mistake_of
from holdfast_stage.names import pattern_of
from holdfast_stage.places import written_calls
from holdfast_stage.refusals import ALARM
from holdfast_stage.stage import CannotTest, Stage
from holdfast_stage.trace import Process, Trace


class InFolder(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def file(self, name: str, data: bytes) -> str:
        (self.folder / name).write_bytes(data)
        return str(self.folder / name)


class Variables(InFolder):
    def test_every_usual_way_to_save_them_gives_the_same(self) -> None:
        text = "# settings\nexport A='x y'\n\nB = \"é\\\"\"  # why\nC=a#b=c\nD=\n"
        for data in (text.encode(), text.replace("\n", "\r\n").encode("utf-8-sig"), text.encode("utf-16")):
            self.assertEqual(read_variables(self.file("env", data)), {"A": "x y", "B": 'é"', "C": "a#b=c", "D": ""})

    def test_a_wrong_line_is_named(self) -> None:
        for line in (b"B: 2", b"B='open", b"2B=1"):
            self.assertRaisesRegex(CannotTest, "env:2: ", read_variables, self.file("env", b"A=1\n" + line))


class Clients(InFolder):
    def test_names_are_found_in_every_usual_spelling(self) -> None:
        for line in ("pg_dump -vFc -h far -Ume -f out shop", "pg_dump --host far --username=me --dbname shop",
                     "psql postgres://me:pw@far/shop", "mysqldump -h far -ume -p --compress shop orders",
                     "mariadb-dump --host=far --user me -B shop", "mongodump -h=rs/far -u me -d shop",
                     "mariabackup --backup --host=far --user=me --databases shop"):
            program, *arguments = line.split()
            trace = Trace(str(self.folder / "trace"))
            trace.processes = [Process(0, program, arguments)]
            [request] = clients.requests_of(clients.family_of(program), trace)
            self.assertEqual((request.host, request.user, request.databases), ("far", "me", ["shop"]), line)


class Lines(InFolder):
    def test_a_call_is_found_through_a_variable_and_not_in_a_message(self) -> None:
        script = self.file("a.sh", b'# pg_dump\nD=$(which pg_dump)\necho "pg_dump runs"\n$D \\\n shop |\n gzip >a\n$D -s shop >b\n')
        self.assertEqual(source.locate("gzip", [], [script]), (script, 4))
        self.assertEqual(source.locate("pg_dump", ["-s", "shop"], [script]), (script, 7))

    def test_the_commands_of_a_line_are_told_apart(self) -> None:
        self.assertEqual(source.commands_in("if A=1 sudo -u me pg_dump 'a|b' 2>&1 | gzip; then rm $(ls)"),
                         [["pg_dump", "a|b", "2>&1"], ["gzip"], ["rm", "$"], ["ls"]])

    def test_only_a_deletion_at_the_wrong_end_is_blamed(self) -> None:
        script = self.file("a.sh", b"ls -1t | tail -n +8\nls | head -n -7\nfind . -type f | sort -rn | tail -n +8\nls -tr | head -n -7\n"
                                   b"ls | tail -n +8\nls -t | head -n -7\n")
        self.assertEqual([call.line for call in Calls(Stage(sources=[script])).deletions_of_newest()], [5, 6])

    def test_neither_an_age_nor_a_list_for_the_log_is_a_deletion_by_name(self) -> None:
        for text, count in ((b"if f.stat().st_mtime < cutoff: f.unlink()", 0), (b"ls | sort >index\nfind . -mtime +7 | xargs rm", 0),
                            (b"all=($(ls | sort))\nrm ${all[@]:7}", 1), (b"all() {\nls | sort -r\n}\nall | sed 1,7d | xargs rm", 1)):
            stage = Stage(sources=[self.file(f"{len(text)}.sh", text)], new_year_night=7)
            self.assertEqual(len(Calls(stage).deletions_by_name()), count, text)

    def test_of_two_equal_lines_neither_is_named(self) -> None:
        script = self.file("a.sh", b"gzip $a\ngzip $b\n")
        self.assertEqual(source.locate("gzip", ["x"], [script]), (script, 0))


class Remedies(InFolder):
    def remedy_of(self, code: str, summary: str, *lines: str, **facts: str) -> str:
        script = self.file(f"{len(os.listdir(self.folder))}.sh", "\n".join(lines).encode())
        stage = Stage(system="postgres", sources=[script])
        stage.calls = written_calls(stage)
        violation = {"code": code, "summary": summary, "evidence": [summary],
                     "facts": [{"name": name, "text": text} for name, text in facts.items()]}
        return mistake_of(stage, Failure({"steps": []}, violation, {"resembles": []})).remedy

    def test_only_an_exit_in_the_branch_of_the_failure_counts(self) -> None:
        for branch, lacks_exit in (("echo failed", True), ("exit 1", False), ("die", False)):
            remedy = self.remedy_of("backup.hides-failure", "", "die() { exit 1; }", "pg_dump a | gzip", f"if (($?)); then {branch}; fi",
                                    "cd a || exit 1", kind="KILL", fault="pg_dump was killed")
            self.assertEqual(("pipefail" in remedy, "exit 1" in remedy), (True, lacks_exit), branch)

    def test_pipefail_is_not_advised_if_the_status_of_that_program_is_tested(self) -> None:
        for position in (0, 1):
            remedy = self.remedy_of("backup.hides-failure", "", "pg_dump a | gzip", f"[ ${{PIPESTATUS[{position}]}} = 0 ] || echo failed",
                                    kind="KILL", fault="pg_dump was killed")
            self.assertEqual("pipefail" in remedy, position == 1)

    def test_the_program_that_a_random_plan_has_struck_is_blamed(self) -> None:
        for fault in ("gzip was killed", "the disk was full when gzip wrote to a.gz at byte 0", "the closing of a.gz by gzip failed",
                      "the disk was full at the write to a.gz at byte 0 by gzip", "the connection of gzip broke at step 2 of the command"):
            remedy = self.remedy_of("backup.hides-failure", "", "pg_dump a >a", "gzip <a | cat >a.gz", kind="KILL", fault=fault)
            self.assertIn("pipefail", remedy, fault)

    def remedy_of_killed_dump(self, *lines: str) -> str:
        return self.remedy_of("backup.hides-failure", "", *lines, kind="KILL", fault="pg_dump was killed")

    def test_a_retry_is_not_told_to_exit_at_its_first_failure(self) -> None:
        bodies = ("pg_dump a && break", "if pg_dump a; then\necho nothing more to do\nbreak\nfi", "pg_dump a | gzip && break",
                  "pg_dump a && exit 0", "pg_dump a && return", "pg_dump a\nif [ $? -eq 0 ]; then break; fi",
                  "pg_dump a || { sleep 5; continue; }\nbreak", "if ! pg_dump a; then sleep 5; else break; fi",
                  "[ ! -f lock ] && pg_dump a && { echo ${a}; break; }", "for b in 1 2; do\npg_dump $b || ok=\ndone\n[ $ok ] && break")
        for loop in (*(f"for a in 1 2; do\n{body}\ndone" for body in bodies), "for a in 1 2; do pg_dump a && break; sleep 1; done",
                     "until pg_dump a; do\nsleep 1\ndone", "while ! pg_dump a; do sleep 1; done",
                     "while [ ! $ok ]; do\npg_dump a && ok=1\ndone", "case $1 in\n*) until pg_dump a; do sleep 1; done ;;\nesac",
                     'for a in 1 2; do\necho "cleanup (done)"\npg_dump a && exit || sleep 1\ndone',
                     'for a in 1 2; do\necho "$(date) done waiting"\npg_dump a && break\necho "failed (try $a) for a"\ndone',
                     "for a in 1 2; do if pg_dump a; then break; fi done"):
            self.assertIn("is not tried again", self.remedy_of_killed_dump(loop, "echo saved"), loop)

    def test_a_retry_is_known_inside_quotes(self) -> None:
        for line in ("bash -c 'for a in 1 2; do pg_dump a && break; done'", 'a="$(for a in 1 2; do pg_dump a && break; done)"'):
            with mock.patch.dict(source.COMMANDS, {line: line}):
                self.assertTrue(source.may_be_tried_again(line, 1, "pg_dump"), line)

    def test_other_loops_are_told_to_exit_at_once(self) -> None:
        for script in ("for a in 1 2; do\n[ $a = 1 ] && continue\npg_dump $a\ndone\nexit 0", "while read -r a; do\npg_dump $a\ndone",
                       "for a in 1 2; do\npg_dump $a\ncp a b || exit 1\ndone", "until [ -d a ]; do sleep 1; done\npg_dump a",
                       'echo "Wait until pg_dump ends" && pg_dump a', "pg_dump a\nfor b in 1 2; do cp a b && break; done",
                       "for a in 1 2; do\npg_dump --exit-on-error $a\ndone", 'echo "Starting (for a)"\npg_dump a\nexit 0'):
            self.assertIn("End the line with `|| exit 1`", self.remedy_of_killed_dump(script, "echo saved"), script)

    def test_only_a_file_of_a_process_is_to_become_a_pipe(self) -> None:
        for line, advice in (("gzip < <(pg_dump a)", "Use a pipe"), ("readarray -t all < <(pg_dump a)", "Assign it by itself")):
            self.assertIn(advice, self.remedy_of_killed_dump(line, "echo saved"), line)

    def test_a_retry_that_exits_gets_the_remedy_for_what_hides_its_exit(self) -> None:
        for loop in ("pg_dump a && break || { [ $a -lt 2 ] || exit 1; }\ndone", "pg_dump a && ok=1 && break\ndone\n[ $ok = 1 ] || exit 1"):
            remedy = self.remedy_of_killed_dump("trap 'rm lock; exit 0' EXIT", "for a in 1 2; do", loop)
            self.assertIn("The trap for EXIT", remedy, loop)

    def test_a_retry_does_not_blame_a_trap_that_keeps_the_status(self) -> None:
        for trap in ("trap 'echo stopping; exit 0' INT TERM", "trap '[ $? = 0 ] && exit 0; exit 1' EXIT",
                     "trap 'exit 0' INT TERM; trap 'rm lock' EXIT", "end() { [ $1 = 0 ] && exit 0; exit 1; }\ntrap 'end $?' EXIT"):
            self.assertIn("The script goes on", self.remedy_of_killed_dump(trap, "for a in 1 2; do", "pg_dump a && break", "done"), trap)

    def test_a_trap_that_loses_the_status_is_blamed(self) -> None:
        loop = "for a in 1 2; do\npg_dump a && exit\ndone\nexit 1"
        for trap in ("on_exit() {\nrm lock\nexit 0\n}\ntrap on_exit 0", """trap 'echo "status=$?"; exit 0' EXIT"""):
            self.assertIn("The trap for EXIT", self.remedy_of_killed_dump(trap, loop), trap)

    def test_a_status_that_is_only_printed_has_no_branch(self) -> None:
        for use, advice in (('echo "the exit code is $s"', "end the line"), ('if [ "$s" != 0 ]; then :; fi', "let the branch")):
            remedy = self.remedy_of("backup.hides-failure", "", "pg_dump a | gzip", "s=$?", use, kind="KILL", fault="pg_dump was killed")
            self.assertIn(advice, remedy)

    def test_errexit_counts_only_while_it_is_on(self) -> None:
        for switch in ("-e", "+e"):
            remedy = self.remedy_of("backup.hides-failure", "", "set -e", f"set {switch}", "pg_dump a | gzip", "echo saved",
                                    kind="KILL", fault="pg_dump was killed")
            self.assertEqual("exit 1" in remedy, switch == "+e")

    def test_an_exclusion_is_blamed_only_for_its_own_table(self) -> None:
        for table, remedy in (("visits", "Leave out `-T`."), ("orders", "")):
            self.assertEqual(self.remedy_of("restore.object-missing", f"{table} is missing", "pg_dump -T visits shop"), remedy)


class Alarms(unittest.TestCase):
    def test_a_count_of_no_failures_is_none(self) -> None:
        for text, is_alarm in (("0 backup failed", False), ("2 saved (0 backup failed)", False), ("db-0 backup failed", True)):
            self.assertEqual(bool(ALARM.search(text)), is_alarm, text)


class RestoreScript(InFolder):
    def test_a_pattern_fits_other_nights_and_no_other_database(self) -> None:
        pattern = pattern_of("daily/db1_2023-03-08_Wednesday.gz", ["db1", "db2"])
        names = ["weekly/db1_week.10.2023-03-11.gz", "daily/db1_2024-04-12_Friday.gz", "daily/db2_2023-03-08_Wednesday.gz"]
        self.assertEqual(fnmatch.filter(names, pattern), names[:2])

    def test_a_dump_that_only_mentions_tables_holds_no_database(self) -> None:
        dump = self.file("mysql.sql", b"-- MariaDB dump\nINSERT INTO `stats` VALUES ('sample_orders'),\n('stock_1');\n")
        self.assertEqual([content.databases for content in contents_of(Path(dump), str(self.folder))], [frozenset()])

    def test_only_the_dump_of_a_good_night_may_lack_its_closing_comment(self) -> None:
        script = restore_script.FUNCTIONS["ends_with"] + '\nit=$0 backup=$0 work=${0%/*}; ends_with "-- Dump completed"'
        for ending, good_until, is_taken in ((b";\n-- Dump completed\n", "", True), (b";\n", "5", True), (b"--\n", "5", True),
                                             (b";\n", "4", False), (b";\n", "", False), (b",\n", "5", False),
                                             (b";\n/*!40101 SET SQL_", "5", True), (b";\nINSERT INTO", "5", False)):
            dump = self.file("dump", b"INSERT INTO t VALUES (1)" + ending)
            os.utime(dump, (5, 5))
            ended = subprocess.run(["bash", "-c", script, dump], env=os.environ | {"NOT_AFTER": good_until}, check=False)
            self.assertEqual(ended.returncode == 0, is_taken, (ending, good_until))

    def test_it_takes_the_newest_complete_backup_through_all_layers(self) -> None:
        for name in ("stage", "it's saved"):
            (self.folder / name).mkdir()
        files = {}
        for night, ending in enumerate(("COMMIT;", "COMMIT;", ""), 1):
            dump = gzip.compress(f"BEGIN TRANSACTION; CREATE TABLE t (n); INSERT INTO t VALUES ({night}); {ending}".encode())
            path = f"{self.folder}/it's saved/{night}.tar.gz"
            with tarfile.open(path, "w:gz") as archive:
                archive.add(self.file("dump", dump), f"night-{night}/dump")
            os.utime(path, (night, night))
            files[path] = night * 10**9
        first, second, _ = files.items()
        stage = Stage(system="sqlite", data_file=str(self.folder / "new.db"), first_files=dict([first]), folders=[str(self.folder)])
        restore_script.write(stage, dict([first, second]), 0, str(self.folder))
        for end, night in (("", 2), ("1", 1)):
            subprocess.run(["bash", "-c", stage.restore_script], env=os.environ | {"NOT_AFTER": end}, check=True, capture_output=True)
            self.assertEqual(int(subprocess.check_output(["sqlite3", stage.data_file, "SELECT n FROM t"])), night)


if __name__ == "__main__":
    unittest.main()
