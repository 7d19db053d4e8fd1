#include "harness/driver/driver_system.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "harness/driver/drill/preflight.h"
#include "harness/driver/drill/script_fingerprint.h"
#include "harness/driver/driver_cluster.h"
#include "harness/driver/driver_workloads.h"
#include "harness/driver/kept_evidence.h"
#include "harness/driver/reproducer/defect_proof.h"
#include "harness/plan/generate/fault_list.h"

namespace holdfast::driver {
namespace {

std::optional<plan::SnapshotAbilities> SnapshotsOf(const Description& description) {
  using Scope = plan::SnapshotAbilities::Scope;
  if (description.snapshot().of() == Description::Snapshots::none) return std::nullopt;
  plan::SnapshotAbilities snapshots;
  snapshots.scope = description.snapshot().of() == Description::Snapshots::node ? Scope::kNode : Scope::kCluster;
  snapshots.may_lag = description.snapshot().may_lag();
  snapshots.one_moment = true;
  snapshots.in_replicas = false;
  snapshots.refuses_truncated = description.snapshot().refuses_truncated();
  snapshots.online_restore = description.restore_online();
  snapshots.offline_restore = description.restore_offline();
  return snapshots;
}

plan::Needs NeedsOf(uint32_t nodes, const google::protobuf::Map<std::string, std::string>& tuning) {
  plan::Needs needs{.nodes = nodes};
  for (const auto& [flag, values] : tuning) needs.settings[flag] = absl::StrSplit(values, '|');
  return needs;
}

std::vector<plan::Needs> NeedsOf(const google::protobuf::RepeatedPtrField<Description::Needs>& listed) {
  std::vector<plan::Needs> needs;
  for (const Description::Needs& one : listed) needs.push_back(NeedsOf(one.nodes(), one.tuning()));
  return needs;
}

void AddNeeds(const Description& description, plan::Capabilities* capabilities) {
  for (const Description::Family& family : description.families()) {
    if (family.commands().empty()) continue;
    capabilities->families.push_back(
        {family.name(), {family.commands().begin(), family.commands().end()}, NeedsOf(family.needs())});
  }
  for (const Description::Limit& limit : description.limits()) {
    capabilities->procedure_needs[limit.procedure()] = NeedsOf(limit.needs());
    if (limit.only_in_written_plans()) capabilities->written_procedures.insert(limit.procedure());
  }
  for (const Description::PowerLoss& promise : description.power_loss()) {
    capabilities->power_loss_needs.push_back(NeedsOf(0, promise.tuning()));
  }
}

LiveSystem::Options ForDrills(LiveSystem::Options options) {
  if (options.backup.covers == covers_missing) options.backup.covers = database;
  // The sample database starts within seconds, and a user waits for the verdict on one that never does.
  if (options.backup.load.empty()) options.patience_ms = 60'000;
  return options;
}

}  // namespace

plan::Capabilities CapabilitiesOf(const Description& description, const Machine& machine) {
  using plan::Ability;
  plan::Capabilities capabilities;
  capabilities.name = description.name();
  capabilities.version = description.version();
  for (const Description::Tool& tool : description.tools()) {
    capabilities.tools.push_back(absl::StrCat(tool.name(), " ", tool.version()));
  }
  capabilities.warnings.assign(description.warnings().begin(), description.warnings().end());
  for (const int operation : description.operations()) {
    switch (operation) {
      case Op::get:
        capabilities.operations.insert(history::Kind::kGet);
        break;
      case Op::put:
        capabilities.operations.insert(history::Kind::kPut);
        break;
      case Op::delete_:
        capabilities.operations.insert(history::Kind::kDelete);
        break;
      case Op::increment:
        capabilities.operations.insert(history::Kind::kIncrement);
        break;
      case Op::range:
        capabilities.operations.insert(history::Kind::kScan);
        break;
      default:
        break;
    }
  }
  if (description.transactions()) capabilities.operations.insert(history::Kind::kBatch);
  capabilities.transactions = description.transactions();
  capabilities.old_revisions = description.old_revisions();
  capabilities.conditions = description.conditions();
  capabilities.watches = description.watch();
  const auto& operations = description.operations();
  capabilities.leases = std::find(operations.begin(), operations.end(), Op::grant_lease) != operations.end();
  capabilities.consumers = description.consumers();
  capabilities.contents.assign(description.snapshot().contains().begin(), description.snapshot().contains().end());
  capabilities.has_driver = true;
  capabilities.stale_reads = description.stale_reads();
  capabilities.objects_max = description.objects_max();
  capabilities.positions = description.revisions();
  capabilities.value_bytes_max = description.value_bytes_max();
  capabilities.snapshots = SnapshotsOf(description);
  capabilities.abilities = {Ability::kPause, Ability::kMaintain, Ability::kListSnapshots, Ability::kDeleteSnapshot};
  if (machine.has_network && !description.embedded()) {
    capabilities.abilities.insert({Ability::kPartition, Ability::kOneWayPartition});
  }
  if (machine.has_disks && !description.power_loss().empty()) {
    capabilities.abilities.insert({Ability::kPowerLoss, Ability::kDiskFault});
  }
  if (description.moves_leader()) capabilities.abilities.insert(Ability::kMoveLeader);
  if (description.replica() != Description::none) capabilities.abilities.insert(Ability::kInspect);
  capabilities.cluster_sizes.assign(description.cluster_sizes().begin(), description.cluster_sizes().end());
  capabilities.log_kept = description.log_kept();
  capabilities.shows_names = true;
  for (const Description::Tuning& tuning : description.tuning()) {
    capabilities.settings.push_back({tuning.flag(), {tuning.values().begin(), tuning.values().end()}});
  }
  if (!description.isolation().empty()) capabilities.abilities.insert(Ability::kTransactions);
  if (description.counters()) capabilities.abilities.insert(Ability::kCounters);
  if (description.native() && description.content()) capabilities.abilities.insert(Ability::kOwnCommands);
  capabilities.procedures.assign(description.procedures().begin(), description.procedures().end());
  AddNeeds(description, &capabilities);
  capabilities.not_watched.push_back("what each node applies, and the files of its disk");
  if (description.replica() == Description::none) capabilities.not_watched.push_back("the rows that each node has");
  for (const Description::Exception& exception : description.exceptions()) {
    capabilities.exceptions.push_back(
        {exception.judge(), exception.text(), exception.reason(), exception.link(), exception.code()});
  }
  return capabilities;
}

absl::StatusOr<std::unique_ptr<DriverSystem>> DriverSystem::Open(const Options& options) {
  absl::StatusOr<Description> description = DescribeSystem(options.live.program, options.live.arguments);
  if (!description.ok()) return description.status();
  if (IsMissing(*description)) {
    return absl::NotFoundError(absl::StrCat(description->name(), " is not installed: ", InstallAdvice(*description)));
  }
  if (absl::Status status = CheckCommands(options.live.backup, *description); !status.ok()) return status;
  FitDescription(options.live.backup, &*description);
  const bool has_drills = !options.live.backup.empty() && !description->sample().empty();
  Options settled = options;
  // The campaign refuses what the driver does not offer. The settings of a recipe are none of the server.
  std::erase_if(settled.settings, [&](const auto& setting) {
    const auto flag = std::ranges::find(description->tuning(), setting.first, &Description::Tuning::flag);
    return options.live.backup.recipe || flag == description->tuning().end() ||
           std::ranges::count(flag->values(), setting.second) == 0;
  });
  LiveSystem::Options first = has_drills ? ForDrills(options.live) : options.live;
  if (!has_drills) first.backup.covers = covers_missing;
  first.tuning = settled.settings;
  absl::StatusOr<std::unique_ptr<RunGuard>> shared = std::unique_ptr<RunGuard>();
  const RunGuard::Options guard{.parent = options.live.work_parent, .guard_binary = options.live.guard_binary};
  if (has_drills || !first.backup.load.empty()) {
    shared = RunGuard::Start(guard);
    if (!shared.ok()) return absl::InvalidArgumentError(absl::StrCat("--work-dir: ", shared.status().message()));
    if (!first.backup.load.empty()) first.work_parent = (*shared)->directory();
  }
  absl::StatusOr<DriverDrillSite::Preparation> preparation =
      Preflight(first, *description, options.faults != plan::DrillFaults::kNone);
  if (!preparation.ok()) return preparation.status();
  for (const Description::Isolation& isolation : description->isolation()) {
    if (const auto promise = PromiseOf(isolation); !promise.ok()) return promise.status();
  }
  const Machine machine{.has_network = options.live.own_network && PrivateNetwork::Create(1).ok(),
                        .has_disks = process::MountedDisk::Possible().ok()};
  plan::Capabilities capabilities = CapabilitiesOf(*description, machine);
  capabilities.shows_names = options.live.backup.empty();  // Such keys aim at defects of the system itself.
  if (has_drills) capabilities.abilities.insert(plan::Ability::kDrills);
  capabilities.backup = ProcedureOf(options.live.backup, *description);
  capabilities.backup.scripts = FingerprintOfScripts(options.live.backup);
  if (const std::optional<Recipe>& recipe = options.live.backup.recipe) {
    capabilities.settings.clear();
    for (const RecipeOptions::Choice& choice : recipe->options.choices()) {
      capabilities.settings.push_back({choice.name(),
                                       {choice.values().begin(), choice.values().end()},
                                       {choice.on_request().begin(), choice.on_request().end()}});
    }
  }
  if (options.live.backup.stage) capabilities.settings.push_back({plan::kLostKindsSetting, {"none"}, {}});
  if (options.live.backup.empty() && capabilities.has_workloads()) {
    shared = RunGuard::Start(guard);
    if (!shared.ok()) return shared.status();
    settled.live.cache = (*shared)->directory();
  }
  return std::unique_ptr<DriverSystem>(
      new DriverSystem(settled, std::move(capabilities), *std::move(shared), *std::move(preparation)));
}

LiveSystem::Options DriverSystem::LiveOptionsOf(const plan::Plan& plan) const {
  LiveSystem::Options live = options_.live;
  live.nodes = plan.shape().nodes();
  live.replicas = plan.shape().replication_factor();
  for (const plan::Setting& setting : plan.settings()) live.tuning[setting.name()] = setting.value();
  return live;
}

absl::StatusOr<std::shared_ptr<DrillSite>> DriverSystem::MakeDrillSite(const plan::Plan& plan) {
  using process::disk::Model;
  LiveSystem::Options live = ForDrills(LiveOptionsOf(plan));
  // XFS keeps less than ext4, so it gets more plans.
  DriverDrillSite::Options site{.commands = live.backup,
                                .faults = options_.faults,
                                .disk = live.disk.value_or(plan.seed() % 3 == 0 ? Model::kExt4 : Model::kXfs),
                                .preparation = preparation_,
                                .evidence_parent = shared_->directory(),
                                // The process ends with its drills.
                                .open_evidence_parent = open(shared_->directory().c_str(), O_PATH | O_CLOEXEC)};
  if (const auto lost = live.tuning.extract(plan::kLostKindsSetting))
    site.lost_kinds = absl::StrSplit(lost.mapped(), ',');
  if (live.backup.recipe) {
    for (const plan::ServerSetting& choice : capabilities_.settings)
      live.tuning.try_emplace(choice.name, choice.values[0]);
    for (const auto& [name, value] : std::exchange(live.tuning, {}))
      site.choices.push_back(absl::StrCat(name, "=", value));
  }
  if (live.tuning != options_.settings || live.nodes > 1) site.preparation.image.clear();
  live.image = site.preparation.image;
  absl::StatusOr<std::unique_ptr<LiveSystem>> system = LiveSystem::Create(live);
  if (!system.ok()) return system.status();
  return std::make_shared<DriverDrillSite>(*std::move(system), std::move(site), &folders_);
}

absl::StatusOr<std::unique_ptr<Cluster>> DriverSystem::MakeCluster(const plan::Plan& plan, ClusterObserver* observer) {
  LiveSystem::Options live = LiveOptionsOf(plan);
  live.backup.covers = covers_missing;  // Such a plan has clients of its own, and no use for the sample database.
  absl::StatusOr<std::unique_ptr<LiveSystem>> system = LiveSystem::Create(live);
  if (!system.ok()) return system.status();
  return std::make_unique<DriverCluster>(
      *std::move(system),
      DriverCluster::Options{
          .speed = options_.speed, .has_workloads = capabilities_.has_workloads(), .evidence_parent = live.cache},
      observer);
}

absl::StatusOr<ShownDefect> DriverSystem::ShowDefect(const DefectToShow& defect) {
  // A script would use the snapshots of the driver, and a real ext4.
  if (!options_.live.backup.empty() || options_.live.disk == process::disk::Model::kXfs) return ShownDefect();
  return ProveDefect(defect, options_.live, options_.speed);
}

absl::StatusOr<RestoredEvidence> DriverSystem::RestoreEvidence(const plan::Plan& plan, const std::string& folder) {
  return RestoreKeptBackup(folder, LiveOptionsOf(plan));
}

}  // namespace holdfast::driver
