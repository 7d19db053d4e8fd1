// Properties: a system that has only the core and a catalogue is judged by what its clients see; what a plan asks
// beyond that is listed, and so are the judges that get nothing to judge; a failure of Holdfast's own side is no
// finding.

#include "harness/run/testing/plain_system.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "harness/campaign/findings/minimize_run.h"
#include "harness/campaign/output/result_text.h"
#include "harness/plan/generate/generator.h"
#include "harness/plan/plan_text.h"
#include "harness/run/run_plan.h"
#include "sut/base/testing/cases.h"

namespace holdfast::run {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::IsSupersetOf;
using ::testing::Key;

TEST(PlainSystemTest, RandomPlansPassAndNameWhatNobodyCouldJudge) {
  PlainSystem system;
  for (uint64_t seed = 0; seed < 20; ++seed) {
    const plan::Plan plan = plan::GeneratePlan(seed, plan::DefaultProfile(), system.capabilities());
    const Result result = RunPlan(&system, plan, {});
    ASSERT_EQ(result.verdict(), Result::PASS) << campaign::ViolationsText(result) << plan::PrintPlan(plan);
    EXPECT_GT(result.counters().restores_epilogue(), 0u);
    EXPECT_THAT(result.silent_judges(), IsSupersetOf({"ledger", "replica-agreement", "snapshots", "inventory"}));
  }
}

TEST(PlainSystemTest, ARestoreThatLeavesRowsIsFoundFromRepliesAlone) {
  PlainSystem system(Defect::kRestoreMergesRows);
  int found = 0;
  for (uint64_t seed = 0; seed < 10; ++seed) {
    const Result result = RunPlan(&system, plan::GeneratePlan(seed, plan::DefaultProfile(), system.capabilities()), {});
    if (result.verdict() == Result::FAIL && result.violations(0).checker() == "linearizability") ++found;
  }
  EXPECT_GE(found, 8);
}

constexpr uint64_t kGeneralPlans = 40;

// Returns how many plans of the general profile find the defect with this judge. Stops when they are `enough`.
int FoundByGeneralPlans(Defect defect, const std::string& judge, int enough) {
  PlainSystem system(defect);
  const plan::Profile general = *plan::ProfileNamed("general");
  int found = 0;
  for (uint64_t seed = 0; seed < kGeneralPlans && found < enough; ++seed) {
    const Result result = RunPlan(&system, plan::GeneratePlan(seed, general, system.capabilities()), {});
    if (result.verdict() == Result::FAIL && result.violations(0).checker() == judge) ++found;
  }
  return found;
}

TEST(PlainSystemTest, GeneralPlansFindNothingInARightSystem) {
  PlainSystem system;
  const plan::Profile general = *plan::ProfileNamed("general");
  for (uint64_t seed = 0; seed < sut::Cases(kGeneralPlans); ++seed) {
    const Result result = RunPlan(&system, plan::GeneratePlan(seed, general, system.capabilities()), {});
    EXPECT_EQ(result.verdict(), Result::PASS) << "seed " << seed << "\n" << campaign::ViolationsText(result);
  }
}

TEST(PlainSystemTest, GeneralPlansFindEachDefectWithTheJudgeThatIsMadeForIt) {
  const std::pair<Defect, const char*> defects[] = {
      {Defect::kRestoreLosesShownName, "linearizability"}, {Defect::kWatchRepeats, "watches"},
      {Defect::kOldReadsSeeNewRows, "old-reads"},          {Defect::kRestoreForgetsLeases, "resources"},
      {Defect::kRestoreResetsConsumers, "consumers"},      {Defect::kRefusedWritesTakeEffect, "refused-writes"},
      {Defect::kConditionsAreIgnored, "linearizability"},  {Defect::kRefusesWritesAfterRestart, "liveness"},
  };
  constexpr int kEnough = sut::Cases(2);
  for (const auto& [defect, judge] : defects) EXPECT_EQ(FoundByGeneralPlans(defect, judge, kEnough), kEnough) << judge;
}

TEST(PlainSystemTest, FindingsInOtherSystemsLoseSteps) {
  PlainSystem system(Defect::kRestoreMergesRows, /*is_deterministic=*/false);
  campaign::Trial trial;
  trial.set_cluster(campaign::PROCESSES);
  Result result;
  for (uint64_t seed = 0; seed < 100 && result.verdict() != Result::FAIL; ++seed) {
    *trial.mutable_plan() = plan::GeneratePlan(seed, *plan::ProfileNamed("small"), system.capabilities());
    result = RunPlan(&system, trial.plan(), {});
  }
  ASSERT_EQ(result.verdict(), Result::FAIL);
  const absl::StatusOr<campaign::MinimizedTrial> minimized =
      campaign::MinimizeTrial(trial, result, {.system = &system, .minimize_ms_max = 3'600'000});
  ASSERT_TRUE(minimized.ok()) << minimized.status();
  EXPECT_LE(minimized->trial.plan().steps_size(), 4) << minimized->trial.plan().DebugString();
  EXPECT_TRUE(minimized->is_minimal);
}

TEST(PlainSystemTest, WhatAPlanAsksBeyondTheSystemIsListed) {
  const auto parsed = plan::ParsePlan(R"(
    format_version: 1 seed: 1 clients: 1 shape { nodes: 3 replication_factor: 3 tables: 1 tablets_per_table: 1 }
    steps { client { write { mutations { key: "a" value: "1" } } } }
    steps { fault { partition { side { node: 1 } } } }
    steps { fault { pause { target { node: 2 } } } }
    steps { fault { clock { target { node: 2 } jump_us: 5 } } }
    steps { gap_us: 10000 client { get { key: "a" } } })",
                                      "plan");
  ASSERT_TRUE(parsed.ok()) << parsed.status();
  PlainSystem system;
  const Result result = RunPlan(&system, parsed->plan, {});
  EXPECT_EQ(result.verdict(), Result::PASS) << campaign::ViolationsText(result);
  EXPECT_THAT(result.refused(), Contains(Key("plain has no faults of the network")));
  EXPECT_THAT(result.refused(), Contains(Key("plain has no clock faults")));
  EXPECT_THAT(result.refused(), Contains(Key("pauses")));
}

TEST(PlainSystemTest, DocumentedOldReadsEndWhenAllNodesHaveNoticedTheEndOfTheFaults) {
  const auto parsed = plan::ParsePlan(R"(
    format_version: 1 seed: 1 clients: 1 shape { nodes: 3 replication_factor: 3 tables: 1 tablets_per_table: 1 }
    steps { client { write { mutations { key: "a" value: "1" } } } }
    steps { gap_us: 10000 fault { crash { target { node: 1 } restart_after_us: 10000 } } }
    steps { gap_us: 100000 client { get { key: "a" } } })",
                                      "plan");
  ASSERT_TRUE(parsed.ok()) << parsed.status();
  PlainSystem documented(Defect::kFormerLeaderAnswers);
  const Result right = RunPlan(&documented, parsed->plan, {});
  EXPECT_EQ(right.verdict(), Result::PASS) << campaign::ViolationsText(right);
  PlainSystem wrong(Defect::kFormerLeaderStays);
  const Result found = RunPlan(&wrong, parsed->plan, {});
  ASSERT_EQ(found.verdict(), Result::FAIL);
  EXPECT_EQ(found.violations(0).checker(), "linearizability");
}

TEST(PlainSystemTest, AFailureOfHoldfastsOwnSideIsNoFinding) {
  PlainSystem system(Defect::kConnectionDies);
  const Result result = RunPlan(&system, plan::GeneratePlan(1, plan::DefaultProfile(), system.capabilities()), {});
  EXPECT_EQ(result.verdict(), Result::BROKEN);
  EXPECT_THAT(result.harness_error(), HasSubstr("the connection is gone"));
  EXPECT_TRUE(result.violations().empty()) << campaign::ViolationsText(result);
}

}  // namespace
}  // namespace holdfast::run
