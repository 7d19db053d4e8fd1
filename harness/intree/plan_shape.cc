// Replica ids differ from node numbers and between groups, so that code which confuses them is found out.

#include "harness/intree/plan_shape.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "harness/intree/capabilities.h"
#include "harness/plan/placement.h"
#include "harness/plan/tablet_map.h"
#include "harness/plan/validate.h"
#include "sut/base/bugs.h"
#include "sut/tablet/partition.h"

namespace holdfast {

namespace {

// Takes a plan's value over a default; 0 means the default.
template <typename Value>
void Take(uint64_t planned, Value* value) {
  if (planned != 0) *value = static_cast<Value>(planned);
}

constexpr uint64_t kReplicasPerObject = 1000;

}  // namespace

absl::StatusOr<sut::NodeOptions> NodeOptionsOf(const plan::Plan& plan) {
  const plan::Options& from = plan.options();
  sut::NodeOptions options;
  Take(from.tick_us(), &options.tick_us);
  Take(from.heartbeat_ticks(), &options.heartbeat_ticks);
  Take(from.election_ticks(), &options.election_ticks);
  Take(from.entries_per_append_max(), &options.entries_per_append_max);
  Take(from.appends_in_flight_max(), &options.appends_in_flight_max);
  Take(from.log_retention_entries(), &options.log_retention_entries);
  Take(from.flush_after_entries(), &options.flush_after_entries);
  Take(from.compact_after_files(), &options.compact_after_files);
  Take(from.scan_page_rows(), &options.scan_page_rows);
  Take(from.install_chunk_bytes(), &options.install_chunk_bytes);
  Take(from.reconcile_interval_us(), &options.reconcile_interval_us);
  Take(from.tablet_call_timeout_us(), &options.tablet_call_timeout_us);
  Take(from.snapshot_timeout_us(), &options.snapshot_timeout_us);
  Take(from.attempt_timeout_us(), &options.attempt_timeout_us);
  if (plan.shape().tablets_at_start() != 0) {
    options.split_after_bytes = from.split_after_bytes();
    options.split_hashes_min = sut::kHashSpace / plan.shape().tablets_per_table();
  }
  for (const std::string& name : plan.bugs()) {
    const std::optional<sut::Bug> bug = sut::BugFromName(name);
    if (!bug.has_value()) return absl::InvalidArgumentError(absl::StrCat("no planted bug is named ", name));
    options.bugs.Plant(*bug);
  }
  return options;
}

std::vector<sut::NodeId> MasterMembers(const plan::Plan& plan) {
  std::vector<sut::NodeId> members;
  for (uint32_t node = 1; node <= plan::MasterCount(plan.shape()); ++node) members.push_back({node});
  return members;
}

namespace {

// A clock never goes back, so one that was ahead stands still after its correction, and so do the node's time-outs.
// Returns for how long at most.
int64_t StandstillUsMax(const plan::Plan& plan) {
  int64_t left_us = 0;
  int64_t lead_us = 0;
  for (auto step = plan.steps().rbegin(); step != plan.steps().rend(); ++step) {
    const fault::Clock& clock = step->fault().clock();
    lead_us = std::max(lead_us, clock.jump_us() + left_us * std::max(0, clock.drift_permille()) / 1000);
    left_us += static_cast<int64_t>(step->gap_us());
  }
  return lead_us;
}

}  // namespace

// A cluster whose constants are slow may need more time: several rounds of each time-out, and the time to ship every
// store in chunks, on top of what a cluster with the default constants gets.
int64_t RecoveryUsMaxOf(const plan::Plan& plan) {
  constexpr int64_t kBaseUs = 120'000'000;
  constexpr int64_t kRounds = 20;
  constexpr int64_t kScheduledSnapshots = 8;  // Schedules of random plans keep about so many.
  constexpr int64_t kChunkUs = 5'000;
  constexpr int64_t kStoreBytes = 16'384;  // an almost empty store with its metadata
  const sut::NodeOptions options = NodeOptionsOf(plan).value_or(sut::NodeOptions());
  const int64_t rounds_us = 2 * options.election_ticks * options.tick_us + options.reconcile_interval_us +
                            options.tablet_call_timeout_us + options.attempt_timeout_us;
  int64_t snapshots = 0;
  for (const plan::Step& step : plan.steps())
    snapshots += step.snapshot().has_create() || step.table().has_import_snapshot() ? 1 : 0;
  if (plan::HasSchedules(plan)) snapshots += kScheduledSnapshots;
  const int64_t bytes = (static_cast<int64_t>(plan.ByteSizeLong()) + kStoreBytes) * (snapshots + 1);
  const int64_t chunks = bytes / static_cast<int64_t>(options.install_chunk_bytes);
  // The base has room for a minute of it. Stored findings replay with the deadlines that they had.
  const int64_t standstill_us = std::max<int64_t>(0, StandstillUsMax(plan) - kBaseUs / 2);
  return kBaseUs + standstill_us + kRounds * rounds_us + options.snapshot_timeout_us + chunks * kChunkUs;
}

sut::proto::TableInfo TableOf(const plan::Plan& plan, const PlanIds& ids, uint32_t table) {
  return TableOf(plan, ids, table, TabletLines(ids));
}

sut::proto::TableInfo TableOf(const plan::Plan& plan, const PlanIds& ids, uint32_t table, const TabletLines& lines) {
  sut::proto::TableInfo info;
  info.set_id(sut::Bytes(ids.Table(table)));
  info.set_keyspace("holdfast");
  info.set_name(absl::StrCat("table", table));
  info.set_state(sut::proto::TableInfo::CREATING);
  const plan::TabletMap map(IntreeCapabilities(), plan.shape());
  const uint32_t tablets = plan.shape().tablets_per_table();
  for (uint32_t ordinal = 0; ordinal < tablets; ++ordinal) {
    const uint32_t object = table * tablets + ordinal;
    const PlannedTablet& present = lines.Present(object);
    if (present.objects.first != object) continue;
    sut::proto::TabletInfo* tablet = info.add_tablets();
    tablet->set_id(sut::Bytes(present.id));
    if (present.parent != nullptr) tablet->add_ancestors(sut::Bytes(present.parent->id));
    tablet->set_hash_begin(map.RangeOf(table, ordinal).begin);
    tablet->set_hash_end(map.RangeOf(table, ordinal + present.objects.count - 1).end);
    for (const uint32_t node : plan::NodesOfObject(plan, object)) {
      sut::proto::ReplicaInfo* replica = tablet->add_replicas();
      replica->set_node(node);
      replica->set_replica(kReplicasPerObject * (object + 1) + node);
    }
  }
  return info;
}

}  // namespace holdfast
