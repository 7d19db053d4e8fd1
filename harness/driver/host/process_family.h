// All processes that belong to one node, or to one run: a program and whatever it started, also what has left its
// session or lost its parent.
//
// A process belongs to a family if its environment has the family's mark, if it lives in one of the family's network
// namespaces, or if it runs under the family's watch (some programs overwrite their environment). Only Linux's /proc is
// needed.

#ifndef HARNESS_DRIVER_HOST_PROCESS_FAMILY_H_
#define HARNESS_DRIVER_HOST_PROCESS_FAMILY_H_

#include <sys/types.h>

#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace holdfast::driver {

struct ProcessFamily {
  std::string mark;             // "NAME=value" in the environment; empty: none
  std::set<uint64_t> networks;  // inodes of the namespaces
  // Users' commands run in the network of a node, but in another namespace for processes. They are no part of the node.
  bool spares_commands = false;
  uint64_t space_of_servers = 0;  // the inode of the servers' own namespace for processes; 0: they have none
  pid_t watch = 0;  // The descendants of its child belong to the family; 0: none. It must not have been waited for.

  std::vector<pid_t> Members() const;
  // Sends a signal to all members. Repeats until it meets no new member, since a program may start another meanwhile.
  void Signal(int signal) const;
  // SIGKILL, and waits until all have ended. False if some are left after `patience_ms`.
  bool End(int64_t patience_ms) const;
};

// The inode of an open namespace, as ProcessFamily names it.
uint64_t NamespaceInode(int file);

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_HOST_PROCESS_FAMILY_H_
