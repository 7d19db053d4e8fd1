#include "sut/tablet/store_maintenance.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sut/base/prng.h"
#include "sut/storage/directory.h"

namespace sut {
namespace {

constexpr int64_t kPauseUs = 1'000'000;

absl::Status RemoveAllGenerationsBut(const StorageSeam& storage, const std::string& directory,
                                     const std::string& live) {
  auto names = ListDirectory(storage, directory);
  if (!names.ok()) return names.status();
  for (const std::string& name : *names) {
    if (name == live) continue;
    if (absl::Status status = RemoveTree(storage, absl::StrCat(directory, "/", name)); !status.ok()) return status;
  }
  return absl::OkStatus();
}

}  // namespace

void StoreMaintenance::StartDue() {
  if (running_ || barrier_.is_running() || state_.retiring) return;
  const auto identity = [this] {
    return LogicalIdentity{Mix({0x6d61696e, state_.tablet.hi, state_.tablet.lo, state_.applied.index.value})};
  };
  if (state_.store->flush_due() || flush_wanted_) {
    flush_wanted_ = false;
    return Flush(identity());
  }
  if (is_truncation_due()) CompactLog();
  if (IsMeasureDue()) return Measure(identity());
  if (!compaction_wanted_ && !state_.old_generations) return;
  if (state_.NowUs() < pause_until_us_) return;
  if (std::exchange(compaction_wanted_, false)) return Compact(identity());
  if (std::exchange(state_.old_generations, false)) RemoveOldGenerations();
}

bool StoreMaintenance::is_truncation_due() const {
  if (state_.options().bugs.has(Bug::kLogNeverTruncated)) return false;
  // Snapshots flush the store as well, perhaps so often that no flush is ever due here. And what was kept for a
  // follower can go when it has got its store.
  const bool has_flushed =
      state_.store->flushed_applied().index.value >= compacted_at_.value + state_.options().flush_after_entries;
  return has_flushed || (was_needed_ && !oldest_needed_());
}

void StoreMaintenance::Run(LogicalIdentity identity, Step step, std::function<void(absl::Status)> finish) {
  running_ = true;
  RunSequence(state_.context.seams->worker, identity, {std::move(step)},
              [this, finish = std::move(finish)](absl::Status status) {
                running_ = false;
                if (!status.ok()) pause_until_us_ = state_.NowUs() + kPauseUs;
                finish(std::move(status));
                host_.Pump();
              });
}

void StoreMaintenance::Flush(LogicalIdentity identity) {
  Run(identity, barrier_.FlushStep(), [this](absl::Status status) {
    if (!status.ok()) return host_.Fatal(absl::StrCat("the row store can't be flushed: ", status.message()));
    state_.Hit(Probe::kStoreFlushed);
    CompactLog();
    compaction_wanted_ = compaction_wanted_ || state_.store->file_count() >= state_.options().compact_after_files;
  });
}

void StoreMaintenance::Compact(LogicalIdentity identity) {
  Run(
      identity, [store = state_.store] { return store->Compact(); },
      [this](absl::Status status) {
        if (const absl::Status failure = state_.store->failure(); !failure.ok()) {
          return host_.Fatal(absl::StrCat("the row store can't be written after a merge: ", failure.message()));
        }
        compaction_wanted_ = compaction_wanted_ || !status.ok();
      });
}

Index StoreMaintenance::LastUnneeded() const {
  const Index flushed = state_.store->flushed_applied().index;
  const std::vector<raft::Entry>& log = state_.raft->log();
  uint64_t entries = 0;
  uint64_t bytes = 0;
  for (auto entry = log.rbegin(); entry != log.rend(); ++entry) {
    if (entry->op.index > flushed) continue;
    bytes += entry->data.size();
    if (++entries > state_.options().log_retention_entries || bytes > state_.options().log_retention_bytes) {
      return entry->op.index;
    }
  }
  return Index{};
}

void StoreMaintenance::CompactLog() {
  compacted_at_ = state_.store->flushed_applied().index;
  uint64_t target = LastUnneeded().value;
  if (state_.options().bugs.has(Bug::kLogTruncatedToApplied)) target = state_.applied.index.value;
  const auto needed = oldest_needed_();
  was_needed_ = needed.has_value();
  if (needed) target = std::min(target, needed->value);
  if (target <= state_.raft->status().start.last.index.value) return;
  state_.raft->Compact(Index{target});
  const absl::Status compacted = state_.context.log_store->Compact(state_.tablet, state_.raft->status().start);
  if (!compacted.ok()) {
    return host_.Fatal(absl::StrCat("the Raft log can't be compacted: ", compacted.message()));
  }
  state_.Hit(Probe::kLogCompacted);
}

void StoreMaintenance::RemoveOldGenerations() {
  Run(
      LogicalIdentity{Mix({0x67656e73, state_.tablet.hi, state_.tablet.lo, state_.record.generation()})},
      [storage = state_.storage(), directory = state_.layout.live(), live = absl::StrCat(state_.record.generation())] {
        return RemoveAllGenerationsBut(storage, directory, live);
      },
      [this](absl::Status status) { state_.old_generations = state_.old_generations || !status.ok(); });
}

bool StoreMaintenance::MaySplit() const {
  return state_.options().split_after_bytes > 0 && state_.is_leader() && state_.tablet != kMasterTablet &&
         !state_.markers.sealed() && !state_.markers.closed() &&
         state_.record.hash_end() - state_.record.hash_begin() >= 2 * state_.options().split_hashes_min;
}

bool StoreMaintenance::is_oversized() const { return MaySplit() && size_.bytes >= state_.options().split_after_bytes; }

bool StoreMaintenance::IsMeasureDue() const {
  if (!MaySplit() || state_.NowUs() < pause_until_us_) return false;
  if (size_.generation != state_.record.generation()) return true;
  // The rows grow by no more than what is applied. A tablet near its limit is not read again for every entry.
  const uint64_t limit = state_.options().split_after_bytes;
  const uint64_t growth = state_.applied_bytes - size_.applied_bytes;
  return size_.bytes + growth >= limit && growth > limit / 4;
}

// The rows themselves are counted. Table files also hold older versions of them, and those of a sibling.
void StoreMaintenance::Measure(LogicalIdentity identity) {
  const auto size = std::make_shared<Size>(Size{0, state_.record.generation(), state_.applied_bytes});
  const Step count = [store = state_.store, size, limit = state_.options().split_after_bytes] {
    const auto [begin, end] = KeySpaceRange(KeySpace::kRow);
    return store->Pin()->Scan(begin, end, [&](std::string_view key, std::string_view value) {
      size->bytes += key.size() + value.size();
      return size->bytes < limit;
    });
  };
  Run(identity, count, [this, size](const absl::Status& status) {
    if (status.ok()) size_ = *size;
  });
}

}  // namespace sut
