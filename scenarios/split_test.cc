// Property: a tablet splits by itself when it has grown to the size that the nodes name, and not before.

#include <gtest/gtest.h>

#include "scenarios/scenario_run.h"

namespace holdfast::scenarios {
namespace {

// Writes 200 values of 100 bytes to so many keys of one tablet, and returns how many tablets it has become.
uint64_t TabletsAfterLoad(uint32_t keys) {
  plan::Plan plan = LoadPlanFile(std::filesystem::path(HOLDFAST_SCENARIOS) / "plans" / "split.textproto");
  plan.mutable_shape()->set_tablets_per_table(4);
  plan.mutable_options()->set_split_after_bytes(5'000);
  plan.clear_steps();
  plan::Load* load = plan.add_steps()->mutable_load();
  load->set_writes(200);
  load->set_keys(keys);
  load->set_value_bytes(100);
  plan.add_steps()->set_gap_us(10'000'000);
  plan.mutable_steps(1)->mutable_client()->mutable_scan()->set_whole_table(true);
  const run::Result result = RunPlan(plan);
  EXPECT_EQ(result.verdict(), run::Result::PASS) << Explain(plan, result);
  const auto made = result.probes().find("tablet.split.child_journaled");
  return 1 + (made == result.probes().end() ? 0 : made->second / 2 / plan.shape().replication_factor());
}

TEST(SplitBySize, OverwrittenRowsDoNotCount) { EXPECT_EQ(TabletsAfterLoad(20), 1U); }

TEST(SplitBySize, ChildrenSplitAgainIfTheyAreStillTooLarge) {
  EXPECT_EQ(TabletsAfterLoad(60), 2U);
  EXPECT_EQ(TabletsAfterLoad(200), 4U);
}

}  // namespace
}  // namespace holdfast::scenarios
