#include "sut/master/request_validation.h"

#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "sut/base/ids.h"
#include "sut/master/table_rules.h"
#include "sut/tablet/partition.h"

namespace sut {
namespace {

constexpr size_t kNameBytesMax = 256;
// A schedule that is due more often would hardly let anything else happen.
constexpr uint64_t kIntervalUsMin = 1'000'000;
constexpr uint64_t kIntervalUsMax = uint64_t{3'650} * 86'400 * 1'000'000;
constexpr size_t kSchemaBytesMax = 64 << 10;
// Replicas that join later are given the ids above those of the first ones, which must not run out.
constexpr uint64_t kFirstReplicaIdMax = uint64_t{1} << 32;

absl::Status ValidateId(const char* what, const std::string& bytes) {
  const auto id = ParseUuidBytes(bytes);
  if (!id.ok()) return absl::InvalidArgumentError(absl::StrCat("Malformed ", what, " id: ", id.status().message()));
  if (id->first == 0 && id->second == 0) return absl::InvalidArgumentError(absl::StrCat("The ", what, " id is nil"));
  return absl::OkStatus();
}

absl::Status ValidateName(const std::string& name) {
  if (name.empty()) return absl::InvalidArgumentError("A name is empty");
  if (name.size() > kNameBytesMax) return absl::InvalidArgumentError("A name is too long");
  return absl::OkStatus();
}

absl::Status ValidateReplicas(const proto::TabletInfo& tablet) {
  std::set<uint64_t> replicas;
  std::set<uint32_t> nodes;
  for (const auto& replica : tablet.replicas()) {
    if (replica.replica() == 0 || replica.node() == 0) return absl::InvalidArgumentError("A replica or node id is 0");
    if (replica.node() > kNodeIdMax) return absl::InvalidArgumentError("A node id is too large");
    if (replica.replica() > kFirstReplicaIdMax) return absl::InvalidArgumentError("A replica id is too large");
    if (!replicas.insert(replica.replica()).second || !nodes.insert(replica.node()).second) {
      return absl::InvalidArgumentError("A tablet names a replica or a node twice");
    }
    if (replica.role() != proto::ReplicaInfo::VOTER || replica.awaits_parent())
      return absl::InvalidArgumentError("A replica is no voter");
  }
  if (replicas.empty()) return absl::InvalidArgumentError("A tablet has no replica");
  return absl::OkStatus();
}

absl::Status ValidateTablets(const proto::TableInfo& table) {
  if (table.tablets_size() > rules::kTabletsMax) {
    return absl::InvalidArgumentError(absl::StrCat("A table has at most ", rules::kTabletsMax, " tablets"));
  }
  uint32_t covered = 0;
  std::set<std::string> ids;
  for (const auto& tablet : table.tablets()) {
    if (const absl::Status status = ValidateId("tablet", tablet.id()); !status.ok()) return status;
    if (tablet.id() == Bytes(kMasterTablet)) return absl::InvalidArgumentError("The tablet id is the master's");
    if (!ids.insert(tablet.id()).second) return absl::InvalidArgumentError("A tablet is named twice");
    if (tablet.hash_begin() != covered || tablet.hash_end() <= covered || tablet.hash_end() > kHashSpace) {
      return absl::InvalidArgumentError("The tablets do not cover the hash space in order");
    }
    covered = tablet.hash_end();
    if (tablet.closed()) return absl::InvalidArgumentError("A tablet of a new table is closed");
    if (tablet.membership_version() != 0 || tablet.last_replica() != 0 || tablet.splitting() ||
        !tablet.ancestors().empty()) {
      return absl::InvalidArgumentError("The replicas of a new table have a past");
    }
    if (const absl::Status status = ValidateReplicas(tablet); !status.ok()) return status;
  }
  if (covered != kHashSpace) return absl::InvalidArgumentError("The tablets do not cover the hash space");
  return absl::OkStatus();
}

absl::Status ValidateKeyspace(const proto::KeyspaceInfo& keyspace) {
  if (const absl::Status status = ValidateId("keyspace", keyspace.id()); !status.ok()) return status;
  return ValidateName(keyspace.name());
}

absl::Status ValidateTable(const proto::TableInfo& table) {
  if (const absl::Status status = ValidateId("table", table.id()); !status.ok()) return status;
  if (const absl::Status status = ValidateName(table.keyspace()); !status.ok()) return status;
  if (const absl::Status status = ValidateName(table.name()); !status.ok()) return status;
  if (!table.keyspace_id().empty()) {
    if (const absl::Status status = ValidateId("keyspace", table.keyspace_id()); !status.ok()) return status;
  }
  if (table.schema().size() > kSchemaBytesMax) return absl::InvalidArgumentError("The schema is too large");
  if (table.state() != proto::TableInfo::CREATING) return absl::InvalidArgumentError("A new table is not CREATING");
  if (!table.split_parents().empty()) return absl::InvalidArgumentError("A new table has tablets that were split");
  return ValidateTablets(table);
}

absl::Status ValidateTableIds(const google::protobuf::RepeatedPtrField<std::string>& ids) {
  if (ids.empty()) return absl::InvalidArgumentError("A snapshot of no table");
  std::set<std::string> tables;
  for (const std::string& id : ids) {
    if (const absl::Status status = ValidateId("table", id); !status.ok()) return status;
    if (!tables.insert(id).second) return absl::InvalidArgumentError("A table is named twice");
  }
  return absl::OkStatus();
}

absl::Status ValidateCreateSnapshot(const proto::CatalogueCommand::CreateSnapshot& change) {
  if (const absl::Status status = ValidateId("snapshot", change.id()); !status.ok()) return status;
  if (!change.schedule().empty()) return absl::InvalidArgumentError("Only the master makes snapshots of schedules");
  return ValidateTableIds(change.tables());
}

absl::Status ValidateCreateSchedule(const proto::ScheduleInfo& schedule) {
  if (const absl::Status status = ValidateId("snapshot schedule", schedule.id()); !status.ok()) return status;
  if (schedule.interval_us() < kIntervalUsMin || schedule.retention_us() > kIntervalUsMax) {
    return absl::InvalidArgumentError("A snapshot schedule has an interval from a second to ten years");
  }
  if (schedule.retention_us() < schedule.interval_us()) {
    return absl::InvalidArgumentError("Snapshots of a schedule have to be kept until the next one is made");
  }
  return ValidateTableIds(schedule.tables());
}

absl::Status ValidateEditSchedule(const proto::CatalogueCommand::EditSchedule& change) {
  if ((change.interval_us() != 0 && change.interval_us() < kIntervalUsMin) || change.retention_us() > kIntervalUsMax) {
    return absl::InvalidArgumentError("A snapshot schedule has an interval from a second to ten years");
  }
  return ValidateId("snapshot schedule", change.id());
}

absl::Status ValidateDeleteSnapshot(const proto::CatalogueCommand::DeleteSnapshot& change) {
  if (change.by_schedule()) return absl::InvalidArgumentError("Only the master deletes snapshots for a schedule");
  return ValidateId("snapshot", change.id());
}

absl::Status ValidateImportedTable(const proto::CatalogueCommand::ImportSnapshot::Table& table,
                                   const std::string& source) {
  if (const absl::Status status = ValidateId("table", table.table()); !status.ok()) return status;
  uint32_t covered = 0;
  for (const auto& tablet : table.tablets()) {
    if (const absl::Status status = ValidateId("tablet", tablet.tablet()); !status.ok()) return status;
    if (const absl::Status status = ValidateId("tablet", tablet.source().tablet()); !status.ok()) return status;
    if (tablet.source().snapshot() != source || tablet.source().op().index() == 0) {
      return absl::InvalidArgumentError("A tablet's source is not described");
    }
    if (tablet.hash_begin() != covered || tablet.hash_end() <= covered || tablet.hash_end() > kHashSpace) {
      return absl::InvalidArgumentError("The tablets do not cover the hash space in order");
    }
    covered = tablet.hash_end();
  }
  if (covered != kHashSpace) return absl::InvalidArgumentError("The tablets do not cover the hash space");
  return absl::OkStatus();
}

absl::Status ValidateChangeReplicas(const proto::CatalogueCommand::ChangeReplicas& change) {
  if (const absl::Status status = ValidateId("table", change.table()); !status.ok()) return status;
  if (const absl::Status status = ValidateId("tablet", change.tablet()); !status.ok()) return status;
  if (change.add_node() == 0 && change.remove_node() == 0) {
    return absl::InvalidArgumentError("No node to add a replica on or to remove one from");
  }
  if (change.add_node() > kNodeIdMax) return absl::InvalidArgumentError("A node id is too large");
  return absl::OkStatus();
}

absl::Status ValidateImportSnapshot(const proto::CatalogueCommand::ImportSnapshot& change) {
  if (const absl::Status status = ValidateId("snapshot", change.id()); !status.ok()) return status;
  if (const absl::Status status = ValidateId("snapshot", change.source()); !status.ok()) return status;
  // Two snapshots of one id would be taken for one another.
  if (change.id() == change.source()) return absl::InvalidArgumentError("The snapshot has no id of its own");
  if (change.tables().empty()) return absl::InvalidArgumentError("A snapshot of no table");
  std::set<std::string> tables;
  for (const auto& table : change.tables()) {
    if (const absl::Status status = ValidateImportedTable(table, change.source()); !status.ok()) return status;
    if (!tables.insert(table.table()).second) return absl::InvalidArgumentError("A table is named twice");
  }
  return absl::OkStatus();
}

absl::Status ValidateRestoreSnapshot(const proto::CatalogueCommand::RestoreSnapshot& change) {
  if (const absl::Status status = ValidateId("restoration", change.restoration()); !status.ok()) return status;
  if (change.refused_code() != 0) return absl::InvalidArgumentError("Only the master refuses a restore");
  if (change.schedule().empty()) return ValidateId("snapshot", change.snapshot());
  if (!change.snapshot().empty()) return absl::InvalidArgumentError("A restore of a snapshot and of a schedule");
  if (change.time() == 0) return absl::InvalidArgumentError("A restore of a schedule to no time");
  return ValidateId("snapshot schedule", change.schedule());
}

}  // namespace

absl::Status ValidateChange(const proto::CatalogueCommand& change) {
  switch (change.op_case()) {
    case proto::CatalogueCommand::kCreateKeyspace:
      return ValidateKeyspace(change.create_keyspace().keyspace());
    case proto::CatalogueCommand::kDropKeyspace:
      return ValidateId("keyspace", change.drop_keyspace().id());
    case proto::CatalogueCommand::kCreateTable:
      return ValidateTable(change.create_table().table());
    case proto::CatalogueCommand::kImportSnapshot:
      return ValidateImportSnapshot(change.import_snapshot());
    case proto::CatalogueCommand::kChangeReplicas:
      return ValidateChangeReplicas(change.change_replicas());
    case proto::CatalogueCommand::kDropTable:
      return ValidateId("table", change.drop_table().table());
    case proto::CatalogueCommand::kCreateSnapshot:
      return ValidateCreateSnapshot(change.create_snapshot());
    case proto::CatalogueCommand::kDeleteSnapshot:
      return ValidateDeleteSnapshot(change.delete_snapshot());
    case proto::CatalogueCommand::kCreateSchedule:
      return ValidateCreateSchedule(change.create_schedule().schedule());
    case proto::CatalogueCommand::kEditSchedule:
      return ValidateEditSchedule(change.edit_schedule());
    case proto::CatalogueCommand::kSplitTablet:
      return ValidateId("tablet", change.split_tablet().tablet());
    case proto::CatalogueCommand::kDeleteSchedule:
      return ValidateId("snapshot schedule", change.delete_schedule().id());
    case proto::CatalogueCommand::kRestoreSnapshot:
      return ValidateRestoreSnapshot(change.restore_snapshot());
    default:
      return absl::InvalidArgumentError("Not a change that a client may ask for");
  }
}

absl::Status ValidateRequestId(const proto::RequestId& id) {
  if (const absl::Status status = ValidateId("client", id.client()); !status.ok()) return status;
  if (id.sequence() == 0) return absl::InvalidArgumentError("The request has no sequence number");
  if (id.first_incomplete() > id.sequence()) return absl::InvalidArgumentError("The request says that it is answered");
  return absl::OkStatus();
}

}  // namespace sut
