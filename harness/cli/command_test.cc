// Properties of the command as scripts see it: exit codes, one clear line for bad input, nothing changed by it; a
// planted bug becomes a finding that replays; Ctrl-C ends a campaign with its summary.

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <regex>
#include <sstream>
#include <string>
#include <system_error>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "harness/campaign/campaign_folder.h"

namespace holdfast::cli {
namespace {

namespace fs = std::filesystem;
using ::testing::ContainsRegex;
using ::testing::HasSubstr;
using ::testing::Not;

struct Ended {
  int exit_code = -1;  // -1: by a signal
  std::string out;     // stdout and stderr
};

// The command, running.
class Command {
 public:
  explicit Command(const std::vector<std::string>& arguments, const fs::path& directory) {
    int out[2];
    EXPECT_EQ(pipe2(out, O_CLOEXEC), 0);
    pid_ = fork();
    if (pid_ == 0) {
      dup2(out[1], STDOUT_FILENO);
      dup2(out[1], STDERR_FILENO);
      std::vector<char*> argv = {const_cast<char*>(HOLDFAST_BINARY)};
      for (const std::string& argument : arguments) argv.push_back(const_cast<char*>(argument.c_str()));
      argv.push_back(nullptr);
      if (chdir(directory.c_str()) == 0) execv(HOLDFAST_BINARY, argv.data());
      _exit(127);
    }
    close(out[1]);
    out_ = out[0];
  }

  // Waits until `text` has been written.
  void WaitFor(const std::string& text) {
    while (ended_.out.find(text) == std::string::npos && ReadSome()) {
    }
  }
  void Interrupt() const { kill(pid_, SIGINT); }
  void Kill() const { kill(pid_, SIGKILL); }

  Ended Wait() {
    while (ReadSome()) {
    }
    close(out_);
    int status = 0;
    waitpid(pid_, &status, 0);
    if (WIFEXITED(status)) ended_.exit_code = WEXITSTATUS(status);
    return ended_;
  }

 private:
  bool ReadSome() {
    char buffer[4096];
    const ssize_t count = read(out_, buffer, sizeof buffer);
    if (count > 0) ended_.out.append(buffer, static_cast<size_t>(count));
    return count > 0;
  }

  pid_t pid_;
  int out_;
  Ended ended_;
};

class CommandTest : public ::testing::Test {
 protected:
  CommandTest() {
    std::string path = (fs::temp_directory_path() / "command_test-XXXXXX").string();
    EXPECT_NE(mkdtemp(path.data()), nullptr);
    directory_ = path;
  }
  ~CommandTest() override { fs::remove_all(directory_); }

  Ended Run(const std::vector<std::string>& arguments) const { return Command(arguments, directory_).Wait(); }
  std::string Write(const std::string& name, const std::string& text) const {
    std::ofstream(directory_ / name) << text;
    return name;
  }
  static std::string ReadFile(const fs::path& path) {
    std::ostringstream text;
    text << std::ifstream(path).rdbuf();
    return text.str();
  }
  // Bad input: exit 2, one line that says `reason`, nothing made.
  void ExpectRefused(const std::vector<std::string>& arguments, const std::string& reason) const {
    const auto count = [this] { return std::distance(fs::directory_iterator(directory_), fs::directory_iterator()); };
    const auto before = count();
    const Ended ended = Run(arguments);
    EXPECT_EQ(ended.exit_code, 2) << ended.out;
    EXPECT_THAT(ended.out, HasSubstr(reason));
    EXPECT_EQ(std::ranges::count(ended.out, '\n'), 1) << ended.out;
    EXPECT_EQ(count(), before) << ended.out;
  }

  fs::path directory_;
};

constexpr const char* kHeader =
    "format_version: 1\nseed: 1\nshape { nodes: 3 replication_factor: 3 tables: 1 tablets_per_table: 1 }\nclients: 1\n";

TEST_F(CommandTest, EveryCommandHasHelp) {
  for (const std::vector<std::string>& command : std::vector<std::vector<std::string>>{{},
                                                                                       {"run"},
                                                                                       {"compare"},
                                                                                       {"replay"},
                                                                                       {"minimize"},
                                                                                       {"enumerate"},
                                                                                       {"bugs"},
                                                                                       {"bugs", "list"},
                                                                                       {"bugs", "hunt"},
                                                                                       {"plan"},
                                                                                       {"plan", "validate"},
                                                                                       {"plan", "generate"},
                                                                                       {"systems"},
                                                                                       {"systems", "missing"},
                                                                                       {"systems", "test"}}) {
    std::vector<std::string> arguments = command;
    arguments.push_back("--help");
    const Ended ended = Run(arguments);
    EXPECT_EQ(ended.exit_code, 0) << ended.out;
    EXPECT_THAT(ended.out, HasSubstr("--help"));
  }
}

TEST_F(CommandTest, InstalledDriversAreKnownSystems) {
  const Ended ended = Run({"systems"});
  EXPECT_EQ(ended.exit_code, 0) << ended.out;
  EXPECT_THAT(ended.out, ContainsRegex("etcd +([0-9.]+ +ready|- +not installed: apt-get install .*etcd)"));
}

TEST_F(CommandTest, WhatIsNotUnderstoodIsRefused) {
  ExpectRefused({"run", "--plams=3"}, "--plams");
  ExpectRefused({"frobnicate"}, "frobnicate");
  ExpectRefused({}, "subcommand");
  ExpectRefused({"run", "--plans=0"}, "--plans");
  ExpectRefused({"run", "--plans=many"}, "--plans");
  ExpectRefused({"run", "--jobs=0"}, "--jobs");
  ExpectRefused({"systems", "test", "no-such-driver"}, "no-such-driver: there is no such program");
  ExpectRefused({"run", "--system=no-such-system"},
                "--system no-such-system: there is no such program, and no such system");
  ExpectRefused({"run", "--system=/etc/passwd"}, "--system /etc/passwd: the file is not executable");
  ExpectRefused({"run", "--system=etcd", "--programs=/no/such"}, "--programs /no/such: there is no such folder");
  ExpectRefused({"run", "--system=etcd", "--bug=restore-merges-rows"},
                "--bug: bugs can be planted only in the cluster");
  ExpectRefused({"systems", "missing", "no-such-system"}, "no-such-system: there is no such program");
  ExpectRefused({"run", "--duration=soon"}, "--duration soon");
  ExpectRefused({"run", "--profile=weird"}, "known ones are: default");
  ExpectRefused({"run", "--times=3"}, "--plan");
  ExpectRefused({"run", "--cluster=moon"}, "--cluster");
  ExpectRefused({"run", "--cluster=process", "--speed=0"}, "--speed");
  ExpectRefused({"run", "--cluster=process", "--server-binary=no-server"}, "--server-binary no-server");
  ExpectRefused({"run", "--cluster=process", "--work-dir=no-directory"}, "--work-dir");
  ExpectRefused({"run", "--cluster=process", "--work-dir=/proc"}, "--work-dir /proc: ");
  ExpectRefused({"run", "--older=."}, "--cluster=process");
  ExpectRefused({"run", "--cluster=process", "--older=/no/such"}, "--older /no/such/holdfast-sut-server");
  ExpectRefused({"compare", "no-plan"}, "no-plan");
  ExpectRefused({"enumerate", Write("p", kHeader), "--node=4"}, "nodes 1 to 3");
  ExpectRefused({"enumerate", "p", "--kind=flood"}, "--kind");
}

TEST_F(CommandTest, ACampaignOnRealServersThatIsKilledLeavesNoFiles) {
  const fs::path work = directory_ / "work";
  fs::create_directory(work);
  Command command({"run", "--cluster=process", "--plans=100", "--seed=1", "--work-dir=work"}, directory_);
  const auto give_up = std::chrono::steady_clock::now() + std::chrono::minutes(2);
  const auto wait_until = [give_up](const auto& done) {
    while (!done() && std::chrono::steady_clock::now() < give_up) std::this_thread::yield();
    return done();
  };
  const auto has_clusters = [&work] {
    for (const fs::directory_entry& run : fs::directory_iterator(work)) {
      std::error_code gone;  // a directory may go between two looks
      if (!fs::is_empty(run, gone) && !gone) return true;
    }
    return false;
  };
  EXPECT_TRUE(wait_until(has_clusters));
  command.Kill();
  EXPECT_EQ(command.Wait().exit_code, -1);
  EXPECT_TRUE(wait_until([&work] { return fs::is_empty(work); }));
}

TEST_F(CommandTest, AnUnknownBugListsTheKnownOnes) {
  ExpectRefused({"run", "--bug=no-such-bug"}, "no such bug; known ones are: ");
  ExpectRefused({"plan", "generate", "--bug=no-such-bug"}, "checkpoint-without-flush");
  ExpectRefused({"bugs", "hunt", "no-such-bug"}, "no such bug; known ones are: ");
  ExpectRefused({"bugs", "hunt", "99"}, "99: no such bug; known ones are: ");
}

TEST_F(CommandTest, ABugIsKnownByItsNumberToo) {
  const Ended by_number = Run({"plan", "generate", "--seed=3", "--bug=21"});
  EXPECT_EQ(by_number.exit_code, 0);
  EXPECT_EQ(by_number.out, Run({"plan", "generate", "--seed=3", "--bug=import-pairs-by-position"}).out);
  EXPECT_THAT(by_number.out, HasSubstr("import-pairs-by-position"));
}

TEST_F(CommandTest, AFileThatIsNotThereIsNamed) {
  for (const char* command : {"replay", "minimize", "enumerate"}) ExpectRefused({command, "absent"}, "absent");
  ExpectRefused({"run", "--plan=absent"}, "absent");
  ExpectRefused({"plan", "validate", "absent"}, "absent");
  fs::create_directory(directory_ / "empty");
  ExpectRefused({"replay", "empty"}, "empty/verdict.json");
}

TEST_F(CommandTest, APlanThatMakesNoSenseIsRefusedWithFileLineAndReason) {
  const std::string header = kHeader;
  Write("syntax", header + "steps { gap_us: }\n");
  Write("field", header + "colour: 3\n");
  Write("node", header + "steps { fault { crash { target { node: 7 } } } }\n");
  Write("table", header + "steps { snapshot { create { snapshot: 1 tables: 4 } } }\n");
  Write("restore", header + "steps { inspect { } }\nsteps { snapshot { restore { snapshot: 9 restoration: 1 } } }\n");
  for (const auto& [name, line] : std::vector<std::pair<std::string, std::string>>{
           {"syntax", ":5:"}, {"field", ":5:"}, {"node", ":5:"}, {"table", ":5:"}, {"restore", ":6:"}}) {
    ExpectRefused({"run", "--plan=" + name}, name + line);
    ExpectRefused({"replay", name}, name + line);
    ExpectRefused({"minimize", name}, name + line);
    ExpectRefused({"enumerate", name}, name + line);
    ExpectRefused({"plan", "validate", name}, name + line);
  }
}

TEST_F(CommandTest, AGeneratedPlanIsValidAndTheSameEachTime) {
  const Ended first = Run({"plan", "generate", "--seed=3"});
  EXPECT_EQ(first.exit_code, 0);
  EXPECT_EQ(Run({"plan", "generate", "--seed=3"}).out, first.out);
  EXPECT_NE(Run({"plan", "generate", "--seed=4"}).out, first.out);
  const Ended valid = Run({"plan", "validate", Write("plan", first.out)});
  EXPECT_EQ(valid.exit_code, 0) << valid.out;
}

TEST_F(CommandTest, TheTemplateOfAPlanIsValidRunsAndIsDescribed) {
  const std::string plan = Write("new.plan", Run({"plan", "new"}).out);
  EXPECT_EQ(Run({"plan", "validate", plan}).exit_code, 0);
  EXPECT_EQ(Run({"run", "--strict", "--plan", plan}).exit_code, 0) << "every step has an effect";
  const Ended described = Run({"plan", "describe", plan});
  EXPECT_THAT(described.out, HasSubstr("3 nodes, 1 table with 1 tablet each"));
  EXPECT_THAT(described.out, HasSubstr("create snapshot 1 of table 0"));
}

TEST_F(CommandTest, EveryPlantedBugIsListed) {
  const Ended ended = Run({"bugs", "list"});
  EXPECT_EQ(ended.exit_code, 0);
  for (const char* name : {"checkpoint-without-flush", "vote-not-persisted", "request-table-not-in-snapshot"}) {
    EXPECT_THAT(ended.out, HasSubstr(name));
  }
}

TEST_F(CommandTest, AHuntThatMakesNoSenseIsRefused) {
  ExpectRefused({"bugs", "hunt"}, "--all");
  ExpectRefused({"bugs", "hunt", "restore-merges-rows", "--all"}, "--all");
  ExpectRefused({"bugs", "hunt", "--all", "--budget=soon"}, "--budget soon");
  ExpectRefused({"bugs", "hunt", "--all", "--baseline", "--baseline-budget=soon"}, "--baseline-budget soon");
  ExpectRefused({"bugs", "hunt", "--all", "--json=no/such/folder"}, "--json no/such/folder");
  ExpectRefused({"bugs", "hunt", "--all", "--plans-to=absent"}, "--plans-to absent");
  ExpectRefused({"bugs", "hunt", "--all", "--cluster=process", "--server-binary=absent"}, "--server-binary absent");
}

TEST_F(CommandTest, AHuntWritesItsScoreboardAndTheMinimalPlans) {
  const Ended ended = Run({"bugs", "hunt", "restore-merges-rows", "--budget=5m", "--minimize-seconds=5",
                           "--json=board.json", "--plans-to=."});
  EXPECT_EQ(ended.exit_code, 0) << ended.out;
  EXPECT_THAT(ended.out, HasSubstr("restore-merges-rows"));
  EXPECT_THAT(ended.out, HasSubstr("found 1 of 1"));
  std::stringstream json;
  json << std::ifstream(directory_ / "board.json").rdbuf();
  EXPECT_THAT(json.str(), HasSubstr("\"found\": true"));
  EXPECT_EQ(Run({"plan", "validate", "restore-merges-rows.plan"}).exit_code, 0);
}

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
  command.WaitFor("campaign: seed 1");
  poll(nullptr, 0, 1'000);
  command.Interrupt();
  const Ended ended = command.Wait();
  EXPECT_THAT(ended.out, HasSubstr("(interrupted)"));
  EXPECT_THAT(ended.out, HasSubstr("repeat it: "));
  EXPECT_NE(ended.exit_code, -1);
  EXPECT_NE(ended.exit_code, 4);
}

TEST_F(CommandTest, ACampaignThatWasKilledGoesOnWithTheNextPlan) {
  const std::vector<std::string> campaign = {"run", "--seed=1", "--plans=25", "--out=night",
                                             "--bug=metadata-not-synced"};
  for (int i = 0; i < 2; ++i) {
    std::vector<std::string> arguments = campaign;
    if (i > 0) arguments = {"run", "--resume", "--out=night"};
    Command command(arguments, directory_);
    command.WaitFor("campaign: seed 1");
    // The first finding is on disk before it is made small.
    for (int waited = 0; waited < 600 && !fs::exists(directory_ / "night" / "found"); ++waited) poll(nullptr, 0, 50);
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
  const Ended whole = Run({"run", "--seed=1", "--plans=25", "--out=whole", "--bug=metadata-not-synced"});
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
  const std::vector<std::string> night = {"nightly", "--out=night", "--duration=10m", "--plans=20",
                                          "--regressions=none"};
  fs::create_directory(directory_ / "none");
  std::vector<std::string> broken = night;
  broken.push_back("--bug=metadata-not-synced");
  const Ended first = Run(broken);
  EXPECT_EQ(first.exit_code, 1) << first.out;
  EXPECT_LE(std::ranges::count(first.out, '\n'), 10) << first.out;
  EXPECT_THAT(first.out, HasSubstr("new "));
  std::vector<std::string> blind = night;
  blind.insert(blind.end(), {"--canary=full-disk-ignored-in-linking", "--canary-time=50ms"});
  const Ended second = Run(blind);
  EXPECT_EQ(second.exit_code, 3) << second.out;
  EXPECT_THAT(second.out, HasSubstr("Void, this campaign proves nothing"));
  for (const char* file : {"campaign.json", "summary.md", "junit.xml"}) {
    EXPECT_TRUE(fs::exists(directory_ / "night" / file)) << file;
  }
}

TEST_F(CommandTest, ARunWithAFindingEndsWithIt) {
  const Ended found = Run({"run", "--seed=1", "--plans=50", "--bug=restore-merges-rows", "--minimize-seconds=300"});
  ASSERT_EQ(found.exit_code, 1) << found.out;
  EXPECT_THAT(
      found.out,
      ContainsRegex("minimal steps:\n(  [0-9]+\\. .*\n)+finding: findings/.*\nreplay it: holdfast replay [^\n]*\n$"));
  const Ended passed = Run({"run", "--seed=1", "--plans=4"});
  EXPECT_LT(std::ranges::count(passed.out, '\n'), 24) << "fits on a screen\n" << passed.out;
}

TEST_F(CommandTest, APlantedBugBecomesAFindingThatReplaysToTheBit) {
  const Ended found = Run({"run", "--seed=1", "--plans=300", "--bug=restore-merges-rows", "--minimize-seconds=10"});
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
  const Ended campaign = Run({"run", "--seed=1", "--plans=50", "--bug=restore-merges-rows"});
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
  std::smatch failed;
  ASSERT_TRUE(std::regex_search(found.out, failed, std::regex("FOUND by plan p with seed ([0-9]+)\n"))) << found.out;
  // The run that failed can be repeated, alone.
  const std::string seed = absl::StrCat(", seed ", failed[1].str(), "\n");
  const size_t end = found.out.find(seed);
  ASSERT_NE(end, std::string::npos) << found.out;
  const size_t digest = found.out.rfind("digest ", end);
  const Ended again = Run({"run", "--plan=p", absl::StrCat("--seed=", failed[1].str()), "--no-minimize"});
  EXPECT_EQ(again.exit_code, 1) << again.out;
  EXPECT_THAT(again.out, HasSubstr(found.out.substr(digest, end - digest)));
}

// A snapshot with a row in it, rows beside it, and weather that TCP does not have.
constexpr const char* kSnapshotSteps = R"(
steps { salt: 1 client { write { mutations { key: "a" value: "1" } } } }
steps { gap_us: 400000 salt: 2 snapshot { create { snapshot: 1 tables: 0 } } }
steps { gap_us: 1500000 salt: 3 client { write { mutations { key: "b" value: "2" } } } }
steps { gap_us: 1000 salt: 4 fault { weather { loss_permille: 10 heal_after_us: 300000 } } }
steps { gap_us: 400000 salt: 5 fault { crash { target { node: 1 } restart_after_us: 200000 } } }
)";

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

TEST_F(CommandTest, TheShareOfRocksdbIsMeasured) {
  const Ended ended = Run({"run", "--seed=1", "--plans=5", "--jobs=1", "--profile-time", "--verbose"});
  EXPECT_THAT(ended.out, ContainsRegex(" [1-9][0-9]?\\.[0-9] % of the processor time went into calls of RocksDB"));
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

TEST_F(CommandTest, AnUnknownProbeListsTheKnownOnes) {
  const std::string plan =
      Write("typo.plan", absl::StrCat(kHeader, "steps { when { probe: \"tablet.begun\" } inspect { } }\n"));
  ExpectRefused({"plan", "validate", plan}, "step 1: unknown probe \"tablet.begun\"; there are: ");
  EXPECT_THAT(Run({"plan", "validate", plan}).out, HasSubstr("tablet.snapshot.begun"));
}

TEST_F(CommandTest, AResultThatNobodyCanReadIsAnErrorAndNoFinding) {
  const auto run = [this](const std::string& output) {
    const std::string line =
        absl::StrCat("cd ", directory_.string(), " && " HOLDFAST_BINARY " run --seed=1 --plans=2 ", output);
    return WEXITSTATUS(std::system(line.c_str()));
  };
  EXPECT_EQ(run("> out 2> err"), 0);
  EXPECT_EQ(run(">&- 2>&-"), 4);
  EXPECT_EQ(run("<&- >&- 2>&-"), 4);
  EXPECT_EQ(run("> /dev/full 2> err"), 4);
  EXPECT_THAT(ReadFile(directory_ / "err"), HasSubstr("can't be written to standard output"));
  EXPECT_FALSE(fs::exists(directory_ / "findings"));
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
  const Ended ended = Run({"minimize", "--bug=deletion-markers-dropped", plan});
  EXPECT_EQ(ended.exit_code, 0) << ended.out;
  EXPECT_THAT(ended.out, HasSubstr("key: \"order-17\""));
  EXPECT_THAT(ended.out, HasSubstr("DELETE"));
}

}  // namespace
}  // namespace holdfast::cli
