#include "harness/run/command_coverage.h"

#include "harness/plan/command_phases.h"

namespace holdfast::run {

void CommandCoverage::OnCommand(const std::string& name) {
  for (const std::string& phase : std::set<std::string>(lasting_.begin(), lasting_.end())) {
    ++pairs_[plan::PairName(phase, name)];
  }
  if (left_after_restore_ > 0) {
    --left_after_restore_;
    ++pairs_[plan::PairName(plan::kAfterRestore, name)];
  }
  last_.push_back(name);
  if (last_.size() > kFew) last_.pop_front();
}

void CommandCoverage::OnEvent(const std::string& phase) {
  for (const std::string& name : last_) ++pairs_[plan::PairName(phase, name)];
}

void CommandCoverage::OnRestore() {
  last_.clear();
  left_after_restore_ = kFew;
}

}  // namespace holdfast::run
