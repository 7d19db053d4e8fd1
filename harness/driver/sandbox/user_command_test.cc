// Property: the watch counts the calls of a command by their kinds, and each of its faults strikes where it is told to.

#include "harness/driver/sandbox/user_command.h"

#include <gmock/gmock.h>
#include <sys/prctl.h>

#include "absl/strings/str_cat.h"
#include "harness/driver/drill/testing/in_folder.h"

namespace holdfast::driver {
namespace {

using testing::Contains;
using testing::HasSubstr;
using testing::Not;

// A client makes two connections to itself, sends three requests over each in another way, and prints what has failed.
constexpr char kClient[] = R"(/usr/bin/python3 -c '
import os, socket
server = socket.socket(socket.AF_UNIX); server.bind("socket"); server.listen()
for connection in 1, 2:
    client = socket.socket(socket.AF_UNIX); client.connect("socket")
    for way, send in enumerate([client.send, lambda b: client.sendmsg([b]), lambda b: os.write(client.fileno(), b)], 1):
        try: send(b"x")
        except OSError: print(connection, way)')";

class UserCommandTest : public InFolder {
 protected:
  void SetUp() override {
    InFolder::SetUp();
    // Without this, only root could watch a command outside a sandbox.
    ASSERT_EQ(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), 0);
    if (!Run("true", {})->counts()) GTEST_SKIP() << "this machine gives no seccomp notifier";
  }

  std::unique_ptr<UserCommand> Run(const std::string& script, CommandWatch::Options watch) {
    watch.data_prefix = At("data/");
    std::filesystem::remove(At("output"));
    std::filesystem::remove(At("socket"));
    auto command = UserCommand::Start({.command = absl::StrCat("cd ", QuotedForShell(At("")), "; ", script),
                                       .environment = {},
                                       .output_file = At("output"),
                                       .watch = watch})
                       .value();
    requests_.clear();
    while (!command->end()) {
      const UserCommand::Request request = command->Await(-1);
      if (request == UserCommand::Request::kNone) continue;
      requests_.push_back(request);
      command->Release(true);
    }
    return command;
  }
  static std::vector<std::string> KindsOf(const UserCommand& command) {
    std::vector<std::string> kinds;
    for (const plan::Drill::Call& kind : command.counts().value_or(OperationCounts()).kinds) {
      kinds.push_back(absl::StrCat(kind.program(), " ", kind.operation(), " ", kind.shape(), " ", kind.nth()));
    }
    return kinds;
  }

  std::vector<UserCommand::Request> requests_;
};

TEST_F(UserCommandTest, RequestsAreCountedForEachConnectionAndOneIsCut) {
  EXPECT_THAT(KindsOf(*Run(kClient, {})), testing::IsSupersetOf({"python3 request 1 3", "python3 request 2 3"}));
  const auto cut = Run(kClient, {.fault = CommandFault::kCut, .ordinal = 2, .kind = {"python3", "request", "2"}});
  EXPECT_EQ(cut->strike().value_or(WatchStrike()).program, "python3");
  EXPECT_EQ(Read("output"), "2 2\n2 3\n");
  EXPECT_TRUE(Run(kClient, {.fault = CommandFault::kCut, .ordinal = 5, .kind = {"python3", "request", "*"}})->strike());
}

TEST_F(UserCommandTest, TheCallAtWhichAProgramIsKilledNeverTakesEffect) {
  for (int round = 0; round < 20; ++round) {
    Run("head -c 100 /dev/zero | wc -c", {.fault = CommandFault::kKill, .ordinal = 1, .kind = {"head", "pipe", "*"}});
    ASSERT_EQ(Read("output"), "0\n");
  }
}

TEST_F(UserCommandTest, AFilterMayEndButOtherWorkInTheBackgroundMayNot) {
  Run("exec > >(sort | cat); (sleep 1.9; echo late) & sleep 30 & echo name", {});
  EXPECT_EQ(Read("output"), "name\n");
}

TEST_F(UserCommandTest, AProgramInTheMiddleOfAPipeCanBeKilled) {
  const std::string script = "head -c 1000000 /dev/zero | tr a b | wc -c >/dev/null; echo ${PIPESTATUS[1]} $(date)";
  const std::vector<std::string> kinds = KindsOf(*Run(script, {}));
  EXPECT_THAT(kinds, Contains(HasSubstr("tr pipe")));
  EXPECT_THAT(kinds, Not(Contains(HasSubstr("date"))));
  Run(script, {.fault = CommandFault::kKill, .ordinal = 2, .kind = {"tr", "pipe", "*"}});
  EXPECT_THAT(Read("output"), HasSubstr("137 "));
}

TEST_F(UserCommandTest, AFullDiskLetsNoFileGrowFromTheChosenWriteOn) {
  const std::string script = "dd if=/dev/zero of=a bs=5000 count=3; echo new >b; printf x | dd of=a conv=notrunc";
  EXPECT_THAT(KindsOf(*Run(script, {})), Contains("dd append-elsewhere * 3"));
  const auto full =
      Run(script, {.fault = CommandFault::kFullDisk, .ordinal = 3, .kind = {"dd", "append-elsewhere", "*"}});
  EXPECT_EQ(full->strike().value_or(WatchStrike()).number, 10'000U);
  EXPECT_EQ(Read("a").size(), 10'000U);
  EXPECT_EQ(Read("a").front(), 'x');
  EXPECT_EQ(Read("b"), "");
}

TEST_F(UserCommandTest, TheCommandWaitsForHoldfastAtFilesOfTheDatabase) {
  for (const char* name : {"data/a", "data/b", "data/c", "other"}) Write(name, "");
  const auto command = Run("cat other data/*",
                           {.pace = 2, .fault = CommandFault::kCrash, .ordinal = 2, .kind = {"cat", "open-data", "*"}});
  EXPECT_THAT(KindsOf(*command), Contains("cat open-data * 3"));
  EXPECT_THAT(requests_, Contains(UserCommand::Request::kStrike).Times(1));
  EXPECT_THAT(requests_, Contains(UserCommand::Request::kHold));
}

TEST_F(UserCommandTest, TheCommandWaitsOnlyAtReadsThatCanTearAFileOfTheDatabase) {
  for (const char* name : {"data/a", "other"}) Write(name, std::string(300, 'a'));
  const std::string script = "dd bs=100 <other; dd bs=100 <data/a; dd bs=300 <data/a";
  const auto command =
      Run(script, {.fault = CommandFault::kPause, .ordinal = 2, .kind = {"dd", "read-data", "*"}, .sees_reads = true});
  EXPECT_THAT(KindsOf(*command), Contains("dd read-data * 2"));
  EXPECT_THAT(requests_, Contains(UserCommand::Request::kStrike).Times(1));
  EXPECT_THAT(KindsOf(*Run(script, {})), Not(Contains(HasSubstr("read-data"))));
}

TEST_F(UserCommandTest, AFolderListsAllOfItsNamesInTheOrderThatIsAskedFor) {
  for (const char* name : {"few/b", "few/c", "few/a"}) Write(name, "");
  Run("ls -U few", {.listing = CommandWatch::Listing::kAscending});
  EXPECT_EQ(Read("output"), "a\nb\nc\n");
  Run("ls -U few", {.listing = CommandWatch::Listing::kDescending});
  EXPECT_EQ(Read("output"), "c\nb\na\n");
  for (int i = 0; i < 3000; ++i) Write(absl::StrCat("many/", i), "");
  Run("ls -U many | sort | uniq -u | wc -l", {.listing = CommandWatch::Listing::kDescending});
  EXPECT_EQ(Read("output"), "3000\n");
}

TEST_F(UserCommandTest, TheHighestStatusOfEachProgramIsKnown) {
  const OperationCounts counts = Run("ls missing; ls .; cat /dev/null; true", {})->counts().value_or(OperationCounts());
  EXPECT_THAT(counts.statuses, testing::IsSupersetOf({testing::Pair("ls", 2), testing::Pair("cat", 0)}));
}

TEST(CommandWatchTest, OptionsSurviveTheirText) {
  const CommandWatch::Options options{.pace = 4, .kind = {"a \"b\"", "pipe", "*"}, .disk = {"/x y", "/z\n"}};
  const CommandWatch::Options copy = CommandWatch::Options::FromText(options.Text());
  EXPECT_EQ(copy.pace, options.pace);
  EXPECT_TRUE(copy.kind == options.kind);
  EXPECT_EQ(copy.disk, options.disk);
}

}  // namespace
}  // namespace holdfast::driver
