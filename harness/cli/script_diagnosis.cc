#include "harness/cli/script_diagnosis.h"

#include <google/protobuf/util/json_util.h>

#include "absl/strings/str_cat.h"
#include "harness/campaign/findings/cause_list.h"
#include "harness/campaign/output/script_verdict.h"

namespace holdfast::cli {

std::vector<std::string> ScriptDiagnosis::Add(const campaign::PendingFinding& failure) {
  if (failure.result().violations().empty()) return {};
  absl::StrAppend(&failures_, driver::JsonLine(failure.trial().plan()),
                  driver::JsonLine(failure.result().violations(0)),
                  driver::JsonLine(campaign::CauseOfPending(failure)));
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
      driver::AskStageProgram({"diagnose"}, absl::StrCat(stage_->json, driver::JsonLine(campaign), failures_));
  if (!json.ok()) return json.status();
  campaign::ScriptVerdict verdict;
  if (google::protobuf::util::JsonStringToMessage(*json, &verdict).ok()) return verdict;
  return absl::InternalError("holdfast-stage has given no verdict: " + *json);
}

}  // namespace holdfast::cli
