// Counted and held operations as the text that MountedDisk and the program holdfast-disk exchange.
//
// A text has no line break, whatever bytes the names have. It is not stored anywhere.

#ifndef HARNESS_PROCESS_DISK_CALL_TEXT_H_
#define HARNESS_PROCESS_DISK_CALL_TEXT_H_

#include <istream>
#include <ostream>

#include "harness/process/disk/calls.h"

namespace holdfast::process {

// Each text ends with a blank, so that another can follow.
std::ostream& operator<<(std::ostream& text, const CallKind& kind);
std::ostream& operator<<(std::ostream& text, const CallCount& count);
std::ostream& operator<<(std::ostream& text, const HeldCall& call);
std::ostream& operator<<(std::ostream& text, const PathsSeen& paths);

std::istream& operator>>(std::istream& text, CallKind& kind);
std::istream& operator>>(std::istream& text, CallCount& count);
std::istream& operator>>(std::istream& text, HeldCall& call);
std::istream& operator>>(std::istream& text, PathsSeen& paths);

}  // namespace holdfast::process

#endif  // HARNESS_PROCESS_DISK_CALL_TEXT_H_
