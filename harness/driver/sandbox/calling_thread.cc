#include "harness/driver/sandbox/calling_thread.h"

#include <fcntl.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <system_error>

namespace holdfast::driver {
namespace {

constexpr size_t kMemoryPageBytes = 4096;

std::string BeginningOfFile(const std::string& path) {
  std::array<char, 512> bytes{};
  const int file = open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return "";
  const ssize_t size = read(file, bytes.data(), bytes.size());
  close(file);
  return {bytes.data(), size > 0 ? static_cast<size_t>(size) : 0};
}

// Returns the number after the label, or 0.
int64_t NumberAfter(const std::string& text, std::string_view label, int base = 10) {
  const size_t at = text.find(label);
  return at == std::string::npos ? 0 : std::strtoll(text.c_str() + at + label.size(), nullptr, base);
}

}  // namespace

std::string CallingThread::ProcPath(const std::string& name) const {
  return "/proc/" + std::to_string(id_) + "/" + name;
}

pid_t CallingThread::Process() const {
  return static_cast<pid_t>(NumberAfter(BeginningOfFile(ProcPath("status")), "\nTgid:"));
}

std::string CallingThread::Program() const {
  const std::string name = BeginningOfFile(CallingThread(Process()).ProcPath("comm"));
  return name.substr(0, name.find('\n'));
}

bool CallingThread::Kill() const {
  const int process = static_cast<int>(syscall(SYS_pidfd_open, Process(), 0));
  if (process < 0) return false;
  const bool is_killed = syscall(SYS_pidfd_send_signal, process, SIGKILL, nullptr, 0) == 0;
  close(process);
  return is_killed;
}

std::optional<struct stat> CallingThread::Info(int file) const {
  struct stat info {};
  return stat(ProcPath("fd/" + std::to_string(file)).c_str(), &info) == 0 ? std::optional(info) : std::nullopt;
}

std::string CallingThread::PathOf(int file) const {
  std::error_code error;
  return std::filesystem::read_symlink(ProcPath(file == AT_FDCWD ? "cwd" : "fd/" + std::to_string(file)), error);
}

int64_t CallingThread::Position(int file, const struct stat& info, int64_t offset) const {
  const std::string state = BeginningOfFile(ProcPath("fdinfo/" + std::to_string(file)));
  if ((NumberAfter(state, "flags:", 8) & O_APPEND) != 0) return info.st_size;
  return offset >= 0 ? offset : NumberAfter(state, "pos:");
}

int CallingThread::Borrow(int file) const {
  const int process = static_cast<int>(syscall(SYS_pidfd_open, Process(), 0));
  if (process < 0) return -1;
  const int copy = static_cast<int>(syscall(SYS_pidfd_getfd, process, file, 0));
  close(process);
  return copy;
}

// The addresses are those of another process, and are never used as pointers here.
// NOLINTBEGIN(performance-no-int-to-ptr)
std::string CallingThread::PathAt(int folder, uint64_t address) const {
  std::string path(kMemoryPageBytes, '\0');
  // A read stops where the caller's memory ends only if a part ends there.
  const size_t first = kMemoryPageBytes - address % kMemoryPageBytes;
  const iovec ours{.iov_base = path.data(), .iov_len = path.size() - 1};
  const std::array<iovec, 2> theirs = {iovec{reinterpret_cast<void*>(address), first},
                                       iovec{reinterpret_cast<void*>(address + first), kMemoryPageBytes - first}};
  if (process_vm_readv(id_, &ours, 1, theirs.data(), theirs.size(), 0) <= 0) return "";
  path.resize(path.find('\0'));
  return path.starts_with('/') ? path : (std::filesystem::path(PathOf(folder)) / path).string();
}

bool CallingThread::Store(uint64_t address, std::string_view bytes) const {
  const iovec ours{.iov_base = const_cast<char*>(bytes.data()), .iov_len = bytes.size()};
  const iovec theirs{.iov_base = reinterpret_cast<void*>(address), .iov_len = bytes.size()};
  return process_vm_writev(id_, &ours, 1, &theirs, 1, 0) == std::ssize(bytes);
}
// NOLINTEND(performance-no-int-to-ptr)

}  // namespace holdfast::driver
