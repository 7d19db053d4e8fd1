#include "harness/plan/generate/rare_draft.h"

#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "harness/plan/generate/theme_parts.h"
#include "harness/plan/tablet_map.h"

namespace holdfast::plan {
namespace {

void WriteTo(TabletRef tablet, uint64_t at_us, uint64_t spread_us, uint64_t count, Draft* draft) {
  draft->clients().AddBurst({.at_us = at_us,
                             .spread_us = spread_us,
                             .count = count,
                             .on_tablet = true,
                             .tablet = tablet,
                             .writes_only = true});
}

// The numbers of generations get a second digit.
void ManyRestores(uint64_t at_us, Draft* draft) {
  const CreatedSnapshot snapshot = draft->snapshots().Create(at_us);
  const TabletRef tablet = AnyTabletOf(snapshot, draft);
  for (uint64_t n = draft->Between(11, 18); n > 0; --n) {
    at_us += draft->BetweenMs(300, 700);
    draft->snapshots().Restore(at_us, snapshot.number);
    draft->snapshots().List(at_us + Ms(250));
    WriteTo(tablet, at_us, Ms(300), 1, draft);
    if (draft->Chance(100))
      draft->faults().Crash(at_us + draft->BetweenMs(0, 60), draft->Follower(tablet), kNodeBackUs);
  }
  draft->faults().CrashAll(at_us + Ms(500), kNodeBackUs);
  draft->clients().Observe(at_us + Ms(800), snapshot);
}

// Scans, snapshots and restores have to step over the markers of all these rows.
void DeletedRun(uint64_t at_us, Draft* draft) {
  const TabletRef tablet = draft->AnyTablet();
  const TabletMap map(draft->system(), draft->shape());
  std::vector<std::string> keys;
  for (uint64_t i = 0, count = draft->Between(20, draft->Chance(200) ? 600 : 150); keys.size() < count; ++i) {
    if (std::string key = absl::StrCat("d", i); map.TabletOf(key, tablet.table) == tablet.tablet) keys.push_back(key);
  }
  if (map.is_ordered()) std::ranges::sort(keys, [&map](const auto& a, const auto& b) { return map.Before(a, b); });
  for (const Mutation::Kind kind : {Mutation::PUT, Mutation::DELETE}) {
    ClientOperation* operation = draft->Add(at_us)->mutable_client();
    operation->set_table(tablet.table);
    const size_t kept = kind == Mutation::DELETE ? 1 : 0;  // A row stays at each end.
    for (size_t i = kept; i + kept < keys.size(); ++i) {
      Mutation* mutation = operation->mutable_write()->add_mutations();
      mutation->set_kind(kind);
      mutation->set_key(keys[i]);
      if (kind == Mutation::PUT) mutation->set_value(keys[i]);
    }
    draft->Flush(at_us + Ms(200), draft->Leader(tablet));
    at_us += Ms(400);
  }
  const CreatedSnapshot snapshot = draft->snapshots().CreateOfAll(at_us);
  draft->snapshots().Restore(at_us + Ms(1500), snapshot.number);
  draft->clients().AddBurst(
      {.at_us = at_us, .spread_us = Ms(3000), .count = 5, .on_tablet = true, .tablet = tablet, .scans_only = true});
}

// The first restart moves the entries into table files of the log. The second one has to apply them all again.
void RottenLog(uint64_t at_us, Draft* draft) {
  draft->options()->set_flush_after_entries(100'000);
  WriteTo(draft->AnyTablet(), at_us, Ms(500), draft->Between(15, 30), draft);
  if (draft->Chance(500)) draft->faults().CrashAll(at_us + Ms(600), {Ms(50), Ms(300)});
  const auto rotten = draft->disks().Rot(at_us + Ms(1000), fault::RAFT_LOG);
  if (rotten) draft->faults().Crash(at_us + Ms(1100), *rotten, {Ms(50), Ms(400)});
  draft->Inspect(at_us + Ms(2500));
}

// Every request of the plan, also to the catalogue, stands in its log several times.
void HastyClients(uint64_t at_us, Draft* draft) {
  draft->options()->set_attempt_timeout_us(draft->BetweenMs(10, 15));
  draft->world()->set_sync_us(draft->BetweenMs(15, 40));
  const CreatedSnapshot snapshot = draft->snapshots().Create(at_us);
  draft->snapshots().Restore(at_us + Ms(2000), snapshot.number);
  draft->snapshots().Drop(at_us + draft->BetweenMs(2000, 4000), snapshot.number);
}

void TwoImports(uint64_t at_us, Draft* draft) {
  if (draft->counts().group_changes > 0) return ManyRestores(at_us, draft);
  const CreatedSnapshot snapshot = draft->snapshots().Create(at_us);
  const Exported exported = draft->tables().Export(at_us + Ms(1500), snapshot);
  for (const uint32_t shift : {0U, 1U}) {
    const CreatedSnapshot imported = draft->tables().Import(at_us + draft->BetweenMs(1800, 2500), exported, shift);
    const uint64_t restore_us = imported.at_us + draft->BetweenMs(200, 2000);
    draft->snapshots().Restore(restore_us, imported.number);
    draft->clients().Observe(restore_us + Ms(500), imported);
    if (draft->Chance(300)) draft->snapshots().Drop(restore_us + draft->BetweenMs(300, 1000), imported.number);
  }
}

// The follower comes back after each crash and needs the install again, which the next crash meets elsewhere.
void BrokenInstalls(uint64_t at_us, Draft* draft) {
  if (!draft->faults().can_crash() || !draft->swarm().has(Kind::kTrigger)) return DeletedRun(at_us, draft);
  draft->options()->set_log_retention_entries(1);
  draft->options()->set_flush_after_entries(draft->Between(3, 6));
  const TabletRef tablet = draft->AnyTablet();
  const CreatedSnapshot outdated = draft->snapshots().CreateOfAll(at_us);
  draft->faults().TakeAway(at_us + Ms(500), draft->Follower(tablet), {Ms(2500), Ms(2500)});
  draft->snapshots().Drop(at_us + Ms(700), outdated.number);
  draft->snapshots().CreateOfAll(at_us + Ms(900));
  WriteTo(tablet, at_us + Ms(600), Ms(5000), 40, draft);
  for (uint64_t i = 0; i < 3; ++i) {
    Step* step = draft->AddWhen(at_us + Ms(2900 + 400 * i), {"tablet.install.staged", "tablet.install.committed"});
    step->mutable_when()->clear_target();
    step->mutable_when()->clear_nth();
    step->mutable_when()->set_changes_later(static_cast<uint32_t>(draft->Between(1, 45)));
    fault::Crash* crash = step->mutable_fault()->mutable_crash();
    if (draft->Chance(500)) crash->set_kind(fault::Crash::POWER_LOSS);
    crash->set_restart_after_us(draft->BetweenMs(300, 900));
  }
}

}  // namespace

void AddRareSituation(Draft* draft) {
  constexpr std::array kSituations = {ManyRestores, DeletedRun, RottenLog, HastyClients, TwoImports, BrokenInstalls};
  const uint64_t at_us = draft->Between(0, draft->duration_us() / 2);
  kSituations[draft->random()->NextBelow(kSituations.size())](at_us, draft);
}

}  // namespace holdfast::plan
