// Another replica is to lead a tablet, or the master's group.

#include "absl/strings/str_cat.h"
#include "faults/refuse.h"
#include "harness/plan/steps/step_kinds.h"

namespace holdfast::plan {
namespace {

using faults::Refuse;

class Move final : public StepKind {
 public:
  bool Is(const Step& step) const override { return step.has_move(); }
  absl::Status Check(const Step& step, PlanSoFar* plan) const override {
    const LeaderMove& move = step.move();
    if (plan->GroupSize(move.master()) == 1) return Refuse("a leader move in a group of one replica");
    if (move.master() && (move.table() != 0 || move.tablet() != 0))
      return Refuse("a move of the master names a tablet");
    if (move.steps_down() && plan->system.has_driver)
      return Refuse("leaders of ", plan->system.name, " can't be told to step down");
    return plan->CheckTablet(move.table(), move.tablet());
  }
  std::string Text(const Step& step, faults::Words words) const override {
    const LeaderMove& move = step.move();
    const std::string group = faults::OfGroupText(move.master(), move.table(), move.tablet(), words);
    if (move.steps_down()) return absl::StrCat("the leader", group, " steps down");
    return absl::StrCat("move the leader", group, " to follower ", move.ordinal());
  }
  std::string Group(const Step& /*step*/) const override { return "disturbance"; }
};

}  // namespace

const StepKind& MoveStep() {
  static const Move kind;
  return kind;
}

}  // namespace holdfast::plan
