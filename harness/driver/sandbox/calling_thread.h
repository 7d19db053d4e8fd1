// A thread of a user's command that waits in a system call (call_listener.h), as /proc shows it.
//
// The thread can't end and give its id to another one while it waits, unless it is killed.

#ifndef HARNESS_DRIVER_SANDBOX_CALLING_THREAD_H_
#define HARNESS_DRIVER_SANDBOX_CALLING_THREAD_H_

#include <sys/stat.h>
#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace holdfast::driver {

class CallingThread {
 public:
  explicit CallingThread(pid_t id) : id_(id) {}

  std::string Program() const;  // the name of its process
  // Returns whether its process got the signal.
  bool Kill() const;

  // These take one of its open files.
  std::optional<struct stat> Info(int file) const;
  std::string PathOf(int file) const;
  // Returns where the next write goes.
  int64_t Position(int file, const struct stat& info, int64_t offset) const;
  // Returns a copy that the caller closes, or -1.
  int Borrow(int file) const;

  // Returns the absolute path that a call names relative to `folder`, or an empty text if that can't be read.
  std::string PathAt(int folder, uint64_t address) const;
  // Returns whether its memory took all of the bytes.
  bool Store(uint64_t address, std::string_view bytes) const;

 private:
  std::string ProcPath(const std::string& name) const;
  pid_t Process() const;

  const pid_t id_;
};

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_SANDBOX_CALLING_THREAD_H_
