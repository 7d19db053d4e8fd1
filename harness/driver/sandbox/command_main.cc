// holdfast-command: runs one command of a user, apart from all other processes and under a watch (command_watch.h).
//
// Usage: holdfast-command NETWORK APART WATCHED OPTIONS PROGRAM [ARGUMENT...]. NETWORK is
// the path of a network namespace to run in, or "-". With APART = 1 the command gets a namespace for processes, in
// which it sees and signals only its own. With 2 this program is in such a namespace already. Standard input is the
// line to Holdfast. The exit status is that of the command, as a shell reports it.

#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "harness/driver/sandbox/call_listener.h"
#include "harness/driver/sandbox/command_watch.h"
#include "harness/process/own_proc.h"
#include "harness/process/process_ids.h"

namespace holdfast::driver {
namespace {

enum Argument { kNetwork = 1, kApart, kWatched, kOptions, kProgram };

// Tells Holdfast, so that it does not blame the command.
[[noreturn]] void GiveUp(const char* what) {
  const std::string text = std::string("broken") + '\0' + what + ": " + std::strerror(errno);
  send(STDIN_FILENO, text.data(), text.size(), MSG_NOSIGNAL);
  _exit(125);
}

int StatusOf(int ending) { return WIFSIGNALED(ending) ? 128 + WTERMSIG(ending) : WEXITSTATUS(ending); }

// A filter reads from a pipe. A new one may not have made that its standard input yet, and one that is about to end may
// have closed it.
bool IsFilter(pid_t process) {
  namespace fs = std::filesystem;
  const auto reads_pipe = [](const fs::path& file) {
    std::error_code closed;
    return fs::is_fifo(file, closed) &&
           (fs::symlink_status(file, closed).permissions() & fs::perms::owner_read) != fs::perms::none;
  };
  const fs::path files = "/proc/" + std::to_string(process) + "/fd";
  std::error_code error;
  for (fs::directory_iterator file(files, error); !error && file != fs::end(file); file.increment(error)) {
    if (reads_pipe(*file)) return true;
  }
  return reads_pipe(files / "0") || fs::status(files / "0", error).type() == fs::file_type::not_found;
}

// A shell does not wait for a filter such as that of `exec > >(tee log)`, which may still have its last lines. Other
// work in the background must neither finish meanwhile, nor keep the filter's pipe open.
void AwaitFilters() {
  constexpr int kPollMs = 5;
  constexpr int kWaitMsMax = 2'000;
  for (int ms = 0; ms < kWaitMsMax; ms += kPollMs) {
    bool has_filter = false;
    std::vector<pid_t> others;
    std::ifstream children("/proc/thread-self/children");
    for (pid_t child = 0; children >> child;) {
      if (IsFilter(child)) {
        has_filter = true;
      } else {
        others.push_back(child);
      }
    }
    if (!has_filter) return;
    for (const pid_t child : others) {
      if (waitpid(child, nullptr, WNOHANG) == 0) kill(child, SIGKILL);
    }
    poll(nullptr, 0, kPollMs);
    while (waitpid(-1, nullptr, WNOHANG) > 0) {
    }
  }
}

// The parent of the command. In a namespace of its own it is process 1, whose end takes all others with it.
[[noreturn]] void BeInit(char** argv, int to_watch) {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  if (std::string_view(argv[kNetwork]) != "-" && setns(open(argv[kNetwork], O_RDONLY | O_CLOEXEC), CLONE_NEWNET) != 0) {
    GiveUp("the network of the server");
  }
  if (argv[kApart][0] == '1') process::ChooseProcessIds(process::ProcessIds::kOfCommands);
  if (argv[kApart][0] != '0' && !process::MountOwnProc()) GiveUp("mounting /proc");
  const CommandWatch::Options options = CommandWatch::Options::FromText(argv[kOptions]);
  for (const auto& [source, target] : options.mounts) {
    if (access(source.c_str(), F_OK) != 0) continue;
    if (mount(source.c_str(), target.c_str(), nullptr, MS_BIND, nullptr) != 0) GiveUp(target.c_str());
  }
  const int nothing = open("/dev/null", O_RDONLY | O_CLOEXEC);
  const ExposedCalls watched = options.sees_reads ? ExposedCalls::kAll : ExposedCalls::kAllButReads;
  ExposeCalls(argv[kWatched][0] == '1' ? watched : ExposedCalls::kSyncs, to_watch);
  close(to_watch);
  // `kill 0` must reach neither Holdfast nor this process. Without a sandbox, sudo may need the terminal.
  sigset_t blocked;
  sigemptyset(&blocked);
  if (argv[kApart][0] != '0' && setsid() > 0) sigfillset(&blocked);
  sigprocmask(SIG_BLOCK, &blocked, nullptr);
  const pid_t command = fork();
  if (command < 0) GiveUp("fork");
  if (command == 0) {
    prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0);
    sigprocmask(SIG_UNBLOCK, &blocked, nullptr);
    std::signal(SIGPIPE, SIG_DFL);
    dup2(nothing, STDIN_FILENO);
    execv(argv[kProgram], argv + kProgram);
    _exit(127);
  }
  int ending = 0;
  for (pid_t ended = 0; ended != command && ended >= 0;) ended = wait(&ending);
  AwaitFilters();
  _exit(StatusOf(ending));
}

void WatchUntilEnd(pid_t init, int listener, char** argv) {
  CommandWatch watch(listener, STDIN_FILENO, CommandWatch::Options::FromText(argv[kOptions]));
  std::array<pollfd, 2> files = {pollfd{static_cast<int>(syscall(SYS_pidfd_open, init, 0)), POLLIN, 0},
                                 pollfd{listener, POLLIN, 0}};
  while (files[0].revents == 0 && (files[1].revents & POLLHUP) == 0) {
    if (poll(files.data(), files.size(), -1) > 0 && (files[1].revents & POLLIN) != 0) watch.Handle();
  }
  if (argv[kWatched][0] == '1') watch.SendCounts();
}

int RunUserCommand(char** argv) {
  std::array<int, 2> ends{};
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0) GiveUp("socketpair");
  if (argv[kApart][0] == '1' && unshare(CLONE_NEWPID) != 0) GiveUp("a namespace for processes");
  const pid_t init = fork();
  if (init < 0) GiveUp("fork");
  if (init == 0) BeInit(argv, ends[1]);
  close(ends[1]);
  if (const int listener = ReceiveListener(ends[0]); listener >= 0) WatchUntilEnd(init, listener, argv);
  int ending = 0;
  waitpid(init, &ending, 0);
  return StatusOf(ending);
}

}  // namespace
}  // namespace holdfast::driver

int main(int argc, char** argv) {
  if (argc <= holdfast::driver::kProgram) {
    std::fprintf(stderr, "Holdfast starts this program itself.\n");
    return 2;
  }
  std::vector<std::string> words(argv, argv + argc);
  std::vector<char*> copy(words.size() + 1);
  for (size_t i = 0; i < words.size(); ++i) copy[i] = words[i].data();
  holdfast::process::HideArguments();
  // Nothing can fork after the end of process 1 of its namespace, as a sanitizer would at an ordinary exit.
  _exit(holdfast::driver::RunUserCommand(copy.data()));
}
