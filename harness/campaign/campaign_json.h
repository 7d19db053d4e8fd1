// campaign.json: the message of campaign.proto in the JSON form of protobuf; and what can be read off it.

#ifndef HARNESS_CAMPAIGN_CAMPAIGN_JSON_H_
#define HARNESS_CAMPAIGN_CAMPAIGN_JSON_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "harness/campaign/campaign.pb.h"

namespace holdfast::campaign {

inline constexpr const char* kCampaignFormat = "holdfast-campaign";
inline constexpr uint32_t kSchemaVersion = 1;

absl::StatusOr<std::string> CampaignJson(const Campaign& campaign);

// Returns how many causes of the campaign are in this state.
uint32_t CausesIn(const Campaign& campaign, Cause::State state);
// Returns what later campaigns of the same folder remember of it.
Night NightOf(const Campaign& campaign);

// InvalidArgument, in one line that names the file: the text is not the result of a campaign, is damaged, or comes from
// a newer version.
absl::StatusOr<Campaign> ParseCampaignJson(const std::string& text, const std::string& file);

// Returns how many pairs of a native command and a phase were met.
int64_t CommandPairsMet(const Coverage& coverage);

}  // namespace holdfast::campaign

#endif  // HARNESS_CAMPAIGN_CAMPAIGN_JSON_H_
