#include "harness/plan/generate/fault_draft.h"

#include <algorithm>
#include <utility>

#include "faults/clock.h"
#include "faults/crash.h"
#include "faults/fault_kinds.h"
#include "faults/partition.h"
#include "faults/slow_link.h"
#include "harness/plan/generate/draft.h"
#include "harness/plan/pairs.h"
#include "sut/base/prng.h"

namespace holdfast::plan {
namespace {

constexpr Range kRestartUs = {50'000, 3'000'000};

const faults::FaultKind& KindOfEffect(const std::string& name) {
  return **std::ranges::find_if(faults::FaultKinds(), [&name](const faults::FaultKind* kind) {
    return std::ranges::count(kind->effects(), name, &faults::FaultKind::Effect::name) > 0;
  });
}

}  // namespace

uint32_t FaultDraft::nodes() const { return draft_->shape().nodes(); }

bool FaultDraft::Allows(Variant variant) const {
  switch (variant) {
    case Variant::kProcessDeath:
      return draft_->swarm().has(Kind::kProcessDeath);
    case Variant::kPowerLoss:
      return draft_->swarm().has(Kind::kPowerLoss);
    case Variant::kRestartLoop:
      return draft_->swarm().has(Kind::kRestartLoop);
    case Variant::kOneWayPartition:
      return draft_->swarm().has(Kind::kOneWay);
    case Variant::kShapedPartition:
      return draft_->swarm().has(Kind::kShapedPartition);
  }
  return false;
}

uint64_t FaultDraft::Between(uint64_t min, uint64_t max) { return draft_->Between(min, max); }
bool FaultDraft::Chance(uint32_t permille) { return draft_->Chance(permille); }
fault::Target FaultDraft::AnyTarget() {
  if (!std::exchange(aims_at_probe_, false)) return draft_->AnyTarget();
  fault::Target target;
  target.set_role(fault::Target::AT_PROBE);
  return target;
}
std::string FaultDraft::AnyMessageKind() {
  const std::vector<std::string>& kinds = draft_->system().message_kinds;
  return kinds[draft_->random()->NextBelow(kinds.size())];
}
std::vector<uint32_t> FaultDraft::SomeClients() { return draft_->clients().SomeClients(); }

bool FaultDraft::can_crash() const {
  return draft_->swarm().has(Kind::kProcessDeath) || draft_->swarm().has(Kind::kPowerLoss);
}

bool FaultDraft::can_partition() const { return draft_->swarm().has(Kind::kPartition) && nodes() > 1; }

fault::Partition::Kind FaultDraft::DrawPartitionKind() {
  if (!draft_->swarm().has(Kind::kOneWay) || draft_->Chance(600)) return fault::Partition::SPLIT;
  return draft_->Chance(500) ? fault::Partition::TO_SIDE : fault::Partition::FROM_SIDE;
}

bool FaultDraft::Crash(uint64_t at_us, fault::Target target, Range restart_after_us) {
  if (!can_crash()) return false;
  fault::Crash* crash = draft_->AddFault(at_us)->mutable_crash();
  crash->set_kind(faults::DrawDeath(this));
  *crash->mutable_target() = std::move(target);
  if (!draft_->Chance(60)) crash->set_restart_after_us(Draw(restart_after_us, draft_->random()));
  return true;
}

bool FaultDraft::PowerLoss(uint64_t at_us, fault::Target target, Range restart_after_us) {
  if (!draft_->swarm().has(Kind::kPowerLoss)) return false;
  fault::Crash* crash = draft_->AddFault(at_us)->mutable_crash();
  crash->set_kind(fault::Crash::POWER_LOSS);
  *crash->mutable_target() = std::move(target);
  crash->set_restart_after_us(Draw(restart_after_us, draft_->random()));
  return true;
}

bool FaultDraft::CrashAll(uint64_t at_us, Range restart_after_us) {
  if (!can_crash() || !draft_->swarm().has(Kind::kCrashAll)) return false;
  fault::CrashAll* crash = draft_->AddFault(at_us)->mutable_crash_all();
  crash->set_kind(faults::DrawDeath(this));
  crash->set_restart_after_us(Draw(restart_after_us, draft_->random()));
  return true;
}

bool FaultDraft::TroubleWhen(uint64_t at_us, ProbeNames probes, Range over_after_us) {
  if (!draft_->swarm().has(Kind::kTrigger)) return false;
  if (draft_->profile().disk_permille > 0 && draft_->Chance(draft_->profile().disk_permille / 2) &&
      draft_->disks().DiskErrorWhen(at_us, probes)) {
    return true;
  }
  const uint64_t kind = draft_->random()->NextBelow(100);
  if (kind < 65 && CrashWhen(at_us, probes, over_after_us)) return true;
  if (kind < 85 && can_partition()) {
    ++draft_->mutable_counts()->faults;
    fault::Partition* partition = draft_->AddWhen(at_us, probes)->mutable_fault()->mutable_partition();
    partition->set_kind(DrawPartitionKind());
    partition->set_heal_after_us(Draw(over_after_us, draft_->random()));
    return true;
  }
  if (kind < 93 && draft_->swarm().has(Kind::kLeaderMove) && draft_->shape().replication_factor() > 1) {
    const TabletRef tablet = draft_->AnyTablet();
    LeaderMove* move = draft_->AddWhen(at_us, probes)->mutable_move();
    move->set_table(tablet.table);
    move->set_tablet(tablet.tablet);
    move->set_ordinal(static_cast<uint32_t>(draft_->random()->NextBelow(draft_->shape().replication_factor() - 1)));
    return true;
  }
  if (!draft_->swarm().has(Kind::kPause)) return CrashWhen(at_us, probes, over_after_us);
  ++draft_->mutable_counts()->faults;
  draft_->AddWhen(at_us, probes)
      ->mutable_fault()
      ->mutable_pause()
      ->set_resume_after_us(Draw(over_after_us, draft_->random()));
  return true;
}

bool FaultDraft::CrashWhen(uint64_t at_us, ProbeNames probes, Range restart_after_us) {
  if (!can_crash() || !draft_->swarm().has(Kind::kTrigger)) return false;
  ++draft_->mutable_counts()->faults;
  Step* step = draft_->AddWhen(at_us, probes);
  // Between two steps of what begins at the probe.
  if (draft_->Chance(300)) step->mutable_when()->set_changes_later(static_cast<uint32_t>(draft_->Between(1, 12)));
  fault::Crash* crash = step->mutable_fault()->mutable_crash();
  crash->set_kind(faults::DrawDeath(this));
  crash->set_restart_after_us(Draw(restart_after_us, draft_->random()));
  return true;
}

bool FaultDraft::Partition(uint64_t at_us, fault::Target side, Range heal_after_us) {
  if (!can_partition()) return false;
  fault::Partition* partition = draft_->AddFault(at_us)->mutable_partition();
  partition->set_kind(DrawPartitionKind());
  partition->set_clients_too(draft_->Chance(300));
  if (!draft_->Chance(40)) partition->set_heal_after_us(Draw(heal_after_us, draft_->random()));
  *partition->add_side() = std::move(side);
  return true;
}

bool FaultDraft::Isolate(uint64_t at_us, fault::Target side, std::vector<uint32_t> clients_inside,
                         Range heal_after_us) {
  if (!can_partition()) return false;
  fault::Partition* partition = draft_->AddFault(at_us)->mutable_partition();
  if (!draft_->Chance(700)) partition->set_kind(DrawPartitionKind());
  partition->set_heal_after_us(Draw(heal_after_us, draft_->random()));
  *partition->add_side() = std::move(side);
  for (const uint32_t client : clients_inside) partition->add_clients_inside(client);
  partition->set_clients_too(!clients_inside.empty() && draft_->Chance(600));
  return true;
}

bool FaultDraft::Pause(uint64_t at_us, fault::Target target, Range resume_after_us) {
  if (!draft_->swarm().has(Kind::kPause)) return false;
  fault::Pause* pause = draft_->AddFault(at_us)->mutable_pause();
  *pause->mutable_target() = std::move(target);
  pause->set_resume_after_us(Draw(resume_after_us, draft_->random()));
  return true;
}

bool FaultDraft::SlowLink(uint64_t at_us, fault::Target from, fault::Target to, Range heal_after_us) {
  if (!draft_->swarm().has(Kind::kSlowLink) || draft_->shape().nodes() == 1) return false;
  if (from.SerializeAsString() == to.SerializeAsString()) return false;
  fault::SlowLink* slow = draft_->AddFault(at_us)->mutable_slow_link();
  *slow->mutable_from() = std::move(from);
  *slow->mutable_to() = std::move(to);
  slow->set_delay_factor(faults::DrawDelayFactor(this));
  slow->set_heal_after_us(Draw(heal_after_us, draft_->random()));
  return true;
}

bool FaultDraft::OddPartition(uint64_t at_us, Range heal_after_us) {
  if (!draft_->swarm().has(Kind::kShapedPartition) || !can_partition() || draft_->shape().nodes() < 3) return false;
  fault::Partition* partition = draft_->AddFault(at_us)->mutable_partition();
  faults::DrawOddShape(this, partition);
  partition->set_heal_after_us(Draw(heal_after_us, draft_->random()));
  return true;
}

bool FaultDraft::CrashLoop(uint64_t at_us, fault::Target target, Range restart_after_us) {
  if (!draft_->swarm().has(Kind::kRestartLoop) || !can_crash()) return false;
  fault::Crash* crash = draft_->AddFault(at_us)->mutable_crash();
  crash->set_kind(faults::DrawDeath(this));
  *crash->mutable_target() = std::move(target);
  crash->set_restart_after_us(Draw(restart_after_us, draft_->random()));
  crash->set_times(static_cast<uint32_t>(draft_->Between(2, 8)));
  return true;
}

bool FaultDraft::CrashInTurn(uint64_t at_us, Range stagger_us) {
  if (!draft_->swarm().has(Kind::kRestartLoop) || !can_crash()) return false;
  fault::CrashAll* crash = draft_->AddFault(at_us)->mutable_crash_all();
  crash->set_kind(faults::DrawDeath(this));
  faults::CrashInTurn(Draw(stagger_us, draft_->random()), this, crash);
  return true;
}

bool FaultDraft::Weather(uint64_t at_us, fault::Weather weather) {
  if (!draft_->swarm().has(Kind::kWeather)) return false;
  *draft_->AddFault(at_us)->mutable_weather() = std::move(weather);
  return true;
}

bool FaultDraft::TakeAway(uint64_t at_us, fault::Target target, Range back_after_us) {
  if (draft_->Chance(150) && Pause(at_us, target, back_after_us)) return true;
  if (can_partition() && (!can_crash() || draft_->Chance(500)))
    return Partition(at_us, std::move(target), back_after_us);
  return Crash(at_us, std::move(target), back_after_us);
}

bool FaultDraft::WrongClock(uint64_t at_us, fault::Target target) {
  if (draft_->profile().clock_permille == 0 || !draft_->swarm().has(Kind::kClock)) return false;
  fault::Fault* fault = draft_->AddFault(at_us);
  faults::ClockKind().Draw(this, fault);
  *fault->mutable_clock()->mutable_target() = std::move(target);
  return true;
}

bool FaultDraft::AnyFault(uint64_t at_us) {
  if (draft_->profile().disk_permille > 0 && draft_->Chance(draft_->profile().disk_permille) &&
      draft_->disks().DiskFault(at_us)) {
    return true;
  }
  if (draft_->profile().clock_permille > 0 && draft_->Chance(draft_->profile().clock_permille) &&
      draft_->swarm().has(Kind::kClock)) {
    faults::ClockKind().Draw(this, draft_->AddFault(at_us));
    return true;
  }
  if (draft_->profile().changes_groups && draft_->Chance(150) && draft_->tables().LoseDisk(at_us, kRestartUs))
    return true;
  if (draft_->Chance(100) && TroubleWhen(at_us,
                                         {"raft.log.appended", "raft.log.synced", "raft.log.compacted",
                                          "tablet.store.flushed", "raft.election.started", "raft.leader.elected"},
                                         kRestartUs)) {
    return true;
  }
  const auto weight = [this](const faults::FaultKind* kind) {
    return kind->weight() > 0 && AllowsKind(*kind) ? kind->weight() : 0;
  };
  uint64_t total = 0;
  for (const faults::FaultKind* kind : faults::FaultKinds()) total += weight(kind);
  if (total == 0) return false;
  uint64_t draw = draft_->random()->NextBelow(total);
  for (const faults::FaultKind* kind : faults::FaultKinds()) {
    if (draw >= weight(kind)) {
      draw -= weight(kind);
      continue;
    }
    kind->Draw(this, draft_->AddFault(at_us));
    return true;
  }
  return false;
}

bool FaultDraft::CanStrike(const std::string& effect) const {
  if (effect == "process-death") return draft_->swarm().has(Kind::kProcessDeath);
  if (effect == "power-loss") return draft_->swarm().has(Kind::kPowerLoss);
  // A slow step is a pause of a part of the node, so it also comes in profiles without other faults of disks.
  if (effect == kSlowDisk) return draft_->swarm().has(Kind::kPause) && draft_->system().can(Ability::kDiskFault);
  return AllowsKind(KindOfEffect(effect));
}

fault::Fault* FaultDraft::Strike(uint64_t at_us, const std::string& effect) {
  fault::Fault* const fault = draft_->AddFault(at_us);
  KindOfEffect(effect).Draw(this, fault);
  return fault;
}

void FaultDraft::AddCrashAtProbe(uint64_t at_us, fault::Crash::Kind kind, When* when) {
  const bool repeats = when->times() > 1;
  const uint64_t restart_after_us = Draw(repeats ? Range{100'000, 600'000} : kRestartUs, draft_->random());
  fault::Fault* const fault = draft_->AddFault(at_us);
  if (!repeats && draft_->swarm().has(Kind::kCrashAll) && draft_->Chance(150)) {
    fault->mutable_crash_all()->set_kind(kind);
    return fault->mutable_crash_all()->set_restart_after_us(restart_after_us);
  }
  fault->mutable_crash()->set_kind(kind);
  fault->mutable_crash()->set_restart_after_us(restart_after_us);
  if (draft_->Chance(repeats ? 850 : 550)) {
    when->set_changes_later(static_cast<uint32_t>(draft_->Between(1, repeats ? 5 : draft_->Chance(600) ? 10 : 40)));
  }
}

void FaultDraft::StrikeWhen(uint64_t at_us, const std::string& effect, const When& when) {
  When own = when;
  if (effect == "process-death" || effect == "power-loss") {
    AddCrashAtProbe(at_us, effect == "power-loss" ? fault::Crash::POWER_LOSS : fault::Crash::PROCESS_DEATH, &own);
  } else if (effect == "disk" || effect == kSlowDisk) {
    fault::Disk* const disk = draft_->AddFault(at_us)->mutable_disk();
    effect == kSlowDisk ? draft_->disks().DrawNextDelay(disk) : draft_->disks().DrawNextError(disk, &own);
    own.set_at_once(true);
  } else if (effect == "rot" || effect == "disk-loss") {
    // Only some nodes may suffer these, so the step waits for a hit on the one that was chosen.
    if (effect == "rot")
      draft_->disks().Rot(at_us, static_cast<fault::PathClass>(Between(fault::RAFT_LOG, fault::TMP)));
    if (effect == "disk-loss") draft_->tables().LoseDisk(at_us, kRestartUs);
    const fault::Fault& fault = draft_->last()->fault();
    *own.mutable_target() = fault.has_rot() ? fault.rot().target() : fault.disk_loss().target();
    own.clear_nth();
  } else {
    aims_at_probe_ = true;
    Strike(at_us, effect);
    aims_at_probe_ = false;
  }
  *draft_->last()->mutable_when() = std::move(own);
}

void FaultDraft::BreakOffWhen(uint64_t at_us, const std::string& probe) {
  if (!can_partition()) return;
  draft_->AddFault(at_us)->mutable_partition()->set_heal_after_us(draft_->Between(2, 4) * draft_->election_us());
  draft_->last()->mutable_when()->set_probe(probe);
  draft_->last()->mutable_when()->set_nth(static_cast<uint32_t>(Between(2, 5)));
}

bool FaultDraft::AllowsKind(const faults::FaultKind& kind) const {
  switch (kind.field()) {
    case fault::Fault::kCrash:
      return can_crash();
    case fault::Fault::kCrashAll:
      return can_crash() && draft_->swarm().has(Kind::kCrashAll);
    case fault::Fault::kPartition:
      return can_partition();
    case fault::Fault::kWeather:
      return draft_->swarm().has(Kind::kWeather);
    case fault::Fault::kPause:
      return draft_->swarm().has(Kind::kPause);
    case fault::Fault::kSlowLink:
      return draft_->swarm().has(Kind::kSlowLink) && draft_->shape().nodes() > 1;
    case fault::Fault::kOneWayLink:
      return draft_->system().can(faults::Need::kSingleMessages) && draft_->swarm().has(Kind::kOneWay) && nodes() > 1;
    case fault::Fault::kUnluckyMessages:
    case fault::Fault::kRepeatedRequests:
      return draft_->system().can(faults::Need::kSingleMessages) && draft_->swarm().has(Kind::kWeather);
    case fault::Fault::kDisk:
      return draft_->swarm().has(Kind::kDiskError);
    case fault::Fault::kRot:
      return draft_->disks().MayDamage();
    case fault::Fault::kClock:
      return draft_->swarm().has(Kind::kClock);
    case fault::Fault::kDiskLoss:
      return draft_->profile().changes_groups && draft_->tables().can_lose_disk();
    default:
      // Each of the other kinds is left out of one plan in five, and out of plans without crashes. A kind that belongs
      // in other plans gets a case above.
      return can_crash() && sut::Mix({draft_->seed(), static_cast<uint64_t>(kind.field())}) % 5 != 0 &&
             std::ranges::all_of(kind.effects(),
                                 [this](const auto& effect) { return draft_->system().can(effect.need); });
  }
}

}  // namespace holdfast::plan
