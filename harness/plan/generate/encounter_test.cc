// Plans can aim at every pair, prefer those that were never met, and have every kind of unlucky place.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <string>

#include "faults/fault_kinds.h"
#include "harness/intree/capabilities.h"
#include "harness/plan/generate/generator.h"
#include "harness/plan/generate/request_draft.h"
#include "harness/plan/pairs.h"
#include "harness/plan/validate.h"

namespace holdfast::plan {
namespace {

// Returns the disturbances that a step can be.
std::set<std::string> NamesOfDisturbance(const Step& step) {
  if (!step.has_fault()) return {RequestName(step)};
  if (step.fault().disk().effect() == fault::Disk::LATENCY) return {kSlowDisk};
  std::set<std::string> names;
  for (const auto& effect : faults::FindKind(step.fault())->effects()) names.insert(effect.name);
  return names;
}

// Returns the pairs that the steps of so many plans wait for, each as often as that is.
std::multiset<std::string> PairsWaitedFor(uint64_t plans, const PairCounts& met) {
  const Profile profile = *ProfileNamed("rare");
  std::multiset<std::string> pairs;
  for (uint64_t seed = 0; seed < plans; ++seed) {
    const Plan plan = GeneratePlan(seed, profile, IntreeCapabilities(), {.pairs = met});
    const absl::Status valid = Validate(plan, IntreeCapabilities(), nullptr);
    EXPECT_TRUE(valid.ok()) << "seed " << seed << ": " << valid;
    for (const Step& step : plan.steps()) {
      if (!step.has_when()) continue;
      for (const std::string& name : NamesOfDisturbance(step)) pairs.insert(step.when().probe() + "/" + name);
    }
  }
  return pairs;
}

TEST(EncounterTest, EveryDisturbanceIsAFaultOrHasAnEntryAmongTheRequests) {
  std::set<std::string> fault_names = {kSlowDisk};
  for (const auto& effect : faults::AllEffects()) fault_names.insert(effect.name);
  for (const Pair& pair : PairsOf(IntreeCapabilities())) {
    ASSERT_NE(IsRequestName(pair.disturbance), fault_names.contains(pair.disturbance)) << pair.disturbance;
  }
}

TEST(EncounterTest, PlansAimAtEveryPairAsLongAsItWasNotMet) {
  const std::vector<Pair> all = PairsOf(IntreeCapabilities());
  PairCounts met;
  const auto is_met = [&met](const Pair& pair) { return met.contains(pair.Name()); };
  for (int round = 0; round < 20 && !std::ranges::all_of(all, is_met); ++round) {
    for (const std::string& pair : PairsWaitedFor(200, met)) met[pair] = 1000;
  }
  for (const Pair& pair : all) EXPECT_TRUE(is_met(pair)) << pair.Name();
}

TEST(EncounterTest, TheOnlyPairThatWasNeverMetIsPreferred) {
  const std::string wanted = "tablet.restore.staged/snapshot.create";
  PairCounts met;
  for (const Pair& pair : PairsOf(IntreeCapabilities())) met[pair.Name()] = pair.Name() == wanted ? 0 : 1000;
  EXPECT_LT(PairsWaitedFor(100, {}).count(wanted), 5U);
  EXPECT_GT(PairsWaitedFor(100, met).count(wanted), 50U);
}

TEST(EncounterTest, PlansHaveEveryKindOfUnluckyPlace) {
  std::set<std::string> lasting;
  for (uint64_t seed = 0; seed < 100; ++seed) {
    const Plan plan = GeneratePlan(seed, *ProfileNamed("everything"), IntreeCapabilities());
    for (const Step& step : plan.steps()) {
      const fault::Fault& fault = step.fault();
      const bool lasts = step.when().times() > 1 ||
                         (fault.has_one_way_link() && fault.one_way_link().heal_after_us() == 0) ||
                         (fault.has_unlucky_messages() && fault.unlucky_messages().heal_after_us() == 0);
      if (lasts) lasting.merge(NamesOfDisturbance(step));
    }
  }
  EXPECT_THAT(lasting, testing::UnorderedElementsAre("disk", kSlowDisk, "power-loss", "process-death", "one-way-link",
                                                     "unlucky-messages"));
}

TEST(EncounterTest, SomePlansHandTabletsOverToLeadersThatClientsWaitFor) {
  const auto is_handover = [](const Step& call, const Step& move) {
    return call.has_client() && call.when().probe() == "raft.leader.elected" && move.has_move() && !move.has_when() &&
           move.gap_us() == 0 && move.move().tablet() == call.when().of().tablet();
  };
  Capabilities simulated = IntreeCapabilities();
  simulated.deterministic = true;
  int with_handover = 0;
  for (uint64_t seed = 0; seed < 200; ++seed) {
    const Plan plan = GeneratePlan(seed, *ProfileNamed("default"), simulated, {});
    EXPECT_TRUE(Validate(plan, simulated, nullptr).ok()) << "seed " << seed;
    if (std::adjacent_find(plan.steps().begin(), plan.steps().end(), is_handover) != plan.steps().end())
      ++with_handover;
  }
  EXPECT_GE(with_handover, 5);
}

}  // namespace
}  // namespace holdfast::plan
