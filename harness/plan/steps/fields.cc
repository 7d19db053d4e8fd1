#include "harness/plan/steps/fields.h"

#include <cstdint>
#include <utility>
#include <vector>

#include "faults/fault_kinds.h"

namespace holdfast::plan {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using google::protobuf::Reflection;

// Calls `visit` for the message and all messages in it.
void ForEachMessage(Message* message, const std::function<void(Message*)>& visit) {
  visit(message);
  const Reflection* reflection = message->GetReflection();
  for (int i = 0; i < message->GetDescriptor()->field_count(); ++i) {
    const FieldDescriptor* field = message->GetDescriptor()->field(i);
    if (field->cpp_type() != FieldDescriptor::CPPTYPE_MESSAGE) continue;
    if (!field->is_repeated()) {
      if (reflection->HasField(*message, field)) ForEachMessage(reflection->MutableMessage(message, field), visit);
      continue;
    }
    for (int n = 0; n < reflection->FieldSize(*message, field); ++n) {
      ForEachMessage(reflection->MutableRepeatedMessage(message, field, n), visit);
    }
  }
}

}  // namespace

void ChangeNumbers(std::string_view name, Step* step,
                   const std::function<bool(const Message& in, uint32_t* number)>& change) {
  ForEachMessage(step, [&](Message* message) {
    const FieldDescriptor* field = message->GetDescriptor()->FindFieldByName(std::string(name));
    if (field == nullptr || field->cpp_type() != FieldDescriptor::CPPTYPE_UINT32) return;
    const Reflection* reflection = message->GetReflection();
    if (!field->is_repeated()) {
      uint32_t number = reflection->GetUInt32(*message, field);
      change(*message, &number);
      return reflection->SetUInt32(message, field, number);
    }
    std::vector<uint32_t> kept;
    for (int i = 0; i < reflection->FieldSize(*message, field); ++i) {
      uint32_t number = reflection->GetRepeatedUInt32(*message, field, i);
      if (change(*message, &number)) kept.push_back(number);
    }
    reflection->ClearField(message, field);
    for (const uint32_t number : kept) reflection->AddUInt32(message, field, number);
  });
}

void ForEachKey(Step* step, const std::function<void(std::string* key)>& change) {
  ForEachMessage(step, [&change](Message* message) {
    const FieldDescriptor* field = message->GetDescriptor()->FindFieldByName("key");
    if (field == nullptr) return;
    std::string key = message->GetReflection()->GetString(*message, field);
    change(&key);
    message->GetReflection()->SetString(message, field, std::move(key));
  });
}

void ForEachTarget(Step* step, const std::function<void(fault::Target* target)>& change) {
  ForEachMessage(step, [&change](Message* message) {
    if (message->GetDescriptor() == fault::Target::descriptor()) change(static_cast<fault::Target*>(message));
  });
}

bool AimAtProbe(const fault::Target& target, Step* step) {
  if (!step->has_fault()) return false;
  bool is_aimed = faults::NamesNobody(step->fault());
  faults::AimAt(target, step->mutable_fault());
  ForEachTarget(step, [&](fault::Target* named) {
    if (named->role() != fault::Target::AT_PROBE) return;
    *named = target;
    is_aimed = true;
  });
  return is_aimed;
}

}  // namespace holdfast::plan
