// Tells which objects a step of a plan is about.

#ifndef HARNESS_RUN_STEPS_STEP_OBJECTS_H_
#define HARNESS_RUN_STEPS_STEP_OBJECTS_H_

#include <cstdint>

#include "harness/plan/plan.pb.h"
#include "harness/run/run_context.h"

namespace holdfast::run {

// Returns whether the object is this tablet of this table. Until it is split, a tablet of the cluster holds several
// objects and is known by the first one, so all objects that begin in the same tablet count.
bool IsTablet(const plan::Shape& shape, uint32_t object, uint32_t table, uint32_t tablet);

// Returns whether the step asks something of the object, which may be check::kMasterObject. REQUIRES: it is no fault.
bool IsAbout(const RunContext& run, const plan::Step& step, uint32_t object);

}  // namespace holdfast::run

#endif  // HARNESS_RUN_STEPS_STEP_OBJECTS_H_
