// The causes that a campaign has found, as its state keeps them: how findings join them, how they pass on to the next
// campaign of the same folder, and how they appear in the result.
//
// Pure functions on the stored state; what time it is comes from the caller.

#ifndef HARNESS_CAMPAIGN_FINDINGS_CAUSE_LIST_H_
#define HARNESS_CAMPAIGN_FINDINGS_CAUSE_LIST_H_

#include <functional>
#include <string>
#include <vector>

#include "harness/campaign/campaign.pb.h"
#include "harness/campaign/findings/finding.h"
#include "harness/campaign/findings/known_causes.h"
#include "harness/campaign/state.pb.h"

namespace holdfast::campaign {

// Returns the cause that a finding with these marks belongs to, or null. `may_join` can rule causes out.
StoredCause* FindCause(const std::vector<CauseMark>& marks, StoredCampaign* state,
                       const std::function<bool(const StoredCause&)>& may_join = nullptr);
// Returns the most frequent cause of which a finding that was not made small may be, or null.
StoredCause* FindReport(const CauseMark& mark, StoredCampaign* state);

// Counts the failing plan, and those that failed alike while it waited, as plans of the cause.
void CountPlan(const PendingFinding& found, StoredCause* cause);

// Returns a finding as people read it, also one that is of no campaign. It has no id, and no folder.
Cause CauseOf(const Finding& finding);
// The same for one that has not been investigated yet.
Cause CauseOfPending(const PendingFinding& pending);

// Fills in the commands that show the finding again. `folder` is its folder as commands take it.
void SetCommands(const std::string& folder, const Trial& trial, Cause* cause);

// Returns the finding that represents the cause, as far as the state keeps it.
Finding FindingOf(const StoredCause& cause);

// Makes a cause of a finding that no other one explains.
StoredCause* AddCause(const PendingFinding& found, const Finding& finding, StoredCampaign* state);
// Lengthens the id of the last cause if an earlier one has it too. If the two resemble other known defects, the ending
// is made of these, so that it means the same cause in every campaign. Otherwise it is a number.
void MakeLastIdUnique(StoredCampaign* state);
// Takes the finding as the example that represents the cause from now on. It has no folder yet.
void SetExample(const Finding& finding, StoredCause* cause);
// Remembers what a finding of the cause looks like. Marks of minimal plans displace all others.
void AddMark(const CauseMark& mark, StoredCause* cause);

// Adds what is known of one cause to another one, which is the same.
void JoinCauses(const StoredCause& from, StoredCause* to);

// Prepares the causes for the next campaign: those that are gone are forgotten, the others are open.
void PassOn(StoredCampaign* state);

struct CauseContext {
  std::string folder;  // of the campaign, as its user names it
  std::string today;   // 2026-12-17
  const KnownCauses* known = nullptr;
};
// Returns whether the user has listed the cause, and the entry has not expired.
bool IsKnown(const StoredCause& stored, const CauseContext& context);
// Fills in `causes`, new ones first. Findings that are still being investigated are among them.
void PublishCauses(const StoredCampaign& state, const CauseContext& context, Campaign* campaign);

// Returns the text as one argument of a shell.
std::string ShellWord(const std::string& text);

}  // namespace holdfast::campaign

#endif  // HARNESS_CAMPAIGN_FINDINGS_CAUSE_LIST_H_
