// This says how a plan brings about each activity that probes belong to. Most of them begin with a request.

#ifndef HARNESS_PLAN_GENERATE_ACTIVITY_DRAFT_H_
#define HARNESS_PLAN_GENERATE_ACTIVITY_DRAFT_H_

#include <string_view>

#include "harness/plan/capabilities.h"
#include "harness/plan/generate/scene.h"

namespace holdfast::plan {

// Returns the name of the request that the activity needs, or an empty one if faults or time bring it about.
std::string_view RequestOf(Activity activity);
// Returns whether the plan may have the activity, after all that it has so far.
bool CanBegin(Activity activity, Draft* draft);
// Lets the activity begin at the scene's moment or soon after it. REQUIRES: CanBegin.
void Begin(Activity activity, Scene* scene);

// Takes a follower away for a while from `at_us` on, and writes more meanwhile than logs keep.
void LeaveFollowerBehind(uint64_t at_us, uint64_t away_us, Scene* scene);

}  // namespace holdfast::plan

#endif  // HARNESS_PLAN_GENERATE_ACTIVITY_DRAFT_H_
