// Faults of disks in a drafted plan: which operation of which files, how often, and for how long.
//
// Errors may strike every node, one after the other or at once, since they leave nothing behind. Damage strikes one
// node for the whole plan, and only where its groups can do without it.

#ifndef HARNESS_PLAN_GENERATE_DISK_DRAFT_H_
#define HARNESS_PLAN_GENERATE_DISK_DRAFT_H_

#include <cstdint>
#include <optional>

#include "faults/disk.pb.h"
#include "faults/target.pb.h"
#include "harness/plan/generate/draft_terms.h"

namespace holdfast::plan {

class Draft;

class DiskDraft {
 public:
  // The draft outlives this object.
  explicit DiskDraft(Draft* draft) : draft_(draft) {}

  // These return whether a fault was put in. The plan's swarm may have switched off what they need.
  // Lets one node's disk fail, fill up, be slow or lose bytes.
  bool DiskFault(uint64_t at_us);
  // Lets the node fail to read files with rows for so long.
  bool UnreadableTables(uint64_t at_us, const fault::Target& target, uint64_t lasting_us);
  // Keeps the node from finishing any snapshot for so long.
  bool StallCreates(uint64_t at_us, const fault::Target& target, uint64_t lasting_us);
  // Lets files of this class rot on the node whose disk the plan damages, and returns that node.
  std::optional<fault::Target> Rot(uint64_t at_us, fault::PathClass path_class);
  // The same for the largest file alone. In a small one, damage mostly keeps the node from reading the others.
  std::optional<fault::Target> RotLargest(uint64_t at_us, fault::PathClass path_class);
  // Lets the next operation of the disk fail on the node that hits the probe.
  bool DiskErrorWhen(uint64_t at_us, ProbeNames probes);

  // --- These are for steps that wait for a probe, and are in force at once.
  // Lets one of the next operations fail, or the next ones of one kind. If the step strikes at several hits, the
  // error mostly walks through the phase.
  void DrawNextError(fault::Disk* disk, When* when);
  // Lets the next operation take long.
  void DrawNextDelay(fault::Disk* disk);

  // Returns whether the plan may damage a disk, and chooses which.
  bool MayDamage();

 private:
  bool DiskError(uint64_t at_us);
  bool DiskErrorInRecovery(uint64_t at_us);
  bool DiskErrorThenPowerLoss(uint64_t at_us);
  bool DiskLatency(uint64_t at_us);
  bool DiskDamage(uint64_t at_us);

  Draft* const draft_;
  uint32_t damaged_node_ = 0;  // the one whose disk may be damaged; 0: none yet
};

}  // namespace holdfast::plan

#endif  // HARNESS_PLAN_GENERATE_DISK_DRAFT_H_
