#include "harness/plan/generate/rare_draft.h"

#include <algorithm>
#include <array>
#include <string>
#include <string_view>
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

// Long values make up most of the log, so that the bit flips in one of them. The first restart moves the entries into a
// table file of the log. The second one has to apply them all again.
void RottenLog(uint64_t at_us, Draft* draft) {
  const uint64_t rot_us = at_us + Ms(1200);
  const auto rotten = draft->faults().can_crash() ? draft->disks().RotLargest(rot_us, fault::RAFT_LOG) : std::nullopt;
  if (!rotten) return DeletedRun(at_us, draft);
  draft->options()->set_flush_after_entries(100'000);
  for (uint64_t i = 0; i < 20; ++i) {
    ClientOperation* operation = draft->Add(at_us + Ms(20 * i))->mutable_client();
    operation->set_table(draft->AnyTablet().table);
    Mutation* put = operation->mutable_write()->add_mutations();
    put->set_kind(Mutation::PUT);
    put->set_key(absl::StrCat("long", i));
    put->set_value(std::string(draft->Between(1000, 3000), static_cast<char>('a' + i)));
  }
  if (draft->Chance(700)) draft->faults().Crash(at_us + Ms(600), *rotten, {Ms(50), Ms(300)});
  draft->faults().Crash(rot_us + Ms(50), *rotten, {Ms(50), Ms(400)});
  draft->Inspect(rot_us + Ms(1500));
}

// Two snapshots fail after their cuts. The next one must then go back to the one before them.
void GapInHistory(uint64_t at_us, Draft* draft) {
  const TabletRef tablet = draft->AnyTablet();
  if (!draft->disks().StallCreates(at_us + Ms(950), draft->Leader(tablet), Ms(1900))) return ManyRestores(at_us, draft);
  draft->options()->set_snapshot_timeout_us(Ms(700));
  CreatedSnapshot last;
  for (const uint64_t later_ms : {0, 1000, 1900, 3200}) {
    last = draft->snapshots().CreateWithHistory(at_us + Ms(later_ms));
    draft->snapshots().List(last.at_us + Ms(500));
  }
  WriteTo(tablet, at_us + Ms(500), Ms(2700), 15, draft);
  draft->snapshots().RestoreEarlier(last.at_us + Ms(700), last.number, draft->BetweenMs(2250, 2600));
  draft->clients().Observe(last.at_us + Ms(1500), last);
}

void TwoImports(uint64_t at_us, Draft* draft) {
  if (!draft->tables().can_import()) return ManyRestores(at_us, draft);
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

// The follower comes back after each crash and needs an install again, which the next crash meets a few changes of the
// disk later. A synced write makes more changes than that, so a crash falls between any two of them.
void BrokenInstalls(uint64_t at_us, Draft* draft) {
  if (!draft->faults().can_crash() || !draft->swarm().has(Kind::kTrigger)) return DeletedRun(at_us, draft);
  draft->options()->set_log_retention_entries(1);
  draft->options()->set_flush_after_entries(draft->Between(3, 6));
  const TabletRef tablet = draft->AnyTablet();
  const CreatedSnapshot outdated = draft->snapshots().CreateOfAll(at_us);
  draft->faults().TakeAway(at_us + Ms(500), draft->Follower(tablet), {Ms(2500), Ms(2500)});
  draft->snapshots().Drop(at_us + Ms(700), outdated.number);
  draft->snapshots().CreateOfAll(at_us + Ms(900));
  constexpr uint64_t kLastingUs = Ms(10'000);
  WriteTo(tablet, at_us + Ms(600), kLastingUs, 100, draft);
  const auto crash_at = [&](std::string_view probe, uint64_t nth, uint64_t changes_later) {
    Step* step = draft->AddWhen(at_us + Ms(2900), {probe});
    step->mutable_when()->clear_target();
    step->mutable_when()->set_nth(static_cast<uint32_t>(nth));
    step->mutable_when()->set_changes_later(static_cast<uint32_t>(changes_later));
    step->mutable_when()->set_deadline_us(kLastingUs);
    fault::Crash* crash = step->mutable_fault()->mutable_crash();
    if (draft->Chance(500)) crash->set_kind(fault::Crash::POWER_LOSS);
    crash->set_restart_after_us(draft->BetweenMs(200, 400));
    return crash;
  };
  // Only the first install has directories of snapshots to move. The node then stays away until it needs another one.
  crash_at("tablet.install.committed", 1, draft->Between(1, 8))->set_restart_after_us(Ms(2000));
  // A hit serves only one crash, so these strike one after the other, from the second install on.
  const uint64_t first = draft->Between(1, 3);
  for (uint64_t i = 0; i < 12; ++i) crash_at("tablet.install.staged", 2, first + 3 * i);
}

}  // namespace

void AddRareSituation(Draft* draft) {
  constexpr std::array kSituations = {ManyRestores, DeletedRun, RottenLog, GapInHistory, TwoImports, BrokenInstalls};
  const uint64_t at_us = draft->Between(0, draft->duration_us() / 2);
  kSituations[draft->random()->NextBelow(kSituations.size())](at_us, draft);
}

}  // namespace holdfast::plan
