// The short verdict on a script, for a terminal and for the annotations of GitHub. Pure functions.

#ifndef HARNESS_CAMPAIGN_OUTPUT_SCRIPT_VERDICT_H_
#define HARNESS_CAMPAIGN_OUTPUT_SCRIPT_VERDICT_H_

#include <string>

#include "harness/campaign/campaign.pb.h"

namespace holdfast::campaign {

// Returns "backup.sh:4", or only the file if the line is not known.
std::string PlaceOfMistake(const ScriptVerdict::Mistake& mistake);

// Returns at most 29 lines. Where they do not suffice, the later mistakes get one line each.
std::string ScriptVerdictText(const ScriptVerdict& verdict, bool has_colours);

// Returns a workflow command for each mistake.
std::string GithubAnnotations(const ScriptVerdict& verdict);

}  // namespace holdfast::campaign

#endif  // HARNESS_CAMPAIGN_OUTPUT_SCRIPT_VERDICT_H_
