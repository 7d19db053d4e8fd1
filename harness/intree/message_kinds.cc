#include "harness/intree/message_kinds.h"

#include <array>

#include "sut/proto/service.pb.h"
#include "sut/raft/raft.h"

namespace holdfast {
namespace {

constexpr std::array kRaftKinds = {"raft.prevote", "raft.prevote.reply", "raft.vote",       "raft.vote.reply",
                                   "raft.append",  "raft.append.reply",  "raft.timeout_now"};
static_assert(kRaftKinds.size() == static_cast<size_t>(sut::raft::MessageType::kTimeoutNow) + 1);

template <typename Message>
std::vector<std::string> BodyNames() {
  const google::protobuf::OneofDescriptor* body = Message::descriptor()->FindOneofByName("body");
  std::vector<std::string> names;
  names.reserve(body->field_count());
  for (int i = 0; i < body->field_count(); ++i) names.push_back(body->field(i)->name());
  return names;
}

// Returns null if the message has no body.
template <typename Message>
const std::string* BodyName(const Message& message) {
  const google::protobuf::FieldDescriptor* field = Message::descriptor()->FindFieldByNumber(message.body_case());
  return field == nullptr ? nullptr : &field->name();
}

}  // namespace

std::vector<std::string> MessageKindNames() {
  std::vector<std::string> names(kRaftKinds.begin(), kRaftKinds.end());
  for (const std::string& name : BodyNames<sut::proto::InstallEnvelope>()) names.push_back("install." + name);
  for (const std::string& name : BodyNames<sut::proto::Request>()) names.insert(names.end(), {name, name + ".reply"});
  return names;
}

MessageKinds::Kind MessageKinds::Of(uint32_t from, uint32_t to, const std::string& envelope) {
  sut::proto::Envelope message;
  if (!message.ParseFromString(envelope)) return {};
  if (message.has_raft()) {
    const uint32_t type = message.raft().message().type();
    return {.name = type < kRaftKinds.size() ? kRaftKinds[type] : ""};
  }
  if (const std::string* name = BodyName(message.install())) {
    return {.name = "install." + *name, .is_request = message.install().has_offer()};
  }
  if (const std::string* name = BodyName(message.request())) {
    requests_[{from, message.request().id().sequence(), message.request().attempt()}] = name;
    return {.name = *name, .is_request = true};
  }
  const auto request = requests_.find({to, message.reply().id().sequence(), message.reply().attempt()});
  return {.name = request == requests_.end() ? "" : *request->second + ".reply"};
}

}  // namespace holdfast
