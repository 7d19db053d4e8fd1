// Snapshot schedules are created, changed and deleted, and restore their tables to earlier moments.

#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "faults/refuse.h"
#include "harness/plan/steps/boundary_text.h"
#include "harness/plan/steps/step_kinds.h"
#include "harness/plan/validate.h"

namespace holdfast::plan {
namespace {

using faults::Refuse;

constexpr uint64_t kScheduleIntervalUsMin = 1'000'000;

template <typename Rhythm>
absl::Status CheckRhythm(const Rhythm& rhythm) {
  if (rhythm.interval_us() < kScheduleIntervalUsMin)
    return Refuse("interval_us is ", rhythm.interval_us(), ", less than a second");
  if (rhythm.retention_us() >= rhythm.interval_us() && rhythm.retention_us() <= kDurationUsMax) return absl::OkStatus();
  return Refuse("retention_us is ", rhythm.retention_us(), ", outside ", rhythm.interval_us(), "..", kDurationUsMax);
}

// Whether the field that is named fits the one that stays is for the cluster to say.
absl::Status CheckChange(ScheduleOperation::Change change) {
  if (change.interval_us() == 0) change.set_interval_us(kScheduleIntervalUsMin);
  if (change.retention_us() == 0) change.set_retention_us(kDurationUsMax);
  return CheckRhythm(change);
}

std::string SpanText(uint64_t us) { return absl::StrFormat("%.3f s", static_cast<double>(us) / 1e6); }

template <typename Rhythm>
std::string RhythmText(const Rhythm& rhythm) {
  return absl::StrCat(
      ": a snapshot ", rhythm.interval_us() == 0 ? "as often as before" : "every " + SpanText(rhythm.interval_us()),
      ", kept ", rhythm.retention_us() == 0 ? "as long as before" : "for " + SpanText(rhythm.retention_us()));
}

absl::Status CheckMoment(const ScheduleOperation::Restore& restore, PlanSoFar* plan) {
  if (!Boundary_IsValid(restore.boundary())) return Refuse("unknown boundary");
  if (restore.has_undoes() && !plan->restorations.contains(restore.undoes())) {
    return Refuse("undoing of restoration ", restore.undoes(), ", which no earlier step asks for");
  }
  if (!restore.has_undoes() && restore.back_us() == 0) return Refuse("a restore by a schedule needs back_us or undoes");
  if (absl::Status status = plan->CheckDelay("back_us", restore.back_us()); !status.ok()) return status;
  if (plan->restorations.insert(restore.restoration()).second) return absl::OkStatus();
  return Refuse("restoration ", restore.restoration(), " is used twice");
}

class ScheduleKind final : public StepKind {
 public:
  bool Is(const Step& step) const override { return step.schedule().op_case() != ScheduleOperation::OP_NOT_SET; }

  absl::Status Check(const Step& step, PlanSoFar* plan) const override {
    const ScheduleOperation& operation = step.schedule();
    const uint32_t number = operation.schedule();
    if (!plan->system.can(Ability::kSchedules)) return Refuse(plan->system.name, " has no snapshot schedules");
    if (absl::Status status = plan->CheckClient(operation.client()); !status.ok()) return status;
    if (number == 0) return Refuse("schedule 0; schedules count from 1");
    if (operation.has_create()) {
      if (absl::Status status = plan->CheckTables(operation.create().tables()); !status.ok()) return status;
      if (absl::Status status = CheckRhythm(operation.create()); !status.ok()) return status;
      return plan->schedules.insert(number).second ? absl::OkStatus()
                                                   : Refuse("schedule ", number, " is created twice");
    }
    if (!plan->schedules.contains(number)) return Refuse("use of schedule ", number, ", which no earlier step creates");
    if (operation.has_change()) return CheckChange(operation.change());
    return operation.has_restore() ? CheckMoment(operation.restore(), plan) : absl::OkStatus();
  }

  std::string Text(const Step& step, faults::Words /*words*/) const override {
    const ScheduleOperation& operation = step.schedule();
    const auto text = [&operation](const char* verb, const auto&... rest) {
      return absl::StrCat("client ", operation.client(), ": ", verb, " schedule ", operation.schedule(), rest...);
    };
    if (operation.has_create()) {
      return text("create", " of table ", absl::StrJoin(operation.create().tables(), ", "),
                  RhythmText(operation.create()));
    }
    if (operation.has_change()) return text("change", RhythmText(operation.change()));
    if (operation.has_delete_()) return text("delete");
    const ScheduleOperation::Restore& restore = operation.restore();
    return text("restore by", " (restoration ", restore.restoration(), ") to ",
                restore.has_undoes() ? absl::StrCat("just before restoration ", restore.undoes())
                                     : SpanText(restore.back_us()) + " ago" + BoundaryText(restore.boundary()));
  }

  bool Simplify(Step* step) const override {
    if (step->schedule().restore().boundary() == NO_BOUNDARY) return false;
    step->mutable_schedule()->mutable_restore()->clear_boundary();
    return true;
  }

  std::string Group(const Step& step) const override {
    return step.schedule().has_restore() ? "restore snapshot" : "schedule";
  }
};

}  // namespace

const StepKind& ScheduleStep() {
  static const ScheduleKind kind;
  return kind;
}

}  // namespace holdfast::plan
