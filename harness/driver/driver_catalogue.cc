#include "harness/driver/driver_catalogue.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "harness/driver/driver_workloads.h"
#include "harness/history/utf8.h"

namespace holdfast::driver {
namespace {

using check::CatalogueState;
using check::RefusalReason;

CatalogueResult Refusal(RefusalReason reason, std::string message) {
  CatalogueResult result;
  result.outcome = history::Outcome::kFail;
  result.refusal = reason;
  result.message = std::move(message);
  return result;
}

CatalogueResult Success() {
  CatalogueResult result;
  result.outcome = history::Outcome::kOk;
  return result;
}

}  // namespace

void DriverCatalogue::AskCatalogue(CatalogueCall call, CatalogueDone done) {
  using Kind = check::CatalogueOperation::Kind;
  loop_->Soon([this, call = std::move(call), done = std::move(done)] {
    switch (call.kind) {
      case Kind::kCreate:
        return Create(call, done);
      case Kind::kRestore:
        return Restore(call, done);
      case Kind::kDelete:
        return Delete(call, done);
      case Kind::kList:
        return done(List());
      case Kind::kListTables: {
        // The one object of the system always exists.
        CatalogueResult result = Success();
        result.tables.push_back({});
        return done(result);
      }
      default:
        return done(Refusal(RefusalReason::kOther, "this system has no such operation"));
    }
  });
}

void DriverCatalogue::Create(const CatalogueCall& call, const CatalogueDone& done) {
  const uint32_t node = call.node != 0 ? call.node : hooks_.choose_node(call.identity);
  if (snapshots_.contains(call.snapshot)) {
    return done(Refusal(RefusalReason::kAlreadyExists, "there is a snapshot of this number"));
  }
  if (node == 0) return done(Refusal(RefusalReason::kOther, "no node runs"));
  UserBackup* const user = loop_->system().user_backup();
  if (user != nullptr && user->is_running()) return done(Refusal(RefusalReason::kOther, "another backup is running"));
  Snapshot& snapshot = snapshots_[call.snapshot];
  snapshot.path = absl::StrCat(loop_->system().guard().directory(), "/snapshot-", call.snapshot);
  snapshot.epoch = loop_->positions().Present();
  ++under_way_;
  if (user != nullptr) {
    const absl::Status begun = user->BeginSave(snapshot.path, kSnapshotMsMax);
    return begun.ok() ? AwaitUserBackup(call.snapshot, done) : EndUserBackup(call.snapshot, begun, done);
  }
  Request request;
  request.mutable_snapshot()->set_node(node);
  request.mutable_snapshot()->set_path(snapshot.path);
  loop_->Ask(std::move(request), call.deadline_us, kSnapshotMsMax,
             [this, number = call.snapshot, asked_us = ActRecord::NowUs(), done](const Answer& answer) {
               if (answer.outcome() == Answer::ok) loop_->record().OnSnapshot(answer, number, asked_us);
               EndCreate(number, answer, done);
             });
}

void DriverCatalogue::AwaitUserBackup(uint32_t number, const CatalogueDone& done) {
  constexpr int64_t kLookEveryUs = 40'000;
  if (const auto ending = loop_->system().user_backup()->Poll()) return EndUserBackup(number, *ending, done);
  loop_->At(loop_->NowUs() + kLookEveryUs, [this, number, done] { AwaitUserBackup(number, done); });
}

void DriverCatalogue::EndUserBackup(uint32_t number, const UserBackup::Ending& ending, const CatalogueDone& done) {
  Answer answer;
  answer.set_outcome(ending.ok() ? Answer::ok : Answer::fail);
  answer.set_reason(std::string(ending.status().message()));
  answer.mutable_snapshot()->set_how(ending.value_or(""));
  if (!ending.ok()) loop_->system().AddReduced(answer.reason());
  EndCreate(number, answer, done);
}

void DriverCatalogue::EndCreate(uint32_t number, const Answer& answer, const CatalogueDone& done) {
  CatalogueResult result;
  result.outcome = OutcomeOf(answer);
  result.message = ReasonOf(answer);
  if (answer.outcome() == Answer::ok) {
    result.cut = loop_->positions().Of(answer.snapshot().revision());
    snapshots_[number].has_cut = result.cut.known();
    result.is_finished = true;
    result.message = snapshots_[number].how = answer.snapshot().how();
    if (answer.snapshot().has_content()) result.content = RowsByKey(answer.snapshot().content());
    snapshots_[number].state = CatalogueState::kComplete;
  } else {
    // The request was accepted, and the snapshot failed. A partial file at its path is never used.
    snapshots_[number].state = CatalogueState::kFailed;
    if (answer.outcome() == Answer::fail) {
      result.outcome = history::Outcome::kOk;
      result.message = absl::StrCat("accepted, but the snapshot failed: ", answer.reason());
    }
  }
  --under_way_;
  done(result);
}

void DriverCatalogue::Restore(const CatalogueCall& call, const CatalogueDone& done) {
  const auto snapshot = snapshots_.find(call.snapshot);
  if (snapshot == snapshots_.end()) return done(Refusal(RefusalReason::kNotFound, "there is no such snapshot"));
  if (snapshot->second.state == CatalogueState::kDeleted) {
    return done(Refusal(RefusalReason::kDeleted, "the snapshot was deleted"));
  }
  if (snapshot->second.state != CatalogueState::kComplete) {
    return done(Refusal(RefusalReason::kNotComplete, "the snapshot is not complete"));
  }
  if (under_way_ > 0) {
    // A restore stops all nodes, so it waits until other snapshots have ended.
    constexpr int64_t kRestUs = 50'000;
    return loop_->At(loop_->NowUs() + kRestUs, [this, call, done] { Restore(call, done); });
  }
  if (!loop_->system().description().restore_offline() && !hooks_.has_majority()) {
    return done(Refusal(RefusalReason::kOther, "half of the nodes or more do not run"));
  }
  restorations_[call.restoration].snapshot = call.snapshot;
  ++under_way_;
  hooks_.before_restore();
  loop_->record().OnRestore(call.snapshot);
  CatalogueResult result = Success();
  result.cut = loop_->positions().BeginRestore();
  result.is_finished = true;
  const std::string& path = snapshot->second.path;
  absl::Status restored = absl::UnavailableError("");
  if (call.truncated_permille > 0) {
    restored = loop_->system().RestoreTruncated(path, call.truncated_permille, kRestoreMsMax);
    // If the copy was accepted, the rows that clients read now are what the system made of it.
    result.message = restored.ok() ? "the system accepted a truncated copy of the snapshot"
                                   : absl::StrCat("the truncated copy was refused: ", std::string(restored.message()));
  }
  if (!restored.ok()) restored = loop_->system().Restore(path, kRestoreMsMax);
  loop_->positions().EndRestore();
  --under_way_;
  if (restored.ok()) {
    restorations_[call.restoration].state = CatalogueState::kRestored;
    if (const UserBackup* user = loop_->system().user_backup()) {
      result.message = user->last_restore().value_or("");
    } else if (!snapshot->second.has_cut) {
      result.restored_cut = snapshot->second.epoch.Of(RestoredRevision());
    }
  } else {
    if (absl::IsDataLoss(restored)) ReportLoss(call.snapshot, restored);
    restorations_[call.restoration].state = CatalogueState::kFailed;
    result.outcome = history::Outcome::kIndeterminate;
    result.message = std::string(restored.message());
  }
  hooks_.after_restore();
  done(result);
}

void DriverCatalogue::ReportLoss(uint32_t number, const absl::Status& loss) {
  // The beginning of the reason tells one cause from another. What a driver adds as a detail does not.
  constexpr size_t kReasonBytes = 100;
  const std::string reason(loss.message());
  check::Facts facts = {{"snapshot", number}, {"reason", reason}};
  std::vector<std::string> evidence = {absl::StrCat("snapshot ", number), reason};
  const char* code = "restore.fails";
  if (const UserBackup* user = loop_->system().user_backup()) {
    code = user->last_restore().ok() ? "restore.database-does-not-start" : "restore.command-fails";
    evidence.push_back(snapshots_[number].how);
    if (user->last_restore().ok()) evidence.push_back(*user->last_restore());
    facts.emplace_back("log", snapshots_[number].how);
    if (user->last_restore().ok()) facts.emplace_back("log", *user->last_restore());
  } else {
    facts.emplace_back("complaint", history::ReadableText(reason.substr(0, reason.find("; detail: ")), kReasonBytes));
  }
  hooks_.report({code, std::move(facts), std::move(evidence)});
}

int64_t DriverCatalogue::RestoredRevision() {
  Request request;
  request.mutable_scan();
  const absl::StatusOr<Answer> answer = loop_->system().Ask(request);
  return answer.ok() ? answer->scan().revision() : 0;
}

void DriverCatalogue::Delete(const CatalogueCall& call, const CatalogueDone& done) {
  const auto snapshot = snapshots_.find(call.snapshot);
  if (snapshot == snapshots_.end()) return done(Refusal(RefusalReason::kNotFound, "there is no such snapshot"));
  if (snapshot->second.state == CatalogueState::kDeleted) {
    return done(Refusal(RefusalReason::kDeleted, "the snapshot was deleted"));
  }
  if (snapshot->second.state == CatalogueState::kCreating) {
    return done(Refusal(RefusalReason::kNotComplete, "the snapshot is not complete"));
  }
  if (loop_->system().user_backup() != nullptr) {
    // Its files stay until the run ends, since a later backup may build on them.
    snapshot->second.state = CatalogueState::kDeleted;
    CatalogueResult result = Success();
    result.is_finished = true;
    return done(result);
  }
  snapshot->second.state = CatalogueState::kDeleting;
  Request request;
  request.mutable_delete_snapshot()->set_path(snapshot->second.path);
  ++under_way_;
  loop_->Ask(std::move(request), call.deadline_us, kSnapshotMsMax,
             [this, number = call.snapshot, done](const Answer& answer) {
               --under_way_;
               // It is in the list no more, whatever became of its files: nobody restores it.
               snapshots_[number].state = CatalogueState::kDeleted;
               CatalogueResult result = Success();
               result.is_finished = true;
               result.message = ReasonOf(answer);
               done(result);
             });
}

CatalogueResult DriverCatalogue::List() const {
  CatalogueResult result = Success();
  for (const auto& [number, snapshot] : snapshots_) {
    result.snapshots.push_back({.number = number, .state = snapshot.state, .snapshot = 0});
  }
  for (const auto& [number, restoration] : restorations_) {
    result.restorations.push_back({.number = number, .state = restoration.state, .snapshot = restoration.snapshot});
  }
  return result;
}

}  // namespace holdfast::driver
