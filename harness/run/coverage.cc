#include "harness/run/coverage.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "faults/fault_kinds.h"

namespace holdfast::run {
std::string_view PhaseName(Phase phase) {
  constexpr std::array<std::string_view, kPhases.size()> kNames = {"idle",     "creating", "restoring",  "deleting",
                                                                   "adopting", "removing", "installing", "joining"};
  static_assert(!kNames.back().empty());
  return kNames[static_cast<size_t>(phase)];
}

std::vector<std::string> FaultNames() {
  std::vector<std::string> names;
  for (const faults::FaultKind::Effect& effect : faults::AllEffects()) names.push_back(effect.name);
  return names;
}

std::vector<Phase> PhasesOf(const plan::Capabilities& system) {
  std::vector<Phase> phases;
  for (const Phase phase : kPhases) {
    const bool shown = std::any_of(system.probes.begin(), system.probes.end(),
                                   [phase](const plan::ProbeInfo& probe) { return probe.begins == phase; });
    if (phase == Phase::kIdle || shown) phases.push_back(phase);
  }
  return phases;
}

std::vector<std::string> FaultNamesOf(const plan::Capabilities& system) {
  std::vector<std::string> names;
  for (const faults::FaultKind::Effect& effect : faults::AllEffects()) {
    if (system.can(effect.need)) names.push_back(effect.name);
  }
  return names;
}

std::string CellName(Phase phase, const std::string& fault) {
  return absl::StrCat(std::string(PhaseName(phase)), "/", fault);
}

void CoverageTracker::OnProbe(uint32_t node, uint32_t probe, std::optional<uint32_t> object) {
  if (!object || down_.contains(node)) return;
  const plan::ProbeInfo& info = system_.probes[probe];
  // The install of a replica that joins is a part of the joining.
  const bool joins = PhaseOf(node, *object) == Phase::kJoining;
  if (info.ends != Phase::kIdle) {
    if (info.ends == Phase::kInstalling && joins) return;
    if (const auto replicas = phases_.find(node); replicas != phases_.end()) replicas->second.erase(*object);
    return;
  }
  if (info.begins == Phase::kIdle || (info.begins == Phase::kInstalling && joins)) return;
  phases_[node][*object] = info.begins;
  for (const auto& [id, lasting] : lasting_) {
    if (lasting.node == node) Count(info.begins, lasting.fault);
  }
}

Phase CoverageTracker::PhaseOf(uint32_t node, uint32_t object) const {
  const auto replicas = phases_.find(node);
  if (replicas == phases_.end()) return Phase::kIdle;
  const auto phase = replicas->second.find(object);
  return phase == replicas->second.end() ? Phase::kIdle : phase->second;
}

void CoverageTracker::OnNodeDown(uint32_t node) { down_.insert(node); }

void CoverageTracker::OnNodeUp(uint32_t node) {
  if (down_.erase(node) > 0) phases_.erase(node);
}

void CoverageTracker::Strike(uint32_t node, const std::string& fault) {
  if (on_fault_) on_fault_(node, fault);
  std::set<Phase> met;
  if (const auto replicas = phases_.find(node); replicas != phases_.end()) {
    for (const auto& [object, phase] : replicas->second) met.insert(phase);
  }
  if (met.empty()) met.insert(Phase::kIdle);
  for (const Phase phase : met) Count(phase, fault);
}

void CoverageTracker::Begin(uint64_t id, uint32_t node, const std::string& fault) {
  Strike(node, fault);
  lasting_.emplace(id, Lasting{node, fault});
  if (on_lasting_) on_lasting_(node, fault, true);
}

void CoverageTracker::End(uint64_t id) {
  const auto [first, last] = lasting_.equal_range(id);
  for (auto ended = first; on_lasting_ && ended != last; ++ended) {
    on_lasting_(ended->second.node, ended->second.fault, false);
  }
  lasting_.erase(first, last);
}

void CoverageTracker::EndAll() {
  while (!lasting_.empty()) End(lasting_.begin()->first);
}

}  // namespace holdfast::run
