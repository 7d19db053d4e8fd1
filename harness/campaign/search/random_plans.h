// The random plans of a campaign.
//
// In the simulator, plans go in rounds, and aim at the pairs of a phase and a disturbance that earlier rounds met
// least. Some follow up what was rare in the last round (follow_ups.h).
// So plan i is a function of (seed, i, profiles, bugs), and so is its result: neither depends on the number of
// children that share the work. Every so-many-th plan runs twice in its child, and both runs must agree: the
// determinism self-check. A guided campaign has shorter rounds, and mutates in each what was worth it in those before.
// In real processes a result is one of many that a plan may have, and no plan runs twice. There the settings and the
// native commands of a plan also depend on its steering, and so on the results before it.

#ifndef HARNESS_CAMPAIGN_SEARCH_RANDOM_PLANS_H_
#define HARNESS_CAMPAIGN_SEARCH_RANDOM_PLANS_H_

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>

#include "absl/status/status.h"
#include "harness/campaign/options.h"
#include "harness/campaign/search/follow_ups.h"
#include "harness/campaign/search/guidance.h"
#include "harness/plan/generate/profile_set.h"
#include "harness/plan/generate/steering.h"

namespace holdfast::campaign {

class RandomPlans {
 public:
  // REQUIRES: the profiles of the settings are known.
  explicit RandomPlans(const Options& options);

  const plan::ProfileSet& profiles() const { return profiles_; }
  bool IsSelfChecked(uint64_t number) const;
  // A function of the number, and of what the rounds before the present one have taught.
  // A plan that is under way keeps the steering that it began with.
  Trial TrialOf(uint64_t number) const;

  // Which of the plans run, and what becomes of them. Without a limit of the settings or of the time, they do not end.
  struct Part {
    uint64_t first = 0;  // plans below it and those in `judged` are not run again
    std::set<uint64_t> judged = {};
    std::optional<std::chrono::milliseconds> duration = {};
    std::function<void(uint64_t number, const TrialReport& report)> done;
    // Asked several times a second, and after each run. No: the runs under way are ended and forgotten.
    std::function<bool()> go_on;
    // Asked before each plan in real processes. May be empty.
    std::function<plan::Steering()> steering = nullptr;
    // This is kept up to date before each call of `done`. A campaign that goes on passes it in again. May be null.
    Aim* aim = nullptr;
  };
  // Fails only if no child can be made.
  absl::Status Run(const Part& part);

 private:
  // Returns the plan before guidance and the user's flags have changed it.
  plan::Plan DrawPlan(uint64_t number) const;
  uint64_t MutationSeed(uint64_t number) const { return sut::Mix({options_.settings.seed(), number, 1}); }
  // Notes what a run in the simulator has met.
  void Learn(uint64_t number, const TrialReport& report, Aim* aim) const;
  // Takes in what the last round has met, if this plan belongs to a later one.
  void AimFor(uint64_t number, Aim* aim);

  const Options options_;
  const plan::ProfileSet profiles_;
  Guidance guidance_;
  plan::Steering aimed_;                         // of the present round in the simulator
  Leads leads_;                                  // likewise
  std::map<uint64_t, plan::Steering> steering_;  // of the plans that are under way
};

}  // namespace holdfast::campaign

#endif  // HARNESS_CAMPAIGN_SEARCH_RANDOM_PLANS_H_
