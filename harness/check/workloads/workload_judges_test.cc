// The borders between what the judges of workloads accept and reject. Random plans try them in
// harness/run/workloads/workloads_test.cc.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "harness/check/workloads/counters_judge.h"
#include "harness/check/workloads/lists_judge.h"
#include "harness/check/workloads/spaces_judge.h"

namespace holdfast::check {
namespace {

using history::Outcome;
using ::testing::HasSubstr;

constexpr IsolationLevel kStrongSnapshot{Isolation::kSnapshot, KeptOrder::kRealTime};

std::string Said(const std::optional<Violation>& violation) { return violation ? violation->summary : ""; }

// While a backup is made, x gets its value first in the log, but y is visible first.
ListsJudge WithOvertakenCommit(const std::string& link) {
  ListsJudge judge({{kStrongSnapshot}, link}, /*backups_may_lag=*/false);
  judge.OnSaving(1);
  const size_t slow = judge.Begin(1, {{"x", 1}});
  judge.End(judge.Begin(2, {{"y", 2}}), Outcome::kOk, {});
  judge.End(judge.Begin(3, {{"x"}, {"y"}, {"z", 3}}), Outcome::kOk, {"", "2"});
  judge.End(slow, Outcome::kOk, {});
  judge.OnSaved(1);
  return judge;
}

TEST(ListsJudgeTest, TheOrderOfALogIsAFindingUnlessItIsDocumented) {
  EXPECT_THAT(Said(WithOvertakenCommit("").OnRestored(1, {{"x", "1"}})), HasSubstr("no client could have seen"));
  ListsJudge documented = WithOvertakenCommit("manual");
  EXPECT_EQ(Said(documented.OnRestored(1, {{"y", "2"}})), "");
  EXPECT_EQ(documented.states_in_log_order(), 0U);
  EXPECT_EQ(Said(documented.OnRestored(1, {{"x", "1"}})), "");
  EXPECT_EQ(documented.states_in_log_order(), 1U);
}

TEST(ListsJudgeTest, NoLogHoldsAnEffectWithoutItsCause) {
  EXPECT_THAT(Said(WithOvertakenCommit("manual").OnRestored(1, {{"z", "3"}})), HasSubstr("no client could have seen"));
}

TEST(ListsJudgeTest, WriteSkewBreaksOnlySerializability) {
  for (const Isolation isolation : {Isolation::kSnapshot, Isolation::kSerializable}) {
    ListsJudge judge({{{isolation, KeptOrder::kNone}}}, /*backups_may_lag=*/false);
    const size_t first = judge.Begin(1, {{"y"}, {"x", 1}});
    judge.End(judge.Begin(2, {{"x"}, {"y", 2}}), Outcome::kOk, {""});
    judge.End(first, Outcome::kOk, {""});
    EXPECT_EQ(judge.OnRead({{"x", "1"}, {"y", "2"}}).has_value(), isolation == Isolation::kSerializable);
  }
}

TEST(ListsJudgeTest, ATransactionWithoutAnAnswerMayTakeEffectAfterARestore) {
  ListsJudge judge({{kStrongSnapshot}}, /*backups_may_lag=*/false);
  judge.End(judge.Begin(1, {{"x", 1}}), Outcome::kIndeterminate, {});
  judge.OnSaving(1);
  judge.OnSaved(1);
  judge.End(judge.Begin(2, {{"x", 2}}), Outcome::kOk, {});
  EXPECT_EQ(Said(judge.OnRead({{"x", "2"}})), "");
  EXPECT_EQ(Said(judge.OnRestored(1, {{"x", "1"}})), "");
}

TEST(ListsJudgeTest, WhatARestoreBroughtBackMustStay) {
  ListsJudge judge = WithOvertakenCommit("");
  EXPECT_EQ(Said(judge.OnRestored(1, {{"y", "2"}})), "");
  EXPECT_EQ(Said(judge.OnRead({})), "confirmed transactions are lost");
}

TEST(WorkloadJudgesTest, OnlyABackupThatMayLagMayLackWhatWasConfirmed) {
  for (const bool may_lag : {false, true}) {
    ListsJudge lists({{kStrongSnapshot}}, may_lag);
    lists.End(lists.Begin(1, {{"x", 1}}), Outcome::kOk, {});
    lists.OnSaving(1);
    lists.OnSaved(1);
    EXPECT_NE(lists.OnRestored(1, {}).has_value(), may_lag);

    CountersJudge counters(may_lag);
    counters.OnSent("c", 5);
    EXPECT_EQ(Said(counters.OnAnswer("c", {.confirmed = 5, .value = 5})), "");
    counters.OnSaving(1);
    counters.OnSaved(1);
    EXPECT_NE(counters.OnRestored(1, {{"c", "4"}}).has_value(), may_lag);
    EXPECT_THAT(Said(counters.OnRestored(1, {{"c", "6"}})), HasSubstr("higher"));
  }
}

TEST(CountersJudgeTest, IncrementsInDoubtCountAtMostOnce) {
  CountersJudge judge(/*backups_may_lag=*/false);
  judge.OnSent("c", 3);
  EXPECT_EQ(Said(judge.OnAnswer("c", {.in_doubt = 3})), "");
  EXPECT_EQ(Said(judge.OnRead({})), "");
  EXPECT_EQ(Said(judge.OnRead({{"c", "3"}})), "");
  EXPECT_THAT(Said(judge.OnRead({{"c", "4"}})), HasSubstr("more increments"));
  EXPECT_THAT(Said(judge.OnRead({{"c", "1 1"}})), HasSubstr("something else than a number"));
}

TEST(SpacesJudgeTest, ASpaceThatChangedDuringABackupIsJudgedOnlyByTheWholeContent) {
  SpacesJudge judge(/*backups_may_lag=*/false);
  EXPECT_EQ(Said(judge.OnRead(1, {{"table: t", "old"}})), "");
  judge.OnSaving(1);
  judge.OnCommand(1);
  judge.OnSaved(1, Rows{{"table: t", "new"}});
  judge.OnRestored(1);
  EXPECT_EQ(Said(judge.OnRead(1, {{"table: t", "other"}})), "");
  EXPECT_THAT(Said(judge.OnRead(SpacesJudge::kAllSpaces, {{"table: t", "other"}})),
              HasSubstr("at the backup: table \"t\" differs"));
}

TEST(SpacesJudgeTest, OnlyNodesOfOneShardHoldTheSame) {
  EXPECT_EQ(Said(SpacesJudge::CompareNodes({{1, "a", {}}, {2, "b", {{"k", "v"}}}})), "");
  EXPECT_EQ(Said(SpacesJudge::CompareNodes({{1, "a", {}}, {2, "b", {}}, {3, "b", {{"k", "v"}}}})),
            "node 3 does not hold the same as node 2: \"k\" has appeared");
}

TEST(SpacesJudgeTest, ANodeThatDiffersInAnotherWayIsNamed) {
  const auto further_nodes = [](const Rows& third) {
    const auto violation = SpacesJudge::CompareNodes({{1, "a", {}}, {2, "a", {{"k", "v"}}}, {3, "a", third}});
    std::string nodes;
    for (const Fact& fact : violation.value().facts) nodes += fact.name == "further_node" ? fact.Text() : "";
    return nodes;
  };
  EXPECT_EQ(further_nodes({}), "");
  EXPECT_EQ(further_nodes({{"k", "v"}}), "");
  EXPECT_EQ(further_nodes({{"k", "w"}}), "3");
}

}  // namespace
}  // namespace holdfast::check
