#include "harness/run/blame.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "re2/re2.h"

namespace holdfast::run {
namespace {

// A command that has worked before has what it needs, whatever it complains of.
bool MayNeverHaveWorked(const Result& result) {
  const std::string& code = result.violations(0).code();
  const auto has_struck = [](const DrillTally::Row& row) { return row.struck() > 0; };
  const bool has_restored = result.drill().restores().runs() > 0;
  if (code == "backup.list-fails")
    return !has_restored || std::ranges::none_of(result.drill().situations(), has_struck);
  return !has_restored &&
         (code == "restore.command-fails" || code == "restore.latest-is-wrong" || code == "restore.time-is-wrong");
}

// Returns why the command that has failed can't work on this machine, or an empty text if nothing says so.
std::string LackOfMachine(const Result& result) {
  if (result.violations_size() != 1 || !MayNeverHaveWorked(result)) return "";
  // These are the words of bash, dash and env.
  static const RE2 kMissingProgram(R"(: command not found|: bad interpreter|: required file not found|)"
                                   R"(: \d+: (exec: )?\S+: not found$|exec: \S+: not found$|\benv: \S+: No such file)",
                                   RE2::Latin1);
  for (const Violation::Fact& fact : result.violations(0).facts()) {
    if (fact.name() != "message") continue;
    if (RE2::PartialMatch(fact.text(), kMissingProgram)) {
      return "a command needs a program that is missing; install it, or name its folder with --programs: " +
             fact.text();
    }
    if (absl::StrContains(fact.text(), "Invalid cross-device link")) {
      return "a command links or renames a file between folders that lie on different file systems in this test; "
             "copy it instead: " +
             fact.text();
    }
  }
  return "";
}

void TakeBackFailure(Result::Verdict verdict, Result* result) {
  result->set_verdict(verdict);
  result->clear_violations();
  result->clear_harness_error();
  result->clear_notes();
  if (!result->has_drill()) return;
  for (auto* rows : {result->mutable_drill()->mutable_objects(), result->mutable_drill()->mutable_situations()}) {
    for (DrillTally::Row& row : *rows) row.clear_failed();
  }
}

}  // namespace

Result WithoutFalseBlame(Result result, const std::string& stall) {
  if (result.verdict() != Result::FAIL && result.verdict() != Result::BROKEN) return result;
  if (const std::string lack = LackOfMachine(result); !lack.empty()) {
    TakeBackFailure(Result::BROKEN, &result);
    result.set_harness_error(lack);
    result.set_is_past_limit(true);
  } else if (!stall.empty()) {
    const std::string seen = result.violations().empty() ? result.harness_error() : result.violations(0).summary();
    TakeBackFailure(Result::UNKNOWN, &result);
    result.add_notes(absl::StrCat(stall, ", which may be the reason for this: ", seen));
  }
  return result;
}

}  // namespace holdfast::run
