#include "harness/cli/script_diagnosis.h"

#include <google/protobuf/util/json_util.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "harness/campaign/findings/cause_list.h"
#include "harness/campaign/findings/investigation.h"
#include "harness/campaign/output/backup_verdict.h"
#include "harness/campaign/output/script_verdict.h"
#include "harness/cli/terminal.h"

namespace holdfast::cli {

void ScriptDiagnosis::Add(const campaign::PendingFinding& failure) {
  if (failure.result().violations().empty()) return;
  absl::StrAppend(&failures_, driver::JsonLine(failure.trial().plan()),
                  driver::JsonLine(failure.result().violations(0)),
                  driver::JsonLine(campaign::CauseOfPending(failure)));
}

void ScriptDiagnosis::AddOpenCauses(const campaign::StoredCampaign& state, const campaign::Campaign& campaign) {
  const auto is_open = [&campaign](const campaign::Cause& kept) {
    const auto cause = std::ranges::find(campaign.causes(), kept.id(), &campaign::Cause::id);
    return cause != campaign.causes().end() &&
           (cause->state() == campaign::Cause::NEW || cause->state() == campaign::Cause::STILL_THERE);
  };
  for (const campaign::StoredCause& stored : state.causes()) {
    if (is_open(stored.cause())) Add(campaign::PendingOf(stored.minimal(), stored.result(), "", ""));
  }
  for (const campaign::PendingFinding& pending : state.pending()) {
    if (is_open(campaign::CauseOfPending(pending))) Add(pending);
  }
}

std::vector<std::string> ScriptDiagnosis::NewMistakes() {
  std::vector<std::string> lines;
  // An error comes again with the final verdict.
  const campaign::ScriptVerdict so_far = Verdict({}).value_or(campaign::ScriptVerdict());
  for (const campaign::ScriptVerdict::Mistake& mistake : so_far.mistakes()) {
    const std::string line = absl::StrCat(campaign::PlaceOfMistake(mistake), "  ", mistake.title());
    if (shown_.insert(line).second) lines.push_back(line);
  }
  return lines;
}

absl::StatusOr<campaign::ScriptVerdict> ScriptDiagnosis::Verdict(const campaign::Campaign& campaign) const {
  const absl::StatusOr<std::string> json =
      driver::AskStageProgram({"diagnose"}, absl::StrCat(stage_, driver::JsonLine(campaign), failures_));
  if (!json.ok()) return json.status();
  campaign::ScriptVerdict verdict;
  if (google::protobuf::util::JsonStringToMessage(*json, &verdict).ok()) return verdict;
  return absl::InternalError("holdfast-stage has given no verdict: " + *json);
}

campaign::ScriptVerdict VerdictOfOneBackup(const driver::Stage& stage, const campaign::PendingFinding& once) {
  ScriptDiagnosis diagnosis(stage);
  diagnosis.Add(once);
  campaign::Campaign result;
  result.set_verdict(once.result().verdict() == run::Result::PASS ? campaign::Campaign::PASS
                                                                  : campaign::Campaign::INCONCLUSIVE);
  *result.mutable_backups() = campaign::BackupsOf(once.result().drill());
  for (const auto& [remark, times] : once.result().drill().remarks()) result.add_notes(remark);
  std::sort(result.mutable_notes()->begin(), result.mutable_notes()->end());
  return diagnosis.Verdict(result).value_or(campaign::ScriptVerdict());
}

void PrintScriptVerdict(const campaign::ScriptVerdict& verdict) {
  absl::PrintF("%s", campaign::ScriptVerdictText(verdict, HasColours()));
  std::fflush(stdout);
  if (std::getenv("GITHUB_ACTIONS") != nullptr) absl::FPrintF(stderr, "%s", campaign::GithubAnnotations(verdict));
}

}  // namespace holdfast::cli
