#include "harness/sim/edge_log.h"

#include "sut/base/prng.h"
#include "sut/proto/command.pb.h"

namespace holdfast::sim {

void EdgeLog::OnProbe(sut::NodeId node, sut::Probe probe, sut::TabletId tablet) {
  // These would stand between any two other actions.
  if (probe == sut::Probe::kEntriesAppended || probe == sut::Probe::kEntriesSynced) return;
  Act({node, tablet}, 1 + static_cast<uint64_t>(probe));
}

void EdgeLog::OnApplied(sut::NodeId node, const sut::ApplyObserver::Applied& applied) {
  sut::proto::Command command;
  if (!applied.is_command || !command.ParseFromString(*applied.data)) return;
  Act({node, applied.tablet},
      sut::Mix({command.op_case(), command.catalogue().op_case(), static_cast<uint64_t>(command.snapshot().kind())}));
}

void EdgeLog::Take(const Actor& actor, uint64_t from, uint64_t to) {
  const auto id = static_cast<uint32_t>(sut::Mix({from, to}));
  if (!begin_us_ || !taken_.insert(id).second) return;
  const auto& [node, tablet] = actor;
  edges_.push_back(
      {.id = id,
       .plan_us = static_cast<uint64_t>(queue_.now_us() - *begin_us_),
       .node = node.value,
       .object = tablet.is_nil() || tablet == sut::kMasterTablet ? std::nullopt : ids_.ObjectNumber(tablet)});
}

}  // namespace holdfast::sim
