// Finds out before the first plan whether a user's commands can be tested at all, and does what all plans share.

#ifndef HARNESS_DRIVER_DRILL_PREFLIGHT_H_
#define HARNESS_DRIVER_DRILL_PREFLIGHT_H_

#include "absl/status/statusor.h"
#include "harness/driver/drill/driver_drill_site.h"
#include "harness/driver/host/live_system.h"

namespace holdfast::driver {

// Makes the sandbox, tries the commands on the driver's hazards, runs --load and the recipe's `setup`, and looks where
// a pair of commands writes if it is to meet faults, each in a child process. A step that takes long is reported on the
// standard error. The image of the loaded database lies below `options.work_parent`, and the caller removes it. Returns
// InvalidArgument with a line for the user if something fails. REQUIRES: this process has one thread.
absl::StatusOr<DriverDrillSite::Preparation> Preflight(const LiveSystem::Options& options,
                                                       const Description& description, bool has_faults);

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_DRILL_PREFLIGHT_H_
