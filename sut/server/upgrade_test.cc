// A cluster under load changes its build node by node, and back again: no write fails, and none is lost.
//
// SUT_OLDER_SERVER names the sut-server of an older release. Without it, a copy of today's program stands in, which
// tests the procedure but not whether two releases understand each other. The time that writes wait depends on the
// machine, so it is judged only with the variable.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <thread>
#include <vector>

#include "sut/runtime/node_options.h"
#include "sut/server/hand_over.h"
#include "sut/server/testing/server_fixture.h"

namespace sut {
namespace {

class UpgradeTest : public ServerTest {
 protected:
  static constexpr int kWriters = 4;

  void SetUp() override {
    if (released_ == nullptr) std::filesystem::copy_file(BuiltServer(), older_);
    const int port = FreePorts(3);
    const ProgramEnd end =
        Ctl(older_, {"create", "--rf=3", absl::StrCat("--port=", port), absl::StrCat("--http-port=", FreePorts(3))});
    ASSERT_EQ(end.code, 0) << end.errors;
    auto client = RemoteClient::Connect({absl::StrCat("127.0.0.1:", port)}, kTimeoutUs);
    ASSERT_TRUE(client.ok()) << client.status();
    client_ = *std::move(client);
    ASSERT_NO_FATAL_FAILURE(CreateTable("rows"));
    PutRows(0, kRows);
  }
  void TearDown() override { Ctl(older_, {"destroy"}); }

  ProgramEnd Ctl(const std::string& server, std::vector<std::string> arguments) const {
    arguments.insert(arguments.begin(), {SUT_CTL_BINARY, "--data-dir", directory_.path(), "--server-binary", server});
    return RunProgram(arguments);
  }

  // Asks the kernel whether the node runs this program.
  bool Runs(int node, const std::string& server) const {
    int pid = 0;
    std::ifstream(absl::StrCat(directory_.path(), "/node-", node, "/server.pid")) >> pid;
    std::error_code error;
    return std::filesystem::equivalent(absl::StrCat("/proc/", pid, "/exe"), server, error);
  }

  // Writes new rows until the stop. Returns the longest time that one of them took.
  std::chrono::milliseconds WriteUntil(const std::stop_token& stop) {
    std::chrono::steady_clock::duration longest{};
    while (!stop.stop_requested()) {
      const auto begun = std::chrono::steady_clock::now();
      const int row = rows_++;
      PutRows(row, row + 1);
      longest = std::max(longest, std::chrono::steady_clock::now() - begun);
    }
    return std::chrono::ceil<std::chrono::milliseconds>(longest);
  }

  void ChangeAllUnderLoad(const char* direction, const std::string& server) {
    const int rows_before = rows_;
    std::vector<std::chrono::milliseconds> waits(kWriters);
    std::vector<std::jthread> writers;
    for (auto& wait : waits)
      writers.emplace_back([this, &wait](const std::stop_token& stop) { wait = WriteUntil(stop); });
    for (int node = 1; node <= 3; ++node) {
      const ProgramEnd end = Ctl(server, {"restart_node", absl::StrCat(node)});
      ASSERT_EQ(end.code, 0) << end.errors;
      for (int other = 1; other <= 3; ++other) EXPECT_EQ(Runs(other, server), other <= node) << "node " << other;
    }
    writers.clear();
    EXPECT_GT(rows_, rows_before + kWriters);
    EXPECT_EQ(Rows(), Expected(0, rows_));
    const auto longest_ms = static_cast<int>(std::ranges::max(waits).count());
    std::printf("%s: %d writes, the slowest took %d ms\n", direction, rows_ - rows_before, longest_ms);
    if (released_ == nullptr) return;
    const NodeOptions options;
    EXPECT_LE(longest_ms, 2 * options.election_ticks * options.tick_us / 1000) << "the longest election time-out";
  }

  const TestDirectory directory_;
  const char* const released_ = std::getenv("SUT_OLDER_SERVER");
  const std::string older_ = released_ != nullptr ? released_ : directory_.path() + "/older-server";
  std::atomic<int> rows_ = kRows;
};

TEST_F(UpgradeTest, NoWriteIsLostForthAndBackAndEachBuildRestoresTheSnapshotOfTheOther) {
  const SnapshotId of_older = CreateSnapshot();
  ASSERT_NO_FATAL_FAILURE(ChangeAllUnderLoad("upgrade", BuiltServer()));
  const SnapshotId of_newer = CreateSnapshot();
  const int rows_of_newer = rows_.exchange(kRows);
  Restore(of_older);
  EXPECT_EQ(Rows(), Expected(0, kRows));
  ASSERT_NO_FATAL_FAILURE(ChangeAllUnderLoad("downgrade", older_));
  Restore(of_newer);
  EXPECT_EQ(Rows(), Expected(0, rows_of_newer));
}

TEST_F(UpgradeTest, ALeaderHandsOverAllItsGroups) {
  const NodeId leader = LeaderOf(Bytes(kMasterTablet));
  ASSERT_EQ(HandOverGroups(*client_, leader, std::chrono::seconds(30)), absl::OkStatus());
  const auto status = client_->GetStatus(leader, kTimeoutUs);
  ASSERT_TRUE(status.ok()) << status.status();
  EXPECT_EQ(std::ranges::count(status->replicas(), true, &proto::NodeStatus::Replica::leads), 0);
}

TEST_F(UpgradeTest, AWrongProgramCostsAtMostOneNodeWhichCatchesUpAfterwards) {
  const ProgramEnd missing = Ctl("/no/such", {"restart_node", "1"});
  EXPECT_EQ(missing.code, 2);
  EXPECT_EQ(missing.errors, "sut-ctl: --server-binary /no/such: no such program\n");
  EXPECT_EQ(Ctl(older_, {"restart_node", "4"}).code, 2);
  EXPECT_TRUE(Runs(1, older_));

  EXPECT_EQ(Ctl("/bin/false", {"restart_node", "1"}).code, 1);
  EXPECT_THAT(Ctl("/bin/false", {"restart_node", "2"}).errors, ::testing::HasSubstr("node 1 is stopped"));
  PutRows(kRows, 2 * kRows);

  ASSERT_EQ(Ctl(older_, {"restart_node", "1"}).code, 0);
  const auto status = RemoteClient::AskEach({client_->addresses().at(NodeId{1})}, kTimeoutUs).front();
  ASSERT_TRUE(status.ok()) << status.status();
  uint64_t applied = 0;
  for (const auto& replica : status->replicas()) applied += replica.applied().index();
  EXPECT_GE(applied, uint64_t{2} * kRows);
}

}  // namespace
}  // namespace sut
