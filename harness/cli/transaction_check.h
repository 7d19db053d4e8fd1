// The part of `holdfast check` that is about histories of transactions, as Elle and Jepsen record them.
#ifndef HARNESS_CLI_TRANSACTION_CHECK_H_
#define HARNESS_CLI_TRANSACTION_CHECK_H_

#include <cstdint>
#include <optional>
#include <string>

#include "harness/check/transactions/isolation.h"
#include "harness/check/transactions/workload.h"
#include "harness/cli/checked_file.h"
#include "harness/cli/file_limits.h"
#include "harness/cli/history_file.h"

namespace holdfast::cli {

struct TransactionFlags {
  std::string level;  // empty: what the workload asks for
  std::optional<int64_t> total_amount = {};
  bool allow_negative_balances = false;
};

// The workload that was asked for, or that a file tells by its beginning; nothing if it is no history of transactions.
std::optional<check::Workload> TransactionWorkload(const std::string& model, const std::string& format,
                                                   HistoryFile* file);

CheckedFile CheckTransactionHistory(HistoryFile* file, check::Workload workload, const TransactionFlags& flags,
                                    FileLimits& limits);

}  // namespace holdfast::cli

#endif  // HARNESS_CLI_TRANSACTION_CHECK_H_
