// Property: what a backup command does to the original, and what a restore does to a group, is excused only as the
// header of the checker says. Messages have true counts, and show the place at which two values differ.

#include "harness/check/backups/drill_judge.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "harness/check/backups/shown_values.h"

namespace holdfast::check {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;

ObjectId RowId(const std::string& table, const std::string& key = "") { return {"row", "table " + table, key}; }
ObjectValue GroupValue(const std::string& fingerprint) {
  return {.text = "", .is_group = true, .fingerprint = fingerprint};
}

// The table `sample` is Holdfast's, and the user has loaded the table `log`.
class DrillJudgeTest : public testing::Test {
 protected:
  using Change = std::function<void(DatabaseState*)>;

  // Returns a change that gives the rows of the table this one difference.
  Change RowsWith(const std::string& table, ObjectDifference member) {
    const std::string fingerprint = std::to_string(members_.size());
    member.id = RowId(table, "id=7");
    member.group_size = 100'000;
    members_[fingerprint] = {member};
    return [=](DatabaseState* state) { (*state)[RowId(table)] = GroupValue(fingerprint); };
  }
  // Returns the code of the violation of a backup that makes this change.
  std::string BackUp(
      const Change& change = [](DatabaseState*) {}, bool is_in_doubt = false) {
    BackupSeen seen{.before = original_, .is_in_doubt = is_in_doubt};
    change(&original_);
    seen.after = original_;
    const std::optional<Violation> violation = judge_.OnPeriod(seen);
    return violation ? violation->code : "";
  }
  DrillJudge::Comparison Restore(const Change& change) {
    DatabaseState restored = original_;
    change(&restored);
    return judge_.Compare({.period = judge_.periods()}, restored);
  }
  std::string SentenceOf(const Change& change) {
    const std::optional<Violation> violation = Restore(change).violation;
    return violation ? violation->summary : "";
  }

  const ObjectId layout_ = {"layout", "table sample", ""};
  const ObjectId countdown_ = {"sequence", "", "countdown"};
  DatabaseState original_ = {{{"table", "", "sample"}, {}},
                             {{"table", "", "log"}, {}},
                             {layout_, {"security=on\nforced=on"}},
                             {countdown_, {.text = "-900", .is_position = true, .descends = true}},
                             {RowId("sample"), GroupValue("of sample")},
                             {RowId("log"), GroupValue("of log")}};
  std::map<std::string, std::vector<ObjectDifference>> members_;  // by the fingerprint that was seen
  DrillJudge judge_{{{"table", "tables"}, {"row", "rows"}, {"role", "roles", "outside --covers"}},
                    {"table log"},
                    [this](const ObjectDifference& group) {
                      return group.seen ? members_[group.seen->fingerprint] : std::vector<ObjectDifference>();
                    }};
  const ObjectDifference added_ = {{}, std::nullopt, ObjectValue{"new"}};
  const ObjectDifference changed_ = {{}, ObjectValue{"old"}, ObjectValue{"new"}};
  const ObjectDifference missing_ = {{}, ObjectValue{"old"}, std::nullopt};
};

TEST_F(DrillJudgeTest, ABackupMayNotChangeWhatIsNotItsOwn) {
  EXPECT_EQ(BackUp(RowsWith("sample", changed_)), "backup.changes-data");
  EXPECT_EQ(BackUp(RowsWith("sample", added_)), "backup.changes-data");
  EXPECT_EQ(BackUp(RowsWith("log", changed_)), "backup.changes-data");
  EXPECT_EQ(BackUp(RowsWith("log", missing_)), "backup.destroys-data");
  EXPECT_EQ(BackUp([this](DatabaseState* state) { (*state)[layout_].text = "security=off"; }), "backup.changes-data");
  EXPECT_EQ(BackUp([](DatabaseState* state) { (*state)[{"trigger", "table log", "t"}] = {}; }), "backup.changes-data");
}

TEST_F(DrillJudgeTest, ATransactionInDoubtExcusesOnlyWhatTransactionsWrite) {
  EXPECT_EQ(BackUp(RowsWith("sample", changed_), /*is_in_doubt=*/true), "backup.changes-data");
}

TEST_F(DrillJudgeTest, ANativeCommandThatWasNotSeenIsInABackupWhollyOrNotAtAll) {
  const ObjectId index = {"index", "table sample", "by_a"};
  BackupSeen seen{.before = original_, .has_unseen_change = true};
  original_[layout_].text = "with the column a";
  original_[index] = {};
  seen.after = original_;
  EXPECT_FALSE(judge_.OnPeriod(seen));
  EXPECT_EQ(SentenceOf([](DatabaseState*) {}), "");
  EXPECT_EQ(SentenceOf([&seen](DatabaseState* state) { *state = seen.before; }), "");
  EXPECT_NE(SentenceOf([&index](DatabaseState* state) { state->erase(index); }), "");
}

TEST_F(DrillJudgeTest, ANativeCommandThatWasNotSeenIsNotCreditedWithWhatTheBackupWrites) {
  const ObjectId own = {"row", "table own", "1"};
  BackupSeen seen{.before = original_, .has_unseen_change = true};
  original_[own] = {"first"};
  RowsWith("log", changed_)(&original_);
  seen.after = original_;
  const std::optional<Violation> harm = judge_.OnPeriod(seen);
  EXPECT_EQ(harm ? harm->code : "", "backup.changes-data");
  EXPECT_EQ(BackUp([&own](DatabaseState* state) { (*state)[own].text = "second"; }), "");
}

TEST_F(DrillJudgeTest, ABackupMayAddToALogAndDoWhatItLikesWithItsOwn) {
  EXPECT_EQ(BackUp(RowsWith("log", added_)), "");
  EXPECT_EQ(BackUp(RowsWith("log", missing_)), "");  // It is the row that it has added.
  EXPECT_EQ(BackUp([](DatabaseState* state) { (*state)[{"table", "", "own"}] = {}; }), "");
  EXPECT_EQ(BackUp([](DatabaseState* state) { state->erase({"table", "", "own"}); }), "");
  EXPECT_THAT(judge_.WrittenByCommand(), ElementsAre("table log", "table own"));
}

TEST_F(DrillJudgeTest, ALogExcusesNoMoreRowsThanTheBackupHasWritten) {
  EXPECT_EQ(BackUp(RowsWith("log", added_)), "");
  EXPECT_EQ(SentenceOf(RowsWith("log", added_)), "");
  ObjectDifference two = added_;
  two.more = 1;
  EXPECT_THAT(SentenceOf(RowsWith("log", two)), HasSubstr("that it did not have"));
}

TEST_F(DrillJudgeTest, ANewPartOfAMemberIsNoNewObject) {
  BackUp();
  EXPECT_NE(SentenceOf(RowsWith("that is not listed", added_)), "");
  EXPECT_EQ(BackUp(RowsWith("that is not listed", added_)), "backup.changes-data");
}

TEST_F(DrillJudgeTest, WhatLiesOutsideTheScopeCountsOnlyInTheOriginal) {
  const ObjectId role = {"role", "", "app"};
  const Change drop = [&role](DatabaseState* state) { state->erase(role); };
  original_[role] = {};
  BackUp();
  EXPECT_EQ(SentenceOf(drop), "");
  EXPECT_FALSE(Restore(drop).compared.contains("role"));
  EXPECT_EQ(BackUp(drop), "backup.destroys-data");
}

TEST_F(DrillJudgeTest, TheCountsOfAGroupAreTrue) {
  BackUp();
  ObjectDifference many = missing_;
  many.more = 4'999;
  EXPECT_THAT(SentenceOf(RowsWith("log", many)), testing::ContainsRegex("lacks 5,?000 of its 100,?000 rows"));
  EXPECT_THAT(SentenceOf(RowsWith("log", added_)), HasSubstr("that it did not have"));
}

TEST_F(DrillJudgeTest, AGroupWhoseMembersAreEqualIsEqual) {
  BackUp();
  EXPECT_EQ(SentenceOf([](DatabaseState* state) { (*state)[RowId("log")] = GroupValue("spelt otherwise"); }), "");
}

TEST_F(DrillJudgeTest, AKnownDefectIsAWarningInTheSampleAndAFindingInTheUsersData) {
  BackUp();
  ObjectDifference rounded = changed_;
  rounded.defect = "it rounds";
  const DrillJudge::Comparison of_sample = Restore(RowsWith("sample", rounded));
  EXPECT_FALSE(of_sample.violation);
  EXPECT_THAT(of_sample.defects, ElementsAre("it rounds"));
  EXPECT_THAT(Restore(RowsWith("log", rounded)).violation.value_or(Violation("restore.too-old", {})).evidence,
              Contains("your data meets a known defect: it rounds"));
}

TEST_F(DrillJudgeTest, ADescendingSequenceMayOnlyBeLower) {
  BackUp();
  EXPECT_EQ(SentenceOf([this](DatabaseState* state) { (*state)[countdown_].text = "-932"; }), "");
  EXPECT_THAT(SentenceOf([this](DatabaseState* state) { (*state)[countdown_].text = "0"; }),
              HasSubstr("it was at -900"));
}

TEST_F(DrillJudgeTest, AFingerprintCountsInPlaceOfTheText) {
  original_[layout_].fingerprint = "1";
  BackUp();
  EXPECT_EQ(SentenceOf([this](DatabaseState* state) { (*state)[layout_].text = "spelt otherwise"; }), "");
  EXPECT_THAT(SentenceOf([this](DatabaseState* state) {
                (*state)[layout_] = {.text = "security=on\nforced=off", .fingerprint = "2"};
              }),
              HasSubstr("is forced=off after the restore; it was forced=on"));
}

TEST(ShownValues, LongOnesAreShownWhereTheyDiffer) {
  std::string padding;
  for (int i = 0; i < 300; ++i) padding += "é";
  const auto [one, other] = ShownApart(padding + " a + b * 2 " + padding, padding + " (a + b) * 2 " + padding);
  EXPECT_THAT(one, testing::AllOf(testing::StartsWith("...é"), HasSubstr(" a + b * 2 "), testing::EndsWith("é...")));
  EXPECT_THAT(other, HasSubstr(" (a + b) * 2 "));
  EXPECT_LT(other.size(), 220U);
}

}  // namespace
}  // namespace holdfast::check
