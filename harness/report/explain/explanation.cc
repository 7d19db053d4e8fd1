#include "harness/report/explain/explanation.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "harness/campaign/output/result_text.h"
#include "harness/plan/shrink/repair.h"
#include "harness/plan/step_text.h"
#include "harness/report/explain/story.h"
#include "harness/run/timeline.h"

namespace holdfast::report {
namespace {

using run::TimelineEvent;

// Returns the plan without one step, and without those that can't be without it.
plan::Plan Without(int step, const plan::Plan& plan, const plan::Capabilities& system) {
  plan::Plan smaller = plan;
  int number = 0;
  plan::KeepSteps(&smaller, [&](plan::Step*) { return number++ != step; });
  plan::Repair(system, &smaller);
  return smaller;
}

std::string EffectText(const run::Result& result, const campaign::TrialReport& failing, int steps_that_went_too) {
  const std::string too =
      steps_that_went_too == 0 ? "" : absl::StrFormat(" (%d steps that need it go with it)", steps_that_went_too);
  if (campaign::SameFailure(result, failing.result())) return "the run fails in the same way" + too;
  if (result.verdict() == run::Result::PASS) return "the run passes" + too;
  if (result.verdict() == run::Result::VACUOUS) return "there is nothing to judge" + too;
  if (!campaign::IsFailure(result))
    return absl::StrCat("the verdict is ", campaign::VerdictText(result.verdict()), too);
  return absl::StrCat("the run fails differently: ", campaign::HeadlineText(result), too);
}

const char* ShownText(Continuation::Way way) {
  switch (way) {
    case Continuation::Way::kRestartEnd:
      return " after a restart of all nodes";
    case Continuation::Way::kPowerLossEnd:
      return " after a loss of power of all nodes";
    default:
      return "";
  }
}

// One character for each moment: the higher, the more of its continuations fail.
std::string ShareLine(const Shares& shares) {
  constexpr std::array<std::string_view, 9> kLevels = {"_", "▁", "▂", "▃", "▄", "▅", "▆", "▇", "█"};
  std::string line;
  for (const Share& share : shares.moments) {
    line += kLevels[share.tried == 0 ? 0 : share.failed * (kLevels.size() - 1) / share.tried];
  }
  return line;
}

std::string DecisionText(const Explanation& explanation) {
  if (!HasDecision(explanation))
    return "When it was decided is not known: only the audit after the whole run shows it.\n";
  const Decision& decision = explanation.decision;
  std::string text = absl::StrFormat("When it was decided: between events %d and %d of %d.\n", decision.first_event,
                                     decision.last_event, explanation.report.events());
  absl::StrAppend(&text, "  After that, a look at the replicas", ShownText(decision.shown_by), " shows it.\n");
  for (const TimelineEvent* event : EventsOfDecision(explanation)) {
    absl::StrAppendFormat(&text, "  %10.6f  %s\n", static_cast<double>(event->time_us()) / 1e6, event->text());
  }
  if (explanation.shares.moments.empty()) return text;
  absl::StrAppend(&text, "  Share of continuations that fail in the same way, from the first event to the last:\n  ",
                  ShareLine(explanation.shares), "\n");
  return text;
}

StepTexts NeededSteps(const std::vector<StepEffect>& effects) {
  StepTexts needed;
  for (uint32_t i = 0; i < effects.size(); ++i) {
    if (effects[i].is_needed) needed[i + 1] = effects[i].step;
  }
  return needed;
}

}  // namespace

absl::StatusOr<campaign::TrialReport> RecordFailure(const campaign::Trial& trial, const campaign::Options& options) {
  auto report =
      campaign::RunIsolated(trial, {.system = options.system, .runner = {.keep_events = true}}, options.isolated());
  if (!report.ok()) return report.status();
  if (!campaign::IsFailure(report->result()) || report->result().violations().empty()) {
    return absl::NotFoundError(
        absl::StrCat("the plan does not fail with this build: ", campaign::VerdictText(report->result().verdict())));
  }
  return report;
}

absl::StatusOr<std::vector<StepEffect>> EffectsOfSteps(const campaign::Trial& trial,
                                                       const campaign::TrialReport& failing,
                                                       const campaign::Options& options) {
  const plan::Plan& plan = trial.plan();
  if (trial.has_crash_point()) {
    std::vector<StepEffect> untried;
    for (const plan::Step& step : plan.steps()) {
      untried.push_back({plan::StepText(step), "the crash would strike elsewhere, so this was not tried"});
    }
    return untried;
  }
  std::vector<campaign::Trial> trials(static_cast<size_t>(plan.steps_size()), trial);
  for (int i = 0; i < plan.steps_size(); ++i) {
    *trials[static_cast<size_t>(i)].mutable_plan() = Without(i, plan, options.system->capabilities());
  }
  const auto reports = campaign::RunAll(
      trials.size(), [&](size_t number) { return campaign::RunTrial(trials[number], {.system = options.system}); },
      options.isolated());
  if (!reports.ok()) return reports.status();
  std::vector<StepEffect> effects;
  for (int i = 0; i < plan.steps_size(); ++i) {
    const auto at = static_cast<size_t>(i);
    const int more = plan.steps_size() - 1 - trials[at].plan().steps_size();
    const run::Result& result = (*reports)[at].result();
    effects.push_back(
        {plan::StepText(plan.steps(i)), EffectText(result, failing, more), /*is_needed=*/!campaign::IsFailure(result)});
  }
  return effects;
}

absl::StatusOr<Explanation> Explain(const campaign::Trial& trial, const ExplainOptions& options) {
  auto report = RecordFailure(trial, options.runs);
  if (!report.ok()) return report.status();
  Explanation explanation;
  explanation.trial = trial;
  explanation.report = *std::move(report);
  auto steps = EffectsOfSteps(trial, explanation.report, options.runs);
  if (!steps.ok()) return steps.status();
  explanation.steps = *std::move(steps);
  explanation.story = StoryText(explanation.report.result(), NeededSteps(explanation.steps));
  const auto decision = FindDecision(trial, explanation.report, options.runs);
  if (!decision.ok()) return decision.status();
  explanation.decision = *decision;
  if (options.shares_ms == 0) return explanation;
  auto shares = MeasureShares(trial, explanation.report, *decision, options.shares_ms, options.runs);
  if (!shares.ok()) return shares.status();
  explanation.shares = *std::move(shares);
  return explanation;
}

bool HasDecision(const Explanation& explanation) {
  const std::string& checker = explanation.report.result().violations(0).checker();
  return checker != "api" && checker != "progress";
}

std::vector<const TimelineEvent*> EventsOfDecision(const Explanation& explanation) {
  std::vector<const TimelineEvent*> events;
  bool has_begun = false;  // events before that have no number
  for (const TimelineEvent& event : explanation.report.result().events()) {
    has_begun |= event.text() == run::kPlanBegins;
    const auto number = static_cast<int64_t>(event.event());
    const bool is_inside = number >= explanation.decision.first_event && number <= explanation.decision.last_event;
    // Rows that an inspection found are too long for a line.
    if (has_begun && is_inside && event.kind() != TimelineEvent::ROWS) events.push_back(&event);
  }
  return events;
}

std::string ExplanationText(const Explanation& explanation) {
  const run::Result& result = explanation.report.result();
  std::string text =
      absl::StrCat(campaign::HeadlineText(result), "\n\nWhat happened: ", explanation.story, "\n\nEvidence:\n");
  for (const std::string& line : result.violations(0).evidence()) {
    absl::StrAppend(&text, "  ", absl::StripTrailingAsciiWhitespace(line), "\n");
  }
  absl::StrAppend(&text, "\nThe steps, and what happens without each:\n");
  for (size_t i = 0; i < explanation.steps.size(); ++i) {
    const StepEffect& effect = explanation.steps[i];
    absl::StrAppendFormat(&text, "  %2d  %s\n      without it %s\n", i + 1, effect.step, effect.without);
  }
  if (explanation.steps.empty()) absl::StrAppend(&text, "  The plan has no steps: the cluster alone is enough.\n");
  absl::StrAppend(&text, "\n", DecisionText(explanation));
  if (!explanation.shares.differences.empty()) absl::StrAppend(&text, "\nWhat distinguishes failing runs:\n");
  for (const std::string& difference : explanation.shares.differences) absl::StrAppend(&text, "  ", difference, "\n");
  return text;
}

}  // namespace holdfast::report
