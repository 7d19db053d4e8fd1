#include "harness/plan/generate/snapshot_draft.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "harness/plan/generate/draft.h"

namespace holdfast::plan {

CreatedSnapshot SnapshotDraft::CreateOf(uint64_t at_us, std::vector<uint32_t> tables, bool keeps_history,
                                        const std::vector<uint32_t>& clients) {
  CreatedSnapshot snapshot{.number = static_cast<uint32_t>(++draft_->mutable_counts()->snapshots),
                           .at_us = at_us,
                           .tables = std::move(tables)};
  SnapshotOperation* operation = draft_->Add(at_us)->mutable_snapshot();
  operation->set_client(draft_->clients().ClientOf(clients));
  operation->mutable_create()->set_snapshot(snapshot.number);
  operation->mutable_create()->set_keeps_history(keeps_history);
  for (const uint32_t table : snapshot.tables) operation->mutable_create()->add_tables(table);
  snapshots_.push_back(snapshot);
  return snapshot;
}

std::vector<uint32_t> SnapshotDraft::AllTables() const {
  std::vector<uint32_t> tables(draft_->shape().tables());
  std::iota(tables.begin(), tables.end(), 0);
  return tables;
}

CreatedSnapshot SnapshotDraft::Create(uint64_t at_us, const std::vector<uint32_t>& clients) {
  std::vector<uint32_t> tables = {draft_->AnyTablet().table};
  if (draft_->shape().tables() == 1 || !draft_->Chance(400)) tables = AllTables();
  return CreateOf(at_us, std::move(tables), draft_->keeps_history(), clients);
}

CreatedSnapshot SnapshotDraft::CreateOfAll(uint64_t at_us) {
  return CreateOf(at_us, AllTables(), draft_->keeps_history());
}

CreatedSnapshot SnapshotDraft::CreateWith(uint64_t at_us, uint32_t table) {
  return draft_->Chance(500) ? CreateOf(at_us, {table}, draft_->keeps_history()) : CreateOfAll(at_us);
}

CreatedSnapshot SnapshotDraft::CreateWithHistory(uint64_t at_us) {
  return CreateOf(at_us, AllTables(), /*keeps_history=*/true);
}

void SnapshotDraft::Restore(uint64_t at_us, uint32_t snapshot) {
  RestoreEarlier(at_us, snapshot, draft_->keeps_history() ? DrawBackUs(snapshot, draft_->counts().restores + 1) : 0);
}

void SnapshotDraft::RestoreEarlier(uint64_t at_us, uint32_t snapshot, uint64_t back_us) {
  SnapshotOperation* operation = draft_->Add(at_us)->mutable_snapshot();
  operation->set_client(draft_->clients().ClientOf({}));
  operation->mutable_restore()->set_snapshot(snapshot);
  operation->mutable_restore()->set_restoration(static_cast<uint32_t>(++draft_->mutable_counts()->restores));
  operation->mutable_restore()->set_back_us(back_us);
  if (draft_->profile().truncated_permille > 0 && draft_->Chance(draft_->profile().truncated_permille)) {
    operation->mutable_restore()->set_truncated_permille(static_cast<uint32_t>(draft_->Between(1, 999)));
  }
}

uint64_t SnapshotDraft::DrawBackUs(uint32_t snapshot, uint64_t restoration) const {
  constexpr uint64_t kGoBack = 0x6261636b;
  constexpr uint32_t kBackPermille = 700;
  if (draft_->SideDraw(kGoBack, restoration) % 1000 >= kBackPermille) return 0;
  const auto restored = std::ranges::find(snapshots_, snapshot, &CreatedSnapshot::number);
  if (restored == snapshots_.end()) return 0;  // an import, which has no past
  uint64_t before_us = 0;
  for (const CreatedSnapshot& other : snapshots_) {
    const bool covers = std::ranges::all_of(restored->tables, [&other](uint32_t table) {
      return std::ranges::find(other.tables, table) != other.tables.end();
    });
    if (covers && other.at_us < restored->at_us) before_us = std::max(before_us, other.at_us);
  }
  if (before_us == 0) return 0;
  return 1 + draft_->SideDraw(kGoBack + 1, restoration) % (restored->at_us - before_us);
}

void SnapshotDraft::Drop(uint64_t at_us, uint32_t snapshot, const std::vector<uint32_t>& clients) {
  if (!draft_->swarm().has(Kind::kDropSnapshot)) return;
  SnapshotOperation* operation = draft_->Add(at_us)->mutable_snapshot();
  operation->set_client(draft_->clients().ClientOf(clients));
  operation->mutable_delete_()->set_snapshot(snapshot);
  ++draft_->mutable_counts()->drops;
}

void SnapshotDraft::DropWhen(uint64_t at_us, ProbeNames probes, uint32_t snapshot) {
  if (!draft_->swarm().has(Kind::kTrigger)) return Drop(at_us, snapshot);
  if (!draft_->swarm().has(Kind::kDropSnapshot)) return;
  SnapshotOperation* operation = draft_->AddWhen(at_us, probes)->mutable_snapshot();
  operation->set_client(draft_->clients().ClientOf({}));
  operation->mutable_delete_()->set_snapshot(snapshot);
  ++draft_->mutable_counts()->drops;
}

void SnapshotDraft::List(uint64_t at_us, const std::vector<uint32_t>& clients) {
  if (!draft_->swarm().has(Kind::kList)) return;
  SnapshotOperation* operation = draft_->Add(at_us)->mutable_snapshot();
  operation->set_client(draft_->clients().ClientOf(clients));
  operation->mutable_list();
}

}  // namespace holdfast::plan
