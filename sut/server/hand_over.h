// These functions let a node leave and come back without an election time-out: it hands the groups that it leads to
// other nodes before it stops, and it catches up before the next node stops.
//
// They use only requests that servers have known since the first release. Both block, and fail with DeadlineExceeded
// and the name of the tablet that they waited for.

#ifndef SUT_SERVER_HAND_OVER_H_
#define SUT_SERVER_HAND_OVER_H_

#include <chrono>

#include "absl/status/status.h"
#include "sut/server/remote_client.h"

namespace sut {

// Returns when the node leads no group that has a replica on another node that answers.
absl::Status HandOverGroups(RemoteClient& client, NodeId node, std::chrono::seconds patience);

// Returns when each replica of the node knows its leader and has applied all entries that were committed at the call.
absl::Status AwaitCaughtUp(RemoteClient& client, NodeId node, std::chrono::seconds patience);

}  // namespace sut

#endif  // SUT_SERVER_HAND_OVER_H_
