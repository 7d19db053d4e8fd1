#include "harness/run/runner.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "harness/check/evidence.h"
#include "harness/cluster/moments.h"
#include "harness/cluster/replicas.h"
#include "harness/plan/pairs.h"
#include "harness/plan/step_text.h"
#include "harness/run/conclude.h"
#include "harness/run/epilogue.h"
#include "harness/run/state_text.h"
#include "harness/run/steps/maintenance_steps.h"
#include "harness/run/steps/step_objects.h"

namespace holdfast::run {
namespace {

// How long a plan's last operations get before the first look.
constexpr int64_t kAfterChaosUs = 300'000;
// An install is inspected as soon as it is there. A plan in which nodes lag all the time has hundreds of them.
constexpr int kInstallsLookedAtMax = 6;

std::string_view EntryKind(check::LedgerEntry::Kind kind) {
  using Kind = check::LedgerEntry::Kind;
  switch (kind) {
    case Kind::kWrite:
      return "write";
    case Kind::kCutSnapshot:
      return "cut";
    case Kind::kCreateSnapshot:
      return "create";
    case Kind::kAdoptSnapshot:
      return "adopt";
    case Kind::kRestore:
      return "restore";
    default:
      return "other";
  }
}

void EnterApply(const check::ReplicaName& replica, const check::LedgerEntry& entry, RunContext* run) {
  TimelineEvent event = EventOf(TimelineEvent::APPLY, replica.node);
  event.set_object(replica.tablet);
  event.set_index(entry.op.index);
  event.set_entry(std::string(EntryKind(entry.kind)));
  event.set_snapshot(entry.snapshot);
  for (const history::RowOperation& mutation : entry.mutations) {
    TimelineEvent::Row* row = event.add_rows();
    row->set_key(mutation.key);
    row->set_value(mutation.value);
    row->set_is_deleted(mutation.kind == history::Kind::kDelete);
    if (mutation.kind == history::Kind::kIncrement) row->set_delta(mutation.delta);
  }
  run->timeline.AddEvent(run->cluster->NowUs(), check::EntryText(entry), std::move(event));
}

}  // namespace

Runner::Runner(const plan::Plan& plan, const plan::Capabilities& system, RunnerOptions options)
    : run_(plan, system, {.keep_text = options.keep_timeline, .keep_events = options.keep_events}),
      keep_history_(options.keep_history),
      keep_first_probes_(options.keep_first_probes),
      are_steps_over_(std::move(options.are_steps_over)),
      last_event_(options.last_event),
      end_us_(options.end_us),
      keep_state_(options.keep_state),
      looks_always_(options.looks_always),
      readers_(&run_),
      clients_(&run_, [this](const Call& call, const CallResult& result) { OnWritten(call, result); }),
      old_reads_(&run_),
      leases_(&run_, &clients_),
      table_scans_(&run_, &clients_),
      loads_(&run_, &clients_),
      workloads_(&run_),
      imports_(&run_),
      snapshots_(
          &run_,
          [this](uint32_t snapshot, RunRecorder::Position position, const CatalogueResult& result) {
            imports_.OnRestored(snapshot, position, result);
          },
          &workloads_),
      schedules_(&run_, &snapshots_),
      tables_(&run_),
      splits_(&run_),
      membership_(&run_),
      faults_(&run_, [this](const fault::DiskLoss& loss, uint32_t step) { return membership_.LoseDisk(loss, step); }),
      triggers_(&run_, [this](const plan::Step& step, uint32_t number) { Disturb(step, number); }),
      recovery_(&run_, {.clients = &clients_, .snapshots = &snapshots_, .tables = &tables_, .readers = &readers_}) {
  run_.changes_a_row = options.changes_a_row;
}

// --- The phases ------------------------------------------------------------------------------------------------------

Result Runner::Run(Cluster* cluster) {
  run_.cluster = cluster;
  run_.timeline.set_cluster(cluster);
  run_.recovery_us_max = cluster->RecoveryUsMax();
  run_.recorder.set_clock([cluster] { return cluster->NowUs(); }, cluster->ClockErrorUs());
  run_.result.mutable_counters()->set_plans(1);
  FollowFaults();
  if (absl::Status status = cluster->Start(); !status.ok()) {
    Report(&run_, check::WithReason("start.fails", {}, std::string(status.message())));
    return Conclude(&run_, keep_history_);
  }
  is_up_ = true;
  run_.timeline.set_moments(cluster->moments());
  run_.shown_names = cluster->ShownNames();
  for (size_t i = 0; i < run_.shown_names.size(); ++i) {
    run_.timeline.Add(cluster->NowUs(), absl::StrCat("shown name ", i + 1, ": ", run_.shown_names[i]));
  }
  faults_.Begin();
  readers_.Begin();
  workloads_.Begin();
  if (after_start_) after_start_();
  if (last_event_) cluster->moments()->AfterEvent(*last_event_, [this] { EndNow(); });
  if (end_us_ > 0) cluster->At(end_us_, [this] { EndNow(); });
  run_.timeline.AddEvent(cluster->NowUs(), kPlanBegins, {});
  Chaos();
  if (!IsStopped(run_)) Heal();
  if (!IsStopped(run_) && !run_.plan.skip_epilogue()) {
    Epilogue epilogue(&run_, {.clients = &clients_,
                              .snapshots = &snapshots_,
                              .imports = &imports_,
                              .faults = &faults_,
                              .recovery = &recovery_,
                              .workloads = &workloads_});
    epilogue.Run();
  }
  faults_.NoteDisks();
  for (const uint32_t probe : first_probes_) run_.result.add_first_probes(run_.system.probes[probe].name);
  return Conclude(&run_, keep_history_);
}

std::optional<int64_t> Runner::HealedUs() const {
  if (!run_.is_healing || IsStopped(run_) || run_.plan.safety_only() || AnyDiskDamaged(run_)) return std::nullopt;
  return run_.healing_us;
}

void Runner::FollowFaults() {
  // A fault of a disk meets a phase only when it strikes an operation, see OnDiskStruck.
  run_.coverage.set_on_fault([this](uint32_t node, const std::string& fault) {
    run_.commands.OnEvent(fault);
    if (!run_.is_healing) run_.recovery.OnFault(fault, run_.cluster->NowUs());
    const bool is_crash = fault == "process-death" || fault == "power-loss";
    if (CountsPairs() && fault != "disk") run_.pairs.OnFault(node, fault, is_crash, run_.cluster->NowUs());
  });
  run_.coverage.set_on_lasting([this](uint32_t node, const std::string& fault, bool begins) {
    if (fault != "disk") run_.pairs.OnLasting(node, fault, begins);
    if (!run_.timeline.keeps_events()) return;
    TimelineEvent event = EventOf(begins ? TimelineEvent::FAULT_BEGINS : TimelineEvent::FAULT_ENDS, node);
    event.set_fault(fault);
    run_.timeline.AddEvent(run_.cluster->NowUs(),
                           absl::StrCat("node ", node, ": the fault ", fault, begins ? " begins" : " ends"),
                           std::move(event));
  });
}

void Runner::EndNow() {
  if (!IsStopped(run_)) Inspect(&run_, "the last event");
  if (keep_state_ && run_.cluster->replicas() != nullptr) {
    run_.result.set_state(
        ClusterStateText(run_.cluster->replicas()->Inspect(), run_.recorder, run_.cluster->moments()));
  }
  run_.is_over = true;
}

void Runner::OnChange() {
  if (!looks_always_ || !is_up_ || will_look_) return;
  will_look_ = true;
  run_.cluster->At(run_.cluster->NowUs(), [this] {
    will_look_ = false;
    if (!IsStopped(run_)) Inspect(&run_, "a replica changed");
  });
}

void Runner::Chaos() {
  int64_t due_us = run_.cluster->NowUs();
  uint32_t number = 0;
  for (const plan::Step& step : run_.plan.steps()) {
    due_us += static_cast<int64_t>(step.gap_us());
    PassUntil(&run_, due_us, nullptr);
    if (IsStopped(run_)) return;
    if (are_steps_over_ && are_steps_over_()) break;
    Execute(step, ++number);
    // Workloads rest during a restore, so its time does not count towards the next gap.
    if (run_.cluster->workloads() != nullptr && step.snapshot().has_restore()) due_us = run_.cluster->NowUs();
  }
  loads_.WaitForAll();
  PassUntil(&run_, run_.cluster->NowUs() + kAfterChaosUs, nullptr);
}

void Runner::Heal() {
  // Healing repairs evidence, so look first.
  Inspect(&run_, "before heal");
  if (IsStopped(run_)) return;
  run_.timeline.Add(run_.cluster->NowUs(), "heal: all faults end");
  run_.is_healing = true;
  run_.healing_us = run_.cluster->NowUs();
  triggers_.GiveUpAll();
  workloads_.OnHeal();
  faults_.EndAll();
  faults_.RestartAll("heal");
  const int64_t deadline_us = run_.cluster->NowUs() + run_.recovery_us_max;
  run_.cluster->ExtendDeadlines(deadline_us);
  const bool has_ended = WaitForOperations(&run_, deadline_us) && recovery_.FenceClients(deadline_us);
  recovery_.WaitForAgreement(deadline_us);
  const bool serves = has_ended && recovery_.WaitUntilServed(deadline_us);
  workloads_.End();
  recovery_.Judge(serves && schedules_.End(deadline_us) && recovery_.WaitForAll(deadline_us));
  splits_.WaitForAll(deadline_us);
  recovery_.WaitForAgreement(deadline_us);
  if (!IsStopped(run_)) Inspect(&run_, "after heal");
  workloads_.Judge();
}

// --- The steps -------------------------------------------------------------------------------------------------------

void Runner::Execute(const plan::Step& step, uint32_t number) {
  Counters* counters = run_.result.mutable_counters();
  counters->set_steps(counters->steps() + 1);
  // A crash strikes in the middle of what hits the probe, which only the cluster can do.
  const bool waits = step.has_when() && !step.fault().has_crash();
  if (run_.timeline.enabled()) {
    TimelineEvent event = EventOf(TimelineEvent::STEP);
    event.set_step(number);
    run_.timeline.Add(run_.cluster->NowUs(),
                      absl::StrCat("step ", number, waits ? " waits: " : ": ", plan::StepText(step, run_.words)),
                      std::move(event));
  }
  waits ? triggers_.Arm(step, number) : Disturb(step, number);
}

void Runner::Disturb(const plan::Step& step, uint32_t number) {
  const int idle_steps = run_.result.idle_steps_size();
  CarryOut(step, number);
  const std::string name = plan::RequestName(step);
  if (name.empty() || run_.result.idle_steps_size() > idle_steps) return;
  run_.pairs.OnRequest(
      name, [&](uint32_t object) { return IsAbout(run_, step, object); }, run_.cluster->NowUs());
}

// What a step can't do at its moment, for example because its node is down already, it leaves undone. So a plan stays
// meaningful when steps before it are removed.
void Runner::CarryOut(const plan::Step& step, uint32_t number) {
  switch (step.action_case()) {
    case plan::Step::kClient:
      return CarryOutClient(step, number);
    case plan::Step::kSnapshot:
      if (imports_.NamesAwaitedImport(step)) return run_.notes.Idle(number, "the snapshot was not imported yet");
      return snapshots_.Execute({.operation = step.snapshot(),
                                 .step = number,
                                 .deadline_us = run_.cluster->NowUs() + kPatientUs,
                                 .identity = step.salt()});
    case plan::Step::kSchedule:
      return schedules_.Execute(step, number);
    case plan::Step::kSplit:
      return splits_.Execute(step, number);
    case plan::Step::kFault:
      return faults_.Strike(step, number);
    case plan::Step::kMove:
      return MoveLeader(&run_, step.move(), number);
    case plan::Step::kMaintenance:
      return Maintain(&run_, step.maintenance(), number);
    case plan::Step::kMembership:
      return membership_.Execute(step, number);
    case plan::Step::kTable:
      return step.table().has_drop() ? tables_.Drop(step, number) : imports_.Execute(step, number);
    case plan::Step::kLoad:
      return loads_.Execute(step, number);
    case plan::Step::kWorkload:
      return workloads_.AddClients(step, number);
    case plan::Step::kProcedure:
      return workloads_.AddProcedure(step, number);
    case plan::Step::kInspect:
      return Inspect(&run_, absl::StrCat("plan step ", number));
    default:
      return;
  }
}

void Runner::CarryOutClient(const plan::Step& step, uint32_t number) {
  const plan::ClientOperation& operation = step.client();
  if (operation.get().changes_back() > 0) return old_reads_.Execute(step, number);
  if (operation.scan().whole_table()) return table_scans_.Execute(step, number);
  const bool is_put = operation.lease().kind() == plan::ClientOperation::Lease::PUT;
  if (operation.has_lease() && !is_put) return leases_.Execute(step, number);
  clients_.Execute(step, number);
}

void Runner::OnWritten(const Call& call, const CallResult& result) {
  old_reads_.OnWritten(call, result);
  readers_.OnWritten(call, result);
  faults_.OnRowsWritten(clients_.rows_written());
}

// --- What the cluster reports ----------------------------------------------------------------------------------------

void Runner::OnRecovered(const check::ReplicaName& replica, check::LogPosition applied) {
  run_.judges.OnRecovered(replica, applied);
  OnChange();
}

void Runner::OnBegun(const check::ReplicaName& replica, const check::LedgerEntry& entry) {
  run_.judges.OnBegun(replica, entry);
  if (replica.tablet != check::kMasterObject) run_.recorder.OnEntry(replica.tablet, entry);
}

void Runner::OnApplied(const check::ReplicaName& replica, const check::LedgerEntry& entry) {
  run_.judges.OnApplied(replica, entry);
  OnChange();
  if (replica.tablet == check::kMasterObject) return;
  run_.recorder.OnEntry(replica.tablet, entry);
  if (run_.timeline.keeps_events()) EnterApply(replica, entry, &run_);
}

void Runner::OnInstalled(const check::ReplicaName& replica, check::LogPosition applied) {
  run_.judges.OnInstalled(replica, applied);
  Counters* counters = run_.result.mutable_counters();
  counters->set_installs(counters->installs() + 1);
  if (run_.timeline.enabled()) {
    run_.timeline.Add(run_.cluster->NowUs(), absl::StrCat("  node ", replica.node, ": install of ",
                                                          check::ObjectText(replica.tablet), " up to ", applied.index));
  }
  if (looks_always_) return OnChange();
  if (installs_looked_at_ == kInstallsLookedAtMax) return;
  ++installs_looked_at_;
  // Before the next entry hides what is wrong with the rows.
  run_.cluster->At(run_.cluster->NowUs(), [this, replica] {
    if (!IsStopped(run_)) Inspect(&run_, "after an install", replica);
  });
}

void Runner::OnCatalogueEntry(const check::CatalogueEntry& entry) {
  for (check::Violation& violation : run_.judges.OnCatalogueEntry(entry)) Report(&run_, std::move(violation));
}

void Runner::OnProbe(uint32_t node, uint32_t probe, std::optional<uint32_t> object) {
  using Event = plan::ProbeInfo::Event;
  const plan::ProbeInfo& info = run_.system.probes[probe];
  Counters* counters = run_.result.mutable_counters();
  if (info.event == Event::kLeaderElected) counters->set_leaders_elected(counters->leaders_elected() + 1);
  if (info.event == Event::kStoreOpened) counters->set_store_openings(counters->store_openings() + 1);
  run_.coverage.OnProbe(node, probe, object);
  faults_.OnProbe(node, probe);
  if (CountsPairs()) run_.pairs.OnProbe(node, probe, object, run_.cluster->NowUs());
  triggers_.OnProbe(node, probe, object);
  if (keep_first_probes_ && is_up_ && std::ranges::find(first_probes_, probe) == first_probes_.end()) {
    first_probes_.push_back(probe);
  }
  if (!run_.timeline.enabled() || info.is_frequent) return;
  TimelineEvent event = EventOf(TimelineEvent::PROBE, node);
  if (object) event.set_object(*object);
  if (info.begins != plan::Phase::kIdle) event.set_begins(std::string(PhaseName(info.begins)));
  if (info.ends != plan::Phase::kIdle) event.set_ends(std::string(PhaseName(info.ends)));
  if (info.event == Event::kLeaderElected) event.set_begins("leading");
  if (info.event == Event::kLeaderSteppedDown) event.set_ends("leading");
  run_.timeline.Add(
      run_.cluster == nullptr ? 0 : run_.cluster->NowUs(),
      absl::StrCat("  node ", node, ": ", info.name, object ? absl::StrCat(" (", check::ObjectText(*object), ")") : ""),
      std::move(event));
}

void Runner::OnNodeDown(uint32_t node, const std::string& why) {
  run_.coverage.OnNodeDown(node);
  faults_.OnNodeDown(node);
  if (run_.cluster != nullptr) {
    run_.timeline.Add(run_.cluster->NowUs(), absl::StrCat("  node ", node, " is down: ", why),
                      EventOf(TimelineEvent::NODE_DOWN, node));
  }
}

void Runner::OnNodeUp(uint32_t node) {
  run_.coverage.OnNodeUp(node);
  std::erase_if(run_.placings_cut_short, [node](const auto& placing) { return placing.second == node; });
  if (run_.cluster == nullptr) return;
  run_.timeline.Add(run_.cluster->NowUs(), absl::StrCat("  node ", node, " is up"),
                    EventOf(TimelineEvent::NODE_UP, node));
}

void Runner::OnViolation(const check::Violation& violation) { Report(&run_, violation); }

void Runner::OnDiskStop(uint32_t node, const std::string& reason) { faults_.OnDiskStop(node, reason); }

void Runner::OnDiskStruck(uint32_t node, bool is_slow) {
  if (CountsPairs()) run_.pairs.OnFault(node, is_slow ? plan::kSlowDisk : "disk", true, run_.cluster->NowUs());
}

}  // namespace holdfast::run
