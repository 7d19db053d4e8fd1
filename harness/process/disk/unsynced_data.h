// What of one file's content a loss of power might undo: the blocks that were written since its last sync, each with
// what it held then.
//
// Fault model. Synced bytes never change. Of what was written, cut off or added since the last sync a loss of power
// leaves nothing, all, a first part, or any of the overwritten sectors; what was never on the disk before reads as
// zeros, never as garbage. The size lies between those that the file had. A sync that failed has lost hold of its
// blocks: they may be missing although the next sync succeeds, until they are written again. All of it can happen on
// ext4, XFS and Btrfs with their default options.
//
// Thread rule: the owner locks.

#ifndef HARNESS_PROCESS_DISK_UNSYNCED_DATA_H_
#define HARNESS_PROCESS_DISK_UNSYNCED_DATA_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace holdfast::process::disk {

class UnsyncedData {
 public:
  struct Range {
    uint64_t begin;
    uint64_t end;
  };
  // `file`, open for reading, is about to change in this range: by a write, or by a cut of all that lies behind
  // `range.begin`. If the file only grows, the range is empty. Returns 0 or an errno.
  int Keep(int file, Range range, bool cuts = false);
  // All that was written is durable, but for what an earlier sync has lost hold of.
  void Sync(uint64_t size);
  void FailSync();
  enum class Tearing : uint8_t {
    kAllLost,
    kAny,
    kWithHoles,   // Also what was appended may lack any sectors. On ext4 it does not: the size follows the data.
    kDuringSync,  // A sync writes from the front, so this most often leaves a first part.
    kInOrder,     // This leaves no holes.
  };
  // Gives `file` the durable content that a loss of power leaves; `draw` chooses it. Returns 0 or an errno.
  int LosePower(int file, uint64_t draw, Tearing tearing);

  // It was emptied since the last sync.
  bool was_emptied() const { return synced_size_.value_or(0) > 0 && smallest_size_ == 0; }
  bool is_durable() const { return !synced_size_.has_value(); }

 private:
  struct Block {
    std::string old;    // as it was synced; what lies behind the synced end is missing
    bool lost = false;  // a failed sync covered it, and it was not written since
  };

  std::optional<uint64_t> synced_size_;  // nullopt: the file is durable as it is
  uint64_t smallest_size_ = 0;           // since the last sync
  std::map<uint64_t, Block> blocks_;     // by number
};

}  // namespace holdfast::process::disk

#endif  // HARNESS_PROCESS_DISK_UNSYNCED_DATA_H_
