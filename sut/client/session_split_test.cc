// A session follows a split, and does not call a write failed that the parent may have applied.

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "sut/client/testing/session_fixture.h"
#include "sut/tablet/partition.h"

namespace sut {
namespace {

constexpr char kLastOfLowerHalf[] = "e60077";
constexpr char kFirstOfUpperHalf[] = "e121917";

class SessionSplitTest : public FinalRefusalSessionTest {
 protected:
  void StartWrite(const std::vector<std::string>& keys) {
    proto::Request body;
    for (const std::string& key : keys) body.mutable_write()->add_mutations()->set_key(key);
    Start(body);
  }
  // The parent refuses the request, and the master names the children.
  void AnswerWithSplit(const RecordingTransport::Sent& sent) {
    Answer(sent, proto::TABLET_SPLIT);
    proto::Reply list;
    proto::TableInfo* table = list.mutable_tables()->add_tables();
    for (const size_t half : {0, 1}) {
      proto::TabletInfo* child = table->add_tablets();
      child->set_id(Bytes(ChildId(kTablet, half)));
      child->set_hash_begin(ChildRanges({})[half].begin);
      child->set_hash_end(ChildRanges({})[half].end);
      child->add_ancestors(Bytes(kTablet));
      child->add_replicas()->set_node(1);
    }
    Answer(transport_.TakeOne(), list);
  }
};

TEST_F(SessionSplitTest, AWriteGoesOnAtItsHeirUnderTheSameId) {
  StartWrite({kFirstOfUpperHalf});
  const auto first = transport_.TakeOne();
  AnswerWithSplit(first);
  time_.Advance(kPause);
  const auto second = transport_.TakeOne();
  EXPECT_EQ(second.request.tablet(), Bytes(ChildId(kTablet, 1)));
  EXPECT_EQ(second.request.id().sequence(), first.request.id().sequence());
  StartWrite({kLastOfLowerHalf});
  EXPECT_EQ(transport_.TakeOne().request.tablet(), Bytes(ChildId(kTablet, 0)));
}

TEST_F(SessionSplitTest, AWriteToBothHalvesFails) {
  StartWrite({kLastOfLowerHalf, kFirstOfUpperHalf});
  AnswerWithSplit(transport_.TakeOne());
  EXPECT_EQ(OnlyOutcome(), Outcome::kFail);
  EXPECT_EQ(results_[0].reply.code(), proto::TABLET_SPLIT);
}

TEST_F(SessionSplitTest, AWriteToBothHalvesIsInDoubtIfAnAttemptHadNoAnswer) {
  StartWrite({kLastOfLowerHalf, kFirstOfUpperHalf});
  transport_.TakeOne();
  time_.Advance(kAttempt);
  AnswerWithSplit(transport_.TakeOne());
  EXPECT_EQ(OnlyOutcome(), Outcome::kIndeterminate);
}

}  // namespace
}  // namespace sut
