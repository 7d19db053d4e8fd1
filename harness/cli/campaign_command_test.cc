// Properties of campaigns as scripts see them: each ends with its summary, also after Ctrl-C, and goes on after a kill.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <system_error>
#include <vector>

#include "absl/strings/str_cat.h"
#include "harness/campaign/campaign_folder.h"
#include "harness/cli/testing/test_command.h"

namespace holdfast::cli {
namespace {

namespace fs = std::filesystem;
using ::testing::ContainsRegex;
using ::testing::HasSubstr;

TEST_F(CommandTest, ACampaignTellsWhatItHasCovered) {
  const Ended ended = Run({"run", "--seed=1", "--plans=2", "--coverage=coverage.json", "--verbose"});
  EXPECT_EQ(ended.exit_code, 0) << "too short to be held to floors\n" << ended.out;
  EXPECT_THAT(ended.out, HasSubstr("tablet.snapshot.flushed"));
  EXPECT_THAT(ended.out, HasSubstr("installing"));
  std::stringstream json;
  json << std::ifstream(directory_ / "coverage.json").rdbuf();
  EXPECT_THAT(json.str(), HasSubstr("\"power-loss\""));
  ExpectRefused({"run", "--plans=1", "--coverage=no/such/folder"}, "--coverage no/such/folder");
}

TEST_F(CommandTest, ACampaignWithoutFindingsPassesWithItsSummary) {
  const Ended ended = Run({"run", "--seed=1", "--plans=4", "--jobs=2"});
  EXPECT_EQ(ended.exit_code, 0) << ended.out;
  EXPECT_THAT(ended.out, HasSubstr("PASS"));
  EXPECT_THAT(ended.out, HasSubstr("4 run"));
  EXPECT_THAT(ended.out, HasSubstr("repeat it: holdfast run --seed=1 --plans=4"));
}

TEST_F(CommandTest, CtrlCEndsACampaignWithItsSummary) {
  Command command({"run", "--seed=1", "--plans=1000000"}, directory_);
  command.WaitFor("new plans: [1-9]");
  command.Interrupt();
  const Ended ended = command.Wait();
  EXPECT_THAT(ended.out, HasSubstr("INCONCLUSIVE (interrupted)"));
  EXPECT_THAT(ended.out, HasSubstr("repeat it: "));
  EXPECT_EQ(ended.exit_code, 3);
}

TEST_F(CommandTest, ACampaignThatWasKilledGoesOnWithTheNextPlan) {
  const std::vector<std::string> campaign = {
      "run", "--seed=1", "--plans=25", "--out=night", "--bug=metadata-not-synced", "--jobs=1", kMinimizeToTheEnd};
  for (int i = 0; i < 2; ++i) {
    std::vector<std::string> arguments = campaign;
    if (i > 0) arguments = {"run", "--resume", "--out=night"};
    Command command(arguments, directory_);
    command.WaitFor("campaign: seed 1");
    // The first finding is on disk before it is made small.
    EXPECT_TRUE(Await([this] { return fs::exists(directory_ / "night" / "found"); }));
    command.Kill();
    EXPECT_EQ(command.Wait().exit_code, -1);
  }
  const Ended ended = Run({"run", "--resume", "--out=night"});
  EXPECT_EQ(ended.exit_code, 1) << ended.out;
  EXPECT_THAT(ended.out, HasSubstr("1 cause of failure in 25 plans: 1 new."));
  const fs::path finding = *fs::directory_iterator(directory_ / "night" / "findings");
  EXPECT_THAT(ended.out, HasSubstr("replay it: holdfast replay night/findings/" + finding.filename().string()));
  EXPECT_EQ(Run({"replay", finding.string()}).exit_code, 1);
  // The same plans, run through.
  const Ended whole =
      Run({"run", "--seed=1", "--plans=25", "--out=whole", "--bug=metadata-not-synced", "--jobs=1", kMinimizeToTheEnd});
  EXPECT_THAT(whole.out, HasSubstr("1 cause of failure in 25 plans: 1 new."));
}

TEST_F(CommandTest, AFolderThatIsNoCampaignsIsRefusedAndStaysAsItIs) {
  fs::create_directory(directory_ / "foreign");
  std::ofstream(directory_ / "foreign" / "thesis.txt") << "chapter 1";
  for (const char* command : {"run", "nightly"}) {
    ExpectRefused({command, "--out=foreign", "--duration=1s"}, "foreign: is not the folder of a campaign");
    ExpectRefused({command, "--out=absent", "--resume", "--duration=1s"}, "absent: there is no such folder");
  }
  ExpectRefused({"merge", "foreign", "--out=merged"}, "foreign: is not the folder of a campaign");
  ASSERT_EQ(Run({"run", "--seed=1", "--plans=2", "--out=night"}).exit_code, 0);
  ExpectRefused({"run", "--resume", "--out=night", "--seed=2"}, "--seed is not that of the campaign in night");
  ExpectRefused({"run", "--out=night", "--known=absent"}, "absent");
  ExpectRefused({"run", "--out=night", "--shard=3/2"}, "--shard 3/2");
  const std::string json = ReadFile(directory_ / "night" / "campaign.json");
  std::ofstream(directory_ / "night" / "campaign.json") << json.substr(0, json.size() / 2);
  ExpectRefused({"run", "--out=night", "--plans=1"}, "night/campaign.json: damaged");
  std::ofstream(directory_ / "night" / "campaign.json") << "{\"format\": \"holdfast-campaign\", \"schema_version\": 9}";
  ExpectRefused({"run", "--out=night", "--plans=1"}, "newer version");
  fs::remove(directory_ / "night" / "campaign.json");
  std::ofstream(directory_ / "night" / "state") << "garbage";
  ExpectRefused({"run", "--out=night", "--plans=1"}, "night/state: this is not the state of a campaign");
  EXPECT_EQ(ReadFile(directory_ / "night" / "state"), "garbage");
}

TEST_F(CommandTest, ANightSaysInAtMostTenLinesWhatItCameTo) {
  const std::vector<std::string> night = {"nightly",  "--out=night", "--seed=1",
                                          "--jobs=1", "--plans=20",  "--regressions=none"};
  fs::create_directory(directory_ / "none");
  std::vector<std::string> broken = night;
  broken.push_back("--bug=metadata-not-synced");
  const Ended first = Run(broken);
  EXPECT_EQ(first.exit_code, 1) << first.out;
  EXPECT_LE(std::ranges::count(first.out, '\n'), 10) << first.out;
  EXPECT_THAT(first.out, HasSubstr("new "));
  std::vector<std::string> blind = night;
  blind.insert(blind.end(), {"--canary=full-disk-ignored-in-linking", "--canary-time=1ms"});
  const Ended second = Run(blind);
  EXPECT_EQ(second.exit_code, 3) << second.out;
  EXPECT_THAT(second.out, HasSubstr("Void, this campaign proves nothing"));
  for (const char* file : {"campaign.json", "summary.md", "junit.xml"}) {
    EXPECT_TRUE(fs::exists(directory_ / "night" / file)) << file;
  }
}

TEST_F(CommandTest, ACampaignOnRealServersThatIsKilledLeavesNoFiles) {
  const fs::path work = directory_ / "work";
  fs::create_directory(work);
  Command command({"run", "--cluster=process", "--plans=100", "--seed=1", "--work-dir=work"}, directory_);
  const auto has_clusters = [&work] {
    for (const fs::directory_entry& run : fs::directory_iterator(work)) {
      std::error_code gone;  // a directory may go between two looks
      if (!fs::is_empty(run, gone) && !gone) return true;
    }
    return false;
  };
  EXPECT_TRUE(Await(has_clusters));
  command.Kill();
  EXPECT_EQ(command.Wait().exit_code, -1);
  EXPECT_TRUE(Await([&work] { return fs::is_empty(work); }));
}

TEST_F(CommandTest, ACampaignThatGoesOnTreatsFindingsAsBeforeUnlessFlagsSayOtherwise) {
  const auto options_after = [this](const std::vector<std::string>& arguments) {
    EXPECT_EQ(Run(arguments).exit_code, 0);
    const auto state = campaign::CampaignFolder::Read(directory_ / "night");
    return state.ok() ? absl::StrCat(state->repeats(), " repeats, ", state->minimize_ms_max(), " ms") : "";
  };
  EXPECT_EQ(options_after({"run", "--out=night", "--seed=1", "--plans=2", "--repeat=0", "--no-minimize"}),
            "0 repeats, 0 ms");
  EXPECT_EQ(options_after({"run", "--out=night", "--resume", "--plans=3"}), "0 repeats, 0 ms");
  EXPECT_EQ(options_after({"run", "--out=night", "--resume", "--repeat=2", "--minimize-seconds=7"}),
            "2 repeats, 7000 ms");
}

TEST_F(CommandTest, ACampaignThatGoesOnHasItsFlagsAgain) {
  const Ended first =
      Run({"run", "--out=night", "--seed=1", "--plans=3", "--bug=restore-merges-rows", "--no-minimize"});
  std::string id;
  ASSERT_TRUE(RE2::PartialMatch(ReadFile(directory_ / "night" / "summary.md"), "\\| new \\| `([^`]+)`", &id))
      << first.out;
  // The reason is in Latin-1.
  Write("known", "known { cause: '" + id + "' reason: 'caf\xE9' link: 'https://example.org' expires: '2999-01-01' }");
  const Ended given = Run({"run", "--out=night", "--resume", "--known=known", "--jobs=3", "--coverage=covered"});
  EXPECT_THAT(given.out, HasSubstr("1 known"));

  fs::remove(directory_ / "covered");
  fs::create_directory(directory_ / "elsewhere");
  const Ended again = Command({"run", "--out=../night", "--resume"}, directory_ / "elsewhere").Wait();
  EXPECT_EQ(again.exit_code, given.exit_code);
  EXPECT_THAT(again.out, ::testing::AllOf(HasSubstr("1 known"), HasSubstr("3 jobs")));
  EXPECT_TRUE(fs::exists(directory_ / "covered"));

  fs::remove(directory_ / "known");
  ExpectRefused({"run", "--out=night", "--resume"}, "/known");
  const Ended replaced = Run({"run", "--out=night", "--resume", "--known=/dev/null", "--jobs=1"});
  EXPECT_EQ(replaced.exit_code, 1);
  EXPECT_THAT(replaced.out, HasSubstr("1 jobs"));
}

TEST_F(CommandTest, ANightThatGoesOnKeepsItsDuration) {
  fs::create_directory(directory_ / "none");
  ASSERT_EQ(Run({"nightly", "--out=night", "--seed=1", "--duration=10m", "--plans=3", "--regressions=none",
                 "--canary=restore-merges-rows"})
                .exit_code,
            0);
  EXPECT_EQ(Run({"nightly", "--out=night", "--resume"}).exit_code, 0);
  const auto state = campaign::CampaignFolder::Read(directory_ / "night");
  ASSERT_TRUE(state.ok());
  EXPECT_EQ(state->settings().duration_ms(), 600'000u);
}

TEST_F(CommandTest, TheShareOfRocksdbIsMeasured) {
  const Ended ended = Run({"run", "--seed=1", "--plans=5", "--jobs=1", "--profile-time", "--verbose"});
  EXPECT_THAT(ended.out, ContainsRegex(" [1-9][0-9]?\\.[0-9] % of the processor time went into calls of RocksDB"));
}

}  // namespace
}  // namespace holdfast::cli
