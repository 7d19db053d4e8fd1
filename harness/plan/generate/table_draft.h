// Steps of a drafted plan that concern whole tables: drops, exports and imports, and which nodes hold their replicas.
//
// A plan that changes groups damages no disk. It imports snapshots only in the simulator, and if it loses no disk.

#ifndef HARNESS_PLAN_GENERATE_TABLE_DRAFT_H_
#define HARNESS_PLAN_GENERATE_TABLE_DRAFT_H_

#include <cstdint>

#include "faults/target.pb.h"
#include "harness/plan/generate/draft_terms.h"
#include "harness/plan/generate/profile.h"
#include "harness/plan/generate/snapshot_draft.h"
#include "harness/plan/plan.pb.h"

namespace holdfast::plan {

class Draft;

// An export of a snapshot.
struct Exported {
  uint32_t number = 0;
  CreatedSnapshot snapshot;
};

class TableDraft {
 public:
  // The draft outlives this object.
  explicit TableDraft(Draft* draft) : draft_(draft) {}

  void DropTable(uint64_t at_us, uint32_t table);
  // Adds a step that drops the table as soon as one of the probes is hit.
  void DropTableWhen(uint64_t at_us, ProbeNames probes, uint32_t table);
  Exported Export(uint64_t at_us, const CreatedSnapshot& snapshot);
  // Imports into the tables that the export comes from; or, if it is of one table, into any.
  CreatedSnapshot Import(uint64_t at_us, const Exported& exported);
  // Imports each table into the one whose number is higher by `shift`, modulo their count.
  CreatedSnapshot Import(uint64_t at_us, const Exported& exported, uint32_t shift);
  void Damage(uint64_t at_us, const Exported& exported);

  bool can_change_groups() const;
  bool can_lose_disk() const;
  bool can_import() const;
  // These return whether the step was put in.
  // Removes the replica, adds one, or replaces it.
  bool ChangeReplicas(uint64_t at_us, Membership::Kind kind, fault::Target target);
  // Lets a node lose its disk, if possible one without a replica of the master.
  bool LoseDisk(uint64_t at_us, Range restart_after_us);

 private:
  Draft* const draft_;
};

}  // namespace holdfast::plan

#endif  // HARNESS_PLAN_GENERATE_TABLE_DRAFT_H_
