// What is wrong with a history of transactions: the name that Adya's theses and Elle give it, and plain sentences.
#ifndef HOLDFAST_HARNESS_CHECK_TRANSACTIONS_FINDING_H_
#define HOLDFAST_HARNESS_CHECK_TRANSACTIONS_FINDING_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "harness/check/transactions/isolation.h"
#include "harness/check/transactions/transaction_history.h"

namespace holdfast::check {

enum class Anomaly : uint8_t {
  kUnwrittenValue,     // a value was read that nobody wrote
  kDuplicateElements,  // one append stands in a list twice
  kIncompatibleOrder,  // two reads of a list, of which neither is a beginning of the other
  kInternal,           // a transaction contradicts itself
  kAbortedRead,        // G1a
  kIntermediateRead,   // G1b
  kFutureRead,         // a state holds what was requested only after it was taken
  kLostUpdate,
  // Cycles: what each depends on comes after it.
  kWriteCycle,            // G0
  kInformationCycle,      // G1c
  kSingleAntiDependency,  // G-single: one did not see what another wrote
  kNonadjacent,           // G-nonadjacent: several did, but no two in a row, as in a long fork
  kItemCycle,             // G2-item: several did, as in write skew
  kNoVersionOrder,        // each order of some writes has a cycle, but not the same one
};
inline constexpr size_t kAnomalyCount = 14;

struct TransactionFinding {
  Anomaly anomaly = Anomaly::kUnwrittenValue;
  // Without which order of sessions or of time it would be no anomaly.
  KeptOrder order = KeptOrder::kNone;
  std::string text;
  std::vector<TransactionId> transactions;  // those that it is about, each once
};

// "G-single-realtime"
std::string AnomalyName(const TransactionFinding& finding);

// Counts all findings and keeps the first ones of each kind.
class FindingList {
 public:
  static constexpr size_t kKeptOfEach = 5;

  // Counts one. True if it is to be added, too.
  bool Wants(Anomaly anomaly) { return ++counts_[static_cast<size_t>(anomaly)] <= kKeptOfEach; }
  void Add(TransactionFinding finding) { kept_.push_back(std::move(finding)); }

  const std::vector<TransactionFinding>& kept() const { return kept_; }
  size_t count() const {
    size_t sum = 0;
    for (const size_t count : counts_) sum += count;
    return sum;
  }

 private:
  std::array<size_t, kAnomalyCount> counts_ = {};
  std::vector<TransactionFinding> kept_;
};

}  // namespace holdfast::check

#endif  // HOLDFAST_HARNESS_CHECK_TRANSACTIONS_FINDING_H_
