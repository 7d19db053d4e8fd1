#include "harness/run/steps/maintenance_steps.h"

#include <optional>

#include "absl/strings/str_cat.h"
#include "harness/cluster/maintenance.h"

namespace holdfast::run {

void MoveLeader(RunContext* run, const plan::LeaderMove& move, uint32_t step) {
  if (!run->notes.Has(run->cluster->maintenance(), "moves of leaders")) return;
  fault::Target leader;
  leader.set_role(move.master() ? fault::Target::MASTER_LEADER : fault::Target::LEADER);
  leader.set_table(move.table());
  leader.set_tablet(move.tablet());
  fault::Target follower = leader;
  follower.set_role(move.master() ? fault::Target::MASTER_FOLLOWER : fault::Target::FOLLOWER);
  follower.set_ordinal(move.ordinal());
  const auto from = TargetOf(*run, leader, step);
  const auto to = from ? TargetOf(*run, follower, step) : std::nullopt;
  if (!from || !to) return;
  if (*from == *to) return run->notes.Idle(step, absl::StrCat("node ", *from, " led already"));
  Counters* counters = run->result.mutable_counters();
  counters->set_leader_moves(counters->leader_moves() + 1);
  const uint32_t object = move.master() ? check::kMasterObject : move.table() * TabletsPerTable(*run) + move.tablet();
  run->cluster->maintenance()->MoveLeader(object, *from, move.steps_down() ? 0 : *to);
}

void Maintain(RunContext* run, const plan::Maintenance& maintenance, uint32_t step) {
  if (!run->notes.Has(run->cluster->maintenance(), "maintenance")) return;
  const auto node = TargetOf(*run, maintenance.target(), step);
  if (!node) return;
  using Kind = Maintenance::MaintenanceKind;
  const fault::Target& target = maintenance.target();
  const uint32_t object =
      faults::IsOfMaster(target) ? check::kMasterObject : target.table() * TabletsPerTable(*run) + target.tablet();
  const bool flushes = maintenance.kind() == plan::Maintenance::FLUSH;
  run->cluster->maintenance()->Maintain(*node, object, flushes ? Kind::kFlush : Kind::kCompact);
}

}  // namespace holdfast::run
