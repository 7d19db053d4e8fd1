// What the parts of one replica share: its durable state as it is in memory, and what they ask of the replica as a
// whole.
//
// ReplicaState holds data only. The replica owns it, and each part gets a pointer to it. ReplicaHost is the replica as
// the parts see it. Loop rule: everything on the node's loop.

#ifndef SUT_TABLET_REPLICA_STATE_H_
#define SUT_TABLET_REPLICA_STATE_H_

#include <cstdint>
#include <deque>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "sut/base/hybrid_clock.h"
#include "sut/base/ids.h"
#include "sut/base/probe.h"
#include "sut/proto/service.pb.h"
#include "sut/proto/storage.pb.h"
#include "sut/raft/raft.h"
#include "sut/runtime/node_options.h"
#include "sut/runtime/seams.h"
#include "sut/storage/layout.h"
#include "sut/storage/log_store.h"
#include "sut/storage/tablet_store.h"
#include "sut/tablet/log_writer.h"
#include "sut/tablet/markers.h"
#include "sut/tablet/past_rows_log.h"
#include "sut/tablet/session_table.h"

namespace sut {

// What all replicas of a node share. Everything outlives the replicas.
struct ReplicaContext {
  NodeId node;
  const NodeOptions* options = nullptr;
  const Seams* seams = nullptr;
  const NodeLayout* layout = nullptr;
  LogStore* log_store = nullptr;
  LogWriter* log_writer = nullptr;
  HybridClock* hybrid_clock = nullptr;
};

// Returns how the stores of a node's tablets are opened.
inline TabletStore::OpenOptions StoreOptions(const NodeOptions& options) {
  TabletStore::OpenOptions open;
  open.bugs = options.bugs;
  open.flush_after_entries = options.flush_after_entries;
  open.flush_after_bytes = options.flush_after_bytes;
  return open;
}

struct ReplicaState {
  // REQUIRES: CheckRecord accepts the record.
  ReplicaState(const ReplicaContext& context, proto::ReplicaRecord record);
  ReplicaState(const ReplicaState&) = delete;
  ReplicaState& operator=(const ReplicaState&) = delete;

  const ReplicaContext context;
  proto::ReplicaRecord record;  // as it stands in the journal
  const TabletId tablet;
  const TableId table;
  const ReplicaId replica;
  const ReplicaLayout layout;

  std::unique_ptr<raft::Raft> raft;    // null until the replica has recovered
  std::shared_ptr<TabletStore> store;  // Invariant: the generation that `record` names
  SessionTable sessions;
  Markers markers;
  PastRowsLog past_rows;
  OpId applied;                // the last entry that was applied, and what reads see
  uint64_t applied_bytes = 0;  // This counts the entries that were applied since the replica was opened.
  // Entries that are committed and not applied yet; no more than the log holds in memory anyway. Invariant:
  // consecutive; an entry that does not follow `applied` is contained in it.
  std::deque<raft::Entry> to_apply;

  bool stopped = false;          // the replica does nothing more
  bool retiring = false;         // it is being removed: nothing is begun any more
  bool out_of_service = false;   // it refuses requests, since its disk failed
  bool old_generations = false;  // there may be generations on the disk that are not live

  const NodeOptions& options() const { return *context.options; }
  const StorageSeam& storage() const { return context.seams->storage; }
  int64_t NowUs() const { return context.seams->clock->NowUs(); }
  void Hit(Probe probe) const { context.seams->probes->Hit(probe, tablet); }
  bool is_leader() const { return raft->is_leader(); }
  // For observers, the log of a tablet ends with its split. The logs of its children go on from there.
  OpId observed() const { return markers.sealed().value_or(applied); }
  Term term() const { return raft->status().term; }
};

// Returns an error if the record names no valid replica.
absl::Status CheckRecord(const proto::ReplicaRecord& record);
// Returns the group that the members in the record found together.
raft::Config FoundingConfig(const proto::ReplicaRecord& record);

// Returns where the replica's files are. REQUIRES: CheckRecord accepts the record.
ReplicaLayout LayoutOf(const ReplicaContext& context, const proto::ReplicaRecord& record);

// Takes the replica out of service, or back into it. A replica out of service could not do anything as a leader, so it
// does not stand for election.
void SetOutOfService(ReplicaState* state, bool out_of_service);

// Returns what observers get to know of an entry; valid as long as the entry. `command` is null for an entry that holds
// none.
ApplyObserver::Applied Observed(const ReplicaState& state, const raft::Entry& entry, const proto::Command* command);

class ReplicaHost {
 public:
  virtual ~ReplicaHost() = default;

  // Handles what Raft has ready, and applies what can be applied. To be called after everything that may have changed
  // either.
  virtual void Pump() = 0;
  // Stops the node; the replica does nothing more.
  virtual void Fatal(const std::string& reason) = 0;
  // Commits `batch` at the entry, then finishes it.
  virtual void CommitEntry(const raft::Entry& entry, const proto::Command* command, StoreBatch batch,
                           proto::Reply reply) = 0;
  // The entry's effect is in the store: tells observers and the waiting proposer, and takes it off the queue.
  virtual void FinishEntry(const raft::Entry& entry, const proto::Command* command, proto::Reply reply) = 0;
  // Takes over a generation that has become the live one.
  virtual absl::Status SwapStore(std::shared_ptr<TabletStore> store, const proto::ReplicaRecord& record) = 0;
  // Answers the proposals that wait for entries up to `last`: whether these take effect is unknown.
  virtual void FailProposals(Index last, const std::string& message) = 0;
  // Gives up leadership, and answers everybody who waits.
  virtual void LeaveService(const absl::Status& why) = 0;
};

}  // namespace sut

#endif  // SUT_TABLET_REPLICA_STATE_H_
