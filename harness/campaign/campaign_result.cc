#include "harness/campaign/campaign_result.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "harness/campaign/campaign_json.h"
#include "harness/campaign/options.h"
#include "harness/campaign/output/summary_text.h"
#include "harness/campaign/search/avoidance.h"
#include "harness/campaign/tally.h"

namespace holdfast::campaign {
namespace {

constexpr size_t kNamesShownMax = 8;
constexpr int kNightsMax = 400;
constexpr char kLacksEntries[] = "the list of faults lacks entries, since a command has failed without a fault";

// Why the campaign shows too little to pass; empty if it shows enough.
std::vector<std::string> Shortcomings(const StoredCampaign& state, const Campaign& campaign) {
  std::vector<std::string> reasons;
  uint32_t passed = 0;
  uint32_t unknown = 0;
  for (const Profile& profile : campaign.profiles()) {
    passed += profile.passed();
    const bool has_run_again = profile.name() == kFaultList && state.tally().list().not_judged() == 0;
    if (!has_run_again) unknown += profile.unknown();
  }
  const bool is_of_user = !state.settings().use().save().empty();
  if (is_of_user && CausesIn(campaign, Cause::NEW) + CausesIn(campaign, Cause::STILL_THERE) > 0) return reasons;
  if (!campaign.interrupted().empty()) reasons.push_back("it was stopped before its end");
  if (passed == 0 && !is_of_user) reasons.push_back("no plan passed");
  if (unknown > 0) reasons.push_back(absl::StrCat(unknown, " plans could not be decided by a judge"));
  if (const uint32_t entries = state.tally().list().not_judged(); entries > 0 && unknown == 0) {
    reasons.push_back(absl::StrCat(entries, " entries of the list of faults were not judged"));
  }
  const run::Counters& counters = state.tally().counters();
  if (counters.snapshots_complete() == 0 && counters.snapshots_failed() > 0) {
    reasons.push_back(absl::StrCat("none of ", counters.snapshots_failed(),
                                   is_of_user ? " backups succeeded" : " snapshots was completed"));
  }
  if (is_of_user && counters.restores_chaos() + counters.restores_epilogue() == 0) {
    reasons.push_back("no backup was restored");
  } else if (is_of_user && passed == 0) {
    reasons.push_back("no plan passed");
  }
  if (state.list().lacks_entries()) reasons.emplace_back(kLacksEntries);
  if (reasons.empty() && campaign.has_script() && !campaign.script().is_finished()) {
    reasons.emplace_back("the list of faults is not finished");
  }
  if (state.missed_size() > 0) {
    const std::vector<std::string> names(state.missed().begin(), state.missed().end());
    const size_t shown = std::min(names.size(), kNamesShownMax);
    reasons.push_back(
        absl::StrCat("the profiles demand what was not reached: ",
                     absl::StrJoin(names.begin(), names.begin() + static_cast<std::ptrdiff_t>(shown), ", "),
                     shown < names.size() ? absl::StrCat(" and ", names.size() - shown, " more") : ""));
  }
  return reasons;
}

Campaign::Verdict VerdictOf(const Campaign& campaign, bool fell_short) {
  if (campaign.has_canary() && !campaign.canary().found()) return Campaign::VOID;
  if (CausesIn(campaign, Cause::NEW) + CausesIn(campaign, Cause::STILL_THERE) > 0) return Campaign::FINDINGS;
  return fell_short ? Campaign::INCONCLUSIVE : Campaign::PASS;
}

void AddPart(const StoredCampaign& state, Campaign* campaign) {
  const Settings& settings = state.settings();
  Part* part = campaign->add_parts();
  part->set_seed(settings.seed());
  part->set_plans(static_cast<uint32_t>(state.next()));
  part->set_machine(campaign->machine());
  part->set_shard(settings.shard());
  part->set_seconds(campaign->seconds());
  // Runs may have ended in another order.
  uint64_t plans = state.next();
  for (const uint64_t number : state.judged_above()) plans = std::max(plans, number + 1);
  // A guided campaign learns anew when it goes on, so no command runs the same plans.
  // Nor does any command choose the same native commands, since those depend on the results.
  const bool repeats = plans > 0 && !(settings.guided() && campaign->resumed() > 0) && state.tally().commands().empty();
  const bool has_list = state.tally().has_list();
  if (repeats || has_list) part->set_command(RepeatCommand(settings, has_list ? 0 : plans));
  if (has_list && !settings.shard().empty())
    absl::StrAppend(part->mutable_command(), " --out=shard --shard=", settings.shard());
  if (has_list && std::ranges::count(settings.flags(), "--no-short-cuts", &Settings::Flag::name) > 0) {
    absl::StrAppend(part->mutable_command(), " --no-short-cuts");
  }
  campaign->set_command(part->command());
}

}  // namespace

Campaign ResultOf(const StoredCampaign& state, const CauseContext& context) {
  Campaign campaign = state.campaign();
  campaign.set_format(kCampaignFormat);
  campaign.set_schema_version(kSchemaVersion);
  campaign.set_finished(state.ended());
  campaign.set_system(state.settings().system());
  campaign.set_world(state.settings().cluster() == PROCESSES ? "processes" : "simulation");
  PublishCauses(state, context, &campaign);
  PublishTally(state.tally(), &campaign);
  *campaign.mutable_coverage()->mutable_missed() = state.missed();
  if (campaign.parts().empty()) AddPart(state, &campaign);
  const std::vector<std::string> shortcomings = Shortcomings(state, campaign);
  campaign.set_verdict(VerdictOf(campaign, !shortcomings.empty()));
  campaign.clear_notes();
  for (const std::string& reason : shortcomings) campaign.add_notes(reason);
  for (const std::string& reason : state.tally().unknown_reasons()) campaign.add_notes("not decided: " + reason);
  if (const std::string avoided = AvoidanceText(state, context); !avoided.empty()) campaign.add_notes(avoided);
  uint32_t known = 0;
  for (const Cause& cause : campaign.causes()) known += cause.state() == Cause::KNOWN ? cause.times_seen() : 0;
  if (known > 0)
    campaign.add_notes(absl::StrCat("runs that ended at a known cause, and tested nothing after it: ", known));
  const Tally& tally = state.tally();
  const std::map<std::string, uint64_t> documented(tally.documented().begin(), tally.documented().end());
  for (const auto& [what, times] : documented) {
    campaign.add_notes(absl::StrCat("documented behaviour, seen ", times, " times: ", what));
  }
  const std::map<std::string, uint64_t> refused(tally.refused().begin(), tally.refused().end());
  for (const auto& [what, times] : refused) {
    const bool is_of_user = what.starts_with("the command of --save") || what.starts_with("the recipe's backup");
    campaign.add_notes(absl::StrCat(
        is_of_user ? "no backup was made, which is no finding: " : "the system could not do what plans asked: ", what,
        " (", times, " times)"));
  }
  const bool has_findings = CausesIn(campaign, Cause::NEW) + CausesIn(campaign, Cause::STILL_THERE) > 0;
  if (state.list().lacks_entries() && has_findings) campaign.add_notes(kLacksEntries);
  if (state.list().choice_sets() > 1) {
    campaign.add_notes("the list has every place only for the first value of each choice; --setting chooses another");
  }
  if (tally.has_list() && !state.settings().shard().empty()) {
    campaign.add_notes(absl::StrCat("this was only the part ", state.settings().shard(), " of the list of faults"));
  }
  if (tally.has_list() && state.settings().use().faults() == "none") {
    campaign.add_notes("with --faults=none, the list has only its entries without a fault");
  }
  if (tally.has_drill() && state.settings().plans() > 0)
    campaign.add_notes("only random plans were run, and not the list of faults");
  std::set<std::string> silent;
  for (const auto& [judge, plans] : tally.silent_judges()) {
    if (plans == tally.counters().plans()) silent.insert(judge);
  }
  if (state.settings().use().save().empty()) {
    if (!silent.empty()) campaign.add_notes("there was nothing to judge for " + absl::StrJoin(silent, ", "));
  } else if (!tally.has_drill() && campaign.plans() > 0) {
    campaign.add_notes(
        "not tested: anything but the rows of Holdfast's clients, and faults of your commands; the driver has no "
        "sample "
        "database");
  }
  for (const auto& [remark, plans] :
       std::map<std::string, uint64_t>(tally.drill().remarks().begin(), tally.drill().remarks().end())) {
    campaign.add_notes(remark);
  }
  if (tally.samples() > 0) {
    const double share = 100 * static_cast<double>(tally.rocksdb_samples()) / static_cast<double>(tally.samples());
    campaign.add_notes(
        absl::StrFormat("%.1f %% of the processor time went into calls of RocksDB, its disk included", share));
  }
  for (const std::string& note : state.campaign().notes()) campaign.add_notes(note);
  campaign.set_headline(Headline(campaign));
  return campaign;
}

void AddEarlierNights(const StoredCampaign& earlier, const CauseContext& context, Campaign* next) {
  if (!earlier.has_campaign()) return;
  *next->mutable_earlier() = earlier.campaign().earlier();
  *next->add_earlier() = NightOf(ResultOf(earlier, context));
  const int excess = next->earlier_size() - kNightsMax;
  if (excess > 0) next->mutable_earlier()->DeleteSubrange(0, excess);
}

}  // namespace holdfast::campaign
