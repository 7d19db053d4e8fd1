#include "harness/intree/capabilities.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "harness/intree/message_kinds.h"
#include "sut/base/bugs.h"
#include "sut/base/check.h"
#include "sut/base/probe.h"
#include "sut/runtime/node_options.h"
#include "sut/tablet/partition.h"

namespace holdfast {
namespace {

using plan::Phase;
using sut::Probe;

Phase BegunBy(Probe probe) {
  switch (probe) {
    case Probe::kSnapshotBegun:
      return Phase::kCreating;
    case Probe::kRestoreBegun:
      return Phase::kRestoring;
    case Probe::kDropBegun:
      return Phase::kDeleting;
    case Probe::kInstallAccepted:
      return Phase::kInstalling;
    case Probe::kBootstrapBegun:
      return Phase::kJoining;
    case Probe::kAdoptBegun:
      return Phase::kAdopting;
    case Probe::kRemovalJournaled:
      return Phase::kRemoving;
    default:
      return Phase::kIdle;
  }
}

Phase EndedBy(Probe probe) {
  switch (probe) {
    case Probe::kSnapshotMarked:
      return Phase::kCreating;
    case Probe::kRestoreSwapped:
      return Phase::kRestoring;
    case Probe::kDropUnlinked:
      return Phase::kDeleting;
    case Probe::kInstallFinished:
      return Phase::kInstalling;
    case Probe::kMemberPromoted:
      return Phase::kJoining;
    case Probe::kReplicaDeleted:
    case Probe::kRemovalFinished:
      return Phase::kRemoving;
    default:
      return Phase::kIdle;
  }
}

// The first entry that the probe's name begins with counts.
plan::Activity ActivityOf(std::string_view probe) {
  using enum plan::Activity;
  constexpr std::pair<std::string_view, plan::Activity> kByName[] = {
      {"raft.log.appended", kNone},
      {"raft.log.synced", kNone},
      {"raft.log.compacted", kFlush},
      {"raft.transfer.", kLeaderMove},
      {"raft.", kElection},
      {"tablet.store.flushed", kFlush},
      {"tablet.store.", kRecovery},
      {"node.recovery.", kRecovery},
      {"tablet.install.", kInstall},
      {"tablet.snapshot.", kCreate},
      {"master.reconcile.", kCreate},
      {"tablet.restore.", kRestore},
      {"tablet.drop.", kDelete},
      {"tablet.adopt.", kImport},
      {"master.placement.", kImport},
      {"tablet.closed", kDropTable},
      {"tablet.removal.", kDropTable},
      {"tablet.bootstrap.", kChangeGroup},
      {"tablet.member.", kChangeGroup},
      {"tablet.replica.", kChangeGroup},
      {"tablet.split.", kSplit},
      {"master.schedule.", kSchedule},
  };
  const auto* found =
      std::ranges::find_if(kByName, [probe](const auto& entry) { return probe.starts_with(entry.first); });
  SUT_CHECK(found != std::end(kByName), "a probe belongs to no activity");
  return found->second;
}

std::vector<plan::ProbeInfo> ProbeInfos() {
  using Event = plan::ProbeInfo::Event;
  std::vector<plan::ProbeInfo> probes;
  for (int i = 0; i < sut::kProbeCount; ++i) {
    const auto probe = static_cast<Probe>(i);
    probes.push_back({.name = std::string(sut::ProbeName(probe)),
                      .begins = BegunBy(probe),
                      .ends = EndedBy(probe),
                      .event = probe == Probe::kBecameLeader  ? Event::kLeaderElected
                               : probe == Probe::kSteppedDown ? Event::kLeaderSteppedDown
                               : probe == Probe::kStoreOpened ? Event::kStoreOpened
                                                              : Event::kOther,
                      .is_frequent = probe == Probe::kEntriesAppended || probe == Probe::kEntriesSynced,
                      .activity = ActivityOf(sut::ProbeName(probe)),
                      .is_of_master = sut::ProbeName(probe).starts_with("master.")});
  }
  return probes;
}

std::vector<std::string> BugNames() {
  std::vector<std::string> names;
  for (int bug = 0; bug < sut::kBugCount; ++bug) names.emplace_back(sut::BugName(static_cast<sut::Bug>(bug)));
  return names;
}

// Within the ranges of sut/runtime/node_options.h. Where those are open, an hour of cluster time is the end.
std::vector<plan::Tuning> Tunings() {
  constexpr uint64_t kHourUs = 3'600'000'000;
  const sut::NodeOptions standard;
  const auto of = [](auto value) { return static_cast<uint64_t>(value); };
  return {
      {"tick_us", of(standard.tick_us), 1'000, 1'000'000},
      {"heartbeat_ticks", of(standard.heartbeat_ticks), 1, 10},
      {"election_ticks", of(standard.election_ticks), 4, 100},
      {"entries_per_append_max", of(standard.entries_per_append_max), 1, 1024},
      {"appends_in_flight_max", of(standard.appends_in_flight_max), 1, 64},
      {"log_retention_entries", of(standard.log_retention_entries), 1, 1'000'000},
      {"flush_after_entries", of(standard.flush_after_entries), 1, 1'000'000},
      {"compact_after_files", of(standard.compact_after_files), 2, 1000},
      {"scan_page_rows", of(standard.scan_page_rows), 1, 100'000},
      {"install_chunk_bytes", of(standard.install_chunk_bytes), 16, 16 << 20},
      {"reconcile_interval_us", of(standard.reconcile_interval_us), 10'000, 10'000'000},
      {"tablet_call_timeout_us", of(standard.tablet_call_timeout_us), 10'000, 60'000'000},
      {"snapshot_timeout_us", of(standard.snapshot_timeout_us), 100'000, kHourUs},
      {"attempt_timeout_us", of(standard.attempt_timeout_us), 10'000, kHourUs},
      {"split_after_bytes", of(standard.split_after_bytes), 1, uint64_t{1} << 30},
  };
}

plan::Capabilities MakeCapabilities() {
  using history::Kind;
  plan::Capabilities can;
  can.name = "holdfast-sut";
  can.operations = {Kind::kGet, Kind::kPut, Kind::kDelete, Kind::kIncrement, Kind::kBatch, Kind::kScan};
  can.objects_max = 8 * 16;
  can.value_bytes_max = 1 << 20;
  can.positions = true;
  can.table_scans = true;
  can.partitioning = plan::Partitioning{
      .hash = [](std::string_view key) { return sut::PartitionHash(key); },
      .hash_count = sut::kHashSpace,
      // Found by search: hashes 0, 16383, 16384, 21844, 21845, 32767, 32768, 43689, 43690, 49151, 49152, 65535.
      .keys_on_bounds = {"e3203", "e347", "e60600", "e11664", "e15421", "e60077", "e121917", "e72554", "e134969",
                         "e166775", "e36606", "e58284"}};
  can.snapshots = plan::SnapshotAbilities{
      .scope = plan::SnapshotAbilities::Scope::kTables, .one_moment = true, .keeps_history = true};
  using plan::Ability;
  can.abilities = {Ability::kPowerLoss,     Ability::kPause,          Ability::kPartition,  Ability::kOneWayPartition,
                   Ability::kSlowLink,      Ability::kWeather,        Ability::kDiskFault,  Ability::kClockFault,
                   Ability::kListSnapshots, Ability::kDeleteSnapshot, Ability::kMoveLeader, Ability::kMaintain,
                   Ability::kInspect,       Ability::kChangeReplicas, Ability::kDropTable,  Ability::kImportSnapshot,
                   Ability::kSchedules,     Ability::kSplits};
  can.cluster_sizes = {1, 3, 5, 7, 9};
  can.tuning = Tunings();
  can.log_kept = sut::NodeOptions().log_retention_entries;
  can.probes = ProbeInfos();
  can.message_kinds = MessageKindNames();
  can.planted_bugs = BugNames();
  can.reports_applies = true;
  return can;
}

}  // namespace

const plan::Capabilities& IntreeCapabilities() {
  static const auto* const kCapabilities = new plan::Capabilities(MakeCapabilities());
  return *kCapabilities;
}

}  // namespace holdfast
