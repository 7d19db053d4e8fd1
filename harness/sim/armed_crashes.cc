#include "harness/sim/armed_crashes.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"

namespace holdfast::sim {

void ArmedCrashes::BeginPoints() {
  for (const auto& node : nodes_) node->ResetCounts();
  points_begun_ = true;
}

// --- Probes ----------------------------------------------------------------------------------------------------------

absl::StatusOr<uint64_t> ArmedCrashes::ArmProbeCrash(const ProbeCrash& crash,
                                                     std::function<void(uint32_t node)> struck) {
  ArmedProbe& armed = probes_[++last_id_];
  armed = {crash, std::move(struck)};
  armed.crash.nth = std::max<uint32_t>(1, crash.nth);
  return last_id_;
}

void ArmedCrashes::OnProbe(SimNode& node, sut::Probe probe) {
  ++probe_hits_[static_cast<size_t>(probe)];
  const uint32_t number = node.id().value;
  for (auto armed = probes_.begin(); armed != probes_.end() && node.is_up(); ++armed) {
    ProbeCrash& crash = armed->second.crash;
    if (armed->second.at_mutation || crash.probe != static_cast<uint32_t>(probe)) continue;
    if (crash.node.value_or(number) != number || --crash.nth > 0) continue;
    MeetProbe(node, armed);
    break;
  }
  StrikePoint(node, PointKind::kProbe, node.probe_count());
}

void ArmedCrashes::MeetProbe(SimNode& node, std::map<uint64_t, ArmedProbe>::iterator armed) {
  ProbeCrash& crash = armed->second.crash;
  if (crash.changes_later == 0) return Strike(node, armed);
  crash.node = node.id().value;
  armed->second.at_mutation = node.mutation_count() + crash.changes_later;
}

void ArmedCrashes::Strike(SimNode& node, std::map<uint64_t, ArmedProbe>::iterator armed) {
  const ArmedProbe struck = std::move(armed->second);
  probes_.erase(armed);
  const auto probe = std::string(sut::ProbeName(static_cast<sut::Probe>(struck.crash.probe)));
  const uint32_t later = struck.crash.changes_later;
  node.Crash({.kind = struck.crash.kind,
              .salt = struck.crash.salt,
              .why = later == 0 ? absl::StrCat("at probe ", probe)
                                : absl::StrCat("at change ", later, " of its disk after probe ", probe)});
  if (!struck.struck) return;
  queue_->Schedule(queue_->now_us(), {}, [callback = struck.struck, number = node.id().value] { callback(number); });
}

// --- Points ----------------------------------------------------------------------------------------------------------

void ArmedCrashes::ArmPointCrash(const PointCrash& crash, std::function<void()> struck) {
  has_had_points_ = true;
  points_.push_back({crash, std::move(struck)});
}

uint64_t ArmedCrashes::PointCount(uint32_t node, PointKind point) const {
  const SimNode& counted = *nodes_[node - 1];
  switch (point) {
    case PointKind::kProbe:
      return counted.probe_count();
    case PointKind::kReadFails:
      return counted.read_count();
    case PointKind::kWriteTorn:
      return counted.write_count();
    case PointKind::kDelivery:
      return counted.delivery_count();
    case PointKind::kMutation:
    case PointKind::kMutationFails:
      break;
  }
  return counted.mutation_count();
}

SimNodeHost::PointFate ArmedCrashes::OnMutation(SimNode& node, bool writes) {
  using Fate = SimNodeHost::PointFate;
  const auto due = std::ranges::find_if(probes_, [&](const auto& armed) {
    return armed.second.at_mutation && *armed.second.at_mutation <= node.mutation_count() &&
           armed.second.crash.node == node.id().value;
  });
  if (due != probes_.end()) Strike(node, due);
  StrikePoint(node, PointKind::kMutation, node.mutation_count());
  if (points_.empty()) return Fate::kProceed;
  if (TakePoint(node, PointKind::kMutationFails, node.mutation_count())) return Fate::kFail;
  if (writes) tearing_ = TakePoint(node, PointKind::kWriteTorn, node.write_count());
  return tearing_ ? Fate::kTear : Fate::kProceed;
}

SimNodeHost::PointFate ArmedCrashes::OnRead(SimNode& node) {
  const bool fails = TakePoint(node, PointKind::kReadFails, node.read_count()).has_value();
  return fails ? SimNodeHost::PointFate::kFail : SimNodeHost::PointFate::kProceed;
}

void ArmedCrashes::OnTorn(SimNode& node) {
  const PointCrash crash = *std::exchange(tearing_, std::nullopt);
  node.Crash({.kind = crash.kind, .salt = crash.salt, .why = absl::StrCat("in the middle of write ", crash.ordinal)});
}

std::optional<CrashPoints::PointCrash> ArmedCrashes::TakePoint(const SimNode& node, PointKind point, uint64_t count) {
  if (!points_begun_ || points_.empty() || !node.is_up()) return std::nullopt;
  const auto armed = std::ranges::find_if(points_, [&](const ArmedPoint& candidate) {
    return candidate.crash.node == node.id().value && candidate.crash.point == point &&
           candidate.crash.ordinal == count;
  });
  if (armed == points_.end()) return std::nullopt;
  ArmedPoint struck = std::move(*armed);
  points_.erase(armed);
  if (struck.struck) queue_->Schedule(queue_->now_us(), {}, std::move(struck.struck));
  return struck.crash;
}

void ArmedCrashes::StrikePoint(SimNode& node, PointKind point, uint64_t count) {
  const std::optional<PointCrash> crash = TakePoint(node, point, count);
  if (!crash) return;
  const char* what = point == PointKind::kMutation ? "disk mutation "
                     : point == PointKind::kProbe  ? "probe hit "
                                                   : "message ";
  node.Crash({.kind = crash->kind, .salt = crash->salt, .why = absl::StrCat("at ", what, count)});
}

}  // namespace holdfast::sim
