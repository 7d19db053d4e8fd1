// Tells Holdfast's disk that a program has called sync() or syncfs(), which the kernel does not pass on to FUSE.
//
// The message is a request for an extended attribute that no file has. The kernel checks no permission for the
// namespace "system", so any user can send it. The function is async-signal-safe.

#ifndef HARNESS_PROCESS_DISK_WHOLE_SYNC_H_
#define HARNESS_PROCESS_DISK_WHOLE_SYNC_H_

#include <sys/xattr.h>

#include <cerrno>

namespace holdfast::process::disk {

inline constexpr char kWholeSyncAttribute[] = "system.holdfast.sync";

// Makes everything on the disk durable. It waits while the disk is frozen, and has no effect on a dead disk or on
// another file system. Any other path on the disk serves as well as its mount point. Returns false if the disk reports
// an error.
inline bool SyncWholeDisk(const char* mount_point) {
  return getxattr(mount_point, kWholeSyncAttribute, nullptr, 0) >= 0 || errno != EIO;
}

}  // namespace holdfast::process::disk

namespace holdfast::process {
using disk::SyncWholeDisk;
}  // namespace holdfast::process

#endif  // HARNESS_PROCESS_DISK_WHOLE_SYNC_H_
