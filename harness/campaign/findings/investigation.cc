#include "harness/campaign/findings/investigation.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <vector>

#include "absl/strings/str_cat.h"
#include "harness/campaign/build_info.h"
#include "harness/campaign/findings/finding_text.h"
#include "harness/campaign/findings/minimize_run.h"
#include "harness/campaign/output/result_text.h"
#include "harness/history/utf8.h"
#include "harness/plan/drill_calls.h"
#include "harness/run/drill/drill_tally.h"
#include "harness/run/violation_record.h"

namespace holdfast::campaign {
namespace {

// The state of a campaign has to fit its file.
constexpr size_t kRecordedBytesMax = 512 << 10;

void Tell(const Options& options, const std::string& what) {
  options.Tell({.what = "investigating a finding: " + what});
}

// Leaves the plan as it is if it can't be made smaller.
void MakeSmaller(const run::Result& result, const Options& options, Finding* finding) {
  if (options.minimize_ms_max == 0 || finding->minimal.has_crash_point()) return;
  Tell(options, absl::StrCat("minimising, for at most ", options.minimize_ms_max / 1000, " s"));
  const absl::StatusOr<MinimizedTrial> minimized = MinimizeTrial(finding->minimal, result, options);
  if (!minimized.ok()) return Tell(options, absl::StrCat("not minimised: ", std::string(minimized.status().message())));
  finding->minimal = minimized->trial;
  finding->is_minimal = minimized->is_minimal;
  finding->minimizing_runs = minimized->runs;
}

// Runs the minimal plan with everything recorded, until it fails as it did, at most so many times. Returns what it came
// to at last.
absl::StatusOr<run::Result> Record(const Finding& found, int runs_max, const Options& options, const Finding& finding) {
  absl::StatusOr<TrialReport> report;
  for (int i = 0; i < runs_max; ++i) {
    report = RunIsolated(
        finding.minimal,
        {.system = options.system, .runner = {.keep_history = true, .keep_timeline = true, .keep_evidence = true}},
        // In the simulator this takes a moment, and a finding without it is worth less.
        {.timeout_ms = options.pool.timeout_ms, .should_stop = runs_max > 1 ? options.should_stop : nullptr});
    if (!report.ok()) return report.status();
    if (FailsAsFound(found, finding.minimal.plan(), report->result(), options)) break;
    RemoveEvidenceOfRun(report->result());
  }
  return report->result();
}

// Takes the recorded run of the minimal plan. If that came to something else, the finding keeps what was seen first.
absl::Status RecordOnce(const Finding& found, const Options& options, Finding* finding) {
  const absl::StatusOr<run::Result> result = Record(found, 1, options, *finding);
  if (!result.ok()) return result.status();
  const bool is_unknown = found.result.verdict() == run::Result::UNKNOWN;
  if (is_unknown ? result->verdict() == run::Result::UNKNOWN : options.same_failure(*result, found.result)) {
    finding->result = *result;
  } else {
    finding->result.add_notes("run once more, it came to: " + HeadlineText(*result));
  }
  return absl::OkStatus();
}

// The audit sees a missing sync in plans that lose nothing by it. Other plans show the harm, and both are one cause. So
// the harm that a loss of power does in this plan stands in for its first sign. The seed decides what the loss takes.
void FindHarmOfPowerLoss(const Options& options, Finding* finding) {
  constexpr uint64_t kSeeds = 8;
  Trial trial = finding->minimal;
  trial.mutable_plan()->clear_skip_epilogue();
  const auto run = [&](bool loses_power) {
    trial.mutable_plan()->set_skip_power_loss(!loses_power);
    return RunIsolated(trial, {.system = options.system}, options.isolated()).value_or(TrialReport()).result();
  };
  for (uint64_t i = 0; i < kSeeds; ++i) {
    trial.mutable_plan()->set_seed(finding->minimal.plan().seed() + i);
    const run::Result result = run(/*loses_power=*/true);
    if (result.verdict() != run::Result::FAIL || options.same_failure(result, finding->result)) continue;
    // What shows without the loss, too, is another defect.
    if (!options.same_failure(run(/*loses_power=*/false), finding->result)) continue;
    finding->first_sign = result;
    return finding->result.add_notes("with a loss of power, the same steps show this: " + HeadlineText(result));
  }
}

// Runs the minimal plan once more with a look at all replicas after each change.
void FindFirstSign(const Options& options, Finding* finding) {
  const auto& violations = finding->result.violations();
  if (!violations.empty() && violations[0].code() == "claims.not-synced") return FindHarmOfPowerLoss(options, finding);
  const absl::StatusOr<TrialReport> report =
      RunIsolated(finding->minimal, {.system = options.system, .runner = {.looks_always = true}}, options.isolated());
  if (!report.ok() || report->result().verdict() != run::Result::FAIL) return;
  finding->first_sign = report->result();
  if (!options.same_failure(report->result(), finding->result)) {
    finding->result.add_notes("looked at after each change, the same run shows this first: " +
                              HeadlineText(report->result()));
  }
}

// Counts how often the run fails again.
absl::Status Repeat(const Finding& found, const Options& options, Finding* finding) {
  Tell(options, absl::StrCat("repeating the run ", options.repeats, " times"));
  const auto results =
      RunSideBySide(std::vector<Trial>(options.repeats, finding->minimal), options.system, options.isolated());
  if (!results.ok()) return results.status();
  for (const std::optional<run::Result>& result : *results) {
    if (!result) continue;
    ++finding->repeats;
    finding->repeats_failed += FailsAsFound(found, finding->minimal.plan(), *result, options) ? 1 : 0;
  }
  return absl::OkStatus();
}

// Finds commands for the shell that show the same, if there are any.
void ShowWithoutHoldfast(const Options& options, Finding* finding) {
  if (finding->result.violations().empty()) return;
  if (options.repeats == 0) {
    finding->why_no_script = "the run was not to be repeated";
    return;
  }
  absl::StatusOr<ShownDefect> shown = FindScript(*finding, options);
  if (shown.ok()) {
    finding->shown = *std::move(shown);
  } else {
    finding->why_no_script = std::string(shown.status().message());
  }
}

// Returns whether the native commands or the counters of the run can have caused its violation.
bool IsOfCommands(const run::Result& result) {
  if (result.violations().empty() || result.evidence().empty()) return false;
  const std::string& checker = result.violations(0).checker();
  return checker == "namespaces" || checker == "counters" || checker == "transactions" ||
         ((checker == "restore" || checker == "node") && result.counters().own_commands() > 0);
}

// The list of faults counts operations after a saved state. A new server may make fewer, for example since it has not
// been restarted, and a fault at the last one would then miss in each replay. Returns the trial that strikes there.
Trial FittedToNewServer(Trial trial, const Options& options) {
  auto& steps = *trial.mutable_plan()->mutable_steps();
  const auto step = std::find_if(steps.begin(), steps.end(), [](const plan::Step& one) {
    return one.drill().at_permille() == 1000 && one.drill().call().nth() > 1;
  });
  if (step == steps.end() || (options.repeats == 0 && options.minimize_ms_max == 0)) return trial;
  Tell(options, "trying it on a new server");
  const absl::StatusOr<TrialReport> report = RunIsolated(trial, {.system = options.system}, options.isolated());
  if (!report.ok() || report->result().idle_steps().empty()) return trial;
  plan::Drill::Call* const call = step->mutable_drill()->mutable_call();
  const uint64_t count =
      plan::CountOf(*call, run::CallsByStep(report->result())[static_cast<uint32_t>(step - steps.begin())]);
  if (count > 0) call->set_nth(std::min(call->nth(), count));
  return trial;
}

absl::StatusOr<Finding> InvestigateLive(PendingFinding failing, Options options) {
  *failing.mutable_trial() = FittedToNewServer(failing.trial(), options);
  const Finding found = AsFound(failing);
  Finding finding = found;
  const bool is_of_commands = IsOfCommands(failing.result());
  if (is_of_commands) {
    const auto begin = std::chrono::steady_clock::now();
    ShowWithoutHoldfast(options, &finding);
    if (finding.shown.runs > 0) return finding;
    const auto spent = std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::steady_clock::now() - begin);
    options.minimize_ms_max = std::max<int64_t>(0, options.minimize_ms_max - spent.count());
  }
  // Plans in the servers of this project are minimised in the simulator, where a run takes milliseconds.
  const bool is_other_system = !failing.trial().system().empty();
  if (is_other_system) MakeSmaller(failing.result(), options, &finding);
  const plan::Plan& smaller = finding.minimal.plan();
  const bool keeps_result =
      smaller.steps_size() >= found.plan.steps_size() && !TakesOtherNames(found, smaller, found.result);
  if (!keeps_result) {
    // The finding gets the history and the timeline of the smaller plan, or stays with the one that was found.
    constexpr int kRunsMax = 5;
    const absl::StatusOr<run::Result> result = Record(found, kRunsMax, options, finding);
    if (!result.ok() && !absl::IsCancelled(result.status())) return result.status();
    if (result.ok() && FailsAsFound(found, smaller, *result, options)) {
      finding.result = *result;
    } else {
      finding.minimal = failing.trial();
      finding.is_minimal = false;
    }
  }
  if (absl::Status status = Repeat(found, options, &finding); !status.ok()) return status;
  if (is_other_system && !is_of_commands) ShowWithoutHoldfast(options, &finding);
  return finding;
}

}  // namespace

PendingFinding PendingOf(const Trial& trial, const run::Result& result, const std::string& found_by,
                         const std::string& profile) {
  PendingFinding pending;
  *pending.mutable_trial() = trial;
  *pending.mutable_result() = result;
  pending.set_found_by(history::ReadableText(found_by));  // it may name a file
  pending.set_profile(profile);
  pending.set_found_at(NowText());
  if (result.history_jsonl().size() + result.timeline().size() > kRecordedBytesMax) {
    pending.mutable_result()->clear_history_jsonl();
    // The end of a timeline holds the logs of the servers.
    std::string* const timeline = pending.mutable_result()->mutable_timeline();
    if (timeline->size() > kRecordedBytesMax)
      timeline->erase(0, timeline->find('\n', timeline->size() - kRecordedBytesMax));
    pending.mutable_result()->add_notes("the history was too long to be kept");
  }
  return pending;
}

absl::StatusOr<Finding> InvestigateRun(const PendingFinding& failing, const Options& options) {
  if (failing.trial().cluster() == PROCESSES) return InvestigateLive(failing, options);
  Finding finding = AsFound(failing);
  // Two runs are needed only if two runs are what failed.
  finding.minimal.set_twice(failing.result().verdict() == run::Result::NONDETERMINISTIC);
  MakeSmaller(failing.result(), options, &finding);
  if (absl::Status status = RecordOnce(AsFound(failing), options, &finding); !status.ok()) return status;
  // In a large plan the looks take a minute, and the first sign may be that of another defect.
  if (finding.is_minimal && !finding.minimal.twice()) FindFirstSign(options, &finding);
  return finding;
}

absl::StatusOr<ShownDefect> FindScript(const Finding& finding, const Options& options) {
  Tell(options, "writing and trying a script that shows the defect without Holdfast");
  const check::Violation violation = run::FromRecord(finding.result.violations(0));
  return options.system->ShowDefect({.plan = finding.minimal.plan(),
                                     .judge = finding.result.violations(0).checker(),
                                     .headline = HeadlineText(finding.result),
                                     .lost_power = finding.result.counters().power_losses() > 0,
                                     .should_stop = [&options] { return options.ShouldStop(); },
                                     .violation = &violation,
                                     .evidence = finding.result.evidence(),
                                     .search_ms = options.show_ms_max,
                                     .reduce_ms = options.minimize_ms_max});
}

absl::StatusOr<Finding> RecordUnknown(const PendingFinding& unknown, const Options& options) {
  Finding finding = AsFound(unknown);
  finding.minimal.set_twice(false);
  if (unknown.trial().cluster() == PROCESSES) return finding;
  if (absl::Status status = RecordOnce(AsFound(unknown), options, &finding); !status.ok()) return status;
  return finding;
}

}  // namespace holdfast::campaign
