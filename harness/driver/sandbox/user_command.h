// One run of a shell command of the user, through the program holdfast-command.
//
// Thread rule: that of NodeProcess.

#ifndef HARNESS_DRIVER_SANDBOX_USER_COMMAND_H_
#define HARNESS_DRIVER_SANDBOX_USER_COMMAND_H_

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "harness/driver/sandbox/command_watch.h"
#include "harness/plan/plan.pb.h"
#include "harness/process/node_process.h"
#include "harness/process/process_space.h"

namespace holdfast::driver {

// Returns InvalidArgument, with the flag's name, if the command names a script that can't be run as it was saved.
// Its interpreter is looked for only if `knows_path`, which says that PATH has the folder of --programs.
absl::Status CheckUserCommand(const std::string& flag, const std::string& command, bool knows_path = true);

// Returns the text as one word of a shell.
std::string QuotedForShell(const std::string& text);

// Writes programs into a new folder that stand in for `sudo` and, for an ordinary user, for `su`, `runuser` and
// `chown`. A script can then act as the database's user without a password, and without being root.
absl::Status WriteStandIns(const std::string& folder);

// How many operations of each kind a command has made; see CommandWatch.
struct OperationCounts {
  uint64_t steps = 0;
  uint64_t long_writes = 0;
  uint64_t short_writes = 0;
  std::vector<plan::Drill::Call> kinds = {};      // each with its count as `nth`
  std::map<std::string, uint64_t> statuses = {};  // the highest with which each program has exited
  // Files were renamed or linked from the first folder to the second. Both are on one file system, other than the disk.
  std::vector<std::pair<std::string, std::string>> moves = {};
};

// Where the fault of a watch has struck.
struct WatchStrike {
  std::string program;
  std::string file;     // the name of the one that could not grow
  uint64_t number = 0;  // the byte of that file, or else the step of the command
};

class UserCommand {
 public:
  struct Options {
    std::string command;
    std::vector<std::string> environment;  // "NAME=value" sets a variable, and "NAME=" removes it
    std::string output_file;
    int network = -1;       // as in NodeProcess
    bool is_apart = false;  // It sees no other processes. REQUIRES: this process is in a sandbox.
    std::optional<CommandWatch::Options> watch = {};
    std::vector<std::string> disk = {};  // as in CommandWatch, also without a watch
    std::string answer_file = {};        // Not empty: the standard output goes there, and not to `output_file`.
    std::string mark = {};               // "NAME=value": a variable that the command has, and its watch has not
    DataMounts mounts = {};              // One whose source is not there is left out. REQUIRES: is_apart.
    // Not null: it runs there, and sees the other commands that do. REQUIRES: is_apart.
    std::shared_ptr<process::ProcessSpace> space = {};
  };
  static absl::StatusOr<std::unique_ptr<UserCommand>> Start(const Options& options);
  ~UserCommand();  // kills it
  UserCommand(const UserCommand&) = delete;
  UserCommand& operator=(const UserCommand&) = delete;

  // After kHold or kStrike the command stands still until Release.
  enum class Request : uint8_t { kNone, kHold, kStrike };
  // Waits at most so long for a request of the watch, or for the end.
  Request Await(int timeout_ms);
  void Release(bool is_done) const;

  // How it ended, if it has. Await has then seen all that the watch said.
  const std::optional<process::NodeProcess::End>& end() const { return end_; }
  // Not ok: the command could not be started, which is not its fault.
  const absl::Status& health() const { return health_; }
  const std::optional<WatchStrike>& strike() const { return strike_; }
  const std::optional<OperationCounts>& counts() const { return counts_; }  // nullopt: nothing was watched
  uint64_t ElapsedMs() const;
  pid_t watch() const { return end_ ? 0 : process_->pid(); }  // as in ProcessFamily

 private:
  UserCommand(std::shared_ptr<process::ProcessSpace> space, std::unique_ptr<process::NodeProcess> process, int line);
  Request Take(const std::string& packet);

  const std::shared_ptr<process::ProcessSpace> space_;  // It outlives the process.
  const std::unique_ptr<process::NodeProcess> process_;
  const int line_;
  const std::chrono::steady_clock::time_point begun_ = std::chrono::steady_clock::now();
  std::optional<process::NodeProcess::End> end_;
  absl::Status health_;
  std::optional<WatchStrike> strike_;
  OperationCounts counting_;  // until the watch has sent all
  std::optional<OperationCounts> counts_;
};

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_SANDBOX_USER_COMMAND_H_
