#include "harness/run/drill/masked_result.h"

#include <string>
#include <utility>

namespace holdfast::run {

Result MaskedResult(Result result, const Secrets& secrets) {
  const auto mask = [&secrets](std::string* text) { *text = secrets.Masked(*text); };
  for (Violation& violation : *result.mutable_violations()) {
    mask(violation.mutable_summary());
    for (std::string& line : *violation.mutable_evidence()) mask(&line);
    for (Violation::Fact& fact : *violation.mutable_facts()) {
      if (fact.has_text()) mask(fact.mutable_text());
    }
    for (Violation::Difference& difference : *violation.mutable_differences()) {
      mask(difference.mutable_name());
      if (difference.has_expected()) mask(difference.mutable_expected());
      if (difference.has_seen()) mask(difference.mutable_seen());
    }
  }
  for (IdleStep& step : *result.mutable_idle_steps()) mask(step.mutable_reason());
  for (auto* counts : {result.mutable_refused(), result.mutable_drill()->mutable_remarks()}) {
    for (const auto& [sentence, count] : std::exchange(*counts, {})) (*counts)[secrets.Masked(sentence)] += count;
  }
  mask(result.mutable_harness_error());
  mask(result.mutable_timeline());
  return result;
}

}  // namespace holdfast::run
