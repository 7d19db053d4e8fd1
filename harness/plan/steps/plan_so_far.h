// The plan that a step stands in, while it is checked: its header, and what the steps before it have made.

#ifndef HARNESS_PLAN_STEPS_PLAN_SO_FAR_H_
#define HARNESS_PLAN_STEPS_PLAN_SO_FAR_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "faults/fault_kind.h"
#include "harness/plan/capabilities.h"
#include "harness/plan/plan.pb.h"
#include "harness/plan/tablet_map.h"

namespace holdfast::plan {

inline constexpr uint64_t kGapUsMax = 60'000'000;
inline constexpr size_t kKeyBytesMax = 4096;
inline constexpr int kBatchMutationsMax = 1000;

// Replicas of the master's group.
inline uint32_t MasterCount(const Shape& shape) { return shape.masters() == 0 ? shape.nodes() : shape.masters(); }

// Returns InvalidArgument unless the field `name` has a value from `min` to `max`.
absl::Status CheckRange(const char* name, uint32_t value, uint32_t min, uint32_t max);

// Every check returns InvalidArgument with the reason.
class PlanSoFar final : public faults::PlanRules {
 public:
  // REQUIRES: `checked` and `system_under_test` outlive this object; the header of the plan is valid.
  PlanSoFar(const Plan& checked, const Capabilities& system_under_test)
      : plan(checked), system(system_under_test), map(system, plan.shape()) {}

  uint32_t nodes() const override { return plan.shape().nodes(); }
  uint32_t clients() const override { return plan.clients(); }
  absl::Status CheckClient(uint32_t client) const;
  absl::Status CheckTablet(uint32_t table, uint32_t tablet) const;
  // The tables that a snapshot is of: there is one, and none twice.
  absl::Status CheckTables(const google::protobuf::RepeatedField<uint32_t>& tables) const;
  absl::Status CheckTarget(const fault::Target& target) const override;
  // As CheckTarget, and it is a replica of a tablet. `what` needs it.
  absl::Status CheckReplica(const char* what, const fault::Target& target) const;
  absl::Status CheckDelay(const char* field, uint64_t us) const override;
  absl::Status CheckMessageKind(const std::string& kind) const override;
  absl::Status CheckKey(const std::string& key) const;
  absl::Status CheckValue(const std::string& value) const;
  absl::Status CheckDamage() override;
  absl::Status CheckLossOfDisk(uint32_t node) override;
  // Replicas of a tablet, or of the master.
  uint32_t GroupSize(bool master) const;

  // What a plan can't do together with changes of groups, unless it is for safety only. Each step that does one of
  // these says so.
  enum class Deed : uint8_t { kDamageDisk, kPlaceFiles, kChangeGroup, kLoseDisk };
  absl::Status Note(Deed deed);

  const Plan& plan;
  const Capabilities& system;
  const TabletMap map;

  bool is_fault_at_probe = false;  // The present step is a fault that waits for a probe.

  // --- What earlier steps have made. Each kind of step adds its own.
  std::map<uint32_t, int> snapshots = {};  // with the number of their tables
  std::set<uint32_t> with_history = {};    // of these, those that keep it
  std::map<uint32_t, int> exports = {};    // with the number of their tables
  std::set<uint32_t> restorations = {};
  std::set<uint32_t> schedules = {};

 private:
  std::set<Deed> deeds_;
};

}  // namespace holdfast::plan

#endif  // HARNESS_PLAN_STEPS_PLAN_SO_FAR_H_
