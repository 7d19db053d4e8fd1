// A look at one moment of a run, and other steps from there.

#ifndef HARNESS_REPORT_EXPLAIN_MOMENT_H_
#define HARNESS_REPORT_EXPLAIN_MOMENT_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "harness/campaign/options.h"
#include "harness/campaign/trial.h"

namespace holdfast::report {

// Returns the state of every node at `time_us`, and the entries that each tablet has applied by then.
absl::StatusOr<std::string> StateAt(const campaign::Trial& trial, int64_t time_us, const campaign::Options& options);

// Returns the trial with its steps up to `time_us`, and these after them. Each is written as in a plan file, without
// `steps`: `snapshot { restore { snapshot: 1 restoration: 9 } }`. InvalidArgument: a step is wrong or makes no sense
// there.
absl::StatusOr<campaign::Trial> WithOtherSteps(const campaign::Trial& trial, int64_t time_us,
                                               const std::vector<std::string>& steps, const campaign::Options& options);

}  // namespace holdfast::report

#endif  // HARNESS_REPORT_EXPLAIN_MOMENT_H_
