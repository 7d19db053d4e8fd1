#include "harness/campaign/search/known_plans.h"

#include <optional>

#include "sut/base/prng.h"

namespace holdfast::campaign {

absl::Status RunKnownPlans(const KnownPlans& plans, const Options& options) {
  const auto trial_of = [&plans](uint64_t number) {
    Trial trial = plans.trials[number / plans.times];
    const uint64_t run = number % plans.times + 1;
    if (plans.new_seeds && run > 1) trial.mutable_plan()->set_seed(sut::Mix({trial.plan().seed(), run}));
    return trial;
  };
  uint64_t next = 0;
  std::vector<bool> is_done(plans.trials.size());
  WorkerPoolOptions pool = options.pool;
  pool.tasks_per_child = 1;
  return RunMany(pool, {.next = [&]() -> std::optional<uint64_t> {
                          while (next / plans.times < is_done.size() && is_done[next / plans.times]) {
                            next = (next / plans.times + 1) * plans.times;
                          }
                          return next / plans.times < is_done.size() ? std::optional(next++) : std::nullopt;
                        },
                        .run =
                            [&](uint64_t number) {
                              const Trial trial = trial_of(number);
                              const bool is_live = trial.cluster() == PROCESSES;
                              return RunTrial(trial, {.system = options.system,
                                                      .runner = {.keep_history = is_live,
                                                                 .keep_timeline = is_live || plans.keep_timeline,
                                                                 .keep_evidence = is_live}});
                            },
                        .done =
                            [&](uint64_t number, const TrialReport& report) {
                              const size_t plan = number / plans.times;
                              const Trial trial = trial_of(number);
                              if (!is_done[plan]) is_done[plan] = !plans.done(plan, trial, Attributed(trial, report));
                            },
                        .go_on = [&] { return !options.ShouldStop(); }});
}

}  // namespace holdfast::campaign
