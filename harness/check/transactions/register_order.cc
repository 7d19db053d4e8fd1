#include "harness/check/transactions/register_order.h"

#include <algorithm>
#include <cstddef>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "harness/check/transactions/reachability.h"
#include "harness/check/transactions/stable_order.h"
#include "harness/check/transactions/version_runs.h"
#include "harness/check/transactions/version_search.h"

namespace holdfast::check {
namespace {

using Outcome = VersionSearchResult::Outcome;

constexpr uint64_t kShortSearchPasses = 16;
constexpr size_t kReadersShown = 2;

class RegisterOrder {
 public:
  RegisterOrder(const TransactionHistory& history, const VersionRuns& runs, uint64_t search_steps,
                const std::function<bool()>& stop, DependencyGraph* graph)
      : history_(history), runs_(runs), search_steps_(search_steps), stop_(stop), graph_(*graph) {
    // The limits bind only in large histories.
    const size_t size = runs.size() + runs.read_count();
    neighbours_max_ = std::max<size_t>(16, (size_t{1} << 21) / size);
    rounds_max_ = std::max<size_t>(3, (size_t{1} << 19) / size);
    edges_max_ = 8 * size + (size_t{1} << 20);
  }

  RegisterOrdering Decide() {
    const KeptOrder kept = kept_ = graph_.level().order;
    if (search_steps_ > 0 && IsOrderedSoon()) return {.is_ordered = true};
    const size_t known = graph_.deduced_count();
    const Outcome outcome = Examine(kept);
    if (outcome != Outcome::kImpossible) return {outcome == Outcome::kOrdered, outcome == Outcome::kGaveUp};
    if (kept == KeptOrder::kNone) return {.finding = finding_};
    // An anomaly is named after the least order that it needs, so the weaker ones get their turn.
    const std::vector<Dependency> found = graph_.TakeDeduced(known);
    const std::optional<TransactionFinding> finding = std::exchange(finding_, std::nullopt);
    added_.clear();
    if (Examine(KeptOrder::kNone) == Outcome::kImpossible ||
        (kept == KeptOrder::kRealTime && Examine(KeptOrder::kSession) == Outcome::kImpossible)) {
      if (!finding_ || finding) return {.finding = finding_};
    }
    for (const Dependency& edge : found) graph_.Add(edge);
    return {.finding = finding};
  }

 private:
  // A run with the position of its first writer's snapshot in the order of the graph.
  struct PlacedRun {
    KeyId key;
    uint32_t position;
    RunId id;
  };

  // Returns the edges that need no more than the order at hand.
  Predecessors Edges() const {
    const auto for_each_edge = [this](const auto& take) {
      graph_.ForEach([&](uint32_t from, uint32_t to, Dependency::Kind kind, ElementId, TransactionId,
                         KeptOrder needs = KeptOrder::kNone) {
        if (kind == Dependency::Kind::kSession) needs = KeptOrder::kSession;
        if (kind == Dependency::Kind::kRealTime) needs = KeptOrder::kRealTime;
        if (needs <= kept_) take(from, to);
      });
    };
    return {graph_.node_count(), for_each_edge};
  }

  VersionSearchResult Search(uint64_t extra_steps) const {
    const Predecessors edges = Edges();
    const uint64_t pass = edges.node_count() + edges.edge_count() + runs_.size() + runs_.read_count();
    return SearchVersionOrder(history_, graph_, edges, runs_, kShortSearchPasses * pass + extra_steps, stop_);
  }

  bool IsOrderedSoon() const { return Search(0).outcome == Outcome::kOrdered; }

  Outcome Examine(KeptOrder kept) {
    kept_ = kept;
    if (RulesFindCycle()) return Outcome::kImpossible;
    if (search_steps_ == 0) return Outcome::kGaveUp;
    const VersionSearchResult result = Search(search_steps_);
    for (const RunOrder& order : result.proved)
      ForEachEdge(order, [this](const Dependency& edge) { graph_.Add(edge); });
    if (result.outcome == Outcome::kImpossible && StableOrder(Edges()).exists()) finding_ = FindingOf(result.runs);
    return result.outcome;
  }

  TransactionFinding FindingOf(std::span<const RunId> runs) const {
    TransactionFinding finding{Anomaly::kNoVersionOrder, kept_, "", {}};
    std::vector<std::string> keys;
    for (const RunId run : runs) {
      keys.emplace_back(history_.KeyName(runs_[run].key));
      finding.transactions.push_back(runs_[run].first_writer);
      for (const TransactionId reader :
           runs_.ReadersOf(run).first(std::min(kReadersShown, runs_.ReadersOf(run).size()))) {
        finding.transactions.push_back(reader);
      }
    }
    const auto tidy = [](auto& list) {
      std::ranges::sort(list);
      list.erase(std::unique(list.begin(), list.end()), list.end());
    };
    tidy(keys);
    tidy(finding.transactions);
    finding.text = absl::StrCat("Every order of the writes to ", absl::StrJoin(keys, ", "),
                                " leads to a cycle of dependencies. These transactions take part:");
    return finding;
  }

  bool RulesFindCycle() {
    std::vector<PlacedRun> placed(runs_.size());
    for (size_t round = 0; round < rounds_max_ && !stop_(); ++round) {
      const Predecessors edges = Edges();
      const StableOrder order(edges);
      if (!order.exists()) return true;
      const Reachability paths(edges, order);
      for (RunId run = 0; run < runs_.size(); ++run) {
        placed[run] = {runs_[run].key, order.position(graph_.Snapshot(runs_[run].first_writer)), run};
      }
      std::ranges::sort(placed, {}, [](const PlacedRun& run) { return std::pair(run.key, run.position); });
      const size_t before = added_.size();
      for (auto begin = placed.begin(), end = begin; begin != placed.end(); begin = end) {
        while (end != placed.end() && end->key == begin->key) ++end;
        for (auto run = begin; run != end; ++run) FindEarlier({begin, end}, run->id, order, paths);
      }
      if (added_.size() == before) break;
    }
    return false;
  }

  // The first rule.
  bool Precedes(RunId one, RunId other, const Reachability& paths) const {
    return paths.Reaches(graph_.Snapshot(runs_[one].first_writer), graph_.Commit(runs_[other].last_writer));
  }

  // Finds the runs of the same key that come before `run`, and leaves out those that come before one of them.
  void FindEarlier(std::span<const PlacedRun> of_key, RunId run, const StableOrder& order, const Reachability& paths) {
    earlier_.clear();
    const auto for_each_neighbour = [&](uint32_t node, const auto& visit) {
      constexpr size_t kFarMax = 2;
      const uint32_t position = order.position(node);
      auto other = std::ranges::lower_bound(of_key, position, {}, &PlacedRun::position);
      for (size_t count = 0, far = 0; other != of_key.begin() && count < neighbours_max_ && far < kFarMax; ++count) {
        if ((--other)->id == run) continue;
        if (!paths.AreNear(other->position, position)) ++far;
        visit(other->id);
      }
    };
    const auto is_implied = [&](RunId other) {
      return std::ranges::any_of(earlier_, [&](RunId later) { return Precedes(other, later, paths); });
    };
    for_each_neighbour(graph_.Commit(runs_[run].last_writer), [&](RunId other) {
      if (!Precedes(other, run, paths) || is_implied(other)) return;
      earlier_.push_back(other);
      AddEdges({other, run}, paths);
    });
    for (const TransactionId reader : runs_.ReadersOf(run)) {
      for_each_neighbour(graph_.Snapshot(reader), [&](RunId other) {
        const TransactionId writer = runs_[other].first_writer;
        if (Precedes(other, run, paths) || writer == reader) return;
        if (!paths.Reaches(graph_.Commit(writer), graph_.Snapshot(reader)) || is_implied(other)) return;
        earlier_.push_back(other);
        // If the opposite is known, the anomaly is that of the reader: its read is stale.
        AddEdges(Precedes(run, other, paths) ? RunOrder{run, other} : RunOrder{other, run, reader}, paths);
      });
    }
  }

  void AddEdges(const RunOrder& order, const Reachability& paths) {
    ForEachEdge(order, [&](const Dependency& edge) {
      if (paths.Reaches(edge.from, edge.to) || added_.size() >= edges_max_) return;
      if (added_.emplace(edge.from, edge.to).second) graph_.Add(edge);
    });
  }

  template <typename Take>
  void ForEachEdge(const RunOrder& order, const Take& take) const {
    const VersionRun &earlier = runs_[order.earlier], &later = runs_[order.later];
    take({graph_.Commit(earlier.last_writer), graph_.Snapshot(later.first_writer),
          order.witness == kNone ? Dependency::Kind::kOverwrote : Dependency::Kind::kDeduced, later.first,
          order.witness, kept_});
    for (const TransactionId reader : runs_.ReadersOf(order.earlier)) {
      take({graph_.Snapshot(reader), graph_.Commit(later.first_writer), Dependency::Kind::kMissed, later.first,
            earlier.last_writer, kept_});
    }
  }

  const TransactionHistory& history_;
  const VersionRuns& runs_;
  const uint64_t search_steps_;
  const std::function<bool()>& stop_;
  DependencyGraph& graph_;
  size_t neighbours_max_ = 0, rounds_max_ = 0, edges_max_ = 0;
  KeptOrder kept_ = KeptOrder::kNone;
  std::vector<RunId> earlier_;  // of the run at hand
  absl::flat_hash_set<std::pair<uint32_t, uint32_t>> added_;
  std::optional<TransactionFinding> finding_;
};

}  // namespace

RegisterOrdering OrderRegisterVersions(const TransactionHistory& history, const ObservedVersions& versions,
                                       uint64_t search_steps, const std::function<bool()>& stop,
                                       DependencyGraph* graph) {
  const VersionRuns runs(history, versions, *graph);
  return runs.size() == 0 ? RegisterOrdering() : RegisterOrder(history, runs, search_steps, stop, graph).Decide();
}

}  // namespace holdfast::check
