#include "sut/storage/row_bounds.h"

#include <algorithm>
#include <utility>

namespace sut {
namespace {

// The key of a row begins with two bytes of its hash.
constexpr uint32_t kHashesInKeys = 1 << 16;

std::string FirstKeyOf(uint32_t hash) {
  if (hash >= kHashesInKeys) return KeySpaceRange(KeySpace::kRow).second;
  return StoreKey(KeySpace::kRow, std::string{static_cast<char>(hash >> 8), static_cast<char>(hash)});
}

}  // namespace

RowBounds::RowBounds(uint32_t hash_begin, uint32_t hash_end)
    : begin_(FirstKeyOf(hash_begin)), end_(FirstKeyOf(hash_end)) {}

RowBounds RowBounds::Of(const proto::SnapshotMetadata& metadata) {
  return metadata.narrowed() ? RowBounds(metadata.hash_begin(), metadata.hash_end()) : RowBounds(0, kHashesInKeys);
}

absl::Status RowBounds::RemoveOtherRows(const TabletStore& store, StoreBatch* batch) const {
  for (StoreBatch::Change& change : batch->TakeChanges()) {
    const bool is_row = change.key.front() == static_cast<char>(KeySpace::kRow);
    if (!is_row || contains(change.key)) batch->Add(std::move(change));
  }
  const auto remove = [&](const std::string& from, const std::string& to) {
    if (from == to) return absl::OkStatus();
    return store.Latest().Scan(from, to, [batch](std::string_view key, std::string_view) {
      batch->Delete(std::string(key));
      return true;
    });
  };
  const absl::Status below = remove(FirstKeyOf(0), begin_);
  return below.ok() ? remove(end_, FirstKeyOf(kHashesInKeys)) : below;
}

absl::Status RowBounds::RemoveOtherPastRows(const TabletStore& store, StoreBatch* batch) const {
  const auto [begin, end] = KeySpaceRange(KeySpace::kPastRows);
  bool parsed = true;
  absl::Status read = store.Latest().Scan(begin, end, [&](std::string_view key, std::string_view value) {
    proto::PastRowsRecord record;
    parsed = record.ParseFromArray(value.data(), static_cast<int>(value.size()));
    auto& rows = *record.mutable_rows();
    rows.erase(std::remove_if(rows.begin(), rows.end(), [this](const auto& row) { return !contains(row.key()); }),
               rows.end());
    // A record that has become empty stays, since the child's clock must not fall behind its time.
    batch->Put(std::string(key), record.SerializeAsString());
    return parsed;
  });
  return parsed ? read : absl::DataLossError("a record of past rows does not parse");
}

}  // namespace sut
