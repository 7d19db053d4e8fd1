// Which findings have the same cause.
//
// A defect shows in many plans, and in each with other rows, nodes and numbers. Two findings count as one cause if they
// have the same code and the same identifying facts, the seen differs from the expected in the same way, and their
// minimal plans need the same kinds of steps. Behind a driver they must also resemble the same known defects. A minimal
// finding also joins a cause if all that holds for what was wrong first in its run, since rows that a restore lost may
// be missed by a read long after it. All of that is a guess from outside: two defects that look alike in all of it
// count as one. In doubt causes stay apart, since one that is listed as known would hide the other.
//
// No sentence of a checker has a part in this. A mark also holds the one that release 27d2a8d would have given, by
// which it is compared with the marks and ids that users have stored.
//
// Pure functions.

#ifndef HARNESS_CAMPAIGN_FINDINGS_CAUSE_H_
#define HARNESS_CAMPAIGN_FINDINGS_CAUSE_H_

#include <string>
#include <vector>

#include "harness/campaign/findings/finding.h"
#include "harness/campaign/state.pb.h"
#include "harness/plan/plan.pb.h"
#include "harness/run/result.pb.h"

namespace holdfast::campaign {

// Returns the mark of a failing run. REQUIRES: IsFailure(result).
CauseMark MarkOf(const plan::Plan& plan, bool is_minimal, const run::Result& result);
// Returns the mark of the finding's report, and then that of what was wrong first in its run, if that is another
// report.
std::vector<CauseMark> MarksOf(const Finding& finding);
// Returns the mark without the steps of a plan.
CauseMark MarkOf(const run::Result& result);

// Returns whether both findings report the same thing: the same code and identifying facts, and differences that may
// say the same. Says nothing about their plans, so it holds before they are made small as well.
bool SameReport(const CauseMark& a, const CauseMark& b);
// Returns whether both results were reported so. Keeps minimising from slipping from one defect to another.
bool SameReport(const run::Result& a, const run::Result& b);

// Returns whether both findings count as one cause.
bool SameCause(const CauseMark& a, const CauseMark& b);

// Returns whether a finding that was not made small may be one of the cause with this mark: it has the same report, and
// its plan has the kinds of steps that the cause needs.
bool MayBeOf(const CauseMark& found, const CauseMark& cause);

// Returns a name such as "ledger-i1-3f2a91c0": equal marks have equal names, on every machine.
std::string IdOf(const CauseMark& mark);

}  // namespace holdfast::campaign

#endif  // HARNESS_CAMPAIGN_FINDINGS_CAUSE_H_
