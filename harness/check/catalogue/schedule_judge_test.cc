// Each promise of a schedule is broken once, beside the nearest history that keeps it.

#include "harness/check/catalogue/schedule_judge.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace holdfast::check {
namespace {

class ScheduleJudgeTest : public testing::Test {
 protected:
  using Op = CatalogueOperation;
  static constexpr int64_t kSecond = 1'000'000;
  static constexpr Op::Scheduled kFirst{101, 1, CatalogueState::kComplete, true};
  static constexpr Op::Scheduled kSecondMade{102, 1, CatalogueState::kComplete, true};
  static constexpr Op::Scheduled kFirstGone{101, 1, CatalogueState::kDeleted, true};

  // Schedule 1 keeps its snapshots for 20 s, and has one at 3 s.
  ScheduleJudgeTest() {
    SetRetention(Op::Kind::kCreateSchedule, 1, 20);
    List(2, {});
    List(3, {kFirst});
  }

  Op& Add(Op::Kind kind, int64_t at_s, uint32_t schedule, RefusalReason refusal = RefusalReason::kNone) {
    Op& op = history_.emplace_back();
    op.kind = kind;
    op.outcome = refusal == RefusalReason::kNone ? history::Outcome::kOk : history::Outcome::kFail;
    op.refusal = refusal;
    op.invoke = op.invoke_us = at_s * kSecond;
    op.complete = op.complete_us = op.invoke + 1;
    op.schedule = schedule;
    op.snapshot = kAnySnapshot;
    op.tables = {0};
    return op;
  }
  void SetRetention(Op::Kind kind, int64_t at_s, int64_t retention_s) {
    Op& op = Add(kind, at_s, 1);
    op.interval_us = kSecond;
    op.retention_us = retention_s * kSecond;
  }
  Op& List(int64_t at_s, std::vector<Op::Scheduled> scheduled) {
    Op& op = Add(Op::Kind::kList, at_s, 0);
    op.schedules = {1};
    op.scheduled = std::move(scheduled);
    return op;
  }
  // Judges the history, and takes its last operation back.
  std::string Verdict(std::optional<int64_t> clock_error_us = 0) {
    const std::vector<Violation> found = CheckSchedules(history_, clock_error_us);
    history_.pop_back();
    return found.empty() ? "" : found.front().summary;
  }
  bool MayRefuse(int64_t at_s, int64_t moment_s, std::optional<int64_t> clock_error_us = 0) {
    Add(Op::Kind::kRestore, at_s, 1, RefusalReason::kOutsideHistory).moment_us = moment_s * kSecond;
    return Verdict(clock_error_us).empty();
  }

  CatalogueHistory history_;
};

TEST_F(ScheduleJudgeTest, MomentsSinceTheFirstSnapshotAndWithinTheRetentionArePromised) {
  EXPECT_FALSE(MayRefuse(10, 4));
  EXPECT_TRUE(MayRefuse(10, 2));
  EXPECT_TRUE(MayRefuse(10, 11));
  EXPECT_TRUE(MayRefuse(30, 9));
  EXPECT_TRUE(MayRefuse(10, 4, 2 * kSecond));
  EXPECT_TRUE(MayRefuse(10, 4, std::nullopt));
  SetRetention(Op::Kind::kChangeSchedule, 8, 60);
  EXPECT_FALSE(MayRefuse(30, 9));
  EXPECT_TRUE(MayRefuse(30, 7));
}

TEST_F(ScheduleJudgeTest, ARestoreLosesOnlyTheMomentsWhileItRuns) {
  Add(Op::Kind::kRestore, 6, 1).restoration = 1;
  List(8, {kFirst}).restorations = {{1, CatalogueState::kRestored, kFirst.number}};
  EXPECT_FALSE(MayRefuse(12, 5));
  EXPECT_TRUE(MayRefuse(12, 7));
  EXPECT_FALSE(MayRefuse(12, 9));
}

TEST_F(ScheduleJudgeTest, ARefusalOverAFailedSnapshotNeedsOne) {
  Add(Op::Kind::kRestore, 6, 1, RefusalReason::kNotComplete);
  List(7, {kFirst, kSecondMade});
  EXPECT_THAT(Verdict(), testing::HasSubstr("refuses to restore"));
  List(7, {kFirst, {102, 1, CatalogueState::kFailed, false}});
  EXPECT_EQ(Verdict(), "");
}

TEST_F(ScheduleJudgeTest, AScheduleExistsUntilItIsDeletedAndGuardsItsTables) {
  List(5, {kFirst}).schedules.clear();
  EXPECT_EQ(Verdict(), "schedule 1 is missing in a list");
  Add(Op::Kind::kDropTable, 5, 0);
  EXPECT_EQ(Verdict(), "a table with a schedule was dropped");
  Add(Op::Kind::kCreateSchedule, 5, 2);
  EXPECT_EQ(Verdict(), "a table got a second schedule");
  Add(Op::Kind::kDeleteSchedule, 5, 1, RefusalReason::kNotFound);
  EXPECT_THAT(Verdict(), testing::HasSubstr("not true"));
  Add(Op::Kind::kDeleteSchedule, 6, 1);
  List(7, {kFirst});
  EXPECT_THAT(Verdict(), testing::HasSubstr("although it was deleted"));
  Add(Op::Kind::kDropTable, 7, 0, RefusalReason::kHasSchedule);
  EXPECT_THAT(Verdict(), testing::HasSubstr("not true"));
}

TEST_F(ScheduleJudgeTest, ASnapshotIsKeptForTheRetention) {
  List(21, {kFirstGone, kSecondMade});
  EXPECT_EQ(Verdict(), "schedule 1 deleted a snapshot before its time");
  List(23, {kFirstGone, kSecondMade});
  EXPECT_EQ(Verdict(), "");
}

TEST_F(ScheduleJudgeTest, AChangeLeavesTheFieldThatItDoesNotName) {
  Add(Op::Kind::kChangeSchedule, 4, 1).interval_us = 5 * kSecond;
  List(5, {kFirst}).rhythms = {{1, 5 * kSecond, 20 * kSecond}};
  EXPECT_EQ(Verdict(), "");
  List(5, {kFirst}).rhythms = {{1, 5 * kSecond, 5 * kSecond}};
  EXPECT_EQ(Verdict(), "schedule 1 has a setting that nobody gave it");
  List(5, {kFirst}).rhythms = {{1, kSecond, 20 * kSecond}};
  EXPECT_EQ(Verdict(), "schedule 1 has a setting that nobody gave it");
  EXPECT_FALSE(MayRefuse(20, 6)) << "the retention is still promised";
  Add(Op::Kind::kChangeSchedule, 6, 1).retention_us = 60 * kSecond;
  EXPECT_FALSE(MayRefuse(40, 8));
}

TEST_F(ScheduleJudgeTest, OnlyAChangeThatDoesNotFitIsInvalid) {
  Add(Op::Kind::kChangeSchedule, 4, 1, RefusalReason::kInvalid).interval_us = 21 * kSecond;
  EXPECT_EQ(Verdict(), "");
  Add(Op::Kind::kChangeSchedule, 4, 1, RefusalReason::kInvalid).interval_us = 20 * kSecond;
  EXPECT_THAT(Verdict(), testing::HasSubstr("not true"));
  Add(Op::Kind::kRestore, 4, 1, RefusalReason::kInvalid);
  EXPECT_THAT(Verdict(), testing::HasSubstr("refuses to restore"));
}

TEST_F(ScheduleJudgeTest, TheNextSnapshotBeginsAfterTheIntervalThatIsInForce) {
  const auto is_late = [this] { return !CheckIntervals(history_, kSecond).empty(); };
  List(5, {kFirst});
  EXPECT_FALSE(is_late());
  List(6, {kFirst});
  EXPECT_TRUE(is_late());
  history_.pop_back();
  for (const int64_t at_s : {6, 20}) List(at_s, {kFirst, {102, 1, CatalogueState::kCreating, false}});
  List(30, {kFirst, kSecondMade});
  EXPECT_FALSE(is_late()) << "none is begun while one is being made";
  SetRetention(Op::Kind::kChangeSchedule, 31, 600);
  history_.back().interval_us = 600 * kSecond;
  List(100, {kFirst, kSecondMade});
  SetRetention(Op::Kind::kChangeSchedule, 101, 600);
  List(103, {kFirst, kSecondMade});
  EXPECT_FALSE(is_late());
  List(104, {kFirst, kSecondMade});
  EXPECT_TRUE(is_late()) << "the shorter interval is in force";
}

TEST_F(ScheduleJudgeTest, AScheduleOwesANewSnapshotAndTheRemovalOfOldOnes) {
  List(30, {kFirst});
  const size_t since = history_.size() - 1;
  EXPECT_THAT(ScheduleDebts(history_, since, 0),
              testing::ElementsAre(testing::Field(&Violation::code, "schedule.stopped")));
  List(31, {kFirst, kSecondMade});
  EXPECT_THAT(ScheduleDebts(history_, since, 0),
              testing::ElementsAre(testing::Field(&Violation::code, "schedule.snapshot-expired")));
  List(32, {kFirstGone, kSecondMade});
  EXPECT_THAT(ScheduleDebts(history_, since, 0), testing::IsEmpty());
  List(33, {kFirstGone, kSecondMade}).schedules.clear();
  EXPECT_THAT(ScheduleDebts(history_, history_.size() - 1, 0),
              testing::ElementsAre(testing::Field(&Violation::code, "schedule.snapshot-orphaned")));
}

}  // namespace
}  // namespace holdfast::check
