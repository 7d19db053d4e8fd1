"""The settings that plans choose for SQLite and Litestream, and the pragmas and the configuration that they stand for."""
from __future__ import annotations

import json
import shutil
from collections.abc import Iterable, Mapping

from holdfast_sdk.settings import chosen

FILE = "holdfast.db"
HAS_LITESTREAM = shutil.which("litestream") is not None
BUSY_MS = 1500  # A client waits so long for a lock, which is half of the time that it has.
TABLES = ("CREATE TABLE IF NOT EXISTS kv (key BLOB PRIMARY KEY, value BLOB); "
          "CREATE TABLE IF NOT EXISTS lists (key TEXT PRIMARY KEY, items TEXT, padding BLOB);")

OF_FILE = {"page_size": ["4096", "512", "1024", "16384", "65536"], "auto_vacuum": ["none", "full", "incremental"],
           "encoding": ["UTF8", "UTF8", "UTF16le", "UTF16be"]}
OF_CONNECTION = {"journal_mode": ["wal", "delete", "truncate", "persist"], "synchronous": ["extra", "normal"],
                 "wal_autocheckpoint": ["1000", "0", "10", "100"], "journal_size_limit": ["-1", "0", "65536"],
                 "cache_size": ["-2000", "10"], "secure_delete": ["off", "on"], "foreign_keys": ["off", "on"]}
OF_LITESTREAM = {"intervals": ["short", "default"], "retention": ["default", "short"], "checkpoints": ["default", "often"],
                 "restore_to": ["latest", "txid", "time"], "replica_after_restore": ["same", "new"]}
TUNING = {
    # Litestream has as many settings and operations as all other kinds together, so it gets half of the plans.
    "backup": ["litestream"] * 4 * HAS_LITESTREAM + [".backup", ".dump", "VACUUM INTO", ".dump"],
    "dump_option": ["none", "--preserve-rowids", "--newlines"], "restore_by": ["copy", ".restore"],
    "native_during_backup": ["waits", "goes on"], "connections": ["kept", "brief"], "changes": ["dense", "dense", "sparse"],
    **OF_FILE, **OF_CONNECTION, **(OF_LITESTREAM if HAS_LITESTREAM else {})}
# The commands of Litestream for which its service is stopped, and all that an operator does with it.
ALONE = {"litestream-once": ["replicate", "-once"], "litestream-snapshot": ["replicate", "-once", "-force-snapshot"],
         "litestream-reset": ["reset"]}
OPERATIONS = ["litestream-stop", "litestream-kill", "litestream-start", "litestream-disable", *ALONE] * HAS_LITESTREAM


class Settings(dict[str, str]):
    def __init__(self, tuning: Mapping[str, str], has_user_backup: bool = False) -> None:
        super().__init__(chosen(TUNING, tuning))
        self.replicates = self["backup"] == "litestream" and not has_user_backup
        self.dumps = self["backup"] == ".dump" and not has_user_backup
        if self.replicates:
            self["journal_mode"] = "wal"  # Litestream would switch to it.

    def pragmas(self, flags: Iterable[str], only: Mapping[str, str] | None = None) -> str:
        """`only` limits them to those that it names. The journal mode is always set."""
        return " ".join(f"PRAGMA {flag}={self[flag]};" for flag in flags if only is None or flag in only or flag == "journal_mode")

    def litestream_config(self, database: str, replica: str, socket: str) -> str:
        """A plan lasts for seconds, so short intervals let it meet the compactions and snapshots of hours."""
        config: dict[str, object] = {"socket": {"enabled": True, "path": socket}, "logging": {"level": "warn"}}
        target: dict[str, object] = {"path": replica}
        source: dict[str, object] = {"path": database, "replica": target}
        snapshot = {}
        if self["intervals"] == "short":
            source["monitor-interval"] = target["sync-interval"] = "100ms"
            config["levels"] = [{"interval": "300ms"}, {"interval": "1s"}]
            snapshot["interval"] = "2s"
        if self["retention"] == "short":
            config.update({"l0-retention": "500ms", "l0-retention-check-interval": "200ms"})
            snapshot["retention"] = "3s"
        if self["checkpoints"] == "often":
            source.update({"min-checkpoint-page-count": 20, "truncate-page-n": 200, "checkpoint-interval": "500ms"})
        return json.dumps({**config, **({"snapshot": snapshot} if snapshot else {}), "dbs": [source]})  # JSON is YAML.
