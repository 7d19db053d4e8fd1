// The commands of a user's procedure, be it a pair or a recipe, as tasks for UserBackup; and how they are run.
//
// Thread rule: that of LiveSystem.

#ifndef HARNESS_DRIVER_DRILL_PROCEDURE_COMMANDS_H_
#define HARNESS_DRIVER_DRILL_PROCEDURE_COMMANDS_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "harness/cluster/drill_site.h"
#include "harness/driver/host/live_system.h"

namespace holdfast::driver {

class ProcedureCommands {
 public:
  using Task = UserBackup::Task;

  // `disk` has the folders of the RepositoryDisk. `choices` are those of the plan, as "NAME=value".
  ProcedureCommands(LiveSystem* system, BackupCommands commands, std::vector<std::string> disk,
                    std::vector<std::string> choices);

  // Runs --load. InvalidArgument: it has failed.
  absl::Status Load();
  // The limits of the commands grow with the time that the user's own data takes to load.
  uint64_t load_ms() const { return load_ms_; }
  void set_load_ms(uint64_t load_ms) { load_ms_ = load_ms; }
  // Runs the recipe's `setup`. Returns what the recipe says of its tool's version, if anything. InvalidArgument: it has
  // failed.
  absl::StatusOr<std::string> SetUp();

  Task Backup(uint32_t number) const;
  Task Restore(const DrillSite::Target& target) const;
  // REQUIRES: the procedure is a recipe.
  Task List() const { return OfRecipe(UserBackup::Job::kOther, "list"); }
  Task Archive() const { return OfRecipe(UserBackup::Job::kOther, "archive"); }
  Task Expire(uint32_t keep) const;

  // Runs a command to its end.
  absl::StatusOr<CommandRun> Run(Task task, UserBackup::Hooks hooks);
  // Returns what is known of a command that has ended.
  absl::StatusOr<CommandRun> ResultOf(const UserBackup& user, const UserBackup::Ending& ending) const;
  // Returns the entries of the work directory that belong to the procedure: its state, and what its commands have made.
  const std::set<std::string>& own_names() const { return own_names_; }

 private:
  Task OfRecipe(UserBackup::Job job, const std::string& executable,
                const std::vector<std::string>& arguments = {}) const;
  Task OfPair(UserBackup::Job job, uint32_t number) const;
  uint32_t DeadlineOf(UserBackup::Job job) const;

  LiveSystem* const system_;
  const BackupCommands commands_;
  const std::vector<std::string> disk_;
  const std::vector<std::string> choices_;
  const std::string recipe_;  // the folder of its copy
  const std::string state_;
  uint64_t load_ms_ = 0;
  std::set<std::string> own_names_ = {"state", kBucketsFolder};
};

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_DRILL_PROCEDURE_COMMANDS_H_
