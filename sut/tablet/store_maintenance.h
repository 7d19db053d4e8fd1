// Housekeeping of a replica: flushes, log compaction, merging of table files, removal of generations that are not live.
//
// One piece of work at a time, never during a barrier. A flush that fails is final for the store and stops the node.
// All other failures only cost room, and the work is tried again after a pause. Loop rule: everything on the node's
// loop.

#ifndef SUT_TABLET_STORE_MAINTENANCE_H_
#define SUT_TABLET_STORE_MAINTENANCE_H_

#include <cstdint>
#include <functional>
#include <optional>

#include "absl/status/status.h"
#include "sut/tablet/barrier.h"
#include "sut/tablet/replica_state.h"
#include "sut/tablet/sequence.h"

namespace sut {

class StoreMaintenance {
 public:
  // Returns the index from which on the log is needed beyond the row store, if any.
  using OldestNeeded = std::function<std::optional<Index>()>;
  // All of them outlive this object.
  StoreMaintenance(ReplicaState* state, ReplicaHost* host, const Barrier* barrier, OldestNeeded oldest_needed)
      : state_(*state), host_(*host), barrier_(*barrier), oldest_needed_(std::move(oldest_needed)) {}

  void WantFlush() { flush_wanted_ = true; }
  void WantCompaction() { compaction_wanted_ = true; }
  // Starts the next piece of work that is due, if nothing is in its way.
  void StartDue();

  bool is_running() const { return running_; }
  // Returns whether entries of the log may be removed that nobody needs. This is so after a start, too, until the
  // replica has looked at its log for the first time.
  bool is_truncation_due() const;
  // A flush or a compaction is wanted, or under way.
  bool is_pending() const { return running_ || flush_wanted_ || compaction_wanted_; }
  // Returns whether the rows had reached NodeOptions::split_after_bytes when this leader measured them last.
  bool is_oversized() const;

 private:
  void Run(LogicalIdentity identity, Step step, std::function<void(absl::Status)> finish);
  void Flush(LogicalIdentity identity);
  void Compact(LogicalIdentity identity);
  // Returns the last entry that need not be kept for followers that lag, or none.
  Index LastUnneeded() const;
  void CompactLog();
  void RemoveOldGenerations();
  bool MaySplit() const;
  bool IsMeasureDue() const;
  void Measure(LogicalIdentity identity);

  // The size of the rows, and the state of the replica in which it was measured.
  struct Size {
    uint64_t bytes = 0;
    uint64_t generation = 0;
    uint64_t applied_bytes = 0;
  };

  ReplicaState& state_;
  ReplicaHost& host_;
  const Barrier& barrier_;
  const OldestNeeded oldest_needed_;
  bool running_ = false;
  bool flush_wanted_ = false;
  bool compaction_wanted_ = false;
  int64_t pause_until_us_ = 0;  // after a failure that only costs room
  bool was_needed_ = false;     // something beyond the row store needed the log when it was compacted last
  Index compacted_at_;          // up to where the store was flushed when the log was compacted last
  Size size_;
};

}  // namespace sut

#endif  // SUT_TABLET_STORE_MAINTENANCE_H_
