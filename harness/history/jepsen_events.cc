#include "harness/history/jepsen_events.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <set>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "harness/history/edn_text.h"
#include "harness/history/entry_fields.h"
#include "harness/history/event_sequence.h"

namespace holdfast::history {
namespace {

using EventType = JepsenEvent::Type;

constexpr std::string_view kKnownNames =
    "read, write, cas, get, put, delete, append, add, increment, batch, scan, snapshot, restore, drop";

bool EdnInteger(const EdnValue& value, int64_t* number) {
  if (value.type != EdnValue::Type::kNumber) return false;
  const char* const end = value.text.data() + value.text.size();
  const auto [stop, error] = std::from_chars(value.text.data(), end, *number);
  return error == std::errc() && stop == end;
}

const EdnValue* EntryOf(const EdnValue& map, std::initializer_list<std::string_view> names) {
  for (size_t i = 0; i + 1 < map.items.size(); i += 2) {
    for (const std::string_view name : names) {
      if (map.items[i].keyword(name)) return &map.items[i + 1];
    }
  }
  return nullptr;
}

// True if the end has a value in some place of a list where the call has nil.
bool FillsGap(const EdnValue& call, const EdnValue& end) {
  if (call.nil()) return !end.nil();
  if (call.items.size() != end.items.size()) return false;
  for (size_t i = 0; i < call.items.size(); ++i) {
    if (FillsGap(call.items[i], end.items[i])) return true;
  }
  return false;
}

class JepsenBuilder {
 public:
  JepsenBuilder(const JepsenEvents& events, const ImportOptions& options, Imported* imported, ParseError* error)
      : names_(events),
        events_(events.list),
        options_(options),
        imported_(*imported),
        history_(imported->history),
        error_(*error) {}

  bool Run() {
    if (options_.stop && options_.stop()) return Fail(JepsenEvent(), "stopped");
    if (!names_.unpaired.message.empty()) {
      error_ = names_.unpaired;
      return false;
    }
    if (!SequenceEvents(names_, &sequence_, &error_)) return false;
    Decide();
    NumberProcesses();
    operation_of_.resize(events_.size());
    for (const uint32_t i : sequence_.order) {
      if (now_ % kEventsBetweenStops == 0 && options_.stop && options_.stop()) return Fail(events_[i], "stopped");
      if (!(events_[i].type == EventType::kInvoke ? Invoke(i) : End(i))) return false;
      ++now_;
    }
    return true;
  }

 private:
  static constexpr int64_t kEventsBetweenStops = 65536;
  static constexpr uint32_t kProcessMax = 0xFFFFFFFE;

  bool Fail(const JepsenEvent& where, std::string message) {
    error_ = {where.line, where.column, std::move(message)};
    return false;
  }

  // Returns what the function of an event is called; the end of a call need not say it.
  std::string_view FunctionOf(const JepsenEvent& event) const { return names_.name(event.f); }

  // Clients that have a number keep it. Names, and numbers that do not fit, get those that follow.
  void NumberProcesses() {
    std::vector<Symbol> others;
    uint64_t next = 0;
    for (const JepsenEvent& event : events_) {
      if (!processes_.try_emplace(event.process, 0).second) continue;
      const std::string_view name = names_.name(event.process);
      uint32_t number = 0;
      const auto [stop, error] = std::from_chars(name.data(), name.data() + name.size(), number);
      if (error != std::errc() || stop != name.data() + name.size() || number > kProcessMax / 2) {
        others.push_back(event.process);
        continue;
      }
      processes_[event.process] = number;
      next = std::max(next, uint64_t{number} + 1);
    }
    for (const Symbol other : others) processes_[other] = static_cast<uint32_t>(next++);
  }

  const JepsenEvent* EndOf(size_t call) const {
    const uint32_t end = sequence_.partner[call];
    return end == EventSequence::kNone ? nullptr : &events_[end];
  }

  // The value of a call, or, where only the end knows it, that of the end.
  const EdnValue& ValueOf(size_t call) const {
    const EdnValue& value = events_[call].value();
    const JepsenEvent* const end = EndOf(call);
    // Behind :info, a keyword says what went wrong.
    const bool tells = end != nullptr && !end->value().nil() &&
                       (end->type == EventType::kOk ||
                        (end->type == EventType::kInfo && end->value().type != EdnValue::Type::kKeyword));
    if (!tells) return value;
    const Tuple tuple = TupleOf(value);
    const bool open = value.nil() || (tuple.key != nullptr && tuple.value->nil());
    return open || CompletesCompare(call) ? end->value() : value;
  }

  // True if the call is a compare-and-set that leaves a value open, and its end tells it.
  bool CompletesCompare(size_t call) const {
    const JepsenEvent& event = events_[call];
    const JepsenEvent* const end = EndOf(call);
    return event.type == EventType::kInvoke && end != nullptr && !event.value().nil() && FunctionOf(event) == "cas" &&
           FillsGap(event.value(), end->value());
  }

  void Decide() {
    std::set<std::string_view> names;
    for (const JepsenEvent& event : events_) {
      names.insert(FunctionOf(event));
      says_absent_ = says_absent_ || event.value().keyword("absent");
    }
    for (size_t i = 0; i < events_.size() && !leaves_expected_open_; ++i) leaves_expected_open_ = CompletesCompare(i);
    compares_ = options_.failed_cas_differed;
    const auto has = [&](std::string_view name) { return names.contains(name); };
    imported_.typed_values = !has("append");
    independent_ = IsIndependent(has("add") || options_.model == "set");
    // A read or a write has no comparison to fail for: if one failed without a reason, this recorder gives none.
    for (uint32_t i = 0; compares_ && i < events_.size(); ++i) {
      const JepsenEvent& event = events_[i];
      if (event.type != EventType::kFail || sequence_.partner[i] == EventSequence::kNone) continue;
      compares_ = FunctionOf(events_[sequence_.partner[i]]) == "cas" || HasReason(event);
    }
    const bool adds = has("add");
    const bool others = std::any_of(names.begin(), names.end(), [](std::string_view name) {
      return !name.empty() && name != "add" && name != "read" && name != "get";
    });
    if (!options_.model.empty()) {
      set_ = options_.model == "set";
    } else if (adds && !others) {
      DecideWhatIsAddedTo();
    }
    // Rows and registers have words of their own for the same. Where a file has both, a compare-and-set, which is there
    // for registers only, tells what it is about.
    const bool wide = has("append") || has("batch") || has("scan") || has("snapshot");
    const bool rows = has("get") || has("put") || has("delete") || wide;
    const bool registers = has("read") || has("write") || has("cas");
    if (!rows || !registers || set_ || options_.model == "counter") return;
    if (options_.model == "cas-register" || (options_.model.empty() && has("cas") && !wide)) {
      words_ = Words::kRegister;
    } else if (!has("cas")) {
      words_ = Words::kRows;
    }
  }

  // Entries of an independent workload: every value is a pair, or one is tagged as such.
  bool IsIndependent(bool adds) const {
    bool pairs = true;
    bool any = false;
    for (size_t i = 0; i < events_.size(); ++i) {
      const JepsenEvent& event = events_[i];
      if (event.type != EventType::kInvoke) continue;
      const EdnValue& value = ValueOf(i);
      const std::string_view f = FunctionOf(event);
      if (event.key != 0 || f == "batch" || f == "scan" || f == "snapshot") return false;
      if (value.nil()) continue;
      if (f == "cas" && IsFlatCompare(value)) {
        any = true;
        continue;
      }
      const Tuple tuple = TupleOf(value);
      if (tuple.tagged) return true;
      pairs = pairs && tuple.key != nullptr;
      if (!pairs) continue;
      any = true;
      if (f == "cas") pairs = tuple.value->type == EdnValue::Type::kList && tuple.value->items.size() == 2;
      // The two members of a set are no key and value.
      if (adds && f == "read" && event.value().nil()) {
        pairs = !tuple.key->collection() && tuple.value->collection();
      }
    }
    return pairs && any;
  }

  void DecideWhatIsAddedTo() {
    bool counts = false;
    for (size_t i = 0; i < events_.size(); ++i) {
      if (events_[i].type != EventType::kInvoke) continue;
      const JepsenEvent* const end = EndOf(i);
      int64_t number = 0;
      if (FunctionOf(events_[i]) == "add") {
        const EdnValue& value = Part(ValueOf(i));
        set_ = set_ || (!value.nil() && !EdnInteger(value, &number));
        // An answer [delta new] tells the sum.
        counts =
            counts || (end != nullptr && end->type == EventType::kOk && EdnInteger(Part(events_[i].value()), &number) &&
                       Part(end->value()).type == EdnValue::Type::kList);
      } else if (end != nullptr && end->type == EventType::kOk) {
        const EdnValue& value = Part(end->value());
        set_ = set_ || value.collection();
        counts = counts || value.type == EdnValue::Type::kNumber;
      }
    }
    if (set_ && counts) {
      set_ = false;
      imported_.model_doubt = "some reads return a number and some a collection, so it is neither a counter nor a set";
    } else if (!set_ && !counts) {
      imported_.model_doubt = "no read tells whether numbers are added to a set or to a counter";
    }
  }

  // A value without its key.
  const EdnValue& Part(const EdnValue& value) const {
    if (!independent_) return value;
    const Tuple tuple = TupleOf(value);
    return tuple.key == nullptr ? value : *tuple.value;
  }

  Symbol Intern(const EdnValue& value) {
    const bool raw = !imported_.typed_values && value.type == EdnValue::Type::kString;
    return history_.symbols.Intern(raw ? value.text : BytesOfEdn(value));
  }
  Symbol Scalar(const EdnValue& value, Symbol nil) { return value.nil() ? nil : Intern(value); }

  bool KindOf(const JepsenEvent& event, Kind* kind) {
    const std::string_view f = FunctionOf(event);
    if (set_ && f == "add") {
      *kind = Kind::kAdd;
    } else if (set_ && (f == "read" || f == "get")) {
      *kind = Kind::kMembers;
    } else if (f == "add") {
      *kind = Kind::kIncrement;
    } else if (f == "members" || f == "refused-cas" || !KindFromName(f, kind)) {
      return Fail(event, "unknown :f :" + std::string(f) + "; known are " + std::string(kKnownNames));
    }
    const auto say = [kind](Kind one, Kind other) { *kind = *kind == one ? other : *kind; };
    if (words_ == Words::kRegister) {
      say(Kind::kGet, Kind::kRead);
      say(Kind::kPut, Kind::kWrite);
      say(Kind::kDelete, Kind::kWrite);  // of nothing
    } else if (words_ == Words::kRows) {
      say(Kind::kRead, Kind::kGet);
      say(Kind::kWrite, Kind::kPut);
    }
    return true;
  }

  // Which register, row or set it is about.
  bool SetKey(const JepsenEvent& event, const EdnValue& value, Operation* op) {
    if (event.key != 0) op->key = Intern(names_.keys[event.key]);
    if (independent_ && !value.nil()) {
      const Tuple tuple = TupleOf(value);
      const bool flat = op->kind == Kind::kCompareAndSet && IsFlatCompare(value);
      const EdnValue* const key = flat ? &value.items[0] : tuple.key;
      if (key == nullptr) return Fail(event, "the :value is [key value] in the other entries, but not here");
      op->key = Scalar(*key, kAbsent);
    }
    if (set_ && op->key != kAbsent) {
      const auto number = static_cast<uint32_t>(sets_.size());
      op->object = sets_.try_emplace({op->object, op->key}, number).first->second;
    }
    return true;
  }

  // [key expected new], as some independent workloads write it.
  static bool IsFlatCompare(const EdnValue& value) {
    return value.type == EdnValue::Type::kList && value.items.size() == 3;
  }

  bool Invoke(uint32_t position) {
    const JepsenEvent& event = events_[position];
    Operation op;
    op.object = event.object;
    op.group = event.group;
    op.step = event.step;
    op.process = processes_[event.process];
    op.invoke = now_;
    const EdnValue& whole = ValueOf(position);
    if (!KindOf(event, &op.kind) || !SetKey(event, whole, &op)) return false;
    const EdnValue& value = Part(whole);
    switch (op.kind) {
      case Kind::kPut:
      case Kind::kWrite:
      case Kind::kAppend:
        op.value = FunctionOf(event) == "delete" ? kAbsent : Scalar(value, kAbsent);
        break;
      case Kind::kAdd:
        if (value.nil()) return Fail(event, "the :value of an add is missing");
        op.value = Intern(value);
        break;
      case Kind::kCompareAndSet: {
        const size_t first = independent_ && IsFlatCompare(value) ? 1 : 0;
        if (value.type != EdnValue::Type::kList || value.items.size() != first + 2) {
          return Fail(event, "the :value of a cas is [expected new]");
        }
        op.expected = Scalar(value.items[first], kAbsent);
        op.value = Scalar(value.items[first + 1], kAbsent);
        const JepsenEvent* const end = EndOf(position);
        // Nobody knows what it expected, so it is a write that may or may not have happened.
        if (leaves_expected_open_ && op.expected == kAbsent && (end == nullptr || end->type != EventType::kOk)) {
          op.kind = Kind::kWrite;
        }
        break;
      }
      case Kind::kIncrement: {
        const bool answered = value.type == EdnValue::Type::kList && !value.items.empty();
        if (!EdnInteger(answered ? value.items[0] : value, &op.delta)) {
          return Fail(event, "the :value of an increment is a whole number");
        }
        break;
      }
      case Kind::kBatch:
        if (!Batch(event, value, &op)) return false;
        break;
      default:
        break;
    }
    operation_of_[position] = static_cast<uint32_t>(history_.operations.size());
    history_.operations.push_back(op);
    return true;
  }

  bool Batch(const JepsenEvent& event, const EdnValue& value, Operation* op) {
    static constexpr const char* kForms =
        "a batch is a list of [:put k v], [:delete k], [:increment k n] and, for conditions, [:get k v]";
    if (value.type != EdnValue::Type::kList) return Fail(event, kForms);
    std::vector<Mutation> mutations;
    for (const EdnValue& item : value.items) {
      Mutation mutation;
      mutation.value = kUnobserved;
      const size_t size = item.items.size();
      if (item.type != EdnValue::Type::kList || size < 2 || !KindFromName(item.items[0].text, &mutation.kind) ||
          item.items[1].nil()) {
        return Fail(event, kForms);
      }
      mutation.key = Intern(item.items[1]);
      if ((mutation.kind == Kind::kPut || mutation.kind == Kind::kGet) && size == 3) {
        mutation.value = Scalar(item.items[2], kAbsent);
      } else if (mutation.kind == Kind::kIncrement && (size == 3 || size == 4) &&
                 EdnInteger(item.items[2], &mutation.delta)) {
        if (size == 4) mutation.value = Scalar(item.items[3], kUnobserved);
      } else if ((mutation.kind != Kind::kDelete && mutation.kind != Kind::kGet) || size != 2) {
        return Fail(event, kForms);
      }
      mutations.push_back(mutation);
    }
    op->list = history_.AddMutations(mutations);
    return true;
  }

  bool End(uint32_t position) {
    const JepsenEvent& event = events_[position];
    Operation* const op = &history_.operations[operation_of_[sequence_.partner[position]]];
    if (sequence_.doubtful.contains(sequence_.partner[position])) return true;
    const bool writes = op->kind == Kind::kWrite || op->kind == Kind::kCompareAndSet;
    if (event.type == EventType::kInfo || (writes && Part(event.value()).keyword("timed-out"))) {
      return true;  // it may take effect at any later time
    }
    op->complete = now_;
    if (event.type == EventType::kOk) {
      op->outcome = Outcome::kOk;
      return Answer(event, op);
    }
    op->outcome = Outcome::kFail;
    if (op->kind == Kind::kCompareAndSet && (event.differs || (compares_ && !HasReason(event)))) {
      // It did not happen because the comparison was false, which is an observation.
      op->kind = Kind::kRefusedCompare;
      op->outcome = Outcome::kOk;
    }
    return true;
  }

  // A failure repeats the value of its call; anything else in its place says why it failed.
  bool HasReason(const JepsenEvent& event) const {
    const EdnValue& part = Part(event.value());
    const bool repeats = part.nil() || (FunctionOf(event) == "cas" ? part.type == EdnValue::Type::kList
                                                                   : part.type != EdnValue::Type::kKeyword);
    return event.has_reason || !repeats;
  }

  bool Answer(const JepsenEvent& event, Operation* op) {
    const bool reads = op->kind == Kind::kGet || op->kind == Kind::kRead;
    if (event.value().keyword("absent")) {
      if (reads) op->value = kAbsent;
      return true;
    }
    if (reads && (!event.has_value || (event.value().nil() && says_absent_))) return true;
    const bool flat = op->kind == Kind::kCompareAndSet && IsFlatCompare(event.value());
    if (independent_ && !event.value().nil() && TupleOf(event.value()).key == nullptr && !flat) {
      return Fail(event, "the :value is [key value] in the other entries, but not here");
    }
    const EdnValue& value = Part(event.value());
    switch (op->kind) {
      case Kind::kGet:
      case Kind::kRead:
        op->value = Scalar(value, kAbsent);
        return true;
      case Kind::kIncrement:
        // [delta new]; the bare delta says nothing of the new number.
        if (value.type == EdnValue::Type::kList && value.items.size() == 2) {
          op->value = Scalar(value.items[1], kUnobserved);
        }
        return true;
      case Kind::kBatch:
        return value.type != EdnValue::Type::kList || Batch(event, value, op);
      case Kind::kMembers:
        return Members(event, value, op);
      case Kind::kScan:
      case Kind::kSnapshot:
      case Kind::kRestore:
        return value.type != EdnValue::Type::kMap || Rows(event, value, op);
      default:
        return true;
    }
  }

  bool Members(const JepsenEvent& event, const EdnValue& value, Operation* op) {
    if (!event.has_value) return true;
    if (!value.nil() && !value.collection())
      return Fail(event, "a read of a set returns its members as a set or a list");
    std::vector<Symbol> members;
    for (const EdnValue& item : value.items) {
      if (item.nil()) return Fail(event, "a set has nil as a member");
      members.push_back(Intern(item));
    }
    std::sort(members.begin(), members.end());
    members.erase(std::unique(members.begin(), members.end()), members.end());
    std::vector<Row> rows;
    for (const Symbol member : members) rows.push_back({member, member});
    op->list = history_.AddRows(std::move(rows));
    return true;
  }

  bool Rows(const JepsenEvent& event, const EdnValue& value, Operation* op) {
    std::vector<Row> rows(value.items.size() / 2);
    for (size_t i = 0; i < rows.size(); ++i) {
      if (value.items[2 * i].nil()) return Fail(event, "a row needs a key");
      rows[i] = {Intern(value.items[2 * i]), Scalar(value.items[2 * i + 1], kUnobserved)};
    }
    std::sort(rows.begin(), rows.end(), [](const Row& a, const Row& b) { return a.key < b.key; });
    for (size_t i = 1; i < rows.size(); ++i) {
      if (rows[i].key == rows[i - 1].key) return Fail(event, "a key stands twice in the rows");
    }
    op->list = history_.AddRows(std::move(rows));
    return true;
  }

  // What reads and writes are called.
  enum class Words : uint8_t { kAsTheyStand, kRegister, kRows };

  const JepsenEvents& names_;
  const std::deque<JepsenEvent>& events_;
  const ImportOptions& options_;
  Imported& imported_;
  History& history_;
  ParseError& error_;
  EventSequence sequence_;
  int64_t now_ = 0;                                       // number of the event at hand
  std::vector<uint32_t> operation_of_;                    // by position of the call
  absl::flat_hash_map<Symbol, uint32_t> processes_;       // name -> number
  std::map<std::pair<uint32_t, Symbol>, uint32_t> sets_;  // object and key of a set -> its object number
  Words words_ = Words::kAsTheyStand;
  bool independent_ = false;
  bool set_ = false;
  bool compares_ = false;              // a compare-and-set that failed without a reason found another value
  bool leaves_expected_open_ = false;  // nil in the call of a compare-and-set may stand for any value
  bool says_absent_ = false;           // a read that found nothing says :absent, so that nil says that nobody looked
};

}  // namespace

Tuple TupleOf(const EdnValue& value) {
  if (value.type == EdnValue::Type::kList && value.items.size() == 2) return {&value.items[0], &value.items[1], false};
  if (value.type != EdnValue::Type::kTagged) return {};
  const std::string_view tag = value.text;
  if (!tag.ends_with("Tuple") && !tag.ends_with("MapEntry") && !tag.ends_with("tuple")) return {};
  const EdnValue& inner = value.items.front();
  Tuple tuple = TupleOf(inner);
  if (inner.type == EdnValue::Type::kMap) {
    tuple.key = EntryOf(inner, {"key", "k"});
    tuple.value = EntryOf(inner, {"value", "val", "v"});
  }
  tuple.tagged = true;
  return tuple.key == nullptr || tuple.value == nullptr ? Tuple() : tuple;
}

bool HoldsSteps(const EdnValue& value) {
  if (value.type != EdnValue::Type::kList || value.items.empty()) return false;
  const EdnValue& step = value.items.front();
  if (step.type != EdnValue::Type::kList || step.items.size() < 2) return false;
  return step.items[0].type == EdnValue::Type::kKeyword || step.items[0].type == EdnValue::Type::kString;
}

uint32_t JepsenEvents::AddKey(EdnValue key) {
  if (key.nil()) return 0;
  const auto [found, added] = key_numbers_.try_emplace(EdnText(key), static_cast<uint32_t>(keys.size()));
  if (added) keys.push_back(std::move(key));
  return found->second;
}

bool JepsenTypeFromName(std::string_view name, std::optional<JepsenEvent::Type>* type) {
  static constexpr std::pair<std::string_view, EventType> kTypes[] = {
      {"invoke", EventType::kInvoke},     {"ok", EventType::kOk},        {"fail", EventType::kFail},
      {"info", EventType::kInfo},         {"call", EventType::kInvoke},  {"return", EventType::kOk},
      {"failed", EventType::kFail},       {"unknown", EventType::kInfo}, {"timeout", EventType::kInfo},
      {"indeterminate", EventType::kInfo}};
  for (const auto& [known, value] : kTypes) {
    *type = value;
    if (name == known) return true;
  }
  type->reset();
  if (name.starts_with(':')) name.remove_prefix(1);
  name = WithoutNamespace(name);
  if (name.size() > 16) return false;
  const std::string plain = PlainName(name);
  for (const auto& [known, value] : kTypes) {
    if (plain == known) {
      *type = value;
      return true;
    }
  }
  return plain == "sleep" || plain == "log";
}

std::string FunctionFromName(std::string_view name) {
  static constexpr std::pair<std::string_view, std::string_view> kOthers[] = {{"r", "read"},
                                                                              {"w", "write"},
                                                                              {"load", "read"},
                                                                              {"store", "write"},
                                                                              {"set", "put"},
                                                                              {"upsert", "put"},
                                                                              {"del", "delete"},
                                                                              {"remove", "delete"},
                                                                              {"incr", "increment"},
                                                                              {"inc", "increment"},
                                                                              {"compareandset", "cas"},
                                                                              {"compareandswap", "cas"},
                                                                              {"compareexchange", "cas"},
                                                                              {"compareandexchange", "cas"},
                                                                              {"txn", "txn"},
                                                                              {"transaction", "txn"},
                                                                              {"transfer", "transfer"}};
  if (name == "txn") return "txn";
  if (name.starts_with(':')) name.remove_prefix(1);
  name = WithoutNamespace(name);
  Kind kind;
  if (KindFromName(name, &kind)) return std::string(name);
  const std::string plain = PlainName(name);
  if (KindFromName(plain, &kind)) return plain;
  for (const auto& [other, known] : kOthers) {
    if (plain == other) return std::string(known);
  }
  return std::string(name);
}

bool BuildFromJepsen(const JepsenEvents& events, const ImportOptions& options, Imported* imported, ParseError* error) {
  return JepsenBuilder(events, options, imported, error).Run();
}

}  // namespace holdfast::history
