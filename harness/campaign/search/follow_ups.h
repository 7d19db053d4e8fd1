// Which moments of earlier plans a campaign in the simulator follows up: those at which a run took a rare edge.
//
// The rarest edges of one round become the leads of the next. A follow-up takes its edge again, which thereby becomes
// less rare, and it can be followed up in turn. Nothing depends on the order in which the runs of a round end.

#ifndef HARNESS_CAMPAIGN_SEARCH_FOLLOW_UPS_H_
#define HARNESS_CAMPAIGN_SEARCH_FOLLOW_UPS_H_

#include <cstdint>
#include <functional>
#include <optional>

#include "harness/campaign/state.pb.h"
#include "harness/plan/capabilities.h"
#include "harness/plan/generate/profile_set.h"

namespace holdfast::campaign {

using Leads = google::protobuf::RepeatedPtrField<Rarities::Lead>;

// Takes in the run of the plan with this number. A failing run leads to nothing new.
void CountEdges(uint64_t number, const TrialReport& report, Rarities* rarities);

// Ends a round. `plan_of` returns the plans of that round.
void ChooseLeads(const plan::ProfileSet& profiles, const std::function<plan::Plan(uint64_t number)>& plan_of,
                 Rarities* rarities);

// Returns the follow-up that runs instead of a new plan of the profile, for one seed in five.
std::optional<plan::Plan> DrawFollowUp(const Leads& leads, const plan::Profile& profile, uint64_t seed,
                                       const plan::Capabilities& system);

}  // namespace holdfast::campaign

#endif  // HARNESS_CAMPAIGN_SEARCH_FOLLOW_UPS_H_
