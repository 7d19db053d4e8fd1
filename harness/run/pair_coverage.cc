#include "harness/run/pair_coverage.h"

#include "harness/plan/pairs.h"

namespace holdfast::run {

void PairCoverage::OnProbe(uint32_t node, uint32_t probe, std::optional<uint32_t> object, int64_t now_us) {
  const plan::Activity activity = system_.probes[probe].activity;
  if (activity == plan::Activity::kNone) return;
  for (Stay& stay : stays_) {
    if (stay.node == node && stay.object == object && system_.probes[stay.probe].activity == activity)
      stay.is_over = true;
  }
  EndOldStays(now_us);
  stays_.push_back({node, object, probe, now_us});
  for (const auto& [held, fault] : lasting_) {
    if (held == node) met_[probe].insert(fault);
  }
}

void PairCoverage::OnFault(uint32_t node, const std::string& fault, bool is_inside, int64_t now_us) {
  EndOldStays(now_us);
  for (const Stay& stay : stays_) {
    if (stay.node == node && !(is_inside && stay.is_over)) met_[stay.probe].insert(fault);
  }
}

void PairCoverage::OnLasting(uint32_t node, const std::string& fault, bool begins) {
  if (begins) {
    lasting_.emplace(node, fault);
  } else if (const auto ended = lasting_.find({node, fault}); ended != lasting_.end()) {
    lasting_.erase(ended);
  }
}

void PairCoverage::OnRequest(const std::string& name, const std::function<bool(uint32_t object)>& is_about,
                             int64_t now_us) {
  EndOldStays(now_us);
  for (const Stay& stay : stays_) {
    if (!stay.object || system_.probes[stay.probe].is_of_master || is_about(*stay.object)) {
      met_[stay.probe].insert(name);
    }
  }
}

std::vector<std::string> PairCoverage::Met() const {
  std::vector<std::string> names;
  for (const auto& [probe, disturbances] : met_) {
    for (const std::string& name : disturbances) names.push_back(plan::Pair{&system_.probes[probe], name}.Name());
  }
  return names;
}

void PairCoverage::EndOldStays(int64_t now_us) {
  std::erase_if(stays_,
                [now_us](const Stay& stay) { return now_us - stay.since_us > (stay.is_over ? 0 : kPhaseUsMax); });
}

}  // namespace holdfast::run
