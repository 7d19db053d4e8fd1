#include "faults/fault_kinds.h"

#include <algorithm>

#include "faults/clock.h"
#include "faults/crash.h"
#include "faults/damaged_messages.h"
#include "faults/disk.h"
#include "faults/disk_loss.h"
#include "faults/one_way_link.h"
#include "faults/partition.h"
#include "faults/pause.h"
#include "faults/repeated_requests.h"
#include "faults/rot.h"
#include "faults/slow_link.h"
#include "faults/unlucky_messages.h"
#include "faults/weather.h"

namespace holdfast::faults {

const std::vector<const FaultKind*>& FaultKinds() {
  // In the order in which reports show them.
  static const auto* const kinds = new std::vector<const FaultKind*>{
      &CrashKind(),      &CrashAllKind(),        &RestartKind(),
      &PauseKind(),      &PartitionKind(),       &SlowLinkKind(),
      &WeatherKind(),    &DamagedMessagesKind(), &DiskKind(),
      &RotKind(),        &ClockKind(),           &DiskLossKind(),
      &OneWayLinkKind(), &UnluckyMessagesKind(), &RepeatedRequestsKind(),
  };
  return *kinds;
}

const FaultKind* FindKind(const fault::Fault& fault) {
  const auto found = std::find_if(FaultKinds().begin(), FaultKinds().end(),
                                  [&fault](const FaultKind* kind) { return kind->field() == fault.kind_case(); });
  return found == FaultKinds().end() ? nullptr : *found;
}

std::vector<FaultKind::Effect> AllEffects() {
  std::vector<FaultKind::Effect> effects;
  for (const FaultKind* kind : FaultKinds()) {
    for (FaultKind::Effect& effect : kind->effects()) effects.push_back(std::move(effect));
  }
  return effects;
}

std::string FaultText(const fault::Fault& fault, Words words) {
  const FaultKind* kind = FindKind(fault);
  return kind == nullptr ? "no fault" : kind->Text(fault, words);
}

bool NamesNobody(const fault::Fault& fault) {
  const FaultKind* kind = FindKind(fault);
  return kind != nullptr && kind->NamesNobody(fault);
}

void AimAt(const fault::Target& target, fault::Fault* fault) {
  if (NamesNobody(*fault)) FindKind(*fault)->AimAt(target, fault);
}

bool IsDamage(const fault::Fault& fault) {
  const FaultKind* kind = FindKind(fault);
  return kind != nullptr && kind->IsDamage(fault);
}

}  // namespace holdfast::faults
