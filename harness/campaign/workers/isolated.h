// Runs in forked children: a failed check, a signal or a hang of the cluster under test becomes a result, CRASHED, with
// the tail of the child's stderr as evidence. This process opens no store.

#ifndef HARNESS_CAMPAIGN_WORKERS_ISOLATED_H_
#define HARNESS_CAMPAIGN_WORKERS_ISOLATED_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "harness/campaign/trial.h"

namespace holdfast::campaign {

struct IsolatedOptions {
  int64_t timeout_ms = 60'000;                  // as in WorkerPoolOptions; then it counts as a hang
  std::function<bool()> should_stop = nullptr;  // asked several times a second; may be empty
};

// Cancelled if it was stopped; any other error means that no child could be made.
absl::StatusOr<TrialReport> RunIsolated(const Trial& trial, const TrialOptions& options,
                                        const IsolatedOptions& isolated);
// The same, for any work.
absl::StatusOr<TrialReport> RunIsolated(const std::function<TrialReport()>& work, const IsolatedOptions& isolated);

// Spreads short runs over all processors, and returns the reports of the numbers from 0 to count - 1. Errors are as
// above.
absl::StatusOr<std::vector<TrialReport>> RunAll(size_t count, const std::function<TrialReport(uint64_t number)>& work,
                                                const IsolatedOptions& isolated);

// Returns how many runs on real servers go on at a time: they mostly wait for disks and for each other.
size_t RunsAtOnce();

// Runs trials on real servers, several at a time. Returns their results in their order; nullopt for those that were
// ended. `is_enough` is shown each trial with its result, and ends all other runs once it says so. It may be empty.
absl::StatusOr<std::vector<std::optional<run::Result>>> RunSideBySide(
    const std::vector<Trial>& trials, System* system, const IsolatedOptions& isolated,
    const std::function<bool(const Trial&, const run::Result&)>& is_enough = nullptr);

}  // namespace holdfast::campaign

#endif  // HARNESS_CAMPAIGN_WORKERS_ISOLATED_H_
