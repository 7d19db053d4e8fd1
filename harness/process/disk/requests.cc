// This file is long because it has one short function for each request of the kernel, and they share their handles.

#define FUSE_USE_VERSION 312

#include "harness/process/disk/requests.h"

#include <dirent.h>
#include <fcntl.h>
#include <fuse_lowlevel.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstdio>
#include <memory>
#include <string>
#include <vector>

#include "harness/process/disk/blocks.h"
#include "harness/process/disk/callers.h"
#include "harness/process/disk/mirror.h"
#include "harness/process/disk/whole_sync.h"
#include "sut/base/prng.h"

namespace holdfast::process::disk {

namespace {

using faults::DiskEffect;
using faults::DiskOperation;
using Passage = CallGate::Passage;

// Everything changes through this file system, so that the kernel may remember what it was told.
constexpr double kRememberedSeconds = 3600;

template <typename Handle>
Handle* HandleOf(const fuse_file_info* info) {
  return reinterpret_cast<Handle*>(info->fh);
}

void Answer(fuse_req_t request, int error) { fuse_reply_err(request, error); }

int ErrorOfCall(ssize_t result) { return result < 0 ? errno : 0; }
int ErrorOf(DiskEffect effect) { return effect == DiskEffect::kIoError ? EIO : ENOSPC; }

int AttributesOf(const Inode& inode, struct stat* found) {
  if (fstatat(inode.file, "", found, AT_EMPTY_PATH) != 0) return errno;
  const uint32_t removed = inode.removed_names;
  found->st_nlink = S_ISDIR(found->st_mode) && removed > 0 ? 0 : found->st_nlink - removed;
  return 0;
}

}  // namespace

class Requests {
 public:
  struct OpenFile {
    OpenFile(InodePtr of, int opened) : inode(std::move(of)), file(opened) {}
    ~OpenFile() { close(file); }

    InodePtr inode;
    int file;
    std::atomic<uint64_t> written_until = 0;
    std::atomic<bool> is_dirty = false;  // It was written to since it was last synced or closed.
    // The fault that cut the last write short, or 0. Unless it is disarmed, the next write that needs room fails.
    std::atomic<uint64_t> fell_short = 0;
    uint64_t truncated = 0;  // as in the inode, when the file was last closed; the Mirror's mutex guards it
  };

  struct OpenDirectory {
    OpenDirectory(InodePtr of, DIR* opened) : inode(std::move(of)), entries(opened) {}
    ~OpenDirectory() { closedir(entries); }

    InodePtr inode;
    DIR* entries;
  };

  static Mirror& Self(fuse_req_t request) { return *static_cast<Mirror*>(fuse_req_userdata(request)); }

  static void Init(void*, fuse_conn_info* connection) {
    // An open that empties a file comes as two requests, and a new time is no reason to read a file again.
    connection->want &= ~static_cast<unsigned>(FUSE_CAP_ATOMIC_O_TRUNC | FUSE_CAP_AUTO_INVAL_DATA);
  }

  // Returns whether a fault makes the operation fail. Then the request is answered.
  static bool Fails(fuse_req_t request, DiskOperation operation, Mirror::Subject subject, Mirror::Subject target = {},
                    uint64_t offset = 0) {
    const Mirror::Subject counted = target.node != 0 ? target : subject;
    const Passage passage = Self(request).Admit(fuse_req_ctx(request)->pid, operation, counted, offset);
    if (passage != Passage::kGoOn) {
      Answer(request, passage == Passage::kStale ? ESTALE : EIO);
      return true;
    }
    const auto strike = Self(request).Meet(fuse_req_ctx(request)->pid, {operation}, subject, target);
    if (strike) Answer(request, ErrorOf(strike->effect));
    return strike.has_value();
  }

  // The same for a change that is not counted, and that only a frozen or dead disk stops.
  static bool IsStopped(fuse_req_t request) {
    const bool is_stopped = Self(request).gate_.PassChange(fuse_req_ctx(request)->pid) != Passage::kGoOn;
    if (is_stopped) Answer(request, EIO);
    return is_stopped;
  }

  // REQUIRES, as does GiveHandle: the Mirror's mutex is held.
  static void KeepHandle(fuse_req_t request, std::shared_ptr<void> handle, fuse_file_info* info) {
    info->fh = reinterpret_cast<uint64_t>(handle.get());
    Self(request).handles_.emplace(info->fh, std::move(handle));
  }

  static void GiveHandle(fuse_req_t request, const InodePtr& inode, int file, fuse_file_info* info) {
    KeepHandle(request, std::make_shared<OpenFile>(inode, file), info);
    info->keep_cache = Self(request).gate_.is_counting() ? 0 : 1;  // Reads from the cache could not be counted.
    info->direct_io = Self(request).model_ == Model::kSimulator ? 1 : 0;
  }

  // --- Names.

  // Answers with what has the name; counts as a look-up.
  static int Enter(Mirror& mirror, const InodePtr& parent, const char* name, fuse_entry_param* entry) {
    const Journal::Place place{parent, name};
    return Enter(mirror, openat(parent->file, name, O_PATH | O_NOFOLLOW | O_CLOEXEC), place, entry);
  }

  // The same for the result of an open with O_PATH, which it takes over.
  static int Enter(Mirror& mirror, int file, const Journal::Place& place, fuse_entry_param* entry) {
    *entry = {};
    entry->attr_timeout = entry->entry_timeout = kRememberedSeconds;
    if (file < 0) return errno;
    struct stat found;
    if (fstatat(file, "", &found, AT_EMPTY_PATH) != 0) {
      const int error = errno;
      close(file);
      return error;
    }
    const InodePtr inode = mirror.InodeOf(file, found.st_ino);
    if (S_ISREG(found.st_mode) && (found.st_nlink > 1 || inode->was_nameless)) {
      inode->linked_in = place.directory;
      inode->linked_as = place.name;
    }
    inode->was_nameless |= found.st_nlink == 0;
    Mirror::Known& known = mirror.known_[inode->number];
    known.inode = inode;
    ++known.lookups;
    entry->ino = inode->number;
    return AttributesOf(*inode, &entry->attr);
  }

  static void Lookup(fuse_req_t request, fuse_ino_t parent, const char* name) {
    Mirror& mirror = Self(request);
    std::lock_guard lock(mirror.mutex_);
    if (mirror.paths_) mirror.paths_->looked_up.insert(mirror.PathOf(*mirror.Find(parent), name));
    fuse_entry_param entry;
    const int error = Enter(mirror, mirror.Find(parent), name, &entry);
    if (error != 0 && error != ENOENT) return Answer(request, error);
    fuse_reply_entry(request, &entry);  // Inode 0: remember that there is nothing.
  }

  static void Forget(fuse_req_t request, fuse_ino_t node, uint64_t lookups) {
    Self(request).Forget(node, lookups);
    fuse_reply_none(request);
  }
  static void ForgetMany(fuse_req_t request, size_t count, fuse_forget_data* forgotten) {
    for (size_t i = 0; i < count; ++i) Self(request).Forget(forgotten[i].ino, forgotten[i].nlookup);
    fuse_reply_none(request);
  }

  // Returns the group of what the caller makes in this directory.
  static gid_t GroupIn(fuse_req_t request, const Inode& directory) {
    struct stat above;
    const bool takes_group = fstatat(directory.file, "", &above, AT_EMPTY_PATH) == 0 && (above.st_mode & S_ISGID) != 0;
    return takes_group ? above.st_gid : fuse_req_ctx(request)->gid;
  }

  // Makes something new with `make`, which gets the parent's open file, gives it to the caller, and enters it.
  template <typename Make>
  static int Add(fuse_req_t request, fuse_ino_t parent, const char* name, fuse_entry_param* entry, const Make& make) {
    Mirror& mirror = Self(request);
    const InodePtr directory = mirror.Find(parent);
    if (make(directory->file) < 0) return errno;
    const gid_t group = GroupIn(request, *directory);
    if (fchownat(directory->file, name, fuse_req_ctx(request)->uid, group, AT_SYMLINK_NOFOLLOW) != 0) return errno;
    const int error = Enter(mirror, directory, name, entry);
    if (error == 0) mirror.journal_.NoteAdded({directory, name}, mirror.Find(entry->ino));
    return error;
  }

  template <typename Make>
  static void AddAndAnswer(fuse_req_t request, fuse_ino_t parent, const char* name, const Make& make) {
    std::lock_guard lock(Self(request).mutex_);
    fuse_entry_param entry;
    const int error = Add(request, parent, name, &entry, make);
    error == 0 ? fuse_reply_entry(request, &entry) : fuse_reply_err(request, error);
  }

  static void MakeNode(fuse_req_t request, fuse_ino_t parent, const char* name, mode_t mode, dev_t device) {
    if (IsStopped(request)) return;
    AddAndAnswer(request, parent, name, [&](int directory) { return mknodat(directory, name, mode, device); });
  }
  static void MakeDirectory(fuse_req_t request, fuse_ino_t parent, const char* name, mode_t mode) {
    if (Fails(request, DiskOperation::kMakeDirectory, {parent, name})) return;
    AddAndAnswer(request, parent, name, [&](int directory) { return mkdirat(directory, name, mode); });
  }
  static void MakeSymlink(fuse_req_t request, const char* target, fuse_ino_t parent, const char* name) {
    if (IsStopped(request)) return;
    AddAndAnswer(request, parent, name, [&](int directory) { return symlinkat(target, directory, name); });
  }

  // Makes a file without a name (O_TMPFILE), gives it to the caller, and enters it.
  static int AddNameless(fuse_req_t request, fuse_ino_t parent, mode_t mode, fuse_entry_param* entry, int* file) {
    Mirror& mirror = Self(request);
    const InodePtr directory = mirror.Find(parent);
    *file = openat(directory->file, ".", O_RDWR | O_TMPFILE | O_CLOEXEC, mode);
    if (*file < 0 || fchown(*file, fuse_req_ctx(request)->uid, GroupIn(request, *directory)) != 0) return errno;
    const std::string path = "/proc/self/fd/" + std::to_string(*file);
    return Enter(mirror, open(path.c_str(), O_PATH | O_CLOEXEC), {}, entry);
  }

  static void Create(fuse_req_t request, fuse_ino_t parent, const char* name, mode_t mode, fuse_file_info* info) {
    const bool is_nameless = (info->flags & O_TMPFILE) == O_TMPFILE;
    if (Fails(request, DiskOperation::kCreate, {parent, is_nameless ? nullptr : name})) return;
    Mirror& mirror = Self(request);
    std::lock_guard lock(mirror.mutex_);
    int file = -1;
    fuse_entry_param entry;
    const auto make = [&](int directory) {
      return file = openat(directory, name, O_RDWR | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, mode);
    };
    const int error =
        is_nameless ? AddNameless(request, parent, mode, &entry, &file) : Add(request, parent, name, &entry, make);
    if (error != 0) {
      if (file >= 0) close(file);
      return Answer(request, error);
    }
    GiveHandle(request, mirror.Find(entry.ino), file, info);
    fuse_reply_create(request, &entry, info);
  }

  static void Link(fuse_req_t request, fuse_ino_t node, fuse_ino_t parent, const char* name) {
    if (Fails(request, DiskOperation::kLink, {node}, {parent, name})) return;
    Mirror& mirror = Self(request);
    std::lock_guard lock(mirror.mutex_);
    const InodePtr inode = mirror.Find(node);
    const InodePtr directory = mirror.Find(parent);
    if (linkat(AT_FDCWD, inode->path().c_str(), directory->file, name, AT_SYMLINK_FOLLOW) != 0) {
      return Answer(request, errno);
    }
    mirror.journal_.NoteAdded({directory, name}, inode);
    fuse_entry_param entry;
    const int error = Enter(mirror, directory, name, &entry);
    error == 0 ? fuse_reply_entry(request, &entry) : fuse_reply_err(request, error);
  }

  // Null if nothing has the name.
  static InodePtr InodeAt(Mirror& mirror, const Inode& directory, const char* name) {
    const int file = openat(directory.file, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    struct stat found;
    if (file < 0) return nullptr;
    if (fstatat(file, "", &found, AT_EMPTY_PATH) == 0) return mirror.InodeOf(file, found.st_ino);
    close(file);
    return nullptr;
  }

  template <DiskOperation kOperation>
  static void Remove(fuse_req_t request, fuse_ino_t parent, const char* name) {
    if (Fails(request, kOperation, {parent, name})) return;
    Mirror& mirror = Self(request);
    std::lock_guard lock(mirror.mutex_);
    const InodePtr directory = mirror.Find(parent);
    const InodePtr what = InodeAt(mirror, *directory, name);
    Answer(request, what == nullptr ? ENOENT : mirror.journal_.Remove({directory, name}, what));
  }

  static void Rename(fuse_req_t request, fuse_ino_t parent, const char* name, fuse_ino_t new_parent,
                     const char* new_name, unsigned flags) {
    if (Fails(request, DiskOperation::kRename, {parent, name}, {new_parent, new_name})) return;
    Mirror& mirror = Self(request);
    std::lock_guard lock(mirror.mutex_);
    const Journal::Place source{mirror.Find(parent), name};
    const Journal::Place target{mirror.Find(new_parent), new_name};
    const InodePtr moved = InodeAt(mirror, *source.directory, name);
    const InodePtr replaced = InodeAt(mirror, *target.directory, new_name);
    if (moved == nullptr) return Answer(request, ENOENT);
    if (flags == RENAME_EXCHANGE) {
      return Answer(request, replaced == nullptr ? ENOENT : mirror.journal_.Exchange(source, target));
    }
    if (flags == RENAME_NOREPLACE && replaced != nullptr) return Answer(request, EEXIST);
    if (flags != 0 && flags != RENAME_NOREPLACE) return Answer(request, EINVAL);
    Answer(request, moved == replaced ? 0 : mirror.journal_.Rename(source, target, moved, replaced));
  }

  static void ReadLink(fuse_req_t request, fuse_ino_t node) {
    char target[PATH_MAX + 1];
    const ssize_t length = readlinkat(Node(request, node)->file, "", target, PATH_MAX);
    if (length < 0) return Answer(request, errno);
    target[length] = '\0';
    fuse_reply_readlink(request, target);
  }

  static void OpenDir(fuse_req_t request, fuse_ino_t node, fuse_file_info* info) {
    const InodePtr inode = Node(request, node);
    DIR* const entries = opendir(inode->path().c_str());
    if (entries == nullptr) return Answer(request, errno);
    Mirror& mirror = Self(request);
    const std::lock_guard lock(mirror.mutex_);
    if (mirror.paths_) mirror.paths_->listed.insert(mirror.PathOf(*inode, nullptr));
    KeepHandle(request, std::make_shared<OpenDirectory>(inode, entries), info);
    fuse_reply_open(request, info);
  }

  static bool IsUnlisted(fuse_req_t request, const char* name) {
    const std::lock_guard lock(Self(request).mutex_);
    return Self(request).unlisted_.contains(name);
  }

  static void ReadDir(fuse_req_t request, fuse_ino_t node, size_t size, off_t offset, fuse_file_info* info) {
    DIR* const entries = HandleOf<OpenDirectory>(info)->entries;
    offset == 0 ? rewinddir(entries) : seekdir(entries, offset);
    std::vector<char> buffer(size);
    size_t used = 0;
    while (const dirent* entry = readdir(entries)) {
      if (node == FUSE_ROOT_ID && IsUnlisted(request, entry->d_name)) continue;
      struct stat found {};
      found.st_ino = entry->d_ino;
      found.st_mode = DTTOIF(entry->d_type);
      const size_t needed =
          fuse_add_direntry(request, buffer.data() + used, size - used, entry->d_name, &found, telldir(entries));
      if (needed > size - used) break;
      used += needed;
    }
    fuse_reply_buf(request, buffer.data(), used);
  }

  static void ReleaseDir(fuse_req_t request, fuse_ino_t, fuse_file_info* info) {
    const std::lock_guard lock(Self(request).mutex_);
    Self(request).handles_.erase(info->fh);
    Answer(request, 0);
  }

  // --- Attributes.

  static InodePtr Node(fuse_req_t request, fuse_ino_t node) {
    Mirror& mirror = Self(request);
    std::lock_guard lock(mirror.mutex_);
    return mirror.Find(node);
  }

  static void AnswerAttributes(fuse_req_t request, const Inode& inode) {
    struct stat found;
    const int error = AttributesOf(inode, &found);
    error == 0 ? fuse_reply_attr(request, &found, kRememberedSeconds) : fuse_reply_err(request, error);
  }
  static void GetAttributes(fuse_req_t request, fuse_ino_t node, fuse_file_info*) {
    AnswerAttributes(request, *Node(request, node));
  }

  static void NoteAttributes(fuse_req_t request) {
    const std::lock_guard lock(Self(request).mutex_);
    Self(request).journal_.NoteAttributes();
  }

  static void SetAttributes(fuse_req_t request, fuse_ino_t node, struct stat* wanted, int which, fuse_file_info*) {
    const InodePtr inode = Node(request, node);
    const std::string path = inode->path();
    if ((which & FUSE_SET_ATTR_SIZE) != 0) {
      const auto size = static_cast<uint64_t>(wanted->st_size);
      if (Fails(request, DiskOperation::kTruncate, {node}, {}, size)) return;
      if (const int error = SetSize(Self(request), inode, size); error != 0) return Answer(request, error);
    } else if (IsStopped(request)) {
      return;
    }
    if ((which & (FUSE_SET_ATTR_UID | FUSE_SET_ATTR_GID | FUSE_SET_ATTR_MODE)) != 0) NoteAttributes(request);
    if ((which & (FUSE_SET_ATTR_UID | FUSE_SET_ATTR_GID)) != 0) {
      const uid_t user = (which & FUSE_SET_ATTR_UID) != 0 ? wanted->st_uid : static_cast<uid_t>(-1);
      const gid_t group = (which & FUSE_SET_ATTR_GID) != 0 ? wanted->st_gid : static_cast<gid_t>(-1);
      if (fchownat(inode->file, "", user, group, AT_EMPTY_PATH) != 0) return Answer(request, errno);
    }
    if ((which & FUSE_SET_ATTR_MODE) != 0 && chmod(path.c_str(), wanted->st_mode) != 0) return Answer(request, errno);
    if ((which & (FUSE_SET_ATTR_ATIME | FUSE_SET_ATTR_MTIME)) != 0) {
      timespec times[2] = {{0, UTIME_OMIT}, {0, UTIME_OMIT}};
      if ((which & FUSE_SET_ATTR_ATIME) != 0) times[0] = wanted->st_atim;
      if ((which & FUSE_SET_ATTR_MTIME) != 0) times[1] = wanted->st_mtim;
      if ((which & FUSE_SET_ATTR_ATIME_NOW) != 0) times[0].tv_nsec = UTIME_NOW;
      if ((which & FUSE_SET_ATTR_MTIME_NOW) != 0) times[1].tv_nsec = UTIME_NOW;
      if (utimensat(inode->file, "", times, AT_EMPTY_PATH) != 0) return Answer(request, errno);
    }
    AnswerAttributes(request, *inode);
  }

  static void SetXattr(fuse_req_t request, fuse_ino_t node, const char* name, const char* value, size_t size,
                       int flags) {
    if (IsStopped(request)) return;
    NoteAttributes(request);
    Answer(request, ErrorOfCall(setxattr(Node(request, node)->path().c_str(), name, value, size, flags)));
  }
  static void RemoveXattr(fuse_req_t request, fuse_ino_t node, const char* name) {
    if (IsStopped(request)) return;
    NoteAttributes(request);
    Answer(request, ErrorOfCall(removexattr(Node(request, node)->path().c_str(), name)));
  }
  // `size` 0 asks how long the answer would be.
  template <typename Read>
  static void AnswerXattr(fuse_req_t request, size_t size, const Read& read) {
    std::vector<char> value(size);
    const ssize_t length = read(value.data());
    if (length < 0) return Answer(request, errno);
    const auto bytes = static_cast<size_t>(length);
    size == 0 ? fuse_reply_xattr(request, bytes) : fuse_reply_buf(request, value.data(), bytes);
  }
  static void GetXattr(fuse_req_t request, fuse_ino_t node, const char* name, size_t size) {
    if (std::string_view(name) == kWholeSyncAttribute) {
      if (IsStopped(request)) return;
      Self(request).SyncAll();
      const std::lock_guard lock(Self(request).mutex_);
      return Answer(request, std::exchange(Self(request).failed_late_, {}).empty() ? ENODATA : EIO);
    }
    const std::string path = Node(request, node)->path();
    AnswerXattr(request, size, [&](char* value) { return getxattr(path.c_str(), name, value, size); });
  }
  static void ListXattr(fuse_req_t request, fuse_ino_t node, size_t size) {
    const std::string path = Node(request, node)->path();
    AnswerXattr(request, size, [&](char* value) { return listxattr(path.c_str(), value, size); });
  }

  static void StatFs(fuse_req_t request, fuse_ino_t) {
    struct statvfs found;
    if (fstatvfs(Self(request).removed_, &found) != 0) return Answer(request, errno);
    if (Self(request).armed_.IsFull(fuse_req_ctx(request)->pid)) found.f_bfree = found.f_bavail = 0;
    fuse_reply_statfs(request, &found);
  }

  // --- Data.

  static int ChangeData(Mirror& mirror, const InodePtr& inode, int file, const DataChange& change) {
    const std::lock_guard lock(mirror.mutex_);
    return mirror.journal_.ChangeData(inode, file, change);
  }

  static int SetSize(Mirror& mirror, const InodePtr& inode, uint64_t size) {
    const int file = open(inode->path().c_str(), O_RDWR | O_CLOEXEC);
    if (file < 0) return errno;
    const auto make = [&] { return ErrorOfCall(ftruncate(file, static_cast<off_t>(size))); };
    const int error = ChangeData(mirror, inode, file, {DataChange::Kind::kResize, size, size, make});
    close(file);
    return error;
  }

  static void Open(fuse_req_t request, fuse_ino_t node, fuse_file_info* info) {
    if ((info->flags & O_ACCMODE) != O_WRONLY && Fails(request, DiskOperation::kOpen, {node})) return;
    const InodePtr inode = Node(request, node);
    // The file is opened for reading too, since a write first reads what it replaces. The kernel has checked whether
    // the caller may open the file, and turns appends into writes at an offset.
    int file = open(inode->path().c_str(), O_RDWR | O_CLOEXEC);
    if (file < 0 && (info->flags & O_ACCMODE) == O_RDONLY) file = open(inode->path().c_str(), O_RDONLY | O_CLOEXEC);
    if (file < 0) return Answer(request, errno);
    const std::lock_guard lock(Self(request).mutex_);
    GiveHandle(request, inode, file, info);
    fuse_reply_open(request, info);
  }

  // Returns whether the gate lets the close fail. The file has lost its last block then.
  static bool FailsLate(fuse_req_t request, fuse_ino_t node, OpenFile* open) {
    Mirror& mirror = Self(request);
    const pid_t thread = fuse_req_ctx(request)->pid;
    struct stat found;
    if (!mirror.gate_.is_counting() || !open->is_dirty || fstat(open->file, &found) != 0 || found.st_size == 0 ||
        open->written_until != static_cast<uint64_t>(found.st_size) || !IsInClose(thread)) {
      return false;
    }
    open->is_dirty = false;
    if (mirror.Admit(thread, DiskOperation::kClose, {node}) != Passage::kIoError) return false;
    SetSize(mirror, open->inode, (open->written_until - 1) / kBlockBytes * kBlockBytes);
    fuse_lowlevel_notify_inval_inode(mirror.session_, node, -1, 0);  // The kernel asks for the size again.
    const std::lock_guard lock(mirror.mutex_);
    mirror.failed_late_.insert(open->inode);
    return true;
  }

  // The data of a file that was truncated are written back when it is closed for good. A program waits only for
  // this request, which comes with every close, and not for Release.
  static void Close(fuse_req_t request, fuse_ino_t node, fuse_file_info* info) {
    Mirror& mirror = Self(request);
    if (mirror.model_ == Model::kSimulator) return Answer(request, ENOSYS);  // The kernel stops asking.
    if (mirror.gate_.is_stopped()) return Answer(request, 0);  // A killed process closes its files, and must not wait.
    OpenFile& open = *HandleOf<OpenFile>(info);
    if (FailsLate(request, node, &open)) return Answer(request, EIO);
    const std::lock_guard lock(mirror.mutex_);
    open.truncated = open.inode->truncated;
    if (open.truncated > open.inode->closed_after_truncated) mirror.journal_.WriteBack(*open.inode);
    Answer(request, open.written_until > 0 && mirror.failed_late_.contains(open.inode) ? EIO : 0);
  }

  static void Release(fuse_req_t request, fuse_ino_t, fuse_file_info* info) {
    const OpenFile& open = *HandleOf<OpenFile>(info);
    const std::lock_guard lock(Self(request).mutex_);
    open.inode->closed_after_truncated = std::max(open.inode->closed_after_truncated, open.truncated);
    Self(request).handles_.erase(info->fh);
    Answer(request, 0);
  }

  static void Read(fuse_req_t request, fuse_ino_t node, size_t size, off_t offset, fuse_file_info* info) {
    if (Fails(request, DiskOperation::kRead, {node}, {}, static_cast<uint64_t>(offset))) return;
    fuse_bufvec data = FUSE_BUFVEC_INIT(size);
    data.buf[0].flags = static_cast<fuse_buf_flags>(FUSE_BUF_IS_FD | FUSE_BUF_FD_SEEK);
    data.buf[0].fd = HandleOf<OpenFile>(info)->file;
    data.buf[0].pos = offset;
    fuse_reply_data(request, &data, FUSE_BUF_SPLICE_MOVE);
  }

  // A log may lie in a file that has its full size from the start, so a write that goes on from the last one appends
  // too.
  static bool Appends(const OpenFile& open, uint64_t begin) {
    struct stat found;
    return (begin > 0 && begin == open.written_until) ||
           (fstat(open.file, &found) == 0 && begin >= static_cast<uint64_t>(found.st_size));
  }

  // Returns where a full disk stops a write. On ext4 and XFS, the blocks that a file has need no more room.
  static uint64_t RoomUntil(const Mirror& mirror, const OpenFile& open, uint64_t begin, uint64_t end) {
    const bool matters = mirror.model_ != Model::kSimulator && (!mirror.armed_.is_idle() || open.fell_short != 0);
    return matters ? FirstByteWithoutRoom(open.file, begin, end) : begin;
  }

  // Returns whether the gate lets a write or fallocate of this range go on.
  static bool MayWrite(fuse_req_t request, fuse_ino_t node, const OpenFile& open, uint64_t begin, uint64_t end,
                       bool takes_room = true) {
    Mirror& mirror = Self(request);
    if (!mirror.gate_.is_watching()) return true;
    const bool appends = takes_room && FirstByteWithoutRoom(open.file, begin, end) < end;
    return mirror.Admit(fuse_req_ctx(request)->pid, appends ? DiskOperation::kAppend : DiskOperation::kWrite, {node},
                        begin, appends && end % kBlockBytes != 0) == Passage::kGoOn;
  }

  // Returns how many of the bytes a write still takes when it meets an error. On ext4 and XFS, room ends with a block.
  static size_t BytesTaken(Model model, DiskEffect effect, std::string_view bytes, uint64_t begin,
                           uint64_t room_until) {
    if (effect == DiskEffect::kIoError) return 0;
    if (effect == DiskEffect::kNoSpace) return room_until - begin;
    const uint64_t draw = sut::MixString(bytes);
    if (model == Model::kSimulator) return bytes.size() > 1 ? 1 + sut::Below(draw, bytes.size() - 1) : 0;
    const uint64_t first = room_until / kBlockBytes;
    const uint64_t end = (first + sut::Below(draw, BlocksOf(begin + bytes.size()) - first)) * kBlockBytes;
    return std::max(begin, end) - begin;
  }

  static void Write(fuse_req_t request, fuse_ino_t node, const char* data, size_t size, off_t offset,
                    fuse_file_info* info) {
    Mirror& mirror = Self(request);
    OpenFile& open = *HandleOf<OpenFile>(info);
    const auto begin = static_cast<uint64_t>(offset);
    // The kernel has put the bytes into its cache already, and holds the pages until it has the answer.
    const auto refuse = [&](int error) {
      Answer(request, error);
      fuse_lowlevel_notify_inval_inode(mirror.session_, node, offset, static_cast<off_t>(size));
    };
    if (!MayWrite(request, node, open, begin, begin + size)) return refuse(EIO);
    const uint64_t room_until = RoomUntil(mirror, open, begin, begin + size);
    const bool needs_room = room_until < begin + size;
    if (needs_room && open.fell_short != 0 && !mirror.armed_.WasDisarmed(open.fell_short.exchange(0)))
      return refuse(ENOSPC);
    std::string_view bytes(data, size);
    std::string zeros;
    const auto operation =
        mirror.armed_.is_idle() || Appends(open, begin) ? DiskOperation::kAppend : DiskOperation::kWrite;
    if (const auto strike = mirror.Meet(fuse_req_ctx(request)->pid, {operation, needs_room}, {node}, {})) {
      if (strike->effect == DiskEffect::kMisdirected) mirror.armed_.Misdirect(strike->path_class, bytes);
      if (faults::IsDamage(strike->effect)) {
        bytes = zeros.assign(size, '\0');
      } else {
        bytes = bytes.substr(0, BytesTaken(mirror.model_, strike->effect, bytes, begin, room_until));
        if (info->writepage != 0) return refuse(ErrorOf(strike->effect));
        // The kernel may have split the write, so that the program sees a short one although nothing is taken here.
        if (!bytes.empty() || (strike->effect == DiskEffect::kShort && mirror.model_ != Model::kSimulator))
          open.fell_short = strike->fault;
        if (bytes.empty()) return refuse(ErrorOf(strike->effect));
      }
    }
    ssize_t written = 0;
    const auto make = [&] { return ErrorOfCall(written = pwrite(open.file, bytes.data(), bytes.size(), offset)); };
    const auto kind = (info->flags & O_DIRECT) != 0 ? DataChange::Kind::kDirectWrite : DataChange::Kind::kWrite;
    const int error = ChangeData(mirror, open.inode, open.file, {kind, begin, begin + bytes.size(), make});
    if (error != 0) return Answer(request, error);
    open.written_until = begin + bytes.size();
    open.is_dirty = true;
    if ((info->flags & O_DSYNC) != 0 && !SyncFile(request, node, open)) return Answer(request, EIO);
    fuse_reply_write(request, static_cast<size_t>(written));
  }

  static void Allocate(fuse_req_t request, fuse_ino_t node, int mode, off_t offset, off_t length,
                       fuse_file_info* info) {
    Mirror& mirror = Self(request);
    const OpenFile& open = *HandleOf<OpenFile>(info);
    const auto begin = static_cast<uint64_t>(offset);
    const uint64_t end = begin + static_cast<uint64_t>(length);
    if ((mode & (FALLOC_FL_COLLAPSE_RANGE | FALLOC_FL_INSERT_RANGE)) != 0) return Answer(request, EOPNOTSUPP);
    const bool takes_room = (mode & FALLOC_FL_PUNCH_HOLE) == 0;
    if (!MayWrite(request, node, open, begin, end, takes_room)) return Answer(request, EIO);
    // The simulator has no such operation, and so no fault of it.
    if (mirror.model_ != Model::kSimulator && takes_room && RoomUntil(mirror, open, begin, end) < end) {
      const Mirror::Demand demand{.operation = DiskOperation::kAppend, .has_data = false};
      const auto strike = mirror.Meet(fuse_req_ctx(request)->pid, demand, {node}, {});
      if (strike) return Answer(request, ErrorOf(strike->effect));
    }
    const auto make = [&] { return ErrorOfCall(fallocate(open.file, mode, offset, length)); };
    if (mode == FALLOC_FL_KEEP_SIZE) return Answer(request, make());
    const auto kind = mode == 0 ? DataChange::Kind::kReserve : DataChange::Kind::kZero;
    Answer(request, ChangeData(mirror, open.inode, open.file, {kind, begin, end, make}));
  }

  static void Seek(fuse_req_t request, fuse_ino_t, off_t offset, int whence, fuse_file_info* info) {
    const off_t found = lseek(HandleOf<OpenFile>(info)->file, offset, whence);
    found < 0 ? fuse_reply_err(request, errno) : fuse_reply_lseek(request, found);
  }

  static bool SyncFile(fuse_req_t request, fuse_ino_t node, OpenFile& open) {
    open.is_dirty = false;
    Mirror& mirror = Self(request);
    const pid_t thread = fuse_req_ctx(request)->pid;
    const Passage passage = mirror.Admit(thread, DiskOperation::kSync, {node});
    if (passage == Passage::kRefused) return false;
    const bool fails = passage == Passage::kIoError || mirror.Meet(thread, {DiskOperation::kSync}, {node}, {});
    if (!fails && !mirror.MaySync(*open.inode)) return false;
    const std::lock_guard lock(mirror.mutex_);
    fails ? mirror.journal_.FailSync(*open.inode) : mirror.journal_.Sync(*open.inode);
    return mirror.failed_late_.erase(open.inode) == 0 && !fails;
  }

  static void Sync(fuse_req_t request, fuse_ino_t node, int, fuse_file_info* info) {
    Answer(request, SyncFile(request, node, *HandleOf<OpenFile>(info)) ? 0 : EIO);
  }

  static void SyncDir(fuse_req_t request, fuse_ino_t node, int, fuse_file_info* info) {
    if (Fails(request, DiskOperation::kSyncDirectory, {node})) return;
    Mirror& mirror = Self(request);
    const std::lock_guard lock(mirror.mutex_);
    mirror.journal_.Sync(*HandleOf<OpenDirectory>(info)->inode);
    Answer(request, 0);
  }
};

const fuse_lowlevel_ops& MirrorRequests() {
  static const fuse_lowlevel_ops requests = [] {
    fuse_lowlevel_ops made{};
    made.init = Requests::Init;
    made.lookup = Requests::Lookup;
    made.forget = Requests::Forget;
    made.forget_multi = Requests::ForgetMany;
    made.getattr = Requests::GetAttributes;
    made.setattr = Requests::SetAttributes;
    made.readlink = Requests::ReadLink;
    made.mknod = Requests::MakeNode;
    made.mkdir = Requests::MakeDirectory;
    made.unlink = Requests::Remove<DiskOperation::kUnlink>;
    made.rmdir = Requests::Remove<DiskOperation::kRemoveDirectory>;
    made.symlink = Requests::MakeSymlink;
    made.rename = Requests::Rename;
    made.link = Requests::Link;
    made.open = Requests::Open;
    made.read = Requests::Read;
    made.write = Requests::Write;
    made.flush = Requests::Close;
    made.release = Requests::Release;
    made.fsync = Requests::Sync;
    made.opendir = Requests::OpenDir;
    made.readdir = Requests::ReadDir;
    made.releasedir = Requests::ReleaseDir;
    made.fsyncdir = Requests::SyncDir;
    made.statfs = Requests::StatFs;
    made.setxattr = Requests::SetXattr;
    made.getxattr = Requests::GetXattr;
    made.listxattr = Requests::ListXattr;
    made.removexattr = Requests::RemoveXattr;
    made.create = Requests::Create;
    made.fallocate = Requests::Allocate;
    made.lseek = Requests::Seek;
    return made;
  }();
  return requests;
}

}  // namespace holdfast::process::disk
