// The phases that a native command can meet: those of a backup, procedures, and faults. Runs count the pairs of command
// and phase, and random plans prefer the pairs that were met least.

#ifndef HARNESS_PLAN_COMMAND_PHASES_H_
#define HARNESS_PLAN_COMMAND_PHASES_H_

#include <string>
#include <vector>

#include "harness/plan/capabilities.h"
#include "harness/plan/plan.pb.h"

namespace holdfast::plan {

inline constexpr char kBeforeBackup[] = "before-backup";
inline constexpr char kDuringBackup[] = "during-backup";
inline constexpr char kAfterRestore[] = "after-restore";

// Returns the name under which a pair is counted, such as "during-backup/vacuum".
inline std::string PairName(const std::string& phase, const std::string& command) { return phase + "/" + command; }

// These return each name once, and none if the system names no commands.
std::vector<std::string> CommandNames(const Capabilities& system);
std::vector<std::string> CommandPhases(const Capabilities& system);

// Returns the phases that the step can bring about.
std::vector<std::string> CommandPhases(const Step& step);

}  // namespace holdfast::plan

#endif  // HARNESS_PLAN_COMMAND_PHASES_H_
