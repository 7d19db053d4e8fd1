// Facet of a cluster: faults of the network between nodes, and between clients and nodes.
//
// Where messages travel on connections, a cut connection stalls or closes, and bytes never disappear from a connection
// that continues.

#ifndef HARNESS_CLUSTER_NETWORK_H_
#define HARNESS_CLUSTER_NETWORK_H_

#include <cstdint>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "faults/link_rule.h"
#include "harness/plan/plan.pb.h"

namespace holdfast {

class Network {
 public:
  virtual ~Network() = default;

  using Links = faults::Links;

  // Imposes the rule on the links until Mend(id). Without links it holds for all of them. Rules add up; a second one
  // with the same id replaces the first. Unimplemented names the part that this network can't do; the other parts hold.
  virtual absl::Status Impose(uint64_t id, const Links& links, const faults::LinkRule& rule) = 0;
  virtual void Mend(uint64_t id) = 0;
  // Delivers the last requests of each kind to the node once more, and returns how many those are.
  virtual absl::StatusOr<size_t> RepeatRequests(uint32_t /*node*/, uint32_t /*each*/) {
    return absl::UnimplementedError("repeated requests: TCP has none");
  }

  // Replaces the latencies of links and, in a simulation, of disks. Fields with 0 mean the defaults.
  virtual absl::Status SetLatencies(const plan::World& world) = 0;

  // What faults have done to connections so far. Zeros where messages do not travel on connections.
  struct ConnectionFaults {
    uint64_t resets = 0;
    uint64_t bytes_swallowed = 0;
    uint64_t bytes_delayed = 0;
  };
  virtual ConnectionFaults connection_faults() const { return {}; }
};

}  // namespace holdfast

#endif  // HARNESS_CLUSTER_NETWORK_H_
