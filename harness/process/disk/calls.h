// The operations that programs ask of a MountedDisk, as it counts them and holds them. All of it is plain data.
//
// A count is a list of places for a fault: a second run of the same program makes the same kinds of operation, so a
// kind and a number name a place in it.

#ifndef HARNESS_PROCESS_DISK_CALLS_H_
#define HARNESS_PROCESS_DISK_CALLS_H_

#include <fnmatch.h>
#include <sys/types.h>

#include <compare>
#include <cstdint>
#include <set>
#include <string>

#include "faults/disk_fault.h"

namespace holdfast::process {

// Similar operations: the same program does the same to files whose paths have the same shape.
struct CallKind {
  std::string program;  // the name (comm) of the caller's process
  // kAppend is a write or fallocate that needs a new block, and so fails on a full disk. kWrite is any other, also one
  // that adds bytes inside the file's last block. The kernel may split a program's write at a multiple of 4,096.
  // kClose is a call of close() on a file to whose end the caller has written, and which it has not synced since.
  faults::DiskOperation operation = faults::DiskOperation::kAny;
  std::string shape;      // of the path, or of the new path of a rename or link; see path_shape.h
  bool is_short = false;  // a kAppend that does not end at a multiple of 4,096, as the last write of a file does

  friend auto operator<=>(const CallKind&, const CallKind&) = default;
};

// Returns whether the kind is one of those that the pattern stands for. In a pattern, the program "*" is any program,
// the operation kAny is a kAppend or kWrite of any length, and the shape may have the wildcards of a shell, which also
// match slashes.
inline bool Matches(const CallKind& pattern, const CallKind& kind) {
  using enum faults::DiskOperation;
  const bool has_operation = pattern.operation == kAny
                                 ? kind.operation == kAppend || kind.operation == kWrite
                                 : kind.operation == pattern.operation && kind.is_short == pattern.is_short;
  return has_operation && (pattern.program == "*" || pattern.program == kind.program) &&
         (pattern.shape == kind.shape || fnmatch(pattern.shape.c_str(), kind.shape.c_str(), FNM_NOESCAPE) == 0);
}

// Programs have looked at these paths, which are relative to the mount.
struct PathsSeen {
  std::set<std::string> looked_up;  // also names that were not there
  std::set<std::string> listed;     // "." is the mount itself
};

struct CallCount {
  CallKind kind;
  uint64_t count = 0;
};

struct HeldCall {
  pid_t process = 0;  // in the PID namespace of the process that mounted the disk. Invariant: positive.
  CallKind kind;
  std::string path;     // below the mount, without a leading slash; "." is the mount itself
  uint64_t offset = 0;  // where a read or write begins, or the new size of a truncation
};

enum class CallFate : uint8_t {
  kGoOn,
  // The operation fails with EIO. A failed sync loses hold of the dirty bytes (faults/disk_fault.h). After a read or
  // an open, the file stays unreadable until Heal, since the kernel retries reads. A failed close loses the file's last
  // block, as on NFS, and the next sync of the file or of the whole disk fails too.
  kIoError,
  // From this operation on the disk has no free block, until Heal. A write fills the file's last block, and what only
  // frees or overwrites goes on.
  kDiskFull,
  // This operation, the frozen ones and all later ones fail with EIO and change nothing, until LosePower. Names and
  // attributes can still be looked at, as if the kernel remembered them.
  kDiskDead,
  // The caller was killed. Its operation ends without any effect.
  kDropped,
  // The kernel looks up the path anew and repeats the call, as if that began only now. Only for the opening of a file.
  kRepeated,
};

}  // namespace holdfast::process

#endif  // HARNESS_PROCESS_DISK_CALLS_H_
