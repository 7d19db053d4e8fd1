// The verdict on a user's backups: a table of what held, what failed, and what was not tested.

#ifndef HARNESS_CAMPAIGN_OUTPUT_BACKUP_VERDICT_H_
#define HARNESS_CAMPAIGN_OUTPUT_BACKUP_VERDICT_H_

#include <string>
#include <vector>

#include "harness/campaign/campaign.pb.h"
#include "harness/run/result.pb.h"

namespace holdfast::campaign {

Backups BackupsOf(const run::DrillTally& tally);

std::string BackupsText(const Backups& backups);
std::string BackupsMarkdown(const Backups& backups);

bool IsFinished(const FaultList& list);
// Returns "31 of 74 entries of the list of faults", with "at least" if the list is not whole yet.
std::string ListText(const FaultList& list, const std::vector<std::string>& shards = {});

}  // namespace holdfast::campaign

#endif  // HARNESS_CAMPAIGN_OUTPUT_BACKUP_VERDICT_H_
