"""Checks that each page of a file has exactly one use, where `PRAGMA integrity_check` may not.

If a view or a virtual table comes first in SQLite's hash table of the schema, the pragma skips the free list and the search for unused
pages, and says "ok". That is so in 3.40.1 and 3.53.4, and fixed in the sources since 29 December 2026. So a copy without them is checked.
"""
from __future__ import annotations

import json
import subprocess
import tempfile

from holdfast_sdk import Uncertain
from holdfast_sdk.polling import time_left
from sqlite_shell import DAMAGE, SHELL, Shell, without_place

HAS_ENTRY_WITHOUT_PAGES = "SELECT 1 FROM sqlite_schema WHERE type IN ('table', 'view') AND rootpage = 0 LIMIT 1;"
# These are arguments for sqlite3 on the copy. Nothing is committed, since auto_vacuum would then move pages.
CHECK_OF_COPY = [".output /dev/null", ".dbconfig defensive off", ".output",
                 "BEGIN; PRAGMA writable_schema = on; DELETE FROM sqlite_schema WHERE rootpage = 0; PRAGMA writable_schema = reset;",
                 "PRAGMA ignore_check_constraints = on; PRAGMA quick_check(4);"]


def check_pages(shell: Shell, deadline: float) -> list[str]:
    """Takes a connection on which the pragma has said "ok", and returns what it should have said. Raises what `shell` raises."""
    if not shell.run(HAS_ENTRY_WITHOUT_PAGES, deadline):
        return ["ok"]
    with tempfile.TemporaryDirectory(prefix="pages-", dir=shell.work_dir) as folder:
        copy = folder + "/copy.db"
        shell.run(".backup " + json.dumps(copy, ensure_ascii=False), deadline)
        try:
            check = subprocess.run([*SHELL, copy, *CHECK_OF_COPY], capture_output=True, text=True, errors="backslashreplace",
                                   stdin=subprocess.DEVNULL, timeout=time_left(deadline), check=False)
        except subprocess.TimeoutExpired as error:
            raise Uncertain("sqlite3 did not check a copy of the file in time") from error
    if check.returncode != 0 and not DAMAGE.search(check.stderr):
        raise Uncertain(f"sqlite3 can't check a copy of the file: {without_place(check.stderr)}")
    return check.stdout.splitlines() or [without_place(check.stderr)]
