// Moments to restore to that lie on the system's own boundaries; see Boundary in plan.proto.
//
// The times that a cluster compares a moment with are those of its log entries. A moment that is drawn from seconds
// hardly ever meets one of them, or falls between the cuts of two tablets.

#ifndef HARNESS_RUN_STEPS_BOUNDARIES_H_
#define HARNESS_RUN_STEPS_BOUNDARIES_H_

#include <cstdint>
#include <span>

#include "harness/cluster/cluster.h"
#include "harness/plan/plan.pb.h"

namespace holdfast::run {

// Returns the boundary of one of the stamps that are nearest to `wanted_us`, or that time if there is no stamp.
// REQUIRES: the stamps ascend.
int64_t MomentAtBoundary(std::span<const int64_t> stamps_us, int64_t wanted_us, plan::Boundary boundary, uint64_t salt);
// Does the same with those stamps of the cluster that lie in the past.
int64_t MomentAtBoundary(Cluster* cluster, int64_t wanted_us, plan::Boundary boundary, uint64_t salt);

}  // namespace holdfast::run

#endif  // HARNESS_RUN_STEPS_BOUNDARIES_H_
