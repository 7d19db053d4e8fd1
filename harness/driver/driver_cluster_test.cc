// A system behind a driver does what the neutral cluster promises: clients, faults, snapshots, restores and watches.

#include "harness/driver/driver_cluster.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <optional>
#include <string>
#include <vector>

#include "google/protobuf/text_format.h"
#include "harness/driver/driver_system.h"
#include "harness/driver/reproducer/defect_proof.h"
#include "harness/run/run_plan.h"

namespace holdfast::driver {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr int64_t kPatienceUs = 60'000'000;

struct Seen final : ClusterObserver {
  void OnNodeUp(uint32_t node) override { events.push_back("up " + std::to_string(node)); }
  void OnNodeDown(uint32_t node, const std::string&) override { events.push_back("down " + std::to_string(node)); }
  void OnViolation(const check::Violation& violation) override { violations.push_back(violation.summary); }
  std::vector<std::string> events;
  std::vector<std::string> violations;
};

class DriverClusterTest : public ::testing::TestWithParam<const char*> {
 protected:
  void SetUp() override {
    DriverSystem::Options options;
    options.live.program = GetParam();
    options.live.guard_binary = HOLDFAST_GUARD_BINARY;
    options.live.disk_binary = HOLDFAST_DISK_BINARY;
    absl::StatusOr<std::unique_ptr<DriverSystem>> system = DriverSystem::Open(options);
    if (std::string(GetParam()) == HOLDFAST_ETCD_DRIVER && absl::IsNotFound(system.status())) {
      GTEST_SKIP() << system.status().message();
    }
    ASSERT_TRUE(system.ok()) << system.status();
    system_ = *std::move(system);
    plan_.mutable_shape()->set_nodes(system_->capabilities().cluster_sizes.size() > 1 ? 3 : 1);
    absl::StatusOr<std::unique_ptr<Cluster>> cluster = system_->MakeCluster(plan_, &seen_);
    ASSERT_TRUE(cluster.ok()) << cluster.status();
    cluster_ = *std::move(cluster);
    const absl::Status started = cluster_->Start();
    ASSERT_TRUE(started.ok()) << started;
    seen_.events.clear();
  }

  CallResult Do(Operation operation) {
    std::optional<CallResult> result;
    Call call{.session = 1, .operations = {std::move(operation)}, .deadline_us = cluster_->NowUs() + kPatienceUs};
    cluster_->Invoke(call, [&](const CallResult& answer) { result = answer; });
    cluster_->RunUntil(cluster_->NowUs() + kPatienceUs, [&] { return result.has_value(); });
    return result.value_or(CallResult());
  }
  history::Outcome Put(const std::string& value) {
    return Do({.kind = history::Kind::kPut, .key = "k", .value = value}).outcome;
  }
  // Clients may meet nodes that are just coming back.
  std::string Get() {
    for (const int64_t end_us = cluster_->NowUs() + 2 * kPatienceUs; cluster_->NowUs() < end_us;) {
      const CallResult result = Do({.kind = history::Kind::kGet, .key = "k"});
      if (result.outcome == history::Outcome::kOk) return result.results.at(0).value.value_or("none");
      cluster_->RunUntil(cluster_->NowUs() + 100'000, nullptr);
    }
    return "no answer";
  }
  CatalogueResult Ask(check::CatalogueOperation::Kind kind, uint32_t truncated_permille = 0) {
    std::optional<CatalogueResult> result;
    cluster_->catalogue()->AskCatalogue({.kind = kind,
                                         .snapshot = 1,
                                         .restoration = 1,
                                         .truncated_permille = truncated_permille,
                                         .deadline_us = cluster_->NowUs() + kPatienceUs},
                                        [&](const CatalogueResult& answer) { result = answer; });
    cluster_->RunUntil(cluster_->NowUs() + 3 * kPatienceUs, [&] { return result.has_value(); });
    return result.value_or(CatalogueResult());
  }

  plan::Plan plan_;
  Seen seen_;
  std::unique_ptr<DriverSystem> system_;
  std::unique_ptr<Cluster> cluster_;
};

TEST_P(DriverClusterTest, ARestoreBringsBackWhatTheSnapshotHolds) {
  using Kind = check::CatalogueOperation::Kind;
  ASSERT_EQ(Put("old"), history::Outcome::kOk);
  cluster_->RunUntil(cluster_->NowUs() + kPatienceUs, [&] { return cluster_->replicas()->IsQuiet(); });
  ASSERT_EQ(Ask(Kind::kCreate).outcome, history::Outcome::kOk);
  ASSERT_EQ(Put("new"), history::Outcome::kOk);
  const history::OpId before = Do({.kind = history::Kind::kGet, .key = "k"}).position;
  ASSERT_EQ(Ask(Kind::kRestore).outcome, history::Outcome::kOk);
  EXPECT_EQ(Get(), "old");
  EXPECT_GT(Do({.kind = history::Kind::kGet, .key = "k"}).position.index, before.index) << "positions never go back";
  ASSERT_EQ(Ask(Kind::kList).snapshots.size(), 1u);
  EXPECT_EQ(Ask(Kind::kDelete).outcome, history::Outcome::kOk);
  EXPECT_EQ(Ask(Kind::kRestore).refusal, check::RefusalReason::kDeleted);
  EXPECT_THAT(seen_.violations, IsEmpty());
}

TEST_P(DriverClusterTest, ATruncatedSnapshotIsRefusedOrItsRowsAreSeenToBeMissing) {
  using Kind = check::CatalogueOperation::Kind;
  ASSERT_EQ(Put("old"), history::Outcome::kOk);
  cluster_->RunUntil(cluster_->NowUs() + kPatienceUs, [&] { return cluster_->replicas()->IsQuiet(); });
  ASSERT_EQ(Ask(Kind::kCreate).outcome, history::Outcome::kOk);
  ASSERT_EQ(Put("new"), history::Outcome::kOk);
  const CatalogueResult restored = Ask(Kind::kRestore, /*truncated_permille=*/1);
  EXPECT_EQ(restored.outcome, history::Outcome::kOk);
  const bool refuses = system_->capabilities().snapshots->refuses_truncated;
  EXPECT_THAT(restored.message, HasSubstr(refuses ? "was refused" : "accepted a truncated copy"));
  EXPECT_EQ(Get(), refuses ? "old" : "none");
}

TEST_P(DriverClusterTest, NodesThatStandStillOrDieComeBackWithTheirRows) {
  ASSERT_EQ(Put("kept"), history::Outcome::kOk);
  ASSERT_TRUE(cluster_->Pause(1).ok());
  EXPECT_FALSE(cluster_->Pause(1).ok());
  cluster_->Resume(1);
  ASSERT_TRUE(cluster_->Crash(1, fault::Crash::PROCESS_DEATH, 0).ok());
  EXPECT_FALSE(cluster_->IsUp(1));
  ASSERT_TRUE(cluster_->Restart(1).ok());
  EXPECT_THAT(seen_.events, ElementsAre("down 1", "up 1"));
  EXPECT_EQ(Get(), "kept");
  cluster_->RunUntil(cluster_->NowUs() + kPatienceUs, [&] { return cluster_->replicas()->IsQuiet(); });
  EXPECT_TRUE(cluster_->replicas()->IsQuiet());
  EXPECT_THAT(seen_.violations, IsEmpty()) << "a death that was asked for is no violation";
}

TEST_P(DriverClusterTest, WhatWasConfirmedSurvivesALossOfPowerOfAllNodes) {
  if (!system_->capabilities().can(plan::Ability::kPowerLoss)) GTEST_SKIP() << process::MountedDisk::Possible();
  for (uint64_t salt = 1; salt <= 4; ++salt) {
    const std::string value = "kept " + std::to_string(salt);
    ASSERT_EQ(Put(value), history::Outcome::kOk);
    for (uint32_t node = 1; node <= plan_.shape().nodes(); ++node) {
      const absl::Status lost = cluster_->Crash(node, fault::Crash::POWER_LOSS, salt);
      ASSERT_TRUE(lost.ok()) << lost;
    }
    for (uint32_t node = 1; node <= plan_.shape().nodes(); ++node) ASSERT_TRUE(cluster_->Restart(node).ok());
    EXPECT_EQ(Get(), value);
  }
  EXPECT_THAT(cluster_->Refused(), IsEmpty());
  EXPECT_THAT(seen_.violations, IsEmpty());
}

TEST_P(DriverClusterTest, ServersMayStopOverDiskErrorsAndKeepWhatWasConfirmed) {
  if (!system_->capabilities().can(plan::Ability::kDiskFault)) GTEST_SKIP() << process::MountedDisk::Possible();
  ASSERT_EQ(Put("kept"), history::Outcome::kOk);
  // A full disk would not refuse this write, which fits into a block that the log has already.
  const auto full = cluster_->disks()->ArmDiskFault(1, *faults::ParseDiskFault("io-error any raft-log times=always"));
  ASSERT_TRUE(full.ok()) << full.status();
  Put("kept");
  cluster_->RunUntil(cluster_->NowUs() + kPatienceUs, [&] { return cluster_->disks()->DiskFaultsStruck(1) > 0; });
  ASSERT_GT(cluster_->disks()->DiskFaultsStruck(1), 0u);
  cluster_->disks()->DisarmDiskFault(1, *full);
  cluster_->RunUntil(cluster_->NowUs() + kPatienceUs, [&] { return std::ranges::count(seen_.events, "down 1") > 0; });
  ASSERT_TRUE(cluster_->Restart(1).ok());
  EXPECT_EQ(Get(), "kept");
  EXPECT_THAT(seen_.violations, IsEmpty());
}

TEST_P(DriverClusterTest, AWatchReportsEveryChange) {
  std::vector<std::string> values;
  bool has_begun = false;
  const uint64_t watch = cluster_->watches()->BeginWatch({.node = 1}, [&](const Watches::WatchEvent& event) {
    has_begun |= event.kind == Watches::WatchEvent::Kind::kBegun;
    if (event.kind == Watches::WatchEvent::Kind::kChange) values.push_back(event.value);
  });
  cluster_->RunUntil(cluster_->NowUs() + kPatienceUs, [&] { return has_begun; });
  for (const char* value : {"1", "2", "3"}) ASSERT_EQ(Put(value), history::Outcome::kOk);
  cluster_->RunUntil(cluster_->NowUs() + kPatienceUs, [&] { return values.size() == 3; });
  EXPECT_THAT(values, ElementsAre("1", "2", "3"));
  cluster_->watches()->EndWatch(watch);
}

struct WithWorkloads {
  const char* driver;  // a class of wrong_driver.py
  run::Result::Verdict verdict;
  const char* said;
};

class DriverWorkloadsTest : public ::testing::TestWithParam<WithWorkloads> {};

TEST_P(DriverWorkloadsTest, WhatTheyMadeMustComeBackWithASnapshot) {
  DriverSystem::Options options;
  options.live.program = HOLDFAST_TEST_DATA "/example/wrong_driver.py";
  options.live.arguments = {GetParam().driver};
  options.live.guard_binary = HOLDFAST_GUARD_BINARY;
  const absl::StatusOr<std::unique_ptr<DriverSystem>> system = DriverSystem::Open(options);
  ASSERT_TRUE(system.ok()) << system.status();
  plan::Plan plan;
  ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(R"(
      format_version: 1 clients: 1 skip_power_loss: true
      shape { nodes: 1 replication_factor: 1 tables: 1 tablets_per_table: 1 }
      steps { workload { kind: TRANSACTIONS clients: 1 size: 4 rest_us: 20000 } }
      steps { workload { kind: COUNTERS clients: 1 size: 4 rest_us: 20000 } }
      steps { workload { kind: OWN_COMMANDS clients: 1 size: 4 rest_us: 20000 } }
      steps { gap_us: 300000 snapshot { create { snapshot: 1 tables: 0 } } })",
                                                            &plan));
  const run::Result result = run::RunPlan(system->get(), plan, {});
  const std::string said = result.violations().empty() ? result.harness_error() : result.violations(0).summary();
  EXPECT_EQ(result.verdict(), GetParam().verdict) << said;
  EXPECT_THAT(said, HasSubstr(GetParam().said));
}

INSTANTIATE_TEST_SUITE_P(
    Drivers, DriverWorkloadsTest,
    ::testing::Values(WithWorkloads{"HasWorkloads", run::Result::PASS, ""},
                      WithWorkloads{"CountsOnce", run::Result::FAIL, "confirmed increments are lost"},
                      WithWorkloads{"ForgetsReads", run::Result::BROKEN, "with 0 lists"},
                      WithWorkloads{"ForgetsOwnThings", run::Result::FAIL, "view \"v1\" is missing"},
                      WithWorkloads{"CannotRestore", run::Result::FAIL, "can't restore a snapshot"}),
    [](const auto& info) { return std::string(info.param.driver); });

// A server that answers before it syncs survives its own death, and no loss of power.
TEST(PowerLossTest, TakesWhatWasNotSynced) {
  if (const absl::Status possible = process::MountedDisk::Possible(); !possible.ok()) GTEST_SKIP() << possible;
  LiveSystem::Options options;
  options.program = HOLDFAST_TEST_DATA "/example/wrong_driver.py";
  options.arguments = {"SyncsNothing"};
  options.guard_binary = HOLDFAST_GUARD_BINARY;
  options.disk_binary = HOLDFAST_DISK_BINARY;
  absl::StatusOr<std::unique_ptr<LiveSystem>> system = LiveSystem::Create(options);
  ASSERT_TRUE(system.ok()) << system.status();
  ASSERT_TRUE((*system)->Start().ok());
  const auto rows = [&] {
    Request request;
    request.mutable_scan();
    absl::StatusOr<Answer> answer = (*system)->Ask(request);
    if (!answer.ok()) answer = (*system)->Ask(request);  // The connection to the old server is used up.
    return answer.ok() ? answer->scan().rows_size() : -1;
  };
  const auto restart = [&] { return (*system)->nodes().Start(1).ok() && (*system)->WaitUntilReady().ok(); };
  Request write;
  write.mutable_invoke()->set_session(1);
  Op* const put = write.mutable_invoke()->add_ops();
  put->set_op(Op::put);
  put->set_key("k");
  put->set_value("v");
  ASSERT_TRUE((*system)->Ask(write).ok());
  (*system)->nodes().Kill(1);
  ASSERT_TRUE(restart());
  EXPECT_EQ(rows(), 1);
  // The salt decides what a loss of power takes.
  for (uint64_t salt = 1; salt < 10 && rows() == 1; ++salt) {
    ASSERT_TRUE((*system)->nodes().LosePower(1, salt).ok());
    ASSERT_TRUE(restart());
  }
  EXPECT_EQ(rows(), 0);
}

TEST(PowerLossTest, AScriptShowsItOnExt4OnlyIfTheServerDoesNotSync) {
  if (!CanMountExt4()) GTEST_SKIP() << "this user can't mount a loop device";
  plan::Plan plan;
  plan.set_seed(static_cast<uint64_t>(getpid()));  // It names the script's directory.
  plan.mutable_shape()->set_nodes(1);
  const auto prove = [&plan](const char* driver) {
    LiveSystem::Options options;
    options.program = HOLDFAST_TEST_DATA "/example/wrong_driver.py";
    options.arguments = {driver};
    options.guard_binary = HOLDFAST_GUARD_BINARY;
    return ProveDefect({.plan = plan, .judge = "linearizability", .headline = "rows are lost", .lost_power = true},
                       options, 1);
  };
  EXPECT_THAT(prove("PrintsItsLog").status().ToString(), HasSubstr("on a real ext4, and did not show"));
  const absl::StatusOr<ShownDefect> shown = prove("SyncsNothing");
  ASSERT_TRUE(shown.ok()) << shown.status();
  EXPECT_TRUE(shown->on_ext4);
}

INSTANTIATE_TEST_SUITE_P(Drivers, DriverClusterTest,
                         ::testing::Values(HOLDFAST_TEST_DATA "/example/kv_driver.py", HOLDFAST_ETCD_DRIVER),
                         [](const auto& info) { return info.index == 0 ? "Example" : "Etcd"; });

}  // namespace
}  // namespace holdfast::driver
