// Finds a script that shows a defect (defect_script.h), makes it short, gives it a control, and runs it before anybody
// reads it.
//
// If the run has left a record, the script repeats its acts. Otherwise it repeats the steps of the plan.

#ifndef HARNESS_DRIVER_REPRODUCER_DEFECT_PROOF_H_
#define HARNESS_DRIVER_REPRODUCER_DEFECT_PROOF_H_

#include "absl/status/statusor.h"
#include "harness/cluster/system.h"
#include "harness/driver/host/live_system.h"

namespace holdfast::driver {

// Does the work of System::ShowDefect. `options` are those of the system; its nodes and the servers' flags come from
// the plan. `speed` says how many times as fast as the clock the plan's time runs.
absl::StatusOr<ShownDefect> ProveDefect(const DefectToShow& defect, LiveSystem::Options options, int64_t speed);

// Returns whether scripts can take the power here. Otherwise they only kill the servers.
bool CanMountExt4();

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_REPRODUCER_DEFECT_PROOF_H_
