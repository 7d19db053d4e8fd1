// Snapshot schedules in a drafted plan: they are created, changed and deleted, restore their tables, and undo restores.

#ifndef HARNESS_PLAN_GENERATE_SCHEDULE_DRAFT_H_
#define HARNESS_PLAN_GENERATE_SCHEDULE_DRAFT_H_

#include "harness/plan/generate/draft.h"

namespace holdfast::plan {

// The restores that the draft has by now may be undone, too.
void AddSchedules(Draft* draft);

}  // namespace holdfast::plan

#endif  // HARNESS_PLAN_GENERATE_SCHEDULE_DRAFT_H_
