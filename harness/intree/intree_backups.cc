// Exports and imports of the in-tree cluster: the file that describes an export, and which exported tablet each tablet
// of an import gets. The tool's part of this is pure code of sut/backup.

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "harness/intree/intree_cluster.h"
#include "harness/intree/plan_shape.h"
#include "harness/intree/requests.h"
#include "harness/plan/placement.h"
#include "sut/backup/export_file.h"
#include "sut/backup/import_mapping.h"

namespace holdfast {

namespace {

using ImportCommand = sut::proto::CatalogueCommand::ImportSnapshot;

}  // namespace

absl::StatusOr<Backups::Export> IntreeCluster::ExportSnapshot(uint32_t snapshot, const std::vector<uint32_t>& tables) {
  Export exported;
  exported.tables = tables;
  sut::proto::SnapshotExport payload;
  payload.set_snapshot(Bytes(ids_.Snapshot(snapshot)));
  payload.set_state(sut::proto::SnapshotInfo::COMPLETE);
  for (const uint32_t table : tables) {
    const sut::proto::TableInfo info = TableOf(plan_, ids_, table, lines_);
    auto* out = payload.add_tables();
    out->set_id(info.id());
    out->set_name(info.name());
    out->mutable_keyspace()->set_name(info.keyspace());
    out->mutable_keyspace()->set_id(sut::UuidBytes(plan_.seed() | 1, 1));  // nothing depends on it here
    for (const sut::proto::TabletInfo& tablet : info.tablets()) {
      const PlannedTablet& planned = *ids_.Find(*sut::IdFromBytes<sut::TabletId>(tablet.id()));
      const uint32_t object = planned.objects.first;
      std::optional<SnapshotCopy> copy = CopyTablet(object, snapshot);
      if (!copy) return absl::NotFoundError(absl::StrCat("no replica has tablet ", object, " at hand"));
      auto* part = out->add_tablets();
      part->set_id(tablet.id());
      part->set_hash_begin(tablet.hash_begin());
      part->set_hash_end(tablet.hash_end());
      part->mutable_source()->set_snapshot(payload.snapshot());
      part->mutable_source()->set_tablet(part->id());
      *part->mutable_source()->mutable_op() = copy->contents.metadata.op();
      part->mutable_source()->set_rows(copy->contents.rows);
      part->mutable_source()->set_rows_crc32c(copy->contents.rows_crc32c);
      for (uint32_t own = object; planned.objects.contains(own); ++own) {
        Part& held = exported.parts.emplace_back(Part{own, copy->files, copy->rows, planned.objects.count});
        std::erase_if(held.rows, [&](const auto& row) { return ids_.ObjectOfKey(planned, row.first) != own; });
      }
    }
  }
  auto file = sut::EncodeExport(payload);
  if (!file.ok()) return file.status();
  exported.file = *std::move(file);
  return exported;
}

std::string IntreeCluster::SnapshotPath(const sut::NodeLayout& disk, const SnapshotPlace& place) const {
  const sut::TableId table = ids_.Table(ids_.TableOfObject(place.object));
  return sut::ReplicaLayout(disk, table, lines_.Present(place.object).id).snapshot(ids_.Snapshot(place.snapshot));
}

std::vector<uint32_t> IntreeCluster::NodesOf(uint32_t object) const { return plan::NodesOfObject(plan_, object); }

// The leader comes first. Another node serves if the leader's directory is missing or damaged.
std::optional<SnapshotCopy> IntreeCluster::CopyTablet(uint32_t object, uint32_t snapshot) {
  std::vector<uint32_t> nodes = NodesOf(object);
  fault::Target target;
  target.set_role(fault::Target::LEADER);
  target.set_table(ids_.TableOfObject(object));
  target.set_tablet(object % ids_.tablets_per_table());
  const auto leader = Resolve(target);
  std::stable_partition(nodes.begin(), nodes.end(), [&](uint32_t node) { return node == leader; });
  for (const uint32_t node : nodes) {
    auto copy = CopySnapshot({.node = node, .object = object, .snapshot = snapshot});
    if (copy.ok() && copy->contents.metadata.snapshot() == Bytes(ids_.Snapshot(snapshot)) &&
        copy->contents.metadata.tablet() == Bytes(lines_.Present(object).id)) {
      return *std::move(copy);
    }
  }
  return std::nullopt;
}

absl::StatusOr<ImportCommand> IntreeCluster::ImportCommandOf(const Import& import) const {
  const auto payload = sut::DecodeExport(import.file);
  if (!payload.ok()) return payload.status();
  if (static_cast<size_t>(payload->tables_size()) != import.tables.size()) {
    return absl::InvalidArgumentError("not as many tables");
  }
  sut::BugSet bugs = NodeOptionsOf(plan_).value_or(sut::NodeOptions()).bugs;
  bugs.EndWith(&planted_bugs_ended_);
  ImportCommand command;
  command.set_id(Bytes(ids_.Snapshot(import.snapshot)));
  command.set_source(payload->snapshot());
  for (int i = 0; i < payload->tables_size(); ++i) {
    const uint32_t table = import.tables[static_cast<size_t>(i)];
    auto mapped = sut::MapTablets(payload->tables(i), TableOf(plan_, ids_, table, lines_), bugs);
    if (!mapped.ok()) return mapped.status();
    *command.add_tables() = *std::move(mapped);
  }
  return command;
}

absl::StatusOr<std::map<uint32_t, uint32_t>> IntreeCluster::SourcesOf(const Import& import) const {
  const absl::StatusOr<ImportCommand> command = ImportCommandOf(import);
  if (!command.ok()) return command.status();
  std::map<uint32_t, uint32_t> sources;
  for (const ImportCommand::Table& table : command->tables()) {
    for (const ImportCommand::Tablet& part : table.tablets()) {
      const ObjectRange to = ids_.Find(*sut::IdFromBytes<sut::TabletId>(part.tablet()))->objects;
      const ObjectRange from = ids_.Find(*sut::IdFromBytes<sut::TabletId>(part.source().tablet()))->objects;
      for (uint32_t object = to.first; to.contains(object); ++object)
        sources[object] = from.first + object % from.count;
    }
  }
  return sources;
}

void IntreeCluster::ImportSnapshot(const Import& import, CatalogueDone done) {
  Request request{import.session, check::kMasterObject, {}, import.deadline_us, import.identity};
  *request.body.mutable_catalogue()->mutable_import_snapshot() = *ImportCommandOf(import);
  Send(std::move(request),
       [this, done = std::move(done)](const sut::CallResult& result) { done(CatalogueResultOf(result, ids_)); });
}

}  // namespace holdfast
