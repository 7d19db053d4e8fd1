// A pair counts only if the disturbance comes in the phase, and on its node or tablet.

#include "harness/run/pair_coverage.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "harness/intree/capabilities.h"

namespace holdfast::run {
namespace {

class PairCoverageTest : public testing::Test {
 protected:
  void Hit(const char* probe, int64_t now_us, uint32_t object = 0) {
    pairs_.OnProbe(1, *IntreeCapabilities().ProbeNumber(probe), object, now_us);
  }
  PairCoverage pairs_{IntreeCapabilities()};
};

TEST_F(PairCoverageTest, AFaultMeetsThePresentPhaseOfItsOwnNode) {
  Hit("tablet.restore.begun", 0);
  Hit("tablet.restore.staged", 100);
  pairs_.OnFault(1, "pause", /*is_inside=*/false, 101);
  pairs_.OnFault(2, "clock", /*is_inside=*/false, 101);
  pairs_.OnFault(1, "rot", /*is_inside=*/false, 101 + PairCoverage::kPhaseUsMax);
  EXPECT_THAT(pairs_.Met(), testing::ElementsAre("tablet.restore.staged/pause"));
}

TEST_F(PairCoverageTest, AFaultInsideOfAnEventMeetsNoPhaseThatIsOver) {
  Hit("tablet.split.child_begun", 0);
  Hit("tablet.split.child_linked", 0);
  pairs_.OnFault(1, "disk", /*is_inside=*/true, 0);
  pairs_.OnFault(1, "pause", /*is_inside=*/false, 0);
  EXPECT_THAT(pairs_.Met(), testing::ElementsAre("tablet.split.child_begun/pause", "tablet.split.child_linked/disk",
                                                 "tablet.split.child_linked/pause"));
}

TEST_F(PairCoverageTest, AFaultThatLastsMeetsThePhasesThatBeginUnderIt) {
  pairs_.OnLasting(1, "partition", /*begins=*/true);
  pairs_.OnLasting(2, "clock", /*begins=*/true);
  Hit("tablet.drop.begun", 0);
  pairs_.OnLasting(1, "partition", /*begins=*/false);
  Hit("tablet.drop.renamed", 1);
  EXPECT_THAT(pairs_.Met(), testing::ElementsAre("tablet.drop.begun/partition"));
}

TEST_F(PairCoverageTest, ARequestMeetsThePhasesOfItsTabletAndOfTheMaster) {
  Hit("tablet.restore.begun", 0, /*object=*/0);
  Hit("tablet.drop.begun", 0, /*object=*/1);
  Hit("master.schedule.due", 0, /*object=*/99);
  const auto is_about = [](uint32_t object) { return object == 1; };
  pairs_.OnRequest("split", is_about, 1);
  EXPECT_THAT(pairs_.Met(), testing::ElementsAre("tablet.drop.begun/split", "master.schedule.due/split"));
}

}  // namespace
}  // namespace holdfast::run
