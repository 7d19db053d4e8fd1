// Groups the operations that were counted in a step into kinds that are few enough to try each.
//
// A copy of a server's files writes hundreds of differently named files with the same code. So the paths that one
// program treats with one operation are made coarser, level by level, until few patterns are left: first names give way
// to their endings, and then the deeper folders go. Pure functions.

#ifndef HARNESS_PLAN_GENERATE_FAULT_PLACES_H_
#define HARNESS_PLAN_GENERATE_FAULT_PLACES_H_

#include <cstddef>
#include <string>
#include <vector>

#include "harness/plan/plan.pb.h"

namespace holdfast::plan {

// Returns the kinds of this operation, each with its count as `nth`, and at most `most` of them for a program. Frequent
// ones come first, then patterns before single files, and otherwise the order is that of the names. Appends have the
// same patterns as writes in general, and are the short ones where there are any.
std::vector<Drill::Call> KindsOf(const std::string& operation, const std::vector<Drill::Call>& counted, size_t most);

// Returns the kind that is most likely to carry the data, and not a label or a manifest. REQUIRES: there is a kind.
Drill::Call MainKindOf(const std::vector<Drill::Call>& kinds, const std::vector<Drill::Call>& counted);

}  // namespace holdfast::plan

#endif  // HARNESS_PLAN_GENERATE_FAULT_PLACES_H_
