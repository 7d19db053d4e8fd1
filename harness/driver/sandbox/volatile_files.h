// A machine keeps /run and /dev/shm in memory, so a lock there does not outlast a power loss. This class lets a sandbox
// lose such files too.
//
// Only what the interrupted work has made or changed is lost. The rest may have been set up as a machine does when it
// boots, like the folders of the servers' sockets and the files of a stage.

#ifndef HARNESS_DRIVER_SANDBOX_VOLATILE_FILES_H_
#define HARNESS_DRIVER_SANDBOX_VOLATILE_FILES_H_

#include <filesystem>
#include <map>

#include "absl/status/status.h"

namespace holdfast::driver {

class VolatileFiles {
 public:
  // Notes what is there now. `memory` is that of an EnteredView, and stays open. Nothing outside it is ever removed.
  explicit VolatileFiles(int memory);

  // Removes what was made or written since. REQUIRES: no command and no server runs.
  absl::Status Lose() const;

 private:
  // Regular files have the time of their last write.
  using Listing = std::map<std::filesystem::path, std::filesystem::file_time_type>;
  Listing List() const;

  std::filesystem::path memory_;
  Listing kept_;
};

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_SANDBOX_VOLATILE_FILES_H_
