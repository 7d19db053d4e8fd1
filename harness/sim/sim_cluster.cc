#include "harness/sim/sim_cluster.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "harness/intree/ledger_entry.h"
#include "harness/intree/plan_shape.h"
#include "harness/intree/session_calls.h"
#include "harness/sim/node_text.h"
#include "harness/sim/sim_env.h"
#include "harness/sim/sim_inspection.h"
#include "sut/base/check.h"
#include "sut/base/prng.h"
#include "sut/runtime/envelope_checksum.h"
#include "sut/storage/layout.h"

namespace holdfast::sim {
namespace {

// Virtual time does not begin at 0, so that no sum of it looks like an unset value.
constexpr int64_t kBeginningUs = 1'000'000;
constexpr int64_t kBootLeadersUsMax = 10'000'000;
constexpr int64_t kMaintenanceDelayUs = 20;

constexpr uint64_t kNetworkSalt = 11;
constexpr uint64_t kNodeSalt = 12;

// A duplicate of a refused request may be executed later, so that a refusal proves something only without duplicates.
// Every kind of fault that duplicates messages of clients belongs here.
bool PlanDuplicates(const plan::Plan& plan) {
  return plan.world().duplicate_permille() > 0 || std::ranges::any_of(plan.steps(), [](const plan::Step& step) {
           const fault::Fault& fault = step.fault();
           const bool doubles =
               fault.has_unlucky_messages() && fault.unlucky_messages().effect() == fault::UnluckyMessages::DOUBLED;
           return fault.weather().duplicate_permille() > 0 || doubles || fault.has_repeated_requests();
         });
}

bool NeedsMessageKinds(const plan::Plan& plan) {
  return std::ranges::any_of(plan.steps(), [](const plan::Step& step) {
    return step.fault().has_unlucky_messages() || step.fault().has_repeated_requests();
  });
}

SimClients::Options ClientOptions(const plan::Plan& plan, const sut::NodeOptions& node_options) {
  return {.masters = MasterMembers(plan),
          .attempt_timeout_us = node_options.attempt_timeout_us,
          .retry_pause_us = node_options.retry_pause_us,
          .refusal_is_final = !PlanDuplicates(plan)};
}

absl::Status ValidateShape(const plan::Shape& shape) {
  if (shape.nodes() < 1 || shape.nodes() > 9) return absl::InvalidArgumentError("a plan has 1 to 9 nodes");
  if (shape.replication_factor() < 1 || shape.replication_factor() > shape.nodes()) {
    return absl::InvalidArgumentError("a tablet has 1 to as many replicas as there are nodes");
  }
  if (shape.tablets_per_table() < 1 || shape.tablets_per_table() > 16 || shape.tables() > 8) {
    return absl::InvalidArgumentError("a plan has at most 8 tables, of 1 to 16 tablets");
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::unique_ptr<SimCluster>> SimCluster::Create(const plan::Plan& plan, ClusterObserver* observer,
                                                               SimOptions options) {
  if (absl::Status valid = ValidateShape(plan.shape()); !valid.ok()) return valid;
  const absl::StatusOr<sut::NodeOptions> node_options = NodeOptionsOf(plan);
  if (!node_options.ok()) return node_options.status();
  return std::unique_ptr<SimCluster>(new SimCluster(plan, *node_options, observer, std::move(options)));
}

SimCluster::SimCluster(const plan::Plan& plan, const sut::NodeOptions& node_options, ClusterObserver* observer,
                       SimOptions options)
    : IntreeCluster(plan, RecoveryUsMaxOf(plan)),
      observer_(observer),
      audits_(options.audits),
      queue_(kBeginningUs),
      network_({.seed = sut::Mix({plan.seed(), kNetworkSalt}),
                .nodes = plan.shape().nodes(),
                .delay_us_median = SimFaults::kMessageDelayUs,
                .straggler_us = static_cast<int64_t>(plan.world().straggler_us()),
                .knows_kinds = NeedsMessageKinds(plan)},
               &queue_, this),
      clients_(ClientOptions(plan, node_options), ids_, &queue_, &network_, &auditor_),
      groups_(plan_, ids_, &lines_, &nodes_),
      faults_(&nodes_, &network_),
      crashes_(&nodes_, &queue_),
      watch_(ids_, &queue_, observer) {
  sut::NodeOptions switched_options = node_options;
  switched_options.bugs.EndWith(&planted_bugs_ended_);
  for (uint32_t number = 1; number <= plan.shape().nodes(); ++number) {
    SimNodeHost* const host = this;
    nodes_.push_back(std::make_unique<SimNode>(SimNode::Options{.id = sut::NodeId{number},
                                                                .seed = sut::Mix({plan.seed(), kNodeSalt}),
                                                                .node_options = switched_options,
                                                                .master_members = MasterMembers(plan),
                                                                .sync_us_median = SimFaults::kSyncUs,
                                                                .job_us_median = SimFaults::kJobUs,
                                                                .clock_skew_us = options.clock_skew_us},
                                               &queue_, &network_, host));
    disk_readers_.push_back(std::make_unique<DiskReader>(&nodes_.back()->disk()));
  }
}

SimCluster::~SimCluster() = default;

absl::Status SimCluster::Start() {
  SUT_CHECK(!started_, "a cluster starts once");
  for (const auto& node : nodes_) {
    if (absl::Status status = Restart(node->id().value); !status.ok()) return status;
  }
  const TableMaker maker{&plan_, &ids_, &clients_.session(kAdminSession), [](int64_t time_us) { return time_us; }};
  if (absl::Status status = MakeTables(maker, RecoveryUsMax(), this); !status.ok()) return status;
  RunUntil(NowUs() + kBootLeadersUsMax, [this] { return groups_.AllHaveLeaders(); });
  crashes_.BeginPoints();
  edges_.Begin();
  first_event_ = queue_.events_run();
  started_ = true;
  return faults_.SetLatencies(plan_.world());
}

// --- Time and clients ------------------------------------------------------------------------------------------------

void SimCluster::RunUntil(int64_t time_us, const std::function<bool()>& stop) {
  while (const std::optional<EventQueue::Owner> owner = queue_.RunNext(time_us)) {
    if (owner->node != EventQueue::kNobody) {
      SimNode& node = *nodes_[owner->node - 1];
      node.Bury();
      auditor_.OnEvent(node);
      if (is_observed_) watch_.OnEvent(node);
    }
    while (started_ && !after_events_.empty() && after_events_.begin()->first <= EventCount()) {
      after_events_.extract(after_events_.begin()).mapped()();
    }
    if (stop && stop()) return;
  }
}

void SimCluster::AfterEvent(uint64_t number, std::function<void()> callback) {
  if (number <= EventCount()) return callback();
  after_events_.emplace(number, std::move(callback));
}

void SimCluster::At(int64_t time_us, std::function<void()> callback) {
  // The run is over when the audit begins, and so is what it has put off.
  queue_.Schedule(time_us, {}, [this, was_observed = is_observed_, callback = std::move(callback)] {
    if (was_observed == is_observed_) callback();
  });
}

std::vector<int64_t> SimCluster::StampsUs(bool with_writes) const {
  std::vector<int64_t> stamps_us = auditor_.logs().StampsUs(with_writes);
  for (int64_t& stamp_us : stamps_us) stamp_us -= SimClock::kNodeEpochUs;
  return stamps_us;
}

void SimCluster::ExtendDeadlines(int64_t deadline_us) { clients_.ExtendDeadlines(deadline_us); }

void SimCluster::Abandon(uint32_t session) {
  if (sut::Session* found = clients_.FindSession(session)) found->Abandon();
}

void SimCluster::SendMaintenance(uint32_t node, uint32_t object, const sut::proto::Maintenance& maintenance) {
  sut::proto::Envelope envelope;
  envelope.set_from_node(kAdminAddress.value);
  envelope.mutable_request()->set_tablet(sut::Bytes(lines_.Present(object).id));
  *envelope.mutable_request()->mutable_maintenance() = maintenance;
  std::string bytes = envelope.SerializeAsString();
  sut::AddChecksum(&bytes);
  queue_.Schedule(NowUs() + kMaintenanceDelayUs, {node, EventQueue::kAnyIncarnation},
                  [this, node, bytes = std::move(bytes)] { nodes_[node - 1]->Receive(bytes); });
}

void SimCluster::Deliver(sut::NodeId to, std::string envelope) {
  if (to.value >= kFirstClientAddress) {
    clients_.Deliver(to, envelope);
  } else if (to.value >= 1 && to.value <= nodes_.size()) {
    nodes_[to.value - 1]->Receive(envelope);
  }
}

void SimCluster::DeliverFromClient(sut::NodeId to, std::string envelope) {
  if (IsUp(to.value)) auditor_.OnArriving(node(to.value), envelope);
  Deliver(to, std::move(envelope));
}

void SimCluster::DeliverDamaged(sut::NodeId to, std::string envelope) {
  const SimNode* node = IsUp(to.value) ? nodes_[to.value - 1].get() : nullptr;
  if (node == nullptr || node->node() == nullptr) return Deliver(to, std::move(envelope));
  const uint64_t dropped = node->node()->damaged_messages();
  const size_t bytes = envelope.size();
  Deliver(to, std::move(envelope));
  if (!node->is_up() || node->node()->damaged_messages() > dropped) return;
  observer_->OnViolation({"node.accepted-damaged-message",
                          node->FactsWith({}),
                          {absl::StrCat("the network had changed some of its ", bytes,
                                        " bytes, and the node did not count it as dropped")}});
}

// --- The life of nodes -----------------------------------------------------------------------------------------------

bool SimCluster::IsUp(uint32_t node) const { return node >= 1 && node <= nodes_.size() && nodes_[node - 1]->is_up(); }

absl::Status SimCluster::Crash(uint32_t node, fault::Crash::Kind kind, uint64_t salt) {
  nodes_[node - 1]->Crash({.kind = kind, .salt = salt, .why = fault::Crash::Kind_Name(kind)});
  return absl::OkStatus();
}

absl::Status SimCluster::Restart(uint32_t number) {
  if (number < 1 || number > nodes_.size()) return absl::InvalidArgumentError("no such node");
  if (IsUp(number)) return absl::FailedPreconditionError("the node is up");
  SimNode& node = *nodes_[number - 1];
  const absl::Status status = node.Start();
  if (status.ok()) {
    watch_.OnStarted(node);
    observer_->OnNodeUp(number);
    return status;
  }
  if (absl::IsAborted(status)) return absl::OkStatus();  // the crash that struck it was asked for
  if (node.disk_errors() > 0 || node.disk_damaged()) {
    observer_->OnDiskStop(number, absl::StrCat("can't start: ", status.ToString()));
    return absl::UnavailableError(status.ToString());
  }
  observer_->OnViolation(check::WithReason("node.cannot-start", node.FactsWith({}), status.ToString()));
  return status;
}

absl::Status SimCluster::Pause(uint32_t node) {
  if (!IsUp(node)) return absl::FailedPreconditionError("the node is down");
  if (nodes_[node - 1]->is_paused()) return absl::FailedPreconditionError("the node is paused");
  nodes_[node - 1]->Pause();
  return absl::OkStatus();
}

void SimCluster::Resume(uint32_t node) {
  if (IsUp(node)) nodes_[node - 1]->Resume();
}

void SimCluster::OnNodeDied(SimNode& node, const std::string& why) {
  if (is_observed_) observer_->OnNodeDown(node.id().value, why);
}

void SimCluster::OnNodeFatal(SimNode& node, const std::string& reason) {
  if (!is_observed_) {
    if (node.disk_errors() == 0)
      return auditor_.Note(check::WithReason("node.stopped-itself", node.FactsWith({}), reason));
    // A store may show an earlier error of its disk only with its next write.
    return auditor_.RestartAt(NowUs(), &node);
  }
  if (node.disk_errors() > 0 || node.disk_damaged()) {
    return observer_->OnDiskStop(node.id().value, reason);
  }
  observer_->OnViolation(check::WithReason("node.stopped-itself", node.FactsWith({}), reason));
}

// --- What nodes apply ------------------------------------------------------------------------------------------------

void SimCluster::OnNodeProbe(SimNode& node, sut::Probe probe, sut::TabletId tablet) {
  auditor_.OnProbe(node, probe, tablet);
  if (!is_observed_) return;
  edges_.OnProbe(node.id(), probe, tablet);
  observer_->OnProbe(node.id().value, static_cast<uint32_t>(probe),
                     tablet.is_nil() ? std::nullopt : ids_.ObjectNumber(tablet));
  crashes_.OnProbe(node, probe);
}

void SimCluster::OnNodeRecovered(SimNode& node, sut::TabletId tablet, sut::ReplicaId replica, sut::OpId applied) {
  auditor_.OnRecovered(tablet, replica);
  if (!is_observed_) return;
  lines_.OnRecovered(LifeOf(node), tablet, applied, observer_);
}

void SimCluster::OnNodeBegun(SimNode& node, const sut::ApplyObserver::Applied& applied) {
  auditor_.OnBegun(node, applied);
  if (!is_observed_) return;
  watch_.OnBegun(node, applied);
  lines_.OnEntry(LifeOf(node), applied, TabletLines::Stage::kBegun, observer_);
}

void SimCluster::OnNodeApplied(SimNode& node, const sut::ApplyObserver::Applied& applied) {
  auditor_.OnApplied(node, applied);
  if (!is_observed_) return;
  lines_.OnEntry(LifeOf(node), applied, TabletLines::Stage::kApplied, observer_);
  watch_.OnApplied(node, applied);
  edges_.OnApplied(node.id(), applied);
}

void SimCluster::OnNodeInstalled(SimNode& node, sut::TabletId tablet, sut::OpId op) {
  if (!is_observed_) return;
  lines_.OnInstalled(LifeOf(node), tablet, op, observer_);
}

// --- Disks -----------------------------------------------------------------------------------------------------------

check::Inspection SimCluster::Inspect() {
  check::Inspection inspection;
  inspection.quiet = IsQuiet();
  for (size_t i = 0; i < nodes_.size(); ++i) {
    std::vector<std::string> differences;
    NodeInspection node = InspectNode(*nodes_[i], ids_, disk_readers_[i].get(), &differences);
    watch_.OnInspected(*nodes_[i], std::move(differences));
    for (check::ReplicaInspection& replica : node.replicas) replica.damaged = nodes_[i]->disk_damaged();
    for (check::LeftOver& left : node.left_overs) left.damaged = nodes_[i]->disk_damaged();
    std::move(node.replicas.begin(), node.replicas.end(), std::back_inserter(inspection.replicas));
    std::move(node.left_overs.begin(), node.left_overs.end(), std::back_inserter(inspection.left_overs));
  }
  return inspection;
}

check::Inspection SimCluster::InspectReplica(const check::ReplicaName& name) {
  check::Inspection inspection;
  inspection.partial = true;
  const SimNode& node = *nodes_[name.node - 1];
  std::vector<std::string> differences;
  auto replica = sim::InspectReplica(node, name.tablet, ids_, disk_readers_[name.node - 1].get(), &differences);
  watch_.OnInspected(node, std::move(differences));
  if (!replica) return inspection;
  replica->damaged = node.disk_damaged();
  inspection.replicas.push_back(*std::move(replica));
  return inspection;
}

Replicas::Audited SimCluster::Audit(std::optional<int64_t> healed_us) {
  if (!audits_) return {};
  is_observed_ = false;
  after_events_.clear();
  if (healed_us && !crashes_.has_had_points()) auditor_.Examine(*healed_us, SessionOf(kAdminSession));
  return auditor_.result();
}

std::string SimCluster::NodeText(uint32_t node) const {
  return sim::NodeText(*nodes_[node - 1], ids_, *disk_readers_[node - 1]);
}

std::string SimCluster::PathOf(const SnapshotPlace& place) const {
  return SnapshotPath(sut::NodeLayout(SimNode::root(), sut::NodeId{place.node}), place);
}

absl::StatusOr<SnapshotCopy> SimCluster::CopySnapshot(const SnapshotPlace& place) {
  absl::StatusOr<SnapshotCopy> copy = CopySnapshotOut(disk_readers_[place.node - 1]->seam(), PathOf(place));
  if (copy.ok() && copy->contents.rows != copy->rows.size()) {
    auditor_.Note({{"claims.wrong-row-count",
                    {{"snapshot", place.snapshot}, {"seen", copy->contents.rows}, {"expected", copy->rows.size()}}}});
  }
  return copy;
}

absl::Status SimCluster::PlaceSnapshot(const SnapshotPlace& place, const DirectoryFiles& files) {
  if (!IsUp(place.node)) return absl::FailedPreconditionError("the node is down");
  // The disk is the node's and outlives the call.
  const std::shared_ptr<SimFileSystem> disk(&nodes_[place.node - 1]->disk(), [](SimFileSystem*) {});
  SimEnv env({.file_system = disk, .now_us = [this] { return static_cast<uint64_t>(NowUs()); }});
  sut::StorageSeam seam;
  seam.env = &env;
  seam.drain_background = [&env] { env.Drain(); };
  absl::Status placed = PlaceSnapshotFiles(seam, PathOf(place), files);
  if (placed.ok()) nodes_[place.node - 1]->NotePlacedByHand(PathOf(place));
  return placed;
}

// --- Determinism -----------------------------------------------------------------------------------------------------

uint64_t SimCluster::Digest() const { return sut::Mix({queue_.digest(), network_.digest()}); }

uint64_t SimCluster::FinalDraw() const {
  const NetworkCounters& network = network_.counters();
  uint64_t draw = sut::Mix({plan_.seed(), Digest(), queue_.events_run(), network.sent, network.delivered, network.lost,
                            network.duplicated, network.reordered, network.cut});
  for (const auto& node : nodes_) {
    draw = sut::Mix({draw, node->incarnation(), node->mutation_digest(), node->probe_count()});
  }
  return draw;
}

}  // namespace holdfast::sim
