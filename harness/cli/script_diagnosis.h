// Turns the failing entries of a script's list of faults into its mistakes, each with a line and a remedy. The rules
// are those of holdfast-stage. One thread.

#ifndef HARNESS_CLI_SCRIPT_DIAGNOSIS_H_
#define HARNESS_CLI_SCRIPT_DIAGNOSIS_H_

#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "harness/campaign/campaign.pb.h"
#include "harness/campaign/state.pb.h"
#include "harness/driver/stage/stage.h"

namespace holdfast::cli {

class ScriptDiagnosis {
 public:
  // The stage outlives the object.
  explicit ScriptDiagnosis(const driver::Stage* stage) : stage_(stage) {}

  // Returns a line for each mistake that no earlier failure has shown.
  std::vector<std::string> Add(const campaign::PendingFinding& failure);
  absl::StatusOr<campaign::ScriptVerdict> Verdict(const campaign::Campaign& campaign) const;

 private:
  const driver::Stage* const stage_;
  std::string failures_;  // the plan, the violation and the cause of each, as lines of JSON
  std::set<std::string> shown_;
};

}  // namespace holdfast::cli

#endif  // HARNESS_CLI_SCRIPT_DIAGNOSIS_H_
