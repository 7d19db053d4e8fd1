#include "harness/check/transactions/transaction_judge.h"

#include <algorithm>
#include <string>
#include <utility>

#include "harness/check/transactions/cycle_text.h"
#include "harness/check/transactions/dependency_graph.h"
#include "harness/check/transactions/observed_versions.h"
#include "harness/check/transactions/register_order.h"
#include "harness/check/transactions/shortest_cycle.h"

namespace holdfast::check {
namespace {

constexpr size_t kCyclesMax = 10;

// A state that may be ahead of what readers see still holds nothing that was requested after it was complete.
void FindFutureReads(const TransactionHistory& history, const ObservedVersions& versions, FindingList* findings) {
  for (TransactionId id = 0; id < history.size(); ++id) {
    const Transaction& reader = history.transaction(id);
    if (reader.seen_by_later || reader.end == kNoMoment || !versions.committed(id)) continue;
    for (const Access& access : history.accesses(id)) {
      if (access.kind != Access::Kind::kRead) continue;
      for (const ElementId element : history.elements_read(access)) {
        const TransactionId writer = versions.writer(element);
        if (writer == kNone || history.transaction(writer).begin == kNoMoment) continue;
        if (history.transaction(writer).begin <= reader.end || !findings->Wants(Anomaly::kFutureRead)) continue;
        findings->Add({Anomaly::kFutureRead,
                       KeptOrder::kNone,
                       history.Name(id) + " read " + std::string(history.Value(element)) + " from " +
                           std::string(history.KeyName(access.key)) + ", which " + history.Name(writer) +
                           " wrote, although " + history.Name(id) + " had ended before " + history.Name(writer) +
                           " began.",
                       {id, writer}});
      }
    }
  }
}

// True if there is a finding about just these transactions. A cycle of them says the same again.
bool IsKnown(const FindingList& findings, std::vector<TransactionId> transactions) {
  std::ranges::sort(transactions);
  return std::ranges::any_of(findings.kept(), [&](const TransactionFinding& finding) {
    std::vector<TransactionId> others = finding.transactions;
    std::ranges::sort(others);
    return others == transactions;
  });
}

void FindCycles(const TransactionHistory& history, const DependencyGraph& graph, FindingList* findings) {
  for (const Cycle& cycle : ShortestCycles(graph, NodesWithoutPlace(graph), kCyclesMax)) {
    TransactionFinding finding = FindingOfCycle(history, graph, cycle);
    if (IsKnown(*findings, finding.transactions)) continue;
    if (findings->Wants(cycle.anomaly)) findings->Add(std::move(finding));
  }
}

// An order that also keeps the sessions is an order all the same. It is easier to find where the file has one client
// after the other.
bool PassesWithSessions(const TransactionHistory& history, TransactionOptions options) {
  if (options.level.order != KeptOrder::kNone || options.search_steps == 0) return false;
  options.level.order = KeptOrder::kSession;
  const TransactionVerdict verdict = JudgeTransactions(history, options);
  return verdict.passed() && !verdict.is_open && !verdict.stopped;
}

}  // namespace

TransactionVerdict JudgeTransactions(const TransactionHistory& history, const TransactionOptions& options) {
  FindingList findings;
  bool stopped = false;
  const auto stop = [&] { return stopped = stopped || (options.stop && options.stop()); };
  const ObservedVersions versions(history, options.level, options.outside_writers, options.start_values, &findings);
  if (options.level.order == KeptOrder::kRealTime) FindFutureReads(history, versions, &findings);
  RegisterOrdering ordering;
  if (!stop()) {
    DependencyGraph graph(history, versions, options.level, stop);
    if (options.level.one_moment() && options.orders_registers) {
      ordering =
          OrderRegisterVersions(history, versions, findings.count() > 0 ? 0 : options.search_steps, stop, &graph);
    }
    if (ordering.finding && findings.Wants(ordering.finding->anomaly)) findings.Add(*ordering.finding);
    if (!ordering.is_ordered && !stop()) FindCycles(history, graph, &findings);
  }
  return {.findings = findings.kept(),
          .finding_count = findings.count(),
          .ambiguous_count = versions.ambiguous_count(),
          .outside_count = versions.outside_reads().size(),
          .stopped = stopped,
          .is_open = ordering.is_open && findings.count() == 0 && !PassesWithSessions(history, options)};
}

}  // namespace holdfast::check
