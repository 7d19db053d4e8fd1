// A namespace for processes, in which children of this process can be started (NodeProcess::Options::processes). They
// see and signal only one another. All of them end with the object, or with this process.

#ifndef HARNESS_PROCESS_PROCESS_SPACE_H_
#define HARNESS_PROCESS_PROCESS_SPACE_H_

#include <sys/types.h>

#include <memory>

#include "absl/status/statusor.h"
#include "harness/process/process_ids.h"

namespace holdfast::process {

class ProcessSpace {
 public:
  static absl::StatusOr<std::unique_ptr<ProcessSpace>> Create(ProcessIds ids);
  // REQUIRES: the children that were started in it have been waited for.
  ~ProcessSpace();
  ProcessSpace(const ProcessSpace&) = delete;
  ProcessSpace& operator=(const ProcessSpace&) = delete;

  // Returns the open file of the namespace.
  int file() const { return file_; }

 private:
  ProcessSpace(pid_t init, int line);

  const pid_t init_;  // its process 1, which waits until `line_` is closed
  const int line_;
  const int file_;
};

}  // namespace holdfast::process

#endif  // HARNESS_PROCESS_PROCESS_SPACE_H_
