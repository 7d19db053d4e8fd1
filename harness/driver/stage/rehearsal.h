// Finds the stage of a script: runs it without faults, provides what it has asked for in vain, and runs it again.
//
// Each run is traced, in a child process with a new sandbox. Nothing here is a finding: InvalidArgument has the
// script's last error and the flag that would help. REQUIRES: this process has one thread.

#ifndef HARNESS_DRIVER_STAGE_REHEARSAL_H_
#define HARNESS_DRIVER_STAGE_REHEARSAL_H_

#include <string>

#include "absl/status/statusor.h"
#include "harness/driver/host/live_system.h"
#include "harness/driver/stage/stage.h"

namespace holdfast::driver {

// Runs the script without a server, which is quick, and shows its system and most of its names.
absl::StatusOr<Stage> RehearseWithoutServer(Stage stage, const std::string& work_parent);

// Returns a stage on which the script has made its backup in two nights. `options` has no commands yet.
absl::StatusOr<Stage> RehearseOnServer(Stage stage, const LiveSystem::Options& options);

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_STAGE_REHEARSAL_H_
