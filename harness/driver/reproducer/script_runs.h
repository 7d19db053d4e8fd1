// Runs defect scripts, each in a folder and a network of its own. Nothing is left of a run. One thread.

#ifndef HARNESS_DRIVER_REPRODUCER_SCRIPT_RUNS_H_
#define HARNESS_DRIVER_REPRODUCER_SCRIPT_RUNS_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "harness/driver/host/live_system.h"

namespace holdfast::driver {

struct ScriptEnd {
  // The exit statuses of defect_script.h.
  bool passes() const { return status == 0; }
  bool shows() const { return status == 1; }

  int status = -1;  // -1: it was stopped
  std::string output = {};
};

class ScriptRuns {
 public:
  // The scripts work in `directory`, for which each run gets another one.
  ScriptRuns(LiveSystem::Options options, std::string directory);

  // Returns how many scripts can run side by side on this machine.
  size_t at_once() const { return at_once_; }
  // Runs the scripts side by side. `should_stop` is asked several times a second. REQUIRES: at most at_once() scripts.
  absl::StatusOr<std::vector<ScriptEnd>> Run(const std::vector<std::string>& scripts, bool is_control,
                                             const std::function<bool()>& should_stop) const;

 private:
  struct Running;
  absl::StatusOr<std::unique_ptr<Running>> Start(const std::string& script, bool is_control) const;

  const LiveSystem::Options options_;
  const std::string directory_;
  const size_t at_once_;
};

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_REPRODUCER_SCRIPT_RUNS_H_
