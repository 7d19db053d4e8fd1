// Investigates a failing run before it becomes a finding.
//
// In a deterministic system the plan is made smaller, and the smallest plan runs once more with everything recorded. In
// real processes no two runs are the same: the run is kept as it was, and repeated to say how often it fails. If it has
// left a record of its commands, a script of those takes the place of a smaller plan and of the repeats.

#ifndef HARNESS_CAMPAIGN_FINDINGS_INVESTIGATION_H_
#define HARNESS_CAMPAIGN_FINDINGS_INVESTIGATION_H_

#include <string>

#include "absl/status/statusor.h"
#include "harness/campaign/findings/finding.h"
#include "harness/campaign/options.h"

namespace holdfast::campaign {

// Returns a failing run of now. Its result is kept without history and timeline if they are too long for the state of a
// campaign. `profile` may be empty.
PendingFinding PendingOf(const Trial& trial, const run::Result& result, const std::string& found_by,
                         const std::string& profile);

// Returns the finding, which is not on disk yet. A stop ends the minimising early; the result is still a finding. Fails
// only if no child can be made.
absl::StatusOr<Finding> InvestigateRun(const PendingFinding& failing, const Options& options);

// Looks for a script that shows the finding without Holdfast, as System::ShowDefect does. REQUIRES: it has a violation.
absl::StatusOr<ShownDefect> FindScript(const Finding& finding, const Options& options);

// Returns a run whose verdict is unknown as a finding, as it was: there is nothing to make smaller.
absl::StatusOr<Finding> RecordUnknown(const PendingFinding& unknown, const Options& options);

}  // namespace holdfast::campaign

#endif  // HARNESS_CAMPAIGN_FINDINGS_INVESTIGATION_H_
