#include "harness/campaign/search/enumerate_recipe.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "harness/plan/drill_calls.h"
#include "harness/plan/generate/drill_plans.h"
#include "sut/base/prng.h"

namespace holdfast::campaign {
namespace {

// A new server takes as long as several points, so a plan has this many. Those after a finding get another plan.
constexpr size_t kPointsPerPlan = 6;

plan::Step PlainDrillStep(plan::Drill::Action action) {
  plan::Step step;
  step.mutable_drill()->set_action(action);
  step.mutable_drill()->set_pace(256);
  return step;
}

std::vector<plan::Drill::Fault> FaultsAt(const plan::Drill::Call& call, const RecipePoints& points) {
  using plan::Drill;
  std::vector<Drill::Fault> faults;
  if (points.fails) faults.push_back(plan::CanStrikeAt(Drill::FULL_DISK, call) ? Drill::FULL_DISK : Drill::IO_ERROR);
  if (points.kills && plan::CanStrikeAt(Drill::KILL, call)) faults.push_back(Drill::KILL);
  if (points.cuts_power && plan::CanStrikeAt(Drill::POWER, call)) faults.push_back(Drill::POWER);
  return faults;
}

// Each point comes after the steps that the counted action came after, so that it makes the same operations.
Trial TrialOfPoints(const Trial& counting, const std::vector<plan::Step>& points) {
  using plan::Drill;
  Trial trial = counting;
  plan::Plan* const plan = trial.mutable_plan();
  plan->clear_steps();
  *plan->add_steps() = PlainDrillStep(Drill::BACKUP);
  for (const plan::Step& point : points) {
    for (int i = 0; i < (point.drill().action() == Drill::EXPIRE ? 2 : 0); ++i) {
      *plan->add_steps() = PlainDrillStep(Drill::BACKUP);
    }
    *plan->add_steps() = point;
  }
  return trial;
}

// Returns the points that the run has not reached.
std::vector<plan::Step> CountPoints(const Trial& trial, const run::Result& result, EnumerationSummary* summary) {
  std::vector<plan::Step> left;
  uint64_t struck = 0;
  for (uint32_t number = 1; number <= static_cast<uint32_t>(trial.plan().steps_size()); ++number) {
    const plan::Step& step = trial.plan().steps(static_cast<int>(number) - 1);
    if (!step.drill().has_call()) continue;
    if (number > result.counters().steps()) {
      left.push_back(step);
    } else if (std::ranges::count(result.idle_steps(), number, &run::IdleStep::step) > 0) {
      ++summary->tried;
      summary->not_struck.push_back(PointText(step));
    } else {
      ++struck;
    }
  }
  summary->tried += struck;
  summary->struck += struck;
  const bool is_judged = result.verdict() == run::Result::PASS || IsFailure(result);
  (is_judged ? summary->passed : summary->unknown) += struck - (IsFailure(result) && struck > 0 ? 1 : 0);
  summary->findings += IsFailure(result) ? 1 : 0;
  return left;
}

}  // namespace

plan::Plan CountingPlan(uint64_t seed, const plan::Capabilities& system) {
  using plan::Drill;
  plan::Plan plan = plan::EmptyDrillPlan(seed, system);
  *plan.add_steps() = PlainDrillStep(Drill::BACKUP);
  *plan.add_steps() = PlainDrillStep(Drill::BACKUP);
  if (system.backup.archives) *plan.add_steps() = PlainDrillStep(Drill::ARCHIVE);
  if (system.backup.expires) *plan.add_steps() = PlainDrillStep(Drill::EXPIRE);
  return plan;
}

std::vector<plan::Step> PointsOfRecipe(const plan::Plan& counting, const run::DrillTally& counted,
                                       const RecipePoints& points) {
  std::vector<plan::Step> steps;
  uint64_t number = 0;
  for (const run::DrillTally::Calls& calls : counted.calls()) {
    if (calls.step() < 2) continue;
    plan::Step step = counting.steps(static_cast<int>(calls.step()) - 1);
    plan::Drill::Call* const call = step.mutable_drill()->mutable_call();
    call->set_program(calls.program());
    call->set_operation(calls.operation());
    call->set_shape(calls.shape());
    call->set_is_short(calls.is_short());
    const uint64_t samples = std::min(points.samples, calls.count());
    for (uint64_t i = 0; i < samples; ++i) {
      call->set_nth(samples == 1 ? calls.count() : 1 + i * (calls.count() - 1) / (samples - 1));
      for (const plan::Drill::Fault fault : FaultsAt(*call, points)) {
        step.mutable_drill()->set_fault(fault);
        step.set_salt(sut::Mix({counting.seed(), number}));
        if (number++ % points.every == 0) steps.push_back(step);
      }
    }
  }
  return steps;
}

std::string PointText(const plan::Step& point) {
  const plan::Drill& drill = point.drill();
  return absl::StrCat(plan::Drill::Action_Name(drill.action()), " ", plan::Drill::Fault_Name(drill.fault()), " at ",
                      plan::KindText(drill.call()), ", number ", drill.call().nth());
}

absl::StatusOr<EnumerationSummary> EnumerateRecipe(
    const Trial& counting, RecipePoints points, const Options& options,
    const std::function<void(const Trial& trial, const run::Result& result)>& on_finding) {
  EnumerationSummary summary;
  const TrialOptions recorded{.system = options.system, .runner = {.keep_history = true, .keep_timeline = true}};
  const absl::StatusOr<TrialReport> counted = RunIsolated(counting, recorded, options.isolated());
  if (absl::IsCancelled(counted.status())) return summary;
  if (!counted.ok()) return counted.status();
  const run::Result& result = counted->result();
  if (result.verdict() == run::Result::BROKEN) return ErrorOf(result);
  if (IsFailure(result)) {
    ++summary.findings;
    on_finding(counting, result);
    return summary;
  }
  points.cuts_power &= options.system->capabilities().backup.is_durable;
  std::vector<plan::Step> waiting = PointsOfRecipe(counting.plan(), result.drill(), points);
  summary.total = waiting.size();
  for (const run::DrillTally::Calls& calls : result.drill().calls()) {
    summary.kinds += calls.step() > 1 ? 1 : 0;
    summary.operations += calls.step() > 1 ? calls.count() : 0;
  }
  WorkerPoolOptions pool = options.pool;
  pool.tasks_per_child = 1;
  // A round ends with fewer points than it began with, unless its plans do not even reach their first ones.
  for (size_t before = SIZE_MAX; !waiting.empty() && waiting.size() < before && !options.ShouldStop();) {
    before = waiting.size();
    std::vector<Trial> trials;
    for (auto first = waiting.begin(); first != waiting.end();) {
      const auto last = first + std::min<std::ptrdiff_t>(kPointsPerPlan, waiting.end() - first);
      trials.push_back(TrialOfPoints(counting, {std::exchange(first, last), last}));
    }
    waiting.clear();
    absl::Status past_limit;
    const auto done = [&](uint64_t number, const TrialReport& ran) {
      const TrialReport report = Attributed(trials[number], ran);
      if (report.result().is_past_limit()) past_limit = ErrorOf(report.result());
      std::ranges::move(CountPoints(trials[number], report.result(), &summary), std::back_inserter(waiting));
      if (IsFailure(report.result())) on_finding(trials[number], report.result());
      options.Tell({.what = "points", .done = summary.tried, .total = summary.total, .findings = summary.findings});
    };
    const absl::Status status =
        RunMany(pool, {.next = NumbersBelow(trials.size()),
                       .run = [&](uint64_t number) { return RunTrial(trials[number], recorded); },
                       .done = done,
                       .go_on = [&] { return past_limit.ok() && !options.ShouldStop(); }});
    if (!status.ok()) return status;
    if (!past_limit.ok()) return past_limit;
  }
  return summary;
}

}  // namespace holdfast::campaign
