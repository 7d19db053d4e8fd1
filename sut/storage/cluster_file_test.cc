// Properties of the file that names a directory's cluster: durable before anything relies on it, and never mistaken.

#include "sut/storage/cluster_file.h"

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "sut/storage/directory.h"
#include "sut/storage/testing/test_disk.h"

namespace sut {
namespace {

constexpr ClusterId kOurs{1, 2};
constexpr ClusterId kTheirs{3, 4};

class ClusterFileTest : public testing::Test {
 protected:
  TestDisk disk_{TestDisk::Threads::kNone};
  const std::string directory_ = disk_.root() + "/node";
};

TEST_F(ClusterFileTest, ADirectoryBelongsToTheClusterThatClaimedItFirst) {
  EXPECT_TRUE(ReadClusterFile(disk_.seam(), directory_)->is_nil());
  EXPECT_TRUE(ClaimDirectory(disk_.seam(), directory_, kOurs).ok());
  EXPECT_EQ(*ReadClusterFile(disk_.seam(), directory_), kOurs);
  EXPECT_TRUE(ClaimDirectory(disk_.seam(), directory_, kOurs).ok());
  const absl::Status refused = ClaimDirectory(disk_.seam(), directory_, kTheirs);
  EXPECT_EQ(refused.code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_THAT(std::string(refused.message()),
              testing::AllOf(testing::HasSubstr(Hex(kOurs)), testing::HasSubstr(Hex(kTheirs))));
  EXPECT_EQ(*ReadClusterFile(disk_.seam(), directory_), kOurs);
}

TEST_F(ClusterFileTest, AClaimIsDurableOrHasNotHappenedWhereverItIsCutShort) {
  bool claimed = false;
  for (uint64_t mutations = 0; !claimed; ++mutations) {
    ASSERT_LT(mutations, 100u) << "no claim comes to its end";
    const std::string directory = absl::StrCat(directory_, mutations);
    disk_.DieAfter(mutations);
    claimed = ClaimDirectory(disk_.seam(), directory, kOurs).ok();
    disk_.Revive();
    const auto owner = ReadClusterFile(disk_.seam(), directory);
    ASSERT_TRUE(owner.ok()) << owner.status();
    EXPECT_TRUE(!claimed || *owner == kOurs);
    EXPECT_TRUE(ClaimDirectory(disk_.seam(), directory, owner->is_nil() ? kTheirs : kOurs).ok());
  }
}

TEST_F(ClusterFileTest, ADamagedFileIsTakenForNoCluster) {
  ASSERT_TRUE(ClaimDirectory(disk_.seam(), directory_, kOurs).ok());
  const std::string file = ClusterFile(directory_);
  const std::string sound = *ReadFile(disk_.seam(), file);
  std::vector<std::string> damaged = {"", "x", sound.substr(0, 10), sound.substr(0, 36), std::string(32, '0')};
  for (size_t i = 0; i < sound.size(); ++i) {
    damaged.push_back(sound);
    damaged.back()[i] ^= 1;
  }
  for (const std::string& text : damaged) {
    ASSERT_TRUE(WriteFile(disk_.seam(), file, text).ok());
    EXPECT_EQ(ReadClusterFile(disk_.seam(), directory_).status().code(), absl::StatusCode::kDataLoss) << text;
    EXPECT_EQ(ClaimDirectory(disk_.seam(), directory_, kOurs).code(), absl::StatusCode::kDataLoss) << text;
  }
}

TEST_F(ClusterFileTest, AnIdThatWasWrittenByHandNeedsNoChecksum) {
  ASSERT_TRUE(CreateDirectoryChain(disk_.seam(), directory_).ok());
  for (const char* end : {"", "\n", "\r\n"}) {
    ASSERT_TRUE(WriteFile(disk_.seam(), ClusterFile(directory_), Hex(kOurs) + end).ok());
    EXPECT_EQ(*ReadClusterFile(disk_.seam(), directory_), kOurs);
  }
}

}  // namespace
}  // namespace sut
