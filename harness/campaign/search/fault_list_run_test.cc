// Property: the list finds each flaw of a recipe, with and without its short cuts, and goes on where it was stopped.

#include "harness/campaign/search/fault_list_run.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "harness/campaign/output/backup_verdict.h"
#include "harness/run/drill/testing/model_recipe.h"

namespace holdfast::campaign {
namespace {

using RecipeFlaw = run::ModelRecipe::Flaw;

class ModelRecipeSystem final : public System {
 public:
  ModelRecipeSystem(RecipeFlaw flaw, bool archives, std::string broken_format)
      : flaw_(flaw), broken_format_(std::move(broken_format)) {
    capabilities_.cluster_sizes = {1};
    capabilities_.abilities = {plan::Ability::kDrills};
    capabilities_.settings = {{"FORMAT", {"a", "b"}}};
    capabilities_.backup = {.is_durable = true,
                            .allows_ddl = true,
                            .is_recipe = true,
                            .can_be_reset = true,
                            .restores_latest = true,
                            .restores_times = archives,
                            .archives = archives,
                            .lists = true,
                            .expires = true,
                            .has_timelines = archives};
  }
  const plan::Capabilities& capabilities() const override { return capabilities_; }
  absl::StatusOr<std::unique_ptr<Cluster>> MakeCluster(const plan::Plan&, ClusterObserver*) override {
    return absl::UnimplementedError("it has only drills");
  }
  absl::StatusOr<std::shared_ptr<DrillSite>> MakeDrillSite(const plan::Plan& plan) override {
    if (plan.settings(0).value() == broken_format_) return absl::UnavailableError("the server does not start");
    return std::make_shared<run::ModelRecipe>(flaw_, capabilities_.backup);
  }

 private:
  const RecipeFlaw flaw_;
  const std::string broken_format_;
  plan::Capabilities capabilities_;
};

struct ListOfModel {
  RecipeFlaw flaw = RecipeFlaw::kNone;
  bool archives = true;
  bool takes_short_cuts = true;
  uint32_t parts = 1;
  uint32_t part = 0;
  std::set<plan::Drill::Fault> faults = {};
  std::string broken_format = {};  // No entry with this choice is judged.
  ListProgress progress = {};
  std::map<std::string, std::string> codes = {};  // by the name of the entry; empty if it has passed
  uint64_t restores = 0;

  void Run(size_t entries_max = SIZE_MAX) {
    ModelRecipeSystem system(flaw, archives, broken_format);
    Options options{.system = &system, .pool = {.jobs = 2}};
    options.takes_short_cuts = takes_short_cuts;
    const auto done = [this](const ListedRun& ran) {
      const run::Result& result = ran.report.result();
      if (ran.name.ends_with("=" + broken_format)) return;
      EXPECT_NE(result.verdict(), run::Result::BROKEN) << result.harness_error();
      EXPECT_TRUE(codes.emplace(ran.name, result.violations().empty() ? "" : result.violations(0).code()).second)
          << ran.name;
      restores += result.counters().restores_chaos();
    };
    EXPECT_EQ(RunFaultList(options, {.faults = faults, .parts = parts, .part = part},
                           {done, [&] { return codes.size() < entries_max; }}, &progress),
              absl::OkStatus());
  }
};

TEST(FaultListRunTest, ARightRecipeFinishesItsListWithFarFewerRestores) {
  ListOfModel quick;
  ListOfModel slow{.takes_short_cuts = false};
  quick.Run();
  slow.Run();
  for (const auto& [name, code] : quick.codes) EXPECT_EQ(code, "") << name;
  EXPECT_EQ(quick.codes, slow.codes);
  EXPECT_TRUE(IsFinished(CountsOf(quick.progress)));
  EXPECT_EQ(CountsOf(quick.progress).done(), quick.codes.size());
  EXPECT_LT(quick.restores, slow.restores * 2 / 3);
}

TEST(FaultListRunTest, EachFlawFailsTheSameEntriesWithAndWithoutShortCuts) {
  for (auto flaw = RecipeFlaw::kOffersCutBackups; flaw <= RecipeFlaw::kKillBreaksList;
       flaw = RecipeFlaw(static_cast<int>(flaw) + 1)) {
    if (flaw == RecipeFlaw::kExpiryFails) continue;
    const bool archives = flaw != RecipeFlaw::kLatestTakesCutBackups;
    ListOfModel quick{.flaw = flaw, .archives = archives};
    ListOfModel slow{.flaw = flaw, .archives = archives, .takes_short_cuts = false};
    quick.Run();
    slow.Run();
    EXPECT_THAT(quick.codes, testing::Contains(testing::Pair(testing::_, testing::Ne("")))) << static_cast<int>(flaw);
    EXPECT_EQ(quick.codes, slow.codes) << static_cast<int>(flaw);
  }
}

TEST(FaultListRunTest, AListThatWasStoppedGoesOnAndRunsNoEntryTwice) {
  ListOfModel whole;
  ListOfModel parts;
  whole.Run();
  parts.Run(20);
  EXPECT_THAT(ListText(CountsOf(parts.progress)), testing::StartsWith("20 of at least "));
  for (size_t entries = 40; !IsFinished(CountsOf(parts.progress)) && entries < 1000; entries += 30) parts.Run(entries);
  EXPECT_EQ(parts.codes, whole.codes);
}

TEST(FaultListRunTest, EntriesWithoutAVerdictRunAgainInTheNextCall) {
  for (const char* format : {"a", "b"}) {
    ListOfModel list{.broken_format = format};
    list.Run();
    EXPECT_GT(CountsOf(list.progress).not_judged(), 0);
    EXPECT_FALSE(CountsOf(list.progress).is_whole());
    list.broken_format.clear();
    list.Run();
    EXPECT_EQ(CountsOf(list.progress).not_judged(), 0);
    EXPECT_TRUE(IsFinished(CountsOf(list.progress)));
    EXPECT_EQ(CountsOf(list.progress).done(), list.codes.size());
  }
}

TEST(FaultListRunTest, ShardsShareTheEntries) {
  ListOfModel whole;
  whole.Run();
  std::map<std::string, std::string> joined;
  for (uint32_t part = 0; part < 3; ++part) {
    ListOfModel shard{.parts = 3, .part = part};
    shard.Run();
    EXPECT_LT(shard.codes.size(), whole.codes.size() / 2);
    joined.merge(shard.codes);
  }
  EXPECT_EQ(joined, whole.codes);
}

TEST(FaultListRunTest, AScopeHasOnlyTheEntriesWithItsFaults) {
  using testing::ContainsRegex;
  using testing::Key;
  ListOfModel cuts{.faults = {plan::Drill::CUT}};
  ListOfModel calm{.faults = {plan::Drill::NO_FAULT}};
  cuts.Run();
  calm.Run();
  EXPECT_THAT(cuts.codes, Contains(Key(ContainsRegex("RESTORE LATEST CUT"))));
  EXPECT_THAT(cuts.codes, Not(Contains(Key(ContainsRegex("KILL|FAIL_OVER")))));
  EXPECT_THAT(calm.codes, Contains(Key(ContainsRegex("FAIL_OVER"))));
  EXPECT_THAT(calm.codes, Not(Contains(Key(ContainsRegex("KILL|CUT|POWER")))));
}

TEST(FaultListRunTest, AListIsNotWholeIfItsHistoryFails) {
  ListOfModel list{.flaw = RecipeFlaw::kPrintsNoName};
  list.Run();
  EXPECT_FALSE(CountsOf(list.progress).is_whole());
}

}  // namespace
}  // namespace holdfast::campaign
