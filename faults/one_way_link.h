// A link carries messages in one direction only (one_way_link.proto).

#ifndef FAULTS_ONE_WAY_LINK_H_
#define FAULTS_ONE_WAY_LINK_H_

#include "faults/fault_kind.h"

namespace holdfast::faults {

const FaultKind& OneWayLinkKind();

}  // namespace holdfast::faults

#endif  // FAULTS_ONE_WAY_LINK_H_
