// One run of a plan as a finding repeats it: with its crash point armed, and twice if two runs are what it is about.
//
// RunTrial runs in this process and so must be called in a child only: a failed check or a hang of the cluster under
// test is a result of the plan, not an end of the harness. isolated.h and worker_pool.h bring the child.

#ifndef HARNESS_CAMPAIGN_TRIAL_H_
#define HARNESS_CAMPAIGN_TRIAL_H_

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "harness/campaign/trial.pb.h"
#include "harness/cluster/system.h"
#include "harness/run/runner_options.h"

namespace holdfast::campaign {

struct TrialOptions {
  // The system that the trial runs on, as its cluster and speed say. REQUIRES: set; it outlives the run.
  System* system = nullptr;
  run::RunnerOptions runner = {};
  bool profile_time = false;                            // sample how much of the time RocksDB takes
  std::function<void(Cluster*)> after_start = nullptr;  // see RunPlanOptions
};

// Trial, FindingRecord and Settings name their system with the same four fields. This copies them.
template <typename From, typename To>
void CopySystem(const From& from, To* to) {
  to->set_cluster(from.cluster());
  to->set_speed(from.speed());
  to->set_system(from.system());
  if (from.has_use()) *to->mutable_use() = from.use();
}

// REQUIRES: the plan validates for the system. Crash points and runs twice need a deterministic system.
TrialReport RunTrial(const Trial& trial, const TrialOptions& options);

// On real servers, the process of a run holds Holdfast and not the system. So its hang is Holdfast's trouble, and so is
// its crash, unless it has the clients of this project's cluster. Makes such a report BROKEN.
TrialReport Attributed(const Trial& trial, TrialReport report);

// Returns InvalidArgument if the user's commands went past a limit, and Internal otherwise. REQUIRES: the run is
// BROKEN.
absl::Status ErrorOf(const run::Result& result);

// Returns whether both runs came to the same verdict in the same way. What differs is added to `differences`, if given.
bool SameRun(const run::Result& a, const run::Result& b, std::vector<std::string>* differences);

// Returns whether this verdict makes a finding.
bool IsFailure(const run::Result& result);
// Returns whether both failed for the same reason, as far as that shows: by verdict, by checker and invariant of what
// was found first, and by whether that is about rows that the plan writes or about rows that only the epilogue writes.
// Keeps minimising from slipping from one bug to another.
bool SameFailure(const run::Result& a, const run::Result& b);

// Returns whether the point is no crash, but an operation of the disk that fails.
bool IsFailedOperation(const CrashPoint& point);
// Returns "power loss of node 2 at its file-system mutation 17".
std::string CrashPointText(const CrashPoint& point);

}  // namespace holdfast::campaign

#endif  // HARNESS_CAMPAIGN_TRIAL_H_
