"""The arguments of sqlite3 that save and restore a database, for the driver and for scripts.

A restore gets only the one file that the backup is said to be. A journal beside it would be applied when the copy is
opened, and would hide that the file itself is wrong.
"""
from __future__ import annotations

from sqlite_settings import OF_FILE, Settings

BUSY_MS = 10_000


def save_arguments(settings: Settings, database: str, file: str) -> list[str]:
    option = "" if settings["dump_option"] == "none" else " " + settings["dump_option"]
    commands = {".backup": [f".backup '{file}'"], "VACUUM INTO": [f"VACUUM INTO '{file}'"], ".dump": [f".once '{file}'", ".dump" + option]}
    return ["-bail", database, f".timeout {BUSY_MS}", *commands[settings["backup"]]]


def restore_runs(settings: Settings, file: str, database: str) -> list[list[str]]:
    """Returns the arguments of each run, or none if the file is to be copied.

    A dump is read into an empty file with the settings of the original. A run of its own makes that, since newer shells
    allow a dump to write to the schema only if no statement comes before it.
    """
    if not settings.dumps:
        return [["-bail", database, f".restore '{file}'"]] if settings["restore_by"] == ".restore" else []
    changed = [flag for flag, values in OF_FILE.items() if settings[flag] != values[0]]
    create = [["-bail", database, settings.pragmas(changed) + " CREATE TABLE t (a); DROP TABLE t;"]] if changed else []
    return [*create, ["-bail", database, f".read '{file}'"]]
