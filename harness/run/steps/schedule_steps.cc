#include "harness/run/steps/schedule_steps.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "harness/check/catalogue/schedule_judge.h"
#include "harness/cluster/replicas.h"
#include "harness/plan/step_text.h"
#include "harness/run/steps/boundaries.h"
#include "harness/run/steps/catalogue_request.h"

namespace holdfast::run {
namespace {

using CallKind = check::CatalogueOperation::Kind;

constexpr int64_t kListEveryUs = 400'000;

template <typename Rhythm>
void SetRhythm(CallKind kind, const Rhythm& rhythm, CatalogueCall* call) {
  call->kind = kind;
  call->interval_us = static_cast<int64_t>(rhythm.interval_us());
  call->retention_us = static_cast<int64_t>(rhythm.retention_us());
}

}  // namespace

ScheduleSteps::ScheduleSteps(RunContext* run, SnapshotSteps* snapshots) : run_(run), snapshots_(snapshots) {
  for (const plan::Step& step : run->plan.steps()) {
    const auto& tables = step.schedule().create().tables();
    if (!tables.empty()) tables_[step.schedule().schedule()] = {tables.begin(), tables.end()};
  }
}

void ScheduleSteps::Execute(const plan::Step& step, uint32_t number) {
  const plan::ScheduleOperation& operation = step.schedule();
  CatalogueCall call{.kind = CallKind::kDeleteSchedule,
                     .session = operation.client(),
                     .snapshot = check::kAnySnapshot,
                     .tables = tables_.at(operation.schedule()),
                     .deadline_us = run_->cluster->NowUs() + kPatientUs,
                     .identity = step.salt(),
                     .schedule = operation.schedule()};
  if (operation.has_create()) SetRhythm(CallKind::kCreateSchedule, operation.create(), &call);
  if (operation.has_change()) SetRhythm(CallKind::kChangeSchedule, operation.change(), &call);
  if (operation.has_restore()) {
    call.kind = CallKind::kRestore;
    call.restoration = operation.restore().restoration();
    call.moment_us = MomentOf(operation.restore());
    if (!call.moment_us) return run_->notes.Idle(number, "there was nothing to undo");
    if (operation.restore().has_back_us()) {
      call.moment_us = MomentAtBoundary(run_->cluster, *call.moment_us, operation.restore().boundary(), step.salt());
    }
  }
  if (!std::exchange(has_begun_, true)) KeepListing();
  AskCatalogue(run_, call, number, plan::StepText(step, run_->words), nullptr);
}

std::optional<int64_t> ScheduleSteps::MomentOf(const plan::ScheduleOperation::Restore& restore) const {
  if (!restore.has_undoes()) return run_->cluster->NowUs() - static_cast<int64_t>(restore.back_us());
  for (const check::CatalogueOperation& asked : run_->recorder.catalogue()) {
    if (asked.kind != CallKind::kRestore || asked.restoration != restore.undoes()) continue;
    return asked.invoke_us - run_->cluster->ClockErrorUs() - 1;
  }
  return std::nullopt;
}

void ScheduleSteps::KeepListing() {
  if (run_->is_healing || IsStopped(*run_)) return;
  const CatalogueCall list{.session = RunSession(*run_), .deadline_us = run_->cluster->NowUs() + kPatientUs};
  AskCatalogue(run_, list, 0, "list of schedules", [this](RunRecorder::Position, const CatalogueResult&) {
    run_->cluster->At(run_->cluster->NowUs() + kListEveryUs, [this] { KeepListing(); });
  });
}

bool ScheduleSteps::End(int64_t deadline_us) {
  if (!has_begun_) return true;
  if (!WaitForDebts(deadline_us)) return false;
  const std::vector<uint32_t> schedules = run_->recorder.catalogue().back().schedules;
  for (const uint32_t schedule : schedules) {
    const CatalogueCall call{.kind = CallKind::kDeleteSchedule,
                             .session = RunSession(*run_),
                             .deadline_us = deadline_us,
                             .schedule = schedule};
    AskCatalogue(run_, call, 0, absl::StrCat("delete schedule ", schedule), nullptr);
  }
  return WaitForOperations(run_, deadline_us) && WaitForDebts(deadline_us);
}

bool ScheduleSteps::WaitForDebts(int64_t deadline_us) {
  const check::CatalogueHistory& history = run_->recorder.catalogue();
  const size_t since = history.size();
  std::vector<check::Violation> debts;
  while (snapshots_->List(deadline_us) && history.back().outcome == history::Outcome::kOk) {
    debts = check::ScheduleDebts(history, since, run_->recorder.clock_error_us());
    if (debts.empty()) return true;
    if (run_->cluster->NowUs() + kListEveryUs >= deadline_us) break;
    PassUntil(run_, run_->cluster->NowUs() + kListEveryUs, nullptr);
  }
  if (debts.empty() || IsStopped(*run_) || run_->plan.safety_only()) return false;
  check::Violation violation = debts.front();
  for (const check::Violation& debt : debts) violation.evidence.push_back(debt.summary);
  if (const Replicas* replicas = run_->cluster->replicas()) {
    for (std::string& reason : replicas->WhyNotQuiet()) violation.evidence.push_back(std::move(reason));
  }
  Report(run_, std::move(violation));
  return false;
}

}  // namespace holdfast::run
