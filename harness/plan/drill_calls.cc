#include "harness/plan/drill_calls.h"

#include <fnmatch.h>

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sut/base/prng.h"

namespace holdfast::plan {
namespace {

using faults::DiskOperation;

// The candidate with the highest ticket wins. Each has as many tickets as its weight.
uint64_t BestTicket(uint64_t salt, const std::string& candidate, uint64_t weight) {
  uint64_t best = 0;
  for (uint64_t i = 0; i < weight; ++i) best = std::max(best, sut::Mix({salt, sut::MixString(candidate), i}));
  return best;
}

uint64_t WeightOfOperation(DiskOperation operation) {
  switch (operation) {
    case DiskOperation::kAppend:
      return 6;
    case DiskOperation::kRename:
    case DiskOperation::kUnlink:
    case DiskOperation::kSync:
      return 4;
    case DiskOperation::kCreate:
    case DiskOperation::kRead:
      return 2;
    default:
      return 1;
  }
}

}  // namespace

std::optional<DiskOperation> OperationOf(const Drill::Call& call) {
  if (call.operation() == kAnyWriteCall) return DiskOperation::kAny;
  for (int i = 1; i <= static_cast<int>(DiskOperation::kClose); ++i) {
    const auto operation = static_cast<DiskOperation>(i);
    if (operation != DiskOperation::kList && faults::DiskOperationName(operation) == call.operation()) return operation;
  }
  return std::nullopt;
}

bool IsSystemCall(const Drill::Call& call) {
  const std::string& name = call.operation();
  return name == kRequestCall || name == kOpenDataCall || name == kReadDataCall || name == kPipeCall ||
         name == kAppendElsewhereCall;
}

bool Matches(const Drill::Call& pattern, const Drill::Call& counted) {
  const bool has_operation =
      pattern.operation() == kAnyWriteCall
          ? counted.operation() == "append" || counted.operation() == "write"
          : counted.operation() == pattern.operation() && counted.is_short() == pattern.is_short();
  const std::string& shape = pattern.shape();
  return has_operation && (pattern.program() == "*" || pattern.program() == counted.program()) &&
         (shape == counted.shape() || fnmatch(shape.c_str(), counted.shape().c_str(), FNM_NOESCAPE) == 0);
}

uint64_t CountOf(const Drill::Call& pattern, const std::vector<Drill::Call>& counted) {
  uint64_t count = 0;
  for (const Drill::Call& call : counted) count += Matches(pattern, call) ? call.nth() : 0;
  return count;
}

uint64_t NthOf(uint64_t count, uint32_t at_permille) { return std::min(count, 1 + count * at_permille / 1000); }

std::string KindText(const Drill::Call& call) {
  return absl::StrCat(call.program(), call.is_short() ? " short " : " ", call.operation(), " ", call.shape());
}

bool StrikesAtCall(const Drill& drill) {
  const Drill::Fault fault = drill.fault();
  if (IsSystemCall(drill.call())) return false;
  if (fault == Drill::KILL || fault == Drill::FULL_DISK || fault == Drill::LAST_WRITE) {
    return drill.in_repository() || drill.has_call() || drill.action() != Drill::BACKUP;
  }
  return fault != Drill::NO_FAULT && fault != Drill::CRASH && fault != Drill::CUT && fault != Drill::POWER_AFTER;
}

bool BeginsWithCheckpoint(const Step& step) { return step.drill().changes() > 0 && step.salt() % 2 == 1; }

bool StandsStill(Drill::Fault fault) {
  return fault == Drill::PAUSE || fault == Drill::TWICE || fault == Drill::EXPIRY || fault == Drill::CHANGES;
}

bool StandsStillBefore(const Drill::Call& call) {
  return OperationOf(call) == DiskOperation::kOpen && call.has_is_after() && !call.is_after();
}

bool IsPromised(Drill::Fault fault, const BackupProcedure& procedure) {
  if (fault == Drill::POWER || fault == Drill::POWER_AFTER) return procedure.is_durable;
  return fault != Drill::CHANGES || procedure.allows_ddl;
}

bool CanStrikeAt(Drill::Fault fault, const Drill::Call& call) {
  const DiskOperation operation = OperationOf(call).value_or(DiskOperation::kAny);
  if (fault == Drill::LAST_WRITE) return call.is_short();
  if (fault == Drill::FULL_DISK) return operation == DiskOperation::kAppend;
  return fault == Drill::IO_ERROR || (operation != DiskOperation::kRead && operation != DiskOperation::kOpen);
}

std::optional<Drill::Call> ChooseCall(const Step& step, Drill::Fault fault, std::vector<Drill::Call> counted) {
  if (step.drill().has_call()) return step.drill().call();
  // Stored plans must keep their places, and the released versions did not count these.
  std::erase_if(counted, [](const Drill::Call& call) { return IsSystemCall(call) || call.operation() == "close"; });
  constexpr size_t kLastKinds = 12;
  constexpr uint64_t kWeightOfLastKinds = 4;
  std::optional<Drill::Call> chosen;
  std::pair<uint64_t, uint64_t> best;
  for (size_t i = 0; i < counted.size(); ++i) {
    const Drill::Call& call = counted[i];
    if (!CanStrikeAt(fault, call)) continue;
    const DiskOperation operation = OperationOf(call).value_or(DiskOperation::kAny);
    const std::pair tickets(
        BestTicket(step.salt(), call.operation(), WeightOfOperation(operation)),
        BestTicket(step.salt(), KindText(call), i + kLastKinds >= counted.size() ? kWeightOfLastKinds : 1));
    if (chosen && tickets <= best) continue;
    best = tickets;
    chosen = call;
  }
  if (chosen) chosen->set_nth(NthOf(chosen->nth(), step.drill().at_permille()));
  return chosen;
}

}  // namespace holdfast::plan
