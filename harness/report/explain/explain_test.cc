// Explanations of planted bugs, whose causes are known.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "harness/plan/plan_text.h"
#include "harness/report/explain/contrast.h"
#include "harness/report/explain/explanation.h"
#include "harness/report/explain/objects.h"
#include "harness/sim/simulated_system.h"

namespace holdfast::report {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

sim::SimulatedSystem* TestSystem() {
  static sim::SimulatedSystem system;
  return &system;
}

campaign::Trial TrialOf(const std::string& bug) {
  const auto plan = plan::LoadPlan(std::string(HOLDFAST_BUG_PLANS) + "/" + bug + ".plan", TestSystem()->capabilities());
  EXPECT_TRUE(plan.ok()) << plan.status();
  campaign::Trial trial;
  if (plan.ok()) *trial.mutable_plan() = *plan;
  return trial;
}

TEST(ObjectsTest, AreNamedOnceAndAsWholeWords) {
  EXPECT_THAT(ObjectsIn("key \"a b\" of tablet 0 on node 12, node 12, subnode 3, snapshots"),
              ElementsAre("key \"a b\"", "node 12", "tablet 0"));
  EXPECT_TRUE(Names("create snapshot 4 of table 0", "snapshot 4"));
  EXPECT_FALSE(Names("create snapshot 41 of table 0", "snapshot 4"));
  EXPECT_TRUE(Names("put \"a\" = \"1\"", "key \"a\""));
}

TEST(ContrastTest, NamesTheProbesAndTheOrderThatOnlyFailingRunsHave) {
  run::Result failing;
  for (const char* probe : {"link", "flush", "crash"}) failing.add_first_probes(probe);
  run::Result passing;
  for (const char* probe : {"flush", "check", "link", "restore"}) passing.add_first_probes(probe);
  EXPECT_THAT(
      DifferencesOf({&failing, &failing, &failing}, {&passing, &passing, &passing}),
      ElementsAre("Only the failing continuations reached crash.", "Only the passing continuations reached check.",
                  "link came before flush in all failing continuations, and after it in all passing ones."));
  EXPECT_THAT(DifferencesOf({&failing, &failing}, {&passing, &passing, &passing}), IsEmpty()) << "two runs are too few";
}

TEST(ExplainTest, ACheckpointWithoutFlushIsDecidedWhileTheSnapshotIsMade) {
  // With so little time, every machine tries the least number of continuations.
  const auto explanation =
      Explain(TrialOf("checkpoint-without-flush"), {.runs = {.system = TestSystem()}, .shares_ms = 1});
  ASSERT_TRUE(explanation.ok()) << explanation.status();
  EXPECT_THAT(explanation->story, AllOf(HasSubstr("put \"a\""), HasSubstr("create snapshot 4"), HasSubstr("node 1")));
  ASSERT_EQ(explanation->steps.size(), 2u);
  EXPECT_THAT(explanation->steps[0].without, HasSubstr("passes"));
  EXPECT_THAT(explanation->steps[1].without, HasSubstr("passes"));
  const std::string text = ExplanationText(*explanation);
  EXPECT_THAT(text, HasSubstr("tablet.snapshot.linked")) << "the event in which it happens is named";
  EXPECT_THAT(text, HasSubstr("from the first event to the last"));
}

TEST(ExplainTest, TheSentenceNamesEachStepWithoutWhichTheRunPasses) {
  // The evidence of the first one names neither of its faults, and that of the other one no export.
  for (const char* bug : {"older-term-committed-by-counting", "import-pairs-by-position"}) {
    const auto explanation = Explain(TrialOf(bug), {.runs = {.system = TestSystem()}, .shares_ms = 0});
    ASSERT_TRUE(explanation.ok()) << explanation.status();
    size_t needed = 0;
    for (const StepEffect& effect : explanation->steps) {
      if (effect.without.find("the run passes") == std::string::npos) continue;
      ++needed;
      const std::string what = effect.step.substr(effect.step.starts_with("client") ? effect.step.find(": ") + 2 : 0);
      EXPECT_THAT(explanation->story, HasSubstr(what));
    }
    EXPECT_GT(needed, 1u) << bug;
  }
}

TEST(ExplainTest, KeysAndValuesMayBeAnyBytes) {
  campaign::Trial trial = TrialOf("checkpoint-without-flush");
  for (plan::Step& step : *trial.mutable_plan()->mutable_steps()) {
    if (!step.client().has_write()) continue;
    step.mutable_client()->mutable_write()->mutable_mutations(0)->set_value("\377\xe6\x9d");
  }
  const auto explanation = Explain(trial, {.runs = {.system = TestSystem()}, .shares_ms = 0});
  ASSERT_TRUE(explanation.ok()) << explanation.status();
  EXPECT_EQ(explanation->report.result().verdict(), run::Result::FAIL);
  EXPECT_THAT(explanation->story, AllOf(HasSubstr(R"(= "\xff\xe6\x9d")"), HasSubstr("create snapshot 4")));
}

TEST(ExplainTest, DamageThatOnlyACrashBringsToLightIsDecidedBeforeTheCrash) {
  const campaign::Trial trial = TrialOf("metadata-not-synced");
  const campaign::Options options{.system = TestSystem()};
  const auto failing = RecordFailure(trial, options);
  ASSERT_TRUE(failing.ok()) << failing.status();
  const auto decision = FindDecision(trial, *failing, options);
  ASSERT_TRUE(decision.ok()) << decision.status();
  EXPECT_EQ(decision->shown_by, Continuation::Way::kPowerLossEnd);
  const auto truth =
      LastPrevention(Continuation::Way::kBugsEnd, static_cast<int64_t>(failing->events()), trial, *failing, options);
  ASSERT_TRUE(truth.ok()) << truth.status();
  EXPECT_GE(*truth, decision->first_event);
  EXPECT_LE(*truth, decision->last_event);
}

TEST(ExplainTest, APlanThatPassesIsNotExplained) {
  campaign::Trial trial = TrialOf("checkpoint-without-flush");
  trial.mutable_plan()->clear_bugs();
  EXPECT_TRUE(absl::IsNotFound(Explain(trial, {.runs = {.system = TestSystem()}}).status()));
}

}  // namespace
}  // namespace holdfast::report
