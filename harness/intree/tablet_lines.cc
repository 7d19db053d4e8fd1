#include "harness/intree/tablet_lines.h"

#include <algorithm>

#include "harness/intree/ledger_entry.h"
#include "harness/intree/read_books.h"
#include "sut/tablet/partition.h"

namespace holdfast {

TabletLines::TabletLines(const PlanIds& ids) : ids_(ids) {
  for (uint32_t object = 0; object < ids_.object_count(); ++object) present_.push_back(ids_.Find(ids_.Tablet(object)));
}

const PlannedTablet& TabletLines::Present(uint32_t object) const {
  return object == check::kMasterObject ? *ids_.Find(sut::kMasterTablet) : *present_[object];
}

template <typename Visit>
void TabletLines::ForEachName(const NodeLife& life, sut::TabletId id, const Visit& visit) const {
  const PlannedTablet* tablet = ids_.Find(id);
  const ObjectRange objects = tablet == nullptr ? ObjectRange{kUnknownNumber - 1, 1} : tablet->objects;
  for (uint32_t i = 0; i < objects.count; ++i) {
    const check::ReplicaName name{.tablet = objects.first + i, .node = life.node, .incarnation = life.incarnation};
    const auto youngest = narrowest_.find(name);
    if (youngest == narrowest_.end() || youngest->second >= objects.count) visit(name);
  }
}

void TabletLines::OnRecovered(const NodeLife& life, sut::TabletId tablet, sut::OpId applied,
                              ClusterObserver* observer) {
  const PlannedTablet* planned = ids_.Find(tablet);
  const PlannedTablet* parent = planned == nullptr ? nullptr : planned->parent;
  for (uint32_t i = 0; parent != nullptr && i < parent->objects.count; ++i) {
    const PlannedTablet*& present = present_[parent->objects.first + i];
    if (present->objects.count <= planned->objects.count) continue;
    present = ids_.Find(sut::ChildId(parent->id, i / planned->objects.count));
  }
  ForEachName(life, tablet, [&](const check::ReplicaName& name) {
    if (parent != nullptr) narrowest_[name] = planned->objects.count;
    observer->OnRecovered(name, ToLogPosition(applied));
  });
}

void TabletLines::OnInstalled(const NodeLife& life, sut::TabletId tablet, sut::OpId applied,
                              ClusterObserver* observer) const {
  ForEachName(life, tablet,
              [&](const check::ReplicaName& name) { observer->OnInstalled(name, ToLogPosition(applied)); });
}

void TabletLines::OnEntry(const NodeLife& life, const sut::ApplyObserver::Applied& applied, Stage stage,
                          ClusterObserver* observer) const {
  const PlannedTablet* tablet = ids_.has_splits() ? ids_.Find(applied.tablet) : nullptr;
  ForEachName(life, applied.tablet, [&](const check::ReplicaName& name) {
    check::LedgerEntry entry = LedgerEntryOf(applied, ids_);
    if (tablet != nullptr) {
      std::erase_if(entry.mutations,
                    [&](const auto& row) { return ids_.ObjectOfKey(*tablet, row.key) != name.tablet; });
      // All tables are divided alike, so an object adopts the one at its own place in the exported table.
      const uint32_t per_table = ids_.tablets_per_table();
      entry.adopted.tablet += name.tablet % per_table - entry.adopted.tablet % per_table;
    }
    stage == Stage::kBegun ? observer->OnBegun(name, entry) : observer->OnApplied(name, entry);
  });
}

std::vector<check::ReplicaInspection> ByObject(std::vector<std::pair<sut::TabletId, check::ReplicaInspection>> tablets,
                                               const PlanIds& ids) {
  std::vector<check::ReplicaInspection> objects;
  for (auto& [id, whole] : tablets) {
    const PlannedTablet* tablet = ids.Find(id);
    if (tablet == nullptr || tablet->objects.count == 1) {
      objects.push_back(std::move(whole));
      continue;
    }
    if (const std::optional<check::LogPosition> seal = ReadSeal(whole.metadata)) {
      whole.applied = *seal;
      whole.in_barrier = true;  // The object is on its way from this replica to that of a child.
    }
    for (uint32_t object = tablet->objects.first; tablet->objects.contains(object); ++object) {
      const bool has_heir = std::ranges::any_of(tablets, [&](const auto& other) {
        const PlannedTablet* heir = ids.Find(other.first);
        return heir != nullptr && heir->objects.contains(object) && heir->objects.count < tablet->objects.count;
      });
      if (has_heir) continue;
      check::ReplicaInspection& part = objects.emplace_back(whole);
      part.replica.tablet = object;
      const auto is_of_another = [&](const auto& row) { return ids.ObjectOfKey(*tablet, row.first) != object; };
      std::erase_if(part.rows, is_of_another);
      for (check::SnapshotOnDisk& snapshot : part.snapshots) std::erase_if(snapshot.rows, is_of_another);
    }
  }
  return objects;
}

}  // namespace holdfast
