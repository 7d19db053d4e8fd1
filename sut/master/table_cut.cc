#include "sut/master/table_cut.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "sut/base/prng.h"
#include "sut/master/replica_rules.h"
#include "sut/master/stored_id.h"

namespace sut {
namespace {

using proto::CutTablet;

constexpr int kHintsMax = 2;
constexpr int kTermShift = 32;  // cuts of one term before their numbers reach those of the next
// Commits of the cut take longer than the first step, in which nothing is written.
constexpr int64_t kHoldUsMin = 100'000;
constexpr int64_t kPatienceMax = 64;

}  // namespace

void TableCut::Begin(SnapshotId snapshot, Term term, Done done) {
  Run& run = running_[snapshot];
  run = Run{};
  run.cut = term.value << kTermShift;
  run.sent = cuts_ << kTermShift;  // A late reply to an earlier run of this snapshot must not pass for one to this run.
  run.done = std::move(done);
  StartOver(snapshot);
}

TableCut::Run* TableCut::Find(SnapshotId snapshot, uint64_t sent) {
  const auto run = running_.find(snapshot);
  return run == running_.end() || run->second.sent != sent ? nullptr : &run->second;
}

void TableCut::After(int64_t delay_us, SnapshotId snapshot, uint64_t sent, std::function<void()> callback) {
  needs_.timers->After(delay_us,
                       [this, weak = std::weak_ptr<TableCut*>(self_), snapshot, sent, callback = std::move(callback)] {
                         if (!weak.expired() && Find(snapshot, sent) != nullptr) callback();
                       });
}

void TableCut::StartOver(SnapshotId snapshot) {
  Run& run = running_.at(snapshot);
  const auto known = needs_.catalogue->state().snapshots.find(snapshot);
  if (known == needs_.catalogue->state().snapshots.end() || !AwaitsCut(known->second)) {
    running_.erase(snapshot);
    return;
  }
  // Numbers rise over all runs of a term, so that a late request of an earlier cut changes nothing.
  run.cut = (run.cut >> kTermShift << kTermShift) + ++cuts_;
  run.begun = UINT64_MAX;
  // A split may have replaced a tablet since the last attempt.
  std::map<TabletId, Tablet> before = std::exchange(run.tablets, {});
  for (const auto& tablet : known->second.tablets()) {
    const auto id = StoredId<TabletId>(tablet.tablet());
    run.tablets[id] = before[id];
  }
  BeginStep(snapshot, CutTablet::ASK);
}

void TableCut::StartOverSlower(SnapshotId snapshot) {
  Run& run = running_.at(snapshot);
  run.patience = std::min(2 * run.patience, kPatienceMax);
  StartOver(snapshot);
}

void TableCut::BeginStep(SnapshotId snapshot, CutTablet::Step step) {
  Run& run = running_.at(snapshot);
  run.step = step;
  run.begun_us = needs_.clock->NowUs();
  const uint64_t sent = ++run.sent;
  for (auto& [id, tablet] : run.tablets) {
    tablet.is_done = false;
    tablet.redirected = 0;
    Ask(snapshot, &run, id);
  }
  After(run.patience * options_.step_timeout_us, snapshot, sent, [this, snapshot] {
    for (auto& [id, tablet] : running_.at(snapshot).tablets) {
      if (tablet.is_done) continue;
      leaders_.erase(id);
      ++tablet.next_replica;
    }
    StartOverSlower(snapshot);
  });
}

void TableCut::Ask(SnapshotId snapshot, Run* run, TabletId id) {
  Tablet& tablet = run->tablets.at(id);
  if (const auto leader = leaders_.find(id); leader != leaders_.end()) {
    tablet.asked = leader->second;
  } else {
    const proto::TabletInfo* info = FindTablet(needs_.catalogue->state(), id);
    std::vector<NodeId> nodes;
    if (info != nullptr) {
      for (const proto::ReplicaInfo& replica : info->replicas()) {
        if (rules::IsInGroup(replica)) nodes.push_back(NodeId{replica.node()});
      }
    }
    if (nodes.empty()) return;  // the table was dropped meanwhile: the time of the snapshot runs out
    tablet.asked = nodes[tablet.next_replica % nodes.size()];
  }
  proto::Request request;
  request.set_tablet(Bytes(id));
  CutTablet* cut = request.mutable_cut_tablet();
  cut->set_step(run->step);
  cut->set_snapshot(Bytes(snapshot));
  cut->set_cut(run->cut);
  if (run->step == CutTablet::CUT) cut->set_hold_us(static_cast<uint64_t>(run->hold_us));
  const LogicalIdentity identity{Mix({0x63757474, id.hi, id.lo, run->cut, ++tablet.requests})};
  needs_.sender->Send(
      tablet.asked, std::move(request), identity,
      [this, weak = std::weak_ptr<TableCut*>(self_), snapshot, sent = run->sent, id](const proto::Reply& reply) {
        if (!weak.expired()) OnReply(snapshot, sent, id, reply);
      });
}

void TableCut::OnReply(SnapshotId snapshot, uint64_t sent, TabletId id, const proto::Reply& reply) {
  Run* const run = Find(snapshot, sent);
  if (run == nullptr || run->tablets.at(id).is_done) return;
  Tablet& tablet = run->tablets.at(id);
  switch (reply.code()) {
    case proto::OK:
      leaders_[id] = tablet.asked;
      if (run->step == CutTablet::ASK) run->begun = std::min<uint64_t>(run->begun, reply.time());
      tablet.is_done = true;
      if (std::all_of(run->tablets.begin(), run->tablets.end(),
                      [](const auto& entry) { return entry.second.is_done; })) {
        EndStep(snapshot);
      }
      return;
    case proto::SNAPSHOT_DELETED:
      return Finish(snapshot, {.is_possible = false});
    default:
      return OnRefusal(snapshot, run, id, reply);
  }
}

void TableCut::OnRefusal(SnapshotId snapshot, Run* run, TabletId id, const proto::Reply& reply) {
  leaders_.erase(id);
  if (run->step != CutTablet::ASK || reply.code() == proto::TABLET_SPLIT) {
    // Another leader has taken over, the tablet was split, or it has answered its clients since their replies were held
    // back too long.
    const bool was_late = reply.code() == proto::CUT_LOST;
    After(options_.pause_us, snapshot, ++run->sent,
          [this, snapshot, was_late] { was_late ? StartOverSlower(snapshot) : StartOver(snapshot); });
    return;
  }
  Tablet& tablet = run->tablets.at(id);
  const NodeId hint{reply.leader_node()};
  if (!hint.is_none() && hint != tablet.asked && ++tablet.redirected <= kHintsMax) {
    leaders_[id] = hint;
    return Ask(snapshot, run, id);
  }
  ++tablet.next_replica;
  After(options_.pause_us, snapshot, run->sent, [this, snapshot, id] {
    Run& same = running_.at(snapshot);
    same.tablets.at(id).redirected = 0;
    if (!same.tablets.at(id).is_done) Ask(snapshot, &same, id);
  });
}

void TableCut::EndStep(SnapshotId snapshot) {
  Run& run = running_.at(snapshot);
  if (run.step == CutTablet::ASK) {
    run.hold_us = run.patience * (kHoldUsMin + 4 * (needs_.clock->NowUs() - run.begun_us));
    return BeginStep(snapshot, CutTablet::CUT);
  }
  if (run.step == CutTablet::CUT) return BeginStep(snapshot, CutTablet::CONFIRM);
  Finish(snapshot, {.is_possible = true, .cut = run.cut, .begun = run.begun});
}

void TableCut::Finish(SnapshotId snapshot, const Result& result) {
  const auto run = running_.extract(snapshot);
  run.mapped().done(result);
}

}  // namespace sut
