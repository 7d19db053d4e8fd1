#include "harness/campaign/workers/isolated.h"

#include <utility>

#include "harness/campaign/workers/worker_pool.h"

namespace holdfast::campaign {

absl::StatusOr<std::vector<TrialReport>> RunAll(size_t count, const std::function<TrialReport(uint64_t number)>& work,
                                                const IsolatedOptions& isolated) {
  std::vector<TrialReport> reports(count);
  size_t ended = 0;
  const auto done = [&](uint64_t number, TrialReport report) {
    reports[number] = std::move(report);
    ++ended;
  };
  const auto go_on = [&] { return !isolated.should_stop || !isolated.should_stop(); };
  const absl::Status status = RunMany({.jobs = DefaultJobs(), .timeout_ms = isolated.timeout_ms},
                                      {.next = NumbersBelow(count), .run = work, .done = done, .go_on = go_on});
  if (!status.ok()) return status;
  if (ended < count) return absl::CancelledError("stopped before the run ended");
  return reports;
}

absl::StatusOr<TrialReport> RunIsolated(const std::function<TrialReport()>& work, const IsolatedOptions& isolated) {
  auto reports = RunAll(
      1, [&](uint64_t) { return work(); }, isolated);
  if (!reports.ok()) return reports.status();
  return std::move(reports->front());
}

absl::StatusOr<TrialReport> RunIsolated(const Trial& trial, const TrialOptions& options,
                                        const IsolatedOptions& isolated) {
  absl::StatusOr<TrialReport> report = RunIsolated([&] { return RunTrial(trial, options); }, isolated);
  if (!report.ok()) return report;
  return Attributed(trial, *std::move(report));
}

size_t RunsAtOnce() { return 2 * static_cast<size_t>(DefaultJobs()); }

absl::StatusOr<std::vector<std::optional<run::Result>>> RunSideBySide(
    const std::vector<Trial>& trials, System* system, const IsolatedOptions& isolated,
    const std::function<bool(const Trial&, const run::Result&)>& is_enough) {
  std::vector<std::optional<run::Result>> results(trials.size());
  bool has_enough = false;
  const auto done = [&](uint64_t number, TrialReport report) {
    results[number] = std::move(*report.mutable_result());
    has_enough |= is_enough && is_enough(trials[number], *results[number]);
  };
  const absl::Status status =
      RunMany({.jobs = static_cast<int>(RunsAtOnce()), .tasks_per_child = 1, .timeout_ms = isolated.timeout_ms},
              {.next = NumbersBelow(trials.size()),
               .run = [&](uint64_t number) { return RunTrial(trials[number], {.system = system}); },
               .done = done,
               .go_on = [&] { return !has_enough && !(isolated.should_stop && isolated.should_stop()); }});
  if (!status.ok()) return status;
  return results;
}

}  // namespace holdfast::campaign
