// Snapshot schedules in a drafted plan: they are created, changed and deleted, restore their tables, and undo restores.

#ifndef HARNESS_PLAN_GENERATE_SCHEDULE_DRAFT_H_
#define HARNESS_PLAN_GENERATE_SCHEDULE_DRAFT_H_

#include "harness/plan/generate/draft.h"

namespace holdfast::plan {

// The restores that the draft has by now may be undone, too.
void AddSchedules(Draft* draft);

// Removes all faults, moves of leaders and changes of membership; the other steps keep their times. Only in such a plan
// can a schedule be held to its interval.
void RemoveDisturbances(Plan* plan);

}  // namespace holdfast::plan

#endif  // HARNESS_PLAN_GENERATE_SCHEDULE_DRAFT_H_
