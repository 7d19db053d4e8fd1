#include "harness/campaign/workers/stack_dump.h"

#include <execinfo.h>
#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <string>
#include <system_error>

#include "absl/debugging/symbolize.h"
#include "absl/strings/numbers.h"

namespace holdfast::campaign {
namespace {

constexpr int kStackSignal = SIGUSR2;
constexpr int kStackFramesMax = 40;
// The handler itself, and the frame through which the kernel called it.
constexpr int kFramesOfHandler = 2;

// Only what a signal handler may do: no allocation, no locks.
void WriteStack(int) {
  const int error = errno;
  void* frames[kStackFramesMax];
  const int count = backtrace(frames, kStackFramesMax);
  char line[256];
  int size = std::snprintf(line, sizeof line, "stack of thread %ld:\n", static_cast<long>(syscall(SYS_gettid)));
  if (write(STDERR_FILENO, line, static_cast<size_t>(size)) < 0) return;
  for (int i = kFramesOfHandler; i < count; ++i) {
    char symbol[200];
    // A return address may be the first byte of the next function.
    const bool known = absl::Symbolize(static_cast<char*>(frames[i]) - 1, symbol, sizeof symbol);
    size = std::snprintf(line, sizeof line, "  %s\n", known ? symbol : "(unknown function)");
    if (write(STDERR_FILENO, line, static_cast<size_t>(size)) < 0) break;
  }
  [[maybe_unused]] const ssize_t written = write(STDERR_FILENO, &kEndOfStack, 1);
  errno = error;
}

}  // namespace

void InstallStackDump() {
  absl::InitializeSymbolizer(nullptr);
  // The first call loads a library, which the handler must not do.
  void* frame = nullptr;
  backtrace(&frame, 1);
  struct sigaction action = {};
  action.sa_handler = WriteStack;
  action.sa_flags = SA_RESTART;
  sigaction(kStackSignal, &action, nullptr);
}

int RequestStacks(pid_t pid) {
  int asked = 0;
  std::error_code error;
  const std::string tasks = "/proc/" + std::to_string(pid) + "/task";
  for (const auto& entry : std::filesystem::directory_iterator(tasks, error)) {
    int thread = 0;
    if (!absl::SimpleAtoi(entry.path().filename().string(), &thread)) continue;
    if (syscall(SYS_tgkill, pid, thread, kStackSignal) == 0) ++asked;
  }
  return asked;
}

}  // namespace holdfast::campaign
