#include "harness/run/steps/maintenance_steps.h"

#include <algorithm>
#include <optional>

#include "absl/strings/str_cat.h"
#include "harness/cluster/maintenance.h"
#include "harness/cluster/splits.h"
#include "harness/plan/placement.h"
#include "harness/plan/step_text.h"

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

bool MayRefuseSplit(const plan::Plan& plan, uint32_t objects, check::RefusalReason reason) {
  if (reason != check::RefusalReason::kTabletsChange) return reason != check::RefusalReason::kInvalid;
  const bool came_from_split = objects < plan::ObjectsPerFirstTablet(plan.shape());
  return came_from_split || std::ranges::any_of(plan.steps(), [](const plan::Step& step) {
           return step.has_membership() || step.fault().has_disk_loss() || step.table().has_import_snapshot();
         });
}

void SplitTablet(RunContext* run, const plan::Step& step, uint32_t number) {
  Splits* const splits = run->cluster->splits();
  if (!run->notes.Has(splits, "splits")) return;
  const Splits::SplitRequest split{.object = step.split().table() * TabletsPerTable(*run) + step.split().tablet(),
                                   .session = step.split().client(),
                                   .deadline_us = run->cluster->NowUs() + kPatientUs,
                                   .identity = step.salt()};
  const uint32_t objects = splits->ObjectsWith(split.object).count;
  if (objects == 1) return run->notes.Idle(number, "the tablet was split already");
  const uint64_t open = Track(run, {plan::StepText(step, run->words), number, split.session});
  splits->SplitTablet(split, [run, open, number, objects](const CatalogueResult& result) {
    const std::string outcome = OutcomeText(result.outcome, result.message);
    if (result.outcome == history::Outcome::kFail) run->notes.Idle(number, outcome);
    if (result.outcome == history::Outcome::kFail && !MayRefuseSplit(run->plan, objects, result.refusal)) {
      Report(run, {"catalogue.untrue-refusal",
                   {},
                   {absl::StrCat(run->open.at(open).text, ": ", outcome),
                    "nothing in the plan can stand in the way of this split"}});
    }
    EndInTimeline(run, run->open.at(open), outcome, absl::StrCat("  step ", number, " ended: ", outcome));
    run->open.erase(open);
  });
}

}  // namespace holdfast::run
