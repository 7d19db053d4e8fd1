// Steps that wait for a probe, other than crashes. A step is armed when it is due, and carried out once the probe has
// been hit as often as the step asks. It is given up after its deadline, or when the run heals. It delays no other
// step.
//
// The step follows its probe at the same moment of cluster time, as an event of its own, so that the node first
// finishes what it was doing. Only a crash can strike in the middle of that, and the cluster itself does it
// (Probes::ArmProbeCrash). So can a fault of a disk with When::at_once, since arming it runs no code of the node. One
// thread.

#ifndef HARNESS_RUN_STEPS_TRIGGERS_H_
#define HARNESS_RUN_STEPS_TRIGGERS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>

#include "harness/plan/plan.pb.h"
#include "harness/run/run_context.h"

namespace holdfast::run {

class Triggers {
 public:
  using CarryOut = std::function<void(const plan::Step& step, uint32_t number)>;
  // The context outlives this object.
  Triggers(RunContext* run, CarryOut carry_out);

  // REQUIRES: the step waits for a probe.
  void Arm(const plan::Step& step, uint32_t number);
  void OnProbe(uint32_t node, uint32_t probe, std::optional<uint32_t> object = std::nullopt);
  // Gives up all steps that still wait, and notes that.
  void GiveUpAll();

 private:
  struct Trigger {
    uint32_t probe;
    std::optional<uint32_t> node;  // nullopt: any
    uint32_t nth = 1;
    uint32_t hits = 0;  // so far
    plan::Step step;
  };
  static constexpr int64_t kDeadlineUs = 10'000'000;

  // Returns whether the hit is one of those that the trigger counts.
  bool IsFor(const Trigger& trigger, uint32_t node, uint32_t probe, std::optional<uint32_t> object) const;
  void Fire(const Trigger& trigger, uint32_t number, uint32_t node);
  void GiveUp(uint32_t number);

  RunContext* const run_;
  const CarryOut carry_out_;
  std::map<uint32_t, Trigger> armed_;  // by the number of the step
};

}  // namespace holdfast::run

#endif  // HARNESS_RUN_STEPS_TRIGGERS_H_
