#include "sut/master/guarded_restore.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "sut/base/hybrid_clock.h"
#include "sut/base/prng.h"
#include "sut/master/rules.h"
#include "sut/master/schedule_rules.h"

namespace sut {
namespace {

using proto::ScheduleInfo;
using proto::SnapshotInfo;
using RestoreCommand = proto::CatalogueCommand::RestoreSnapshot;

RestoreStep NoRestore(proto::Code code, std::string message) {
  return {.kind = RestoreStep::Kind::kRefuse, .refusal = RefusedReply(code, std::move(message))};
}

RestoreStep NothingFirst(const RestoreCommand& restore) {
  RestoreStep step;
  *step.command.mutable_restore_snapshot() = restore;
  return step;
}

// Returns the schedule of each table of the snapshot that has one.
std::vector<const ScheduleInfo*> SchedulesFor(const CatalogueState& state, const SnapshotInfo& snapshot) {
  std::vector<const ScheduleInfo*> schedules;
  for (const std::string& table : snapshot.tables()) {
    if (const ScheduleInfo* schedule = rules::ScheduleOf(state, table); schedule != nullptr)
      schedules.push_back(schedule);
  }
  return schedules;
}

// Returns why the schedule can't go back to that moment, as far as that is certain already.
std::optional<RestoreStep> CantGoBack(const CatalogueState& state, const ScheduleInfo& schedule, uint64_t time,
                                      uint64_t now_us, BugSet bugs) {
  if (time >> HybridClock::kLogicalBits > now_us) {
    return NoRestore(proto::OUTSIDE_HISTORY,
                     absl::StrCat("Cannot restore to ", rules::ShownTime(time), ", which is in the future"));
  }
  uint64_t begin = UINT64_MAX;
  for (const auto& [id, snapshot] : state.snapshots) {
    if (snapshot.schedule() != schedule.id()) continue;
    const std::optional<uint64_t> own = rules::HistoryBegin(snapshot);
    if (own) begin = std::min(begin, bugs.has(Bug::kOldestSnapshotHasNoPast) ? snapshot.cut_begun() : *own);
  }
  if (begin == UINT64_MAX) {
    return NoRestore(proto::SNAPSHOT_NOT_COMPLETE,
                     absl::StrCat("Snapshot schedule ", rules::Shown(schedule.id()), " has no complete snapshot yet"));
  }
  if (time >= begin) return std::nullopt;
  return NoRestore(proto::OUTSIDE_HISTORY,
                   absl::StrCat("Cannot restore to ", rules::ShownTime(time), ", the history of snapshot schedule ",
                                rules::Shown(schedule.id()), " begins at ", rules::ShownTime(begin)));
}

// The snapshot of the schedule that goes back to that moment and has the least to take back; null if there is none.
const SnapshotInfo* FindSnapshot(const CatalogueState& state, const ScheduleInfo& schedule, uint64_t time) {
  const SnapshotInfo* found = nullptr;
  for (const auto& [id, snapshot] : state.snapshots) {
    if (snapshot.schedule() != schedule.id()) continue;
    const auto span = rules::SpanOf(snapshot);
    if (!span || !rules::Contains(*span, time)) continue;
    if (found == nullptr || span->to() < rules::SpanOf(*found)->to()) found = &snapshot;
  }
  return found;
}

// The snapshot that comes first.
proto::CatalogueCommand FirstSnapshot(const ScheduleInfo& schedule, const std::string& restoration) {
  const RestorationId id = IdFromBytes<RestorationId>(restoration).value();
  proto::CatalogueCommand command;
  proto::CatalogueCommand::CreateSnapshot* create = command.mutable_create_snapshot();
  const ScheduleId of = IdFromBytes<ScheduleId>(schedule.id()).value();
  create->set_id(UuidBytes(Mix({id.hi, id.lo, of.hi, of.lo, 1}), Mix({id.hi, id.lo, of.hi, of.lo, 2})));
  *create->mutable_tables() = schedule.tables();
  create->set_keeps_history(true);
  create->set_schedule(schedule.id());
  return command;
}

// Returns nothing once the snapshot that comes first is complete.
std::optional<RestoreStep> StepToFirstSnapshot(const CatalogueState& state, const ScheduleInfo& schedule,
                                               const std::string& restoration) {
  proto::CatalogueCommand first = FirstSnapshot(schedule, restoration);
  const SnapshotInfo* made = rules::Find(state.snapshots, first.create_snapshot().id());
  if (made == nullptr) return RestoreStep{.kind = RestoreStep::Kind::kCreateFirst, .command = std::move(first)};
  if (made->state() == SnapshotInfo::CREATING || made->state() == SnapshotInfo::FAILING) {
    return RestoreStep{.kind = RestoreStep::Kind::kWait};
  }
  if (made->state() != SnapshotInfo::COMPLETE) {
    return NoRestore(proto::SNAPSHOT_NOT_COMPLETE,
                     "The snapshot that comes before the restore, so that it can be undone, has failed; try again");
  }
  return std::nullopt;
}

}  // namespace

RestoreStep NextRestoreStep(const CatalogueState& state, const RestoreCommand& wanted, uint64_t now_us, BugSet bugs) {
  const bool to_schedule = !wanted.schedule().empty();
  const ScheduleInfo* schedule = nullptr;
  std::vector<const ScheduleInfo*> guards;
  if (const auto* known = rules::Find(state.restorations, wanted.restoration()); known != nullptr) {
    RestoreCommand again = wanted;
    if (to_schedule) again.set_snapshot(known->snapshot());
    return NothingFirst(again);
  }
  if (to_schedule) {
    schedule = rules::Find(state.schedules, wanted.schedule());
    if (schedule == nullptr) {
      return NoRestore(proto::NOT_FOUND,
                       absl::StrCat("Could not find snapshot schedule: ", rules::Shown(wanted.schedule())));
    }
    if (auto refusal = CantGoBack(state, *schedule, wanted.time(), now_us, bugs)) return *std::move(refusal);
    guards = {schedule};
  } else {
    RestoreStep alone = NothingFirst(wanted);
    const SnapshotInfo* snapshot = rules::Find(state.snapshots, wanted.snapshot());
    if (snapshot != nullptr) guards = SchedulesFor(state, *snapshot);
    if (guards.empty()) return alone;
    // The directories of an import are looked at later. Any other obstacle may be gone when the log gets to the
    // request, which must not run unguarded then.
    alone.command.mutable_restore_snapshot()->set_placed(true);
    const Transition tried = Decide(state, alone.command, bugs);
    if (!tried.changes()) return NoRestore(tried.reply.code(), tried.reply.message());
  }
  for (const ScheduleInfo* guard : guards) {
    if (auto step = StepToFirstSnapshot(state, *guard, wanted.restoration())) return *std::move(step);
  }
  if (!to_schedule) return NothingFirst(wanted);
  const SnapshotInfo* source = FindSnapshot(state, *schedule, wanted.time());
  if (source == nullptr) {
    return NoRestore(proto::OUTSIDE_HISTORY,
                     absl::StrCat("No snapshot of schedule ", rules::Shown(schedule->id()), " goes back to ",
                                  rules::ShownTime(wanted.time()), ", since the tables were restored shortly after"));
  }
  RestoreCommand restore = wanted;
  restore.set_snapshot(source->id());
  return NothingFirst(restore);
}

}  // namespace sut
