// Many clients on one key: the verdict comes with little work, which is counted and not timed.
#include "harness/check/linearize/testing/crowded_history.h"

#include <cstdint>
#include <string>

#include "gtest/gtest.h"
#include "harness/check/linearize/linearizability.h"
#include "sut/base/testing/cases.h"

namespace holdfast::check {
namespace {

// Configurations for each operation; a search that tries the orders of what is open at a time needs millions.
constexpr int64_t kWorkPerOperation = 200;

LinearizabilityResult JudgeCrowded(const CrowdedOptions& options) {
  history::History history = CrowdedHistory(options).Make();
  LinearizabilityOptions judged;
  judged.model = options.model;
  if (options.model == Model::kKvAppend) judged.initial = history.symbols.Intern("");
  judged.limits.work_max = kWorkPerOperation * options.operations;
  return CheckLinearizability(history, judged);
}

class CrowdedHistoryTest : public ::testing::TestWithParam<Model> {};

TEST_P(CrowdedHistoryTest, IsDecidedWithLittleWork) {
  for (const uint32_t clients : {50u, 100u}) {
    for (const uint32_t keys : {1u, 10u}) {
      for (uint64_t seed = 1; seed <= sut::Cases(4U); ++seed) {
        for (const bool spoilt : {false, true}) {
          if (keys > 1 && GetParam() != Model::kKvAppend) continue;
          const LinearizabilityResult result =
              JudgeCrowded({.model = GetParam(), .clients = clients, .keys = keys, .spoilt = spoilt, .seed = seed});
          EXPECT_EQ(result.verdict, spoilt ? Verdict::kFail : Verdict::kPass)
              << clients << " clients, " << keys << " keys, seed " << seed << ": " << result.reason;
          EXPECT_LE(result.work, kWorkPerOperation * 2000) << "seed " << seed;
        }
      }
    }
  }
}

TEST_P(CrowdedHistoryTest, CallsThatNeverEndedChangeNothing) {
  for (const bool spoilt : {false, true}) {
    const LinearizabilityResult result = JudgeCrowded(
        {.model = GetParam(), .operations = sut::Cases(10'000U), .crashes_percent = 1, .spoilt = spoilt, .seed = 7});
    EXPECT_EQ(result.verdict, spoilt ? Verdict::kFail : Verdict::kPass) << result.reason;
  }
}

INSTANTIATE_TEST_SUITE_P(Models, CrowdedHistoryTest,
                         ::testing::Values(Model::kKvAppend, Model::kCasRegister, Model::kCounter, Model::kSet),
                         [](const auto& tested) {
                           std::string name(ModelName(tested.param));
                           for (char& c : name) c = c == '-' ? '_' : c;
                           return name;
                         });

}  // namespace
}  // namespace holdfast::check
