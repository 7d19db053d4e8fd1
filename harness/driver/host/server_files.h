// The files of a system's servers as a whole: images of one instant, and a change to other files.
//
// Thread rule: that of SystemNodes.

#ifndef HARNESS_DRIVER_HOST_SERVER_FILES_H_
#define HARNESS_DRIVER_HOST_SERVER_FILES_H_

#include <string>

#include "absl/status/status.h"
#include "harness/driver/host/system_nodes.h"

namespace holdfast::driver {

// Makes `target` a copy of a folder in a node's directory, as a snapshot of its volume would: with all that was written
// up to one instant, and nothing after it. The server stands still meanwhile. Symbolic links are not followed. What was
// at `target` is removed. InvalidArgument: the folder is none of a node.
absl::Status WriteImage(SystemNodes* nodes, const std::string& folder, const std::string& target);

// Copies an image that lies in the work directory of one run into that of another. Links into the first of these
// directories, as to a tablespace, then lead into the second.
absl::Status CopyImage(const std::string& image, const std::string& target);

// Kills all nodes, and exchanges the directory of each with the folder that has its path and the suffix. An empty
// folder is made if there is none. REQUIRES: the nodes' disks are not mounted.
absl::Status ExchangeFiles(SystemNodes* nodes, const std::string& suffix);

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_HOST_SERVER_FILES_H_
