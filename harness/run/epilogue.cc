#include "harness/run/epilogue.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sut/base/prng.h"

namespace holdfast::run {
namespace {

// The restorations of plans have lower numbers.
constexpr uint32_t kFirstRestoration = 1'000'000;

}  // namespace

void Epilogue::Run() {
  const bool has_workloads = parts_.workloads != nullptr && !parts_.workloads->empty();
  if (has_workloads && !run_->plan.skip_power_loss() && !StrikeAllNodes()) return;
  if (run_->cluster->catalogue() == nullptr) return;
  AskOfDroppedTables();
  if (!IsStopped(*run_)) CompleteImports();
  if (IsStopped(*run_)) return;
  std::vector<uint32_t> snapshots = RestorableSnapshots();
  const bool restores_all = !HasInspections();
  if (!restores_all && snapshots.size() > 1) snapshots.resize(1);
  RestoreAll(snapshots, 0);
  if (restores_all) InspectIdle("epilogue, after restores");
  const bool strikes_again = !snapshots.empty() && sut::Mix({run_->plan.seed(), 0x61676169}) % 2 == 0;
  const bool strikes = !run_->plan.skip_power_loss() && (!has_workloads || strikes_again);
  if (strikes && !StrikeAllNodes()) return;
  if (strikes && restores_all && !snapshots.empty()) {
    RestoreAll({snapshots.front()}, 1);
    InspectIdle("epilogue, after another restore");
  }
  // Without the loss of power, nobody has looked at what the restore brought back.
  if (DeleteSome() || !strikes) InspectIdle("epilogue, after deletions");
}

void Epilogue::AskOfDroppedTables() {
  const int64_t deadline_us = NewDeadlineUs();
  std::vector<uint32_t> dropped;
  for (uint32_t table = 0; table < run_->plan.shape().tables(); ++table) {
    if (run_->recorder.seen().IsDropped(table)) dropped.push_back(table);
  }
  if (dropped.empty()) return;
  ScanTables(dropped, deadline_us);
  for (const uint32_t snapshot : run_->recorder.seen().CompleteSnapshots()) {
    if (IsStopped(*run_) || !run_->recorder.seen().CoversDroppedTable(snapshot)) continue;
    AskForRestore(snapshot, deadline_us);
    WaitAndJudge(deadline_us);
  }
}

void Epilogue::CompleteImports() {
  const std::vector<uint32_t> complete = run_->recorder.seen().CompleteSnapshots();
  for (const uint32_t snapshot : parts_.imports->NeverRestored()) {
    const bool usable =
        std::ranges::binary_search(complete, snapshot) && !run_->recorder.seen().CoversDroppedTable(snapshot);
    if (IsStopped(*run_) || !usable) continue;
    if (!parts_.imports->IsInPlace(snapshot)) {
      const int64_t deadline_us = NewDeadlineUs();
      const uint32_t restoration = AskForRestore(snapshot, deadline_us);
      WaitAndJudge(deadline_us);
      // A placing that was cut short may have been complete, and then the restore runs.
      const bool runs = run_->recorder.RefusalOf(restoration).empty();
      if (runs) parts_.recovery->Judge(parts_.snapshots->WaitUntilEnded(deadline_us));
    }
    parts_.imports->PlaceSound(snapshot);
  }
}

std::vector<uint32_t> Epilogue::RestorableSnapshots() const {
  std::vector<uint32_t> snapshots = run_->recorder.seen().CompleteSnapshots();
  std::erase_if(snapshots, [this, damaged = AnyDiskDamaged(*run_)](uint32_t snapshot) {
    // A node with a damaged disk may not show that it holds an import.
    return run_->recorder.seen().CoversDroppedTable(snapshot) || !parts_.imports->IsInPlace(snapshot) ||
           (damaged && parts_.imports->IsImport(snapshot));
  });
  if (snapshots.empty()) return snapshots;
  const uint64_t draw = sut::Mix({run_->plan.seed(), 0x72657374});
  std::ranges::rotate(snapshots, snapshots.begin() + static_cast<int64_t>(draw % snapshots.size()));
  return snapshots;
}

bool Epilogue::HasInspections() const {
  const auto& abilities = run_->system.snapshots;
  return run_->cluster->replicas() != nullptr && abilities && abilities->in_replicas;
}

bool Epilogue::StrikeAllNodes() {
  if (IsStopped(*run_)) return false;
  const std::string what =
      run_->system.can(plan::Ability::kPowerLoss) ? "a power loss of all nodes" : "the death of all nodes";
  run_->timeline.Add(run_->cluster->NowUs(), absl::StrCat("epilogue: ", what));
  for (uint32_t node = 1; node <= run_->plan.shape().nodes(); ++node) {
    parts_.faults->Crash(node, fault::Crash::POWER_LOSS, sut::Mix({run_->plan.seed(), 0x65706973, node}), 0);
  }
  parts_.faults->RestartAll("epilogue");
  const int64_t deadline_us = NewDeadlineUs();
  if (!IsStopped(*run_)) {
    parts_.recovery->Judge(parts_.recovery->WaitUntilServed(deadline_us) &&
                           parts_.recovery->WaitUntilIdle(deadline_us));
  }
  if (!IsStopped(*run_)) Inspect(run_, "after " + what);
  if (parts_.workloads != nullptr) parts_.workloads->Judge();
  return !IsStopped(*run_);
}

void Epilogue::RestoreAll(const std::vector<uint32_t>& snapshots, uint32_t pass) {
  for (const uint32_t snapshot : snapshots) {
    const int64_t deadline_us = NewDeadlineUs();
    const std::vector<uint32_t>& tables = run_->recorder.seen().TablesOf(snapshot);
    WriteSome(tables, sut::Mix({run_->plan.seed(), snapshot, pass}), deadline_us);
    if (IsStopped(*run_)) return;
    if (!RestoreOne(snapshot, deadline_us)) return parts_.recovery->Judge(false);
    ScanTables(tables, deadline_us);
    if (IsStopped(*run_)) return;
  }
}

void Epilogue::InspectIdle(const std::string& reason) {
  if (IsStopped(*run_)) return;
  if (!parts_.recovery->WaitUntilIdle(NewDeadlineUs())) return parts_.recovery->Judge(false);
  Inspect(run_, reason);
}

uint32_t Epilogue::AskForRestore(uint32_t snapshot, int64_t deadline_us) {
  const uint32_t restoration = kFirstRestoration + last_restoration_++;
  SnapshotSteps::Request request{.deadline_us = deadline_us};
  request.operation.set_client(RunSession(*run_));
  request.operation.mutable_restore()->set_snapshot(snapshot);
  request.operation.mutable_restore()->set_restoration(restoration);
  parts_.snapshots->Execute(request);
  return restoration;
}

bool Epilogue::RestoreOne(uint32_t snapshot, int64_t deadline_us) {
  const uint32_t restoration = AskForRestore(snapshot, deadline_us);
  if (!WaitForOperations(run_, deadline_us)) return false;
  if (const std::string refusal = run_->recorder.RefusalOf(restoration); !refusal.empty()) {
    parts_.recovery->OnFailedRestore({.snapshot = snapshot, .is_refused = true, .reason = refusal});
    return false;
  }
  while (!IsStopped(*run_) && parts_.snapshots->List(deadline_us)) {
    for (const auto& listed : run_->recorder.seen().restorations()) {
      if (listed.number != restoration) continue;
      if (listed.state == check::CatalogueState::kFailed) {
        parts_.recovery->OnFailedRestore({.snapshot = snapshot, .reason = run_->catalogue_message});
        return false;
      }
      if (listed.state != check::CatalogueState::kRestored) continue;
      Counters* counters = run_->result.mutable_counters();
      counters->set_restores_epilogue(counters->restores_epilogue() + 1);
      return true;
    }
    if (run_->cluster->NowUs() >= deadline_us) return false;
    PassUntil(run_, run_->cluster->NowUs() + kPollUs, nullptr);
  }
  return false;
}

void Epilogue::ScanTables(const std::vector<uint32_t>& tables, int64_t deadline_us) {
  if (run_->system.stale_reads) {
    parts_.recovery->WaitForAgreement(deadline_us);
    parts_.recovery->Judge(parts_.recovery->WaitUntilServed(deadline_us));
  }
  for (const uint32_t table : tables) {
    for (uint32_t tablet = 0; tablet < TabletsPerTable(*run_); ++tablet) {
      plan::Step step;
      step.mutable_client()->set_client(RunSession(*run_));
      step.mutable_client()->set_table(table);
      step.mutable_client()->mutable_scan()->set_tablet(tablet);
      parts_.clients->Execute(step, 0);
    }
  }
  WaitAndJudge(deadline_us);
  parts_.recovery->WaitForAgreement(deadline_us);
}

// Writes rows that the next restore has to remove, and changes that it has to undo.
void Epilogue::WriteSome(const std::vector<uint32_t>& tables, uint64_t salt, int64_t deadline_us) {
  for (const uint32_t table : tables) {
    for (uint64_t i = 0; i < 2; ++i) {
      plan::Step step;
      step.set_salt(sut::Mix({salt, table, i}) | 1);
      plan::ClientOperation* operation = step.mutable_client();
      operation->set_client(RunSession(*run_));
      operation->set_table(table);
      plan::Mutation* mutation = operation->mutable_write()->add_mutations();
      mutation->set_kind(plan::Mutation::PUT);
      mutation->set_key(EpilogueKey(sut::Mix({salt, i})));
      mutation->set_value(absl::StrCat("e", sut::Mix({salt, table, i, 7})));
      parts_.clients->Execute(step, 0);
    }
  }
  WaitAndJudge(deadline_us);
}

bool Epilogue::DeleteSome() {
  if (IsStopped(*run_) || !run_->system.can(plan::Ability::kDeleteSnapshot)) return false;
  const int64_t deadline_us = NewDeadlineUs();
  bool any = false;
  std::vector<uint32_t> snapshots = run_->recorder.seen().CompleteSnapshots();
  std::ranges::reverse(snapshots);
  for (const uint32_t snapshot : snapshots) {
    // All snapshots of a dropped table are deleted, since the table must go with the last one.
    const bool must_go = run_->recorder.seen().CoversDroppedTable(snapshot);
    if (!must_go && sut::Mix({run_->plan.seed(), 0x64726f70, snapshot}) % 2 == 0) continue;
    SnapshotSteps::Request request{.deadline_us = deadline_us};
    request.operation.set_client(RunSession(*run_));
    request.operation.mutable_delete_()->set_snapshot(snapshot);
    parts_.snapshots->Execute(request);
    any = true;
  }
  if (!any || IsStopped(*run_)) return false;
  parts_.recovery->Judge(WaitForOperations(run_, deadline_us) && parts_.recovery->WaitForAll(deadline_us));
  return true;
}

void Epilogue::WaitAndJudge(int64_t deadline_us) { parts_.recovery->Judge(WaitForOperations(run_, deadline_us)); }

}  // namespace holdfast::run
