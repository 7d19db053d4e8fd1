// Asks for the splits of tablets, and judges what becomes of them.
//
// A split may be refused only for a reason that the plan can make true. One that was accepted has to happen once all
// faults are over, unless its table is dropped or a disk is damaged. One thread.

#ifndef HARNESS_RUN_STEPS_SPLIT_STEPS_H_
#define HARNESS_RUN_STEPS_SPLIT_STEPS_H_

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "harness/plan/plan.pb.h"
#include "harness/run/run_context.h"

namespace holdfast::run {

// Returns whether the plan can make this reason true for the split of a tablet of the table with so many objects.
bool MayRefuseSplit(const plan::Plan& plan, uint32_t table, uint32_t objects, check::RefusalReason reason);

class SplitSteps {
 public:
  struct Accepted {
    uint32_t object = 0;
    uint32_t objects = 0;  // Its tablet held so many when the split was asked for.
    std::string text;
  };

  // The context outlives this object.
  explicit SplitSteps(RunContext* run) : run_(run) {}

  void Execute(const plan::Step& step, uint32_t number);
  void OnAccepted(Accepted split) { accepted_.push_back(std::move(split)); }
  // Reports the first accepted split that has not happened by then. REQUIRES: all faults are over.
  void WaitForAll(int64_t deadline_us);

 private:
  RunContext* const run_;
  std::vector<Accepted> accepted_;
};

}  // namespace holdfast::run

#endif  // HARNESS_RUN_STEPS_SPLIT_STEPS_H_
