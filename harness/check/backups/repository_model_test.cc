// Property: a name that returns to the list has to restore, and may hold the data that it held before.

#include "harness/check/backups/repository_model.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"

namespace holdfast::check {
namespace {

using testing::ElementsAre;

// The backup "a" has expired, and "b" is left.
RepositoryModel AfterExpiry() {
  RepositoryModel model(/*has_archive=*/false);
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
    owed.push_back(
        absl::StrCat(one.name, one.returned_from ? " from " : " of ", one.returned_from.value_or(one.period)));
  }
  return owed;
}

TEST(RepositoryModelTest, ANameThatReturnsHasToRestoreButMayGoAgain) {
  RepositoryModel model = AfterExpiry();
  EXPECT_THAT(OwedAfterList({"a", "b"}, &model), ElementsAre("a from 1", "b of 2"));
  EXPECT_THAT(OwedAfterList({"b"}, &model), ElementsAre("b of 2"));
}

TEST(RepositoryModelTest, AfterAFailedBackupItMayBeTheOldOrTheNewOne) {
  RepositoryModel model = AfterExpiry();
  model.OnBackup(3, 4, "");
  EXPECT_THAT(OwedAfterList({"a", "b"}, &model), ElementsAre("b of 2", "a from 1"));
  model.OnExpiry(1);
  EXPECT_THAT(OwedAfterList({"a"}, &model), ElementsAre("a from 1"));
}

TEST(RepositoryModelTest, AFailedBackupGetsTheNameThatIsNew) {
  RepositoryModel model = AfterExpiry();
  model.OnBackup(3, 4, "");
  EXPECT_THAT(OwedAfterList({"c", "b", "a"}, &model), ElementsAre("a from 1", "b of 2", "c of 4"));
}

TEST(RepositoryModelTest, ABackupThatSucceedsUnderAnOldNameOwesItsOwnMoment) {
  RepositoryModel model = AfterExpiry();
  model.OnBackup(3, 4, "a");
  EXPECT_THAT(OwedAfterList({"a", "b"}, &model), ElementsAre("b of 2", "a of 4"));
}

}  // namespace
}  // namespace holdfast::check
