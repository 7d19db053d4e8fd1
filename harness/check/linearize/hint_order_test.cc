// Orders that positions tell, and what has none: each rule has a history that it certifies, and near ones that are
// wrong.

#include "harness/check/linearize/hint_order.h"

#include <algorithm>
#include <map>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "harness/check/linearize/linearizability.h"
#include "harness/check/linearize/partition_judge.h"
#include "harness/check/linearize/testing/brute_force.h"
#include "harness/check/linearize/testing/random_history.h"
#include "harness/history/jsonl.h"
#include "harness/history/recorder.h"
#include "sut/base/testing/cases.h"

namespace holdfast::check {
namespace {

using history::History;
using history::Kind;
using history::Operation;

bool IsLinearization(const History& history) {
  const std::vector<ObjectOperations> objects = OperationsByObject(history);
  return std::all_of(objects.begin(), objects.end(), [&history](const ObjectOperations& object) {
    return TryHintOrder(history, object.positions).is_linearization;
  });
}

class HintOrder : public ::testing::Test {
 protected:
  void Do(Kind kind, const std::string& key, const std::string& value, int64_t index) {
    history::Call call;
    call.kind = kind;
    call.key = key;
    call.value = value;
    const size_t position = recorder_.Invoke(call);
    recorder_.Ok(position, {});
    recorder_.SetHint(position, {index, 1, 0});
  }
  // A snapshot that is dropped twice, with a write between the two; both are told of by the same entry of the log.
  void DropTwice() {
    Do(Kind::kSnapshot, "s", "", 1);
    Do(Kind::kDrop, "s", "", 2);
    Do(Kind::kPut, "a", "1", 3);
    Do(Kind::kDrop, "s", "", 2);
  }
  history::Recorder recorder_;
};

TEST_F(HintOrder, ADropOfWhatWasDroppedBeforeStandsWhereItWasAsked) {
  DropTwice();
  Do(Kind::kPut, "a", "2", 4);
  EXPECT_TRUE(IsLinearization(recorder_.history()));
}

TEST_F(HintOrder, AnythingElseThatWasInvokedAfterItsPlaceIsNoCertificate) {
  DropTwice();
  Do(Kind::kPut, "a", "2", 2);
  EXPECT_FALSE(IsLinearization(recorder_.history()));
}

// A history in the style of a system whose revisions count writes only: restores have positions of their own, and what
// changed nothing carries the position of the state that it saw.
class Positions : public ::testing::Test {
 protected:
  static constexpr int64_t kNone = -1;
  using Rows = std::vector<std::pair<std::string, std::string>>;

  size_t Invoke(Kind kind, const std::string& key, const std::string& value = "") {
    history::Call call;
    call.kind = kind;
    call.key = key;
    call.value = value;
    return recorder_.Invoke(call);
  }
  size_t InvokeBatch(const std::vector<history::RowOperation>& parts) {
    history::Call call;
    call.kind = Kind::kBatch;
    call.batch = parts;
    return recorder_.Invoke(call);
  }
  void End(size_t position, int64_t index, history::Reply reply = {}) {
    if (index != kNone) reply.hint = {index, 1, 0};
    recorder_.Ok(position, reply);
  }
  void Put(const std::string& key, const std::string& value, int64_t index) {
    End(Invoke(Kind::kPut, key, value), index);
  }
  void Do(Kind kind, const std::string& key, int64_t index) { End(Invoke(kind, key), index); }
  void DeleteNothing(const std::string& key, int64_t index) {
    history::Reply reply;
    reply.hint = {index, 1, history::kChangedNothing};
    recorder_.Ok(Invoke(Kind::kDelete, key), reply);
  }
  // An empty value: there is no row.
  void Get(const std::string& key, const std::string& value, int64_t index) {
    history::Reply reply;
    reply.absent = value.empty();
    if (!value.empty()) reply.value = value;
    End(Invoke(Kind::kGet, key), index, reply);
  }
  void Scan(const Rows& rows, int64_t index) {
    history::Reply reply;
    reply.rows = rows;
    End(Invoke(Kind::kScan, ""), index, reply);
  }
  void Lose(size_t position) { recorder_.Indeterminate(position); }

  void ExpectCertified() {
    EXPECT_TRUE(IsLinearization(recorder_.history()));
    EXPECT_EQ(Judge(), Verdict::kPass);
  }
  void ExpectWrong() {
    EXPECT_FALSE(IsLinearization(recorder_.history()));
    EXPECT_EQ(Judge(), Verdict::kFail);
  }

  history::Recorder recorder_;

 private:
  Verdict Judge() const { return CheckLinearizability(recorder_.history(), {}).verdict; }
};

TEST_F(Positions, ARestoreStandsBetweenTheWritesOfTwoEpochs) {
  Put("a", "1", 1);
  Do(Kind::kSnapshot, "s", 1);
  Put("a", "2", 2);
  Do(Kind::kRestore, "s", 3);
  Get("a", "1", 4);
  Put("a", "3", 5);
  Scan({{"a", "3"}}, 5);
  ExpectCertified();
}

TEST_F(Positions, AStaleReadAfterARestoreIsWrong) {
  Put("a", "1", 1);
  Do(Kind::kSnapshot, "s", 1);
  Put("a", "2", 2);
  Do(Kind::kRestore, "s", 3);
  Get("a", "2", 4);
  ExpectWrong();
}

TEST_F(Positions, ARestoreWithoutAPositionStandsWhereALaterReadNeedsIt) {
  Put("a", "1", 1);
  Do(Kind::kSnapshot, "s", 1);
  Put("a", "2", 2);
  const size_t restore = Invoke(Kind::kRestore, "s");
  Get("a", "2", 2);
  Get("a", "1", 4);
  End(restore, kNone);
  Put("b", "1", 5);
  ExpectCertified();
}

TEST_F(Positions, AnAnsweredWriteWithoutAPositionMayStandOnEitherSideOfARestore) {
  for (const bool survives : {false, true}) {
    recorder_ = {};
    Put("a", "1", 1);
    Do(Kind::kSnapshot, "s", 1);
    const size_t put = Invoke(Kind::kPut, "a", "2");
    const size_t restore = Invoke(Kind::kRestore, "s");
    End(put, kNone);
    End(restore, 2);
    Get("a", survives ? "2" : "1", 3);
    ExpectCertified();
  }
}

TEST_F(Positions, AnAnsweredWriteIsNotLostByARestoreThatHadEnded) {
  Put("a", "1", 1);
  Do(Kind::kSnapshot, "s", 1);
  Do(Kind::kRestore, "s", 2);
  Do(Kind::kDelete, "a", kNone);
  Get("a", "1", 3);
  ExpectWrong();
}

TEST_F(Positions, ARestoreThatLosesOneRowIsWrong) {
  Put("a", "1", 1);
  Put("b", "1", 2);
  Do(Kind::kSnapshot, "s", 2);
  Do(Kind::kDelete, "a", 3);
  Do(Kind::kRestore, "s", 4);
  Scan({{"b", "1"}}, 5);
  ExpectWrong();
}

TEST_F(Positions, ASnapshotHoldsTheWriteOfItsRevision) {
  const size_t snapshot = Invoke(Kind::kSnapshot, "s");
  Put("a", "1", 1);
  Put("a", "2", 2);
  End(snapshot, 1);
  Do(Kind::kRestore, "s", 3);
  Get("a", "1", 4);
  ExpectCertified();
}

TEST_F(Positions, ASnapshotThatLacksAWriteFromBeforeItsCallIsWrong) {
  Put("a", "1", 1);
  Put("a", "2", 2);
  Do(Kind::kSnapshot, "s", 1);
  Do(Kind::kRestore, "s", 3);
  Get("a", "1", 4);
  ExpectWrong();
}

TEST_F(Positions, ADeleteOfNothingStandsAmongTheReadsOfItsRevision) {
  Put("a", "1", 1);
  Get("a", "1", 1);
  DeleteNothing("b", 1);
  Get("b", "", 1);
  DeleteNothing("b", 1);
  Put("b", "1", 2);
  Get("b", "1", 2);
  ExpectCertified();
}

TEST_F(Positions, ADeleteOfNothingThatLeavesARowIsWrong) {
  Put("a", "1", 1);
  DeleteNothing("a", 1);
  Get("a", "1", 1);
  ExpectWrong();
}

TEST_F(Positions, ADeleteWithoutAPositionStandsWhereItIsNeeded) {
  Put("a", "1", 1);
  const size_t remove = Invoke(Kind::kDelete, "a");
  Get("a", "1", 1);
  Get("a", "", 2);
  End(remove, kNone);
  Put("a", "2", 3);
  Get("a", "2", 3);
  ExpectCertified();
}

TEST_F(Positions, ADeleteWithoutAPositionThatSparesTheRowIsWrong) {
  Put("a", "1", 1);
  Do(Kind::kDelete, "a", kNone);
  Get("a", "1", 2);
  ExpectWrong();
}

TEST_F(Positions, AWriteInDoubtStandsBeforeItsFirstReader) {
  Put("a", "1", 1);
  Lose(Invoke(Kind::kPut, "a", "2"));
  Lose(Invoke(Kind::kPut, "a", "3"));
  Get("a", "1", 1);
  Get("a", "2", 2);
  Put("b", "1", 3);
  Scan({{"a", "2"}, {"b", "1"}}, 3);
  ExpectCertified();
}

TEST_F(Positions, AnAnsweredWriteThatIsLostNextToOneInDoubtIsWrong) {
  Lose(Invoke(Kind::kPut, "a", "2"));
  Put("b", "1", 1);
  Put("b", "2", 2);
  Scan({{"a", "2"}, {"b", "1"}}, 3);
  ExpectWrong();
}

TEST_F(Positions, AWriteInDoubtThatComesAndGoesIsWrong) {
  Put("a", "1", 1);
  Lose(Invoke(Kind::kPut, "a", "2"));
  Get("a", "2", 2);
  Get("a", "1", 3);
  ExpectWrong();
}

TEST_F(Positions, AWriteInDoubtIsNotSeenBeforeItsCall) {
  Get("a", "2", 1);
  Lose(Invoke(Kind::kPut, "a", "2"));
  ExpectWrong();
}

TEST_F(Positions, ADeleteInDoubtExplainsAMissingRow) {
  Put("a", "1", 1);
  Lose(Invoke(Kind::kDelete, "a"));
  Get("a", "1", 1);
  Scan({}, 2);
  ExpectCertified();
}

TEST_F(Positions, OneDeleteInDoubtDoesNotExplainTwoMissingRows) {
  Put("a", "1", 1);
  Put("b", "1", 2);
  Lose(Invoke(Kind::kDelete, "a"));
  Scan({}, 3);
  ExpectWrong();
}

TEST_F(Positions, ABatchInDoubtIsWholeOrNotAtAll) {
  Put("c", "1", 1);
  const std::vector<history::RowOperation> parts = {{Kind::kPut, "a", "1"}, {Kind::kPut, "b", "1"}};
  Lose(InvokeBatch(parts));
  Get("a", "1", 2);
  Get("b", "1", 2);
  ExpectCertified();
}

TEST_F(Positions, ABatchInDoubtStandsAtAFreeIndexBeforeNewerWrites) {
  Put("a", "1", 1);
  Lose(InvokeBatch({{Kind::kDelete, "a"}, {Kind::kPut, "b", "1"}}));
  Put("b", "2", 3);
  Scan({{"b", "2"}}, 3);
  ExpectCertified();
}

TEST_F(Positions, ManyWritesInDoubtStandBeforeTheFirstSnapshotThatHoldsThem) {
  for (const bool loses : {false, true}) {
    recorder_ = history::Recorder();
    Rows rows;
    for (int i = 10; i < 26; ++i) {
      rows.emplace_back(absl::StrCat("k", i), "x");
      Lose(Invoke(Kind::kPut, rows.back().first, "x"));
    }
    Do(Kind::kSnapshot, "s", 100);
    Do(Kind::kSnapshot, "t", 200);
    Scan(rows, 201);
    Do(Kind::kRestore, "s", 300);
    Scan(rows, 301);
    if (loses) rows.pop_back();
    Do(Kind::kRestore, "t", 400);
    Scan(rows, 401);
    EXPECT_EQ(IsLinearization(recorder_.history()), !loses);
  }
}

TEST_F(Positions, ABatchInDoubtDoesNotStandBeforeItsCall) {
  Put("a", "1", 1);
  Put("b", "2", 3);
  Lose(InvokeBatch({{Kind::kDelete, "a"}, {Kind::kPut, "b", "1"}}));
  Scan({{"b", "2"}}, 4);
  ExpectWrong();
}

TEST_F(Positions, HalfOfABatchInDoubtIsWrong) {
  Put("c", "1", 1);
  const std::vector<history::RowOperation> parts = {{Kind::kPut, "a", "1"}, {Kind::kPut, "b", "1"}};
  Lose(InvokeBatch(parts));
  Get("a", "1", 2);
  Get("b", "", 2);
  ExpectWrong();
}

// A tablet names the entry of the first drop when a snapshot is dropped again. This does the same to the history.
void TellRepeatedDropsOfTheFirst(History* history) {
  std::map<history::Symbol, history::OpId> first;
  for (Operation& op : history->operations) {
    if (op.kind != Kind::kDrop || !op.hint.known()) continue;
    op.hint = first.try_emplace(op.key, op.hint).first->second;
  }
}

// Some operations lose their positions, and some get one that is too low or that of something without effect.
void SpoilPositions(uint64_t seed, History* history) {
  std::mt19937_64 random(seed);
  for (Operation& op : history->operations) {
    const uint64_t draw = random() % 10;
    if (!op.hint.known() || draw > 4) continue;
    if (draw < 3) op.hint = {};
    if (draw == 3) op.hint.index = std::max<int64_t>(0, op.hint.index - 1);
    if (draw == 4) op.hint.sub = history::kChangedNothing;
  }
}

TEST(HintOrderProperty, WhatItCertifiesWithFewPositionsIsLinearizable) {
  int certified = 0, right = 0, refuted = 0;
  for (uint64_t seed = 0; seed < sut::Cases(20'000U); ++seed) {
    RandomHistoryOptions options;
    options.operations = 7;
    options.values = seed % 2 == 0 ? 0 : 3;
    History history = RandomHistory(options, seed).Make();
    SpoilPositions(seed, &history);
    const bool truth = BruteForce(history, Model::kSnapshotMap, history::kAbsent).Linearizable();
    (truth ? right : refuted) += 1;
    if (!IsLinearization(history)) continue;
    ++certified;
    ASSERT_TRUE(truth) << "seed " << seed << "\n" << history::ToJsonl(history, {});
  }
  EXPECT_GT(certified, right * 8 / 10);
  EXPECT_GT(refuted, sut::Cases(1'000));
}

TEST(HintOrderProperty, WhatItCertifiesIsLinearizable) {
  int certified = 0, refuted = 0;
  for (uint64_t seed = 0; seed < sut::Cases(20'000U); ++seed) {
    RandomHistoryOptions options;
    options.operations = 7;
    History history = RandomHistory(options, seed).Make();
    TellRepeatedDropsOfTheFirst(&history);
    const bool truth = BruteForce(history, Model::kSnapshotMap, history::kAbsent).Linearizable();
    refuted += truth ? 0 : 1;
    if (!IsLinearization(history)) continue;
    ++certified;
    ASSERT_TRUE(truth) << "seed " << seed << "\n" << history::ToJsonl(history, {});
  }
  EXPECT_GT(certified, sut::Cases(1'000));
  EXPECT_GT(refuted, sut::Cases(1'000));
}

// Judges a history that the walk can't decide within its budget.
Verdict JudgeBriefly(const History& history, bool looks_at_hints) {
  constexpr int64_t kBudget = 300;
  const std::vector<ObjectOperations> objects = OperationsByObject(history);
  LinearizabilityOptions options;
  ProblemBuilder builder(history, {});
  return PartitionJudge(history, options, kBudget).Judge(&builder, {&objects.front()}, looks_at_hints).verdict;
}

TEST_F(Positions, ARestoreThatLosesARowIsFoundAmongManyOpenWrites) {
  for (const bool loses : {true, false}) {
    recorder_ = history::Recorder();
    Put("a", "1", 1);
    Put("b", "2", 2);
    // Nobody is told what became of these transactions, and a scan shows half of them.
    constexpr int kTransactions = 14;
    Rows rows = {{"b", "2"}};
    if (!loses) rows.insert(rows.begin(), {"a", "1"});
    for (int i = 0; i < kTransactions; ++i) {
      const std::string name = absl::StrCat("k", 10 + i);
      InvokeBatch({{Kind::kPut, name, "x"}, {Kind::kPut, name + "b", "x"}});
      if (i % 2 == 0) rows.insert(rows.end(), {{name, "x"}, {name + "b", "x"}});
    }
    Do(Kind::kSnapshot, "s", kNone);
    Do(Kind::kRestore, "s", 40);
    Scan(rows, 41);
    const History& history = recorder_.history();
    EXPECT_EQ(IsLinearization(history), !loses);
    EXPECT_EQ(JudgeBriefly(history, /*looks_at_hints=*/false), Verdict::kUnknown) << "the walk alone decides it";
    EXPECT_EQ(JudgeBriefly(history, /*looks_at_hints=*/true), loses ? Verdict::kFail : Verdict::kPass);
  }
}

}  // namespace
}  // namespace holdfast::check
