// A copy of a folder, to which the folder can be taken back again and again. Only what has changed is written.
//
// A file counts as unchanged if it has its size, its time of modification, its mode, its owner and its extended
// attributes "user.*". These and links are kept; sockets, pipes and devices are not. No step follows a symbolic link.
//
// Thread rule: one thread, while nothing writes to the folder.

#ifndef HARNESS_DRIVER_DRILL_FOLDER_COPY_H_
#define HARNESS_DRIVER_DRILL_FOLDER_COPY_H_

#include <sys/stat.h>

#include <filesystem>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "harness/check/backups/restore_memory.h"

namespace holdfast::driver {

class FolderCopy {
 public:
  // Gets a path below the folder, and returns whether that is left alone with all that is in it. May be null.
  using Skips = std::function<bool(const std::filesystem::path&)>;
  // The contents of files go into the folder `store`, where several copies of one folder share them.
  static absl::StatusOr<FolderCopy> Take(const std::filesystem::path& folder, std::filesystem::path store, Skips skips);

  // `folder` need not be where the copy was taken. It is changed by way of `mount`, which may be the same path.
  absl::Status PutBack(const std::filesystem::path& folder, const std::filesystem::path& mount) const;
  // Returns how the folder differs from the copy. A folder itself is never changed, only added or removed.
  std::vector<check::FileChange> Changes(const std::filesystem::path& folder) const;
  // Returns the paths of all but folders that are in the folder as they are in the copy.
  std::vector<std::string> IntactFiles(const std::filesystem::path& folder) const;

 private:
  struct Entry {
    struct stat info = {};
    std::string target = {};  // of a symbolic link
    std::map<std::string, std::string> xattrs = {};
  };
  using Entries = std::map<std::string, Entry>;  // by their paths below the folder

  FolderCopy(std::filesystem::path store, Skips skips) : store_(std::move(store)), skips_(std::move(skips)) {}
  Entries List(const std::filesystem::path& folder) const;
  // Returns whether the entry is what the copy has at this path, apart from extended attributes.
  bool HasSameData(const std::string& path, const Entry& entry) const;
  // Returns whether the entry can stay as what the copy has at this path.
  bool IsIntact(const std::string& path, const Entry& entry) const;
  std::filesystem::path StoredAs(const std::string& path, const Entry& entry) const;

  std::filesystem::path store_;
  Skips skips_;
  Entries entries_;
};

// Returns a change with the shape of the path and the content of the file, which lies at `place`.
check::FileChange ChangeOf(check::FileChange::Kind kind, const std::string& path, const std::filesystem::path& place);

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_DRILL_FOLDER_COPY_H_
