#include "harness/sim/audit/claims.h"

#include <algorithm>
#include <string_view>

#include "sut/tablet/partition.h"

namespace holdfast::sim {
namespace {

using sut::proto::RestorationInfo;
using sut::proto::SnapshotInfo;
using sut::proto::TableInfo;
using Op = sut::proto::TabletSnapshotOp;

// What contradicts a claim, in words that follow "but". It is empty if the claim is true.
using Objection = std::string_view;

template <typename Id, typename Info>
const Info* WithId(const std::map<Id, Info>& all, const std::string& id) {
  const auto found = all.find(sut::IdFromBytes<Id>(id).value_or(Id()));
  return found == all.end() ? nullptr : &found->second;
}

const Op& OpAt(const TabletLog& log, const sut::proto::OpId& op) {
  const auto found = std::ranges::find(log.snapshot_ops, sut::OpId{{op.term()}, {op.index()}}, &TabletLog::Entry::op);
  return found == log.snapshot_ops.end() ? Op::default_instance() : found->what;
}

// Returns whether the tablet can never again create or restore the snapshot.
bool HasRemoved(const TabletLog& log, const std::string& snapshot) {
  bool is_cut = false;
  bool is_created = false;
  std::set<std::string_view> restorations;
  for (const TabletLog::Entry& entry : log.snapshot_ops) {
    const Op::Kind kind = entry.what.kind();
    // A restore aborts what is cut and not created yet.
    if (kind == Op::RESTORE && restorations.insert(entry.what.restoration()).second && is_cut && !is_created)
      return true;
    if (entry.what.snapshot() != snapshot) continue;
    if (kind == Op::DROP || kind == Op::ABORT_CREATE) return true;
    is_cut |= kind == Op::CUT;
    is_created |= kind == Op::CREATE;
  }
  return false;
}

Objection AgainstCompletePart(const SnapshotInfo& snapshot, const SnapshotInfo::Tablet& part, const TabletLog& log) {
  if (HasRemoved(log, snapshot.id())) return "a tablet has removed it";
  if (part.has_source()) return {};  // An import is adopted with its first restore.
  const Op& made = OpAt(log, part.op());
  if (made.snapshot() != snapshot.id() || made.kind() != (snapshot.imported_from().empty() ? Op::CREATE : Op::ADOPT)) {
    return "a tablet has not made it at the entry that is named";
  }
  // Children inherit what their parent has made without a cut, when it was the only tablet.
  const bool is_one_part = made.cut() == 0 && std::ranges::all_of(snapshot.tablets(), [&](const auto& other) {
                             return other.op().index() == part.op().index() && log.has_sealed_parent;
                           });
  if (made.cut() != snapshot.cut() && !is_one_part) return "a tablet has made it from another cut";
  if (!snapshot.keeps_history()) return part.has_span() ? "it has a span without keeping history" : "";
  const auto cut = std::ranges::find_if(log.snapshot_ops, [&](const TabletLog::Entry& entry) {
    return entry.what.kind() == Op::CUT && entry.what.snapshot() == snapshot.id() && entry.what.cut() == snapshot.cut();
  });
  if (cut == log.snapshot_ops.end() || part.span().to() != cut->time.value)
    return "its span does not end at a tablet's cut";
  return {};
}

Objection Against(const SnapshotInfo& snapshot, const sut::CatalogueState& catalogue, const TabletLogs& logs) {
  const bool is_complete = snapshot.state() == SnapshotInfo::COMPLETE;
  if (!is_complete && snapshot.state() != SnapshotInfo::FAILED && snapshot.state() != SnapshotInfo::DELETED) return {};
  for (const std::string& id : snapshot.tables()) {
    const TableInfo* table = WithId(catalogue.tables, id);
    if (table == nullptr && is_complete) return "one of its tables is gone";
    if (table == nullptr) continue;
    for (const sut::proto::TabletInfo& tablet : table->tablets()) {
      const TabletLog& log = logs.Of(tablet.id());
      if (!is_complete) {
        if (!HasRemoved(log, snapshot.id())) return "a tablet has not removed it";
        continue;
      }
      const auto part = std::find_if(snapshot.tablets().begin(), snapshot.tablets().end(),
                                     [&](const auto& one) { return one.tablet() == tablet.id(); });
      if (part == snapshot.tablets().end()) return "a tablet of its tables has no part in it";
      if (const Objection objection = AgainstCompletePart(snapshot, *part, log); !objection.empty()) return objection;
    }
  }
  for (const SnapshotInfo::Tablet& part : snapshot.tablets()) {
    if (snapshot.state() == SnapshotInfo::FAILED && (part.has_op() || part.has_span()))
      return "it names a part that was made";
  }
  return {};
}

Objection Against(const RestorationInfo& restoration, const sut::CatalogueState& catalogue, const TabletLogs& logs) {
  if (restoration.state() != RestorationInfo::RESTORED) return {};
  const auto is_its = [&restoration](const Op& op) {
    return op.restoration() == restoration.id() && op.snapshot() == restoration.snapshot() &&
           op.time() == restoration.time();
  };
  const SnapshotInfo* snapshot = WithId(catalogue.snapshots, restoration.snapshot());
  if (snapshot == nullptr) return "its snapshot is unknown";
  for (const SnapshotInfo::Tablet& part : snapshot->tablets()) {
    if (std::ranges::none_of(logs.Of(part.tablet()).snapshot_ops, is_its, &TabletLog::Entry::what))
      return "a tablet has not restored it";
  }
  for (const RestorationInfo::Tablet& part : restoration.tablets()) {
    if (!is_its(OpAt(logs.Of(part.tablet()), part.op())))
      return "a tablet has restored it at another entry than is named";
  }
  return {};
}

Objection Against(const TableInfo& table, const sut::CatalogueState& /*catalogue*/, const TabletLogs& logs) {
  const bool is_running = table.state() == TableInfo::RUNNING;
  uint32_t covered = 0;
  for (const sut::proto::TabletInfo& tablet : table.tablets()) {
    const TabletLog& log = logs.Of(tablet.id());
    if (std::exchange(covered, tablet.hash_end()) != tablet.hash_begin()) return "its tablets do not adjoin";
    if (!tablet.ancestors().empty() && !log.has_sealed_parent) return "the parent of a tablet is not sealed";
    if (is_running && log.is_closed) return "a tablet is closed";
    if ((tablet.closed() || table.state() == TableInfo::HIDDEN) && !log.is_closed) return "a tablet is not closed";
    for (const sut::proto::ReplicaInfo& replica : tablet.replicas()) {
      const bool is_made = is_running && replica.role() == sut::proto::ReplicaInfo::VOTER && !replica.awaits_parent();
      if (is_made && !log.opened_replicas.contains(replica.replica())) return "a voter has never been on its node";
    }
  }
  return covered == sut::kHashSpace ? "" : "its tablets do not cover all hashes";
}

}  // namespace

std::optional<check::Violation> FindUntrueClaim(const sut::CatalogueState& catalogue, const TabletLogs& logs) {
  std::optional<check::Violation> found;
  const auto judge = [&](const std::string& kind, const auto& all) {
    for (const auto& [id, info] : all) {
      const Objection objection = Against(info, catalogue, logs);
      if (found || objection.empty()) continue;
      found = {"claims.untrue",
               {{"kind", kind}, {"state", info.State_Name(info.state())}, {"complaint", std::string(objection)}},
               {"the id of the " + kind + " is " + sut::Hex(id)}};
    }
  };
  judge("table", catalogue.tables);
  judge("snapshot", catalogue.snapshots);
  judge("restoration", catalogue.restorations);
  return found;
}

}  // namespace holdfast::sim
