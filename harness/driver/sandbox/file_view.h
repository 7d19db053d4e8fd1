// The files of a sandbox: those of the machine, seen through overlays whose changes are kept in memory. There are no
// devices but the usual character devices, and /run is empty.

#ifndef HARNESS_DRIVER_SANDBOX_FILE_VIEW_H_
#define HARNESS_DRIVER_SANDBOX_FILE_VIEW_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace holdfast::driver {

// The memory of one view holds so much.
inline constexpr uint64_t kViewGiBMax = 2;
inline constexpr uint64_t kViewFilesMax = 200'000;

struct ViewOptions {
  std::string stage;                      // a new folder, on which the memory is mounted
  std::vector<std::string> written;       // folders that are really written, as canonical paths
  std::vector<std::string> repositories;  // as in SandboxOptions
  std::vector<std::string> opened;        // the same
  bool is_root = false;                   // on the machine
};

struct EnteredView {
  int memory = -1;  // The open root of the file system that has all changes. The caller closes it.
  // The changes of the working directory, as a path below `memory`. Empty if it has no overlay.
  std::string changes_here;
  // A folder of the view whose changes are kept in memory.
  struct Layer {
    std::string folder;
    std::string upper;  // its changes, as a path below `memory`
    int lower = -1;     // the machine's folder, open for reading only; -1: there is none. The caller closes it.
  };
  std::vector<Layer> layers;
};

// Makes the view the root of this process, which keeps its working directory.
// REQUIRES: this process has mounts of its own, and one thread.
absl::StatusOr<EnteredView> EnterFileView(const ViewOptions& options);

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_SANDBOX_FILE_VIEW_H_
