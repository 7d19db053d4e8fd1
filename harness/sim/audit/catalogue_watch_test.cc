// Each rule of the catalogue rejects a change that breaks it, and accepts its legal neighbour.

#include "harness/sim/audit/catalogue_watch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>

namespace holdfast::sim {
namespace {

using sut::proto::ReplicaInfo;
using sut::proto::SnapshotInfo;
using testing::EndsWith;

// There is one table, and a complete snapshot of it.
class CatalogueWatchTest : public testing::Test {
 protected:
  static constexpr sut::TableId kTable{1, 1};
  static constexpr sut::SnapshotId kSnapshot{2, 2};

  CatalogueWatchTest() {
    snapshot_.set_state(SnapshotInfo::COMPLETE);
    snapshot_.add_tables(sut::Bytes(kTable));
    EXPECT_EQ(Complaint(), "");
  }

  std::string Complaint() {
    const std::optional<check::Violation> violation = watch_.Observe(catalogue_);
    return violation ? violation->summary : "";
  }

  // Begins to replace the voter on node 1, and then gives it and its successor these roles.
  std::string ComplaintOfMove(uint32_t to_node, std::array<ReplicaInfo::Role, 2> roles) {
    watch_ = {};
    table_.clear_tablets();
    sut::proto::TabletInfo* const tablet = table_.add_tablets();
    const auto add = [tablet](uint32_t node) {
      ReplicaInfo* const replica = tablet->add_replicas();
      replica->set_replica(tablet->replicas_size());
      replica->set_node(node);
    };
    const auto change = [&](std::array<ReplicaInfo::Role, 2> next) {
      for (const int i : {0, 1}) tablet->mutable_replicas(i)->set_role(next[i]);
      tablet->set_membership_version(tablet->membership_version() + 1);
      return Complaint();
    };
    add(1);
    EXPECT_EQ(Complaint(), "");
    add(to_node);
    EXPECT_EQ(change({ReplicaInfo::LEAVING, ReplicaInfo::ADDING}), "");
    return change(roles);
  }

  CatalogueWatch watch_;
  sut::CatalogueState catalogue_;
  sut::proto::TableInfo& table_ = catalogue_.tables[kTable];
  SnapshotInfo& snapshot_ = catalogue_.snapshots[kSnapshot];
};

TEST_F(CatalogueWatchTest, ARestoreHasItsTablesAndItsSnapshotToItselfAndRunsOnce) {
  sut::proto::RestorationInfo& first = catalogue_.restorations[{3, 3}];
  sut::proto::RestorationInfo& second = catalogue_.restorations[{4, 4}];
  first.set_snapshot(sut::Bytes(kSnapshot));
  second.set_snapshot(sut::Bytes(kSnapshot));
  EXPECT_THAT(Complaint(), EndsWith("two restores of one table run at once"));
  first.set_state(sut::proto::RestorationInfo::RESTORED);
  EXPECT_EQ(Complaint(), "");
  first.Swap(&second);
  EXPECT_THAT(Complaint(), EndsWith("a finished restore runs again"));
  snapshot_.set_state(SnapshotInfo::DELETING);
  EXPECT_THAT(Complaint(), EndsWith("is not COMPLETE"));
}

TEST_F(CatalogueWatchTest, AScheduleHasItsTablesToItself) {
  catalogue_.schedules[{3, 3}].add_tables(sut::Bytes(kTable));
  EXPECT_EQ(Complaint(), "");
  catalogue_.schedules[{4, 4}].add_tables(sut::Bytes(kTable));
  EXPECT_THAT(Complaint(), EndsWith("has two schedules"));
  table_.set_state(sut::proto::TableInfo::DROPPING);
  EXPECT_THAT(Complaint(), EndsWith("is dropped"));
}

TEST_F(CatalogueWatchTest, ASnapshotOnlyGoesForward) {
  snapshot_.set_state(SnapshotInfo::FAILED);
  EXPECT_THAT(Complaint(), EndsWith("goes back"));
  snapshot_.set_state(SnapshotInfo::DELETED);
  snapshot_.set_cut(1);
  EXPECT_EQ(Complaint(), "");
  snapshot_.set_state(SnapshotInfo::COMPLETE);
  EXPECT_THAT(Complaint(), EndsWith("goes back"));
  snapshot_.set_cut(2);
  EXPECT_THAT(Complaint(), EndsWith("another cut"));
  snapshot_.set_created_us(5);
  EXPECT_THAT(Complaint(), EndsWith("another time of creation"));
  snapshot_.add_tablets()->mutable_source();
  EXPECT_THAT(Complaint(), EndsWith("waits for its files again"));
  catalogue_.snapshots.clear();
  EXPECT_THAT(Complaint(), EndsWith("has vanished"));
}

TEST_F(CatalogueWatchTest, AMoveAddsBeforeItRemovesUnlessItStaysOnItsNodeOrIsGivenUp) {
  EXPECT_THAT(ComplaintOfMove(2, {ReplicaInfo::REMOVED, ReplicaInfo::LEARNER}),
              EndsWith("before its replacement votes"));
  EXPECT_EQ(ComplaintOfMove(2, {ReplicaInfo::REMOVED, ReplicaInfo::VOTER}), "");
  EXPECT_EQ(ComplaintOfMove(1, {ReplicaInfo::REMOVED, ReplicaInfo::ADDING}), "");
  EXPECT_EQ(ComplaintOfMove(2, {ReplicaInfo::REMOVED, ReplicaInfo::LEAVING}), "");
}

}  // namespace
}  // namespace holdfast::sim
