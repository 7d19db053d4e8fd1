// A catalogue that the logs bear out passes, and each statement that they do not is rejected.

#include "harness/sim/audit/claims.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "google/protobuf/text_format.h"

namespace holdfast::sim {
namespace {

// One tablet has cut and created a snapshot, and then restored it. The master says just that.
class ClaimsTest : public testing::Test {
 protected:
  static constexpr char kTablet[] = "tablet..........";

  ClaimsTest() {
    logs_.OnOpened(*sut::IdFromBytes<sut::TabletId>(kTablet), {7});
    Apply("snapshot { kind: CUT snapshot: 'snapshot........' cut: 1 }");
    Apply("snapshot { kind: CREATE snapshot: 'snapshot........' cut: 1 }");
    Apply("snapshot { kind: RESTORE snapshot: 'snapshot........' restoration: 'restoration.....' }");
    Parse(
        "id: 'table...........' state: RUNNING tablets { id: 'tablet..........' hash_end: 65536 replicas { replica: 7 "
        "node: 1 } }",
        &table_);
    Parse(
        "id: 'snapshot........' state: COMPLETE tables: 'table...........' cut: 1 keeps_history: true "
        "tablets { tablet: 'tablet..........' op { term: 1 index: 2 } span { to: 100 } }",
        &snapshot_);
    Parse(
        "id: 'restoration.....' snapshot: 'snapshot........' state: RESTORED tablets { tablet: 'tablet..........' op { "
        "term: 1 index: 3 } }",
        &restoration_);
    EXPECT_EQ(Objection(), "");
  }

  static void Parse(const std::string& text, google::protobuf::Message* message) {
    ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(text, message));
  }

  void Apply(const std::string& text) {
    sut::proto::Command command;
    Parse(text, &command);
    const std::string data = command.SerializeAsString();
    sut::ApplyObserver::Applied applied;
    applied.tablet = *sut::IdFromBytes<sut::TabletId>(kTablet);
    applied.op = {{1}, {logs_.Of(kTablet).last.value + 1}};
    applied.time = {100 * applied.op.index.value};
    applied.data = &data;
    applied.is_command = true;
    logs_.OnEntry(applied);
  }

  std::string Objection() const {
    sut::CatalogueState catalogue;
    catalogue.tables[*sut::IdFromBytes<sut::TableId>(table_.id())] = table_;
    catalogue.snapshots[*sut::IdFromBytes<sut::SnapshotId>(snapshot_.id())] = snapshot_;
    catalogue.restorations[*sut::IdFromBytes<sut::RestorationId>(restoration_.id())] = restoration_;
    const std::optional<check::Violation> violation = FindUntrueClaim(catalogue, logs_);
    return violation ? violation->summary : "";
  }

  TabletLogs logs_;
  sut::proto::TableInfo table_;
  sut::proto::SnapshotInfo snapshot_;
  sut::proto::RestorationInfo restoration_;
};

TEST_F(ClaimsTest, RestoredNeedsARestoreOfThatMomentInEachLog) {
  restoration_.set_time(50);
  EXPECT_EQ(Objection(), "the master reports a restoration as RESTORED, but a tablet has not restored it");
  restoration_.clear_tablets();
  EXPECT_THAT(Objection(), testing::EndsWith("a tablet has not restored it"));
  restoration_.set_state(sut::proto::RestorationInfo::RESTORING);
  EXPECT_EQ(Objection(), "");
}

TEST_F(ClaimsTest, CompleteNeedsEachPartWhereTheMasterSaysItIs) {
  snapshot_.mutable_tablets(0)->mutable_span()->set_to(99);
  EXPECT_THAT(Objection(), testing::EndsWith("its span does not end at a tablet's cut"));
  snapshot_.set_cut(2);
  EXPECT_THAT(Objection(), testing::EndsWith("from another cut"));
  snapshot_.mutable_tablets(0)->mutable_op()->set_index(1);
  EXPECT_THAT(Objection(), testing::EndsWith("has not made it at the entry that is named"));
  snapshot_.clear_tablets();
  EXPECT_THAT(Objection(), testing::EndsWith("has no part in it"));
}

TEST_F(ClaimsTest, ASnapshotIsDeletedExactlyIfItsTabletsHaveDroppedIt) {
  snapshot_.set_state(sut::proto::SnapshotInfo::DELETED);
  EXPECT_THAT(Objection(), testing::EndsWith("a tablet has not removed it"));
  Apply("snapshot { kind: DROP snapshot: 'snapshot........' }");
  EXPECT_EQ(Objection(), "");
  snapshot_.set_state(sut::proto::SnapshotInfo::COMPLETE);
  EXPECT_THAT(Objection(), testing::EndsWith("a tablet has removed it"));
}

TEST_F(ClaimsTest, ATableIsAsItsTabletsAre) {
  table_.mutable_tablets(0)->set_hash_end(65535);
  EXPECT_THAT(Objection(), testing::EndsWith("do not cover all hashes"));
  table_.mutable_tablets(0)->mutable_replicas(0)->set_replica(8);
  EXPECT_THAT(Objection(), testing::EndsWith("a voter has never been on its node"));
  table_.set_state(sut::proto::TableInfo::HIDDEN);
  EXPECT_THAT(Objection(), testing::EndsWith("a tablet is not closed"));
  table_.mutable_tablets(0)->add_ancestors("parent..........");
  EXPECT_THAT(Objection(), testing::EndsWith("the parent of a tablet is not sealed"));
}

}  // namespace
}  // namespace holdfast::sim
