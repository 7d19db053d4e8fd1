// Counts how often each native command has met each phase of plan/command_phases.h.
//
// A command meets a backup or a procedure that is under way when it is answered. It meets the beginning of a backup or
// a procedure, and a fault, if it is one of the last few before that, and a restore if it is one of the first few after
// it. Counts only: no verdict rests on them.

#ifndef HARNESS_RUN_COMMAND_COVERAGE_H_
#define HARNESS_RUN_COMMAND_COVERAGE_H_

#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>

namespace holdfast::run {

class CommandCoverage {
 public:
  static constexpr size_t kFew = 20;

  void OnCommand(const std::string& name);
  // Something happens that the last commands meet.
  void OnEvent(const std::string& phase);
  void OnRestore();
  // A phase that lasts. Each Begin has its End.
  void Begin(const std::string& phase) { lasting_.insert(phase); }
  void End(const std::string& phase) { lasting_.extract(phase); }
  bool IsInPhase() const { return !lasting_.empty(); }

  // By PairName.
  const std::map<std::string, uint64_t>& pairs() const { return pairs_; }

 private:
  std::multiset<std::string> lasting_;
  std::deque<std::string> last_;
  size_t left_after_restore_ = 0;
  std::map<std::string, uint64_t> pairs_;
};

}  // namespace holdfast::run

#endif  // HARNESS_RUN_COMMAND_COVERAGE_H_
