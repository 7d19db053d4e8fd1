#include "harness/plan/generate/split_draft.h"

#include "harness/plan/generate/theme_parts.h"

namespace holdfast::plan {
namespace {

void AddSplitNearAny(Draft* draft) {
  const bool meets_fault = draft->Chance(300);
  const uint64_t at_us = draft->NearAny([meets_fault](const Step& step) {
    return meets_fault ? step.has_fault()
                       : step.has_snapshot() || step.has_schedule() || step.has_table() || step.has_membership();
  });
  const TabletRef tablet = NextToSplit(draft);
  if (draft->Chance(250)) draft->faults().TakeAway(at_us, draft->Follower(tablet), kNodeBackUs);
  AddSplit(at_us, tablet, draft);
  // Some requests are on their way when the parent is sealed, and others come while the children are made.
  for (const uint64_t spread_us : {Ms(30), Ms(2500)}) {
    draft->clients().AddBurst(
        {.at_us = at_us, .spread_us = spread_us, .count = draft->Between(3, 10), .on_tablet = true, .tablet = tablet});
  }
  if (draft->Chance(100)) draft->clients().AddStream(at_us, tablet.table);
  draft->Inspect(at_us + draft->BetweenMs(0, 1000));
}

// The export has the rows of both children in one directory.
void AddImportAcrossSplit(Draft* draft) {
  const CreatedSnapshot snapshot = draft->snapshots().CreateOfAll(draft->Between(0, draft->duration_us() / 3));
  const Exported exported = draft->tables().Export(snapshot.at_us + Ms(700), snapshot);
  AddSplit(snapshot.at_us + Ms(800), draft->AnyTablet(), draft);
  const CreatedSnapshot imported = draft->tables().Import(snapshot.at_us + Ms(3000), exported, /*shift=*/0);
  draft->snapshots().Restore(imported.at_us + Ms(800), imported.number);
  draft->clients().Observe(imported.at_us + Ms(1500), imported);
}

}  // namespace

void MakeSplittable(sut::Prng* random, Shape* shape) {
  const bool has_four = random->OneIn(2);
  shape->set_tablets_per_table(has_four ? 4 : 2);
  shape->set_tablets_at_start(has_four && random->OneIn(4) ? 2 : 1);
  shape->clear_uneven_tables();
}

bool CanSplit(Draft* draft) {
  const Shape& shape = draft->shape();
  return shape.tablets_at_start() != 0 &&
         draft->counts().splits < uint64_t{shape.tables()} * (shape.tablets_per_table() - shape.tablets_at_start());
}

// The tables take turns, and within a table its two ends do.
TabletRef NextToSplit(Draft* draft) {
  const Shape& shape = draft->shape();
  const uint64_t number = draft->counts().splits + draft->SideDraw(0x6e657874) % 64;
  return {.table = static_cast<uint32_t>(number % shape.tables()),
          .tablet = number / shape.tables() % 2 == 0 ? 0 : shape.tablets_per_table() - 1};
}

Step* AddSplit(uint64_t at_us, TabletRef tablet, Draft* draft) {
  ++draft->mutable_counts()->splits;
  Step* const step = draft->Add(at_us);
  step->mutable_split()->set_client(draft->clients().ClientOf({}));
  step->mutable_split()->set_table(tablet.table);
  step->mutable_split()->set_tablet(tablet.tablet);
  return step;
}

void AddSplits(Draft* draft) {
  if (draft->Chance(200)) draft->options()->set_split_after_bytes(draft->Between(30, 300));
  const uint64_t splits = draft->Between(1, draft->shape().tablets_per_table());
  while (draft->counts().splits < splits) AddSplitNearAny(draft);
  if (draft->SideDraw(0x61637273) % 1000 < 200 && draft->tables().can_import()) AddImportAcrossSplit(draft);
}

}  // namespace holdfast::plan
