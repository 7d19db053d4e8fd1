// Cuts a snapshot of several tablets at one moment, so that it never contains an effect without its cause.
//
// Property. If a write was acknowledged before another one was requested, and the snapshot contains the second, then it
// contains the first as well, whichever tablets they are on.
//
// The leader of each tablet takes three steps, and all tablets are through with one before the next begins:
//   ASK      It shows that it leads the tablet.
//   CUT      It answers no client any more, and commits the cut: the snapshot will contain the rows before this entry.
//   CONFIRM  It shows that it has led the tablet since its cut, and has answered nobody. It answers clients again.
//            Children of a split confirm at once if their parent, as the only tablet, has made the snapshot already.
// If any of them can't confirm, or takes too long, the tablets are cut anew. Where time was the reason, the next
// attempt gets twice as much of it, so that slow disks only make a snapshot later.
//
// Why this is enough. Let x be a write after the cut of its tablet that was acknowledged. Its tablet answers no client
// between its cut and the moment at which all tablets have theirs, so that moment had passed. Whatever is requested
// after x was acknowledged therefore comes after the cut of its own tablet too. No clock is involved.
//
// Loop rule: all calls and callbacks on the node's loop.

#ifndef SUT_MASTER_TABLE_CUT_H_
#define SUT_MASTER_TABLE_CUT_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>

#include "sut/base/ids.h"
#include "sut/master/catalogue.h"
#include "sut/master/request_sender.h"
#include "sut/runtime/seams.h"

namespace sut {

class TableCut {
 public:
  struct Options {
    // A step of the first attempt that takes longer fails, and the tablets are cut anew.
    int64_t step_timeout_us = 1'000'000;
    int64_t pause_us = 100'000;  // before that
  };
  // Everything outlives this object.
  struct Dependencies {
    const Catalogue* catalogue = nullptr;
    Clock* clock = nullptr;
    Timers* timers = nullptr;
    RequestSender* sender = nullptr;
  };
  struct Result {
    // False: a tablet can't make the snapshot any more, since it was told to forget it.
    bool is_possible = true;
    uint64_t cut = 0;    // the number of the cut that all tablets have made
    uint64_t begun = 0;  // a hybrid time before the cut of each of them
  };
  using Done = std::function<void(const Result&)>;

  TableCut(const Options& options, const Dependencies& needs)
      : options_(options), needs_(needs), self_(std::make_shared<TableCut*>(this)) {}

  // Cuts the tablets of a snapshot until it succeeds, until the snapshot does not await its cut any more, or until
  // CancelAll. Calls `done` once, except if it was cancelled or is not needed. `term` is that of the master's leader:
  // its cuts have higher numbers than those of earlier terms. REQUIRES: the snapshot is not being cut.
  void Begin(SnapshotId snapshot, Term term, Done done);
  void CancelAll() { running_.clear(); }

 private:
  struct Tablet {
    NodeId asked;
    size_t next_replica = 0;  // whom to ask if no leader is known
    int redirected = 0;       // how many hints were followed in a row
    uint64_t requests = 0;    // sent so far
    bool is_done = false;     // with the present step
  };
  struct Run {
    uint64_t cut = 0;
    proto::CutTablet::Step step = proto::CutTablet::ASK;
    uint64_t sent = 0;  // steps begun so far; tells late replies and timers apart
    int64_t begun_us = 0;
    int64_t patience = 1;  // by how much the times that are allowed are multiplied
    uint64_t begun = 0;    // the lowest hybrid time that a tablet has named in answer to ASK
    int64_t hold_us = 0;
    std::map<TabletId, Tablet> tablets;
    Done done;
  };

  // Returns null if the snapshot is not being cut any more, or `sent` belongs to an earlier step.
  Run* Find(SnapshotId snapshot, uint64_t sent);
  void StartOver(SnapshotId snapshot);
  // Begins anew with twice as much time for each step.
  void StartOverSlower(SnapshotId snapshot);
  void BeginStep(SnapshotId snapshot, proto::CutTablet::Step step);
  void Ask(SnapshotId snapshot, Run* run, TabletId tablet);
  void OnReply(SnapshotId snapshot, uint64_t sent, TabletId tablet, const proto::Reply& reply);
  void OnRefusal(SnapshotId snapshot, Run* run, TabletId tablet, const proto::Reply& reply);
  void EndStep(SnapshotId snapshot);
  void Finish(SnapshotId snapshot, const Result& result);
  // Calls `callback` after a time, if the run is still at this step.
  void After(int64_t delay_us, SnapshotId snapshot, uint64_t sent, std::function<void()> callback);

  const Options options_;
  const Dependencies needs_;
  std::shared_ptr<TableCut*> self_;  // for callbacks that outlive it
  std::map<SnapshotId, Run> running_;
  std::map<TabletId, NodeId> leaders_;  // as far as replies told
  uint64_t cuts_ = 0;
};

}  // namespace sut

#endif  // SUT_MASTER_TABLE_CUT_H_
