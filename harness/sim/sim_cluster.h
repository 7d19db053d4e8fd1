// A simulated cluster: a pure function of (plan, binary). Nodes, network, disks and clients live on one event queue, in
// one thread; virtual time moves only while RunUntil runs.
//
// This class puts the parts together: machines (sim_node.h), network, clients, faults (sim_faults.h), crashes at exact
// points (armed_crashes.h), and the checks after every event (group_watch.h). Two runs of one plan must agree on its
// digests.
//
// Loop rule: single-threaded; calls from inside callbacks are fine.

#ifndef HARNESS_SIM_SIM_CLUSTER_H_
#define HARNESS_SIM_SIM_CLUSTER_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "harness/cluster/moments.h"
#include "harness/cluster/replicas.h"
#include "harness/intree/intree_cluster.h"
#include "harness/sim/armed_crashes.h"
#include "harness/sim/audit/auditor.h"
#include "harness/sim/disk_reader.h"
#include "harness/sim/edge_log.h"
#include "harness/sim/event_queue.h"
#include "harness/sim/group_watch.h"
#include "harness/sim/sim_clients.h"
#include "harness/sim/sim_faults.h"
#include "harness/sim/sim_groups.h"
#include "harness/sim/sim_network.h"
#include "harness/sim/sim_node.h"

namespace holdfast::sim {

struct SimOptions {
  // Added to every reading of a node's clock and to its timers; null in all but the test of the self-check, see
  // SimClock.
  std::function<int64_t()> clock_skew_us = nullptr;
  // It is false only in tests of crash points, whose planted bugs the audit would find without any crash.
  bool audits = true;
};

class SimCluster final : public IntreeCluster,
                         public Replicas,
                         public Moments,
                         private SimNodeHost,
                         private NetworkSink {
 public:
  // InvalidArgument: a plan that no cluster can be made of. The observer outlives the cluster.
  static absl::StatusOr<std::unique_ptr<SimCluster>> Create(const plan::Plan& plan, ClusterObserver* observer,
                                                            SimOptions options = {});
  ~SimCluster() override;

  // --- Cluster
  absl::Status Start() override;
  int64_t NowUs() const override { return queue_.now_us(); }
  void RunUntil(int64_t time_us, const std::function<bool()>& stop) override;
  void At(int64_t time_us, std::function<void()> callback) override;
  void ExtendDeadlines(int64_t deadline_us) override;
  void Abandon(uint32_t session) override;
  bool IsUp(uint32_t node) const override;
  absl::Status Crash(uint32_t node, fault::Crash::Kind kind, uint64_t salt) override;
  absl::Status Restart(uint32_t node) override;
  absl::Status Pause(uint32_t node) override;
  void Resume(uint32_t node) override;
  // Returns a last draw from everything that the run did.
  uint64_t FinalDraw() const override;
  Network* network() override { return &faults_; }
  Disks* disks() override { return &faults_; }
  Clocks* clocks() override { return &faults_; }
  Probes* probes() override { return &crashes_; }
  CrashPoints* crash_points() override { return &crashes_; }
  Replicas* replicas() override { return this; }
  Moments* moments() override { return this; }

  // --- IntreeCluster
  sut::Session* SessionOf(uint32_t number) override { return &clients_.session(number); }
  int64_t SessionUs(int64_t time_us) const override { return time_us; }
  void SendMaintenance(uint32_t node, uint32_t object, const sut::proto::Maintenance& maintenance) override;
  uint64_t NodeClockUs(int64_t time_us) const override {
    return static_cast<uint64_t>(SimClock::kNodeEpochUs + time_us);
  }
  std::optional<uint32_t> LeaderOf(uint32_t object) const override { return groups_.LeaderOf(object); }
  std::vector<uint32_t> GroupOf(uint32_t object) const override { return groups_.MembersOf(object); }
  absl::StatusOr<std::vector<uint32_t>> MembersOf(uint32_t object) const override { return groups_.PlacesOf(object); }
  bool ChangesGroups() const override { return groups_.AreChanging(); }
  std::vector<uint32_t> NodesOf(uint32_t object) const override { return auditor_.NodesOf(lines_.Present(object).id); }
  absl::StatusOr<SnapshotCopy> CopySnapshot(const SnapshotPlace& place) override;
  absl::Status PlaceSnapshot(const SnapshotPlace& place, const DirectoryFiles& files) override;

  // --- Replicas
  check::Inspection Inspect() override;
  check::Inspection InspectReplica(const check::ReplicaName& replica) override;
  bool IsQuiet() const override { return groups_.AreQuiet(); }
  std::vector<std::string> WhyNotQuiet() const override { return groups_.WhyNotQuiet(); }
  Audited Audit(std::optional<int64_t> healed_us) override;

  // --- Moments
  uint64_t EventCount() const override { return queue_.events_run() - first_event_; }
  void AfterEvent(uint64_t number, std::function<void()> callback) override;
  std::vector<int64_t> StampsUs(bool with_writes) const override;
  const std::vector<Edge>& Edges() const override { return edges_.edges(); }
  void DrawDelaysAnew(uint64_t salt) override { network_.DrawAnew(salt); }
  void EndPlantedBugs() override { planted_bugs_ended_ = true; }
  std::string NodeText(uint32_t node) const override;

  // --- For summaries and tests.
  // Depends on the order, time and owner of all events, and on all deliveries, so far.
  uint64_t Digest() const;
  const NetworkCounters& network_counters() const { return network_.counters(); }
  uint64_t events_run() const { return queue_.events_run(); }
  const SimNode& node(uint32_t number) const { return *nodes_[number - 1]; }
  SimFileSystem& disk(uint32_t node) { return nodes_[node - 1]->disk(); }
  const SimGroups& groups() const { return groups_; }

 private:
  SimCluster(const plan::Plan& plan, const sut::NodeOptions& node_options, ClusterObserver* observer,
             SimOptions options);

  // --- SimNodeHost
  void OnNodeProbe(SimNode& node, sut::Probe probe, sut::TabletId tablet) override;
  PointFate OnNodeMutation(SimNode& node, bool writes) override { return crashes_.OnMutation(node, writes); }
  PointFate OnNodeRead(SimNode& node) override { return crashes_.OnRead(node); }
  void OnNodeDelivery(SimNode& node) override { crashes_.OnDelivery(node); }
  void OnNodeDiskStruck(SimNode& node, faults::DiskEffect effect) override {
    observer_->OnDiskStruck(node.id().value, effect == faults::DiskEffect::kLatency);
  }
  void OnNodeTorn(SimNode& node) override { crashes_.OnTorn(node); }
  void OnNodeAfterDiskError(SimNode& node, uint64_t failed, uint64_t next) override {
    edges_.OnAfterDiskError(node.id(), failed, next);
  }
  void OnNodeSending(SimNode& node, sut::TabletId tablet, const sut::raft::Message& message) override {
    if (is_observed_) watch_.OnSending(node, tablet, message);
  }
  void OnNodeRecovered(SimNode& node, sut::TabletId tablet, sut::ReplicaId replica, sut::OpId applied) override;
  void OnNodeBegun(SimNode& node, const sut::ApplyObserver::Applied& applied) override;
  void OnNodeApplied(SimNode& node, const sut::ApplyObserver::Applied& applied) override;
  void OnNodeInstalled(SimNode& node, sut::TabletId tablet, sut::OpId op) override;
  void OnNodeDied(SimNode& node, const std::string& why) override;
  void OnNodeFatal(SimNode& node, const std::string& reason) override;
  // --- NetworkSink
  void Deliver(sut::NodeId to, std::string envelope) override;
  void DeliverFromClient(sut::NodeId to, std::string envelope) override;
  void DeliverDamaged(sut::NodeId to, std::string envelope) override;

  static NodeLife LifeOf(const SimNode& node) { return {node.id().value, node.incarnation()}; }
  std::string PathOf(const SnapshotPlace& place) const;

  ClusterObserver* const observer_;
  const bool audits_;
  EventQueue queue_;
  SimNetwork network_;
  SimGroups::Nodes nodes_;
  std::vector<std::unique_ptr<DiskReader>> disk_readers_;  // by node
  SimClients clients_;
  SimGroups groups_;
  SimFaults faults_;
  ArmedCrashes crashes_;
  GroupWatch watch_;
  EdgeLog edges_{&ids_, &queue_};
  Auditor auditor_{&plan_, &ids_, &nodes_, this};
  bool is_observed_ = true;  // Until the audit, the observer and the watch hear what the nodes do.
  bool started_ = false;
  uint64_t first_event_ = 0;  // how many events Start took
  std::multimap<uint64_t, std::function<void()>> after_events_;
};

}  // namespace holdfast::sim

#endif  // HARNESS_SIM_SIM_CLUSTER_H_
