// The random plans of a campaign that tests a user's backup procedure. They come after the list of faults
// (fault_list.h), and combine what that tries one at a time.
//
// A *scene* is a few steps that bring about one situation, such as an expiry that is killed. A campaign takes the
// scenes that its procedure allows in turn, a few in each plan, and shuffles them anew for each round. Its first plan
// has no faults.

#ifndef HARNESS_PLAN_GENERATE_DRILL_PLANS_H_
#define HARNESS_PLAN_GENERATE_DRILL_PLANS_H_

#include <cstdint>
#include <optional>
#include <string_view>

#include "harness/plan/capabilities.h"
#include "harness/plan/plan.pb.h"

namespace holdfast::plan {

enum class DrillFaults : uint8_t {
  kNone,
  kDefault,
  kAll,  // A pair of commands also runs twice at once, as a recipe does by default.
};
// Knows "none", "default" and "all". An empty name means "default".
std::optional<DrillFaults> DrillFaultsNamed(std::string_view name);

// Returns a plan without steps. The seed chooses among the choices of a recipe.
Plan EmptyDrillPlan(uint64_t seed, const Capabilities& system);

// Returns the plan with this number of the campaign with this seed. REQUIRES: the system can kDrills.
Plan GenerateDrillPlan(uint64_t seed, uint64_t number, DrillFaults faults, const Capabilities& system);

}  // namespace holdfast::plan

#endif  // HARNESS_PLAN_GENERATE_DRILL_PLANS_H_
