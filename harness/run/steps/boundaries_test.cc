#include "harness/run/steps/boundaries.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>
#include <vector>

namespace holdfast::run {
namespace {

std::set<int64_t> MomentsNear25(const std::vector<int64_t>& stamps_us, plan::Boundary boundary) {
  std::set<int64_t> moments_us;
  for (uint64_t salt = 0; salt < 100; ++salt) moments_us.insert(MomentAtBoundary(stamps_us, 25, boundary, salt));
  return moments_us;
}

TEST(Boundaries, AMomentMovesBeforeToOrBetweenTheStamps) {
  EXPECT_THAT(MomentsNear25({10, 20, 40}, plan::BEFORE_STAMP), testing::ElementsAre(9, 19, 39));
  EXPECT_THAT(MomentsNear25({10, 20, 40}, plan::AT_STAMP), testing::ElementsAre(10, 20, 40));
  EXPECT_THAT(MomentsNear25({10, 20, 40}, plan::BETWEEN_STAMPS), testing::ElementsAre(15, 30, 40));
}

TEST(Boundaries, ItStaysWithoutABoundaryOrAStamp) {
  EXPECT_THAT(MomentsNear25({10, 20, 40}, plan::NO_BOUNDARY), testing::ElementsAre(25));
  EXPECT_THAT(MomentsNear25({}, plan::AT_STAMP), testing::ElementsAre(25));
}

}  // namespace
}  // namespace holdfast::run
