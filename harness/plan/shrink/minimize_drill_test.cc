// Property: a failing plan of drills loses every step and every fault that its failure does not need.

#include "harness/plan/shrink/minimize_drill.h"

#include <gtest/gtest.h>

#include <vector>

namespace holdfast::plan {
namespace {

Plan LongDrillPlan() {
  Plan plan;
  for (uint64_t salt = 1; salt <= 12; ++salt) {
    Step* const step = plan.add_steps();
    step->set_salt(salt);
    step->mutable_drill()->set_changes(5);
    step->mutable_drill()->set_fault(Drill::KILL);
  }
  return plan;
}

// It needs the third step, the native commands of the sixth, and the fault of the ninth.
std::vector<bool> RunDrillPlans(const std::vector<Plan>& plans, bool /*one_is_enough*/) {
  int needed = 0;
  for (const Step& step : plans.front().steps()) {
    const Drill& drill = step.drill();
    needed += step.salt() == 3 || (step.salt() == 6 && drill.changes() > 0) ||
              (step.salt() == 9 && drill.fault() == Drill::KILL);
  }
  return {needed == 3};
}

TEST(MinimizeDrillTest, OnlyWhatIsNeededStays) {
  const RoundsResult smallest = MinimizeDrill(LongDrillPlan(), 9, RunDrillPlans);
  EXPECT_TRUE(smallest.is_minimal);
  ASSERT_EQ(smallest.plan.steps_size(), 3);
  for (const Step& step : smallest.plan.steps()) {
    EXPECT_EQ(step.drill().changes() > 0, step.salt() == 6);
    EXPECT_EQ(step.drill().fault() == Drill::KILL, step.salt() == 9);
  }
}

TEST(MinimizeDrillTest, APlanIsNotCalledMinimalIfTheTimeWasOver) {
  const RoundsResult smallest =
      MinimizeDrill(LongDrillPlan(), 9, [](const auto&, bool) { return std::vector<bool>(); });
  EXPECT_FALSE(smallest.is_minimal);
  EXPECT_EQ(smallest.plan.steps_size(), 12);
}

}  // namespace
}  // namespace holdfast::plan
