#include "harness/report/explain/moment.h"

#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "harness/check/inspection.h"
#include "harness/plan/plan_text.h"
#include "harness/plan/validate.h"
#include "harness/report/explain/other_steps.h"
#include "harness/run/timeline.h"

namespace holdfast::report {
namespace {

using run::TimelineEvent;

constexpr int kEntriesShownMax = 20;

// Returns the last entries of each tablet's log that any replica had applied.
std::string LogsText(const run::Result& result) {
  std::map<uint32_t, std::map<uint64_t, std::string>> logs;
  for (const TimelineEvent& event : result.events()) {
    if (event.kind() == TimelineEvent::APPLY) logs[event.object()].emplace(event.index(), event.text());
  }
  std::string text;
  for (const auto& [object, log] : logs) {
    absl::StrAppend(&text, "the log of ", check::ObjectText(object), "\n");
    int entries = static_cast<int>(log.size());
    if (entries > kEntriesShownMax) absl::StrAppend(&text, "  ", entries - kEntriesShownMax, " entries before\n");
    for (const auto& [index, entry] : log) {
      if (entries-- <= kEntriesShownMax) absl::StrAppend(&text, "  ", entry, "\n");
    }
  }
  return text;
}

absl::StatusOr<int64_t> PlanBegin(const campaign::Trial& trial, const campaign::Options& options) {
  const auto report = campaign::RunIsolated(
      trial, {.system = options.system, .runner = {.keep_events = true, .last_event = 0}}, options.isolated());
  if (!report.ok()) return report.status();
  for (const TimelineEvent& event : report->result().events()) {
    if (event.text() == run::kPlanBegins) return event.time_us();
  }
  return absl::FailedPreconditionError("the cluster does not start");
}

}  // namespace

absl::StatusOr<std::string> StateAt(const campaign::Trial& trial, int64_t time_us, const campaign::Options& options) {
  const auto report = campaign::RunIsolated(
      trial, {.system = options.system, .runner = {.keep_events = true, .end_us = time_us, .keep_state = true}},
      options.isolated());
  if (!report.ok()) return report.status();
  const run::Result& result = report->result();
  if (result.state().empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat("the run ends earlier, at ", static_cast<double>(result.counters().simulated_us()) / 1e6, " s"));
  }
  return result.state() + LogsText(result);
}

absl::StatusOr<campaign::Trial> WithOtherSteps(const campaign::Trial& trial, int64_t time_us,
                                               const std::vector<std::string>& steps,
                                               const campaign::Options& options) {
  const absl::StatusOr<int64_t> begin_us = PlanBegin(trial, options);
  if (!begin_us.ok()) return begin_us.status();
  if (time_us < *begin_us) {
    return absl::InvalidArgumentError(
        absl::StrCat("the plan begins only at ", static_cast<double>(*begin_us) / 1e6, " s"));
  }
  campaign::Trial other = trial;
  plan::Plan* plan = other.mutable_plan();
  int64_t due_us = CutStepsAfter(time_us, *begin_us, plan);
  for (const std::string& step : steps) {
    // Steps without a gap of their own follow each other at once.
    absl::StatusOr<plan::ParsedPlan> parsed = plan::ParsePlan(absl::StrCat("steps { ", step, " }"), "--then");
    if (!parsed.ok()) return parsed.status();
    if (parsed->plan.steps_size() != 1) return absl::InvalidArgumentError("--then takes one step: " + step);
    plan::Step* added = plan->add_steps();
    *added = std::move(*parsed->plan.mutable_steps(0));
    added->set_gap_us(added->gap_us() + static_cast<uint64_t>(time_us - due_us));
    if (added->salt() == 0) added->set_salt(static_cast<uint64_t>(plan->steps_size()));
    due_us = time_us;
  }
  if (absl::Status status = plan::Validate(*plan, options.system->capabilities(), nullptr); !status.ok()) {
    return status;
  }
  return other;
}

}  // namespace holdfast::report
