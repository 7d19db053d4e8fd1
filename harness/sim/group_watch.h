// Checks after every event that the groups of a simulated cluster keep the rules of Raft and of the master, and reports
// the first violation of each group to the observer of the cluster.
//
// What only the simulator can see is checked here: the state of replicas after each event (sut/raft/invariants.h), what
// replicas promise against what is durable (durable_promises.h), and a master's memory against its store. Entries of
// the master's log are reported to the observer. Loop rule: single-threaded.

#ifndef HARNESS_SIM_GROUP_WATCH_H_
#define HARNESS_SIM_GROUP_WATCH_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "harness/cluster/cluster.h"
#include "harness/intree/plan_ids.h"
#include "harness/plan/plan.pb.h"
#include "harness/sim/durable_promises.h"
#include "harness/sim/event_queue.h"
#include "harness/sim/sim_node.h"
#include "sut/raft/invariants.h"
#include "sut/runtime/seams.h"
#include "sut/tablet/group_changes.h"

namespace sut {
class Replica;
}  // namespace sut

namespace holdfast::sim {

class GroupWatch {
 public:
  // Queue and observer outlive the watch.
  GroupWatch(const PlanIds& ids, const EventQueue* queue, ClusterObserver* observer);

  // An event of the node has ended.
  void OnEvent(SimNode& node);
  // The node has started: what its replicas know is what they found on their disk.
  void OnStarted(SimNode& node);
  // See ApplyObserver.
  void OnSending(SimNode& node, sut::TabletId tablet, const sut::raft::Message& message);
  void OnBegun(SimNode& node, const sut::ApplyObserver::Applied& applied);
  void OnApplied(SimNode& node, const sut::ApplyObserver::Applied& applied);
  // The node was inspected. `differences`: see InspectNode.
  void OnInspected(const SimNode& node, std::vector<std::string> differences);

 private:
  // This collects what is known of one group over the whole run.
  struct Group {
    uint32_t object = 0;
    bool awaits_beginning = false;  // It is the child of a split, and no replica of it was seen yet.
    sut::raft::RaftInvariants invariants{{.new_voter_lag_max = sut::GroupChanges::kNewVoterLagMax}};
    std::map<uint32_t, DurablePromises> promises;  // by node
    bool violated = false;                         // reported once
  };
  // The rules of Raft judge a replica by these values alone. While none of them has changed since the last event of its
  // node, there is nothing to check.
  struct Watched {
    sut::TabletId tablet;
    sut::ReplicaId replica;
    uint64_t incarnation = 0;
    uint64_t log_changes = 0;
    sut::Term term;
    sut::ReplicaId vote;
    sut::raft::Role role = sut::raft::Role::kFollower;
    sut::Index commit;
    sut::Index persisted;

    friend bool operator==(const Watched&, const Watched&) = default;
  };
  using PromiseCheck = std::function<DurablePromises::Violation(const DurablePromises&, uint64_t durable)>;

  Group& GroupOf(sut::TabletId tablet);
  // These two check what every event has to keep, and then `more`, which may be empty. The first does nothing if the
  // node hosts no replica of the tablet.
  void CheckPromisesOf(SimNode& node, sut::TabletId tablet, const PromiseCheck& more);
  void CheckPromises(SimNode& node, const sut::Replica& replica, Group& group, const PromiseCheck& more);
  void ReportCatalogueEntry(const SimNode& node, sut::OpId op);
  void ReportViolation(Group& group, const SimNode& node, const std::string& what);

  const PlanIds ids_;
  const EventQueue* const queue_;
  ClusterObserver* const observer_;
  absl::flat_hash_map<sut::TabletId, std::unique_ptr<Group>> groups_;
  // The replicas of each node, in the node's order, as they were after its last event. The first is node 1.
  std::vector<std::vector<Watched>> watched_;
};

}  // namespace holdfast::sim

#endif  // HARNESS_SIM_GROUP_WATCH_H_
