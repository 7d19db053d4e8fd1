// Everything that is known of one kind of fault, in one place.
//
// A kind has a message with its fault model (*.proto), and a class of the interface FaultKind that checks it, puts it
// into words, makes it up, and lets it strike. fault_kinds.cc lists them all. This folder knows nothing of the harness:
// what a kind needs of a plan and of a cluster are the interfaces below, and the harness implements them.

#ifndef FAULTS_FAULT_KIND_H_
#define FAULTS_FAULT_KIND_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "faults/disk_fault.h"
#include "faults/disk_rot.h"
#include "faults/fault.pb.h"
#include "faults/fault_text.h"
#include "faults/link_rule.h"

namespace holdfast::faults {

// The ability that a system must have before random plans ask it for a fault.
enum class Need : uint8_t {
  kNothing,
  kPowerLoss,
  kPause,
  kPartition,
  kSlowLink,
  kWeather,
  kDiskFault,
  kClockFault,
  kChangeReplicas,
  kSingleMessages,  // The network sees each message, and knows its kind.
};

// The plan that a fault stands in, while it is checked. Every check returns InvalidArgument with the reason.
class PlanRules {
 public:
  virtual ~PlanRules() = default;
  virtual uint32_t nodes() const = 0;
  virtual uint32_t clients() const = 0;
  virtual absl::Status CheckTarget(const fault::Target& target) const = 0;
  virtual absl::Status CheckDelay(const char* field, uint64_t us) const = 0;
  virtual absl::Status CheckMessageKind(const std::string& kind) const = 0;
  // Bytes of a disk are lost without an error. The plan remembers it, since not everything goes together with that.
  virtual absl::Status CheckDamage() = 0;
  // All that this node has on its disk is lost. REQUIRES: it is a node of the plan.
  virtual absl::Status CheckLossOfDisk(uint32_t node) = 0;
};

// Random choices for a fault that is made up. A plan leaves out some variants of faults, so that others have more room.
class Choices {
 public:
  enum class Variant : uint8_t { kProcessDeath, kPowerLoss, kRestartLoop, kOneWayPartition, kShapedPartition };

  virtual ~Choices() = default;
  virtual uint32_t nodes() const = 0;
  virtual bool Allows(Variant variant) const = 0;
  virtual uint64_t Between(uint64_t min, uint64_t max) = 0;  // both included
  virtual bool Chance(uint32_t permille) = 0;
  virtual fault::Target AnyTarget() = 0;
  virtual std::string AnyMessageKind() = 0;
  // Some of the clients, but not all; none if there is only one.
  virtual std::vector<uint32_t> SomeClients() = 0;
};

// The cluster that a fault strikes, at the moment of its step and as long as the fault lasts. What the cluster can't do
// is noted with the run's verdict.
class Injector {
 public:
  virtual ~Injector() = default;
  virtual uint32_t nodes() const = 0;
  virtual uint32_t clients() const = 0;
  virtual uint64_t salt() const = 0;  // randomness of the step
  // The node that the target means now; nullopt if there is none.
  virtual std::optional<uint32_t> NodeOf(const fault::Target& target) const = 0;
  virtual bool IsUp(uint32_t node) const = 0;
  // The step does nothing, for this reason.
  virtual void HasNoEffect(const std::string& reason) = 0;
  // Calls `then` after this time, unless all faults have ended before.
  virtual void After(uint64_t delay_us, std::function<void()> then) = 0;

  // In all times below, 0 means that the fault lasts until all faults end.
  virtual void Crash(uint32_t node, fault::Crash::Kind kind, uint64_t salt, uint64_t restart_after_us) = 0;
  virtual void Restart(uint32_t node) = 0;
  virtual void Pause(uint32_t node, const fault::Pause& pause) = 0;
  virtual void DisturbClock(uint32_t node, const fault::Clock& clock) = 0;
  // `shown_as`: one of the names of FaultKind::effects.
  virtual void Impose(const Links& links, const LinkRule& rule, const std::string& shown_as,
                      uint64_t heal_after_us) = 0;
  virtual void RepeatRequests(uint32_t node, uint32_t each) = 0;
  virtual void BreakDisk(uint32_t node, const DiskFault& fault, uint64_t heal_after_us) = 0;
  virtual void RotDisk(uint32_t node, const DiskRot& rot) = 0;
  // Takes away all that the node has on its disk, and has its replicas replaced.
  virtual void LoseDisk(const fault::DiskLoss& loss) = 0;
};

// Returns the same as Injector::NodeOf. If there is no such node, the step is noted as one that had no effect.
inline std::optional<uint32_t> NodeOrNoEffect(const fault::Target& target, Injector* injector) {
  const std::optional<uint32_t> node = injector->NodeOf(target);
  if (!node) injector->HasNoEffect("no node was its target at that moment");
  return node;
}

class FaultKind {
 public:
  using Case = fault::Fault::KindCase;
  // One form of the fault, which reports count by itself.
  struct Effect {
    std::string name;  // "power-loss"
    Need need = Need::kNothing;
  };

  virtual ~FaultKind() = default;
  // The field of fault::Fault that belongs to this kind. In all calls below, `fault` has this field.
  virtual Case field() const = 0;
  // Empty if another kind lists them.
  virtual std::vector<Effect> effects() const { return {}; }
  // The word for it where causes of failures are grouped. One defect shows after a crash, a pause or a partition alike:
  // each makes a replica late or a leader new.
  virtual std::string_view group() const { return "disturbance"; }

  // --- In plans.
  // `waits`: the step waits for a probe, so that the fault may name no node.
  virtual absl::Status Check(const fault::Fault& fault, bool waits, PlanRules* plan) const = 0;
  virtual std::string Text(const fault::Fault& fault, Words words) const = 0;
  // Returns whether it names no node. Then it strikes the one that hits the probe, which AimAt makes its target.
  virtual bool NamesNobody(const fault::Fault& /*fault*/) const { return false; }
  virtual void AimAt(const fault::Target& /*target*/, fault::Fault* /*fault*/) const {}
  // Returns whether bytes of a disk are lost without an error.
  virtual bool IsDamage(const fault::Fault& /*fault*/) const { return false; }
  // Makes it a simpler fault of the same kind, for minimising.
  virtual void Simplify(fault::Fault* /*fault*/) const {}
  // Returns how often random plans choose this kind among all; 0: only where a profile or a theme asks for it.
  virtual uint32_t weight() const { return 0; }
  // Makes up a fault. REQUIRES: weight() > 0, or the kind says that it can.
  virtual void Draw(Choices* /*choices*/, fault::Fault* /*fault*/) const {}

  // --- In a run.
  virtual void Strike(const fault::Fault& fault, Injector* injector) const = 0;
};

}  // namespace holdfast::faults

#endif  // FAULTS_FAULT_KIND_H_
