// Runs plans of Drill steps, which test a user's own backup procedure. drill_steps.h says how a step is judged.
//
// Plans that begin with the same steps can share one site. Those steps then run once, and the site and all that is
// known of it go back to the state after them. The result of a plan is that of the steps that were run for it. One
// thread.

#ifndef HARNESS_RUN_DRILL_DRILL_H_
#define HARNESS_RUN_DRILL_DRILL_H_

#include <cstdint>
#include <map>

#include "harness/check/backups/restore_memory.h"
#include "harness/cluster/drill_site.h"
#include "harness/plan/plan.pb.h"
#include "harness/run/drill/drill_record.h"
#include "harness/run/drill/drill_steps.h"
#include "harness/run/result.pb.h"
#include "harness/run/runner_options.h"

namespace holdfast::run {

// REQUIRES: the plan is valid, and its steps are drills. The site is not open yet.
Result RunDrill(const plan::Plan& plan, const RunnerOptions& options, DrillSite* site);

class SharedDrills {
 public:
  // The site outlives the object. REQUIRES: it is not open yet, and its procedure can be reset.
  explicit SharedDrills(DrillSite* site) : record_(site) {}

  struct Sharing {
    uint32_t steps = 0;  // So many are the same in all plans that have as many to share. They have no faults.
    // A restore is left out if an earlier one after the same steps has shown its result; see restore_memory.h.
    bool saves_restores = false;
  };
  // REQUIRES: as RunDrill, and no earlier result was BROKEN.
  Result Run(const plan::Plan& plan, const RunnerOptions& options, Sharing sharing);

 private:
  struct Saved {
    uint32_t site_state = 0;
    DrillRecord::History history;
    DrillSteps steps;
    check::RestoreMemory restores = {};
  };
  // Brings the site into the state after the shared steps, and returns that. Returns null if the run has stopped.
  Saved* Reach(uint32_t shared_steps);
  Saved* Save(uint32_t shared_steps, const DrillSteps& steps);

  DrillRecord record_;
  std::map<uint32_t, Saved> saved_;  // by the number of steps
};

}  // namespace holdfast::run

#endif  // HARNESS_RUN_DRILL_DRILL_H_
