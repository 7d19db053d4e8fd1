#define FUSE_USE_VERSION 312

#include "harness/process/disk/mirror.h"

#include <fcntl.h>
#include <fuse_lowlevel.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstring>
#include <system_error>
#include <utility>
#include <vector>

#include "harness/process/disk/callers.h"
#include "harness/process/disk/newer_requests.h"
#include "harness/process/disk/path_shape.h"
#include "harness/process/disk/requests.h"

namespace holdfast::process::disk {
namespace {

int OpenFolder(const std::string& path, int flags) {
  const int file = open(path.c_str(), flags | O_DIRECTORY | O_CLOEXEC);
  if (file < 0) throw std::system_error(errno, std::generic_category(), path);
  return file;
}

}  // namespace

Mirror::Mirror(Model model, const std::string& directory, const std::string& removed)
    : model_(model),
      directory_(directory),
      removed_(OpenFolder(removed, O_RDONLY)),
      journal_(model, removed_, std::chrono::steady_clock::now),
      root_(RootOf(OpenFolder(directory, O_PATH))),
      armed_(model, root_->path()) {}

InodePtr Mirror::RootOf(int file) {
  struct stat found;
  return InodeOf(file, fstatat(file, "", &found, AT_EMPTY_PATH) == 0 ? found.st_ino : 0);
}

Mirror::~Mirror() {
  Unmount();
  journal_.SyncAll();  // Nothing comes back any more.
  close(removed_);
}

bool Mirror::Mount() {
  // As root; the kernel checks permissions by owners and modes, as everywhere.
  const char* words[] = {"holdfast-disk", "-o", "allow_other,default_permissions,dev,suid,fsname=holdfast-disk"};
  fuse_args arguments = FUSE_ARGS_INIT(std::size(words), const_cast<char**>(words));
  session_ = fuse_session_new(&arguments, &MirrorRequests(), sizeof(fuse_lowlevel_ops), this);
  fuse_opt_free_args(&arguments);
  if (session_ == nullptr) return false;
  if (fuse_session_mount(session_, directory_.c_str()) != 0) {
    fuse_session_destroy(std::exchange(session_, nullptr));
    return false;
  }
  TranslateNewerRequests(session_);
  loop_ = std::thread([this] {
    fuse_loop_config* config = fuse_loop_cfg_create();
    constexpr unsigned kThreadsMax = 256;  // A slow operation keeps its thread.
    fuse_loop_cfg_set_max_threads(config, kThreadsMax);
    fuse_session_loop_mt(session_, config);
    fuse_loop_cfg_destroy(config);
  });
  return true;
}

void Mirror::Unmount() {
  if (session_ == nullptr) return;
  FailHeldSyncs();
  gate_.Release(CallFate::kDiskDead);
  // Whoever still has a file open there gets errors from now on. The connection ends, and with it the loop.
  int result = umount2(directory_.c_str(), MNT_FORCE | MNT_DETACH);
  // Older kernels refuse MNT_FORCE in a user namespace. The connection then ends when the last file is closed.
  if (result != 0 && errno == EPERM) result = umount2(directory_.c_str(), MNT_DETACH);
  if (result != 0 && errno != EINVAL) std::perror(directory_.c_str());
  fuse_session_exit(session_);
  loop_.join();
  fuse_session_unmount(session_);  // Only this call frees the library's copy of the path.
  fuse_session_destroy(std::exchange(session_, nullptr));
  const std::lock_guard lock(mutex_);
  handles_.clear();
  known_.clear();
}

void Mirror::SyncAll() {
  const std::lock_guard lock(mutex_);
  journal_.SyncAll();
}

void Mirror::HoldSyncs() {
  constexpr std::chrono::milliseconds kMoment{60};
  std::unique_lock lock(mutex_);
  syncs_ = Syncs::kHeld;
  syncs_changed_.notify_all();
  syncs_changed_.wait_for(lock, kMoment, [this] { return has_held_sync_; });
}

void Mirror::FailHeldSyncs() {
  const std::lock_guard lock(mutex_);
  if (syncs_ == Syncs::kHeld) syncs_ = Syncs::kFail;
  syncs_changed_.notify_all();
}

bool Mirror::SetTrap(const CallKind& kind, uint64_t nth) {
  if (!gate_.SetTrap(kind, 0)) return false;
  if (kind.operation == faults::DiskOperation::kOpen || kind.operation == faults::DiskOperation::kRead) DropCache();
  return gate_.SetTrap(kind, nth);
}

bool Mirror::Release(CallFate fate) {
  if (fate == CallFate::kDiskFull && !filling_) {
    filling_ = armed_.Arm({.effect = faults::DiskEffect::kNoSpace, .times = faults::DiskFault::kAlways});
  }
  return gate_.Release(fate);
}

void Mirror::Heal() {
  const std::optional<uint64_t> filling = std::exchange(filling_, std::nullopt);
  if (filling) armed_.Disarm(*filling);
  gate_.Heal();
  {
    const std::lock_guard lock(mutex_);
    failed_late_.clear();
  }
  if (filling) DropCache();  // The bytes of a failed write stay there for a moment.
}

std::string Mirror::PathOf(const Inode& inode, const char* name) const {
  return (name == nullptr ? inode.name() : inode.name() / name).lexically_relative(directory_);
}

CallGate::Passage Mirror::Admit(pid_t thread, faults::DiskOperation operation, Subject subject, uint64_t offset,
                                bool is_short) {
  if (!gate_.is_watching()) return CallGate::Passage::kGoOn;
  std::unique_lock lock(mutex_);
  const InodePtr inode = Find(subject.node);
  std::string path = PathOf(*inode, subject.name);
  if (path.starts_with("../") || path.ends_with(" (deleted)")) {
    const InodePtr directory = inode->linked_in.lock();
    path = directory != nullptr ? PathOf(*directory, inode->linked_as.c_str()) : "(no name)";
  }
  lock.unlock();
  const Caller caller = armed_.Spares(thread) ? Caller{} : CallerOf(thread);
  return gate_.Pass(thread, {caller.process, {caller.program, operation, ShapeOf(path), is_short}, path, offset},
                    inode);
}

std::optional<faults::DiskFaultSet::Strike> Mirror::Meet(pid_t thread, Demand demand, Subject subject, Subject target) {
  if (armed_.is_idle()) return std::nullopt;
  std::unique_lock lock(mutex_);
  const InodePtr inode = Find(subject.node);
  const std::string path = PathOf(*inode, subject.name);
  std::string other;
  if (target.node != 0) {
    other = PathOf(*Find(target.node), target.name);
  } else if (const InodePtr directory = inode->linked_in.lock()) {
    // The kernel does not say by which of its names a file is used.
    other = PathOf(*directory, inode->linked_as.c_str());
  }
  const auto strike = armed_.Meet(thread, {demand.operation, path, other, demand.needs_room, demand.has_data});
  if (!strike || strike->effect != faults::DiskEffect::kLatency) return strike;
  syncs_changed_.wait_for(lock, std::chrono::microseconds(strike->latency_us),
                          [this] { return syncs_ != Syncs::kPass; });
  return std::nullopt;
}

void Mirror::DropCache() {
  if (gate_.MayHold()) return;
  std::vector<uint64_t> nodes;
  {
    const std::lock_guard lock(mutex_);
    for (const auto& [node, known] : known_) nodes.push_back(node);
  }
  for (const uint64_t node : nodes) fuse_lowlevel_notify_inval_inode(session_, node, 0, 0);
}

bool Mirror::MaySync(const Inode& inode) {
  std::unique_lock lock(mutex_);
  if (syncs_ == Syncs::kPass || !journal_.HasUnsyncedData(inode)) return true;
  has_held_sync_ = true;
  syncs_changed_.notify_all();
  syncs_changed_.wait(lock, [this] { return syncs_ != Syncs::kHeld; });
  return false;
}

bool Mirror::LosePower(uint64_t salt) {
  Unmount();
  gate_.Revive();
  Heal();
  if (const int error = journal_.LosePower(salt, has_held_sync_); error != 0) {
    std::fprintf(stderr, "holdfast-disk: %s: playing a loss of power: %s\n", directory_.c_str(), std::strerror(error));
    return false;
  }
  syncs_ = Syncs::kPass;
  has_held_sync_ = false;
  return Mount();
}

bool Mirror::NotePaths() {
  Unmount();
  gate_.Revive();
  Heal();
  paths_.emplace();
  return Mount();
}

void Mirror::Unlist(const std::string& name) {
  const std::lock_guard lock(mutex_);
  unlisted_.insert(name);
}

PathsSeen Mirror::TakePaths() {
  const std::lock_guard lock(mutex_);
  return std::exchange(paths_, std::nullopt).value_or(PathsSeen());
}

InodePtr Mirror::InodeOf(int file, uint64_t number) {
  std::weak_ptr<Inode>& known = inodes_[number];
  if (InodePtr inode = known.lock()) {
    close(file);
    return inode;
  }
  auto inode = std::make_shared<Inode>(file, number);
  known = inode;
  return inode;
}

InodePtr Mirror::Find(uint64_t node) { return node == FUSE_ROOT_ID ? root_ : known_.at(node).inode; }

void Mirror::Forget(uint64_t node, uint64_t lookups) {
  const std::lock_guard lock(mutex_);
  const auto known = known_.find(node);
  if (known == known_.end()) return;
  known->second.lookups -= lookups;
  if (known->second.lookups > 0) return;
  const InodePtr inode = std::move(known->second.inode);
  known_.erase(known);
  if (inode.use_count() == 1) inodes_.erase(node);
}

}  // namespace holdfast::process::disk
