// Ids of the cluster under test for the numbers of a plan, and back.
//
// Pure function of the plan's seed: an id carries its number in its low 32 bits, so no table is needed to reverse it,
// and a check of all other bits tells an id of this plan from any other.

#ifndef HARNESS_INTREE_PLAN_IDS_H_
#define HARNESS_INTREE_PLAN_IDS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string_view>

#include "harness/cluster/splits.h"
#include "harness/plan/plan.pb.h"
#include "sut/base/ids.h"

namespace holdfast {

// A tablet that the cluster has from the start, or can get by splits.
struct PlannedTablet {
  sut::TabletId id;
  ObjectRange objects;
  const PlannedTablet* parent = nullptr;
};

class PlanIds {
 public:
  explicit PlanIds(const plan::Plan& plan);

  uint32_t object_count() const { return object_count_; }
  uint32_t tablets_per_table() const { return tablets_per_table_; }
  // The table of a tablet's object number. REQUIRES: not the master's.
  uint32_t TableOfObject(uint32_t object) const { return object / tablets_per_table_; }

  sut::TableId Table(uint32_t table) const;
  // Returns the tablet that holds the object before any split. Object check::kMasterObject is the master's group.
  sut::TabletId Tablet(uint32_t object) const;
  sut::SnapshotId Snapshot(uint32_t number) const;
  sut::RestorationId Restoration(uint32_t number) const;
  sut::ClientId Session(uint32_t session) const;
  sut::ScheduleId Schedule(uint32_t number) const;

  // Returns null if the plan can't lead to such a tablet. The result lives as long as any copy of this object.
  const PlannedTablet* Find(sut::TabletId id) const;
  // Returns the object of the tablet that a key belongs to. For a key that is not the tablet's, this is the nearest
  // one, so that a judge gets to see it.
  uint32_t ObjectOfKey(const PlannedTablet& tablet, std::string_view key) const;
  bool has_splits() const { return objects_per_first_tablet_ > 1; }

  // nullopt: no id that this plan makes. A tablet has the number of its first object. If the plan has schedules, every
  // other snapshot gets a number above three billion that follows from its id.
  std::optional<uint32_t> TableNumber(sut::TableId id) const;
  std::optional<uint32_t> ObjectNumber(sut::TabletId id) const;
  std::optional<uint32_t> SnapshotNumber(sut::SnapshotId id) const;
  std::optional<uint32_t> RestorationNumber(sut::RestorationId id) const;
  std::optional<uint32_t> SessionNumber(sut::ClientId id) const;
  std::optional<uint32_t> ScheduleNumber(sut::ScheduleId id) const;

 private:
  uint64_t seed_;
  uint32_t tablets_per_table_;
  uint32_t object_count_;
  uint32_t objects_per_first_tablet_;
  bool has_schedules_;
  std::shared_ptr<const std::map<sut::TabletId, PlannedTablet>> tablets_;
};

}  // namespace holdfast

#endif  // HARNESS_INTREE_PLAN_IDS_H_
