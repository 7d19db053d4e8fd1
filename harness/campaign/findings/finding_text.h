// These texts accompany the judge's report wherever a finding is shown: in the terminal, in its folder and in the
// report of a campaign. Only the resembled defects of a plan with workloads have a part in the id of a cause.

#ifndef HARNESS_CAMPAIGN_FINDINGS_FINDING_TEXT_H_
#define HARNESS_CAMPAIGN_FINDINGS_FINDING_TEXT_H_

#include <string>
#include <string_view>
#include <vector>

#include "faults/fault_text.h"
#include "harness/campaign/findings/finding.h"

namespace holdfast::campaign {

// Returns the words in which the steps of the trial are told.
faults::Words WordsOf(const Trial& trial);

// Returns the steps of the minimal plan, its crash point, and the epilogue if that has restored a snapshot.
std::vector<std::string> StepLines(const Finding& finding);

// Returns how the last commands of --save and --restore ended, and what they printed.
std::vector<std::string> CommandOutput(const Finding& finding);

// A JSON list with the content of each defects.json of scenarios/real.
extern const std::string_view kKnownDefects;

// Returns a line for each known defect of the same system that the finding resembles; defect_match.h says when.
std::vector<std::string> ResembledDefects(const Finding& finding, std::string_view tables = kKnownDefects);
// These return their names: by the present tables, and by those of release 27d2a8d.
std::vector<std::string> ResembledNames(const Finding& finding);
std::vector<std::string> ReleasedResembledNames(const Finding& finding);

// Returns whether the finding, with that plan and that result in place of its own, would resemble known defects, but
// not exactly those that it resembles now.
bool TakesOtherNames(Finding finding, const plan::Plan& plan, const run::Result& result);
// Returns the lines of ResembledDefects if the finding is about a user's commands, and resembles only defects of tools
// against which no script can guard. Such a finding is only a warning.
std::vector<std::string> UnguardedDefects(const Finding& finding);

}  // namespace holdfast::campaign

#endif  // HARNESS_CAMPAIGN_FINDINGS_FINDING_TEXT_H_
