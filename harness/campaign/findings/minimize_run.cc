#include "harness/campaign/findings/minimize_run.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <optional>
#include <ranges>
#include <utility>
#include <vector>

#include "harness/campaign/findings/finding_text.h"
#include "harness/plan/shrink/minimize_drill.h"
#include "harness/plan/shrink/minimize_in_rounds.h"
#include "harness/plan/shrink/shrink.h"

namespace holdfast::campaign {
namespace {

using Clock = std::chrono::steady_clock;

// Hangs are shrunk with less patience: each candidate that still hangs costs it in full.
constexpr int64_t kHangTimeoutMs = 10'000;
constexpr size_t kRunsMax = 3'000;

// Returns the step at which a drill has failed, from 1, or 0.
uint32_t FailedStep(const run::Result& result) {
  if (result.violations().empty()) return 0;
  const auto& facts = result.violations(0).facts();
  const auto step = std::ranges::find(facts, "step", &run::Violation::Fact::name);
  return step == facts.end() ? 0 : static_cast<uint32_t>(step->number());
}

// REQUIRES: the system is not deterministic.
absl::StatusOr<MinimizedTrial> MinimizeLiveTrial(const Trial& trial, const run::Result& result,
                                                 const Options& options) {
  const Clock::time_point deadline = Clock::now() + std::chrono::milliseconds(options.minimize_ms_max);
  const auto is_over = [&] { return options.ShouldStop() || Clock::now() >= deadline; };
  const Finding found{.found_by = "", .plan = trial.plan(), .minimal = trial, .result = result};
  const std::function fails = [&](const Trial& smaller, const run::Result& other) {
    return FailsAsFound(found, smaller.plan(), other, options);
  };
  absl::Status broken;
  const auto run = [&](const std::vector<plan::Plan>& plans, bool one_is_enough) -> std::vector<bool> {
    std::vector<Trial> trials(plans.size(), trial);
    for (size_t i = 0; i < plans.size(); ++i) *trials[i].mutable_plan() = plans[i];
    const auto results =
        RunSideBySide(trials, options.system, {.timeout_ms = options.pool.timeout_ms, .should_stop = is_over},
                      one_is_enough ? fails : nullptr);
    broken = results.status();
    if (!broken.ok() || is_over()) return {};
    std::vector<bool> failed;
    for (const auto& [smaller, other] : std::views::zip(trials, *results)) {
      failed.push_back(other && fails(smaller, *other));
    }
    return failed;
  };
  const bool is_drill = std::ranges::any_of(trial.plan().steps(), &plan::Step::has_drill);
  plan::RoundsResult smallest =
      is_drill ? plan::MinimizeDrill(trial.plan(), FailedStep(result), run)
               : plan::MinimizeInRounds(trial.plan(), options.system->capabilities(), RunsAtOnce(), run);
  if (!broken.ok()) return broken;
  MinimizedTrial minimized{.trial = trial, .runs = smallest.runs, .is_minimal = smallest.is_minimal};
  *minimized.trial.mutable_plan() = std::move(smallest.plan);
  return minimized;
}

}  // namespace

bool FailsAsFound(const Finding& found, const plan::Plan& plan, const run::Result& result, const Options& options) {
  if (!options.same_failure(result, found.result)) return false;
  // The list of faults tries each fault by itself, and a random plan of drills often meets two known defects at once.
  return std::ranges::any_of(found.plan.steps(), &plan::Step::has_drill) || !TakesOtherNames(found, plan, result);
}

absl::StatusOr<MinimizedTrial> MinimizeTrial(const Trial& trial, const run::Result& result, const Options& options) {
  MinimizedTrial minimized{.trial = trial};
  if (trial.has_crash_point()) return minimized;
  if (!options.system->capabilities().deterministic) return MinimizeLiveTrial(trial, result, options);
  const Clock::time_point deadline = Clock::now() + std::chrono::milliseconds(options.minimize_ms_max);
  const IsolatedOptions isolated{.timeout_ms = std::min(options.pool.timeout_ms, kHangTimeoutMs),
                                 .should_stop = options.should_stop};
  absl::Status broken;
  const auto still_fails = [&](const plan::Plan& candidate) {
    Trial candidate_trial = trial;
    *candidate_trial.mutable_plan() = candidate;
    const absl::StatusOr<TrialReport> report = RunIsolated(candidate_trial, {.system = options.system}, isolated);
    if (!report.ok() && !absl::IsCancelled(report.status())) broken = report.status();
    return report.ok() && options.same_failure(report->result(), result);
  };
  const plan::MinimizeOptions limits{
      .max_runs = kRunsMax,
      .should_stop = [&] { return options.ShouldStop() || !broken.ok() || Clock::now() >= deadline; },
  };
  absl::StatusOr<plan::MinimizeResult> smallest =
      plan::Minimize(trial.plan(), options.system->capabilities(), still_fails, limits);
  if (!broken.ok()) return broken;
  if (!smallest.ok()) return options.ShouldStop() ? absl::CancelledError("stopped") : smallest.status();
  *minimized.trial.mutable_plan() = std::move(smallest->plan);
  minimized.runs = smallest->runs;
  minimized.is_minimal = smallest->is_minimal;
  return minimized;
}

}  // namespace holdfast::campaign
