#include "sut/storage/log_check.h"

#include <cstdint>
#include <cstring>
#include <span>
#include <utility>

namespace sut {
namespace {

constexpr uint64_t kBlockBytes = 32768;
constexpr uint64_t kLengthAt = 4;  // two bytes, the lower one first
constexpr uint64_t kTypeAt = 6;
constexpr uint64_t kHeaderBytes = 7;
// The types up to this one are those of whole records and their pieces. No option in rocksdb_options.h writes others.
constexpr uint8_t kLastPlainType = 4;
constexpr char kNoType = 0x7e;

class CheckedLog final : public rocksdb::FSSequentialFileOwnerWrapper {
 public:
  using FSSequentialFileOwnerWrapper::FSSequentialFileOwnerWrapper;

  rocksdb::IOStatus Read(size_t bytes, const rocksdb::IOOptions& options, rocksdb::Slice* result, char* scratch,
                         rocksdb::IODebugContext* debug) override {
    rocksdb::IOStatus status = target()->Read(bytes, options, result, scratch, debug);
    if (!status.ok() || result->empty()) return status;
    std::memmove(scratch, result->data(), result->size());
    *result = {scratch, result->size()};
    for (char& byte : std::span(scratch, result->size())) Check(byte);
    return status;
  }
  rocksdb::IOStatus Skip(uint64_t /*bytes*/) override {
    return rocksdb::IOStatus::NotSupported("a log is read from its beginning");
  }

 private:
  void Check(char& byte) {
    const uint64_t position = position_++;
    const uint64_t value = static_cast<uint8_t>(byte);
    if (position == header_ + kLengthAt) length_ = value;
    if (position == header_ + kLengthAt + 1) length_ |= value << 8U;
    if (position != header_ + kTypeAt) return;
    if (value > kLastPlainType) byte = kNoType;
    // No record crosses the end of its block, and a rest that is too short for a header is padding.
    const uint64_t next_block = (header_ / kBlockBytes + 1) * kBlockBytes;
    header_ += kHeaderBytes + length_;
    if (header_ + kHeaderBytes > next_block) header_ = next_block;
  }

  uint64_t position_ = 0;  // of the next byte
  uint64_t header_ = 0;    // the position of the first header that was not read to its end
  uint64_t length_ = 0;
};

}  // namespace

bool IsLogFile(std::string_view path) {
  return path.ends_with(".log") || path.substr(path.rfind('/') + 1).starts_with("MANIFEST-");
}

std::unique_ptr<rocksdb::FSSequentialFile> WithLogCheck(std::unique_ptr<rocksdb::FSSequentialFile> file) {
  return std::make_unique<CheckedLog>(std::move(file));
}

}  // namespace sut
