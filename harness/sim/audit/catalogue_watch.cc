#include "harness/sim/audit/catalogue_watch.h"

#include <algorithm>
#include <set>
#include <utility>

namespace holdfast::sim {
namespace {

using sut::proto::ReplicaInfo;
using sut::proto::RestorationInfo;
using sut::proto::SnapshotInfo;

bool IsOnItsWayIn(ReplicaInfo::Role role) {
  return role == ReplicaInfo::ADDING || role == ReplicaInfo::JOINING || role == ReplicaInfo::LEARNER;
}

std::string_view ConflictOfRestores(const sut::CatalogueState& catalogue) {
  std::set<std::string_view> tables;
  for (const auto& [id, restoration] : catalogue.restorations) {
    if (restoration.state() != RestorationInfo::RESTORING) continue;
    const auto used =
        catalogue.snapshots.find(sut::IdFromBytes<sut::SnapshotId>(restoration.snapshot()).value_or(sut::SnapshotId()));
    if (used == catalogue.snapshots.end() || used->second.state() != SnapshotInfo::COMPLETE)
      return "the snapshot of a running restore is not COMPLETE";
    for (const std::string& table : used->second.tables()) {
      if (!tables.insert(table).second) return "two restores of one table run at once";
    }
  }
  return {};
}

std::string_view ConflictOfSchedules(const sut::CatalogueState& catalogue) {
  std::set<std::string_view> tables;
  for (const auto& [id, schedule] : catalogue.schedules) {
    for (const std::string& table : schedule.tables()) {
      if (!tables.insert(table).second) return "a table has two schedules";
      const auto covered = catalogue.tables.find(sut::IdFromBytes<sut::TableId>(table).value_or(sut::TableId()));
      if (covered == catalogue.tables.end() || covered->second.state() >= sut::proto::TableInfo::DROPPING)
        return "a table of a schedule is dropped";
    }
  }
  return {};
}

}  // namespace

std::optional<check::Violation> CatalogueWatch::Observe(const sut::CatalogueState& catalogue) {
  std::optional<check::Violation> found;
  const auto note = [&found](std::string_view complaint, auto... id) {
    if (found || complaint.empty()) return;
    found = check::Violation("claims.breaks-rule", {{"complaint", std::string(complaint)}},
                             {("the id of the entry is " + sut::Hex(id))...});
  };
  note(ConflictOfRestores(catalogue));
  note(ConflictOfSchedules(catalogue));
  for (const auto& [id, snapshot] : catalogue.snapshots) note(Follow(id, snapshot), id);
  for (const auto& [id, restoration] : catalogue.restorations) note(Follow(id, restoration), id);
  if (snapshots_.size() > catalogue.snapshots.size() || restorations_.size() > catalogue.restorations.size())
    note("a snapshot or a restore has vanished");
  for (const auto& [id, table] : catalogue.tables) {
    for (const sut::proto::TabletInfo& tablet : table.tablets()) note(Follow(tablet), id);
  }
  return found;
}

std::string_view CatalogueWatch::Follow(sut::SnapshotId id, const SnapshotInfo& snapshot) {
  const SeenSnapshot now{snapshot.state(), snapshot.created_us(), snapshot.cut(),
                         std::any_of(snapshot.tablets().begin(), snapshot.tablets().end(),
                                     [](const auto& part) { return part.has_source(); })};
  const SeenSnapshot before = std::exchange(snapshots_.try_emplace(id, now).first->second, now);
  const bool fails = now.state == SnapshotInfo::FAILING || now.state == SnapshotInfo::FAILED;
  if (now.state < before.state || (before.state == SnapshotInfo::COMPLETE && fails))
    return "the state of a snapshot goes back";
  if (now.created_us != before.created_us) return "a snapshot gets another time of creation";
  if (before.cut != 0 && now.cut != before.cut) return "a snapshot gets another cut";
  return now.awaits_files && !before.awaits_files ? "an adopted import waits for its files again" : "";
}

std::string_view CatalogueWatch::Follow(sut::RestorationId id, const RestorationInfo& restoration) {
  return restoration.state() < std::exchange(restorations_[id], restoration.state()) ? "a finished restore runs again"
                                                                                     : "";
}

std::string_view CatalogueWatch::Follow(const sut::proto::TabletInfo& tablet) {
  SeenGroup& group = groups_[tablet.id()];
  const auto role_of = [&group](uint64_t replica) {
    const auto found = group.roles.find(replica);
    return found == group.roles.end() ? ReplicaInfo::REMOVED : found->second;
  };
  if (tablet.membership_version() == group.version && !group.roles.empty()) return {};
  // After more than one command, it is not known which two replicas belong together.
  const bool is_one_command =
      std::exchange(group.version, tablet.membership_version()) + 1 == tablet.membership_version();
  for (const ReplicaInfo& leaver : tablet.replicas()) {
    if (!is_one_command || leaver.role() != ReplicaInfo::LEAVING || role_of(leaver.replica()) != ReplicaInfo::VOTER)
      continue;
    for (const ReplicaInfo& successor : tablet.replicas()) {
      if (!IsOnItsWayIn(successor.role()) || successor.node() == leaver.node()) continue;
      group.leaver = leaver.replica();
      group.successor = successor.replica();
    }
  }
  group.roles.clear();
  for (const ReplicaInfo& replica : tablet.replicas()) group.roles[replica.replica()] = replica.role();
  const bool is_early = role_of(group.leaver) == ReplicaInfo::REMOVED && IsOnItsWayIn(role_of(group.successor));
  return is_early ? "a voter is removed before its replacement votes" : "";
}

}  // namespace holdfast::sim
