// Property: the first plans of a campaign name each kind of flaw in a recipe, and a right recipe passes all plans.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "harness/plan/drill_calls.h"
#include "harness/plan/generate/drill_plans.h"
#include "harness/plan/validate.h"
#include "harness/run/drill/drill.h"
#include "harness/run/drill/drill_tally.h"
#include "harness/run/drill/testing/model_recipe.h"

namespace holdfast::run {
namespace {

using Flaw = ModelRecipe::Flaw;

constexpr plan::BackupProcedure kWithArchive = {.is_durable = true,
                                                .allows_ddl = true,
                                                .is_recipe = true,
                                                .restores_names = true,
                                                .restores_latest = true,
                                                .restores_times = true,
                                                .archives = true,
                                                .lists = true,
                                                .expires = true,
                                                .has_timelines = true};
constexpr plan::BackupProcedure kOfDumps = {
    .is_recipe = true, .restores_names = true, .restores_latest = true, .expires = true};

struct ModelCampaign {
  std::string code;  // of the first finding
  DrillTally tally;
};

ModelCampaign RunModelCampaign(Flaw flaw, const plan::BackupProcedure& recipe, uint64_t plans,
                               plan::DrillFaults faults = plan::DrillFaults::kDefault) {
  plan::Capabilities system;
  system.cluster_sizes = {1};
  system.objects_max = 1;
  system.abilities = {plan::Ability::kDrills};
  system.backup = recipe;
  ModelCampaign campaign;
  for (uint64_t number = 0; number < plans && campaign.code.empty(); ++number) {
    const plan::Plan plan = plan::GenerateDrillPlan(1, number, faults, system);
    EXPECT_EQ(plan::Validate(plan, system, nullptr), absl::OkStatus());
    ModelRecipe site(flaw, recipe);
    const Result result = RunDrill(plan, {}, &site);
    AddDrillTally(result.drill(), &campaign.tally);
    if (result.verdict() == Result::PASS) continue;
    campaign.code = result.violations().empty() ? Result::Verdict_Name(result.verdict()) : result.violations(0).code();
  }
  return campaign;
}

TEST(RecipeDrillTest, ARightRecipePassesAndMeetsEverySituation) {
  const ModelCampaign campaign = RunModelCampaign(Flaw::kNone, kWithArchive, 300);
  EXPECT_EQ(campaign.code, "");
  for (const DrillTally::Row& row : campaign.tally.situations()) {
    EXPECT_TRUE(row.held() + row.reported() > 0 || row.name() == "under load" ||
                row.why_not().ends_with("durable_restore"))
        << row.name();
  }
  EXPECT_EQ(RunModelCampaign(Flaw::kNone, kOfDumps, 300).code, "");
}

TEST(RecipeDrillTest, ARestoreMayRefuseTheFilesOfAServerThatAFullDiskHasEnded) {
  plan::BackupProcedure recipe = kOfDumps;
  recipe.restores_over_old = true;
  EXPECT_EQ(RunModelCampaign(Flaw::kNone, recipe, 300).code, "");
}

TEST(RecipeDrillTest, NothingHoldsAfterAnExpiryThatNeverWorks) {
  for (const Flaw flaw : {Flaw::kNone, Flaw::kExpiryFails}) {
    ModelCampaign campaign = RunModelCampaign(flaw, kOfDumps, 10);
    EXPECT_EQ(campaign.code, "");
    EXPECT_EQ(RowOf(Situation::kAfterExpiry, &campaign.tally)->held() > 0, flaw == Flaw::kNone);
  }
}

TEST(RecipeDrillTest, AnArchiveNeedsNoTimelines) {
  plan::BackupProcedure recipe = kWithArchive;
  recipe.has_timelines = false;
  EXPECT_EQ(RunModelCampaign(Flaw::kNone, recipe, 100).code, "");
  EXPECT_EQ(RunModelCampaign(Flaw::kArchiverHidesFailures, recipe, 4).code, "restore.latest-lacks-commits");
  EXPECT_EQ(RunModelCampaign(Flaw::kIgnoresTime, recipe, 4).code, "restore.time-is-wrong");
}

TEST(RecipeDrillTest, EachFlawGetsItsCode) {
  for (const auto& [flaw, code] : {std::pair(Flaw::kOffersCutBackups, "backup.offered-but-wrong"),
                                   {Flaw::kLatestTakesCutBackups, "restore.latest-is-wrong"},
                                   {Flaw::kHidesFullDisk, "backup.hides-failure"},
                                   {Flaw::kArchiverHidesFailures, "restore.latest-lacks-commits"},
                                   {Flaw::kExpiryRemovesBases, "backup.spoilt"},
                                   {Flaw::kExpiryRemovesOneMore, "backup.not-offered"},
                                   {Flaw::kKilledExpiryLeavesHalf, "backup.offered-but-wrong"},
                                   {Flaw::kNoSync, "backup.spoilt"},
                                   {Flaw::kIgnoresTime, "restore.time-is-wrong"},
                                   {Flaw::kStaysOnOldTimeline, "restore.latest-lacks-commits"},
                                   {Flaw::kPrintsNoName, "backup.has-no-name"},
                                   {Flaw::kKillBreaksList, "backup.list-fails"}}) {
    EXPECT_EQ(RunModelCampaign(flaw, kWithArchive, 4).code, code) << static_cast<int>(flaw);
  }
}

TEST(RecipeDrillTest, WithoutAListACutFileShowsAsTheLatestState) {
  EXPECT_EQ(RunModelCampaign(Flaw::kLatestTakesCutBackups, kOfDumps, 2).code, "restore.latest-is-wrong");
}

TEST(RecipeDrillTest, DurabilityThatNobodyPromisedIsMeasuredButIsNoFinding) {
  ModelCampaign campaign = RunModelCampaign(Flaw::kNoSync, kOfDumps, 10);
  EXPECT_EQ(campaign.code, "");
  EXPECT_GT(RowOf(Situation::kPowerAfter, &campaign.tally)->failed(), 0U);
  EXPECT_EQ(campaign.tally.objects(0).failed(), 0U);
}

TEST(RecipeDrillTest, HarmByDdlIsAFindingOnlyIfTheRecipeAllowsIt) {
  EXPECT_EQ(RunModelCampaign(Flaw::kBreaksUnderDdl, kWithArchive, 10).code, "backup.hides-failure");
  ModelCampaign campaign = RunModelCampaign(Flaw::kBreaksUnderDdl, kOfDumps, 30);
  EXPECT_EQ(campaign.code, "");
  EXPECT_TRUE(RowOf(Situation::kChanges, &campaign.tally)->is_unpromised());
  EXPECT_GT(RowOf(Situation::kChanges, &campaign.tally)->failed(), 0U);
}

TEST(RecipeDrillTest, PlansWithoutFaultsStillRestoreEveryKindOfTarget) {
  ModelCampaign campaign = RunModelCampaign(Flaw::kOffersCutBackups, kWithArchive, 10, plan::DrillFaults::kNone);
  EXPECT_EQ(campaign.code, "");
  for (const Situation situation : {Situation::kLatest, Situation::kPointInTime, Situation::kAfterExpiry}) {
    EXPECT_GT(RowOf(situation, &campaign.tally)->held(), 0U);
  }
}

// Returns the codes of the findings of a backup and a second step.
std::vector<std::string> CodesAfterBackup(Flaw flaw, plan::Drill::Action action, plan::Drill::Fault fault) {
  plan::Plan plan;
  plan.add_steps()->mutable_drill();
  plan::Drill* drill = plan.add_steps()->mutable_drill();
  drill->set_action(action);
  drill->set_fault(fault);
  ModelRecipe site(flaw, kWithArchive);
  const Result result = RunDrill(plan, {}, &site);
  EXPECT_EQ(result.verdict() == Result::PASS, result.violations().empty());
  std::vector<std::string> codes;
  for (const auto& violation : result.violations()) codes.push_back(violation.code());
  return codes;
}

TEST(RecipeDrillTest, AFailedBackupMayReplaceTheLastOneOnlyIfNamesAreUsedAgain) {
  for (const Flaw flaw : {Flaw::kHasOneName, Flaw::kHasNameOfMinute, Flaw::kHasOneNameAndStaleLock}) {
    EXPECT_THAT(CodesAfterBackup(flaw, plan::Drill::BACKUP, plan::Drill::KILL), testing::IsEmpty());
  }
  EXPECT_THAT(CodesAfterBackup(Flaw::kKillOverwritesLastBackup, plan::Drill::BACKUP, plan::Drill::KILL),
              testing::ElementsAre("backup.spoilt"));
}

TEST(RecipeDrillTest, TheNextBackupDoesNotHideWhatAFaultHasDone) {
  plan::Plan plan;
  for (int i = 0; i < 4; ++i) plan.add_steps()->mutable_drill();
  plan.mutable_steps(2)->mutable_drill()->set_fault(plan::Drill::KILL);
  ModelRecipe site(Flaw::kKillSpoilsFirstBackupUntilNext, kOfDumps);
  const Result result = RunDrill(plan, {}, &site);
  ASSERT_EQ(result.violations_size(), 1);
  EXPECT_EQ(result.violations(0).code(), "backup.spoilt");
}

TEST(RecipeDrillTest, TheBackupOnWhichWorkGoesOnIsNotAbandoned) {
  EXPECT_THAT(CodesAfterBackup(Flaw::kRefusesReplayAfterRestore, plan::Drill::RESTORE_AND_GO_ON, plan::Drill::NO_FAULT),
              testing::ElementsAre("restore.latest-is-wrong"));
}

plan::Drill::Call CallOf(const std::string& operation, const std::string& shape, uint64_t count,
                         bool is_short = false) {
  plan::Drill::Call call;
  call.set_operation(operation);
  call.set_shape(shape);
  call.set_nth(count);
  call.set_is_short(is_short);
  return call;
}

TEST(DrillCallsTest, AFaultStrikesOnlyWhereItCanAndMostlyTheSamePlaceAgain) {
  std::vector calls = {CallOf("create", "f", 1), CallOf("append", "f", 700), CallOf("append", "f", 2, true),
                       CallOf("rename", "g", 1), CallOf("read", "g", 9)};
  std::vector more = calls;
  more.insert(more.begin(), CallOf("mkdir", "d", 1));
  int same = 0;
  plan::Step step;
  step.mutable_drill()->set_at_permille(1000);
  for (uint64_t salt = 0; salt < 100; ++salt) {
    step.set_salt(salt);
    const auto choose = [&step](plan::Drill::Fault fault, const std::vector<plan::Drill::Call>& counted) {
      return plan::ChooseCall(step, fault, counted).value_or(plan::Drill::Call());
    };
    EXPECT_EQ(choose(plan::Drill::LAST_WRITE, calls).nth(), 2U);
    EXPECT_EQ(choose(plan::Drill::FULL_DISK, calls).operation(), "append");
    EXPECT_NE(choose(plan::Drill::KILL, calls).operation(), "read");
    same += plan::KindText(choose(plan::Drill::KILL, calls)) == plan::KindText(choose(plan::Drill::KILL, more)) ? 1 : 0;
  }
  EXPECT_GT(same, 80);
  EXPECT_FALSE(plan::ChooseCall(step, plan::Drill::KILL, {calls.back()}).has_value());
}

}  // namespace
}  // namespace holdfast::run
