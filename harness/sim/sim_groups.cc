#include "harness/sim/sim_groups.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "harness/check/inspection.h"
#include "harness/plan/placement.h"
#include "sut/master/catalogue_state.h"
#include "sut/master/split_rules.h"
#include "sut/node/node.h"
#include "sut/tablet/replica.h"

namespace holdfast::sim {

SimGroups::SimGroups(const plan::Plan& plan, const PlanIds& ids, const TabletLines* lines, const Nodes* nodes)
    : ids_(ids), lines_(*lines), nodes_(*nodes), dropped_tables_(plan::TablesDroppedBy(plan)) {
  for (uint32_t object = 0; object < ids_.object_count(); ++object) {
    nodes_of_object_.push_back(plan::NodesOfObject(plan, object));
  }
  nodes_of_object_.push_back(plan::NodesOfObject(plan, check::kMasterObject));
}

const std::vector<uint32_t>& SimGroups::FirstNodesOf(uint32_t object) const {
  return object == check::kMasterObject ? nodes_of_object_.back() : nodes_of_object_[object];
}

const sut::Replica* SimGroups::ReplicaAt(uint32_t node, uint32_t object) const {
  const sut::Node* running = nodes_[node - 1]->node();
  if (running == nullptr) return nullptr;
  const auto found = running->replicas().find(lines_.Present(object).id);
  return found == running->replicas().end() ? nullptr : found->second;
}

std::optional<uint32_t> SimGroups::LeaderOf(uint32_t object) const {
  std::optional<uint32_t> leader;
  uint64_t leader_term = 0;
  for (uint32_t node = 1; node <= nodes_.size(); ++node) {
    const sut::Replica* replica = ReplicaAt(node, object);
    // A leader that was cut off may not know yet that there is a new one. The leader of the highest term is the present
    // one.
    if (replica == nullptr || !replica->is_leader() || replica->term().value <= leader_term) continue;
    leader = node;
    leader_term = replica->term().value;
  }
  return leader;
}

bool SimGroups::AllHaveLeaders() const {
  for (uint32_t object = 0; object < ids_.object_count(); ++object) {
    if (!LeaderOf(object).has_value()) return false;
  }
  return LeaderOf(check::kMasterObject).has_value();
}

std::vector<uint32_t> SimGroups::MembersOf(uint32_t object) const {
  const std::optional<uint32_t> leader = LeaderOf(object);
  if (!leader.has_value()) return FirstNodesOf(object);
  const sut::raft::Config& config = ReplicaAt(*leader, object)->raft().status().config;
  if (config.version == 0) return FirstNodesOf(object);
  std::vector<uint32_t> members;
  for (const sut::raft::Address& address : config.addresses) members.push_back(address.node.value);
  return members;
}

std::vector<uint32_t> SimGroups::PlacesOf(uint32_t object) const {
  const sut::CatalogueState* catalogue = Catalogue();
  const sut::proto::TabletInfo* tablet =
      catalogue == nullptr ? nullptr : sut::FindTablet(*catalogue, lines_.Present(object).id);
  if (tablet == nullptr) return MembersOf(object);
  std::set<uint32_t> members;
  for (const auto& replica : tablet->replicas()) {
    if (replica.role() != sut::proto::ReplicaInfo::REMOVED) members.insert(replica.node());
  }
  return std::vector<uint32_t>(members.begin(), members.end());
}

const sut::CatalogueState* SimGroups::Catalogue() const {
  if (!LeaderOf(check::kMasterObject).has_value()) return nullptr;
  const sut::CatalogueState* latest = nullptr;
  uint64_t latest_index = 0;
  for (uint32_t node = 1; node <= nodes_.size(); ++node) {
    const sut::Replica* master = ReplicaAt(node, check::kMasterObject);
    if (master == nullptr || master->applied().index.value <= latest_index) continue;
    latest = nodes_[node - 1]->node()->catalogue();
    latest_index = master->applied().index.value;
  }
  return latest;
}

std::optional<uint32_t> SimGroups::NodeInSplit() const {
  const sut::CatalogueState* catalogue = ids_.has_splits() ? Catalogue() : nullptr;
  if (catalogue == nullptr) return std::nullopt;
  const std::set<uint32_t> awaited = sut::rules::NodesAwaitedBySplits(*catalogue);
  const auto is_forgotten = [catalogue](const auto& hosted) {
    return hosted.second->markers().sealed() && sut::FindTablet(*catalogue, hosted.first) == nullptr;
  };
  for (const auto& node : nodes_) {
    const bool keeps_parent = node->node() != nullptr && std::ranges::any_of(node->node()->replicas(), is_forgotten);
    if (!node->disk_damaged() && (keeps_parent || awaited.contains(node->id().value))) return node->id().value;
  }
  return std::nullopt;
}

bool SimGroups::AreChanging() const {
  const sut::CatalogueState* catalogue = Catalogue();
  if (catalogue == nullptr || NodeInSplit()) return true;
  for (const auto& [id, table] : catalogue->tables) {
    for (const auto& tablet : table.tablets()) {
      for (const auto& replica : tablet.replicas()) {
        if (replica.role() != sut::proto::ReplicaInfo::VOTER) return true;
      }
    }
  }
  return false;
}

// --- Quiet -----------------------------------------------------------------------------------------------------------

bool SimGroups::AreQuiet() const {
  if (AreChanging()) return false;
  for (uint32_t object = 0; object < ids_.object_count(); ++object) {
    if (!IsQuiet(object, nullptr)) return false;
  }
  return IsQuiet(check::kMasterObject, nullptr);
}

std::vector<std::string> SimGroups::WhyNotQuiet() const {
  std::vector<std::string> reasons;
  for (const auto& node : nodes_) {
    if (!node->is_up() && !node->disk_damaged()) reasons.push_back(absl::StrCat("node ", node->id().value, " is down"));
  }
  for (uint32_t object = 0; object < ids_.object_count(); ++object) IsQuiet(object, &reasons);
  IsQuiet(check::kMasterObject, &reasons);
  if (const auto node = NodeInSplit()) {
    reasons.push_back(absl::StrCat("node ", *node, " has not done its part of a split"));
  } else if (AreChanging()) {
    reasons.push_back("the catalogue asks for a change of a group that is not made");
  }
  return reasons;
}

bool SimGroups::IsGone(uint32_t object) const {
  if (object == check::kMasterObject || !dropped_tables_.contains(ids_.TableOfObject(object))) return false;
  // Its replicas may have moved to any node, and the parent of a split may be removed after its children.
  for (const auto& node : nodes_) {
    if (node->disk_damaged() || node->node() == nullptr) continue;
    for (const PlannedTablet* tablet = &lines_.Present(object); tablet != nullptr; tablet = tablet->parent) {
      if (node->node()->replicas().contains(tablet->id)) return false;
    }
  }
  return std::ranges::all_of(FirstNodesOf(object), [&](uint32_t node) {
    return nodes_[node - 1]->disk_damaged() ||
           (nodes_[node - 1]->node() != nullptr && ReplicaAt(node, object) == nullptr);
  });
}

bool SimGroups::IsQuiet(uint32_t object, std::vector<std::string>* reasons) const {
  bool quiet = true;
  const auto disturb = [&](auto&&... parts) {
    if (reasons != nullptr) reasons->push_back(absl::StrCat(check::ObjectText(object), ": ", parts...));
    quiet = false;
  };
  if (IsGone(object)) return quiet;
  const std::optional<uint32_t> leader_node = LeaderOf(object);
  if (!leader_node.has_value()) {
    disturb("no leader");
    return quiet;
  }
  const sut::raft::Status& leader = ReplicaAt(*leader_node, object)->raft().status();
  if (leader.commit != leader.last.index) disturb("uncommitted entries on node ", *leader_node);
  for (uint32_t node = 1; node <= nodes_.size(); ++node) {
    if (!quiet && reasons == nullptr) return false;
    if (nodes_[node - 1]->disk_damaged()) continue;
    const auto& members = leader.config.addresses;
    const auto member =
        std::ranges::find_if(members, [node](const sut::raft::Address& address) { return address.node.value == node; });
    const sut::Replica* replica = ReplicaAt(node, object);
    if (member == members.end()) {
      if (replica != nullptr) disturb("node ", node, " hosts a replica that is not in the group");
    } else if (replica == nullptr || replica->replica() != member->replica) {
      disturb("no replica on node ", node);
    } else if (replica->applied().index != leader.commit) {
      disturb("node ", node, " has applied ", replica->applied().index.value, " of ", leader.commit.value,
              replica->out_of_service() ? ", out of service" : "", replica->in_barrier() ? ", in a barrier" : "");
    } else if (!replica->idle()) {
      disturb("node ", node, " is busy with ", std::string(replica->busy_with()));
    }
  }
  return quiet;
}

}  // namespace holdfast::sim
