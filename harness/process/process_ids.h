// The ids that processes get in a new namespace.

#ifndef HARNESS_PROCESS_PROCESS_IDS_H_
#define HARNESS_PROCESS_PROCESS_IDS_H_

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <charconv>
#include <cstdint>

namespace holdfast::process {

// A script may read an id from a server's file, or from a lock that an earlier command has left. It should not be that
// of one of its own processes. So servers have a range of their own, and the ids of commands rise with the machine's.
enum class ProcessIds : uint8_t { kOfServers, kOfCommands };

// Does nothing where the kernel does not allow it. Allocates no memory.
// REQUIRES: the caller is process 1 of the namespace, and has not mounted its own /proc.
inline void ChooseProcessIds(ProcessIds ids) {
  constexpr int kFirstOfServers = 20'000;
  constexpr int kFirstOfCommands = 10'000;
  constexpr int kRangeOfCommands = 8'000;
  std::array<char, 16> text{};
  int outer_id = 0;
  if (readlink("/proc/self", text.data(), text.size()) > 0) std::from_chars(text.begin(), text.end(), outer_id);
  const int id = ids == ProcessIds::kOfServers ? kFirstOfServers : kFirstOfCommands + outer_id % kRangeOfCommands;
  const char* const end = std::to_chars(text.begin(), text.end(), id).ptr;
  const int file = open("/proc/sys/kernel/ns_last_pid", O_WRONLY | O_CLOEXEC);
  [[maybe_unused]] const ssize_t written = write(file, text.data(), end - text.data());
  close(file);
}

}  // namespace holdfast::process

#endif  // HARNESS_PROCESS_PROCESS_IDS_H_
