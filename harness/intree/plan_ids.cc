// hi = hash(seed, kind, number); lo = half of another such hash, then the number.

#include "harness/intree/plan_ids.h"

#include <algorithm>

#include "harness/check/inspection.h"
#include "harness/plan/placement.h"
#include "sut/base/prng.h"
#include "sut/tablet/partition.h"

namespace holdfast {

namespace {

enum class IdKind : uint64_t { kTable = 1, kTablet, kSnapshot, kRestoration, kSession, kSchedule };

template <typename Id>
Id Make(uint64_t seed, IdKind kind, uint32_t number) {
  const auto salt = static_cast<uint64_t>(kind);
  const uint64_t low = sut::Mix({seed, salt, number, 1}) << 32;
  return Id{sut::Mix({seed, salt, number}), low | number};
}

template <typename Id>
std::optional<uint32_t> NumberOf(uint64_t seed, IdKind kind, Id id) {
  const auto number = static_cast<uint32_t>(id.lo);
  if (Make<Id>(seed, kind, number) != id) return std::nullopt;
  return number;
}

void AddWithHeirs(const PlannedTablet& tablet, std::map<sut::TabletId, PlannedTablet>* tablets) {
  const PlannedTablet* added = &((*tablets)[tablet.id] = tablet);
  const uint32_t count = tablet.objects.count / 2;
  for (uint32_t half = 0; half < 2 && count > 0; ++half) {
    AddWithHeirs({sut::ChildId(tablet.id, half), {tablet.objects.first + half * count, count}, added}, tablets);
  }
}

}  // namespace

PlanIds::PlanIds(const plan::Plan& plan)
    : seed_(plan.seed()),
      tablets_per_table_(plan.shape().tablets_per_table()),
      object_count_(plan.shape().tables() * plan.shape().tablets_per_table()),
      objects_per_first_tablet_(plan::ObjectsPerFirstTablet(plan.shape())),
      has_schedules_(plan::HasSchedules(plan)) {
  auto tablets = std::make_shared<std::map<sut::TabletId, PlannedTablet>>();
  AddWithHeirs({sut::kMasterTablet, {check::kMasterObject, 1}}, tablets.get());
  for (uint32_t first = 0; first < object_count_; first += objects_per_first_tablet_) {
    AddWithHeirs({Tablet(first), {first, objects_per_first_tablet_}}, tablets.get());
  }
  tablets_ = std::move(tablets);
}

const PlannedTablet* PlanIds::Find(sut::TabletId id) const {
  const auto found = tablets_->find(id);
  return found == tablets_->end() ? nullptr : &found->second;
}

uint32_t PlanIds::ObjectOfKey(const PlannedTablet& tablet, std::string_view key) const {
  const auto [first, count] = tablet.objects;
  const uint32_t ordinal = sut::PartitionHash(key) * tablets_per_table_ / sut::kHashSpace;
  return std::clamp(first - first % tablets_per_table_ + ordinal, first, first + count - 1);
}

sut::TableId PlanIds::Table(uint32_t table) const { return Make<sut::TableId>(seed_, IdKind::kTable, table); }

sut::TabletId PlanIds::Tablet(uint32_t object) const {
  if (object == check::kMasterObject) return sut::kMasterTablet;
  return Make<sut::TabletId>(seed_, IdKind::kTablet, object - object % objects_per_first_tablet_);
}

sut::SnapshotId PlanIds::Snapshot(uint32_t number) const {
  return Make<sut::SnapshotId>(seed_, IdKind::kSnapshot, number);
}

sut::RestorationId PlanIds::Restoration(uint32_t number) const {
  return Make<sut::RestorationId>(seed_, IdKind::kRestoration, number);
}

sut::ClientId PlanIds::Session(uint32_t session) const { return Make<sut::ClientId>(seed_, IdKind::kSession, session); }

std::optional<uint32_t> PlanIds::TableNumber(sut::TableId id) const { return NumberOf(seed_, IdKind::kTable, id); }

std::optional<uint32_t> PlanIds::ObjectNumber(sut::TabletId id) const {
  const PlannedTablet* tablet = Find(id);
  return tablet == nullptr ? std::nullopt : std::optional(tablet->objects.first);
}

std::optional<uint32_t> PlanIds::SnapshotNumber(sut::SnapshotId id) const {
  constexpr uint32_t kBillion = 1'000'000'000;
  const std::optional<uint32_t> number = NumberOf(seed_, IdKind::kSnapshot, id);
  return number || !has_schedules_ ? number : 3 * kBillion + static_cast<uint32_t>(id.lo % kBillion);
}

std::optional<uint32_t> PlanIds::RestorationNumber(sut::RestorationId id) const {
  return NumberOf(seed_, IdKind::kRestoration, id);
}

std::optional<uint32_t> PlanIds::SessionNumber(sut::ClientId id) const { return NumberOf(seed_, IdKind::kSession, id); }

sut::ScheduleId PlanIds::Schedule(uint32_t number) const {
  return Make<sut::ScheduleId>(seed_, IdKind::kSchedule, number);
}

std::optional<uint32_t> PlanIds::ScheduleNumber(sut::ScheduleId id) const {
  return NumberOf(seed_, IdKind::kSchedule, id);
}

}  // namespace holdfast
