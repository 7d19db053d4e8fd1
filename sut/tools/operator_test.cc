// What an operator meets when something is not as it should be: ports in use, servers that hang, a lost majority, files
// that others may read, directories of another cluster. Each gets a clear answer soon, and nothing is left half done.

#include <sys/stat.h>

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <csignal>
#include <filesystem>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "rocksdb/env.h"
#include "sut/storage/cluster_file.h"
#include "sut/tools/server_process.h"
#include "sut/tools/testing/tools_fixture.h"

namespace sut {
namespace {

namespace fs = std::filesystem;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class OperatorTest : public ToolsTest {
 protected:
  ProgramEnd CtlIn(const std::string& data_dir, std::vector<std::string> arguments) {
    arguments.insert(arguments.begin(), {SUT_CTL_BINARY, "--data-dir", data_dir, "--server-binary", SUT_SERVER_BINARY});
    return RunProgram(arguments);
  }
  static std::string IdOf(const std::string& data_dir) {
    StorageSeam disk;
    disk.env = rocksdb::Env::Default();
    const auto id = ReadClusterFile(disk, data_dir);
    return id.ok() ? Hex(*id) : id.status().ToString();
  }
};

// Building the project again replaces the program of a cluster that runs: the linker renames the old file, then deletes
// it.
TEST_F(OperatorTest, AClusterWhoseProgramWasReplacedCanBeStopped) {
  const std::string server = directory_.path() + "/server";
  fs::copy_file(SUT_SERVER_BINARY, server);
  ASSERT_EQ(RunProgram({SUT_CTL_BINARY, "--data-dir", data_dir_, "--server-binary", server, "create", "--port",
                        absl::StrCat(port_), "--http-port", absl::StrCat(http_port_)})
                .code,
            0);
  fs::rename(server, server + ".old");
  fs::remove(server + ".old");
  EXPECT_THAT(Ctl({"status"}).output, HasSubstr("Node 1: running"));
  const auto process = ReadRecord(data_dir_ + "/node-1/server.pid");
  ASSERT_TRUE(process.ok() && process->has_value());
  EXPECT_EQ(Ctl({"stop"}).code, 0);
  EXPECT_FALSE(IsRunning(**process));
}

// --- Ports -----------------------------------------------------------------------------------------------------------

TEST_F(OperatorTest, ACreateOnAPortInUseNamesThePortAndLeavesNothing) {
  using asio::ip::tcp;
  const int port = FreePorts(3);
  const int http_port = FreePorts(3);
  const std::vector<std::string> create = {
      "create", "--rf", "3", "--port", absl::StrCat(port), "--http-port", absl::StrCat(http_port)};
  // Ports of the first, the middle and the last node, for clients and for the page.
  for (const int taken : {port, port + 2, http_port + 1}) {
    asio::io_context context;
    const tcp::acceptor other(context, {asio::ip::address_v4::loopback(), static_cast<uint16_t>(taken)});
    const ProgramEnd end = Ctl(create);
    EXPECT_EQ(end.code, 1) << end.output;
    EXPECT_THAT(end.errors, HasSubstr(absl::StrCat("port ", taken)));
    EXPECT_EQ(std::count(end.errors.begin(), end.errors.end(), '\n'), 1) << end.errors;
    EXPECT_THAT(end.output, testing::Not(HasSubstr("running")));
    EXPECT_FALSE(fs::exists(data_dir_));
  }
  const ProgramEnd twice =
      Ctl({"create", "--rf", "3", "--port", absl::StrCat(port), "--http-port", absl::StrCat(port + 1)});
  EXPECT_EQ(twice.code, 2);
  EXPECT_THAT(twice.errors, HasSubstr(absl::StrCat("port ", port + 1)));
  EXPECT_EQ(Ctl(create).code, 0) << "nothing of the attempts is in the way";
}

TEST_F(OperatorTest, AClusterOnThePortsOfARunningOneIsRefusedAndDoesNotDisturbIt) {
  Create();
  const std::string other = directory_.path() + "/other";
  const ProgramEnd end =
      CtlIn(other, {"create", "--port", absl::StrCat(port_), "--http-port", absl::StrCat(http_port_ + 1)});
  EXPECT_EQ(end.code, 1);
  EXPECT_THAT(end.errors, HasSubstr(absl::StrCat("port ", port_)));
  EXPECT_FALSE(fs::exists(other));
  EXPECT_EQ(Admin({"list_tables"}).code, 0);
}

// --- Servers that do not answer --------------------------------------------------------------------------------------

TEST_F(OperatorTest, AServerThatAnswersNobodyIsNotReportedAsRunning) {
  Create();
  const auto process = ReadRecord(data_dir_ + "/node-1/server.pid");
  ASSERT_TRUE(process.ok() && process->has_value());
  ASSERT_TRUE(SignalServer(**process, SIGSTOP).ok());
  EXPECT_THAT(Ctl({"status"}).output, HasSubstr("Node 1: not answering (no answer), " + Address()));
  ASSERT_TRUE(SignalServer(**process, SIGCONT).ok());
  EXPECT_THAT(Ctl({"status"}).output, HasSubstr("Node 1: running, " + Address()));
}

TEST_F(OperatorTest, WithoutAMajorityEachToolNamesTheSilentNodesInsteadOfWaitingForItsDeadline) {
  CreateThreeNodes();
  CreateTable(3);
  const std::string snapshot = IdAtEnd(Admin({"create_snapshot", "ydb", "test_tb"}).output);
  AwaitOutput({"list_snapshots"}, "COMPLETE");
  ASSERT_EQ(Ctl({"stop_node", "2"}).code, 0);
  // One is down, the other hangs.
  const auto hanging = ReadRecord(data_dir_ + "/node-3/server.pid");
  ASSERT_TRUE(hanging.ok() && hanging->has_value());
  ASSERT_TRUE(SignalServer(**hanging, SIGSTOP).ok());
  const std::string port = addresses_[0].substr(addresses_[0].find(':') + 1);
  const std::string admin = absl::StrCat(addresses_[0]);
  const std::vector<std::vector<std::string>> commands = {
      {SUT_ADMIN_BINARY, "--master_addresses", admin, "list_tables"},
      {SUT_ADMIN_BINARY, "--master_addresses", admin, "list_snapshots"},
      {SUT_ADMIN_BINARY, "--master_addresses", admin, "list_tablets", "ydb", "test_tb"},
      {SUT_ADMIN_BINARY, "--master_addresses", admin, "create_snapshot", "ydb", "test_tb"},
      {SUT_ADMIN_BINARY, "--master_addresses", admin, "delete_snapshot", snapshot},
      {SUT_ADMIN_BINARY, "--master_addresses", admin, "restore_snapshot", snapshot},
      {SUT_ADMIN_BINARY, "--master_addresses", admin, "export_snapshot", snapshot, directory_.path() + "/file"},
      {SUT_CQLSH_BINARY, "--request-timeout=3600", "127.0.0.1", port, "-e", "CREATE KEYSPACE k;"},
      {SUT_CQLSH_BINARY, "--request-timeout=3600", "127.0.0.1", port, "-e", "SELECT * FROM ydb.test_tb;"},
      {SUT_BACKUP_BINARY, "--data-dir", data_dir_, "create", "ydb", "test_tb", "--to", directory_.path() + "/backup"},
      {SUT_CTL_BINARY, "--data-dir", data_dir_, "--server-binary", SUT_SERVER_BINARY, "add_node"},
  };
  for (const std::vector<std::string>& command : commands) {
    const ProgramEnd end = RunProgram(command);
    const std::string what = testing::PrintToString(command) + "\n" + end.output + end.errors;
    EXPECT_EQ(end.code, command[0] == SUT_CQLSH_BINARY ? 2 : 1) << what;
    // A call that runs into its deadline has another message.
    EXPECT_THAT(end.errors, AllOf(HasSubstr("No majority"), HasSubstr("node 2 at " + addresses_[1]),
                                  HasSubstr("node 3 at " + addresses_[2])))
        << what;
  }
  ASSERT_TRUE(SignalServer(**hanging, SIGCONT).ok());
  EXPECT_EQ(AwaitOutput({"list_tables"}, "ydb.test_tb"), "ydb.test_tb\n");
}

// --- Files -----------------------------------------------------------------------------------------------------------

std::vector<std::string> ReadableByOthers(const fs::path& root) {
  std::vector<std::string> found;
  const auto look = [&](const fs::path& path) {
    struct stat info {};
    if (lstat(path.c_str(), &info) == 0 && (info.st_mode & (S_IRWXG | S_IRWXO)) != 0) found.push_back(path);
  };
  look(root);
  for (const auto& entry : fs::recursive_directory_iterator(root)) look(entry.path());
  return found;
}

TEST_F(OperatorTest, NobodyElseMayReadWhatTheClusterAndItsToolsWrite) {
  const mode_t before = umask(S_IWGRP | S_IWOTH);
  Create();
  CreateTable();
  const std::string snapshot = IdAtEnd(Admin({"create_snapshot", "ydb", "test_tb"}).output);
  AwaitOutput({"list_snapshots"}, "COMPLETE");
  EXPECT_THAT(ReadableByOthers(data_dir_), IsEmpty());
  const std::string exported = directory_.path() + "/exported";
  EXPECT_EQ(Admin({"export_snapshot", snapshot, exported}).code, 0);
  EXPECT_EQ(fs::status(exported).permissions(), fs::perms::owner_read | fs::perms::owner_write);
  const std::string backup = directory_.path() + "/backup";
  EXPECT_EQ(RunProgram({SUT_BACKUP_BINARY, "--data-dir", data_dir_, "create", "ydb", "test_tb", "--to", backup}).code,
            0);
  EXPECT_THAT(ReadableByOthers(backup), IsEmpty());
  // What an earlier version has left open is closed with the next start.
  ASSERT_EQ(Ctl({"stop"}).code, 0);
  for (const auto& entry : fs::recursive_directory_iterator(data_dir_ + "/node-1")) {
    fs::permissions(entry.path(), fs::perms::group_read | fs::perms::others_read, fs::perm_options::add);
  }
  ASSERT_EQ(Ctl({"start"}).code, 0);
  EXPECT_THAT(ReadableByOthers(data_dir_), IsEmpty());
  umask(before);
}

// --- Clusters --------------------------------------------------------------------------------------------------------

TEST_F(OperatorTest, ANodeDirectoryOfAnotherClusterIsRefusedAndTheRightOneWorksAgain) {
  Create();
  CreateTable();
  const std::string other = directory_.path() + "/other";
  ASSERT_EQ(CtlIn(other, {"create", "--port", absl::StrCat(FreePort()), "--http-port", absl::StrCat(FreePort())}).code,
            0);
  EXPECT_NE(IdOf(data_dir_), IdOf(other));
  ASSERT_EQ(CtlIn(other, {"stop"}).code, 0);
  ASSERT_EQ(Ctl({"stop"}).code, 0);
  fs::rename(data_dir_ + "/node-1", directory_.path() + "/kept");
  fs::copy(other + "/node-1", data_dir_ + "/node-1", fs::copy_options::recursive);
  const ProgramEnd end = Ctl({"start"});
  EXPECT_EQ(end.code, 1) << end.output;
  EXPECT_THAT(end.errors, AllOf(HasSubstr(IdOf(data_dir_)), HasSubstr(IdOf(other))));
  EXPECT_EQ(std::count(end.errors.begin(), end.errors.end(), '\n'), 1) << end.errors;
  fs::remove_all(data_dir_ + "/node-1");
  fs::rename(directory_.path() + "/kept", data_dir_ + "/node-1");
  EXPECT_EQ(Ctl({"start"}).code, 0);
  EXPECT_EQ(Admin({"list_tables"}).output, "ydb.test_tb\n");
  EXPECT_EQ(CtlIn(other, {"destroy"}).code, 0);
}

TEST_F(OperatorTest, AClusterOfAnEarlierVersionGetsAnIdAndKeepsItsData) {
  Create();
  CreateTable();
  ASSERT_EQ(Ctl({"stop"}).code, 0);
  const std::string before = IdOf(data_dir_);
  fs::remove(ClusterFile(data_dir_));
  fs::remove(ClusterFile(data_dir_ + "/node-1/disk-1/yb-data/tserver"));
  ASSERT_EQ(Ctl({"start"}).code, 0);
  EXPECT_EQ(Admin({"list_tables"}).output, "ydb.test_tb\n");
  const std::string after = IdOf(data_dir_);
  EXPECT_NE(after, before);
  EXPECT_EQ(after, IdOf(data_dir_ + "/node-1/disk-1/yb-data/tserver"));
  ASSERT_EQ(Ctl({"wipe"}).code, 0);
  EXPECT_NE(IdOf(data_dir_), after) << "without its data it is another cluster";
}

}  // namespace
}  // namespace sut
