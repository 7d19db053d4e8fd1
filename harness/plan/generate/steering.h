// Fits a random plan to its settings, and to what its campaign has learnt so far.
//
// The plan gets the settings that the user has fixed, and avoids what known defects need. It loses the steps that the
// system would refuse with these settings. Its clients get a small random part of the native commands, in which pairs
// of command and phase that were seldom met come first (swarm testing).
//
// Pure functions of the plan and the steering.

#ifndef HARNESS_PLAN_GENERATE_STEERING_H_
#define HARNESS_PLAN_GENERATE_STEERING_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "harness/plan/capabilities.h"
#include "harness/plan/pairs.h"
#include "harness/plan/plan.pb.h"

namespace holdfast::plan {

// A defect needs these settings and commands. A plan with the settings leaves out the commands. If there are none, it
// gets another value for one of the settings that the user has not fixed.
struct Avoided {
  Needs needs = {};
  std::set<std::string> commands = {};
};

struct Steering {
  std::vector<Setting> pinned = {};
  std::vector<Avoided> avoided = {};
  std::map<std::string, uint64_t> met = {};  // by PairName of command_phases.h
  PairCounts pairs = {};                     // The generator aims by these, see encounter_draft.h.
};

void Steer(const Steering& steering, const Capabilities& system, Plan* plan);

// Returns the value that the plan gives each setting of the system, and the default where it gives none.
std::map<std::string, std::string> AllSettings(const Plan& plan, const Capabilities& system);

// Returns whether the plan has what one of the needs asks for, or the list is empty.
bool Fulfils(const Plan& plan, const Capabilities& system, const std::vector<Needs>& needs);

}  // namespace holdfast::plan

#endif  // HARNESS_PLAN_GENERATE_STEERING_H_
