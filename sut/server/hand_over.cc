#include "sut/server/hand_over.h"

#include <algorithm>
#include <functional>
#include <map>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"

namespace sut {
namespace {

using ReplicaStatus = proto::NodeStatus::Replica;

constexpr int64_t kNodeAnswerUsMax = 5'000'000;
// A node that has lost its leadership meanwhile refuses a transfer until this time is over.
constexpr int64_t kTransferRequestUsMax = 200'000;
constexpr auto kLookAtReplicasEvery = std::chrono::milliseconds(20);

// The replicas of one group on the other nodes.
struct OtherReplicas {
  std::vector<NodeId> in_service;
  uint64_t commit = 0;  // the highest one
};

// Returns them by tablet. Nodes that do not answer are left out.
std::map<std::string, OtherReplicas> AskOtherNodes(RemoteClient& client, NodeId node) {
  std::map<std::string, OtherReplicas> groups;
  for (const auto& [other, address] : client.addresses()) {
    if (other == node) continue;
    const auto status = client.GetStatus(other, kNodeAnswerUsMax);
    if (!status.ok()) continue;
    for (const ReplicaStatus& replica : status->replicas()) {
      OtherReplicas& group = groups[replica.tablet()];
      group.commit = std::max(group.commit, replica.commit());
      if (!replica.out_of_service()) group.in_service.push_back(other);
    }
  }
  return groups;
}

// Looks at the node until `is_done` holds for all its replicas. `complaint` stands between node and tablet in the
// error.
absl::Status AwaitEachReplica(RemoteClient& client, NodeId node, std::chrono::seconds patience, const char* complaint,
                              const std::function<bool(TabletId, const ReplicaStatus&)>& is_done) {
  const auto give_up = std::chrono::steady_clock::now() + patience;
  while (true) {
    const auto status = client.GetStatus(node, kNodeAnswerUsMax);
    std::string pending = status.ok() ? "" : "does not answer";
    for (int i = 0; status.ok() && i < status->replicas_size(); ++i) {
      const auto tablet = IdFromBytes<TabletId>(status->replicas(i).tablet());
      if (!tablet.ok()) return tablet.status();
      if (!is_done(*tablet, status->replicas(i))) pending = absl::StrCat(complaint, " tablet ", Hex(*tablet));
    }
    if (pending.empty()) return absl::OkStatus();
    if (std::chrono::steady_clock::now() >= give_up) {
      return absl::DeadlineExceededError(absl::StrCat("node ", node.value, " ", pending));
    }
    std::this_thread::sleep_for(kLookAtReplicasEvery);
  }
}

}  // namespace

absl::Status HandOverGroups(RemoteClient& client, NodeId node, std::chrono::seconds patience) {
  std::map<std::string, OtherReplicas> groups = AskOtherNodes(client, node);
  return AwaitEachReplica(
      client, node, patience, "can't hand over", [&](TabletId tablet, const ReplicaStatus& replica) {
        std::vector<NodeId>& successors = groups[replica.tablet()].in_service;
        if (successors.empty()) return true;
        // The successor may need this node's vote.
        if (!replica.leads()) return replica.leader_node() != 0 || replica.out_of_service();
        proto::Request request;
        request.mutable_maintenance()->set_kind(proto::Maintenance::TRANSFER_LEADER);
        request.mutable_maintenance()->set_target_node(successors[tablet.lo % successors.size()].value);
        // A replica that is joining or leaving the group is refused, so another one is named next time.
        if (client.Call({tablet, {node}}, request, kTransferRequestUsMax).outcome != Outcome::kOk) {
          std::ranges::rotate(successors, successors.begin() + 1);
        }
        return false;
      });
}

absl::Status AwaitCaughtUp(RemoteClient& client, NodeId node, std::chrono::seconds patience) {
  std::map<std::string, OtherReplicas> groups = AskOtherNodes(client, node);
  return AwaitEachReplica(
      client, node, patience, "has not caught up with", [&](TabletId, const ReplicaStatus& replica) {
        return replica.leader_node() != 0 && replica.applied().index() >= groups[replica.tablet()].commit;
      });
}

}  // namespace sut
