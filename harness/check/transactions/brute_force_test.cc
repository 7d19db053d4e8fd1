// The judge against the trial of all orders, on random small histories: a thousand for each level with every change,
// a hundred thousand at night.
#include <gtest/gtest.h>

#include <algorithm>
#include <random>

#include "harness/check/transactions/start_values.h"
#include "harness/check/transactions/testing/small_history.h"
#include "harness/check/transactions/transaction_judge.h"
#include "sut/base/testing/cases.h"

#ifndef HOLDFAST_RANDOM_HISTORIES
#define HOLDFAST_RANDOM_HISTORIES sut::Cases(1000)
#endif

namespace holdfast::check {
namespace {

class BruteForceTest : public ::testing::TestWithParam<std::string> {
 protected:
  BruteForceTest() { EXPECT_TRUE(IsolationLevelFromName(GetParam(), &level_)); }

  bool Passes(const SmallHistory& history) const { return JudgeTransactions(history.Build(), {level_}).passed(); }
  std::string Findings(const SmallHistory& history) const {
    std::string text = history.Text();
    for (const TransactionFinding& finding : JudgeTransactions(history.Build(), {level_}).findings) {
      text += AnomalyName(finding) + ": " + finding.text + "\n";
    }
    return text;
  }

  IsolationLevel level_;
  std::mt19937_64 random_{20261224};
};

TEST_P(BruteForceTest, ListsAreJudgedExactly) {
  int right = 0;
  for (int i = 0; i < HOLDFAST_RANDOM_HISTORIES; ++i) {
    const SmallHistory history = MakeSmallHistory(random_, false, true);
    const bool explained = HasExplanation(history, level_);
    right += explained ? 1 : 0;
    ASSERT_EQ(Passes(history), explained) << "history " << i << "\n" << Findings(history);
  }
  EXPECT_GT(right, HOLDFAST_RANDOM_HISTORIES / 50);
  EXPECT_LT(right, HOLDFAST_RANDOM_HISTORIES);
}

TEST_P(BruteForceTest, RegistersAndListsThatNobodyReadsAtTheEndAreJudgedExactly) {
  for (int i = 0; i < HOLDFAST_RANDOM_HISTORIES; ++i) {
    const SmallHistory history = MakeSmallHistory(random_, i % 4 != 0, i % 3 == 0);
    ASSERT_EQ(Passes(history), HasExplanation(history, level_)) << "history " << i << "\n" << Findings(history);
  }
}

TEST_P(BruteForceTest, BlindWritesAreJudgedExactly) {
  int wrong = 0;
  for (int i = 0; i < HOLDFAST_RANDOM_HISTORIES / 4; ++i) {
    SmallHistory history = MakeStaleHistory(random_, true);
    // The weaker levels are tried with all permutations.
    if (!level_.one_moment() && history.transactions.size() > 5) history.transactions.resize(5);
    const bool explained = HasExplanation(history, level_);
    ASSERT_EQ(Passes(history), explained) << "history " << i << "\n" << Findings(history);
    wrong += explained ? 0 : 1;
  }
  RecordProperty("wrong", wrong);
}

// With a loaded value in place of "nothing", a history has the same explanations.
TEST_P(BruteForceTest, AValueFromBeforeTheRecordingIsAsGoodAsAnEmptyRegister) {
  for (int i = 0; i < HOLDFAST_RANDOM_HISTORIES; ++i) {
    const SmallHistory empty = MakeSmallHistory(random_, true, i % 2 == 0);
    SmallHistory loaded = empty;
    for (SmallTransaction& transaction : loaded.transactions) {
      for (SmallStep& step : transaction.steps) {
        if (!step.writes && step.list.empty()) step.list = {100};
      }
    }
    const TransactionHistory history = loaded.Build();
    const TransactionOptions stated{level_, true, StatedStartValues(history, "100")};
    ASSERT_EQ(JudgeTransactions(history, stated).passed(), Passes(empty)) << loaded.Text();
    if (JudgeTransactions(history, {level_, true, InferStartValues(history)}).passed()) continue;
    ASSERT_FALSE(HasExplanation(empty, level_)) << loaded.Text();
  }
}

TEST_P(BruteForceTest, NoRightHistoryIsCondemnedWhenAWriterWasNotRecorded) {
  for (int i = 0; i < HOLDFAST_RANDOM_HISTORIES; ++i) {
    const SmallHistory whole = MakeSmallHistory(random_, true, i % 2 == 0);
    SmallHistory part = whole;
    part.transactions.erase(part.transactions.begin() + static_cast<ptrdiff_t>(random_() % whole.transactions.size()));
    if (JudgeTransactions(part.Build(), {level_, true}).passed()) continue;
    ASSERT_FALSE(HasExplanation(whole, level_)) << whole.Text() << "\n" << part.Text();
  }
}

TEST_P(BruteForceTest, ListsInAnyOrderAreJudgedExactly) {
  for (int i = 0; i < HOLDFAST_RANDOM_HISTORIES; ++i) {
    SmallHistory history = MakeSmallHistory(random_, false, true);
    // Two appends change places in every read that has both, also those of one transaction.
    const std::vector<int> all = history.transactions.back().steps[0].list;
    if (all.size() < 2) continue;
    const size_t at = random_() % (all.size() - 1);
    for (SmallTransaction& transaction : history.transactions) {
      for (SmallStep& step : transaction.steps) {
        const auto one = std::ranges::find(step.list, all[at]), other = std::ranges::find(step.list, all[at + 1]);
        if (one != step.list.end() && other != step.list.end()) std::iter_swap(one, other);
      }
    }
    ASSERT_EQ(Passes(history), HasExplanation(history, level_)) << "history " << i << "\n" << Findings(history);
  }
}

INSTANTIATE_TEST_SUITE_P(Levels, BruteForceTest,
                         ::testing::Values("read-committed", "monotonic-atomic-view", "read-atomic",
                                           "strong-session-read-atomic", "causal", "snapshot-isolation",
                                           "strong-session-snapshot-isolation", "strong-snapshot-isolation",
                                           "serializable", "strong-session-serializable", "strict-serializable"),
                         [](const auto& name) {
                           std::string plain = name.param;
                           std::erase(plain, '-');
                           return plain;
                         });

}  // namespace
}  // namespace holdfast::check
