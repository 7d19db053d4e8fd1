// Rows and metadata from a store, then the replica's directories: snapshots, and what should not be there.

#include "harness/sim/sim_inspection.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "harness/intree/catalogue_difference.h"
#include "harness/intree/disk_inspection.h"
#include "harness/intree/ledger_entry.h"
#include "harness/intree/tablet_lines.h"
#include "sut/master/catalogue.h"
#include "sut/node/node.h"
#include "sut/tablet/replica.h"

namespace holdfast::sim {

namespace {

using check::ReplicaInspection;

using Records = std::map<std::string, std::string>;

// Returns a line for each difference between what the replica keeps in memory and its store. `stored`: the records of
// sessions, markers and requests that the store holds.
std::vector<std::string> MemoryBesideStore(const sut::Replica& replica, const Records& stored, const PlanIds& ids) {
  std::vector<std::string> differences;
  const std::string name = check::ObjectText(ids.ObjectNumber(replica.tablet()).value_or(kUnknownNumber - 1));
  if (const sut::OpId applied = replica.store()->applied(); applied != replica.applied()) {
    differences.push_back(absl::StrCat(name, ": has applied ", sut::ToString(replica.applied()),
                                       ", and its store says ", sut::ToString(applied)));
  }
  Records memory;
  replica.sessions().AddStored(&memory);
  replica.markers().AddStored(&memory);
  if (memory == stored) return differences;
  const auto [in_memory, in_store] = std::mismatch(memory.begin(), memory.end(), stored.begin(), stored.end());
  const std::string key = in_memory != memory.end() ? in_memory->first : in_store->first;
  differences.push_back(absl::StrCat(name, ": ", memory.size(), " records in memory, ", stored.size(),
                                     " in the store; the first difference is at ", absl::CHexEscape(key)));
  return differences;
}

ReplicaInspection InspectRunning(const NodeLife& life, const sut::Replica& replica, const PlanIds& ids,
                                 DiskReader* reader, std::vector<std::string>* differences) {
  ReplicaInspection out = NewInspection(life, replica.tablet(), ids);
  out.running = true;
  out.in_barrier = replica.in_barrier();
  out.applied = ToLogPosition(replica.applied());
  if (!replica.out_of_service() && !replica.retiring())
    out.log = {replica.raft().log().size(), replica.waiting_entries()};
  StoreContent content;
  Records records;
  // These lie side by side: sessions, markers, requests.
  const std::string begin = sut::KeySpaceRange(sut::KeySpace::kSession).first;
  const std::string end = sut::KeySpaceRange(sut::KeySpace::kRequest).second;
  const absl::Status read = replica.store()->Latest().Scan("", "", [&](std::string_view key, std::string_view value) {
    AddStoreRow(key, value, RowKeysOf(replica.tablet()), &content);
    if (key >= begin && key < end) records.emplace(key, value);
    return true;
  });
  if (!read.ok()) content.error = read.ToString();
  // A store that can't be read just now is a disk's matter.
  if (read.ok() && !replica.in_barrier()) {
    std::vector<std::string> found = MemoryBesideStore(replica, records, ids);
    std::move(found.begin(), found.end(), std::back_inserter(*differences));
  }
  TakeStore(content, ids, &out);
  InspectDirectories({replica.layout(), replica.tablet(), replica.record().generation()}, ids, reader, &out);
  return out;
}

}  // namespace

std::vector<std::string> CatalogueBesideItsStore(const SimNode& node) {
  if (node.node() == nullptr || node.node()->catalogue() == nullptr) return {};
  const auto replica = node.node()->replicas().find(sut::kMasterTablet);
  if (replica == node.node()->replicas().end() || replica->second->in_barrier()) return {};
  sut::Catalogue stored{sut::BugSet()};
  // A store that can't be read just now is a disk's matter.
  if (!stored.Load(*replica->second->store()).ok()) return {};
  return CatalogueDifference(*node.node()->catalogue(), stored.state());
}

NodeInspection InspectNode(const SimNode& node, const PlanIds& ids, DiskReader* reader,
                           std::vector<std::string>* differences) {
  const NodeLife life = {node.id().value, node.incarnation()};
  if (node.node() == nullptr) return InspectStoppedNode({SimNode::root(), node.id()}, life, ids, reader);
  NodeInspection inspection;
  std::set<sut::TabletId> hosted;
  std::vector<std::pair<sut::TabletId, ReplicaInspection>> tablets;
  for (const auto& [tablet, replica] : node.node()->replicas()) {
    tablets.emplace_back(tablet, InspectRunning(life, *replica, ids, reader, differences));
    hosted.insert(tablet);
  }
  inspection.replicas = ByObject(std::move(tablets), ids);
  inspection.left_overs = FindLeftOvers({SimNode::root(), node.id()}, life, hosted, ids, reader);
  return inspection;
}

std::optional<ReplicaInspection> InspectReplica(const SimNode& node, uint32_t object, const PlanIds& ids,
                                                DiskReader* reader, std::vector<std::string>* differences) {
  if (node.node() == nullptr) return std::nullopt;
  std::vector<std::pair<sut::TabletId, ReplicaInspection>> line;
  for (const auto& [tablet, replica] : node.node()->replicas()) {
    const PlannedTablet* planned = ids.Find(tablet);
    if (planned == nullptr || !planned->objects.contains(object)) continue;
    line.emplace_back(tablet,
                      InspectRunning({node.id().value, node.incarnation()}, *replica, ids, reader, differences));
  }
  for (ReplicaInspection& part : ByObject(std::move(line), ids)) {
    if (part.replica.tablet == object) return std::move(part);
  }
  return std::nullopt;
}

}  // namespace holdfast::sim
