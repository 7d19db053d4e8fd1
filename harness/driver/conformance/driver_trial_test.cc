// `holdfast systems test` accepts a good driver, and names what is wrong with each of many wrong ones.

#include "harness/driver/conformance/driver_trial.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <optional>
#include <ostream>
#include <sstream>
#include <string>
#include <vector>

#include "harness/driver/driver_workloads.h"
#include "harness/driver/host/programs.h"

namespace holdfast::driver {
namespace {

using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::IsSubsetOf;
using ::testing::Not;
using ::testing::StartsWith;

struct Tried {
  bool is_good = false;
  std::vector<std::string> wrong;    // the parts that were wrong
  std::vector<std::string> not_run;  // admin operations that the driver refused each time
  std::string all;                   // every part, a line each
};

Tried TryDriver(const std::string& program, const std::vector<std::string>& arguments,
                const std::map<std::string, std::string>& tuning = {}, int64_t patience_ms = LiveSystem::kPatienceMs) {
  LiveSystem::Options options;
  options.patience_ms = patience_ms;
  options.program = program;
  options.arguments = arguments;
  options.tuning = tuning;
  options.guard_binary = HOLDFAST_GUARD_BINARY;
  options.disk_binary = HOLDFAST_DISK_BINARY;
  options.strict = true;
  Tried tried;
  DriverTrial trial(options, [&](const DriverTrial::Part& part) {
    const std::string line = part.name + ": " + part.text;
    tried.all += line + "\n";
    if (part.verdict == DriverTrial::Part::Verdict::kWrong) tried.wrong.push_back(line);
    if (part.text.find("it did not run") != std::string::npos) tried.not_run.push_back(part.name);
  });
  tried.is_good = trial.Run();
  return tried;
}

TEST(DriverTrialTest, AGoodDriverPasses) {
  const Tried tried = TryDriver(HOLDFAST_TEST_DATA "/example/kv_driver.py", {});
  EXPECT_TRUE(tried.is_good) << tried.all;
  EXPECT_THAT(tried.wrong, IsEmpty());
}

// While it lives, drivers take their programs from a folder into which ./dev has installed a system, if it is there.
class InstalledByDev {
 public:
  explicit InstalledByDev(const std::string& name)
      : path_(std::getenv("PATH")), is_there_(UseProgramsOf(HOLDFAST_TEST_DATA "/../../build/systems/" + name).ok()) {}
  ~InstalledByDev() {
    setenv("PATH", path_.c_str(), /*overwrite=*/1);
    unsetenv("HOLDFAST_PROGRAMS");
  }
  bool is_there() const { return is_there_; }

 private:
  const std::string path_;
  const bool is_there_;
};

TEST(DriverTrialTest, SaysWhichAdminOperationDidNotRun) {
  const Tried tried = TryDriver(HOLDFAST_TEST_DATA "/example/wrong_driver.py", {"RefusesProcedure"});
  EXPECT_TRUE(tried.is_good) << tried.all;
  EXPECT_THAT(tried.not_run, ElementsAre("tidy"));
}

TEST(DriverTrialTest, QuotesAServerThatAnAdminOperationEndsAndGoesNoFurther) {
  const Tried tried =
      TryDriver(HOLDFAST_TEST_DATA "/example/wrong_driver.py", {"EndsServerInProcedure"}, {}, /*patience_ms=*/10'000);
  ASSERT_THAT(tried.wrong, ElementsAre(StartsWith("tidy: after tidy, the cluster does not serve"))) << tried.all;
  EXPECT_THAT(tried.wrong[0], HasSubstr("node 1 has ended; the last line of its log: tidy has gone wrong"));
  EXPECT_THAT(tried.all, Not(HasSubstr("bye: ")));
}

struct IncludedDriver {
  std::string name;  // of the test
  std::string program;
  std::string installed_by_dev = {};      // the folder in build/systems; empty: Debian has the programs
  std::vector<std::string> lacking = {};  // admin operations that need a later version than Debian's
  std::map<std::string, std::string> tuning = {};
};

void PrintTo(const IncludedDriver& driver, std::ostream* out) { *out << driver.name; }

// Returns whether the user that PostgreSQL runs as may enter the folder of its programs.
bool PostgresCanRunItsPrograms() {
  const absl::StatusOr<process::NodeProcess::Account> account = FindAccount("postgres");
  process::NodeProcess::Options options;
  options.binary = "postgres";
  options.arguments = {"--version"};
  if (geteuid() == 0 && account.ok()) options.account = *account;
  return RunProgramWell(options, "", LiveSystem::kPatienceMs).ok();
}

// The drivers of real systems; they are tried if the system is installed.
class IncludedDriverTest : public ::testing::TestWithParam<IncludedDriver> {};

TEST_P(IncludedDriverTest, Passes) {
  const IncludedDriver& driver = GetParam();
  std::optional<InstalledByDev> programs;
  if (!driver.installed_by_dev.empty() && !programs.emplace(driver.installed_by_dev).is_there()) {
    GTEST_SKIP() << "build/systems lacks " << driver.installed_by_dev << ", which ./dev installs with micromamba";
  }
  if (driver.installed_by_dev == "postgres-18" && !PostgresCanRunItsPrograms()) {
    GTEST_SKIP() << "the user postgres can't enter build/systems";
  }
  const absl::StatusOr<Description> description = DescribeSystem(driver.program, {});
  ASSERT_TRUE(description.ok()) << description.status();
  if (IsMissing(*description)) GTEST_SKIP() << InstallAdvice(*description);
  const Tried tried = TryDriver(driver.program, {}, driver.tuning);
  EXPECT_TRUE(tried.is_good) << tried.all;
  EXPECT_THAT(tried.wrong, IsEmpty());
  EXPECT_THAT(tried.not_run, IsSubsetOf(driver.lacking)) << tried.all;
}

INSTANTIATE_TEST_SUITE_P(
    Systems, IncludedDriverTest,
    ::testing::Values(IncludedDriver{"etcd", HOLDFAST_ETCD_DRIVER}, IncludedDriver{"nats", HOLDFAST_NATS_DRIVER},
                      IncludedDriver{"example", HOLDFAST_TEST_DATA "/example/postgres_driver.py"},
                      IncludedDriver{"postgres", HOLDFAST_PYTHON_DRIVERS "/holdfast-driver-postgres", "", {"backup"}},
                      IncludedDriver{"postgres18", HOLDFAST_PYTHON_DRIVERS "/holdfast-driver-postgres", "postgres-18"},
                      IncludedDriver{
                          "redis", HOLDFAST_PYTHON_DRIVERS "/holdfast-driver-redis", "", {"file-quota", "file-limit"}},
                      IncludedDriver{"valkey", HOLDFAST_PYTHON_DRIVERS "/holdfast-driver-valkey", "valkey"},
                      // With the driver's two seconds, members that wait for a busy disk would hold an election.
                      IncludedDriver{"mongodb",
                                     HOLDFAST_PYTHON_DRIVERS "/holdfast-driver-mongodb",
                                     "mongodb",
                                     {},
                                     {{"electionTimeoutMillis", "10000"}}}),
    [](const auto& info) { return info.param.name; });

TEST(VersionsTest, ABackupOfRedis7IsRestoredByRedis8) {
  LiveSystem::Options options;
  options.program = HOLDFAST_PYTHON_DRIVERS "/holdfast-driver-redis";
  options.nodes = 1;
  options.guard_binary = HOLDFAST_GUARD_BINARY;
  const absl::StatusOr<std::unique_ptr<LiveSystem>> older = LiveSystem::Create(options);
  if (absl::IsNotFound(older.status())) GTEST_SKIP() << older.status();
  ASSERT_TRUE(older.ok()) << older.status();
  ASSERT_EQ((*older)->Start(), absl::OkStatus());
  const InstalledByDev programs("redis-8");
  if (!programs.is_there()) GTEST_SKIP() << "build/systems lacks redis-8, which ./dev installs with micromamba";
  const absl::StatusOr<std::unique_ptr<LiveSystem>> newer = LiveSystem::Create(options);
  ASSERT_TRUE(newer.ok()) << newer.status();
  ASSERT_EQ((*newer)->Start(), absl::OkStatus());
  EXPECT_LT((*older)->description().version(), (*newer)->description().version());

  const auto append = [](LiveSystem& system, uint32_t value) {
    const absl::StatusOr<Answer> answer = system.Ask(TransactRequest({.session = 1, .steps = {{"x", value}, {"x"}}}));
    return answer.ok() ? answer->transact().lists(0) : answer.status().ToString();
  };
  EXPECT_EQ(append(**older, 1), "1");
  EXPECT_EQ(append(**newer, 2), "2");
  Request backup;
  backup.mutable_snapshot()->set_node(1);
  backup.mutable_snapshot()->set_path((*older)->guard().directory() + "/backup");
  ASSERT_EQ((*older)->Ask(backup).status(), absl::OkStatus());
  EXPECT_EQ(append(**older, 3), "1 3");
  ASSERT_EQ((*newer)->Restore(backup.snapshot().path(), LiveSystem::kPatienceMs), absl::OkStatus());
  EXPECT_EQ(append(**newer, 4), "1 4");
}

std::string ReadFile(const std::string& path) {
  std::ifstream file(path);
  std::stringstream text;
  text << file.rdbuf();
  return text.str();
}

// The blocks of code in the tutorial are one program.
TEST(DriverTrialTest, TheDriverOfTheTutorialPasses) {
  const absl::StatusOr<Description> example = DescribeSystem(HOLDFAST_TEST_DATA "/example/postgres_driver.py", {});
  ASSERT_TRUE(example.ok()) << example.status();
  if (IsMissing(*example)) GTEST_SKIP() << "PostgreSQL is not installed";
  const std::string tutorial = ReadFile(HOLDFAST_TEST_DATA "/../../docs/drivers/tutorial.md");
  const std::string begin = "```python\n";
  std::string program;
  for (size_t at = tutorial.find(begin); at != std::string::npos; at = tutorial.find(begin, at)) {
    const size_t end = tutorial.find("```\n", at += begin.size());
    program += tutorial.substr(at, end - at) + "\n";
  }
  const std::filesystem::path folder = ::testing::TempDir() + "/holdfast-tutorial-" + std::to_string(getpid());
  std::filesystem::remove_all(folder);
  std::filesystem::create_directories(folder);
  const std::string path = folder / "my_driver.py";
  std::ofstream(path) << program;
  std::filesystem::permissions(path, std::filesystem::perms::owner_all);
  // The command finds the package beside itself, and this program stands elsewhere.
  std::filesystem::create_directory_symlink(HOLDFAST_PYTHON_DRIVERS "/holdfast_sdk", folder / "holdfast_sdk");
  const Tried tried = TryDriver(path, {});
  EXPECT_TRUE(tried.is_good) << tried.all;
  EXPECT_THAT(tried.wrong, IsEmpty());
  std::filesystem::remove_all(folder);
}

struct Mistake {
  const char* name;  // a class of wrong_driver.py
  const char* part;  // of the trial that notices it
  const char* said;  // what the author is told
};

class WrongDriverTest : public ::testing::TestWithParam<Mistake> {};

TEST_P(WrongDriverTest, IsToldWhatIsWrong) {
  const Tried tried = TryDriver(HOLDFAST_TEST_DATA "/example/wrong_driver.py", {GetParam().name});
  EXPECT_FALSE(tried.is_good);
  ASSERT_THAT(tried.wrong, Not(IsEmpty()));
  EXPECT_THAT(tried.wrong[0], StartsWith(std::string(GetParam().part) + ": ")) << tried.all;
  EXPECT_THAT(tried.wrong, Each(HasSubstr(GetParam().said))) << "a mistake must not cause messages about anything else";
}

INSTANTIATE_TEST_SUITE_P(
    Mistakes, WrongDriverTest,
    ::testing::Values(
        // Drivers that break.
        Mistake{"Dies", "scan", "the driver ended with exit code 3; the last line of its log: KeyError: 'rows'"},
        Mistake{"HangsAtOnce", "start", "did not answer in time"},
        Mistake{"WritesNonsense", "start", "a line that is not an answer: \"the cluster is being set up\""},
        Mistake{"WritesBrokenJson", "shown names", "a line that is not an answer: \"{"},
        Mistake{"UsesUnknownField", "scan", "lines"}, Mistake{"UsesUnknownOutcome", "scan", "success"},
        Mistake{"FloodsOutput", "scan", "without an end of line"},
        Mistake{"FloodsLog", "scan", "to its standard error: \"retrying\""},
        Mistake{"AnswersTwice", "scan", "answered a request twice"},
        Mistake{"AnswersStrangers", "scan", "a request that was never sent"},
        Mistake{"ForgetsOutcome", "scan", "without an outcome"},
        // Outcomes that are not true.
        Mistake{"SaysFailAfterTimeOut", "paused servers", "but it took effect"},
        Mistake{"AnswersTooEarly", "paused servers", "answered with `ok`, but its row is not there"},
        Mistake{"AnswersTooLate", "paused servers", "must answer `indeterminate` in time"},
        // Calls that are translated wrongly.
        Mistake{"SpoilsText", "put, get, delete", "get of \"holdfast-3\" must return"},
        Mistake{"IgnoresConditions", "conditions", "must be answered with `refused`"},
        Mistake{"SplitsTransactions", "transactions", "has 2 operations, but the answer has 1 `results`"},
        Mistake{"IncludesRangeEnd", "ranges", "has the row \"holdfast-5\", which must not be there"},
        Mistake{"WatchMissesDeletions", "watch", "delete holdfast-w; put holdfast-w = last], but the watch reported"},
        Mistake{"RevisionsStandStill", "put, get, delete", "revisions of writes must rise"},
        Mistake{"HidesThatNothingChanged", "put, get, delete",
                "answer with `unchanged` if an operation changed nothing"},
        Mistake{"NamesUnknownLevel", "describe", "names the level \"perfect\""},
        Mistake{"ForgetsReads", "lists", "must read the lists [] [1]"},
        Mistake{"CountsOnce", "counters", "after 301 increments"},
        Mistake{"MixesSpaces", "own commands", "the content of space 1 has changed"},
        Mistake{"WritesWrongScript", "script lines", "after a shell ran true"},
        Mistake{"RestoresNothing", "snapshot, restore", "the restored cluster lacks the row"},
        Mistake{"RestoresHalf", "snapshot, restore", "the first half of a snapshot was restored"},
        Mistake{"SavesNothing", "snapshot, restore", "there is nothing at its path"},
        Mistake{"OffersProcedure", "tidy", "does not know the call maintain"},
        Mistake{"LosesRowInProcedure", "tidy", "after tidy, the cluster lacks the row"},
        Mistake{"LosesOneKindOfBackup", "snapshot, restore", "with backup=tape: the restored cluster lacks the row"},
        Mistake{"NeverEnds", "bye", "still runs"},
        // Servers that don't start.
        Mistake{"LacksSetup", "start", "the driver does not know the call setup"},
        Mistake{"Throws", "start", "TypeError: 'NoneType' object is not subscriptable"},
        Mistake{"NamesWrongPort", "start", "names the port \"admin\", which `describe` does not list"},
        Mistake{"StartsWrongServer", "start", "ended with exit code 5; the last line of its log: no such disk"},
        Mistake{"StartsMissingServer", "start", "kv-server-that-is-missing: there is no such program"},
        Mistake{"LacksPackages", "start", "apt-get install kv-server kv-client"}),
    [](const auto& info) { return std::string(info.param.name); });

}  // namespace
}  // namespace holdfast::driver
