// What the driver for etcd says of snapshots, compared with what a real member makes of them.

#include <gtest/gtest.h>
#include <unistd.h>

#include <fstream>
#include <string>

#include "harness/driver/host/live_system.h"
#include "harness/driver/host/programs.h"
#include "harness/driver/systems/etcd/etcd_snapshot_file.h"

namespace holdfast::driver {
namespace {

constexpr uint32_t kPatienceMs = 60'000;

class EtcdDriverTest : public ::testing::Test {
 protected:
  void SetUp() override {
    if (!FindProgram("etcd").ok() || !FindProgram("etcdctl").ok()) GTEST_SKIP() << "etcd is not installed";
    LiveSystem::Options options;
    options.program = HOLDFAST_ETCD_DRIVER;
    options.guard_binary = HOLDFAST_GUARD_BINARY;
    options.nodes = 1;
    absl::StatusOr<std::unique_ptr<LiveSystem>> system = LiveSystem::Create(options);
    ASSERT_TRUE(system.ok()) << system.status();
    system_ = *std::move(system);
    const absl::Status started = system_->Start();
    ASSERT_TRUE(started.ok()) << started;
    Request connect;
    connect.mutable_connect()->set_session(1);
    connect.mutable_connect()->set_node(1);
    Ask(connect);
  }

  Answer Ask(Request request) {
    request.set_deadline_ms(kPatienceMs);
    const absl::StatusOr<Answer> answer = system_->Ask(request);
    EXPECT_TRUE(answer.ok()) << answer.status();
    return answer.value_or(Answer());
  }
  void Write(Op::Kind kind, const std::string& key, size_t bytes = 1) {
    Request request;
    request.mutable_invoke()->set_session(1);
    Op* op = request.mutable_invoke()->add_ops();
    op->set_op(kind);
    op->set_key(key);
    if (kind == Op::put) op->set_value(std::string(bytes, 'x'));
    Ask(request);
  }
  void Compact() {
    Request request;
    request.mutable_maintain()->set_node(1);
    request.mutable_maintain()->set_kind("compact");
    Ask(request);
  }
  // Returns the revision that the snapshot claims, after a restore of it that must have the same.
  int64_t SaveAndRestore() {
    const std::string path = system_->guard().directory() + "/snapshot-" + std::to_string(++snapshots_);
    Request save;
    save.mutable_snapshot()->set_node(1);
    save.mutable_snapshot()->set_path(path);
    const int64_t claimed = Ask(save).snapshot().revision();
    const absl::Status restored = system_->Restore(path, kPatienceMs);
    EXPECT_TRUE(restored.ok()) << restored;
    Request scan;
    scan.mutable_scan()->set_node(1);
    EXPECT_EQ(Ask(scan).scan().revision(), claimed);
    return claimed;
  }

  std::unique_ptr<LiveSystem> system_;
  int snapshots_ = 0;
};

TEST_F(EtcdDriverTest, ASnapshotHasTheRevisionOfTheStateThatItHolds) {
  EXPECT_EQ(SaveAndRestore(), 1) << "nothing was written";
}

TEST_F(EtcdDriverTest, ACompactionDoesNotLowerTheRevisionOfASnapshot) {
  Write(Op::put, "a");
  Write(Op::put, "b");
  Write(Op::delete_, "b");
  Compact();
  // `etcdctl snapshot status` says 2, since only the row `a` is left.
  EXPECT_EQ(SaveAndRestore(), 4);
}

TEST_F(EtcdDriverTest, TheRevisionIsFoundInATreeOfManyPages) {
  constexpr int kRows = 300;
  constexpr size_t kBytes = 9'000;  // more than a page
  for (int i = 0; i < kRows; ++i) Write(Op::put, "k" + std::to_string(i), kBytes);
  EXPECT_EQ(SaveAndRestore(), kRows + 1);
}

TEST(EtcdSnapshotFileTest, OtherFilesHaveNoRevision) {
  const std::string path = testing::TempDir() + "/no-snapshot-" + std::to_string(getpid());
  for (const std::string& content : {std::string(), std::string("text"), std::string(100'000, '\xff')}) {
    std::ofstream(path) << content;
    EXPECT_EQ(etcd::RevisionOfSnapshot(path), 0);
  }
  unlink(path.c_str());
  EXPECT_EQ(etcd::RevisionOfSnapshot("/no/such/file"), 0);
}

}  // namespace
}  // namespace holdfast::driver
