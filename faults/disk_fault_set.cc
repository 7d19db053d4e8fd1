#include "faults/disk_fault_set.h"

#include <bit>
#include <numeric>

#include "sut/base/check.h"
#include "sut/base/prng.h"

namespace holdfast::faults {

uint64_t DiskFaultSet::Arm(const DiskFault& fault) {
  SUT_CHECK(Validate(fault).ok(), "a fault that can't strike");
  armed_[++last_id_] = {.fault = fault};
  return last_id_;
}

std::optional<DiskFaultSet::Strike> DiskFaultSet::OnOperation(const Operation& operation) {
  std::optional<Strike> strike;
  std::optional<uint64_t> place;
  for (auto it = armed_.begin(); it != armed_.end();) {
    Armed& armed = it->second;
    const DiskFault& fault = armed.fault;
    if (fault.lots != 0 && !place) place = NextPlace(operation);
    if (!Matches(fault, operation)) {
      ++it;
      continue;
    }
    ++armed.matches;
    const bool due = fault.lots == 0
                         ? armed.matches >= fault.nth
                         : *place % fault.lots + 1 == fault.nth && armed.struck_places.insert(*place).second;
    if (due && !strike) {
      strike = Strike{it->first, fault.effect, fault.path_class, fault.latency_us};
      ++struck_[static_cast<size_t>(fault.effect)];
    }
    const bool spent = fault.times != DiskFault::kAlways && armed.matches + 1 >= fault.nth + fault.times;
    it = spent ? armed_.erase(it) : std::next(it);
  }
  return strike;
}

uint64_t DiskFaultSet::NextPlace(const Operation& operation) {
  const uint64_t kind = operation.Shape();
  way_.repeats = (way_.kinds & 0xffff) == kind ? way_.repeats + 1 : 0;
  if (way_.repeats == 0) way_.kinds = way_.kinds << 16 | kind;
  return sut::Mix({way_.landmark, way_.kinds, way_.repeats < 8 ? way_.repeats : std::bit_floor(way_.repeats)});
}

uint64_t DiskFaultSet::struck() const { return std::accumulate(struck_.begin(), struck_.end(), uint64_t{0}); }

bool DiskFaultSet::Matches(const DiskFault& fault, const Operation& operation) const {
  const bool takes_any =
      fault.operation == DiskOperation::kAny && (operation.kind != DiskOperation::kList || fault.lots != 0);
  if (!takes_any && fault.operation != operation.kind) return false;
  if (!CanStrike(fault.effect, operation.kind)) return false;
  const bool is_short = fault.effect == DiskEffect::kShort;
  if (!operation.needs_room && (is_short || fault.effect == DiskEffect::kNoSpace)) return false;
  if (!operation.has_data && (is_short || IsDamage(fault.effect))) return false;
  return includes_(fault.path_class, operation.path) ||
         (!operation.target.empty() && includes_(fault.path_class, operation.target));
}

}  // namespace holdfast::faults
