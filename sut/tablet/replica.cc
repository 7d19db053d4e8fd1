// The life of a replica and the output of its Raft group. The applying of entries stands in replica_apply.cc.

#include "sut/tablet/replica.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sut/base/prng.h"
#include "sut/raft/wire.h"
#include "sut/runtime/brief_message.h"
#include "sut/storage/checkpoint.h"
#include "sut/storage/placed.h"
#include "sut/tablet/refusal.h"

namespace sut {
namespace {

constexpr size_t kReadsWaitingMax = 4096;

raft::Options RaftOptionsOf(const ReplicaState& state) {
  const NodeOptions& options = state.options();
  raft::Options raft_options;
  raft_options.heartbeat_ticks = options.heartbeat_ticks;
  raft_options.election_ticks_min = options.election_ticks;
  raft_options.entries_per_append_max = options.entries_per_append_max;
  raft_options.appends_in_flight_max = options.appends_in_flight_max;
  raft_options.proposals_pending_max = options.proposals_pending_max;
  raft_options.learners_begin_with_install = true;
  raft_options.bugs = options.bugs;
  raft_options.election_ticks = [base = options.election_ticks, node = state.context.node,
                                 tablet = state.tablet](Term term) {
    const uint64_t draw = Mix({0x656c6563, node.value, tablet.hi, tablet.lo, term.value});
    return base + static_cast<int>(Below(draw, static_cast<uint64_t>(base)));
  };
  return raft_options;
}

}  // namespace

// --- Life ------------------------------------------------------------------------------------------------------------

absl::StatusOr<LogStore::RecoveredReplica> Replica::Create(const ReplicaContext& context,
                                                           const proto::ReplicaRecord& record, Origin origin) {
  if (absl::Status status = CheckRecord(record); !status.ok()) return status;
  const StorageSeam& storage = context.seams->storage;
  const ReplicaLayout layout = LayoutOf(context, record);
  // Without a record, a directory of that name is left over from an attempt that a crash cut short.
  if (absl::Status status = RemoveTree(storage, layout.live()); !status.ok()) return status;
  if (absl::Status status = CreateDirectoryChain(storage, layout.live()); !status.ok()) return status;
  LogStore::RecoveredReplica created;
  created.record = record;
  created.record.set_generation(1);
  if (origin == Origin::kFounder) created.start.config = FoundingConfig(record);
  const LogStore::LogReset reset{.start = created.start, .keep_tail = false, .forget_promises = true};
  const absl::Status status = context.log_store->PutReplica(created.record, reset);
  if (!status.ok()) return status;
  return created;
}

absl::StatusOr<std::unique_ptr<Replica>> Replica::Open(const ReplicaContext& context,
                                                       LogStore::RecoveredReplica recovered, StateMachine* machine) {
  return Open(context, Founded{std::move(recovered), nullptr}, machine);
}

absl::StatusOr<std::unique_ptr<Replica>> Replica::Open(const ReplicaContext& context, Founded founded,
                                                       StateMachine* machine) {
  const proto::ReplicaRecord& record = founded.recovered.record;
  if (absl::Status status = CheckRecord(record); !status.ok()) return status;
  std::unique_ptr<Replica> replica(new Replica(context, record, machine));
  if (absl::Status status = replica->Recover(std::move(founded)); !status.ok()) return status;
  return replica;
}

absl::StatusOr<Replica::Founded> Replica::CreateAndOpen(const ReplicaContext& context,
                                                        const proto::ReplicaRecord& record, Origin origin) {
  auto created = Create(context, record, origin);
  if (!created.ok()) return created.status();
  auto store = OpenLive(context, *created);
  if (!store.ok()) return store.status();
  return Founded{*std::move(created), *std::move(store)};
}

absl::StatusOr<std::shared_ptr<TabletStore>> Replica::OpenLive(const ReplicaContext& context,
                                                               const LogStore::RecoveredReplica& recovered) {
  const proto::ReplicaRecord& record = recovered.record;
  TabletStore::OpenOptions open = StoreOptions(*context.options);
  // The first generation may not have reached the disk before its first flush; the log then holds everything.
  open.create = record.generation() == 1 && recovered.start.last.index.value == 0;
  const std::string generation = LayoutOf(context, record).generation(record.generation());
  auto store = TabletStore::Open(context.seams->storage, generation, open);
  if (store.ok()) context.seams->probes->Hit(Probe::kStoreOpened, *IdFromBytes<TabletId>(record.tablet()));
  return store;
}

Replica::Replica(const ReplicaContext& context, proto::ReplicaRecord record, StateMachine* machine)
    : state_(context, std::move(record)),
      machine_(machine),
      addresses_(&state_),
      barrier_(&state_, this),
      preparations_(&state_, this, &barrier_),
      snapshots_(&state_, this, &barrier_, &preparations_),
      install_source_(&state_, this, &barrier_, &addresses_),
      install_receiver_(&state_, this, &barrier_, &addresses_),
      maintenance_(&state_, this, &barrier_, [this] { return install_source_.oldest_index(); }),
      changes_(&state_, this, &proposals_),
      requests_({.state = &state_,
                 .host = this,
                 .group = this,
                 .rows = machine->rows(),
                 .barrier = &barrier_,
                 .maintenance = &maintenance_,
                 .snapshots = &snapshots_,
                 .preparations = &preparations_,
                 .addresses = &addresses_,
                 .changes = &changes_}) {}

absl::Status Replica::Recover(Founded founded) {
  LogStore::RecoveredReplica& recovered = founded.recovered;
  if (state_.record.install_unfinished()) {
    if (absl::Status status = install_receiver_.FinishAtStart(); !status.ok()) return status;
  }
  if (absl::Status status = snapshots_.RemoveLeftOvers(); !status.ok()) return status;
  if (absl::Status status = install_receiver_.FindLeftOver(); !status.ok()) return status;
  if (founded.store == nullptr) {
    // FinishAtStart may have changed the record.
    recovered.record = state_.record;
    auto store = OpenLive(state_.context, recovered);
    if (!store.ok()) return store.status();
    founded.store = *std::move(store);
  }
  if (absl::Status status = LoadStore(std::move(founded.store)); !status.ok()) return status;
  // An install may have brought the deletion of an import past what was placed for it.
  const absl::Status removed = RemovePlaced(state_.storage(), state_.layout, state_.markers.removed_snapshots());
  if (!removed.ok()) return removed;
  state_.applied = state_.store->applied();
  // The same for the entries in its log.
  for (const raft::Entry& entry : recovered.entries) state_.context.hybrid_clock->Observe(entry.time);
  raft::RecoveredState state{recovered.hard_state, recovered.start, std::move(recovered.entries), state_.applied.index};
  auto raft = raft::Raft::Recover(state_.replica, RaftOptionsOf(state_), std::move(state));
  if (!raft.ok()) return raft.status();
  state_.raft = *std::move(raft);
  if (state_.raft->TermAt(state_.applied.index) != state_.applied.term) {
    return absl::DataLossError("the row store's applied op id is not in the Raft log");
  }
  state_.context.seams->observer->OnRecovered(state_.tablet, state_.replica, state_.observed());
  return absl::OkStatus();
}

absl::Status Replica::LoadStore(std::shared_ptr<TabletStore> store) {
  if (absl::Status status = state_.sessions.Load(*store); !status.ok()) return status;
  if (absl::Status status = state_.markers.Load(*store); !status.ok()) return status;
  if (absl::Status status = state_.past_rows.Load(*store); !status.ok()) return status;
  if (absl::Status status = machine_->Load(*store); !status.ok()) return status;
  // Should this replica lead, its entries are stamped later than those that the store contains, as far as that matters.
  state_.context.hybrid_clock->Observe(std::max(state_.markers.latest_time(), state_.past_rows.newest()));
  state_.store = std::move(store);
  return absl::OkStatus();
}

absl::Status Replica::SwapStore(std::shared_ptr<TabletStore> store, const proto::ReplicaRecord& record) {
  requests_.EndScans();
  if (absl::Status status = LoadStore(std::move(store)); !status.ok()) return status;
  state_.record = record;
  state_.old_generations = true;
  return absl::OkStatus();
}

std::string_view Replica::busy_with() const {
  if (install_receiver_.busy()) return "an install that it receives";
  if (install_source_.busy()) return "an install that it sends";
  if (barrier_.is_held_up()) return "an entry that has failed and is tried again";
  if (!barrier_.is_idle()) return "a snapshot operation";
  if (!state_.to_apply.empty() || state_.applied.index != state_.raft->status().commit) return "committed entries";
  if (!preparations_.is_empty()) return "the directory of a snapshot that is cut and not created";
  if (state_.old_generations) return "the removal of old generations of its store";
  if (maintenance_.is_running()) return "the maintenance of its store";
  if (maintenance_.is_truncation_due()) return "the truncation of its log";
  return "";
}

std::optional<Inheritance> Replica::inheritance() const {
  if (!state_.markers.sealed() || barrier_.is_running() || state_.retiring) return std::nullopt;
  return Inheritance{*state_.markers.sealed(), state_.store, state_.layout, state_.markers.live_snapshots()};
}

std::shared_ptr<TabletStore> Replica::Retire(bool tablet_lives_on) {
  state_.retiring = state_.out_of_service = true;
  requests_.set_lives_on(tablet_lives_on);
  requests_.EndHolds();
  install_source_.StopAll();
  install_receiver_.Cancel();
  const bool is_at_work = (barrier_.is_running() && !barrier_.is_held_up()) || maintenance_.is_running() ||
                          preparations_.is_running() || install_source_.busy() || install_receiver_.busy() ||
                          requests_.is_inspecting();
  if (is_at_work) return nullptr;
  state_.stopped = true;
  barrier_.ForgetWaiting();
  requests_.EndScans();
  FailProposals(state_.raft->status().last.index, "the replica was removed");
  reads_.FailAll(requests_.Gone());
  return std::exchange(state_.store, nullptr);
}

void Replica::Fatal(const std::string& reason) {
  SetOutOfService(&state_, true);
  if (std::exchange(state_.stopped, true)) return;
  state_.context.seams->on_fatal(reason);
}

// --- Calls -----------------------------------------------------------------------------------------------------------

void Replica::Propose(proto::Command command, ReplyCallback done) {
  if (!is_leader()) return done(requests_.NotLeader());
  if (state_.out_of_service) return done(Refuse(proto::UNAVAILABLE, "the replica is out of service"));
  // Raft bounds what is not committed; a barrier may hold up what is.
  if (proposals_.size() >= static_cast<size_t>(state_.options().proposals_pending_max)) {
    return done(Refuse(proto::UNAVAILABLE, "too many entries wait to be applied"));
  }
  HybridTime time = state_.context.hybrid_clock->Now(state_.NowUs());
  if (state_.options().bugs.has(Bug::kNewLeaderStampsBack)) time = EndOfMicrosecond(state_.NowUs());
  const auto op = state_.raft->Propose(command.SerializeAsString(), time);
  if (!op.ok()) return done(Refuse(proto::UNAVAILABLE, std::string(op.status().message())));
  if (command.snapshot().kind() == proto::TabletSnapshotOp::CUT) cut_proposed_ = op->index;
  proposals_.Add(*op, std::move(done));
  PumpSoon();
}

// A restore to a moment contains every write that was appended until then. A read after that moment must show all of
// them, so it waits for what is on its way, as long as such a restore may come.
bool Replica::CanGoBack() const {
  // Before its first entry of the term, a new leader may not have applied a cut that an earlier one has proposed.
  if (state_.applied.term != state_.term()) return true;
  return state_.markers.history() || state_.markers.oldest_cut() || cut_proposed_ > state_.applied.index;
}

void Replica::ReadBarrier(ReplyCallback done) {
  if (!is_leader()) return done(requests_.NotLeader());
  if (state_.out_of_service || reads_.size() >= kReadsWaitingMax) {
    return done(Refuse(proto::UNAVAILABLE, "the replica can't take the read"));
  }
  const bool waits = CanGoBack() && !state_.options().bugs.has(Bug::kReadWithoutQuorum);
  const uint64_t id = reads_.Add(waits ? state_.raft->status().last.index : Index{}, std::move(done));
  if (absl::Status status = state_.raft->ReadIndex(id); !status.ok()) {
    return reads_.Take(id)(Refuse(proto::UNAVAILABLE, std::string(status.message())));
  }
  PumpSoon();
}

void Replica::FailProposals(Index last, const std::string& message) {
  // A proposal beyond the log's end was cut off with it.
  const bool all = last >= state_.raft->status().last.index;
  proto::Reply reply = Refuse(proto::INDETERMINATE, message);
  reply.set_leader_node(addresses_.NodeOf(state_.raft->status().leader).value);
  proposals_.Fail(all ? Index{UINT64_MAX} : last, reply);
}

void Replica::LeaveService(const absl::Status& why) {
  state_.raft->StepDown();
  FailProposals(state_.raft->status().last.index, absl::StrCat("the replica left service: ", why.message()));
  reads_.FailConfirmed(Refuse(proto::UNAVAILABLE, "the replica left service"));
}

// --- Raft ------------------------------------------------------------------------------------------------------------

void Replica::Tick() {
  state_.raft->Tick();
  install_source_.Tick();
  install_receiver_.Tick();
  requests_.Tick();
  Pump();
}

void Replica::OnRaft(NodeId from, const raft::Message& message) {
  if (!addresses_.TrustsTerm(from, message.term)) return;
  addresses_.NoteSender(message.from, from);
  state_.raft->Step(message);
  Pump();
}

void Replica::OnInstall(NodeId from, const proto::InstallEnvelope& envelope) {
  if (state_.retiring && envelope.has_offer()) return;
  if (ReplicaId{envelope.to_replica()} != state_.replica) return;
  if (envelope.has_offer() && !addresses_.TrustsTerm(from, Term{envelope.offer().term()})) return;
  addresses_.NoteSender(ReplicaId{envelope.from_replica()}, from);
  if (envelope.has_reply()) {
    install_source_.OnReply(envelope);
  } else {
    install_receiver_.OnEnvelope(envelope);
  }
  Pump();
}

void Replica::Pump() {
  // A callback may come back here; the outer loop takes what it leaves.
  if (state_.stopped || std::exchange(pumping_, true)) return;
  do {
    while (state_.raft->HasReady()) Process(state_.raft->TakeReady());
    NoteRole();
    ApplyCommitted();
    reads_.Serve(state_.applied);
  } while (!state_.stopped && (state_.raft->HasReady() || barrier_.can_begin_waiting()));
  pumping_ = false;
}

void Replica::PumpSoon() {
  const auto& defer = state_.context.seams->defer;
  if (!defer) return Pump();
  if (std::exchange(pump_deferred_, true)) return;
  defer([this] {
    pump_deferred_ = false;
    Pump();
  });
}

void Replica::Process(raft::Ready ready) {
  SendRaft(ready.messages);
  for (const raft::Entry& entry : ready.entries) state_.context.hybrid_clock->Observe(entry.time);
  LogStore::GroupWrite write{state_.tablet, ready.truncate_from, std::move(ready.entries), ready.hard_state};
  const bool writes = write.truncate_from || !write.entries.empty() || write.hard_state;
  const auto durable = [this, number = ready.number, messages = std::move(ready.messages_after_sync)] {
    state_.raft->Persisted(number);
    SendRaft(messages);
    Pump();
  };
  if (ready.must_sync) {
    state_.context.log_writer->Submit(write, durable);
  } else {
    if (writes) state_.context.log_writer->SubmitUnsynced(write);
    state_.context.log_writer->AfterPending(durable);
  }
  if (ready.truncate_from) state_.Hit(Probe::kLogTruncated);
  for (raft::Entry& entry : ready.committed) state_.to_apply.push_back(std::move(entry));
  for (const raft::ReadState& read : ready.reads) reads_.Confirm(read.id, read.index);
  for (const uint64_t id : ready.lost_reads) {
    if (const ReplyCallback done = reads_.Take(id)) done(requests_.NotLeader());
  }
  for (const ReplicaId peer : ready.installs) {
    if (!state_.retiring) install_source_.Start(peer);
  }
}

void Replica::SendRaft(const std::vector<raft::Message>& messages) {
  for (const raft::Message& message : messages) {
    const NodeId to = addresses_.NodeOf(message.to);
    if (to.is_none()) continue;  // the answer to a replica that never was in this group
    if (message.type == raft::MessageType::kPreVote) state_.Hit(Probe::kPreVoteStarted);
    if (message.type == raft::MessageType::kVote) state_.Hit(Probe::kElectionStarted);
    if (message.type == raft::MessageType::kVoteReply && message.granted) state_.Hit(Probe::kVoteGranted);
    if (message.type == raft::MessageType::kTimeoutNow) state_.Hit(Probe::kLeaderTransferStarted);
    const TabletId tablet = state_.tablet;
    state_.context.seams->observer->OnSending(tablet, message);
    BriefMessage<proto::Envelope> envelope;
    envelope->set_from_node(state_.context.node.value);
    envelope->mutable_raft()->set_tablet(Bytes(tablet));
    raft::ToProto(message, envelope->mutable_raft()->mutable_message());
    const uint64_t identity = Mix({0x72616674, tablet.hi, tablet.lo, static_cast<uint64_t>(message.type),
                                   message.term.value, message.previous.index.value, message.entries.size(),
                                   message.commit.value, message.match.value, message.read_context});
    state_.context.seams->transport->Send(to, LogicalIdentity{identity}, envelope->SerializeAsString());
  }
}

void Replica::NoteRole() {
  const raft::Role role = state_.raft->status().role;
  const Term term = state_.raft->status().term;
  // A leader of a later term has lost leadership in between.
  if (role == role_ && (role != raft::Role::kLeader || term == role_term_)) return;
  const raft::Role before = std::exchange(role_, role);
  role_term_ = term;
  if (role == raft::Role::kLeader) state_.Hit(Probe::kBecameLeader);
  if (before == raft::Role::kLeader) {
    state_.Hit(Probe::kSteppedDown);
    // Planted bug 26: the old leader ships its install to the end, whatever the receiver has got meanwhile.
    if (!state_.options().bugs.has(Bug::kOlderInstallTaken)) install_source_.StopAll();
    requests_.EndHolds();
    FailProposals(state_.raft->status().last.index, "leadership was lost before the entry was known to be committed");
    // They may wait for entries that another leader cuts off.
    reads_.FailConfirmed(requests_.NotLeader());
  }
  if (on_role_change_) on_role_change_();
}

}  // namespace sut
