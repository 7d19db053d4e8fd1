// Faults of a drafted plan. What a kind that the plan's swarm has switched off would do is left out, or another kind
// does it.
//
// Themes choose whom to strike and for how long. How a kind of fault is made up otherwise stands beside the kind
// (faults/fault_kind.h).

#ifndef HARNESS_PLAN_GENERATE_FAULT_DRAFT_H_
#define HARNESS_PLAN_GENERATE_FAULT_DRAFT_H_

#include <cstdint>
#include <string>
#include <vector>

#include "faults/fault_kind.h"
#include "harness/plan/generate/draft_terms.h"
#include "harness/plan/generate/profile.h"

namespace holdfast::plan {

class Draft;

class FaultDraft final : private faults::Choices {
 public:
  // The draft outlives this object.
  explicit FaultDraft(Draft* draft) : draft_(draft) {}

  bool can_crash() const;
  bool can_partition() const;

  // These return whether the fault was put in.
  bool Crash(uint64_t at_us, fault::Target target, Range restart_after_us);
  bool CrashAll(uint64_t at_us, Range restart_after_us);
  // Adds a crash at the hit of one of the probes, on any node or on one that is drawn. The node that hits it crashes.
  bool CrashWhen(uint64_t at_us, ProbeNames probes, Range restart_after_us);
  // The same, but the node may also be cut off or paused, or a leader moves.
  bool TroubleWhen(uint64_t at_us, ProbeNames probes, Range over_after_us);
  bool PowerLoss(uint64_t at_us, fault::Target target, Range restart_after_us);
  bool CrashLoop(uint64_t at_us, fault::Target target, Range restart_after_us);
  bool CrashInTurn(uint64_t at_us, Range stagger_us);
  bool Partition(uint64_t at_us, fault::Target side, Range heal_after_us);
  // Cuts off the target, and these clients with it, from the rest.
  bool Isolate(uint64_t at_us, fault::Target side, std::vector<uint32_t> clients_inside, Range heal_after_us);
  // Adds a ring or a bridge, whichever the shape admits.
  bool OddPartition(uint64_t at_us, Range heal_after_us);
  bool SlowLink(uint64_t at_us, fault::Target from, fault::Target to, Range heal_after_us);
  bool Weather(uint64_t at_us, fault::Weather weather);
  bool Pause(uint64_t at_us, fault::Target target, Range resume_after_us);
  // Adds a clock that is wrong for a while.
  bool WrongClock(uint64_t at_us, fault::Target target);
  // Adds a crash, a partition or a pause, whichever the plan may use.
  bool TakeAway(uint64_t at_us, fault::Target target, Range back_after_us);
  // Adds a fault of any kind.
  bool AnyFault(uint64_t at_us);

  // --- These name a fault by its effect, as harness/plan/pairs.h does.
  bool CanStrike(const std::string& effect) const;
  // Adds a fault that strikes the node at the probe. REQUIRES: CanStrike.
  void StrikeWhen(uint64_t at_us, const std::string& effect, const When& when);
  // Adds a fault that its kind makes up. REQUIRES: CanStrike, and the kind can do that.
  fault::Fault* Strike(uint64_t at_us, const std::string& effect);
  // Cuts the node off at one of the probe's later hits, for longer than others wait for it.
  void BreakOffWhen(uint64_t at_us, const std::string& probe);

 private:
  // --- faults::Choices
  uint32_t nodes() const override;
  bool Allows(Variant variant) const override;
  uint64_t Between(uint64_t min, uint64_t max) override;
  bool Chance(uint32_t permille) override;
  fault::Target AnyTarget() override;
  std::string AnyMessageKind() override;
  std::vector<uint32_t> SomeClients() override;

  // Returns whether the plan may contain faults of this kind.
  bool AllowsKind(const faults::FaultKind& kind) const;
  fault::Partition::Kind DrawPartitionKind();

  void AddCrashAtProbe(uint64_t at_us, fault::Crash::Kind kind, When* when);

  Draft* const draft_;
  bool aims_at_probe_ = false;  // The next target is the node that hits the probe.
};

}  // namespace holdfast::plan

#endif  // HARNESS_PLAN_GENERATE_FAULT_DRAFT_H_
