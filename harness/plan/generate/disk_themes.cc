#include "harness/plan/generate/disk_themes.h"

#include "harness/plan/generate/theme_parts.h"

namespace holdfast::plan {

// An increment reads its row. After a flush the row stands in a table file, and a read of that can fail.
void PlayUnreadableRows(uint64_t at_us, Draft* draft) {
  draft->options()->set_flush_after_entries(draft->Between(1, 4));
  const TabletRef tablet = draft->AnyTablet();
  const fault::Target replica = draft->Chance(600) ? draft->Leader(tablet) : draft->Follower(tablet);
  const auto work = [&](uint64_t begin_us, uint64_t spread_us) {
    draft->clients().AddBurst({.at_us = begin_us,
                               .spread_us = spread_us,
                               .count = draft->Between(6, 14),
                               .on_tablet = true,
                               .tablet = tablet,
                               .writes_only = true,
                               .increments_mostly = true});
  };
  work(at_us, Ms(400));
  const uint64_t fault_us = at_us + draft->BetweenMs(300, 900);
  const uint64_t lasting_us = draft->BetweenMs(50, 1'500);
  draft->disks().UnreadableTables(fault_us, replica, lasting_us);
  work(fault_us, lasting_us + Ms(500));
}

namespace {

void Write(uint64_t at_us, uint64_t spread_us, TabletRef tablet, Draft* draft) {
  draft->clients().AddBurst({.at_us = at_us,
                             .spread_us = spread_us,
                             .count = draft->Between(8, 16),
                             .on_tablet = true,
                             .tablet = tablet,
                             .writes_only = true});
}

// The row store has the entries, so that a restart need not read them. A follower that lags does, and so does a new
// leader.
void RotLog(uint64_t at_us, Draft* draft) {
  draft->options()->set_log_retention_entries(draft->Between(8, 60));
  const TabletRef tablet = draft->AnyTablet();
  const uint64_t lag_us = draft->BetweenMs(800, 2'500);
  draft->faults().TakeAway(at_us, draft->Follower(tablet), {lag_us, lag_us});
  Write(at_us, lag_us / 2, tablet, draft);
  const uint64_t rot_us = at_us + lag_us / 2 + Ms(200);
  const auto rotten = draft->disks().Rot(rot_us, fault::RAFT_LOG);
  if (rotten) draft->faults().Crash(rot_us + draft->BetweenMs(1, 200), *rotten, {50'000, 400'000});
  draft->MoveLeader(rot_us + draft->BetweenMs(600, 1'500), /*master=*/false);
  Write(rot_us, lag_us, tablet, draft);
}

// Nobody reads a snapshot before it is restored or shipped.
void RotSnapshot(uint64_t at_us, Draft* draft) {
  const TabletRef tablet = draft->AnyTablet();
  Write(at_us, Ms(200), tablet, draft);
  const auto snapshot = draft->snapshots().Create(at_us + Ms(200));
  const uint64_t rot_us = at_us + draft->BetweenMs(1'000, 2'500);
  draft->disks().Rot(rot_us, draft->Chance(800) ? fault::SNAPSHOT : fault::SNAPSHOT_METADATA);
  Write(rot_us, Ms(500), tablet, draft);
  draft->snapshots().Restore(rot_us + draft->BetweenMs(100, 1'000), snapshot.number);
  draft->clients().Observe(rot_us + draft->BetweenMs(1'200, 3'000), snapshot);
}

// All of a store is checked when its node starts. A node that runs reads single rows, and must notice it, too.
void RotStore(uint64_t at_us, Draft* draft) {
  Write(at_us, Ms(400), draft->AnyTablet(), draft);
  const uint64_t rot_us = at_us + draft->BetweenMs(400, 1'000);
  const auto rotten = draft->disks().Rot(rot_us, draft->Chance(700) ? fault::SST : fault::MANIFEST);
  if (rotten && draft->Chance(500))
    draft->faults().Crash(rot_us + draft->BetweenMs(1, 200), *rotten, {50'000, 400'000});
  draft->clients().AddBurst({.at_us = rot_us, .spread_us = Ms(1'500), .count = draft->Between(6, 12)});
  draft->snapshots().List(rot_us + draft->BetweenMs(500, 2'000));
}

}  // namespace

void PlayRottenFiles(uint64_t at_us, Draft* draft) {
  draft->options()->set_flush_after_entries(draft->Between(1, 4));
  const uint64_t kind = draft->random()->NextBelow(3);
  if (kind == 0) return RotLog(at_us, draft);
  if (kind == 1) return RotSnapshot(at_us, draft);
  RotStore(at_us, draft);
}

}  // namespace holdfast::plan
