// Puts, deletes and increments of rows of one tablet, one of them or several at once, perhaps with a condition.

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "faults/refuse.h"
#include "harness/plan/placement.h"
#include "harness/plan/steps/client_step.h"
#include "harness/plan/steps/step_kinds.h"

namespace holdfast::plan {
namespace {

using faults::Refuse;

history::Kind KindOf(const Mutation& mutation) {
  switch (mutation.kind()) {
    case Mutation::DELETE:
      return history::Kind::kDelete;
    case Mutation::INCREMENT:
      return history::Kind::kIncrement;
    default:
      return history::Kind::kPut;
  }
}

absl::Status CheckMutation(const Mutation& mutation, const PlanSoFar& plan) {
  if (absl::Status status = plan.CheckKey(mutation.key()); !status.ok()) return status;
  if (absl::Status status = plan.CheckValue(mutation.value()); !status.ok()) return status;
  if (!Mutation::Kind_IsValid(mutation.kind())) return Refuse("unknown kind of mutation");
  if (!plan.system.operations.contains(KindOf(mutation))) {
    return Refuse(plan.system.name, " has no ", std::string(history::KindName(KindOf(mutation))));
  }
  if (mutation.kind() != Mutation::PUT && !mutation.value().empty()) return Refuse("only a put has a value");
  if (mutation.kind() != Mutation::INCREMENT && mutation.delta() != 0) return Refuse("only an increment has a delta");
  return absl::OkStatus();
}

absl::Status CheckCondition(const ClientOperation::Condition& condition, const PlanSoFar& plan) {
  if (!plan.system.conditions) return Refuse(plan.system.name, " has no conditions");
  if (absl::Status status = plan.CheckKey(condition.key()); !status.ok()) return status;
  if (!condition.absent() || condition.value().empty()) return absl::OkStatus();
  return Refuse("a condition is that a row is absent or has a value");
}

// Returns whether some step can leave a value under the key that an increment is refused for.
bool MayHoldNoCounter(const std::string& key, const Plan& plan) {
  constexpr int64_t kSmallDelta = int64_t{1} << 32;  // The increments of a whole plan can't overflow with these.
  return std::ranges::any_of(plan.steps(), [&key](const Step& step) {
    if (step.has_load()) return key.starts_with(kLoadKeyPrefix);
    return std::ranges::any_of(step.client().write().mutations(), [&key](const Mutation& mutation) {
      const bool is_large = mutation.delta() > kSmallDelta || mutation.delta() < -kSmallDelta;
      return mutation.key() == key && (mutation.kind() == Mutation::PUT || is_large);
    });
  });
}

// Each of the later tablets is judged by itself, so the part of one must not be able to undo the part of another.
absl::Status CheckAcrossSplit(const ClientOperation::Batch& batch, const Plan& plan) {
  for (const Mutation& mutation : batch.mutations()) {
    if (mutation.kind() != Mutation::INCREMENT || !MayHoldNoCounter(mutation.key(), plan)) continue;
    return Refuse("a batch over both halves of a split increments ", Quoted(mutation.key()),
                  ", which the plan also puts or may let overflow");
  }
  return absl::OkStatus();
}

std::string MutationText(const Mutation& mutation) {
  const std::string key = KeyText(mutation.key(), mutation.shown_key());
  switch (mutation.kind()) {
    case Mutation::DELETE:
      return absl::StrCat("delete ", key);
    case Mutation::INCREMENT:
      return absl::StrCat("increment ", key, " by ", mutation.delta());
    default:
      return absl::StrCat("put ", key, " = ", Quoted(mutation.value()));
  }
}

std::string ConditionText(const ClientOperation::Condition& condition) {
  return absl::StrCat("if ", Quoted(condition.key()), condition.absent() ? " is absent" : " = ",
                      condition.absent() ? "" : Quoted(condition.value()), ": ");
}

class Write final : public ClientStep {
 public:
  Write() : ClientStep(ClientOperation::kWrite) {}

  absl::Status CheckOperation(const ClientOperation& operation, const PlanSoFar& plan) const override {
    const ClientOperation::Batch& batch = operation.write();
    if (batch.mutations_size() == 0) return Refuse("a write of nothing");
    if (batch.mutations_size() > 1 && !plan.system.operations.contains(history::Kind::kBatch)) {
      return Refuse(plan.system.name, " has no batches");
    }
    if (batch.mutations_size() > kBatchMutationsMax) return Refuse("a batch of ", batch.mutations_size(), " mutations");
    const auto tablet_of = [&](const std::string& key) { return plan.map.TabletOf(key, operation.table()); };
    const uint32_t first = tablet_of(batch.mutations(0).key());
    const uint32_t together = ObjectsPerFirstTablet(plan.plan.shape());
    bool is_across_split = false;
    for (const Mutation& mutation : batch.mutations()) {
      if (absl::Status status = CheckMutation(mutation, plan); !status.ok()) return status;
      const uint32_t tablet = tablet_of(mutation.key());
      is_across_split = is_across_split || tablet != first;
      if (tablet / together != first / together) {
        return Refuse("a batch over tablets ", first, " and ", tablet, "; all keys of a batch lie in one tablet");
      }
    }
    if (is_across_split && !batch.has_condition()) return CheckAcrossSplit(batch, plan.plan);
    if (!batch.has_condition()) return absl::OkStatus();
    if (absl::Status status = CheckCondition(batch.condition(), plan); !status.ok()) return status;
    if (!is_across_split && tablet_of(batch.condition().key()) == first) return absl::OkStatus();
    return Refuse("a condition on another tablet than the write");
  }
  std::string OperationText(const ClientOperation& operation, faults::Words /*words*/) const override {
    const ClientOperation::Batch& batch = operation.write();
    const auto append = [](std::string* out, const Mutation& mutation) { out->append(MutationText(mutation)); };
    return absl::StrCat(batch.has_condition() ? ConditionText(batch.condition()) : "",
                        absl::StrJoin(batch.mutations(), ", ", append));
  }

  std::string Group(const Step& step) const override {
    const auto& mutations = step.client().write().mutations();
    const auto deletes = [](const Mutation& mutation) { return mutation.kind() == Mutation::DELETE; };
    return std::any_of(mutations.begin(), mutations.end(), deletes) ? "delete" : "write";
  }
  bool Simplify(Step* step) const override {
    if (!step->client().write().has_condition()) return false;
    step->mutable_client()->mutable_write()->clear_condition();
    return true;
  }
  RowRequest AsksOf(const Step& step, const std::vector<std::string>& shown_names) const override {
    const ClientOperation::Batch& batch = step.client().write();
    RowRequest request;
    for (const Mutation& mutation : batch.mutations()) {
      request.operations.push_back({.kind = KindOf(mutation),
                                    .key = KeyOf(mutation.key(), mutation.shown_key(), shown_names),
                                    .value = mutation.value(),
                                    .delta = mutation.delta()});
    }
    if (!batch.has_condition()) return request;
    history::Condition& condition = request.conditions.emplace_back(batch.condition().key());
    if (!batch.condition().absent()) condition.value = batch.condition().value();
    return request;
  }
};

}  // namespace

const StepKind& WriteStep() {
  static const Write kind;
  return kind;
}

}  // namespace holdfast::plan
