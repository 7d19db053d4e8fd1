// Finds what a step names by the names of its fields: `client`, `table`, `tables`, `tablet`, `key`, and messages of one
// type, such as targets. The same thing has the same name in all messages of plans, so that plans can be renumbered
// without a list of the kinds of steps.

#ifndef HARNESS_PLAN_STEPS_FIELDS_H_
#define HARNESS_PLAN_STEPS_FIELDS_H_

#include <functional>
#include <string>
#include <string_view>

#include "harness/plan/plan.pb.h"

namespace holdfast::plan {

// Calls `change` for each number in a field of this name, with the message that has the field. Zeros count, too. A
// number in a list is removed if `change` returns false.
void ChangeNumbers(std::string_view field, Step* step,
                   const std::function<bool(const google::protobuf::Message& in, uint32_t* number)>& change);
void ForEachKey(Step* step, const std::function<void(std::string* key)>& change);
void ForEachTarget(Step* step, const std::function<void(fault::Target* target)>& change);
// Lets a fault that was to strike the node at its probe strike this target. Returns whether it was such a fault.
bool AimAtProbe(const fault::Target& target, Step* step);

}  // namespace holdfast::plan

#endif  // HARNESS_PLAN_STEPS_FIELDS_H_
