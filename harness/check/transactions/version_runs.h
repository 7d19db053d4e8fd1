// The versions whose place among the others of their key is not known, in runs.
//
// A transaction that read a version and then wrote the key wrote the next version, so nothing comes between the
// versions of a run. If one run comes before another one of its key, then
//
//   its last writer committed before the first writer of the other run took its snapshot, and
//   whoever read its last version took a snapshot before that writer committed.
//
// Under snapshot isolation, an append that nobody read is a run too, since it may not overlap another one.
#ifndef HOLDFAST_HARNESS_CHECK_TRANSACTIONS_VERSION_RUNS_H_
#define HOLDFAST_HARNESS_CHECK_TRANSACTIONS_VERSION_RUNS_H_

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "harness/check/transactions/dependency_graph.h"
#include "harness/check/transactions/observed_versions.h"
#include "harness/check/transactions/stable_order.h"
#include "harness/check/transactions/transaction_history.h"

namespace holdfast::check {

using RunId = uint32_t;

struct VersionRun {
  KeyId key = 0;
  ElementId first = kNone;
  ElementId last = kNone;
  TransactionId first_writer = kNone;
  TransactionId last_writer = kNone;
};

// One run comes before another one of its key.
struct RunOrder {
  RunId earlier = kNone;
  RunId later = kNone;
  // If the order is proved: a reader of the later run who came after the earlier one. kNone: the writers tell it.
  TransactionId witness = kNone;
};

class VersionRuns {
 public:
  // REQUIRES: the graph is that of `history` and `versions`, at a level whose reads see one moment.
  VersionRuns(const TransactionHistory& history, const ObservedVersions& versions, const DependencyGraph& graph);

  uint32_t size() const { return static_cast<uint32_t>(runs_.size()); }
  size_t read_count() const { return readers_.edge_count(); }
  const VersionRun& operator[](RunId run) const { return runs_[run]; }
  // Returns who read the last version of the run.
  std::span<const TransactionId> ReadersOf(RunId run) const { return readers_.of(run); }

 private:
  std::vector<VersionRun> runs_;
  Predecessors readers_;
};

}  // namespace holdfast::check

#endif  // HOLDFAST_HARNESS_CHECK_TRANSACTIONS_VERSION_RUNS_H_
