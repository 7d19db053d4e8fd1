#include "harness/plan/capabilities.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace holdfast::plan {

bool Capabilities::can(faults::Need need) const {
  switch (need) {
    case faults::Need::kNothing:
      return true;
    case faults::Need::kPowerLoss:
      return can(Ability::kPowerLoss);
    case faults::Need::kPause:
      return can(Ability::kPause);
    case faults::Need::kPartition:
      return can(Ability::kPartition);
    case faults::Need::kSlowLink:
      return can(Ability::kSlowLink);
    case faults::Need::kWeather:
      return can(Ability::kWeather);
    case faults::Need::kDiskFault:
      return can(Ability::kDiskFault);
    case faults::Need::kClockFault:
      return can(Ability::kClockFault);
    case faults::Need::kChangeReplicas:
      return can(Ability::kChangeReplicas);
    case faults::Need::kSingleMessages:
      return !message_kinds.empty();
  }
  return false;
}

const Tuning* Capabilities::FindTuning(std::string_view name) const {
  const auto found = std::find_if(tuning.begin(), tuning.end(), [name](const Tuning& one) { return one.name == name; });
  return found == tuning.end() ? nullptr : &*found;
}

uint64_t Capabilities::TuningOr(std::string_view name, uint64_t planned, uint64_t unknown) const {
  if (planned != 0) return planned;
  const Tuning* found = FindTuning(name);
  return found == nullptr ? unknown : found->standard;
}

std::optional<uint32_t> Capabilities::ProbeNumber(std::string_view name) const {
  const auto found =
      std::find_if(probes.begin(), probes.end(), [name](const ProbeInfo& one) { return one.name == name; });
  if (found == probes.end()) return std::nullopt;
  return static_cast<uint32_t>(found - probes.begin());
}

std::string VersionsText(const Capabilities& system) {
  std::string text = absl::StrCat(system.name, " ", system.version);
  if (!system.tools.empty()) absl::StrAppend(&text, " (", absl::StrJoin(system.tools, ", "), ")");
  return text;
}

}  // namespace holdfast::plan
