#include "faults/disk.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "faults/fault_text.h"
#include "faults/refuse.h"

namespace holdfast::faults {
namespace {

// The values of the two sides are the same.
static_assert(fault::Disk::Effect_ARRAYSIZE == kDiskEffectCount);
static_assert(fault::Disk::LATENCY == static_cast<int>(DiskEffect::kLatency));
static_assert(fault::Disk::Operation_ARRAYSIZE == kDiskOperationCount);
static_assert(fault::Disk::SYNC == static_cast<int>(DiskOperation::kSync));
static_assert(fault::Disk::READ == static_cast<int>(DiskOperation::kRead));
static_assert(fault::PathClass_ARRAYSIZE == kPathClassCount);
static_assert(fault::SNAPSHOT_METADATA == static_cast<int>(PathClass::kSnapshotMetadata));

class Disk final : public FaultKind {
 public:
  Case field() const override { return fault::Fault::kDisk; }
  std::vector<Effect> effects() const override { return {{"disk", Need::kDiskFault}}; }
  std::string_view group() const override { return "failing disk"; }

  absl::Status Check(const fault::Fault& fault, bool waits, PlanRules* plan) const override {
    const fault::Disk& disk = fault.disk();
    if (!fault::Disk::Effect_IsValid(disk.effect())) return Refuse("unknown effect of a disk fault");
    if (!fault::Disk::Operation_IsValid(disk.operation())) return Refuse("unknown operation of a disk");
    if (!fault::PathClass_IsValid(disk.path_class())) return Refuse("unknown class of paths");
    if (!disk.has_target() && !waits) return Refuse("a disk fault of no node");
    if (disk.lasting() && disk.times() != 0) return Refuse("a lasting fault has no times");
    if (absl::Status status = Validate(DiskFaultOf(disk)); !status.ok()) return status;
    if (IsDamage(fault)) {
      if (disk.lasting()) return Refuse("damage strikes a number of times");
      if (absl::Status status = plan->CheckDamage(); !status.ok()) return status;
    }
    if (disk.has_target()) {
      if (absl::Status status = plan->CheckTarget(disk.target()); !status.ok()) return status;
    }
    return plan->CheckDelay("heal_after_us", disk.heal_after_us());
  }

  std::string Text(const fault::Fault& fault, Words words) const override {
    return absl::StrCat("disk of ", TargetText(fault.disk().target(), words), ": ", ToText(DiskFaultOf(fault.disk())),
                        ", ", LastingText(fault.disk().heal_after_us()));
  }

  bool NamesNobody(const fault::Fault& fault) const override { return !fault.disk().has_target(); }
  void AimAt(const fault::Target& target, fault::Fault* fault) const override {
    *fault->mutable_disk()->mutable_target() = target;
  }
  bool IsDamage(const fault::Fault& fault) const override { return faults::IsDamage(DiskFaultOf(fault.disk()).effect); }
  void Simplify(fault::Fault* fault) const override {
    fault->mutable_disk()->clear_times();
    fault->mutable_disk()->clear_nth();
  }

  void Strike(const fault::Fault& fault, Injector* injector) const override {
    const auto node = NodeOrNoEffect(fault.disk().target(), injector);
    if (node) injector->BreakDisk(*node, DiskFaultOf(fault.disk()), fault.disk().heal_after_us());
  }
};

}  // namespace

const FaultKind& DiskKind() {
  static const Disk kind;
  return kind;
}

DiskFault DiskFaultOf(const fault::Disk& disk) {
  return {.effect = static_cast<DiskEffect>(disk.effect()),
          .operation = static_cast<DiskOperation>(disk.operation()),
          .path_class = static_cast<PathClass>(disk.path_class()),
          .nth = std::max(1u, disk.nth()),
          .times = disk.lasting() ? DiskFault::kAlways : std::max(1u, disk.times()),
          .latency_us = disk.latency_us(),
          .lots = disk.lots()};
}

}  // namespace holdfast::faults
