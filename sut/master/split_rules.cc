#include "sut/master/split_rules.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sut/master/replica_rules.h"
#include "sut/master/rules.h"
#include "sut/master/stored_id.h"
#include "sut/master/table_rules.h"
#include "sut/tablet/partition.h"

namespace sut::rules {
namespace {

using SplitDone = proto::CatalogueCommand::SplitStepDone;

bool IsToBeMade(const proto::ReplicaInfo& replica) {
  return replica.awaits_parent() && replica.role() != proto::ReplicaInfo::REMOVED;
}

template <typename Tablets>
auto WithId(Tablets& tablets, const std::string& id) {
  return std::find_if(tablets.begin(), tablets.end(), [&id](const auto& tablet) { return tablet.id() == id; });
}

Transition BeginSplit(const CatalogueState& state, proto::TableInfo table, const std::string& id, BugSet bugs) {
  proto::TabletInfo& tablet = *WithId(*table.mutable_tablets(), id);
  if (tablet.splitting()) return Accept();
  const auto coming =
      std::count_if(table.tablets().begin(), table.tablets().end(), [](const auto& one) { return one.splitting(); });
  if (table.tablets_size() + coming >= kTabletsMax) {
    return Refuse(proto::BAD_REQUEST, absl::StrCat("A table has at most ", kTabletsMax, " tablets"));
  }
  if (tablet.hash_end() - tablet.hash_begin() < 2) return Refuse(proto::BAD_REQUEST, "The tablet has only one hash");
  if (!table.hosted()) return Refuse(proto::CHANGE_RUNNING, "The table is being created");
  if (SplitIsRunning(tablet)) return Refuse(proto::CHANGE_RUNNING, "The split that made the tablet is not over yet");
  if (ChangeIsRunning(tablet) && !bugs.has(Bug::kSplitDuringGroupChange)) {
    return Refuse(proto::CHANGE_RUNNING, "A change of the tablet's replicas is under way");
  }
  if (AwaitsPlacementOf(state, id)) {
    return Refuse(proto::CHANGE_RUNNING, "An imported snapshot of the tablet has not been restored yet");
  }
  tablet.set_splitting(true);
  return Change(std::move(table));
}

proto::TabletInfo ChildOf(const proto::TabletInfo& parent, size_t half) {
  const HashRange range = ChildRanges({parent.hash_begin(), parent.hash_end()})[half];
  proto::TabletInfo child;
  child.set_id(Bytes(ChildId(StoredId<TabletId>(parent.id()), half)));
  child.set_hash_begin(range.begin);
  child.set_hash_end(range.end);
  child.set_closed(parent.closed());
  *child.mutable_ancestors() = parent.ancestors();
  child.add_ancestors(parent.id());
  for (proto::ReplicaInfo replica : parent.replicas()) {
    replica.set_awaits_parent(true);
    if (IsToBeMade(replica)) *child.add_replicas() = std::move(replica);
  }
  return child;
}

// If the parent has a part in the snapshot or restoration, adds a copy in which each child has that part instead.
template <typename Info>
void HandDown(const Info& known, const std::string& parent, std::vector<Info>* changed) {
  Info info = known;
  info.clear_tablets();
  for (auto part : known.tablets()) {
    if (part.tablet() != parent) {
      *info.add_tablets() = std::move(part);
      continue;
    }
    for (const size_t half : {0, 1}) {
      part.set_tablet(Bytes(ChildId(StoredId<TabletId>(parent), half)));
      *info.add_tablets() = part;
    }
  }
  if (info.tablets_size() > known.tablets_size()) changed->push_back(std::move(info));
}

Transition SetSealed(const CatalogueState& state, const proto::TableInfo& known, const std::string& id) {
  const auto parent = WithId(known.tablets(), id);
  if (parent == known.tablets().end() || !parent->splitting() || IsRemovable(state, known)) return Accept();
  Transition transition = Change(known);
  *transition.table->add_split_parents() = *parent;
  transition.table->clear_tablets();
  for (const proto::TabletInfo& tablet : known.tablets()) {
    if (tablet.id() == id) {
      for (const size_t half : {0, 1}) *transition.table->add_tablets() = ChildOf(tablet, half);
    } else {
      *transition.table->add_tablets() = tablet;
    }
  }
  for (const auto& [snapshot_id, snapshot] : state.snapshots) {
    if (snapshot.state() != proto::SnapshotInfo::DELETED) HandDown(snapshot, id, &transition.split_snapshots);
  }
  for (const auto& [restoration_id, restoration] : state.restorations) {
    if (restoration.state() == proto::RestorationInfo::RESTORING)
      HandDown(restoration, id, &transition.split_restorations);
  }
  return transition;
}

}  // namespace

Transition SplitTablet(const CatalogueState& state, const proto::CatalogueCommand::SplitTablet& command, BugSet bugs) {
  const std::string& id = command.tablet();
  for (const auto& [table_id, table] : state.tables) {
    if (IsDropped(table)) continue;
    if (WithId(table.tablets(), id) != table.tablets().end()) return BeginSplit(state, table, id, bugs);
    if (WasSplit(table, id))
      return Refuse(proto::ALREADY_EXISTS, absl::StrCat("Tablet ", Shown(id), " was split already"));
  }
  return Refuse(proto::NOT_FOUND, absl::StrCat("Could not find tablet: ", Shown(id)));
}

Transition SetSplitStepDone(const CatalogueState& state, const SplitDone& command) {
  const proto::TableInfo* known = Find(state.tables, command.table());
  if (known == nullptr) return Accept();
  if (command.step() == SplitDone::SEAL) return SetSealed(state, *known, command.tablet());
  proto::TableInfo table = *known;
  const bool is_made = command.step() == SplitDone::MAKE_CHILD;
  auto& tablets = is_made ? *table.mutable_tablets() : *table.mutable_split_parents();
  const auto tablet = WithId(tablets, command.tablet());
  if (tablet == tablets.end()) return Accept();
  auto& replicas = *tablet->mutable_replicas();
  const auto replica = std::find_if(replicas.begin(), replicas.end(),
                                    [&command](const auto& one) { return one.replica() == command.replica(); });
  if (replica == replicas.end()) return Accept();
  if (is_made) {
    replica->set_awaits_parent(false);
  } else {
    replicas.erase(replica);
    if (replicas.empty()) tablets.erase(tablet);
  }
  return Change(std::move(table));
}

bool SplitIsRunning(const proto::TabletInfo& tablet) {
  return tablet.splitting() || std::any_of(tablet.replicas().begin(), tablet.replicas().end(), IsToBeMade);
}

bool WasSplit(const proto::TableInfo& table, const std::string& tablet) {
  return std::any_of(table.tablets().begin(), table.tablets().end(), [&tablet](const proto::TabletInfo& heir) {
    return std::find(heir.ancestors().begin(), heir.ancestors().end(), tablet) != heir.ancestors().end();
  });
}

std::vector<SplitStep> DueSplitSteps(const proto::TableInfo& table) {
  std::vector<SplitStep> steps;
  std::set<std::string> needed_parents;
  for (const proto::TabletInfo& tablet : table.tablets()) {
    if (tablet.splitting()) steps.push_back({SplitDone::SEAL, &tablet, nullptr});
    for (const proto::ReplicaInfo& replica : tablet.replicas()) {
      if (!IsToBeMade(replica)) continue;
      steps.push_back({SplitDone::MAKE_CHILD, &tablet, &replica});
      needed_parents.insert(*tablet.ancestors().rbegin());
    }
  }
  for (const proto::TabletInfo& parent : table.split_parents()) {
    if (needed_parents.contains(parent.id())) continue;
    for (const auto& replica : parent.replicas()) steps.push_back({SplitDone::REMOVE_PARENT, &parent, &replica});
  }
  return steps;
}

std::set<uint32_t> NodesAwaitedBySplits(const CatalogueState& state) {
  std::set<uint32_t> nodes;
  for (const auto& [id, table] : state.tables) {
    if (IsRemovable(state, table)) continue;
    for (const SplitStep& step : DueSplitSteps(table)) {
      for (const proto::ReplicaInfo& replica : step.tablet->replicas()) {
        if (step.replica == nullptr || step.replica == &replica) nodes.insert(replica.node());
      }
    }
  }
  return nodes;
}

}  // namespace sut::rules
