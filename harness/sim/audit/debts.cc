#include "harness/sim/audit/debts.h"

#include <algorithm>
#include <map>
#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "rocksdb/db.h"
#include "sut/node/node.h"
#include "sut/storage/past_rows.h"

namespace holdfast::sim {
namespace {

// The disks are sound, and the ledger has just read these stores.
void ForEachRecord(const sut::Replica& replica, sut::KeySpace space,
                   const std::function<void(std::string_view, std::string_view)>& visit) {
  const auto [begin, end] = sut::KeySpaceRange(space);
  const auto visit_all = [&visit](std::string_view key, std::string_view value) {
    visit(key, value);
    return true;
  };
  replica.store()->Latest().Scan(begin, end, visit_all).IgnoreError();
}

bool KeepsNeedlessPast(const sut::Replica& replica) {
  const sut::Markers& markers = replica.markers();
  const auto has_span = [&markers](sut::SnapshotId id) { return markers.snapshot(id)->has_span(); };
  bool is_needless = markers.history() && std::ranges::none_of(markers.live_snapshots(), has_span);
  ForEachRecord(replica, sut::KeySpace::kPastRows, [&](std::string_view key, std::string_view) {
    is_needless |=
        !markers.history() || sut::ParsePastRowsKey(key).value_or(sut::PastEntry()).time <= *markers.history();
  });
  return is_needless;
}

bool MustSplit(const sut::Replica& replica, const sut::NodeOptions& options, const sut::CatalogueState& catalogue) {
  const uint32_t hashes = replica.record().hash_end() - replica.record().hash_begin();
  if (options.split_after_bytes == 0 || hashes < 2 * options.split_hashes_min || replica.markers().closed())
    return false;
  for (const auto& [id, snapshot] : catalogue.snapshots) {
    for (const auto& part : snapshot.tablets()) {
      const bool awaits_files = part.has_source() && snapshot.state() == sut::proto::SnapshotInfo::COMPLETE;
      if (awaits_files && part.tablet() == replica.record().tablet()) return false;
    }
  }
  uint64_t bytes = 0;
  ForEachRecord(replica, sut::KeySpace::kRow,
                [&bytes](std::string_view key, std::string_view value) { bytes += key.size() + value.size(); });
  // A tablet is measured again only when it has grown by a quarter of the limit.
  return bytes > options.split_after_bytes * 5 / 4;
}

// The ledger does not know when an operator has placed a directory, so it lets those of imports pass.
bool KeepsDeletedSnapshot(const SimNode& node, const sut::Replica& replica, const sut::CatalogueState& catalogue) {
  return std::ranges::any_of(catalogue.snapshots, [&](const auto& snapshot) {
    return snapshot.second.state() == sut::proto::SnapshotInfo::DELETED &&
           node.disk().Exists(replica.layout().snapshot(snapshot.first));
  });
}

const char* DebtOf(const sut::Replica& replica, const sut::proto::TabletInfo& tablet) {
  if (tablet.splitting() || replica.markers().sealed()) return "a split is not finished";
  std::vector<sut::ReplicaId> voters;
  for (const sut::proto::ReplicaInfo& listed : tablet.replicas()) {
    if (listed.awaits_parent()) return "a split is not finished";
    voters.push_back({listed.replica()});
  }
  const sut::raft::Config& group = replica.raft().status().config;
  if (!std::ranges::is_permutation(voters, group.voters) || !group.learners.empty())
    return "a group has other voters than the catalogue lists";
  uint64_t pinned = 0;
  replica.store()->db()->GetIntProperty(rocksdb::DB::Properties::kNumSnapshots, &pinned);
  if (pinned > 0) return "a version of the rows is pinned";
  return KeepsNeedlessPast(replica) ? "past rows are kept that no snapshot needs" : nullptr;
}

check::Violation Debt(const char* what, uint32_t node, const std::string& tablet) {
  return {"progress.work-left",
          {{"complaint", what}},
          {absl::StrCat("node ", node, ", tablet ", absl::BytesToHexString(tablet))}};
}

}  // namespace

std::optional<check::Violation> FindDebt(const sut::CatalogueState& catalogue, const SimGroups::Nodes& nodes) {
  std::map<std::pair<uint32_t, std::string>, const sut::proto::TabletInfo*> listed;  // by node and tablet
  for (const auto& [id, table] : catalogue.tables) {
    for (const sut::proto::TabletInfo& parent : table.split_parents()) {
      return Debt("the parent of a split is not removed", parent.replicas().empty() ? 0 : parent.replicas(0).node(),
                  parent.id());
    }
    for (const sut::proto::TabletInfo& tablet : table.tablets()) {
      for (const sut::proto::ReplicaInfo& replica : tablet.replicas()) listed[{replica.node(), tablet.id()}] = &tablet;
    }
  }
  for (const auto& node : nodes) {
    const uint32_t number = node->id().value;
    for (const auto& [id, replica] : node->node()->replicas()) {
      if (id == sut::kMasterTablet) continue;
      const auto tablet = listed.extract({number, sut::Bytes(id)});
      const char* debt =
          tablet.empty() ? "a node hosts a replica that is not listed" : DebtOf(*replica, *tablet.mapped());
      if (debt == nullptr && MustSplit(*replica, node->node()->spec().options, catalogue))
        debt = "a large tablet is not split";
      if (KeepsDeletedSnapshot(*node, *replica, catalogue)) debt = "a deleted snapshot still has a directory";
      if (debt != nullptr) return Debt(debt, number, sut::Bytes(id));
    }
  }
  if (listed.empty()) return std::nullopt;
  return Debt("a listed replica is not on its node", listed.begin()->first.first, listed.begin()->first.second);
}

}  // namespace holdfast::sim
