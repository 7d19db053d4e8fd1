#include "harness/intree/requests.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "harness/intree/ledger_entry.h"
#include "harness/intree/mutation.h"
#include "sut/base/check.h"
#include "sut/proto/catalogue.pb.h"

namespace holdfast {
namespace {

using check::CatalogueOperation;
using check::CatalogueState;
using check::RefusalReason;
using history::Kind;
using sut::proto::Code;

history::Outcome OutcomeOf(sut::Outcome outcome) {
  switch (outcome) {
    case sut::Outcome::kOk:
      return history::Outcome::kOk;
    case sut::Outcome::kFail:
      return history::Outcome::kFail;
    case sut::Outcome::kIndeterminate:
      break;
  }
  return history::Outcome::kIndeterminate;
}

history::OpId PositionOf(const sut::proto::OpId& op) {
  if (op.index() == 0) return {};
  return {static_cast<int64_t>(op.index()), static_cast<uint32_t>(op.term()), 0};
}

history::Reason EndingReasonOf(Code code) {
  using Reason = history::Reason;
  switch (code) {
    case sut::proto::OK:
      return Reason::kNone;
    case sut::proto::WRONG_TYPE:
      return Reason::kWrongType;
    case sut::proto::TABLET_GONE:
      return Reason::kTabletGone;
    case sut::proto::SESSION_CLOSED:
      return Reason::kSessionClosed;
    case sut::proto::STALE_REQUEST:
      return Reason::kStale;
    case sut::proto::NOT_LEADER:
    case sut::proto::UNAVAILABLE:
    case sut::proto::NOT_HOSTED:
    case sut::proto::TABLET_SPLIT:
    case sut::proto::INDETERMINATE:
    case sut::proto::SCAN_EXPIRED:
      return Reason::kTryAgain;
    default:
      return Reason::kNotOfRows;
  }
}

// The cluster has one code for all these reasons, and tells them apart by its words (sut/master/placement_check.cc).
RefusalReason WhyNotComplete(const std::string& message) {
  const auto says = [&message](const char* words) { return message.find(words) != std::string::npos; };
  if (says(" is not there") || says(" is not what was exported")) return RefusalReason::kNotPlaced;
  return says(" did not show ") || says(" were not looked at") ? RefusalReason::kNotShown : RefusalReason::kNotComplete;
}

RefusalReason RefusalReasonOf(const sut::proto::Reply& reply) {
  switch (reply.code()) {
    case sut::proto::HAS_SCHEDULE:
      return RefusalReason::kHasSchedule;
    case sut::proto::CHANGE_RUNNING:
      return RefusalReason::kTabletsChange;
    case sut::proto::NOT_FOUND:
      return RefusalReason::kNotFound;
    case sut::proto::ALREADY_EXISTS:
      return RefusalReason::kAlreadyExists;
    case sut::proto::SNAPSHOT_NOT_COMPLETE:
      return WhyNotComplete(reply.message());
    case sut::proto::SNAPSHOT_BEING_DELETED:
      return RefusalReason::kBeingDeleted;
    case sut::proto::SNAPSHOT_DELETED:
      return RefusalReason::kDeleted;
    case sut::proto::RESTORATION_RUNNING:
      return RefusalReason::kRestorationRunning;
    case sut::proto::OUTSIDE_HISTORY:
      return RefusalReason::kOutsideHistory;
    case sut::proto::BAD_REQUEST:
      return RefusalReason::kInvalid;
    default:
      return RefusalReason::kOther;
  }
}

CatalogueState SnapshotStateOf(sut::proto::SnapshotInfo::State state) {
  switch (state) {
    case sut::proto::SnapshotInfo::COMPLETE:
      return CatalogueState::kComplete;
    case sut::proto::SnapshotInfo::FAILED:
      return CatalogueState::kFailed;
    case sut::proto::SnapshotInfo::DELETING:
      return CatalogueState::kDeleting;
    case sut::proto::SnapshotInfo::DELETED:
      return CatalogueState::kDeleted;
    default:
      return CatalogueState::kCreating;
  }
}

check::TableState TableStateOf(sut::proto::TableInfo::State state) {
  switch (state) {
    case sut::proto::TableInfo::DROPPING:
      return check::TableState::kDropping;
    case sut::proto::TableInfo::HIDDEN:
      return check::TableState::kHidden;
    default:
      return check::TableState::kRunning;
  }
}

uint32_t SnapshotNumberOf(const std::string& bytes, const PlanIds& ids) {
  const auto id = sut::IdFromBytes<sut::SnapshotId>(bytes);
  return id.ok() ? ids.SnapshotNumber(*id).value_or(kUnknownNumber) : kUnknownNumber;
}

uint32_t ScheduleNumberOf(const std::string& bytes, const PlanIds& ids) {
  const auto id = sut::IdFromBytes<sut::ScheduleId>(bytes);
  return id.ok() ? ids.ScheduleNumber(*id).value_or(kUnknownNumber) : kUnknownNumber;
}

void TakeSnapshotList(const sut::proto::Reply::SnapshotList& list, const PlanIds& ids, CatalogueResult* out) {
  for (const sut::proto::SnapshotInfo& info : list.snapshots()) {
    CatalogueOperation::Listed listed;
    listed.number = SnapshotNumberOf(info.id(), ids);
    listed.state = SnapshotStateOf(info.state());
    if (info.schedule().empty()) {
      out->snapshots.push_back(listed);
      continue;
    }
    // A snapshot that fails forgets where its creates stood.
    const bool was_complete =
        listed.state != CatalogueState::kCreating && !info.tablets().empty() && info.tablets(0).has_op();
    out->scheduled.push_back({listed.number, ScheduleNumberOf(info.schedule(), ids), listed.state, was_complete});
  }
  for (const sut::proto::ScheduleInfo& info : list.schedules()) {
    out->schedules.push_back(ScheduleNumberOf(info.id(), ids));
    out->rhythms.push_back(
        {out->schedules.back(), static_cast<int64_t>(info.interval_us()), static_cast<int64_t>(info.retention_us())});
  }
  for (const sut::proto::RestorationInfo& info : list.restorations()) {
    const auto id = sut::IdFromBytes<sut::RestorationId>(info.id());
    CatalogueOperation::Listed listed;
    listed.number = id.ok() ? ids.RestorationNumber(*id).value_or(kUnknownNumber) : kUnknownNumber;
    const bool restored = info.state() == sut::proto::RestorationInfo::RESTORED;
    listed.state = restored ? CatalogueState::kRestored : CatalogueState::kRestoring;
    listed.snapshot = SnapshotNumberOf(info.snapshot(), ids);
    out->restorations.push_back(listed);
  }
}

void TakeTableList(const sut::proto::Reply::TableList& list, const PlanIds& ids, CatalogueResult* out) {
  for (const sut::proto::TableInfo& table : list.tables()) {
    const auto id = sut::IdFromBytes<sut::TableId>(table.id());
    const auto number = id.ok() ? ids.TableNumber(*id) : std::nullopt;
    if (number) out->tables.push_back({*number, TableStateOf(table.state())});
  }
}

}  // namespace

sut::proto::Request RequestOf(const Call& call) {
  SUT_CHECK(!call.operations.empty() && call.conditions.empty(), "a call that this cluster does not have");
  sut::proto::Request request;
  const Operation& first = call.operations.front();
  if (first.kind == Kind::kGet) {
    request.mutable_get()->set_key(first.key);
  } else if (first.kind == Kind::kScan) {
    request.mutable_scan();
  } else {
    for (const Operation& operation : call.operations) {
      *request.mutable_write()->add_mutations() = MutationOf(operation);
    }
  }
  return request;
}

CallResult CallResultOf(const std::vector<Kind>& kinds, const sut::CallResult& result) {
  CallResult out;
  out.outcome = OutcomeOf(result.outcome);
  out.reason = EndingReasonOf(result.reply.code());
  out.message = result.reply.message();
  if (out.outcome != history::Outcome::kOk) return out;
  out.position = PositionOf(result.reply.op());
  if (kinds.empty()) return out;  // a fence
  out.results.resize(kinds.size());
  if (kinds.front() == Kind::kGet) {
    if (result.reply.get().found()) out.results.front().value = result.reply.get().value();
  } else if (kinds.front() == Kind::kScan) {
    for (const sut::proto::Row& row : result.rows) out.results.front().rows.emplace_back(row.key(), row.value());
  }
  size_t next = 0;
  for (const int64_t counter : result.reply.write().counters()) {
    while (next < kinds.size() && kinds[next] != Kind::kIncrement) ++next;
    // A number that no operation asked for gets a result of its own, so that the judge of endings sees it.
    if (next == out.results.size()) out.results.emplace_back();
    out.results[next++].value = absl::StrCat(counter);
  }
  return out;
}

sut::proto::Request RequestOf(const CatalogueCall& call, const PlanIds& ids) {
  sut::proto::Request request;
  const auto set_rhythm = [&](auto* schedule) {
    schedule->set_id(Bytes(ids.Schedule(call.schedule)));
    schedule->set_interval_us(static_cast<uint64_t>(call.interval_us));
    schedule->set_retention_us(static_cast<uint64_t>(call.retention_us));
  };
  switch (call.kind) {
    case CatalogueOperation::Kind::kCreate: {
      auto* create = request.mutable_catalogue()->mutable_create_snapshot();
      create->set_id(Bytes(ids.Snapshot(call.snapshot)));
      create->set_keeps_history(call.keeps_history);
      for (const uint32_t table : call.tables) create->add_tables(Bytes(ids.Table(table)));
      break;
    }
    case CatalogueOperation::Kind::kRestore: {
      auto* restore = request.mutable_catalogue()->mutable_restore_snapshot();
      if (call.schedule != 0) restore->set_schedule(Bytes(ids.Schedule(call.schedule)));
      if (call.schedule == 0) restore->set_snapshot(Bytes(ids.Snapshot(call.snapshot)));
      restore->set_restoration(Bytes(ids.Restoration(call.restoration)));
      break;
    }
    case CatalogueOperation::Kind::kDelete:
      request.mutable_catalogue()->mutable_delete_snapshot()->set_id(Bytes(ids.Snapshot(call.snapshot)));
      break;
    case CatalogueOperation::Kind::kList:
      request.mutable_list_snapshots();
      break;
    case CatalogueOperation::Kind::kDropTable:
      request.mutable_catalogue()->mutable_drop_table()->set_table(Bytes(ids.Table(call.tables.front())));
      break;
    case CatalogueOperation::Kind::kListTables:
      request.mutable_list_tables()->set_dropped(true);
      break;
    case CatalogueOperation::Kind::kCreateSchedule: {
      auto* schedule = request.mutable_catalogue()->mutable_create_schedule()->mutable_schedule();
      set_rhythm(schedule);
      for (const uint32_t table : call.tables) schedule->add_tables(Bytes(ids.Table(table)));
      break;
    }
    case CatalogueOperation::Kind::kChangeSchedule:
      set_rhythm(request.mutable_catalogue()->mutable_edit_schedule());
      break;
    case CatalogueOperation::Kind::kDeleteSchedule:
      request.mutable_catalogue()->mutable_delete_schedule()->set_id(Bytes(ids.Schedule(call.schedule)));
      break;
    case CatalogueOperation::Kind::kImport:
      SUT_CHECK(false, "an import is asked of Backups");
  }
  return request;
}

CatalogueResult CatalogueResultOf(const sut::CallResult& result, const PlanIds& ids) {
  CatalogueResult out;
  out.outcome = OutcomeOf(result.outcome);
  out.message = result.reply.message();
  out.log_index = result.reply.op().index();
  if (out.outcome != history::Outcome::kOk) {
    out.refusal = RefusalReasonOf(result.reply);
    return out;
  }
  TakeSnapshotList(result.reply.snapshots(), ids, &out);
  TakeTableList(result.reply.tables(), ids, &out);
  return out;
}

}  // namespace holdfast
