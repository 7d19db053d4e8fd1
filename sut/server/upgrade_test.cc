// A cluster under load changes its program node by node, and back again: no write fails, and none is lost. A node hands
// its groups over before it stops, so that no write waits for an election time-out.
//
// RestartTest changes between two copies of this build, and so tests only the procedure. OlderReleaseTest tests whether
// two releases understand each other; SUT_OLDER_SERVER names the sut-server of the older one.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <string>
#include <thread>
#include <vector>

#include "rocksdb/env.h"
#include "sut/server/hand_over.h"
#include "sut/server/testing/server_fixture.h"
#include "sut/storage/layout.h"
#include "sut/storage/log_store.h"

namespace sut {
namespace {

class RestartTest : public ServerTest {
 protected:
  static constexpr int kWriters = 4;

  using TermsByTablet = std::map<std::string, uint64_t>;
  struct Leader {
    NodeId node;
    TermsByTablet terms;  // of all groups that it leads
  };

  void SetUp() override {
    const std::string copy = directory_.path() + "/copied-server";
    std::filesystem::copy_file(BuiltServer(), copy);
    Create(copy);
  }
  void TearDown() override {
    if (!first_.empty()) Ctl(first_, {"destroy"});
  }

  void Create(const std::string& server) {
    first_ = server;
    const int port = FreePorts(3);
    const ProgramEnd end =
        Ctl(first_, {"create", "--rf=3", absl::StrCat("--port=", port), absl::StrCat("--http-port=", FreePorts(3))});
    ASSERT_EQ(end.code, 0) << end.errors;
    auto client = RemoteClient::Connect({absl::StrCat("127.0.0.1:", port)}, kTimeoutUs);
    ASSERT_TRUE(client.ok()) << client.status();
    client_ = *std::move(client);
    ASSERT_NO_FATAL_FAILURE(CreateTable("rows"));
    PutRows(0, kRows);
  }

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

  // The threads write new rows until they are destroyed, at least one each.
  std::vector<std::jthread> StartWriters() {
    std::vector<std::jthread> writers(kWriters);
    for (std::jthread& writer : writers) {
      writer = std::jthread([this](const std::stop_token& stop) {
        do {
          const int row = rows_++;
          PutRows(row, row + 1);
        } while (!stop.stop_requested());
      });
    }
    return writers;
  }

  void ChangeAllUnderLoad(const std::string& server) {
    std::vector<std::jthread> writers = StartWriters();
    for (int node = 1; node <= 3; ++node) {
      const int rows_before = rows_;
      const ProgramEnd end = Ctl(server, {"restart_node", absl::StrCat(node)});
      ASSERT_EQ(end.code, 0) << end.errors;
      for (int other = 1; other <= 3; ++other) EXPECT_EQ(Runs(other, server), other <= node) << "node " << other;
      ASSERT_TRUE(Await([&] { return rows_ > rows_before + kWriters; }));
    }
    writers.clear();
    EXPECT_EQ(Rows(), Expected(0, rows_));
  }

  // Each program restores a snapshot that the other one has made.
  void ChangeForthAndBack() {
    const SnapshotId of_first = CreateSnapshot();
    ASSERT_NO_FATAL_FAILURE(ChangeAllUnderLoad(BuiltServer()));
    const SnapshotId of_built = CreateSnapshot();
    const int rows_of_built = rows_.exchange(kRows);
    Restore(of_first);
    EXPECT_EQ(Rows(), Expected(0, kRows));
    ASSERT_NO_FATAL_FAILURE(ChangeAllUnderLoad(first_));
    Restore(of_built);
    EXPECT_EQ(Rows(), Expected(0, rows_of_built));
  }

  TermsByTablet TermsLedBy(NodeId node) {
    TermsByTablet terms;
    const auto status = client_->GetStatus(node, kTimeoutUs);
    EXPECT_TRUE(status.ok()) << status.status();
    if (!status.ok()) return terms;
    for (const auto& replica : status->replicas()) {
      if (replica.leads()) terms[replica.tablet()] = replica.term();
    }
    return terms;
  }

  Leader AwaitLeader(TabletId tablet) {
    Leader leader;
    EXPECT_TRUE(Await([&] {
      leader.node = LeaderOf(Bytes(tablet));
      leader.terms = TermsLedBy(leader.node);
      return leader.terms.contains(Bytes(tablet));
    }));
    return leader;
  }

  // Reads a copy of the node's Raft log, since opening it writes to it. REQUIRES: the node is stopped.
  TermsByTablet TermsOnDisk(NodeId node) const {
    const TestDirectory copy;
    std::filesystem::copy(NodeLayout(directory_.path(), node).log_store(), copy.path(),
                          std::filesystem::copy_options::recursive);
    StorageSeam disk;
    disk.env = rocksdb::Env::Default();
    const auto log = LogStore::Open(disk, copy.path());
    const auto replicas = log.ok() ? (*log)->Recover() : log.status();
    EXPECT_TRUE(replicas.ok()) << replicas.status();
    TermsByTablet terms;
    if (!replicas.ok()) return terms;
    for (const auto& replica : *replicas) terms[replica.record.tablet()] = replica.hard_state.term.value;
    return terms;
  }

  // A node that stops while it leads leaves the term of its leadership on its disk, and its group has to wait for an
  // election time-out. A later term there shows that the successor's election came before the stop.
  void ExpectLeadersToHandOverBeforeTheyStop() {
    std::vector<std::jthread> writers = StartWriters();
    for (const TabletId tablet : {kMasterTablet, routing_.Route(table_, Key(0))->tablet}) {
      const Leader leader = AwaitLeader(tablet);
      const std::string node = absl::StrCat(leader.node.value);
      // A program that ends at once leaves the disk as it was at the stop.
      ASSERT_THAT(Ctl("/bin/false", {"restart_node", node}).errors, ::testing::HasSubstr("has ended"));
      TermsByTablet on_disk = TermsOnDisk(leader.node);
      for (const auto& [led, term] : leader.terms) EXPECT_GT(on_disk[led], term) << "node " << node;
      const ProgramEnd end = Ctl(BuiltServer(), {"restart_node", node});
      ASSERT_EQ(end.code, 0) << end.errors;
    }
    writers.clear();
    EXPECT_EQ(Rows(), Expected(0, rows_));
  }

  const TestDirectory directory_;
  std::string first_;  // the program that the cluster was created with
  std::atomic<int> rows_ = kRows;
};

TEST_F(RestartTest, NoWriteIsLostAndSnapshotsStayWhenAllNodesRestartTwice) { ChangeForthAndBack(); }

TEST_F(RestartTest, LeadersHandOverBeforeTheyStop) { ExpectLeadersToHandOverBeforeTheyStop(); }

TEST_F(RestartTest, ALeaderHandsOverAllItsGroups) {
  const Leader before = AwaitLeader(kMasterTablet);
  ASSERT_EQ(HandOverGroups(*client_, before.node, std::chrono::seconds(60)), absl::OkStatus());
  // The node may have won a later election since.
  const TermsByTablet after = TermsLedBy(before.node);
  for (const auto& led : before.terms) EXPECT_THAT(after, ::testing::Not(::testing::Contains(led)));
}

TEST_F(RestartTest, AWrongProgramCostsAtMostOneNodeWhichCatchesUpAfterwards) {
  const ProgramEnd missing = Ctl("/no/such", {"restart_node", "1"});
  EXPECT_EQ(missing.code, 2);
  EXPECT_EQ(missing.errors, "sut-ctl: --server-binary /no/such: no such program\n");
  EXPECT_EQ(Ctl(first_, {"restart_node", "4"}).code, 2);
  EXPECT_TRUE(Runs(1, first_));

  EXPECT_EQ(Ctl("/bin/false", {"restart_node", "1"}).code, 1);
  EXPECT_THAT(Ctl("/bin/false", {"restart_node", "2"}).errors, ::testing::HasSubstr("node 1 is stopped"));
  PutRows(kRows, 2 * kRows);

  ASSERT_EQ(Ctl(first_, {"restart_node", "1"}).code, 0);
  const auto status = RemoteClient::AskEach({client_->addresses().at(NodeId{1})}, kTimeoutUs).front();
  ASSERT_TRUE(status.ok()) << status.status();
  uint64_t applied = 0;
  for (const auto& replica : status->replicas()) applied += replica.applied().index();
  EXPECT_GE(applied, uint64_t{2} * kRows);
}

class OlderReleaseTest : public RestartTest {
 protected:
  void SetUp() override {
    const char* const older = std::getenv("SUT_OLDER_SERVER");
    if (older == nullptr) GTEST_SKIP() << "SUT_OLDER_SERVER does not name the sut-server of an older release";
    Create(older);
  }
};

TEST_F(OlderReleaseTest, NoWriteIsLostForthAndBackAndEachReleaseRestoresTheSnapshotOfTheOther) { ChangeForthAndBack(); }

TEST_F(OlderReleaseTest, LeadersHandOverBeforeTheyStop) { ExpectLeadersToHandOverBeforeTheyStop(); }

}  // namespace
}  // namespace sut
