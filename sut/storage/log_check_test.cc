// Properties of a store whose write-ahead log has a record of a type that only recycled logs have.

#include "sut/storage/log_check.h"

#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>

#include "gtest/gtest.h"
#include "rocksdb/db.h"
#include "sut/storage/rocksdb_calls.h"
#include "sut/storage/rocksdb_options.h"
#include "sut/storage/testing/test_disk.h"

namespace sut {
namespace {

class LogCheckTest : public testing::Test {
 protected:
  // The log gets three records. The first is so long that it lies in two blocks.
  void SetUp() override {
    const absl::StatusOr<OpenedStore> store = OpenStore(options_, directory_);
    ASSERT_TRUE(store.ok()) << store.status();
    ASSERT_TRUE(store->db->Put({}, "a", std::string(40'000, kRecycledType)).ok());
    ASSERT_TRUE(store->db->Put({}, "b", "1").ok());
    for (const auto& entry : std::filesystem::directory_iterator(directory_)) {
      if (entry.path().extension() == ".log") log_ = entry.path();
    }
    ASSERT_TRUE(store->db->FlushWAL(/*sync=*/false).ok());
    last_type_at_ = std::filesystem::file_size(log_) + 6;
    ASSERT_TRUE(store->db->Put({}, "c", "2").ok());
  }

  void DamageLastType() const {
    std::fstream(log_, std::ios::in | std::ios::out)
        .seekp(static_cast<std::streamoff>(last_type_at_))
        .put(kRecycledType);
  }

  std::string ReadChecked(size_t piece) const {
    std::unique_ptr<rocksdb::FSSequentialFile> file;
    EXPECT_TRUE(rocksdb::FileSystem::Default()->NewSequentialFile(log_, {}, &file, nullptr).ok());
    file = WithLogCheck(std::move(file));
    std::string bytes;
    std::string scratch(piece, '\0');
    for (rocksdb::Slice read; file->Read(piece, {}, &read, scratch.data(), nullptr).ok() && !read.empty();) {
      bytes += read.ToStringView();
    }
    return bytes;
  }

  static constexpr char kRecycledType = 5;
  TestDisk disk_{TestDisk::Threads::kOwn};
  const std::string directory_ = disk_.root() + "/store";
  const rocksdb::Options options_ = LogStoreOptions(disk_.seam());
  std::string log_;
  uint64_t last_type_at_ = 0;
};

TEST_F(LogCheckTest, OnlyTheDamagedTypeIsChanged) {
  std::ifstream file(log_);
  std::string bytes(std::istreambuf_iterator<char>(file), {});
  EXPECT_EQ(ReadChecked(32768), bytes);
  DamageLastType();
  bytes[last_type_at_] = 0x7e;
  for (const size_t piece : {1, 5, 32768}) EXPECT_EQ(ReadChecked(piece), bytes) << piece;
}

TEST_F(LogCheckTest, TheStoreOpensWithTheRecordsBeforeTheDamage) {
  DamageLastType();
  const absl::StatusOr<OpenedStore> store = OpenStore(options_, directory_);
  ASSERT_TRUE(store.ok()) << store.status();
  EXPECT_EQ(store->db->GetLatestSequenceNumber(), 2U);
}

}  // namespace
}  // namespace sut
