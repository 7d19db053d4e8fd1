// Markers: what has become of each snapshot and restoration on this tablet. They make repeated snapshot operations
// no-ops, and name the set of snapshot directories as a function of the applied index. Also: whether the tablet was
// closed, and how far back its rows can be taken.
//
// Loop rule: on the node's loop.

#ifndef SUT_TABLET_MARKERS_H_
#define SUT_TABLET_MARKERS_H_

#include <initializer_list>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "sut/base/hybrid_clock.h"
#include "sut/base/ids.h"
#include "sut/proto/tablet.pb.h"
#include "sut/storage/tablet_store.h"

namespace sut {

class Markers {
 public:
  // Replaces the cache by what the store holds. DataLoss if it does not parse.
  absl::Status Load(const TabletStore& store);

  std::optional<proto::SnapshotMarker> snapshot(SnapshotId id) const;
  std::optional<proto::RestorationMarker> restoration(RestorationId id) const;
  // Snapshots that shall have a directory now, ascending.
  std::vector<SnapshotId> live_snapshots() const;
  // Those that had one, or were to have one, and shall not any more, ascending.
  std::vector<SnapshotId> removed_snapshots() const;
  // Returns the snapshots that are cut and not created yet, ascending.
  std::vector<SnapshotId> cut_snapshots() const;
  // Returns the index of the oldest of their cuts, if there are any.
  std::optional<Index> oldest_cut() const { return oldest_cut_; }
  // Returns whether any snapshot that keeps history is there.
  bool any_keeps_history() const;
  // Returns the moment from which on earlier versions of rows are kept, if they are.
  std::optional<HybridTime> history() const;
  // Returns the latest hybrid time that is named here; 0 if there is none.
  HybridTime latest_time() const;

  // Set once the tablet was closed: it serves no rows any more.
  const std::optional<proto::ClosedMarker>& closed() const { return closed_; }

  // Returns the entry at which the tablet was split, if it was.
  std::optional<OpId> sealed() const;

  // Adds the rows that the store must hold for these markers, by their keys. For inspections.
  void AddStored(std::map<std::string, std::string>* rows) const;

  void PutClosed(const proto::ClosedMarker& marker, StoreBatch* batch);
  // With nullopt, the store is not sealed any more: it has become that of a child.
  void PutSealed(std::optional<OpId> op, StoreBatch* batch);
  // nullopt: earlier versions are not kept any more.
  void PutHistory(std::optional<HybridTime> begins, StoreBatch* batch);
  void Put(SnapshotId id, const proto::SnapshotMarker& marker, StoreBatch* batch);
  void Put(RestorationId id, const proto::RestorationMarker& marker, StoreBatch* batch);

 private:
  std::map<SnapshotId, proto::SnapshotMarker> snapshots_;
  std::map<RestorationId, proto::RestorationMarker> restorations_;
  std::optional<proto::ClosedMarker> closed_;
  std::optional<proto::SealMarker> seal_;
  std::optional<proto::HistoryMarker> history_;
  std::optional<Index> oldest_cut_;  // Invariant: as snapshots_ says

  std::vector<SnapshotId> In(std::initializer_list<proto::SnapshotMarker::State> states) const;
  void FindOldestCut();
};

}  // namespace sut

#endif  // SUT_TABLET_MARKERS_H_
