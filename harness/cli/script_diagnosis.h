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
  // If the stage was not rehearsed, the lines of calls are looked up in the script's text.
  explicit ScriptDiagnosis(const driver::Stage& stage) : stage_(stage.json) {}

  void Add(const campaign::PendingFinding& failure);
  // Adds an example of each cause that fails the campaign.
  void AddOpenCauses(const campaign::StoredCampaign& state, const campaign::Campaign& campaign);
  // Returns a line for each mistake that it has not returned before.
  std::vector<std::string> NewMistakes();
  absl::StatusOr<campaign::ScriptVerdict> Verdict(const campaign::Campaign& campaign) const;

 private:
  const std::string stage_;
  std::string failures_;  // the plan, the violation and the cause of each, as lines of JSON
  std::set<std::string> shown_;
};

// Returns an empty verdict if none can be given.
campaign::ScriptVerdict VerdictOfOneBackup(const driver::Stage& stage, const campaign::PendingFinding& once);

// In GitHub Actions, annotations go to the standard error.
void PrintScriptVerdict(const campaign::ScriptVerdict& verdict);

}  // namespace holdfast::cli

#endif  // HARNESS_CLI_SCRIPT_DIAGNOSIS_H_
