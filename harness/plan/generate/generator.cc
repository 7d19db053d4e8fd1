#include "harness/plan/generate/generator.h"

#include <algorithm>
#include <array>
#include <optional>

#include "harness/plan/generate/arguments.h"
#include "harness/plan/generate/draft.h"
#include "harness/plan/generate/encounter_draft.h"
#include "harness/plan/generate/fit_profile.h"
#include "harness/plan/generate/handover_draft.h"
#include "harness/plan/generate/rare_draft.h"
#include "harness/plan/generate/relay_draft.h"
#include "harness/plan/generate/round_draft.h"
#include "harness/plan/generate/schedule_draft.h"
#include "harness/plan/generate/split_draft.h"
#include "harness/plan/generate/themes.h"
#include "harness/plan/generate/unlucky_draft.h"
#include "harness/plan/generate/workload_draft.h"
#include "sut/base/prng.h"

namespace holdfast::plan {
namespace {

// What is still to be put in.
struct Budget {
  uint64_t client_operations;
  uint64_t snapshots;
  uint64_t restores;
  uint64_t faults;
};

// Themes begin early enough to play to their end, most of the time.
constexpr uint64_t kStoryUs = 6'000'000;

uint64_t Left(uint64_t budget, uint64_t used) { return budget - std::min(budget, used); }

// Takes from the budget what the encounters will put in on average.
void LeaveRoomFor(uint64_t encounters, Budget* budget, Draft* draft) {
  const auto share = [&](uint64_t tenths) { return (encounters * tenths + draft->Between(0, 9)) / 10; };
  budget->faults = Left(budget->faults, share(13));
  budget->snapshots = std::max<uint64_t>(1, Left(budget->snapshots, share(5)));
  budget->restores = Left(budget->restores, share(4));
}

bool Fits(Theme theme, const Budget& budget, const Draft& draft) {
  if (theme == Theme::kDrop && !draft.swarm().has(Kind::kDropSnapshot)) return false;
  const ThemeNeeds needs = NeedsOf(theme);
  const Draft::Counts& used = draft.counts();
  return needs.snapshots <= Left(budget.snapshots, used.snapshots) &&
         needs.restores <= Left(budget.restores, used.restores) && needs.faults <= Left(budget.faults, used.faults);
}

// One of the themes that fit and were not played yet, by weight; none if nothing is left, or at random.
std::optional<Theme> PickTheme(const Budget& budget, const std::vector<Theme>& played, Draft* draft) {
  std::array<uint64_t, kThemeCount> weights{};
  uint64_t total = 0;
  for (int i = 0; i < kThemeCount; ++i) {
    const auto theme = static_cast<Theme>(i);
    const bool again = std::find(played.begin(), played.end(), theme) != played.end();
    if (!again && Fits(theme, budget, *draft)) weights[i] = draft->profile().theme_weights[i];
    total += weights[i];
  }
  if (total == 0) return std::nullopt;
  uint64_t draw = draft->random()->NextBelow(total + draft->profile().enough_weight);
  for (int i = 0; i < kThemeCount; ++i) {
    if (draw < weights[i]) return static_cast<Theme>(i);
    draw -= weights[i];
  }
  return std::nullopt;
}

std::vector<Theme> PlayThemes(const Budget& budget, Draft* draft) {
  std::vector<Theme> played;
  while (const std::optional<Theme> theme = PickTheme(budget, played, draft)) {
    Play(*theme, draft->Between(0, draft->duration_us() - kStoryUs), draft);
    played.push_back(*theme);
  }
  return played;
}

// What the themes have left of the budget, each at a moment of its own.
void FillUp(const Budget& budget, Draft* draft) {
  const uint64_t duration_us = draft->duration_us();
  while (draft->counts().snapshots < budget.snapshots)
    draft->snapshots().Create(draft->Between(0, duration_us - kStoryUs));
  for (uint64_t left = Left(budget.restores, draft->counts().restores); left > 0; --left) {
    const auto snapshot = draft->snapshots().all()[draft->random()->NextBelow(draft->snapshots().all().size())];
    const uint64_t at_us = draft->Between(snapshot.at_us + 500'000, std::max(duration_us, snapshot.at_us + 500'000));
    draft->snapshots().Restore(at_us, snapshot.number);
    draft->clients().Observe(at_us + draft->BetweenMs(100, 2000), snapshot);
  }
  const uint64_t faults = Left(budget.faults, draft->counts().faults);
  for (uint64_t i = 0; i < faults; ++i) draft->faults().AnyFault(draft->Between(0, duration_us));
}

void AddSideShows(Draft* draft) {
  const Profile& profile = draft->profile();
  const uint64_t duration_us = draft->duration_us();
  const auto draw = [draft](Range range) { return Draw(range, draft->random()); };
  for (uint64_t n = draw(profile.leader_moves); n > 0; --n) {
    draft->MoveLeader(draft->Between(0, duration_us), draft->Chance(250));
  }
  for (uint64_t n = draw(profile.maintenance); n > 0; --n) draft->Maintain(draft->Between(0, duration_us));
  for (uint64_t n = draw(profile.inspections); n > 0; --n) draft->Inspect(draft->Between(0, duration_us));
  for (uint64_t n = draw(profile.lists); n > 0; --n) draft->snapshots().List(draft->Between(0, duration_us));
  const uint64_t drops = draft->snapshots().all().empty() ? 0 : draw(profile.drops);
  for (uint64_t n = Left(drops, draft->counts().drops); n > 0; --n) {
    const auto snapshot = draft->snapshots().all()[draft->random()->NextBelow(draft->snapshots().all().size())];
    draft->snapshots().Drop(snapshot.at_us + draft->BetweenMs(200, 8000), snapshot.number);
  }
}

// Bursts, so that operations overlap, among single operations, so that none has to.
void AddBackground(const Budget& budget, Draft* draft) {
  const uint32_t burst_permille = static_cast<uint32_t>(draft->Between(0, 400));
  while (draft->counts().client_operations < budget.client_operations) {
    const uint64_t left = Left(budget.client_operations, draft->counts().client_operations);
    const uint64_t at_us = draft->Between(0, draft->duration_us());
    if (!draft->Chance(burst_permille)) {
      draft->clients().AddClientOperation(at_us);
      continue;
    }
    draft->clients().AddBurst({.at_us = at_us,
                               .spread_us = draft->BetweenMs(0, 60),
                               .count = std::min(left, draft->Between(2, 12)),
                               .on_tablet = draft->Chance(400),
                               .tablet = draft->AnyTablet()});
  }
}

}  // namespace

GeneratedPlan GenerateWithThemes(uint64_t seed, const Profile& wanted, const Capabilities& system,
                                 const PairCounts& met) {
  const Profile profile = FitProfile(wanted, system);
  Draft draft(seed, profile, system);
  const auto draw = [&draft](Range range) { return Draw(range, draft.random()); };
  const bool breaks_disks = profile.disk_permille > 0 && draft.swarm().has(Kind::kDiskError);
  const bool quiet = !draft.faults().can_crash() && !draft.faults().can_partition() &&
                     !draft.swarm().has(Kind::kWeather) && !draft.swarm().has(Kind::kPause) && !breaks_disks;
  if (HasRounds(draft)) return {.plan = DraftRounds(&draft), .themes = {}};
  // First, so that the budget counts their snapshots and faults.
  if (system.has_workloads()) AddWorkloads(&draft);
  Budget budget{.client_operations = draw(profile.client_operations),
                .snapshots = draw(profile.snapshots),
                .restores = draw(profile.restores),
                .faults = quiet ? 0 : draw(profile.faults)};
  if (budget.snapshots == 0) budget.restores = 0;
  const bool waits_for_probes = profile.encounters.max > 0 && draft.swarm().has(Kind::kTrigger);
  const uint64_t encounters = waits_for_probes ? draw(profile.encounters) : 0;
  if (encounters > 0) LeaveRoomFor(encounters, &budget, &draft);
  GeneratedPlan generated;
  generated.themes = PlayThemes(budget, &draft);
  FillUp(budget, &draft);
  AddSideShows(&draft);
  const bool has_schedules = draft.SideDraw(0x73636865) % 1000 < profile.schedule_permille;
  if (has_schedules) draft.schedules().AddFirst();
  AddEncounters(encounters, met, &draft);
  AddBackground(budget, &draft);
  if (profile.load_permille > 0 && draft.Chance(profile.load_permille)) {
    draft.clients().AddLoad(draft.Between(0, draft.duration_us()));
  }
  if (profile.large_load_permille > 0 && draft.Chance(profile.large_load_permille)) {
    draft.clients().AddLargeLoad(draft.Between(0, draft.duration_us()));
  }
  if (profile.leases.max > 0) {
    for (uint64_t n = draw(profile.leases); n > 0; --n) draft.clients().AddLease(draft.Between(0, draft.duration_us()));
  }
  if (draft.SideDraw(0x72617265) % 1000 < profile.rare_permille) AddRareSituation(&draft);
  if (draft.SideDraw(0x72656c61) % 1000 < profile.relay_permille) AddRelays(&draft);
  if (draft.shape().tablets_at_start() != 0) AddSplits(&draft);
  if (waits_for_probes && draft.Chance(profile.unlucky_permille)) AddUnluckyPlaces(&draft);
  const bool has_unlucky_disks = system.deterministic && waits_for_probes && draft.faults().CanStrike("disk");
  if (has_unlucky_disks && draft.Chance(profile.unlucky_permille / 2)) AddUnluckyLots(&draft);
  if (has_unlucky_disks && draft.Chance(profile.unlucky_permille * 2 / 3)) AddUnluckyReads(&draft);
  if (system.deterministic && waits_for_probes && draft.Chance(profile.unlucky_permille / 2)) AddHandovers(&draft);
  const bool is_calm = has_schedules && draft.shape().tablets_at_start() == 0 && draft.SideDraw(0x63616c6d) % 10 == 0;
  generated.plan = draft.Finish();
  if (is_calm) RemoveDisturbances(&generated.plan);
  if (system.deterministic) VaryArguments(&generated.plan);
  generated.plan.set_skip_epilogue(profile.skips_epilogue);
  // Elsewhere only the restore after the loss of power shows that snapshots are durable.
  if (!profile.skips_epilogue && system.snapshots && system.snapshots->in_replicas) {
    generated.plan.set_skip_power_loss(sut::Mix({seed, 0x6c6f7373}) % 2 == 0);
  }
  if (system.consumers) {
    generated.plan.set_consumers(
        static_cast<Plan::Consumers>(sut::Mix({seed, 0x636f6e73}) % Plan::Consumers_ARRAYSIZE));
  }
  return generated;
}

Plan GeneratePlan(uint64_t seed, const Profile& profile, const Capabilities& system, const Steering& steering) {
  Plan plan = GenerateWithThemes(seed, profile, system, steering.pairs).plan;
  Steer(steering, system, &plan);
  return plan;
}

}  // namespace holdfast::plan
