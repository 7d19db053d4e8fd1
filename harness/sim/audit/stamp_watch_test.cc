// Each rule of stamps rejects a case, and accepts the nearest one that is legal.

#include "harness/sim/audit/stamp_watch.h"

#include <gtest/gtest.h>

#include <string>

#include "google/protobuf/text_format.h"

namespace holdfast::sim {
namespace {

// One client talks to one tablet. The methods return the code of the violation, or nothing.
class StampWatchTest : public testing::Test {
 protected:
  StampWatchTest() {
    request_.set_tablet("tablet..........");
    request_.mutable_id()->set_client("client..........");
  }

  // A new request arrives at a leader of term 1 that has yet to apply so many entries.
  void Send(uint64_t unapplied = 0) {
    request_.mutable_id()->set_sequence(request_.id().sequence() + 1);
    Repeat(unapplied);
  }

  void Repeat(uint64_t unapplied = 0) {
    watch_.OnSent(request_);
    watch_.OnArrived(process_, request_, {{1}, {index_ + unapplied}});
  }

  std::string Apply(uint64_t stamp, const std::string& text = "write {}") {
    sut::proto::Command command;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &command));
    const std::string data = command.SerializeAsString();
    const sut::ApplyObserver::Applied applied{
        .tablet = *sut::IdFromBytes<sut::TabletId>(request_.tablet()),
        .replica = {1},
        .op = {{1}, {++index_}},
        .time = {stamp},
        .request = {*sut::IdFromBytes<sut::ClientId>(request_.id().client()), request_.id().sequence()},
        .data = &data,
        .is_command = true};
    logs_.OnEntry(applied);
    return CodeOf(watch_.OnApplied(process_, applied));
  }

  std::string Reply(uint64_t time, sut::OpId read) {
    sut::proto::Reply reply;
    *reply.mutable_id() = request_.id();
    reply.set_time(time);
    reply.mutable_op()->set_term(read.term.value);
    reply.mutable_op()->set_index(read.index.value);
    reply.mutable_get();
    return CodeOf(watch_.OnReplied(reply));
  }
  std::string Reply(uint64_t time) { return Reply(time, {{1}, {index_}}); }

  bool MustReadsWaitAfter(const std::string& snapshot_op) {
    Apply(1, "snapshot { " + snapshot_op + " }");
    Send(1);
    return Reply(2) == "stamps.read-overtakes";
  }

  static std::string CodeOf(const std::optional<check::Violation>& violation) {
    return violation ? violation->code : "";
  }

  TabletLogs logs_;
  const PlanIds ids_{plan::Plan()};
  StampWatch watch_{&ids_, &logs_};
  StampWatch::Process process_{{1}, 1};
  sut::proto::Request request_;
  uint64_t index_ = 0;
};

TEST_F(StampWatchTest, AWriteIsLaterThanWhatItsClientHadSeenBeforeTheFirstAttempt) {
  Send();
  EXPECT_EQ(Reply(100), "");
  Send();
  EXPECT_EQ(Apply(100), "stamps.before-cause");
  EXPECT_EQ(Reply(200), "");
  Repeat();
  EXPECT_EQ(Apply(101), "");
}

TEST_F(StampWatchTest, AReplyIsLaterThanWhatItTellsOf) {
  Send();
  Apply(100);
  Apply(200);
  EXPECT_EQ(Reply(200), "stamps.reply-too-early");
  EXPECT_EQ(Reply(201), "");
  EXPECT_EQ(Reply(101, {{1}, {1}}), "");
}

TEST_F(StampWatchTest, ANodeMayForgetStampsWhenItStartsAgain) {
  Send();
  Apply(100);
  ++process_.incarnation;
  Repeat();
  EXPECT_EQ(Reply(50), "");
}

TEST_F(StampWatchTest, ReadsWaitWhileACutIsOpen) {
  EXPECT_FALSE(MustReadsWaitAfter("kind: CREATE snapshot: 'a'"));
  EXPECT_TRUE(MustReadsWaitAfter("kind: CUT snapshot: 'b' cut: 2"));
  EXPECT_TRUE(MustReadsWaitAfter("kind: CREATE snapshot: 'b' cut: 1"));
  EXPECT_FALSE(MustReadsWaitAfter("kind: CREATE snapshot: 'b' cut: 2"));
  EXPECT_FALSE(MustReadsWaitAfter("kind: CUT snapshot: 'b' cut: 3"));
  EXPECT_TRUE(MustReadsWaitAfter("kind: CUT snapshot: 'c' cut: 1"));
  EXPECT_FALSE(MustReadsWaitAfter("kind: RESTORE snapshot: 'a'"));
  EXPECT_FALSE(MustReadsWaitAfter("kind: CREATE snapshot: 'c' cut: 1 history_from: 1"));
}

TEST_F(StampWatchTest, ReadsWaitWhileHistoryIsKept) {
  EXPECT_TRUE(MustReadsWaitAfter("kind: CUT snapshot: 'a' cut: 1"));
  EXPECT_TRUE(MustReadsWaitAfter("kind: CREATE snapshot: 'a' cut: 1 history_from: 1"));
  EXPECT_TRUE(MustReadsWaitAfter("kind: RESTORE snapshot: 'a'"));
  EXPECT_EQ(Reply(2, {{1}, {index_ + 1}}), "");
  EXPECT_EQ(Reply(2, {{2}, {index_}}), "");
  EXPECT_FALSE(MustReadsWaitAfter("kind: DROP snapshot: 'a'"));
}

}  // namespace
}  // namespace holdfast::sim
