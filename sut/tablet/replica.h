// A replica of one group: Raft, its part of the log store, its row store, and the applying of committed entries.
//
// Entries apply one at a time, in order. Most apply at once on the loop. A snapshot operation or an install is a
// barrier: a sequence of steps on the Worker, during which nothing else applies, while Raft, heartbeats and pinned
// reads go on (barrier.h).
//
// Durable state and its order (what a crash may find):
//   1. An entry is applied only when it is durable in this replica's own log.
//   2. The row store is durable up to its flushed applied op id; the log is kept from there on, so a restart replays
//   the rest.
//   3. The effect of a barrier is durable before it is marked applied, and repeating it from any point gives the same.
// A barrier that fails (disk full, damage) stops the replica before the entry: it gives up leadership, refuses
// requests, and tries again after a pause, in which an install may replace what is damaged. It never skips. Where
// trying again is of no use (a row store that failed a write or a flush, a log that failed a sync) the node is stopped,
// and replays at its restart.
//
// This class moves entries from Raft into the store. Its parts share ReplicaState: tablet_requests answers clients and
// the master, snapshot_barriers, install_source and install_receiver are the barriers, store_maintenance does the
// housekeeping, group_changes and group_addresses know the group.
//
// Loop rule: everything on the node's loop. Every reply callback is called exactly once unless the node dies first.

#ifndef SUT_TABLET_REPLICA_H_
#define SUT_TABLET_REPLICA_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sut/base/ids.h"
#include "sut/proto/service.pb.h"
#include "sut/proto/storage.pb.h"
#include "sut/raft/raft.h"
#include "sut/storage/layout.h"
#include "sut/storage/log_store.h"
#include "sut/storage/tablet_store.h"
#include "sut/tablet/barrier.h"
#include "sut/tablet/group_addresses.h"
#include "sut/tablet/group_changes.h"
#include "sut/tablet/install_receiver.h"
#include "sut/tablet/install_source.h"
#include "sut/tablet/pending_calls.h"
#include "sut/tablet/replica_state.h"
#include "sut/tablet/snapshot_barriers.h"
#include "sut/tablet/snapshot_preparations.h"
#include "sut/tablet/split_child.h"
#include "sut/tablet/state_machine.h"
#include "sut/tablet/store_maintenance.h"
#include "sut/tablet/tablet_requests.h"

namespace sut {

class Replica final : public ReplicatedGroup, private ReplicaHost {
 public:
  // Opens what a crash or a clean stop left: finishes an install that had been committed, removes garbage, opens the
  // live generation. `machine` outlives the replica.
  static absl::StatusOr<std::unique_ptr<Replica>> Open(const ReplicaContext& context,
                                                       LogStore::RecoveredReplica recovered, StateMachine* machine);
  // A replica as it stands on the disk, with its store if that is open already.
  struct Founded {
    LogStore::RecoveredReplica recovered;
    std::shared_ptr<TabletStore> store;  // may be null
  };
  static absl::StatusOr<std::unique_ptr<Replica>> Open(const ReplicaContext& context, Founded founded,
                                                       StateMachine* machine);
  // Makes a new, empty replica durable: its store, then its journal record. A founder begins as a voter together with
  // the others in the record. A replica that joins begins outside of any configuration, and gets one from the group. On
  // the Worker, or on the loop during start-up, as is CreateAndOpen, which opens the store too.
  enum class Origin : uint8_t { kFounder, kJoins };
  static absl::StatusOr<LogStore::RecoveredReplica> Create(const ReplicaContext& context,
                                                           const proto::ReplicaRecord& record, Origin origin);
  static absl::StatusOr<Founded> CreateAndOpen(const ReplicaContext& context, const proto::ReplicaRecord& record,
                                               Origin origin);

  // Called after each change of role, never inside Open.
  void set_on_role_change(std::function<void()> on_role_change) { on_role_change_ = std::move(on_role_change); }

  void Tick();
  void OnRaft(NodeId from, const raft::Message& message);
  void OnInstall(NodeId from, const proto::InstallEnvelope& envelope);
  // A request to this tablet, other than those that only the master knows.
  void Handle(const proto::Request& request, ReplyCallback reply) { requests_.Handle(request, std::move(reply)); }
  // For removal, which is for good: takes the replica out of service, and stops it as soon as nothing of it is under
  // way on the Worker. Returns null as long as something is: ask again later. After it, the object only waits for
  // callbacks: a pause of kCallbackUsMax, then everything that the log writer has. The store is not in use any more.
  std::shared_ptr<TabletStore> Retire(bool tablet_lives_on);
  static constexpr int64_t kCallbackUsMax = 2'000'000;

  // --- ReplicatedGroup
  bool is_leader() const override { return state_.is_leader(); }
  Term term() const override { return state_.term(); }
  bool is_new_leader() const override { return is_leader() && state_.applied.term != term(); }
  void Propose(proto::Command command, ReplyCallback done) override;
  void ReadBarrier(ReplyCallback done) override;

  // --- For inspections and status.
  const raft::Raft& raft() const { return *state_.raft; }
  const proto::ReplicaRecord& record() const { return state_.record; }
  const std::shared_ptr<TabletStore>& store() const { return state_.store; }
  const Markers& markers() const { return state_.markers; }
  const SessionTable& sessions() const { return state_.sessions; }
  const ReplicaLayout& layout() const { return state_.layout; }
  TabletId tablet() const { return state_.tablet; }
  ReplicaId replica() const { return state_.replica; }
  OpId applied() const { return state_.applied; }
  // Returns the node of a replica of the group, as far as known here.
  NodeId NodeOf(ReplicaId replica) const { return addresses_.NodeOf(replica); }
  // A barrier is running or held up: directories may be in between.
  bool in_barrier() const { return barrier_.is_running(); }
  bool out_of_service() const { return state_.out_of_service; }
  // It is being removed, and applies nothing any more.
  bool retiring() const { return state_.retiring; }
  // Returns how many entries can be applied, and are not yet.
  size_t waiting_entries() const { return state_.to_apply.size(); }
  // A flush or a compaction is wanted, or under way.
  bool maintaining() const { return maintenance_.is_pending(); }
  // Nothing is waiting to be applied, written, flushed, shipped or removed from the log.
  bool idle() const { return busy_with().empty(); }
  // Returns what keeps it from being idle, in words that follow "is busy with".
  std::string_view busy_with() const;

  // --- Splits.

  // Returns whether it leads a tablet that has grown so large that it is to be split.
  bool is_oversized() const { return maintenance_.is_oversized(); }
  // Returns what its children are made from. There is nothing until it is sealed, nor while its directories change.
  std::optional<Inheritance> inheritance() const;

 private:
  Replica(const ReplicaContext& context, proto::ReplicaRecord record, StateMachine* machine);
  absl::Status Recover(Founded founded);
  // Returns the live generation of a replica in this state.
  static absl::StatusOr<std::shared_ptr<TabletStore>> OpenLive(const ReplicaContext& context,
                                                               const LogStore::RecoveredReplica& recovered);
  absl::Status LoadStore(std::shared_ptr<TabletStore> store);

  // Raft's output.
  // Does the same as Pump, once for all requests that have come together.
  void PumpSoon();
  void Process(raft::Ready ready);
  void SendRaft(const std::vector<raft::Message>& messages);
  void NoteRole();
  // Returns whether the tablet may be restored to a moment that is not over yet.
  bool CanGoBack() const;

  // replica_apply.cc: committed entries.
  void ApplyCommitted();
  bool ApplyOne(const raft::Entry& entry);  // false: a barrier took over, or the replica stopped
  proto::Reply ApplyCommand(const proto::Command& command, const raft::Entry& entry, StoreBatch* batch,
                            absl::Status* status);
  proto::Reply ApplyClose(OpId op, StoreBatch* batch);
  proto::Reply ApplySeal(OpId op, StoreBatch* batch);

  // --- ReplicaHost
  void Pump() override;
  void Fatal(const std::string& reason) override;
  void CommitEntry(const raft::Entry& entry, const proto::Command* command, StoreBatch batch,
                   proto::Reply reply) override;
  void FinishEntry(const raft::Entry& entry, const proto::Command* command, proto::Reply reply) override;
  absl::Status SwapStore(std::shared_ptr<TabletStore> store, const proto::ReplicaRecord& record) override;
  void FailProposals(Index last, const std::string& message) override;
  void LeaveService(const absl::Status& why) override;

  ReplicaState state_;
  StateMachine* const machine_;
  std::function<void()> on_role_change_;
  raft::Role role_ = raft::Role::kFollower;  // as last noted
  Term role_term_;                           // the term of that
  bool pumping_ = false;
  bool pump_deferred_ = false;

  PendingProposals proposals_;  // at most proposals_pending_max
  PendingReads reads_;
  Index cut_proposed_;  // the latest cut of a snapshot that was proposed here
  GroupAddresses addresses_;
  Barrier barrier_;
  SnapshotPreparations preparations_;
  SnapshotBarriers snapshots_;
  InstallSource install_source_;
  InstallReceiver install_receiver_;
  StoreMaintenance maintenance_;
  GroupChanges changes_;
  TabletRequests requests_;
};

}  // namespace sut

#endif  // SUT_TABLET_REPLICA_H_
