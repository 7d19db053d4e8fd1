// Plans that spend their time on backups and restores.
//
// A few clients send native commands all the time. A round makes one to three backups, each a moment after the other,
// and then restores all of them. The next round goes on from the last restore. In some plans a procedure or a fault
// comes between the backups, or strikes one.

#ifndef HARNESS_PLAN_GENERATE_ROUND_DRAFT_H_
#define HARNESS_PLAN_GENERATE_ROUND_DRAFT_H_

#include "harness/plan/generate/draft.h"

namespace holdfast::plan {

// Returns whether the plan is of this kind.
bool HasRounds(const Draft& draft);

// Returns the plan. REQUIRES: HasRounds, and the draft is empty.
Plan DraftRounds(Draft* draft);

}  // namespace holdfast::plan

#endif  // HARNESS_PLAN_GENERATE_ROUND_DRAFT_H_
