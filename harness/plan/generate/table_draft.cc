#include "harness/plan/generate/table_draft.h"

#include <utility>

#include "harness/plan/generate/draft.h"
#include "harness/plan/validate.h"

namespace holdfast::plan {
namespace {

constexpr uint32_t kFirstImport = 1'000;  // above the numbers of snapshots that are created

}  // namespace

bool TableDraft::can_change_groups() const {
  const bool damages_disks = draft_->profile().disk_permille > 0 && draft_->swarm().has(Kind::kDiskDamage);
  return !damages_disks && (draft_->counts().imports == 0 || draft_->system().deterministic);
}

bool TableDraft::can_import() const {
  return (draft_->system().deterministic ? draft_->counts().disk_losses : draft_->counts().group_changes) == 0;
}

bool TableDraft::can_lose_disk() const {
  const Shape& shape = draft_->shape();
  return can_change_groups() && draft_->counts().imports == 0 && MasterCount(shape) < shape.nodes() &&
         shape.replication_factor() >= 3;
}

bool TableDraft::LoseDisk(uint64_t at_us, Range restart_after_us) {
  if (!can_lose_disk()) return false;
  const uint32_t masters = MasterCount(draft_->shape());
  ++draft_->mutable_counts()->group_changes;
  ++draft_->mutable_counts()->disk_losses;
  fault::DiskLoss* loss = draft_->AddFault(at_us)->mutable_disk_loss();
  *loss->mutable_target() = draft_->Node(static_cast<uint32_t>(draft_->Between(masters + 1, draft_->shape().nodes())));
  loss->set_restart_after_us(Draw(restart_after_us, draft_->random()));
  loss->set_elsewhere(draft_->Chance(400));
  return true;
}

bool TableDraft::ChangeReplicas(uint64_t at_us, Membership::Kind kind, fault::Target target) {
  if (!can_change_groups()) return false;
  ++draft_->mutable_counts()->group_changes;
  Membership* membership = draft_->Add(at_us)->mutable_membership();
  membership->set_kind(kind);
  *membership->mutable_target() = std::move(target);
  if (kind != Membership::REMOVE)
    membership->set_ordinal(static_cast<uint32_t>(draft_->random()->NextBelow(draft_->shape().nodes())));
  return true;
}

void TableDraft::DropTable(uint64_t at_us, uint32_t table) {
  TableOperation* operation = draft_->Add(at_us)->mutable_table();
  operation->set_client(draft_->clients().ClientOf({}));
  operation->mutable_drop()->set_table(table);
}

void TableDraft::DropTableWhen(uint64_t at_us, ProbeNames probes, uint32_t table) {
  if (!draft_->swarm().has(Kind::kTrigger)) return DropTable(at_us, table);
  TableOperation* operation = draft_->AddWhen(at_us, probes)->mutable_table();
  operation->set_client(draft_->clients().ClientOf({}));
  operation->mutable_drop()->set_table(table);
}

Exported TableDraft::Export(uint64_t at_us, const CreatedSnapshot& snapshot) {
  const Exported exported{static_cast<uint32_t>(++draft_->mutable_counts()->exports), snapshot};
  TableOperation* operation = draft_->Add(at_us)->mutable_table();
  operation->set_client(draft_->clients().ClientOf({}));
  operation->mutable_export_snapshot()->set_snapshot(snapshot.number);
  operation->mutable_export_snapshot()->set_number(exported.number);
  return exported;
}

CreatedSnapshot TableDraft::Import(uint64_t at_us, const Exported& exported) {
  return Import(at_us, exported, static_cast<uint32_t>(draft_->random()->NextBelow(draft_->shape().tables())));
}

CreatedSnapshot TableDraft::Import(uint64_t at_us, const Exported& exported, uint32_t shift) {
  CreatedSnapshot snapshot{.number = kFirstImport + static_cast<uint32_t>(draft_->mutable_counts()->imports++),
                           .at_us = at_us,
                           .tables = exported.snapshot.tables};
  // Into others too, and in another order: their tablets may have other bounds.
  for (uint32_t& table : snapshot.tables) table = (table + shift) % draft_->shape().tables();
  TableOperation* operation = draft_->Add(at_us)->mutable_table();
  operation->set_client(draft_->clients().ClientOf({}));
  operation->mutable_import_snapshot()->set_number(exported.number);
  operation->mutable_import_snapshot()->set_snapshot(snapshot.number);
  for (const uint32_t table : snapshot.tables) operation->mutable_import_snapshot()->add_tables(table);
  return snapshot;
}

void TableDraft::Damage(uint64_t at_us, const Exported& exported) {
  fault::BackupDamage* damage = draft_->Add(at_us)->mutable_table()->mutable_damage();
  damage->set_number(exported.number);
  damage->set_kind(static_cast<fault::BackupDamage::Kind>(draft_->Between(0, fault::BackupDamage::Kind_MAX)));
  damage->set_tablet(static_cast<uint32_t>(draft_->random()->NextBelow(draft_->shape().tablets_per_table())));
}

}  // namespace holdfast::plan
