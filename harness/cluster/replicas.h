// Facet of a cluster: the state of each replica, as it can be seen past the clients' interface.

#ifndef HARNESS_CLUSTER_REPLICAS_H_
#define HARNESS_CLUSTER_REPLICAS_H_

#include <optional>
#include <string>
#include <vector>

#include "harness/check/clients/stale_reads.h"
#include "harness/check/inspection.h"
#include "harness/check/judge.h"

namespace holdfast {

class Replicas {
 public:
  virtual ~Replicas() = default;

  // The state of every replica that can be seen now. A system fills in what it can show: at least rows and the position
  // up to which they were applied.
  virtual check::Inspection Inspect() = 0;
  // Returns an inspection of that replica alone, or a whole one if it costs no more. The first kind lists no replica if
  // the node is down or does not host it any more.
  virtual check::Inspection InspectReplica(const check::ReplicaName& /*replica*/) { return Inspect(); }

  // Lists the things besides rows that have to survive a restore, for example leases and consumers. nullopt: the system
  // did not say.
  virtual std::optional<std::vector<check::Thing>> Inventory() { return std::nullopt; }

  // For systems with Capabilities::stale_reads: what the nodes have believed so far about who answers clients. nullptr:
  // nobody can tell.
  virtual const std::vector<check::Agreement>* Agreements() const { return nullptr; }

  // Nothing is in progress: every node is up, and every replica has applied what its group has committed. Nodes with a
  // damaged disk are left out. The answer may be a moment old where nodes have to be asked; Inspection::quiet is exact.
  virtual bool IsQuiet() const = 0;
  // One line for each reason why the cluster is not quiet.
  virtual std::vector<std::string> WhyNotQuiet() const = 0;

  struct Audited {
    std::optional<check::Violation> violation = {};
    int64_t violation_us = 0;
    std::string unjudged = {};  // What looks wrong, and could not be judged. It is empty if there is nothing.
  };
  // Holds the system to those of its promises that only its own terms can state, and returns the first broken one. It
  // is called last, after a run without a violation, and the observer hears nothing of it. `healed_us` is when all
  // faults ended; without it, the audit lets no time pass and asks nothing of the nodes.
  virtual Audited Audit(std::optional<int64_t> /*healed_us*/) { return {}; }
};

}  // namespace holdfast

#endif  // HARNESS_CLUSTER_REPLICAS_H_
