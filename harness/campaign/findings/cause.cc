#include "harness/campaign/findings/cause.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <optional>
#include <set>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "faults/fault_kinds.h"
#include "harness/campaign/findings/finding_text.h"
#include "harness/campaign/findings/released_marks.h"
#include "harness/campaign/findings/text_form.h"
#include "harness/campaign/output/result_text.h"
#include "harness/check/violation/codes.h"
#include "harness/plan/steps/step_kinds.h"
#include "harness/run/violation_record.h"
#include "sut/base/prng.h"

namespace holdfast::campaign {
namespace {

constexpr size_t kDifferencesMax = 8;

// A random plan writes and reads all the time, so these are in a plan or not by chance.
constexpr std::array<std::string_view, 2> kIncidentalSteps = {"read", "write"};
// A plan that could still become smaller has most of what a defect needs: it makes snapshots, and its epilogue restores
// some and brings all nodes down. So only steps of these kinds tell something about it.
constexpr std::array<std::string_view, 5> kRareSteps = {"delete", "drop table", "export and import", "damaged backup",
                                                        "change of replicas"};

template <typename Strings>
std::set<std::string> SetOf(const Strings& strings) {
  return {strings.begin(), strings.end()};
}

bool Overlap(const std::set<std::string>& a, const std::set<std::string>& b) {
  if (a.empty() || b.empty()) return true;
  return std::any_of(a.begin(), a.end(), [&](const std::string& item) { return b.contains(item); });
}

std::set<std::string> TellingSteps(const CauseMark& mark) {
  std::set<std::string> steps = SetOf(mark.steps());
  for (const std::string_view kind : kIncidentalSteps) steps.erase(std::string(kind));
  return steps;
}

// A plan that is minimal for a later sign may have steps for which another one relies on its epilogue.
std::set<std::string> StepsBeyondEpilogue(const CauseMark& mark) {
  std::set<std::string> steps = TellingSteps(mark);
  for (const char* kind : {"create snapshot", "restore snapshot", "disturbance"}) steps.erase(kind);
  return steps;
}

std::set<std::string> RareSteps(const CauseMark& mark) {
  std::set<std::string> steps = SetOf(mark.steps());
  std::erase_if(steps, [](const std::string& kind) { return std::ranges::find(kRareSteps, kind) == kRareSteps.end(); });
  return steps;
}

bool Includes(const std::set<std::string>& all, const std::set<std::string>& some) {
  return std::includes(all.begin(), all.end(), some.begin(), some.end());
}

// Returns the facts that tell findings of one code apart, a line each.
std::string IdentifyingFacts(const check::Violation& violation) {
  std::set<std::string> lines;
  for (const check::Fact& fact : violation.facts) {
    const check::FactKind* const kind = check::FindFactKind(fact.name);
    if (kind == nullptr || !kind->identifies || fact.name == "complaint") continue;
    lines.insert(absl::StrCat(fact.name, "=",
                              std::holds_alternative<int64_t>(fact.value) ? fact.Text() : FormOf(fact.Text()), "\n"));
  }
  const std::string form = absl::StrJoin(lines, "");
  // It comes last and has no end, since it may go on with details.
  const check::Fact* const complaint = check::FindFact(violation.facts, "complaint");
  return complaint == nullptr ? form : form + FormOf(complaint->Text());
}

std::set<std::string> WaysOfDiffering(const check::Violation& violation) {
  std::set<std::string> ways;
  for (const check::Difference& thing : violation.differences) {
    // Another value says nothing, since a later write may have made it of a row that was missing or too many.
    if (!thing.expected || !thing.seen) ways.insert(absl::StrCat(FormOf(thing.kind), " ", thing.Change()));
  }
  for (const check::Fact& fact : violation.facts) {
    if (ways.size() >= kDifferencesMax) break;
    // What a checker expected of a whole snapshot or log sets it apart from others with the same symptom.
    if (fact.name == "expected") ways.insert(violation.code);
    if (fact.name == "reason") ways.insert(DifferenceOf(fact.Text()));
  }
  ways.erase("");
  return ways;
}

// Returns the forms in which two marks can be compared: both with a code, or both as release 27d2a8d made them.
std::pair<const CauseMark&, const CauseMark&> Comparable(const CauseMark& a, const CauseMark& b) {
  if (a.code().empty() == b.code().empty()) return {a, b};
  return {a.has_released() ? a.released() : a, b.has_released() ? b.released() : b};
}

// A list of the known defects that a finding resembles takes the place of its differences.
void SetResembled(const std::vector<std::string>& names, CauseMark* mark) {
  mark->clear_differences();
  mark->add_differences(absl::StrCat("resembles", names.empty() ? "" : " ", absl::StrJoin(names, " ")));
}

}  // namespace

CauseMark MarkOf(const plan::Plan& plan, bool is_minimal, const run::Result& result) {
  CauseMark mark = MarkOf(result);
  std::set<std::string> steps;
  for (const plan::Step& step : plan.steps()) {
    if (std::string kind = plan::GroupOf(step); !kind.empty()) steps.insert(std::move(kind));
  }
  mark.mutable_steps()->Add(steps.begin(), steps.end());
  mark.set_is_minimal(is_minimal);
  if (mark.has_released()) {
    *mark.mutable_released()->mutable_steps() = mark.steps();
    mark.mutable_released()->set_is_minimal(is_minimal);
  }
  return mark;
}

std::vector<CauseMark> MarksOf(const Finding& finding) {
  std::vector<CauseMark> marks = {MarkOf(finding.minimal.plan(), finding.is_minimal, finding.result)};
  // The judges of workloads report many defects in the same words. Only the tables of known defects tell these apart,
  // and a new defect must not be counted as one more finding of a known one.
  if (std::ranges::any_of(finding.minimal.plan().steps(), &plan::Step::has_workload)) {
    CauseMark* const mark = &marks.front();
    SetResembled(ResembledNames(finding), mark);
    if (mark->has_released()) SetResembled(ReleasedResembledNames(finding), mark->mutable_released());
  }
  // The same fault can spoil a backup by a known defect with one of a recipe's choices, and by a mistake with another.
  // Likewise, a setting of a driver can rule out the known defect that another plan shows in the same words.
  if (!finding.minimal.system().empty() ||
      std::ranges::any_of(finding.minimal.plan().steps(), &plan::Step::has_drill)) {
    marks.front().set_resembles(absl::StrJoin(ResembledNames(finding), " "));
  }
  // In a plan that could still become smaller, the first sign may be that of another defect.
  if (!finding.first_sign || !finding.is_minimal) return marks;
  run::Result sign = *finding.first_sign;
  // If the report itself shows from the beginning, nothing else was wrong before it. Another defect may show beside it.
  for (const run::Violation& violation : finding.first_sign->violations()) {
    *sign.mutable_violations(0) = violation;
    if (SameReport(MarkOf(sign), marks.front())) return marks;
  }
  plan::Plan until = finding.minimal.plan();
  const int steps = std::min(until.steps_size(), static_cast<int>(finding.first_sign->counters().steps()));
  until.mutable_steps()->DeleteSubrange(steps, until.steps_size() - steps);
  CauseMark& first = marks.emplace_back(MarkOf(until, /*is_minimal=*/true, *finding.first_sign));
  first.set_is_first_sign(true);
  return marks;
}

CauseMark MarkOf(const run::Result& result) {
  CauseMark mark;
  mark.set_judge(CheckerText(result));
  if (result.violations().empty()) return mark;
  const std::optional<CauseMark> released = ReleasedMarkOf(result);
  if (result.violations(0).code().empty()) return released.value_or(mark);
  if (released) *mark.mutable_released() = *released;
  const check::Violation violation = run::FromRecord(result.violations(0));
  const check::Code* const code = check::FindCode(violation.code);
  mark.set_code(code == nullptr || code->counts_as.empty() ? violation.code : std::string(code->counts_as));
  mark.set_form(IdentifyingFacts(violation));
  mark.set_symptom(violation.symptom);
  const std::set<std::string> differences = WaysOfDiffering(violation);
  mark.mutable_differences()->Add(differences.begin(), differences.end());
  return mark;
}

bool SameReport(const CauseMark& first, const CauseMark& second) {
  const auto [a, b] = Comparable(first, second);
  if (a.has_resembles() && b.has_resembles() && a.resembles() != b.resembles()) return false;
  if (a.symptom() != b.symptom() || !Overlap(SetOf(a.differences()), SetOf(b.differences()))) return false;
  // Release 27d2a8d had no codes, and knew such reports only by their symptom.
  if (!a.symptom().empty()) return a.code() == b.code();
  // Some reports go on with details that another one of the same defect may lack.
  const bool same_form = absl::StartsWith(a.form(), b.form()) || absl::StartsWith(b.form(), a.form());
  return a.code() == b.code() && a.judge() == b.judge() && a.form().empty() == b.form().empty() && same_form;
}

bool SameReport(const run::Result& a, const run::Result& b) {
  return a.verdict() == b.verdict() && SameReport(MarkOf(a), MarkOf(b));
}

bool SameCause(const CauseMark& first, const CauseMark& second) {
  const auto [a, b] = Comparable(first, second);
  if (!SameReport(a, b)) return false;
  if (a.is_minimal() && b.is_minimal() && (first.is_first_sign() || second.is_first_sign())) {
    return StepsBeyondEpilogue(a) == StepsBeyondEpilogue(b);
  }
  if (a.is_minimal() != b.is_minimal()) return a.is_minimal() ? MayBeOf(b, a) : MayBeOf(a, b);
  const std::set<std::string> steps_a = a.is_minimal() ? TellingSteps(a) : RareSteps(a);
  const std::set<std::string> steps_b = a.is_minimal() ? TellingSteps(b) : RareSteps(b);
  // Which rows are wrong depends on the steps, so that another defect needs others. Whether a replica had the time to
  // do something depends on disturbances, and a plan can have more of them or fewer.
  const bool is_about_rows = a.symptom().empty() || (!a.differences().empty() && !b.differences().empty());
  if (a.is_minimal() && is_about_rows) return steps_a == steps_b;
  return Includes(steps_a, steps_b) || Includes(steps_b, steps_a);
}

bool MayBeOf(const CauseMark& found, const CauseMark& cause) {
  return SameReport(found, cause) && (!cause.is_minimal() || Includes(TellingSteps(found), TellingSteps(cause)));
}

std::string IdOf(const CauseMark& mark) {
  const std::string text =
      absl::StrCat(mark.code().empty() ? mark.judge() : mark.code(), "\n", mark.form(), "\n",
                   absl::StrJoin(mark.differences(), "\n"), "\n", absl::StrJoin(TellingSteps(mark), "\n"));
  std::string id;
  for (const char c : mark.judge())
    id += absl::ascii_isalnum(static_cast<unsigned char>(c)) ? absl::ascii_tolower(static_cast<unsigned char>(c)) : '-';
  return absl::StrFormat("%s-%08x", id, sut::MixString(text) >> 32);
}

}  // namespace holdfast::campaign
