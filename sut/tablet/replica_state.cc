#include "sut/tablet/replica_state.h"

#include <algorithm>
#include <utility>

#include "sut/base/check.h"
#include "sut/base/prng.h"

namespace sut {
namespace {

template <typename Id>
Id TrustedId(const std::string& bytes) {
  const auto id = IdFromBytes<Id>(bytes);
  SUT_CHECK(id.ok(), "an id in a journal record was verified when it was written");
  return *id;
}

}  // namespace

absl::Status CheckRecord(const proto::ReplicaRecord& record) {
  if (!IdFromBytes<TabletId>(record.tablet()).ok() || !IdFromBytes<TableId>(record.table()).ok()) {
    return absl::DataLossError("a replica's journal record has no valid ids");
  }
  if (record.replica() == 0 || record.members().empty()) {
    return absl::DataLossError("a replica's journal record has no members");
  }
  for (const std::string& id : record.install_snapshots()) {
    if (!IdFromBytes<SnapshotId>(id).ok()) return absl::DataLossError("a journal record names no valid snapshot");
  }
  return absl::OkStatus();
}

raft::Config FoundingConfig(const proto::ReplicaRecord& record) {
  raft::Config config;
  for (const auto& member : record.members()) {
    config.voters.push_back(ReplicaId{member.replica()});
    config.addresses.push_back({ReplicaId{member.replica()}, NodeId{member.node()}});
  }
  std::sort(config.voters.begin(), config.voters.end());
  std::sort(config.addresses.begin(), config.addresses.end(),
            [](const raft::Address& a, const raft::Address& b) { return a.replica < b.replica; });
  return config;
}

ReplicaLayout LayoutOf(const ReplicaContext& context, const proto::ReplicaRecord& record) {
  return {*context.layout, TrustedId<TableId>(record.table()), TrustedId<TabletId>(record.tablet())};
}

ReplicaState::ReplicaState(const ReplicaContext& node_context, proto::ReplicaRecord journaled)
    : context(node_context),
      record(std::move(journaled)),
      tablet(TrustedId<TabletId>(record.tablet())),
      table(TrustedId<TableId>(record.table())),
      replica(ReplicaId{record.replica()}),
      layout(LayoutOf(context, record)) {}

void SetOutOfService(ReplicaState* state, bool out_of_service) {
  state->out_of_service = out_of_service;
  state->raft->SetElectable(!out_of_service);
}

ApplyObserver::Applied Observed(const ReplicaState& state, const raft::Entry& entry, const proto::Command* command) {
  ApplyObserver::Applied applied;
  applied.tablet = state.tablet;
  applied.replica = state.replica;
  applied.op = entry.op;
  applied.time = entry.time;
  if (command != nullptr && command->has_request()) {
    applied.request = {*IdFromBytes<ClientId>(command->request().client()), command->request().sequence()};
  }
  applied.entry_hash = MixString(entry.data, static_cast<uint64_t>(entry.type));
  applied.data = &entry.data;
  applied.is_command = entry.type == raft::EntryType::kCommand;
  return applied;
}

}  // namespace sut
