// Runs entries of the list of faults one after the other, in a child process that keeps its server between them.
// One thread.

#ifndef HARNESS_CAMPAIGN_SEARCH_ENTRY_RUNNER_H_
#define HARNESS_CAMPAIGN_SEARCH_ENTRY_RUNNER_H_

#include <memory>

#include "harness/campaign/state.pb.h"
#include "harness/campaign/trial.pb.h"
#include "harness/cluster/drill_site.h"
#include "harness/cluster/system.h"
#include "harness/run/drill/drill.h"

namespace holdfast::campaign {

class EntryRunner {
 public:
  // The system outlives the object.
  explicit EntryRunner(System* system) : system_(system) {}

  // REQUIRES: all tasks have the same settings, and no earlier report has
  // retired this process.
  TrialReport Run(const EntryTask& task);

 private:
  run::Result RunPlanOf(const EntryTask& task);

  System* const system_;
  std::shared_ptr<DrillSite> site_;
  std::unique_ptr<run::SharedDrills> drills_;  // null: the site serves one plan
};

}  // namespace holdfast::campaign

#endif  // HARNESS_CAMPAIGN_SEARCH_ENTRY_RUNNER_H_
