// Where a plan puts things: which nodes hold a replica of which object, and which tables it drops.
//
// Objects are the tablets of all tables, numbered through: object = table * tablets_per_table + tablet. Pure functions.

#ifndef HARNESS_PLAN_PLACEMENT_H_
#define HARNESS_PLAN_PLACEMENT_H_

#include <cstdint>
#include <set>
#include <vector>

#include "harness/plan/plan.pb.h"

namespace holdfast::plan {

// The keys that loads write are this and a number.
inline constexpr char kLoadKeyPrefix[] = "load-";

// The nodes that hold a replica of the object at the start, in the order of placement: round robin, one node on for
// each tablet. check::kMasterObject is the master's group.
std::vector<uint32_t> NodesOfObject(const Plan& plan, uint32_t object);

// Returns how many objects each tablet of the cluster holds before any split.
uint32_t ObjectsPerFirstTablet(const Shape& shape);

// The tables that a step of the plan drops.
std::set<uint32_t> TablesDroppedBy(const Plan& plan);

bool HasSchedules(const Plan& plan);

}  // namespace holdfast::plan

#endif  // HARNESS_PLAN_PLACEMENT_H_
