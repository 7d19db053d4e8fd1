// Looks for an order of each key's runs of versions (version_runs.h) with which a dependency graph has no cycle. Such
// an order proves that the history keeps its level. The problem is NP-complete, so the search may give up.
//
// The nodes are carried out in the order of their numbers, each after those that it waits for. A run is like a lock on
// its key: the next one waits until it is written and read. Where nodes wait in a circle, one of the runs in it began
// too early. It is taken back, and has to wait for the other run from then on. If there were several such runs, that is
// a guess, which is reversed when a later circle refutes it.
//
// Transactions are numbered by time, so a right history takes a few passes. Pure.
#ifndef HOLDFAST_HARNESS_CHECK_TRANSACTIONS_VERSION_SEARCH_H_
#define HOLDFAST_HARNESS_CHECK_TRANSACTIONS_VERSION_SEARCH_H_

#include <cstdint>
#include <functional>
#include <vector>

#include "harness/check/transactions/dependency_graph.h"
#include "harness/check/transactions/stable_order.h"
#include "harness/check/transactions/transaction_history.h"
#include "harness/check/transactions/version_runs.h"

namespace holdfast::check {

struct VersionSearchResult {
  enum class Outcome : uint8_t { kOrdered, kImpossible, kGaveUp };
  Outcome outcome = Outcome::kGaveUp;
  // kImpossible, if it needed no guess: orders that follow from the graph, and that close a cycle in it.
  std::vector<RunOrder> proved = {};
  // kImpossible: some of the runs that can't be ordered.
  std::vector<RunId> runs = {};
};

// `edges` are those of the graph, or some of them. The search gives up after `steps_max` looks at a node, or once
// `stop` returns true.
VersionSearchResult SearchVersionOrder(const TransactionHistory& history, const DependencyGraph& graph,
                                       const Predecessors& edges, const VersionRuns& runs, uint64_t steps_max,
                                       const std::function<bool()>& stop);

}  // namespace holdfast::check

#endif  // HOLDFAST_HARNESS_CHECK_TRANSACTIONS_VERSION_SEARCH_H_
