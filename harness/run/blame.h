// Takes back a finding for which neither the system under test nor the user's commands are to blame. Such a run never
// becomes a pass. Pure.

#ifndef HARNESS_RUN_BLAME_H_
#define HARNESS_RUN_BLAME_H_

#include <string>

#include "harness/run/result.pb.h"

namespace holdfast::run {

// A run that has failed while a part of Holdfast stood still becomes UNKNOWN; `stall` is empty if none did. One whose
// command needs what this machine lacks becomes BROKEN, and counts as bad input.
Result WithoutFalseBlame(Result result, const std::string& stall);

}  // namespace holdfast::run

#endif  // HARNESS_RUN_BLAME_H_
