// Properties of the simulated cluster as a whole: it comes up, keeps what it acknowledged, and does the same twice.

#include "harness/sim/sim_cluster.h"

#include <map>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "harness/sim/testing/test_time.h"
#include "sut/base/prng.h"
#include "sut/storage/layout.h"
#include "sut/tablet/replica.h"

namespace holdfast::sim {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// Keeps what the tests ask about.
class Witness final : public ClusterObserver {
 public:
  void OnRecovered(const check::ReplicaName&, check::LogPosition) override { ++recovered; }
  void OnBegun(const check::ReplicaName& replica, const check::LedgerEntry& entry) override {
    begun.insert({replica.tablet, entry.op.index});
  }
  void OnApplied(const check::ReplicaName& replica, const check::LedgerEntry& entry) override {
    ++applied;
    const auto [known, fresh] = entry_hashes.try_emplace({replica.tablet, entry.op.index}, entry.hash);
    EXPECT_EQ(known->second, entry.hash) << "tablet " << replica.tablet << " index " << entry.op.index;
  }
  void OnInstalled(const check::ReplicaName&, check::LogPosition) override { ++installed; }
  void OnProbe(uint32_t, uint32_t, std::optional<uint32_t>) override {}
  void OnNodeDown(uint32_t node, const std::string& why) override { down.push_back(absl::StrCat(node, " ", why)); }
  void OnNodeUp(uint32_t) override { ++up; }
  void OnViolation(const check::Violation& violation) override {
    violations.push_back(violation.summary + (violation.evidence.empty() ? "" : ": " + violation.evidence[0]));
  }
  std::set<std::pair<uint32_t, uint64_t>> begun;
  int recovered = 0;
  int applied = 0;
  int installed = 0;
  int up = 0;
  std::map<std::pair<uint32_t, uint64_t>, uint64_t> entry_hashes;
  std::vector<std::string> down;
  std::vector<std::string> violations;
};

plan::Plan MakePlan(uint64_t seed = 1) {
  plan::Plan plan;
  plan.set_format_version(1);
  plan.set_seed(seed);
  plan.mutable_shape()->set_nodes(3);
  plan.mutable_shape()->set_replication_factor(3);
  plan.mutable_shape()->set_tables(2);
  plan.mutable_shape()->set_tablets_per_table(2);
  plan.set_clients(2);
  return plan;
}

// A cluster, its witness, and a client that waits for its answers.
struct RunningCluster {
  explicit RunningCluster(const plan::Plan& plan, SimOptions options = {}) {
    auto made = SimCluster::Create(plan, &witness, std::move(options));
    EXPECT_TRUE(made.ok()) << made.status();
    cluster = *std::move(made);
    const absl::Status started = cluster->Start();
    EXPECT_TRUE(started.ok()) << started;
  }
  ~RunningCluster() { EXPECT_THAT(witness.violations, IsEmpty()); }

  sut::CallResult Call(uint32_t object, sut::proto::Request body, int64_t patience_us = 20 * kSecondUs) {
    std::optional<sut::CallResult> result;
    const int64_t deadline_us = cluster->NowUs() + patience_us;
    cluster->Send({.object = object, .body = std::move(body), .deadline_us = deadline_us},
                  [&](const sut::CallResult& answered) { result = answered; });
    cluster->RunUntil(deadline_us + kSecondUs, [&] { return result.has_value(); });
    EXPECT_TRUE(result.has_value()) << "a callback comes exactly once";
    return result.value_or(sut::CallResult{});
  }
  // In tablet 0, under the first key from `name` on that lives there.
  static std::string KeyOf(const std::string& name) {
    std::string key = name;
    while (sut::MixString(key) >> 63 != 0) key += "'";
    return key;
  }
  sut::CallResult Put(const std::string& name, const std::string& value) {
    sut::proto::Request body;
    sut::proto::Mutation* mutation = body.mutable_write()->add_mutations();
    mutation->set_key(KeyOf(name));
    mutation->set_value(value);
    return Call(0, body);
  }
  std::string Get(const std::string& name) {
    sut::proto::Request body;
    body.mutable_get()->set_key(KeyOf(name));
    const sut::CallResult result = Call(0, body);
    if (result.outcome != sut::Outcome::kOk) return absl::StrCat("error: ", result.reply.ShortDebugString());
    return result.reply.get().found() ? result.reply.get().value() : "absent";
  }
  void Run(int64_t for_us) { cluster->RunUntil(cluster->NowUs() + for_us, nullptr); }
  void RunUntilQuiet() {
    cluster->RunUntil(cluster->NowUs() + 60 * kSecondUs, [this] { return cluster->IsQuiet(); });
    EXPECT_THAT(cluster->WhyNotQuiet(), IsEmpty());
  }
  uint32_t Leader(uint32_t tablet = 0) {
    fault::Target target;
    target.set_role(fault::Target::LEADER);
    target.set_tablet(tablet);
    return cluster->Resolve(target).value_or(1);
  }
  void RestartAll() {
    for (uint32_t node = 1; node <= 3; ++node) {
      if (cluster->IsUp(node)) continue;
      EXPECT_TRUE(cluster->Restart(node).ok());
    }
  }

  Witness witness;
  std::unique_ptr<SimCluster> cluster;
};

TEST(SimClusterTest, TheStartWaitsForElectionsOfMinutes) {
  plan::Plan plan = MakePlan(9);
  plan.mutable_options()->set_tick_us(kSecondUs);
  plan.mutable_options()->set_election_ticks(100);
  const RunningCluster running(plan);
  EXPECT_GT(running.cluster->NowUs(), 132 * kSecondUs);
}

TEST(SimClusterTest, BootsAndServesReadsAndWrites) {
  RunningCluster running(MakePlan());
  EXPECT_EQ(running.Get("k"), "absent");
  EXPECT_EQ(running.Put("k", "v1").outcome, sut::Outcome::kOk);
  EXPECT_EQ(running.Get("k"), "v1");
  running.RunUntilQuiet();
  EXPECT_GT(running.witness.applied, 0);
}

TEST(SimClusterTest, EveryShapeComesUp) {
  for (const auto& [nodes, replicas] : {std::pair(1, 1), std::pair(3, 1), std::pair(5, 3), std::pair(9, 5)}) {
    plan::Plan plan = MakePlan();
    plan.mutable_shape()->set_nodes(nodes);
    plan.mutable_shape()->set_replication_factor(replicas);
    RunningCluster running(plan);
    EXPECT_EQ(running.Put("k", "v1").outcome, sut::Outcome::kOk) << nodes << " nodes";
    EXPECT_EQ(running.Get("k"), "v1");
    running.RunUntilQuiet();
    EXPECT_EQ(running.cluster->Inspect().replicas.size(), static_cast<size_t>(4 * replicas + nodes));
  }
}

TEST(SimClusterTest, SurvivesTheLeadersCrash) {
  RunningCluster running(MakePlan());
  ASSERT_EQ(running.Put("k", "v1").outcome, sut::Outcome::kOk);
  const uint32_t leader = running.Leader();
  EXPECT_TRUE(running.cluster->Crash(leader, fault::Crash::PROCESS_DEATH, 1).ok());
  EXPECT_FALSE(running.cluster->IsUp(leader));
  EXPECT_EQ(running.Get("k"), "v1");
  EXPECT_EQ(running.Put("k", "v2").outcome, sut::Outcome::kOk);
  ASSERT_TRUE(running.cluster->Restart(leader).ok());
  EXPECT_EQ(running.cluster->Restart(leader).code(), absl::StatusCode::kFailedPrecondition);
  running.RunUntilQuiet();
  EXPECT_EQ(running.Get("k"), "v2");
}

TEST(SimClusterTest, AcknowledgedWritesOutliveALossOfPowerOfAllNodes) {
  RunningCluster running(MakePlan());
  for (int i = 0; i < 20; ++i) {
    ASSERT_EQ(running.Put(absl::StrCat("k", i), absl::StrCat("v", i)).outcome, sut::Outcome::kOk);
  }
  for (uint32_t node = 1; node <= 3; ++node)
    EXPECT_TRUE(running.cluster->Crash(node, fault::Crash::POWER_LOSS, node).ok());
  running.Run(kSecondUs);
  running.RestartAll();
  for (int i = 0; i < 20; ++i) EXPECT_EQ(running.Get(absl::StrCat("k", i)), absl::StrCat("v", i));
  EXPECT_EQ(running.witness.down.size(), 3u);
}

TEST(SimClusterTest, AMinorityServesNothingUntilThePartitionIsMended) {
  RunningCluster running(MakePlan());
  ASSERT_EQ(running.Put("k", "v1").outcome, sut::Outcome::kOk);
  const uint32_t leader = running.Leader();
  std::vector<std::pair<uint32_t, uint32_t>> links;
  for (uint32_t other = 1; other <= 3; ++other) {
    if (other == leader) continue;
    links.push_back({leader, other});
    links.push_back({other, leader});
  }
  ASSERT_TRUE(running.cluster->network()->Impose(1, links, {.cut = true}).ok());
  EXPECT_EQ(running.Put("k", "v2").outcome, sut::Outcome::kOk);
  EXPECT_NE(running.Leader(), leader);
  EXPECT_EQ(running.Get("k"), "v2");
  running.cluster->network()->Mend(1);
  running.RunUntilQuiet();
  EXPECT_EQ(running.Get("k"), "v2");
}

TEST(SimClusterTest, InspectionsSeeTheSameRowsRunningAndDown) {
  RunningCluster running(MakePlan());
  ASSERT_EQ(running.Put("k", "v1").outcome, sut::Outcome::kOk);
  running.RunUntilQuiet();
  const check::Inspection whole = running.cluster->Inspect();
  EXPECT_TRUE(whole.quiet);
  EXPECT_EQ(whole.replicas.size(), 3u * 5u) << "four tablets and the master, on three nodes";
  for (const check::ReplicaInspection& replica : whole.replicas) {
    EXPECT_TRUE(replica.running);
    EXPECT_EQ(replica.error, "");
    EXPECT_THAT(replica.strays, IsEmpty()) << "tablet " << replica.replica.tablet << " node " << replica.replica.node;
    if (replica.replica.tablet == 0) {
      EXPECT_EQ(replica.rows, (check::Rows{{RunningCluster::KeyOf("k"), "v1"}}));
    }
  }
  sut::proto::Maintenance flush;
  flush.set_kind(sut::proto::Maintenance::FLUSH);
  running.cluster->SendMaintenance(2, 0, flush);
  running.Run(kSecondUs);
  EXPECT_TRUE(running.cluster->Crash(2, fault::Crash::POWER_LOSS, 1).ok());
  int seen = 0;
  for (const check::ReplicaInspection& replica : running.cluster->Inspect().replicas) {
    if (replica.replica.node != 2) continue;
    EXPECT_FALSE(replica.running);
    EXPECT_EQ(replica.error, "");
    if (replica.replica.tablet != 0) continue;
    ++seen;
    EXPECT_EQ(replica.rows, (check::Rows{{RunningCluster::KeyOf("k"), "v1"}}));
  }
  EXPECT_EQ(seen, 1);
}

TEST(SimClusterTest, TheAuditRejectsASnapshotOfPlacedFilesThatItsNodeHasNotSynced) {
  for (const bool is_placed : {false, true}) {
    RunningCluster running(MakePlan());
    SimCluster& cluster = *running.cluster;
    sut::proto::Request create;
    create.mutable_catalogue()->mutable_create_snapshot()->set_id(sut::Bytes(cluster.ids().Snapshot(7)));
    create.mutable_catalogue()->mutable_create_snapshot()->add_tables(sut::Bytes(cluster.ids().Table(0)));
    ASSERT_EQ(running.Call(check::kMasterObject, create).outcome, sut::Outcome::kOk);
    running.Run(2 * kSecondUs);
    const auto copy = cluster.CopySnapshot({.snapshot = 7});
    ASSERT_TRUE(copy.ok()) << copy.status();
    ASSERT_TRUE(!is_placed || cluster.PlaceSnapshot({.snapshot = 7}, copy->files).ok());
    const auto violation = cluster.Audit(cluster.NowUs()).violation;
    ASSERT_EQ(violation.has_value(), is_placed);
    EXPECT_TRUE(!violation || absl::StrContains(violation->summary, "placed file"));
  }
}

TEST(SimClusterTest, SnapshotsAndRestoresWork) {
  RunningCluster running(MakePlan());
  ASSERT_EQ(running.Put("k", "v1").outcome, sut::Outcome::kOk);
  const PlanIds& ids = running.cluster->ids();
  sut::proto::Request create;
  create.mutable_catalogue()->mutable_create_snapshot()->set_id(sut::Bytes(ids.Snapshot(7)));
  create.mutable_catalogue()->mutable_create_snapshot()->add_tables(sut::Bytes(ids.Table(0)));
  ASSERT_EQ(running.Call(check::kMasterObject, create).outcome, sut::Outcome::kOk);
  const auto list = [&] {
    sut::proto::Request request;
    request.mutable_list_snapshots();
    return running.Call(check::kMasterObject, request).reply.snapshots();
  };
  const auto wait_until = [&](const std::function<bool()>& reached) {
    for (int i = 0; i < 100 && !reached(); ++i) running.Run(kSecondUs / 10);
    EXPECT_TRUE(reached());
  };
  wait_until([&] { return list().snapshots(0).state() == sut::proto::SnapshotInfo::COMPLETE; });
  running.RunUntilQuiet();
  int snapshots = 0;
  for (const check::ReplicaInspection& replica : running.cluster->Inspect().replicas) {
    EXPECT_THAT(replica.strays, IsEmpty());
    for (const check::SnapshotOnDisk& snapshot : replica.snapshots) {
      ++snapshots;
      EXPECT_EQ(snapshot.snapshot, 7u);
      EXPECT_EQ(snapshot.error, "");
      if (replica.replica.tablet != 0) continue;
      EXPECT_EQ(snapshot.rows, (check::Rows{{RunningCluster::KeyOf("k"), "v1"}}));
    }
  }
  EXPECT_EQ(snapshots, 2 * 3);
  ASSERT_EQ(running.Put("k", "v2").outcome, sut::Outcome::kOk);
  sut::proto::Request restore;
  restore.mutable_catalogue()->mutable_restore_snapshot()->set_snapshot(sut::Bytes(ids.Snapshot(7)));
  restore.mutable_catalogue()->mutable_restore_snapshot()->set_restoration(sut::Bytes(ids.Restoration(9)));
  ASSERT_EQ(running.Call(check::kMasterObject, restore).outcome, sut::Outcome::kOk);
  wait_until([&] { return list().restorations(0).state() == sut::proto::RestorationInfo::RESTORED; });
  EXPECT_EQ(running.Get("k"), "v1");
  EXPECT_GE(running.witness.begun.size(), 4u) << "on two tablets, a create and a restore";
  for (uint32_t node = 1; node <= 3; ++node)
    EXPECT_TRUE(running.cluster->Crash(node, fault::Crash::POWER_LOSS, node).ok());
  running.RestartAll();
  EXPECT_EQ(running.Get("k"), "v1");
}

TEST(SimClusterTest, AProbeCrashStrikesOnTheSpotAndOnce) {
  RunningCluster running(MakePlan());
  std::vector<uint32_t> struck;
  const auto armed = running.cluster->probes()->ArmProbeCrash(
      {.probe = static_cast<uint32_t>(sut::Probe::kEntriesSynced), .node = std::nullopt},
      [&](uint32_t node) { struck.push_back(node); });
  ASSERT_TRUE(armed.ok());
  EXPECT_EQ(running.Put("k", "v1").outcome, sut::Outcome::kOk);
  ASSERT_EQ(struck.size(), 1u);
  EXPECT_FALSE(running.cluster->IsUp(struck[0]));
  EXPECT_EQ(running.witness.down.size(), 1u);
  ASSERT_TRUE(running.cluster->Restart(struck[0]).ok());
  running.RunUntilQuiet();
  EXPECT_EQ(running.Get("k"), "v1");
}

TEST(SimClusterTest, AProbeCrashCanStrikeSomeChangesOfTheDiskLater) {
  RunningCluster running(MakePlan());
  std::vector<uint32_t> struck;
  const auto armed = running.cluster->probes()->ArmProbeCrash(
      {.probe = static_cast<uint32_t>(sut::Probe::kEntriesSynced), .node = 2, .changes_later = 2},
      [&](uint32_t node) { struck.push_back(node); });
  ASSERT_TRUE(armed.ok());
  for (int i = 0; i < 5 && struck.empty(); ++i) running.Put("k", absl::StrCat("v", i));
  EXPECT_THAT(struck, ElementsAre(2));
  EXPECT_THAT(running.witness.down, ElementsAre(HasSubstr("at change 2 of its disk after probe")));
}

TEST(SimClusterTest, AReplicaThatRemembersOtherRequestsThanItsStoreIsReported) {
  RunningCluster running(MakePlan());
  EXPECT_EQ(running.Put("k", "v1").outcome, sut::Outcome::kOk);
  running.RunUntilQuiet();
  running.cluster->Inspect();
  EXPECT_THAT(running.witness.violations, IsEmpty());
  const sut::Replica* replica = nullptr;
  for (uint32_t object = 0; replica == nullptr || replica->store()->applied().index.value == 0; ++object) {
    replica = running.cluster->groups().ReplicaAt(1, object);
  }
  sut::StoreBatch batch;
  batch.Put(sut::StoreKey(sut::KeySpace::kSession, std::string(16, 'x')), "");
  ASSERT_TRUE(replica->store()->CommitStaged(batch, replica->store()->applied()).ok());
  running.cluster->Inspect();
  EXPECT_THAT(running.witness.violations, Contains(HasSubstr("remembers something else than its stores hold")));
  running.witness.violations.clear();
}

// Every point of a write, a flush and the recovery after it: what was acknowledged stays.
TEST(SimClusterTest, EveryDiskMutationAndProbeIsACrashPoint) {
  const auto run = [](std::optional<CrashPoints::PointCrash> point) {
    RunningCluster running(MakePlan());
    SimCluster& cluster = *running.cluster;
    bool struck = false;
    if (point.has_value()) cluster.crash_points()->ArmPointCrash(*point, [&] { struck = true; });
    const auto revive = [&] {
      if (cluster.IsUp(1)) return;
      EXPECT_TRUE(cluster.Restart(1).ok());
    };
    EXPECT_EQ(running.Put("k", "v1").outcome, sut::Outcome::kOk);
    revive();
    sut::proto::Maintenance flush;
    flush.set_kind(sut::proto::Maintenance::FLUSH);
    cluster.SendMaintenance(1, 0, flush);
    running.Run(kSecondUs / 5);
    EXPECT_TRUE(cluster.Crash(1, fault::Crash::POWER_LOSS, 3).ok());
    running.Run(kSecondUs / 5);
    revive();
    revive();  // a crash may have struck the start
    EXPECT_EQ(running.Put("k", "v2").outcome, sut::Outcome::kOk);
    revive();
    cluster.RunUntil(cluster.NowUs() + 60 * kSecondUs, [&] { return cluster.IsQuiet() || !cluster.IsUp(1); });
    revive();  // or it may have struck on the way to rest
    running.RunUntilQuiet();
    EXPECT_EQ(running.Get("k"), "v2");
    EXPECT_EQ(struck, point.has_value());
    return std::make_pair(cluster.crash_points()->PointCount(1, CrashPoints::PointKind::kMutation),
                          cluster.crash_points()->PointCount(1, CrashPoints::PointKind::kProbe));
  };
  const auto [mutations, probes] = run(std::nullopt);
  EXPECT_GT(mutations, 20u);
  EXPECT_GT(probes, 5u);
  constexpr uint64_t kRunsMax = 25;
  for (uint64_t i = 1; i <= std::min(mutations, kRunsMax); ++i) {
    run(CrashPoints::PointCrash{.ordinal = 1 + (i - 1) * mutations / kRunsMax % mutations,
                                .kind = i % 2 == 0 ? fault::Crash::POWER_LOSS : fault::Crash::PROCESS_DEATH,
                                .salt = i});
  }
  for (uint64_t i = 1; i <= std::min<uint64_t>(probes, 10); ++i) {
    run(CrashPoints::PointCrash{.point = CrashPoints::PointKind::kProbe, .ordinal = i});
  }
}

// Some bad weather, some crashes; returns everything by which two runs are compared.
std::pair<uint64_t, uint64_t> StormyRun(uint64_t seed, SimOptions options = {}) {
  plan::Plan plan = MakePlan(seed);
  plan.mutable_world()->set_loss_permille(30);
  plan.mutable_world()->set_duplicate_permille(20);
  plan.mutable_world()->set_reorder_permille(30);
  RunningCluster running(plan, std::move(options));
  for (int i = 0; i < 12; ++i) {
    running.Put(absl::StrCat("k", i % 4), absl::StrCat("v", i));
    if (i % 4 == 1) {
      EXPECT_TRUE(running.cluster->Crash(1 + i % 3, fault::Crash::POWER_LOSS, i).ok());
    }
    if (i % 4 == 3) running.RestartAll();
  }
  running.RestartAll();
  running.RunUntilQuiet();
  return {running.cluster->Digest(), running.cluster->FinalDraw()};
}

TEST(SimClusterTest, TheSameSeedGivesTheSameRun) {
  for (uint64_t seed = 1; seed <= 3; ++seed) EXPECT_EQ(StormyRun(seed), StormyRun(seed)) << "seed " << seed;
  EXPECT_NE(StormyRun(1), StormyRun(2));
}

TEST(SimClusterTest, ARealClockInTheRunIsNoticed) {
  int64_t real_us = 0;
  const auto run = [&real_us] {
    return StormyRun(1, {.clock_skew_us = [&real_us] { return static_cast<int64_t>(sut::MixBits(++real_us) % 50); }});
  };
  const auto first = run();
  const auto second = run();  // the "real" clock has gone on
  EXPECT_NE(first, second);
}

TEST(SimClusterTest, AVoteThatIsNotOnTheDiskIsFoundOutAsItLeaves) {
  plan::Plan plan = MakePlan();
  plan.add_bugs("vote-not-persisted");
  RunningCluster running(plan);
  EXPECT_THAT(running.witness.violations, Contains(HasSubstr("votes in term 1 for ")));
  running.witness.violations.clear();
}

TEST(SimClusterTest, AReplicaThatForgetsWhatItPromisedIsFoundOut) {
  RunningCluster running(MakePlan());
  EXPECT_THAT(running.witness.violations, IsEmpty());
  EXPECT_TRUE(running.cluster->disks()->LoseDisk(1).ok());
  running.RestartAll();
  EXPECT_THAT(running.witness.violations, Contains(HasSubstr("came back in term 0")));
  running.witness.violations.clear();
}

TEST(SimClusterTest, ANodeThatCannotReadItsOwnDiskIsAViolation) {
  RunningCluster running(MakePlan());
  EXPECT_TRUE(running.cluster->Crash(2, fault::Crash::PROCESS_DEATH, 1).ok());
  const std::string current = sut::NodeLayout(SimNode::root(), {2}).log_store() + "/CURRENT";
  ASSERT_TRUE(running.cluster->disk(2).FlipBits(current, 0, 1).ok());
  EXPECT_FALSE(running.cluster->Restart(2).ok());
  EXPECT_FALSE(running.cluster->IsUp(2));
  EXPECT_THAT(running.witness.violations, ElementsAre(HasSubstr("can't start from its own disk")));
  running.witness.violations.clear();
}

TEST(SimClusterTest, ShapesThatMakeNoClusterAreRefused) {
  Witness witness;
  plan::Plan plan = MakePlan();
  plan.mutable_shape()->set_replication_factor(5);
  EXPECT_EQ(SimCluster::Create(plan, &witness).status().code(), absl::StatusCode::kInvalidArgument);
  plan = MakePlan();
  plan.add_bugs("no-such-bug");
  EXPECT_EQ(SimCluster::Create(plan, &witness).status().code(), absl::StatusCode::kInvalidArgument);
}

}  // namespace
}  // namespace holdfast::sim
