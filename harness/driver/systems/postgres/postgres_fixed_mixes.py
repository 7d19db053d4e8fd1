"""The commands of plans that name none: the regression plans of known defects, and plans of earlier releases.

The weights and the sequences here lead to known defects, so random plans never use them. Stored plans name their
commands by seeds, so the order of the lists must stay. Statements that are separated by ";;" are sent one by one.
"""
from __future__ import annotations

import random

from postgres_cluster import Cluster
from postgres_templates import (CATALOGS, COLUMN_STORAGE, COPIED_IN_BACKUP, DATABASES, DEFINITIONS, INSERT, REWRITES,
                                ROWS, TABLES, TEMPLATES)

CUT = ROWS["delete-tail"]
COPY = "COPY $any (a) FROM PROGRAM 'seq <<1..999>|<1001..1500>|<1001..1500>|<2001..2500>>'"
# The table `bulk` gets only this command, so that the empty pages which COPY leaves are still there at a backup.
NEW_BULK = "CREATE TABLE $s.bulk (a int); COPY $s.bulk FROM PROGRAM 'seq 25000' (FREEZE)"
RELOAD = ("DELETE FROM $s.bulk WHERE ctid >= format('(%s,0)', greatest(5, pg_relation_size('$s.bulk') / 8192 - "
          "<9..20>))::tid;; VACUUM $s.bulk;; "
          "INSERT INTO $s.bulk SELECT generate_series(1, 20000) WHERE pg_relation_size('$s.bulk') / 8192 = 5; "
          "<COPY $s.bulk FROM PROGRAM 'seq <1001..1800>'|INSERT INTO $s.bulk SELECT generate_series(1, <300..1500>)>")
PREPARE = TEMPLATES["prepare"] + "<|;; CHECKPOINT|;; CHECKPOINT>"
COPY_IN_BACKUP = f"CREATE DATABASE {COPIED_IN_BACKUP}_$s TEMPLATE a_$s STRATEGY file_copy"


def _weighted(templates: dict[str, str], weights: dict[str, int]) -> list[str]:
    return [template for name, template in templates.items() for _ in range(weights.get(name, 1))]


OF_ROWS = _weighted(ROWS, {"insert": 3, "update": 2})
OF_TABLES = _weighted(TABLES, {"create-index": 2})
OF_STORAGE = [*[RELOAD] * 4, f"{CUT};; VACUUM $any<|;; {INSERT}>", f"{CUT};; VACUUM $any;; {COPY}",
              f"BEGIN; {CUT}; {COPY}; <COMMIT|ROLLBACK>", TEMPLATES["copy-freeze"], TEMPLATES["summarize-index"]]
OF_DATABASES = _weighted(DATABASES, {"create-database": 0, "move-database": 4})
MIXES = {"tables": OF_ROWS + OF_TABLES, "storage": (OF_ROWS + OF_STORAGE) * 2 + OF_TABLES,
         "definitions": OF_ROWS + OF_TABLES + [*DEFINITIONS.values()] * 2, "databases": OF_ROWS + OF_TABLES}


def fixed_mix(cluster: Cluster, area: str, space: int, choices: random.Random) -> tuple[str, list[str]]:
    """Returns the database of a command, and the templates to choose it from."""
    tuning = cluster.tuning
    templates = MIXES[area] + ([COLUMN_STORAGE] * 2 if tuning["commands"] == "definitions" else [])
    if tuning["backup"] == "dump" and cluster.is_backing_up:
        return "postgres", OF_ROWS + [TEMPLATES[name] for name in REWRITES] * 8
    if area == "databases" and space <= 3:
        chance = choices.random()
        if chance < 0.2:
            return "postgres", [DATABASES["create-database"]]
        if chance < 0.45:
            return "postgres", OF_DATABASES + [COPY_IN_BACKUP] * cluster.is_backing_up
        if chance < 0.85:
            return f"a_s{space}", [*templates, CATALOGS]
    if tuning["commit"] == "two-phase" and tuning["backup"] != "dump":
        # A prepared transaction keeps VACUUM from its work, so most of them begin where they matter to a backup.
        resolve = TEMPLATES["resolve"]
        templates += [PREPARE, resolve] + [PREPARE if cluster.is_backing_up else resolve] * 8
    return "postgres", templates
