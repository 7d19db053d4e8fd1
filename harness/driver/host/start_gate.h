// The lock by which the driver of an embedded system learns whether it may start processes on a node.
//
// The driver holds the file's flock in shared mode while it starts one. A closed gate holds it exclusively. So after
// Close, every process of the node has started and can be found, and no further one starts until Open.
//
// Thread rule: one thread.

#ifndef HARNESS_DRIVER_HOST_START_GATE_H_
#define HARNESS_DRIVER_HOST_START_GATE_H_

#include <memory>
#include <string>

#include "absl/status/statusor.h"

namespace holdfast::driver {

class StartGate {
 public:
  // Makes the file. The gate is closed at first.
  static absl::StatusOr<std::unique_ptr<StartGate>> Create(const std::string& path);
  ~StartGate();
  StartGate(const StartGate&) = delete;
  StartGate& operator=(const StartGate&) = delete;

  void Open() const;
  // Waits for the starts that are under way, but only for ten seconds, so that a hung driver can't stop a run.
  void Close() const;

 private:
  explicit StartGate(int file) : file_(file) {}

  const int file_;
};

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_HOST_START_GATE_H_
