#include "harness/driver/drill/written_folders.h"

#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <system_error>
#include <utility>

#include "harness/driver/sandbox/file_checkpoint.h"
#include "harness/driver/sandbox/folder_changes.h"
#include "harness/process/disk/path_shape.h"

namespace holdfast::driver {
namespace {

namespace fs = std::filesystem;

constexpr uintmax_t kBackupBytesMin = 1024;
constexpr uintmax_t kCopiedBytesMax = 64 << 20;
constexpr size_t kCopiedEntriesMax = 2'000;

bool IsWithin(const fs::path& path, const fs::path& folder) {
  return std::mismatch(folder.begin(), folder.end(), path.begin(), path.end()).first == folder.end();
}

// A name such as "db" has the shape of a number.
bool HasFixedName(const fs::path& path) {
  const std::string name = path.filename();
  return name == "db" || process::disk::ShapeOf(name) == name;
}

bool CanBeCopied(const fs::path& folder) {
  uintmax_t bytes = 0;
  size_t entries = 0;
  std::error_code error;
  for (fs::recursive_directory_iterator it(folder, error); !error && it != fs::end(it); it.increment(error)) {
    if (IsMountPoint(it->path()) || ++entries > kCopiedEntriesMax) return false;
    const fs::file_status status = it->symlink_status(error);
    if (fs::is_directory(status) && IsOfHoldfast(it->path())) it.disable_recursion_pending();
    if (!fs::is_regular_file(status)) continue;
    bytes += it->file_size(error);
    if (bytes > kCopiedBytesMax || access(it->path().c_str(), R_OK) != 0) return false;
  }
  return !error;
}

bool IsLogOrCache(const fs::path& file) {
  return IsWithin(file, "/var/log") || IsWithin(file, "/dev") || file.extension() == ".log" ||
         std::count(file.begin(), file.end(), ".cache") > 0;
}

fs::path CommonFolder(fs::path one, const fs::path& other) {
  while (!IsWithin(other, one) && one.has_relative_path()) one = one.parent_path();
  return one;
}

class FolderChoice {
 public:
  explicit FolderChoice(fs::path here) : here_(std::move(here)) {}
  const WrittenFolders& folders() const { return folders_; }

  void Add(const fs::path& file, bool is_needed) {
    std::error_code error;
    fs::path made = file;  // the highest one that the command has made
    while (!fs::is_directory(made.parent_path(), error)) made = made.parent_path();
    const fs::path existing = made.parent_path();
    if (IsWithin(existing, here_) && CanBeReached(here_)) {
      Reach(here_);
    } else if (CanBeReached(existing)) {
      Reach(existing);
    } else if (made != file && HasFixedName(made)) {
      Reach(made);
    } else if (is_needed) {
      folders_.unreached.insert(existing);
    }
  }

  // Takes away a border between the two folders. Returns whether there was one.
  bool Join(const fs::path& source, const fs::path& target) {
    const std::set<std::string> ends = {ReachedAbove(source), ReachedAbove(target)};
    const auto leaves = [&](const char* folder) { return IsWithin(source, folder) && !IsWithin(target, folder); };
    if (ends.size() == 1 || leaves("/tmp") || leaves("/var/tmp")) return false;
    if (const fs::path common = CommonFolder(source, target); CanBeReached(common)) {
      Reach(common);
      return true;
    }
    for (const std::string& end : ends) {
      if (folders_.reached.erase(end) > 0) folders_.unreached.insert(end);
    }
    return true;
  }

 private:
  bool CanBeReached(const fs::path& folder) {
    if (!answers_.contains(folder)) answers_.emplace(folder, CanBeCopied(folder));
    return answers_.at(folder);
  }
  // Returns an empty text if the path lies in no folder that is reached.
  std::string ReachedAbove(const fs::path& path) const {
    const auto found =
        std::ranges::find_if(folders_.reached, [&](const std::string& one) { return IsWithin(path, one); });
    return found == folders_.reached.end() ? "" : *found;
  }
  void Reach(const fs::path& folder) {
    if (!ReachedAbove(folder).empty()) return;
    std::erase_if(folders_.reached, [&](const std::string& one) { return IsWithin(one, folder); });
    folders_.reached.insert(folder);
  }

  const fs::path here_;
  std::map<fs::path, bool> answers_;
  WrittenFolders folders_;
};

}  // namespace

bool MayBePartOfBackup(const fs::path& file) {
  std::error_code error;
  return !IsLogOrCache(file) && fs::is_regular_file(fs::symlink_status(file, error)) &&
         fs::file_size(file, error) >= kBackupBytesMin;
}

bool MayPointToBackup(const fs::path& file) {
  std::error_code error;
  const fs::file_status status = fs::symlink_status(file, error);
  return !IsLogOrCache(file) && (fs::is_symlink(status) || (fs::is_regular_file(status) && !fs::is_empty(file, error)));
}

WrittenFolders FoldersOf(const Writes& writes, const fs::path& here) {
  FolderChoice choice(here);
  for (const fs::path& file : writes.files) choice.Add(file, /*is_needed=*/true);
  for (const fs::path& file : writes.pointers) choice.Add(file, /*is_needed=*/false);
  // Each join moves a folder up or gives one up, so this ends.
  while (std::ranges::any_of(writes.moves, [&](const auto& move) { return choice.Join(move.first, move.second); })) {
  }
  return choice.folders();
}

}  // namespace holdfast::driver
