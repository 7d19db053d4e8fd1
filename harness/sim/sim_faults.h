// Faults of a simulated cluster's network, disks and clocks. Each is passed on to the part that it strikes.

#ifndef HARNESS_SIM_SIM_FAULTS_H_
#define HARNESS_SIM_SIM_FAULTS_H_

#include <cstdint>
#include <memory>
#include <vector>

#include "harness/cluster/clocks.h"
#include "harness/cluster/disks.h"
#include "harness/cluster/network.h"
#include "harness/sim/sim_network.h"
#include "harness/sim/sim_node.h"

namespace holdfast::sim {

class SimFaults final : public Network, public Disks, public Clocks {
 public:
  // These medians hold if the plan does not set others.
  static constexpr int64_t kMessageDelayUs = 500;
  static constexpr int64_t kSyncUs = 300;
  static constexpr int64_t kJobUs = 1000;

  // Both outlive this object.
  SimFaults(const std::vector<std::unique_ptr<SimNode>>* nodes, SimNetwork* network)
      : nodes_(*nodes), network_(network) {}

  // --- Network
  absl::Status Impose(uint64_t id, const Links& links, const faults::LinkRule& rule) override;
  void Mend(uint64_t id) override { network_->Mend(id); }
  absl::StatusOr<size_t> RepeatRequests(uint32_t node, uint32_t each) override {
    return network_->RepeatRequests({node}, each);
  }
  absl::Status SetLatencies(const plan::World& world) override;

  // --- Disks
  absl::StatusOr<uint64_t> ArmDiskFault(uint32_t node, const faults::DiskFault& fault) override;
  void DisarmDiskFault(uint32_t node, uint64_t id) override { nodes_[node - 1]->DisarmDiskFault(id); }
  absl::StatusOr<uint64_t> RotDisk(uint32_t node, const faults::DiskRot& rot, uint64_t salt) override;
  absl::Status LoseDisk(uint32_t node) override;
  uint64_t DiskFaultsStruck(uint32_t node) const override { return nodes_[node - 1]->disk_faults().struck(); }
  bool IsDamaged(uint32_t node) const override { return nodes_[node - 1]->disk_damaged(); }

  // --- Clocks
  absl::Status DisturbClock(uint32_t node, const ClockError& error) override;

 private:
  absl::Status CheckNode(uint32_t node) const;

  const std::vector<std::unique_ptr<SimNode>>& nodes_;
  SimNetwork* const network_;
};

}  // namespace holdfast::sim

#endif  // HARNESS_SIM_SIM_FAULTS_H_
