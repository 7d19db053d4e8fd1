// A node gets its last requests once more (repeated_requests.proto).

#ifndef FAULTS_REPEATED_REQUESTS_H_
#define FAULTS_REPEATED_REQUESTS_H_

#include "faults/fault_kind.h"

namespace holdfast::faults {

const FaultKind& RepeatedRequestsKind();

}  // namespace holdfast::faults

#endif  // FAULTS_REPEATED_REQUESTS_H_
