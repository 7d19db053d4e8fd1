// A run can mix two builds of the server, as a cluster does while it is upgraded node by node, or downgraded again.
//
// The build of each start of a node is a function of the plan's seed, so a replay mixes them in the same way. The
// harness and the older server share server_config.proto, ledger.proto, the control file and the numbers of probes: all
// of these may only grow at their ends.

#ifndef HARNESS_PROCESS_OLDER_BUILD_H_
#define HARNESS_PROCESS_OLDER_BUILD_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"

namespace holdfast::process {

// Returns whether the node runs the older build in this life. Both are counted from 1. A cluster of several nodes
// begins with both builds, and three of four restarts change the build.
bool RunsOlderBuild(uint64_t seed, uint32_t node, uint32_t incarnation);

// The chaos server of release f28a2bb does not sync. It notes its syncs in a journal in its data directory instead,
// which is wrong as soon as anybody else writes there. This removes the journal, and returns whether there was one:
// then the caller must make the directory durable. REQUIRES: the server has ended.
absl::StatusOr<bool> RemoveSyncJournal(const std::string& data_dir);

}  // namespace holdfast::process

#endif  // HARNESS_PROCESS_OLDER_BUILD_H_
