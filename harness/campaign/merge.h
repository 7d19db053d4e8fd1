// Makes one campaign of several that ran elsewhere, for example as the shards of one night on many machines.
//
// Counts add up, findings join their causes, and a cause that any part has seen is there. Two causes stay apart if they
// are of one part, or if only one of them is known. The parts stay as they are.

#ifndef HARNESS_CAMPAIGN_MERGE_H_
#define HARNESS_CAMPAIGN_MERGE_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "harness/campaign/campaign_folder.h"
#include "harness/campaign/findings/known_causes.h"

namespace holdfast::campaign {

struct CampaignPart {
  std::string folder;
  StoredCampaign state;
};

// Reads the folders. InvalidArgument, in one line that names the folder: it holds no campaign, tests another system
// than the first one, or ran the plans of another part.
absl::StatusOr<std::vector<CampaignPart>> ReadParts(const std::vector<std::string>& folders);

// Writes the merged campaign to `out` and returns its result. REQUIRES: there is a part.
absl::StatusOr<Campaign> MergeCampaigns(const std::vector<CampaignPart>& parts, const KnownCauses& known,
                                        CampaignFolder* out);

}  // namespace holdfast::campaign

#endif  // HARNESS_CAMPAIGN_MERGE_H_
