// Two known defects of etcd 3.4.23, brought about by hand-written sequences of requests to the driver: whatever shows a
// defect of etcd can be said in the driver protocol.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include "harness/driver/host/live_system.h"
#include "harness/driver/host/programs.h"

namespace holdfast::driver {
namespace {

constexpr char kVersion[] = "3.4.23";  // The second defect was corrected in 3.4.25.
constexpr uint32_t kPatienceMs = 60'000;

class KnownDefectsTest : public ::testing::Test {
 protected:
  void Start(uint32_t nodes, const std::map<std::string, std::string>& tuning) {
    if (!FindProgram("etcd").ok() || !FindProgram("etcdctl").ok()) GTEST_SKIP() << "etcd is not installed";
    LiveSystem::Options options;
    options.program = HOLDFAST_ETCD_DRIVER;
    options.guard_binary = HOLDFAST_GUARD_BINARY;
    options.nodes = nodes;
    options.tuning = tuning;
    absl::StatusOr<std::unique_ptr<LiveSystem>> system = LiveSystem::Create(options);
    ASSERT_TRUE(system.ok()) << system.status();
    system_ = *std::move(system);
    if (system_->description().version() != kVersion)
      GTEST_SKIP() << "this is etcd " << system_->description().version();
    const absl::Status started = system_->Start();
    ASSERT_TRUE(started.ok()) << started;
  }

  Answer Ask(Request request) {
    request.set_deadline_ms(kPatienceMs);
    const absl::StatusOr<Answer> answer = system_->Ask(request);
    EXPECT_TRUE(answer.ok()) << answer.status();
    return answer.value_or(Answer());
  }
  void Connect(uint32_t session, uint32_t node) {
    Request request;
    request.mutable_connect()->set_session(session);
    request.mutable_connect()->set_node(node);
    Ask(request);
  }
  static Request Put(uint32_t session, const std::string& key, const std::string& value) {
    Request request;
    request.mutable_invoke()->set_session(session);
    Op* op = request.mutable_invoke()->add_ops();
    op->set_op(Op::put);
    op->set_key(key);
    op->set_value(value);
    return request;
  }
  void RunUntil(const std::function<bool()>& is_done) {
    const auto end = std::chrono::steady_clock::now() + std::chrono::milliseconds(kPatienceMs);
    while (!is_done() && std::chrono::steady_clock::now() < end) system_->channel().Run(50);
  }

  std::unique_ptr<LiveSystem> system_;
};

TEST_F(KnownDefectsTest, ARestoreRemovesTheKeyThatIsNamedLikeAMembersId) {
  Start(1, {});
  if (IsSkipped() || HasFatalFailure()) return;
  Request request;
  request.mutable_shown();
  std::string id;
  const Answer shown = Ask(request);
  for (const ShownTexts::Text& text : shown.shown().texts()) {
    if (text.what() == "member id") id = text.text();
  }
  ASSERT_NE(id, "");
  Connect(1, 1);
  Ask(Put(1, id, "precious"));
  Ask(Put(1, "other", "x"));
  const std::string path = system_->guard().directory() + "/snapshot";
  request.mutable_snapshot()->set_node(1);
  request.mutable_snapshot()->set_path(path);
  Ask(request);
  const absl::Status restored = system_->Restore(path, kPatienceMs);
  ASSERT_TRUE(restored.ok()) << restored;
  request.mutable_scan()->set_node(1);
  std::vector<std::string> keys;
  const Answer scanned = Ask(request);
  for (const Row& row : scanned.scan().rows()) keys.push_back(row.key());
  EXPECT_THAT(keys, testing::ElementsAre("other")) << "the restore was ok, and " << id << " must be missing";
}

TEST_F(KnownDefectsTest, AWatchGoesBackInTimeWhenItsMemberCatchesUpByASnapshot) {
  Start(3, {{"snapshot-count", "100"}});
  if (IsSkipped() || HasFatalFailure()) return;
  Request request;
  request.mutable_leader();
  const uint32_t leader = Ask(request).leader().node();
  ASSERT_NE(leader, 0u);
  const uint32_t follower = leader % 3 + 1;
  std::vector<int64_t> revisions;
  bool answered = false;
  request.mutable_watch()->set_node(follower);
  request.mutable_watch()->set_key("k");
  request.mutable_watch()->set_to_key("l");
  system_->channel().Call(
      request, [&](const Answer& answer) { answered = answer.outcome() == Answer::ok; },
      [&](const Answer& news) {
        for (const WatchNews::Event& event : news.watch().events()) revisions.push_back(event.row().revision());
      });
  RunUntil([&] { return answered; });
  ASSERT_TRUE(answered);
  constexpr uint32_t kSessions = 16;
  for (uint32_t session = 1; session <= kSessions; ++session) Connect(session, leader);
  for (int i = 0; i < 5; ++i) Ask(Put(1, "k", std::to_string(i)));
  RunUntil([&] { return revisions.size() >= 5; });
  EXPECT_EQ(revisions.size(), 5u);
  system_->nodes().Pause(follower);
  // More than the leader keeps in its log for the follower.
  int left = 20'000;
  uint32_t open = 0;
  const std::function<void(uint32_t)> write = [&](uint32_t session) {
    if (left-- <= 0) return;
    ++open;
    system_->channel().Call(Put(session, "other", "x"), [&, session](const Answer&) {
      --open;
      write(session);
    });
  };
  for (uint32_t session = 1; session <= kSessions; ++session) write(session);
  while (open > 0) system_->channel().Run(100);
  Ask(Put(1, "k", "last"));
  system_->nodes().Resume(follower);
  RunUntil([&] { return !std::is_sorted(revisions.begin(), revisions.end()); });
  EXPECT_FALSE(std::is_sorted(revisions.begin(), revisions.end()))
      << "the watch saw " << testing::PrintToString(revisions) << ", and old events must come again";
}

}  // namespace
}  // namespace holdfast::driver
