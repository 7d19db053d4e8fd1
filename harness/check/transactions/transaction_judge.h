// Does a history of transactions keep the isolation that its database promises?
//
// A history passes exactly if some order of the transactions explains every read, unless the verdict says that it is
// open or stopped, or counts values that tell nothing.
//
// Time and memory grow linearly with the history. At the causal level, time also grows with how stale the reads are.
#ifndef HOLDFAST_HARNESS_CHECK_TRANSACTIONS_TRANSACTION_JUDGE_H_
#define HOLDFAST_HARNESS_CHECK_TRANSACTIONS_TRANSACTION_JUDGE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include "harness/check/transactions/finding.h"
#include "harness/check/transactions/isolation.h"
#include "harness/check/transactions/transaction_history.h"

namespace holdfast::check {

struct TransactionOptions {
  IsolationLevel level;
  // Others write, too: a register may hold values that nobody wrote here.
  bool outside_writers = false;
  // By key: what a register held at the start (start_values.h). Empty: all keys were empty.
  std::vector<ElementId> start_values = {};
  // False leaves out register_order.h, which takes most of the time with registers.
  bool orders_registers = true;
  // Asked between the steps of the judge, which ends once it returns true; may be empty.
  std::function<bool()> stop = {};
  // How long an order of the registers' versions is searched, beyond some passes over the history: a few seconds.
  uint64_t search_steps = uint64_t{1} << 29;
};

struct TransactionVerdict {
  // Empty: the history keeps its level. Else the first findings of each kind.
  std::vector<TransactionFinding> findings;
  size_t finding_count = 0;    // of all kinds, also those that are not listed
  size_t ambiguous_count = 0;  // values that tell nothing, since several transactions wrote them to one key
  size_t outside_count = 0;    // reads of values from outside
  bool stopped = false;        // before everything was looked at
  bool is_open = false;        // The search found neither an order of the versions, nor that there is none.

  bool passed() const { return finding_count == 0; }
};

TransactionVerdict JudgeTransactions(const TransactionHistory& history, const TransactionOptions& options);

}  // namespace holdfast::check

#endif  // HOLDFAST_HARNESS_CHECK_TRANSACTIONS_TRANSACTION_JUDGE_H_
