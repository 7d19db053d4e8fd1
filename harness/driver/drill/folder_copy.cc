#include "harness/driver/drill/folder_copy.h"

#include <fcntl.h>
#include <linux/limits.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <set>
#include <string_view>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "harness/process/disk/path_shape.h"
#include "sut/base/prng.h"

namespace holdfast::driver {
namespace {

namespace fs = std::filesystem;

bool HasSameTime(const struct stat& one, const struct stat& other) {
  return one.st_mtim.tv_sec == other.st_mtim.tv_sec && one.st_mtim.tv_nsec == other.st_mtim.tv_nsec;
}

bool HasSameAttributes(const struct stat& one, const struct stat& other) {
  return one.st_mode == other.st_mode && one.st_uid == other.st_uid && one.st_gid == other.st_gid &&
         HasSameTime(one, other);
}

using Xattrs = std::map<std::string, std::string>;

Xattrs XattrsOf(const fs::path& path) {
  Xattrs xattrs;
  std::string names(std::max<ssize_t>(0, llistxattr(path.c_str(), nullptr, 0)), '\0');
  if (names.empty() || llistxattr(path.c_str(), names.data(), names.size()) < 0) return xattrs;
  for (const std::string& name : std::vector<std::string>(absl::StrSplit(names, '\0'))) {
    if (!name.starts_with("user.")) continue;
    std::string value(XATTR_SIZE_MAX, '\0');
    const ssize_t size = lgetxattr(path.c_str(), name.c_str(), value.data(), value.size());
    if (size >= 0) xattrs[name] = value.substr(0, size);
  }
  return xattrs;
}

// It may change the mode, since even the owner needs the right to write.
void ReplaceXattrs(const fs::path& path, const Xattrs& old, const Xattrs& wanted) {
  if (old == wanted) return;
  chmod(path.c_str(), S_IRWXU);
  for (const auto& [name, value] : old) lremovexattr(path.c_str(), name.c_str());
  for (const auto& [name, value] : wanted) lsetxattr(path.c_str(), name.c_str(), value.data(), value.size(), 0);
}

void SetAttributes(const fs::path& path, const struct stat& info) {
  // Without root, all files that can be changed have one owner.
  [[maybe_unused]] const int refused = lchown(path.c_str(), info.st_uid, info.st_gid);
  if (!S_ISLNK(info.st_mode)) chmod(path.c_str(), info.st_mode);
  const std::array times = {info.st_atim, info.st_mtim};
  utimensat(AT_FDCWD, path.c_str(), times.data(), AT_SYMLINK_NOFOLLOW);
}

absl::Status CopyError(const fs::path& path, const std::error_code& error) {
  return absl::UnavailableError(absl::StrCat(path.string(), " can't be copied: ", error.message()));
}

}  // namespace

absl::StatusOr<FolderCopy> FolderCopy::Take(const fs::path& folder, fs::path store, Skips skips) {
  FolderCopy copy(std::move(store), std::move(skips));
  copy.entries_ = copy.List(folder);
  std::error_code error;
  fs::create_directories(copy.store_, error);
  for (auto entry = copy.entries_.begin(); entry != copy.entries_.end();) {
    const auto& [path, found] = *entry;
    if (S_ISREG(found.info.st_mode)) {
      fs::copy_file(folder / path, copy.StoredAs(path, found), fs::copy_options::skip_existing, error);
    }
    const bool is_gone = error == std::errc::no_such_file_or_directory && !fs::exists(folder / path);
    if (error && !is_gone) return CopyError(folder / path, error);
    error.clear();
    entry = is_gone ? copy.entries_.erase(entry) : std::next(entry);
  }
  return copy;
}

FolderCopy::Entries FolderCopy::List(const fs::path& folder) const {
  Entries entries;
  std::vector<fs::path> waiting = {""};
  while (!waiting.empty()) {
    const fs::path parent = std::move(waiting.back());
    waiting.pop_back();
    std::error_code error;
    for (fs::directory_iterator it(folder / parent, error); !error && it != fs::end(it); it.increment(error)) {
      const fs::path path = parent / it->path().filename();
      Entry entry;
      if ((skips_ && skips_(path)) || lstat(it->path().c_str(), &entry.info) != 0) continue;
      const mode_t mode = entry.info.st_mode;
      std::error_code gone;
      if (S_ISLNK(mode)) entry.target = fs::read_symlink(it->path(), gone);
      entry.xattrs = XattrsOf(it->path());
      if (S_ISDIR(mode)) waiting.push_back(path);
      if (S_ISREG(mode) || S_ISDIR(mode) || S_ISLNK(mode)) entries.emplace(path, std::move(entry));
    }
  }
  return entries;
}

bool FolderCopy::IsIntact(const std::string& path, const Entry& entry) const {
  return HasSameData(path, entry) && (S_ISDIR(entry.info.st_mode) || entries_.at(path).xattrs == entry.xattrs);
}

bool FolderCopy::HasSameData(const std::string& path, const Entry& entry) const {
  const auto kept = entries_.find(path);
  if (kept == entries_.end()) return false;
  const struct stat& was = kept->second.info;
  if (S_ISDIR(was.st_mode)) return S_ISDIR(entry.info.st_mode);
  return HasSameAttributes(was, entry.info) && was.st_size == entry.info.st_size && kept->second.target == entry.target;
}

fs::path FolderCopy::StoredAs(const std::string& path, const Entry& entry) const {
  const struct stat& info = entry.info;
  return store_ /
         absl::StrCat(sut::MixString(path), "-", info.st_size, "-", info.st_mtim.tv_sec, "-", info.st_mtim.tv_nsec);
}

absl::Status FolderCopy::PutBack(const fs::path& folder, const fs::path& mount) const {
  Entries present = List(folder);
  std::set<std::string> touched;  // folders
  std::error_code error;
  // A folder comes before its content, so this goes backwards.
  for (auto entry = present.end(); entry != present.begin();) {
    if (--entry; IsIntact(entry->first, entry->second)) continue;
    if (fs::remove_all(mount / entry->first, error); error) return CopyError(mount / entry->first, error);
    touched.insert(fs::path(entry->first).parent_path());
    entry = present.erase(entry);
  }
  std::map<ino_t, std::string> linked;  // a present name of each file that had several
  for (const auto& [path, entry] : entries_) {
    if (S_ISREG(entry.info.st_mode) && entry.info.st_nlink > 1 && present.contains(path))
      linked[entry.info.st_ino] = path;
  }
  for (const auto& [path, entry] : entries_) {
    if (present.contains(path)) continue;
    const struct stat& info = entry.info;
    if (S_ISDIR(info.st_mode)) {
      fs::create_directory(mount / path, error);
    } else if (S_ISLNK(info.st_mode)) {
      fs::create_symlink(entry.target, mount / path, error);
    } else if (info.st_nlink > 1 && !linked.try_emplace(info.st_ino, path).second) {
      fs::create_hard_link(mount / linked.at(info.st_ino), mount / path, error);
    } else {
      fs::copy_file(StoredAs(path, entry), mount / path, error);
    }
    if (error) return CopyError(mount / path, error);
    if (S_ISREG(info.st_mode)) ReplaceXattrs(mount / path, {}, entry.xattrs);
    if (!S_ISDIR(info.st_mode)) SetAttributes(mount / path, info);
    touched.insert(fs::path(path).parent_path());
  }
  for (const auto& [path, entry] : entries_) {
    if (!S_ISDIR(entry.info.st_mode)) continue;
    const Xattrs old = present.contains(path) ? present.at(path).xattrs : Xattrs();
    ReplaceXattrs(mount / path, old, entry.xattrs);
    const bool is_as_it_was = old == entry.xattrs && present.contains(path) && !touched.contains(path) &&
                              HasSameAttributes(present.at(path).info, entry.info);
    if (!is_as_it_was) SetAttributes(mount / path, entry.info);
  }
  return absl::OkStatus();
}

std::vector<check::FileChange> FolderCopy::Changes(const fs::path& folder) const {
  using enum check::FileChange::Kind;
  const Entries present = List(folder);
  std::vector<check::FileChange> changes;
  for (const auto& [path, entry] : present) {
    if (!IsIntact(path, entry))
      changes.push_back(ChangeOf(entries_.contains(path) ? kChanged : kAdded, path, folder / path));
  }
  for (const auto& [path, entry] : entries_) {
    if (!present.contains(path)) changes.push_back({.kind = kRemoved, .path = path});
  }
  return changes;
}

std::vector<std::string> FolderCopy::IntactFiles(const fs::path& folder) const {
  std::vector<std::string> paths;
  for (const auto& [path, entry] : List(folder)) {
    if (!S_ISDIR(entry.info.st_mode) && HasSameData(path, entry)) paths.push_back(path);
  }
  return paths;
}

check::FileChange ChangeOf(check::FileChange::Kind kind, const std::string& path, const fs::path& place) {
  check::FileChange change{.kind = kind, .path = path, .shape = process::disk::ShapeOf(path)};
  struct stat info {};
  if (lstat(place.c_str(), &info) != 0) return change;
  std::error_code error;
  uint64_t hash = S_ISLNK(info.st_mode) ? sut::MixString(fs::read_symlink(place, error).string()) : 0;
  if (S_ISREG(info.st_mode)) {
    std::ifstream file(place, std::ios::binary);
    std::string chunk(1 << 16, '\0');
    while (file.read(chunk.data(), std::ssize(chunk)).gcount() > 0) {
      hash = sut::Mix({hash, std::hash<std::string_view>()({chunk.data(), static_cast<size_t>(file.gcount())})});
    }
  }
  change.content = absl::StrCat(info.st_mode, " ", info.st_uid, " ", hash, " ",
                                absl::StrJoin(XattrsOf(place), " ", absl::PairFormatter("=")));
  return change;
}

}  // namespace holdfast::driver
