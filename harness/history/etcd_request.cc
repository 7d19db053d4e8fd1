#include "harness/history/etcd_request.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace holdfast::history {
namespace {

using Type = EdnValue::Type;

// The value behind a key of a JSON object; nullptr if it is missing or null.
const EdnValue* At(const EdnValue* map, std::string_view name) {
  if (map == nullptr || map->type != Type::kMap) return nullptr;
  for (size_t i = 0; i + 1 < map->items.size(); i += 2) {
    if (map->items[i].text == name && map->items[i].type == Type::kString) {
      return map->items[i + 1].nil() ? nullptr : &map->items[i + 1];
    }
  }
  return nullptr;
}

std::string TextAt(const EdnValue* map, std::string_view name) {
  const EdnValue* const value = At(map, name);
  return value == nullptr ? "" : value->text;
}

const std::vector<EdnValue>& ItemsAt(const EdnValue* map, std::string_view name) {
  static const auto* const none = new std::vector<EdnValue>;
  const EdnValue* const list = At(map, name);
  return list == nullptr || list->type != Type::kList ? *none : list->items;
}

EdnValue Text(std::string text, Type type = Type::kString) {
  EdnValue value;
  value.type = type;
  value.text = std::move(text);
  return value;
}

// Short values are recorded as text, long ones as their hash.
EdnValue ValueOf(const EdnValue* holder) {
  const EdnValue* const value = At(holder, "Value");
  if (value == nullptr || value->type != Type::kMap) return value == nullptr ? Text("") : *value;
  const std::string hash = TextAt(value, "Hash");
  return hash.empty() || hash == "0" ? Text(TextAt(value, "Value")) : Text("hash " + hash);
}

EdnValue Part(std::string_view f, const std::string& key) {
  EdnValue part;
  part.type = Type::kList;
  part.items = {Text(std::string(f), Type::kKeyword), Text(key)};
  return part;
}

bool IsZero(const std::string& number) { return number.empty() || number == "0"; }

}  // namespace

bool EtcdRequests::IsOne(const EdnValue& input) {
  static constexpr std::string_view kTypes[] = {"range", "txn", "leaseGrant", "leaseRevoke", "defragment", "compact"};
  if (input.type != Type::kMap) return false;
  const std::string type = TextAt(&input, "Type");
  const auto names = [&](std::string_view field) {
    for (size_t i = 0; i < input.items.size(); i += 2) {
      if (input.items[i].text == field) return true;
    }
    return false;
  };
  return std::find(std::begin(kTypes), std::end(kTypes), type) != std::end(kTypes) && (names("Range") || names("Txn"));
}

bool EtcdRequests::Read(const EdnValue& input, const EdnValue* output, Request* request, std::string* why) {
  const bool stale = TextAt(output, "Revision") == "-1";
  const bool silent = output == nullptr || output->nil() || !TextAt(output, "Error").empty() ||
                      !TextAt(output, "ClientError").empty() || TextAt(output, "Persisted") == "true";
  request->known = !silent;
  const std::string type = TextAt(&input, "Type");
  if (type == "txn") {
    const EdnValue* const transaction = At(&input, "Txn");
    if (transaction == nullptr) return *why = "a request of the type txn has no Txn", false;
    return ReadTransaction(*transaction, At(output, "Txn"), request, why);
  }
  if (type != "range" || silent || stale) return true;
  const EdnValue* const range = At(&input, "Range");
  // A read of an old revision may be as old as it likes.
  if (range == nullptr || !IsZero(TextAt(range, "Revision"))) return true;
  const std::vector<EdnValue>& rows = ItemsAt(At(output, "Range"), "KVs");
  if (TextAt(range, "End").empty()) {
    const std::string key = TextAt(range, "Start");
    request->f = "get";
    request->key = Text(key);
    if (!rows.empty()) request->answered = ValueOf(&rows.front());
    return true;
  }
  if (rows.empty()) return true;
  request->f = "batch";
  request->asked.type = Type::kList;
  for (const EdnValue& row : rows) {
    EdnValue part = Part("get", TextAt(&row, "Key"));
    part.items.push_back(ValueOf(&row));
    request->asked.items.push_back(std::move(part));
  }
  request->answered = request->asked;
  return true;
}

bool EtcdRequests::ReadTransaction(const EdnValue& transaction, const EdnValue* answer, Request* request,
                                   std::string* why) {
  const auto writes = [](const EdnValue& operation) { return TextAt(&operation, "Type") != "range-operation"; };
  const std::vector<EdnValue>& on_success = ItemsAt(&transaction, "OperationsOnSuccess");
  const std::vector<EdnValue>& on_failure = ItemsAt(&transaction, "OperationsOnFailure");
  if (!request->known && std::any_of(on_failure.begin(), on_failure.end(), writes)) {
    *why =
        "a transaction without an answer, of which nobody knows whether it wrote OperationsOnSuccess or "
        "OperationsOnFailure, can't be judged";
    return false;
  }
  const bool failed = request->known && TextAt(answer, "Failure") == "true";
  const std::vector<EdnValue>& operations = failed ? on_failure : on_success;
  const std::vector<EdnValue>& results = ItemsAt(answer, "Results");
  EdnValue parts;
  parts.type = Type::kList;
  for (size_t i = 0; i < operations.size(); ++i) {
    const EdnValue& operation = operations[i];
    const std::string type = TextAt(&operation, "Type");
    if (type == "put-operation") {
      const EdnValue* const put = At(&operation, "Put");
      const std::string key = TextAt(put, "Key");
      if (!IsZero(TextAt(put, "LeaseID"))) leased_.insert(key);
      parts.items.push_back(Part("put", key));
      parts.items.back().items.push_back(ValueOf(put));
    } else if (type == "delete-operation") {
      parts.items.push_back(Part("delete", TextAt(At(&operation, "Delete"), "Key")));
    } else if (type == "range-operation") {
      const std::vector<EdnValue>* const rows = i < results.size() ? &ItemsAt(&results[i], "KVs") : nullptr;
      const EdnValue* const range = At(&operation, "Range");
      const std::string key = TextAt(range, "Start");
      if (!request->known || rows == nullptr) continue;
      for (const EdnValue& row : *rows) {
        parts.items.push_back(Part("get", TextAt(&row, "Key")));
        parts.items.back().items.push_back(ValueOf(&row));
      }
      if (rows->empty() && TextAt(range, "End").empty()) {
        parts.items.push_back(Part("get", key));
        parts.items.back().items.emplace_back();
      }
    } else {
      *why = "unknown operation '" + type +
             "' in a transaction; known are put-operation, delete-operation and "
             "range-operation";
      return false;
    }
  }
  if (parts.items.empty()) return true;
  if (parts.items.size() > 1) {
    request->f = "batch";
    request->asked = request->answered = std::move(parts);
    return true;
  }
  std::vector<EdnValue>& only = parts.items.front().items;
  request->f = only[0].text;
  request->key = std::move(only[1]);
  if (only.size() > 2) request->asked = request->answered = std::move(only[2]);
  return true;
}

void EtcdRequests::ForgetLeased(JepsenEvents* events) const {
  if (leased_.empty()) return;
  const auto vanished = [this](const EdnValue& part) {
    return part.items.size() == 3 && part.items[0].text == "get" && part.items[2].nil() &&
           leased_.contains(part.items[1].text);
  };
  for (JepsenEvent& event : events->list) {
    EdnValue value = event.TakeValue();
    if (value.type == Type::kList) std::erase_if(value.items, vanished);
    event.set_value(std::move(value));
    if (event.value().nil() && leased_.contains(events->keys[event.key].text)) event.has_value = false;
  }
}

}  // namespace holdfast::history
