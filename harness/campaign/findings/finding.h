// A finding on disk: a folder that says what was found, in plain words and for programs, and replays to the bit. Where
// the plan ran in real processes no two runs are the same: there it says how often it failed in how many repeats.
//
//   plan.textproto       the plan as it was found
//   minimal.textproto    the smallest plan that fails in the same way
//   history.jsonl        what clients saw when the minimal plan ran
//   timeline.txt         what happened then, a line each
//   verdict.json         what it came to: FindingRecord
//   defect.sh            shows the defect without Holdfast; only where such a script was made and did so
//   report.md            the draft of a report that goes with the script
//   evidence/            the wrong backup, the content that differs, and what was sent; only behind a driver
//   README.md            all that in plain words, and the command that replays it
//
// A folder is whole or absent: it is written under another name and renamed. Nothing is ever written over.

#ifndef HARNESS_CAMPAIGN_FINDINGS_FINDING_H_
#define HARNESS_CAMPAIGN_FINDINGS_FINDING_H_

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "harness/campaign/state.pb.h"
#include "harness/campaign/trial.h"
#include "harness/plan/capabilities.h"

namespace holdfast::campaign {

struct Finding {
  std::string found_by;  // "campaign with seed 7, plan 12"
  plan::Plan plan;       // as found
  Trial minimal;
  bool is_minimal = false;
  size_t minimizing_runs = 0;
  run::Result result = {};  // of `minimal`, with history and timeline
  // The result of the same plan when all replicas are looked at after each change. A defect may show there long before
  // a judge would notice it, and in another form. Of a missing sync, it is the harm. Absent if no such run failed.
  std::optional<run::Result> first_sign = {};
  // How many further runs were made, and how many of them failed in the same way. Set only for runs in processes.
  uint32_t repeats = 0;
  uint32_t repeats_failed = 0;
  ShownDefect shown = {};          // its script is empty if there is none
  std::string why_no_script = {};  // then, in a system that could have one
};

// Returns a failing run as a finding before anything is done with it.
Finding AsFound(const PendingFinding& failing);

// Gives the folder's path, in `directory`, which is made if need be.
absl::StatusOr<std::string> WriteFinding(const Finding& finding, const std::string& directory);

// Adds the script and the draft of a report to a finding's folder, in place of those that it has, and says so in its
// README.
absl::Status AddScript(const ShownDefect& shown, const std::string& folder);

// Returns the place of the evidence in a finding's folder.
std::string EvidenceIn(const std::string& folder);
// Removes the folder that a run has made for its evidence. WriteFinding copies it.
void RemoveEvidenceOfRun(const run::Result& result);

// The record says on which system the finding was made, which the plan must fit. Errors are one line with file and
// reason.
absl::StatusOr<FindingRecord> ReadFindingRecord(const std::string& folder);
// Returns the verdict and the violations of the record.
run::Result RecordedResult(const FindingRecord& record);
// Returns the minimal plan, with what else its run needs.
absl::StatusOr<Trial> ReadFinding(const std::string& folder, const FindingRecord& record,
                                  const plan::Capabilities& system);

// Says how a finding that is stored in `folder` can be shown without Holdfast, or why it can't. Empty: no such script
// was asked for.
std::string WithoutHoldfastText(const ShownDefect& shown, const std::string& why_no_script, const std::string& folder);

// The parts that make up a stored result, for comparing with a new one.
std::string DigestText(uint64_t digest);

}  // namespace holdfast::campaign

#endif  // HARNESS_CAMPAIGN_FINDINGS_FINDING_H_
