#include "harness/run/steps/boundaries.h"

#include <algorithm>
#include <numeric>
#include <vector>

#include "harness/cluster/moments.h"
#include "sut/base/prng.h"

namespace holdfast::run {

int64_t MomentAtBoundary(std::span<const int64_t> stamps_us, int64_t wanted_us, plan::Boundary boundary,
                         uint64_t salt) {
  constexpr size_t kEachSide = 8;  // A snapshot of a few tablets makes about so many entries.
  if (stamps_us.empty() || boundary == plan::NO_BOUNDARY) return wanted_us;
  const auto next = static_cast<size_t>(std::ranges::lower_bound(stamps_us, wanted_us) - stamps_us.begin());
  const size_t begin = next - std::min(next, kEachSide);
  const size_t end = std::min(stamps_us.size(), next + kEachSide);
  const size_t chosen = begin + sut::Below(sut::Mix({salt, 1}), end - begin);
  if (boundary == plan::BEFORE_STAMP) return stamps_us[chosen] - 1;
  if (boundary == plan::AT_STAMP || chosen + 1 == stamps_us.size()) return stamps_us[chosen];
  return std::midpoint(stamps_us[chosen], stamps_us[chosen + 1]);
}

int64_t MomentAtBoundary(Cluster* cluster, int64_t wanted_us, plan::Boundary boundary, uint64_t salt) {
  if (cluster->moments() == nullptr) return wanted_us;
  std::vector<int64_t> stamps_us = cluster->moments()->StampsUs(/*with_writes=*/sut::Mix({salt, 2}) % 2 == 0);
  std::erase_if(stamps_us, [now_us = cluster->NowUs()](int64_t stamp_us) { return stamp_us >= now_us; });
  return MomentAtBoundary(stamps_us, wanted_us, boundary, salt);
}

}  // namespace holdfast::run
