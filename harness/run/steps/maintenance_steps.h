// Steps that ask the cluster for work which changes no rows: moves of leaders, flushes and compactions.

#ifndef HARNESS_RUN_STEPS_MAINTENANCE_STEPS_H_
#define HARNESS_RUN_STEPS_MAINTENANCE_STEPS_H_

#include <cstdint>

#include "harness/plan/plan.pb.h"
#include "harness/run/run_context.h"

namespace holdfast::run {

void MoveLeader(RunContext* run, const plan::LeaderMove& move, uint32_t step);
void Maintain(RunContext* run, const plan::Maintenance& maintenance, uint32_t step);

}  // namespace holdfast::run

#endif  // HARNESS_RUN_STEPS_MAINTENANCE_STEPS_H_
