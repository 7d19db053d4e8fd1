// The search for an order of versions by itself, without the rules that would settle most small histories before it.
#include "harness/check/transactions/version_search.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <string>

#include "harness/check/transactions/testing/small_history.h"
#include "harness/check/transactions/transaction_judge.h"
#include "sut/base/testing/cases.h"

namespace holdfast::check {
namespace {

using Outcome = VersionSearchResult::Outcome;

constexpr IsolationLevel kSerializable{Isolation::kSerializable, KeptOrder::kNone};
constexpr IsolationLevel kSnapshot{Isolation::kSnapshot, KeptOrder::kNone};

Outcome Search(const SmallHistory& small, IsolationLevel level, uint64_t steps_max) {
  const TransactionHistory history = small.Build();
  const auto never = [] { return false; };
  FindingList findings;
  const ObservedVersions versions(history, level, /*outside_writers=*/false, {}, &findings);
  if (findings.count() > 0) return Outcome::kImpossible;
  const DependencyGraph graph(history, versions, level, never);
  const Predecessors edges(graph.node_count(), [&](const auto& take) {
    graph.ForEach([&](uint32_t from, uint32_t to, auto...) { take(from, to); });
  });
  return SearchVersionOrder(history, graph, edges, VersionRuns(history, versions, graph), steps_max, never).outcome;
}

// x and y have two writes each. Both readers of x come after both writers of y, and the other way round. So each of the
// four orders has a cycle, and no rule excludes one of them.
SmallHistory TwoCrossedRegisters() {
  return {.transactions = {Steps("w x 1; w p 1"), Steps("w x 2; w q 1"), Steps("w y 1; w s 1"), Steps("w y 2; w t 1"),
                           Steps("r x 1; r s 1; r t 1"), Steps("r x 2; r s 1; r t 1"), Steps("r y 1; r p 1; r q 1"),
                           Steps("r y 2; r p 1; r q 1")},
          .registers = true};
}

TEST(VersionSearchTest, FindsAnOrderExactlyIfThereIsOne) {
  std::mt19937_64 random(69);
  int impossible = 0;
  const int cases = sut::Cases(2000);
  for (int i = 0; i < cases; ++i) {
    SmallHistory history = MakeStaleHistory(random, true);
    std::ranges::shuffle(history.transactions, random);
    const IsolationLevel level = i % 2 == 0 ? kSerializable : kSnapshot;
    const bool is_explained = HasExplanation(history, level);
    ASSERT_EQ(Search(history, level, 1'000'000), is_explained ? Outcome::kOrdered : Outcome::kImpossible)
        << history.Text();
    impossible += is_explained ? 0 : 1;
  }
  EXPECT_GT(impossible, 0);
  EXPECT_LT(impossible, cases);
}

TEST(VersionSearchTest, RefutesWhatTakesADistinctionOfCases) {
  SmallHistory history = TwoCrossedRegisters();
  for (const IsolationLevel level : {kSerializable, kSnapshot}) {
    const TransactionVerdict verdict = JudgeTransactions(history.Build(), {level});
    ASSERT_EQ(verdict.findings.size(), 1U);
    EXPECT_EQ(AnomalyName(verdict.findings[0]), "no-version-order");
    EXPECT_EQ(verdict.findings[0].transactions.size(), 8U);
  }
  history.transactions.pop_back();
  const TransactionVerdict verdict = JudgeTransactions(history.Build(), {kSerializable});
  EXPECT_TRUE(verdict.passed());
  EXPECT_FALSE(verdict.is_open);
}

TEST(VersionSearchTest, WithoutAnAnswerTheVerdictIsOpen) {
  EXPECT_EQ(Search(TwoCrossedRegisters(), kSerializable, 10), Outcome::kGaveUp);
  EXPECT_TRUE(JudgeTransactions(TwoCrossedRegisters().Build(), {.level = kSerializable, .search_steps = 0}).is_open);
}

}  // namespace
}  // namespace holdfast::check
