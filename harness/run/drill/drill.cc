#include "harness/run/drill/drill.h"

#include <iterator>

namespace holdfast::run {

Result RunDrill(const plan::Plan& plan, const RunnerOptions& options, DrillSite* site) {
  DrillRecord record(site);
  record.Begin(plan, options);
  DrillSteps(&record).RunToEnd();
  return record.Conclude();
}

Result SharedDrills::Run(const plan::Plan& plan, const RunnerOptions& options, Sharing sharing) {
  record_.Begin(plan, options);
  if (Saved* const saved = Reach(sharing.steps)) {
    DrillSteps steps = saved->steps;
    if (sharing.saves_restores) steps.SaveRestoresWith(&saved->restores);
    steps.RunToEnd();
  }
  return record_.Conclude();
}

SharedDrills::Saved* SharedDrills::Reach(uint32_t shared_steps) {
  if (record_.has_stopped()) return nullptr;
  if (saved_.empty()) {
    if (Save(0, DrillSteps(&record_)) == nullptr) return nullptr;
  } else {
    const Saved& nearest = std::prev(saved_.upper_bound(shared_steps))->second;
    record_.ReturnTo(nearest.history);
    record_.Note(record_.site().ReturnToState(nearest.site_state));
  }
  auto& [steps_before, nearest] = *std::prev(saved_.upper_bound(shared_steps));
  if (steps_before == shared_steps) return record_.has_stopped() ? nullptr : &nearest;
  DrillSteps steps = nearest.steps;
  steps.RunUpTo(shared_steps);
  return Save(shared_steps, steps);
}

SharedDrills::Saved* SharedDrills::Save(uint32_t shared_steps, const DrillSteps& steps) {
  if (record_.has_stopped()) return nullptr;
  const absl::StatusOr<uint32_t> state = record_.site().SaveState();
  if (!record_.Note(state.status())) return nullptr;
  return &saved_.emplace(shared_steps, Saved{*state, record_.history(), steps}).first->second;
}

}  // namespace holdfast::run
