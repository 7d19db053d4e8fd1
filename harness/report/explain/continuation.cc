#include "harness/report/explain/continuation.h"

#include <optional>

#include "harness/check/inspection.h"
#include "harness/cluster/cluster.h"
#include "harness/cluster/maintenance.h"
#include "harness/cluster/moments.h"
#include "harness/cluster/network.h"

namespace holdfast::report {
namespace {

using Way = Continuation::Way;

constexpr int64_t kDownUs = 20'000;
constexpr int64_t kSilenceUs = 300'000;
constexpr uint64_t kSilenceRule = uint64_t{1} << 60;  // no step of a plan has this number
constexpr uint64_t kSalt = 1;

bool EndsRun(Way way) { return way == Way::kEnd || way == Way::kRestartEnd || way == Way::kPowerLossEnd; }

// A start that fails is a violation of its own, which the cluster reports to its observer.
void StartAll(uint32_t nodes, Cluster* cluster) {
  for (uint32_t node = 1; node <= nodes; ++node) {
    if (!cluster->IsUp(node)) cluster->Restart(node).IgnoreError();
  }
}

void CrashAll(Way way, uint32_t nodes, Cluster* cluster) {
  const bool is_power_loss = way == Way::kPowerLoss || way == Way::kPowerLossEnd;
  for (uint32_t node = 1; node <= nodes; ++node) {
    // A node that is down stays as it is.
    if (!cluster->IsUp(node)) continue;
    cluster->Crash(node, is_power_loss ? fault::Crash::POWER_LOSS : fault::Crash::PROCESS_DEATH, kSalt).IgnoreError();
  }
  if (EndsRun(way)) return StartAll(nodes, cluster);
  cluster->At(cluster->NowUs() + kDownUs, [nodes, cluster] { StartAll(nodes, cluster); });
}

void MoveLeader(uint32_t object, fault::Target leader, fault::Target::Role follower, Cluster* cluster) {
  const std::optional<uint32_t> from = cluster->Resolve(leader);
  leader.set_role(follower);
  const std::optional<uint32_t> to = cluster->Resolve(leader);
  if (from && to) cluster->maintenance()->MoveLeader(object, *from, *to);
}

void MoveLeaders(const plan::Shape& shape, Cluster* cluster) {
  fault::Target leader;
  leader.set_role(fault::Target::MASTER_LEADER);
  MoveLeader(check::kMasterObject, leader, fault::Target::MASTER_FOLLOWER, cluster);
  leader.set_role(fault::Target::LEADER);
  for (uint32_t object = 0; object < shape.tables() * shape.tablets_per_table(); ++object) {
    leader.set_table(object / shape.tablets_per_table());
    leader.set_tablet(object % shape.tablets_per_table());
    MoveLeader(object, leader, fault::Target::FOLLOWER, cluster);
  }
}

void FlushAll(const plan::Shape& shape, Cluster* cluster) {
  for (uint32_t node = 1; node <= shape.nodes(); ++node) {
    for (uint32_t object = 0; cluster->IsUp(node) && object < shape.tables() * shape.tablets_per_table(); ++object) {
      cluster->maintenance()->Maintain(node, object, Maintenance::MaintenanceKind::kFlush);
    }
  }
}

void Silence(Cluster* cluster) {
  faults::LinkRule rule;
  rule.cut = true;
  cluster->network()->Impose(kSilenceRule, {}, rule).IgnoreError();
  cluster->At(cluster->NowUs() + kSilenceUs, [cluster] { cluster->network()->Mend(kSilenceRule); });
}

void Diverge(Way way, const plan::Plan& plan, Cluster* cluster) {
  switch (way) {
    case Way::kEnd:
    case Way::kOtherPlan:
      return;
    case Way::kNoMoreSteps:
      for (uint32_t session = 0; session <= plan.clients(); ++session) cluster->Abandon(session);
      return;
    case Way::kOtherDelays:
      return cluster->moments()->DrawDelaysAnew(kSalt);
    case Way::kMoveLeaders:
      return MoveLeaders(plan.shape(), cluster);
    case Way::kSilence:
      return Silence(cluster);
    case Way::kFlush:
      return FlushAll(plan.shape(), cluster);
    case Way::kBugsEnd:
      return cluster->moments()->EndPlantedBugs();
    case Way::kRestartEnd:
    case Way::kPowerLossEnd:
    case Way::kRestart:
    case Way::kPowerLoss:
      return CrashAll(way, plan.shape().nodes(), cluster);
  }
}

campaign::TrialReport RunOne(const campaign::Trial& trial, const Continuation& continuation, System* system) {
  if (continuation.way == Way::kOtherPlan) {
    campaign::Trial other = trial;
    *other.mutable_plan() = *continuation.plan;
    return campaign::RunTrial(other, {.system = system, .runner = {.keep_first_probes = true}});
  }
  bool has_diverged = false;
  campaign::TrialOptions options{.system = system, .runner = {.keep_first_probes = true}};
  options.after_start = [&](Cluster* cluster) {
    cluster->moments()->AfterEvent(continuation.event, [&, cluster] {
      has_diverged = true;
      Diverge(continuation.way, trial.plan(), cluster);
    });
  };
  options.runner.are_steps_over = [&] { return has_diverged && continuation.way == Way::kNoMoreSteps; };
  if (EndsRun(continuation.way)) options.runner.last_event = continuation.event;
  return campaign::RunTrial(trial, options);
}

}  // namespace

absl::StatusOr<std::vector<campaign::TrialReport>> RunContinuations(const campaign::Trial& trial,
                                                                    const std::vector<Continuation>& continuations,
                                                                    const campaign::Options& options) {
  return campaign::RunAll(
      continuations.size(), [&](size_t number) { return RunOne(trial, continuations[number], options.system); },
      options.isolated());
}

}  // namespace holdfast::report
