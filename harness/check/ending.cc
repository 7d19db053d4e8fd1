#include "harness/check/ending.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace holdfast::check {
namespace {

using history::Outcome;
using history::Reason;

// Why it may not have ended so; as a code; empty if it may.
std::string_view Fault(const ReplySeen& reply, Facts* facts) {
  const auto increments = std::ranges::count(reply.operations, history::Kind::kIncrement, &history::RowOperation::kind);
  if (reply.result.outcome == Outcome::kOk) {
    const auto answers =
        std::ranges::count_if(reply.result.results, [](const auto& one) { return one.value.has_value(); });
    if (!reply.writes() || answers == increments) return "";
    facts->insert(facts->end(), {{"expected", increments}, {"seen", answers}});
    return "ending.wrong-answer-count";
  }
  switch (reply.result.reason) {
    case Reason::kWrongType:
      return increments > 0 ? "" : "ending.false-wrong-type";
    case Reason::kTabletGone:
      return reply.table_dropped ? "" : "ending.false-table-gone";
    case Reason::kStale:
      return "ending.answer-forgotten";
    case Reason::kNotOfRows:
      return "ending.impossible-refusal";
    case Reason::kSessionClosed:
    case Reason::kConditionFalse:
    case Reason::kKeysApart:
      return "";
    case Reason::kNone:
    case Reason::kTryAgain:
      return reply.time_is_over ? "" : "ending.gave-up-early";
  }
  return "";
}

}  // namespace

bool ReplySeen::writes() const { return !std::ranges::all_of(operations, history::IsRead); }

std::optional<Violation> CheckEnding(const ReplySeen& reply) {
  Facts facts;
  const std::string_view code = Fault(reply, &facts);
  if (code.empty()) return std::nullopt;
  facts.insert(facts.begin(), {{"object", reply.object}, {"operation", reply.text}});
  return Violation{
      code,
      std::move(facts),
      {absl::StrCat("the reply: ", std::string(history::ReasonText(reply.result.reason)), "; ", reply.result.message)}};
}

}  // namespace holdfast::check
