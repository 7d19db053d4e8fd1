#include "harness/driver/sandbox/file_checkpoint.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <system_error>
#include <vector>

#include "absl/strings/str_cat.h"

namespace holdfast::driver {
namespace {

namespace fs = std::filesystem;

fs::path PathOfOpenFile(int file) { return absl::StrCat("/proc/self/fd/", file); }

fs::file_type TypeAt(const fs::path& path) {
  std::error_code error;
  return fs::symlink_status(path, error).type();
}

bool IsCopied(fs::file_type type) {
  return type == fs::file_type::regular || type == fs::file_type::directory || type == fs::file_type::symlink;
}

std::vector<fs::path> NamesIn(const fs::path& folder) {
  std::vector<fs::path> names;
  std::error_code error;
  for (fs::directory_iterator it(folder, error); !error && it != fs::end(it); it.increment(error)) {
    names.push_back(it->path().filename());
  }
  return names;
}

// A command may have renamed a folder in which one that is really written is mounted.
void RemoveUpToMounts(const fs::path& path) {
  if (IsMountPoint(path)) return;
  if (TypeAt(path) == fs::file_type::directory) {
    for (const fs::path& name : NamesIn(path)) RemoveUpToMounts(path / name);
  }
  std::error_code error;
  fs::remove(path, error);
}

// Copies a file or a link, or a folder without its content, with its owner, mode and times.
absl::Status CopyEntry(const fs::path& from, const fs::path& to) {
  struct stat info {};
  if (lstat(from.c_str(), &info) != 0) return absl::OkStatus();  // A server or the machine has just removed it.
  std::error_code error;
  if (S_ISDIR(info.st_mode)) fs::create_directory(to, error);
  if (S_ISLNK(info.st_mode)) fs::copy_symlink(from, to, error);
  if (S_ISREG(info.st_mode)) fs::copy_file(from, to, error);
  if (error && error != std::errc::no_such_file_or_directory) {
    return absl::UnavailableError(absl::StrCat("the sandbox can't copy ", to.string(), ": ", error.message()));
  }
  // Without root, all files that can be changed have one owner.
  [[maybe_unused]] const int refused = lchown(to.c_str(), info.st_uid, info.st_gid);
  if (!S_ISLNK(info.st_mode)) chmod(to.c_str(), info.st_mode);
  const std::array times = {info.st_atim, info.st_mtim};
  utimensat(AT_FDCWD, to.c_str(), times.data(), AT_SYMLINK_NOFOLLOW);
  return absl::OkStatus();
}

}  // namespace

bool IsMountPoint(const fs::path& path) {
  struct statx info {};
  return statx(AT_FDCWD, path.c_str(), AT_SYMLINK_NOFOLLOW | AT_STATX_DONT_SYNC, 0, &info) == 0 &&
         (info.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
}

absl::StatusOr<FileCheckpoint> FileCheckpoint::Take(const EnteredView& view, const std::string& store) {
  FileCheckpoint checkpoint(view, store);
  checkpoint.entries_ = checkpoint.List();
  std::error_code error;
  fs::remove_all(store, error);
  for (const auto& [path, entry] : checkpoint.entries_) {
    const fs::path copy = store / path.relative_path();
    fs::create_directories(copy.parent_path(), error);
    const fs::path upper = PathOfOpenFile(view.memory) / entry.layer->upper;
    if (absl::Status copied = CopyEntry(upper / path.lexically_relative(entry.layer->folder), copy); !copied.ok()) {
      return copied;
    }
  }
  return checkpoint;
}

FileCheckpoint::Entries FileCheckpoint::List() const {
  Entries entries;
  for (const EnteredView::Layer& layer : view_->layers) {
    const fs::path upper = PathOfOpenFile(view_->memory) / layer.upper;
    std::error_code error;
    for (fs::recursive_directory_iterator it(upper, fs::directory_options::skip_permission_denied, error);
         !error && it != fs::end(it); it.increment(error)) {
      struct stat info {};
      if (lstat(it->path().c_str(), &info) != 0 || S_ISSOCK(info.st_mode)) continue;
      entries[layer.folder / it->path().lexically_relative(upper)] = {
          &layer, info.st_mode, info.st_ctim.tv_sec * 1'000'000'000 + info.st_ctim.tv_nsec};
    }
  }
  return entries;
}

FileCheckpoint::Entries FileCheckpoint::Changed() const {
  Entries changed = List();
  for (const auto& [path, entry] : entries_) {
    const auto [now, is_gone] = changed.try_emplace(path, entry);
    if (!is_gone && now->second == entry) changed.erase(now);
  }
  return changed;
}

// An overlay notes what was removed as a character device, which is not copied to the store.
fs::path FileCheckpoint::SourceOf(const fs::path& path, const EnteredView::Layer& layer) const {
  if (entries_.contains(path) || layer.lower < 0) return store_ / path.relative_path();
  return PathOfOpenFile(layer.lower) / path.lexically_relative(layer.folder);
}

absl::Status FileCheckpoint::RollBack() const {
  absl::Status status;
  // A folder comes before its content.
  for (const auto& [path, entry] : Changed()) status.Update(PutBack(path, *entry.layer));
  return status;
}

absl::Status FileCheckpoint::PutBack(const fs::path& path, const EnteredView::Layer& layer) const {
  // A link that is back in the place of a folder may lead anywhere.
  std::error_code error;
  if (fs::canonical(path.parent_path(), error) != path.parent_path() || IsMountPoint(path)) return absl::OkStatus();
  const fs::path source = SourceOf(path, layer);
  const bool is_folder = TypeAt(source) == fs::file_type::directory;
  if (!is_folder || TypeAt(path) != fs::file_type::directory) RemoveUpToMounts(path);
  if (!IsCopied(TypeAt(source))) return absl::OkStatus();
  absl::Status status = CopyEntry(source, path);
  if (!is_folder || layer.lower < 0) return status;
  // A folder that was removed and made again hides what the machine has there.
  for (const fs::path& name : NamesIn(PathOfOpenFile(layer.lower) / path.lexically_relative(layer.folder))) {
    if (TypeAt(path / name) == fs::file_type::not_found) status.Update(PutBack(path / name, layer));
  }
  return status;
}

std::vector<fs::path> FileCheckpoint::Changes() const {
  std::vector<fs::path> paths;
  for (const auto& [path, entry] : Changed()) {
    // A temporary file changes its folder.
    const bool is_same_folder =
        TypeAt(path) == fs::file_type::directory && TypeAt(SourceOf(path, *entry.layer)) == fs::file_type::directory;
    if (!is_same_folder && entry.layer->folder != "/run") paths.push_back(path);
  }
  return paths;
}

}  // namespace holdfast::driver
