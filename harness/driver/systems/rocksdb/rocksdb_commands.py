"""The native commands, by the chapters of RocksDB's wiki. rocksdb_calls.h says what they mean.

"@" stands for the prefix of a space. A space has its own column families, and keys in those that all spaces share.
"""
from __future__ import annotations

import random
from collections.abc import Container

from holdfast_sdk import messages as pb
from holdfast_sdk.grammar import Grammar

RULES = {
    "any": ["<own>", "<own>", "<shared>"], "shared": ["default", "left"], "key": ["@k<10>"],
    "range": ["@k<0..4> @k<5..9>", "@k<0..4> @k<5..9>", "@k @l"],
    "value": ["v<1000>", "v<1000>", "w<1000>-*<5..60>", "x<1000>-*<500..4000>"],
    "put": ["put <any> <key> <value>"], "merge": ["merge <any> <key> m<1000>"], "delete": ["delete <any> <key>"],
    "delete-range": ["delete-range <any> <range>"], "change": ["<put>", "<put>", "<put>", "<merge>", "<delete>"],
    "changes": ["<change> <change>", "<change> <change> <change>", "<change> <changes>"],
    "option": ["write_buffer_size=<65536|4000000>", "disable_auto_compactions=<true|false>",
               "level0_file_num_compaction_trigger=<1..4>", "compression=<kNoCompression|kLZ4Compression|kZSTD>",
               "target_file_size_base=<2000|1000000>", "paranoid_file_checks=<true|false>"],
}
COMMANDS = {
    "create": "create <new>", "batch": "write <changes>", "put": "write <put>", "merge": "write <merge>",
    "delete": "write <delete>", "single-delete": "write toggle <any> @o<3>",
    "entity": "write entity <own> @e<3> <value>", "delete-entity": "write delete <own> @e<3>",
    "delete-range": "write <delete-range>", "batch-with-range": "write <change> <delete-range> <change>",
    "create-with-options": "create <new> <option>", "drop": "drop <own>", "set-options": "set-options <any> <option>",
    "set-db-options": "set-db-options <max_total_wal_size=<0|8000>|max_background_jobs=<2..4>>",
    "flush": "flush <any> <|no-wait>", "flush-all": "flush-all <|no-wait>", "snapshot": "snapshot @<2>",
    "compact": "compact <any> <@ @~|<range>> <|force> <|change-level>", "compact-files": "compact-files <own> <0..6>",
    "delete-files": "delete-files <own> <@ @~|<range>>", "clip": "clip <own> <range>",
    "ingest": "ingest <|move> <|verify> <<change>|<changes>>", "ingest-with-seqno": "ingest write-seqno <|move> <changes>",
    "ingest-range": "ingest <|move> <delete-range>", "copy": "copy <own> <new> <|move>",
    "blobs": "set-options <own> enable_blob_files=<true|true|false>;min_blob_size=<0|100>",
    "collect-blobs": "set-options <own> enable_blob_garbage_collection=true;blob_garbage_collection_age_cutoff=1",
    "flush-wal": "flush-wal <|sync>", "sync-wal": "sync-wal", "verify-checksums": "verify-checksums",
    "prepare": "prepare @t<3> <put|merge> default @t<9> t<1000> put left @t<9> t<1000>",
    "commit": "commit @t<3>", "rollback": "rollback @t<3>", "idle": "idle <<1..30>|<1..30>|<30..500>>",
}
FAMILIES = {
    "basic operations": "put merge delete single-delete entity delete-entity flush idle",
    "column families": "drop create-with-options set-options flush idle",
    "range deletions": "delete-range batch-with-range snapshot flush compact delete-files clip",
    "compaction": "flush compact compact-files snapshot set-options delete-files verify-checksums idle",
    "ingestion": "ingest ingest-with-seqno ingest-range snapshot flush compact idle",
    "export and import": "copy drop flush compact delete-range ingest snapshot",
    "blob files": "blobs collect-blobs put flush compact idle",
    "WAL": "put flush-wal sync-wal flush flush-all set-db-options idle",
    "two-phase commit": "prepare commit rollback flush flush-all idle",
}
# With WRITE_PREPARED, transaction_db.h allows range deletions only in a special kind of batch.
POLICIES = {"two-phase commit": "write-committed|write-prepared",
            **dict.fromkeys(["range deletions", "export and import"], "none|write-committed")}
# These are made of several steps, of which a backup may have the first ones.
IN_STEPS = {"copy", "clip"}
# These change the data without the WAL.
IN_MANIFEST = {"create", "drop", "ingest", "delete-files"}
# These change how the data is stored, and not the data.
NEUTRAL = {"set-options", "set-db-options", "flush", "flush-all", "snapshot", "compact", "compact-files", "flush-wal",
           "sync-wal", "verify-checksums", "idle"}
OWN_FAMILIES = 4
PROCEDURES = {"reopen": ["reopen"], "flush": ["flush-all"], "spare-backup": ["spare-backup"],
              "compact": [f"compact {family} % %FF" for family in ("default", "left", "right")]}


def families(has_clip: bool) -> list[pb.Description.Family]:
    needs = {name: [pb.Description.Needs(tuning={"transactions": policies})] for name, policies in POLICIES.items()}
    return [pb.Description.Family(name, ["create", "batch", *(one for one in commands.split() if one != "clip" or has_clip)],
                                  needs.get(name, [])) for name, commands in FAMILIES.items()]


def prefix_of(space: int) -> str:
    return f"s{space}."


def draw(call: pb.Native, content: Container[str]) -> tuple[str, str]:
    """Returns the name of a command and its text. It names families that the space has, unless it makes one."""
    choices, prefix = random.Random(call.seed), prefix_of(call.space)
    names = [f"{prefix}f{number}" for number in range(min(1 + (call.objects or OWN_FAMILIES), OWN_FAMILIES))]
    own = [name for name in names if f"family: {name}" in content]
    new = [name for name in names if name not in own]
    name = choices.choice([one for one in call.commands or COMMANDS if new or "<new>" not in COMMANDS[one]] or ["create"])
    if not own and "<own>" in COMMANDS[name]:
        name = "create"
    text = Grammar({**RULES, "own": own or RULES["shared"], "new": new or names}).expand(COMMANDS[name], choices)
    return name, " ".join(text.replace("@", prefix).split())
