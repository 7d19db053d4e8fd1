#include "harness/plan/shrink/minimize_in_rounds.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "harness/plan/shrink/reductions.h"
#include "harness/plan/shrink/repair.h"
#include "sut/base/prng.h"

namespace holdfast::plan {
namespace {

// The search ends after this many rounds in a row that leave out nothing. For a plan that can be read, one is enough.
constexpr int kIdleRounds = 2;
constexpr int kFewSteps = 6;

// A part of the plan of a round. Parts can be left out together: they name steps by their positions in that plan.
struct Part {
  std::set<int> steps = {};
  std::set<std::pair<int, int>> mutations = {};   // step, and position in its batch
  std::function<void(Plan*)> simplify = nullptr;  // what is changed besides; may be empty
};

// Steps follow each other quickly, so that a run takes less time. Gaps grow whenever the step before them is left out.
void ShortenGaps(Plan* plan) {
  constexpr uint64_t kShortUs = 500'000;  // enough for most steps to end, also if the plan's time passes faster
  for (Step& step : *plan->mutable_steps()) step.set_gap_us(std::min(step.gap_us(), kShortUs));
}

void AddPut(const std::string& key, uint64_t gap_us, Plan* plan) {
  Step* step = plan->add_steps();
  step->set_gap_us(gap_us);
  step->set_salt(sut::Mix({plan->seed(), sut::MixString(key)}));
  Mutation* put = step->mutable_client()->mutable_write()->add_mutations();
  put->set_kind(Mutation::PUT);
  put->set_key(key);
  put->set_value(key + " the snapshot");
}

// The epilogue restores each snapshot twice, which takes long where that stops all servers. The plan restores its last
// snapshot itself instead, and reads the rows.
void ReplaceEpilogue(Plan* plan) {
  constexpr uint64_t kGapUs = 500'000;
  plan->set_skip_epilogue(true);
  uint32_t snapshot = 0;
  uint32_t restoration = 0;
  for (const Step& step : plan->steps()) {
    if (step.snapshot().has_create()) snapshot = step.snapshot().create().snapshot();
    restoration = std::max(restoration, step.snapshot().restore().restoration());
  }
  if (snapshot == 0) return;
  Step* restore = plan->add_steps();
  restore->set_gap_us(kGapUs);
  restore->set_salt(sut::Mix({plan->seed(), snapshot}));
  restore->mutable_snapshot()->mutable_restore()->set_snapshot(snapshot);
  restore->mutable_snapshot()->mutable_restore()->set_restoration(restoration + 1);
  Step* read = plan->add_steps();
  read->set_gap_us(kGapUs);
  read->set_salt(sut::Mix({plan->seed(), snapshot, 1}));
  read->mutable_client()->mutable_scan();
}

// Leaves one snapshot, its restore and a read. With `writes`, a row is written before the snapshot and one after it.
// With `workloads`, those of the plan run meanwhile.
struct OneRestore {
  bool writes = false;
  bool workloads = false;

  void operator()(Plan* plan) const {
    constexpr uint64_t kLongUs = 3'000'000;  // enough for most snapshots to end
    const auto& steps = plan->steps();
    const auto found = std::ranges::find_if(steps, [](const Step& step) { return step.snapshot().has_create(); });
    if (found == steps.end()) return;
    Step create = *found;
    create.set_gap_us(workloads ? kLongUs : kLongUs / 4);
    KeepSteps(plan, [this](Step* step) { return workloads && step->has_workload(); });
    if (writes) AddPut("before", 0, plan);
    *plan->add_steps() = create;
    if (writes) AddPut("after", kLongUs, plan);
    const int restore = plan->steps_size();
    ReplaceEpilogue(plan);
    if (!writes && restore < plan->steps_size()) plan->mutable_steps(restore)->set_gap_us(kLongUs);
  }
};

bool TriesTruncated(const Plan& plan) {
  return std::any_of(plan.steps().begin(), plan.steps().end(),
                     [](const Step& step) { return step.snapshot().restore().truncated_permille() > 0; });
}

void RestoreWhole(Plan* plan) {
  for (Step& step : *plan->mutable_steps()) {
    if (step.snapshot().has_restore()) step.mutable_snapshot()->mutable_restore()->clear_truncated_permille();
  }
}

class Rounds {
 public:
  Rounds(const Plan& plan, const Capabilities& system, size_t runs_at_once, const RunPlans& run)
      : system_(system), runs_at_once_(std::max<size_t>(runs_at_once, 1)), run_(run) {
    result_.plan = plan;
  }

  RoundsResult Run() {
    TryUsualForms();
    ShortenRuns();
    Round(Kinds());
    // At first so large that one time is enough for all chunks.
    for (int size = ChunkSize(); size > 1 && !stopped_; size /= 2) Round(Chunks(size));
    for (int idle = 0; !stopped_ && idle < (result_.plan.steps_size() <= kFewSteps ? 1 : kIdleRounds);) {
      std::vector<Part> parts = Chunks(1);
      AddMutations(&parts);
      AddSettings(&parts);
      AddNativeCommands(&parts);
      if (!needs_gaps_) parts.push_back({.simplify = ShortenGaps});
      idle = Round(parts) ? 0 : idle + 1;
    }
    result_.is_minimal = !stopped_;
    return std::move(result_);
  }

 private:
  int ChunkSize() const {
    const int runs = static_cast<int>(runs_at_once_);
    return (result_.plan.steps_size() + runs - 1) / runs;
  }

  // Most defects of backups need very little. A few short runs tell, where rounds would take minutes.
  void TryUsualForms() {
    if (result_.plan.steps_size() <= kFewSteps) return;
    std::vector<OneRestore> forms = {{}, {.writes = true}};
    if (std::ranges::any_of(result_.plan.steps(), &Step::has_workload)) forms.push_back({.workloads = true});
    std::vector<Plan> plans;
    for (const OneRestore& form : forms) {
      const Part part{.simplify = form};
      if (std::optional<Plan> plan = Without({&part})) plans.push_back(*std::move(plan));
    }
    const std::vector<bool> failed = RunAll(plans, /*one_is_enough=*/false);
    const auto first = std::find(failed.begin(), failed.end(), true);
    if (first != failed.end()) result_.plan = plans[static_cast<size_t>(first - failed.begin())];
  }

  // Whatever makes a run shorter comes first, since all later rounds gain from it.
  void ShortenRuns() {
    const auto skip_epilogue = [](Plan* plan) { plan->set_skip_epilogue(true); };
    if (!result_.plan.skip_epilogue() && !Simplify(skip_epilogue)) Simplify(ReplaceEpilogue);
    const Part shorter{.simplify = ShortenGaps};
    needs_gaps_ = Without({&shorter}).has_value() && !Simplify(ShortenGaps);
    if (TriesTruncated(result_.plan)) Simplify(RestoreWhole);
    if (system_.consumers && result_.plan.consumers() != Plan::NO_CONSUMERS) {
      Simplify([](Plan* plan) { plan->set_consumers(Plan::NO_CONSUMERS); });
    }
    for (const uint32_t nodes : {3, 1}) {
      if (nodes < result_.plan.shape().nodes()) Simplify([nodes](Plan* plan) { SetNodes(plan, nodes); });
    }
  }

  // Whether the change could be made.
  bool Simplify(const std::function<void(Plan*)>& change) {
    const Part part{.simplify = change};
    std::optional<Plan> simplified = Without({&part});
    if (!simplified || !FailsOnce(*simplified)) return false;
    result_.plan = *std::move(simplified);
    return true;
  }

  std::vector<Part> Kinds() const {
    std::vector<Part> parts;
    for (std::set<int>& steps : StepsByKind(result_.plan)) parts.push_back({.steps = std::move(steps)});
    return parts;
  }

  std::vector<Part> Chunks(int size) const {
    std::vector<Part> parts;
    for (int step = 0; step < result_.plan.steps_size(); ++step) {
      if (step % size == 0) parts.emplace_back();
      parts.back().steps.insert(step);
    }
    return parts;
  }

  // Adds the single rows of transactions, and the conditions of writes.
  void AddMutations(std::vector<Part>* parts) const {
    for (int step = 0; step < result_.plan.steps_size(); ++step) {
      const int count = result_.plan.steps(step).client().write().mutations_size();
      for (int i = 0; i < count && count > 1; ++i) parts->push_back({.mutations = {{step, i}}});
      if (!result_.plan.steps(step).client().write().has_condition()) continue;
      // Other parts may have left out steps before this one, so that it is found by its text.
      parts->push_back({.simplify = [wanted = result_.plan.steps(step).client()](Plan* plan) {
        for (Step& other : *plan->mutable_steps()) {
          if (other.client().SerializeAsString() != wanted.SerializeAsString()) continue;
          other.mutable_client()->mutable_write()->clear_condition();
        }
      }});
    }
  }

  void AddSettings(std::vector<Part>* parts) const {
    for (const Setting& setting : result_.plan.settings()) {
      parts->push_back({.simplify = [name = setting.name()](Plan* plan) {
        auto* settings = plan->mutable_settings();
        settings->erase(std::remove_if(settings->begin(), settings->end(),
                                       [&name](const Setting& other) { return other.name() == name; }),
                        settings->end());
      }});
    }
  }

  void AddNativeCommands(std::vector<Part>* parts) const {
    for (const Step& step : result_.plan.steps()) {
      for (const uint32_t seed : step.drill().commands()) {
        parts->push_back({.simplify = [seed](Plan* plan) {
          for (Step& other : *plan->mutable_steps()) {
            if (!other.has_drill()) continue;
            auto* const commands = other.mutable_drill()->mutable_commands();
            commands->erase(std::remove(commands->begin(), commands->end(), seed), commands->end());
          }
        }});
      }
    }
  }

  // The plan without these parts; nullopt if that is no other valid plan.
  std::optional<Plan> Without(const std::vector<const Part*>& parts) const {
    std::set<int> steps;
    std::set<std::pair<int, int>> mutations;
    for (const Part* part : parts) {
      steps.insert(part->steps.begin(), part->steps.end());
      mutations.insert(part->mutations.begin(), part->mutations.end());
    }
    const auto leave_out = [&](Plan* plan, size_t) {
      // From the last to the first, so that the others keep their positions.
      for (auto it = mutations.rbegin(); it != mutations.rend(); ++it) {
        plan->mutable_steps(it->first)->mutable_client()->mutable_write()->mutable_mutations()->DeleteSubrange(
            it->second, 1);
      }
      int position = 0;
      KeepSteps(plan, [&](Step*) { return !steps.contains(position++); });
      for (const Part* part : parts) {
        if (part->simplify) part->simplify(plan);
      }
      return true;
    };
    const Reduction reduction{.name = "parts", .count = nullptr, .apply = leave_out};
    Plan reduced;
    if (!Reduce(reduction, 0, result_.plan, system_, &reduced)) return std::nullopt;
    return reduced;
  }

  std::vector<bool> RunAll(const std::vector<Plan>& plans, bool one_is_enough) {
    std::vector<bool> failed;
    if (!stopped_ && !plans.empty()) failed = run_(plans, one_is_enough);
    result_.runs += failed.size();
    stopped_ |= failed.empty() && !plans.empty();
    failed.resize(plans.size(), false);
    return failed;
  }

  // Whether anything was left out.
  bool Round(const std::vector<Part>& parts) {
    std::vector<const Part*> tried;
    std::vector<Plan> plans;
    for (const Part& part : parts) {
      std::optional<Plan> without = Without({&part});
      if (!without) continue;
      tried.push_back(&part);
      plans.push_back(*std::move(without));
    }
    const std::vector<bool> failed = RunAll(plans, /*one_is_enough=*/false);
    std::vector<const Part*> needless;
    std::optional<Plan> without_first;
    for (size_t i = 0; i < tried.size(); ++i) {
      if (!failed[i]) continue;
      needless.push_back(tried[i]);
      if (!without_first) without_first = plans[i];
    }
    if (needless.empty()) return false;
    // None of them is needed as long as the others are there. Fewer of them are tried if they can't all go.
    for (; needless.size() > 1 && !stopped_; needless.resize(needless.size() / 2)) {
      const std::optional<Plan> without = Without(needless);
      if (without && FailsOnce(*without)) {
        result_.plan = *without;
        return true;
      }
    }
    result_.plan = *std::move(without_first);
    return true;
  }

  bool FailsOnce(const Plan& plan) {
    const std::vector<bool> failed = RunAll(std::vector<Plan>(runs_at_once_, plan), /*one_is_enough=*/true);
    return std::find(failed.begin(), failed.end(), true) != failed.end();
  }

  const Capabilities& system_;
  const size_t runs_at_once_;
  const RunPlans& run_;
  RoundsResult result_;
  bool stopped_ = false;
  bool needs_gaps_ = false;  // Several runs with short gaps have passed, so they are not tried again.
};

}  // namespace

RoundsResult MinimizeInRounds(const Plan& plan, const Capabilities& system, size_t runs_at_once, const RunPlans& run) {
  return Rounds(plan, system, runs_at_once, run).Run();
}

}  // namespace holdfast::plan
