// One backup, archiving or expiry of a drill, while transactions commit and its fault strikes.
//
// Thread rule: that of LiveSystem.

#ifndef HARNESS_DRIVER_DRILL_LOADED_ACTION_H_
#define HARNESS_DRIVER_DRILL_LOADED_ACTION_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "harness/cluster/drill_site.h"
#include "harness/driver/drill/procedure_commands.h"
#include "harness/driver/drill/repository_fault.h"
#include "harness/driver/drill/sample_writer.h"

namespace holdfast::driver {

// These are the operations of the last runs of a command that no fault has struck.
struct CountedOperations {
  std::optional<OperationCounts> system_calls;
  std::vector<plan::Drill::Call> calls;                      // on the repository
  std::optional<std::vector<process::CallCount>> on_server;  // of a restore
  bool recovers_from_repository = false;  // The server has read it after the end of a restore command.

  // Kinds that only earlier runs had are kept, since the next run may be like those.
  void Add(const std::vector<plan::Drill::Call>& newer);
  // Returns the watch that lets the fault strike at a system call, if it is such a fault.
  CommandWatch::Options WatchFor(plan::Drill::Fault fault, const plan::Drill& drill, LiveSystem* system) const;
};

// Gives the command the strike of its watch or of the disk, with all that is known of it. `user` has run the command.
void NoteStrike(const RepositoryFault& on_disk, const plan::Drill& drill, const UserBackup& user, CommandRun* command);
// Adds the kinds of system calls of the last command.
std::vector<plan::Drill::Call> WithSystemCalls(std::vector<plan::Drill::Call> calls, const UserBackup& user);
// Returns the ending of a command that runs while another one stands still, or nullopt if it seems to wait for that.
std::optional<UserBackup::Ending> AwaitSecondCommand(LiveSystem* system, UserBackup* second);

class LoadedAction {
 public:
  // All of these outlive the object.
  struct Parts {
    LiveSystem* system;
    const RepositoryDisk* repository;
    ProcedureCommands* commands;
    UserBackup* beside;  // runs a second command
    uint32_t* last_transaction;
    CountedOperations* counted;  // of this action
    bool has_archiver;           // The server runs an archive command of the procedure.
  };
  // `backup` is as in DrillSite::Perform. The step's fault must be one that this site allows.
  LoadedAction(const Parts& parts, uint32_t backup, const plan::Step& step);

  // Fills the period, but for its states, native commands and `is_elsewhere`. The original serves again afterwards.
  absl::Status Run(DrillSite::Period* period);
  bool has_restarted_locked_server() const { return has_restarted_locked_server_; }

 private:
  absl::StatusOr<CommandRun> RunCommand(RepositoryFault* fault);
  absl::StatusOr<CommandRun> AwaitArchiver(RepositoryFault* fault, bool finishes_segment);
  // Counts the operations of a command that has succeeded, and cuts the power if that is its fault.
  absl::Status AfterSuccess(RepositoryFault* fault, bool is_command, DrillSite::Period* period);
  absl::Status MarkTime(DrillSite::Period* period);
  absl::Status Meanwhile();
  void LetTimePass();
  void Checkpoint();
  bool AsksForCheckpoints() const;
  // On a stage, a calm backup finds an idle database. A script that is wrong under load then shows its other mistakes
  // too.
  bool IsIdle() const { return drill_.is_calm() && system_.staged() != nullptr; }
  // Brings the original back into service, whatever the command has left.
  absl::Status Recover(DrillSite::Period* period);

  const Parts parts_;
  LiveSystem& system_;
  const uint32_t backup_;
  const plan::Step step_;
  const plan::Drill& drill_;
  std::optional<plan::Drill::Call> call_;
  SampleWriter writer_;
  std::optional<UserBackup::Ending> beside_ending_;
  size_t earliest_of_second_ = 0;  // as in BackupSeen
  bool has_restarted_locked_server_ = false;
};

// Waits until the cluster serves.
absl::Status AwaitService(LiveSystem* system);

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_DRILL_LOADED_ACTION_H_
