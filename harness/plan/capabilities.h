// What a system under test can do, and what it promises, as data. The generator draws only plans that the system can
// carry out, the validator refuses others, and the judges hold the system to its promises.
//
// Plain data; no thread rule.

#ifndef HARNESS_PLAN_CAPABILITIES_H_
#define HARNESS_PLAN_CAPABILITIES_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "faults/fault_kind.h"
#include "harness/history/operation.h"
#include "harness/plan/backup_procedure.h"

namespace holdfast::plan {

// What a plan may ask for besides operations on rows, snapshots, restores and crashes of processes, which every system
// has. The generator leaves out what is not here. A plan that was written by hand may ask for it all the same: then the
// verdict lists it as refused.
enum class Ability : uint8_t {
  kPowerLoss,
  kPause,
  kPartition,
  kOneWayPartition,
  kSlowLink,
  kWeather,  // loss, duplicates, reordering and slowness of all messages; slow disks
  kDiskFault,
  kClockFault,
  kListSnapshots,
  kDeleteSnapshot,
  kMoveLeader,
  kMaintain,
  kInspect,
  kChangeReplicas,  // also: replace a lost disk
  kDropTable,
  kImportSnapshot,
  kSchedules,
  kSplits,
  // The kinds of Workload.
  kTransactions,
  kCounters,
  kOwnCommands,
  kDrills,  // System::MakeDrillSite
};

// A constant of the system's nodes that a plan may set (Options). 0 in a plan means the default.
struct Tuning {
  std::string name;
  uint64_t standard = 0;  // the default
  uint64_t min = 0;
  uint64_t max = 0;
};

// What a replica is doing, as far as probes tell.
enum class Phase : uint8_t {
  kIdle,
  kCreating,
  kRestoring,
  kDeleting,
  kAdopting,    // it takes over the directory of an imported snapshot
  kRemoving,    // its table was dropped
  kInstalling,  // it replaces its state by that of another replica
  kJoining      // it is new, until it votes
};
inline constexpr int kPhaseCount = static_cast<int>(Phase::kJoining) + 1;

// A setting of a system that Holdfast starts with the system's own flags (Plan::settings).
struct ServerSetting {
  std::string name;
  std::vector<std::string> values;           // worth trying; the first one is the default
  std::vector<std::string> on_request = {};  // Plans get one of these values only if the user names it.
};

// A plan must meet these conditions. A list of them is met if it is empty, or if one of its entries is met.
struct Needs {
  uint32_t nodes = 0;                                             // at least so many
  std::map<std::string, std::vector<std::string>> settings = {};  // Each has one of these values.
};

// Native commands that belong together. The first one makes the objects that the others work on.
struct CommandFamily {
  std::string name;
  std::vector<std::string> commands;  // REQUIRES: not empty
  std::vector<Needs> needs = {};
};

// The work of several steps that a probe is a part of.
enum class Activity : uint8_t {
  kNone,
  kElection,
  kLeaderMove,
  kFlush,
  kRecovery,
  kInstall,
  kCreate,
  kRestore,
  kDelete,
  kImport,
  kDropTable,
  kChangeGroup,
  kSplit,
  kSchedule,
};

// A named point in the code of the system's nodes.
struct ProbeInfo {
  std::string name;
  Phase begins = Phase::kIdle;  // the phase that the replica enters here; kIdle: none
  Phase ends = Phase::kIdle;    // the phase that is over here; kIdle: none
  enum class Event : uint8_t { kOther, kLeaderElected, kLeaderSteppedDown, kStoreOpened };
  Event event = Event::kOther;  // counted in every run
  bool is_frequent = false;     // hit by every entry of a log: timelines leave it out
  Activity activity = Activity::kNone;
  bool is_of_master = false;
};

// How a table is divided into tablets: each tablet owns a range of hashes.
struct Partitioning {
  uint32_t (*hash)(std::string_view key) = nullptr;
  uint32_t hash_count = 0;  // hashes are 0 to hash_count - 1
  // Keys whose hash is the first or the last one of a tablet, for tables with few tablets.
  std::vector<std::string> keys_on_bounds = {};
};

struct SnapshotAbilities {
  // What one snapshot holds.
  enum class Scope : uint8_t {
    kTables,   // the tables that are named
    kCluster,  // everything, at one moment
    kNode,     // the state of one member; with may_lag, a state that is older than the call
  };
  Scope scope = Scope::kTables;
  bool may_lag = false;
  bool one_moment = false;         // all objects of a snapshot are cut at the same moment
  bool keeps_history = false;      // a snapshot can be restored to earlier moments, too
  bool refuses_truncated = false;  // a restore notices that the end of a snapshot is missing
  bool in_replicas = true;         // an inspection of replicas shows the snapshots; otherwise they are files elsewhere
  // Restores while the cluster serves clients, or with all nodes stopped.
  bool online_restore = true;
  bool offline_restore = false;
};

// A deviation from the contract that the system documents. What it explains is reported, but is no finding.
struct Exception {
  std::string judge;
  std::string text;  // part of the summary or the evidence of each violation that it explains
  std::string reason;
  std::string link;
  // Not empty: it explains the violations of this code with `text` in one of their facts, and `judge` is ignored.
  std::string code = {};
};

struct Capabilities {
  std::string name;                        // "holdfast-sut", "etcd"
  std::string version = {};                // as installed
  std::vector<std::string> tools = {};     // with their versions, such as "mongodump 100.13.0"
  std::vector<std::string> warnings = {};  // about the installation, one sentence each
  bool deterministic = false;              // a run is a function of the plan; see Cluster::FinalDraw

  // --- Rows.
  std::set<history::Kind> operations = {};  // what a client can ask of rows
  bool transactions = false;                // several operations in one call, with conditions
  bool positions = false;                   // replies tell the order of the writes, see history::OpId
  bool old_revisions = false;               // reads of an older state
  bool table_scans = false;                 // Cluster::table_scans
  bool conditions = false;                  // writes that take effect only if a row is as expected
  bool watches = false;                     // Cluster::watches
  bool leases = false;                      // Cluster::leases
  bool consumers = false;                   // Cluster::consumers
  std::vector<std::string> contents = {};   // what snapshots contain besides rows, for example "lease"
  bool stale_reads = false;                 // while faults last, reads may return an old state
  uint32_t objects_max = 0;                 // independent objects in one plan
  uint64_t value_bytes_max = 0;
  bool shows_names = false;  // Cluster::ShownNames is not empty, and plans use some of the names as keys
  std::optional<Partitioning> partitioning = {};  // nullopt: a table has one tablet

  // --- Snapshots. nullopt: the system has none.
  std::optional<SnapshotAbilities> snapshots = {};
  BackupProcedure backup = {};  // with Ability::kDrills. The choices of a recipe are the `settings`.

  // --- Nodes.
  std::set<Ability> abilities = {};
  std::vector<uint32_t> cluster_sizes = {};
  std::vector<Tuning> tuning = {};
  std::vector<ServerSetting> settings = {};
  std::vector<std::string> procedures = {};  // names for Procedure; one that stands here twice is drawn twice as often
  std::map<std::string, std::vector<Needs>> procedure_needs = {};  // by name
  std::set<std::string> written_procedures = {};                   // Random plans never have these.
  std::vector<Needs> power_loss_needs = {};                        // also of faults of disks
  std::vector<CommandFamily> families = {};                        // names for Workload::commands
  // Entries that a leader keeps for followers that lag, unless the plan sets it. A follower that misses more needs a
  // snapshot. 0: unknown.
  uint64_t log_kept = 0;
  std::vector<ProbeInfo> probes = {};           // a probe's number is its position; see harness/cluster/probes.h
  std::vector<std::string> message_kinds = {};  // empty unless faults can strike single messages
  std::vector<std::string> planted_bugs = {};   // names that Plan::bugs may contain

  // --- What the judges can expect.
  bool has_driver = false;                    // a program that is not part of Holdfast tells how operations ended
  bool reports_applies = false;               // ClusterObserver gets every entry that a replica applies
  std::vector<std::string> not_watched = {};  // what can't be observed in this system, one line each
  std::vector<Exception> exceptions = {};

  bool can(Ability ability) const { return abilities.contains(ability); }
  // Returns whether its clusters have the facet Workloads.
  bool has_workloads() const {
    return can(Ability::kTransactions) || can(Ability::kCounters) || can(Ability::kOwnCommands) || !procedures.empty();
  }
  // Returns whether the system has what a fault needs.
  bool can(faults::Need need) const;
  // nullptr if there is no tuning of this name.
  const Tuning* FindTuning(std::string_view name) const;
  // Returns what a plan's value means: itself, or for 0 the default, or `unknown` if the system has no such tuning.
  uint64_t TuningOr(std::string_view name, uint64_t planned, uint64_t unknown) const;
  std::optional<uint32_t> ProbeNumber(std::string_view name) const;
};

// Returns the system and its tools with their versions, such as "mongodb 8.3.7 (mongodump 100.13.0)".
std::string VersionsText(const Capabilities& system);

}  // namespace holdfast::plan

#endif  // HARNESS_PLAN_CAPABILITIES_H_
