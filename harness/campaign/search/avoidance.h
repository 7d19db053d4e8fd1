// Keeps defects that are known from ending every plan of a campaign, and from hiding the others.
//
// New plans avoid what a shipped defect needs once findings have resembled it, or if --known lists it. Of a defect that
// is not shipped, they avoid the native command without which its script passes. The result says all that was avoided.

#ifndef HARNESS_CAMPAIGN_SEARCH_AVOIDANCE_H_
#define HARNESS_CAMPAIGN_SEARCH_AVOIDANCE_H_

#include <string>
#include <vector>

#include "harness/campaign/findings/cause_list.h"
#include "harness/plan/generate/steering.h"

namespace holdfast::campaign {

// Notes a failing run.
void NoteResembled(const Finding& finding, StoredCampaign* state);
// Notes a cause whose script has a control.
void NoteNeededCommand(const Finding& finding, const std::string& cause, const plan::Capabilities& system,
                       StoredCampaign* state);

// Returns all that the next plan has to heed.
plan::Steering SteeringOf(const StoredCampaign& state, const CauseContext& context);

// Returns what is avoided and why, as a sentence for the result, or an empty text.
std::string AvoidanceText(const StoredCampaign& state, const CauseContext& context);

}  // namespace holdfast::campaign

#endif  // HARNESS_CAMPAIGN_SEARCH_AVOIDANCE_H_
