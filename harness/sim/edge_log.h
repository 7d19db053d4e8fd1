// The edges that a run takes; see Moments::Edge.
//
// An edge of a replica is two of its actions in a row: a probe, or an applied entry of some kind. An edge of a disk is
// an operation that failed, with the next one. Edges of the machine code would be finer, but then the plans of a seed
// would depend on the compiler. One thread.

#ifndef HARNESS_SIM_EDGE_LOG_H_
#define HARNESS_SIM_EDGE_LOG_H_

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "harness/cluster/moments.h"
#include "harness/intree/plan_ids.h"
#include "harness/sim/event_queue.h"
#include "sut/runtime/seams.h"

namespace holdfast::sim {

class EdgeLog {
 public:
  // Both outlive the log.
  EdgeLog(const PlanIds* ids, const EventQueue* queue) : ids_(*ids), queue_(*queue) {}

  // The cluster is up. Edges count from now on.
  void Begin() { begin_us_ = queue_.now_us(); }
  void OnProbe(sut::NodeId node, sut::Probe probe, sut::TabletId tablet);
  void OnApplied(sut::NodeId node, const sut::ApplyObserver::Applied& applied);
  // The numbers stand for the kinds of the two operations.
  void OnAfterDiskError(sut::NodeId node, uint64_t failed, uint64_t next) { Take({node, {}}, ~failed, next); }

  const std::vector<Moments::Edge>& edges() const { return edges_; }

 private:
  using Actor = std::pair<sut::NodeId, sut::TabletId>;
  void Act(const Actor& actor, uint64_t action) { Take(actor, std::exchange(last_actions_[actor], action), action); }
  void Take(const Actor& actor, uint64_t from, uint64_t to);

  const PlanIds& ids_;
  const EventQueue& queue_;
  std::optional<int64_t> begin_us_;
  std::map<Actor, uint64_t> last_actions_;
  absl::flat_hash_set<uint32_t> taken_;  // It is never iterated.
  std::vector<Moments::Edge> edges_;
};

}  // namespace holdfast::sim

#endif  // HARNESS_SIM_EDGE_LOG_H_
