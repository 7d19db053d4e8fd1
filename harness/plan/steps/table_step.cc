// Tables are dropped, snapshots are exported and imported, and exports are damaged.

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "faults/refuse.h"
#include "harness/plan/steps/step_kinds.h"

namespace holdfast::plan {
namespace {

using faults::Refuse;

absl::Status CheckExport(const TableOperation::Export& exported, PlanSoFar* plan) {
  const auto snapshot = plan->snapshots.find(exported.snapshot());
  if (snapshot == plan->snapshots.end()) {
    return Refuse("export of snapshot ", exported.snapshot(), ", which no earlier step creates");
  }
  if (plan->exports.emplace(exported.number(), snapshot->second).second) return absl::OkStatus();
  return Refuse("export ", exported.number(), " is made twice");
}

absl::Status CheckImport(const TableOperation::Import& import, PlanSoFar* plan) {
  if (absl::Status status = plan->Note(PlanSoFar::Deed::kPlaceFiles); !status.ok()) return status;
  if (absl::Status status = plan->CheckDelay("slow_copy_us", import.slow_copy_us()); !status.ok()) return status;
  const auto exported = plan->exports.find(import.number());
  if (exported == plan->exports.end()) {
    return Refuse("import of export ", import.number(), ", which no earlier step makes");
  }
  if (import.tables_size() != exported->second) {
    return Refuse("import into ", import.tables_size(), " tables of an export of ", exported->second);
  }
  if (absl::Status status = plan->CheckTables(import.tables()); !status.ok()) return status;
  if (plan->snapshots.emplace(import.snapshot(), import.tables_size()).second) return absl::OkStatus();
  return Refuse("snapshot ", import.snapshot(), " is created twice");
}

absl::Status CheckDamage(const fault::BackupDamage& damage, const PlanSoFar& plan) {
  if (!fault::BackupDamage::Kind_IsValid(damage.kind())) return Refuse("unknown kind of damage");
  if (plan.exports.contains(damage.number())) return absl::OkStatus();
  return Refuse("damage to export ", damage.number(), ", which no earlier step makes");
}

std::string DamageText(const fault::BackupDamage& damage) {
  const std::string where = absl::StrCat(" of tablet ", damage.tablet(), " of export ", damage.number());
  switch (damage.kind()) {
    case fault::BackupDamage::FILE_TRUNCATED:
      return absl::StrCat("truncate the file of export ", damage.number());
    case fault::BackupDamage::FILE_ROTTEN:
      return absl::StrCat("a bit rots in the file of export ", damage.number());
    case fault::BackupDamage::DIRECTORY_MISSING:
      return absl::StrCat("remove the directory", where);
    case fault::BackupDamage::DIRECTORY_TRUNCATED:
      return absl::StrCat("truncate a file in the directory", where);
    case fault::BackupDamage::DIRECTORY_ROTTEN:
      return absl::StrCat("a bit rots in the directory", where);
    case fault::BackupDamage::DIRECTORIES_SWAPPED:
      return absl::StrCat("swap the directory", where, " with the next one");
    case fault::BackupDamage::DIRECTORY_STALE:
      return absl::StrCat("put an older directory in the place of that", where);
    default:
      return "no damage";
  }
}

class Table final : public StepKind {
 public:
  bool Is(const Step& step) const override { return step.table().op_case() != TableOperation::OP_NOT_SET; }

  absl::Status Check(const Step& step, PlanSoFar* plan) const override {
    const TableOperation& operation = step.table();
    if (absl::Status status = plan->CheckClient(operation.client()); !status.ok()) return status;
    if (operation.has_drop()) return plan->CheckTablet(operation.drop().table(), 0);
    if (operation.has_export_snapshot()) return CheckExport(operation.export_snapshot(), plan);
    if (operation.has_import_snapshot()) return CheckImport(operation.import_snapshot(), plan);
    return CheckDamage(operation.damage(), *plan);
  }

  std::string Text(const Step& step, faults::Words /*words*/) const override {
    const TableOperation& operation = step.table();
    const std::string client = absl::StrCat("client ", operation.client(), ": ");
    if (operation.has_drop()) return absl::StrCat(client, "drop table ", operation.drop().table());
    if (operation.has_export_snapshot()) {
      return absl::StrCat(client, "export snapshot ", operation.export_snapshot().snapshot(), " as export ",
                          operation.export_snapshot().number());
    }
    if (operation.has_damage()) return DamageText(operation.damage());
    return absl::StrCat(client, "import export ", operation.import_snapshot().number(), " as snapshot ",
                        operation.import_snapshot().snapshot(), " of table ",
                        absl::StrJoin(operation.import_snapshot().tables(), ", "),
                        operation.import_snapshot().slow_copy_us() == 0 ? "" : ", with a slow copy to one replica");
  }

  bool Simplify(Step* step) const override {
    if (step->table().import_snapshot().slow_copy_us() == 0) return false;
    step->mutable_table()->mutable_import_snapshot()->clear_slow_copy_us();
    return true;
  }

  std::string Group(const Step& step) const override {
    if (step.table().has_drop()) return "drop table";
    return step.table().has_damage() ? "damaged backup" : "export and import";
  }
};

}  // namespace

const StepKind& TableStep() {
  static const Table kind;
  return kind;
}

}  // namespace holdfast::plan
