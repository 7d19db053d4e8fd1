// sut-backup create.

#include <algorithm>
#include <filesystem>
#include <optional>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "sut/base/hybrid_clock.h"
#include "sut/master/schedule_rules.h"
#include "sut/server/client_id.h"
#include "sut/storage/layout.h"
#include "sut/tools/backup_commands.h"
#include "sut/tools/backup_files.h"
#include "sut/tools/backup_moment.h"
#include "sut/tools/limits.h"
#include "sut/tools/snapshot_transfer.h"

namespace sut {
namespace {

namespace fs = std::filesystem;

constexpr char kUnfinishedBackup[] = ".unfinished";

// Temporary files are named like the directory with something appended. With a slash at its end they would lie in it.
std::string WithoutSlashes(std::string directory) {
  while (directory.size() > 1 && directory.back() == '/') directory.pop_back();
  return directory;
}

absl::StatusOr<std::vector<proto::TableInfo>> FindTables(RemoteClient& client, const BackupRequest& request) {
  const auto list = client.ListTables(kRequestTimeoutUs);
  if (!list.ok()) return list.status();
  std::vector<proto::TableInfo> tables;
  for (const std::string& name : request.tables) {
    const auto found = std::find_if(list->tables().begin(), list->tables().end(), [&](const auto& table) {
      return table.keyspace() == request.keyspace && table.name() == name;
    });
    if (found == list->tables().end()) {
      return absl::NotFoundError(
          absl::StrCat("Table with name '", name, "' not found in namespace '", request.keyspace, "'"));
    }
    tables.push_back(*found);
  }
  return tables;
}

// One backup under way.
class Backup {
 public:
  // Made at `directory`; called `name` once it is whole.
  Backup(const BackupWorld& world, std::vector<proto::TableInfo> tables, std::string directory, std::string name)
      : world_(world), tables_(std::move(tables)), directory_(std::move(directory)), name_(std::move(name)) {}

  absl::Status Run(std::optional<HybridTime> moment) {
    moment_ = moment;
    if (moment_) {
      const auto list = world_.client->ListSnapshots(kRequestTimeoutUs);
      if (!list.ok()) return list.status();
      if (absl::Status status = CheckSchedules(*list); !status.ok()) return status;
      if (const auto made = FindSnapshotAt(*list, tables_, *moment_)) {
        snapshot_ = *made;
        *world_.out << "Found snapshot " << Hex(snapshot_) << "\n";
        const absl::Status status = CopyAll();
        return status.ok() ? RenameDurably(directory_, name_) : status;
      }
    }
    return RunWithOwnSnapshot();
  }

 private:
  // Earlier versions of rows are kept only where there is a schedule.
  absl::Status CheckSchedules(const proto::Reply::SnapshotList& list) const {
    for (const proto::TableInfo& table : tables_) {
      const bool has_schedule = std::any_of(list.schedules().begin(), list.schedules().end(), [&](const auto& one) {
        return std::find(one.tables().begin(), one.tables().end(), table.id()) != one.tables().end();
      });
      if (has_schedule) continue;
      return absl::FailedPreconditionError(
          absl::StrCat("Table '", table.name(), "' has no snapshot schedule, so that earlier states are not kept"));
    }
    return absl::OkStatus();
  }

  absl::Status RunWithOwnSnapshot() {
    proto::CatalogueCommand change;
    change.mutable_create_snapshot()->set_id(Bytes(snapshot_));
    change.mutable_create_snapshot()->set_keeps_history(moment_.has_value());
    for (const proto::TableInfo& table : tables_) change.mutable_create_snapshot()->add_tables(table.id());
    if (absl::Status status = world_.client->Change(change, kRequestTimeoutUs); !status.ok()) return status;
    absl::Status status = AwaitSnapshot(*world_.client, snapshot_, proto::SnapshotInfo::COMPLETE);
    if (status.ok() && moment_) status = CheckMoment();
    if (status.ok()) status = CopyAll();
    if (status.ok()) status = RenameDurably(directory_, name_);
    // It has served its purpose, well or in vain.
    const absl::Status deleted = DeleteSnapshotAndWait(*world_.client, snapshot_);
    if (!status.ok()) return status;
    if (!deleted.ok()) *world_.out << "The snapshot could not be deleted: " << deleted.message() << "\n";
    return absl::OkStatus();
  }

  // The snapshot that was made for this backup has to go back to the moment.
  absl::Status CheckMoment() {
    const auto list = world_.client->ListSnapshots(kRequestTimeoutUs);
    if (!list.ok()) return list.status();
    if (FindSnapshotAt(*list, tables_, *moment_)) return absl::OkStatus();
    return absl::FailedPreconditionError(absl::StrCat("No snapshot goes back to ", rules::ShownTime(moment_->value)));
  }

  absl::Status CopyAll() {
    if (!moment_) *world_.out << "Created snapshot " << Hex(snapshot_) << "\n";
    auto exported = ExportSnapshot(*world_.client, snapshot_);
    if (!exported.ok()) return exported.status();
    // A snapshot of a schedule may have more tables.
    auto& all = *exported->mutable_tables();
    all.erase(
        std::remove_if(all.begin(), all.end(), [this](const auto& table) { return FindTable(table.id()) == nullptr; }),
        all.end());
    for (proto::SnapshotExport::Table& table : all) {
      for (proto::SnapshotExport::Tablet& tablet : *table.mutable_tablets()) {
        if (absl::Status status = CopyTablet(table.id(), &tablet); !status.ok()) return status;
      }
    }
    return WriteExportFile(BackupMetaFile(directory_), *exported);
  }

  const proto::TableInfo* FindTable(const std::string& id) const {
    const auto found = std::find_if(tables_.begin(), tables_.end(), [&id](const auto& one) { return one.id() == id; });
    return found == tables_.end() ? nullptr : &*found;
  }

  // From the leader's disk; from another replica's if that fails, which may be behind or damaged.
  absl::Status CopyTablet(const std::string& table, proto::SnapshotExport::Tablet* exported) {
    const proto::SnapshotExport::Tablet& tablet = *exported;
    const auto view = world_.client->View(kRequestTimeoutUs);
    if (!view.ok()) return view.status();
    const auto leader = view->Leader(tablet.id());
    std::vector<NodeId> nodes;
    // Tablets may have moved or split since the backup began, so every disk is looked at.
    for (const auto& [node, address] : world_.client->addresses()) nodes.push_back(node);
    std::stable_partition(nodes.begin(), nodes.end(), [&](NodeId node) { return node == leader; });
    absl::Status status = absl::NotFoundError(absl::StrCat(
        "No node has tablet ", Hex(*IdFromBytes<TabletId>(tablet.id())), "; if it was split meanwhile, try again"));
    for (const NodeId node : nodes) {
      const ReplicaLayout layout(NodeLayout(world_.data_dir, node), *IdFromBytes<TableId>(table),
                                 *IdFromBytes<TabletId>(tablet.id()));
      if (std::error_code error; !std::filesystem::exists(layout.live(), error)) continue;
      const auto copied = CopyVerified({layout.snapshot(snapshot_),
                                        BackupTabletDirectory(directory_, tablet.id()),
                                        {exported->source(), tablet.hash_begin(), tablet.hash_end()}});
      status = copied.status();
      if (!status.ok()) continue;
      if (moment_) {
        auto source = TakeCopyBack(BackupTabletDirectory(directory_, tablet.id()), *moment_);
        if (!source.ok()) return source.status();
        *exported->mutable_source() = *std::move(source);
      }
      *world_.out << absl::StrFormat("Copied tablet %s from node %d%s: %d files, %d bytes, %d rows, checksum %08x\n",
                                     Hex(*IdFromBytes<TabletId>(tablet.id())), node.value,
                                     node == leader ? " (leader)" : "", copied->files, copied->bytes,
                                     exported->source().rows(), exported->source().rows_crc32c());
      return absl::OkStatus();
    }
    return status;
  }

  const BackupWorld& world_;
  const std::vector<proto::TableInfo> tables_;
  const std::string directory_;
  const std::string name_;
  SnapshotId snapshot_ = RandomId<SnapshotId>();
  std::optional<HybridTime> moment_;  // that the backup is to show; nullopt: the present one
};

}  // namespace

absl::Status CreateBackup(const BackupWorld& world, const BackupRequest& request) {
  const std::string directory = WithoutSlashes(request.directory);
  if (fs::exists(directory)) return absl::AlreadyExistsError(absl::StrCat(directory, " is there already"));
  auto tables = FindTables(*world.client, request);
  if (!tables.ok()) return tables.status();
  const std::string unfinished = absl::StrCat(directory, kUnfinishedBackup);
  std::error_code error;
  fs::remove_all(unfinished, error);
  fs::create_directories(unfinished, error);
  if (error) return absl::FailedPreconditionError(absl::StrCat("can't make ", unfinished, ": ", error.message()));
  const auto moment = request.at_us ? std::optional(EndOfMicrosecond(*request.at_us)) : std::nullopt;
  const absl::Status status = Backup(world, *std::move(tables), unfinished, directory).Run(moment);
  if (!status.ok()) {
    fs::remove_all(unfinished, error);
    return status;
  }
  *world.out << "Backup is complete: " << directory << "\n";
  return absl::OkStatus();
}

}  // namespace sut
