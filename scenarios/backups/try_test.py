#!/usr/bin/python3
"""Property: `holdfast try` runs a script as it is, names each mistake with its line, and its remedy makes the finding go.

Usage: try_test.py HOLDFAST [TEST...], as root. The scripts know nothing of Holdfast.
"""
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
import xml.etree.ElementTree as xml
from pathlib import Path

from verdicts import DISK, NETWORK, SANDBOX, SKIPPED, need_abilities, need_system, status_of

HOLDFAST = Path(sys.argv.pop(1)).resolve()
SYSTEMS = Path(__file__).resolve().parents[2] / "build/systems"
HIDDEN_DUMP = "A failed dump is reported as a success."
SQLITE = "sqlite3 /srv/notes/notes.db"
DATED = "/srv/saved/$(date +%F)"


class InFolder(unittest.TestCase):
    system, user = "sqlite", "root"

    def setUp(self) -> None:
        programs = [f"--programs={SYSTEMS / self.system}"] * (SYSTEMS / self.system).is_dir()
        need_system(str(HOLDFAST), self.system, *programs)
        need_abilities(str(HOLDFAST), SANDBOX, NETWORK, DISK, "holdfast try")
        top = Path(self.enterContext(tempfile.TemporaryDirectory()))
        top.chmod(0o755)
        self.folder, self.out, self.holdfast = top / "my scripts", top / "my scripts/holdfast-out", HOLDFAST
        self.folder.mkdir()
        shutil.chown(self.folder, self.user, "nogroup")
        if self.user != "root":  # The build may lie where this user can't read.
            shutil.copytree(HOLDFAST.parent, top / "bin", ignore=shutil.ignore_patterns("CMakeFiles", "*_test", "*.a", "*-server"))
            self.holdfast = top / "bin/holdfast"

    def write(self, *lines: str, name: str = "backup.sh", shell: str = "bash") -> None:
        """The first of the lines is line 2."""
        (self.folder / name).write_text("\n".join([f"#!/bin/{shell}", *lines, ""]))
        (self.folder / name).chmod(0o755)

    def start(self, *words: str) -> "subprocess.Popen[str]":
        own = {} if self.user == "root" else {"PATH": "/usr/bin:/bin", "HOME": str(self.folder)}
        return subprocess.Popen([str(self.holdfast), *words], cwd=self.folder, env=os.environ | own | {"GITHUB_ACTIONS": "true"},
                                user=self.user, group="nogroup", extra_groups=[], text=True, stdout=subprocess.PIPE,
                                stderr=subprocess.STDOUT)

    def call(self, status: int, *words: str) -> str:
        with self.start(*words) as process:
            output = process.communicate()[0]
        self.assertEqual(process.returncode, status, output)
        return output

    def find(self, line: int, title: str, remedy: str, *flags: str, name: str = "backup.sh") -> str:
        """Interrupts the run as soon as it has printed this mistake."""
        output = ""
        with self.start("try", *flags, "backup.sh") as process:
            for printed in process.stdout or ():
                output += printed
                if printed == f"found {name}:{line}  {title}\n":
                    process.send_signal(signal.SIGINT)
        self.assertEqual(process.returncode, 1, output)
        mistakes = json.loads((self.out / "campaign.json").read_text())["script"]["mistakes"]
        remedies = [one["remedy"] for one in mistakes if (one["file"], one["line"], one["title"]) == (name, line, title)]
        self.assertIn(remedy, "".join(remedies), output)
        return output

    def mend(self, *changes: tuple[str, str], name: str = "backup.sh") -> None:
        """Applies a remedy, and sees every finding go."""
        for old, new in changes:
            text = (self.folder / name).read_text()
            self.assertIn(old, text)
            (self.folder / name).write_text(text.replace(old, new))
        findings = sorted(self.out.glob("f*/*/verdict.json"))
        self.assertTrue(findings)
        for finding in findings:
            self.call(0, "replay", str(finding.parent))


class Sqlite(InFolder):
    def test_a_script_that_mails_its_failures_passes_and_changes_no_file(self) -> None:
        (self.folder / "saved").mkdir()
        (self.folder / "saved/2026-01-01.db").write_text("a real backup")
        self.write("PATH=/usr/bin:/bin", f'if {SQLITE} ".backup saved/new" && mv saved/new "saved/$(date +%F).db"; then',
                   "  ls saved/*.db | head -n -1 | xargs -r rm",
                   'else echo failed | mail -s "backup of $(date)" root; rm -f saved/new*; fi', "exit 0")
        output = self.call(0, "try", "backup.sh")
        self.assertRegex(output, r"(?s)^backup.sh: no mistake found .*Stand-ins: mail.*restores of saved/\*\.db")
        self.assertEqual(os.listdir(self.folder / "saved"), ["2026-01-01.db"])
        self.assertFalse(os.path.lexists("/srv/notes") or os.path.lexists("/run/holdfast"))
        self.assertTrue(os.access(self.out / "restore.sh", os.X_OK))

    def test_a_copy_of_the_busy_file_is_named_in_every_output(self) -> None:
        self.write(f"cp /srv/notes/notes.db {DATED}.db", shell="sh")
        title = "The files of a running database are copied."
        self.assertIn(f"::error file=backup.sh,line=2,title={title}::", self.find(2, title, ".backup"))
        self.assertEqual([case.get("name") for case in xml.parse(self.out / "junit.xml").iter("testcase")], [f"backup.sh:2 {title}"])
        self.assertIn("<h1>backup.sh: 1 mistake</h1>", (self.out / "report/index.html").read_text())
        self.mend((f"cp /srv/notes/notes.db {DATED}.db", f'{SQLITE} ".backup {DATED}.db"'))

    def test_a_copy_that_reads_the_file_at_once_still_lacks_the_wal(self) -> None:
        self.write(f"dd bs=64M if=/srv/notes/notes.db of={DATED}.db")
        self.find(2, "The files of a running database are copied.", ".backup")

    def test_deletion_by_age_goes_on_in_failed_nights(self) -> None:
        deletion = "find /srv/saved -name '*.db' -ctime +90 -delete\n"
        self.write("set -e; find /srv/saved -name '*.tmp' -mtime +1 -delete", f'{deletion}{SQLITE} ".backup {DATED}.db"')
        self.find(3, "Failed nights delete the last good backup.", "only after")
        self.mend((deletion, ""), ('.db"\n', '.db"\n' + deletion))

    def test_a_script_that_can_not_be_tested_is_no_finding(self) -> None:
        for line, reason in ((f'{SQLITE} ".backup ${{TARGET:?}}/a.db"', "--env-file .*TARGET"),
                             ("echo sqlite", "without touching the server"), ("echo hello", "runs no tool of a database"),
                             (f"docker swarm init; {SQLITE} .dump >a", "stand-in for docker does not know the command swarm"),
                             (f"set -o pipefail; {SQLITE} .dump >a; yes | grep -q y", "yes fails when its reader ends early"),
                             (f"set -u; echo failed; {SQLITE} .dump >$tagret", "tagret: unbound variable.*misspelt"),
                             (f'{SQLITE} ".dump >a', "unexpected EOF.*bash -n"),
                             (f"{SQLITE} .dump >a; logger the backup failed", "reports a failure without any fault"),
                             (f"{SQLITE} .dump | base64 >a", "recognises no backup .*--restore"),
                             (f"{SQLITE} .dump | no-such-packer >a; true", "install no-such-packer")):
            with self.subTest(line):
                self.write(line)
                self.assertRegex(self.call(2, "try", "backup.sh"), f"^holdfast: .*{reason}.*\n$")
                self.assertEqual(os.listdir(self.folder), ["backup.sh"])


class OtherCommands(InFolder):
    def test_run_gives_a_production_script_its_stage_and_the_short_verdict(self) -> None:
        self.write(f'{SQLITE} ".backup {DATED}.db"', "echo saved")
        commands = ("--save=./backup.sh", '--restore=cp "$(ls /srv/saved/*.db | tail -n 1)" /srv/notes/notes.db')
        self.assertRegex(self.call(0, "systems", "test", "sqlite", *commands), r"(?s)^backup.sh: no mistake found .*Tested: one backup")
        self.call(1, "run", "--system=sqlite", *commands, "--keep-going=1", "--jobs=1", f"--out={self.out}")
        output = self.call(1, "run", "--resume", f"--out={self.out}")
        self.assertIn(f"backup.sh:2  {HIDDEN_DUMP}", output)
        self.assertLessEqual(output.count("\n"), 30)
        self.assertIn("another kind of campaign", self.call(2, "try", "backup.sh"))

    def test_load_and_repository_reach_the_stage(self) -> None:
        self.write(f"{SQLITE} <<END", ".backup /srv/saved/a", "END", "sqlite3 /srv/saved/a 'DROP TABLE IF EXISTS mine'")
        output = self.call(1, "systems", "test", "sqlite", "--save=./backup.sh", "--restore=cp /srv/saved/a /srv/notes/notes.db",
                           "--repository=/srv/saved", f"--load={SQLITE} 'CREATE TABLE mine (a)'")
        self.assertIn("mine is missing", output)
        self.assertNotIn("warning", output)

    def test_a_script_for_holdfast_keeps_its_machine_and_gets_its_line(self) -> None:
        self.write("test ! -e /run/holdfast/run || exit", 'sqlite3 "$SQLITE_DATABASE" .dump >"$HOLDFAST_BACKUP/dump"')
        output = self.call(1, "systems", "test", "sqlite", "--save=bash backup.sh",
                           '--restore=sqlite3 $SQLITE_DATABASE <$HOLDFAST_BACKUP/dump')
        self.assertRegex(output, "(?s)backup.sh:3  `.dump` does not save.*--restore +WRONG")


class OrdinaryUser(InFolder):
    system, user = "postgres", "nobody"

    def test_a_pipe_hides_a_failed_dump_of_another_host(self) -> None:
        self.write("set -e", "export PGPASSWORD=made-up-4711", "pg_dump -h db.internal -p 5433 -U saver my-shop |", f"  gzip >{DATED}.gz")
        self.assertRegex(self.find(4, HIDDEN_DUMP, "`set -o pipefail`."), "database my-shop, user saver")
        public = [file for file in self.out.rglob("*") if file.is_file() and file.name != "stage.json"]
        self.assertEqual([file for file in public if b"made-up-4711" in file.read_bytes()], [])
        self.mend(("set -e", "set -e -o pipefail"))


class RemediesOfShells(InFolder):
    def test_a_failure_is_not_tested(self) -> None:
        self.write(f'{SQLITE} ".backup {DATED}.db"', "curl -fsS https://hooks.example.org/done")
        self.find(2, HIDDEN_DUMP, "|| exit 1")
        self.mend(('.db"', '.db" || exit 1'))

    def test_a_failure_is_only_printed(self) -> None:
        self.write(f'{SQLITE} ".backup {DATED}.db"', "if [ $? != 0 ]; then echo failed; fi")
        self.find(2, HIDDEN_DUMP, "branch for the failure")
        self.mend(("echo failed", "echo failed; exit 1"))

    def test_only_one_program_of_a_pipe_is_tested(self) -> None:
        self.write(f'{SQLITE} ".backup /tmp/copy" || exit 1', f"cat /tmp/copy | gzip >{DATED}", "[ ${PIPESTATUS[0]} = 0 ] || exit 1")
        self.find(3, "A failed step is reported as a success.", "Use `set -o pipefail`, test `$?`.")
        self.mend(("${PIPESTATUS[0]}", "$?"), ("cat", "set -o pipefail; cat"))

    def test_faults_reach_a_file_of_mktemp(self) -> None:
        self.write("new=$(mktemp /srv/saved/new.XXXX) || exit", f'{SQLITE} ".backup $new" || exit', "gzip -c $new >$new.gz",
                   f"mv $new.gz {DATED}.gz && rm $new")
        self.find(4, "A failed step is reported as a success.", "|| exit 1")

    def test_a_mistake_of_one_weekday_shows(self) -> None:
        self.write(f'{SQLITE} ".backup {DATED}.db" || exit', '[ "$(date +%u)" != 7 ] || find /srv/saved -type f -mtime -30 -delete')
        self.assertIn("After night 6, no backup is left", self.call(1, "try", "backup.sh"))

    def test_a_backup_beside_the_database_sees_the_wal_after_a_restore(self) -> None:
        self.write(f'[ -s /srv/notes/notes.db ] && {SQLITE} ".backup /srv/notes/saved/$(date +%F).db"')
        self.call(0, "try", "backup.sh")

    def test_a_hidden_failure_does_not_hide_a_deletion_in_the_script_that_cron_starts(self) -> None:
        self.write("./save", shell="sh")
        self.write("find /srv/saved -type f -mtime +3 -delete", f'{SQLITE} ".backup {DATED}.db"', "echo saved", name="save")
        self.assertRegex(self.call(1, "try", "backup.sh"), f"(?s)2 mistakes.*save:2  Failed nights delete.*save:3  {HIDDEN_DUMP}")

    def test_a_failure_ends_only_a_subshell(self) -> None:
        self.write("echo notes | while read -r name; do", f'  {SQLITE} ".backup {DATED}.db"', "done", "echo saved")
        self.find(3, HIDDEN_DUMP, "only a subshell")
        self.mend(('.db"', '.db" || exit 1'), ("done", "done || exit 1"))

    def test_the_status_of_a_substitution_is_lost(self) -> None:
        self.write("set -e", f'export said=$({SQLITE} ".backup {DATED}.db")')
        self.find(3, HIDDEN_DUMP, "Assign it by itself")
        self.mend(("export ", ""), ('.db")', '.db") || exit 1'))

    def test_a_script_of_an_image_gets_its_shell_and_its_variables(self) -> None:
        self.write("set -o pipefail; source /etc/notes.env || exit", f"cp $NOTES {DATED}.db", shell="sh")
        (self.folder / "env").write_text("NOTES=/srv/notes/notes.db")
        self.assertIn("sh was bash", self.find(3, "The files of a running database are copied.", ".backup", "--env-file=env"))

    def test_a_script_of_an_image_finds_its_library(self) -> None:
        self.write(". /app/lib/save.sh || exit 1", "save")
        (self.folder / "env").write_text("KIND=sqlite")
        self.assertIn("put save.sh beside it", self.call(2, "try", "--env-file=env", "backup.sh"))
        self.write("save() {", f"  cp /srv/notes/notes.db {DATED}.db", "}", name="save.sh")
        self.assertRegex(self.call(1, "try", "nice", "bash", "backup.sh"), "(?s)backup.sh: 1 mistake.*save.sh:3  The files of a running")

    def test_a_template_does_not_undo_the_variables(self) -> None:
        self.write(". /etc/notes/backup.conf || exit", "mkdir -p /var/tmp/copy; cp ${NOTES:?} /var/tmp/copy/",
                   f'sqlite3 /var/tmp/copy/notes.db ".backup {DATED}.db"')
        (self.folder / "backup.conf").write_text("NOTES=")
        (self.folder / "env").write_text("NOTES=/srv/notes/notes.db")
        self.assertIn(", /srv/notes/notes.db, in WAL mode", self.call(1, "try", "--env-file=env", "backup.sh"))

    def test_an_increment_is_not_taken_for_a_night_without_a_backup(self) -> None:
        self.write(f'if [ $(date +%u) = 2 ]; then {SQLITE} ".backup {DATED}.db"; else {SQLITE} .dump | base64 >{DATED}.delta; fi')
        self.assertRegex(self.call(2, "try", "backup.sh"), "delta, which may be encrypted or incremental")

    def test_a_trap_replaces_the_status(self) -> None:
        self.write("set -e; trap 'echo bye; exit 0' EXIT", f'{SQLITE} ".backup {DATED}.db"')
        self.find(3, HIDDEN_DUMP, "Leave out its `exit 0`")
        self.mend(("; exit 0", ""))

    def test_a_pipe_to_the_log_loses_the_status(self) -> None:
        self.write("main() {", f'  {SQLITE} ".backup {DATED}.db" || exit 1', "}", "main | tee /dev/null")
        self.find(3, HIDDEN_DUMP, "test its status too, with `set -o pipefail`")
        self.mend(("main |", "set -o pipefail; main |"))

    def test_the_file_of_a_stopped_application_can_be_copied(self) -> None:
        others = "cron redis-server nginx.service notes.timer"
        self.write(f"set -e; trap 'systemctl start {others}' EXIT; systemctl --user stop {others}", f"cp /srv/notes/notes.db {DATED}.db")
        self.assertNotIn("empties the WAL", self.find(3, "The files of a running database are copied.", ".backup"))
        self.mend(("notes.timer", "notes"))
        self.assertIn("empties the WAL", self.call(0, "try", "backup.sh"))

    def test_the_application_is_stopped_only_for_its_other_files(self) -> None:
        self.write("systemctl stop notes redis-server", f"tar -cf {DATED}.tar /srv/notes/uploads", "systemctl start notes redis-server",
                   f"cp /srv/notes/notes.db {DATED}")
        self.find(5, "The files of a running database are copied.", ".backup")

    def test_a_daemon_does_not_hold_up_the_rehearsal(self) -> None:
        self.write("docker compose >/dev/null && setsid -f tail -f /dev/null &>/dev/null", f"cp /srv/notes/notes.db {DATED}.db")
        self.find(3, "The files of a running database are copied.", ".backup")

    def test_a_job_fails(self) -> None:
        self.write(f'{SQLITE} ".backup {DATED}.db" &', "wait")
        self.find(2, HIDDEN_DUMP, "wait $! || exit 1")
        self.mend(("wait", "wait $! || exit 1"))

    def test_a_process_substitution_fails(self) -> None:
        self.write("set -euo pipefail", f'{SQLITE} ".backup /tmp/copy"', f"cat <(gzip </tmp/copy) >{DATED}.db.gz", "rm /tmp/copy")
        self.find(4, "A failed step is reported as a success.", "Use a pipe with `set -o pipefail`, or a temporary file.")
        self.mend(("cat <(gzip </tmp/copy)", "gzip </tmp/copy | cat"))

    def test_the_last_try_fails(self) -> None:
        self.write("set -e", "for try in 1; do", f'  {SQLITE} ".backup {DATED}.db" && break', "done", "true")
        self.find(4, HIDDEN_DUMP, "has failed and is not tried again")
        self.mend(("&& break", "&& saved=yes && break"), ("true", '[ "$saved" = yes ] || exit 1'))

    def test_a_dump_lacks_the_version(self) -> None:
        self.write(f"{SQLITE} .dump >{DATED}.db")
        self.find(2, "`.dump` does not save user_version and application_id.", ".backup")
        self.write(f'{SQLITE} ".backup {DATED}.db"')
        self.call(0, "try", "backup.sh")

    def test_a_loop_says_the_same_after_a_failure(self) -> None:
        self.write("while true; do", f'  {SQLITE} ".backup {DATED}.db"', "  echo saved; sleep 1d", "done")
        self.assertIn("One turn of its loop is a night", self.find(3, HIDDEN_DUMP, "|| exit 1"))
        self.mend(('.db"', '.db" || exit 1'))


class Expectations(InFolder):
    system = "postgres"

    def test_a_script_tries_its_dump_and_looks_for_its_tables(self) -> None:
        self.write("set -e", f"pg_dump --no-owner shop >{DATED}", f"grep -q 'COPY public.visits' {DATED}", "createdb trial",
                   f"psql -qf {DATED} trial", "psql -c 'SELECT max(version) FROM migrations' trial", "dropdb trial")
        self.assertIn("Made-up tables: visits, migrations.", self.find(3, "Owners are not saved.", "--no-owner"))

    def test_the_name_of_one_database_begins_with_that_of_another(self) -> None:
        self.write("set -e", "for db in shop shop_test; do pg_dump $db | gzip >/srv/saved/${db}_$(date +%F).gz; done")
        self.assertIn("1 mistake", self.find(3, HIDDEN_DUMP, "pipefail"))

    def test_a_script_insists_on_its_user(self) -> None:
        self.write("saver=deploy", '[ "$(id -un)" != "$saver" ] && exit 1', f"pg_dump -O shop >{DATED}")
        self.assertIn("Its user is called: deploy.", self.find(4, "Owners are not saved.", "-O"))

    def test_a_script_makes_its_own_settings_if_it_is_given_none(self) -> None:
        self.write('set -eu; if [ -z "${PGHOST:-}" ]; then', "  export PGHOST=db PGDATABASE=shop", "fi", f"pg_dump -O $PGDATABASE >{DATED}")
        self.assertIn("Led to the server: db.", self.find(5, "Owners are not saved.", "-O"))

    def test_other_containers_and_volumes_are_not_the_database(self) -> None:
        self.write("set -e; id=$(docker compose ps -q db); [[ $id =~ ^[0-9a-f]{12}$ ]]",
                   "docker stop shop-redis; docker volume inspect shop_files",
                   "[ $(docker inspect -f '{{if .State.Health}}{{.State.Health.Status}}{{else}}none{{end}}' $id) = healthy ]",
                   f"docker exec $id pg_dump -O shop >{DATED}.sql", f"docker run -v shop_files:/data alpine tar -c /data >{DATED}.tar")
        self.assertNotIn("*.tar", self.find(5, "Owners are not saved.", "-O"))


class Rotation(InFolder):
    def test_the_backup_of_the_night_before_is_found_where_it_was_put(self) -> None:
        for keep in ("mv notes notes.old", "{ tar -cf new notes && mv new before.tar && rm notes; }"):
            with self.subTest(keep):
                self.write("cd /srv/saved || exit", f"[ ! -e notes ] || {keep} || exit",
                           f'rm -f new*; {SQLITE} ".backup new" && mv new notes && sha256sum notes >notes.sha256')
                self.call(0, "try", "backup.sh")

    def test_a_dump_whose_compression_fails_is_still_a_backup(self) -> None:
        self.write(f'{SQLITE} ".backup {DATED}.db" || exit', f"gzip {DATED}.db", "find /srv/saved -type f -mtime +3 -delete")
        self.call(0, "try", "backup.sh")

    def test_an_uncompressed_dump_is_found_if_its_name_ends_with_the_date(self) -> None:
        self.write(f'{SQLITE} ".backup {DATED}" || exit', f"gzip {DATED}", f"sha256sum {DATED}.gz >{DATED}.gz.sha256", "echo done")
        self.call(0, "try", "backup.sh")

    def test_files_beside_a_backup_are_not_taken_for_it(self) -> None:
        self.write(f'set -e; {SQLITE} ".backup {DATED}"', f"md5sum {DATED} >{DATED}.md5", f"date >{DATED}-done")
        self.call(0, "try", "backup.sh")
        self.assertIn("! -name '*-done'", (self.folder / "holdfast-out/restore.sh").read_text())

    def test_old_backups_are_deleted_before_the_new_one_is_packed(self) -> None:
        deletion = "find /srv/saved -type f -mtime +3 -delete\n"
        self.write(f'set -e; {SQLITE} ".backup /tmp/copy"', f"{deletion}tar -C /tmp -czf {DATED}.tgz copy", "rm /tmp/copy")
        self.find(3, "Failed nights delete the last good backup.", "only after")
        self.mend((deletion, ""), ("rm ", deletion + "rm "))

    def test_empty_backups_push_the_good_ones_out(self) -> None:
        self.write(f'touch {DATED}.db; {SQLITE} ".backup {DATED}.db"', 'for old in $(ls /srv/saved/*.db | head -n -4); do rm "$old"; done')
        self.find(3, "Failed nights delete the last good backup.", "only after")
        self.mend(('.db"', '.db" || exit 1'))

    def test_a_copy_of_the_whole_folder_does_not_make_old_backups_new(self) -> None:
        self.write(f'set -e; {SQLITE} ".backup /srv/new"; mv /srv/new {DATED}.db; gzip {DATED}.db',
                   'for it in $(ls -r /srv/saved); do rsync "/srv/saved/$it" far:/srv/kept/; done', "find /srv/saved -mtime +1 -delete")
        self.call(0, "try", "backup.sh")

    def test_a_deletion_that_rests_on_one_weekday_shows(self) -> None:
        self.write('[ "$(date +%u)" = 5 ] || find /srv/saved -type f -mtime +20 -delete', f'{SQLITE} ".backup {DATED}.db"')
        self.find(2, "Failed nights delete the last good backup.", "only after")

    def test_a_deletion_in_python_has_its_line(self) -> None:
        self.write("import glob, os, subprocess, time", "for path in glob.glob('/srv/saved/*'):",
                   "    if os.path.getmtime(path) < time.time() - 3 * 86400:", "        os.remove(path)",
                   f"""subprocess.run('{SQLITE} ".backup {DATED}.db"', shell=True, check=True)""", shell="python3")
        self.find(5, "Failed nights delete the last good backup.", "only after")

    def test_names_that_begin_with_the_day_are_sorted_wrongly_in_january(self) -> None:
        self.write(f'{SQLITE} ".backup /srv/new" && mv /srv/new /srv/saved/$(date +%d-%m-%Y).db || exit',
                   "ls -r /srv/saved/* | tail -n +8 | xargs -r rm")
        self.find(3, "The rotation deletes the newest backup.", "ls -t")
        self.mend(("ls -r", "ls -t"))

    def test_an_array_is_sorted_wrongly_in_january(self) -> None:
        self.write(f'keep=7; {SQLITE} ".backup /srv/new" && mv /srv/new /srv/saved/$(date +%m-%d-%Y).db || exit',
                   "mapfile -t all < <(find /srv/saved -type f | sort -r)", 'rm -f "${all[@]:keep}"')
        self.find(3, "The rotation deletes the newest backup.", "ls -t")

    def test_a_weekend_without_backups_is_no_finding(self) -> None:
        self.write('[ "$(date +%u)" -lt 6 ] || exit 0', f'{SQLITE} ".backup {DATED}.db"')
        self.assertRegex(self.call(2, "try", "backup.sh"), "^holdfast: in night 5")

    def test_a_verdict_names_the_nights_that_it_has_not_judged(self) -> None:
        self.write('[ "$(date +%u)" -lt 6 ] || exit 0', f'{SQLITE} ".backup {DATED}.db"', "echo done")
        self.assertIn("several nights in a row, since", " ".join(self.call(1, "try", "backup.sh").split()))

    def test_partial_backups_push_the_good_ones_out(self) -> None:
        self.write(f'{SQLITE} ".backup {DATED}.db"; status=$?', "ls -t /srv/saved/*.db | tail -n +6 | xargs -r rm", "exit $status")
        self.find(3, "Failed nights delete the last good backup.", "only after")
        self.mend(("; status", " || exit; status"))

    def test_the_names_are_sorted_the_wrong_way(self) -> None:
        self.write(f'{SQLITE} ".backup /srv/new" && mv /srv/new {DATED}.db || exit', "ls /srv/saved/* | tail -n +15 | xargs -r rm")
        self.find(3, "The rotation deletes the newest backup.", "ls -t")
        self.mend(("ls ", "ls -t "))


class Uploads(InFolder):
    def test_an_upload_of_each_client_fails(self) -> None:
        need_abilities(str(HOLDFAST), "scripts that upload to S3")
        for upload in ("aws s3 cp $f s3://saved/", "s3cmd put $f s3://saved/", "rclone copy $f far-away:saved", "mc cp $f far/saved/",
                       "rclone copy $f \":s3,endpoint='http://127.0.0.1:1':saved\""):
            with self.subTest(upload):
                self.write("f=/tmp/$(date +%F).db", f'{SQLITE} ".backup $f" || exit 1', upload, "rm $f")
                self.find(4, "A failed upload is reported as a success.", "|| exit 1")
                self.mend((upload, upload + " || exit 1"))

    def test_the_marker_of_a_folder_does_not_block_uploads(self) -> None:
        need_abilities(str(HOLDFAST), "scripts that upload to S3")
        self.write("set -e; aws s3api put-object --bucket saved --key all/", "aws s3 cp /srv/notes/notes.db s3://saved/all/")
        self.find(3, "The files of a running database are copied.", ".backup", "--database=/srv/notes/notes.db")

    def test_empty_files_do_not_hold_up_an_upload(self) -> None:
        need_abilities(str(HOLDFAST), "scripts that upload to S3")
        self.write(f"set -e; cp /srv/notes/notes.db {DATED}.db; touch {DATED}.{{a..z}}", "aws s3 sync /srv/saved s3://saved")
        self.find(2, "The files of a running database are copied.", ".backup")

    def test_old_copies_are_deleted_while_the_uploads_fail(self) -> None:
        need_abilities(str(HOLDFAST), "scripts that upload to S3")
        by_listing = "s3cmd ls s3://saved | while read -r day _ _ it; do [[ $day > $(date -d -3days +%F) ]] || s3cmd del $it; done"
        by_ssh = "ssh far 'find /srv/saved -type f -mtime +3 -delete'"
        for deletion, upload in (("rclone delete --min-age 3d far:", "rclone copy $f far:"), (by_listing, "s3cmd put $f s3://saved/"),
                                 (by_ssh, "scp $f far:/srv/saved/"), (by_ssh, "rsync $f far:/srv/saved/")):
            with self.subTest(upload):
                self.write("set -e; f=/tmp/$(date +%F).db", f'{SQLITE} ".backup $f"', deletion, upload)
                self.find(4, "Failed nights delete the last good backup.", "only after")
                self.mend((deletion, ""), (upload, f"{upload}; {deletion}"))


class Postgres(InFolder):
    system = "postgres"

    def test_a_terminal(self) -> None:
        self.write(f"docker exec -t wiki-db pg_dump wiki >{DATED}")
        self.find(2, "A terminal damages the dump.", "Leave out `-t`")
        self.mend(("docker exec", "docker compose exec"))  # That ignores the option.
        self.mend(("compose exec -t", "exec"))

    def test_a_command_for_holdfast_gets_a_database_of_its_own_name(self) -> None:
        commands = ("--save=pg_dump myapp | cat >$HOLDFAST_BACKUP/dump", "--restore=psql -qf $HOLDFAST_BACKUP/dump myapp")
        self.assertIn("database myapp", self.call(0, "systems", "test", "postgres", *commands))
        self.call(1, "systems", "test", "postgres", *commands, "--stage=none")

    def test_a_known_defect_of_the_tool(self) -> None:
        self.write("set -e", f"pg_dump -Fc shop >{DATED}", "echo done")
        self.find(3, "The backup meets a known defect of its tool.", "| cat >FILE")
        self.mend(("set -e", "set -e -o pipefail"), ("shop >", "shop | cat >"))

    def test_a_pipe_in_a_pod(self) -> None:
        self.write("set -eo pipefail", f"kubectl -n shop exec db-0 -- sh -c 'pg_dump $POSTGRES_DB | gzip' >{DATED}")
        self.find(3, HIDDEN_DUMP, "`bash -o pipefail -c`.")
        self.mend((" sh -c", " bash -o pipefail -c"))

    def test_one_name_for_all_nights(self) -> None:
        self.write("set -o pipefail; ssh db.example.org pg_dump shop | cat >/srv/shop.sql")
        self.find(2, "A failed night spoils the last good backup.", "temporary name")
        self.mend((">/srv/shop.sql", ">/srv/new && mv /srv/new /srv/shop.sql"))

    def test_options_that_leave_something_out(self) -> None:
        for option, title in (("--no-owner", "Owners are not saved."), ("-T", "A part of the database is not saved.")):
            with self.subTest(option):
                words = option + " kv" * (option == "-T")
                self.write(f"su - postgres -c 'pg_dump {words} shop' >{DATED}")
                self.find(2, title, f"Leave out `{option}`")
                self.mend((words, ""))

    def test_the_roles_are_restored_from_their_own_file(self) -> None:
        self.write("set -e", f"pg_dumpall -g >{DATED}.roles", f"pg_dump -C shop | gzip >{DATED}.gz")
        self.assertIn("of /srv/saved/*.roles, /srv/saved/*.gz", self.find(4, HIDDEN_DUMP, "pipefail"))

    def test_a_loop_that_skips_a_database(self) -> None:
        self.write("""for db in $(psql -Atc "SELECT datname FROM pg_database WHERE NOT datistemplate ORDER BY 1" | head -n -1); do""",
                   f"  pg_dump -Fd -f {DATED}-$db $db || exit 1", "done")
        self.assertIn("in the database webshop is missing", self.find(3, "The backup does not bring the database back.", ""))

    def test_a_copy_of_a_running_server(self) -> None:
        self.write("set -e", f"tar -C /var/lib/postgresql -cf {DATED}.tar . || [ $? = 1 ]")
        self.find(3, "The files of a running database are copied.", "Stop the server")
        self.mend(("set -e", "set -e; service postgresql stop; trap 'service postgresql start' EXIT"))

    def test_a_restore_that_goes_on_after_errors(self) -> None:
        self.write("set -o pipefail; pg_dump shop | cat >/srv/new && mv /srv/new /srv/shop.sql")
        self.write("psql -qf /srv/shop.sql shop", name="restore.sh")
        self.find(2, "A failed restore is reported as a success.", "ON_ERROR_STOP", "--restore=restore.sh", name="restore.sh")
        self.mend(("psql", "psql -v ON_ERROR_STOP=1"), name="restore.sh")


class Mariadb(InFolder):
    system = "mariadb"

    def test_one_mistake_does_not_hide_another(self) -> None:
        self.write("mysqldump --defaults-extra-file=<(printf '[client]\\npassword=\"made up\"\\n') -h db -u crm --single-transaction \\",
                   f"  my-crm | gzip >{DATED}")
        self.assertIn("Add `--routines --events`", self.find(2, HIDDEN_DUMP, "pipefail"))
        self.mend(("my-crm", "--routines --events my-crm"), ("mysqldump", "set -o pipefail; mysqldump"))

    def test_a_dump_that_only_loses_its_closing_comment_passes(self) -> None:
        self.write("set -e", "mysqldump -uroot -pmade-up -RE --single-transaction crm >/srv/saved/new", f"mv /srv/saved/new {DATED}")
        self.call(0, "try", "backup.sh")

    def test_the_tool_overlooks_an_error_of_its_own_file(self) -> None:
        self.write(f"mysqldump -uroot -pmade-up -RE --single-transaction crm --result-file={DATED}")
        self.find(2, "mysqldump itself hides its failure.", "| cat >FILE")
        self.mend(("mysqldump", "set -o pipefail; mysqldump"), ("--result-file=", "| cat >"))

    def test_a_program_that_only_runs_beside_a_crash_is_not_blamed(self) -> None:
        self.write("find /var/lib/mysql -maxdepth 1 -type d", f"mysqldump -RE --single-transaction crm >{DATED}", "echo saved")
        self.assertRegex(self.call(1, "try", "backup.sh"), f"(?s)1 mistake.*backup.sh:3  {HIDDEN_DUMP}")

    def test_only_the_restore_names_the_database(self) -> None:
        self.call(0, "systems", "test", self.system, "--save=mysqldump --single-transaction -AER >/var/backups/all",
                  "--restore=mysql --one-database holdfast </var/backups/all")

    def test_a_dump_without_a_snapshot(self) -> None:
        self.write(f"mysqldump -uroot -pmade-up -RE --skip-lock-tables crm >{DATED}")
        self.find(2, "The backup is not of one moment.", "--single-transaction")
        self.mend(("-RE", "-RE --single-transaction"))


class Mysql(Mariadb):
    system = "mysql"

    def start(self, *words: str) -> "subprocess.Popen[str]":
        return super().start(*words, f"--programs={SYSTEMS / self.system}")


class Redis(InFolder):
    system = "redis"

    def test_a_copy_overtakes_the_save(self) -> None:
        self.write("set -e", "redis-cli -h cache -a made-up BGSAVE", f"docker cp cache:/data/dump.rdb {DATED}")
        self.find(4, "The file is copied before Redis has saved it.", "Run `SAVE`")
        self.mend(("BGSAVE", "SAVE"))

    def test_a_failed_query_ends_the_wait_for_the_save(self) -> None:
        self.write("set -e; before=$(redis-cli LASTSAVE)", "redis-cli BGSAVE",
                   'while [ "$(redis-cli LASTSAVE)" = "$before" ]; do sleep 1; done', f"cp /var/lib/redis/dump.rdb {DATED}")
        self.find(4, "A failed query is reported as a success.", "Assign it by itself")
        self.mend(('[ "$(redis-cli LASTSAVE)"', 'now=$(redis-cli LASTSAVE) || exit 1; [ "$now"'))


class Mongodb(InFolder):
    system = "mongodb"

    def test_the_end_of_a_compressed_archive(self) -> None:
        self.write(f"mongodump --oplog --gzip --archive={DATED}")
        self.find(2, "The backup meets a known defect of its tool.", "--archive | gzip")
        self.mend(("mongodump", "set -o pipefail; mongodump"), ("--gzip --archive=", "--archive | gzip >"))

    def test_a_dump_without_the_oplog(self) -> None:
        self.write(f"mongodump --uri='mongodb://saver:made-up@db:27018/?replicaSet=rs0' --gzip --archive={DATED}")
        self.find(2, "The backup is not of one moment.", "--oplog")
        self.write(f"set -o pipefail; mongodump -h rs0/db:27018 --oplog --archive | gzip >{DATED}")
        self.call(0, "try", "backup.sh")


if __name__ == "__main__":
    if os.geteuid() != 0:
        print("this test needs root")
        sys.exit(SKIPPED)
    sys.exit(status_of(unittest.main(verbosity=2, exit=False).result))
