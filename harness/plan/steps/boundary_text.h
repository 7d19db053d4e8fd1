// The words for a Boundary, which end the text of a restore.

#ifndef HARNESS_PLAN_STEPS_BOUNDARY_TEXT_H_
#define HARNESS_PLAN_STEPS_BOUNDARY_TEXT_H_

#include "harness/plan/plan.pb.h"

namespace holdfast::plan {

inline const char* BoundaryText(Boundary boundary) {
  switch (boundary) {
    case BEFORE_STAMP:
      return ", moved to just before a log entry";
    case AT_STAMP:
      return ", moved to a log entry";
    case BETWEEN_STAMPS:
      return ", moved to between two log entries";
    default:
      return "";
  }
}

}  // namespace holdfast::plan

#endif  // HARNESS_PLAN_STEPS_BOUNDARY_TEXT_H_
