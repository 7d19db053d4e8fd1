// The judge of transactions and the search for an order are compared on random histories of rows.

#include "harness/check/transactions/row_transactions.h"

#include <gtest/gtest.h>

#include "harness/check/linearize/linearizability.h"
#include "harness/check/linearize/testing/random_history.h"
#include "harness/check/transactions/transaction_judge.h"
#include "harness/history/jsonl.h"
#include "sut/base/testing/cases.h"

namespace holdfast::check {
namespace {

TEST(RowTransactionsTest, OnlyHistoriesThatAreNotLinearizableAreCondemned) {
  size_t condemned = 0;
  for (uint64_t seed = 0; seed < sut::Cases(20'000U); ++seed) {
    const RandomHistoryOptions options{
        .operations = 4 + static_cast<uint32_t>(seed % 13), .keys = 4, .values = seed % 4 == 0 ? 3U : 0};
    const history::History history = RandomHistory(options, seed).Make();
    if (!history.initial_rows.empty() || JudgeTransactions(TransactionsOfRows(history), {}).passed()) continue;
    ++condemned;
    ASSERT_EQ(CheckLinearizability(history, {}).verdict, Verdict::kFail) << history::ToJsonl(history, {});
  }
  EXPECT_GT(condemned, sut::Cases(50U));
}

}  // namespace
}  // namespace holdfast::check
