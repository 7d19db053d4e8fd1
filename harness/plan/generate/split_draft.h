// Splits of tablets in a drafted plan. They are added last, so that they can meet whatever else the plan does.

#ifndef HARNESS_PLAN_GENERATE_SPLIT_DRAFT_H_
#define HARNESS_PLAN_GENERATE_SPLIT_DRAFT_H_

#include "harness/plan/generate/draft.h"

namespace holdfast::plan {

// Lets the tables begin with fewer tablets than they may get.
void MakeSplittable(sut::Prng* random, Shape* shape);

// REQUIRES: MakeSplittable has made the draft's shape.
void AddSplits(Draft* draft);

// Returns whether the splits so far leave a tablet that can be split.
bool CanSplit(Draft* draft);
// Returns such a tablet, whichever order the splits come in.
TabletRef NextToSplit(Draft* draft);
Step* AddSplit(uint64_t at_us, TabletRef tablet, Draft* draft);

}  // namespace holdfast::plan

#endif  // HARNESS_PLAN_GENERATE_SPLIT_DRAFT_H_
