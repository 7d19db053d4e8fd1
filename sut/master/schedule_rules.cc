#include "sut/master/schedule_rules.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sut/base/hybrid_clock.h"
#include "sut/base/time_text.h"
#include "sut/master/rules.h"
#include "sut/master/table_rules.h"

namespace sut::rules {

Transition CreateSchedule(const CatalogueState& state, const proto::CatalogueCommand::CreateSchedule& command) {
  const proto::ScheduleInfo& wanted = command.schedule();
  if (const proto::ScheduleInfo* known = Find(state.schedules, wanted.id()); known != nullptr) {
    if (known->SerializeAsString() == wanted.SerializeAsString()) return Accept();
    return Refuse(proto::ALREADY_EXISTS, absl::StrCat("Another schedule has the id ", Shown(wanted.id())));
  }
  for (const std::string& id : wanted.tables()) {
    const proto::TableInfo* table = FindTable(state, id);
    if (table == nullptr) return Refuse(proto::NOT_FOUND, absl::StrCat("Table with id '", Shown(id), "' not found"));
    if (const proto::ScheduleInfo* rival = ScheduleOf(state, id); rival != nullptr) {
      return Refuse(proto::ALREADY_EXISTS,
                    absl::StrCat("Table '", table->name(), "' already has the snapshot schedule ", Shown(rival->id())));
    }
  }
  Transition transition;
  transition.schedule = wanted;
  return transition;
}

Transition EditSchedule(const CatalogueState& state, const proto::CatalogueCommand::EditSchedule& command) {
  const proto::ScheduleInfo* known = Find(state.schedules, command.id());
  if (known == nullptr) {
    return Refuse(proto::NOT_FOUND, absl::StrCat("Could not find snapshot schedule: ", Shown(command.id())));
  }
  Transition transition;
  proto::ScheduleInfo& schedule = transition.schedule.emplace(*known);
  if (command.interval_us() != 0) schedule.set_interval_us(command.interval_us());
  if (command.retention_us() != 0) schedule.set_retention_us(command.retention_us());
  if (schedule.retention_us() >= schedule.interval_us()) return transition;
  return Refuse(proto::BAD_REQUEST, "Snapshots of a schedule have to be kept until the next one is made");
}

Transition DeleteSchedule(const CatalogueState& state, const proto::CatalogueCommand::DeleteSchedule& command) {
  if (Find(state.schedules, command.id()) == nullptr) {
    return Refuse(proto::NOT_FOUND, absl::StrCat("Could not find snapshot schedule: ", Shown(command.id())));
  }
  Transition transition;
  transition.schedule_gone = IdFromBytes<ScheduleId>(command.id()).value();
  return transition;
}

const proto::ScheduleInfo* ScheduleOf(const CatalogueState& state, const std::string& table) {
  for (const auto& [id, schedule] : state.schedules) {
    if (std::find(schedule.tables().begin(), schedule.tables().end(), table) != schedule.tables().end()) {
      return &schedule;
    }
  }
  return nullptr;
}

std::optional<uint64_t> HistoryBegin(const proto::SnapshotInfo& snapshot) {
  if (snapshot.state() != proto::SnapshotInfo::COMPLETE) return std::nullopt;
  uint64_t begin = 0;
  for (const auto& tablet : snapshot.tablets()) {
    if (!tablet.has_span()) return std::nullopt;
    begin = std::max<uint64_t>(begin, tablet.span().from());
  }
  return begin;
}

std::optional<proto::TimeSpan> SpanOf(const proto::SnapshotInfo& snapshot) {
  const auto begin = HistoryBegin(snapshot);
  if (!begin) return std::nullopt;
  proto::TimeSpan span;
  span.set_from(*begin);
  span.set_to(UINT64_MAX);
  for (const auto& tablet : snapshot.tablets()) span.set_to(std::min<uint64_t>(span.to(), tablet.span().to()));
  if (span.from() > span.to()) return std::nullopt;
  return span;
}

bool Contains(const proto::TimeSpan& span, uint64_t time) { return span.from() <= time && time <= span.to(); }

std::string ShownTime(uint64_t hybrid_time) { return TimeText(hybrid_time >> HybridClock::kLogicalBits); }

}  // namespace sut::rules
