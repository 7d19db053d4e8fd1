#include "harness/process/process_space.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <string>

#include "harness/process/errno_status.h"
#include "harness/process/own_proc.h"

namespace holdfast::process {
namespace {

[[noreturn]] void BeInitOfSpace(int line, ProcessIds ids) {
  std::signal(SIGCHLD, SIG_IGN);  // Orphans leave no zombies.
  ChooseProcessIds(ids);
  HideArguments();
  dup2(line, STDIN_FILENO);
  close_range(STDOUT_FILENO, ~0U, 0);
  for (char byte = 0; read(STDIN_FILENO, &byte, 1) < 0 && errno == EINTR;) {
  }
  _exit(0);
}

}  // namespace

absl::StatusOr<std::unique_ptr<ProcessSpace>> ProcessSpace::Create(ProcessIds ids) {
  std::array<int, 2> ends{};
  if (pipe2(ends.data(), O_CLOEXEC) != 0) return ErrnoStatus("pipe");
  // After unshare, this process could start no threads.
  const auto init = static_cast<pid_t>(syscall(SYS_clone, CLONE_NEWPID | SIGCHLD, nullptr, nullptr, nullptr, nullptr));
  if (init == 0) BeInitOfSpace(ends[0], ids);
  const absl::Status cloned = init < 0 ? ErrnoStatus("a namespace for processes") : absl::OkStatus();
  close(ends[0]);
  if (!cloned.ok()) {
    close(ends[1]);
    return cloned;
  }
  std::unique_ptr<ProcessSpace> space(new ProcessSpace(init, ends[1]));
  if (space->file_ < 0) return ErrnoStatus("opening the namespace for processes");
  return space;
}

ProcessSpace::ProcessSpace(pid_t init, int line)
    : init_(init),
      line_(line),
      file_(open(("/proc/" + std::to_string(init) + "/ns/pid").c_str(), O_RDONLY | O_CLOEXEC)) {}

ProcessSpace::~ProcessSpace() {
  close(file_);
  close(line_);
  kill(init_, SIGKILL);
  while (waitpid(init_, nullptr, 0) < 0 && errno == EINTR) {
  }
}

}  // namespace holdfast::process
