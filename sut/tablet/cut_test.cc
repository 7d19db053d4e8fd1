// A snapshot holds the rows at its cut, whatever is written before it is created, and a tablet answers nobody between
// its cut and the confirmation. The same holds for the pin of a scan.

#include <string>
#include <tuple>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "sut/tablet/testing/test_group.h"

namespace sut {
namespace {

using proto::CutTablet;
using Op = proto::TabletSnapshotOp;

constexpr uint64_t kSnapshot = 10;
constexpr uint64_t kHoldUs = 300'000;

proto::Request CutRequest(CutTablet::Step step, uint64_t cut, uint64_t snapshot = kSnapshot) {
  proto::Request request;
  request.mutable_cut_tablet()->set_step(step);
  request.mutable_cut_tablet()->set_snapshot(TestId(snapshot));
  request.mutable_cut_tablet()->set_cut(cut);
  request.mutable_cut_tablet()->set_hold_us(kHoldUs);
  return request;
}

proto::Request CreateRequest(uint64_t cut, uint64_t snapshot = kSnapshot) {
  proto::Request request = SnapshotRequest(Op::CREATE, snapshot);
  request.mutable_snapshot()->set_cut(cut);
  return request;
}

// A group with the rows a = "old" and b = "old".
class CutTest : public testing::Test {
 protected:
  CutTest() {
    group_.WaitForLeader();
    group_.Call(PutRequest(1, 1, "a", "old"));
    group_.Call(PutRequest(1, 2, "b", "old"));
  }
  proto::Code CodeOf(const proto::Request& request) { return group_.Call(request).code(); }
  void Delete(uint64_t sequence, const std::string& key) {
    proto::Request request = PutRequest(1, sequence, key, "");
    request.mutable_write()->mutable_mutations(0)->set_kind(proto::Mutation::DELETE);
    group_.Call(request);
  }
  void ChangeRows() {
    group_.Call(PutRequest(1, 3, "a", "new"));
    group_.Call(PutRequest(1, 4, "a", "newer"));
    Delete(5, "b");
    group_.Call(PutRequest(1, 6, "c", "new"));
  }
  void ExpectOldRows() {
    EXPECT_EQ(Get(group_, "a"), "old");
    EXPECT_EQ(Get(group_, "b"), "old");
    EXPECT_EQ(Get(group_, "c"), std::nullopt);
  }

  TestGroup group_;
};

// Probe, and whether the leader is struck.
class CutDeathTest : public CutTest, public testing::WithParamInterface<std::tuple<Probe, bool>> {};

TEST_P(CutDeathTest, ASnapshotHoldsTheRowsAtItsCut) {
  const auto [probe, strikes_leader] = GetParam();
  const int victim = strikes_leader ? group_.WaitForLeader() : group_.AnyFollower();
  group_.KillAt(victim, probe, 1);
  int deaths = 0;
  const auto revive = [&, victim = victim] {
    group_.RunFor(500'000);
    if (group_.up(victim)) return;
    ++deaths;
    ASSERT_TRUE(group_.Start(victim).ok());
  };
  EXPECT_EQ(CodeOf(CutRequest(CutTablet::CUT, 1)), proto::OK);
  revive();
  ChangeRows();
  EXPECT_EQ(CodeOf(CreateRequest(1)), proto::OK);
  revive();
  EXPECT_TRUE(group_.Settle());
  EXPECT_EQ(Get(group_, "a"), "newer");
  ExpectAgreement(group_);
  EXPECT_EQ(CodeOf(SnapshotRequest(Op::RESTORE, kSnapshot, 20)), proto::OK);
  revive();
  EXPECT_EQ(deaths, 1) << "the probe was not hit";
  ExpectOldRows();
  ExpectAgreement(group_);
}

INSTANTIATE_TEST_SUITE_P(AtEachStep, CutDeathTest,
                         testing::Combine(testing::Values(Probe::kSnapshotCut, Probe::kSnapshotBegun,
                                                          Probe::kSnapshotRenamed, Probe::kRestoreCarriedOver),
                                          testing::Bool()));

TEST_F(CutTest, ARestoreEndsASnapshotThatIsOnlyCut) {
  EXPECT_EQ(CodeOf(SnapshotRequest(Op::CREATE, 11)), proto::OK);
  EXPECT_EQ(CodeOf(CutRequest(CutTablet::CUT, 1)), proto::OK);
  EXPECT_EQ(CodeOf(SnapshotRequest(Op::RESTORE, 11, 20)), proto::OK);
  EXPECT_EQ(CodeOf(CreateRequest(1)), proto::SNAPSHOT_DELETED);
  ExpectAgreement(group_);
}

TEST_F(CutTest, WritesAreAnsweredWhileTheDirectoryIsFilled) {
  const int leader = group_.WaitForLeader();
  group_.HoldWorker(leader, true);
  EXPECT_EQ(CodeOf(CutRequest(CutTablet::CUT, 1)), proto::OK);
  EXPECT_EQ(CodeOf(CutRequest(CutTablet::CONFIRM, 1)), proto::OK);
  const auto create = group_.Send(leader, CreateRequest(1));
  const auto repeated = group_.Send(leader, CreateRequest(1));
  const auto put = group_.Send(leader, PutRequest(1, 3, "a", "new"));
  group_.RunFor(100'000);
  ASSERT_TRUE(put->has_value());
  EXPECT_EQ((*put)->code(), proto::OK);
  ASSERT_TRUE(create->has_value());  // the repetition takes its place
  EXPECT_EQ((*create)->code(), proto::UNAVAILABLE);
  EXPECT_FALSE(repeated->has_value());
  group_.HoldWorker(leader, false);
  ASSERT_TRUE(group_.RunUntil([&] { return repeated->has_value(); }));
  EXPECT_EQ((*repeated)->code(), proto::OK);
  ExpectAgreement(group_);
  EXPECT_EQ(CodeOf(SnapshotRequest(Op::RESTORE, kSnapshot, 20)), proto::OK);
  ExpectOldRows();
}

TEST_F(CutTest, TheCutOfTheHighestNumberCounts) {
  EXPECT_EQ(CodeOf(CreateRequest(1)), proto::CUT_LOST);
  EXPECT_EQ(CodeOf(CutRequest(CutTablet::CUT, 7)), proto::OK);
  group_.Call(PutRequest(1, 3, "a", "between"));
  EXPECT_EQ(CodeOf(CutRequest(CutTablet::CUT, 8)), proto::OK);
  ChangeRows();
  EXPECT_EQ(CodeOf(CutRequest(CutTablet::CUT, 7)), proto::OK);  // late, and without effect
  EXPECT_EQ(CodeOf(CreateRequest(7)), proto::CUT_LOST);
  EXPECT_EQ(CodeOf(CreateRequest(8)), proto::OK);
  EXPECT_EQ(CodeOf(SnapshotRequest(Op::RESTORE, kSnapshot, 20)), proto::OK);
  EXPECT_EQ(Get(group_, "a"), "between");
  EXPECT_EQ(Get(group_, "b"), "old");
}

TEST_F(CutTest, TwoSnapshotsAreCutAtDifferentMoments) {
  EXPECT_EQ(CodeOf(CutRequest(CutTablet::CUT, 1)), proto::OK);
  group_.Call(PutRequest(1, 3, "a", "between"));
  EXPECT_EQ(CodeOf(CutRequest(CutTablet::CUT, 2, 11)), proto::OK);
  group_.Call(PutRequest(1, 4, "a", "new"));
  EXPECT_EQ(CodeOf(CreateRequest(2, 11)), proto::OK);
  EXPECT_EQ(CodeOf(CreateRequest(1)), proto::OK);
  EXPECT_EQ(CodeOf(SnapshotRequest(Op::RESTORE, 11, 20)), proto::OK);
  EXPECT_EQ(Get(group_, "a"), "between");
  EXPECT_EQ(CodeOf(SnapshotRequest(Op::RESTORE, kSnapshot, 21)), proto::OK);
  EXPECT_EQ(Get(group_, "a"), "old");
  ExpectAgreement(group_);
}

TEST_F(CutTest, NobodyIsAnsweredBetweenTheCutAndItsConfirmation) {
  const int leader = group_.WaitForLeader();
  const auto cut = group_.Send(leader, CutRequest(CutTablet::CUT, 1));
  const auto put = group_.Send(leader, PutRequest(1, 3, "a", "new"));
  const auto get = group_.Send(leader, GetRequest("a"));
  group_.RunFor(100'000);
  ASSERT_TRUE(cut->has_value());
  EXPECT_FALSE(put->has_value());
  EXPECT_FALSE(get->has_value());
  EXPECT_EQ(CodeOf(CutRequest(CutTablet::CONFIRM, 1)), proto::OK);
  EXPECT_TRUE(put->has_value());
  EXPECT_TRUE(get->has_value());
  EXPECT_EQ(CodeOf(CutRequest(CutTablet::CONFIRM, 1)), proto::OK);  // it came twice
  EXPECT_EQ(CodeOf(CutRequest(CutTablet::CONFIRM, 2)), proto::CUT_LOST);
}

TEST_F(CutTest, ACutIsLostWithItsTimeAndWithItsLeader) {
  const int leader = group_.WaitForLeader();
  EXPECT_EQ(CodeOf(CutRequest(CutTablet::CUT, 1)), proto::OK);
  const auto put = group_.Send(leader, PutRequest(1, 3, "a", "new"));
  group_.RunFor(kHoldUs + 100'000);
  EXPECT_TRUE(put->has_value());
  EXPECT_EQ(CodeOf(CutRequest(CutTablet::CUT, 1)), proto::OK);  // the request comes again, too late
  EXPECT_EQ(CodeOf(CutRequest(CutTablet::CONFIRM, 1)), proto::CUT_LOST);

  EXPECT_EQ(CodeOf(CutRequest(CutTablet::CUT, 2)), proto::OK);
  group_.Kill(leader);
  ASSERT_NE(group_.WaitForLeader(), leader);
  EXPECT_EQ(CodeOf(CutRequest(CutTablet::CONFIRM, 2)), proto::CUT_LOST);
}

class PinTest : public CutTest {
 protected:
  proto::Reply Pin() {
    proto::Request request;
    request.mutable_pin_tablet()->set_step(proto::PinTablet::PIN);
    request.mutable_pin_tablet()->set_hold_us(kHoldUs);
    return group_.Call(request);
  }
  proto::Code Confirm(const proto::Reply& pinned) {
    proto::Request request;
    request.mutable_pin_tablet()->set_step(proto::PinTablet::CONFIRM);
    request.mutable_pin_tablet()->set_pin(pinned.scan().pin());
    return CodeOf(request);
  }
  proto::Reply Read(const proto::Reply& pinned) {
    proto::Request request;
    request.mutable_scan()->set_pin(pinned.scan().pin());
    return group_.Call(request);
  }
};

TEST_F(PinTest, NobodyIsAnsweredBetweenThePinAndItsConfirmationAndTheRowsAreThoseOfThePin) {
  const int leader = group_.WaitForLeader();
  const proto::Reply pinned = Pin();
  ASSERT_EQ(pinned.code(), proto::OK);
  const auto put = group_.Send(leader, PutRequest(1, 3, "a", "new"));
  group_.RunFor(100'000);
  EXPECT_FALSE(put->has_value());
  EXPECT_EQ(Confirm(pinned), proto::OK);
  EXPECT_TRUE(put->has_value());
  EXPECT_EQ(Confirm(pinned), proto::OK);  // it came twice
  const proto::Reply page = Read(pinned);
  ASSERT_EQ(page.scan().rows_size(), 2);
  EXPECT_EQ(page.scan().rows(0).value(), "old");
  EXPECT_EQ(Get(group_, "a"), "new");
}

TEST_F(PinTest, APinIsLostWithItsTimeAndWithItsLeader) {
  const proto::Reply late = Pin();
  group_.RunFor(kHoldUs + 100'000);
  EXPECT_EQ(Confirm(late), proto::SCAN_EXPIRED);
  const proto::Reply pinned = Pin();
  const int leader = group_.WaitForLeader();
  group_.Kill(leader);
  ASSERT_NE(group_.WaitForLeader(), leader);
  EXPECT_EQ(Confirm(pinned), proto::SCAN_EXPIRED);
}

TEST(PinLimitTest, APinForWhichThereIsNoRoomHoldsNothingBack) {
  NodeOptions options;
  options.scan_pins_max = 1;
  TestGroup group(options);
  const int leader = group.WaitForLeader();
  proto::Request pin;
  pin.mutable_pin_tablet()->set_step(proto::PinTablet::PIN);
  pin.mutable_pin_tablet()->set_hold_us(kHoldUs);
  const proto::Reply first = group.Call(pin);
  EXPECT_EQ(first.code(), proto::OK);
  proto::Request confirm;
  confirm.mutable_pin_tablet()->set_step(proto::PinTablet::CONFIRM);
  confirm.mutable_pin_tablet()->set_pin(first.scan().pin());
  EXPECT_EQ(group.Call(confirm).code(), proto::OK);
  const auto refused = group.Send(leader, pin);
  const auto put = group.Send(leader, PutRequest(1, 1, "a", "new"));
  group.RunFor(kHoldUs / 3);
  ASSERT_TRUE(refused->has_value());
  EXPECT_EQ((*refused)->code(), proto::UNAVAILABLE);
  EXPECT_TRUE(put->has_value());
}

}  // namespace
}  // namespace sut
