// Properties: every point of a small plan is tried and strikes; a cluster that keeps its word passes; one that does not
// is found, and the finding replays.

#include "harness/campaign/search/enumerate.h"

#include <gtest/gtest.h>

#include <set>

#include "harness/campaign/output/result_text.h"
#include "harness/campaign/workers/isolated.h"
#include "harness/plan/plan_text.h"
#include "harness/sim/simulated_system.h"

namespace holdfast::campaign {
namespace {

System* UnauditedSystem() {
  static auto* const kSystem = new sim::SimulatedSystem({.audits = false});
  return kSystem;
}

using Findings = std::vector<std::pair<Trial, run::Result>>;

Options TwoJobs() {
  Options options;
  options.system = UnauditedSystem();
  options.pool.jobs = 2;
  return options;
}

EnumerationSummary EnumerateAll(const plan::Plan& plan, const EnumerateOptions& points, Findings* findings,
                                const Options& options = TwoJobs()) {
  const absl::StatusOr<EnumerationSummary> summary =
      Enumerate(plan, points, options,
                [&](const Trial& trial, const run::Result& result) { findings->emplace_back(trial, result); });
  EXPECT_TRUE(summary.ok()) << summary.status();
  return summary.value_or(EnumerationSummary());
}

// Of a cluster that keeps its word.
EnumerationSummary EnumerateGood(const plan::Plan& plan, const EnumerateOptions& points) {
  Findings findings;
  EnumerationSummary summary = EnumerateAll(plan, points, &findings);
  for (const auto& [trial, result] : findings) {
    ADD_FAILURE() << CrashPointText(trial.crash_point()) << "\n" << ViolationsText(result);
  }
  return summary;
}

void ExpectReplays(const Findings& findings) {
  ASSERT_FALSE(findings.empty());
  const auto& [trial, result] = findings.front();
  const absl::StatusOr<TrialReport> again = RunIsolated(trial, {.system = UnauditedSystem()}, {});
  ASSERT_TRUE(again.ok()) << again.status();
  EXPECT_TRUE(SameFailure(again->result(), result));
  EXPECT_EQ(again->result().history_digest(), result.history_digest());
}

// One node, one row, one snapshot: few points, and all kinds of them.
plan::Plan TinyPlan() {
  const absl::StatusOr<plan::ParsedPlan> parsed = plan::ParsePlan(R"(
    format_version: 1
    seed: 5
    shape { nodes: 1 replication_factor: 1 tables: 1 tablets_per_table: 1 }
    options { flush_after_entries: 1 }
    clients: 1
    skip_epilogue: true
    steps { gap_us: 50000 salt: 1 client { write { mutations { key: "a" value: "v1" } } } }
    steps { gap_us: 50000 salt: 2 snapshot { create { snapshot: 1 tables: 0 } } }
    steps { gap_us: 900000 salt: 3 client { scan { } } }
  )",
                                                                  "tiny");
  EXPECT_TRUE(parsed.ok()) << parsed.status();
  return parsed->plan;
}

TEST(EnumerateTest, EveryPointIsTriedAndStrikesAndTheClusterPasses) {
  const EnumerationSummary summary = EnumerateGood(TinyPlan(), {});
  ASSERT_EQ(summary.points.size(), 1u);
  EXPECT_GT(summary.points[0].mutations(), 10u);
  EXPECT_GT(summary.points[0].probes(), 5u);
  EXPECT_EQ(summary.total, 2 * (summary.points[0].mutations() + summary.points[0].probes()));
  EXPECT_EQ(summary.tried, summary.total);
  EXPECT_EQ(summary.struck, summary.total);
  EXPECT_TRUE(summary.not_struck.empty());
}

TEST(EnumerateTest, APlantedBugOfDurabilityIsFoundAndItsPointReplays) {
  plan::Plan plan = TinyPlan();
  plan.add_bugs("no-parent-fsync-after-rename");
  Findings findings;
  EnumerateAll(plan, {.kinds = {fault::Crash::POWER_LOSS}}, &findings);
  ExpectReplays(findings);
}

TEST(EnumerateTest, AStopLeavesTheRestUntried) {
  Options options = TwoJobs();
  uint64_t done = 0;
  options.on_progress = [&done](const Progress::State& state) { done = state.done; };
  options.should_stop = [&done] { return done >= 5; };
  Findings findings;
  const EnumerationSummary summary = EnumerateAll(TinyPlan(), {}, &findings, options);
  EXPECT_GE(summary.tried, 5u);
  EXPECT_LT(summary.tried, summary.total);
}

TEST(EnumerateTest, EveryFileSystemOperationFailsOnceAndTheClusterRecovers) {
  const EnumerationSummary summary = EnumerateGood(TinyPlan(), {.points = PointSet::kFails});
  ASSERT_EQ(summary.points.size(), 1u);
  EXPECT_GT(summary.points[0].reads(), 0u);
  EXPECT_EQ(summary.total, summary.points[0].mutations() + summary.points[0].reads());
  EXPECT_EQ(summary.struck, summary.total);
}

TEST(EnumerateTest, ANodeDiesBeforeEveryMessageAndTheClusterRecovers) {
  const EnumerationSummary summary = EnumerateGood(TinyPlan(), {.points = PointSet::kDeliveries});
  ASSERT_EQ(summary.points.size(), 1u);
  EXPECT_GT(summary.points[0].deliveries(), 4u);
  EXPECT_EQ(summary.total, 2 * summary.points[0].deliveries());
  EXPECT_EQ(summary.struck, summary.total);
}

TEST(EnumerateTest, OnlyEveryTenthPointIsTriedIfAskedFor) {
  const EnumerationSummary summary = EnumerateGood(TinyPlan(), {.every = 10});
  ASSERT_EQ(summary.points.size(), 1u);
  const uint64_t points = 2 * (summary.points[0].mutations() + summary.points[0].probes());
  EXPECT_EQ(summary.total, (points + 9) / 10);
  EXPECT_EQ(summary.struck, summary.total);
}

TEST(EnumerateTest, PairsOfCrashesStrikeAndTheClusterRecovers) {
  const EnumerationSummary summary = EnumerateGood(TinyPlan(), {.points = PointSet::kPairs, .pairs = 60});
  EXPECT_EQ(summary.tried, 60u);
  EXPECT_GT(summary.struck, 30u);
}

// The death between a rename and its fsync is harmless as long as power stays: it takes the loss of it soon after.
TEST(EnumerateTest, APairOfCrashesFindsWhatNoSingleOneOfItsKindsDoes) {
  plan::Plan plan = TinyPlan();
  plan.add_bugs("no-parent-fsync-after-rename");
  Findings single;
  EnumerateAll(plan, {.kinds = {fault::Crash::PROCESS_DEATH}}, &single);
  EXPECT_TRUE(single.empty());
  Findings pairs;
  EnumerateAll(plan, {.points = PointSet::kPairs, .pairs = 300}, &pairs);
  ExpectReplays(pairs);
}

TEST(EnumerateTest, EveryWriteIsTornOnceAndTheClusterRecovers) {
  const EnumerationSummary summary = EnumerateGood(TinyPlan(), {.points = PointSet::kTorn});
  EXPECT_GT(summary.total, 4u);
  ASSERT_EQ(summary.points.size(), 1u);
  EXPECT_EQ(summary.total, 2 * summary.points[0].writes());
  EXPECT_EQ(summary.struck, summary.total);
}

}  // namespace
}  // namespace holdfast::campaign
