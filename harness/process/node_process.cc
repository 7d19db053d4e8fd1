#include "harness/process/node_process.h"

#include <fcntl.h>
#include <grp.h>
#include <poll.h>
#include <sched.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstring>
#include <string_view>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "harness/process/errno_status.h"
#include "harness/process/own_proc.h"
#include "sut/base/check.h"

// Newer C libraries have it.
#ifndef P_PIDFD
#define P_PIDFD 3
#endif

namespace holdfast::process {
namespace {

// Everything that the child needs. It is prepared before the fork: other threads of this process may hold any lock at
// that moment, so the child may make system calls only.
struct Launch {
  const NodeProcess::Options& options;
  std::vector<char*> argv;
  std::vector<char*> envp;
  pid_t parent;
  int error_pipe;
};

// The environment of this process with the changes that are asked for.
std::vector<char*> EnvironmentWith(const std::vector<std::string>& changes) {
  std::vector<char*> environment;
  for (char** variable = environ; *variable != nullptr; ++variable) {
    const std::string_view text = *variable;
    const std::string_view name = text.substr(0, text.find('=') + 1);
    bool replaced = false;
    for (const std::string& change : changes) replaced |= !name.empty() && change.starts_with(name);
    if (!replaced) environment.push_back(*variable);
  }
  for (const std::string& change : changes) environment.push_back(const_cast<char*>(change.c_str()));
  environment.push_back(nullptr);
  return environment;
}

// Moves the child to its namespace, account and directory. False with errno set if it can't.
bool EnterPlace(const NodeProcess::Options& options) {
  if (options.network >= 0 && setns(options.network, CLONE_NEWNET) != 0) return false;
  if (options.processes >= 0 && !MountOwnProc()) return false;
  if (options.account.has_value()) {
    const gid_t group = options.account->group;
    if (setgroups(1, &group) != 0 || setgid(group) != 0 || setuid(options.account->user) != 0) return false;
  }
  return options.directory.empty() || chdir(options.directory.c_str()) == 0;
}

// Gives the child its three standard files. False with errno set if it can't.
bool TakeStandardFiles(const NodeProcess::Options& options) {
  const int null = open("/dev/null", O_RDWR);
  const int log = options.log_file.empty() ? null : open(options.log_file.c_str(), O_WRONLY | O_CREAT | O_APPEND, 0600);
  if (null < 0 || log < 0) return false;
  // Copies above the standard numbers, since one of the files may itself have such a number.
  const int input = fcntl(options.input < 0 ? null : options.input, F_DUPFD, 3);
  const int output = fcntl(options.output < 0 ? log : options.output, F_DUPFD, 3);
  const int error = fcntl(options.error < 0 ? log : options.error, F_DUPFD, 3);
  return input >= 0 && output >= 0 && error >= 0 && dup2(input, 0) >= 0 && dup2(output, 1) >= 0 && dup2(error, 2) >= 0;
}

[[noreturn]] void BecomeServer(const Launch& launch) {
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, nullptr);
  if (launch.options.in_child) launch.options.in_child();
  // The log file is opened before the account changes. The kernel forgets the death signal when the account changes, so
  // it is set after that; the parent may have died by then.
  const bool is_apart = launch.options.processes >= 0;
  if (TakeStandardFiles(launch.options) && EnterPlace(launch.options) &&
      (is_apart || prctl(PR_SET_PDEATHSIG, SIGKILL) == 0)) {
    if (!is_apart && getppid() != launch.parent) _exit(127);
    if (close_range(3, ~0U, CLOSE_RANGE_CLOEXEC) == 0) {
      execve(launch.options.binary.c_str(), launch.argv.data(), launch.envp.data());
    }
  }
  const int error = errno;
  // If this fails too, the parent takes the closed pipe for a start, and sees the end soon.
  [[maybe_unused]] const ssize_t written = write(launch.error_pipe, &error, sizeof error);
  _exit(127);
}

// Returns the id of the child, or -1 with errno set.
pid_t ForkServer(const Launch& launch) {
  pid_t pid = -1;
  int error = 0;
  const auto start = [&] {
    if (launch.options.processes < 0 || setns(launch.options.processes, CLONE_NEWPID) == 0) pid = fork();
    if (pid == 0) BecomeServer(launch);
    error = errno;
  };
  // A thread can't return from such a namespace without being root.
  launch.options.processes < 0 ? start() : std::thread(start).join();
  errno = error;
  return pid;
}

}  // namespace

std::string NodeProcess::End::Text() const {
  return signal != 0 ? absl::StrCat("killed by signal ", signal, " (", strsignal(signal), ")")
                     : absl::StrCat("ended with exit code ", exit_code);
}

absl::StatusOr<std::unique_ptr<NodeProcess>> NodeProcess::Start(const Options& options) {
  int pipe_ends[2];
  if (pipe2(pipe_ends, O_CLOEXEC) != 0) return ErrnoStatus("pipe");
  Launch launch{options, {}, EnvironmentWith(options.environment), getpid(), pipe_ends[1]};
  launch.argv.push_back(const_cast<char*>(options.binary.c_str()));
  for (const std::string& argument : options.arguments) launch.argv.push_back(const_cast<char*>(argument.c_str()));
  launch.argv.push_back(nullptr);
  const pid_t pid = ForkServer(launch);
  const absl::Status forked = pid < 0 ? ErrnoStatus("fork") : absl::OkStatus();
  close(pipe_ends[1]);
  int error = 0;
  const bool refused = pid > 0 && read(pipe_ends[0], &error, sizeof error) == sizeof error;
  close(pipe_ends[0]);
  if (!forked.ok()) return forked;
  // Not reaped yet, so the pid is the child's still.
  const int pidfd = refused ? -1 : static_cast<int>(syscall(SYS_pidfd_open, pid, 0));
  if (pidfd >= 0) return std::unique_ptr<NodeProcess>(new NodeProcess(pid, pidfd));
  const absl::Status status = refused ? absl::UnavailableError(absl::StrCat(options.binary, ": ", std::strerror(error)))
                                      : ErrnoStatus("pidfd_open");
  kill(pid, SIGKILL);
  waitpid(pid, nullptr, 0);
  return status;
}

NodeProcess::~NodeProcess() {
  Kill();
  close(pidfd_);
}

const std::optional<NodeProcess::End>& NodeProcess::Poll() {
  WaitForEnd(0);
  return end_;
}

NodeProcess::End NodeProcess::Kill() {
  Signal(SIGKILL);
  WaitForEnd(-1);
  return *end_;
}

void NodeProcess::AskToStop() {
  if (!std::exchange(asked_to_stop_, true)) Signal(SIGTERM);
}

NodeProcess::End NodeProcess::Terminate(int64_t patience_ms) {
  AskToStop();
  if (!WaitForEnd(patience_ms)) return Kill();
  return *end_;
}

void NodeProcess::Stop() {
  if (end_) return;
  Signal(SIGSTOP);
  siginfo_t info{};
  // An end is left for Poll to reap.
  while (waitid(static_cast<idtype_t>(P_PIDFD), static_cast<id_t>(pidfd_), &info, WSTOPPED | WEXITED | WNOWAIT) != 0) {
    SUT_CHECK(errno == EINTR, "a child can be waited for");
  }
}

void NodeProcess::Continue() { Signal(SIGCONT); }

void NodeProcess::Signal(int signal) {
  if (end_) return;
  // It may have ended without having been reaped: that is no error.
  syscall(SYS_pidfd_send_signal, pidfd_, signal, nullptr, 0);
}

bool NodeProcess::WaitForEnd(int64_t timeout_ms) {
  if (end_) return true;
  pollfd ready{pidfd_, POLLIN, 0};
  int polled = 0;
  do {
    polled = poll(&ready, 1, static_cast<int>(timeout_ms));
  } while (polled < 0 && errno == EINTR);
  if (polled <= 0) return false;
  siginfo_t info{};
  const int waited = waitid(static_cast<idtype_t>(P_PIDFD), static_cast<id_t>(pidfd_), &info, WEXITED);
  SUT_CHECK(waited == 0, "a child that has ended can be reaped");
  end_ = End();
  if (info.si_code == CLD_EXITED) {
    end_->exit_code = info.si_status;
  } else {
    end_->signal = info.si_status;
  }
  return true;
}

}  // namespace holdfast::process
