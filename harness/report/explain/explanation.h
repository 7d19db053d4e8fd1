// Everything that explains why a plan fails, as `holdfast explain` prints and draws it.

#ifndef HARNESS_REPORT_EXPLAIN_EXPLANATION_H_
#define HARNESS_REPORT_EXPLAIN_EXPLANATION_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "harness/campaign/trial.h"
#include "harness/report/explain/decision.h"

namespace holdfast::report {

struct StepEffect {
  std::string step;        // in words
  std::string without;     // what happens without it
  bool is_needed = false;  // without it the run does not fail
};

struct Explanation {
  campaign::Trial trial;
  campaign::TrialReport report;  // of the run itself, with events
  std::string story;
  std::vector<StepEffect> steps;
  Decision decision;
  Shares shares;
};

struct ExplainOptions {
  campaign::Options runs;
  int64_t shares_ms = 5'000;  // about how long the shares of continuations may take
};

// Runs the trial with all events recorded. NotFound: it does not fail with this build.
absl::StatusOr<campaign::TrialReport> RecordFailure(const campaign::Trial& trial, const campaign::Options& options);

// Runs the plan once without each of its steps.
absl::StatusOr<std::vector<StepEffect>> EffectsOfSteps(const campaign::Trial& trial,
                                                       const campaign::TrialReport& failing,
                                                       const campaign::Options& options);

// REQUIRES: the system has Moments. The errors are those of RecordFailure and campaign::RunAll.
absl::StatusOr<Explanation> Explain(const campaign::Trial& trial, const ExplainOptions& options);

// Some violations show only when the whole run is over, so that no continuation from an earlier event can tell.
bool HasDecision(const Explanation& explanation);
// Returns what happened in the interval of the decision, as far as the timeline has it.
std::vector<const run::TimelineEvent*> EventsOfDecision(const Explanation& explanation);

std::string ExplanationText(const Explanation& explanation);

}  // namespace holdfast::report

#endif  // HARNESS_REPORT_EXPLAIN_EXPLANATION_H_
