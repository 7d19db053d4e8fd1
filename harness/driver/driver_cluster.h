// A system behind a driver as the neutral cluster that plans run against (harness/cluster/cluster.h).
//
// Each facet is an object of its own; this one has the core, the network, the watches and an operator's work. What the
// driver or this machine does not offer is null or Unimplemented, and is listed with the verdict.
//
// Thread rule: one thread, which outlives the object.

#ifndef HARNESS_DRIVER_DRIVER_CLUSTER_H_
#define HARNESS_DRIVER_DRIVER_CLUSTER_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "harness/cluster/cluster.h"
#include "harness/cluster/maintenance.h"
#include "harness/cluster/network.h"
#include "harness/cluster/system.h"
#include "harness/cluster/watches.h"
#include "harness/driver/driver_catalogue.h"
#include "harness/driver/driver_clients.h"
#include "harness/driver/driver_consumers.h"
#include "harness/driver/driver_loop.h"
#include "harness/driver/driver_replicas.h"
#include "harness/driver/driver_workloads.h"
#include "harness/driver/host/live_system.h"

namespace holdfast::driver {

class DriverCluster final : public Cluster, public Network, public Watches, public Maintenance {
 public:
  struct Options {
    int64_t speed = 1;  // how many times faster than real time cluster time passes
    bool has_workloads = false;
    std::string evidence_parent = {};  // of the folders that KeepEvidence makes; empty: it keeps nothing
  };
  // The observer outlives the cluster.
  DriverCluster(std::unique_ptr<LiveSystem> system, const Options& options, ClusterObserver* observer);
  ~DriverCluster() override;

  // --- Cluster
  absl::Status Start() override;
  absl::Status Stop() override;
  int64_t NowUs() const override { return loop_.NowUs(); }
  std::optional<int64_t> UnixUsAt(int64_t time_us) const override;
  void RunUntil(int64_t time_us, const std::function<bool()>& stop) override;
  void At(int64_t time_us, std::function<void()> callback) override { loop_.At(time_us, std::move(callback)); }
  int64_t RecoveryUsMax() const override;
  uint64_t Invoke(Call call, CallDone done) override { return clients_.Invoke(std::move(call), std::move(done)); }
  // A call lasts some seconds at most, whatever its deadline is.
  void ExtendDeadlines(int64_t) override {}
  void Abandon(uint32_t session) override { clients_.Abandon(session); }
  std::vector<std::string> ShownNames() const override { return shown_; }
  std::optional<uint32_t> Resolve(const fault::Target& target) const override;
  bool IsUp(uint32_t node) const override { return system_->nodes().IsUp(node); }
  absl::Status Crash(uint32_t node, fault::Crash::Kind kind, uint64_t salt) override;
  absl::Status Restart(uint32_t node) override;
  absl::Status Pause(uint32_t node) override;
  void Resume(uint32_t node) override;
  std::vector<std::string> Refused() const override { return system_->reduced(); }
  std::string LogEnds() const override;
  std::string KeepEvidence(const Evidence& evidence) override;

  holdfast::Network* network() override {
    return system_->network() == nullptr || system_->description().embedded() ? nullptr : this;
  }
  Disks* disks() override { return &system_->nodes().disks(); }
  Catalogue* catalogue() override { return HasSnapshots() ? &catalogue_ : nullptr; }
  Replicas* replicas() override { return &replicas_; }
  Watches* watches() override { return system_->description().watch() ? this : nullptr; }
  Leases* leases() override;
  Consumers* consumers() override { return system_->description().consumers() ? &consumers_ : nullptr; }
  Maintenance* maintenance() override { return this; }
  Workloads* workloads() override { return has_workloads_ ? &workloads_ : nullptr; }

  absl::Status Health() const override;
  std::string Stall() const override { return system_->stalls().Longest(); }

  // --- Network
  absl::Status Impose(uint64_t id, const Links& links, const faults::LinkRule& rule) override;
  void Mend(uint64_t id) override;
  absl::Status SetLatencies(const plan::World& world) override;

  // --- Watches
  uint64_t BeginWatch(const Watch& watch, std::function<void(const WatchEvent&)> on_event) override;
  void EndWatch(uint64_t id) override;

  // --- Maintenance
  void Maintain(uint32_t node, uint32_t object, MaintenanceKind kind) override;
  void MoveLeader(uint32_t object, uint32_t from, uint32_t to) override;

 private:
  using OnEvent = std::function<void(const WatchEvent&)>;
  bool HasSnapshots() const { return system_->description().snapshot().of() != Description::Snapshots::none; }
  absl::Status ApplyCuts();
  absl::Status LosePower(uint32_t node, uint64_t salt);
  std::string WithoutUserSecrets(const std::string& log) const;
  void NoticeEnds();
  // Some servers refuse all work after an error of their disk. An operator restarts them once it works again.
  void RestartAfterDiskError(uint32_t node);
  void LookForLeader();
  void BeforeRestore();
  void AfterRestore();
  bool StopsForRestores() const;
  bool HasMajority() const;
  uint32_t ChooseNode(uint64_t salt) const;
  void ReportNews(uint64_t id, const WatchNews& news);

  const std::unique_ptr<LiveSystem> system_;
  ClusterObserver* const observer_;
  DriverLoop loop_;
  DriverClients clients_;
  DriverConsumers consumers_;
  DriverCatalogue catalogue_;
  DriverReplicas replicas_;
  DriverWorkloads workloads_;
  const bool has_workloads_;
  const std::string evidence_parent_;
  std::set<uint32_t> without_power_;  // the nodes that lost it since the last restore
  std::map<uint64_t, Links> cuts_;
  std::map<uint64_t, OnEvent> watches_;  // by the id of the driver's call
  std::vector<std::string> shown_;
  uint32_t leader_ = 0;
  absl::Status health_;  // not ok: somebody else has ended a server
};

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_DRIVER_CLUSTER_H_
