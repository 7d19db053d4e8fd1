#!/usr/bin/python3
"""Property: wrong backup commands for MariaDB get a finding that names their mistake, and right ones pass.

Usage: mariadb_scripts_test.py HOLDFAST [PATTERN] [--duration=TIME]. The pattern chooses cases by name. With --duration they get
random plans, as in backups_test.py. The labels, right and wrong, are model-labelled.
"""
import argparse
import functools
import re
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[4] / "scenarios/backups"))
from backups_test import check  # noqa: E402
from cases import CLEAR, COPY_BACK, COPY_OUT, LIVE_COPY_OUT, TO_GZIP, TORN, Case, after_changes, copy_again, sh  # noqa: E402
from verdicts import BACKUP as PLAIN, Finding, plan, run_tests  # noqa: E402

DUMP = "mariadb-dump --single-transaction --routines --events"
LOAD = 'gunzip <"$HOLDFAST_BACKUP/dump.gz" | mariadb holdfast'
LOAD_ALL = LOAD.removesuffix(" holdfast")
BACKUP = 'mariadb-backup --backup --target-dir="$HOLDFAST_BACKUP/data"'
PREPARE = 'mariadb-backup --prepare --target-dir="$HOLDFAST_BACKUP/data"'
# A transaction commits before each request of the command.
INTERLEAVED = plan("pace: 1")
CASES = [
    Case("dump", "mariadb", sh(f"{DUMP} holdfast{TO_GZIP}"), sh(LOAD)),
    Case("dump-of-rows", "mariadb", sh(f"mariadb-dump --single-transaction --no-create-info --skip-triggers holdfast{TO_GZIP}"), sh(LOAD),
         covers="rows"),
    Case("dump-of-server", "mariadb", sh(f"{DUMP} --all-databases --flush-privileges{TO_GZIP}"), sh(LOAD_ALL), covers="server"),
    Case("physical", "mariadb", sh(BACKUP, PREPARE), sh(CLEAR, 'mariadb-backup --copy-back --target-dir="$HOLDFAST_BACKUP/data"'),
         covers="server"),
    Case("no-routines", "mariadb", sh(f"mariadb-dump --single-transaction --events holdfast{TO_GZIP}"), sh(LOAD),
         mistake="A dump has no routines unless it is asked for them.", finding=Finding("restore.object-missing", "routine .* is missing")),
    Case("no-transaction", "mariadb", sh(f"mariadb-dump --skip-lock-tables --routines --events holdfast{TO_GZIP}"), sh(LOAD),
         mistake="Each table is dumped at another moment.", finding=Finding("restore.mixed-moments", "moment", INTERLEAVED)),
    Case("three-byte-characters", "mariadb", sh(f"{DUMP} --default-character-set=utf8 holdfast{TO_GZIP}"), sh(LOAD),
         mistake="The character set utf8 lacks the characters of four bytes.",
         finding=Finding("restore.rows-differ", "sample_values has other values in 1 of")),
    Case("no-pipefail", "mariadb", sh(f"{DUMP} holdfast{TO_GZIP}", options="-eu"), sh(LOAD),
         mistake="The pipe hides a dump that has failed.",
         finding=Finding("backup.hides-failure", "exits with 0 although", plan(PLAIN, f"{PLAIN} fault: CUT at_permille: 500"))),
    Case("accounts-not-in-effect", "mariadb", sh(f"{DUMP} --all-databases{TO_GZIP}"), sh(LOAD_ALL), covers="server",
         mistake="The server does not read the restored tables of privileges.",
         finding=Finding("restore.object-differs", "account .* until FLUSH PRIVILEGES")),
    Case("copy-of-running-server", "mariadb", sh(COPY_OUT), sh(COPY_BACK), mistake="The files change while they are copied.",
         finding=Finding("restore.database-does-not-start", "does not start", searched=TORN),
         forced_save=sh(LIVE_COPY_OUT, after_changes('"$HOLDFAST_DIR/data/holdfast/kv.ibd"'), copy_again("holdfast/kv.ibd"))),
]


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("holdfast", type=lambda path: str(Path(path).resolve()))
    parser.add_argument("pattern", nargs="?", default="")
    parser.add_argument("--duration", default="")
    options = parser.parse_args()
    return int(run_tests({case.name: functools.partial(check, case, options.holdfast, duration=options.duration)
                          for case in CASES if re.search(options.pattern, case.name)}))


if __name__ == "__main__":
    sys.exit(main())
