// Keeps RocksDB from reading a damaged write-ahead log or MANIFEST forever.
//
// Both are sequences of records, each with a header of a checksum, a length and a type (rocksdb, db/log_format.h).
// RocksDB 9.10 looks at the type before the checksum. If damage has made it one of those that only recycled logs have,
// its reader parses the same header again and again: https://github.com/facebook/rocksdb/issues/13333. The stores of
// this project recycle no logs, so such a type is always damage. The torn end of a log after a power loss can have one.

#ifndef SUT_STORAGE_LOG_CHECK_H_
#define SUT_STORAGE_LOG_CHECK_H_

#include <memory>
#include <string_view>

#include "rocksdb/file_system.h"

namespace sut {

// Returns whether the path is that of a write-ahead log or of a MANIFEST.
bool IsLogFile(std::string_view path);

// Returns a file that reads as `file` does, but in which a record of a recycled log has a type that does not exist.
// RocksDB then takes it for what it is, a record with a wrong checksum. REQUIRES: nothing of `file` was read.
std::unique_ptr<rocksdb::FSSequentialFile> WithLogCheck(std::unique_ptr<rocksdb::FSSequentialFile> file);

}  // namespace sut

#endif  // SUT_STORAGE_LOG_CHECK_H_
