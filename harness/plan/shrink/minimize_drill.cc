#include "harness/plan/shrink/minimize_drill.h"

#include <cstddef>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace holdfast::plan {
namespace {

using Drills = std::vector<Step>;

// Returns the steps with one thing less each, the last step's first.
std::vector<Drills> SmallerDrills(const Drills& steps) {
  std::vector<Drills> smaller;
  if (steps.size() > 2) smaller.push_back({steps.front(), steps.back()});
  for (const size_t length : {steps.size() / 2, size_t{1}}) {
    for (size_t end = steps.size(); length > 0 && length < steps.size() && end >= length; end -= length) {
      Drills& fewer = smaller.emplace_back(steps);
      fewer.erase(fewer.begin() + static_cast<std::ptrdiff_t>(end - length),
                  fewer.begin() + static_cast<std::ptrdiff_t>(end));
    }
  }
  for (size_t i = steps.size(); i-- > 0;) {
    const Drill& drill = steps[i].drill();
    const auto simpler = [&] { return smaller.emplace_back(steps)[i].mutable_drill(); };
    if (drill.changes() > 0) simpler()->clear_changes();
    if (drill.listing() != Drill::AS_STORED) simpler()->clear_listing();
    if (drill.fault() == Drill::NO_FAULT && drill.restore_fault() == Drill::NO_FAULT) continue;
    Drill* const unstruck = simpler();
    unstruck->clear_fault();
    unstruck->clear_restore_fault();
    unstruck->clear_call();
  }
  return smaller;
}

}  // namespace

RoundsResult MinimizeDrill(const Plan& plan, uint32_t failed_step, const RunPlans& run_plans) {
  RoundsResult smallest;
  smallest.plan = plan;
  Drills steps(plan.steps().begin(), plan.steps().end());
  std::vector<Drills> candidates = SmallerDrills(steps);
  if (failed_step > 0 && failed_step < steps.size()) {
    steps.resize(failed_step);
    candidates.insert(candidates.begin(), steps);
    if (steps.size() > 2) candidates.insert(candidates.begin(), {steps.front(), steps.back()});
  }
  std::set<std::string> tried;
  for (size_t next = 0; next < candidates.size(); ++next) {
    Plan smaller = plan;
    *smaller.mutable_steps() = {candidates[next].begin(), candidates[next].end()};
    if (!tried.insert(smaller.SerializeAsString()).second) continue;
    const std::vector<bool> failed = run_plans({smaller}, /*one_is_enough=*/true);
    if (failed.empty()) return smallest;
    ++smallest.runs;
    if (!failed.front()) continue;
    smallest.plan = std::move(smaller);
    // The loop passes over the first candidate, which is this plan.
    steps = candidates[next];
    candidates = SmallerDrills(steps);
    candidates.insert(candidates.begin(), steps);
    next = 0;
  }
  smallest.is_minimal = true;
  return smallest;
}

}  // namespace holdfast::plan
