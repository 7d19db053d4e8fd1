#include "harness/campaign/merge.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <set>

#include "absl/strings/str_cat.h"
#include "harness/campaign/build_info.h"
#include "harness/campaign/campaign_result.h"
#include "harness/campaign/findings/cause.h"
#include "harness/campaign/tally.h"
#include "harness/campaign/text_file.h"
#include "harness/plan/plan_text.h"

namespace holdfast::campaign {
namespace {

namespace fs = std::filesystem;

// The finding of a cause as its part has it on disk, so that its folder can be written anew: it says how to replay it.
Finding FindingIn(const CampaignPart& part, const StoredCause& cause) {
  Finding finding = FindingOf(cause);
  if (cause.cause().folder().empty()) return finding;
  const fs::path folder = fs::path(part.folder) / cause.cause().folder();
  finding.result.set_history_jsonl(ReadText(folder / "history.jsonl").value_or(""));
  finding.result.set_timeline(ReadText(folder / "timeline.txt").value_or(""));
  finding.shown.script = ReadText(folder / "defect.sh").value_or("");
  finding.shown.report = ReadText(folder / "report.md").value_or("");
  finding.result.set_evidence(EvidenceIn(folder));
  const std::string file = (folder / "plan.textproto").string();
  if (auto parsed = plan::ParsePlan(ReadText(file).value_or(""), file); parsed.ok()) finding.plan = parsed->plan;
  return finding;
}

// The next night replays the example, so it must be a plan that still fails.
bool IsBetterExample(const StoredCause& stored, const StoredCause& than) {
  if (stored.is_gone() != than.is_gone()) return than.is_gone();
  if (stored.cause().is_minimal() != than.cause().is_minimal()) return stored.cause().is_minimal();
  return stored.cause().steps_size() < than.cause().steps_size();
}

bool IsListed(StoredCause cause, const CauseContext& context) {
  cause.clear_is_gone();
  return IsKnown(cause, context);
}

// A cause has the marks of many findings, so two causes can share one. That must not join those which their own part
// has told apart, nor hide one that the user has not listed in one that is listed.
absl::Status AddCauses(const CampaignPart& part, const CauseContext& context, CampaignFolder* out,
                       StoredCampaign* merged) {
  std::set<const StoredCause*> of_this_part;  // A repeated field keeps its messages in place when it grows.
  for (const StoredCause& cause : part.state.causes()) {
    StoredCause* same = FindCause({cause.marks().begin(), cause.marks().end()}, merged, [&](const StoredCause& other) {
      return !of_this_part.contains(&other) && IsListed(other, context) == IsListed(cause, context);
    });
    const bool is_new = same == nullptr;
    const bool is_better = is_new || IsBetterExample(cause, *same);
    if (is_new) {
      same = merged->add_causes();
      *same = cause;
      same->mutable_cause()->clear_folder();
      MakeLastIdUnique(merged);
    } else {
      JoinCauses(cause, same);
    }
    of_this_part.insert(same);
    if (!is_better) continue;
    const Finding finding = FindingIn(part, cause);
    const absl::StatusOr<std::string> folder = out->WriteFinding(finding, "findings");
    if (!folder.ok()) return folder.status();
    out->Remove(same->cause().folder());
    SetExample(finding, same);
    same->mutable_cause()->set_folder(*folder);
    same->mutable_cause()->set_found_by(cause.cause().found_by());
    same->mutable_cause()->set_steps_found(cause.cause().steps_found());
  }
  return absl::OkStatus();
}

// The merged campaign has its canary only if every part has found its own.
void JoinCanary(const Campaign& part, Campaign* merged) {
  if (!part.has_canary()) return;
  if (!merged->has_canary() || !part.canary().found()) *merged->mutable_canary() = part.canary();
}

void AddPartOf(const CampaignPart& part, StoredCampaign* merged) {
  const Campaign result = ResultOf(part.state, {.folder = part.folder, .today = "", .known = nullptr});
  Campaign* campaign = merged->mutable_campaign();
  campaign->mutable_parts()->MergeFrom(result.parts());
  if (campaign->started().empty() || result.started() < campaign->started()) campaign->set_started(result.started());
  campaign->set_ended(std::max(campaign->ended(), result.ended()));
  campaign->set_resumed(campaign->resumed() + result.resumed());
  if (!campaign->has_build()) *campaign->mutable_build() = result.build();
  if (campaign->build().commit() != result.build().commit()) {
    campaign->add_notes(absl::StrCat(part.folder, " ran another build: commit ", result.build().commit()));
  }
  for (const std::string& note : part.state.campaign().notes()) {
    campaign->add_notes(absl::StrCat(part.folder, ": ", note));
  }
  if (!part.state.ended()) campaign->add_notes(absl::StrCat(part.folder, " did not reach its end"));
  if (!part.state.ended() || !result.interrupted().empty()) campaign->set_interrupted("a part did not reach its end");
  JoinCanary(result, campaign);
  AddTally(part.state.tally(), merged->mutable_tally());
  merged->mutable_pending()->MergeFrom(part.state.pending());
}

// A part that was held to the floors of its profiles may have missed one that another part reached.
void JoinMissed(const std::vector<CampaignPart>& parts, StoredCampaign* merged) {
  std::set<std::string> missed;
  for (const CampaignPart& part : parts) missed.insert(part.state.missed().begin(), part.state.missed().end());
  for (const std::string& name : missed) {
    const auto cell = merged->tally().cells().find(name);
    const auto probe = merged->tally().probes().find(name);
    const bool reached = (cell != merged->tally().cells().end() && cell->second > 0) ||
                         (probe != merged->tally().probes().end() && probe->second > 0);
    if (!reached) merged->add_missed(name);
  }
}

}  // namespace

absl::StatusOr<std::vector<CampaignPart>> ReadParts(const std::vector<std::string>& folders) {
  std::vector<CampaignPart> parts;
  std::map<uint64_t, std::string> seeds;
  for (const std::string& folder : folders) {
    absl::StatusOr<StoredCampaign> state = CampaignFolder::Read(folder);
    if (!state.ok()) return state.status();
    if (!state->has_campaign())
      return absl::InvalidArgumentError(absl::StrCat(folder, ": no campaign has begun there"));
    const Settings& settings = state->settings();
    if (!parts.empty() && settings.system() != parts.front().state.settings().system()) {
      return absl::InvalidArgumentError(absl::StrCat(folder, ": tests another system than ", parts.front().folder));
    }
    std::vector<uint64_t> own = {settings.seed()};
    if (state->campaign().parts_size() > 0) own.clear();
    for (const Part& part : state->campaign().parts()) own.push_back(part.seed());
    for (const uint64_t seed : own) {
      const auto [other, is_new] = seeds.emplace(seed, folder);
      if (is_new) continue;
      return absl::InvalidArgumentError(
          absl::StrCat(folder, ": has the seed ", seed, " of ", other->second, ", so its plans would count twice"));
    }
    parts.push_back({folder, *std::move(state)});
  }
  return parts;
}

absl::StatusOr<Campaign> MergeCampaigns(const std::vector<CampaignPart>& parts, const KnownCauses& known,
                                        CampaignFolder* out) {
  StoredCampaign merged;
  const CauseContext context{.folder = out->path(), .today = NowText().substr(0, 10), .known = &known};
  const StoredCampaign& earlier = out->stored();
  AddEarlierNights(earlier, context, merged.mutable_campaign());
  *merged.mutable_settings() = parts.front().state.settings();
  merged.mutable_settings()->clear_flags();  // They name the files of another machine.
  std::set<std::string> machines;
  for (const CampaignPart& part : parts) {
    AddPartOf(part, &merged);
    if (absl::Status status = AddCauses(part, context, out, &merged); !status.ok()) return status;
    machines.insert(part.state.campaign().machine());
  }
  merged.mutable_campaign()->set_machine(machines.size() == 1 ? *machines.begin()
                                                              : absl::StrCat(machines.size(), " machines"));
  merged.set_ended(true);
  JoinMissed(parts, &merged);
  if (absl::Status status = out->Save(merged); !status.ok()) return status;
  // The folders of an earlier merge have been replaced.
  for (const StoredCause& cause : earlier.causes()) {
    const bool replaced = std::ranges::any_of(
        merged.causes(), [&](const StoredCause& now) { return now.cause().id() == cause.cause().id(); });
    if (replaced) out->Remove(cause.cause().folder());
  }
  Campaign campaign = ResultOf(merged, context);
  if (absl::Status status = out->Publish(campaign); !status.ok()) return status;
  return campaign;
}

}  // namespace holdfast::campaign
