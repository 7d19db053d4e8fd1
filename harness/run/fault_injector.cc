#include "harness/run/fault_injector.h"

#include <algorithm>
#include <memory>

#include "absl/strings/str_cat.h"
#include "faults/crash.h"
#include "faults/fault_kinds.h"
#include "harness/cluster/clocks.h"
#include "harness/cluster/disks.h"
#include "harness/cluster/network.h"
#include "harness/cluster/probes.h"
#include "harness/plan/damaged_nodes.h"
#include "harness/plan/steps/plan_so_far.h"

namespace holdfast::run {
namespace {

constexpr uint64_t kSupervisorUs = 700'000;
// The rule of the plan's world. Steps count from 1.
constexpr uint32_t kWorldRule = 0;

}  // namespace

// The cluster as the fault of one step sees it.
class FaultInjector::Striking final : public faults::Injector {
 public:
  Striking(FaultInjector* all, uint32_t step, uint64_t salt) : all_(*all), step_(step), salt_(salt) {}

  uint32_t nodes() const override { return all_.run_->plan.shape().nodes(); }
  uint32_t clients() const override { return all_.run_->plan.clients(); }
  uint64_t salt() const override { return salt_; }
  std::optional<uint32_t> NodeOf(const fault::Target& target) const override {
    return all_.run_->cluster->Resolve(target);
  }
  bool IsUp(uint32_t node) const override { return all_.run_->cluster->IsUp(node); }
  void HasNoEffect(const std::string& reason) override { all_.run_->notes.Idle(step_, reason); }
  void After(uint64_t delay_us, std::function<void()> then) override {
    all_.run_->cluster->At(all_.run_->cluster->NowUs() + static_cast<int64_t>(delay_us),
                           [this, then = std::move(then)] {
                             if (!all_.has_ended_ && !IsStopped(*all_.run_)) then();
                           });
  }

  void Crash(uint32_t node, fault::Crash::Kind kind, uint64_t salt, uint64_t restart_after_us) override {
    all_.Crash(node, kind, salt, restart_after_us);
  }
  void Restart(uint32_t node) override { all_.RestartNode(node); }
  void Pause(uint32_t node, const fault::Pause& pause) override { all_.Pause(node, pause, step_); }
  void DisturbClock(uint32_t node, const fault::Clock& clock) override { all_.DisturbClock(node, clock, step_); }
  void Impose(const faults::Links& links, const faults::LinkRule& rule, const std::string& shown_as,
              uint64_t heal_after_us) override {
    all_.Impose(links, rule, shown_as, step_);
    all_.EndLater(step_, heal_after_us);
  }
  void RepeatRequests(uint32_t node, uint32_t each) override { all_.RepeatRequests(node, each, step_); }
  void BreakDisk(uint32_t node, const faults::DiskFault& fault, uint64_t heal_after_us) override {
    all_.BreakDisk(node, fault, step_);
    all_.EndLater(step_, heal_after_us);
  }
  void RotDisk(uint32_t node, const faults::DiskRot& rot) override { all_.RotDisk(node, rot, salt_, step_); }
  void LoseDisk(const fault::DiskLoss& loss) override {
    if (!all_.lose_disk_(loss, step_)) return;
    all_.counters()->set_disks_lost(all_.counters()->disks_lost() + 1);
    all_.run_->coverage.Strike(loss.target().node(), "disk-loss");
    all_.RestartLater(loss.target().node(), loss.restart_after_us());
  }

 private:
  FaultInjector& all_;
  const uint32_t step_;
  const uint64_t salt_;
};

FaultInjector::FaultInjector(RunContext* run, LoseDisk lose_disk) : run_(run), lose_disk_(std::move(lose_disk)) {}

FaultInjector::~FaultInjector() = default;

void FaultInjector::Begin() {
  const plan::World& world = run_->plan.world();
  Network* network = run_->cluster->network();
  if (network == nullptr) {
    if (world.ByteSizeLong() > 0) run_->notes.Has(nullptr, "network whose quality can be set");
    return;
  }
  const faults::LinkRule rule{.loss_permille = world.loss_permille(),
                              .duplicate_permille = world.duplicate_permille(),
                              .reorder_permille = world.reorder_permille()};
  if (!(rule == faults::LinkRule())) run_->notes.Take(network->Impose(kWorldRule, {}, rule));
  run_->notes.Take(network->SetLatencies(world));
}

void FaultInjector::Strike(const plan::Step& step, uint32_t number) {
  if (step.has_when()) {
    const auto wait_us = static_cast<int64_t>(step.when().deadline_us());
    return ArmCrash(step, number, 0, run_->cluster->NowUs() + (wait_us > 0 ? wait_us : kWhenDeadlineUs));
  }
  if (rules_.contains(number) || disk_faults_.contains(number) || clock_faults_.contains(number)) return;
  const faults::FaultKind* kind = faults::FindKind(step.fault());
  if (kind != nullptr) kind->Strike(step.fault(), NewStriking(step, number));
}

FaultInjector::Striking* FaultInjector::NewStriking(const plan::Step& step, uint32_t number) {
  return striking_.emplace_back(std::make_unique<Striking>(this, number, step.salt())).get();
}

void FaultInjector::EndAll() {
  has_ended_ = true;
  while (!armed_.empty()) Disarm(armed_.begin()->first);
  while (!rules_.empty()) End(*rules_.begin());
  while (!paused_.empty()) Resume(paused_.begin()->first);
  while (!disk_faults_.empty()) End(disk_faults_.begin()->first);
  while (!clock_faults_.empty()) End(clock_faults_.begin()->first);
  run_->coverage.EndAll();
  if (run_->cluster->network() == nullptr) return;
  run_->cluster->network()->Mend(kWorldRule);
  run_->notes.Take(run_->cluster->network()->SetLatencies({}));
}

void FaultInjector::End(uint32_t step) {
  if (rules_.erase(step) > 0) run_->cluster->network()->Mend(step);
  if (const auto disk = disk_faults_.extract(step); !disk.empty()) {
    run_->cluster->disks()->DisarmDiskFault(disk.mapped().first, disk.mapped().second);
  }
  if (const auto clock = clock_faults_.extract(step); !clock.empty()) {
    run_->cluster->clocks()
        ->DisturbClock(clock.mapped(), {})
        .IgnoreError();  // it could be disturbed, so it can be corrected
  }
  run_->coverage.End(step);
}

void FaultInjector::EndLater(uint32_t step, uint64_t after_us) {
  if (after_us == 0) return;
  run_->cluster->At(run_->cluster->NowUs() + static_cast<int64_t>(after_us), [this, step] {
    if (!has_ended_) End(step);
  });
}

// --- Nodes -----------------------------------------------------------------------------------------------------------

void FaultInjector::ArmCrash(const plan::Step& step, uint32_t number, uint32_t struck, int64_t deadline_us) {
  const fault::Crash& crash = step.fault().crash();
  if (!run_->notes.Has(run_->cluster->probes(), "probes")) return;
  Striking* const striking = NewStriking(step, number);
  Probes::ProbeCrash armed;
  armed.probe = *run_->system.ProbeNumber(step.when().probe());
  armed.nth = struck > 0 ? 1 : std::max(1u, step.when().nth());
  armed.changes_later = (struck + 1) * step.when().changes_later();
  armed.kind = crash.kind();
  armed.salt = step.salt() + struck;
  if (step.when().has_target()) {
    armed.node = faults::NodeOrNoEffect(step.when().target(), striking);
    if (!armed.node) return;
  }
  const auto id = std::make_shared<uint64_t>(0);
  const auto arm = [&] {
    return run_->cluster->probes()->ArmProbeCrash(armed, [=, this, kind = armed.kind, &step](uint32_t node) {
      armed_.erase(*id);
      counters()->set_probe_crashes_struck(counters()->probe_crashes_struck() + 1);
      CountCrash(node, kind);
      RestartLater(node, crash.restart_after_us());
      faults::CrashAgain(node, crash, striking->salt(), 1, striking);
      const bool goes_on = struck + 1 < step.when().times() && !has_ended_ && run_->cluster->NowUs() < deadline_us;
      if (goes_on) ArmCrash(step, number, struck + 1, deadline_us);
    });
  };
  absl::StatusOr<uint64_t> armed_id = arm();
  if (armed.kind == fault::Crash::POWER_LOSS && !run_->notes.Take(armed_id.status())) {
    armed.kind = fault::Crash::PROCESS_DEATH;
    armed_id = arm();
  }
  if (!run_->notes.Take(armed_id.status())) return;
  *id = *armed_id;
  armed_[*id] = {.step = number, .probe = armed.probe, .node = armed.node, .nth = armed.nth, .has_struck = struck > 0};
  run_->cluster->At(deadline_us, [this, id] {
    if (!armed_.contains(*id)) return;
    if (!armed_.at(*id).has_struck) counters()->set_probe_crashes_missed(counters()->probe_crashes_missed() + 1);
    Disarm(*id);
  });
}

void FaultInjector::Disarm(uint64_t id) {
  const ArmedCrash late = armed_.extract(id).mapped();
  run_->cluster->probes()->DisarmProbeCrash(id);
  if (!late.has_struck) run_->notes.Missed(late.step, run_->system.probes[late.probe].name, late.nth, late.hits);
}

void FaultInjector::Crash(uint32_t node, fault::Crash::Kind kind, uint64_t salt, uint64_t restart_after_us) {
  if (!run_->cluster->IsUp(node)) {
    if (kind == fault::Crash::POWER_LOSS) run_->notes.Take(run_->cluster->Crash(node, kind, salt));
    return;
  }
  // Where no power can be lost, the process dies all the same: a restart is what most of the plan's story needs.
  if (!run_->notes.Take(run_->cluster->Crash(node, kind, salt))) {
    kind = fault::Crash::PROCESS_DEATH;
    run_->notes.Take(run_->cluster->Crash(node, kind, salt));
  }
  CountCrash(node, kind);
  RestartLater(node, restart_after_us);
}

// Called once the node is dead: what it was at when it died is known by then.
void FaultInjector::CountCrash(uint32_t node, fault::Crash::Kind kind) {
  const bool power_loss = kind == fault::Crash::POWER_LOSS;
  if (power_loss) counters()->set_power_losses(counters()->power_losses() + 1);
  if (!power_loss) counters()->set_crashes(counters()->crashes() + 1);
  // The epilogue strikes every plan alike, which says nothing of the plans.
  if (!has_ended_) run_->coverage.Strike(node, power_loss ? "power-loss" : "process-death");
}

void FaultInjector::RestartLater(uint32_t node, uint64_t after_us) {
  if (after_us == 0) return;
  run_->cluster->At(run_->cluster->NowUs() + static_cast<int64_t>(after_us), [this, node] { RestartNode(node); });
}

void FaultInjector::RestartNode(uint32_t node) {
  if (run_->cluster->IsUp(node) || IsStopped(*run_)) return;
  counters()->set_restarts(counters()->restarts() + 1);
  // If a disk fault keeps the node from starting, OnDiskStop has reported it already.
  if (absl::Status status = run_->cluster->Restart(node); !status.ok() && !absl::IsUnavailable(status)) {
    Report(run_, check::WithReason("recovery.restart-fails", {{"node", node}}, std::string(status.message())));
  }
}

void FaultInjector::RestartAll(const std::string& why) {
  for (uint32_t node = 1; node <= run_->plan.shape().nodes() && !IsStopped(*run_); ++node) {
    if (!run_->cluster->IsUp(node)) {
      run_->timeline.Add(run_->cluster->NowUs(), absl::StrCat("restart of node ", node, ": ", why));
    }
    RestartNode(node);
  }
}

void FaultInjector::Pause(uint32_t node, const fault::Pause& pause, uint32_t step) {
  if (paused_.contains(node) || !run_->cluster->IsUp(node)) {
    return run_->notes.Idle(step, absl::StrCat("node ", node, " was down or paused already"));
  }
  if (!run_->notes.Take(run_->cluster->Pause(node))) return;
  counters()->set_pauses(counters()->pauses() + 1);
  paused_[node] = step;
  if (pause.until_writes() > 0) paused_until_[node] = rows_written_ + pause.until_writes();
  run_->coverage.Begin(step, node, "pause");
  if (pause.resume_after_us() == 0) return;
  run_->cluster->At(run_->cluster->NowUs() + static_cast<int64_t>(pause.resume_after_us()), [this, node, step] {
    const auto paused = paused_.find(node);
    if (paused != paused_.end() && paused->second == step) Resume(node);
  });
}

void FaultInjector::Resume(uint32_t node) {
  run_->coverage.End(paused_.at(node));
  paused_.erase(node);
  paused_until_.erase(node);
  if (run_->timeline.enabled()) {
    run_->timeline.Add(run_->cluster->NowUs(), absl::StrCat("  node ", node, " goes on after its pause"));
  }
  run_->cluster->Resume(node);
}

void FaultInjector::DisturbClock(uint32_t node, const fault::Clock& clock, uint32_t step) {
  if (!run_->notes.Has(run_->cluster->clocks(), "clock faults")) return;
  if (!run_->notes.Take(run_->cluster->clocks()->DisturbClock(node, {clock.jump_us(), clock.drift_permille()}))) return;
  counters()->set_clock_faults(counters()->clock_faults() + 1);
  clock_faults_[step] = node;
  run_->coverage.Begin(step, node, "clock");
  EndLater(step, clock.heal_after_us());
}

// --- Network and disks -----------------------------------------------------------------------------------------------

void FaultInjector::Impose(const faults::Links& links, const faults::LinkRule& rule, const std::string& shown_as,
                           uint32_t step) {
  if (!run_->notes.Has(run_->cluster->network(), "faults of the network")) return;
  // The network may refuse a part of the rule. The rest of it holds until Mend.
  run_->notes.Take(run_->cluster->network()->Impose(step, links, rule));
  counters()->set_network_faults(counters()->network_faults() + 1);
  const uint32_t nodes = run_->plan.shape().nodes();
  for (uint32_t node = 1; node <= nodes; ++node) {
    const bool is_struck = links.empty() || std::any_of(links.begin(), links.end(), [node](const auto& link) {
                             return link.first == node || link.second == node;
                           });
    if (is_struck) run_->coverage.Begin(step, node, shown_as);
  }
  rules_.insert(step);
}

void FaultInjector::RepeatRequests(uint32_t node, uint32_t each, uint32_t step) {
  if (!run_->notes.Has(run_->cluster->network(), "faults of the network")) return;
  if (!run_->cluster->IsUp(node)) return run_->notes.Idle(step, absl::StrCat("node ", node, " was down"));
  const absl::StatusOr<size_t> repeated = run_->cluster->network()->RepeatRequests(node, each);
  if (!run_->notes.Take(repeated.status())) return;
  if (*repeated == 0) return run_->notes.Idle(step, absl::StrCat("node ", node, " had got no request yet"));
  counters()->set_network_faults(counters()->network_faults() + 1);
  run_->coverage.Strike(node, "repeated-requests");
}

bool FaultInjector::IsDamaged(uint32_t node) const {
  const Disks* disks = run_->cluster->disks();
  return disks != nullptr && disks->IsDamaged(node);
}

bool FaultInjector::MayDamage(uint32_t node, uint32_t step) {
  if (damaged_.contains(node)) return true;
  if (!run_->plan.safety_only() && damaged_.size() >= plan::DamagedNodesMax(run_->plan.shape())) {
    run_->notes.Idle(step, "another node's disk is damaged already, and a group can't do without two");
    return false;
  }
  const uint32_t masters = plan::MasterCount(run_->plan.shape());
  const auto damaged_masters = std::ranges::count_if(damaged_, [masters](uint32_t other) { return other <= masters; });
  if (!run_->plan.safety_only() && node <= masters && damaged_masters >= masters / 2) {
    run_->notes.Idle(step, "the master's group can't do without this node");
    return false;
  }
  damaged_.insert(node);
  return true;
}

void FaultInjector::BreakDisk(uint32_t node, const faults::DiskFault& fault, uint32_t step) {
  if (!run_->notes.Has(run_->cluster->disks(), "disk faults")) return;
  const bool needs_simulator = fault.operation == faults::DiskOperation::kList || fault.lots != 0;
  if (needs_simulator && !run_->notes.Has(run_->cluster->moments(), "disk faults of listings or with lots")) return;
  if (faults::IsDamage(fault.effect) && !MayDamage(node, step)) return;
  const auto armed = run_->cluster->disks()->ArmDiskFault(node, fault);
  if (!run_->notes.Take(armed.status())) return;
  counters()->set_disk_faults(counters()->disk_faults() + 1);
  disk_faults_[step] = {node, *armed};
  run_->coverage.Begin(step, node, "disk");
}

void FaultInjector::RotDisk(uint32_t node, const faults::DiskRot& rot, uint64_t salt, uint32_t step) {
  if (!run_->notes.Has(run_->cluster->disks(), "rot of disks") || !MayDamage(node, step)) return;
  const auto flipped = run_->cluster->disks()->RotDisk(node, rot, salt);
  if (!run_->notes.Take(flipped.status())) return;
  counters()->set_rotten_bits(counters()->rotten_bits() + *flipped);
  run_->coverage.Strike(node, "rot");
}

void FaultInjector::NoteDisks() {
  if (run_->cluster->disks() == nullptr) return;
  uint64_t struck = 0;
  for (uint32_t node = 1; node <= run_->plan.shape().nodes(); ++node) {
    struck += run_->cluster->disks()->DiskFaultsStruck(node);
    if (!IsDamaged(node)) continue;
    run_->result.add_notes(absl::StrCat("node ", node, "'s disk was damaged: it was not asked to come to rest",
                                        run_->cluster->IsUp(node) ? "" : ", and is down at the end"));
  }
  counters()->set_disk_operations_struck(struck);
}

// --- What the cluster tells ------------------------------------------------------------------------------------------

void FaultInjector::OnProbe(uint32_t node, uint32_t probe) {
  for (auto& [id, armed] : armed_) {
    if (armed.probe == probe && armed.node.value_or(node) == node) ++armed.hits;
  }
}

void FaultInjector::OnNodeDown(uint32_t node) {
  const auto paused = paused_.extract(node);
  if (paused.empty()) return;
  run_->coverage.End(paused.mapped());
  paused_until_.erase(node);
}

void FaultInjector::OnDiskStop(uint32_t node, const std::string& reason) {
  counters()->set_disk_stops(counters()->disk_stops() + 1);
  run_->timeline.Add(run_->cluster->NowUs(), absl::StrCat("  node ", node, " stopped over its disk: ", reason));
  if (!has_ended_ || !IsDamaged(node)) RestartLater(node, kSupervisorUs);
}

void FaultInjector::OnRowsWritten(uint64_t rows) {
  rows_written_ = rows;
  for (auto paused = paused_until_.begin(); paused != paused_until_.end();) {
    const auto [node, last] = *paused++;  // Resume removes it.
    if (rows >= last) Resume(node);
  }
}

}  // namespace holdfast::run
