// The applying of committed entries, one at a time and in order.

#include <utility>

#include "absl/strings/str_cat.h"
#include "sut/base/check.h"
#include "sut/tablet/refusal.h"
#include "sut/tablet/replica.h"

namespace sut {
namespace {

// Returns whether a correct leader may have appended this. Anything else is damage that no checksum saw.
bool ValidCommand(const proto::Command& command) {
  if (command.has_request() && !ValidRequest(command.request())) return false;
  if (command.has_fence()) return IdFromBytes<ClientId>(command.fence().client()).ok();
  return !command.has_snapshot() || ValidSnapshotOp(command.snapshot());
}

}  // namespace

void Replica::ApplyCommitted() {
  barrier_.BeginWaiting();
  while (!state_.stopped && !state_.retiring && !state_.to_apply.empty() && !barrier_.is_running()) {
    // An install may have brought more than what was waiting.
    if (state_.to_apply.front().op.index <= state_.applied.index) {
      state_.to_apply.pop_front();
      continue;
    }
    if (!ApplyOne(raft::Entry(state_.to_apply.front()))) return;
  }
  if (!state_.stopped) maintenance_.StartDue();
  if (!state_.stopped) preparations_.StartDue();
}

bool Replica::ApplyOne(const raft::Entry& entry) {
  SUT_CHECK(entry.op.index == Next(state_.applied.index), "entries apply without a gap");
  if (entry.type != raft::EntryType::kCommand) {
    if (entry.type == raft::EntryType::kConfig) changes_.OnApplying(entry);
    CommitEntry(entry, nullptr, {}, {});
    return true;
  }
  proto::Command command;
  if (!command.ParseFromString(entry.data) || !ValidCommand(command)) {
    Fatal("a committed entry is no command");
    return false;
  }
  if (state_.markers.sealed() && !command.has_seal()) {
    CommitEntry(entry, &command, {}, TabletRequests::TabletSplit());
    return true;
  }
  if (command.has_snapshot() && snapshots_.Start(entry, command)) return !barrier_.is_running();
  StoreBatch batch;
  absl::Status status;
  proto::Reply reply = ApplyCommand(command, entry, &batch, &status);
  if (!status.ok()) {
    barrier_.HoldUp(status, [this] { barrier_.End(); });
    return false;
  }
  if (snapshots_.IsLostInSwap(entry.op.index)) batch = StoreBatch();
  CommitEntry(entry, &command, std::move(batch), std::move(reply));
  if (command.has_close()) state_.Hit(Probe::kTabletClosed);
  if (command.has_seal()) state_.Hit(Probe::kSplitSealed);
  return true;
}

proto::Reply Replica::ApplyCommand(const proto::Command& command, const raft::Entry& entry, StoreBatch* batch,
                                   absl::Status* status) {
  if (command.has_snapshot()) return snapshots_.RepeatedReply(command.snapshot());
  if (command.has_fence()) {
    const auto client = IdFromBytes<ClientId>(command.fence().client());
    SUT_CHECK(client.ok(), "a fence was validated before it was appended");
    return state_.sessions.Close(*client, batch);
  }
  if (command.has_close()) return ApplyClose(entry.op, batch);
  if (command.has_seal()) return ApplySeal(entry.op, batch);
  const bool remembered = command.has_request();
  if (remembered) {
    if (auto known = state_.sessions.Lookup(command.request())) return *std::move(known);
  }
  // Not remembered: every later attempt meets the same.
  if (state_.markers.closed()) return TabletRequests::TabletGone();
  absl::StatusOr<proto::Reply> reply = machine_->Apply(command, entry.op, entry.time, *state_.store, batch);
  if (!reply.ok()) {
    *status = reply.status();
    return {};
  }
  // A snapshot that is not created yet will need the rows as they are now, and so does who goes back in time.
  if (state_.markers.oldest_cut() || state_.markers.history()) {
    const BugSet bugs = state_.options().bugs;
    if (bugs.has(Bug::kPastRowsForgottenEarly)) state_.past_rows.Forget({}, batch);
    *status = state_.past_rows.Add(*state_.store, {entry.op.index, entry.time}, batch, bugs);
    if (!status->ok()) return {};
  }
  if (remembered) {
    reply->mutable_op()->set_term(entry.op.term.value);
    reply->mutable_op()->set_index(entry.op.index.value);
    state_.sessions.Remember(command.request(), *reply, batch);
  }
  return *std::move(reply);
}

proto::Reply Replica::ApplyClose(OpId op, StoreBatch* batch) {
  if (!state_.markers.closed()) {
    proto::ClosedMarker marker;
    marker.mutable_op()->set_term(op.term.value);
    marker.mutable_op()->set_index(op.index.value);
    state_.markers.PutClosed(marker, batch);
  }
  proto::Reply reply;
  reply.set_code(proto::OK);
  *reply.mutable_op() = state_.markers.closed()->op();
  return reply;
}

proto::Reply Replica::ApplySeal(OpId op, StoreBatch* batch) {
  if (!state_.markers.sealed()) state_.markers.PutSealed(op, batch);
  return {};
}

void Replica::CommitEntry(const raft::Entry& entry, const proto::Command* command, StoreBatch batch,
                          proto::Reply reply) {
  if (absl::Status status = state_.store->Commit(std::move(batch), entry.op); !status.ok()) {
    // What the caches hold is ahead of the store now: only a restart puts that right.
    Fatal(absl::StrCat("the row store can't be written: ", status.message()));
    return;
  }
  FinishEntry(entry, command, std::move(reply));
}

void Replica::FinishEntry(const raft::Entry& entry, const proto::Command* command, proto::Reply reply) {
  state_.applied = entry.op;
  state_.applied_bytes += entry.data.size();
  if (state_.observed() == entry.op) state_.context.seams->observer->OnApplied(Observed(state_, entry, command));
  const OpId op = entry.op;
  if (!state_.to_apply.empty() && state_.to_apply.front().op.index == op.index) state_.to_apply.pop_front();
  state_.raft->Applied(op.index);
  if (command != nullptr) machine_->Committed();
  proposals_.Applied(op, std::move(reply));
}

}  // namespace sut
