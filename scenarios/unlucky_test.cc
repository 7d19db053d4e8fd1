// Unlucky places strike as they say, and plans can ask what clients can: batches over both halves of a split, changes
// of one field of a schedule, and a leader that steps down.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "harness/cluster/system.h"
#include "harness/plan/plan_text.h"
#include "harness/plan/validate.h"
#include "scenarios/scenario_run.h"

namespace holdfast::scenarios {
namespace {

using testing::Contains;
using testing::HasSubstr;
using testing::IsEmpty;

plan::Plan PlanWithSteps(const std::string& steps) {
  const auto parsed = plan::ParsePlan(R"(format_version: 1 seed: 3 clients: 1 skip_epilogue: true
      shape { nodes: 3 replication_factor: 3 tables: 2 tablets_per_table: 2 tablets_at_start: 1 }
      steps { client { write { mutations { key: "e3203" value: "first" } } } })" +
                                          steps + R"(
      steps { gap_us: 8000000 client { scan { whole_table: true } } })",
                                      "plan");
  EXPECT_TRUE(parsed.ok()) << parsed.status();
  return parsed.ok() ? parsed->plan : plan::Plan();
}

std::string RefusalOfSteps(const std::string& steps) {
  return std::string(plan::Validate(PlanWithSteps(steps), SimulatedSystem()->capabilities(), nullptr).message());
}

run::Result RunSteps(const std::string& steps, const std::string& bug = "") {
  EXPECT_EQ(RefusalOfSteps(steps), "");
  campaign::Trial trial;
  *trial.mutable_plan() = PlanWithSteps(steps);
  if (!bug.empty()) trial.mutable_plan()->add_bugs(bug);
  run::Result result = RunTrialInChild(trial, {.system = SimulatedSystem(), .runner = {.keep_timeline = true}});
  EXPECT_EQ(result.verdict(), bug.empty() ? run::Result::PASS : run::Result::FAIL) << Explain(trial.plan(), result);
  return result;
}

uint64_t HitsOf(const run::Result& result, const std::string& probe) { return result.probes().at(probe); }

constexpr char kCreateStep[] = " steps { gap_us: 100000 snapshot { create { snapshot: 1 tables: 0 } } }";
constexpr char kSplitStep[] = " steps { gap_us: 100000 split { } }";

TEST(UnluckyPlaces, AFaultOfTheDiskStrikesInsideOfThePhaseAtEachHit) {
  const auto run = [](const std::string& when) {
    return RunSteps("steps { when { probe: 'tablet.split.child_begun' target { node: 2 } " + when +
                    " } fault { disk { operation: LINK heal_after_us: 1 } } }" + kSplitStep);
  };
  const run::Result thrice = run("at_once: true times: 3");
  EXPECT_EQ(thrice.counters().disk_operations_struck(), 3U);
  EXPECT_THAT(thrice.pairs(), Contains("tablet.split.child_begun/disk"));
  EXPECT_THAT(thrice.idle_steps(), IsEmpty());
  EXPECT_EQ(run("at_once: true").counters().disk_operations_struck(), 1U);
}

TEST(UnluckyPlaces, ListingsAndLotsAreStruck) {
  const auto struck = [](const std::string& fields) {
    return RunSteps("steps { fault { disk { target { node: 2 } " + fields + " } } }" + kCreateStep)
        .counters()
        .disk_operations_struck();
  };
  EXPECT_EQ(struck("operation: LIST"), 1U);
  EXPECT_GT(struck("lasting: true lots: 2 path_class: TMP"), 1U);
}

TEST(UnluckyPlaces, AnImportIsRestoredOnlyWhenItsSlowCopyHasEnded) {
  const auto restores = [](const std::string& slow_copy_us) {
    return RunSteps(std::string(kCreateStep) + R"(
        steps { gap_us: 1000000 table { export_snapshot { snapshot: 1 number: 1 } } }
        steps { gap_us: 200000 table { import_snapshot { number: 1 snapshot: 9 tables: 1 slow_copy_us: )" +
                    slow_copy_us + R"( } } }
        steps { gap_us: 500000 snapshot { restore { snapshot: 9 restoration: 1 } } })")
        .counters()
        .restores_chaos();
  };
  EXPECT_EQ(restores("100000"), 1U);
  EXPECT_EQ(restores("3000000"), 0U);
}

TEST(UnluckyPlaces, AFaultOfTheDiskWalksThroughThePhaseUntilItIsPastItsEnd) {
  const run::Result result = RunSteps(
      std::string("steps { when { probe: 'tablet.split.child_begun' target { node: 2 } at_once: true times: 100 "
                  "changes_later: 1 } fault { disk { operation: LINK heal_after_us: 1000 } } }") +
      kSplitStep);
  EXPECT_GE(result.counters().disk_operations_struck(), 1U);
  EXPECT_LT(result.counters().disk_operations_struck(), 5U);
}

TEST(UnluckyPlaces, EachCrashComesLaterInThePhase) {
  const run::Result result =
      RunSteps(std::string("steps { when { probe: 'tablet.split.child_begun' target { node: 2 } changes_later: 2 "
                           "times: 3 } fault { crash { restart_after_us: 100000 } } }") +
               kSplitStep);
  EXPECT_EQ(result.counters().probe_crashes_struck(), 3U);
  EXPECT_THAT(result.timeline(), HasSubstr("at change 6 of its disk after probe tablet.split.child_begun"));
  EXPECT_THAT(result.idle_steps(), IsEmpty());
}

TEST(UnluckyPlaces, AStepWaitsForTheHitOfItsOwnTablet) {
  const auto triggers_met = [](const std::string& table) {
    return RunSteps("steps { when { probe: 'tablet.snapshot.begun' of { table: " + table + " } } inspect { } }" +
                    kCreateStep)
        .counters()
        .triggers_met();
  };
  EXPECT_EQ(triggers_met("0"), 1U);
  EXPECT_EQ(triggers_met("1"), 0U);
}

TEST(UnluckyPlaces, MessagesOfOneKindAreLostOrLateOrDoubled) {
  const auto run = [](const std::string& fault) {
    return RunSteps("steps { fault { unlucky_messages { permille: 1000 " + fault +
                    " } } } steps { gap_us: 100000 client { write { mutations { key: 'e3203' value: 'second' } } } }");
  };
  const uint64_t appended = HitsOf(run("kind: 'seal_tablet' effect: LOST"), "raft.log.appended");
  EXPECT_GT(HitsOf(run("kind: 'write' effect: DOUBLED late_us: 500000"), "raft.log.appended"), appended);
  EXPECT_GT(HitsOf(run("kind: 'write' effect: LATE late_us: 4000000"), "raft.log.appended"), appended);
  EXPECT_GT(HitsOf(run("kind: 'write.reply' effect: LOST heal_after_us: 3000000"), "raft.log.appended"), appended);
  EXPECT_EQ(HitsOf(run("kind: 'write' effect: LOST heal_after_us: 3000000"), "raft.log.appended"), appended);
  EXPECT_THAT(RefusalOfSteps("steps { fault { unlucky_messages { kind: 'seal' permille: 1 } } }"),
              HasSubstr("seal_tablet.reply"));
}

TEST(UnluckyPlaces, RepeatedRequestsStandInTheLogAgain) {
  const run::Result repeated =
      RunSteps("steps { gap_us: 1000000 fault { repeated_requests { target { role: LEADER } } } }");
  EXPECT_GT(HitsOf(repeated, "raft.log.appended"), HitsOf(RunSteps(""), "raft.log.appended"));
}

TEST(UnluckyPlaces, AFollowerThatDoesNotHearItsLeaderStandsForElection) {
  const std::string ends = "from { role: LEADER } to { role: FOLLOWER }";
  const run::Result result = RunSteps("steps { gap_us: 100000 fault { one_way_link { " + ends + " } } }");
  EXPECT_GT(HitsOf(result, "raft.election.prevote"), HitsOf(RunSteps(""), "raft.election.prevote"));
}

TEST(UnluckyPlaces, AnyFaultCanStrikeTheNodeAtTheProbe) {
  const std::string fault = "fault { clock { target { role: AT_PROBE } jump_us: 1000 } } }";
  EXPECT_THAT(RunSteps("steps { when { probe: 'tablet.snapshot.renamed' } " + fault + kCreateStep).pairs(),
              Contains("tablet.snapshot.renamed/clock"));
  EXPECT_THAT(RefusalOfSteps("steps { " + fault), HasSubstr("only for the targets of a fault with `when`"));
}

TEST(UnluckyPlaces, OnlyFaultsStrikeAgainAndOnlyThoseOfDisksAtOnce) {
  EXPECT_THAT(RefusalOfSteps("steps { when { probe: 'tablet.closed' times: 2 } inspect { } }"),
              HasSubstr("only for faults"));
  EXPECT_THAT(RefusalOfSteps("steps { when { probe: 'tablet.closed' at_once: true } fault { pause { } } }"),
              HasSubstr("only for faults of disks"));
  EXPECT_THAT(RefusalOfSteps("steps { when { probe: 'tablet.closed' of { table: 2 } } inspect { } }"),
              HasSubstr("table 2 of 2"));
}

// The keys lie in the two halves of the first tablet.
constexpr char kBatchStep[] = R"( steps { gap_us: 1000000 client { write {
    mutations { key: "e58284" value: "v" } mutations { kind: INCREMENT key: "e347" delta: 2 } } } })";

TEST(ClientRequests, ABatchOverBothHalvesIsTakenBeforeTheSplitAndRefusedAfterIt) {
  EXPECT_THAT(RunSteps(std::string(kBatchStep) + kSplitStep).idle_steps(), IsEmpty());
  const run::Result after = RunSteps(std::string(kSplitStep) + kBatchStep);
  ASSERT_EQ(after.idle_steps_size(), 1);
  EXPECT_THAT(after.idle_steps(0).reason(), HasSubstr("the tablet was split"));
}

TEST(ClientRequests, BothHalvesOfSuchABatchAreJudged) {
  RunSteps(std::string(kBatchStep) + kSplitStep, "split-without-flush");
}

TEST(ClientRequests, SuchABatchMustNotBeRefusedForOneHalfAlone) {
  const std::string put = "steps { client { write { mutations { key: 'e347' value: 'text' } } } }";
  EXPECT_THAT(RefusalOfSteps(put + kBatchStep), HasSubstr("which the plan also puts"));
}

TEST(ClientRequests, AChangeOfAScheduleMayNameOneField) {
  const run::Result result = RunSteps(R"(
      steps { schedule { schedule: 1 create { tables: 0 interval_us: 1000000 retention_us: 2000000 } } }
      steps { gap_us: 1000000 schedule { schedule: 1 change { retention_us: 5000000 } } }
      steps { gap_us: 1000000 schedule { schedule: 1 change { interval_us: 6000000 } } }
      steps { gap_us: 1000000 schedule { schedule: 1 change { interval_us: 3000000 } } })");
  ASSERT_EQ(result.idle_steps_size(), 1);
  EXPECT_THAT(result.idle_steps(0).reason(), HasSubstr("have to be kept until the next one"));
}

TEST(ClientRequests, ALeaderStepsDownAndTheMasterFlushes) {
  const run::Result plain = RunSteps("");
  const run::Result result = RunSteps(
      "steps { gap_us: 100000 move { steps_down: true } } steps { maintenance { target { role: MASTER_LEADER } } }");
  EXPECT_EQ(HitsOf(result, "raft.leader.stepped_down"), HitsOf(plain, "raft.leader.stepped_down") + 1);
  EXPECT_EQ(HitsOf(result, "raft.transfer.started"), 0U);
  EXPECT_EQ(HitsOf(result, "tablet.store.flushed"), HitsOf(plain, "tablet.store.flushed") + 1);
}

}  // namespace
}  // namespace holdfast::scenarios
