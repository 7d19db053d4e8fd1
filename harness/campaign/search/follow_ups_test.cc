#include "harness/campaign/search/follow_ups.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <vector>

#include "harness/campaign/workers/isolated.h"
#include "harness/plan/generate/generator.h"
#include "harness/plan/validate.h"
#include "harness/run/testing/test_system.h"

namespace holdfast::campaign {
namespace {

// Runs 1 and 2 share an edge, only run 3 takes another one, and all take a third.
std::vector<uint64_t> LeadingRuns(const std::vector<uint64_t>& order, const std::string& profile) {
  Rarities rarities;
  for (const uint64_t number : order) {
    TrialReport report;
    report.add_edges()->set_edge(7);
    report.add_edges()->set_edge(number == 3 ? 9 : 8);
    CountEdges(number, report, &rarities);
  }
  const auto plan_of = [](uint64_t number) {
    plan::Plan plan;
    plan.set_seed(number);
    return plan;
  };
  ChooseLeads(*plan::ProfileSet::Named(profile), plan_of, &rarities);
  std::vector<uint64_t> numbers;
  for (const Rarities::Lead& lead : rarities.leads()) numbers.push_back(lead.plan().seed());
  return numbers;
}

TEST(FollowUpsTest, TheRarestEdgesLeadInWhateverOrderTheRunsEnd) {
  EXPECT_THAT(LeadingRuns({1, 2, 3}, "default"), testing::ElementsAre(3, 1));
  EXPECT_THAT(LeadingRuns({3, 2, 1}, "default"), testing::ElementsAre(3, 1));
}

TEST(FollowUpsTest, AProfileWithoutFaultsGetsNone) { EXPECT_THAT(LeadingRuns({1, 2, 3}, "plain"), testing::IsEmpty()); }

TEST(FollowUpsTest, EachTakesItsEdgeAgainAndGoesOnInItsOwnWay) {
  const plan::Capabilities& system = run::TestSystem()->capabilities();
  const auto run = [](const plan::Plan& plan) {
    Trial trial;
    *trial.mutable_plan() = plan;
    return RunIsolated(trial, {.system = run::TestSystem()}, {}).value();
  };
  Leads leads;
  Rarities::Lead* const lead = leads.Add();
  lead->set_profile("default");
  *lead->mutable_plan() = plan::GeneratePlan(5, plan::DefaultProfile(), system);
  const TrialReport base = run(lead->plan());
  const int position = base.edges_size() * 3 / 4;
  ASSERT_GT(position, 10);
  *lead->mutable_taken() = base.edges(position);
  std::set<uint64_t> ends = {base.result().final_draw()};
  for (uint64_t seed = 0; seed < 100 && ends.size() < 4; ++seed) {
    const std::optional<plan::Plan> follow_up = DrawFollowUp(leads, plan::DefaultProfile(), seed, system);
    if (!follow_up) continue;
    ASSERT_TRUE(plan::Validate(*follow_up, system, nullptr).ok());
    const TrialReport report = run(*follow_up);
    ASSERT_GT(report.edges_size(), position);
    EXPECT_EQ(report.edges(position).DebugString(), lead->taken().DebugString());
    EXPECT_TRUE(ends.insert(report.result().final_draw()).second);
  }
  EXPECT_EQ(ends.size(), 4U);
}

}  // namespace
}  // namespace holdfast::campaign
