// Handovers in slow motion: while a request is carried out on slow disks, a tablet gets one new leader after another,
// and clients ask each of them at once. Otherwise a leader has applied what it inherits before any client finds it.

#ifndef HARNESS_PLAN_GENERATE_HANDOVER_DRAFT_H_
#define HARNESS_PLAN_GENERATE_HANDOVER_DRAFT_H_

#include "harness/plan/generate/draft.h"

namespace holdfast::plan {

// Adds them beside a few of the plan's requests, unless the plan does without slow disks or moves of leaders.
// REQUIRES: steps may wait for probes.
void AddHandovers(Draft* draft);

}  // namespace holdfast::plan

#endif  // HARNESS_PLAN_GENERATE_HANDOVER_DRAFT_H_
