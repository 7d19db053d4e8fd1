// Tells the rows of a tablet from those of its sibling, in files that both have inherited from their parent.
//
// Thread rule: none; the functions keep nothing.

#ifndef SUT_STORAGE_ROW_BOUNDS_H_
#define SUT_STORAGE_ROW_BOUNDS_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "sut/proto/storage.pb.h"
#include "sut/storage/tablet_store.h"

namespace sut {

// The rows whose hashes lie in [hash_begin, hash_end).
class RowBounds {
 public:
  RowBounds(uint32_t hash_begin, uint32_t hash_end);
  // Returns which rows in the files of a snapshot belong to it: all, unless it was narrowed.
  static RowBounds Of(const proto::SnapshotMetadata& metadata);

  // `key` is the key of a row in the store.
  bool contains(std::string_view key) const { return begin_ <= key && key < end_; }

  // Changes the batch so that no row outside of the bounds is left once the store has committed it.
  absl::Status RemoveOtherRows(const TabletStore& store, StoreBatch* batch) const;
  // Adds to the batch what takes such rows out of the records of past rows (past_rows.h).
  absl::Status RemoveOtherPastRows(const TabletStore& store, StoreBatch* batch) const;

 private:
  std::string begin_;
  std::string end_;
};

}  // namespace sut

#endif  // SUT_STORAGE_ROW_BOUNDS_H_
