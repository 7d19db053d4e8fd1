// Properties: every number is run once, and neither the number of children nor the death of one changes what comes out.

#include "harness/campaign/workers/worker_pool.h"

#include <gtest/gtest.h>
#include <poll.h>
#include <sched.h>
#include <sys/resource.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <cstdlib>
#include <ctime>
#include <fstream>
#include <map>
#include <set>
#include <string>
#include <thread>

namespace holdfast::campaign {
namespace {

struct Numbers {
  explicit Numbers(uint64_t numbers) : count(numbers) {}

  absl::Status Run(const WorkerPoolOptions& options, const std::function<TrialReport(uint64_t)>& run) {
    return RunMany(options, {.next = NumbersBelow(count),
                             .run = run,
                             .done =
                                 [this](uint64_t number, TrialReport report) {
                                   EXPECT_TRUE(reports.emplace(number, std::move(report)).second)
                                       << number << " came twice";
                                   if (on_done) on_done(number);
                                 },
                             .go_on = [this] { return reports.size() < stop_after; }});
  }

  const uint64_t count;
  std::map<uint64_t, TrialReport> reports;
  size_t stop_after = SIZE_MAX;
  std::function<void(uint64_t)> on_done;
};

TrialReport Square(uint64_t number) {
  TrialReport report;
  report.mutable_result()->set_history_digest(number * number);
  report.set_cpu_us(static_cast<uint64_t>(getpid()));
  return report;
}

TEST(WorkerPoolTest, EveryNumberIsRunOnceWhateverTheNumberOfChildren) {
  for (const int jobs : {1, 2, 5}) {
    Numbers numbers(23);
    ASSERT_TRUE(numbers.Run({.jobs = jobs}, Square).ok());
    ASSERT_EQ(numbers.reports.size(), 23u);
    for (const auto& [number, report] : numbers.reports) EXPECT_EQ(report.result().history_digest(), number * number);
  }
}

TEST(WorkerPoolTest, ARunThatTakesTheMemoryOfAllOthersIsAResult) {
  Numbers numbers(5);
  const auto work = [](uint64_t number) {
    const std::string much(number == 2 ? size_t{600} << 20 : 1, 'x');
    if (number == 2) poll(nullptr, 0, 60'000);
    TrialReport report = Square(number);
    report.set_samples(static_cast<uint64_t>(much.back()));
    return report;
  };
  ASSERT_TRUE(numbers.Run({.jobs = 2, .memory_bytes_max = uint64_t{500} << 20}, work).ok());
  ASSERT_EQ(numbers.reports.size(), 5u);
  for (const auto& [number, report] : numbers.reports) {
    EXPECT_EQ(report.result().verdict(), number == 2 ? run::Result::CRASHED : run::Result::PASS) << number;
  }
  ASSERT_EQ(numbers.reports.at(2).result().violations_size(), 1);
  EXPECT_EQ(numbers.reports.at(2).result().violations(0).checker(), "memory");
}

// Computes for so long while another thread takes nine tenths of the processor.
void ComputeBesideARival(std::chrono::milliseconds time) {
  cpu_set_t one;
  CPU_ZERO(&one);
  CPU_SET(sched_getcpu(), &one);
  sched_setaffinity(0, sizeof one, &one);
  const std::jthread rival([](const std::stop_token& stop) {
    while (!stop.stop_requested()) {
    }
  });
  setpriority(PRIO_PROCESS, 0, getpriority(PRIO_PROCESS, 0) + 10);
  for (timespec used{}; std::chrono::seconds(used.tv_sec) + std::chrono::nanoseconds(used.tv_nsec) < time;) {
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  }
}

TEST(WorkerPoolTest, ARunThatIsKeptFromTheProcessorDoesNotHang) {
  int64_t running_ns = 0, waiting_ns = 0, slices = 0;
  std::ifstream("/proc/self/schedstat") >> running_ns >> waiting_ns >> slices;
  if (slices == 0) GTEST_SKIP() << "this kernel does not count the waits for a processor";
  Numbers numbers(1);
  const auto work = [](uint64_t number) {
    ComputeBesideARival(std::chrono::milliseconds(400));
    return Square(number);
  };
  ASSERT_TRUE(numbers.Run({.jobs = 1, .timeout_ms = 3'000}, work).ok());
  EXPECT_EQ(numbers.reports.at(0).result().verdict(), run::Result::PASS);
}

TEST(WorkerPoolTest, AChildIsReplacedAfterItsShare) {
  Numbers numbers(9);
  ASSERT_TRUE(numbers.Run({.jobs = 1, .tasks_per_child = 4}, Square).ok());
  std::set<uint64_t> pids;
  for (const auto& [number, report] : numbers.reports) pids.insert(report.cpu_us());
  EXPECT_EQ(pids.size(), 3u);
}

TEST(WorkerPoolTest, TheDeathOfAChildIsTheResultOfItsRunAlone) {
  Numbers numbers(20);
  const auto work = [](uint64_t number) {
    if (number % 7 == 3) abort();
    return Square(number);
  };
  ASSERT_TRUE(numbers.Run({.jobs = 2}, work).ok());
  ASSERT_EQ(numbers.reports.size(), 20u);
  for (const auto& [number, report] : numbers.reports) {
    EXPECT_EQ(report.result().verdict(), number % 7 == 3 ? run::Result::CRASHED : run::Result::PASS) << number;
  }
}

TEST(WorkerPoolTest, AChildThatSomebodyElseKillsSaysNothingOfTheCluster) {
  Numbers numbers(4);
  const auto work = [](uint64_t number) {
    if (number == 2) kill(getpid(), SIGKILL);
    return Square(number);
  };
  ASSERT_TRUE(numbers.Run({.jobs = 1}, work).ok());
  ASSERT_EQ(numbers.reports.size(), 4u);
  for (const auto& [number, report] : numbers.reports) {
    EXPECT_EQ(report.result().verdict(), number == 2 ? run::Result::BROKEN : run::Result::PASS) << number;
  }
  EXPECT_EQ(numbers.reports.at(2).result().harness_error().substr(0, 42), "the process of a run was killed by signal ");
}

TEST(WorkerPoolTest, ASlowReaderDoesNotMakeRunsLookHung) {
  constexpr int kTimeoutMs = 3'000;
  int go[2];
  ASSERT_EQ(pipe(go), 0);
  // The second run can't end before the reader has spent more than the time-out on the first one.
  const auto work = [&go](uint64_t number) {
    char byte = 0;
    if (number == 1 && read(go[0], &byte, 1) != 1) abort();
    return Square(number);
  };
  Numbers numbers(2);
  numbers.on_done = [&go](uint64_t number) {
    if (number != 0) return;
    poll(nullptr, 0, kTimeoutMs + 100);
    EXPECT_EQ(write(go[1], "!", 1), 1);
  };
  ASSERT_TRUE(numbers.Run({.jobs = 2, .timeout_ms = kTimeoutMs}, work).ok());
  close(go[0]);
  close(go[1]);
  ASSERT_EQ(numbers.reports.size(), 2u);
  for (const auto& [number, report] : numbers.reports)
    EXPECT_EQ(report.result().verdict(), run::Result::PASS) << number;
}

TEST(WorkerPoolTest, AStopLeavesTheRestUndone) {
  Numbers numbers(1'000'000);
  numbers.stop_after = 10;
  ASSERT_TRUE(numbers.Run({.jobs = 2}, Square).ok());
  EXPECT_GE(numbers.reports.size(), 10u);
  EXPECT_LE(numbers.reports.size(), 12u);
}

}  // namespace
}  // namespace holdfast::campaign
