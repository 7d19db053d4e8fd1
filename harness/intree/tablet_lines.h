// Shows tablets that split as objects that never change (harness/cluster/splits.h).
//
// The log of a child goes on where that of its parent ends. So each object has one log, which runs through the line of
// tablets that have held it. An entry of a tablet is an entry of each of its objects; a write changes rows in one of
// them, and is remembered by all. On each node, the youngest replica of the line stands for the object.
//
// One thread; calls in the order of each node's events.

#ifndef HARNESS_INTREE_TABLET_LINES_H_
#define HARNESS_INTREE_TABLET_LINES_H_

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "harness/cluster/cluster.h"
#include "harness/intree/disk_inspection.h"
#include "harness/intree/plan_ids.h"
#include "sut/runtime/seams.h"

namespace holdfast {

class TabletLines {
 public:
  explicit TabletLines(const PlanIds& ids);

  // Returns the youngest tablet of the object that any node has begun to make. The catalogue has it, or its children.
  const PlannedTablet& Present(uint32_t object) const;

  // These pass on what a replica reports to its sut::ApplyObserver, once for each object that it stands for.
  void OnRecovered(const NodeLife& life, sut::TabletId tablet, sut::OpId applied, ClusterObserver* observer);
  void OnInstalled(const NodeLife& life, sut::TabletId tablet, sut::OpId applied, ClusterObserver* observer) const;
  enum class Stage : uint8_t { kBegun, kApplied };
  void OnEntry(const NodeLife& life, const sut::ApplyObserver::Applied& applied, Stage stage,
               ClusterObserver* observer) const;

 private:
  template <typename Visit>
  void ForEachName(const NodeLife& life, sut::TabletId id, const Visit& visit) const;

  const PlanIds ids_;
  std::vector<const PlannedTablet*> present_;         // by object
  std::map<check::ReplicaName, uint32_t> narrowest_;  // This is the number of objects of its youngest tablet.
};

// Turns the inspections of one node's tablets into those of their objects.
std::vector<check::ReplicaInspection> ByObject(std::vector<std::pair<sut::TabletId, check::ReplicaInspection>> tablets,
                                               const PlanIds& ids);

}  // namespace holdfast

#endif  // HARNESS_INTREE_TABLET_LINES_H_
