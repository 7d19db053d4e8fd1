#include "harness/history/entry_fields.h"

#include <utility>

#include "absl/container/flat_hash_map.h"
#include "harness/history/jepsen_events.h"

namespace holdfast::history {
namespace {

struct Name {
  Field field;
  int rank;
};

// A namespaced key counts less than a bare one, and a name in its second meaning less than any other.
constexpr int kRankOfNamespace = 20;
constexpr int kRankOfSecondMeaning = 40;

const absl::flat_hash_map<std::string_view, Name>& Names() {
  static const auto* const names = new absl::flat_hash_map<std::string_view, Name>{
      {"process", {Field::kProcess, 0}},
      {"client", {Field::kProcess, 1}},
      {"clientid", {Field::kProcess, 1}},
      {"worker", {Field::kProcess, 2}},
      {"workerid", {Field::kProcess, 2}},
      {"thread", {Field::kProcess, 3}},
      {"threadid", {Field::kProcess, 3}},
      {"session", {Field::kProcess, 4}},
      {"pid", {Field::kProcess, 5}},
      {"proc", {Field::kProcess, 5}},
      {"processid", {Field::kProcess, 1}},

      {"type", {Field::kType, 0}},
      {"event", {Field::kType, 1}},
      {"eventtype", {Field::kType, 1}},
      {"phase", {Field::kType, 2}},
      {"outcome", {Field::kType, 3}},
      {"status", {Field::kType, 4}},
      {"kind", {Field::kType, 5}},
      {"state", {Field::kType, 6}},

      {"f", {Field::kFunction, 0}},
      {"op", {Field::kFunction, 1}},
      {"operation", {Field::kFunction, 2}},
      {"function", {Field::kFunction, 2}},
      {"func", {Field::kFunction, 2}},
      {"fn", {Field::kFunction, 2}},
      {"method", {Field::kFunction, 3}},
      {"action", {Field::kFunction, 3}},
      {"command", {Field::kFunction, 3}},
      {"cmd", {Field::kFunction, 3}},
      {"optype", {Field::kFunction, 1}},

      {"key", {Field::kKey, 0}},
      {"k", {Field::kKey, 1}},
      {"register", {Field::kKey, 2}},

      {"value", {Field::kValue, 0}},
      {"val", {Field::kValue, 1}},
      {"v", {Field::kValue, 1}},
      {"arg", {Field::kValue, 2}},
      {"args", {Field::kValue, 2}},

      {"expected", {Field::kExpected, 0}},
      {"expect", {Field::kExpected, 0}},
      {"old", {Field::kExpected, 1}},
      {"oldvalue", {Field::kExpected, 1}},
      {"from", {Field::kExpected, 2}},
      {"compare", {Field::kExpected, 3}},
      {"cmp", {Field::kExpected, 3}},
      {"arg1", {Field::kExpected, 4}},
      {"prev", {Field::kExpected, 3}},

      {"new", {Field::kNew, 0}},
      {"newvalue", {Field::kNew, 0}},
      {"to", {Field::kNew, 1}},
      {"swap", {Field::kNew, 2}},
      {"arg2", {Field::kNew, 3}},
      {"desired", {Field::kNew, 2}},

      {"error", {Field::kError, 0}},
      {"exception", {Field::kError, 1}},
      {"err", {Field::kError, 0}},
      {"reason", {Field::kError, 2}},

      {"index", {Field::kIndex, 0}},
      {"time", {Field::kTime, 0}},
      {"timestamp", {Field::kTime, 1}},
      {"ts", {Field::kTime, 1}},
      {"t", {Field::kTime, 2}},
      {"at", {Field::kTime, 3}},

      {"call", {Field::kCall, 0}},
      {"calltime", {Field::kCall, 0}},
      {"invoke", {Field::kCall, 1}},
      {"invoketime", {Field::kCall, 1}},
      {"start", {Field::kCall, 2}},
      {"starttime", {Field::kCall, 2}},
      {"begin", {Field::kCall, 3}},
      {"begintime", {Field::kCall, 3}},
      {"invokedat", {Field::kCall, 1}},
      {"startedat", {Field::kCall, 2}},

      {"return", {Field::kReturn, 0}},
      {"returntime", {Field::kReturn, 0}},
      {"complete", {Field::kReturn, 1}},
      {"completetime", {Field::kReturn, 1}},
      {"end", {Field::kReturn, 2}},
      {"endtime", {Field::kReturn, 2}},
      {"finish", {Field::kReturn, 3}},
      {"finishtime", {Field::kReturn, 3}},
      {"returnedat", {Field::kReturn, 0}},
      {"completedat", {Field::kReturn, 1}},
      {"endedat", {Field::kReturn, 2}},
      {"finishedat", {Field::kReturn, 3}},
      {"ret", {Field::kReturn, 0}},

      {"input", {Field::kInput, 0}},
      {"request", {Field::kInput, 1}},
      {"output", {Field::kOutput, 0}},
      {"response", {Field::kOutput, 1}},
      {"result", {Field::kOutput, 2}},
      {"reply", {Field::kOutput, 1}},

      {"found", {Field::kFound, 0}},
      {"exists", {Field::kFound, 0}},
      {"ok", {Field::kDone, 0}},
      {"success", {Field::kDone, 1}},
      {"succeeded", {Field::kDone, 1}},
      {"swapped", {Field::kDone, 2}},

      {"opid", {Field::kCallId, 0}},
      {"callid", {Field::kCallId, 1}},
      {"operationid", {Field::kCallId, 0}},
      {"requestid", {Field::kCallId, 2}},

      {"object", {Field::kObject, 0}},
      {"group", {Field::kGroup, 0}},
      {"step", {Field::kStep, 0}},
  };
  return *names;
}

std::string_view WithoutUnit(std::string_view name) {
  for (const std::string_view unit : {"_ns", "_us", "_ms", "_nanos", "_micros", "_millis", "_s", "_seconds"}) {
    if (name.size() > unit.size() && name.ends_with(unit)) return name.substr(0, name.size() - unit.size());
  }
  return name;
}

// Most entries have only Jepsen's own names, which are quicker to compare than to hash.
const Name* FindUsual(std::string_view name) {
  static constexpr std::pair<std::string_view, Name> kUsual[] = {
      {"f", {Field::kFunction, 0}},  {"type", {Field::kType, 0}},   {"time", {Field::kTime, 0}},
      {"value", {Field::kValue, 0}}, {"index", {Field::kIndex, 0}}, {"process", {Field::kProcess, 0}}};
#pragma GCC unroll 6
  for (const auto& [usual, meaning] : kUsual) {
    if (name == usual) return &meaning;
  }
  return nullptr;
}

const Name* Find(std::string_view name) {
  const auto exact = Names().find(name);
  if (exact != Names().end()) return &exact->second;
  if (name.size() > 24) return nullptr;
  const auto plain = Names().find(PlainName(WithoutUnit(name)));
  return plain == Names().end() ? nullptr : &plain->second;
}

}  // namespace

EntryFields::EntryFields(EdnValue* map) {
  const auto note = [this](Field field, int rank, EdnValue* value) {
    Found& found = found_[static_cast<size_t>(field)];
    if (found.value == nullptr || rank < found.rank) found = {value, rank};
  };
  for (size_t i = 0; i + 1 < map->items.size(); i += 2) {
    const EdnValue& key = map->items[i];
    EdnValue* const value = &map->items[i + 1];
    if (key.type != EdnValue::Type::kKeyword && key.type != EdnValue::Type::kString) continue;
    const Name* const usual = FindUsual(key.text);
    const std::string_view bare = usual != nullptr ? key.text : WithoutNamespace(key.text);
    const Name* const name = usual != nullptr ? usual : Find(bare);
    if (name == nullptr) continue;
    const int rank = name->rank + (bare.size() == key.text.size() ? 0 : kRankOfNamespace);
    // Some tools write {"type": "put", "event": "invoke"}, others {"op": "invoke", "f": "put"}.
    std::optional<JepsenEvent::Type> type;
    const bool may_name_type = name->field == Field::kType || (name->field == Field::kFunction && name->rank > 0);
    const bool names_type = may_name_type && !value->collection() && JepsenTypeFromName(value->text, &type);
    if (name->field == Field::kType && !names_type && value->type != EdnValue::Type::kNumber) {
      note(Field::kFunction, rank + kRankOfSecondMeaning, value);
      note(Field::kType, rank + kRankOfSecondMeaning, value);
    } else if (name->field == Field::kFunction && names_type) {
      note(Field::kType, rank + kRankOfSecondMeaning, value);
      note(Field::kFunction, rank + kRankOfSecondMeaning, value);
    } else {
      note(name->field, rank, value);
    }
  }
}

std::optional<Moment> EntryFields::Time(Field field) const {
  const EdnValue* value = (*this)[field];
  if (value != nullptr && value->type == EdnValue::Type::kTagged) value = &value->items.front();
  Moment moment;
  if (value == nullptr || value->collection() || !ParseMoment(value->text, &moment)) return std::nullopt;
  return moment;
}

std::string_view FieldNames(Field field) {
  switch (field) {
    case Field::kProcess:
      return "process, client, client_id, worker or thread";
    case Field::kType:
      return "type, event, phase, outcome or status";
    case Field::kFunction:
      return "f, op, operation, function, method or command";
    case Field::kCall:
      return "call, invoke, start or begin";
    case Field::kReturn:
      return "return, complete, end or finish";
    default:
      return "";
  }
}

std::string NoTime(const EdnValue& value) {
  return Quote(value.text) + " is no time; write it as a number or as 2024-01-31T01:02:03Z";
}

std::string_view WithoutNamespace(std::string_view name) {
  const size_t slash = name.rfind('/');
  return slash == std::string_view::npos || slash + 1 == name.size() ? name : name.substr(slash + 1);
}

std::string PlainName(std::string_view name) {
  std::string plain;
  for (const char c : name) {
    if (c != '_' && c != '-' && c != ' ') plain += c >= 'A' && c <= 'Z' ? static_cast<char>(c | 0x20) : c;
  }
  return plain;
}

}  // namespace holdfast::history
