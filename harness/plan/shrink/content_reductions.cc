// Reductions of what steps say: batches, keys, values, triggers, faults and gaps.

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "faults/fault_kinds.h"
#include "harness/plan/shrink/reductions.h"
#include "harness/plan/steps/fields.h"
#include "harness/plan/steps/step_kinds.h"
#include "harness/plan/tablet_map.h"

namespace holdfast::plan {
namespace {

size_t StepCount(const Plan& plan) { return static_cast<size_t>(plan.steps_size()); }

// The step at a position, or null if the plan is shorter by now.
Step* StepAt(Plan* plan, size_t position) {
  return position < StepCount(*plan) ? plan->mutable_steps(static_cast<int>(position)) : nullptr;
}

// Every mutation of the plan, in order.
std::vector<Mutation*> Mutations(Plan* plan) {
  std::vector<Mutation*> mutations;
  for (Step& step : *plan->mutable_steps()) {
    if (!step.client().has_write()) continue;
    for (Mutation& mutation : *step.mutable_client()->mutable_write()->mutable_mutations())
      mutations.push_back(&mutation);
  }
  return mutations;
}

size_t MutationCount(const Plan& plan) {
  size_t count = 0;
  for (const Step& step : plan.steps()) count += static_cast<size_t>(step.client().write().mutations_size());
  return count;
}

bool RemoveMutation(Plan* plan, size_t position) {
  for (Step& step : *plan->mutable_steps()) {
    const auto size = static_cast<size_t>(step.client().write().mutations_size());
    if (position >= size) {
      position -= size;
      continue;
    }
    if (size == 1) return false;  // that would be the step itself
    step.mutable_client()->mutable_write()->mutable_mutations()->DeleteSubrange(static_cast<int>(position), 1);
    return true;
  }
  return false;
}

std::set<std::string> Keys(Plan plan) {
  std::set<std::string> keys;
  for (Step& step : *plan.mutable_steps()) ForEachKey(&step, [&keys](std::string* key) { keys.insert(*key); });
  return keys;
}

void RenameKey(Plan* plan, const std::string& from, const std::string& to) {
  for (Step& step : *plan->mutable_steps()) {
    ForEachKey(&step, [&](std::string* key) {
      if (*key == from) *key = to;
    });
  }
}

// In tables with even and with odd numbers.
bool InOneTablet(const TabletMap& map, const std::string& a, const std::string& b) {
  return map.TabletOf(a, 0) == map.TabletOf(b, 0) && map.TabletOf(a, 1) == map.TabletOf(b, 1);
}

// Whoever wrote a plan by hand finds its keys again by their names.
bool IsPlainKey(const std::string& key) {
  constexpr size_t kReadableMax = 24;
  return !key.empty() && key.size() <= kReadableMax && std::all_of(key.begin(), key.end(), [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) ||
           absl::string_view("-_.:/").find(c) != std::string::npos;
  });
}

// Gives the key at `position`, in byte order, the first free letter that lies in the same tablet.
bool ShortenKey(const Capabilities& system, Plan* plan, size_t position) {
  const std::set<std::string> keys = Keys(*plan);
  if (position >= keys.size()) return false;
  const std::string& key = *std::next(keys.begin(), static_cast<std::ptrdiff_t>(position));
  if (IsPlainKey(key)) return false;
  const TabletMap map(system, plan->shape());
  for (char letter = 'a'; letter <= 'z'; ++letter) {
    const std::string plain(1, letter);
    if (keys.contains(plain) || !InOneTablet(map, plain, key)) continue;
    RenameKey(plan, key, plain);
    return true;
  }
  return false;
}

bool IsPlainValue(const std::string& value) {
  return value.size() >= 2 && value.size() <= 8 && (value[0] == 'v' || value[0] == 'w') &&
         std::all_of(value.begin() + 1, value.end(), [](char c) { return c >= '0' && c <= '9'; });
}

// The last position: all values at once; any other: that of one mutation. Values stay unique: each is named by its
// place.
bool ShortenValue(Plan* plan, size_t position) {
  const std::vector<Mutation*> mutations = Mutations(plan);
  const bool all = position == mutations.size();
  bool changed = false;
  for (size_t i = 0; i < mutations.size(); ++i) {
    if ((!all && i != position) || mutations[i]->kind() != Mutation::PUT || IsPlainValue(mutations[i]->value()))
      continue;
    mutations[i]->set_value(absl::StrCat("w", i));
    changed = true;
  }
  return changed;
}

// All deltas at once, to 1, 2, 3 and so on, which can still be told apart.
bool ShortenDeltas(Plan* plan, size_t) {
  int64_t next = 0;
  bool changed = false;
  for (Mutation* mutation : Mutations(plan)) {
    if (mutation->kind() != Mutation::INCREMENT) continue;
    changed |= std::abs(mutation->delta()) > 1000;
    mutation->set_delta(++next);
  }
  return changed;
}

bool RemoveWhen(Plan* plan, size_t position) {
  Step* step = StepAt(plan, position);
  if (step == nullptr || !step->has_when()) return false;
  // The node that would hit the probe is not known without one.
  const fault::Target where = step->when().target();
  if (AimAtProbe(where, step) && !step->when().has_target()) return false;
  step->clear_when();
  return true;
}

bool SimplifyWhen(Plan* plan, size_t position) {
  Step* step = StepAt(plan, position);
  if (step == nullptr || !step->has_when()) return false;
  step->mutable_when()->clear_nth();
  step->mutable_when()->clear_target();
  step->mutable_when()->clear_deadline_us();
  step->mutable_when()->clear_changes_later();
  step->mutable_when()->clear_times();
  step->mutable_when()->clear_of();
  return true;
}

// To one of the same kind that does less.
bool SimplifyStep(Plan* plan, size_t position) {
  Step* step = StepAt(plan, position);
  return step != nullptr && FindKind(*step)->Simplify(step);
}

// To a tenth, or else to a half.
bool ShortenLoad(Plan* plan, size_t position) {
  Step* step = StepAt(plan, position / 2);
  if (step == nullptr || !step->has_load()) return false;
  const uint32_t writes = step->load().writes();
  step->mutable_load()->set_writes(std::max(1u, position % 2 == 1 ? writes / 10 : writes / 2));
  return step->load().writes() < writes;
}

Reduction GapsDownTo(uint64_t gap_us) {
  return {.name = absl::StrCat("gaps down to ", gap_us, " us"),
          .count = StepCount,
          .apply = [gap_us](Plan* plan, size_t position) {
            Step* step = StepAt(plan, position);
            if (step == nullptr || step->gap_us() <= gap_us) return false;
            step->set_gap_us(gap_us);
            return true;
          }};
}

// All gaps at once, down to whole units, so that people can read them.
Reduction RoundGaps(uint64_t unit_us) {
  return {.name = absl::StrCat("gaps in units of ", unit_us, " us"),
          .count = [](const Plan&) { return size_t{1}; },
          .apply =
              [unit_us](Plan* plan, size_t) {
                for (Step& step : *plan->mutable_steps()) {
                  if (step.gap_us() > unit_us) step.set_gap_us(step.gap_us() / unit_us * unit_us);
                }
                return true;
              }};
}

bool ClearSalts(Plan* plan, size_t) {
  for (Step& step : *plan->mutable_steps()) step.clear_salt();
  return true;
}

size_t One(const Plan&) { return 1; }

}  // namespace

void AddContentReductions(const Capabilities& system, std::vector<Reduction>* reductions) {
  reductions->push_back(
      {.name = "keys",
       .count = [](const Plan& plan) { return Keys(plan).size(); },
       .apply = [&system](Plan* plan, size_t position) { return ShortenKey(system, plan, position); }});
  reductions->push_back(
      {.name = "values", .count = [](const Plan& plan) { return MutationCount(plan) + 1; }, .apply = ShortenValue});
  reductions->push_back({.name = "deltas", .count = One, .apply = ShortenDeltas});
  reductions->push_back({.name = "mutations of batches", .count = MutationCount, .apply = RemoveMutation});
  reductions->push_back({.name = "no waiting for probes", .count = StepCount, .apply = RemoveWhen});
  reductions->push_back({.name = "simpler waiting for probes", .count = StepCount, .apply = SimplifyWhen});
  reductions->push_back({.name = "simpler steps", .count = StepCount, .apply = SimplifyStep});
  reductions->push_back(
      {.name = "shorter loads", .count = [](const Plan& plan) { return 2 * StepCount(plan); }, .apply = ShortenLoad});
  reductions->push_back({.name = "salts", .count = One, .apply = ClearSalts});
  for (const uint64_t gap_us : {0, 100'000, 1'000'000}) reductions->push_back(GapsDownTo(gap_us));
  for (const uint64_t unit_us : {100'000, 1'000}) reductions->push_back(RoundGaps(unit_us));
}

}  // namespace holdfast::plan
