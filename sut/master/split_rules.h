// The rules for the split of a tablet. It has three steps, and the coordinator reports each:
//
//   SEAL           The parent commits an entry after which it changes no more. With the report, two children take its
//                  place: in the table, in every snapshot, and in every restoration that is running.
//   MAKE_CHILD     Each node of the parent makes its replica of each child (sut/tablet/split_child.h). A child serves
//                  as soon as a majority of its replicas is there.
//   REMOVE_PARENT  When no replica of a child is left to be made, the parent's replicas are deleted.
//
// Snapshots therefore always consist of the table's present tablets, and a restore never undoes a split. A split need
// not wait for a create, restore or delete: the children inherit the markers of what the parent has done, and are asked
// for the rest. It does wait for a change of the group, and for an import whose directories are placed by hand.
//
// The parent's group lives on for a node that is away, until that node is back or its replicas of the children are
// replaced. Until then the children are not split again.

#ifndef SUT_MASTER_SPLIT_RULES_H_
#define SUT_MASTER_SPLIT_RULES_H_

#include <set>
#include <string>
#include <vector>

#include "sut/master/catalogue_state.h"

namespace sut::rules {

Transition SplitTablet(const CatalogueState& state, const proto::CatalogueCommand::SplitTablet& command, BugSet bugs);
Transition SetSplitStepDone(const CatalogueState& state, const proto::CatalogueCommand::SplitStepDone& command);

// Returns whether the tablet is being sealed, or replicas of it are still to be made from its parent.
bool SplitIsRunning(const proto::TabletInfo& tablet);
// Returns whether tablets of the table have come from this one.
bool WasSplit(const proto::TableInfo& table, const std::string& tablet);

// A step of a split that is due. The pointers lead into the table.
struct SplitStep {
  proto::CatalogueCommand::SplitStepDone::Step step;
  const proto::TabletInfo* tablet;
  const proto::ReplicaInfo* replica;  // It is null for SEAL.
};
std::vector<SplitStep> DueSplitSteps(const proto::TableInfo& table);
// Returns the nodes that any due step needs.
std::set<uint32_t> NodesAwaitedBySplits(const CatalogueState& state);

}  // namespace sut::rules

#endif  // SUT_MASTER_SPLIT_RULES_H_
