#include "harness/check/transactions/transaction_reader.h"

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/str_cat.h"
#include "harness/history/entry_fields.h"

namespace holdfast::check {
namespace {

using history::EdnValue;
using EventType = history::JepsenEvent::Type;

struct RecordedStep {
  enum class Kind : uint8_t { kRead, kWrite, kAppend, kUnknown };
  Kind kind = Kind::kUnknown;
  const EdnValue* what = nullptr;
  const EdnValue* key = nullptr;
  const EdnValue* value = nullptr;  // nullptr: it has none, or nil
};

RecordedStep::Kind KindOfStep(std::string_view name) {
  using Kind = RecordedStep::Kind;
  if (name == "r" || name == "read" || name == "get") return Kind::kRead;
  if (name == "w" || name == "write" || name == "put") return Kind::kWrite;
  if (name == "append") return Kind::kAppend;
  const std::string usual = history::FunctionFromName(name);
  return usual == name ? Kind::kUnknown : KindOfStep(usual);
}

std::optional<RecordedStep> StepOf(const EdnValue& written) {
  RecordedStep step;
  if (written.type == EdnValue::Type::kMap) {
    // The fields are only read.
    const history::EntryFields fields(const_cast<EdnValue*>(&written));
    step = {.what = fields[history::Field::kFunction],
            .key = fields[history::Field::kKey],
            .value = fields[history::Field::kValue]};
  } else if (const size_t size = written.items.size(); written.type == EdnValue::Type::kList && size / 2 == 1) {
    step = {.what = &written.items[0], .key = &written.items[1], .value = size == 3 ? &written.items[2] : nullptr};
  }
  if (step.what == nullptr || step.key == nullptr) return std::nullopt;
  if (step.value != nullptr && step.value->nil()) step.value = nullptr;
  step.kind = KindOfStep(step.what->text);
  return step;
}

// Returns the steps as the value, with the key of an independent workload if there is one.
history::Tuple SplitSteps(const EdnValue& value) {
  const history::Tuple tuple = history::TupleOf(value);
  const bool has_key = tuple.key != nullptr && tuple.key->items.empty() && history::HoldsSteps(*tuple.value);
  return has_key ? tuple : history::Tuple{.value = &value};
}

class TransactionReader : public WorkloadReader {
 public:
  TransactionReader(Workload workload, RecordedTransactions* result)
      : workload_(workload), lists_(workload == Workload::kListAppend), result_(*result), history_(result->history) {}

  [[gnu::flatten]] absl::Status Take(uint32_t position, std::string_view /*f*/, history::JepsenEvent* event) override {
    const EdnValue& value = event->value();
    const history::Tuple steps = SplitSteps(value);
    const bool has_failed = event->type == EventType::kInfo || event->type == EventType::kFail;
    // A call that did not end well may have a reason in place of its steps.
    if (value.nil() || (has_failed && !WhatStepsTell(value).has_value())) return absl::OkStatus();
    if (steps.value->type != EdnValue::Type::kList) {
      return absl::InvalidArgumentError("the :value of a transaction is a list of its steps");
    }
    contents_.resize(position + 1);
    Content& content = contents_.back();
    prefix_.clear();
    if (steps.key != nullptr) prefix_.append(BytesOf(*steps.key, &bytes_)).push_back('/');
    content = {.part = steps.key == nullptr ? history::kAbsent : parts_.Intern(prefix_), .has_steps = true};
    content.accesses.begin = static_cast<uint32_t>(history_.access_count());
    digest_ = content.part;
    for (const EdnValue& written : steps.value->items) {
      const std::optional<RecordedStep> step = StepOf(written);
      if (!step.has_value()) {
        return absl::InvalidArgumentError("a step of a transaction is [what key value], such as [:r x 1]");
      }
      content.reads = content.reads || step->kind == RecordedStep::Kind::kRead;
      if (absl::Status status = TakeStep(*step, event->type); !status.ok()) return status;
    }
    content.accesses.end = static_cast<uint32_t>(history_.access_count());
    event->digest = static_cast<uint32_t>(digest_ >> 32) | 1;
    return absl::OkStatus();
  }

  void Finish(const history::JepsenEvents& events, std::span<const RecordedCall> calls) override {
    contents_.resize(events.list.size());
    for (const RecordedCall& call : calls) {
      // An end without a value tells nothing new.
      const bool is_answered = call.end != kNone && contents_[call.end].has_steps;
      const Content& content = contents_[is_answered ? call.end : call.first()];
      const history::JepsenEvent& first = events.list[call.first()];
      const bool has_committed = call.fate == Fate::kCommitted;
      history_.Add({.begin = call.begin_moment,
                    .end = has_committed ? call.end_moment : kNoMoment,
                    .session = events.lacks_processes ? kNone : SessionOf(first.process, content.part, call),
                    .line = first.line,
                    .fate = call.fate},
                   content.accesses);
      result_.has_calls = result_.has_calls || call.invoke != kNone;
      if (has_committed && content.accesses.end > content.accesses.begin) ++result_.committed_count;
      if (has_committed && content.reads && !is_answered) ++result_.unanswered_count;
    }
    if (workload_ == Workload::kLongFork) AddMissingWriters();
  }

 private:
  struct Content {
    AccessRange accesses = {};
    history::Symbol part = history::kAbsent;  // the key of an independent workload
    bool has_steps = false;
    bool reads = false;
  };
  struct Session {
    uint32_t number = kNone;
    int64_t busy_until = 0;
  };

  // Adds to what a call and its end have in common: the keys in their order, and the values that are written.
  void Digest(uint32_t id) { digest_ = (digest_ + id + 1) * 0x9E3779B97F4A7C15; }

  absl::Status TakeStep(const RecordedStep& step, EventType type) {
    const std::string_view name = BytesOf(*step.key, &bytes_);
    for (const char c : name) Digest(static_cast<uint8_t>(c));
    const auto key = [&] {
      return prefix_.empty() ? history_.Key(name, !lists_) : history_.Key(prefix_ + std::string(name), !lists_);
    };
    if (step.kind == RecordedStep::Kind::kRead) {
      // Only an answer says that there was nothing.
      const bool is_blank = step.value == nullptr || (step.value->collection() && step.value->items.empty());
      const bool is_answer = type == EventType::kOk || (type == EventType::kInfo && !is_blank);
      return is_answer ? TakeRead(key(), step.value) : absl::OkStatus();
    }
    if (step.kind != (lists_ ? RecordedStep::Kind::kAppend : RecordedStep::Kind::kWrite)) {
      return absl::InvalidArgumentError(absl::StrCat("model ", std::string(WorkloadName(workload_)),
                                                     " has no step ':", step.what->text, "'; it has ",
                                                     lists_ ? ":append" : ":w", " and :r"));
    }
    if (step.value == nullptr) return absl::InvalidArgumentError("nothing can't be written");
    const KeyId written = key();
    const ElementId element = history_.Element(written, BytesOf(*step.value, &bytes_));
    Digest(element);
    history_.Write(written, element);
    return absl::OkStatus();
  }

  absl::Status TakeRead(KeyId key, const EdnValue* value) {
    elements_.clear();
    if (value != nullptr && lists_) {
      if (!value->collection()) return absl::InvalidArgumentError("a read of list-append returns a list");
      for (const EdnValue& element : value->items) {
        const auto place = static_cast<uint32_t>(elements_.size());
        elements_.push_back(history_.Element(key, BytesOf(element, &bytes_), place));
      }
    } else if (value != nullptr) {
      elements_.push_back(history_.Element(key, BytesOf(*value, &bytes_)));
    }
    history_.Read(key, elements_);
    return absl::OkStatus();
  }

  // A client that calls again before its answer has come promises no order: it begins a new session.
  uint32_t SessionOf(history::Symbol process, history::Symbol part, const RecordedCall& call) {
    Session& session = sessions_[{process, part}];
    if (session.number == kNone || call.begin_moment < session.busy_until) session = {session_count_++, 0};
    if (call.fate == Fate::kCommitted) session.busy_until = call.end_moment;
    return session.number;
  }

  // Histories of long forks may hold only the reads: somebody else wrote each value.
  void AddMissingWriters() {
    std::vector<bool> written(history_.element_count(), false);
    for (TransactionId id = 0; id < history_.size(); ++id) {
      for (const Access& access : history_.accesses(id)) {
        if (access.kind == Access::Kind::kWrite) written[access.begin] = true;
      }
    }
    for (ElementId element = 0; element < written.size(); ++element) {
      if (written[element]) continue;
      const uint32_t begin = static_cast<uint32_t>(history_.access_count());
      history_.Write(history_.key_of(element), element);
      history_.Add({}, {begin, begin + 1});
    }
  }

  const Workload workload_;
  const bool lists_;
  RecordedTransactions& result_;
  TransactionHistory& history_;
  std::vector<Content> contents_;  // by the position of the event
  history::SymbolTable parts_;
  absl::flat_hash_map<std::pair<history::Symbol, history::Symbol>, Session> sessions_;  // by process and part
  uint32_t session_count_ = 0;
  // Of the event at hand.
  std::string prefix_;
  uint64_t digest_ = 0;
  std::vector<ElementId> elements_;
  std::string bytes_;
};

}  // namespace

std::unique_ptr<WorkloadReader> NewTransactionReader(Workload workload, RecordedTransactions* transactions) {
  return std::make_unique<TransactionReader>(workload, transactions);
}

std::optional<StepsTell> WhatStepsTell(const EdnValue& value) {
  const EdnValue& steps = *SplitSteps(value).value;
  if (steps.type != EdnValue::Type::kList || steps.items.empty()) return std::nullopt;
  for (const EdnValue& written : steps.items) {
    const std::optional<RecordedStep> step = StepOf(written);
    if (!step.has_value() || step->kind == RecordedStep::Kind::kUnknown) return std::nullopt;
    if (step->kind == RecordedStep::Kind::kAppend) return StepsTell::kLists;
    if (step->kind == RecordedStep::Kind::kWrite) return StepsTell::kRegisters;
    if (step->value != nullptr) return step->value->collection() ? StepsTell::kLists : StepsTell::kRegisters;
  }
  return StepsTell::kNothing;
}

}  // namespace holdfast::check
