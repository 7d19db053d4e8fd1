// Puts snapshot schedules into a drafted plan, with restores to moments within and beyond their retention.

#ifndef HARNESS_PLAN_GENERATE_SCHEDULE_DRAFT_H_
#define HARNESS_PLAN_GENERATE_SCHEDULE_DRAFT_H_

#include <cstdint>
#include <optional>

#include "harness/plan/generate/snapshot_draft.h"
#include "harness/plan/plan.pb.h"

namespace holdfast::plan {

class Draft;

class ScheduleDraft {
 public:
  // The draft outlives this object.
  explicit ScheduleDraft(Draft* draft) : draft_(draft) {}

  // Adds the plan's first schedule, which is restored, changed and deleted at random moments.
  void AddFirst();
  // Returns null before AddFirst. A schedule has a number, a time and tables, like a snapshot.
  const CreatedSnapshot* first() const { return first_ ? &*first_ : nullptr; }

  // --- These return the step of their request.
  // The schedule is refused unless the table has none.
  Step* CreateAnother(uint64_t at_us, uint32_t table);
  // REQUIRES of the others: there is a first schedule, and it is not created after `at_us`.
  Step* Change(uint64_t at_us);
  Step* Delete(uint64_t at_us);
  // Goes back to any moment, often to one near the far end of what is kept.
  Step* Restore(uint64_t at_us);
  // REQUIRES: the moment is before `at_us`.
  Step* RestoreTo(uint64_t at_us, uint64_t moment_us);

 private:
  Step* Add(uint64_t at_us, uint32_t schedule);
  Step* Create(const CreatedSnapshot& schedule);
  Step* AddRestore(uint64_t at_us);
  void UndoAny();
  template <typename Rhythm>
  void DrawRhythm(Rhythm* rhythm);

  Draft* const draft_;
  std::optional<CreatedSnapshot> first_;
  uint64_t retention_us_ = 0;  // of the first one
  uint32_t count_ = 0;
};

// Removes all faults and all moves of leaders and replicas. Only in such plans is the interval of a schedule judged.
void RemoveDisturbances(Plan* plan);

}  // namespace holdfast::plan

#endif  // HARNESS_PLAN_GENERATE_SCHEDULE_DRAFT_H_
