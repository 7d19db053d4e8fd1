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


def restore_arguments(settings: Settings, file: str, database: str) -> list[str]:
    """Returns none if the file is to be copied. A dump is read into a file that is made as the original was."""
    if settings.dumps:
        return ["-bail", database, settings.pragmas(OF_FILE), f".read '{file}'"]
    return ["-bail", database, f".restore '{file}'"] if settings["restore_by"] == ".restore" else []
