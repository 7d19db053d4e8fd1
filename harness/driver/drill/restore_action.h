// One run of a user's restore command on a new server, while its fault strikes, and the look at what it has brought
// back.
//
// Thread rule: that of LiveSystem.

#ifndef HARNESS_DRIVER_DRILL_RESTORE_ACTION_H_
#define HARNESS_DRIVER_DRILL_RESTORE_ACTION_H_

#include <cstdint>
#include <optional>

#include "harness/cluster/drill_site.h"
#include "harness/driver/drill/loaded_action.h"
#include "harness/driver/drill/sample_reader.h"

namespace holdfast::driver {

class RestoreAction {
 public:
  // All of these outlive the object.
  struct Parts {
    LiveSystem* system;
    const RepositoryDisk* repository;
    ProcedureCommands* commands;
    UserBackup* beside;  // runs an expiry
    SampleReader* reader;
    CountedOperations* counted;               // of restores of this kind of target
    const process::MountedDisk* server_disk;  // null: the new server has a plain one
  };
  // With KILL and a disk of the server, the command is killed at one of its syncs there.
  RestoreAction(const Parts& parts, const plan::Step& step) : parts_(parts), system_(*parts.system), step_(step) {}

  // As DrillSite::Restore. REQUIRES: the new server runs.
  absl::StatusOr<DrillSite::Restored> Run(const DrillSite::Target& target);

 private:
  // Returns the operation on a disk at which the fault waits, if it is such a fault.
  std::optional<plan::Drill::Call> CallOnDisk() const;
  absl::Status ExpireMeanwhile();
  absl::Status CutPowerOfServer(CommandRun* command);
  absl::Status StartServer(RepositoryFault* fault);
  // Starts the server that the command has left, if that is of use, and looks at it.
  absl::Status Read(RepositoryFault* fault, DrillSite::Restored* restored);
  // Adds the further operations on the repository to `calls_`, and returns whether there were any.
  absl::StatusOr<bool> CollectCalls();
  absl::Status KeepCounts(DrillSite::Restored* restored);

  const Parts parts_;
  LiveSystem& system_;
  const plan::Step step_;
  std::optional<UserBackup::Ending> expiry_;
  uintmax_t logged_before_ = 0;           // bytes in the server's log
  std::vector<plan::Drill::Call> calls_;  // on the repository
};

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_DRILL_RESTORE_ACTION_H_
