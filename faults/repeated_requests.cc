#include "faults/repeated_requests.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "faults/fault_text.h"
#include "faults/refuse.h"

namespace holdfast::faults {
namespace {

class RepeatedRequests final : public FaultKind {
 public:
  Case field() const override { return fault::Fault::kRepeatedRequests; }
  std::vector<Effect> effects() const override { return {{"repeated-requests", Need::kSingleMessages}}; }

  absl::Status Check(const fault::Fault& fault, bool /*waits*/, PlanRules* plan) const override {
    const fault::RepeatedRequests& repeated = fault.repeated_requests();
    if (repeated.each() > kRepeatedMax) return Refuse("each is ", repeated.each(), ", more than ", kRepeatedMax);
    return plan->CheckTarget(repeated.target());
  }

  std::string Text(const fault::Fault& fault, Words words) const override {
    const fault::RepeatedRequests& repeated = fault.repeated_requests();
    return absl::StrCat("repeat the last ",
                        repeated.each() > 1 ? absl::StrCat(repeated.each(), " requests") : "request",
                        " of each kind to ", TargetText(repeated.target(), words));
  }

  void Simplify(fault::Fault* fault) const override { fault->mutable_repeated_requests()->clear_each(); }

  uint32_t weight() const override { return 3; }
  void Draw(Choices* choices, fault::Fault* fault) const override {
    *fault->mutable_repeated_requests()->mutable_target() = choices->AnyTarget();
    fault->mutable_repeated_requests()->set_each(static_cast<uint32_t>(choices->Between(1, kRepeatedMax)));
  }

  void Strike(const fault::Fault& fault, Injector* injector) const override {
    const auto node = NodeOrNoEffect(fault.repeated_requests().target(), injector);
    if (node) injector->RepeatRequests(*node, std::max(1U, fault.repeated_requests().each()));
  }
};

}  // namespace

const FaultKind& RepeatedRequestsKind() {
  static const RepeatedRequests kind;
  return kind;
}

}  // namespace holdfast::faults
