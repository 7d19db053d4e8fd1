// Snapshots are created, restored, deleted and listed.

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "faults/refuse.h"
#include "harness/plan/steps/boundary_text.h"
#include "harness/plan/steps/step_kinds.h"

namespace holdfast::plan {
namespace {

using faults::Refuse;

absl::Status CheckCreate(const SnapshotOperation::Create& create, PlanSoFar* plan) {
  if (absl::Status status = plan->CheckTables(create.tables()); !status.ok()) return status;
  if (!plan->snapshots.emplace(create.snapshot(), create.tables_size()).second)
    return Refuse("snapshot ", create.snapshot(), " is created twice");
  if (!create.keeps_history()) return absl::OkStatus();
  if (!plan->system.snapshots->keeps_history) return Refuse("snapshots of ", plan->system.name, " keep no history");
  plan->with_history.insert(create.snapshot());
  return absl::OkStatus();
}

absl::Status CheckRestore(const SnapshotOperation::Restore& restore, PlanSoFar* plan) {
  if (!plan->snapshots.contains(restore.snapshot()))
    return Refuse("restore of snapshot ", restore.snapshot(), ", which no earlier step creates");
  if (!plan->restorations.insert(restore.restoration()).second)
    return Refuse("restoration ", restore.restoration(), " is used twice");
  if (restore.truncated_permille() >= 1'000)
    return Refuse("truncated_permille ", restore.truncated_permille(), "; it has to be below 1000");
  if (restore.truncated_permille() > 0 && !plan->system.snapshots->refuses_truncated)
    return Refuse(plan->system.name, " does not notice truncated snapshots");
  if (!Boundary_IsValid(restore.boundary())) return Refuse("unknown boundary");
  if (restore.back_us() == 0) return absl::OkStatus();
  if (!plan->with_history.contains(restore.snapshot()))
    return Refuse("restore of snapshot ", restore.snapshot(), " to an earlier moment; the snapshot keeps no history");
  return plan->CheckDelay("back_us", restore.back_us());
}

std::string RestoreText(const SnapshotOperation::Restore& restore) {
  std::string text =
      absl::StrCat("restore snapshot ", restore.snapshot(), " (restoration ", restore.restoration(), ")");
  if (restore.back_us() != 0) {
    absl::StrAppendFormat(&text, ", as it was %.3f s before it was asked for",
                          static_cast<double>(restore.back_us()) / 1e6);
    text += BoundaryText(restore.boundary());
  }
  if (restore.truncated_permille() != 0) {
    absl::StrAppendFormat(&text, ", after a try with the first %.1f %% of it", restore.truncated_permille() / 10.0);
  }
  return text;
}

class Snapshot final : public StepKind {
 public:
  bool Is(const Step& step) const override { return step.snapshot().op_case() != SnapshotOperation::OP_NOT_SET; }

  absl::Status Check(const Step& step, PlanSoFar* plan) const override {
    const SnapshotOperation& operation = step.snapshot();
    if (absl::Status status = plan->CheckClient(operation.client()); !status.ok()) return status;
    if (!plan->system.snapshots) return Refuse(plan->system.name, " has no snapshots");
    if (operation.has_create()) return CheckCreate(operation.create(), plan);
    if (operation.has_restore()) return CheckRestore(operation.restore(), plan);
    const uint32_t deleted = operation.delete_().snapshot();
    if (!operation.has_delete_() || plan->snapshots.contains(deleted)) return absl::OkStatus();
    return Refuse("delete of snapshot ", deleted, ", which no earlier step creates");
  }

  std::string Text(const Step& step, faults::Words words) const override {
    const SnapshotOperation& operation = step.snapshot();
    const std::string client = absl::StrCat("client ", operation.client(), ": ");
    if (operation.has_create()) {
      const std::string tables =
          words == faults::Words::kTablets ? " of table " + absl::StrJoin(operation.create().tables(), ", ") : "";
      return absl::StrCat(client, "create snapshot ", operation.create().snapshot(), tables,
                          operation.create().keeps_history() ? ", with history" : "");
    }
    if (operation.has_restore()) return client + RestoreText(operation.restore());
    if (operation.has_delete_()) return absl::StrCat(client, "delete snapshot ", operation.delete_().snapshot());
    return client + "list snapshots";
  }

  std::string Group(const Step& step) const override {
    const SnapshotOperation& operation = step.snapshot();
    return operation.has_create()    ? "create snapshot"
           : operation.has_restore() ? "restore snapshot"
           : operation.has_delete_() ? "delete snapshot"
                                     : "read";
  }
  bool OnlyReads(const Step& step) const override { return step.snapshot().has_list(); }

  // A restore goes back no further than to its snapshot, or a snapshot keeps no history.
  bool Simplify(Step* step) const override {
    if (step->snapshot().restore().boundary() != NO_BOUNDARY) {
      step->mutable_snapshot()->mutable_restore()->clear_boundary();
    } else if (step->snapshot().restore().back_us() != 0) {
      step->mutable_snapshot()->mutable_restore()->clear_back_us();
    } else if (step->snapshot().create().keeps_history()) {
      step->mutable_snapshot()->mutable_create()->clear_keeps_history();
    } else {
      return false;
    }
    return true;
  }
};

}  // namespace

const StepKind& SnapshotStep() {
  static const Snapshot kind;
  return kind;
}

}  // namespace holdfast::plan
