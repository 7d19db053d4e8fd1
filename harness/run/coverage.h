// What a run has covered: how often each kind of fault met each phase of a snapshot's life on the node that it struck.
//
// A fault meets a phase if it strikes a node in that phase, or if a node under a lasting fault enters the phase. A node
// that is in no phase when a fault strikes is idle. Phases begin and end at probes; one that ended without its probe
// (an install that was given up) counts until the next phase of its replica. Counts only: no verdict rests on them
// except a profile's floors.

#ifndef HARNESS_RUN_COVERAGE_H_
#define HARNESS_RUN_COVERAGE_H_

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "harness/plan/capabilities.h"

namespace holdfast::run {

using plan::Phase;
inline constexpr std::array kPhases = {Phase::kIdle,     Phase::kCreating, Phase::kRestoring,  Phase::kDeleting,
                                       Phase::kAdopting, Phase::kRemoving, Phase::kInstalling, Phase::kJoining};
std::string_view PhaseName(Phase phase);

// Faults go by the names of their effects (faults/fault_kind.h), such as "power-loss". These are all of them.
std::vector<std::string> FaultNames();

// The phases and the kinds of faults that a run on the system can reach.
std::vector<Phase> PhasesOf(const plan::Capabilities& system);
std::vector<std::string> FaultNamesOf(const plan::Capabilities& system);

// "creating/power-loss"
std::string CellName(Phase phase, const std::string& fault);

class CoverageTracker {
 public:
  // The system outlives the tracker.
  explicit CoverageTracker(const plan::Capabilities& system) : system_(system) {}

  void OnProbe(uint32_t node, uint32_t probe, std::optional<uint32_t> object);
  void OnNodeDown(uint32_t node);
  void OnNodeUp(uint32_t node);

  // Called for every fault that strikes a node. May be empty.
  using OnFault = std::function<void(uint32_t node, const std::string& fault)>;
  void set_on_fault(OnFault on_fault) { on_fault_ = std::move(on_fault); }

  // Called when a fault that lasts begins to hold a node, and when it ends. May be empty.
  using OnLasting = std::function<void(uint32_t node, const std::string& fault, bool begins)>;
  void set_on_lasting(OnLasting on_lasting) { on_lasting_ = std::move(on_lasting); }

  // A fault of a moment. After a crash: in the phases in which the node died.
  void Strike(uint32_t node, const std::string& fault);
  // A fault that lasts, under a number of its own; it may hold several nodes.
  void Begin(uint64_t id, uint32_t node, const std::string& fault);
  void End(uint64_t id);
  void EndAll();

  // Returns the counts by the name of the cell. Cells that were never hit are not there.
  const std::map<std::string, uint64_t>& cells() const { return cells_; }

 private:
  const plan::Capabilities& system_;
  OnFault on_fault_;
  OnLasting on_lasting_;
  struct Lasting {
    uint32_t node;
    std::string fault;
  };
  Phase PhaseOf(uint32_t node, uint32_t object) const;
  void Count(Phase phase, const std::string& fault) { ++cells_[CellName(phase, fault)]; }

  // The phase of each replica that is in one, by node. What a dead node was at when it died stays.
  std::map<uint32_t, std::map<uint32_t, Phase>> phases_;
  std::multimap<uint64_t, Lasting> lasting_;
  std::set<uint32_t> down_;
  std::map<std::string, uint64_t> cells_;
};

}  // namespace holdfast::run

#endif  // HARNESS_RUN_COVERAGE_H_
