#include "harness/campaign/output/result_text.h"

#include <map>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "harness/plan/step_text.h"

namespace holdfast::campaign {
std::string VerdictText(run::Result::Verdict verdict) {
  switch (verdict) {
    case run::Result::PASS:
      return "pass";
    case run::Result::VACUOUS:
      return "vacuous";
    case run::Result::UNKNOWN:
      return "unknown";
    case run::Result::FAIL:
      return "violation";
    case run::Result::NONDETERMINISTIC:
      return "nondeterministic";
    case run::Result::CRASHED:
      return "crashed";
    case run::Result::BROKEN:
      return "broken";
    default:
      return absl::StrCat("verdict ", static_cast<int>(verdict));
  }
}

std::string CheckerText(const run::Result& result) {
  if (result.violations().empty()) return VerdictText(result.verdict());
  const run::Violation& violation = result.violations(0);
  return absl::StrCat(violation.checker(), violation.invariant().empty() ? "" : " ", violation.invariant());
}

std::string ViolationsText(const run::Result& result) {
  std::string text;
  for (const run::Violation& violation : result.violations()) {
    absl::StrAppend(&text, violation.checker(), violation.invariant().empty() ? "" : " ", violation.invariant(), ": ",
                    violation.summary(), violation.code().empty() ? "" : " [" + violation.code() + "]", "\n");
    for (const std::string& evidence : violation.evidence()) {
      for (const absl::string_view line : absl::StrSplit(evidence, '\n')) absl::StrAppend(&text, "    ", line, "\n");
    }
  }
  for (const std::string& note : result.notes()) absl::StrAppend(&text, "note: ", note, "\n");
  return text;
}

std::string LimitsText(const run::Result& result) {
  std::string text;
  // In the order of their texts: a map of protobuf has none.
  const std::map<std::string, uint64_t> refused(result.refused().begin(), result.refused().end());
  for (const auto& [what, times] : refused) absl::StrAppend(&text, "refused: ", what, " (", times, " times)\n");
  const std::map<std::string, uint64_t> documented(result.documented().begin(), result.documented().end());
  for (const auto& [what, times] : documented) absl::StrAppend(&text, "documented: ", what, " (", times, " times)\n");
  const auto& remarks = result.drill().remarks();
  for (const auto& [remark, times] : std::map<std::string, uint64_t>(remarks.begin(), remarks.end())) {
    absl::StrAppend(&text, "note: ", remark, "\n");
  }
  for (const std::string& what : result.not_watched()) absl::StrAppend(&text, "not watched: ", what, "\n");
  for (const std::string& judge : result.silent_judges()) {
    absl::StrAppend(&text, "silent judge: ", judge, " got no input\n");
  }
  return text;
}

std::string IdleStepsText(const plan::Plan& plan, const run::Result& result, faults::Words words) {
  std::string text;
  for (const run::IdleStep& idle : result.idle_steps()) {
    absl::StrAppend(&text, "step ", idle.step(), " had no effect (",
                    plan::StepText(plan.steps(static_cast<int>(idle.step()) - 1), words), "): ", idle.reason(), "\n");
  }
  return text;
}

std::string HeadlineText(const run::Result& result) {
  if (result.violations().empty()) return VerdictText(result.verdict());
  const run::Violation& violation = result.violations(0);

  return absl::StrCat(violation.checker(), ": ", violation.summary());
}

}  // namespace holdfast::campaign
