// What /proc says about the thread that has made a request. The kernel numbers it in the PID namespace of this process,
// also if it runs in a namespace below. Any thread.

#ifndef HARNESS_PROCESS_DISK_CALLERS_H_
#define HARNESS_PROCESS_DISK_CALLERS_H_

#include <sys/types.h>

#include <string>

namespace holdfast::process::disk {

struct Caller {
  pid_t process = 0;  // 0: the thread has ended, or the kernel itself made the request
  pid_t parent = 0;
  std::string program;     // the name (comm) of the process, which its other threads need not share
  bool is_killed = false;  // the thread ends as soon as its request is answered
};

Caller CallerOf(pid_t thread);

// Returns whether the thread waits in close(). Files are also closed by exit(), exec() and dup2(), whose callers can't
// see an error.
bool IsInClose(pid_t thread);

}  // namespace holdfast::process::disk

#endif  // HARNESS_PROCESS_DISK_CALLERS_H_
