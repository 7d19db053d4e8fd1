// What a sandbox has in /run and /dev/shm. A machine keeps these folders in memory, so that a lock there does not
// outlast a power loss.
//
// What was there at first stays, since a machine that boots makes such things again. So do the files of a stage.

#ifndef HARNESS_DRIVER_SANDBOX_VOLATILE_FILES_H_
#define HARNESS_DRIVER_SANDBOX_VOLATILE_FILES_H_

#include <filesystem>
#include <set>

#include "absl/status/status.h"

namespace holdfast::driver {

class VolatileFiles {
 public:
  // Notes what is there now. `memory` is that of an EnteredView, and stays open. Nothing outside it is ever removed.
  explicit VolatileFiles(int memory);

  // Removes what was made since. REQUIRES: no command and no server runs.
  absl::Status Lose() const;

 private:
  std::set<std::filesystem::path> List() const;

  std::filesystem::path memory_;
  std::set<std::filesystem::path> kept_;
};

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_SANDBOX_VOLATILE_FILES_H_
