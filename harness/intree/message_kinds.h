// Names the kinds of messages of the in-tree cluster, for faults that strike one kind.
//
// A request is named as its field in sut/proto/service.proto, so a new one needs no line here. A reply has the name of
// its request with ".reply" after it. One thread.

#ifndef HARNESS_INTREE_MESSAGE_KINDS_H_
#define HARNESS_INTREE_MESSAGE_KINDS_H_

#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <vector>

namespace holdfast {

// Returns the names of all kinds.
std::vector<std::string> MessageKindNames();

class MessageKinds {
 public:
  struct Kind {
    std::string name;  // It is empty if the bytes are no message, or the reply to a request that was not seen.
    bool is_request = false;
  };
  // Returns the kind of a message between these two addresses.
  Kind Of(uint32_t from, uint32_t to, const std::string& envelope);

 private:
  // The requests are known by their sender, their sequence number and their attempt, which replies repeat.
  std::map<std::tuple<uint32_t, uint64_t, uint32_t>, const std::string*> requests_;
};

}  // namespace holdfast

#endif  // HARNESS_INTREE_MESSAGE_KINDS_H_
