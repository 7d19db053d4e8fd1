#include "harness/campaign/search/random_plans.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "harness/plan/generate/drill_plans.h"
#include "harness/plan/generate/generator.h"
#include "sut/base/prng.h"

namespace holdfast::campaign {
namespace {

using Clock = std::chrono::steady_clock;

// The plans of one round of a guided campaign. All children wait for the last run of a round.
constexpr uint64_t kGuidedRoundPlans = 64;
// The aim changes after so many plans, which is a multiple of the above.
constexpr uint64_t kAimRoundPlans = 256;

}  // namespace

RandomPlans::RandomPlans(const Options& options)
    : options_(options), profiles_(*plan::ProfileSet::Named(options.settings.profiles())) {}

bool RandomPlans::IsSelfChecked(uint64_t number) const {
  const uint64_t every = options_.settings.self_check_every();
  return options_.system->capabilities().deterministic && every > 0 && number % every == 0;
}

plan::Plan RandomPlans::DrawPlan(uint64_t number) const {
  const Settings& settings = options_.settings;
  const plan::Capabilities& system = options_.system->capabilities();
  if (system.can(plan::Ability::kDrills)) {
    return plan::GenerateDrillPlan(settings.seed(), number, *plan::DrillFaultsNamed(settings.use().faults()), system);
  }
  const uint64_t seed = sut::Mix({settings.seed(), number});
  if (auto follow_up = DrawFollowUp(leads_, profiles_.Of(number), seed, system)) return *std::move(follow_up);
  const plan::Steering& steering = steering_.contains(number) ? steering_.at(number) : aimed_;
  plan::Plan plan = plan::GeneratePlan(seed, profiles_.Of(number), system, steering);
  // A plan without a snapshot says nothing about a user's backup. Some profiles have no other plans.
  constexpr uint64_t kDrawsMax = 10;
  const auto saves = [](const plan::Step& step) { return step.snapshot().has_create(); };
  for (uint64_t draw = 2; draw <= kDrawsMax && !settings.use().save().empty(); ++draw) {
    if (std::ranges::any_of(plan.steps(), saves)) break;
    plan = plan::GeneratePlan(sut::Mix({settings.seed(), number, draw}), profiles_.Of(number), system);
  }
  return plan;
}

Trial RandomPlans::TrialOf(uint64_t number) const {
  const Settings& settings = options_.settings;
  const plan::Capabilities& system = options_.system->capabilities();
  Trial trial;
  plan::Plan* const plan = trial.mutable_plan();
  const bool is_drill = system.can(plan::Ability::kDrills);
  *plan = DrawPlan(number);
  if (settings.guided() && !is_drill) {
    std::optional<plan::Plan> mutated = guidance_.Mutated(*plan, MutationSeed(number), system);
    if (mutated) *plan = *std::move(mutated);
  }
  *plan->mutable_bugs() = settings.bugs();
  plan->set_system(settings.system());
  // A user's backup is written for one configuration of the servers.
  if (!settings.use().save().empty() && !is_drill) plan->clear_settings();
  for (const plan::Setting& pinned : settings.pinned()) {
    auto* const drawn = plan->mutable_settings();
    const auto same =
        std::find_if(drawn->begin(), drawn->end(), [&](const auto& it) { return it.name() == pinned.name(); });
    *(same == drawn->end() ? drawn->Add() : &*same) = pinned;
  }
  trial.set_twice(IsSelfChecked(number));
  CopySystem(settings, &trial);
  return trial;
}

void RandomPlans::Learn(uint64_t number, const TrialReport& report, Aim* aim) const {
  for (const std::string& pair : report.result().pairs()) ++(*aim->mutable_since())[pair];
  // A mutation can't be drawn again at the end of the round.
  if (!guidance_.Mutates(MutationSeed(number))) CountEdges(number, report, aim->mutable_rarities());
}

void RandomPlans::AimFor(uint64_t number, Aim* aim) {
  const auto take_aim = [&] {
    aimed_.pairs = {aim->before().begin(), aim->before().end()};
    leads_ = aim->rarities().leads();
  };
  take_aim();
  if (aim->round() >= number / kAimRoundPlans) return;
  ChooseLeads(
      profiles_, [this](uint64_t earlier) { return DrawPlan(earlier); }, aim->mutable_rarities());
  aim->set_round(number / kAimRoundPlans);
  for (const auto& [pair, plans] : aim->since()) (*aim->mutable_before())[pair] += plans;
  aim->clear_since();
  take_aim();
}

absl::Status RandomPlans::Run(const Part& part) {
  const Settings& settings = options_.settings;
  const Clock::time_point start = Clock::now();
  uint64_t next = part.first;
  const bool aims = options_.system->capabilities().deterministic;
  const uint64_t round_plans = settings.guided() ? kGuidedRoundPlans : aims ? kAimRoundPlans : UINT64_MAX;
  uint64_t round_end = (next / round_plans + 1) * round_plans;
  Aim own_aim;
  Aim* const aim = part.aim == nullptr ? &own_aim : part.aim;
  bool is_stopped = false;
  std::map<uint64_t, std::vector<std::string>> reached;  // in this round, by number
  const auto is_over = [&] {
    return (settings.plans() > 0 && next >= settings.plans()) ||
           (part.duration && Clock::now() - start >= *part.duration);
  };
  // A run in processes can't be had again, so each is recorded, and its cluster gets a child of its own.
  const bool is_live = settings.cluster() == PROCESSES;
  const TrialOptions recorded{.system = options_.system,
                              .runner = {.keep_history = is_live,
                                         .keep_timeline = is_live,
                                         .keep_evidence = is_live,
                                         .changes_a_row = options_.changes_a_row},
                              .profile_time = options_.profile_time};
  WorkerPoolOptions pool = options_.pool;
  if (is_live) pool.tasks_per_child = 1;
  const Runs runs{.next = [&]() -> std::optional<uint64_t> {
                    while (part.judged.contains(next)) ++next;
                    if (next >= round_end || is_over()) return std::nullopt;
                    // Each such plan gets a new child, which is forked after this.
                    if (is_live && part.steering) steering_[next] = part.steering();
                    return next++;
                  },
                  .run = [&](uint64_t number) { return RunTrial(TrialOf(number), recorded); },
                  .done =
                      [&](uint64_t number, TrialReport report) {
                        if (is_stopped) return;
                        if (is_live) report = Attributed(TrialOf(number), std::move(report));
                        if (settings.guided() && report.result().verdict() != run::Result::BROKEN) {
                          reached.emplace(number, FeaturesOf(report.result()));
                        }
                        if (aims) Learn(number, report, aim);
                        part.done(number, report);
                        steering_.erase(number);
                        is_stopped = !part.go_on();
                      },
                  .go_on = [&] { return !is_stopped && !(is_stopped = !part.go_on()); }};
  for (;; round_end += round_plans) {
    AimFor(round_end - round_plans, aim);
    if (absl::Status status = RunMany(pool, runs); !status.ok()) return status;
    if (next < round_end || is_stopped || is_over()) return absl::OkStatus();
    // Learns from the round in the order of its numbers, from plans that were made before it has learnt anything.
    std::vector<plan::Plan> plans;
    for (const auto& [number, features] : reached) plans.push_back(TrialOf(number).plan());
    auto plan = plans.begin();
    for (const auto& [number, features] : reached) guidance_.Learn(*plan++, features);
    reached.clear();
  }
}

}  // namespace holdfast::campaign
