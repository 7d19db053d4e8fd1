// Keeps a user's secrets out of the result of a drill. They can reach it in the output of a command, in the name of a
// backup, and in an object that differs. Pure.

#ifndef HARNESS_RUN_DRILL_MASKED_RESULT_H_
#define HARNESS_RUN_DRILL_MASKED_RESULT_H_

#include "harness/cluster/secrets.h"
#include "harness/run/result.pb.h"

namespace holdfast::run {

// Masks the texts that are for people. Codes and the names of facts stay, since programs rely on them.
Result MaskedResult(Result result, const Secrets& secrets);

}  // namespace holdfast::run

#endif  // HARNESS_RUN_DRILL_MASKED_RESULT_H_
