// A plan that goes on from one moment of another plan in a new way.
//
// A wrong branch often does no harm until a second disturbance comes, or until somebody reads. So the steps up to the
// moment stay, and the run reaches it again. Then a few disturbances aim at the replica, and its rows are read and
// inspected. The other steps go on for a few seconds. A pure function.

#ifndef HARNESS_PLAN_GENERATE_FOLLOW_UP_H_
#define HARNESS_PLAN_GENERATE_FOLLOW_UP_H_

#include <cstdint>
#include <optional>

#include "harness/plan/capabilities.h"
#include "harness/plan/plan.pb.h"

namespace holdfast::plan {

struct Spot {
  uint64_t plan_us = 0;
  uint32_t node = 1;
  std::optional<uint32_t> object;  // absent: the master's replica, or any other
};

// Returns a valid plan. REQUIRES: `base` is valid, and has the spot's node and object.
Plan FollowUp(const Plan& base, const Spot& spot, uint64_t seed, const Capabilities& system);

}  // namespace holdfast::plan

#endif  // HARNESS_PLAN_GENERATE_FOLLOW_UP_H_
