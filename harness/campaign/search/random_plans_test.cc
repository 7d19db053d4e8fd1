// Properties: what comes out of random plans depends on their seed alone; the self-check finds what is not a function
// of the plan; the plans end when they are told to.

#include "harness/campaign/search/random_plans.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "harness/run/testing/test_system.h"
#include "sut/base/prng.h"
#include "sut/base/testing/cases.h"

namespace holdfast::campaign {
namespace {

Options OptionsOf(uint64_t seed, uint64_t plans, int jobs) {
  Options options;
  options.settings.set_seed(seed);
  options.settings.set_plans(plans);
  options.settings.set_profiles("default");
  options.settings.set_self_check_every(kSelfCheckEvery);
  options.pool.jobs = jobs;
  options.system = run::TestSystem();
  return options;
}

struct Ran {
  std::map<uint64_t, std::pair<uint64_t, uint64_t>> digests;  // by number
  std::map<uint64_t, run::Result> failed;
};

Ran RunAll(const Options& options, size_t stop_after = SIZE_MAX,
           std::optional<std::chrono::milliseconds> duration = std::nullopt) {
  Ran ran;
  RandomPlans plans(options);
  const absl::Status status = plans.Run({.duration = duration,
                                         .done =
                                             [&](uint64_t number, const TrialReport& report) {
                                               const run::Result& result = report.result();
                                               ran.digests[number] = {result.history_digest(), result.final_draw()};
                                               if (IsFailure(result)) ran.failed[number] = result;
                                             },
                                         .go_on = [&] { return ran.digests.size() < stop_after; }});
  EXPECT_TRUE(status.ok()) << status;
  return ran;
}

TEST(RandomPlansTest, OneSeedGivesTheSameRunsWhateverTheNumberOfJobs) {
  constexpr uint64_t kPlans = 1 + sut::Cases(5);
  const Ran one = RunAll(OptionsOf(7, kPlans, 1));
  EXPECT_EQ(one.digests.size(), kPlans);
  EXPECT_EQ(one.digests, RunAll(OptionsOf(7, kPlans, 2)).digests);
}

TEST(RandomPlansTest, AGuidedCampaignMutatesPlansAndGivesTheSameRunsWhateverTheNumberOfJobs) {
  const auto run = [](int jobs, bool is_guided) {
    Options options = OptionsOf(7, 150, jobs);
    options.settings.set_profiles("small");
    options.settings.set_guided(is_guided);
    return RunAll(options).digests;
  };
  const auto one = run(1, true);
  EXPECT_EQ(one.size(), 150u);
  EXPECT_EQ(one, run(2, true));
  EXPECT_NE(one, run(2, false));
}

// Returns the digests of the plans from `first` to before `end`.
std::map<uint64_t, uint64_t> RunAimed(uint64_t first, uint64_t end, int jobs, Aim* aim) {
  Options options = OptionsOf(7, end, jobs);
  options.settings.set_profiles("rare");
  std::map<uint64_t, uint64_t> digests;
  const auto done = [&](uint64_t number, const TrialReport& report) { digests[number] = report.result().final_draw(); };
  EXPECT_TRUE(RandomPlans(options).Run({.first = first, .done = done, .go_on = [] { return true; }, .aim = aim}).ok());
  return digests;
}

TEST(RandomPlansTest, ARoundAimsByTheRoundsBeforeItWhereverTheCampaignWasInterrupted) {
  Aim whole;
  const auto digests = RunAimed(253, 260, 2, &whole);
  EXPECT_EQ(whole.round(), 1U);
  for (const uint64_t stop : {255, 256, 258}) {
    Aim aim;
    auto parts = RunAimed(253, stop, 1, &aim);
    parts.merge(RunAimed(stop, 260, 2, &aim));
    EXPECT_EQ(parts, digests) << stop;
  }
  EXPECT_NE(RunAimed(256, 260, 2, nullptr), std::map(digests.find(256), digests.end()));
}

TEST(RandomPlansTest, AnotherSeedGivesOtherRuns) {
  EXPECT_NE(RunAll(OptionsOf(7, 2, 1)).digests, RunAll(OptionsOf(8, 2, 1)).digests);
}

TEST(RandomPlansTest, TheSelfCheckFailsWhenARealClockIsLetIn) {
  Options options = OptionsOf(11, 1, 1);
  options.settings.set_self_check_every(1);
  // Like a real clock, it goes on from one run to the next, but it does so in the same way on every machine.
  uint64_t readings = 0;
  sim::SimulatedSystem leaking(
      {.clock_skew_us = [&readings] { return static_cast<int64_t>(sut::MixBits(++readings) % 50); }});
  options.system = &leaking;
  const Ran ran = RunAll(options);
  ASSERT_EQ(ran.failed.size(), 1u);
  EXPECT_EQ(ran.failed.at(0).verdict(), run::Result::NONDETERMINISTIC);
  EXPECT_EQ(ran.failed.at(0).violations(0).checker(), "self-check");
}

TEST(RandomPlansTest, TheyEndWhenTheyAreToldTo) {
  EXPECT_EQ(RunAll(OptionsOf(5, 1'000, 1), /*stop_after=*/2).digests.size(), 2u);
}

TEST(RandomPlansTest, TheyEndWhenTheirTimeIsOver) {
  const auto start = std::chrono::steady_clock::now();
  const Ran ran = RunAll(OptionsOf(5, 1'000'000, 1), SIZE_MAX, std::chrono::milliseconds(300));
  EXPECT_GE(std::chrono::steady_clock::now() - start, std::chrono::milliseconds(300));
  EXPECT_LT(ran.digests.size(), 1'000'000u);
}

}  // namespace
}  // namespace holdfast::campaign
