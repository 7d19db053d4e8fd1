#include "harness/plan/step_text.h"

#include "absl/strings/str_cat.h"
#include "faults/fault_text.h"
#include "harness/plan/steps/step_kinds.h"

namespace holdfast::plan {
namespace {

std::string WhenText(const When& when, faults::Words words) {
  const std::string nth = when.nth() > 1 ? absl::StrCat(" for the ", when.nth(), ". time") : "";
  const std::string where = when.has_target() ? absl::StrCat(" on ", faults::TargetText(when.target(), words)) : "";
  const std::string later =
      when.changes_later() > 0 ? absl::StrCat(", ", when.changes_later(), " changes of the disk later") : "";
  const std::string of = when.has_of() ? faults::OfGroupText(false, when.of().table(), when.of().tablet(), words) : "";
  const std::string times = when.times() > 1 ? absl::StrCat(", at ", when.times(), " hits in a row") : "";
  return absl::StrCat("at ", when.probe(), of, where, nth, later, times, when.at_once() ? ", at once" : "", ": ");
}

}  // namespace

faults::Words WordsFor(const Plan& plan, bool has_driver) {
  const bool has_one = has_driver && plan.shape().tables() <= 1 && plan.shape().tablets_per_table() <= 1;
  return has_one ? faults::Words::kOneDataSet : faults::Words::kTablets;
}

std::string StepText(const Step& step, faults::Words words) {
  const StepKind* kind = FindKind(step);
  return absl::StrCat(step.has_when() ? WhenText(step.when(), words) : "",
                      kind == nullptr ? "nothing" : kind->Text(step, words));
}

}  // namespace holdfast::plan
