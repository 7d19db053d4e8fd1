// The parts of a trial that ask for the calls of workloads: transactions on lists, counters, and the system's own
// commands.

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "harness/check/evidence.h"
#include "harness/driver/conformance/driver_trial.h"
#include "harness/driver/conformance/trial_requests.h"
#include "harness/driver/driver_workloads.h"

namespace holdfast::driver {
namespace {

constexpr uint32_t kWorkloadSession = 10'000;

std::string ProblemOf(const absl::Status& status) { return std::string(status.message()); }

// Returns what is wrong if the rows differ, or nothing.
std::string Mismatch(const std::string& problem, const check::Rows& expected, const check::Rows& found) {
  return expected == found ? "" : absl::StrCat(problem, ": ", check::RowDifference(expected, found).front());
}

absl::StatusOr<check::Rows> ContentOf(LiveSystem* system, uint32_t space) {
  Request request;
  request.set_deadline_ms(kTrialPatienceMs);
  request.mutable_content()->set_space(space);
  const absl::StatusOr<Answer> answer = system->Ask(request);
  if (!answer.ok()) return answer.status();
  return RowsByKey(answer->content());
}

// Sends commands to the space, and returns its content afterwards.
absl::StatusOr<check::Rows> Fill(LiveSystem* system, uint32_t space) {
  constexpr uint32_t kCommands = 40;
  const absl::StatusOr<check::Rows> before = ContentOf(system, space);
  if (!before.ok()) return before.status();
  std::string refusal;
  for (uint32_t i = 0; i < kCommands; ++i) {
    Request request;
    request.set_deadline_ms(kTrialPatienceMs);
    request.mutable_native()->set_space(space);
    request.mutable_native()->set_seed(space * kCommands + i);
    const Description& offered = system->description();
    if (i % 2 == 1 && !offered.families().empty())
      *request.mutable_native()->mutable_commands() = offered.families(0).commands();
    const Answer answer = system->channel().CallAndWait(request);
    if (offered.records() && answer.outcome() == Answer::ok && answer.acts().empty()) {
      return absl::InternalError("the driver offers `records`, but `native` was answered without `acts`");
    }
    if (answer.outcome() == Answer::indeterminate) {
      return absl::InternalError("`native` was answered with indeterminate while all servers run: " + answer.reason());
    }
    if (answer.outcome() == Answer::fail) {
      refusal = "; the last one that failed: " + answer.reason();
    } else if (answer.native().command().empty()) {
      return absl::InternalError("`native` was answered without the command");
    }
  }
  absl::StatusOr<check::Rows> after = ContentOf(system, space);
  if (after != before) return after;
  return absl::InternalError(absl::StrCat("`content` shows no effect of ", kCommands, " own commands", refusal));
}

}  // namespace

std::string DriverTrial::CheckLists() {
  struct Case {
    std::vector<check::ListStep> steps;
    std::string read;
  };
  const Case cases[] = {{{{"x1"}, {"x1", 1}, {"x2", 2}, {"x1"}}, "[] [1]"},
                        {{{"x1", 3}, {"x2"}, {"x1"}, {"x3"}}, "[2] [1 3] []"}};
  for (const Case& tried : cases) {
    const bool is_slow_and_large = &tried != cases;
    const absl::StatusOr<Answer> answer =
        system_->Ask(WithPatience(TransactRequest({.session = kWorkloadSession,
                                                   .steps = tried.steps,
                                                   .pause_ms = is_slow_and_large ? 10U : 0,
                                                   .padding_bytes = is_slow_and_large ? 10'000U : 0})));
    if (!answer.ok()) return ProblemOf(answer.status());
    const std::string read = absl::StrCat("[", absl::StrJoin(answer->transact().lists(), "] ["), "]");
    if (read != tried.read)
      return absl::StrCat("a transaction must read the lists ", tried.read,
                          ", with its own appends, but the answer has ", read);
  }
  Request request;
  request.mutable_lists();
  const absl::StatusOr<Answer> answer = system_->Ask(WithPatience(request));
  if (!answer.ok()) return ProblemOf(answer.status());
  Rows lists = RowsByKey(answer->lists());
  std::erase_if(lists, [](const auto& list) { return list.second.empty(); });
  return Mismatch("`lists` does not show what was appended", {{"x1", "1 3"}, {"x2", "2"}}, lists);
}

std::string DriverTrial::CheckCounters() {
  int64_t sum = 0;
  for (const uint32_t times : {1, 300}) {
    Request request;
    request.mutable_count()->set_session(kWorkloadSession + 1);
    request.mutable_count()->set_key("c1");
    request.mutable_count()->set_times(times);
    const absl::StatusOr<Answer> answer = system_->Ask(WithPatience(request));
    if (!answer.ok()) return ProblemOf(answer.status());
    sum += times;
    const int64_t value = answer->count().value();
    if (value != 0 && value != sum)
      return absl::StrCat("after ", sum, " increments, `count` answered with the value ", value);
  }
  Request request;
  request.mutable_counters();
  const absl::StatusOr<Answer> answer = system_->Ask(WithPatience(request));
  if (!answer.ok()) return ProblemOf(answer.status());
  return Mismatch("`counters` does not show what was counted", {{"c1", absl::StrCat(sum)}},
                  RowsByKey(answer->counters()));
}

std::string DriverTrial::CheckOwnCommands() {
  if (!system_->description().content()) return "there are own commands, but nothing judges them without `content`";
  const absl::StatusOr<Rows> first = Fill(system_.get(), 1);
  if (!first.ok()) return ProblemOf(first.status());
  if (const absl::StatusOr<Rows> second = Fill(system_.get(), 2); !second.ok()) return ProblemOf(second.status());
  const absl::StatusOr<Rows> again = ContentOf(system_.get(), 1);
  if (!again.ok()) return ProblemOf(again.status());
  return Mismatch("the content of space 1 has changed while commands went only to space 2", *first, *again);
}

}  // namespace holdfast::driver
