#include "faults/unlucky_messages.h"

#include "absl/strings/str_cat.h"
#include "faults/fault_text.h"
#include "faults/refuse.h"

namespace holdfast::faults {
namespace {

class UnluckyMessages final : public FaultKind {
 public:
  Case field() const override { return fault::Fault::kUnluckyMessages; }
  std::vector<Effect> effects() const override { return {{"unlucky-messages", Need::kSingleMessages}}; }

  absl::Status Check(const fault::Fault& fault, bool /*waits*/, PlanRules* plan) const override {
    const Unlucky& unlucky = fault.unlucky_messages();
    if (absl::Status status = plan->CheckMessageKind(unlucky.kind()); !status.ok()) return status;
    if (!Unlucky::Effect_IsValid(unlucky.effect())) return Refuse("unknown effect on messages");
    if (unlucky.permille() == 0 || unlucky.permille() > 1000) {
      return Refuse("permille is ", unlucky.permille(), "; 1 to 1000 are wanted");
    }
    if (unlucky.effect() == Unlucky::LOST && unlucky.late_us() != 0) return Refuse("a lost message has no late_us");
    if (unlucky.late_us() > kLateUsMax) return Refuse("late_us is ", unlucky.late_us(), ", more than ", kLateUsMax);
    if (unlucky.has_target()) {
      if (absl::Status status = plan->CheckTarget(unlucky.target()); !status.ok()) return status;
    }
    return plan->CheckDelay("heal_after_us", unlucky.heal_after_us());
  }

  std::string Text(const fault::Fault& fault, Words words) const override {
    const Unlucky& unlucky = fault.unlucky_messages();
    const std::string effect = unlucky.effect() == Unlucky::LOST
                                   ? "are lost"
                                   : absl::StrCat(unlucky.effect() == Unlucky::LATE ? "come" : "come again", " up to ",
                                                  SpanText(unlucky.late_us()), " later");
    return absl::StrCat(unlucky.permille(), " permille of the messages ", unlucky.kind(),
                        unlucky.has_target() ? " of " + TargetText(unlucky.target(), words) : "", " ", effect, ", ",
                        LastingText(unlucky.heal_after_us()));
  }

  void Simplify(fault::Fault* fault) const override { fault->mutable_unlucky_messages()->set_permille(1000); }

  uint32_t weight() const override { return 2; }
  void Draw(Choices* choices, fault::Fault* fault) const override {
    Unlucky* unlucky = fault->mutable_unlucky_messages();
    unlucky->set_kind(choices->AnyMessageKind());
    unlucky->set_effect(static_cast<Unlucky::Effect>(choices->Between(0, Unlucky::Effect_MAX)));
    unlucky->set_permille(choices->Chance(400) ? 1000 : static_cast<uint32_t>(choices->Between(200, 800)));
    if (unlucky->effect() != Unlucky::LOST) {
      unlucky->set_late_us(choices->Between(20'000, choices->Chance(400) ? 400'000 : 6'000'000));
    }
    if (choices->Chance(300)) *unlucky->mutable_target() = choices->AnyTarget();
    unlucky->set_heal_after_us(choices->Between(500'000, 6'000'000));
  }

  void Strike(const fault::Fault& fault, Injector* injector) const override {
    const Unlucky& unlucky = fault.unlucky_messages();
    Links links;
    if (unlucky.has_target()) {
      const auto node = NodeOrNoEffect(unlucky.target(), injector);
      if (!node) return;
      static_assert(kAllClients == 0);
      for (uint32_t other = kAllClients; other <= injector->nodes(); ++other) {
        if (other != *node) links.insert(links.end(), {{*node, other}, {other, *node}});
      }
    }
    const KindRule rule{.kind = unlucky.kind(),
                        .permille = unlucky.permille(),
                        .arrives_in_time = unlucky.effect() == Unlucky::DOUBLED,
                        .arrives_late = unlucky.effect() != Unlucky::LOST,
                        .late_us = unlucky.late_us()};
    injector->Impose(links, {.of_kind = rule}, "unlucky-messages", unlucky.heal_after_us());
  }

 private:
  using Unlucky = fault::UnluckyMessages;
  // A message that is under way when all faults end must arrive long before the cluster has to be at rest.
  static constexpr uint64_t kLateUsMax = 10'000'000;
};

}  // namespace

const FaultKind& UnluckyMessagesKind() {
  static const UnluckyMessages kind;
  return kind;
}

}  // namespace holdfast::faults
