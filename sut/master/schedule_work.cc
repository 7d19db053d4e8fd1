#include "sut/master/schedule_work.h"

#include <algorithm>
#include <string>
#include <utility>

#include "sut/base/hybrid_clock.h"
#include "sut/base/prng.h"
#include "sut/master/schedule_rules.h"

namespace sut {
namespace {

using proto::ScheduleInfo;
using proto::SnapshotInfo;

// The snapshots of a schedule, as far as they matter for what comes next.
struct Made {
  uint64_t count = 0;          // all that there ever were
  bool is_being_made = false;  // one of them is
  uint64_t tried_us = 0;       // when the newest one was begun
  uint64_t complete_us = 0;    // when the newest one was begun that is COMPLETE; 0: none is
};

Made MadeOf(const CatalogueState& state, const ScheduleInfo& schedule) {
  Made made;
  for (const auto& [id, snapshot] : state.snapshots) {
    if (snapshot.schedule() != schedule.id()) continue;
    ++made.count;
    made.is_being_made |= snapshot.state() == SnapshotInfo::CREATING || snapshot.state() == SnapshotInfo::FAILING;
    made.tried_us = std::max<uint64_t>(made.tried_us, snapshot.created_us());
    if (snapshot.state() != SnapshotInfo::COMPLETE) continue;
    made.complete_us = std::max<uint64_t>(made.complete_us, snapshot.created_us());
  }
  return made;
}

bool IsDue(const ScheduleInfo& schedule, const Made& made, uint64_t now_us) {
  if (made.is_being_made) return false;
  if (made.count == 0) return true;
  const uint64_t retry_us = std::min<uint64_t>(schedule.interval_us(), kScheduleRetryUs);
  return now_us >= made.tried_us + retry_us && now_us >= made.complete_us + schedule.interval_us();
}

proto::CatalogueCommand NextSnapshot(const ScheduleInfo& schedule, uint64_t number) {
  const ScheduleId id = IdFromBytes<ScheduleId>(schedule.id()).value();
  proto::CatalogueCommand command;
  proto::CatalogueCommand::CreateSnapshot* create = command.mutable_create_snapshot();
  create->set_id(UuidBytes(Mix({id.hi, id.lo, number, 1}), Mix({id.hi, id.lo, number, 2})));
  *create->mutable_tables() = schedule.tables();
  create->set_keeps_history(true);
  create->set_schedule(schedule.id());
  return command;
}

// Returns whether a snapshot of a schedule is to be deleted. `schedule` is null if it is gone.
bool IsOver(const SnapshotInfo& snapshot, const ScheduleInfo* schedule, const Made& made, uint64_t now_us) {
  if (schedule == nullptr || snapshot.state() == SnapshotInfo::FAILED) return true;
  // It holds the moments up to its cut, which may have come long after it was asked for.
  const auto first =
      std::ranges::min_element(snapshot.tablets(), {}, [](const auto& part) { return part.span().to(); });
  const uint64_t cut_us = first == snapshot.tablets().end() ? 0 : first->span().to() >> HybridClock::kLogicalBits;
  return snapshot.created_us() < made.complete_us &&
         std::max<uint64_t>(snapshot.created_us(), cut_us) + schedule->retention_us() < now_us;
}

}  // namespace

std::vector<proto::CatalogueCommand> ScheduleWork(const CatalogueState& state, uint64_t now_us, BugSet bugs) {
  std::vector<proto::CatalogueCommand> work;
  std::map<std::string, std::pair<const ScheduleInfo*, Made>> schedules;
  for (const auto& [id, schedule] : state.schedules) {
    const Made made = MadeOf(state, schedule);
    schedules[schedule.id()] = {&schedule, made};
    const bool has_given_up = bugs.has(Bug::kScheduleStopsAfterFailure) && made.tried_us > made.complete_us;
    if (IsDue(schedule, made, now_us) && !has_given_up) work.push_back(NextSnapshot(schedule, made.count));
  }
  for (const auto& [id, snapshot] : state.snapshots) {
    if (snapshot.schedule().empty()) continue;
    const auto schedule = schedules.find(snapshot.schedule());
    const bool is_over = schedule == schedules.end()
                             ? IsOver(snapshot, nullptr, Made(), now_us)
                             : IsOver(snapshot, schedule->second.first, schedule->second.second, now_us);
    if (!is_over || (bugs.has(Bug::kExpiredSnapshotsKept) && schedule != schedules.end())) continue;
    proto::CatalogueCommand command;
    command.mutable_delete_snapshot()->set_id(snapshot.id());
    command.mutable_delete_snapshot()->set_by_schedule(true);
    work.push_back(std::move(command));
  }
  std::erase_if(work, [&](const proto::CatalogueCommand& command) {
    const Transition transition = Decide(state, command, bugs);
    return !transition.changes();
  });
  return work;
}

bool HasScheduleWork(const CatalogueState& state) {
  if (!state.schedules.empty()) return true;
  return std::any_of(state.snapshots.begin(), state.snapshots.end(), [](const auto& entry) {
    return !entry.second.schedule().empty() && entry.second.state() != SnapshotInfo::DELETED;
  });
}

}  // namespace sut
