// The /proc of a process that has moved into a namespace for processes.

#ifndef HARNESS_PROCESS_OWN_PROC_H_
#define HARNESS_PROCESS_OWN_PROC_H_

#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <initializer_list>

namespace holdfast::process {

// Gives this process mounts of its own, with a /proc that shows only its namespace, and in which the settings of the
// kernel can only be read. Returns false with errno set if it can't. Makes only system calls.
inline bool MountOwnProc() {
  constexpr unsigned long kFlags = MS_NOSUID | MS_NODEV | MS_NOEXEC;
  if (unshare(CLONE_NEWNS) != 0 || mount("proc", "/proc", "proc", kFlags, nullptr) != 0) return false;
  for (const char* path : {"/proc/sys", "/proc/sysrq-trigger", "/proc/irq", "/proc/bus", "/proc/fs"}) {
    const bool is_protected = mount(path, path, nullptr, MS_BIND, nullptr) == 0 &&
                              mount(nullptr, path, nullptr, MS_BIND | MS_REMOUNT | MS_RDONLY | kFlags, nullptr) == 0;
    if (!is_protected && errno != ENOENT) return false;
  }
  return true;
}

// Overwrites this process's argv after the program's name. A script that looks for another run of itself, as with
// `pgrep -f`, would find its name there. Allocates no memory.
inline void HideArguments() {
  const int file = open("/proc/self/cmdline", O_RDONLY | O_CLOEXEC);
  std::array<char, 4096> part{};
  size_t bytes = 0;
  for (ssize_t got = 0; (got = read(file, part.data(), part.size())) > 0;) bytes += static_cast<size_t>(got);
  close(file);
  const size_t name = std::strlen(program_invocation_name);
  if (bytes > name) std::memset(program_invocation_name + name, 0, bytes - name);
}

}  // namespace holdfast::process

#endif  // HARNESS_PROCESS_OWN_PROC_H_
