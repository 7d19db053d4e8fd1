#include "harness/plan/generate/round_draft.h"

#include <utility>
#include <vector>

namespace holdfast::plan {
namespace {

constexpr uint64_t kRoundBackupsMax = 3;
constexpr Range kPlanBackups = {8, 14};
constexpr Range kBackUs = {100 * kMillisecond, 600 * kMillisecond};

void AddRoundClients(Draft* draft) {
  Workload* const native = draft->Add(0)->mutable_workload();
  native->set_kind(Workload::OWN_COMMANDS);
  native->set_clients(draft->Chance(700) ? 1 : 2);
  native->set_rest_us(draft->BetweenMs(10, 80));
  native->set_size(static_cast<uint32_t>(draft->Between(40, 300)));
  if (!draft->system().can(Ability::kCounters) || !draft->Chance(400)) return;
  Workload* const counters = draft->Add(0)->mutable_workload();
  counters->set_kind(Workload::COUNTERS);
  counters->set_clients(static_cast<uint32_t>(draft->Between(1, 2)));
  counters->set_rest_us(draft->BetweenMs(20, 200));
  counters->set_size(static_cast<uint32_t>(draft->Between(20, 200)));
}

void AddDisturbance(uint64_t at_us, Draft* draft) {
  const std::vector<std::string>& names = draft->system().procedures;
  if (names.empty() || draft->Chance(350)) {
    draft->faults().Crash(at_us, draft->AnyNode(), kBackUs);
    return;
  }
  const fault::Target node = draft->AnyNode();
  Procedure* const procedure = draft->Add(at_us)->mutable_procedure();
  procedure->set_name(names[draft->Between(0, names.size() - 1)]);
  *procedure->mutable_target() = node;
}

}  // namespace

bool HasRounds(const Draft& draft) { return draft.SideDraw(0x726f756e) % 1000 < draft.profile().rounds_permille; }

Plan DraftRounds(Draft* draft) {
  AddRoundClients(draft);
  const auto disturbed_permille = static_cast<uint32_t>(draft->Chance(400) ? 0 : draft->Between(100, 600));
  const uint64_t backups = Draw(kPlanBackups, draft->random()) / (draft->shape().nodes() == 1 ? 1 : 3);
  uint64_t now_us = 0;
  while (draft->counts().snapshots < backups) {
    std::vector<uint32_t> round;
    for (uint64_t left = draft->Between(1, kRoundBackupsMax); left > 0; --left) {
      const uint64_t work_us = draft->BetweenMs(500, 2'500);
      if (draft->Chance(disturbed_permille)) AddDisturbance(now_us + draft->Between(0, work_us * 2 / 3), draft);
      now_us += work_us;
      draft->clients().AddClientOperation(now_us - draft->Between(0, work_us / 2));
      round.push_back(draft->snapshots().CreateOfAll(now_us).number);
    }
    // Work mostly goes on from the newest backup, so that the content grows.
    if (draft->Chance(250)) std::swap(round.front(), round.back());
    for (const uint32_t snapshot : round) draft->snapshots().Restore(now_us += kMillisecond, snapshot);
  }
  Plan plan = draft->Finish();
  plan.set_skip_epilogue(true);  // It would restore the same backups again.
  return plan;
}

}  // namespace holdfast::plan
