// A replica flushes or compacts its store, and a look at all replicas.

#include "absl/strings/str_cat.h"
#include "faults/fault_text.h"
#include "faults/refuse.h"
#include "harness/plan/steps/step_kinds.h"

namespace holdfast::plan {
namespace {

class Maintain final : public StepKind {
 public:
  bool Is(const Step& step) const override { return step.has_maintenance(); }
  absl::Status Check(const Step& step, PlanSoFar* plan) const override {
    if (!Maintenance::Kind_IsValid(step.maintenance().kind())) return faults::Refuse("unknown kind of maintenance");
    const fault::Target& target = step.maintenance().target();
    if (faults::IsOfMaster(target) && !plan->system.has_driver) return plan->CheckTarget(target);
    return plan->CheckReplica("maintenance", target);
  }
  std::string Text(const Step& step, faults::Words words) const override {
    return absl::StrCat(step.maintenance().kind() == Maintenance::COMPACT ? "compact " : "flush ",
                        faults::TargetText(step.maintenance().target(), words));
  }
};

class Look final : public StepKind {
 public:
  bool Is(const Step& step) const override { return step.has_inspect(); }
  absl::Status Check(const Step& /*step*/, PlanSoFar* /*plan*/) const override { return absl::OkStatus(); }
  std::string Text(const Step& /*step*/, faults::Words /*words*/) const override { return "inspect"; }
  bool OnlyReads(const Step& /*step*/) const override { return true; }
};

}  // namespace

const StepKind& MaintenanceStep() {
  static const Maintain kind;
  return kind;
}

const StepKind& InspectStep() {
  static const Look kind;
  return kind;
}

}  // namespace holdfast::plan
