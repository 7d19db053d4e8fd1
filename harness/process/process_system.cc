#include "harness/process/process_system.h"

#include <utility>

#include "harness/intree/capabilities.h"

namespace holdfast::process {

ProcessSystem::ProcessSystem(ProcessOptions options)
    : options_(std::move(options)), capabilities_(IntreeCapabilities()) {
  capabilities_.not_watched = {
      "Raft's invariants after every event: a running process is seen from outside",
      "rows in the memory of a running node: its disk is judged, as its death at that moment would leave it; a quiet "
      "cluster is flushed first",
      "the audit of the master's claims, of progress and of the API: it looks into simulated nodes",
  };
  capabilities_.message_kinds.clear();
  if (!options_.older_binary.empty()) {
    // The servers of f28a2bb neither split tablets nor change schedules (docs/upgrading.md).
    capabilities_.abilities.erase(plan::Ability::kSplits);
    capabilities_.abilities.erase(plan::Ability::kSchedules);
  }
}

absl::StatusOr<std::unique_ptr<Cluster>> ProcessSystem::MakeCluster(const plan::Plan& plan, ClusterObserver* observer) {
  return ProcessCluster::Create(plan, options_, observer);
}

}  // namespace holdfast::process
