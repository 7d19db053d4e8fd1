#!/usr/bin/env python3
"""The right places get switches, and a hunt blames a failing plan on the right changes."""

import pathlib
import unittest

import hunt
import sites


def changes(source: str) -> list[tuple[str, str]]:
    return [(site.kind, source[site.begin:site.end]) for site in sites.sites_of(source)]


class SitesTest(unittest.TestCase):
    def test_conditions_statuses_and_calls_are_changed(self) -> None:
        source = "void F() {\n  if (auto s = G(); !s.ok()) return s;\n  if (a < b) c->D(e, [] { f(); });\n}"
        self.assertEqual(changes(source), [("ignore", "!s.ok()"), ("negate", "a < b"),
                                           ("drop", "c->D(e, [] { f(); });"), ("drop", "f();")])

    def test_everything_else_stays(self) -> None:
        for statement in ["Type name(a);", "return F();", "a = F();", "if (auto* b = F()) return;", "// if (a) F();",
                          'text = "if (a) F();";', "for (a->First(); a->Valid(); a->Next()) continue;",
                          "SUT_CHECK(a, b);", "if (a) state_.Hit(Probe::kCut);", "if (bugs.has(Bug::kOne)) { F(); }"]:
            self.assertEqual(changes(f"void F() {{\n  {statement}\n}}"), [], statement)

    def test_the_copy_has_a_numbered_switch_for_each(self) -> None:
        source = "{ if (a) b(); }"
        self.assertEqual(sites.switched(source, sites.sites_of(source), 7),
                         "{ if (holdfast::mutants::Negated(7, static_cast<bool>(a))) "
                         "if (holdfast::mutants::IsOn(8)) {} else b(); }")


class MadeUpHunt(hunt.Hunt):
    """Plan N fails with change N. Changes 20 and 21 fail together, and no plan reaches change 22."""

    def run(self, plan: pathlib.Path, group: list[hunt.Mutant]) -> hunt.Run:
        numbers = {mutant.number for mutant in group}
        fails = int(plan.stem) in numbers or {20, 21} <= numbers
        return hunt.Run("code" if fails else "", bytes([hunt.REACHED] * 22 + [0]))


class HuntTest(unittest.TestCase):
    def test_a_change_is_found_by_the_first_plan_that_fails_with_it_alone(self) -> None:
        for jobs, together in [(1, 1), (3, 8), (2, 100)]:
            mutants = [hunt.Mutant(number, "file", 1, "drop", "code") for number in range(23)]
            plans = [pathlib.Path(f"{number}.plan") for number in range(20)]
            MadeUpHunt(pathlib.Path(), 23, mutants, together).try_plans(plans, jobs)
            self.assertEqual([mutant.found_after for mutant in mutants], [*range(1, 21), None, None, None])
            self.assertEqual([len(mutant.reached) for mutant in mutants[20:]], [20, 20, 0])

    def test_a_survivor_runs_alone_on_the_plans_that_reach_it(self) -> None:
        plans = [pathlib.Path(f"{number}.plan") for number in range(5)]
        for reached, found_after in [([2, 4, 5], 4), ([2, 5], None)]:
            mutant = hunt.Mutant(3, "file", 1, "drop", "code", reached)
            MadeUpHunt(pathlib.Path(), 23, [mutant], 1).try_alone(mutant, plans)
            self.assertEqual(mutant.found_after, found_after)


if __name__ == "__main__":
    unittest.main()
