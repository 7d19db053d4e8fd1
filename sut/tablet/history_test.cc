// A tablet that keeps history goes back to any moment since the snapshot before, and to none that it can't reproduce.

#include <gtest/gtest.h>

#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "sut/tablet/testing/test_group.h"

namespace sut {
namespace {

using proto::CutTablet;
using Op = proto::TabletSnapshotOp;

proto::Request CutRequest(uint64_t number) {
  proto::Request cut;
  cut.mutable_cut_tablet()->set_step(CutTablet::CUT);
  cut.mutable_cut_tablet()->set_snapshot(TestId(number));
  cut.mutable_cut_tablet()->set_cut(1);
  return cut;
}

class HistoryTest : public testing::Test {
 protected:
  static NodeOptions Options() {
    NodeOptions options;
    options.log_retention_entries = 1;
    options.flush_after_entries = 4;
    return options;
  }
  HistoryTest() : group_(Options()) { group_.WaitForLeader(); }

  void Put(const std::string& key, const std::string& value) { group_.Call(PutRequest(1, ++sequence_, key, value)); }
  // Lets time pass, and returns a moment between what came before and what comes next.
  uint64_t Moment() {
    group_.RunFor(1'000);
    const auto now_us = static_cast<uint64_t>(group_.loop().NowUs());
    group_.RunFor(1'000);
    return EndOfMicrosecond(now_us).value;
  }
  // Returns the moments that the snapshot can be restored to. `needed`: what is older is not needed any more.
  proto::TimeSpan Snapshot(uint64_t number, uint64_t needed) {
    EXPECT_EQ(group_.Call(CutRequest(number)).code(), proto::OK);
    proto::Request create = SnapshotRequest(Op::CREATE, number);
    create.mutable_snapshot()->set_cut(1);
    create.mutable_snapshot()->set_history_from(needed);
    const proto::Reply created = group_.Call(create);
    EXPECT_EQ(created.code(), proto::OK);
    EXPECT_EQ(group_.Call(create).span().to(), created.span().to());  // the request comes again
    return created.span();
  }
  proto::Code Restore(uint64_t snapshot, uint64_t moment) {
    proto::Request restore = SnapshotRequest(Op::RESTORE, snapshot, ++restorations_);
    restore.mutable_snapshot()->set_time(moment);
    return group_.Call(restore).code();
  }

  TestGroup group_;
  uint64_t sequence_ = 0;
  uint64_t restorations_ = 100;
};

TEST_F(HistoryTest, ASnapshotGoesBackToEveryMomentSinceTheOneBefore) {
  Put("a", "0");
  const uint64_t too_early = Moment();
  Snapshot(10, 1);
  uint64_t moments[5];
  for (int i = 0; i < 5; ++i) {
    Put("a", absl::StrCat(i + 1));
    Put(absl::StrCat("new", i), "x");
    moments[i] = Moment();
  }
  Snapshot(11, 1);
  Put("a", "later");
  for (const int i : {3, 0, 4, 1}) {
    EXPECT_EQ(Restore(11, moments[i]), proto::OK);
    EXPECT_EQ(Get(group_, "a"), absl::StrCat(i + 1));
    EXPECT_EQ(Get(group_, absl::StrCat("new", i)), "x");
    EXPECT_EQ(Get(group_, absl::StrCat("new", i + 1)), std::nullopt);
    ExpectAgreement(group_);
  }
  EXPECT_EQ(Restore(11, too_early), proto::OUTSIDE_HISTORY);
  EXPECT_EQ(Restore(10, moments[0]), proto::OUTSIDE_HISTORY);
  EXPECT_EQ(Restore(11, Moment()), proto::OUTSIDE_HISTORY);
  EXPECT_EQ(Get(group_, "a"), "2");
}

// A restore to the moment of the read would contain the write.
TEST_F(HistoryTest, ANewLeaderThatHasYetToApplyACutLetsNoReadOvertakeAWrite) {
  group_.Settle();
  const int old_leader = group_.leader();
  group_.set_loss([=](const proto::Envelope& sent) { return static_cast<int>(sent.from_node()) != old_leader; });
  group_.Send(old_leader, CutRequest(10));
  group_.RunFor(10'000);
  group_.Kill(old_leader);
  group_.set_loss(nullptr);
  for (int step = 0; step < 1'000'000 && group_.leader() == 0; ++step) group_.RunFor(10);
  const int leader = group_.leader();
  ASSERT_NE(leader, 0);
  ASSERT_FALSE(group_.replica(leader).markers().oldest_cut());

  // The first entry of the term has left, and no later one arrives.
  group_.set_loss([](const proto::Envelope& sent) { return !sent.raft().message().entries().empty(); });
  group_.Send(leader, PutRequest(1, 1, "a", "written"));
  const auto read = group_.Send(leader, GetRequest("a"));
  group_.RunFor(100'000);
  ASSERT_TRUE(group_.replica(leader).markers().oldest_cut());
  group_.set_loss(nullptr);
  ASSERT_TRUE(group_.RunUntil([&] { return read->has_value(); }));
  EXPECT_EQ((*read)->get().value(), "written");
}

TEST_F(HistoryTest, WhatIsOlderThanARestoreOrNotNeededIsOutOfReach) {
  Snapshot(10, 1);
  Put("a", "1");
  const uint64_t before = Moment();
  EXPECT_EQ(group_.Call(SnapshotRequest(Op::RESTORE, 10, 20)).code(), proto::OK);
  const uint64_t after = Moment();
  Put("a", "2");
  EXPECT_GT(Snapshot(11, 1).from(), before);
  EXPECT_EQ(Restore(11, before), proto::OUTSIDE_HISTORY);
  EXPECT_EQ(Restore(11, after), proto::OK);
  EXPECT_EQ(Get(group_, "a"), std::nullopt);

  Put("a", "3");
  const uint64_t needed = Moment();
  Put("a", "4");
  Snapshot(12, needed);
  EXPECT_EQ(Snapshot(13, needed).from(), needed);
}

TEST_F(HistoryTest, HistoryEndsWithTheLastSnapshotThatKeepsIt) {
  Snapshot(10, 1);
  Snapshot(11, 1);
  const int leader = group_.WaitForLeader();
  Put("a", "1");
  EXPECT_EQ(group_.Call(SnapshotRequest(Op::DROP, 10)).code(), proto::OK);
  EXPECT_TRUE(group_.replica(leader).markers().history().has_value());
  EXPECT_EQ(group_.Call(SnapshotRequest(Op::DROP, 11)).code(), proto::OK);
  EXPECT_FALSE(group_.replica(leader).markers().history().has_value());
  const auto [begin, end] = KeySpaceRange(KeySpace::kPastRows);
  int records = 0;
  EXPECT_TRUE(group_.replica(leader)
                  .store()
                  ->Latest()
                  .Scan(begin, end, [&records](std::string_view, std::string_view) { return ++records > 0; })
                  .ok());
  EXPECT_EQ(records, 0);
}

TEST_F(HistoryTest, AFollowerThatGetsTheWholeStoreGoesBackAsFar) {
  Snapshot(10, 1);
  const int lagging = group_.AnyFollower();
  Put("a", "1");
  EXPECT_TRUE(group_.Settle());
  group_.Disconnect(lagging);
  const uint64_t moment = Moment();
  for (int i = 0; i < 20; ++i) Put("a", "later");
  group_.Connect(lagging);
  EXPECT_TRUE(group_.Settle());
  EXPECT_GT(group_.replica(lagging).record().generation(), 1u) << "no install took place";
  Snapshot(11, 1);
  EXPECT_EQ(Restore(11, moment), proto::OK);
  EXPECT_EQ(Get(group_, "a"), "1");
  ExpectAgreement(group_);
}

}  // namespace
}  // namespace sut
