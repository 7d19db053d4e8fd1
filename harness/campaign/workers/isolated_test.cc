// Properties: whatever happens in a child comes back as a report, whole; and no child survives.

#include "harness/campaign/workers/isolated.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <optional>
#include <string>
#include <utility>

#include "harness/campaign/workers/worker_pool.h"
#include "sut/base/check.h"

namespace holdfast::campaign {
namespace {

using ::testing::HasSubstr;

constexpr int64_t kShortTimeoutMs = 200;

run::Result ResultOf(const std::function<TrialReport()>& work, const IsolatedOptions& options = {}) {
  const absl::StatusOr<TrialReport> report = RunIsolated(work, options);
  EXPECT_TRUE(report.ok()) << report.status();
  return report.ok() ? report->result() : run::Result();
}

std::string Evidence(const run::Result& result) {
  std::string text;
  for (const run::Violation& violation : result.violations()) {
    text += violation.summary() + "\n";
    for (const std::string& line : violation.evidence()) text += line + "\n";
  }
  return text;
}

TEST(IsolatedTest, AResultFarLargerThanASocketBufferComesBackWhole) {
  const std::string history(20 << 20, 'h');
  const run::Result result = ResultOf([&] {
    TrialReport report;
    report.mutable_result()->set_history_jsonl(history);
    return report;
  });
  EXPECT_EQ(result.verdict(), run::Result::PASS);
  EXPECT_TRUE(result.history_jsonl() == history);
}

TEST(IsolatedTest, AFailedCheckIsACrashThatQuotesTheCheck) {
  const run::Result result = ResultOf([] {
    SUT_CHECK(getpid() == 0, "the log goes back");
    return TrialReport();
  });
  EXPECT_EQ(result.verdict(), run::Result::CRASHED);
  ASSERT_EQ(result.violations_size(), 1);
  EXPECT_EQ(result.violations(0).checker(), "crash");
  EXPECT_THAT(result.violations(0).summary(), HasSubstr("the log goes back"));
  EXPECT_THAT(result.violations(0).summary(), HasSubstr("signal 6"));
}

TEST(IsolatedTest, ASignalIsACrashThatNamesIt) {
  const run::Result result = ResultOf([] {
    signal(SIGSEGV, SIG_DFL);
    raise(SIGSEGV);
    return TrialReport();
  });
  EXPECT_EQ(result.verdict(), run::Result::CRASHED);
  EXPECT_THAT(Evidence(result), HasSubstr("signal 11"));
}

TEST(IsolatedTest, AnExitIsACrashThatNamesItsStatus) {
  const run::Result result = ResultOf([]() -> TrialReport { _exit(7); });
  EXPECT_EQ(result.verdict(), run::Result::CRASHED);
  EXPECT_THAT(Evidence(result), HasSubstr("exit status 7"));
}

TEST(IsolatedTest, AHangIsACrashAndItsProcessIsGone) {
  const run::Result result = ResultOf(
      []() -> TrialReport {
        while (true) pause();
      },
      {.timeout_ms = kShortTimeoutMs, .should_stop = nullptr});
  EXPECT_EQ(result.verdict(), run::Result::CRASHED);
  ASSERT_EQ(result.violations_size(), 1);
  EXPECT_EQ(result.violations(0).checker(), "hang");
  EXPECT_EQ(waitpid(-1, nullptr, WNOHANG), -1);
  EXPECT_EQ(errno, ECHILD);
}

// Not inlined, so that the stack names it.
[[gnu::noinline]] TrialReport HangForEver(int arrived) {
  if (write(arrived, "!", 1) != 1) _exit(1);
  while (true) pause();
}

TEST(IsolatedTest, AHangIsReportedWithTheStacksOfItsThreads) {
  int arrived[2];
  ASSERT_EQ(pipe(arrived), 0);
  // The pool asks for its second number before it looks at the time, and waits there until the first run hangs.
  bool is_first = true;
  const auto next = [&]() -> std::optional<uint64_t> {
    if (std::exchange(is_first, false)) return 0;
    char byte = 0;
    EXPECT_EQ(read(arrived[0], &byte, 1), 1);
    return std::nullopt;
  };
  run::Result result;
  const Runs runs{.next = next,
                  .run = [&](uint64_t) { return HangForEver(arrived[1]); },
                  .done = [&](uint64_t, const TrialReport& report) { result = report.result(); }};
  EXPECT_TRUE(RunMany({.jobs = 2, .timeout_ms = kShortTimeoutMs}, runs).ok());
  close(arrived[0]);
  close(arrived[1]);
  EXPECT_THAT(Evidence(result), HasSubstr("stack of thread"));
  EXPECT_THAT(Evidence(result), HasSubstr("HangForEver"));
}

TEST(IsolatedTest, OfMuchOutputTheFirstAndTheLastLinesAreKeptAsPrintableText) {
  const run::Result result = ResultOf([]() -> TrialReport {
    std::fprintf(stderr, "the first line\n");
    for (int i = 0; i < 100'000; ++i) std::fprintf(stderr, "line \x01\xff %d\n", i);
    std::fprintf(stderr, "the last line\n");
    abort();
  });
  const std::string evidence = Evidence(result);
  EXPECT_THAT(evidence, HasSubstr("the first line\n"));
  EXPECT_THAT(evidence, HasSubstr("the last line\n"));
  EXPECT_THAT(evidence, HasSubstr("line \\x01\\xff 1\n"));
  EXPECT_LE(result.violations(0).evidence_size(), 60);
}

TEST(IsolatedTest, AStopEndsARunThatWouldGoOn) {
  int asked = 0;  // The first question comes before the run begins.
  const absl::StatusOr<TrialReport> report = RunIsolated(
      []() -> TrialReport {
        while (true) pause();
      },
      {.timeout_ms = 60'000, .should_stop = [&asked] { return ++asked > 1; }});
  EXPECT_TRUE(absl::IsCancelled(report.status())) << report.status();
}

}  // namespace
}  // namespace holdfast::campaign
