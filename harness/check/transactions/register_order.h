// Puts the versions of each register in an order that explains the reads, or shows that there is none.
//
// A right history is usually settled by a short search (version_search.h). Otherwise, under snapshot isolation and
// serializability, one run of versions (version_runs.h) comes before another one if
//
//   1. its first writer took its snapshot before the last writer of the other run committed, or
//   2. its first writer committed before somebody took a snapshot who read the last version of the other run.
//
// The edges of that order make new paths, so the rules are applied until nothing follows. This is the pruning of Cobra
// (OSDI 2020) and PolySI (VLDB 2023). In a large history it compares each run only with its neighbours. A long search
// decides what it leaves open.
#ifndef HOLDFAST_HARNESS_CHECK_TRANSACTIONS_REGISTER_ORDER_H_
#define HOLDFAST_HARNESS_CHECK_TRANSACTIONS_REGISTER_ORDER_H_

#include <cstdint>
#include <functional>
#include <optional>

#include "harness/check/transactions/dependency_graph.h"
#include "harness/check/transactions/finding.h"
#include "harness/check/transactions/observed_versions.h"
#include "harness/check/transactions/transaction_history.h"

namespace holdfast::check {

struct RegisterOrdering {
  bool is_ordered = false;  // An order was found, so the graph has no cycle.
  bool is_open = false;     // Neither an order nor a contradiction was found.
  // A contradiction that is no cycle of the graph, since it takes a distinction of cases.
  std::optional<TransactionFinding> finding = {};
};

// Adds the edges that follow to the graph. `search_steps` limits the long search; with 0 there is no search at all.
// REQUIRES: the graph is that of `history` and `versions`, at a level whose reads see one moment. `search_steps` is 0
// if `versions` made a finding.
RegisterOrdering OrderRegisterVersions(const TransactionHistory& history, const ObservedVersions& versions,
                                       uint64_t search_steps, const std::function<bool()>& stop,
                                       DependencyGraph* graph);

}  // namespace holdfast::check

#endif  // HOLDFAST_HARNESS_CHECK_TRANSACTIONS_REGISTER_ORDER_H_
