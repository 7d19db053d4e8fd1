#include "harness/check/linearize/start_value.h"

#include <algorithm>
#include <cstdint>
#include <tuple>
#include <vector>

#include "absl/container/flat_hash_map.h"

namespace holdfast::check {
namespace {

using history::kAbsent;
using history::Kind;
using history::kUnobserved;
using history::Operation;
using history::Outcome;

bool Removes(const Operation& op) {
  const bool writes = op.kind == Kind::kPut || op.kind == Kind::kWrite || op.kind == Kind::kCompareAndSet;
  return op.kind == Kind::kDelete || (writes && op.value == kAbsent);
}

// What an operation saw of its cell; kUnobserved if it saw nothing of it.
Symbol SeenBy(const Operation& op) {
  if (!op.ok()) return kUnobserved;
  if (op.kind == Kind::kGet || op.kind == Kind::kRead) return op.value;
  return op.kind == Kind::kCompareAndSet ? op.expected : kUnobserved;
}

}  // namespace

Symbol DefaultStart(Model model, history::SymbolTable* symbols) {
  if (model == Model::kKvAppend) return symbols->Intern("");
  return model == Model::kCounter ? symbols->Intern("0") : kAbsent;
}

void ReadNothingAsStart(Model model, Symbol initial, History* history) {
  const bool cells_alone =
      model == Model::kCasRegister || model == Model::kKv || model == Model::kKvAppend || model == Model::kCounter;
  std::vector<Operation>& operations = history->operations;
  if (!cells_alone || initial == kAbsent || std::any_of(operations.begin(), operations.end(), Removes)) return;
  for (Operation& op : operations) {
    const bool reads = op.kind == Kind::kGet || op.kind == Kind::kRead;
    if (reads && op.value == kAbsent) op.value = initial;
    if (op.expected == kAbsent) op.expected = initial;
  }
}

std::optional<Symbol> ValueBeforeAllWrites(const History& history) {
  // The first call that can have given a cell a value. Sums and texts that are put together can be anything.
  absl::flat_hash_map<std::tuple<uint32_t, Symbol, Symbol>, int64_t> written;
  // Most values are written once. The first write of each stands here instead, which takes a fraction of the time.
  std::vector<const Operation*> first_write(history.symbols.size());
  for (const Operation& op : history.operations) {
    if (op.outcome == Outcome::kFail) continue;
    const bool writes = op.kind == Kind::kPut || op.kind == Kind::kWrite || op.kind == Kind::kCompareAndSet;
    const bool builds = op.kind == Kind::kIncrement || op.kind == Kind::kAppend;
    if (writes && op.value < first_write.size() && first_write[op.value] == nullptr) {
      first_write[op.value] = &op;
    } else if (writes || builds) {
      written.try_emplace({op.object, op.key, writes ? op.value : kUnobserved}, op.invoke);
    }
  }
  std::optional<Symbol> start;
  for (const Operation& op : history.operations) {
    const Symbol seen = SeenBy(op);
    if (seen == kUnobserved || seen == kAbsent || seen == start) continue;
    const Operation* const first = first_write[seen];
    if (first != nullptr && first->object == op.object && first->key == op.key && first->invoke < op.complete) continue;
    const auto may_come_from = [&](Symbol value) {
      const auto found = written.find({op.object, op.key, value});
      return found != written.end() && found->second < op.complete;
    };
    if (may_come_from(seen) || may_come_from(kUnobserved)) continue;
    if (start.has_value()) return std::nullopt;
    start = seen;
  }
  return start;
}

}  // namespace holdfast::check
