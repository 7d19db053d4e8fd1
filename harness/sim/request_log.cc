#include "harness/sim/request_log.h"

#include <utility>

#include "faults/link_rule.h"

namespace holdfast::sim {

void RequestLog::Add(sut::NodeId to, const std::string& kind, Request request) {
  std::deque<Numbered>& kept = by_node_[to.value][kind];
  kept.push_front({++added_, std::move(request)});
  if (kept.size() > faults::kRepeatedMax) kept.pop_back();
}

std::vector<RequestLog::Request> RequestLog::Last(sut::NodeId to, uint32_t each) const {
  const auto kinds = by_node_.find(to.value);
  if (kinds == by_node_.end()) return {};
  std::map<uint64_t, const Request*> ordered;
  for (const auto& [kind, kept] : kinds->second) {
    for (size_t i = 0; i < each && i < kept.size(); ++i) ordered[kept[i].number] = &kept[i].request;
  }
  std::vector<Request> requests;
  requests.reserve(ordered.size());
  for (const auto& [number, request] : ordered) requests.push_back(*request);
  return requests;
}

}  // namespace holdfast::sim
