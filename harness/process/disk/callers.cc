#include "harness/process/disk/callers.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <charconv>
#include <csignal>
#include <cstdint>
#include <string_view>

#include "harness/process/disk/blocks.h"

namespace holdfast::process::disk {
namespace {

// Returns the first page of the thread's status or of another of its files, or nothing.
std::string StatusOf(pid_t thread, const char* name = "/status") {
  const int file = open(("/proc/" + std::to_string(thread) + name).c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return "";
  std::string status;
  if (ReadAt(file, 0, kBlockBytes, &status) != 0) status.clear();
  close(file);
  return status;
}

std::string_view FieldOf(std::string_view status, std::string_view label) {
  const size_t at = status.find(label);
  if (at == std::string_view::npos) return "";
  status.remove_prefix(at + label.size());
  return status.substr(0, status.find('\n'));
}

template <typename Number>
Number NumberIn(std::string_view field, int base = 10) {
  Number number = 0;
  std::from_chars(field.data(), field.data() + field.size(), number, base);
  return number;
}

}  // namespace

Caller CallerOf(pid_t thread) {
  const std::string status = StatusOf(thread);
  Caller caller;
  caller.process = NumberIn<pid_t>(FieldOf(status, "\nTgid:\t"));
  caller.parent = NumberIn<pid_t>(FieldOf(status, "\nPPid:\t"));
  caller.program = FieldOf(caller.process == thread ? status : StatusOf(caller.process), "Name:\t");
  // The kernel turns every fatal signal into a SIGKILL for each thread.
  caller.is_killed = (NumberIn<uint64_t>(FieldOf(status, "\nSigPnd:\t"), 16) & (1U << (SIGKILL - 1))) != 0;
  return caller;
}

bool IsInClose(pid_t thread) {
  // The request can arrive before its thread has gone to sleep.
  constexpr int kLooksMax = 100'000;
  std::string call = StatusOf(thread, "/syscall");
  for (int look = 1; look < kLooksMax && call.starts_with("running"); ++look) {
    sched_yield();
    call = StatusOf(thread, "/syscall");
  }
  return call.starts_with(std::to_string(SYS_close) + " ");
}

}  // namespace holdfast::process::disk
