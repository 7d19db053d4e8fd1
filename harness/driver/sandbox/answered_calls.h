// The system calls that Holdfast carries out in place of the kernel, for a thread that waits in one.

#ifndef HARNESS_DRIVER_SANDBOX_ANSWERED_CALLS_H_
#define HARNESS_DRIVER_SANDBOX_ANSWERED_CALLS_H_

#include <linux/seccomp.h>

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace holdfast::driver {

// Syncs Holdfast's disk if the call of sync() or syncfs() reaches it, and returns the call's error, or 0. The machine's
// own disks may take long to sync, and no verdict depends on them. `disk` has the mount point, and then the folders in
// which parts of the disk are shown. A folder above one of those is taken to lie on the same file system.
int AnswerWholeSync(const seccomp_notif& call, const std::vector<std::string>& disk);

// Carries getdents64() out with the names in order, as far as one call takes them. `respond` gets the call's result or
// its negated error, and returns whether the caller still waited for it. Returns false if the kernel has to answer.
bool AnswerListing(const seccomp_notif& call, bool descends, const std::function<bool(int64_t)>& respond);

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_SANDBOX_ANSWERED_CALLS_H_
