// Properties of a cluster of real processes: plans pass on it and its judges see what happened; deaths are what was
// asked for; and it refuses by name what it can't do.

#include "harness/process/process_cluster.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <filesystem>
#include <fstream>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "harness/process/testing/test_cluster.h"

namespace holdfast::process {
namespace {

namespace fs = std::filesystem;
using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

using ProcessClusterTest = ProcessTest;

TEST_F(ProcessClusterTest, WhatWasAcknowledgedSurvivesTheDeathOfEveryNodeAndIsOnEveryDisk) {
  Start(SmallPlan());
  EXPECT_EQ(Put("a", "1"), sut::Outcome::kOk);
  EXPECT_EQ(Put("b", "2"), sut::Outcome::kOk);
  for (uint32_t node = 1; node <= 3; ++node) {
    EXPECT_TRUE(cluster_->Crash(node, fault::Crash::PROCESS_DEATH, 0).ok());
    EXPECT_FALSE(cluster_->IsUp(node));
  }
  for (uint32_t node = 1; node <= 3; ++node) EXPECT_TRUE(cluster_->Restart(node).ok());
  const check::Inspection inspection = AwaitQuietInspection();
  int tablets = 0;
  for (const check::ReplicaInspection& replica : inspection.replicas) {
    EXPECT_EQ(replica.error, "");
    if (replica.replica.tablet == check::kMasterObject) continue;
    ++tablets;
    EXPECT_EQ(replica.rows, (check::Rows{{"a", "1"}, {"b", "2"}}));
    EXPECT_EQ(replica.applied.index, (told_.applied[{0, replica.replica.node}]));
    EXPECT_EQ(replica.replica.incarnation, 2u);
  }
  EXPECT_EQ(tablets, 3);
  EXPECT_EQ(inspection.replicas.size(), 6u) << "and the master's";
  EXPECT_GE(told_.recovered, 9) << "of the second life at least, and of the master's first";
  EXPECT_GT(told_.probes, 0);
  EXPECT_TRUE(cluster_->Stop().ok());
  EXPECT_THAT(told_.violations, IsEmpty());
}

TEST_F(ProcessClusterTest, WhatWasAcknowledgedSurvivesALossOfPowerOfEveryNode) {
  if (const absl::Status possible = MountedDisk::Possible(); !possible.ok()) GTEST_SKIP() << possible;
  Start(SmallPlan());
  for (int round = 1; round <= 3; ++round) {
    EXPECT_EQ(Put("a", absl::StrCat(round)), sut::Outcome::kOk);
    for (uint32_t node = 1; node <= 3; ++node) {
      EXPECT_TRUE(cluster_->Crash(node, fault::Crash::POWER_LOSS, static_cast<uint64_t>(round)).ok());
    }
    for (uint32_t node = 1; node <= 3; ++node) EXPECT_TRUE(cluster_->Restart(node).ok());
    const check::Inspection inspection = AwaitQuietInspection();
    ASSERT_EQ(inspection.replicas.size(), 6u);
    for (const check::ReplicaInspection& replica : inspection.replicas) {
      if (replica.replica.tablet != check::kMasterObject) {
        EXPECT_EQ(replica.rows, (check::Rows{{"a", absl::StrCat(round)}}));
      }
    }
  }
  EXPECT_THAT(told_.violations, IsEmpty());
}

TEST_F(ProcessClusterTest, AProbeKillsItsNodeThereAndTellsWhich) {
  Start(SmallPlan());
  std::optional<uint32_t> struck;
  const auto armed = cluster_->probes()->ArmProbeCrash(
      {.probe = static_cast<uint32_t>(sut::Probe::kEntriesAppended), .node = 2}, [&](uint32_t node) { struck = node; });
  ASSERT_TRUE(armed.ok());
  EXPECT_EQ(Put("a", "1"), sut::Outcome::kOk);
  ASSERT_TRUE(Await([&] { return struck.has_value(); }));
  EXPECT_EQ(struck, 2u);
  EXPECT_FALSE(cluster_->IsUp(2));
  EXPECT_THAT(told_.down, Contains(HasSubstr("at probe raft")));
  EXPECT_TRUE(cluster_->Restart(2).ok());
  EXPECT_TRUE(AwaitQuiet());
  EXPECT_THAT(told_.violations, IsEmpty());
}

TEST_F(ProcessClusterTest, AServerCanDieSomeChangesOfItsDiskAfterAProbe) {
  Start(SmallPlan());
  std::optional<uint32_t> struck;
  const auto armed = cluster_->probes()->ArmProbeCrash(
      {.probe = static_cast<uint32_t>(sut::Probe::kEntriesAppended), .node = 2, .changes_later = 2},
      [&](uint32_t node) { struck = node; });
  ASSERT_TRUE(armed.ok());
  ASSERT_TRUE(PutUntil([&] { return struck.has_value(); }));
  EXPECT_EQ(struck, 2u);
  EXPECT_TRUE(cluster_->Restart(2).ok());
  EXPECT_TRUE(AwaitQuiet());
  EXPECT_THAT(told_.violations, IsEmpty());
}

TEST_F(ProcessClusterTest, ADeathThatNobodyAskedForIsAViolation) {
  Start(SmallPlan(1));
  kill(cluster_->pid(1), SIGABRT);
  ASSERT_TRUE(Await([this] { return !told_.violations.empty(); }));
  EXPECT_THAT(told_.violations, Contains(HasSubstr("was not asked to end")));
  EXPECT_FALSE(cluster_->IsUp(1));
}

TEST_F(ProcessClusterTest, AServerThatSomebodyElseKillsSaysNothingOfTheCluster) {
  Start(SmallPlan(1));
  kill(cluster_->pid(1), SIGKILL);
  ASSERT_TRUE(Await([this] { return !cluster_->Health().ok(); }));
  EXPECT_THAT(std::string(cluster_->Health().message()), HasSubstr("another program has ended the server of node 1"));
  EXPECT_THAT(told_.violations, IsEmpty());
}

TEST_F(ProcessClusterTest, ANodeThatCannotStartIsAViolationWithItsReason) {
  Start(SmallPlan(1));
  ASSERT_TRUE(cluster_->Crash(1, fault::Crash::PROCESS_DEATH, 0).ok());
  for (const auto& entry : fs::recursive_directory_iterator(cluster_->directory())) {
    if (entry.path().filename() == "CURRENT") std::ofstream(entry.path(), std::ios::trunc) << "rot";
  }
  ASSERT_TRUE(cluster_->Restart(1).ok());
  ASSERT_TRUE(Await([this] { return !told_.violations.empty(); }));
  EXPECT_THAT(told_.violations, Contains(HasSubstr("can't start from its own disk")));
}

TEST_F(ProcessClusterTest, ACutNodeIsDeposedAndComesBack) {
  Start(SmallPlan());
  const uint32_t leader = Leader();
  std::vector<std::pair<uint32_t, uint32_t>> links;
  for (uint32_t other = 1; other <= 3; ++other) {
    if (other == leader) continue;
    links.emplace_back(other, leader);
    links.emplace_back(leader, other);
  }
  ASSERT_TRUE(cluster_->network()->Impose(1, links, {.cut = true}).ok());
  EXPECT_TRUE(Await([&] { return Leader() != leader; }));
  EXPECT_EQ(Put("a", "1"), sut::Outcome::kOk);
  cluster_->network()->Mend(1);
  EXPECT_TRUE(AwaitQuiet());
  EXPECT_THAT(told_.violations, IsEmpty());
}

TEST_F(ProcessClusterTest, WhatTcpAndRealDisksCannotDoIsRefusedByName) {
  Start(SmallPlan(1));
  const absl::Status loss = cluster_->network()->Impose(1, {}, {.loss_permille = 1});
  EXPECT_EQ(loss.code(), absl::StatusCode::kUnimplemented);
  EXPECT_THAT(std::string(loss.message()), HasSubstr("TCP"));
  EXPECT_TRUE(cluster_->network()->Impose(2, {}, {.delay_factor = 3}).ok());
}

TEST_F(ProcessClusterTest, DamagedMessagesAreDroppedAndTheClusterGoesOn) {
  Start(SmallPlan());
  ASSERT_TRUE(cluster_->network()->Impose(1, {}, {.damage_permille = 200}).ok());
  for (int i = 0; i < 30; ++i) EXPECT_EQ(Put("a", std::to_string(i)), sut::Outcome::kOk);
  cluster_->network()->Mend(1);
  EXPECT_TRUE(AwaitQuiet());
  EXPECT_THAT(told_.violations, IsEmpty());
  uint64_t damaged = 0;
  for (uint32_t node = 1; node <= 3; ++node) damaged += AwaitStatus(node).damaged_messages();
  EXPECT_GT(damaged, 0u);
}

}  // namespace
}  // namespace holdfast::process
