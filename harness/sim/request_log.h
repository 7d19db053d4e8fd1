// Keeps the last requests of each kind that were sent to each node, so that the network can deliver them again.
//
// It holds at most faults::kRepeatedMax requests for each node and kind. One thread.

#ifndef HARNESS_SIM_REQUEST_LOG_H_
#define HARNESS_SIM_REQUEST_LOG_H_

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "sut/runtime/seams.h"

namespace holdfast::sim {

class RequestLog {
 public:
  struct Request {
    sut::NodeId from;
    sut::LogicalIdentity identity;
    std::string envelope;
  };
  void Add(sut::NodeId to, const std::string& kind, Request request);
  // Returns up to `each` requests of each kind, all in the order in which they were sent.
  std::vector<Request> Last(sut::NodeId to, uint32_t each) const;

 private:
  struct Numbered {
    uint64_t number = 0;
    Request request;
  };
  std::map<uint32_t, std::map<std::string, std::deque<Numbered>>> by_node_;  // The newest comes first.
  uint64_t added_ = 0;
};

}  // namespace holdfast::sim

#endif  // HARNESS_SIM_REQUEST_LOG_H_
