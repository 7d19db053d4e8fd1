#include "harness/run/steps/snapshot_steps.h"

#include <algorithm>
#include <utility>

#include "harness/cluster/replicas.h"
#include "harness/plan/step_text.h"
#include "harness/run/steps/boundaries.h"
#include "harness/run/steps/catalogue_request.h"

namespace holdfast::run {
namespace {

using CallKind = check::CatalogueOperation::Kind;
using ContentKind = check::ContentSeen::Kind;

CatalogueCall CatalogueCallOf(const plan::SnapshotOperation& operation) {
  CatalogueCall call{.session = operation.client()};
  if (operation.has_create()) {
    call.kind = CallKind::kCreate;
    call.snapshot = operation.create().snapshot();
    call.tables.assign(operation.create().tables().begin(), operation.create().tables().end());
    call.keeps_history = operation.create().keeps_history();
  } else if (operation.has_restore()) {
    call.kind = CallKind::kRestore;
    call.snapshot = operation.restore().snapshot();
    call.restoration = operation.restore().restoration();
    call.truncated_permille = operation.restore().truncated_permille();
  } else if (operation.has_delete_()) {
    call.kind = CallKind::kDelete;
    call.snapshot = operation.delete_().snapshot();
  }
  return call;
}

bool HasEnded(const check::CatalogueOperation::Listed& listed) {
  return listed.state != check::CatalogueState::kCreating && listed.state != check::CatalogueState::kDeleting &&
         listed.state != check::CatalogueState::kRestoring;
}

}  // namespace

SnapshotSteps::SnapshotSteps(RunContext* run, OnRestored on_restored, WorkloadSteps* workloads)
    : run_(run), on_restored_(std::move(on_restored)), workloads_(workloads) {}

void SnapshotSteps::Execute(const Request& request) {
  if (workloads_ == nullptr || !request.operation.has_restore()) return Ask(request);
  workloads_->AroundRestore([&] { Ask(request); });
}

void SnapshotSteps::Ask(const Request& request) {
  const plan::SnapshotOperation& operation = request.operation;
  CatalogueCall call = CatalogueCallOf(operation);
  call.deadline_us = request.deadline_us;
  call.identity = request.identity;
  if (operation.has_create()) {
    Counters* counters = run_->result.mutable_counters();
    counters->set_snapshots_asked(counters->snapshots_asked() + 1);
    run_->judges.OnContent({.kind = ContentKind::kSaving, .snapshot = call.snapshot});
    asked_us_.emplace(call.snapshot, run_->cluster->NowUs());
  }
  if (operation.has_restore()) SetMoment(operation.restore(), &call);
  plan::Step described;
  *described.mutable_snapshot() = operation;
  if (workloads_ != nullptr && run_->cluster->catalogue() != nullptr) workloads_->OnAsked(call);
  AskCatalogue(run_, call, request.step, plan::StepText(described, run_->words),
               [this, call](RunRecorder::Position position, const CatalogueResult& result) {
                 JudgeContents(call, result);
                 if (workloads_ != nullptr) workloads_->OnAnswered(call, result);
                 if (call.kind == CallKind::kRestore && on_restored_) on_restored_(call.snapshot, position, result);
               });
}

void SnapshotSteps::SetMoment(const plan::SnapshotOperation::Restore& restore, CatalogueCall* call) const {
  const auto asked_us = asked_us_.find(restore.snapshot());
  if (restore.back_us() == 0 || asked_us == asked_us_.end()) return;
  const int64_t wanted_us = asked_us->second - static_cast<int64_t>(restore.back_us());
  call->moment_us = MomentAtBoundary(run_->cluster, wanted_us, restore.boundary(), call->identity);
}

bool SnapshotSteps::List(int64_t deadline_us) {
  Request request{.deadline_us = deadline_us};
  request.operation.mutable_list();
  request.operation.set_client(RunSession(*run_));
  Execute(request);
  return WaitForOperations(run_, deadline_us);
}

bool SnapshotSteps::WaitUntilEnded(int64_t deadline_us) {
  if (run_->cluster->catalogue() == nullptr) return !IsStopped(*run_);
  while (!IsStopped(*run_)) {
    if (!List(deadline_us)) return false;
    if (std::ranges::all_of(run_->recorder.seen().snapshots(), HasEnded) &&
        std::ranges::all_of(run_->recorder.seen().restorations(), HasEnded)) {
      return true;
    }
    if (run_->cluster->NowUs() >= deadline_us) return false;
    PassUntil(run_, run_->cluster->NowUs() + 2 * kPollUs, nullptr);
  }
  return false;
}

void SnapshotSteps::JudgeContents(const CatalogueCall& call, const CatalogueResult& result) {
  if (call.kind == CallKind::kCreate) {
    return run_->judges.OnContent({.kind = ContentKind::kSaved, .snapshot = call.snapshot});
  }
  const bool restores = call.kind == CallKind::kRestore;
  if (!restores || result.outcome == history::Outcome::kFail || run_->system.contents.empty()) return;
  check::ContentSeen restored{.kind = ContentKind::kRestored, .snapshot = call.snapshot, .is_told = false};
  const bool is_complete = result.outcome == history::Outcome::kOk && result.is_finished;
  if (is_complete && run_->cluster->replicas() != nullptr) {
    if (auto things = run_->cluster->replicas()->Inventory()) {
      restored.things = *std::move(things);
      restored.is_told = true;
    }
  }
  run_->judges.OnContent(restored);
}

}  // namespace holdfast::run
