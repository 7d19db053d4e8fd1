#include "sut/tablet/snapshot_barriers.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sut/base/check.h"
#include "sut/base/prng.h"
#include "sut/storage/checkpoint.h"
#include "sut/storage/past_rows.h"
#include "sut/storage/placed.h"
#include "sut/storage/row_bounds.h"

namespace sut {
namespace {

// Both leave a directory and a CREATED marker.
bool MakesSnapshot(const proto::TabletSnapshotOp& op) {
  return op.kind() == proto::TabletSnapshotOp::CREATE || op.kind() == proto::TabletSnapshotOp::ADOPT;
}

SnapshotId SnapshotOf(const proto::TabletSnapshotOp& op) {
  const auto id = IdFromBytes<SnapshotId>(op.snapshot());
  SUT_CHECK(id.ok(), "a snapshot operation was validated before it was appended");
  return *id;
}

RestorationId RestorationOf(const proto::TabletSnapshotOp& op) {
  const auto id = IdFromBytes<RestorationId>(op.restoration());
  SUT_CHECK(id.ok(), "a restore was validated before it was appended");
  return *id;
}

constexpr uint64_t kHybridSecond = uint64_t{1'000'000} << HybridClock::kLogicalBits;

// Returns whether a restore names a moment that the snapshot can't be restored to.
bool IsOutsideSpan(const proto::TabletSnapshotOp& op, const proto::SnapshotMarker& marker, BugSet bugs) {
  return op.time() != 0 && !bugs.has(Bug::kOldMomentsNotRefused) &&
         (!marker.has_span() || op.time() < marker.span().from() || op.time() > marker.span().to());
}

void SetOp(const OpId& from, proto::OpId* to) {
  to->set_term(from.term.value);
  to->set_index(from.index.value);
}

LogicalIdentity IdentityOf(TabletId tablet, const raft::Entry& entry) {
  return LogicalIdentity{Mix({0x62617272, tablet.hi, tablet.lo, entry.op.index.value})};
}

absl::Status RemoveAllBut(const StorageSeam& storage, const std::string& directory, const std::string& kept) {
  auto names = ListDirectory(storage, directory);
  if (!names.ok()) return names.status();
  for (const std::string& name : *names) {
    if (name == kept) continue;
    if (absl::Status status = RemoveTree(storage, absl::StrCat(directory, "/", name)); !status.ok()) return status;
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status SnapshotBarriers::RemoveLeftOvers() {
  const StorageSeam& storage = state_.storage();
  const ReplicaLayout& layout = state_.layout;
  auto names = ListDirectory(storage, layout.snapshots());
  if (!names.ok()) return names.status();
  for (const std::string& name : *names) {
    if (IdFromHex<SnapshotId>(name).ok() || state_.options().bugs.has(Bug::kLeftOverTmpKept)) continue;
    const std::string path = absl::StrCat(layout.snapshots(), "/", name);
    if (absl::Status status = RemoveTree(storage, path); !status.ok()) return status;
  }
  if (absl::Status status = RemoveTree(storage, layout.outgoing()); !status.ok()) return status;
  return RemoveAllBut(storage, layout.live(), absl::StrCat(state_.record.generation()));
}

bool ValidSnapshotOp(const proto::TabletSnapshotOp& op) {
  if (!proto::TabletSnapshotOp::Kind_IsValid(op.kind()) || op.snapshot().size() != 16) return false;
  const proto::SnapshotSource& source = op.source();
  const bool adopts = op.kind() == proto::TabletSnapshotOp::ADOPT;
  if (adopts && (source.snapshot().size() != 16 || source.tablet().size() != 16)) return false;
  if (!adopts && op.has_source()) return false;
  const bool may_have_cut = op.kind() == proto::TabletSnapshotOp::CREATE || op.kind() == proto::TabletSnapshotOp::CUT;
  if (!may_have_cut && op.cut() != 0) return false;
  if (op.kind() == proto::TabletSnapshotOp::CUT && op.cut() == 0) return false;
  if (op.history_from() != 0 && (op.kind() != proto::TabletSnapshotOp::CREATE || op.cut() == 0)) return false;
  if (op.kind() != proto::TabletSnapshotOp::RESTORE && op.time() != 0) return false;
  return op.kind() == proto::TabletSnapshotOp::RESTORE ? op.restoration().size() == 16 : op.restoration().empty();
}

bool SnapshotBarriers::IsSettled(const proto::TabletSnapshotOp& op) const {
  if (!IsRepetition(op)) return false;
  // The cut that a create names may be committed, and not yet applied here.
  if (op.kind() == proto::TabletSnapshotOp::CREATE && LacksCut(op)) return false;
  // A mark never goes away. But that there is none proves nothing: the create of what is to be restored may be
  // committed, and not yet applied here.
  return op.kind() != proto::TabletSnapshotOp::RESTORE || state_.markers.snapshot(SnapshotOf(op)).has_value() ||
         state_.markers.restoration(RestorationOf(op)).has_value();
}

bool SnapshotBarriers::LacksCut(const proto::TabletSnapshotOp& op) const {
  const auto marker = state_.markers.snapshot(SnapshotOf(op));
  if (!marker) return op.cut() != 0;
  return marker->state() == proto::SnapshotMarker::CUT && marker->cut() != op.cut();
}

bool SnapshotBarriers::IsRepetition(const proto::TabletSnapshotOp& op) const {
  const auto marker = state_.markers.snapshot(SnapshotOf(op));
  const bool is_cut = marker && marker->state() == proto::SnapshotMarker::CUT;
  switch (op.kind()) {
    case proto::TabletSnapshotOp::CUT:
      return marker && (!is_cut || marker->cut() >= op.cut());
    case proto::TabletSnapshotOp::CREATE:
      if (LacksCut(op)) return true;
      if (is_cut) return false;
      if (state_.options().bugs.has(Bug::kDuplicateCreateOverwrites)) {
        return marker && marker->state() != proto::SnapshotMarker::CREATED;
      }
      return marker.has_value();
    case proto::TabletSnapshotOp::ADOPT:
      return marker.has_value();
    case proto::TabletSnapshotOp::RESTORE:
      if (!marker || marker->state() != proto::SnapshotMarker::CREATED) return true;
      if (IsOutsideSpan(op, *marker, state_.options().bugs)) return true;
      return state_.markers.restoration(RestorationOf(op)).has_value() &&
             !state_.options().bugs.has(Bug::kRepeatedRestoreRunsAgain);
    case proto::TabletSnapshotOp::DROP:
      return marker && marker->state() == proto::SnapshotMarker::DROPPED;
    case proto::TabletSnapshotOp::ABORT_CREATE:
      return marker && !is_cut && marker->state() != proto::SnapshotMarker::CREATED;
    default:
      return true;
  }
}

proto::Reply SnapshotBarriers::RepeatedReply(const proto::TabletSnapshotOp& op) const {
  const auto marker = state_.markers.snapshot(SnapshotOf(op));
  proto::Reply reply;
  reply.set_code(proto::OK);
  if (op.kind() == proto::TabletSnapshotOp::RESTORE) {
    if (const auto restored = state_.markers.restoration(RestorationOf(op))) {
      *reply.mutable_op() = restored->op();
      return reply;
    }
    if (marker && marker->state() == proto::SnapshotMarker::CREATED) {
      reply.set_code(proto::OUTSIDE_HISTORY);
      reply.set_message("The snapshot can't be restored to that moment");
      return reply;
    }
    reply.set_code(proto::NOT_FOUND);
    reply.set_message(absl::StrCat("Could not find snapshot: ", Hex(SnapshotOf(op))));
    return reply;
  }
  if (marker) *reply.mutable_op() = marker->op();
  if (marker && marker->has_span()) *reply.mutable_span() = marker->span();
  if (op.kind() == proto::TabletSnapshotOp::CREATE && LacksCut(op)) {
    reply.set_code(proto::CUT_LOST);
    reply.set_message("The tablet has not made the cut that the snapshot is to be created from");
    return reply;
  }
  const bool is_gone = marker && (marker->state() == proto::SnapshotMarker::DROPPED ||
                                  marker->state() == proto::SnapshotMarker::ABORTED);
  if ((MakesSnapshot(op) || op.kind() == proto::TabletSnapshotOp::CUT) && is_gone) {
    reply.set_code(proto::SNAPSHOT_DELETED);
    reply.set_message("The snapshot was deleted");
  }
  return reply;
}

bool SnapshotBarriers::Start(const raft::Entry& entry, const proto::Command& command) {
  const proto::TabletSnapshotOp& op = command.snapshot();
  if (IsRepetition(op)) return false;
  state_.context.seams->observer->OnBegun(Observed(state_, entry, &command));
  switch (op.kind()) {
    case proto::TabletSnapshotOp::CUT:
      CommitMark(entry, command, {});
      state_.Hit(Probe::kSnapshotCut);
      return true;
    case proto::TabletSnapshotOp::CREATE:
      Create(entry, command);
      return true;
    case proto::TabletSnapshotOp::ADOPT:
      Adopt(entry, command);
      return true;
    case proto::TabletSnapshotOp::RESTORE:
      if (state_.options().bugs.has(Bug::kOnlyLeaderRestores) && !state_.is_leader()) {
        StoreBatch batch;
        CommitMark(entry, command, std::move(batch));
        return true;
      }
      Restore(entry, command);
      return true;
    default:
      Remove(entry, command);
      return true;
  }
}

// Marks the operation as applied; from here on it is a repetition.
void SnapshotBarriers::CommitMark(const raft::Entry& entry, const proto::Command& command, StoreBatch batch) {
  const proto::TabletSnapshotOp& op = command.snapshot();
  proto::Reply reply;
  reply.set_code(proto::OK);
  if (op.kind() == proto::TabletSnapshotOp::RESTORE) {
    proto::RestorationMarker marker;
    SetOp(entry.op, marker.mutable_op());
    state_.markers.Put(RestorationOf(op), marker, &batch);
  } else {
    const proto::SnapshotMarker marker = MarkSnapshot(entry, op, &batch);
    if (marker.has_span()) *reply.mutable_span() = marker.span();
  }
  host_.CommitEntry(entry, &command, std::move(batch), std::move(reply));
}

proto::SnapshotMarker SnapshotBarriers::MarkSnapshot(const raft::Entry& entry, const proto::TabletSnapshotOp& op,
                                                     StoreBatch* batch) {
  const SnapshotId id = SnapshotOf(op);
  proto::SnapshotMarker marker = state_.markers.snapshot(id).value_or(proto::SnapshotMarker());
  const bool cuts = op.kind() == proto::TabletSnapshotOp::CUT;
  const bool forgets = state_.options().bugs.has(Bug::kDropTakesHistory) &&
                       op.kind() == proto::TabletSnapshotOp::DROP && marker.has_span();
  marker.set_state(cuts                                         ? proto::SnapshotMarker::CUT
                   : MakesSnapshot(op)                          ? proto::SnapshotMarker::CREATED
                   : op.kind() == proto::TabletSnapshotOp::DROP ? proto::SnapshotMarker::DROPPED
                                                                : proto::SnapshotMarker::ABORTED);
  if (!marker.has_op() || MakesSnapshot(op) || cuts) SetOp(entry.op, marker.mutable_op());
  marker.set_cut(cuts ? op.cut() : 0);
  if (cuts) marker.set_cut_time(entry.time.value);
  MarkHistory(op, &marker, batch);
  if (!cuts) marker.clear_cut_time();
  state_.markers.Put(id, marker, batch);
  if (state_.markers.history() && !state_.markers.any_keeps_history()) state_.markers.PutHistory(std::nullopt, batch);
  const std::optional<HybridTime> history = forgets ? entry.time : state_.markers.history();
  state_.past_rows.Forget({.oldest_cut = state_.markers.oldest_cut(), .history = history}, batch);
  return marker;
}

void SnapshotBarriers::MarkHistory(const proto::TabletSnapshotOp& op, proto::SnapshotMarker* marker,
                                   StoreBatch* batch) {
  if (!MakesSnapshot(op)) marker->clear_span();
  if (op.history_from() == 0) return;
  const HybridTime cut{marker->cut_time()};
  const HybridTime begins = state_.markers.history().value_or(cut);
  const bool has_own_only = state_.options().bugs.has(Bug::kHistoryOfOneSnapshot);
  marker->mutable_span()->set_from(has_own_only ? cut.value : begins.value);
  marker->mutable_span()->set_to(cut.value);
  // Until the first such snapshot nothing was kept that is older than its cut.
  const HybridTime needed{state_.markers.history() ? op.history_from() : cut.value};
  state_.markers.PutHistory(std::max(begins, needed), batch);
}

proto::SnapshotMetadata SnapshotBarriers::MetadataFor(const raft::Entry& entry, SnapshotId id) const {
  proto::SnapshotMetadata metadata;
  metadata.set_snapshot(Bytes(id));
  metadata.set_table(Bytes(state_.table));
  metadata.set_tablet(Bytes(state_.tablet));
  metadata.set_hash_begin(state_.record.hash_begin());
  metadata.set_hash_end(state_.record.hash_end());
  SetOp(entry.op, metadata.mutable_op());
  return metadata;
}

void SnapshotBarriers::Create(const raft::Entry& entry, const proto::Command& command) {
  state_.Hit(Probe::kSnapshotBegun);
  const SnapshotId id = SnapshotOf(command.snapshot());
  if (!preparations_.is_preparing(id)) return Complete(entry, command);
  // A leader proposes the create after that, so only followers wait here.
  barrier_.Begin();
  preparations_.WhenPrepared(id, [this, entry, command] { Complete(entry, command); });
}

void SnapshotBarriers::Complete(const raft::Entry& entry, const proto::Command& command) {
  const SnapshotId id = SnapshotOf(command.snapshot());
  const StorageSeam storage = state_.storage();
  const BugSet bugs = state_.options().bugs;
  const std::string final_path = state_.layout.snapshot(id);
  const bool in_place = bugs.has(Bug::kSnapshotWrittenInPlace);
  const std::string tmp_path = in_place ? final_path : state_.layout.snapshot_tmp(id);
  proto::SnapshotMetadata metadata = MetadataFor(entry, id);
  if (command.snapshot().cut() != 0) *metadata.mutable_cut() = state_.markers.snapshot(id)->op();
  struct Progress {
    bool prepared = false;  // before this barrier; only its first attempt relies on that
    bool kept = false;      // the entry is replayed, and its directory is already in place
    bool filled = false;
    std::shared_ptr<SnapshotFiles> files = std::make_shared<SnapshotFiles>();
  };
  const auto progress = std::make_shared<Progress>();
  if (auto files = preparations_.Take(id, command.snapshot().cut())) {
    progress->prepared = true;
    *progress->files = *std::move(files);
  }
  const auto unless_kept = [progress](Step step) -> Step {
    return [progress, step = std::move(step)] { return progress->kept ? absl::OkStatus() : step(); };
  };
  const auto hit_after = [this](Probe probe, absl::Status status) {
    if (status.ok()) state_.Hit(probe);
    return status;
  };
  std::vector<Step> steps;
  steps.push_back([=, snapshots = state_.layout.snapshots()]() -> absl::Status {
    progress->filled = std::exchange(progress->prepared, false);
    const auto present = VerifySnapshot(storage, final_path);
    progress->kept =
        present.ok() && present->op().index() == metadata.op().index() && present->op().term() == metadata.op().term();
    if (in_place) progress->kept = !absl::IsNotFound(present.status());
    if (!progress->kept) {
      if (absl::IsNotFound(present.status())) return absl::OkStatus();
      // A directory that can't be read at the moment may well be whole.
      const bool is_useless = present.ok() || absl::IsDataLoss(present.status());
      return is_useless ? RemoveTree(storage, final_path) : present.status();
    }
    // The process may have died between the rename and its fsync. Removing syncs as well.
    return in_place ? SyncDirectory(storage, snapshots) : RemoveTree(storage, tmp_path);
  });
  std::vector<Step> fills = LinkSteps(state_, id, barrier_.FlushStep());
  fills.push_back(CheckStep(state_, id, progress->files));
  fills.emplace_back([=] { return SyncLinked(storage, tmp_path, bugs); });
  for (Step& fill : fills) {
    steps.push_back(
        unless_kept([progress, fill = std::move(fill)] { return progress->filled ? absl::OkStatus() : fill(); }));
  }
  steps.push_back(unless_kept([=]() mutable {
    metadata.mutable_files()->Assign(progress->files->begin(), progress->files->end());
    return hit_after(Probe::kSnapshotMetadataWritten, WriteMetadataAsGiven(storage, tmp_path, metadata));
  }));
  steps.push_back(unless_kept([=] { return SyncMetadata(storage, tmp_path, bugs); }));
  steps.push_back(unless_kept([=, snapshots = state_.layout.snapshots()] {
    if (in_place) return SyncDirectory(storage, snapshots);
    return hit_after(Probe::kSnapshotRenamed, Publish(storage, tmp_path, final_path, bugs));
  }));
  barrier_.Start(IdentityOf(state_.tablet, entry), std::move(steps), [this, entry, command] {
    preparations_.Forget(SnapshotOf(command.snapshot()));
    barrier_.End();
    CommitMark(entry, command, {});
    state_.Hit(Probe::kSnapshotMarked);
  });
}

// A create whose directory is there already: it only gets this replica's metadata.
void SnapshotBarriers::Adopt(const raft::Entry& entry, const proto::Command& command) {
  state_.Hit(Probe::kAdoptBegun);
  const proto::TabletSnapshotOp& op = command.snapshot();
  const auto adoption = std::make_shared<Adoption>(state_.storage(), state_.layout, MetadataFor(entry, SnapshotOf(op)),
                                                   op.source(), state_.options().bugs);
  const auto hit_after = [this](Probe probe, absl::Status status) {
    if (status.ok()) state_.Hit(probe);
    return status;
  };
  barrier_.Start(IdentityOf(state_.tablet, entry),
                 {[=] { return hit_after(Probe::kAdoptVerified, adoption->Verify()); },
                  [=] { return hit_after(Probe::kSnapshotMetadataWritten, adoption->WriteMetadata()); },
                  [=] { return hit_after(Probe::kSnapshotRenamed, adoption->Publish()); }},
                 [this, entry, command] {
                   barrier_.End();
                   CommitMark(entry, command, {});
                   state_.Hit(Probe::kSnapshotMarked);
                 });
}

void SnapshotBarriers::Restore(const raft::Entry& entry, const proto::Command& command) {
  state_.Hit(Probe::kRestoreBegun);
  const StorageSeam storage = state_.storage();
  const BugSet bugs = state_.options().bugs;
  const std::string snapshot = state_.layout.snapshot(SnapshotOf(command.snapshot()));
  proto::ReplicaRecord record = state_.record;
  record.set_generation(record.generation() + 1);
  const std::string generation = state_.layout.generation(record.generation());
  // The mark travels with the staged store, which becomes the live one as a whole.
  proto::RestorationMarker marker;
  const bool own_stamp = bugs.has(Bug::kRestoreStampedByReplica);
  SetOp(own_stamp ? OpId{state_.term(), entry.op.index} : entry.op, marker.mutable_op());
  StoreBatch mark;
  Markers scratch;
  scratch.Put(RestorationOf(command.snapshot()), marker, &mark);
  // Past rows do not reach back beyond a restore: what is cut now can't be created any more.
  for (const SnapshotId id : state_.markers.cut_snapshots()) {
    proto::SnapshotMarker aborted = *state_.markers.snapshot(id);
    aborted.set_state(proto::SnapshotMarker::ABORTED);
    aborted.clear_cut();
    aborted.clear_cut_time();
    scratch.Put(id, aborted, &mark);
  }
  if (state_.markers.history() && !bugs.has(Bug::kHistoryOutlivesRestore)) scratch.PutHistory(entry.time, &mark);
  const TabletStore::OpenOptions open = StoreOptions(state_.options());
  auto staged = std::make_shared<std::shared_ptr<TabletStore>>();
  auto moment = std::make_shared<PastMoment>();
  auto bounds = std::make_shared<RowBounds>(RowBounds::Of({}));
  if (command.snapshot().time() != 0) moment->time = HybridTime{command.snapshot().time()};
  if (bugs.has(Bug::kMomentInSeconds)) moment->time.value -= moment->time.value % kHybridSecond;
  const auto hit_after = [this](Probe probe, absl::Status status) {
    if (status.ok()) state_.Hit(probe);
    return status;
  };
  std::vector<Step> steps;
  steps.push_back([=, log_store = state_.context.log_store]() -> absl::Status {
    // The record of a failed attempt may be durable all the same, and then a restart needs what that attempt staged.
    if (absl::Status status = log_store->failure(); !status.ok()) return status;
    staged->reset();
    // Damaged bytes must be refused before they replace anything.
    const bool checks = !bugs.has(Bug::kSnapshotBytesNotChecked);
    const auto verified = VerifySnapshot(storage, snapshot);
    if (checks && !verified.ok()) return verified.status();
    if (verified.ok() && verified->has_cut()) moment->cut = Index{verified->cut().index()};
    if (verified.ok() && !bugs.has(Bug::kRestoreIgnoresBounds)) *bounds = RowBounds::Of(*verified);
    return hit_after(Probe::kRestoreStaged, StageGeneration(storage, snapshot, generation));
  });
  steps.push_back([=, this, live = state_.store]() -> absl::Status {
    auto opened = TabletStore::Open(storage, generation, open);
    if (!opened.ok()) return opened.status();
    *staged = *std::move(opened);
    state_.Hit(Probe::kStoreOpened);
    StoreBatch extra = mark;
    const PastMoment restored = bugs.has(Bug::kLaterRowsRestored) ? PastMoment() : *moment;
    if (absl::Status status = TakeRowsBack(**staged, restored, &extra); !status.ok()) return status;
    if (absl::Status status = bounds->RemoveOtherRows(**staged, &extra); !status.ok()) return status;
    return hit_after(Probe::kRestoreCarriedOver, CarryOver(*live, **staged, extra, entry.op, bugs));
  });
  steps.push_back([=, log_store = state_.context.log_store] {
    // From this record on, a restart opens the restored store: durable before the next entry applies.
    return hit_after(Probe::kRestoreCommitted, log_store->PutReplica(record, std::nullopt));
  });
  barrier_.Start(IdentityOf(state_.tablet, entry), std::move(steps), [this, bugs, entry, command, record, staged] {
    if (absl::Status status = host_.SwapStore(std::move(*staged), record); !status.ok()) {
      return host_.Fatal(absl::StrCat("a restored store can't be read: ", status.message()));
    }
    state_.Hit(Probe::kRestoreSwapped);
    const bool waits = !state_.to_apply.empty();
    if (waits && bugs.has(Bug::kWritesLostInSwap)) committed_before_swap_ = state_.to_apply.back().op.index;
    barrier_.End();
    proto::Reply reply;
    reply.set_code(proto::OK);
    host_.FinishEntry(entry, &command, std::move(reply));
  });
}

// Drop and abort: the directory goes at once from its name, then its files.
void SnapshotBarriers::Remove(const raft::Entry& entry, const proto::Command& command) {
  state_.Hit(Probe::kDropBegun);
  const SnapshotId id = SnapshotOf(command.snapshot());
  const StorageSeam storage = state_.storage();
  const BugSet bugs = state_.options().bugs;
  const std::string final_path = state_.layout.snapshot(id);
  const std::string trash_path = state_.layout.snapshot_trash(id);
  std::vector<Step> steps;
  // A snapshot that the store on the disk counts as live must have its directory. So the store is first brought up to
  // this entry: then only the removal itself can be missing in it.
  steps.push_back(barrier_.FlushStep());
  steps.push_back([=, this]() -> absl::Status {
    auto exists = DirectoryExists(storage, final_path);
    if (!exists.ok()) return exists.status();
    if (!*exists) return absl::OkStatus();
    if (absl::Status status = RemoveTree(storage, trash_path); !status.ok()) return status;
    if (absl::Status status = Publish(storage, final_path, trash_path, bugs); !status.ok()) return status;
    state_.Hit(Probe::kDropRenamed);
    return absl::OkStatus();
  });
  steps.push_back([=, this, tmp_path = state_.layout.snapshot_tmp(id)]() -> absl::Status {
    if (absl::Status status = RemoveTree(storage, tmp_path); !status.ok()) return status;
    if (absl::Status status = RemoveTree(storage, trash_path); !status.ok()) return status;
    state_.Hit(Probe::kDropUnlinked);
    return absl::OkStatus();
  });
  // Between the renaming and the mark, the snapshot counts as live and can't be shipped. Who comes back in that state
  // has to finish it by itself: the others may wait for nothing else than that its store is shipped to them.
  barrier_.Begin();
  barrier_.MakeCommitDurable([this, entry, command, steps] {
    barrier_.Start(IdentityOf(state_.tablet, entry), steps, [this, entry, command] {
      barrier_.End();
      CommitMark(entry, command, {});
    });
  });
}

}  // namespace sut
