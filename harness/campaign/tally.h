// Counts of judged plans, and what campaign.json says of them.
//
// Pure functions. Adding is commutative and associative up to the order of lists, so parts of a campaign add up to the
// same whatever ran where.

#ifndef HARNESS_CAMPAIGN_TALLY_H_
#define HARNESS_CAMPAIGN_TALLY_H_

#include <cstdint>
#include <string>
#include <vector>

#include "harness/campaign/campaign.pb.h"
#include "harness/campaign/state.pb.h"
#include "harness/campaign/trial.pb.h"
#include "harness/plan/capabilities.h"
#include "harness/plan/generate/profile_set.h"

namespace holdfast::campaign {

inline constexpr char kFaultList[] = "list of faults";  // in place of a profile

// Adds each count of `counters` to that of `total`.
void AddCounters(const run::Counters& counters, run::Counters* total);

// Returns each count with its name in words.
std::vector<Count> CountsOf(const run::Counters& counters);

// Says which phases and faults the counts can have.
void SetSystem(const plan::Capabilities& system, Tally* tally);

// One judged plan of a profile.
struct JudgedPlan {
  std::string profile;
  uint64_t number = 0;
  bool self_checked = false;
};
void AddReport(const JudgedPlan& judged, const TrialReport& report, Tally* tally);

void AddTally(const Tally& tally, Tally* total);

// Returns the cells and probes that the profiles ask for and the plans did not reach. Empty for a campaign that is too
// short to be held to floors.
std::vector<std::string> MissedFloors(const plan::ProfileSet& profiles, const plan::Capabilities& system,
                                      const Tally& tally);

// Fills in `profiles`, `coverage`, `recoveries`, `counts` and the sums. What only a campaign's options tell, such as
// floors that were missed, stays as it is.
void PublishTally(const Tally& tally, Campaign* campaign);

}  // namespace holdfast::campaign

#endif  // HARNESS_CAMPAIGN_TALLY_H_
