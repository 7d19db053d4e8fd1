#include "harness/driver/drill/written_folders.h"

#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <system_error>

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

}  // namespace

bool MayBePartOfBackup(const fs::path& file) {
  std::error_code error;
  const bool is_aside = IsWithin(file, "/var/log") || IsWithin(file, "/dev") || file.extension() == ".log" ||
                        std::count(file.begin(), file.end(), ".cache") > 0;
  return !is_aside && fs::is_regular_file(fs::symlink_status(file, error)) &&
         fs::file_size(file, error) >= kBackupBytesMin;
}

WrittenFolders FoldersOf(const std::vector<fs::path>& files, const fs::path& here) {
  std::map<fs::path, bool> answers;
  const auto can_be_copied = [&answers](const fs::path& folder) {
    if (!answers.contains(folder)) answers.emplace(folder, CanBeCopied(folder));
    return answers.at(folder);
  };
  WrittenFolders folders;
  for (const fs::path& file : files) {
    std::error_code error;
    fs::path made = file;  // the highest one that the command has made
    while (!fs::is_directory(made.parent_path(), error)) made = made.parent_path();
    const fs::path existing = made.parent_path();
    if (IsWithin(existing, here) && can_be_copied(here)) {
      folders.reached.insert(here);
    } else if (can_be_copied(existing)) {
      folders.reached.insert(existing);
    } else if (made != file && HasFixedName(made)) {
      folders.reached.insert(made);
    } else {
      folders.unreached.insert(existing);
    }
  }
  const std::set<std::string> all = folders.reached;
  std::erase_if(folders.reached, [&all](const std::string& folder) {
    return std::ranges::any_of(all,
                               [&](const std::string& other) { return other != folder && IsWithin(folder, other); });
  });
  return folders;
}

}  // namespace holdfast::driver
