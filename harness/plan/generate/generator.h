// Random plans.
//
// Contract: a plan is a function of seed, profile, system and steering; it validates for the system; what it holds
// keeps to the profile's sizes. Plans for campaigns come straight from the seed; the RapidCheck generator draws seeds
// and shrinks with the same reductions that minimise findings.

#ifndef HARNESS_PLAN_GENERATE_GENERATOR_H_
#define HARNESS_PLAN_GENERATE_GENERATOR_H_

#include <cstdint>
#include <vector>

#include "harness/plan/capabilities.h"
#include "harness/plan/generate/profile.h"
#include "harness/plan/generate/steering.h"
#include "harness/plan/plan.pb.h"

namespace holdfast::plan {

Plan GeneratePlan(uint64_t seed, const Profile& profile, const Capabilities& system, const Steering& steering = {});

// The same before its settings and commands are steered, and which themes it was woven from.
struct GeneratedPlan {
  Plan plan;
  std::vector<Theme> themes;
};
GeneratedPlan GenerateWithThemes(uint64_t seed, const Profile& profile, const Capabilities& system,
                                 const PairCounts& met = {});

}  // namespace holdfast::plan

#endif  // HARNESS_PLAN_GENERATE_GENERATOR_H_
