// Whether a finding looks like a known defect.
//
// A defect in a defects.json has the lists "matches" and "unless". A finding resembles it if a clause of the first list
// holds, and none of the second. A clause holds if all of its conditions do:
//
//   "codes": [...]             the code is one of these; "counters.*" names all codes of a checker
//   "facts": {NAME: PATTERN}   a fact of that name has the pattern
//   "without_facts": [NAME...] no fact has one of these names
//   "contains": [PATTERN...]   each pattern is in some fact or difference
//   "difference": {...}        one difference has these patterns in its kind, name, change, expected and seen
//   "first_difference": {...}  the first one has them
//   "settings": {NAME: WHOLE}  the plan has these settings
//   "steps": [WHOLE...]        the plan has these steps in this order: "procedure NAME", "power-loss", "restore",
//                              or the action and the fault of a drill, as in "EXPIRE KILL". A backup that asks for a
//                              checkpoint has that word too, as in "BACKUP NO_FAULT checkpoint"
//   "commands": [NAME...]      the plan's workloads can send each of these native commands
//
// A mistake in a user's commands looks like many defects, and is far more likely. So findings about those have a list
// of their own in place of "matches", "matches_commands", whose clauses name the tool.
//
// A PATTERN is a regular expression for a part of a value, and a WHOLE is one for all of it. They see the words of the
// system and its driver, and never a summary or evidence.

#ifndef HARNESS_CAMPAIGN_FINDINGS_DEFECT_MATCH_H_
#define HARNESS_CAMPAIGN_FINDINGS_DEFECT_MATCH_H_

#include "harness/check/violation/violation.h"
#include "harness/plan/plan.pb.h"
#include "nlohmann/json.hpp"

namespace holdfast::campaign {

// REQUIRES: the defect has the format above.
bool Resembles(const check::Violation& violation, const plan::Plan& plan, const nlohmann::json& defect);

}  // namespace holdfast::campaign

#endif  // HARNESS_CAMPAIGN_FINDINGS_DEFECT_MATCH_H_
