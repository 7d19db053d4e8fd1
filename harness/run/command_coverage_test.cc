#include "harness/run/command_coverage.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace holdfast::run {
namespace {

using ::testing::ElementsAre;
using ::testing::Pair;

TEST(CommandCoverageTest, ACommandMeetsWhatLastsAndWhatFollowsSoon) {
  CommandCoverage coverage;
  coverage.OnCommand("early");
  coverage.Begin("backup");
  coverage.Begin("backup");
  coverage.End("backup");
  coverage.OnCommand("during");
  coverage.End("backup");
  for (size_t i = 1; i < CommandCoverage::kFew; ++i) coverage.OnCommand("late");
  coverage.OnEvent("crash");
  EXPECT_THAT(coverage.pairs(), ElementsAre(Pair("backup/during", 1), Pair("crash/during", 1),
                                            Pair("crash/late", CommandCoverage::kFew - 1)));
}

TEST(CommandCoverageTest, ARestoreEndsThePastAndMeetsTheFirstFewCommands) {
  CommandCoverage coverage;
  coverage.OnCommand("undone");
  coverage.OnRestore();
  coverage.OnEvent("crash");
  for (size_t i = 0; i < 2 * CommandCoverage::kFew; ++i) coverage.OnCommand("next");
  EXPECT_THAT(coverage.pairs(), ElementsAre(Pair("after-restore/next", CommandCoverage::kFew)));
}

}  // namespace
}  // namespace holdfast::run
