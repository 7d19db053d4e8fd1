// The rules for snapshot schedules.
//
// No table has two schedules, since two chains of snapshots would each have to cover all moments. A table that has one
// can't be dropped, and nobody deletes a snapshot of it by hand: what a schedule promises can be restored. With the
// schedule go its snapshots (schedule_work.h).

#ifndef SUT_MASTER_SCHEDULE_RULES_H_
#define SUT_MASTER_SCHEDULE_RULES_H_

#include <cstdint>
#include <optional>
#include <string>

#include "sut/master/catalogue_state.h"

namespace sut::rules {

Transition CreateSchedule(const CatalogueState& state, const proto::CatalogueCommand::CreateSchedule& command);
Transition EditSchedule(const CatalogueState& state, const proto::CatalogueCommand::EditSchedule& command);
Transition DeleteSchedule(const CatalogueState& state, const proto::CatalogueCommand::DeleteSchedule& command);

// The schedule of a table; null if it has none.
const proto::ScheduleInfo* ScheduleOf(const CatalogueState& state, const std::string& table);

// Returns the first moment that every tablet of the snapshot can be restored to, or will be able to with the next one.
// None unless the snapshot keeps history and is COMPLETE.
std::optional<uint64_t> HistoryBegin(const proto::SnapshotInfo& snapshot);
// Returns the moments that every tablet of the snapshot can be restored to; none if there are no such moments.
std::optional<proto::TimeSpan> SpanOf(const proto::SnapshotInfo& snapshot);
bool Contains(const proto::TimeSpan& span, uint64_t time);
// A hybrid time as people read it.
std::string ShownTime(uint64_t hybrid_time);

}  // namespace sut::rules

#endif  // SUT_MASTER_SCHEDULE_RULES_H_
