#include "harness/check/transactions/recorded_workload.h"

#include <string>
#include <string_view>
#include <utility>

#include "harness/check/transactions/growing_set.h"

namespace holdfast::check {
namespace {

// Returns the function of a workload that changes something. All workloads have :read, too.
std::string_view ChangingFunction(Workload workload) {
  switch (workload) {
    case Workload::kListAppend:
    case Workload::kRwRegister:
      return "txn";
    case Workload::kBank:
      return "transfer";
    case Workload::kSetFull:
      return "add";
    case Workload::kLongFork:
    case Workload::kComments:
      break;
  }
  return "write";
}

bool HasFunction(Workload workload, std::string_view f) {
  return f == ChangingFunction(workload) || f == "read" ||
         (HasIsolationLevel(workload) && (f == "txn" || f == "write"));
}

std::string NoSuchFunction(Workload workload, std::string_view f) {
  return "model " + std::string(WorkloadName(workload)) + " has no operation ':" + std::string(f) +
         "'; it has :read and :" + std::string(ChangingFunction(workload));
}

}  // namespace

RecordedWorkload::RecordedWorkload(std::optional<Workload> workload, const BankOptions& bank) : bank_(bank) {
  if (workload.has_value()) Begin(*workload);
}

void RecordedWorkload::Begin(Workload workload) {
  workload_ = workload;
  reader_ = HasIsolationLevel(workload)   ? NewTransactionReader(workload, &transactions_)
            : workload == Workload::kBank ? NewBankChecker(bank_, &verdict_)
                                          : NewGrowingSetChecker(workload, &verdict_);
}

void RecordedWorkload::Recognize(const history::JepsenEvents& events, const history::JepsenEvent& event) {
  const std::string_view f = events.name(event.f);
  const history::EdnValue& value = event.value();
  const bool has_accounts = value.type == history::EdnValue::Type::kMap && !value.items.empty() && event.key == 0;
  if (f == "transfer" || (f == "read" && has_accounts)) return Begin(Workload::kBank);
  const bool is_single = f == "read" || f == "write";
  const bool may_have_steps = is_single || f.empty() || f == "txn";
  const std::optional<StepsTell> told = may_have_steps ? WhatStepsTell(value) : std::nullopt;
  if (told.has_value() || f == "txn") {
    const Workload of_registers = is_single ? Workload::kLongFork : Workload::kRwRegister;
    fallback_ = is_single ? Workload::kLongFork : Workload::kListAppend;
    if (told == StepsTell::kLists) Begin(Workload::kListAppend);
    if (told == StepsTell::kRegisters) Begin(of_registers);
  } else if (event.type != history::JepsenEvent::Type::kInfo && event.type != history::JepsenEvent::Type::kFail) {
    // The other two may come from somebody who is no client, or hold a reason in place of a value.
    const bool is_blank = value.nil() || (value.collection() && value.items.empty());
    is_other_ = !fallback_.has_value() && (!may_have_steps || !is_blank);
  }
}

bool RecordedWorkload::Take(history::JepsenEvents* events, history::ParseError* error) {
  while (!claims() && !is_other_ && looked_at_ < events->list.size()) Recognize(*events, events->list[looked_at_++]);
  for (; claims() && taken_ < events->list.size(); ++taken_) {
    history::JepsenEvent& event = events->list[taken_];
    if (event.process >= called_.size()) called_.resize(2 * size_t{event.process} + 1, history::kAbsent);
    if (event.type == history::JepsenEvent::Type::kInvoke) {
      if (event.f == history::kAbsent && HasIsolationLevel(workload_)) event.f = events->names.Intern("txn");
      called_[event.process] = event.f;
    }
    std::string_view f = events->name(event.f != history::kAbsent ? event.f : called_[event.process]);
    if (f.empty() && HasIsolationLevel(workload_)) f = "txn";
    const bool is_known = HasFunction(workload_, f);
    // An end of another function is damage if it has a call, which FindCalls tells. Otherwise it is no client's.
    if (!is_known && event.type != history::JepsenEvent::Type::kInvoke) continue;
    const absl::Status status =
        is_known ? reader_->Take(taken_, f, &event) : absl::InvalidArgumentError(NoSuchFunction(workload_, f));
    if (HasIsolationLevel(workload_)) events->spent = event.TakeValue();
    if (status.ok()) continue;
    *error = {event.line, event.column, std::string(status.message())};
    return false;
  }
  return true;
}

bool RecordedWorkload::Finish(history::JepsenEvents* events, history::ParseError* error) {
  if (!claims() && fallback_.has_value()) Begin(*fallback_);
  if (!claims()) return true;
  std::vector<RecordedCall> calls;
  if (!Take(events, error) || !FindCalls(*events, &calls, error)) return false;
  std::erase_if(calls, [&](const RecordedCall& call) {
    const std::string_view f = events->name(events->list[call.first()].f);
    return f.empty() ? !HasIsolationLevel(workload_) : !HasFunction(workload_, f);
  });
  reader_->Finish(*events, calls);
  return true;
}

}  // namespace holdfast::check
