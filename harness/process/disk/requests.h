// The requests of the kernel to a Mirror: one function for each, as libfuse's low-level interface wants them.

#ifndef HARNESS_PROCESS_DISK_REQUESTS_H_
#define HARNESS_PROCESS_DISK_REQUESTS_H_

struct fuse_lowlevel_ops;

namespace holdfast::process::disk {

// Their user data is the Mirror.
const fuse_lowlevel_ops& MirrorRequests();

}  // namespace holdfast::process::disk

#endif  // HARNESS_PROCESS_DISK_REQUESTS_H_
