// A split goes through its steps in order, hands snapshots down, and waits for what it has to wait for.

#include "sut/master/split_rules.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "sut/master/catalogue_commands.h"
#include "sut/master/next_actions.h"
#include "sut/master/table_rules.h"

namespace sut {
namespace {

class SplitRulesTest : public testing::Test {
 protected:
  using Done = proto::CatalogueCommand::SplitStepDone;

  SplitRulesTest() {
    Apply(commands::CreateTable(1, 1));
    Apply(commands::TableRunning(1));
  }

  proto::Code Apply(const proto::CatalogueCommand& command) {
    const Transition transition = Decide(state_, command, BugSet{});
    ApplyTransition(transition, &state_);
    return transition.reply.code();
  }
  proto::Code Split(TabletId tablet) {
    proto::CatalogueCommand command;
    command.mutable_split_tablet()->set_tablet(Bytes(tablet));
    return Apply(command);
  }
  proto::Code AddReplica(TabletId tablet) {
    proto::CatalogueCommand command;
    command.mutable_change_replicas()->set_table(table().id());
    command.mutable_change_replicas()->set_tablet(Bytes(tablet));
    command.mutable_change_replicas()->set_add_node(4);
    return Apply(command);
  }
  // Reports the due calls of this step as done, except those to the node `away`, and counts them.
  int Finish(Done::Step step, uint32_t away = 9) {
    int calls = 0;
    for (const Action& action : NextActions(state_)) {
      const auto* call = std::get_if<SplitCall>(&action);
      if (call == nullptr || call->step != step || call->node.value == away) continue;
      Apply(DoneCommand(action, {}));
      ++calls;
    }
    return calls;
  }
  const proto::TableInfo& table() const { return state_.tables.at(commands::Table(1)); }

  CatalogueState state_;
  const TabletId parent_ = commands::Tablet(1, 0);
};

TEST_F(SplitRulesTest, TheParentStaysUntilEveryNodeHasMadeItsChildren) {
  ASSERT_EQ(Split(parent_), proto::OK);
  EXPECT_EQ(Finish(Done::MAKE_CHILD), 0);
  EXPECT_EQ(Finish(Done::SEAL), 1);
  ASSERT_EQ(table().tablets_size(), 2);
  EXPECT_EQ(table().tablets(1).hash_begin(), kHashSpace / 2);
  EXPECT_EQ(Finish(Done::MAKE_CHILD, 3), 4);
  EXPECT_EQ(Finish(Done::REMOVE_PARENT), 0);
  EXPECT_THAT(rules::NodesAwaitedBySplits(state_), testing::ElementsAre(3));
  EXPECT_EQ(Split(ChildId(parent_, 0)), proto::CHANGE_RUNNING);
  EXPECT_EQ(Finish(Done::MAKE_CHILD), 2);
  EXPECT_EQ(Finish(Done::REMOVE_PARENT), 3);
  EXPECT_TRUE(NextActions(state_).empty());
  EXPECT_EQ(Split(parent_), proto::ALREADY_EXISTS);
  EXPECT_EQ(Split(ChildId(parent_, 0)), proto::OK);
}

TEST_F(SplitRulesTest, ARunningRestorationNeedsBothChildren) {
  Apply(commands::CreateSnapshot(1, {1}));
  Apply(commands::SnapshotDone(1, parent_, proto::SnapshotInfo::CREATING));
  ASSERT_EQ(Apply(commands::Restore(1, 1)), proto::OK);
  ASSERT_EQ(Split(parent_), proto::OK);
  Finish(Done::SEAL);
  EXPECT_EQ(state_.snapshots.at(commands::Snapshot(1)).tablets_size(), 2);
  for (const TabletId tablet : {parent_, ChildId(parent_, 0), ChildId(parent_, 1)}) {
    EXPECT_EQ(state_.restorations.at(commands::Restoration(1)).state(), proto::RestorationInfo::RESTORING);
    Apply(commands::RestorationDone(1, tablet));
  }
  EXPECT_EQ(state_.restorations.at(commands::Restoration(1)).state(), proto::RestorationInfo::RESTORED);
}

TEST_F(SplitRulesTest, ASplitAndAChangeOfTheGroupExcludeEachOther) {
  const CatalogueState before = state_;
  ASSERT_EQ(AddReplica(parent_), proto::OK);
  EXPECT_EQ(Split(parent_), proto::CHANGE_RUNNING);
  state_ = before;
  ASSERT_EQ(Split(parent_), proto::OK);
  EXPECT_EQ(AddReplica(parent_), proto::CHANGE_RUNNING);
}

TEST_F(SplitRulesTest, SplitsThatHaveOnlyBegunCountTowardsTheLimitOfTablets) {
  Apply(commands::CreateTable(2, rules::kTabletsMax - 1));
  Apply(commands::TableRunning(2));
  EXPECT_EQ(Split(commands::Tablet(2, 0)), proto::OK);
  EXPECT_EQ(Split(commands::Tablet(2, 1)), proto::BAD_REQUEST);
  EXPECT_EQ(Split(commands::Tablet(3, 0)), proto::NOT_FOUND);
}

}  // namespace
}  // namespace sut
