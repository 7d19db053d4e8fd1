// Decides on which machine a user's commands run: on a stage that a rehearsal finds for them, or on the plain one that
// has the names of the driver. REQUIRES: this process has one thread.

#ifndef HARNESS_CLI_SCRIPT_STAGE_H_
#define HARNESS_CLI_SCRIPT_STAGE_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "harness/campaign/state.pb.h"
#include "harness/cli/system_options.h"
#include "harness/driver/stage/stage.h"

namespace holdfast::cli {

// Returns the systems for which there are stages.
std::vector<std::string> StagedSystems();

// Returns what the text of a script tells. `arguments` name it, as `holdfast-stage begin` takes them.
absl::StatusOr<driver::Stage> FirstStage(const SystemFlags& flags, const std::vector<std::string>& arguments);
// Rehearses on a server of the flags' system. InvalidArgument says why the script can't be tested.
absl::StatusOr<driver::Stage> FittingStage(const driver::Stage& first, const SystemFlags& flags);

// Sets `script` for --save and --restore, and `stage` unless the user has chosen one.
//
// What was written for the plain machine must keep working. So commands that use Holdfast's variables, --load or
// written plans get a stage only if they ask for something that the plain machine lacks, and fail there.
absl::Status ChooseStage(bool has_written_plans, SystemFlags* flags);

// Makes one backup of the sample database without faults, and restores it. Only the trial and the result are set.
absl::StatusOr<campaign::PendingFinding> RunOneBackup(SystemFlags flags);

}  // namespace holdfast::cli

#endif  // HARNESS_CLI_SCRIPT_STAGE_H_
