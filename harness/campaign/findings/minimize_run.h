// Minimising a failing run: the smallest plan found that fails for the same reason, each candidate run in a child of
// its own.

#ifndef HARNESS_CAMPAIGN_FINDINGS_MINIMIZE_RUN_H_
#define HARNESS_CAMPAIGN_FINDINGS_MINIMIZE_RUN_H_

#include <cstddef>

#include "absl/status/statusor.h"
#include "harness/campaign/findings/finding.h"
#include "harness/campaign/options.h"

namespace holdfast::campaign {

struct MinimizedTrial {
  Trial trial;
  size_t runs = 0;
  bool is_minimal = false;  // no smaller plan that was tried fails in the same way
};

// Returns whether a run of `plan` that came to `result` can stand for the failure that was found. It has to be the same
// failure by `options`. Unless the plan has a user's commands, it must also resemble the same known defects or none: a
// failure can be a known defect and something else, and a plan that has lost the rest would pass as known.
bool FailsAsFound(const Finding& found, const plan::Plan& plan, const run::Result& result, const Options& options);

// `result` is what `trial` came to. A trial with a crash point stays as it is: with a step less, the point is another
// place. FailedPrecondition if the trial does not fail again as it did; Cancelled if it was stopped before that was
// known. In a system that is not deterministic, a plan may need several runs to fail, and several run at a time.
absl::StatusOr<MinimizedTrial> MinimizeTrial(const Trial& trial, const run::Result& result, const Options& options);

}  // namespace holdfast::campaign

#endif  // HARNESS_CAMPAIGN_FINDINGS_MINIMIZE_RUN_H_
