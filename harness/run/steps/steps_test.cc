// Properties: each kind of step does its work alone, in a run that has no other parts than those it is built with.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "harness/cluster/membership.h"
#include "harness/cluster/network.h"
#include "harness/run/fault_injector.h"
#include "harness/run/lasting_readers.h"
#include "harness/run/recovery/recovery_wait.h"
#include "harness/run/steps/client_steps.h"
#include "harness/run/steps/import_steps.h"
#include "harness/run/steps/lease_steps.h"
#include "harness/run/steps/load_steps.h"
#include "harness/run/steps/maintenance_steps.h"
#include "harness/run/steps/membership_steps.h"
#include "harness/run/steps/old_read_steps.h"
#include "harness/run/steps/snapshot_steps.h"
#include "harness/run/steps/split_steps.h"
#include "harness/run/steps/table_scan_steps.h"
#include "harness/run/steps/table_steps.h"
#include "harness/run/steps/triggers.h"
#include "harness/run/testing/bare_run.h"
#include "harness/run/testing/plain_system.h"
#include "harness/run/testing/test_system.h"

namespace holdfast::run {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

constexpr int64_t kMinuteUs = 60'000'000;
constexpr char kPut[] = "steps { client { write { mutations { key: 'a' value: '1' } } } }\n";

constexpr char kCreate[] = "steps { snapshot { create { snapshot: 1 tables: 0 } } }\n";

// REQUIRES: the plan begins with kCreate.
void CreateSnapshot(BareRun* run) {
  SnapshotSteps snapshots(run->context(), nullptr);
  const int64_t deadline_us = run->context()->cluster->NowUs() + kMinuteUs;
  snapshots.Execute({.operation = run->step(1).snapshot(), .step = 1, .deadline_us = deadline_us});
  ASSERT_TRUE(snapshots.WaitUntilEnded(deadline_us));
  ASSERT_THAT(run->context()->recorder.seen().CompleteSnapshots(), ElementsAre(1));
}

TEST(ClientStepsTest, WritesAreCountedAndPassedOnAndReadsAreNot) {
  BareRun run(TestSystem(), std::string(kPut) + "steps { client { get { key: 'a' } } }");
  std::vector<std::string> written;
  ClientSteps clients(run.context(),
                      [&](const Call& call, const CallResult&) { written.push_back(call.operations.front().key); });
  clients.Execute(run.step(1), 1);
  ASSERT_TRUE(run.Wait());
  clients.Execute(run.step(2), 2);
  ASSERT_TRUE(run.Wait());
  EXPECT_EQ(run.counters().operations_ok(), 2u);
  EXPECT_EQ(clients.rows_written(), 1u);
  EXPECT_THAT(written, ElementsAre("a"));
}

TEST(SnapshotStepsTest, ACreateEndsAndARestoreIsReported) {
  BareRun run(TestSystem(), std::string(kCreate) + "steps { snapshot { restore { snapshot: 1 restoration: 1 } } }");
  std::vector<uint32_t> restored;
  SnapshotSteps snapshots(run.context(), [&](uint32_t snapshot, RunRecorder::Position, const CatalogueResult& result) {
    EXPECT_EQ(result.outcome, history::Outcome::kOk);
    restored.push_back(snapshot);
  });
  const int64_t deadline_us = run.context()->cluster->NowUs() + kMinuteUs;
  for (const uint32_t number : {1u, 2u}) {
    snapshots.Execute({.operation = run.step(number).snapshot(), .step = number, .deadline_us = deadline_us});
    ASSERT_TRUE(snapshots.WaitUntilEnded(deadline_us));
  }
  EXPECT_THAT(run.context()->recorder.seen().CompleteSnapshots(), ElementsAre(1));
  EXPECT_THAT(restored, ElementsAre(1));
}

TEST(TableStepsTest, ADroppedTableIsGoneUnlessASnapshotNeedsIt) {
  for (const bool has_snapshot : {false, true}) {
    BareRun run(TestSystem(), std::string(kCreate) + "steps { table { drop { table: 0 } } }");
    if (has_snapshot) CreateSnapshot(&run);
    TableSteps tables(run.context());
    tables.Drop(run.step(2), 2);
    ASSERT_TRUE(run.Wait());
    ASSERT_TRUE(tables.WaitUntilGone(run.context()->cluster->NowUs() + kMinuteUs));
    EXPECT_TRUE(run.context()->recorder.seen().IsDropped(0));
    EXPECT_THAT(tables.Dropped(), SizeIs(has_snapshot ? 1 : 0));
  }
}

TEST(ImportStepsTest, WhatWasExportedCanBeImportedAndIsPlacedAtEveryReplica) {
  BareRun run(TestSystem(), std::string(kCreate) + "steps { table { export_snapshot { snapshot: 1 number: 1 } } }\n" +
                                "steps { table { import_snapshot { number: 1 snapshot: 2 tables: 0 } } }");
  CreateSnapshot(&run);
  ImportSteps imports(run.context());
  for (const uint32_t number : {2u, 3u}) {
    imports.Execute(run.step(number), number);
    ASSERT_TRUE(run.Wait());
  }
  EXPECT_EQ(run.counters().exports(), 1u);
  EXPECT_EQ(run.counters().imports(), 1u);
  EXPECT_THAT(imports.NeverRestored(), ElementsAre(2));
  EXPECT_TRUE(imports.IsInPlace(2));
}

TEST(MembershipStepsTest, AReplicaMovesToTheFreeNode) {
  BareRun run(TestSystem(), "steps { membership { kind: REPLACE target { role: FOLLOWER } } }", /*nodes=*/4);
  MembershipSteps membership(run.context());
  const auto before = run.context()->cluster->membership()->MembersOf(0);
  membership.Execute(run.step(1), 1);
  ASSERT_TRUE(run.Wait());
  run.Pass(kMinuteUs);
  const auto after = run.context()->cluster->membership()->MembersOf(0);
  ASSERT_TRUE(before.ok() && after.ok());
  EXPECT_NE(*before, *after);
  EXPECT_THAT(*after, SizeIs(3));
}

TEST(MaintenanceStepsTest, AMoveGivesTheTabletAnotherLeader) {
  BareRun run(TestSystem(), "steps { move { } }");
  fault::Target leader;
  leader.set_role(fault::Target::LEADER);
  const auto before = run.context()->cluster->Resolve(leader);
  MoveLeader(run.context(), run.step(1).move(), 1);
  run.Pass(1'000'000);
  EXPECT_NE(run.context()->cluster->Resolve(leader), before);
  EXPECT_EQ(run.counters().leader_moves(), 1u);
}

TEST(LoadStepsTest, ALoadIsOverWhenAllItsRowsAreWritten) {
  BareRun run(TestSystem(), "steps { load { writes: 30 clients: 3 keys: 5 value_bytes: 10 } }");
  ClientSteps clients(run.context(), nullptr);
  LoadSteps loads(run.context(), &clients);
  loads.Execute(run.step(1), 1);
  loads.WaitForAll();
  EXPECT_EQ(clients.rows_written(), 30u);
}

TEST(SplitStepTest, ASplitIsRefusedOnlyIfSomethingCanStandInItsWay) {
  plan::Plan plan;
  plan.mutable_shape()->set_tablets_per_table(4);
  plan.mutable_shape()->set_tablets_at_start(1);
  EXPECT_FALSE(MayRefuseSplit(plan, 0, 4, check::RefusalReason::kTabletsChange));
  EXPECT_TRUE(MayRefuseSplit(plan, 0, 2, check::RefusalReason::kTabletsChange));
  plan.add_steps()->mutable_membership();
  EXPECT_TRUE(MayRefuseSplit(plan, 0, 4, check::RefusalReason::kTabletsChange));
  EXPECT_FALSE(MayRefuseSplit(plan, 0, 2, check::RefusalReason::kInvalid));
  EXPECT_FALSE(MayRefuseSplit(plan, 0, 4, check::RefusalReason::kNotFound));
  plan.add_steps()->mutable_table()->mutable_drop();
  EXPECT_TRUE(MayRefuseSplit(plan, 0, 4, check::RefusalReason::kNotFound));
}

TEST(SplitStepTest, ASplitThatWasAcceptedHasToHappen) {
  BareRun run(TestSystem(), "");
  SplitSteps splits(run.context());
  splits.OnAccepted({.object = 0, .objects = 2, .text = "done"});
  splits.WaitForAll(run.context()->cluster->NowUs());
  EXPECT_THAT(run.context()->violations, SizeIs(0));
  splits.OnAccepted({.object = 0, .objects = 1, .text = "not done"});
  splits.WaitForAll(run.context()->cluster->NowUs() + 1'000);
  ASSERT_THAT(run.context()->violations, SizeIs(1));
  EXPECT_THAT(run.context()->violations[0].summary, HasSubstr("does not happen"));
}

TEST(TriggersTest, AStepIsCarriedOutAtItsProbeOrGivenUp) {
  const std::string step = "steps { when { probe: 'tablet.restore.begun' nth: 2 } inspect { } }\n";
  BareRun run(TestSystem(), step + step);
  std::vector<uint32_t> carried_out;
  Triggers triggers(run.context(), [&](const plan::Step&, uint32_t number) { carried_out.push_back(number); });
  const uint32_t probe = *TestSystem()->capabilities().ProbeNumber("tablet.restore.begun");
  triggers.Arm(run.step(1), 1);
  triggers.OnProbe(1, probe);
  triggers.Arm(run.step(2), 2);
  triggers.OnProbe(1, probe);
  run.Pass(1);
  EXPECT_THAT(carried_out, ElementsAre(1));
  triggers.GiveUpAll();
  ASSERT_THAT(run.context()->result.idle_steps(), SizeIs(1));
  EXPECT_THAT(run.context()->result.idle_steps(0).reason(), HasSubstr("tablet.restore.begun"));
}

TEST(FaultInjectorTest, ACrashedNodeComesBackAndAPausedOneGoesOnAtTheEnd) {
  BareRun run(TestSystem(),
              "steps { fault { crash { target { node: 1 } restart_after_us: 500000 } } }\n"
              "steps { fault { pause { target { node: 2 } } } }");
  FaultInjector faults(run.context(), nullptr);
  faults.Begin();
  faults.Strike(run.step(1), 1);
  faults.Strike(run.step(2), 2);
  EXPECT_FALSE(run.context()->cluster->IsUp(1));
  run.Pass(600'000);
  EXPECT_TRUE(run.context()->cluster->IsUp(1));
  faults.EndAll();
  EXPECT_TRUE(run.context()->cluster->Pause(2).ok()) << "it was not paused any more";
  EXPECT_EQ(run.counters().crashes() + run.counters().pauses(), 2u);
}

// A network that refuses a part of each rule, as real connections can't lose messages.
class PartialNetwork : public PlainCluster, public Network {
 public:
  using PlainCluster::PlainCluster;
  Network* network() override { return this; }
  absl::Status Impose(uint64_t id, const Links&, const faults::LinkRule&) override {
    rules.insert(id);
    return absl::UnimplementedError("loss of messages");
  }
  void Mend(uint64_t id) override { rules.erase(id); }
  absl::Status SetLatencies(const plan::World&) override { return absl::OkStatus(); }

  std::set<uint64_t> rules;
};

TEST(FaultInjectorTest, ARuleThatTheNetworkRefusesInPartEndsToo) {
  PlainSystem system;
  BareRun run(&system, "steps { fault { weather { delay_factor: 3 loss_permille: 100 } } }");
  PartialNetwork cluster(plan::Plan(), Defect::kNone, /*latency_us=*/500, &run);
  run.context()->cluster = &cluster;
  FaultInjector faults(run.context(), nullptr);
  faults.Begin();
  faults.Strike(run.step(1), 1);
  EXPECT_THAT(cluster.rules, SizeIs(1));
  EXPECT_THAT(run.context()->result.refused(), SizeIs(1));
  faults.EndAll();
  EXPECT_THAT(cluster.rules, IsEmpty());
}

TEST(RecoveryWaitTest, WhatHasNotEndedInTimeIsReported) {
  BareRun run(TestSystem(), kPut);
  SnapshotSteps snapshots(run.context(), nullptr);
  TableSteps tables(run.context());
  LastingReaders readers(run.context());
  ClientSteps clients(run.context(), nullptr);
  RecoveryWait recovery(run.context(),
                        {.clients = &clients, .snapshots = &snapshots, .tables = &tables, .readers = &readers});
  const int64_t deadline_us = run.context()->cluster->NowUs() + kMinuteUs;
  EXPECT_TRUE(recovery.FenceClients(deadline_us) && recovery.WaitForAll(deadline_us));
  recovery.Judge(true);
  EXPECT_THAT(run.context()->violations, IsEmpty());
  Track(run.context(), {.text = "an operation without an answer", .step = 1});
  recovery.Judge(false);
  ASSERT_THAT(run.context()->violations, SizeIs(1));
  EXPECT_THAT(run.context()->violations[0].evidence, ::testing::Contains(HasSubstr("an operation without an answer")));
}

// --- Steps that only other systems than the one in this tree can carry out.

TEST(OldReadStepsTest, ReadsTheStateBeforeTheLastChange) {
  for (const Defect defect : {Defect::kNone, Defect::kOldReadsSeeNewRows}) {
    PlainSystem system(defect);
    BareRun run(&system, std::string(kPut) + "steps { client { write { mutations { key: 'a' value: '2' } } } }\n" +
                             "steps { client { get { key: 'a' changes_back: 1 } } }");
    OldReadSteps old_reads(run.context());
    ClientSteps clients(run.context(),
                        [&](const Call& call, const CallResult& result) { old_reads.OnWritten(call, result); });
    LastingReaders readers(run.context());
    readers.Begin();
    for (const uint32_t number : {1u, 2u}) {
      clients.Execute(run.step(number), number);
      ASSERT_TRUE(run.Wait());
    }
    old_reads.Execute(run.step(3), 3);
    ASSERT_TRUE(run.Wait());
    run.context()->judges.OnLastInput();
    const history::History history = run.context()->recorder.Finish([](uint32_t, uint64_t) { return true; });
    run.context()->judges.OnEnd({.history = history, .catalogue = {}, .table_uses = {}});
    EXPECT_THAT(run.context()->judges.violations(), SizeIs(defect == Defect::kNone ? 0 : 1));
  }
}

TEST(LeaseStepsTest, ARevokedLeaseTakesItsRowsWithIt) {
  PlainSystem system;
  BareRun run(&system,
              "steps { client { lease { lease: 1 } } }\n"
              "steps { client { lease { kind: PUT lease: 1 value: 'x' } } }\n"
              "steps { client { lease { kind: REVOKE lease: 1 } } }");
  ClientSteps clients(run.context(), nullptr);
  LeaseSteps leases(run.context(), &clients);
  leases.Execute(run.step(1), 1);
  ASSERT_TRUE(run.Wait());
  clients.Execute(run.step(2), 2);
  ASSERT_TRUE(run.Wait());
  EXPECT_THAT(*run.context()->cluster->replicas()->Inventory(), SizeIs(1));
  leases.Execute(run.step(3), 3);
  ASSERT_TRUE(run.Wait());
  EXPECT_THAT(*run.context()->cluster->replicas()->Inventory(), IsEmpty());
}

TEST(TableScanStepsTest, EachTabletHasAScanInTheHistoryAndAllAreOneGroup) {
  BareRun run(TestSystem(), std::string(kPut) + "steps { client { scan { whole_table: true } } }", /*nodes=*/3,
              /*tablets=*/2);
  ClientSteps clients(run.context(), nullptr);
  TableScanSteps scans(run.context(), &clients);
  clients.Execute(run.step(1), 1);
  ASSERT_TRUE(run.Wait());
  scans.Execute(run.step(2), 2);
  ASSERT_TRUE(run.Wait());
  const history::History history = run.context()->recorder.Finish([](uint32_t, uint64_t) { return true; });
  size_t rows = 0, tablets = 0;
  for (const history::Operation& operation : history.operations) {
    if (operation.kind != history::Kind::kScan) continue;
    EXPECT_TRUE(operation.ok());
    EXPECT_EQ(operation.group, 2u);
    rows += history.rows(operation.list).size();
    ++tablets;
  }
  EXPECT_EQ(tablets, 2u);
  EXPECT_EQ(rows, 1u);
}

TEST(LastingReadersTest, AreLateUntilTheyHaveGotEveryChange) {
  PlainSystem system;
  BareRun run(&system, kPut);
  LastingReaders readers(run.context());
  ClientSteps clients(run.context(),
                      [&](const Call& call, const CallResult& result) { readers.OnWritten(call, result); });
  readers.Begin();
  run.Pass(1'000'000);
  EXPECT_THAT(readers.Late(), IsEmpty());
  clients.Execute(run.step(1), 1);
  ASSERT_TRUE(run.Wait());
  EXPECT_FALSE(readers.Late().empty());
  run.Pass(5'000'000);
  EXPECT_THAT(readers.Late(), IsEmpty());
}

TEST(LastingReadersTest, WaitOnlyForTheLastWriteOfAKeyInATransaction) {
  const Operation put{.kind = history::Kind::kPut, .key = "z", .value = "1"};
  const Operation remove{.kind = history::Kind::kDelete, .key = "z"};
  const auto has_late_watch = ::testing::Contains(::testing::HasSubstr("the watch"));
  PlainSystem system;
  BareRun run(&system, kPut);
  LastingReaders readers(run.context());
  readers.Begin();
  run.Pass(1'000'000);
  readers.OnWritten({.operations = {put, remove}}, {.position = {.index = 7}});
  EXPECT_THAT(readers.Late(), ::testing::Not(has_late_watch));
  readers.OnWritten({.operations = {remove, put}}, {.position = {.index = 8}});
  EXPECT_THAT(readers.Late(), has_late_watch);
}

}  // namespace
}  // namespace holdfast::run
