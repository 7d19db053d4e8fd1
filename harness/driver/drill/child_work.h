// Does a piece of work in a child process, which may enter a sandbox for good, and shows its progress.

#ifndef HARNESS_DRIVER_DRILL_CHILD_WORK_H_
#define HARNESS_DRIVER_DRILL_CHILD_WORK_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace holdfast::driver {

// The work calls this with the name of each step that it begins, such as "--load: running the command".
using BeginStep = std::function<void(const std::string& step)>;
// Its results have no NUL bytes.
using ChildWork = std::function<absl::StatusOr<std::vector<std::string>>(const BeginStep&)>;

// Returns the results of the work, or its error as InvalidArgument. While a step lasts, a line on the standard error
// says so every ten seconds. Cancelled: the child was killed. REQUIRES: this process has one thread.
absl::StatusOr<std::vector<std::string>> InChildProcess(const ChildWork& work);

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_DRILL_CHILD_WORK_H_
