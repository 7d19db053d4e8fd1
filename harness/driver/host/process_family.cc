#include "harness/driver/host/process_family.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <cstdlib>
#include <thread>

namespace holdfast::driver {
namespace {

std::string ReadProcFile(const std::string& path) {
  std::string text;
  const int file = open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return text;
  char buffer[4096];
  ssize_t count = 0;
  while ((count = read(file, buffer, sizeof buffer)) > 0) text.append(buffer, static_cast<size_t>(count));
  close(file);
  return text;
}

bool IsBesideServers(const ProcessFamily& family, const std::string& proc) {
  struct stat theirs {};
  struct stat ours {};
  return stat((proc + "/ns/pid").c_str(), &theirs) == 0 && stat("/proc/self/ns/pid", &ours) == 0 &&
         (theirs.st_ino == ours.st_ino || theirs.st_ino == family.space_of_servers);
}

// Returns 0 if the process is gone or has no parent here.
pid_t ParentOf(const std::string& proc) {
  const std::string stat = ReadProcFile(proc + "/stat");
  const size_t name_end = stat.rfind(')');
  return name_end == std::string::npos || name_end + 4 >= stat.size() ? 0 : std::atoi(&stat[name_end + 4]);
}

bool IsUnderWatch(pid_t watch, const std::string& proc) {
  pid_t ancestor = ParentOf(proc);
  while (ancestor > 1) {
    ancestor = ParentOf("/proc/" + std::to_string(ancestor));
    if (ancestor == watch) return true;
  }
  return false;
}

bool IsMember(const ProcessFamily& family, const std::string& proc) {
  struct stat info {};
  if (!family.networks.empty() && stat((proc + "/ns/net").c_str(), &info) == 0 &&
      family.networks.contains(info.st_ino)) {
    return !family.spares_commands || IsBesideServers(family, proc);
  }
  if (family.watch != 0 && IsUnderWatch(family.watch, proc)) return true;
  if (family.mark.empty()) return false;
  // Variables end with a zero byte; the mark must be a whole one.
  const std::string environment = '\0' + ReadProcFile(proc + "/environ");
  return environment.find('\0' + family.mark + '\0') != std::string::npos;
}

// A process that has ended stays in /proc until its parent has asked for its end.
bool HasEnded(const std::string& proc) {
  const std::string stat = ReadProcFile(proc + "/stat");
  const size_t name_end = stat.rfind(')');
  return name_end == std::string::npos || name_end + 2 >= stat.size() || stat[name_end + 2] == 'Z' ||
         stat[name_end + 2] == 'X';
}

}  // namespace

std::vector<pid_t> ProcessFamily::Members() const {
  std::vector<pid_t> members;
  DIR* const directory = opendir("/proc");
  if (directory == nullptr) return members;
  while (const dirent* entry = readdir(directory)) {
    const pid_t pid = std::atoi(entry->d_name);
    const std::string proc = std::string("/proc/") + entry->d_name;
    if (pid > 0 && pid != getpid() && IsMember(*this, proc) && !HasEnded(proc)) members.push_back(pid);
  }
  closedir(directory);
  return members;
}

void ProcessFamily::Signal(int signal) const {
  std::set<pid_t> signalled;
  for (bool found = true; found;) {
    found = false;
    for (const pid_t pid : Members()) {
      if (!signalled.insert(pid).second) continue;
      found = true;
      // The number may have passed to another process since; the open file can't.
      const int pidfd = static_cast<int>(syscall(SYS_pidfd_open, pid, 0));
      if (pidfd < 0) continue;
      if (IsMember(*this, "/proc/" + std::to_string(pid))) syscall(SYS_pidfd_send_signal, pidfd, signal, nullptr, 0);
      close(pidfd);
    }
  }
}

bool ProcessFamily::End(int64_t patience_ms) const {
  const auto give_up = std::chrono::steady_clock::now() + std::chrono::milliseconds(patience_ms);
  while (!Members().empty()) {
    if (std::chrono::steady_clock::now() > give_up) return false;
    Signal(SIGKILL);
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  return true;
}

uint64_t NamespaceInode(int file) {
  struct stat info {};
  return fstat(file, &info) == 0 ? info.st_ino : 0;
}

}  // namespace holdfast::driver
