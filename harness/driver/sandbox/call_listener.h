// Makes a process's system calls wait for a listener in another process, with a seccomp notifier.
//
// All functions make only system calls, so that a child can use them between fork and exec.

#ifndef HARNESS_DRIVER_SANDBOX_CALL_LISTENER_H_
#define HARNESS_DRIVER_SANDBOX_CALL_LISTENER_H_

#include <cstdint>

namespace holdfast::driver {

enum class ExposedCalls : uint8_t {
  kSyncs,        // sync() and syncfs(), which the kernel does not pass on to Holdfast's disk
  kAllButReads,  // also those that CommandWatch counts, apart from read() and pread()
  kAll,
};

// From now on these calls of this process and of its descendants wait for a listener, which is sent over the socket.
// Sends nothing if the kernel has no notifier, or if the process has a listener already.
void ExposeCalls(ExposedCalls calls, int socket);

// Waits for what ExposeCalls has sent. Returns -1 if the other side has closed the socket instead.
int ReceiveListener(int socket);

bool IsWholeSync(int call);

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_SANDBOX_CALL_LISTENER_H_
