// Runs the commands of a user's own backup procedure, one at a time. They take the place of a driver's snapshot and
// restore. docs/backups.md says what the commands get and what is expected of them.
//
// A command asks for a stop or a start of the servers, or for an image of their files, by making a file, which is
// removed when that is done. While a command has the servers stopped, the plan waits, so that no fault starts a server
// behind its back.
//
// Thread rule: that of LiveSystem. No method may be called from a callback of the channel.

#ifndef HARNESS_DRIVER_HOST_USER_BACKUP_H_
#define HARNESS_DRIVER_HOST_USER_BACKUP_H_

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "harness/cluster/secrets.h"
#include "harness/driver/driver.pb.h"
#include "harness/driver/host/process_family.h"
#include "harness/driver/recipe/recipe.h"
#include "harness/driver/sandbox/sandbox.h"
#include "harness/driver/sandbox/user_command.h"
#include "harness/driver/stage/stage.h"

namespace holdfast::driver {

class LiveSystem;

struct BackupCommands {
  std::string save;  // empty: the driver makes and restores snapshots itself
  std::string restore;
  uint32_t nodes = 0;     // 0: as few as the system can have
  std::string load = {};  // adds the user's own data to the sample database
  // Not `covers_missing`: the run is a drill on the sample database.
  Covers covers = covers_missing;
  // nullopt: the user has accepted the risk of running without one. Otherwise LiveSystem moves its process into it.
  std::optional<SandboxOptions> sandbox = SandboxOptions();
  std::optional<Recipe> recipe = {};  // `save` and `restore` then only name its executables.
  bool is_durable = false;
  std::optional<Stage> stage = {};

  bool empty() const { return save.empty(); }
  bool is_sandboxed() const { return !empty() && sandbox.has_value(); }
};

// Returns the commands on this stage, which also gives those that are missing. REQUIRES: they have a sandbox.
BackupCommands WithStage(BackupCommands commands, const Stage& stage);

// Leaves out of a driver's description what holds only for its own snapshots, and what tests the system rather than a
// backup of it. Does nothing without commands.
void FitDescription(const BackupCommands& commands, Description* description);

// Returns InvalidArgument if a command names a file that can't be run, or if the system can't have so many nodes.
absl::Status CheckCommands(const BackupCommands& commands, const Description& description);

class UserBackup {
 public:
  // One line that says how a command ended and what it printed. It is the message of an error if the command failed.
  using Ending = absl::StatusOr<std::string>;

  enum class Job : uint8_t { kSave, kRestore, kOther };
  struct Task {
    Job job = Job::kOther;
    std::string title;  // as in "the command of --save"
    std::string command;
    std::string folder = {};  // $HOLDFAST_BACKUP, which is made unless the task restores. A recipe has none.
    std::vector<std::string> environment = {};
    std::vector<std::string> disk = {};  // as in CommandWatch
    uint32_t deadline_ms = 0;
  };
  // These are the watch and the callbacks that accompany a command. Each may be empty.
  struct Hooks {
    std::optional<CommandWatch::Options> watch = {};
    std::function<void()> on_hold = nullptr;      // The command stands still until it returns.
    std::function<void()> on_pause = nullptr;     // The same for the fault CommandFault::kPause.
    std::function<void()> on_idle = nullptr;      // Called every few milliseconds while the servers run.
    std::function<void()> before_stop = nullptr;  // The servers are about to be stopped or killed.
    std::function<void()> after_stop = nullptr;   // The command has shut down servers that ran.
    std::function<void()> after_image = nullptr;  // The command waits for the image that was just made.
    std::function<void()> on_poll = nullptr;      // Called every few milliseconds.
    bool asks_for_checkpoints = true;             // during a backup
    // Two such commands see each other's processes, since a lock may be judged by the process id in it.
    bool is_one_of_two = false;
  };
  // The rest of what is known of the last command.
  struct Details {
    std::string complaint = {};
    std::optional<WatchStrike> strike = {};
    std::vector<std::string> lines = {};  // of a recipe's standard output
    uint64_t took_ms = 0;
    std::optional<OperationCounts> counts = {};
    absl::Status health = {};  // as in UserCommand, or a limit of the Sandbox
  };

  // Objects with different names can run their commands at the same time.
  UserBackup(LiveSystem* system, BackupCommands commands, std::string name = "command");

  // Returns the task of --save or --restore.
  Task TaskOf(Job job, const std::string& folder, uint32_t deadline_ms) const;
  // Starts a command. REQUIRES: !is_running().
  absl::Status Begin(Task task, Hooks hooks);
  absl::Status BeginSave(const std::string& folder, uint32_t deadline_ms) {
    return Begin(TaskOf(Job::kSave, folder, deadline_ms), {});
  }
  // Returns the command and all that it has started.
  ProcessFamily Family() const;
  // Does what the command asks for, and returns its ending once it has one. Unless the command restores, the servers
  // that it has stopped are started then. REQUIRES: is_running().
  std::optional<Ending> Poll(int wait_ms = 0);
  // Polls until the command has ended.
  Ending Wait();
  bool is_running() const { return command_ != nullptr; }
  const Details& details() const { return details_; }
  // Returns those of the environment, of the commands, and of their output so far.
  const Secrets& secrets() const { return secrets_; }

  // Replaces the cluster by a new one, runs the command that restores, and waits until the cluster serves. DataLoss:
  // the command or the backup is to blame.
  absl::Status Restore(const std::string& folder, uint32_t deadline_ms);
  // The ending of the last restore command, and whether it was a failure.
  const Ending& last_restore() const { return last_restore_; }
  // After a command that restores: starts the servers that are down, and waits until the cluster serves.
  absl::Status StartServers();
  // Returns whether a restore has left files that did not belong to the servers' user.
  bool has_changed_owners() const { return has_changed_owners_; }

 private:
  using Clock = std::chrono::steady_clock;

  absl::Status MakeFolders();
  std::vector<std::string> Environment();
  std::string PathOf(const std::string& name) const;
  std::string Mark() const;
  bool IsOver();
  Ending End();
  void AnswerWatch(int wait_ms);
  void AnswerRequests();
  absl::Status MakeImage();
  bool Crash();
  absl::Status StopServers();
  void AskForCheckpoint();

  LiveSystem* const system_;
  const BackupCommands commands_;
  const std::string name_;
  std::unique_ptr<UserCommand> command_;
  Task task_;
  Hooks hooks_;
  uint32_t node_ = 1;  // the one that the command is pointed to
  Clock::time_point deadline_;
  Clock::time_point next_checkpoint_;
  std::vector<uint32_t> stopped_;  // the nodes that the command has stopped
  Details details_;
  Secrets secrets_;
  absl::Status room_;
  Ending last_restore_ = "";
  bool has_changed_owners_ = false;
};

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_HOST_USER_BACKUP_H_
