"""Which defect explains a finding of a shipped recipe, and the situations that it makes fail. The first match counts."""
from typing import NamedTuple


class Finding(NamedTuple):
    recipe: str
    pattern: str  # for the headline and the evidence of a cause
    situations: list[str]
    link: str  # relative to docs/defects


POWER = ["power lost afterwards", "power lost meanwhile"]
FINDINGS = [
    Finding("pg_dump", "exits with 0 although the disk was full.*could not read from input file",
            ["disk full at a file's end", "disk full"], "backup-tools.md#pg_dump-last-write"),
    # The dumps of all other formats are loaded by pg_restore.
    Finding("pg_dump", "the power went(?!.*pg_restore)", POWER, "backup-tools.md#pg_dump-plain-not-synced"),
    Finding("barman", r"lacks \d+ transactions.*killed at the write to \S*xlog\.db",
            ["backup tool killed", "expiry disturbed"], "backup-tools.md#barman-index-lacks-segment"),
    Finding("barman", "is not listed after the power went", POWER, "backup-tools.md#barman-info-not-synced"),
    *(Finding(tool, "return of the server to older files.*could not locate (required|a valid) checkpoint record",
              ["server returns to older files"], f"backup-tools.md#{tool}-other-history") for tool in ("pgbackrest", "barman")),
    Finding("mydumper", r"exits with 0 although the disk was full[^\n]*\.gz ", ["disk full at a file's end", "disk full"],
            "backup-tools.md#mydumper-last-write"),
    Finding("mariadb-binlog", "after the disk was full at the write to \\S+ at byte \\d+ by mariadb-binlog", ["archiving disturbed"],
            "backup-tools.md#mariadb-binlog-full-disk"),
    Finding("mariadb-backup", r"exits with 0 although [^\n]*aria_log\.", ["a write or sync fails"],
            "backup-tools.md#mariadb-backup-last-write"),
    Finding("sqlite-dump", "exits with 0 although the disk was full", ["disk full at a file's end", "disk full"],
            "sqlite.md#dump-full-disk"),
    # No fault is needed, so the defect shows in whatever situation a plan has reached.
    Finding("litestream", "missing from index|nonsequential page numbers|disk image is malformed",
            ["under load", "latest state", "backup tool killed", "disk full at a file's end", "backup paused", "two backups at once"],
            "sqlite.md#lost-while-stopped"),
]

# Scripts show these defects, so their cells must not say "held" when the plans miss them. The key is recipe, version and situation.
SCRIPTED = {
    ("pgbackrest", "2.60.0", "server returns to older files"): "backup-tools.md#pgbackrest-other-history",
    ("pgbackrest", "2.60.0", "restore: a file can't be read"): "backup-tools.md#pgbackrest-unreadable-segment",
    ("mariadb-backup", "10.11.19", "a write or sync fails"): "backup-tools.md#mariadb-backup-last-write",
    ("barman", "3.20.1", "server returns to older files"): "backup-tools.md#barman-other-history",
}
