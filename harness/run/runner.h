// Runs one plan against a cluster and judges it, in phases: start, chaos, heal, epilogue, verdict.
//
// Chaos carries out the plan's steps, which overlap, with many operations open at a time. Heal ends all faults, brings
// the nodes back, lets clients repeat what is open with the same request ids, and fences the sessions that gave up.
// Then everything must end within a bound (I5). The epilogue restores snapshots (epilogue.h). A run stops at the first
// violation.
//
// The runner knows no system by name: it uses the neutral cluster and its facets. The result lists what the plan asked
// for and the system can't do, and what can't be observed. One thread.

#ifndef HARNESS_RUN_RUNNER_H_
#define HARNESS_RUN_RUNNER_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "harness/cluster/cluster.h"
#include "harness/plan/capabilities.h"
#include "harness/plan/plan.pb.h"
#include "harness/run/fault_injector.h"
#include "harness/run/lasting_readers.h"
#include "harness/run/recovery/recovery_wait.h"
#include "harness/run/result.pb.h"
#include "harness/run/run_context.h"
#include "harness/run/runner_options.h"
#include "harness/run/steps/client_steps.h"
#include "harness/run/steps/import_steps.h"
#include "harness/run/steps/lease_steps.h"
#include "harness/run/steps/load_steps.h"
#include "harness/run/steps/membership_steps.h"
#include "harness/run/steps/old_read_steps.h"
#include "harness/run/steps/schedule_steps.h"
#include "harness/run/steps/snapshot_steps.h"
#include "harness/run/steps/split_steps.h"
#include "harness/run/steps/table_scan_steps.h"
#include "harness/run/steps/table_steps.h"
#include "harness/run/steps/triggers.h"
#include "harness/run/workloads/workload_steps.h"

namespace holdfast::run {

class Runner : public ClusterObserver {
 public:
  // REQUIRES: the plan validates against the capabilities; both outlive the runner.
  Runner(const plan::Plan& plan, const plan::Capabilities& system, RunnerOptions options);

  // Called once the cluster is up and before the first step, to arm crash points. May be empty.
  void set_after_start(std::function<void()> after_start) { after_start_ = std::move(after_start); }
  // Runs the whole plan. `cluster` was made with this runner as its observer. REQUIRES: called once.
  Result Run(Cluster* cluster);

  const Evidence& evidence() const { return run_.evidence; }
  // Returns when all faults ended, if the run has come to its end with a cluster that must be healthy.
  std::optional<int64_t> HealedUs() const;

  // --- ClusterObserver
  void OnRecovered(const check::ReplicaName& replica, check::LogPosition applied) override;
  void OnBegun(const check::ReplicaName& replica, const check::LedgerEntry& entry) override;
  void OnApplied(const check::ReplicaName& replica, const check::LedgerEntry& entry) override;
  void OnInstalled(const check::ReplicaName& replica, check::LogPosition applied) override;
  void OnCatalogueEntry(const check::CatalogueEntry& entry) override;
  void OnProbe(uint32_t node, uint32_t probe, std::optional<uint32_t> object) override;
  void OnNodeDown(uint32_t node, const std::string& why) override;
  void OnNodeUp(uint32_t node) override;
  void OnViolation(const check::Violation& violation) override;
  void OnDiskStop(uint32_t node, const std::string& reason) override;
  void OnDiskStruck(uint32_t node, bool is_slow) override;

 private:
  // Passes on what faults do to those who count or show it.
  void FollowFaults();
  // Pairs count from the first step until all faults end.
  bool CountsPairs() const { return is_up_ && !run_.is_healing; }
  void Chaos();
  void Heal();
  // Ends the run with a last look, see RunnerOptions::last_event.
  void EndNow();
  // Looks at all replicas once the present event is over, see RunnerOptions::looks_always.
  void OnChange();

  void Execute(const plan::Step& step, uint32_t number);
  // Carries the step out, and counts the phases that it meets.
  void Disturb(const plan::Step& step, uint32_t number);
  void CarryOut(const plan::Step& step, uint32_t number);
  void CarryOutClient(const plan::Step& step, uint32_t number);
  // A call that changed rows was confirmed.
  void OnWritten(const Call& call, const CallResult& result);

  RunContext run_;
  const bool keep_history_;
  // The probes in the order of their first hits since the cluster was up; see RunnerOptions::keep_first_probes.
  const bool keep_first_probes_;
  bool is_up_ = false;
  std::vector<uint32_t> first_probes_;
  const std::function<bool()> are_steps_over_;
  const std::optional<uint64_t> last_event_;
  const int64_t end_us_;
  const bool keep_state_;
  const bool looks_always_;
  bool will_look_ = false;  // at the end of the present event
  std::function<void()> after_start_;
  int installs_looked_at_ = 0;

  LastingReaders readers_;
  ClientSteps clients_;
  OldReadSteps old_reads_;
  LeaseSteps leases_;
  TableScanSteps table_scans_;
  LoadSteps loads_;
  WorkloadSteps workloads_;
  ImportSteps imports_;
  SnapshotSteps snapshots_;
  ScheduleSteps schedules_;
  TableSteps tables_;
  SplitSteps splits_;
  MembershipSteps membership_;
  FaultInjector faults_;
  Triggers triggers_;
  RecoveryWait recovery_;
};

}  // namespace holdfast::run

#endif  // HARNESS_RUN_RUNNER_H_
