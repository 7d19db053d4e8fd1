#!/usr/bin/env python3
"""Each code of the audit rejects a changed cluster, in a plan that no other checker objects to.

usage: audit_test.py HOLDFAST_MUTANTS
"""

import json
import pathlib
import sys
import unittest

import hunt

PROGRAM = pathlib.Path(sys.argv.pop())
PLAN = pathlib.Path(__file__).with_name("audited.plan")
CASES = [
    ("claims.untrue", "catalogue_state.cc", "AllDone(snapshot)"),
    ("claims.not-synced", "directory.cc", "status.ok()"),
    ("claims.wrong-row-count", "placed.cc", "rows.Add(key, value);"),
    ("progress.snapshot-times-out", "table_cut.cc", "EndStep(snapshot);"),
    ("progress.work-left", "split_rules.cc", "needed_parents.contains(parent.id())"),
    ("progress.work-left", "tablet_store.cc", "store_->db_->ReleaseSnapshot(pinned_);"),
    ("api.wrong-answer", "catalogue_state.cc", "TableSet(known->tables()) == TableSet(command.tables())"),
    ("api.broken-promise", "catalogue_state.cc", "transition.table_gone"),
]


class AuditTest(unittest.TestCase):
    def setUp(self) -> None:
        sites = json.loads(PROGRAM.with_name("sites.json").read_text())
        self.hunt = hunt.Hunt(PROGRAM, len(sites), [hunt.Mutant(number, **site) for number, site in enumerate(sites)], 1)

    def test_the_unchanged_cluster_passes(self) -> None:
        self.assertEqual(self.hunt.run(PLAN, []).failure, "")

    def test_each_code_rejects_a_change(self) -> None:
        for violation, file, code in CASES:
            with self.subTest(code):
                mutants = [one for one in self.hunt.mutants if one.file.endswith(file) and one.code == code]
                self.assertIn(violation, [self.hunt.run(PLAN, [mutant]).failure for mutant in mutants])

    def test_a_new_leader_must_not_let_a_read_overtake(self) -> None:
        plan = PLAN.with_name("handover.plan")
        mutants = [one for one in self.hunt.mutants if one.code == "state_.applied.term != state_.term()"]
        self.assertEqual(self.hunt.run(plan, []).failure, "")
        self.assertIn("stamps.read-overtakes", [self.hunt.run(plan, [mutant]).failure for mutant in mutants])


if __name__ == "__main__":
    unittest.main()
