// Finds out which pairs of a phase and a disturbance (harness/plan/pairs.h) a run has met.
//
// A replica is in a phase from the hit of its probe until the next probe of the same activity, and for at most
// kPhaseUsMax. A fault meets the phase if it strikes that node meanwhile, or if it holds the node when the phase
// begins. A request meets the phase if it is sent meanwhile and is about the replica's tablet. Every request meets the
// phases of the master and those of a whole node.
//
// Some phases take no time, since the node reaches the next probe within the same event. Only a crash or a fault of the
// disk can strike inside of these. Everything else meets them if it comes at the same moment, right after that event.
//
// No verdict rests on this. One thread; calls in the order of time.

#ifndef HARNESS_RUN_PAIR_COVERAGE_H_
#define HARNESS_RUN_PAIR_COVERAGE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "harness/plan/capabilities.h"

namespace holdfast::run {

class PairCoverage {
 public:
  static constexpr int64_t kPhaseUsMax = 20'000;

  // The system outlives this object.
  explicit PairCoverage(const plan::Capabilities& system) : system_(system) {}

  void OnProbe(uint32_t node, uint32_t probe, std::optional<uint32_t> object, int64_t now_us);
  // `is_inside`: the fault has struck in the middle of an event.
  void OnFault(uint32_t node, const std::string& fault, bool is_inside, int64_t now_us);
  // A fault that lasts begins to hold the node, or ends.
  void OnLasting(uint32_t node, const std::string& fault, bool begins);
  // `is_about` tells whether the request is about an object.
  void OnRequest(const std::string& name, const std::function<bool(uint32_t object)>& is_about, int64_t now_us);

  // Returns the names of the pairs that were met.
  std::vector<std::string> Met() const;

 private:
  struct Stay {
    uint32_t node = 0;
    std::optional<uint32_t> object;
    uint32_t probe = 0;
    int64_t since_us = 0;
    bool is_over = false;
  };
  void EndOldStays(int64_t now_us);

  const plan::Capabilities& system_;
  std::vector<Stay> stays_;
  std::multiset<std::pair<uint32_t, std::string>> lasting_;  // nodes and their faults
  std::map<uint32_t, std::set<std::string>> met_;            // by probe
};

}  // namespace holdfast::run

#endif  // HARNESS_RUN_PAIR_COVERAGE_H_
