// Takes the files of a sandbox back to an earlier moment, so that a restore finds nothing of the restore before it.
//
// Only what the sandbox keeps in memory is covered. Folders that are really written, repositories and sockets stay as
// they are: no step crosses a mount point.
//
// Thread rule: one thread, while no command runs.

#ifndef HARNESS_DRIVER_SANDBOX_FILE_CHECKPOINT_H_
#define HARNESS_DRIVER_SANDBOX_FILE_CHECKPOINT_H_

#include <sys/types.h>

#include <cstdint>
#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "harness/driver/sandbox/file_view.h"

namespace holdfast::driver {

bool IsMountPoint(const std::filesystem::path& path);

class FileCheckpoint {
 public:
  // `store` is a folder that is really written. What it held before is removed. The view outlives the result.
  static absl::StatusOr<FileCheckpoint> Take(const EnteredView& view, const std::string& store);

  // May be called again and again.
  absl::Status RollBack() const;
  // Returns the paths of the files and folders outside /run that were made, changed or removed since. A folder comes
  // before its content.
  std::vector<std::filesystem::path> Changes() const;

 private:
  // An entry of an upper layer.
  struct Entry {
    const EnteredView::Layer* layer = nullptr;
    mode_t mode = 0;
    int64_t changed_ns = 0;
    bool operator==(const Entry&) const = default;
  };
  using Entries = std::map<std::filesystem::path, Entry>;  // by their paths in the view

  FileCheckpoint(const EnteredView& view, std::string store) : view_(&view), store_(std::move(store)) {}
  Entries List() const;
  // Returns the entries that were made, changed or removed since.
  Entries Changed() const;
  // Returns where the content of the path at the checkpoint lies. Nothing is there if there was none.
  std::filesystem::path SourceOf(const std::filesystem::path& path, const EnteredView::Layer& layer) const;
  absl::Status PutBack(const std::filesystem::path& path, const EnteredView::Layer& layer) const;

  const EnteredView* view_;
  std::filesystem::path store_;
  Entries entries_;
};

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_SANDBOX_FILE_CHECKPOINT_H_
