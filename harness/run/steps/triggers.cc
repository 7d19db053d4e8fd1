#include "harness/run/steps/triggers.h"

#include <algorithm>
#include <utility>

#include "harness/plan/steps/fields.h"
#include "harness/run/steps/step_objects.h"

namespace holdfast::run {

Triggers::Triggers(RunContext* run, CarryOut carry_out) : run_(run), carry_out_(std::move(carry_out)) {}

void Triggers::Arm(const plan::Step& step, uint32_t number) {
  const plan::When& when = step.when();
  Trigger trigger{.probe = *run_->system.ProbeNumber(when.probe()),
                  .node = std::nullopt,
                  .nth = std::max(1u, when.nth()),
                  .step = step};
  if (when.has_target()) {
    trigger.node = TargetOf(*run_, when.target(), number);
    if (!trigger.node) return;
  }
  armed_.emplace(number, std::move(trigger));
  const int64_t deadline_us = when.deadline_us() > 0 ? static_cast<int64_t>(when.deadline_us()) : kDeadlineUs;
  run_->cluster->At(run_->cluster->NowUs() + deadline_us, [this, number] { GiveUp(number); });
}

void Triggers::GiveUpAll() {
  while (!armed_.empty()) GiveUp(armed_.begin()->first);
}

void Triggers::GiveUp(uint32_t number) {
  const auto missed = armed_.extract(number);
  if (missed.empty() || missed.mapped().hits >= missed.mapped().nth) return;
  const Trigger& trigger = missed.mapped();
  run_->notes.Missed(number, run_->system.probes[trigger.probe].name, trigger.nth, trigger.hits);
  Counters* counters = run_->result.mutable_counters();
  counters->set_triggers_missed(counters->triggers_missed() + 1);
}

bool Triggers::IsFor(const Trigger& trigger, uint32_t node, uint32_t probe, std::optional<uint32_t> object) const {
  if (trigger.probe != probe || trigger.node.value_or(node) != node) return false;
  const plan::When& when = trigger.step.when();
  return !when.has_of() || (object && IsTablet(run_->plan.shape(), *object, when.of().table(), when.of().tablet()));
}

void Triggers::OnProbe(uint32_t node, uint32_t probe, std::optional<uint32_t> object) {
  if (run_->is_healing) return;
  for (auto it = armed_.begin(); it != armed_.end();) {
    auto& [number, trigger] = *it;
    if (IsFor(trigger, node, probe, object) && ++trigger.hits >= trigger.nth) Fire(trigger, number, node);
    const bool is_done = trigger.hits >= trigger.nth + std::max(1U, trigger.step.when().times()) - 1;
    it = is_done ? armed_.erase(it) : std::next(it);
  }
}

void Triggers::Fire(const Trigger& trigger, uint32_t number, uint32_t node) {
  plan::Step step = trigger.step;
  const bool at_once = step.when().at_once();
  if (at_once) {
    fault::Disk* const disk = step.mutable_fault()->mutable_disk();
    disk->set_nth(std::max(1U, disk->nth()) + (trigger.hits - trigger.nth) * step.when().changes_later());
  }
  step.clear_when();
  fault::Target target;
  target.set_node(node);
  plan::AimAtProbe(target, &step);
  auto carry_out = [this, number, step = std::move(step)] {
    if (run_->is_healing || IsStopped(*run_)) return;
    Counters* counters = run_->result.mutable_counters();
    counters->set_triggers_met(counters->triggers_met() + 1);
    carry_out_(step, number);
  };
  at_once ? carry_out() : run_->cluster->At(run_->cluster->NowUs(), std::move(carry_out));
}

}  // namespace holdfast::run
