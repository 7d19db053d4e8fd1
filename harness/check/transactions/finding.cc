#include "harness/check/transactions/finding.h"

namespace holdfast::check {
namespace {

constexpr std::string_view kAnomalyNames[kAnomalyCount] = {
    "unwritten-value",
    "duplicate-elements",
    "incompatible-order",
    "internal",
    "G1a",
    "G1b",
    "future-read",
    "lost-update",
    "G0",
    "G1c",
    "G-single",
    "G-nonadjacent",
    "G2-item",
    "no-version-order",
};

}  // namespace

std::string AnomalyName(const TransactionFinding& finding) {
  std::string name(kAnomalyNames[static_cast<size_t>(finding.anomaly)]);
  if (finding.order == KeptOrder::kSession) name += "-process";
  if (finding.order == KeptOrder::kRealTime) name += "-realtime";
  return name;
}

}  // namespace holdfast::check
