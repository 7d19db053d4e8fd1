// Situations that are too long or too special for the budget of a theme: ten and more restores of one tablet, long runs
// of deleted rows, a log that rots while it alone holds the rows, failed snapshots between two that keep history,
// one export in two tables, and crashes between the writes of an install.

#ifndef HARNESS_PLAN_GENERATE_RARE_DRAFT_H_
#define HARNESS_PLAN_GENERATE_RARE_DRAFT_H_

#include "harness/plan/generate/draft.h"

namespace holdfast::plan {

// Adds one of them, on top of what the draft has.
void AddRareSituation(Draft* draft);

}  // namespace holdfast::plan

#endif  // HARNESS_PLAN_GENERATE_RARE_DRAFT_H_
