// Operations on snapshots in a drafted plan. Kinds that the plan's swarm has switched off are left out.

#ifndef HARNESS_PLAN_GENERATE_SNAPSHOT_DRAFT_H_
#define HARNESS_PLAN_GENERATE_SNAPSHOT_DRAFT_H_

#include <cstdint>
#include <vector>

#include "harness/plan/generate/draft_terms.h"

namespace holdfast::plan {

class Draft;

struct CreatedSnapshot {
  uint32_t number = 0;
  uint64_t at_us = 0;
  std::vector<uint32_t> tables;
};

class SnapshotDraft {
 public:
  // The draft outlives this object.
  explicit SnapshotDraft(Draft* draft) : draft_(draft) {}

  // Creates a snapshot of some tables, or of all. `clients` as in Burst, also below.
  CreatedSnapshot Create(uint64_t at_us, const std::vector<uint32_t>& clients = {});
  CreatedSnapshot CreateOfAll(uint64_t at_us);
  // Creates a snapshot of this table, or of all.
  CreatedSnapshot CreateWith(uint64_t at_us, uint32_t table);
  // Creates a snapshot of all tables that keeps history, also if the others of the plan don't.
  CreatedSnapshot CreateWithHistory(uint64_t at_us);
  // REQUIRES: at_us is not before the create.
  void Restore(uint64_t at_us, uint32_t snapshot);
  // Restores the rows as they were so long before the snapshot was asked for, or its own rows if that is 0.
  void RestoreEarlier(uint64_t at_us, uint32_t snapshot, uint64_t back_us);
  void Drop(uint64_t at_us, uint32_t snapshot, const std::vector<uint32_t>& clients = {});
  // Adds a step that deletes the snapshot as soon as one of the probes is hit.
  void DropWhen(uint64_t at_us, ProbeNames probes, uint32_t snapshot);
  void List(uint64_t at_us, const std::vector<uint32_t>& clients = {});

  const std::vector<CreatedSnapshot>& all() const { return snapshots_; }

 private:
  CreatedSnapshot CreateOf(uint64_t at_us, std::vector<uint32_t> tables, bool keeps_history,
                           const std::vector<uint32_t>& clients = {});
  std::vector<uint32_t> AllTables() const;
  // Returns how far a restore of the snapshot goes back: to a moment after the snapshot before it, as a rule. 0: not at
  // all.
  uint64_t DrawBackUs(uint32_t snapshot, uint64_t restoration) const;

  Draft* const draft_;
  std::vector<CreatedSnapshot> snapshots_;
};

}  // namespace holdfast::plan

#endif  // HARNESS_PLAN_GENERATE_SNAPSHOT_DRAFT_H_
