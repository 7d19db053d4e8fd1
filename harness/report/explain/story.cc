#include "harness/report/explain/story.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "harness/report/explain/objects.h"

namespace holdfast::report {
namespace {

using run::TimelineEvent;

constexpr size_t kCallsMax = 6;
constexpr size_t kCallsPerObjectMax = 3;
constexpr int kDetailsMax = 2;

std::string SecondsText(int64_t time_us) { return absl::StrFormat("%.3f s", static_cast<double>(time_us) / 1e6); }

// "client 1, table 0: put "a"" becomes "client 1 called put "a" in table 0".
std::string CallText(const std::string& text) {
  const size_t colon = text.find(": ");
  if (colon == std::string::npos) return text;
  const std::string caller = text.substr(0, colon);
  const std::string what = text.substr(colon + 2);
  const size_t comma = caller.find(", ");
  if (comma == std::string::npos) return absl::StrCat(caller, " called ", what);
  return absl::StrCat(caller.substr(0, comma), " called ", what, " in ", caller.substr(comma + 2));
}

// Sentences in the order of time.
using Sentences = std::multimap<int64_t, std::string>;

// Tells when each step came. A step that the run did not reach matters, too: without it, the run would have gone on
// differently from there.
void AddSteps(const StepTexts& steps, const run::Result& result, Sentences* sentences) {
  StepTexts to_come = steps;
  for (const TimelineEvent& event : result.events()) {
    if (event.kind() != TimelineEvent::STEP) continue;
    const auto step = to_come.extract(event.step());
    if (step.empty()) continue;
    const bool waits = absl::StrContains(event.text().substr(0, event.text().find(':')), " waits");
    const std::string what =
        absl::StartsWith(step.mapped(), "client ")
            ? CallText(step.mapped())
            : absl::StrCat("step ", step.key(), " (", step.mapped(), ") ", waits ? "waited from" : "came at");
    sentences->emplace(event.time_us(), absl::StrCat(what, absl::StartsWith(what, "step ") ? " " : " at ",
                                                     SecondsText(event.time_us())));
  }
  for (const auto& [number, text] : to_come) {
    sentences->emplace(INT64_MAX, absl::StrCat("step ", number, " (", text, ") was still to come"));
  }
}

// Adds the calls that concern the objects, the last ones of each, at most kCallsMax. Those of `told` steps are left
// out.
void AddCalls(const std::set<std::string>& objects, const StepTexts& told, const run::Result& result,
              Sentences* sentences) {
  std::set<std::pair<int64_t, const TimelineEvent*>> calls;
  for (const std::string& object : objects) {
    if (!TellsOperations(object)) continue;
    size_t found = 0;
    for (int i = result.events_size() - 1; i >= 0 && found < kCallsPerObjectMax; --i) {
      const TimelineEvent& event = result.events(i);
      // Calls of the run itself count too, such as the restores of the epilogue.
      if (event.kind() != TimelineEvent::CALL || !Names(event.text(), object)) continue;
      calls.emplace(event.begin_us(), &event);
      ++found;
    }
  }
  while (calls.size() > kCallsMax) calls.erase(calls.begin());
  for (const auto& [begin_us, call] : calls) {
    if (told.contains(call->step())) continue;
    sentences->emplace(begin_us, absl::StrCat(CallText(call->text()), " at ", SecondsText(begin_us)));
  }
}

int64_t FoundAt(const run::Result& result) {
  for (const TimelineEvent& event : result.events()) {
    if (event.kind() == TimelineEvent::VIOLATION) return event.time_us();
  }
  return result.events().empty() ? 0 : result.events().rbegin()->time_us();
}

// Returns the first lines of the evidence that say what was expected, or else the first ones. Some judges add a part of
// the history as one long text; only its first line fits into a sentence.
std::vector<std::string> Details(const run::Violation& violation) {
  std::vector<std::string> lines;
  for (const std::string& text : violation.evidence()) {
    lines.emplace_back(absl::StripAsciiWhitespace(text.substr(0, text.find('\n', text.find_first_not_of(" \n")))));
  }
  std::vector<std::string> details;
  std::ranges::copy_if(lines, std::back_inserter(details),
                       [](const std::string& line) { return absl::StrContains(line, "expected "); });
  if (details.empty()) details = lines;
  if (details.size() > kDetailsMax) details.resize(kDetailsMax);
  return details;
}

}  // namespace

std::string StoryText(const run::Result& result, const StepTexts& needed_steps) {
  const run::Violation& violation = result.violations(0);
  const std::set<std::string> objects = ObjectsOf(violation);
  Sentences sentences;
  if (!result.events().empty()) AddSteps(needed_steps, result, &sentences);
  AddCalls(objects, needed_steps, result, &sentences);
  std::string text;
  for (const auto& [time_us, sentence] : sentences) absl::StrAppend(&text, sentence, "; ");
  const int64_t found_us = FoundAt(result);
  if (found_us > 0) absl::StrAppend(&text, "at ", SecondsText(found_us), " ");
  absl::StrAppend(&text, violation.summary());
  const std::vector<std::string> details = Details(violation);
  if (!details.empty()) absl::StrAppend(&text, " (", absl::StrJoin(details, "; "), ")");
  std::vector<std::string> others;
  std::ranges::copy_if(objects, std::back_inserter(others),
                       [&text](const std::string& object) { return !Names(text, object); });
  if (!others.empty()) absl::StrAppend(&text, kOtherObjects, absl::StrJoin(others, ", "));
  text[0] = absl::ascii_toupper(static_cast<unsigned char>(text[0]));
  return text + ".";
}

}  // namespace holdfast::report
