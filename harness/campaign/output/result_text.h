// The result of one run as plain text for people.

#ifndef HARNESS_CAMPAIGN_OUTPUT_RESULT_TEXT_H_
#define HARNESS_CAMPAIGN_OUTPUT_RESULT_TEXT_H_

#include <string>

#include "faults/fault_text.h"
#include "harness/plan/plan.pb.h"
#include "harness/run/result.pb.h"

namespace holdfast::campaign {

// "pass", "vacuous", "unknown", "violation", "nondeterministic", "crashed".
std::string VerdictText(run::Result::Verdict verdict);

// Who told first: "ledger I1", or the verdict if no judge did.
std::string CheckerText(const run::Result& result);

// Each violation with its code and its evidence, a line each; then the notes.
std::string ViolationsText(const run::Result& result);

// Returns what the plan asked and its cluster could not do, the remarks of a drill, and what can't be looked at,
// a line each.
std::string LimitsText(const run::Result& result);
// The steps of the plan that had no effect, a line each with the reason.
std::string IdleStepsText(const plan::Plan& plan, const run::Result& result, faults::Words words);

// One line: the first violation.
std::string HeadlineText(const run::Result& result);

}  // namespace holdfast::campaign

#endif  // HARNESS_CAMPAIGN_OUTPUT_RESULT_TEXT_H_
