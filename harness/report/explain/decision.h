// Finds the moment at which a failure was decided.
//
// Before that moment, the state of the cluster is right; after it, a look at all replicas shows what the run reports in
// the end. So the run is repeated up to many of its events and ends there with a look, once as the replicas are and
// once after all nodes have crashed, since some damage shows only then. The first event after which the failure shows
// is searched for among all events. What decided it lies just before.
//
// How the share of continuations that fail grows is measured too, for the picture. It alone is no good measure: a
// defect that strikes each time that an operation is tried strikes in nearly all continuations.

#ifndef HARNESS_REPORT_EXPLAIN_DECISION_H_
#define HARNESS_REPORT_EXPLAIN_DECISION_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "harness/report/explain/continuation.h"

namespace holdfast::report {

// The interval that is named has so many events.
inline constexpr int64_t kDecisionEvents = 20;

struct Decision {
  // The events between which it was decided, see Moments::EventCount. Both count.
  int64_t first_event = 0;
  int64_t last_event = 0;
  Continuation::Way shown_by = Continuation::Way::kEnd;
};

// `failing` is the report of the run itself. REQUIRES: it failed, and the system has Moments.
absl::StatusOr<Decision> FindDecision(const campaign::Trial& trial, const campaign::TrialReport& failing,
                                      const campaign::Options& options);

// Returns the last event, below `end`, after which a continuation of this way does not fail as the run does, or -1 if
// there is none. The search assumes that later continuations fail once earlier ones do.
absl::StatusOr<int64_t> LastPrevention(Continuation::Way way, int64_t end, const campaign::Trial& trial,
                                       const campaign::TrialReport& failing, const campaign::Options& options);

// How many continuations from one moment on fail in the same way.
struct Share {
  uint64_t event = 0;
  uint32_t tried = 0;
  uint32_t failed = 0;
};

struct Shares {
  std::vector<Share> moments;  // in the order of events
  // Each sentence names something that only failing, or only passing continuations have in common.
  std::vector<std::string> differences;
};

// Tries several ways to go on from moments all over the run and close to the decision. `wall_ms` is about how long that
// may take; it decides how many moments there are.
absl::StatusOr<Shares> MeasureShares(const campaign::Trial& trial, const campaign::TrialReport& failing,
                                     const Decision& decision, int64_t wall_ms, const campaign::Options& options);

}  // namespace holdfast::report

#endif  // HARNESS_REPORT_EXPLAIN_DECISION_H_
