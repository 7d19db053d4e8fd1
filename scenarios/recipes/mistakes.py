"""Wrong recipes, each as a small change to one that ships. The labels are model-labelled."""

import sys
from pathlib import Path
from typing import NamedTuple

sys.path.append(str(Path(__file__).resolve().parent.parent / "backups"))
from verdicts import BACKUP, Finding, plan  # noqa: E402


class Change(NamedTuple):
    """Replaces a text, which must occur exactly once, in a file of the recipe."""

    file: str
    old: str
    new: str = ""


class Mistake(NamedTuple):
    name: str
    recipe: str
    what: str
    changes: list[Change]
    finding: Finding


PUBLISH = 'mv "$new" "$HOLDFAST_REPOSITORY/$name"\n'
DATA_IMAGE = '"$HOLDFAST_IMAGE" "$PGDATA" "$new/data"\n'
WAL_IMAGE = '"$HOLDFAST_IMAGE" "$HOLDFAST_DIR/wal" "$new/wal"\n'

ARCHIVE = "action: ARCHIVE"
POWER_AFTER_ARCHIVING = plan(BACKUP, ARCHIVE, f"{ARCHIVE} fault: POWER_AFTER")
POINT_IN_TIME = plan(BACKUP, "action: MARK_TIME", "action: RESTORE target: TIME")
# A file of the archive that is cut or foreign may stop the replay with an error, or end it early as a missing one does.
BROKEN_OR_SHORT_LOG = ("restore.latest-is-wrong", "restore.latest-lacks-commits")
# A random plan notices a lost backup at whichever of these it does next: a list, or a restore by name or of the latest state.
LOST_BACKUP = ("backup.not-offered", "backup.spoilt", "backup.offered-but-wrong", "restore.latest-is-wrong",
               "restore.latest-lacks-commits")
# Each target of a restore that needs the missing part of an archive has its own code.
LOST_LOG = ("backup.spoilt", "backup.hides-failure", "restore.time-is-wrong", "restore.latest-is-wrong", "restore.latest-lacks-commits")

MISTAKES = [
    Mistake("cut-file-is-newest", "pg_dump",
            "The dump is written under its final name, so one that was interrupted passes for the newest backup.",
            [Change("backup", "/.new\n", "/$name\n"), Change("backup", PUBLISH)],
            Finding("backup.offered-but-wrong", "is listed after the disk was full",
                    plan(BACKUP, f"{BACKUP} fault: FULL_DISK in_repository: true"), LOST_BACKUP)),
    Mistake("expiry-before-backup", "etcdctl",
            "The old backups are removed to make room before the new one exists.",
            [Change("backup", 'rm -rf "$new"\n', 'rm -rf "$new" "$HOLDFAST_REPOSITORY"/2*\n'),
             Change("recipe.textproto", "needs:", "keeps: 1\nneeds:")],
            Finding("restore.latest-is-wrong", "there is no backup",
                    plan(BACKUP, f"{BACKUP} fault: FULL_DISK in_repository: true"), LOST_BACKUP)),
    Mistake("durable-without-sync", "etcdctl",
            "The recipe promises durability, but syncs neither the folder of the backup nor its new name.",
            [Change("backup", 'sync "$new"', "true"), Change("backup", 'sync "$HOLDFAST_REPOSITORY"\n')],
            Finding("backup.not-offered", "after the power went", plan(BACKUP, f"{BACKUP} fault: POWER_AFTER"), LOST_BACKUP)),
    Mistake("restore-without-sync", "sqlite-backup",
            "The recipe promises durable restores, but copies the file without a sync.",
            [Change("recipe.textproto", "needs:", "durable_restore: true\nneeds:")],
            Finding("restore.not-durable", "the power went right after the restore",
                    plan(BACKUP, "action: RESTORE restore_fault: POWER_AFTER", RESTORE="cp"))),
    Mistake("archive-hides-failure", "pg_basebackup",
            "The archive command goes on after an error, and has the status of its last line.",
            [Change("archive-wal", "set -euo pipefail\n")],
            Finding(BROKEN_OR_SHORT_LOG, "after the disk was full",
                    plan(BACKUP, ARCHIVE, f"{ARCHIVE} fault: FULL_DISK at_permille: 500", FORMAT="tar"), LOST_LOG)),
    Mistake("archive-without-sync", "pg_basebackup",
            "The archive command reports success while the segment is still only in memory.",
            [Change("archive-wal", '  sync "$2.new"\n'), Change("archive-wal", 'sync "$(dirname "$2")"\n')],
            Finding(BROKEN_OR_SHORT_LOG, "after the power went", POWER_AFTER_ARCHIVING, LOST_LOG)),
    Mistake("archive-overwrites", "pg_basebackup",
            "The archive command replaces a segment by one of the same name from another history.",
            [Change("archive-wal", '[ -e "$2" ]', "false"), Change("archive-wal", 'ln "$2.new"', 'mv "$2.new"')],
            Finding(BROKEN_OR_SHORT_LOG, "a return of the server to older files",
                    plan(BACKUP, "action: KEEP_FILES", BACKUP, "action: RETURN_TO_FILES", BACKUP, FORMAT="tar", WAL_METHOD="none"),
                    LOST_LOG)),
    Mistake("read-error-ends-recovery", "pg_basebackup",
            "The restore command gives status 1 for a segment that it can't read, as a plain cp does.",
            [Change("restore-wal", 'cp "$1" "$2" || exit 200', 'cp "$1" "$2"')],
            # The segment that can't be read lies far behind those of the backup, without which the server would not start.
            Finding("restore.hides-failure", "although the (opening|read) of wal/",
                    plan(BACKUP, *[ARCHIVE] * 12, 'action: RESTORE target: LATEST restore_fault: IO_ERROR '
                         'call { program: "cp" operation: "open" shape: "wal/#" nth: 11 }', FORMAT="tar"))),
    Mistake("expiry-removes-needed-wal", "pg_basebackup",
            "The expiry keeps several backups, but only the WAL of the newest one.",
            [Change("expire", "sed -n 1p", "tail -n 1")],
            Finding("backup.spoilt", "after an expiry",
                    plan(BACKUP, BACKUP, BACKUP, "action: EXPIRE keep: 2", FORMAT="tar", WAL_METHOD="none"), LOST_LOG)),
    Mistake("expiry-removes-needed-base", "pgbackrest",
            "The expiry removes the oldest folders, although newer incremental backups refer to them.",
            [Change("expire", '"$HOLDFAST_RECIPE/backrest" --repo1',
                    'cd "$HOLDFAST_REPOSITORY/backup/main"\n"$HOLDFAST_RECIPE/list" | head -n "-$1" | xargs rm -rf\n# ')],
            Finding("backup.offered-but-wrong", "is listed after an expiry",
                    plan(BACKUP, BACKUP, "action: EXPIRE keep: 1", LAYOUT="bundles"), (*LOST_BACKUP, "backup.list-fails"))),
    Mistake("stays-on-old-timeline", "pg_basebackup",
            "The recovery stays on the timeline of its backup, so it lacks all that came after a failover.",
            [Change("restore", "timeline=latest", "timeline=current")],
            Finding("restore.latest-lacks-commits", "after a failover",
                    plan(BACKUP, "action: KEEP_FILES", "action: FAIL_OVER", FORMAT="tar"), LOST_LOG)),
    Mistake("time-zone-is-dropped", "pg_basebackup",
            "The target time loses its zone, and is read in that of the administrator.",
            [Change("restore", " time=$2 ;;", ' time="${2%+*} Asia/Tokyo" ;;')],
            Finding("restore.time-is-wrong", "a point in time", POINT_IN_TIME)),
    Mistake("two-volumes-as-a-crash", "volumes",
            "The two volumes are imaged one after the other, as if that were what a crash leaves.",
            [Change("backup", WAL_IMAGE), Change("backup", DATA_IMAGE, WAL_IMAGE + DATA_IMAGE),
             Change("backup", 'base64 -d <<<"$answer" >"$new/data/backup_label"', "true")],
            Finding("restore.database-does-not-start", "checkpoint")),
    Mistake("pipe-into-restic", "restic",
            "pg_dump is piped into restic, which stores what it has got even if pg_dump fails.",
            [Change("backup", '[ "$BARE" = yes ]', "true")],
            Finding("backup.offered-but-wrong", "is listed after the connection of pg_dump broke",
                    plan(BACKUP, f"{BACKUP} fault: CUT at_permille: 950"), LOST_BACKUP)),
    Mistake("dump-without-transaction", "mariadb-dump",
            "The dump has neither a transaction nor a lock, so each table is of another moment.",
            [Change("backup", '"--$LOCK"', "--skip-lock-tables")],
            Finding("restore.mixed-moments", "moment", plan("pace: 1"))),
    Mistake("increment-is-not-applied", "mariadb-backup",
            "The restore prepares the full backup, and leaves out its increments.",
            [Change("restore", "tail -n +2", "head -n 0")],
            Finding("restore.latest-lacks-commits", "lacks", plan(BACKUP, BACKUP), ("restore.too-old",))),
    Mistake("expiry-removes-basis", "mariadb-backup",
            "The expiry keeps the newest backups, but not those on which they are based.",
            [Change("expire", ' | xargs -r -n 1 "$HOLDFAST_RECIPE/chain"')],
            Finding("backup.spoilt", "expiry", plan(BACKUP, BACKUP, "action: EXPIRE keep: 1"))),
    Mistake("replay-from-next-file", "mariadb-binlog",
            "The replay begins with the file after that of the backup, and so leaves out the rest of that one.",
            [Change("restore", "[[ $file < $first ]] ||", "[[ ! $file > $first ]] ||"),
             Change("restore", "case $START in", "case none in")],
            Finding(BROKEN_OR_SHORT_LOG, "the latest state", plan(BACKUP), LOST_LOG)),
    Mistake("binlog-is-not-flushed", "mariadb-binlog",
            "The archiving takes only the files that the server has finished by itself.",
            [Change("archive", "FLUSH BINARY LOGS; ")],
            Finding("restore.latest-lacks-commits", "lacks", plan(BACKUP), ("restore.time-is-wrong",))),
    Mistake("binlog-without-sync", "mariadb-binlog",
            "The archiving reports success while its files are still only in memory.",
            [Change("archive", 'sync ".new-$file"', "true"), Change("archive", "  sync .\n")],
            Finding(BROKEN_OR_SHORT_LOG, "power", POWER_AFTER_ARCHIVING, LOST_LOG)),
    Mistake("replay-in-another-zone", "mariadb-binlog",
            "mariadb-binlog gets the target in UTC, and reads it in the zone of the administrator.",
            [Change("restore", '\nmariadb-binlog "', '\nTZ=EST5 mariadb-binlog "')],
            Finding("restore.time-is-wrong", "too new", POINT_IN_TIME)),
]
