#include "harness/check/transactions/version_runs.h"

namespace holdfast::check {
namespace {

std::vector<VersionRun> FindRuns(const TransactionHistory& history, const ObservedVersions& versions,
                                 const DependencyGraph& graph) {
  std::vector<bool> follows(history.element_count(), false);
  for (const ElementId element : graph.unplaced()) {
    if (versions.successor(element) != kNone) follows[versions.successor(element)] = true;
  }
  const bool takes_lists = graph.level().isolation == Isolation::kSnapshot;
  std::vector<VersionRun> runs;
  for (const ElementId first : graph.unplaced()) {
    if (follows[first] || (!takes_lists && !history.is_register(history.key_of(first)))) continue;
    ElementId last = first;
    while (versions.successor(last) != kNone) last = versions.successor(last);
    runs.push_back({history.key_of(first), first, last, versions.writer(first), versions.writer(last)});
  }
  return runs;
}

Predecessors FindReaders(const TransactionHistory& history, const ObservedVersions& versions,
                         std::span<const VersionRun> runs) {
  std::vector<RunId> run_that_ends(runs.empty() ? 0 : history.element_count(), kNone);
  for (RunId run = 0; run < runs.size(); ++run) run_that_ends[runs[run].last] = run;
  const auto for_each_read = [&](const auto& take) {
    if (runs.empty()) return;
    // Predecessors turns the order around.
    for (auto id = static_cast<TransactionId>(history.size()); id-- > 0;) {
      const std::span<const Access> accesses = history.accesses(id);
      for (size_t i = 0; i < accesses.size(); ++i) {
        if (versions.seen(history.accesses_begin(id) + i) != ObservedVersions::kUnordered) continue;
        const RunId run = run_that_ends[history.elements_read(accesses[i])[0]];
        if (run != kNone) take(id, run);
      }
    }
  };
  return {static_cast<uint32_t>(runs.size()), for_each_read};
}

}  // namespace

VersionRuns::VersionRuns(const TransactionHistory& history, const ObservedVersions& versions,
                         const DependencyGraph& graph)
    : runs_(FindRuns(history, versions, graph)), readers_(FindReaders(history, versions, runs_)) {}

}  // namespace holdfast::check
