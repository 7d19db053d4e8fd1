// These functions say which build of Holdfast runs, where and when. Findings and campaigns store it, so that a replay
// can say that another build found them.

#ifndef HARNESS_CAMPAIGN_BUILD_INFO_H_
#define HARNESS_CAMPAIGN_BUILD_INFO_H_

#include <string>

#include "harness/campaign/campaign.pb.h"

namespace holdfast {

// Returns the build that this program belongs to.
campaign::Build ThisBuild();

// Returns "0.1.0, commit 0123456789ab, RelWithDebInfo".
std::string BuildText(const campaign::Build& build);

std::string HostName();
// Returns the time of day as campaign.proto has it.
std::string NowText();

}  // namespace holdfast

#endif  // HARNESS_CAMPAIGN_BUILD_INFO_H_
