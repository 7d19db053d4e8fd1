#include "sut/tablet/tablet_requests.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "sut/base/prng.h"
#include "sut/storage/placed.h"
#include "sut/tablet/refusal.h"

namespace sut {
namespace {

constexpr size_t kInspectionsMax = 16;
constexpr size_t kWriteBytesMax = 16 << 20;
constexpr int64_t kHoldUsMax = 2'000'000;

proto::Reply InspectionReply(const absl::StatusOr<SnapshotContents>& found) {
  if (found.ok()) {
    proto::Reply reply = Refuse(proto::OK, "");
    *reply.mutable_inspection()->mutable_metadata() = found->metadata;
    reply.mutable_inspection()->set_rows(found->rows);
    reply.mutable_inspection()->set_rows_crc32c(found->rows_crc32c);
    return reply;
  }
  const std::string message(found.status().message());
  switch (found.status().code()) {
    case absl::StatusCode::kNotFound:
      return Refuse(proto::NOT_FOUND, message);
    case absl::StatusCode::kDataLoss:
    case absl::StatusCode::kUnimplemented:
      return Refuse(proto::BAD_REQUEST, message);
    default:
      return Refuse(proto::UNAVAILABLE, message);
  }
}

// Returns whether only a tablet can answer the request, and not the group of the master.
bool NeedsRows(const proto::Request& request) { return !request.has_fence() && !request.has_maintenance(); }

}  // namespace

proto::Reply TabletRequests::NotLeader() const {
  proto::Reply reply = Refuse(proto::NOT_LEADER, "this replica does not lead the tablet");
  reply.set_leader_node(parts_.addresses->NodeOf(state_.raft->status().leader).value);
  return reply;
}

proto::Reply TabletRequests::TabletGone() { return Refuse(proto::TABLET_GONE, "the table was dropped"); }

proto::Reply TabletRequests::TabletSplit() { return Refuse(proto::TABLET_SPLIT, "the tablet was split"); }

proto::Reply TabletRequests::Gone() const {
  const bool moved = state_.retiring && lives_on_ && !state_.markers.closed();
  return moved ? Refuse(proto::NOT_HOSTED, "the replica was removed from here") : TabletGone();
}

void TabletRequests::Tick() {
  scans_.Expire();
  hold_.Expire(state_.NowUs());
  scan_hold_.Expire(state_.NowUs());
}

void TabletRequests::Handle(const proto::Request& request, ReplyCallback reply) {
  const bool for_rows = request.has_write() || request.has_get() || request.has_scan();
  if (state_.retiring || ((for_rows || request.has_pin_tablet()) && RefusesRows())) return reply(Gone());
  const bool changes = request.has_write() || request.has_fence() || request.has_snapshot() || request.has_cut_tablet();
  if (changes && state_.markers.sealed()) return reply(TabletSplit());
  const bool waits = for_rows && (request.has_write() || !state_.options().bugs.has(Bug::kOnlyWritesOrdered));
  if (waits) reply = hold_.Guard(scan_hold_.Guard(std::move(reply)));
  if (parts_.rows == nullptr && NeedsRows(request)) {
    return reply(Refuse(proto::BAD_REQUEST, "the group holds no rows"));
  }
  switch (request.body_case()) {
    case proto::Request::kWrite:
      return Write(request, std::move(reply));
    case proto::Request::kGet:
      return Get(request, std::move(reply));
    case proto::Request::kScan:
      return Scan(request.scan(), std::move(reply));
    case proto::Request::kPinTablet:
      return Pin(request.pin_tablet(), std::move(reply));
    case proto::Request::kFence:
      return Fence(request, std::move(reply));
    case proto::Request::kSnapshot:
      return Snapshot(request.snapshot(), std::move(reply));
    case proto::Request::kMaintenance:
      return Maintain(request.maintenance(), std::move(reply));
    case proto::Request::kCloseTablet:
      return Close(std::move(reply));
    case proto::Request::kSealTablet:
      return Seal(std::move(reply));
    case proto::Request::kChangeGroup: {
      const proto::ChangeGroup& change = request.change_group();
      if (change.replica() == 0 || change.node() == 0 || change.version() == 0) {
        return reply(Refuse(proto::BAD_REQUEST, "not a change of a tablet's group"));
      }
      if (!state_.is_leader()) return reply(NotLeader());
      return parts_.changes->Handle(change, std::move(reply));
    }
    case proto::Request::kCutTablet:
      return Cut(request.cut_tablet(), std::move(reply));
    case proto::Request::kInspectSnapshot:
      return InspectSnapshot(request, std::move(reply));
    default:
      return reply(Refuse(proto::BAD_REQUEST, "not a request to a tablet"));
  }
}

// --- Rows ------------------------------------------------------------------------------------------------------------

void TabletRequests::ReadBarrier(ReplyCallback done) {
  parts_.group->ReadBarrier([this, done = std::move(done)](proto::Reply barrier) {
    const bool is_over = state_.markers.sealed() && !state_.options().bugs.has(Bug::kSplitParentServesReads);
    done(is_over ? TabletSplit() : std::move(barrier));
  });
}

void TabletRequests::Write(const proto::Request& request, ReplyCallback reply) {
  if (absl::Status status = parts_.rows->Validate(request.write()); !status.ok()) {
    return reply(Refuse(proto::BAD_REQUEST, std::string(status.message())));
  }
  if (!ValidRequest(request.id()) || request.write().ByteSizeLong() > kWriteBytesMax) {
    return reply(Refuse(proto::BAD_REQUEST, "no valid request id, or too large"));
  }
  proto::Command command;
  *command.mutable_request() = request.id();
  *command.mutable_write() = request.write();
  parts_.group->Propose(std::move(command), std::move(reply));
}

proto::Reply TabletRequests::ReadFailed(const absl::Status& status) {
  parts_.barrier->NoteReadFailure(status);
  return Refuse(proto::UNAVAILABLE, std::string(status.message()));
}

void TabletRequests::Get(const proto::Request& request, ReplyCallback reply) {
  if (!parts_.rows->range().contains(PartitionHash(request.get().key()))) {
    return reply(Refuse(proto::BAD_REQUEST, "no key of this tablet"));
  }
  ReadBarrier([this, key = RowStoreKey(request.get().key()), reply = std::move(reply)](proto::Reply barrier) {
    if (barrier.code() != proto::OK) return reply(std::move(barrier));
    if (RefusesRows()) return reply(Gone());
    auto value = state_.store->Get(key);
    if (!value.ok()) return reply(ReadFailed(value.status()));
    proto::Reply::GetResult* result = barrier.mutable_get();
    result->set_found(value->has_value());
    if (value->has_value()) result->set_value(**value);
    reply(std::move(barrier));
  });
}

void TabletRequests::Scan(const proto::Scan& scan, ReplyCallback reply) {
  const std::string& prefix = scan.key_prefix();
  if (!prefix.empty() && (!HasTypedPartition(prefix) || !parts_.rows->range().contains(PartitionHash(prefix)))) {
    return reply(Refuse(proto::BAD_REQUEST, "no prefix of keys of this tablet"));
  }
  if (scan.pin() != 0) {
    auto page = scans_.Page(scan.pin(), scan);
    return reply(page.ok() ? *std::move(page) : ReadFailed(page.status()));
  }
  ReadBarrier([this, prefix, reply = std::move(reply)](proto::Reply barrier) {
    if (barrier.code() != proto::OK) return reply(std::move(barrier));
    if (RefusesRows()) return reply(Gone());
    auto page = scans_.Open(prefix);
    if (!page.ok()) return reply(ReadFailed(page.status()));
    if (page->code() == proto::OK) *page->mutable_op() = barrier.op();
    reply(*std::move(page));
  });
}

void TabletRequests::Pin(const proto::PinTablet& pin, ReplyCallback reply) {
  if (!state_.is_leader()) return reply(NotLeader());
  const bool holds = !state_.options().bugs.has(Bug::kRepliesDuringTableScan);
  switch (pin.step()) {
    case proto::PinTablet::ASK:
      return ReadBarrier(std::move(reply));
    case proto::PinTablet::PIN: {
      if (scans_.is_full()) return reply(Refuse(proto::UNAVAILABLE, "too many scans are open"));
      const auto hold_us = static_cast<int64_t>(std::min<uint64_t>(pin.hold_us(), kHoldUsMax));
      const uint64_t hold = ++scan_holds_;
      if (holds) scan_hold_.Begin(hold, state_.term(), state_.NowUs() + hold_us);
      return ReadBarrier([this, hold, reply = std::move(reply)](const proto::Reply& barrier) {
        proto::Reply pinned = barrier.code() != proto::OK ? barrier : RefusesRows() ? Gone() : scans_.Pin(hold);
        if (pinned.code() == proto::OK) {
          *pinned.mutable_op() = barrier.op();
        } else {
          scan_hold_.Confirm(hold, state_.term());  // nobody will: there is no pin
        }
        reply(std::move(pinned));
      });
    }
    case proto::PinTablet::CONFIRM: {
      const std::optional<uint64_t> hold = scans_.HoldOf(pin.pin());
      if (!hold || (holds && !scan_hold_.Confirm(*hold, state_.term()))) {
        scans_.Forget(pin.pin());
        return reply(Refuse(proto::SCAN_EXPIRED, "the tablet has answered clients since it was pinned"));
      }
      return ReadBarrier(std::move(reply));
    }
    default:
      return reply(Refuse(proto::BAD_REQUEST, "unknown step of a scan"));
  }
}

void TabletRequests::Fence(const proto::Request& request, ReplyCallback reply) {
  if (request.fence().client().size() != 16) return reply(Refuse(proto::BAD_REQUEST, "a fence of no client"));
  proto::Command command;
  *command.mutable_fence() = request.fence();
  parts_.group->Propose(std::move(command), std::move(reply));
}

// --- Snapshots -------------------------------------------------------------------------------------------------------

void TabletRequests::Snapshot(const proto::TabletSnapshotOp& op, ReplyCallback reply) {
  if (!ValidSnapshotOp(op)) return reply(Refuse(proto::BAD_REQUEST, "not a snapshot operation of a tablet"));
  if (!state_.is_leader()) return reply(NotLeader());
  const BugSet bugs = state_.options().bugs;
  const bool drops = op.kind() == proto::TabletSnapshotOp::DROP;
  if (bugs.has(Bug::kClosedTabletRefusesSnapshots) && RefusesRows() && !drops) return reply(TabletGone());
  if (parts_.snapshots->IsSettled(op)) return reply(parts_.snapshots->RepeatedReply(op));
  if (op.kind() == proto::TabletSnapshotOp::CREATE) return Create(op, std::move(reply));
  proto::Command command;
  *command.mutable_snapshot() = op;
  parts_.group->Propose(std::move(command), std::move(reply));
}

void TabletRequests::Create(const proto::TabletSnapshotOp& op, ReplyCallback reply) {
  const SnapshotId id = *IdFromBytes<SnapshotId>(op.snapshot());
  if (parts_.preparations->is_preparing(id)) {
    const auto [waiting, is_first] = creates_.try_emplace(id);
    if (!is_first) waiting->second.reply(Refuse(proto::UNAVAILABLE, "the request was repeated"));
    waiting->second = {op, std::move(reply)};
    if (!is_first) return;
    return parts_.preparations->WhenPrepared(id, [this, id] {
      auto create = creates_.extract(id);
      Create(create.mapped().op, std::move(create.mapped().reply));
    });
  }
  proto::Command command;
  *command.mutable_snapshot() = op;
  if (state_.options().bugs.has(Bug::kCreateAnsweredBeforeCommit)) {
    proto::Reply early = Refuse(proto::OK, "");
    early.mutable_op()->set_term(state_.term().value);
    early.mutable_op()->set_index(Next(state_.raft->status().last.index).value);
    parts_.group->Propose(std::move(command), [](const proto::Reply&) {});
    return reply(std::move(early));
  }
  parts_.group->Propose(std::move(command), std::move(reply));
}

void TabletRequests::Cut(const proto::CutTablet& cut, ReplyCallback reply) {
  proto::TabletSnapshotOp op;
  op.set_kind(proto::TabletSnapshotOp::CUT);
  op.set_snapshot(cut.snapshot());
  op.set_cut(cut.cut());
  if (!ValidSnapshotOp(op)) return reply(Refuse(proto::BAD_REQUEST, "not a cut of a snapshot"));
  if (!state_.is_leader()) return reply(NotLeader());
  const BugSet bugs = state_.options().bugs;
  switch (cut.step()) {
    case proto::CutTablet::ASK:
      return ReadBarrier(std::move(reply));
    case proto::CutTablet::CUT: {
      // Then the cut may have been committed in an earlier term, and clients were answered since.
      if (state_.applied.term != state_.term()) {
        return reply(Refuse(proto::UNAVAILABLE, "the leader has not applied everything yet"));
      }
      const auto hold_us = static_cast<int64_t>(std::min<uint64_t>(cut.hold_us(), kHoldUsMax));
      const bool is_new = !parts_.snapshots->IsRepetition(op);
      if (is_new && !bugs.has(Bug::kRepliesBetweenCuts)) {
        hold_.Begin(cut.cut(), state_.term(), state_.NowUs() + hold_us);
      }
      return Snapshot(op, std::move(reply));
    }
    case proto::CutTablet::CONFIRM: {
      const bool has_held = hold_.Confirm(cut.cut(), state_.term());
      // The only tablet of a snapshot needs no cut. If it has made its part and was split then, its children have that
      // one moment already.
      const auto marker = state_.markers.snapshot(*IdFromBytes<SnapshotId>(cut.snapshot()));
      const bool is_made = marker && marker->state() == proto::SnapshotMarker::CREATED;
      if (!has_held && !is_made && !bugs.has(Bug::kRepliesBetweenCuts)) {
        return reply(Refuse(proto::CUT_LOST, "the tablet has answered clients since the cut"));
      }
      return ReadBarrier(std::move(reply));
    }
    default:
      return reply(Refuse(proto::BAD_REQUEST, "unknown step of a cut"));
  }
}

// An inspection reads every file of the directory, so it runs on the Worker, and once at a time for each snapshot.
void TabletRequests::InspectSnapshot(const proto::Request& request, ReplyCallback reply) {
  const auto id = IdFromBytes<SnapshotId>(request.inspect_snapshot().snapshot());
  if (!id.ok()) return reply(Refuse(proto::BAD_REQUEST, "not a snapshot of a tablet"));
  if (inspections_.size() >= kInspectionsMax || !inspections_.insert(*id).second) {
    return reply(Refuse(proto::UNAVAILABLE, "the snapshot is being inspected"));
  }
  const auto found = std::make_shared<absl::StatusOr<SnapshotContents>>(absl::UnknownError("not inspected"));
  state_.context.seams->worker->Run(
      LogicalIdentity{Mix({0x696e7370, state_.tablet.lo, id->hi, id->lo})},
      [storage = state_.storage(), directory = state_.layout.snapshot(*id), found] {
        *found = InspectSnapshotDirectory(storage, directory);
      },
      [this, id = *id, found, reply = std::move(reply)] {
        inspections_.erase(id);
        reply(InspectionReply(*found));
      });
}

// --- Work of the master and of operators -----------------------------------------------------------------------------

void TabletRequests::Close(ReplyCallback reply) {
  if (!state_.is_leader()) return reply(NotLeader());
  if (state_.markers.closed()) {
    proto::Reply done = Refuse(proto::OK, "");
    *done.mutable_op() = state_.markers.closed()->op();
    return reply(std::move(done));
  }
  proto::Command command;
  command.mutable_close();
  parts_.group->Propose(std::move(command), std::move(reply));
}

void TabletRequests::Seal(ReplyCallback reply) {
  if (state_.markers.sealed()) return reply(Refuse(proto::OK, ""));
  proto::Command command;
  command.mutable_seal();
  parts_.group->Propose(std::move(command), std::move(reply));
}

void TabletRequests::Maintain(const proto::Maintenance& maintenance, ReplyCallback reply) {
  proto::Reply done = Refuse(proto::OK, "");
  switch (maintenance.kind()) {
    case proto::Maintenance::FLUSH:
      parts_.maintenance->WantFlush();
      break;
    case proto::Maintenance::COMPACT:
      parts_.maintenance->WantCompaction();
      break;
    case proto::Maintenance::TRANSFER_LEADER: {
      const ReplicaId target = parts_.addresses->MemberOn(NodeId{maintenance.target_node()});
      if (absl::Status status = state_.raft->TransferLeader(target); !status.ok()) {
        done = Refuse(proto::UNAVAILABLE, std::string(status.message()));
      }
      break;
    }
    case proto::Maintenance::STEP_DOWN:
      state_.raft->StepDown();
      break;
    default:
      done = Refuse(proto::BAD_REQUEST, "unknown maintenance");
  }
  parts_.host->Pump();
  reply(std::move(done));
}

}  // namespace sut
