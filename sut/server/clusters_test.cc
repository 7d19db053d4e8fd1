// Two clusters on one machine that meet by mistake: a server with the other one's data at an expected port, directories
// that were copied, disks that were replaced. And what an idle crowd of connections, and a lost majority, leave
// working.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "rocksdb/env.h"
#include "sut/server/stranger.h"
#include "sut/server/testing/server_fixture.h"
#include "sut/storage/cluster_file.h"

namespace sut {
namespace {

namespace fs = std::filesystem;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

ClusterId ClusterIn(const std::string& directory) {
  StorageSeam disk;
  disk.env = rocksdb::Env::Default();
  const auto id = ReadClusterFile(disk, directory);
  EXPECT_TRUE(id.ok()) << id.status();
  return id.ok() ? *id : ClusterId{};
}

// The id, once there is one.
ClusterId AwaitCluster(const std::string& directory) {
  EXPECT_TRUE(Await([&] { return !ClusterIn(directory).is_nil(); })) << directory;
  return ClusterIn(directory);
}

absl::Status CreateKeyspace(RemoteClient& client, const std::string& name, int64_t timeout_us) {
  proto::CatalogueCommand change;
  change.mutable_create_keyspace()->mutable_keyspace()->set_id(Bytes(RandomId<KeyspaceId>()));
  change.mutable_create_keyspace()->mutable_keyspace()->set_name(name);
  return client.Change(std::move(change), timeout_us);
}

bool HasKeyspace(RemoteClient& client, const std::string& name) {
  const auto tables = client.ListTables(kTimeoutUs);
  EXPECT_TRUE(tables.ok()) << tables.status();
  if (!tables.ok()) return false;
  for (const auto& keyspace : tables->keyspaces()) {
    if (keyspace.name() == name) return true;
  }
  return false;
}

using ClustersTest = ServerTest;

// With the other cluster's servers as a majority, a change would be acknowledged that is gone when the right ones are
// back.
TEST_F(ClustersTest, ServersOfAnotherClusterAtThePeersPortsAreNoMembers) {
  StartCluster(3);
  ASSERT_TRUE(CreateKeyspace(*client_, "before", kTimeoutUs).ok());
  TestServers others(3);
  others.StartAll();
  const ClusterId theirs = AwaitCluster(others.data_dir());
  for (const NodeId node : others.ids()) EXPECT_EQ(others.Terminate(node), 0);
  const ClusterId ours = ClusterIn(servers_->data_dir());
  ASSERT_NE(ours, theirs);

  for (const uint32_t node : {2, 3}) {
    servers_->Kill(NodeId{node});
    servers_->Start(NodeId{node}, {.data_dir = others.data_dir()});
  }
  ASSERT_TRUE(Await([&] { return absl::StrContains(servers_->Log(NodeId{1}), Hex(theirs)); }));
  EXPECT_FALSE(CreateKeyspace(*client_, "lost", 5'000'000).ok());
  // Each side says so, once for each peer and not for each message.
  const std::string log = servers_->Log(NodeId{1});
  EXPECT_THAT(log, AllOf(HasSubstr(Hex(ours)), HasSubstr(Hex(theirs))));
  EXPECT_LT(std::count(log.begin(), log.end(), '\n'), 15) << log;

  for (const uint32_t node : {2, 3}) {
    servers_->Kill(NodeId{node});
    servers_->Start(NodeId{node});
  }
  EXPECT_TRUE(CreateKeyspace(*client_, "after", kTimeoutUs).ok());
  EXPECT_TRUE(HasKeyspace(*client_, "before"));
}

TEST_F(ClustersTest, ADataDirectoryThatWasCopiedFromAnotherClusterIsRefusedWithOneLine) {
  StartCluster(1);
  TestServers other(1);
  other.StartAll();
  const ClusterId theirs = AwaitCluster(other.data_dir());
  client_.reset();
  servers_->Terminate(NodeId{1});
  other.Terminate(NodeId{1});
  const fs::path node = fs::path(servers_->data_dir()) / "node-1";
  fs::remove_all(node);
  fs::copy(fs::path(other.data_dir()) / "node-1", node, fs::copy_options::recursive);
  const ProgramEnd end = RunProgram(servers_->Command(NodeId{1}));
  EXPECT_EQ(end.code, 1);
  EXPECT_EQ(std::count(end.errors.begin(), end.errors.end(), '\n'), 1) << end.errors;
  EXPECT_THAT(end.errors, AllOf(HasSubstr(Hex(ClusterIn(servers_->data_dir()))), HasSubstr(Hex(theirs))));
}

// Each server has a directory of its own, as on machines of their own: nothing but what they say connects them.
TEST_F(ClustersTest, ServersThatAreStartedByHandAgreeOnOneIdAndKeepItWhenADiskIsReplaced) {
  servers_ = std::make_unique<TestServers>(3);
  const auto directory = [&](NodeId node) { return absl::StrCat(servers_->data_dir(), "/machine-", node.value); };
  for (const uint32_t node : {3, 2, 1}) servers_->Start(NodeId{node}, {.data_dir = directory(NodeId{node})});
  const ClusterId id = AwaitCluster(directory(NodeId{1}));
  ASSERT_FALSE(id.is_nil());
  for (const NodeId node : servers_->ids()) EXPECT_EQ(AwaitCluster(directory(node)), id);
  client_ = servers_->Connect();
  ASSERT_NE(client_, nullptr);
  ASSERT_TRUE(CreateKeyspace(*client_, "ydb", kTimeoutUs).ok());
  // The first one too, which would make an id if the others had none.
  for (const NodeId node : {NodeId{3}, NodeId{1}}) {
    servers_->Kill(node);
    fs::remove_all(directory(node));
    servers_->Start(node, {.data_dir = directory(node)});
    EXPECT_EQ(AwaitCluster(directory(node)), id);
  }
}

// --- Descriptors -----------------------------------------------------------------------------------------------------

TEST_F(ClustersTest, AServerAcceptsConnectionsAgainAfterMoreIdleOnesThanItHasDescriptors) {
  constexpr int kDescriptors = 256;
  servers_ = std::make_unique<TestServers>(1);
  servers_->Start(NodeId{1}, {.descriptors_max = kDescriptors});
  client_ = servers_->Connect();
  ASSERT_NE(client_, nullptr);
  CreateTable("test_tb");
  for (const int port : {servers_->port(NodeId{1}), servers_->http_port(NodeId{1})}) {
    std::vector<std::unique_ptr<Stranger>> idle;
    for (int i = 0; i < kDescriptors + 100; ++i) idle.push_back(std::make_unique<Stranger>(port));
    // Whoever is connected is served meanwhile, and there are descriptors for new files.
    PutRows(0, 3);
    CreateSnapshot();
    idle.clear();
    EXPECT_NE(servers_->Connect(), nullptr);
  }
  Stranger browser(servers_->http_port(NodeId{1}));
  browser.Send("GET /tables HTTP/1.1\r\nHost: x\r\n\r\n");
  EXPECT_THAT(browser.ReadAll(), HasSubstr("200 OK"));
}

// --- Without a majority ----------------------------------------------------------------------------------------------

TEST_F(ClustersTest, ThePageShowsTheNodesWithoutAMajority) {
  StartCluster(3);
  CreateTable("test_tb");
  CreateSnapshot();
  const auto get = [&](const std::string& path) {
    Stranger browser(servers_->http_port(NodeId{1}));
    browser.Send(absl::StrCat("GET ", path, " HTTP/1.1\r\nHost: x\r\n\r\n"));
    return browser.ReadAll();
  };
  EXPECT_THAT(get("/tables"), AllOf(HasSubstr("<time datetime=\"20"), Not(HasSubstr("No majority"))));
  EXPECT_THAT(get("/tables.json"), HasSubstr("\"created\": \"20"));
  servers_->Kill(NodeId{2});
  servers_->Kill(NodeId{3});
  // The page shows such a view. It must not wait for the catalogue, or else this call would hang for a day.
  constexpr int64_t kDayUs = 86'400'000'000;
  EXPECT_THAT(std::string(client_->View(kDayUs).status().message()), HasSubstr("No majority"));
  const std::string page = get("/tables");
  EXPECT_THAT(page, AllOf(HasSubstr("HTTP/1.1 200"), HasSubstr("<h2>Nodes"), HasSubstr("No majority: 2 of the 3 nodes"),
                          HasSubstr(servers_->Address(NodeId{1})), HasSubstr(servers_->Address(NodeId{2})),
                          HasSubstr(servers_->Address(NodeId{3}))));
  EXPECT_THAT(get("/tables.json"), AllOf(HasSubstr("HTTP/1.1 503"), HasSubstr("\"nodes\""), HasSubstr("\"error\""),
                                         Not(HasSubstr("\"tables\""))));
}

}  // namespace
}  // namespace sut
