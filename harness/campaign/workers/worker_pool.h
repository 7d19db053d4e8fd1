// Numbered runs, spread over forked children.
//
// Contract: a run is a pure function of its number, so what comes out does not depend on how many children there are.
// A child that dies or hangs in a run is that run's result, CRASHED, and a new child goes on. If somebody else has
// killed the child, the run says nothing, and its result is BROKEN. Children are replaced after a while, so that memory
// stays flat whatever the stores leave behind. When RunMany returns, no child is left.
//
// Thread rule: one thread; this process opens no store itself.

#ifndef HARNESS_CAMPAIGN_WORKERS_WORKER_POOL_H_
#define HARNESS_CAMPAIGN_WORKERS_WORKER_POOL_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "harness/campaign/trial.pb.h"

namespace holdfast::campaign {

struct WorkerPoolOptions {
  int jobs = 1;  // children at a time
  int tasks_per_child = 500;
  int64_t timeout_ms = 60'000;  // of wall time for one run, without its waits for a processor
  // The memory of all children together; 0: no limit. Fewer run at a time if they need more, and a run that takes more
  // than half of it by itself is a result, CRASHED.
  uint64_t memory_bytes_max = 0;
};

// Numbered runs: where the numbers come from, what a run is, and where its report goes. Time spent in `next`, `done`
// and `go_on` does not count against the runs' time-outs.
struct Runs {
  // Returns another number, or none: then the runs under way are the last ones.
  std::function<std::optional<uint64_t>()> next;
  // Called in a child.
  std::function<TrialReport(uint64_t number)> run;
  std::function<void(uint64_t number, TrialReport report)> done;
  // Asked several times a second; may be empty. No: all children are killed, and what they were at is forgotten.
  std::function<bool()> go_on = nullptr;
  // These two are for runs that earlier ones give rise to, and that a child therefore does not know. `input` describes
  // a run, and `run_input` takes the place of `run`. `next` is then asked again after each report.
  std::function<std::string(uint64_t number)> input = nullptr;
  std::function<TrialReport(const std::string& input)> run_input = nullptr;
};

// Returns the numbers from 0 to count - 1, for Runs::next.
std::function<std::optional<uint64_t>()> NumbersBelow(uint64_t count);

// Fails only if no child can be made.
absl::Status RunMany(const WorkerPoolOptions& options, const Runs& runs);

// Returns how many processors this machine has online. std::thread::hardware_concurrency() says 1 in the simulator.
int DefaultJobs();

}  // namespace holdfast::campaign

#endif  // HARNESS_CAMPAIGN_WORKERS_WORKER_POOL_H_
