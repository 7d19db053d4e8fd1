// Holds a simulated cluster to the promises of its own API; see Replicas::Audit.
//
// During the plan it only watches, and remembers the first broken promise:
// - What the master says is true of the tablets (claims.h), and keeps its own rules (catalogue_watch.h).
// - A replica that has made a snapshot or taken over a store has synced its files, also those that were placed by hand.
// - Stamps follow what clients have seen (stamp_watch.h).
// - No snapshot times out in a cluster that has been healthy for long enough.
// Afterwards the cluster must finish its own work (debts.h), and some plans end with a tour of the API (tour.h).
//
// The complaints of its violations are a part of the ids of causes, so they keep their words. One thread.

#ifndef HARNESS_SIM_AUDIT_AUDITOR_H_
#define HARNESS_SIM_AUDIT_AUDITOR_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "harness/cluster/cluster.h"
#include "harness/cluster/replicas.h"
#include "harness/sim/audit/catalogue_watch.h"
#include "harness/sim/audit/stamp_watch.h"
#include "harness/sim/audit/tablet_logs.h"
#include "harness/sim/sim_groups.h"
#include "sut/client/session.h"

namespace holdfast::sim {

class Auditor {
 public:
  // All of them outlive the auditor.
  Auditor(const plan::Plan* plan, const PlanIds* ids, const SimGroups::Nodes* nodes, Cluster* cluster)
      : plan_(*plan), nodes_(*nodes), cluster_(cluster), stamp_watch_(ids, &logs_) {}

  // --- What nodes report; see SimNodeHost.
  void OnRecovered(sut::TabletId tablet, sut::ReplicaId replica) { logs_.OnOpened(tablet, replica); }
  void OnBegun(const SimNode& node, const sut::ApplyObserver::Applied& applied);
  void OnApplied(const SimNode& node, const sut::ApplyObserver::Applied& applied);
  void OnProbe(const SimNode& node, sut::Probe probe, sut::TabletId tablet);
  // An event of the node has ended.
  void OnEvent(const SimNode& node);

  // --- What clients send and receive.
  void OnSent(const std::string& envelope);
  void OnArriving(const SimNode& node, const std::string& envelope);
  void OnReplied(const sut::proto::Reply& reply) { Note(stamp_watch_.OnReplied(reply)); }

  // Keeps the violation, if it is the first one.
  void Note(std::optional<check::Violation> violation);

  // Lets time pass, and sends requests. REQUIRES: no fault has struck since `healed_us`, and none will.
  void Examine(int64_t healed_us, sut::Session* session);

  // Starts a node that has gone down during Examine.
  void RestartAt(int64_t time_us, SimNode* node);

  const Replicas::Audited& result() const { return result_; }
  const TabletLogs& logs() const { return logs_; }
  // Returns the nodes of the tablet's group in the newest catalogue that listed it, even if no master is up.
  std::vector<uint32_t> NodesOf(sut::TabletId tablet) const;

 private:
  // The master has given up a snapshot at the end of this time, in which no node had anything else to do.
  struct Failure {
    int64_t calm_since_us = 0;
    int64_t at_us = 0;
    bool keeps_history = false;
  };

  void OnCatalogue(const sut::CatalogueState& catalogue);
  void RequireSynced(const SimNode& node, const std::string& kind, const std::string& directory);
  void RequireAllSynced(const SimNode& node, const sut::Replica& replica);
  void JudgeFailures(int64_t healed_us, const sut::NodeOptions& options);
  void AwaitDebts();
  void CutPowerSoon();
  bool IsTourPossible(const sut::NodeOptions& options) const;

  const plan::Plan& plan_;
  const SimGroups::Nodes& nodes_;
  Cluster* const cluster_;
  TabletLogs logs_;
  CatalogueWatch catalogue_watch_;
  StampWatch stamp_watch_;
  std::map<std::pair<sut::NodeId, sut::TabletId>, sut::OpId> begun_;  // the last snapshot operation of each replica
  sut::Index catalogue_index_;                                        // of the newest catalogue
  bool is_catalogue_due_ = false;                                     // The running event has made a newer one.
  std::map<std::string, std::vector<uint32_t>> nodes_of_tablet_;
  int64_t calm_since_us_ = 0;
  std::map<sut::SnapshotId, int64_t> creating_since_us_;
  std::vector<Failure> failures_;
  Replicas::Audited result_;
};

}  // namespace holdfast::sim

#endif  // HARNESS_SIM_AUDIT_AUDITOR_H_
