// A place in which scripts that were written for production can run unchanged, and harm nothing.
//
// The process gets namespaces of its own for mounts, network, IPC and the host name, and one for users unless it is
// root. Its changes of the machine's files vanish with it (file_view.h), and it has no way to any socket of the
// machine. Whatever it starts is inside too: servers as well as scripts, since a script can make a server write files
// and run programs. For the same reason, the servers have a namespace for processes, as each command has.
//
// This guards against accidents. A program that runs as root and wants to get out can do so.

#ifndef HARNESS_DRIVER_SANDBOX_SANDBOX_H_
#define HARNESS_DRIVER_SANDBOX_SANDBOX_H_

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "harness/driver/sandbox/file_view.h"
#include "harness/driver/sandbox/folder_changes.h"
#include "harness/process/process_space.h"

namespace holdfast::driver {

struct SandboxOptions {
  // These folders are really written.
  std::vector<std::string> writable = {};
  // These folders are empty inside, and every user can write to them. They need not exist on the machine.
  std::vector<std::string> repositories = {};
  // An ordinary user can change these folders inside, and those above them, as if they were the user's own.
  std::vector<std::string> opened = {};
  std::string cache = {};  // as in Node; it is really written
};

class Sandbox {
 public:
  // Moves this process into a new sandbox, for good. `work_directory` is really written, and gets a folder `sandbox`.
  // After an error the process may be half inside, and should only report it. REQUIRES: the process has one thread.
  static absl::StatusOr<std::unique_ptr<Sandbox>> Enter(const std::string& work_directory,
                                                        const SandboxOptions& options);
  // REQUIRES: its servers have been waited for.
  ~Sandbox();
  Sandbox(const Sandbox&) = delete;
  Sandbox& operator=(const Sandbox&) = delete;

  const EnteredView& view() const { return view_; }
  // Returns the value of NodeProcess::Options::processes for servers.
  int space_of_servers() const { return servers_->file(); }
  // Returns the namespace for commands that run at the same time. It ends, with all that they have left, when the last
  // of them gives it up.
  absl::StatusOr<std::shared_ptr<process::ProcessSpace>> SpaceOfCommands();
  // ResourceExhausted: the memory for changed files is full.
  absl::Status Room() const;
  // ResourceExhausted: this line of a command that has failed tells of something that the overlay can't do.
  static absl::Status LimitIn(const std::string& line);
  // Returns what was changed in the working directory and in the writable folders, a sentence for each.
  std::vector<std::string> Changes() const;

 private:
  explicit Sandbox(EnteredView view) : view_(std::move(view)) {}

  const EnteredView view_;
  std::map<std::string, FolderListing> writable_;  // as they were at first
  std::unique_ptr<process::ProcessSpace> servers_;
  std::weak_ptr<process::ProcessSpace> commands_;
};

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_SANDBOX_SANDBOX_H_
