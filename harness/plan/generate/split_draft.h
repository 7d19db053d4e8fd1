// Splits of tablets in a drafted plan. They are added last, so that they can meet whatever else the plan does.

#ifndef HARNESS_PLAN_GENERATE_SPLIT_DRAFT_H_
#define HARNESS_PLAN_GENERATE_SPLIT_DRAFT_H_

#include "harness/plan/generate/draft.h"

namespace holdfast::plan {

// Lets the tables begin with fewer tablets than they may get.
void MakeSplittable(sut::Prng* random, Shape* shape);

// REQUIRES: MakeSplittable has made the draft's shape.
void AddSplits(Draft* draft);

}  // namespace holdfast::plan

#endif  // HARNESS_PLAN_GENERATE_SPLIT_DRAFT_H_
