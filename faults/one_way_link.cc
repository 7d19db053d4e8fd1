#include "faults/one_way_link.h"

#include "absl/strings/str_cat.h"
#include "faults/fault_text.h"
#include "faults/refuse.h"

namespace holdfast::faults {
namespace {

class OneWayLink final : public FaultKind {
 public:
  Case field() const override { return fault::Fault::kOneWayLink; }
  std::vector<Effect> effects() const override { return {{"one-way-link", Need::kSingleMessages}}; }

  absl::Status Check(const fault::Fault& fault, bool /*waits*/, PlanRules* plan) const override {
    const fault::OneWayLink& link = fault.one_way_link();
    if (!link.has_from() || !link.has_to()) return Refuse("a one-way link needs two ends");
    if (absl::Status status = plan->CheckTarget(link.from()); !status.ok()) return status;
    if (absl::Status status = plan->CheckTarget(link.to()); !status.ok()) return status;
    return plan->CheckDelay("heal_after_us", link.heal_after_us());
  }

  std::string Text(const fault::Fault& fault, Words words) const override {
    const fault::OneWayLink& link = fault.one_way_link();
    return absl::StrCat("lose all messages from ", TargetText(link.from(), words), " to ", TargetText(link.to(), words),
                        ", ", LastingText(link.heal_after_us()));
  }

  uint32_t weight() const override { return 3; }
  void Draw(Choices* choices, fault::Fault* fault) const override {
    fault::OneWayLink* link = fault->mutable_one_way_link();
    *link->mutable_from() = choices->AnyTarget();
    do {
      *link->mutable_to() = choices->AnyTarget();
    } while (link->to().SerializeAsString() == link->from().SerializeAsString());
    if (choices->Chance(500)) link->mutable_from()->Swap(link->mutable_to());
    link->set_heal_after_us(choices->Between(150'000, 6'000'000));
  }

  void Strike(const fault::Fault& fault, Injector* injector) const override {
    const fault::OneWayLink& link = fault.one_way_link();
    const auto from = NodeOrNoEffect(link.from(), injector);
    const auto to = from ? NodeOrNoEffect(link.to(), injector) : std::nullopt;
    if (!from || !to) return;
    if (*from == *to) return injector->HasNoEffect(absl::StrCat("both ends were node ", *from));
    injector->Impose({{*from, *to}}, {.cut = true}, "one-way-link", link.heal_after_us());
  }
};

}  // namespace

const FaultKind& OneWayLinkKind() {
  static const OneWayLink kind;
  return kind;
}

}  // namespace holdfast::faults
