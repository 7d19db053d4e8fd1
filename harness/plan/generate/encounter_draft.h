// Brings about pairs of a phase and a disturbance (harness/plan/pairs.h).
//
// An encounter begins one activity on one tablet while clients work on it. One to three disturbances wait for probes of
// that activity, and now and then another request comes together with its own. Half of the pairs are drawn from those
// that the campaign has met least. The others are drawn from all, so that pairs which can hardly be reached never take
// up the whole campaign. Nothing here knows a single pair.

#ifndef HARNESS_PLAN_GENERATE_ENCOUNTER_DRAFT_H_
#define HARNESS_PLAN_GENERATE_ENCOUNTER_DRAFT_H_

#include <cstdint>

#include "harness/plan/generate/draft.h"
#include "harness/plan/pairs.h"

namespace holdfast::plan {

// REQUIRES: the system has probes, and the plan's snapshots and schedules are on the timeline.
void AddEncounters(uint64_t count, const PairCounts& met, Draft* draft);

}  // namespace holdfast::plan

#endif  // HARNESS_PLAN_GENERATE_ENCOUNTER_DRAFT_H_
