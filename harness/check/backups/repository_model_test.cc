// Property: a name that returns to the list or comes late has to restore to a backup that it can stand for.

#include "harness/check/backups/repository_model.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace holdfast::check {
namespace {

using testing::ElementsAre;

// The backup "a" has expired, and "b" is left.
RepositoryModel AfterExpiry() {
  RepositoryModel model(/*has_archive=*/false, /*has_latest=*/true);
  model.OnBackup(1, 1, "a");
  model.OnBackup(2, 2, "b");
  model.OnExpiry(1);
  EXPECT_FALSE(model.OnList({"b"}).has_value());
  return model;
}

std::vector<std::string> OwedAfterList(const std::vector<std::string>& names, RepositoryModel* model) {
  EXPECT_FALSE(model->OnList(names).has_value());
  std::vector<std::string> owed;
  for (const RepositoryModel::Backup& one : model->Restorable()) {
    owed.push_back(one.candidates.empty() ? absl::StrCat(one.name, " is ", one.period)
                                          : absl::StrCat(one.name, " may be ", absl::StrJoin(one.candidates, " or ")));
  }
  return owed;
}

TEST(RepositoryModelTest, ANameThatReturnsHasToRestoreButMayGoAgain) {
  RepositoryModel model = AfterExpiry();
  EXPECT_THAT(OwedAfterList({"a", "b"}, &model), ElementsAre("a may be 1", "b is 2"));
  EXPECT_THAT(OwedAfterList({"b"}, &model), ElementsAre("b is 2"));
}

TEST(RepositoryModelTest, ARestoreTellsWhetherAFailedBackupHasUsedTheNameAgain) {
  for (const uint32_t period : {1, 4}) {
    RepositoryModel model = AfterExpiry();
    model.OnBackup(3, 4, "");
    EXPECT_THAT(OwedAfterList({"a", "b"}, &model), ElementsAre("b is 2", "a may be 1 or 4"));
    model.OnIdentified("a", period);
    model.OnExpiry(1);
    EXPECT_EQ(model.OnList({"a"}).has_value(), period == 1);
  }
}

TEST(RepositoryModelTest, AFailedBackupGetsTheNameThatIsNew) {
  RepositoryModel model = AfterExpiry();
  model.OnBackup(3, 4, "");
  EXPECT_THAT(OwedAfterList({"a", "b", "c"}, &model), ElementsAre("b is 2", "a may be 1 or 4", "c is 4"));
}

TEST(RepositoryModelTest, ABackupThatSucceedsUnderAnOldNameOwesItsOwnMoment) {
  RepositoryModel model = AfterExpiry();
  model.OnBackup(3, 4, "a");
  EXPECT_THAT(OwedAfterList({"a", "b"}, &model), ElementsAre("b is 2", "a is 4"));
}

TEST(RepositoryModelTest, AFailedBackupThatIsListedLateHasToRestoreAndCountsInAnExpiry) {
  RepositoryModel model = AfterExpiry();
  model.OnBackup(3, 4, "");
  EXPECT_THAT(OwedAfterList({"b"}, &model), ElementsAre("b is 2"));
  RepositoryModel failing = model;
  failing.OnBackup(4, 5, "");
  EXPECT_THAT(OwedAfterList({"b", "c"}, &failing), ElementsAre("b is 2", "c may be 4 or 5"));

  model.OnBackup(4, 5, "d");
  model.OnExpiry(2);
  EXPECT_TRUE(RepositoryModel(model).OnList({"d"}).has_value());
  EXPECT_THAT(OwedAfterList({"c", "d"}, &model), ElementsAre("d is 5", "c may be 1 or 2 or 4 or 5"));
}

TEST(RepositoryModelTest, AGuessAboutANameDoesNotEndAnotherPromise) {
  RepositoryModel model = AfterExpiry();
  model.OnBackup(3, 4, "");
  EXPECT_THAT(OwedAfterList({"b"}, &model), ElementsAre("b is 2"));
  model.OnExpiry(1);
  EXPECT_THAT(OwedAfterList({"a"}, &model), ElementsAre("a may be 1 or 4"));
  model.OnIdentified("a", 1);
  EXPECT_TRUE(model.OnList({"a"}).has_value());
}

TEST(RepositoryModelTest, ASecondNameIsNotTakenForThatOfALaterFailedBackup) {
  RepositoryModel model = AfterExpiry();
  model.OnBackup(3, 3, "c");
  EXPECT_THAT(OwedAfterList({"b", "c", "monthly"}, &model),
              ElementsAre("b is 2", "c is 3", "monthly may be 1 or 2 or 3"));
  model.OnBackup(4, 4, "");
  EXPECT_THAT(OwedAfterList({"b", "c", "monthly"}, &model),
              ElementsAre("b is 2", "c is 3", "monthly may be 1 or 2 or 3 or 4"));
}

TEST(RepositoryModelTest, ASecondNameMayMoveOnInAnExpiry) {
  RepositoryModel model = AfterExpiry();
  model.OnBackup(3, 3, "c");
  EXPECT_FALSE(model.OnList({"b", "c", "oldest"}).has_value());
  model.OnIdentified("oldest", 2);
  EXPECT_THAT(model.RestorableWithoutAliases(), testing::SizeIs(2));
  model.OnExpiry(1);
  EXPECT_THAT(OwedAfterList({"c", "oldest"}, &model), ElementsAre("c is 3", "oldest may be 2 or 3"));
}

TEST(RepositoryModelTest, ALinkToAFailedBackupMayMoveOnInAnExpiry) {
  RepositoryModel model = AfterExpiry();
  model.OnBackup(3, 3, "");
  model.OnBackup(4, 4, "d");
  EXPECT_FALSE(model.OnList({"b", "d", "oldest"}).has_value());
  model.OnIdentified("oldest", 3);
  model.OnExpiry(1);
  EXPECT_THAT(OwedAfterList({"d", "oldest"}, &model), ElementsAre("d is 4", "oldest may be 3 or 4"));
}

TEST(RepositoryModelTest, OnlyAFailedBackupMayRenameAnOlderOneAndARestoreHasToShowThat) {
  for (const bool fails : {false, true}) {
    for (const uint32_t period : {2, 3}) {
      RepositoryModel model = AfterExpiry();
      model.OnBackup(3, 3, fails ? "" : "c");
      EXPECT_TRUE(model.OnList({"b.1", "c"}).has_value());
      model.OnIdentified("c", 3);
      model.OnIdentified("b.1", period);
      EXPECT_EQ(model.MayLostBackupsBeRenamed(), fails && period == 2);
    }
  }
}

TEST(RepositoryModelTest, NamesFromAClockDoNotTakeTurns) {
  RepositoryModel model = AfterExpiry();
  model.OnBackup(3, 3, "b");
  EXPECT_FALSE(model.takes_turns());
  model.OnBackup(4, 4, "a");
  EXPECT_TRUE(model.takes_turns());
}

TEST(RepositoryModelTest, AFailedBackupMayHaveMovedTheLastOneAsideAndReplacedIt) {
  RepositoryModel model(/*has_archive=*/false, /*has_latest=*/true);
  model.OnBackup(1, 1, "current");
  EXPECT_THAT(OwedAfterList({"current"}, &model), ElementsAre("current is 1"));
  model.OnBackup(2, 2, "");
  ASSERT_THAT(OwedAfterList({"current", "previous"}, &model), ElementsAre("current is 1", "previous is 2"));
  EXPECT_THAT(model.Restorable()[0].substitutes, ElementsAre(2));
  EXPECT_THAT(model.Restorable()[1].substitutes, ElementsAre(1));
  EXPECT_FALSE(model.reuses_names());
  model.OnBackup(3, 3, "current");
  EXPECT_TRUE(model.reuses_names());
}

TEST(RepositoryModelTest, AllNamesOfAFailedBackupHaveToRestoreAndTheNextOneMayUseThemAgain) {
  RepositoryModel model = AfterExpiry();
  model.OnBackup(3, 3, "");
  EXPECT_THAT(OwedAfterList({"weekly", "c", "b"}, &model), ElementsAre("b is 2", "c is 3", "weekly is 3"));
  model.OnBackup(4, 4, "");
  EXPECT_THAT(OwedAfterList({"c", "b"}, &model), ElementsAre("b is 2", "c may be 3 or 4"));
}

TEST(RepositoryModelTest, TheLastBackupMayOnlyGoForOneThatIsOffered) {
  RepositoryModel model(/*has_archive=*/false, /*has_latest=*/false);
  model.OnBackup(1, 1, "a");
  EXPECT_THAT(OwedAfterList({"a"}, &model), ElementsAre("a is 1"));
  model.OnBackup(2, 2, "");
  model.OnExpiry(1);
  EXPECT_TRUE(RepositoryModel(model).OnList({}).has_value());
  EXPECT_THAT(OwedAfterList({"b"}, &model), ElementsAre("b is 2"));
}

}  // namespace
}  // namespace holdfast::check
