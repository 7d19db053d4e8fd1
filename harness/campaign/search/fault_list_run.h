// Works through the list of faults of a backup procedure (plan/generate/fault_list.h), one set of choices after the
// other.
//
// Each entry is a small plan of its own, which a finding replays from the start. The short cuts only make it cheap: a
// child keeps its server and goes back to saved states (run/drill/drill.h), and leaves out restores whose result it
// knows, except in every tenth entry.
//
// No two runs of a command make quite the same operations. So an entry whose operation came less often this time runs
// again, with an earlier one. One thread.

#ifndef HARNESS_CAMPAIGN_SEARCH_FAULT_LIST_RUN_H_
#define HARNESS_CAMPAIGN_SEARCH_FAULT_LIST_RUN_H_

#include <cstdint>
#include <functional>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "harness/campaign/options.h"
#include "harness/campaign/state.pb.h"

namespace holdfast::campaign {

// Which part of the list is wanted.
struct ListScope {
  uint32_t samples = 2;                      // as in plan::FaultList
  std::set<plan::Drill::Fault> faults = {};  // Not empty: only entries with one of these.
  // The run takes one entry in every `parts`, and begins with entry `part`. Entries that count operations always run.
  uint32_t parts = 1;
  uint32_t part = 0;
};

struct ListedRun {
  std::string name;  // of the entry, with its choices
  Trial trial;
  TrialReport report;
  bool is_in_scope = true;  // Otherwise it has only counted operations for the entries that are.
  bool has_missed = false;  // Its fault did not strike, and it will not run again.
};

struct ListWatcher {
  std::function<void(const ListedRun& run)> done;  // The progress is up to date then.
  std::function<bool()> go_on;                     // as in Runs
};

// Runs the entries that are not done yet. One that is not judged runs again in the next call.
// Fails only if no child can be made.
// REQUIRES: the system can kDrills.
absl::Status RunFaultList(const Options& options, const ListScope& scope, const ListWatcher& watcher,
                          ListProgress* progress);

FaultList CountsOf(const ListProgress& progress);

}  // namespace holdfast::campaign

#endif  // HARNESS_CAMPAIGN_SEARCH_FAULT_LIST_RUN_H_
