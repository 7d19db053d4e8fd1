// Judges the history of a run. Property: what clients saw of each object fits an order of its operations.
//
// One thread.

#ifndef HARNESS_CHECK_LINEARIZABILITY_JUDGE_H_
#define HARNESS_CHECK_LINEARIZABILITY_JUDGE_H_

#include <cstdint>

#include "harness/check/judge.h"

namespace holdfast::check {

class LinearizabilityJudge final : public Judge {
 public:
  // The search may visit `work_max` configurations. With `as_transactions`, the judge of transactions gives a second
  // opinion. It shares no code with the search, and also has an opinion where the search gives up.
  LinearizabilityJudge(int64_t work_max, bool as_transactions)
      : Judge("linearizability"), work_max_(work_max), as_transactions_(as_transactions) {}

  Opinion OnEnd(const RunRecord& record) override;

 private:
  void JudgeAsTransactions(const history::History& history);

  const int64_t work_max_;
  const bool as_transactions_;
};

}  // namespace holdfast::check

#endif  // HARNESS_CHECK_LINEARIZABILITY_JUDGE_H_
