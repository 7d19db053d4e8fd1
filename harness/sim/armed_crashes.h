// Crashes of simulated nodes at exact points: at the hit of a probe, at a mutation or a read of the disk, in the middle
// of a write, or before a message arrives.
//
// Each of them strikes once. The host of the nodes passes on what they report, and a node may be dead when that
// returns. Loop rule: single-threaded.

#ifndef HARNESS_SIM_ARMED_CRASHES_H_
#define HARNESS_SIM_ARMED_CRASHES_H_

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "harness/cluster/crash_points.h"
#include "harness/cluster/probes.h"
#include "harness/sim/event_queue.h"
#include "harness/sim/sim_node.h"
#include "sut/base/probe.h"

namespace holdfast::sim {

class ArmedCrashes final : public Probes, public CrashPoints {
 public:
  // Both outlive this object.
  ArmedCrashes(const std::vector<std::unique_ptr<SimNode>>* nodes, EventQueue* queue) : nodes_(*nodes), queue_(queue) {}

  // Points strike, and count, only from now on.
  void BeginPoints();
  // Returns whether any point was armed. It may strike after the faults of the plan have ended.
  bool has_had_points() const { return has_had_points_; }

  // --- Probes
  absl::StatusOr<uint64_t> ArmProbeCrash(const ProbeCrash& crash, std::function<void(uint32_t node)> struck) override;
  void DisarmProbeCrash(uint64_t id) override { probes_.erase(id); }
  std::vector<uint64_t> ProbeHits() const override { return {probe_hits_.begin(), probe_hits_.end()}; }

  // --- CrashPoints
  void ArmPointCrash(const PointCrash& crash, std::function<void()> struck) override;
  uint64_t PointCount(uint32_t node, PointKind point) const override;

  // --- What nodes report, see SimNodeHost.
  void OnProbe(SimNode& node, sut::Probe probe);
  SimNodeHost::PointFate OnMutation(SimNode& node, bool writes);
  SimNodeHost::PointFate OnRead(SimNode& node);
  void OnDelivery(SimNode& node) { StrikePoint(node, PointKind::kDelivery, node.delivery_count()); }
  void OnTorn(SimNode& node);

 private:
  struct ArmedProbe {
    ProbeCrash crash;
    std::function<void(uint32_t)> struck;
    // Once the probe was hit, if the crash comes some changes of the disk later: the number of that change.
    std::optional<uint64_t> at_mutation = {};
  };
  struct ArmedPoint {
    PointCrash crash;
    std::function<void()> struck;
  };
  // The probe of the crash was hit on this node: it dies now, or some changes of its disk later.
  void MeetProbe(SimNode& node, std::map<uint64_t, ArmedProbe>::iterator armed);
  void Strike(SimNode& node, std::map<uint64_t, ArmedProbe>::iterator armed);
  // Returns the crash that is armed at this point, if any. It is not armed any more, and its `struck` is going to be
  // called.
  std::optional<PointCrash> TakePoint(const SimNode& node, PointKind point, uint64_t count);
  void StrikePoint(SimNode& node, PointKind point, uint64_t count);

  const std::vector<std::unique_ptr<SimNode>>& nodes_;
  EventQueue* const queue_;
  bool points_begun_ = false;
  bool has_had_points_ = false;
  uint64_t last_id_ = 0;
  std::map<uint64_t, ArmedProbe> probes_;
  std::vector<ArmedPoint> points_;
  std::optional<PointCrash> tearing_;  // of the write that is being torn
  std::array<uint64_t, sut::kProbeCount> probe_hits_{};
};

}  // namespace holdfast::sim

#endif  // HARNESS_SIM_ARMED_CRASHES_H_
