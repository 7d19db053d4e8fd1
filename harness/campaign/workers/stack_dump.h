// The stacks of a process that hangs, as evidence of where it hangs.
//
// The process that may hang installs a signal handler, which writes the stack of the thread that it interrupts to
// stderr. Another process asks for the stacks of all its threads and reads them there. A thread that can't be
// interrupted, such as one in a call of the kernel, writes nothing.

#ifndef HARNESS_CAMPAIGN_WORKERS_STACK_DUMP_H_
#define HARNESS_CAMPAIGN_WORKERS_STACK_DUMP_H_

#include <sys/types.h>

namespace holdfast::campaign {

// A thread writes this after the last line of its stack.
inline constexpr char kEndOfStack = '\f';

// To be called once, in the process that may hang.
void InstallStackDump();

// Asks each thread of the process for its stack, and returns how many it has asked. REQUIRES: the process has called
// InstallStackDump.
int RequestStacks(pid_t pid);

}  // namespace holdfast::campaign

#endif  // HARNESS_CAMPAIGN_WORKERS_STACK_DUMP_H_
