// Histories that are too large for the exact closure of their graph, or that have as many sessions as a long test with
// many timeouts: right ones pass, and one anomaly among them is found.
#include <gtest/gtest.h>

#include <map>
#include <random>
#include <string>
#include <vector>

#include "harness/check/transactions/transaction_judge.h"

namespace holdfast::check {
namespace {

class LargeHistoryTest : public ::testing::Test {
 protected:
  // Adds transactions that run one after the other on 200 keys, in 10,000 sessions.
  void AddSerial(int count, bool registers) {
    std::mt19937_64 random(1);
    std::vector<std::vector<ElementId>> values(200);
    for (int i = 0; i < count; ++i) {
      for (int step = 0; step < 4; ++step) {
        const size_t number = random() % values.size();
        const KeyId key = history_.Key(std::to_string(number), registers);
        if (random() % 2 == 0) {
          history_.Read(key, values[number]);
          continue;
        }
        if (registers) values[number].clear();
        values[number].push_back(history_.Element(key, std::to_string(4 * i + step)));
        history_.Write(key, values[number].back());
      }
      history_.Add({.session = static_cast<uint32_t>(random() % 10'000)});
    }
  }

  void Write(const std::string& name, const std::string& value, bool is_register) {
    const KeyId key = history_.Key(name, is_register);
    history_.Write(key, history_.Element(key, value));
  }
  void Read(const std::string& name, const std::string& value) {
    const KeyId key = history_.Key(name, true);
    history_.Read(key, std::vector{history_.Element(key, value)});
  }

  std::string FirstAnomaly(const char* level_name) const {
    IsolationLevel level;
    EXPECT_TRUE(IsolationLevelFromName(level_name, &level));
    const TransactionVerdict verdict = JudgeTransactions(history_, {level});
    EXPECT_FALSE(verdict.is_open);
    return verdict.passed() ? "none" : AnomalyName(verdict.findings.front());
  }

  TransactionHistory history_;
};

TEST_F(LargeHistoryTest, WriteSkewIsFoundLongAfterItsRowsWereLoaded) {
  Write("x", "1", true);
  Write("y", "1", true);
  history_.Add({});
  AddSerial(17'000, true);
  EXPECT_EQ(FirstAnomaly("strong-session-serializable"), "none");
  Read("x", "1");
  Write("y", "2", true);
  history_.Add({});
  Read("y", "1");
  Write("x", "2", true);
  history_.Add({});
  EXPECT_EQ(FirstAnomaly("serializable"), "G2-item");
  EXPECT_EQ(FirstAnomaly("snapshot-isolation"), "none");
}

// Chains of reads put x = 2 after x = 1, and the last reader after both. Thousands of transactions lie between the
// links.
TEST_F(LargeHistoryTest, AStaleReadIsFoundAtTheEndOfALongChain) {
  for (const bool is_stale : {false, true}) {
    history_ = {};
    for (int link = 0; link < 7; ++link) {
      if (link > 0) Read("link " + std::to_string(link - 1), "1");
      Write("link " + std::to_string(link), "1", true);
      if (link == 0 || link == 3) Write("x", link == 0 ? "1" : "2", true);
      if (link == 6) Read("x", is_stale ? "1" : "2");
      history_.Add({});
      for (int i = 0; i < 4'000; ++i) {
        Write(std::to_string(i % 10), std::to_string(link * 4'000 + i), true);
        history_.Add({});
      }
    }
    EXPECT_EQ(FirstAnomaly("serializable"), is_stale ? "G-single" : "none");
    EXPECT_EQ(FirstAnomaly("snapshot-isolation"), is_stale ? "G-single" : "none");
  }
}

TEST_F(LargeHistoryTest, AnOrderIsFoundIfEachClientsTransactionsStandTogether) {
  constexpr uint32_t kClients = 10;
  struct Step {
    std::string key, value;
    bool writes;
  };
  std::mt19937_64 random(1);
  std::map<std::string, std::string> values;
  std::vector<std::vector<std::vector<Step>>> by_client(kClients);
  for (int i = 0; i < 3'000; ++i) {
    std::vector<Step>& steps = by_client[random() % kClients].emplace_back();
    for (int step = 0; step < 3; ++step) {
      const std::string key = std::to_string(random() % 100);
      const bool writes = random() % 2 == 0 || !values.contains(key);
      if (writes) values[key] = std::to_string(3 * i + step);
      steps.push_back({key, values[key], writes});
    }
  }
  for (uint32_t client = 0; client < kClients; ++client) {
    for (const std::vector<Step>& steps : by_client[client]) {
      for (const Step& step : steps) step.writes ? Write(step.key, step.value, true) : Read(step.key, step.value);
      history_.Add({.session = client});
    }
  }
  const TransactionVerdict verdict =
      JudgeTransactions(history_, {.level = {Isolation::kSerializable, KeptOrder::kNone}, .search_steps = 1'000'000});
  EXPECT_TRUE(verdict.passed());
  EXPECT_FALSE(verdict.is_open);
}

TEST_F(LargeHistoryTest, ACauseIsFollowedThroughManySessions) {
  for (const bool registers : {false, true}) {
    history_ = {};
    Write("cause", "1", registers);
    Write("link", "1", true);
    history_.Add({});
    AddSerial(17'000, registers);
    // Nothing leads from the first transaction to this one yet.
    history_.Read(history_.Key("cause", registers), {});
    history_.Add({.session = 1});
    EXPECT_EQ(FirstAnomaly("causal"), "none");
    Read("link", "1");
    history_.Add({.session = 1});
    history_.Read(history_.Key("cause", registers), {});
    history_.Add({.session = 1});
    EXPECT_EQ(FirstAnomaly("causal"), "G-single-process");
  }
}

}  // namespace
}  // namespace holdfast::check
