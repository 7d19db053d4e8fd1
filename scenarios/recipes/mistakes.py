"""Wrong recipes, each as a small change to one that ships. The labels are model-labelled."""

from typing import NamedTuple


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
    finding: str = ""  # A pattern for the first sentence of the finding. It is empty where chance decides.


PUBLISH = 'mv "$new" "$HOLDFAST_REPOSITORY/$name"\n'
DATA_IMAGE = '"$HOLDFAST_IMAGE" "$PGDATA" "$new/data"\n'
WAL_IMAGE = '"$HOLDFAST_IMAGE" "$HOLDFAST_DIR/wal" "$new/wal"\n'

MISTAKES = [
    Mistake("cut-file-is-newest", "pg_dump",
            "The dump is written under its final name, so one that was interrupted passes for the newest backup.",
            [Change("backup", "/.new\n", "/$name\n"), Change("backup", PUBLISH)]),
    Mistake("expiry-before-backup", "etcdctl",
            "The old backups are removed to make room before the new one exists.",
            [Change("backup", 'rm -rf "$new"\n', 'rm -rf "$new" "$HOLDFAST_REPOSITORY"/2*\n'),
             Change("recipe.textproto", "needs:", "keeps: 1\nneeds:")]),
    Mistake("durable-without-sync", "etcdctl",
            "The recipe promises durability, but syncs neither the folder of the backup nor its new name.",
            [Change("backup", 'sync "$new"\n'), Change("backup", 'sync "$HOLDFAST_REPOSITORY"\n')]),
    Mistake("archive-hides-failure", "pg_basebackup",
            "The archive command goes on after an error, and has the status of its last line.",
            [Change("archive-wal", "set -euo pipefail\n")]),
    Mistake("archive-without-sync", "pg_basebackup",
            "The archive command reports success while the segment is still only in memory.",
            [Change("archive-wal", '  sync "$2.new"\n'), Change("archive-wal", 'sync "$(dirname "$2")"\n')]),
    Mistake("archive-overwrites", "pg_basebackup",
            "The archive command replaces a segment by one of the same name from another history.",
            [Change("archive-wal", '[ -e "$2" ]', "false"), Change("archive-wal", 'ln "$2.new"', 'mv "$2.new"')]),
    Mistake("read-error-ends-recovery", "pg_basebackup",
            "The restore command gives status 1 for a segment that it can't read, as a plain cp does.",
            [Change("restore-wal", 'cp "$1" "$2" || exit 200', 'cp "$1" "$2"')]),
    Mistake("expiry-removes-needed-wal", "pg_basebackup",
            "The expiry keeps several backups, but only the WAL of the newest one.",
            [Change("expire", "sed -n 1p", "tail -n 1")]),
    Mistake("expiry-removes-needed-base", "pgbackrest",
            "The expiry removes the oldest folders, although newer incremental backups refer to them.",
            [Change("expire", '"$HOLDFAST_RECIPE/backrest" --repo1',
                    'cd "$HOLDFAST_REPOSITORY/backup/main"\n"$HOLDFAST_RECIPE/list" | head -n "-$1" | xargs rm -rf\n# ')]),
    Mistake("stays-on-old-timeline", "pg_basebackup",
            "The recovery stays on the timeline of its backup, so it lacks all that came after a failover.",
            [Change("restore", "timeline=latest", "timeline=current")]),
    Mistake("time-zone-is-dropped", "pg_basebackup",
            "The target time loses its zone, and is read in that of the administrator.",
            [Change("restore", " time=$2 ;;", ' time="${2%+*} Asia/Tokyo" ;;')]),
    Mistake("two-volumes-as-a-crash", "volumes",
            "The two volumes are imaged one after the other, as if that were what a crash leaves.",
            [Change("backup", WAL_IMAGE), Change("backup", DATA_IMAGE, WAL_IMAGE + DATA_IMAGE),
             Change("backup", 'base64 -d <<<"$answer" >"$new/data/backup_label"\n')]),
    Mistake("pipe-into-restic", "restic",
            "pg_dump is piped into restic, which stores what it has got even if pg_dump fails.",
            [Change("backup", "$SOURCE = command", "$SOURCE = never"),
             Change("backup", ' >"$HOLDFAST_STATE/dump"\n', " |\n"), Change("backup", ' <"$HOLDFAST_STATE/dump"')]),
    Mistake("dump-without-transaction", "mariadb-dump",
            "The dump has neither a transaction nor a lock, so each table is of another moment.",
            [Change("backup", '"--$LOCK"', "--skip-lock-tables")], "moment"),
    Mistake("increment-is-not-applied", "mariadb-backup",
            "The restore prepares the full backup, and leaves out its increments.",
            [Change("restore", "tail -n +2", "head -n 0")], "lacks|old"),
    Mistake("expiry-removes-basis", "mariadb-backup",
            "The expiry keeps the newest backups, but not those on which they are based.",
            [Change("expire", ' | xargs -r -n 1 "$HOLDFAST_RECIPE/chain"')], "expiry"),
    Mistake("replay-from-next-file", "mariadb-binlog",
            "The replay begins with the file after that of the backup, and so leaves out the rest of that one.",
            [Change("restore", "[[ $file < $first ]] ||", "[[ ! $file > $first ]] ||"),
             Change("restore", "case $START in", "case none in")]),
    Mistake("binlog-is-not-flushed", "mariadb-binlog",
            "The archiving takes only the files that the server has finished by itself.",
            [Change("archive", "FLUSH BINARY LOGS; ")], "lacks|too old"),
    Mistake("binlog-without-sync", "mariadb-binlog",
            "The archiving reports success while its files are still only in memory.",
            [Change("archive", '  sync ".new-$file"\n'), Change("archive", "  sync .\n")], "power"),
    Mistake("replay-in-another-zone", "mariadb-binlog",
            "mariadb-binlog gets the target in UTC, and reads it in the zone of the administrator.",
            [Change("restore", '\nmariadb-binlog "', '\nTZ=EST5 mariadb-binlog "')], "too new"),
]
