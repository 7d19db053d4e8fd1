#!/usr/bin/python3
"""Property: the list of faults finds the mistakes of recipes and of scripts with folders of their own, and passes right ones.

Usage: fault_list_test.py HOLDFAST [TEST...]
"""
import subprocess
import sys
import tarfile
import tempfile
import unittest
from pathlib import Path

from verdicts import DISK, SALT, SANDBOX, need_abilities, need_system, plan, status_of

HOLDFAST = Path(sys.argv.pop(1)).resolve()
DUMP = """copy=$(mktemp); trap 'rm -f $copy' EXIT; sqlite3 -bail "$SQLITE_DATABASE" '.timeout 10000' ".backup $copy"; gzip -1 <$copy"""
LOAD = """"$HOLDFAST_STOP"; rm -f "$SQLITE_DATABASE"{,-wal,-shm,-journal}; gunzip >"$SQLITE_DATABASE" """


class Scripts(unittest.TestCase):
    def setUp(self) -> None:
        need_system(str(HOLDFAST), "sqlite")
        need_abilities(str(HOLDFAST), SANDBOX, DISK)
        self.top = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for folder in ("working", "store/new", "store/current", "index"):
            (self.top / folder).mkdir(parents=True)
        self.store = self.top / "store"

    def verdict(self, status: int, save: str, restored_file: str, *flags: str) -> str:
        """Both commands get the folder of the backups as $S."""
        head = f"set -euo pipefail; S={self.store}; "
        done = subprocess.run([str(HOLDFAST), "run", "--system=sqlite", f"--save={head}{save}", f"--restore={head}{LOAD} <{restored_file}",
                               "--jobs=2", "--no-minimize", "--repeat=0", "--keep-going=1", "--out=out", *flags],
                              cwd=self.top / "working", text=True, check=False, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, status, done.stdout)
        self.assertEqual(list(self.store.rglob("*.gz")), [])
        return done.stdout

    def test_a_rename_between_two_folders_stays_atomic(self) -> None:
        output = self.verdict(0, f"{DUMP} >$S/new/db.gz; mv $S/new/db.gz $S/current/db.gz", "$S/current/db.gz")
        self.assertRegex(output, r"No failure in (\d+) of \1 entries")
        self.assertRegex(output, "a write or sync fails +held")

    def test_the_finding_of_an_overwritten_backup_keeps_its_file(self) -> None:
        self.assertIn(f"{self.store}/db.gz", self.verdict(1, f"{DUMP} >$S/db.gz", "$S/db.gz"))
        with tarfile.open(next(self.top.glob("working/out/findings/*/evidence/backup.tar.gz"))) as archive:
            self.assertIn("db.gz", [Path(name).name for name in archive.getnames()])

    def test_a_lock_that_a_failure_leaves_is_found(self) -> None:
        save = f"[ ! -e $S/lock ] || exit 0; touch $S/lock; {DUMP} >$S/part; mv $S/part $S/db.gz; rm $S/lock"
        self.assertIn("too old", self.verdict(1, save, "$S/db.gz").replace("-", " "))

    def test_a_lock_that_only_a_trap_removes_is_found(self) -> None:
        lock = f"/var/tmp/{self.top.name}.lock"
        save = f"mkdir {lock} || exit 0; trap 'rmdir {lock}' EXIT; ({DUMP}) >$S/part; mv $S/part $S/db.gz"
        (self.top / "save.sh").write_text(save)
        # Its processes have none of Holdfast's variables.
        as_cron = f'exec env -i S=$S SQLITE_DATABASE="$SQLITE_DATABASE" PATH="$PATH" bash -euo pipefail {self.top}/save.sh'
        self.assertIn("the whole command was killed", self.verdict(1, as_cron, "$S/db.gz"))

    def test_a_file_that_only_a_trap_removes_is_found(self) -> None:
        # Another program writes to the same disk first, and the backup takes a single write.
        save = f"""({DUMP}) | cat >$S/new/staged; file=$S/$(date +%s).gz; trap 'rm -f $file' ERR
            dd if=$S/new/staged of=$file bs=16M"""
        self.assertRegex(self.verdict(1, save, '"$(ls $S/*.gz | tail -n 1)"'), r"the whole command was killed at .*\sby\sdd")

    def test_retries_that_end_without_a_check_are_found(self) -> None:
        save = f"""({DUMP}) >$HOLDFAST_BACKUP/staged
            for _ in 1 2; do dd if=$HOLDFAST_BACKUP/staged of=$HOLDFAST_BACKUP/db.gz conv=fsync && break; sleep 2; done"""
        self.assertIn("the disk was full", self.verdict(1, save, "$HOLDFAST_BACKUP/db.gz"))

    def test_a_temporary_folder_is_full_while_the_backups_have_room(self) -> None:
        save = """copy=$(mktemp); sqlite3 -bail "$SQLITE_DATABASE" '.timeout 10000' ".backup $copy"
            dd if=$copy of=$copy.2 || [ $? = 1 ]; gzip -1 <$copy.2 >$HOLDFAST_BACKUP/db.gz"""
        self.assertIn("the disk was full when dd wrote", self.verdict(1, save, "$HOLDFAST_BACKUP/db.gz"))

    def test_a_rotation_that_removes_the_newest_backup_is_found(self) -> None:
        save = f"{DUMP} >$S/part; mv $S/part $S/$(date +%s).gz; ls $S/*.gz | tail -n +6 | xargs -r rm"
        self.assertIn("too old", self.verdict(1, save, '"$(ls $S/*.gz | tail -n 1)"', "--faults=none").replace("-", " "))

    def test_a_rotation_that_counts_failed_backups_is_found(self) -> None:
        save = f"cd $S/new; ls | head -n -2 | xargs -r rm; name=$(date +%s); : >$name; {DUMP} >$name; mv $name $name.gz"
        self.assertIn("was killed", self.verdict(1, save, '"$(ls $S/new/*.gz | tail -n 1)"'))

    def test_a_command_that_works_only_once_does_not_pass(self) -> None:
        save = f"[ ! -e $S/db.gz ]; {DUMP} >$S/part; mv $S/part $S/db.gz"
        self.assertIn("a command has failed without a fault", self.verdict(3, save, "$S/db.gz", "--faults=none"))

    def test_a_pointer_that_is_not_synced_is_found(self) -> None:
        latest = self.top / "index/latest"
        save = f"file=$S/$(date +%s).gz; {DUMP} >$file; sync $file $S; echo $file >{latest}.new; mv {latest}.new {latest}"
        self.assertIn("the power went", self.verdict(1, save, f'"$(cat {latest})"', "--durable"))

    def test_backups_that_are_named_after_the_second_do_not_meet(self) -> None:
        save = f"{DUMP} >$S/part; ln $S/part $S/$(date +%s).gz; rm $S/part"
        self.verdict(0, save, '"$(ls $S/*.gz | tail -n 1)"', "--faults=none", "--no-short-cuts")

    def test_a_compressor_in_a_pipe_is_killed_although_it_writes_little(self) -> None:
        save = f"set +o pipefail; {DUMP} -9 | cat >$HOLDFAST_BACKUP/db.gz"
        self.assertIn("gzip was killed", self.verdict(1, save, "$HOLDFAST_BACKUP/db.gz"))

    def test_a_pass_does_not_count_after_a_sourced_file_has_changed(self) -> None:
        (self.top / "save.sh").write_text('. "$(dirname "$0")/index/common.sh"')
        (self.top / "index/common.sh").write_text(f"{DUMP} >$HOLDFAST_BACKUP/db.gz")
        self.verdict(0, f"bash -e {self.top}/save.sh", "$HOLDFAST_BACKUP/db.gz", "--faults=none")
        resume = [str(HOLDFAST), "run", "--resume", "--out=out"]
        subprocess.run(resume, cwd=self.top / "working", capture_output=True, check=True)
        (self.top / "index/common.sh").write_text("true")
        done = subprocess.run(resume, cwd=self.top / "working", capture_output=True, text=True, check=False)
        self.assertIn("the scripts have changed", done.stderr)

    def test_a_pass_does_not_count_for_other_flags(self) -> None:
        self.verdict(0, f"{DUMP} >$HOLDFAST_BACKUP/db.gz", "$HOLDFAST_BACKUP/db.gz", "--faults=none", "--repository=../spare")
        for flag, status in (("--durable", 2), ("--faults=all", 2), ("--covers=rows", 2), ("--load=true", 2), ("--disk=ext4", 2),
                             ("--repository=../other", 2), ("--faults=none", 0), ("--covers=database", 0)):
            done = subprocess.run([str(HOLDFAST), "run", "--resume", "--out=out", flag], cwd=self.top / "working",
                                  capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode, status, flag + done.stderr)
            self.assertEqual(f"{flag.partition('=')[0]} is not that of the campaign" in done.stderr, status == 2, flag)

    def test_a_power_loss_does_not_hold_where_it_spares_files(self) -> None:
        copy = f"/tmp/{self.top.name}.gz"
        output = self.verdict(0, f"{DUMP} >$HOLDFAST_BACKUP/db.gz; {DUMP} >{copy}; sync", "$HOLDFAST_BACKUP/db.gz")
        self.assertRegex(output, "power lost afterwards +not tested: no power loss reaches your files")


class Recipes(unittest.TestCase):
    """Each test changes a right recipe, which names its backups after the second."""

    FILES = {"backup": f"name=$(date +%s); {DUMP} >$name.part; sync $name.part; mv $name.part $name.gz; sync .; echo $name.gz",
             "list": "ls | sed -n /gz$/p",
             "expire": "ls *.gz | head -n -$1 | xargs -r rm",
             "restore": f"name=${{2:-$(ls *.gz | tail -n 1)}}; {LOAD} <$name"}
    NUMBERED = "$(date +%s)", "$HOLDFAST_NUMBER"
    RUN = "run", "--faults=none", "--no-minimize", "--repeat=0"

    def setUp(self) -> None:
        need_system(str(HOLDFAST), "sqlite")
        need_abilities(str(HOLDFAST), SANDBOX, DISK)
        self.top = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.recipe = self.top / "mine"
        self.recipe.mkdir()
        (self.recipe / "recipe.textproto").write_text('system: "sqlite" targets: ["name", "latest"] durable: true')
        for name, text in self.FILES.items():
            (self.recipe / name).write_text(f'#!/bin/bash\nset -euo pipefail; cd "$HOLDFAST_REPOSITORY"\n{text}\n')
            (self.recipe / name).chmod(0o755)

    def change(self, name: str, old: str, new: str) -> None:
        text = (self.recipe / name).read_text()
        self.assertIn(old, text)
        (self.recipe / name).write_text(text.replace(old, new))

    def call(self, status: int, *words: str) -> str:
        done = subprocess.run([str(HOLDFAST), *words, "--recipe=mine", "--jobs=2", "--out=out"],
                              cwd=self.top, text=True, check=False, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, status, done.stdout)
        return done.stdout

    def test_a_pass_does_not_count_for_a_changed_recipe(self) -> None:
        self.change("restore", "name=", '. "$HOLDFAST_RECIPE/lib/settings" || true; name=')
        self.assertRegex(self.call(0, *self.RUN), r"No failure in (\d+) of \1 entries of the list")
        (self.recipe / "notes.txt").write_text("It has passed.")
        self.call(0, "run", "--resume")
        (self.recipe / "lib").mkdir()
        (self.recipe / "lib/settings").write_text("true")
        self.assertIn("the scripts have changed", self.call(2, "run", "--resume"))
        (self.recipe / "lib/settings").unlink()
        self.change("restore", "gunzip", "true")
        self.assertIn("the scripts have changed", self.call(2, "run", "--resume"))

    def test_a_lock_with_a_process_id_holds_as_on_one_machine(self) -> None:
        # All backups are lost if the id says another thing than flock, about a run that has ended or about one that goes on.
        self.change("backup", "name=", """cd "$HOLDFAST_STATE"; exec 9>lock
            flock -n 9 && by_flock=free || by_flock=taken
            kill -0 "$(cat pid)" && by_id=taken || by_id=free
            [ $by_id = $by_flock ] || rm "$HOLDFAST_REPOSITORY"/*.gz
            [ $by_flock = free ]; echo $$ >pid; cd "$HOLDFAST_REPOSITORY"; name=""")
        self.assertRegex(self.call(0, "enumerate", "--folders=0", "--fault=TWICE"), "3 struck, 3 pass")

    def test_a_copy_that_is_read_whole_before_it_is_written_is_torn(self) -> None:
        self.change("backup", '".backup $copy"', """'PRAGMA wal_checkpoint(TRUNCATE)' >&2; cp "$SQLITE_DATABASE" $copy""")
        self.assertIn("PAUSE at cp read-data", self.call(1, "enumerate", "--folders=0", "--fault=PAUSE"))

    def test_a_torn_copy_that_passes_its_own_check_is_found(self) -> None:
        self.change("backup", '".backup $copy"', """'PRAGMA wal_checkpoint(TRUNCATE)' >&2; cp "$SQLITE_DATABASE" $copy
            test "$(sqlite3 $copy 'PRAGMA integrity_check')" = ok""")
        self.assertIn("a transaction and a checkpoint passed while cp", self.call(1, "enumerate", "--folders=0", "--fault=PAUSE"))

    def test_a_power_loss_removes_a_lock_only_from_memory(self) -> None:
        self.change("backup", "name=", f"lock=/var/tmp/{self.top.name}.lock; mkdir $lock || rm *.gz; name=")
        self.change("backup", "echo $name.gz", "rmdir $lock; echo $name.gz")
        self.call(1, "enumerate", "--folders=0", "--fault=POWER")
        self.change("backup", "/var/tmp/", "/run/lock/")
        self.assertRegex(self.call(0, "enumerate", "--folders=0", "--fault=POWER"), r" ([1-9]) struck, \1 pass")

    def test_a_script_finds_and_signals_only_its_own_processes(self) -> None:
        self.change("backup", "name=", """trap 'trap "" TERM; kill 0' EXIT
            pgrep -f '/backup\\b|=mine' >"$HOLDFAST_STATE/runs"; [ "$(<"$HOLDFAST_STATE/runs")" = $$ ] || exit 0; name=""")
        self.assertRegex(self.call(0, "enumerate", "--folders=0", "--fault=EXPIRY"), r" ([1-9]) struck, \1 pass")

    def test_two_backups_at_once_have_different_seconds_and_leave_no_process(self) -> None:
        # The first one ends well after the second one, whose child would have removed the backups by then.
        self.change("backup", "name=$(date +%s);", 'name=$(date +%s); [ ! -e $name.part ] || rm *.gz; ! ls *.part >&2 || later=yes;')
        self.change("backup", "echo $name.gz", """if [ "${later-}" ]; then (sleep 3; rm *.gz) & touch late
            elif [ -e late ]; then rm late; sleep 4; fi; echo $name.gz""")
        self.assertIn("3 struck, 3 pass", self.call(0, "enumerate", "--folders=0", "--fault=TWICE"))

    def test_a_fault_at_the_last_operation_strikes_in_replays_that_have_fewer(self) -> None:
        # Only the first run has four renames, and only the failure of the last one is overlooked.
        marks = self.top / "marks"
        marks.mkdir()
        self.change("backup", "mv $name.part $name.gz",
                    f"mv $name.part 1.gz; [ -e {marks}/seen ] || {{ mv 1.gz 2.gz; mv 2.gz 1.gz; }}; "
                    f"mv 1.gz $name.gz || touch {marks}/seen")
        fault = 'is_calm: true fault: IO_ERROR at_permille: 1000 call { program: "mv" operation: "rename" shape: "*" nth: 4 }'
        (self.top / "plan").write_text(plan(fault))
        self.assertIn("in 2 of 2 repeats", self.call(1, "run", "--plan=plan", "--no-minimize", "--repeat=2", f"--writable={marks}"))

    def test_a_listed_defect_is_not_new_when_the_list_is_stopped(self) -> None:
        with subprocess.Popen([str(HOLDFAST), "run", "--recipe=sqlite-dump", "--setting=COMPRESS=none", "--known=all", "--out=out"],
                              cwd=self.top, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as holdfast:
            assert holdfast.stdout
            if not any(line.startswith("found by") for line in holdfast.stdout):
                self.skipTest("this version of SQLite lacks the defect dump-full-disk")
            holdfast.terminate()
            self.assertRegex(holdfast.stdout.read(), r"INCONCLUSIVE \(interrupted\).* known")

    def test_the_headline_names_a_shard(self) -> None:
        self.assertIn("entries of shard 90/100 of the list", self.call(0, *self.RUN, "--seed=1", "--shard=90/100"))

    def test_numbers_that_are_sorted_as_text_are_found(self) -> None:
        self.change("backup", *self.NUMBERED)
        self.change("expire", "ls ", "ls -v ")
        self.assertIn("restore.latest-lacks-commits", self.call(1, *self.RUN))

    def test_an_expiry_that_sorts_numbers_as_text_is_found(self) -> None:
        self.change("backup", *self.NUMBERED)
        self.change("restore", "ls ", "ls -v ")
        self.assertIn("backup.not-offered", self.call(1, *self.RUN))

    def test_an_expiry_is_not_tested_if_all_backups_have_one_name(self) -> None:
        self.change("backup", "$(date +%s)", "monday")
        self.assertRegex(self.call(0, *self.RUN), "after expiry +not tested(?s:.*)had the same name")

    def test_two_backups_at_once_that_share_a_temporary_file_are_found(self) -> None:
        # The first one overwrites all of the second one, which then is whole, but older than its start.
        self.change("backup", "gzip -1 <$copy", "gzip -1 <$copy | dd bs=1M iflag=fullblock conv=sync status=none")
        self.change("backup", "$name.part", "part")
        self.assertIn("after the creation of part", self.call(1, "enumerate", "--folders=0", "--fault=TWICE"))

    def test_a_backup_that_has_expired_during_a_restore_is_not_asked_for(self) -> None:
        expiry = 'action: RESTORE restore_fault: EXPIRY call { program: "*" operation: "open" shape: "*" nth: 1 }'
        steps = plan(*["is_calm: true"] * 4, "action: EXPIRE keep: 3", expiry, "action: RESTORE")
        (self.top / "plan").write_text(steps.replace(f"salt: {SALT}", "salt: 0"))  # It chooses the oldest backup.
        self.assertRegex(self.call(0, "run", "--plan=plan", "--strict", "--no-minimize", "--repeat=0"), "expiry during a restore +held")

    def test_a_name_may_pass_through_a_slow_logger(self) -> None:
        self.change("backup", "name=", 'exec > >(while read -r line; do sleep 0.2; echo "$line"; done); name=')
        self.assertIn("3 struck, 3 pass", self.call(0, "enumerate", "--folders=0", "--fault=TWICE"))

    def test_the_repository_does_not_show_another_folder_that_is_written(self) -> None:
        (self.top / "copies").mkdir()
        self.change("backup", "echo $name.gz", f"cp $name.gz {self.top}/copies/last; echo $name.gz")
        self.change("restore", "name=", '[ -z "$(find . -mindepth 1 -type d)" ]; name=')
        (self.top / "plan").write_text(plan("is_calm: true"))
        self.assertIn("a copy of that folder lay on", self.call(0, "run", "--plan=plan", "--no-minimize", "--repeat=0"))

    def test_an_expiry_strikes_each_program_of_a_restore(self) -> None:
        self.change("restore", LOAD, f"tail -c 1 $name >/dev/null; [ -e $name ] || name=$(ls *.gz | tail -n 1); {LOAD}")
        self.assertIn("EXPIRY at tail open", self.call(1, "enumerate", "--folders=0", "--fault=EXPIRY"))

    def test_an_expiry_strikes_before_a_restore_opens_its_first_file(self) -> None:
        # As sqlite3 does, <> creates a file that is missing.
        self.change("restore", LOAD, f'[ -s $name ]; exec 3<>$name; name=/dev/fd/3; [ -s $name ] || exit 0; {LOAD}')
        self.assertIn("stood still before the opening", self.call(1, "enumerate", "--folders=0", "--fault=EXPIRY"))

    def test_an_expiry_that_counts_a_failed_backup_is_found(self) -> None:
        self.change("expire", "ls *.gz", "ls")
        self.assertIn("50 %; EXPIRE", self.call(1, "enumerate", "--folders=0", "--fault=FULL_DISK"))

    def test_a_later_backup_that_is_not_synced_is_found(self) -> None:
        self.change("backup", "sync $name.part", "((HOLDFAST_NUMBER == 4)) || sync $name.part")
        self.assertIn("step 3: BACKUP POWER_AFTER", self.call(1, "enumerate", "--folders=0", "--fault=POWER_AFTER"))

    def test_a_restore_that_hides_failures_only_for_the_first_backup_is_found(self) -> None:
        self.change("backup", *self.NUMBERED)
        self.change("restore", "<$name", '<$name; [ $name != 1.gz ] || gunzip <$name | dd of="$SQLITE_DATABASE" || true')
        self.assertIn("RESTORE NAME FULL_DISK at dd", self.call(1, "enumerate", "--folders=0", "--fault=FULL_DISK"))


if __name__ == "__main__":
    sys.exit(status_of(unittest.main(verbosity=2, exit=False).result))
