// Varies the arguments of a random plan in the ways that are meant for the simulator.
//
// Moments of restores move to the cluster's own boundaries, the operator's copies take their time, and errors of disks
// strike listings. Each choice follows from the salt of its step. The plan keeps its steps, and stays valid.

#ifndef HARNESS_PLAN_GENERATE_ARGUMENTS_H_
#define HARNESS_PLAN_GENERATE_ARGUMENTS_H_

#include "harness/plan/plan.pb.h"

namespace holdfast::plan {

void VaryArguments(Plan* plan);

}  // namespace holdfast::plan

#endif  // HARNESS_PLAN_GENERATE_ARGUMENTS_H_
