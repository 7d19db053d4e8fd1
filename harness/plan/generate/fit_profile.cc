#include "harness/plan/generate/fit_profile.h"

#include <algorithm>
#include <set>
#include <vector>

namespace holdfast::plan {
namespace {

constexpr uint32_t kAlways = 1000;

// The kinds that swarm testing switches off, each with what it needs.
bool Has(const Capabilities& system, Kind kind) {
  using Row = history::Kind;
  const auto rows = [&system](Row operation) { return system.operations.contains(operation); };
  switch (kind) {
    case Kind::kDelete:
      return rows(Row::kDelete);
    case Kind::kIncrement:
      return rows(Row::kIncrement);
    case Kind::kBatch:
      return rows(Row::kBatch);
    case Kind::kGet:
      return rows(Row::kGet);
    case Kind::kScan:
      return rows(Row::kScan);
    case Kind::kMixedKeys:
      return rows(Row::kIncrement);
    case Kind::kList:
      return system.can(Ability::kListSnapshots);
    case Kind::kDropSnapshot:
      return system.can(Ability::kDeleteSnapshot);
    case Kind::kPowerLoss:
      return system.can(Ability::kPowerLoss);
    case Kind::kPartition:
      return system.can(Ability::kPartition);
    case Kind::kOneWay:
    case Kind::kShapedPartition:
      return system.can(Ability::kOneWayPartition);
    case Kind::kWeather:
    case Kind::kRoughWorld:
      return system.can(Ability::kWeather);
    case Kind::kTrigger:
      return !system.probes.empty();
    case Kind::kLeaderMove:
      return system.can(Ability::kMoveLeader);
    case Kind::kMaintenance:
      return system.can(Ability::kMaintain);
    case Kind::kInspect:
      return system.can(Ability::kInspect);
    case Kind::kPause:
      return system.can(Ability::kPause);
    case Kind::kSlowLink:
      return system.can(Ability::kSlowLink);
    case Kind::kDiskError:
    case Kind::kDiskLatency:
      return system.can(Ability::kDiskFault);
    case Kind::kDiskDamage:
      // Hardly any other system promises to notice every flipped bit.
      return system.can(Ability::kDiskFault) && !system.has_driver;
    case Kind::kClock:
      return system.can(Ability::kClockFault);
    case Kind::kLargeValue:
    case Kind::kProcessDeath:
    case Kind::kCrashAll:
    case Kind::kRestartLoop:
      return true;
  }
  return true;
}

// Returns whether a theme makes sense without the steps that this system lacks. Most themes do.
bool Has(const Capabilities& system, Theme theme) {
  switch (theme) {
    case Theme::kDrop:
      return system.can(Ability::kDeleteSnapshot);
    case Theme::kReplaceReplica:
    case Theme::kReplaceDead:
    case Theme::kLostDisk:
    case Theme::kGrowAndShrink:
      return system.can(Ability::kChangeReplicas);
    case Theme::kUnreadableRows:
    case Theme::kRottenFiles:
      return system.can(Ability::kDiskFault) && !system.has_driver;
    case Theme::kDroppedTable:
      return system.can(Ability::kDropTable);
    case Theme::kBackInTime:
      return system.snapshots && system.snapshots->keeps_history;
    case Theme::kImportedSnapshot:
      return system.can(Ability::kImportSnapshot);
    default:
      return true;
  }
}

// Removes the choices that do not fit. If none is left, `instead` is the only one.
template <typename Choice, typename Fits>
void KeepChoices(std::vector<Choice>* choices, const Choice& instead, const Fits& fits) {
  std::erase_if(*choices, [&fits](const Choice& choice) { return !fits(choice); });
  if (choices->empty()) choices->push_back(instead);
}

}  // namespace

Profile FitProfile(const Profile& profile, const Capabilities& system) {
  Profile fitted = profile;
  const std::vector<uint32_t>& sizes = system.cluster_sizes;
  const uint32_t nodes = sizes.empty() ? 1 : sizes[sizes.size() / 2];
  KeepChoices(
      &fitted.shapes, {.weight = 1, .nodes = nodes, .replication_factor = std::min(3u, nodes)},
      [&sizes](const auto& shape) { return std::find(sizes.begin(), sizes.end(), shape.nodes) != sizes.end(); });
  // A system that names a size several times says by that how often each is to be drawn.
  if (std::set(sizes.begin(), sizes.end()).size() < sizes.size()) {
    for (auto& shape : fitted.shapes) shape.weight = static_cast<uint32_t>(std::ranges::count(sizes, shape.nodes));
  }
  const uint32_t tablets_max = system.partitioning ? system.objects_max : 1;
  KeepChoices(&fitted.tablets, {.weight = 1, .count = 1},
              [tablets_max](const auto& choice) { return choice.count <= tablets_max; });
  uint32_t tablets = 1;
  for (const auto& choice : fitted.tablets) tablets = std::max(tablets, choice.count);
  KeepChoices(&fitted.tables, {.weight = 1, .count = 1},
              [&](const auto& choice) { return choice.count * tablets <= system.objects_max; });
  for (int i = 0; i < kThemeCount; ++i) {
    if (!Has(system, static_cast<Theme>(i))) fitted.theme_weights[static_cast<size_t>(i)] = 0;
  }
  for (int i = 0; i < kKindCount; ++i) {
    if (!Has(system, static_cast<Kind>(i))) fitted.off_permille[static_cast<size_t>(i)] = kAlways;
  }
  if (!system.can(Ability::kDiskFault)) fitted.disk_permille = 0;
  if (!system.can(Ability::kClockFault)) fitted.clock_permille = 0;
  if (!system.can(Ability::kChangeReplicas)) fitted.changes_groups = false;
  if (!system.partitioning) fitted.uneven_permille = 0;
  if (!system.can(Ability::kSchedules)) fitted.schedule_permille = 0;
  if (!system.can(Ability::kSplits)) fitted.split_permille = 0;
  if (system.probes.empty()) fitted.rare_permille = 0;
  if (system.probes.empty()) fitted.encounters = {};
  if (!system.shows_names) fitted.shown_key_permille = 0;
  // Thousands of writes can't be judged if nobody tells their order.
  if (!system.positions) fitted.load_permille = fitted.large_load_permille = 0;
  if (!system.conditions) fitted.condition_permille = 0;
  if (!system.old_revisions) fitted.old_read_permille = 0;
  if (!system.leases) fitted.leases = {};
  if (!system.snapshots || !system.snapshots->refuses_truncated) fitted.truncated_permille = 0;
  if (!system.snapshots || !system.snapshots->keeps_history) fitted.history_permille = fitted.relay_permille = 0;
  if (!system.snapshots) fitted.large_load_permille = 0;
  if (!system.snapshots) fitted.snapshots = fitted.restores = fitted.drops = {};
  if (system.families.empty() || fitted.restores.max == 0) fitted.rounds_permille = 0;
  if (system.has_workloads()) {
    // Workloads need time between the steps. Such systems also have many settings, of which a plan changes a few.
    fitted.duration_us = {3 * fitted.duration_us.min, 3 * fitted.duration_us.max};
    fitted.setting_permille = fitted.setting_permille * 2 / 3;
    fitted.load_permille /= 4;
  }
  return fitted;
}

void KeepKnownOptions(const Capabilities& system, Options* options) {
  const google::protobuf::Descriptor* descriptor = options->GetDescriptor();
  for (int i = 0; i < descriptor->field_count(); ++i) {
    const google::protobuf::FieldDescriptor* field = descriptor->field(i);
    if (system.FindTuning(field->name()) == nullptr) options->GetReflection()->ClearField(options, field);
  }
}

}  // namespace holdfast::plan
