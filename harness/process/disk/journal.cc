#include "harness/process/disk/journal.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <iterator>
#include <utility>

#include "faults/name_changes.h"
#include "harness/process/disk/blocks.h"
#include "harness/process/disk/journaled_data.h"
#include "harness/process/disk/simulator_data.h"
#include "sut/base/prng.h"

namespace holdfast::process::disk {
namespace {

constexpr std::chrono::seconds kCommitAfter{5};
constexpr std::chrono::seconds kWriteBackAfter{30};

// A sync writes from the front, so a loss during it most often leaves a first part.
PowerLoss::Fate ChooseFate(uint64_t draw, bool during_sync) {
  using Fate = PowerLoss::Fate;
  if (during_sync && sut::Mix({draw, 5}) % 2 == 0) return Fate::kFirstPartKept;
  return static_cast<Fate>(sut::Below(sut::Mix({draw, 1}), static_cast<uint64_t>(Fate::kCount)));
}

// ext4 writes a file back at its close if it was emptied (ext4_release_file). XFS does so after any truncation that
// does not make it longer, unless it was empty already (xfs_setattr_size, xfs_file_release).
bool IsWrittenBackAtClose(Model model, int file, const DataChange& change) {
  if (change.kind != DataChange::Kind::kResize) return false;
  if (model != Model::kXfs) return change.end == 0;
  uint64_t size = 0;
  return SizeOf(file, &size) == 0 && size > 0 && change.end <= size;
}

}  // namespace

Journal::Journal(Model model, int removed, std::function<Time()> now)
    : model_(model), now_(std::move(now)), names_(removed), opened_(now_()) {}

int Journal::Rename(const Place& source, const Place& target, const InodePtr& moved, const InodePtr& replaced) {
  if (model_ == Model::kExt4 && replaced != nullptr) WriteBack(*moved);
  return names_.Rename(source, target, moved, replaced, NextMoment());
}

int Journal::ChangeData(const InodePtr& inode, int file, const DataChange& change) {
  const uint64_t moment = NextMoment();
  if (IsWrittenBackAtClose(model_, file, change)) ++inode->truncated;
  if (!files_.contains(inode->number)) {
    uint64_t size = 0;
    if (const int error = SizeOf(file, &size)) return error;
    std::unique_ptr<UnsyncedData> data;
    if (model_ != Model::kSimulator) {
      data = std::make_unique<JournaledData>(model_, size);
    } else {
      data = std::make_unique<SimulatorData>(size, faults::IsOrderedFile(inode->name().filename().string()));
    }
    files_[inode->number] = {inode, std::move(data), now_(), next_place_++};
  }
  return files_.at(inode->number).data->Change(file, change, moment);
}

void Journal::WriteBack(const Inode& inode) {
  const uint64_t moment = NextMoment();
  const auto file = files_.find(inode.number);
  if (file == files_.end()) return;
  file->second.data->WriteBack(moment);
  file->second.since = now_();
  if (file->second.data->is_durable()) files_.erase(file);
}

void Journal::Sync(const Inode& inode) {
  WriteBack(inode);
  model_ != Model::kSimulator ? Commit() : names_.SyncDirectory(inode);
}

void Journal::FailSync(const Inode& inode) {
  CommitIfDue();
  if (const auto file = files_.find(inode.number); file != files_.end()) file->second.data->FailSync();
}

void Journal::SyncAll() {
  for (auto& [number, file] : files_) file.data->WriteBack(moment_);
  Commit();
}

uint64_t Journal::NextMoment() {
  CommitIfDue();
  if (moment_ == committed_) opened_ = now_();
  return ++moment_;
}

void Journal::CommitIfDue() {
  if (model_ != Model::kSimulator && now_() >= opened_ + kCommitAfter) Commit();
}

void Journal::Commit() {
  opened_ = now_();
  for (auto at = files_.begin(); at != files_.end();) {
    const File& file = at->second;
    if (opened_ >= file.since + kWriteBackAfter) file.data->WriteBack(moment_);
    file.data->Commit();
    at = file.data->is_durable() ? files_.erase(at) : std::next(at);
  }
  names_.SyncAll();
  committed_ = earliest_ = moment_;
}

// Often the journal keeps nothing more, or all. A sync is about to commit all.
uint64_t Journal::ChooseMoment(uint64_t draw, bool during_sync) const {
  const uint64_t kind = sut::Below(sut::Mix({draw, 1}), 4);
  if (kind == 3) return earliest_ + sut::Below(sut::Mix({draw, 2}), moment_ - earliest_ + 1);
  return kind < (during_sync ? 1U : 2U) ? earliest_ : moment_;
}

int Journal::LosePower(uint64_t salt, bool during_sync) {
  CommitIfDue();
  const bool is_journaled = model_ != Model::kSimulator;
  const uint64_t moment = ChooseMoment(sut::Mix({salt, 1}), during_sync);
  if (const int error = is_journaled ? names_.KeepUntil(moment) : names_.KeepSome(sut::Mix({salt, 1}))) return error;
  // Often the power goes before anything unsynced was written, unless a sync was at it.
  const bool all_lost = !during_sync && sut::Mix({salt, 2}) % 2 == 0;
  next_place_ = 0;
  for (const auto& [number, unsynced] : std::exchange(files_, {})) {
    PowerLoss loss{.moment = moment, .draw = sut::Mix({salt, 3, unsynced.place})};
    if (!all_lost) loss.fate = ChooseFate(loss.draw, during_sync && is_journaled);
    const int file = open(unsynced.inode->path().c_str(), O_RDWR | O_CLOEXEC);
    if (file < 0) return errno;
    const int error = unsynced.data->LosePower(file, loss);
    close(file);
    if (error != 0) return error;
  }
  Commit();
  return 0;
}

}  // namespace holdfast::process::disk
