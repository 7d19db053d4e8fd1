"""The installation under test, the settings that plans choose for it, and the arguments of its server."""
from __future__ import annotations

import os
import re
import shutil
from collections.abc import Mapping
from pathlib import Path

from holdfast_sdk.settings import chosen
from holdfast_sdk.tools import version_numbers

SOURCES = Path(__file__).resolve().parent
SERVER = str(SOURCES / "rocksdb_server.sh")
# The server gets these as --name=value. The first value of each is what it does without the argument.
OWN = {"backup": ["engine", *["checkpoint"] * 4, "engine-without-wal", "export"],
       "flush": ["no", "yes", "yes", "large-wal"], "durability": ["lazy", "sync", "sync", "no-wal"],
       "sharing": ["session-and-size", "session", "checksum", "none"], "engine": ["kept", "reopened"],
       "restore": ["empty", "purge"], "backup-schema": ["1", "2"], "backup-threads": ["1", "4"],
       "wal-dir": ["inside", "apart"], "deletions": ["at-once", "slow"],
       "transactions": ["none", "none", "write-committed", "write-prepared"]}
# Options that are set together.
GROUPS = {
    "sizes": {"small": "write_buffer_size=65536 target_file_size_base=16384 max_bytes_for_level_base=65536 "
                       "level0_file_num_compaction_trigger=2 max_write_buffer_number=4",
              "small-wal": "max_total_wal_size=16384"},
    "blobs": {"files": "enable_blob_files=true min_blob_size=16",
              "collected": "enable_blob_files=true enable_blob_garbage_collection=true "
                           "blob_garbage_collection_age_cutoff=0.8"},
    "write-path": {"pipelined": "enable_pipelined_write=true", "two-queues": "two_write_queues=true"},
    "opening": {"asynchronous": "open_files_async=true skip_stats_update_on_db_open=true"},
    "manifest": {"small": "max_manifest_file_size=512 max_manifest_space_amp_pct=0"},
}
SWITCHES = """atomic_flush manual_wal_flush track_and_verify_wals_in_manifest track_and_verify_wals
    avoid_flush_during_recovery avoid_unnecessary_blocking_io async_wal_precreate reuse_manifest_on_open
    optimize_manifest_for_recovery use_fsync""".split()
OPTIONS = {**dict.fromkeys(SWITCHES, ["true"]), "recycle_log_file_num": ["2"], "wal_compression": ["kZSTD"],
           "WAL_ttl_seconds": ["2", "3600"], "max_open_files": ["20"], "max_subcompactions": ["3"],
           "file_checksum_gen_factory": ["FileChecksumGenCrc32cFactory"], "max_successive_merges": ["2"],
           "compaction_style": ["kCompactionStyleUniversal"], "min_write_buffer_number_to_merge": ["2"],
           "experimental_mempurge_threshold": ["2"], "preserve_internal_time_seconds": ["60"]}


class Installation:
    """The headers and the library in the folder of --programs or above it, or else those of the machine."""

    def __init__(self) -> None:
        programs = os.environ.get("HOLDFAST_PROGRAMS")
        places = [*([Path(programs), Path(programs).parent] if programs else []), Path("/usr/local"), Path("/usr")]
        self.prefix = next((place for place in places if (place / "include/rocksdb/version.h").exists()), places[-1])
        self.version = ".".join(re.findall(r"#define ROCKSDB_(?:MAJOR|MINOR|PATCH) (\d+)", self._header("version.h")))
        self._options = set(re.findall(r" (\w+) =", self._header("options.h") + self._header("advanced_options.h")))
        self.environment = {"ROCKSDB_SERVER": SERVER, "ROCKSDB_PREFIX": str(self.prefix)}

    def missing_packages(self) -> list[str]:
        return ["librocksdb-dev"] * (not self.version) + ["g++"] * (not shutil.which(os.environ.get("CXX") or "c++"))

    def since(self, *version: int) -> bool:
        return version_numbers(self.version) >= version

    def flags(self) -> dict[str, list[str]]:
        flags = {**OWN, **{name: ["default", *values] for name, values in GROUPS.items()},
                 **{name: ["default", "default", *values] for name, values in OPTIONS.items() if name in self._options}}
        flags["backup"] = [*OWN["backup"], *["checkpoint-engine"] * self.since(11, 8)]
        flags["restore"] = [*OWN["restore"], *["keep-session-files", "verify-checksums"] * self.since(9, 11)]
        return flags

    def settings(self, tuning: Mapping[str, str]) -> dict[str, str]:
        """Returns the value of each flag. Where the manual forbids a combination, one of its flags gives way."""
        settings = chosen(self.flags(), tuning)
        if settings["transactions"] != "none":  # A prepared transaction is only in the WAL.
            settings["backup"] = {"export": "checkpoint", "engine-without-wal": "engine"}.get(
                settings["backup"], settings["backup"])
            settings["durability"] = settings["durability"].replace("no-wal", "sync")
        if settings["durability"] == "no-wal":
            settings.update(atomic_flush="true", flush="yes", recycle_log_file_num="default")
        if settings["backup"] == "engine-without-wal":
            settings.update(flush="yes", track_and_verify_wals="default", track_and_verify_wals_in_manifest="default")
            if not self.since(11, 8):  # Newer versions flush atomically for the backup alone.
                settings["atomic_flush"] = "true"
        if settings["atomic_flush"] == "true" or settings["transactions"] != "none":
            settings["write-path"] = settings["write-path"].replace("pipelined", "default")
        return settings

    def arguments(self, settings: Mapping[str, str]) -> list[str]:
        own = [f"--{name}={settings[name]}" for name, values in OWN.items() if settings[name] != values[0]]
        options = [option for name, values in GROUPS.items() for option in values.get(settings[name], "").split()]
        options += [f"{name}={settings[name]}" for name in OPTIONS if settings.get(name, "default") != "default"]
        return own + [option for option in options if option.partition("=")[0] in self._options]

    def _header(self, name: str) -> str:
        path = self.prefix / "include/rocksdb" / name
        return path.read_text() if path.exists() else ""
