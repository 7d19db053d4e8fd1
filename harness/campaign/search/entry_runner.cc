#include "harness/campaign/search/entry_runner.h"

#include <string>
#include <utility>

#include "harness/run/blame.h"
#include "harness/run/run_plan.h"

namespace holdfast::campaign {

TrialReport EntryRunner::Run(const EntryTask& task) {
  TrialReport report;
  *report.mutable_result() = RunPlanOf(task);
  const bool is_sound =
      report.result().verdict() != run::Result::BROKEN && drills_ != nullptr && site_->Stall().empty();
  report.set_retires_child(!is_sound);
  if (is_sound) return report;
  drills_.reset();
  site_.reset();
  return report;
}

run::Result EntryRunner::RunPlanOf(const EntryTask& task) {
  const plan::Plan& plan = task.plan();
  const run::RunnerOptions options{.keep_timeline = true, .keep_evidence = true};
  if (!task.shares_site()) return run::RunPlan(system_, plan, {.runner = options});
  if (site_ == nullptr) {
    absl::StatusOr<std::shared_ptr<DrillSite>> site = system_->MakeDrillSite(plan);
    if (!site.ok()) {
      run::Result result;
      result.set_verdict(run::Result::BROKEN);
      result.set_harness_error(std::string(site.status().message()));
      return result;
    }
    site_ = *std::move(site);
    drills_ = std::make_unique<run::SharedDrills>(site_.get());
  }
  run::Result result =
      drills_->Run(plan, options, {.steps = task.shared_steps(), .saves_restores = task.saves_restores()});
  return run::WithoutFalseBlame(std::move(result), site_->Stall());
}

}  // namespace holdfast::campaign
