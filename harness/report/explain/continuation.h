// Repeats a run up to one of its events and lets it go on differently from there.
//
// Everything up to the event happens again exactly, since the system is deterministic. If the continuation still fails
// in the same way, the failure was decided by then.

#ifndef HARNESS_REPORT_EXPLAIN_CONTINUATION_H_
#define HARNESS_REPORT_EXPLAIN_CONTINUATION_H_

#include <cstdint>
#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "harness/campaign/options.h"
#include "harness/campaign/trial.h"

namespace holdfast::report {

struct Continuation {
  enum class Way : uint8_t {
    // --- The run ends, and all replicas are looked at: what is wrong by then shows.
    kEnd,
    kRestartEnd,    // the same after all processes have died and started again
    kPowerLossEnd,  // the same after a loss of power
    // --- The run goes on.
    kNoMoreSteps,  // clients give up, and the rest of the plan's steps is left out
    kOtherDelays,  // messages take other times
    kMoveLeaders,
    kSilence,    // no message arrives for a while
    kRestart,    // all processes die and start again
    kPowerLoss,  // the same with a loss of power
    kFlush,      // every replica writes its memory to files
    kBugsEnd,    // planted bugs have no effect any more
    kOtherPlan,  // `plan` says what happens
  };
  Way way = Way::kEnd;
  uint64_t event = 0;  // the last one that is as it was, see Moments::EventCount
  // Only kOtherPlan has this: it is the trial's plan up to that event, with other steps after it.
  std::shared_ptr<const plan::Plan> plan = nullptr;
};

// Returns the report of each continuation at its place. REQUIRES: the system has Moments.
absl::StatusOr<std::vector<campaign::TrialReport>> RunContinuations(const campaign::Trial& trial,
                                                                    const std::vector<Continuation>& continuations,
                                                                    const campaign::Options& options);

}  // namespace holdfast::report

#endif  // HARNESS_REPORT_EXPLAIN_CONTINUATION_H_
