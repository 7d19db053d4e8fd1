#include "harness/plan/generate/handover_draft.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "harness/plan/pairs.h"

namespace holdfast::plan {
namespace {

bool ReachesTablets(const Step& step) {
  return step.snapshot().has_create() || step.snapshot().has_restore() || step.schedule().has_restore() ||
         step.has_split() || step.table().has_drop();
}

void SlowAllSyncs(uint64_t at_us, uint64_t sync_us, uint64_t lasting_us, Draft* draft) {
  for (uint32_t node = 1; node <= draft->shape().nodes(); ++node) {
    fault::Disk* const disk = draft->AddFault(at_us)->mutable_disk();
    *disk->mutable_target() = draft->Node(node);
    disk->set_effect(fault::Disk::LATENCY);
    disk->set_operation(fault::Disk::SYNC);
    disk->set_lasting(true);
    disk->set_latency_us(sync_us);
    disk->set_heal_after_us(lasting_us);
  }
}

void AddHandover(uint64_t at_us, TabletRef tablet, const std::string& elected, Draft* draft) {
  for (uint64_t left = draft->Between(3, 6); left > 0; --left) {
    draft->clients().AddBurst({.at_us = at_us, .count = 1, .on_tablet = true, .tablet = tablet});
    When* const when = draft->last()->mutable_when();
    when->set_probe(elected);
    when->mutable_of()->set_table(tablet.table);
    when->mutable_of()->set_tablet(tablet.tablet);
  }
  LeaderMove* const move = draft->Add(at_us)->mutable_move();
  move->set_table(tablet.table);
  move->set_tablet(tablet.tablet);
  move->set_ordinal(static_cast<uint32_t>(draft->Between(0, draft->shape().replication_factor() - 2)));
  move->set_steps_down(draft->Chance(500));
}

}  // namespace

void AddHandovers(Draft* draft) {
  const auto elected = std::ranges::find(draft->system().probes, ProbeInfo::Event::kLeaderElected, &ProbeInfo::event);
  const bool can_move = draft->swarm().has(Kind::kLeaderMove) && draft->shape().replication_factor() > 1;
  if (elected == draft->system().probes.end() || !can_move || !draft->faults().CanStrike(kSlowDisk)) return;
  const std::vector<uint64_t> times_us = draft->TimesOf(ReachesTablets);
  for (const uint64_t at_us : times_us) {
    if (draft->random()->NextBelow(times_us.size()) >= 3) continue;
    const uint64_t sync_us = draft->BetweenMs(20, 100);
    SlowAllSyncs(at_us, sync_us, 10 * sync_us + 2 * draft->election_us(), draft);
    for (uint64_t left = 2; left > 0; --left)
      AddHandover(at_us + draft->Between(sync_us, 4 * sync_us), draft->AnyTablet(), elected->name, draft);
  }
}

}  // namespace holdfast::plan
