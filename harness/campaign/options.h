// Everything that the flags of a command say of its runs, in one object. It goes from the command line to each run as
// it is: campaigns, searches for planted bugs, enumerations, and investigations of findings all take it.

#ifndef HARNESS_CAMPAIGN_OPTIONS_H_
#define HARNESS_CAMPAIGN_OPTIONS_H_

#include <cstdint>
#include <functional>
#include <string>

#include "harness/campaign/campaign.pb.h"
#include "harness/campaign/findings/known_causes.h"
#include "harness/campaign/output/progress.h"
#include "harness/campaign/state.pb.h"
#include "harness/campaign/trial.h"
#include "harness/campaign/workers/isolated.h"
#include "harness/campaign/workers/worker_pool.h"

namespace holdfast::campaign {

struct Options {
  // Which plans are run. A campaign that goes on keeps those of its folder.
  Settings settings = {};

  // --- How they are run
  System* system = nullptr;  // REQUIRES: set; as the settings say
  WorkerPoolOptions pool = {};
  bool profile_time = false;     // say how much of the time RocksDB takes
  bool changes_a_row = false;    // see run::RunnerOptions
  bool takes_short_cuts = true;  // in the list of faults; see search/fault_list_run.h
  std::string plan_folder = {};  // Each random plan is written there, unless this is empty.
  // The trial runs of a user's commands took so long. That counts for at most a quarter of the duration, so that a slow
  // --load leaves time for plans.
  uint64_t prepared_ms = 0;

  // --- What becomes of those that fail
  int64_t minimize_ms_max = 60'000;  // of one finding; 0: findings are kept as they were found
  uint32_t repeats = 5;              // of a failing run in processes
  int64_t show_ms_max = 300'000;     // for the search for a script that shows the defect without Holdfast
  // Whether two failing results show the same defect.
  std::function<bool(const run::Result&, const run::Result&)> same_failure = SameFailure;
  // A campaign ends after so many failing plans, or so many causes that are not known.
  uint64_t failures_max = UINT64_MAX;
  uint64_t causes_max = UINT64_MAX;
  // Findings are investigated after the last new plan, and share this time of their own. Otherwise they take a part of
  // the campaign's time.
  bool investigates_last = false;
  int64_t minimize_all_ms = INT64_MAX;
  // The campaign gives up after more runs than this have failed by Holdfast's own side. Some may do so in a long night,
  // but a system that can't be run at all ends the campaign.
  uint64_t broken_max = 100;
  KnownCauses known = {};

  // --- Who watches. Each may be empty.
  std::function<bool()> should_stop = nullptr;                              // asked several times a second
  std::function<void(const Progress::State&)> on_progress = nullptr;        // called several times a second
  std::function<void(const Cause& cause)> on_failure_that_waits = nullptr;  // a form of failure that is new, once
  std::function<void(const PendingFinding& failure)> on_failure = nullptr;  // each failing plan

  bool ShouldStop() const { return should_stop && should_stop(); }
  void Tell(const Progress::State& state) const {
    if (on_progress) on_progress(state);
  }
  IsolatedOptions isolated() const { return {.timeout_ms = pool.timeout_ms, .should_stop = should_stop}; }
};

inline constexpr uint64_t kSelfCheckEvery = 50;

// The seed of one of `count` shards of a campaign. Each shard runs plans of its own.
uint64_t SeedOfShard(uint64_t seed, uint32_t shard, uint32_t count);

// Returns the command that runs the first `plans` plans again, or with 0 the list of faults.
std::string RepeatCommand(const Settings& settings, uint64_t plans);

}  // namespace holdfast::campaign

#endif  // HARNESS_CAMPAIGN_OPTIONS_H_
