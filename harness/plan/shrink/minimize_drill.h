// Makes a failing plan of drills smaller.
//
// A run takes seconds, and says at which step it has failed. So the few plans that most often fail too are tried first.
// After them each other step is left out, and then each fault, the native commands and the order of names of those that
// stay. A plan is minimal if none of that keeps its failure.

#ifndef HARNESS_PLAN_SHRINK_MINIMIZE_DRILL_H_
#define HARNESS_PLAN_SHRINK_MINIMIZE_DRILL_H_

#include <cstdint>

#include "harness/plan/plan.pb.h"
#include "harness/plan/shrink/minimize_in_rounds.h"

namespace holdfast::plan {

// `failed_step` counts from 1; with 0 it is not known.
RoundsResult MinimizeDrill(const Plan& plan, uint32_t failed_step, const RunPlans& run_plans);

}  // namespace holdfast::plan

#endif  // HARNESS_PLAN_SHRINK_MINIMIZE_DRILL_H_
