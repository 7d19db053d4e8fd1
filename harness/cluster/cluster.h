// A system under test as the harness sees it: a small core that every system has, and optional facets.
//
// A facet is a group of abilities behind an interface of its own. Its accessor returns null if the system lacks all of
// them; a single request that the system can't carry out returns Unimplemented. The runner never skips such a request
// silently: the verdict lists it. Names of methods and types are unique over all facets, so that one class can
// implement several of them.
//
// Numbers: nodes count from 1. Sessions, tables and objects count from 0. An object is an independent set of rows, such
// as a tablet; `object = table * tablets_per_table + tablet`.
//
// Contract: one thread. Time advances, and callbacks run, only inside RunUntil. After Start every method may be called
// at any time, also from callbacks; none of them waits for the system longer than it takes to hand over the request,
// except Start, Stop and Replicas::Inspect.

#ifndef HARNESS_CLUSTER_CLUSTER_H_
#define HARNESS_CLUSTER_CLUSTER_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "faults/crash.pb.h"
#include "faults/target.pb.h"
#include "harness/check/inspection.h"
#include "harness/check/judge.h"
#include "harness/cluster/call.h"

namespace holdfast {

class Backups;
class Catalogue;
class Clocks;
class Consumers;
class CrashPoints;
class Disks;
class Fences;
class Leases;
class Maintenance;
class Membership;
class Moments;
class Network;
class Probes;
class Replicas;
class Splits;
class TableScans;
class Watches;
class Workloads;

// Receives what happens in the cluster. Methods are called inside RunUntil, and inside calls that inject a fault.
class ClusterObserver {
 public:
  virtual ~ClusterObserver() = default;

  // --- Every system reports these.
  virtual void OnNodeUp(uint32_t node) = 0;
  virtual void OnNodeDown(uint32_t node, const std::string& why) = 0;
  // The system broke a rule of its own, for example an invariant of Raft, or a node stopped although no fault explains
  // it.
  virtual void OnViolation(const check::Violation& violation) = 0;

  // --- Systems with Disks: a node stopped, or did not start, because of an
  // injected fault of its disk.
  virtual void OnDiskStop(uint32_t /*node*/, const std::string& /*reason*/) {}
  // The simulator tells this of each operation of a disk that a fault strikes. `is_slow`: it only takes longer.
  virtual void OnDiskStruck(uint32_t /*node*/, bool /*is_slow*/) {}

  // --- Systems with Probes: a node reached the point with this number
  // (Capabilities::probes).
  virtual void OnProbe(uint32_t /*node*/, uint32_t /*probe*/, std::optional<uint32_t> /*object*/) {}

  // --- Systems that report what each replica applies
  // (Capabilities::reports_applies).
  virtual void OnRecovered(const check::ReplicaName& /*replica*/, check::LogPosition /*applied*/) {}
  // The entry's effect lies outside the store of rows and is about to become durable: a crash may swallow OnApplied.
  virtual void OnBegun(const check::ReplicaName& /*replica*/, const check::LedgerEntry& /*entry*/) {}
  virtual void OnApplied(const check::ReplicaName& /*replica*/, const check::LedgerEntry& /*entry*/) {}
  // The replica's state was replaced by a copy of another replica's state.
  virtual void OnInstalled(const check::ReplicaName& /*replica*/, check::LogPosition /*applied*/) {}
  // A replica of the catalogue applies an entry. Its memory has no effect of it yet.
  virtual void OnCatalogueEntry(const check::CatalogueEntry& /*entry*/) {}
};

// A failed run leaves this evidence beside its violation.
struct Evidence {
  uint32_t snapshot = 0;  // whose restore went wrong; 0: none did
  // The content that differed, if one did. Space 0 stands for all spaces.
  uint32_t space = 0;
  std::optional<check::Rows> expected = {};
  check::Rows seen = {};
};

class Cluster {
 public:
  virtual ~Cluster() = default;

  // Starts all nodes and creates the tables of the plan. Returns when clients can use them.
  virtual absl::Status Start() = 0;
  // Stops all nodes in good order. An error is a finding: a node that did not stop as it should.
  virtual absl::Status Stop() { return absl::OkStatus(); }

  // --- Time, in microseconds of the cluster. It may run faster than real time.
  virtual int64_t NowUs() const = 0;
  // Returns what the machine's clock showed at this time of the cluster, in microseconds since 1970. Real servers write
  // that into their logs. A simulated cluster has no such clock.
  virtual std::optional<int64_t> UnixUsAt(int64_t /*time_us*/) const { return std::nullopt; }
  // Handles all events up to `time_us`, or until `stop` returns true. `stop` is called after each event, and before
  // time advances without one. It may be empty.
  virtual void RunUntil(int64_t time_us, const std::function<bool()>& stop) = 0;
  // Returns how far the clocks of the nodes may be from this time, as long as no fault strikes them.
  virtual int64_t ClockErrorUs() const { return 0; }
  // Calls `callback` once at `time_us`.
  virtual void At(int64_t time_us, std::function<void()> callback) = 0;
  // Returns how long the cluster may take to recover once all faults are over. What has not ended then is a finding
  // (I5).
  virtual int64_t RecoveryUsMax() const = 0;

  // --- Clients.
  // Starts a call. `done` is called once, at the latest shortly after the deadline. Returns the number of the request
  // within its session, from 1, by which LedgerEntry::sequence names it.
  virtual uint64_t Invoke(Call call, CallDone done) = 0;
  // Open calls of all sessions, also those of the catalogue, may continue until `deadline_us` if that is later than
  // their own deadline.
  virtual void ExtendDeadlines(int64_t deadline_us) = 0;
  // Ends all open calls of a session now.
  virtual void Abandon(uint32_t session) = 0;
  // Ids, names and addresses that the system shows to its users, such as the ids of members. Plans use some of them as
  // keys and values, named by their position in this list, since systems confuse user data with their own.
  virtual std::vector<std::string> ShownNames() const { return {}; }

  // --- Nodes.
  // The node that a target means now. nullopt: there is none, for example no known leader. The answer is only a hint.
  virtual std::optional<uint32_t> Resolve(const fault::Target& target) const = 0;
  // A paused node is up.
  virtual bool IsUp(uint32_t node) const = 0;
  // The node dies at once. A loss of power may also take what was not synced from its disk, even if the node is down
  // already. Unimplemented: this system knows no such death.
  virtual absl::Status Crash(uint32_t node, fault::Crash::Kind kind, uint64_t salt) = 0;
  // FailedPrecondition: the node is up. Unavailable: an injected fault of its disk keeps it from starting. Every other
  // error is a finding.
  virtual absl::Status Restart(uint32_t node) = 0;
  // The process of the node stands still until Resume, and keeps its memory. FailedPrecondition: the node is down or
  // paused.
  virtual absl::Status Pause(uint32_t node) = 0;
  virtual void Resume(uint32_t node) = 0;

  // --- For the verdict.
  // Not ok once Holdfast's own side has failed, for example the program that connects it with the system. The run ends
  // then and says nothing about the system.
  virtual absl::Status Health() const { return absl::OkStatus(); }
  // Returns which part of Holdfast has stood still for seconds, or an empty text. A failure is then no finding.
  virtual std::string Stall() const { return ""; }
  // Returns what the plan asked for at the start and this cluster did not do, one line for each.
  virtual std::vector<std::string> Refused() const { return {}; }
  // Returns the ends of the logs that the system's programs have written, for the timeline of a run that fails.
  virtual std::string LogEnds() const { return ""; }
  // Saves the evidence, the wrong backup and a record of the run in a new folder, and returns its path. The folder
  // outlives the cluster, but not its System. Empty: this system keeps no evidence.
  virtual std::string KeepEvidence(const Evidence& /*evidence*/) { return ""; }
  // A number that depends on everything that has happened: equal for two runs of one plan if the system is
  // deterministic (Capabilities::deterministic). Otherwise 0.
  virtual uint64_t FinalDraw() const { return 0; }

  // --- Facets.
  // Faults.
  virtual Network* network() { return nullptr; }
  virtual Disks* disks() { return nullptr; }
  virtual Clocks* clocks() { return nullptr; }
  virtual Probes* probes() { return nullptr; }
  virtual CrashPoints* crash_points() { return nullptr; }
  // Time itself.
  virtual Moments* moments() { return nullptr; }
  // Data, and what can be seen of it.
  virtual Catalogue* catalogue() { return nullptr; }
  virtual Replicas* replicas() { return nullptr; }
  virtual Backups* backups() { return nullptr; }
  virtual TableScans* table_scans() { return nullptr; }
  virtual Watches* watches() { return nullptr; }
  virtual Leases* leases() { return nullptr; }
  virtual Consumers* consumers() { return nullptr; }
  virtual Fences* fences() { return nullptr; }
  virtual Workloads* workloads() { return nullptr; }
  // Work of an operator.
  virtual Membership* membership() { return nullptr; }
  virtual Maintenance* maintenance() { return nullptr; }
  virtual Splits* splits() { return nullptr; }
};

}  // namespace holdfast

#endif  // HARNESS_CLUSTER_CLUSTER_H_
