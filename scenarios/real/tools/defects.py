#!/usr/bin/env python3
"""Shows a defect of a backup tool without Holdfast: defects.py DEFECT [--control].

The programs are those in PATH, or else Debian's; faults need strace. Servers and repositories live in a temporary directory;
if this script runs as root, it becomes the user postgres. With --control, the one step that matters is left out or changed.
The exit status is 1 if the defect shows, 0 if it does not, and 2 if the steps could not be carried out.
"""
from __future__ import annotations

import argparse
import glob
import os
import pwd
import sys
import tempfile
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parent.parent / "postgres"))

import barman_defects  # noqa: E402
import pg_dump_defects  # noqa: E402
import pgbackrest_defects  # noqa: E402
from scratch_server import Failed, cleanup, run  # noqa: E402

DEFECTS = {
    "pg_dump-last-write": pg_dump_defects.last_write,
    "pg_dump-plain-not-synced": pg_dump_defects.plain_not_synced,
    "barman-info-not-synced": barman_defects.info_not_synced,
    "barman-index-lacks-segment": barman_defects.index_lacks_segment,
    "barman-other-history": barman_defects.other_history,
    "barman-segment-not-synced": barman_defects.segment_not_synced,
    "barman-compressed-not-synced": barman_defects.compressed_not_synced,
    "barman-half-deleted": barman_defects.half_deleted,
    "barman-index-torn": barman_defects.index_torn,
    "barman-unreadable-segment": barman_defects.unreadable_segment,
    "pgbackrest-other-history": pgbackrest_defects.other_history,
    "pgbackrest-unreadable-segment": pgbackrest_defects.unreadable_segment,
    "pgbackrest-delta-not-synced": pgbackrest_defects.delta_not_synced,
    "pgbackrest-half-expired": pgbackrest_defects.half_expired,
}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("defect", choices=DEFECTS)
    parser.add_argument("--control", action="store_true")
    arguments = parser.parse_args()
    debian = sorted(glob.glob("/usr/lib/postgresql/*/bin"), reverse=True)
    path = ":".join([os.environ["PATH"], *debian])
    os.environ.clear()
    os.environ.update(PATH=path, PGUSER="postgres", LC_ALL="C")
    try:
        if os.geteuid() == 0:
            account = pwd.getpwnam("postgres")
            os.setgid(account.pw_gid)
            os.setuid(account.pw_uid)
        with cleanup:
            os.chdir(cleanup.enter_context(tempfile.TemporaryDirectory()))
            print(run("postgres", "--version"))
            expected, found = DEFECTS[arguments.defect](arguments.control)
    except (Failed, OSError, KeyError) as error:
        print(f"the steps could not be carried out: {error}", file=sys.stderr)
        return 2
    print(f"expected: {expected}\nfound:    {found}")
    if found != expected:
        print("DEFECT:", arguments.defect)
    return int(found != expected)


if __name__ == "__main__":
    sys.exit(main())
