// Crash points, all of them: a plan is run once to count the file-system mutations and the probe hits of each node, and
// then once for every one of them, with the node dying exactly there and coming back a moment later. A cluster that
// keeps its word passes every time.
//
// Instead, the file-system operation may fail, the write be torn, or the crash come with a message; or a second crash
// may follow the first one, anywhere. Of such pairs there are too many: a number of them is drawn.
//
// Up to its point a run is the run that was counted, so each point strikes; one that does not is told of, not passed
// over.

#ifndef HARNESS_CAMPAIGN_SEARCH_ENUMERATE_H_
#define HARNESS_CAMPAIGN_SEARCH_ENUMERATE_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "harness/campaign/options.h"

namespace holdfast::campaign {

// What happens at each point.
enum class PointSet : uint8_t {
  kCrashes,     // a crash, at every mutation and every probe hit
  kFails,       // each file-system operation, reads too, fails once instead
  kTorn,        // a crash in the middle of every write: a part of it is there
  kDeliveries,  // a crash before every message that is delivered, which is lost
  kPairs,       // two crashes, drawn: at a mutation, a probe hit or a delivery, and soon after it another one
};

struct EnumerateOptions {
  PointSet points = PointSet::kCrashes;
  std::optional<uint32_t> node = std::nullopt;  // none: every node
  std::vector<fault::Crash::Kind> kinds = {fault::Crash::PROCESS_DEATH, fault::Crash::POWER_LOSS};
  uint64_t restart_after_us = 300'000;  // of simulated time
  uint64_t pairs = 0;                   // kPairs: how many
  uint64_t every = 1;                   // tries the first point and every n-th one after it; not for kPairs
};

struct EnumerationSummary {
  std::vector<TrialReport::Points> points;  // of the nodes that were asked for
  std::vector<std::string> not_struck;      // in words
  uint64_t total = 0;                       // runs that are made of these
  uint64_t tried = 0;
  uint64_t struck = 0;
  uint64_t passed = 0;
  uint64_t vacuous = 0;
  uint64_t unknown = 0;
  uint64_t findings = 0;
};

// `on_finding` may take its time. It is also called if the plan fails without any crash point; then nothing is
// enumerated. REQUIRES: the plan validates, and clusters of the system have crash points. Fails only if no child can be
// made.
absl::StatusOr<EnumerationSummary> Enumerate(
    const plan::Plan& plan, const EnumerateOptions& points, const Options& options,
    const std::function<void(const Trial& trial, const run::Result& result)>& on_finding);

}  // namespace holdfast::campaign

#endif  // HARNESS_CAMPAIGN_SEARCH_ENUMERATE_H_
