// Messages of one kind are lost, late or doubled (unlucky_messages.proto).

#ifndef FAULTS_UNLUCKY_MESSAGES_H_
#define FAULTS_UNLUCKY_MESSAGES_H_

#include "faults/fault_kind.h"

namespace holdfast::faults {

const FaultKind& UnluckyMessagesKind();

}  // namespace holdfast::faults

#endif  // FAULTS_UNLUCKY_MESSAGES_H_
