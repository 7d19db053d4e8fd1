// Properties of findings and of written plans as scripts see them: a planted bug becomes a finding that replays, and a
// plan can be run, compared, looked into and minimised.

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <re2/re2.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>

#include "absl/strings/str_cat.h"
#include "harness/cli/testing/test_command.h"

namespace holdfast::cli {
namespace {

namespace fs = std::filesystem;
using ::testing::ContainsRegex;
using ::testing::HasSubstr;
using ::testing::Not;

TEST_F(CommandTest, ARunWithAFindingEndsWithIt) {
  const Ended found = Run({"run", "--seed=1", "--plans=50", "--bug=restore-merges-rows", kMinimizeToTheEnd});
  ASSERT_EQ(found.exit_code, 1) << found.out;
  EXPECT_THAT(
      found.out,
      ContainsRegex("minimal steps:\n(  [0-9]+\\. .*\n)+finding: findings/.*\nreplay it: holdfast replay [^\n]*\n$"));
  Ended passed = Run({"run", "--seed=1", "--plans=4"});
  EXPECT_EQ(passed.exit_code, 0) << passed.out;
  // A slow machine adds a line of progress every few seconds.
  RE2::GlobalReplace(&passed.out, "(?m)^new plans[:, ].*\n", "");
  EXPECT_LT(std::ranges::count(passed.out, '\n'), 24) << "fits on a screen\n" << passed.out;
}

TEST_F(CommandTest, APlantedBugBecomesAFindingThatReplaysToTheBit) {
  const Ended found = Run({"run", "--seed=1", "--plans=300", "--bug=restore-merges-rows", kMinimizeToTheEnd});
  ASSERT_EQ(found.exit_code, 1) << found.out;
  ASSERT_TRUE(fs::exists(directory_ / "findings")) << found.out;
  const fs::path folder = *fs::directory_iterator(directory_ / "findings");
  EXPECT_THAT(found.out, HasSubstr("replay it: holdfast replay findings/" + folder.filename().string()));
  for (const char* file :
       {"plan.textproto", "minimal.textproto", "history.jsonl", "verdict.json", "timeline.txt", "README.md"}) {
    EXPECT_TRUE(fs::exists(folder / file)) << file;
  }
  const Ended replayed = Run({"replay", folder.string(), "--times=3"});
  EXPECT_EQ(replayed.exit_code, 1) << replayed.out;
  EXPECT_THAT(replayed.out, HasSubstr("3 of 3 replays show the finding again"));
  EXPECT_THAT(replayed.out, HasSubstr("digest too"));
  EXPECT_THAT(replayed.out, Not(HasSubstr("DIFFERS")));
}

TEST_F(CommandTest, AFindingThatCannotBeWrittenIsStillPrinted) {
  Write("findings", "This is a file, so no folder can be made in it.");
  const Ended campaign = Run({"run", "--seed=1", "--plans=50", "--bug=restore-merges-rows", kMinimizeToTheEnd});
  EXPECT_EQ(campaign.exit_code, 1) << campaign.out;
  EXPECT_THAT(campaign.out, HasSubstr("minimal steps:\n  1. "));
  EXPECT_THAT(campaign.out, HasSubstr("finding: it could not be written"));
  const std::string plan = Write("p", Run({"plan", "generate", "--seed=1", "--bug=restore-merges-rows"}).out);
  const Ended ended = Run({"run", "--plan", plan, "--times=20", "--no-minimize"});
  EXPECT_EQ(ended.exit_code, 1) << ended.out;
  EXPECT_THAT(ended.out, HasSubstr("finding: it could not be written"));
  ExpectRefused({"run", "--plan", plan, "--out=findings/below"}, "findings/below: can't be written");
}

TEST_F(CommandTest, EachRunOfAPlanHasASeedOfItsOwn) {
  // With this bug it depends on the seed whether a write falls between the cuts of the two tablets.
  Write("p", R"(format_version: 1
seed: 7
shape { nodes: 3 replication_factor: 3 tables: 1 tablets_per_table: 2 }
clients: 1
bugs: "replies-between-cuts"
steps { gap_us: 300000 fault { slow_link { from { role: MASTER_LEADER } to { role: LEADER } delay_factor: 200 heal_after_us: 3000000 } } }
steps { gap_us: 1000 load { writes: 400 clients: 4 keys: 40 } }
steps { gap_us: 1000 snapshot { create { snapshot: 1 tables: 0 } } }
)");
  const Ended found = Run({"run", "--plan=p", "--times=100", "--no-minimize"});
  ASSERT_EQ(found.exit_code, 1) << found.out;
  EXPECT_THAT(found.out, ContainsRegex("run 1: [^\n]*, seed 7\n"));
  std::string failed;
  ASSERT_TRUE(RE2::PartialMatch(found.out, "FOUND by plan p with seed ([0-9]+)\n", &failed)) << found.out;
  // The run that failed can be repeated, alone.
  const std::string seed = absl::StrCat(", seed ", failed, "\n");
  const size_t end = found.out.find(seed);
  ASSERT_NE(end, std::string::npos) << found.out;
  const size_t digest = found.out.rfind("digest ", end);
  const Ended again = Run({"run", "--plan=p", absl::StrCat("--seed=", failed), "--no-minimize"});
  EXPECT_EQ(again.exit_code, 1) << again.out;
  EXPECT_THAT(again.out, HasSubstr(found.out.substr(digest, end - digest)));
}

TEST_F(CommandTest, CompareShowsBothWorldsAndWhatOneCannotDo) {
  const Ended ended = Run({"compare", Write("p", std::string(kHeader) + kSnapshotSteps)});
  EXPECT_EQ(ended.exit_code, 0) << ended.out;
  EXPECT_THAT(ended.out, ContainsRegex("verdict +pass +pass"));
  EXPECT_THAT(ended.out, ContainsRegex("snapshots complete +1 +1"));
  EXPECT_THAT(ended.out, HasSubstr("in sim: nothing was refused"));
  EXPECT_THAT(ended.out, HasSubstr("refused: loss, duplication and reordering of messages"));
  EXPECT_THAT(ended.out, HasSubstr("not watched: "));
}

TEST_F(CommandTest, AFindingInRealProcessesSaysHowOftenItFailedAgain) {
  const Ended found = Run({"run", "--cluster=process", "--plan", Write("p", std::string(kHeader) + kSnapshotSteps),
                           "--bug=restore-merges-rows", "--repeat=2"});
  ASSERT_EQ(found.exit_code, 1) << found.out;
  EXPECT_THAT(found.out, HasSubstr("failed in the same way in 2 of 2 repeats"));
  const fs::path folder = *fs::directory_iterator(directory_ / "findings");
  std::ostringstream readme;
  readme << std::ifstream(folder / "README.md").rdbuf();
  EXPECT_THAT(readme.str(), HasSubstr("2 of 2 further runs failed in the same way"));
  EXPECT_GT(fs::file_size(folder / "history.jsonl"), 0u);
  EXPECT_GT(fs::file_size(folder / "timeline.txt"), 0u);
  const Ended replayed = Run({"replay", folder.string()});
  EXPECT_EQ(replayed.exit_code, 1) << replayed.out;
  EXPECT_THAT(replayed.out, HasSubstr("1 of 1 replays show the finding again"));
  ExpectRefused({"minimize", folder.string()}, "is not minimised; try its plan in the simulator");
  const Ended explained = Run({"explain", folder.string()});
  EXPECT_EQ(explained.exit_code, 0) << explained.out;
  EXPECT_THAT(explained.out, HasSubstr("nothing can be said of the moment"));
  for (const char* command : {"moments", "detect"}) {
    ExpectRefused({"bugs", command, folder.string()}, "was found in real processes");
  }
  ExpectRefused({"debug", folder.string(), "--at=1"}, "was found in real processes");
}

// The older build is today's server behind a script that notes each start, and leaves a journal as release f28a2bb
// does.
TEST_F(CommandTest, AFindingOfTwoBuildsSaysSoAndReplaysWithBoth) {
  const fs::path server = fs::path(HOLDFAST_BINARY).replace_filename("holdfast-sut-server");
  const fs::path starts = directory_ / "starts";
  const std::string script = absl::StrCat("#!/bin/sh\nmkdir \"${1%config}data/.chaos\" || exit\nbasename \"$1\" >>",
                                          starts.string(), "\nexec ", server.string(), " \"$1\"\n");
  fs::permissions(directory_ / Write("holdfast-sut-server", script), fs::perms::owner_all);
  const std::string restart_all = "steps { gap_us: 2000000 fault { crash_all { restart_after_us: 1000 } } }\n";
  Write("p", absl::StrCat(kHeader, kSnapshotSteps, restart_all, restart_all));
  const Ended found =
      Run({"run", "--cluster=process", "--plan=p", "--older=.", "--bug=restore-merges-rows", "--repeat=0"});
  ASSERT_EQ(found.exit_code, 1) << found.out;
  EXPECT_THAT(found.out, HasSubstr("let some nodes run the older build"));
  EXPECT_THAT(found.out, Not(HasSubstr("can't start")));
  const fs::path folder = *fs::directory_iterator(directory_ / "findings");
  EXPECT_THAT(ReadFile(folder / "README.md"), HasSubstr("Two builds were mixed: --older=/"));
  EXPECT_THAT(ReadFile(folder / "timeline.txt"), HasSubstr("older newer"));
  EXPECT_THAT(ReadFile(folder / "timeline.txt"), HasSubstr("newer older"));
  ASSERT_TRUE(fs::remove(starts));
  EXPECT_EQ(Run({"replay", folder.string()}).exit_code, 1);
  EXPECT_TRUE(fs::exists(starts));

  Write("holdfast-sut-server", "#!/bin/sh\necho unknown option\nexit 2\n");
  const Ended unable = Run({"run", "--cluster=process", "--plan=p", "--older=."});
  EXPECT_EQ(unable.exit_code, 4) << unable.out;
  EXPECT_THAT(unable.out, HasSubstr("the older build can't run this plan: unknown option"));
}

// A crash that waits for a probe that is hit less often than that.
constexpr const char* kNeverStrikes =
    "steps { gap_us: 1000 when { probe: \"tablet.snapshot.begun\" nth: 99 } fault { crash { restart_after_us: 1000 } } "
    "}\n"
    "steps { gap_us: 1000 snapshot { create { snapshot: 1 tables: 0 } } }\n";

TEST_F(CommandTest, AStepThatNeverStrikesIsNamedWithItsReason) {
  const std::string plan = Write("late.plan", absl::StrCat(kHeader, kNeverStrikes));
  const Ended ended = Run({"run", "--plan", plan});
  EXPECT_EQ(ended.exit_code, 0) << ended.out;
  EXPECT_THAT(ended.out, ContainsRegex("step 1 had no effect .*hit 99 of probe tablet.snapshot.begun, and there were"));
  EXPECT_EQ(Run({"run", "--strict", "--plan", plan}).exit_code, 3);
}

TEST_F(CommandTest, SeveralPlansAreRunAndCounted) {
  const std::string good =
      Write("good.plan", absl::StrCat(kHeader, "steps { snapshot { create { snapshot: 1 tables: 0 } } }\n"));
  const std::string late = Write("late.plan", absl::StrCat(kHeader, kNeverStrikes));
  const Ended ended = Run({"run", "--plan", good, late, "--strict"});
  EXPECT_EQ(ended.exit_code, 3) << ended.out;
  EXPECT_THAT(ended.out, HasSubstr("2 plans: 1 pass, 0 fail, 1 inconclusive"));
  const Ended replayed = Run({"replay", good, late});
  EXPECT_EQ(replayed.exit_code, 0) << replayed.out;
  EXPECT_THAT(replayed.out, HasSubstr("late.plan"));
  ExpectRefused({"run", "--plan", good, Write("bad.plan", "steps { }")}, "bad.plan");
}

TEST_F(CommandTest, AFolderOfPlansIsRunAndSaysWhichBugsItDetects) {
  const std::string plan = Write("only.plan", std::string(kHeader) + kSnapshotSteps);
  const Ended ran = Run({"run", "--plan", "."});
  EXPECT_EQ(ran.exit_code, 0) << ran.out;
  const Ended detected = Run({"bugs", "detect", plan});
  EXPECT_EQ(detected.exit_code, 0);
  EXPECT_THAT(detected.out, HasSubstr("checkpoint-without-flush"));
}

TEST_F(CommandTest, DebugShowsTheStateAtAMomentAndGoesOnWithOtherSteps) {
  const std::string plan = Write("p", std::string(kHeader) + kSnapshotSteps);
  EXPECT_EQ(Run({"debug", plan, "--at=0.5"}).exit_code, 0) << "while the cluster starts";
  const Ended at_end = Run({"debug", plan, "--at=3.5"});
  EXPECT_EQ(at_end.exit_code, 0);
  EXPECT_THAT(at_end.out, HasSubstr("node 1"));
  EXPECT_THAT(at_end.out, HasSubstr("the log of tablet 0"));
  const Ended went_on =
      Run({"debug", plan, "--at=3.5", "--then=client { write { mutations { key: \"new\" value: \"1\" } } }"});
  EXPECT_EQ(went_on.exit_code, 0) << went_on.out;
  EXPECT_THAT(went_on.out, HasSubstr("put \"new\""));
  ExpectRefused({"debug", plan, "--at=3.5", "--then=nonsense { }"}, "--then");
  ExpectRefused({"debug", plan, "--at=99999"}, "the run ends earlier");
}

TEST_F(CommandTest, MinimisingKeepsWhatTheReportIsAbout) {
  std::string text = kHeader;
  for (const char* step :
       {"client { write { mutations { key: \"order-17\" value: \"new\" } } }",
        "maintenance { target { role: LEADER } }", "client { write { mutations { kind: DELETE key: \"order-17\" } } }",
        "snapshot { create { snapshot: 1 tables: 0 } }", "client { get { key: \"order-17\" } }"}) {
    absl::StrAppend(&text, "steps { gap_us: 300000 ", step, " }\n");
  }
  const std::string plan = Write("report.plan", text);
  EXPECT_EQ(Run({"run", "--plan", plan}).exit_code, 0);
  const Ended ended = Run({"minimize", "--bug=deletion-markers-dropped", kMinimizeToTheEnd, plan});
  EXPECT_EQ(ended.exit_code, 0) << ended.out;
  EXPECT_THAT(ended.out, HasSubstr("key: \"order-17\""));
  EXPECT_THAT(ended.out, HasSubstr("DELETE"));
}

}  // namespace
}  // namespace holdfast::cli
