#include "harness/process/disk/call_gate.h"

#include <chrono>

#include "harness/process/disk/callers.h"

namespace holdfast::process::disk {
namespace {

using faults::DiskOperation;

bool OnlyReads(DiskOperation operation) {
  return operation == DiskOperation::kOpen || operation == DiskOperation::kRead;
}

}  // namespace

bool CallGate::MayHold() {
  const std::lock_guard lock(mutex_);
  return trap_.has_value() || hold_ != nullptr || state_ == State::kFrozen;
}

CallGate::Passage CallGate::Pass(pid_t thread, const HeldCall& call, const InodePtr& inode) {
  std::unique_lock lock(mutex_);
  const bool only_reads = OnlyReads(call.kind.operation);
  const auto may_begin = [&] { return only_reads || state_ != State::kFrozen; };
  if (!Wait(lock, thread, may_begin) || state_ == State::kDead) return Passage::kRefused;
  if (call.process != 0 && is_counting_) Count(call.kind);
  if (call.process != 0 && trap_ && Matches(trap_->kind, call.kind) && --trap_->remaining == 0) {
    trap_.reset();
    const auto hold = hold_ = std::make_shared<Hold>(Hold{call, inode, std::nullopt});
    const bool is_decided = Wait(lock, thread, [&] { return hold->fate && may_begin(); });
    if (!is_decided || hold->fate == CallFate::kDiskDead || state_ == State::kDead) return Passage::kRefused;
    if (hold->fate == CallFate::kDropped) return Passage::kRefused;
    if (hold->fate == CallFate::kIoError) return Passage::kIoError;
    if (hold->fate == CallFate::kRepeated) return Passage::kStale;
  }
  return unreadable_.contains({inode, call.kind.operation}) ? Passage::kIoError : Passage::kGoOn;
}

CallGate::Passage CallGate::PassChange(pid_t thread) {
  return is_stopped() ? Pass(thread, {}, nullptr) : Passage::kGoOn;
}

bool CallGate::Wait(std::unique_lock<std::mutex>& lock, pid_t thread, const std::function<bool()>& is_over) {
  constexpr std::chrono::milliseconds kLookEvery{50};
  if (is_over()) return true;
  while (!changed_.wait_for(lock, kLookEvery, is_over)) {
    if (CallerOf(thread).is_killed) return false;
  }
  return true;
}

void CallGate::Count(const CallKind& kind) {
  const auto [place, is_new] = places_.try_emplace(kind, counts_.size());
  if (is_new) counts_.push_back({kind});
  ++counts_[place->second].count;
}

void CallGate::StartCounting() {
  const std::lock_guard lock(mutex_);
  is_counting_ = is_watching_ = true;
}

std::vector<CallCount> CallGate::TakeCounts() {
  const std::lock_guard lock(mutex_);
  places_.clear();
  return std::exchange(counts_, {});
}

bool CallGate::SetTrap(const CallKind& kind, uint64_t nth) {
  const std::lock_guard lock(mutex_);
  if (hold_ != nullptr || is_stopped()) return false;
  trap_ = nth == 0 ? std::nullopt : std::optional(Trap{kind, nth});
  is_watching_ = true;
  return true;
}

std::optional<HeldCall> CallGate::Held() {
  const std::lock_guard lock(mutex_);
  return hold_ == nullptr ? std::nullopt : std::optional(hold_->call);
}

bool CallGate::Release(CallFate fate) {
  const std::lock_guard lock(mutex_);
  if (fate == CallFate::kIoError) {
    if (hold_ == nullptr) return false;
    if (const DiskOperation operation = hold_->call.kind.operation; OnlyReads(operation)) {
      unreadable_.insert({{hold_->inode, operation}, {hold_->inode, DiskOperation::kRead}});
    }
  } else if (fate == CallFate::kDiskDead) {
    trap_.reset();
    state_ = State::kDead;
    is_watching_ = true;
  }
  Decide(fate);
  return true;
}

void CallGate::Decide(CallFate fate) {
  if (hold_ != nullptr) std::exchange(hold_, nullptr)->fate = fate;
  changed_.notify_all();
}

void CallGate::Heal() {
  const std::lock_guard lock(mutex_);
  trap_.reset();
  unreadable_.clear();
  is_watching_ = is_counting_ || is_stopped();
  Decide(CallFate::kGoOn);
}

void CallGate::Freeze() {
  const std::lock_guard lock(mutex_);
  if (state_ == State::kRunning) state_ = State::kFrozen;
  is_watching_ = true;
}

void CallGate::Revive() {
  const std::lock_guard lock(mutex_);
  state_ = State::kRunning;
}

}  // namespace holdfast::process::disk
