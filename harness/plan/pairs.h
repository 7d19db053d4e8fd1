// The pairs of a phase and a disturbance that plans for a system can bring about.
//
// A phase is the stretch of an activity that begins at one of its probes. A disturbance is the effect of a fault, or a
// step that asks something of the cluster. Both lists are derived, the first from Capabilities::probes, and the second
// from the kinds of faults and the fields of Step. So a new probe, fault or step is counted without a line here.
//
// Pure functions.

#ifndef HARNESS_PLAN_PAIRS_H_
#define HARNESS_PLAN_PAIRS_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "harness/plan/capabilities.h"
#include "harness/plan/plan.pb.h"

namespace holdfast::plan {

// A slow operation of a disk is a disturbance of its own. "disk" stands for those that fail or lose bytes.
inline constexpr char kSlowDisk[] = "slow-disk";

struct Pair {
  const ProbeInfo* phase = nullptr;  // It points into the capabilities.
  std::string disturbance;

  // Returns for example "tablet.split.sealed/power-loss".
  std::string Name() const { return phase->name + "/" + disturbance; }
};

// This counts the plans that have met each pair, by its name.
using PairCounts = std::map<std::string, uint64_t>;

// Returns the names of the step's fields, such as "snapshot.create" or "split". Returns an empty name for faults, and
// for steps that are no disturbance.
std::string RequestName(const Step& step);

// Returns all pairs but those that the validator refuses or the runner leaves undone, in the order of the probes.
std::vector<Pair> PairsOf(const Capabilities& system);

}  // namespace holdfast::plan

#endif  // HARNESS_PLAN_PAIRS_H_
