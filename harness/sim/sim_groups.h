// Who leads and who belongs to each group of a simulated cluster, and whether any of them is busy.
//
// All of it is read off the memory of the running nodes at the moment of the call, and nothing is changed.

#ifndef HARNESS_SIM_SIM_GROUPS_H_
#define HARNESS_SIM_SIM_GROUPS_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "harness/intree/plan_ids.h"
#include "harness/intree/tablet_lines.h"
#include "harness/plan/plan.pb.h"
#include "harness/sim/sim_node.h"

namespace sut {
struct CatalogueState;
class Replica;
}  // namespace sut

namespace holdfast::sim {

class SimGroups {
 public:
  using Nodes = std::vector<std::unique_ptr<SimNode>>;
  // The lines and the nodes outlive this object.
  SimGroups(const plan::Plan& plan, const PlanIds& ids, const TabletLines* lines, const Nodes* nodes);

  // Returns null if that node is down or does not host the object.
  const sut::Replica* ReplicaAt(uint32_t node, uint32_t object) const;
  std::optional<uint32_t> LeaderOf(uint32_t object) const;
  bool AllHaveLeaders() const;
  // Returns the group's members as its leader knows them. Without a leader, or if the group was never changed, these
  // are the nodes that it was made with.
  std::vector<uint32_t> MembersOf(uint32_t object) const;
  // Returns the nodes that hold a replica according to the catalogue. A leader that was cut off knows only the members
  // from before, and there may be no leader.
  std::vector<uint32_t> PlacesOf(uint32_t object) const;
  // Returns whether the catalogue asks for a change of a group, or for a split, that is not complete.
  bool AreChanging() const;

  // See Replicas::IsQuiet.
  bool AreQuiet() const;
  std::vector<std::string> WhyNotQuiet() const;

 private:
  const std::vector<uint32_t>& FirstNodesOf(uint32_t object) const;
  // Returns the catalogue of the master's replica that has applied the most entries, or null if there is no leader.
  const sut::CatalogueState* Catalogue() const;
  // Returns whether the plan drops the object's table and no node hosts it any more. All of its nodes must be up,
  // except for those with a damaged disk.
  bool IsGone(uint32_t object) const;
  // Returns a node with a sound disk that has not done its part of a split, or keeps a parent that the catalogue has
  // forgotten.
  std::optional<uint32_t> NodeInSplit() const;
  // Adds the reasons to `reasons`, if that is not null.
  bool IsQuiet(uint32_t object, std::vector<std::string>* reasons) const;

  const PlanIds ids_;
  const TabletLines& lines_;
  const Nodes& nodes_;
  const std::set<uint32_t> dropped_tables_;             // that the plan drops at some time
  std::vector<std::vector<uint32_t>> nodes_of_object_;  // at the start; those of the master come last
};

}  // namespace holdfast::sim

#endif  // HARNESS_SIM_SIM_GROUPS_H_
