// Where and how a fault has struck a user's command. harness/run/drill/strike_text.h makes a sentence of it.

#ifndef HARNESS_CLUSTER_STRIKE_H_
#define HARNESS_CLUSTER_STRIKE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "faults/disk_fault.h"
#include "harness/plan/plan.pb.h"

namespace holdfast {

struct Strike {
  plan::Drill::Fault fault = plan::Drill::NO_FAULT;
  plan::Drill::Action action = plan::Drill::BACKUP;
  std::optional<plan::Drill::Call> place = {};  // nullopt: it did not wait for a kind of operation
  std::string program = {};
  std::optional<faults::DiskOperation> operation = {};  // nullopt: it struck at a system call, or at no operation
  std::string path = {};                                // of the file, as readable text
  uint64_t number = 0;                                  // the byte of the file, or else the step of the command
  bool is_after = false;                                // It came right after the operation.
  std::string file_system = {};                         // of a power loss
  bool is_over_leftovers = false;                       // A restore that was killed has come before this one.
  std::vector<std::string> commands = {};               // of CHANGES: those that were sent, as a person would type them
  // The highest status with which that program has exited in the command. It tells whether the tool or the script has
  // hidden a failure. nullopt: it was killed, or a server ran it.
  std::optional<uint64_t> program_status = {};
};

}  // namespace holdfast

#endif  // HARNESS_CLUSTER_STRIKE_H_
