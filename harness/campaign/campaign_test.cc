// Properties: one cause for each defect, however many plans fail; a campaign that was stopped and resumed comes to the
// same as one that was not; the next campaign of a folder says what is still there and what is gone; merged shards come
// to the same as their seeds alone; folders of others are left alone.

#include "harness/campaign/campaign.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>
#include <memory>
#include <set>
#include <sstream>
#include <string>

#include "faults/bug_catalogue.h"
#include "harness/campaign/merge.h"
#include "harness/campaign/nightly.h"
#include "harness/campaign/search/hunt.h"
#include "harness/sim/simulated_system.h"

namespace holdfast::campaign {
namespace {

namespace fs = std::filesystem;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

System* TestSystem() {
  static auto* const kSystem = new sim::SimulatedSystem();
  return kSystem;
}

Settings SettingsOf(uint64_t seed, uint64_t plans, const std::vector<std::string>& bugs) {
  Settings settings;
  settings.set_seed(seed);
  settings.set_plans(plans);
  settings.set_profiles("default");
  *settings.mutable_bugs() = {bugs.begin(), bugs.end()};
  return settings;
}

class CampaignTest : public ::testing::Test {
 protected:
  CampaignTest() {
    std::string folder = (fs::temp_directory_path() / "campaign_test-XXXXXX").string();
    EXPECT_NE(mkdtemp(folder.data()), nullptr);
    root_ = folder;
  }
  ~CampaignTest() override { fs::remove_all(root_); }

  std::string Folder(const std::string& name) const { return (root_ / name).string(); }

  static Options DefaultOptions() {
    Options options;
    options.system = TestSystem();
    // Causes are told apart by the smallest plans of their first findings. So the speed of the machine must neither end
    // the search for those, nor decide which of two runs is the first.
    options.pool.jobs = 1;
    options.minimize_ms_max = 3'600'000;
    return options;
  }

  // Runs a campaign in a folder, with the replays of what earlier ones left open.
  static Campaign Run(const std::string& path, const Settings& settings, Options options = DefaultOptions(),
                      bool resume = false) {
    const auto folder = CampaignFolder::Open(path, {});
    EXPECT_TRUE(folder.ok()) << folder.status();
    if (!folder.ok()) return {};
    options.settings = settings;
    RunningCampaign campaign(folder->get(), std::move(options));
    const absl::Status begun = resume ? campaign.Resume() : campaign.Begin();
    EXPECT_TRUE(begun.ok()) << begun;
    EXPECT_TRUE(campaign.ReplayOpenCauses().ok());
    const absl::Status run = campaign.RunNewPlans();
    EXPECT_TRUE(run.ok()) << run;
    return campaign.Finish();
  }

  fs::path root_;
};

// Returns the counts that must not depend on how often the campaign was interrupted, or on the machine.
std::string CountsOf(const Campaign& campaign) {
  std::ostringstream text;
  text << campaign.plans() << " " << campaign.seconds_simulated() << "\n";
  for (const Coverage::Cell& cell : campaign.coverage().cells()) text << cell.ShortDebugString() << "\n";
  for (const Coverage::Probe& probe : campaign.coverage().probes()) text << probe.ShortDebugString() << "\n";
  for (const Recovery& recovery : campaign.recoveries()) text << recovery.ShortDebugString() << "\n";
  return text.str();
}

TEST_F(CampaignTest, ThePreparationCountsForAtMostAQuarterOfTheDuration) {
  using std::chrono::hours;
  constexpr uint64_t kHourMs = 3'600'000;
  for (const auto& [prepared, left] : {std::pair(1, 7), std::pair(9, 6)}) {
    Options options = DefaultOptions();
    options.settings.set_duration_ms(8 * kHourMs);
    options.prepared_ms = prepared * kHourMs;
    const std::unique_ptr<CampaignFolder> folder = CampaignFolder::Passing();
    RunningCampaign campaign(folder.get(), options);
    ASSERT_TRUE(campaign.Begin().ok());
    EXPECT_EQ(std::chrono::ceil<hours>(campaign.TimeLeft().value_or(hours(0))).count(), left);
  }
}

TEST_F(CampaignTest, OneDefectIsOneCauseHoweverManyPlansFail) {
  const Campaign campaign = Run(Folder("a"), SettingsOf(1, 25, {"metadata-not-synced"}));
  ASSERT_EQ(campaign.causes_size(), 1) << campaign.DebugString();
  EXPECT_EQ(campaign.verdict(), Campaign::FINDINGS);
  const Cause& cause = campaign.causes(0);
  EXPECT_THAT(cause.judge(), testing::AnyOf("claims", "ledger")) << "the missing sync, or its harm";
  EXPECT_GT(cause.times_seen(), 5u);
  EXPECT_TRUE(cause.is_minimal());
  const auto is_of_plan = [](const std::string& step) { return !step.starts_with("the epilogue"); };
  EXPECT_LE(std::ranges::count_if(cause.steps(), is_of_plan), 3);
  const auto entries = fs::directory_iterator(Folder("a") + "/findings");
  EXPECT_EQ(std::distance(entries, fs::directory_iterator()), 1);
  EXPECT_TRUE(fs::exists(Folder("a") + "/" + cause.folder() + "/minimal.textproto"));
}

// The simulator, which says that no two runs are the same, as systems in real processes do.
class UnsteadySystem : public System {
 public:
  UnsteadySystem() : capabilities_(TestSystem()->capabilities()) { capabilities_.deterministic = false; }
  const plan::Capabilities& capabilities() const override { return capabilities_; }
  absl::StatusOr<std::unique_ptr<Cluster>> MakeCluster(const plan::Plan& plan, ClusterObserver* observer) override {
    return TestSystem()->MakeCluster(plan, observer);
  }

 private:
  plan::Capabilities capabilities_;
};

TEST_F(CampaignTest, WhereRunsTakeLongFindingsWaitUntilTheNewPlansHaveRun) {
  constexpr uint64_t kPlans = 30;
  uint64_t plans_before_first_investigation = 0;
  bool investigates = false;
  std::vector<std::string> failures;
  UnsteadySystem system;
  Options options = DefaultOptions();
  options.system = &system;
  options.on_progress = [&](const Progress::State& state) {
    if (state.what == "new plans" && !investigates) plans_before_first_investigation = state.done;
    investigates |= state.what.starts_with("investigating");
  };
  options.on_failure_that_waits = [&](const Cause& cause) { failures.push_back(cause.headline()); };
  const Campaign campaign = Run(Folder("a"), SettingsOf(1, kPlans, {"metadata-not-synced"}), options);
  ASSERT_GE(campaign.causes_size(), 1);
  EXPECT_TRUE(investigates);
  EXPECT_GE(plans_before_first_investigation, kPlans - 2) << "the first finding has stopped the others";
  // Enough is kept of findings that look alike, and all of them are counted.
  uint32_t seen = 0;
  uint32_t failed = 0;
  for (const Cause& cause : campaign.causes()) seen += cause.times_seen();
  for (const Profile& profile : campaign.profiles()) failed += profile.failed();
  EXPECT_GT(failed, 3u);
  EXPECT_EQ(seen, failed);
  EXPECT_LT(failures.size(), failed);
}

std::set<std::string> CodesOf(const Campaign& campaign) {
  std::set<std::string> codes;
  for (const Cause& cause : campaign.causes()) codes.insert(cause.code());
  return codes;
}

TEST_F(CampaignTest, EachCodeOfADefectIsACauseOfItsOwn) {
  // From outside, nothing tells that a cluster that does not come to rest has the same defect as a missing snapshot.
  const Campaign campaign = Run(Folder("a"), SettingsOf(7, 60, {"complete-on-first-tablet"}));
  const std::set<std::string> codes = {"liveness.not-idle", "snapshots.nowhere"};
  ASSERT_TRUE(std::ranges::includes(CodesOf(campaign), codes)) << campaign.DebugString();
  EXPECT_GT(campaign.causes(0).times_seen(), 3u);
}

TEST_F(CampaignTest, ThreeDefectsHaveTheirOwnCausesThoughOneJudgeReportsTwoOfThem) {
  // A plan ends with its first violation. Among those of this seed, each defect is the first one to show at least once.
  const Campaign campaign =
      Run(Folder("a"),
          SettingsOf(5, 50, {"request-table-not-in-snapshot", "complete-on-first-tablet", "missing-file-skipped"}));
  const std::set<std::string> codes = {"ledger.memory-differs", "ledger.snapshot-unreadable", "snapshots.nowhere"};
  EXPECT_TRUE(std::ranges::includes(CodesOf(campaign), codes)) << campaign.DebugString();
}

TEST_F(CampaignTest, AResumedCampaignComesToTheSameAsOneThatRanThrough) {
  const Settings settings = SettingsOf(7, 24, {});
  const Campaign whole = Run(Folder("whole"), settings);
  EXPECT_EQ(whole.verdict(), Campaign::PASS) << whole.headline();
  Options interrupted = DefaultOptions();
  interrupted.pool.jobs = 2;
  uint64_t done = 0;
  interrupted.on_progress = [&done](const Progress::State& state) { done = state.done; };
  interrupted.should_stop = [&done] { return done >= 6; };
  const Campaign first = Run(Folder("parts"), settings, interrupted);
  EXPECT_FALSE(first.finished());
  EXPECT_EQ(first.plans(), 6u);
  const Campaign rest = Run(Folder("parts"), {}, DefaultOptions(), /*resume=*/true);
  EXPECT_TRUE(rest.finished());
  EXPECT_EQ(rest.resumed(), 1u);
  EXPECT_EQ(CountsOf(rest), CountsOf(whole));
}

TEST_F(CampaignTest, AResumedCampaignNamesTheBuildThatRunsNowAndTheOneBefore) {
  const Campaign first = Run(Folder("a"), SettingsOf(7, 1, {}));
  {
    const auto folder = CampaignFolder::Open(Folder("a"), {}).value();
    StoredCampaign state = folder->stored();
    state.mutable_campaign()->mutable_build()->set_commit("an-older-one");
    ASSERT_TRUE(folder->Save(state).ok());
  }
  const Campaign rest = Run(Folder("a"), SettingsOf(7, 2, {}), DefaultOptions(), /*resume=*/true);
  EXPECT_EQ(rest.build().commit(), first.build().commit());
  EXPECT_THAT(rest.notes(), ::testing::Contains(HasSubstr("an-older-one")));
  EXPECT_THAT(rest.notes(), ::testing::Contains(HasSubstr("kept no flags such as --jobs")));
}

TEST_F(CampaignTest, TheNextCampaignKnowsWhatIsStillThereAndWhatIsGone) {
  const Campaign first = Run(Folder("a"), SettingsOf(1, 12, {"metadata-not-synced"}));
  ASSERT_EQ(first.causes_size(), 1);
  EXPECT_EQ(first.causes(0).state(), Cause::NEW);
  const Campaign second = Run(Folder("a"), SettingsOf(2, 4, {"metadata-not-synced"}));
  ASSERT_EQ(second.causes_size(), 1) << second.DebugString();
  EXPECT_EQ(second.causes(0).state(), Cause::STILL_THERE);
  EXPECT_EQ(second.causes(0).id(), first.causes(0).id());
  ASSERT_EQ(second.earlier_size(), 1);
  EXPECT_EQ(second.earlier(0).causes_new(), 1u);

  // The defect is repaired.
  const Campaign third = Run(Folder("a"), SettingsOf(3, 4, {}));
  ASSERT_EQ(third.causes_size(), 1);
  EXPECT_EQ(third.causes(0).state(), Cause::GONE);
  EXPECT_EQ(third.verdict(), Campaign::PASS);
  EXPECT_THAT(Run(Folder("a"), SettingsOf(4, 4, {})).causes(), IsEmpty());
}

TEST_F(CampaignTest, ACauseIsNotGoneWhileItsPlanFailsInAnotherWay) {
  Options options = DefaultOptions();
  options.minimize_ms_max = 0;
  const Campaign first = Run(Folder("a"), SettingsOf(1, 1, {"restore-merges-rows"}), options);
  ASSERT_EQ(first.causes_size(), 1);
  const Campaign second =
      Run(Folder("a"), SettingsOf(1, 1, {"restore-merges-rows", "checkpoint-without-flush"}), options);
  EXPECT_THAT(second.notes(), ::testing::Contains(HasSubstr(first.causes(0).id() + " stays open")));
  for (const Cause& cause : second.causes()) EXPECT_NE(cause.state(), Cause::GONE);
}

TEST_F(CampaignTest, AKnownCauseIsNoFailureUntilItExpires) {
  const Campaign first = Run(Folder("a"), SettingsOf(1, 12, {"metadata-not-synced"}));
  ASSERT_EQ(first.causes_size(), 1);
  const auto known = [&](const std::string& expires) {
    return *KnownCauses::Parse(
        "known { cause: \"" + first.causes(0).id() + "\" reason: \"r\" link: \"l\" expires: \"" + expires + "\" }",
        "known");
  };
  Options options = DefaultOptions();
  options.known = known("2999-12-31");
  const Campaign accepted = Run(Folder("a"), SettingsOf(2, 30, {"metadata-not-synced"}), options);
  ASSERT_EQ(accepted.causes_size(), 1);
  EXPECT_EQ(accepted.causes(0).state(), Cause::KNOWN);
  EXPECT_NE(accepted.verdict(), Campaign::FINDINGS);
  EXPECT_THAT(accepted.notes(), ::testing::Contains(HasSubstr("without being minimised")));
  EXPECT_THAT(accepted.notes(), ::testing::Contains(HasSubstr("tested nothing after it")));
  options.known = known("2020-01-01");
  const Campaign expired = Run(Folder("a"), SettingsOf(3, 4, {"metadata-not-synced"}), options);
  EXPECT_EQ(expired.causes(0).state(), Cause::NEW);
  EXPECT_TRUE(expired.causes(0).expired());
}

TEST_F(CampaignTest, MergedShardsComeToTheSameAsTheirSeedsAlone) {
  const std::vector<std::string> bugs = {"metadata-not-synced"};
  std::vector<std::string> folders;
  uint64_t plans = 0;
  uint32_t seen = 0;
  for (const uint32_t shard : {1u, 2u}) {
    folders.push_back(Folder("shard-" + std::to_string(shard)));
    const Campaign part = Run(folders.back(), SettingsOf(SeedOfShard(5, shard, 2), 12, bugs));
    plans += part.plans();
    for (const Cause& cause : part.causes()) seen += cause.times_seen();
  }
  const auto parts = ReadParts(folders);
  ASSERT_TRUE(parts.ok()) << parts.status();
  const auto out = CampaignFolder::Open(Folder("merged"), {});
  ASSERT_TRUE(out.ok());
  const auto merged = MergeCampaigns(*parts, KnownCauses(), out->get());
  ASSERT_TRUE(merged.ok()) << merged.status();
  EXPECT_EQ(merged->plans(), plans);
  EXPECT_EQ(merged->parts_size(), 2);
  ASSERT_EQ(merged->causes_size(), 1) << merged->DebugString();
  EXPECT_EQ(merged->causes(0).times_seen(), seen);
  EXPECT_TRUE(fs::exists(Folder("merged") + "/" + merged->causes(0).folder() + "/history.jsonl"));
  EXPECT_THAT(std::string(ReadParts({folders[0], folders[0]}).status().message()), HasSubstr("count twice"));
}

TEST_F(CampaignTest, AMergeHidesNoCauseInAnotherOne) {
  Run(Folder("part"), SettingsOf(SeedOfShard(5, 1, 2), 12, {"metadata-not-synced"}));
  const CampaignPart part = ReadParts({Folder("part")}).value().front();
  ASSERT_EQ(part.state.causes_size(), 1);
  const auto merge = [this](const std::vector<CampaignPart>& parts, const KnownCauses& known = {}) {
    fs::remove_all(Folder("merged"));
    return MergeCampaigns(parts, known, CampaignFolder::Open(Folder("merged"), {}).value().get()).value();
  };
  CampaignPart other = part;
  Cause* const twin = other.state.mutable_causes(0)->mutable_cause();
  twin->set_id("twin");
  twin->set_found_by("another plan");
  EXPECT_EQ(merge({part, other}).causes_size(), 1);

  CampaignPart both = part;
  *both.state.add_causes() = other.state.causes(0);
  EXPECT_EQ(merge({both}).causes_size(), 2) << "their own part has told them apart";

  const std::string entry =
      R"(known { cause: "twin" reason: "r" link: "https://example.org/1" expires: "9999-12-31" })";
  EXPECT_EQ(merge({other, part}, KnownCauses::Parse(entry, "file").value()).verdict(), Campaign::FINDINGS);

  CampaignPart gone = part;
  gone.state.mutable_causes(0)->set_is_gone(true);
  for (const Campaign& merged : {merge({gone, other}), merge({other, gone})}) {
    ASSERT_EQ(merged.causes_size(), 1);
    EXPECT_EQ(merged.causes(0).found_by(), "another plan") << "the next night has to replay the plan that still fails";
  }
}

TEST_F(CampaignTest, AMergeOfAPartThatWasStoppedIsNoPass) {
  Options stopped = DefaultOptions();
  uint64_t done = 0;
  stopped.on_progress = [&done](const Progress::State& state) { done = state.done; };
  stopped.should_stop = [&done] { return done >= 1; };
  Run(Folder("stopped"), SettingsOf(1, 3, {}), stopped);
  Run(Folder("whole"), SettingsOf(2, 3, {}));
  const auto verdict_of_merge = [this] {
    const auto out = CampaignFolder::Open(Folder("merged"), {}).value();
    const auto parts = ReadParts({Folder("stopped"), Folder("whole")}).value();
    return MergeCampaigns(parts, KnownCauses(), out.get()).value().verdict();
  };
  EXPECT_EQ(verdict_of_merge(), Campaign::INCONCLUSIVE);
  Run(Folder("stopped"), {}, DefaultOptions(), /*resume=*/true);
  EXPECT_EQ(verdict_of_merge(), Campaign::PASS);
}

TEST_F(CampaignTest, APassingFolderKeepsNothingButFindings) {
  const fs::path before = fs::current_path();
  fs::current_path(root_);
  Options options = DefaultOptions();
  options.settings = SettingsOf(1, 25, {"metadata-not-synced"});
  options.failures_max = 1;
  options.investigates_last = true;
  const std::unique_ptr<CampaignFolder> folder = CampaignFolder::Passing();
  RunningCampaign campaign(folder.get(), options);
  EXPECT_TRUE(campaign.Begin().ok());
  EXPECT_TRUE(campaign.RunNewPlans().ok());
  const Campaign result = campaign.Finish();
  ASSERT_EQ(result.causes_size(), 1);
  EXPECT_EQ(result.causes(0).times_seen(), 1u) << "it ends with the first failing plan";
  EXPECT_TRUE(fs::exists(result.causes(0).folder() + "/minimal.textproto"));
  EXPECT_EQ(std::distance(fs::directory_iterator(root_), fs::directory_iterator()), 1);
  EXPECT_EQ(std::distance(fs::directory_iterator(root_ / "findings"), fs::directory_iterator()), 1);
  fs::current_path(before);
}

TEST_F(CampaignTest, AFolderWithFindingsOfOlderVersionsIsTaken) {
  fs::create_directories(Folder("old") + "/ledger-0000000000000001");
  std::ofstream(Folder("old") + "/ledger-0000000000000001/verdict.json") << "{}";
  EXPECT_EQ(Run(Folder("old"), SettingsOf(1, 1, {})).plans(), 1u);
  EXPECT_TRUE(fs::exists(Folder("old") + "/ledger-0000000000000001/verdict.json"));
}

TEST_F(CampaignTest, AForeignFolderIsRefusedAndStaysAsItIs) {
  fs::create_directory(Folder("foreign"));
  std::ofstream(Folder("foreign") + "/thesis.txt") << "chapter 1";
  const auto refused = CampaignFolder::Open(Folder("foreign"), {});
  EXPECT_TRUE(absl::IsInvalidArgument(refused.status()));
  EXPECT_THAT(std::string(refused.status().message()), HasSubstr("it holds thesis.txt"));
  EXPECT_EQ(std::distance(fs::directory_iterator(Folder("foreign")), fs::directory_iterator()), 1);
}

TEST_F(CampaignTest, TheFolderKeepsToItsLimitAndKeepsWhatReplaysACause) {
  const Campaign campaign = Run(Folder("a"), SettingsOf(1, 12, {"metadata-not-synced"}));
  ASSERT_EQ(campaign.causes_size(), 1);
  const fs::path finding = fs::path(Folder("a")) / campaign.causes(0).folder();
  std::ofstream(finding / "history.jsonl") << std::string(2 << 20, 'x');
  const auto folder = CampaignFolder::Open(Folder("a"), {.bytes_max = 17 << 20, .write_report = nullptr});
  ASSERT_TRUE(folder.ok());
  EXPECT_THAT((*folder)->MakeRoom(campaign), HasSubstr("Every cause can still be replayed"));
  EXPECT_FALSE(fs::exists(finding / "history.jsonl"));
  EXPECT_TRUE(fs::exists(finding / "minimal.textproto"));
  EXPECT_TRUE(fs::exists(finding / "verdict.json"));
}

TEST_F(CampaignTest, ANightWithoutItsCanaryIsVoid) {
  const auto night = [&](const std::string& path, std::chrono::milliseconds budget) {
    const auto folder = CampaignFolder::Open(path, {});
    EXPECT_TRUE(folder.ok());
    Options options = DefaultOptions();
    options.settings = SettingsOf(1, 4, {});
    RunningCampaign campaign(folder->get(), options);
    EXPECT_TRUE(campaign.Begin().ok());
    EXPECT_TRUE(RunNight({.regressions = {}, .canary = {"restore-merges-rows", budget}}, &campaign).ok());
    return campaign.Finish();
  };
  const Campaign good = night(Folder("good"), std::chrono::minutes(5));
  EXPECT_TRUE(good.canary().found()) << good.headline();
  EXPECT_EQ(good.verdict(), Campaign::PASS) << good.headline();
  EXPECT_EQ(good.plans(), 4u);
  const Campaign blind = night(Folder("blind"), std::chrono::milliseconds(0));
  EXPECT_EQ(blind.verdict(), Campaign::VOID);
  EXPECT_EQ(blind.plans(), 0u);
}

TEST_F(CampaignTest, ACanaryForOtherSystemsIsAChangedRowThatAJudgeReports) {
  const auto folder = CampaignFolder::Open(Folder("a"), {});
  ASSERT_TRUE(folder.ok());
  Options options = DefaultOptions();
  options.settings = SettingsOf(1, 4, {});
  RunningCampaign campaign(folder->get(), options);
  ASSERT_TRUE(campaign.Begin().ok());
  const auto canary = FindCanary({.bug = ""}, &campaign);
  ASSERT_TRUE(canary.ok()) << canary.status();
  EXPECT_TRUE(canary->found()) << canary->explanation();
}

class CanaryBugTest : public ::testing::TestWithParam<sut::Bug> {};

TEST_P(CanaryBugTest, IsFoundWithinThirtyPlans) {
  Options options;
  options.settings.set_seed(20267);
  options.settings.set_profiles("all");
  options.settings.set_duration_ms(240'000);
  options.minimize_ms_max = 0;
  options.system = TestSystem();
  const auto hunt = HuntBug(std::string(sut::BugName(GetParam())), options);
  ASSERT_TRUE(hunt.ok()) << hunt.status();
  EXPECT_TRUE(hunt->found);
  EXPECT_LE(hunt->plans, 30u);
}

INSTANTIATE_TEST_SUITE_P(Catalogue, CanaryBugTest, ::testing::ValuesIn(CanaryBugs().begin(), CanaryBugs().end()));

}  // namespace
}  // namespace holdfast::campaign
