#include "harness/driver/driver_cluster.h"

#include <algorithm>
#include <csignal>
#include <fstream>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "harness/cluster/outside_signal.h"
#include "harness/driver/kept_evidence.h"
#include "harness/driver/text_bytes.h"
#include "harness/history/utf8.h"

namespace holdfast::driver {
namespace {

constexpr uint32_t kOperatorMsMax = 30'000;  // for maintenance and moves of leaders
constexpr int64_t kLeaderEveryUs = 500'000;

std::string MaintenanceName(Maintenance::MaintenanceKind kind) {
  switch (kind) {
    case Maintenance::MaintenanceKind::kFlush:
      return "flush";
    case Maintenance::MaintenanceKind::kCompact:
      return "compact";
    case Maintenance::MaintenanceKind::kDefragment:
      return "defragment";
  }
  return "";
}

std::string LogEnd(const std::string& title, const std::string& path) {
  constexpr std::streamoff kBytesShown = 24'000;
  constexpr size_t kLineBytesShown = 1'000;
  std::ifstream file(path, std::ios::ate);
  if (file.tellg() <= 0) return "";
  file.seekg(std::max<std::streamoff>(0, static_cast<std::streamoff>(file.tellg()) - kBytesShown));
  std::string text = absl::StrCat("\nThe end of the log of ", title, ":\n");
  for (std::string line; std::getline(file, line);)
    absl::StrAppend(&text, "  ", history::ReadableText(line, kLineBytesShown), "\n");
  return text;
}

}  // namespace

DriverCluster::DriverCluster(std::unique_ptr<LiveSystem> system, const Options& options, ClusterObserver* observer)
    : system_(std::move(system)),
      observer_(observer),
      loop_(system_.get(), options.speed),
      clients_(&loop_),
      consumers_(&loop_),
      catalogue_(&loop_, {.before_restore = [this] { BeforeRestore(); },
                          .after_restore = [this] { AfterRestore(); },
                          .choose_node = [this](uint64_t salt) { return ChooseNode(salt); },
                          .has_majority = [this] { return HasMajority(); },
                          .report = [this](const check::Violation& violation) { observer_->OnViolation(violation); }}),
      replicas_(&loop_, [this] { return catalogue_.IsIdle(); }),
      workloads_(&loop_),
      has_workloads_(options.has_workloads),
      evidence_parent_(options.evidence_parent) {
  system_->nodes().disks().set_speed(options.speed);
}

DriverCluster::~DriverCluster() = default;

absl::Status DriverCluster::Start() {
  const absl::Status started = system_->Start();
  if (absl::IsDeadlineExceeded(started)) health_.Update(started);
  if (!started.ok()) return started;
  for (uint32_t node = 1; node <= system_->nodes().size(); ++node) {
    replicas_.CountStart(node);
    observer_->OnNodeUp(node);
  }
  Request request;
  request.mutable_shown();
  const absl::StatusOr<Answer> answer = system_->Ask(request);
  if (answer.ok()) {
    for (const ShownTexts::Text& text : answer->shown().texts()) shown_.push_back(text.text());
  }
  LookForLeader();
  replicas_.Begin();
  return Health();
}

absl::Status DriverCluster::Stop() {
  constexpr int64_t kStopMsMax = 30'000;
  // Some servers wait for their clients to go before they stop.
  system_->EndDriver();
  std::string unwilling;
  for (uint32_t node = 1; node <= system_->nodes().size(); ++node) {
    if (!IsUp(node)) continue;
    const process::NodeProcess::End end = system_->nodes().Terminate(node, kStopMsMax);
    if (end.signal == 0 || end.signal == SIGTERM) continue;
    absl::StrAppend(&unwilling, unwilling.empty() ? "" : "; ", "node ", node, " ", end.Text());
  }
  return unwilling.empty() ? absl::OkStatus() : absl::InternalError(unwilling);
}

absl::Status DriverCluster::Health() const {
  absl::Status health = health_;
  health.Update(system_->channel().health());
  health.Update(workloads_.health());
  health.Update(system_->nodes().disks().Health());
  if (system_->user_backup() != nullptr) health.Update(system_->user_backup()->details().health);
  return health;
}

std::optional<int64_t> DriverCluster::UnixUsAt(int64_t time_us) const {
  return absl::ToUnixMicros(absl::Now()) - (NowUs() - time_us) / loop_.speed();
}

std::string DriverCluster::WithoutUserSecrets(const std::string& log) const {
  return system_->user_backup() == nullptr ? log : system_->user_backup()->secrets().Masked(log);
}

std::string DriverCluster::LogEnds() const {
  std::string text = LogEnd("the driver", system_->guard().directory() + "/driver.log");
  for (uint32_t node = 1; node <= system_->nodes().size(); ++node) {
    text += LogEnd(absl::StrCat("node ", node), system_->nodes().log_file(node));
  }
  return WithoutUserSecrets(text);
}

std::string DriverCluster::KeepEvidence(const Evidence& evidence) {
  if (evidence_parent_.empty()) return "";
  return WriteEvidence(
      {.evidence = evidence, .record = loop_.record().Sorted(), .backup = catalogue_.PathOf(evidence.snapshot)},
      evidence_parent_, system_.get());
}

void DriverCluster::RunUntil(int64_t time_us, const std::function<bool()>& stop) {
  loop_.RunUntil(time_us, stop, [this] { NoticeEnds(); });
}

void DriverCluster::NoticeEnds() {
  for (uint32_t node = 1; node <= system_->nodes().size(); ++node) {
    if (system_->nodes().disks().WasRepaired(node) && IsUp(node)) RestartAfterDiskError(node);
    const auto end = system_->nodes().TakeUnexpectedEnd(node);
    if (!end.has_value()) continue;
    replicas_.Disturb();
    observer_->OnNodeDown(node, end->Text());
    if (IsFromOutside(end->signal)) {
      health_.Update(absl::InternalError(
          absl::StrCat("another program has ended the server of node ", node, ": it was ", end->Text())));
      continue;
    }
    if (system_->nodes().disks().HasFailed(node)) {
      observer_->OnDiskStop(node, WithoutUserSecrets(system_->nodes().LastLogLine(node)));
      continue;
    }
    const std::string log = WithoutUserSecrets(system_->nodes().LastLogLine(node));
    observer_->OnViolation({"node.server-ended",
                            {{"node", node}, {"signal", end->signal}, {"ending", end->Text()}, {"log", log}},
                            {"the last line of its log: " + log}});
  }
}

void DriverCluster::RestartAfterDiskError(uint32_t node) {
  system_->nodes().Kill(node);
  replicas_.Disturb();
  observer_->OnNodeDown(node, "killed");
  observer_->OnDiskStop(node, "it is restarted now that its disk works again");
}

int64_t DriverCluster::RecoveryUsMax() const {
  // Connections that were silent for long are tried again after as long a time.
  constexpr int64_t kRecoveryUs = 120'000'000;
  // In real time: the servers know nothing of a cluster time that passes faster.
  return kRecoveryUs * loop_.speed();
}

Leases* DriverCluster::leases() {
  const auto& operations = system_->description().operations();
  return std::find(operations.begin(), operations.end(), Op::grant_lease) == operations.end() ? nullptr : &clients_;
}

// --- Nodes -----------------------------------------------------------------------------------------------------------

void DriverCluster::LookForLeader() {
  Request request;
  request.mutable_leader();
  loop_.Ask(std::move(request), loop_.NowUs() + kLeaderEveryUs, 1'000, [this](const Answer& answer) {
    leader_ = answer.outcome() == Answer::ok ? answer.leader().node() : 0;
    loop_.At(loop_.NowUs() + kLeaderEveryUs, [this] { LookForLeader(); });
  });
}

std::optional<uint32_t> DriverCluster::Resolve(const fault::Target& target) const {
  const uint32_t count = system_->nodes().size();
  if (target.role() == fault::Target::NODE) {
    return target.node() >= 1 && target.node() <= count ? std::optional(target.node()) : std::nullopt;
  }
  // There is no master besides the nodes, so its leader is that of the data.
  if (leader_ == 0) return std::nullopt;
  if (target.role() == fault::Target::LEADER || target.role() == fault::Target::MASTER_LEADER) return leader_;
  if (count < 2) return std::nullopt;
  return (leader_ + target.ordinal() % (count - 1)) % count + 1;
}

uint32_t DriverCluster::ChooseNode(uint64_t salt) const {
  const uint32_t count = system_->nodes().size();
  // Stored plans of systems without workloads count on the first node.
  const auto first = static_cast<uint32_t>(has_workloads_ ? salt % count : 0);
  for (uint32_t i = 0; i < count; ++i) {
    const uint32_t node = (first + i) % count + 1;
    if (system_->nodes().IsUp(node) && !system_->nodes().IsPaused(node)) return node;
  }
  return 0;
}

absl::Status DriverCluster::Crash(uint32_t node, fault::Crash::Kind kind, uint64_t salt) {
  const bool was_up = IsUp(node);
  if (kind == fault::Crash::POWER_LOSS) {
    const absl::Status lost = LosePower(node, salt);
    if (!lost.ok()) return lost;
  } else {
    system_->nodes().Kill(node);
  }
  if (!was_up) return absl::OkStatus();
  loop_.record().OnCrash(node);
  replicas_.Disturb();
  observer_->OnNodeDown(node, kind == fault::Crash::POWER_LOSS ? "lost its power" : "killed");
  return absl::OkStatus();
}

absl::Status DriverCluster::LosePower(uint32_t node, uint64_t salt) {
  using Promise = Description::PowerLoss;
  const Promise::Harmless harmless = system_->harmless_power_loss();
  if (harmless == Promise::never) {
    return absl::UnimplementedError(
        "no node loses its power, since the driver names no promise to survive that with the settings of this plan");
  }
  if (const absl::Status& mounted = system_->nodes().disks().mounted(); !mounted.ok()) return mounted;
  std::set<uint32_t> struck = without_power_;
  struck.insert(node);
  if (harmless == Promise::minority && 2 * struck.size() >= system_->nodes().size()) {
    return absl::UnimplementedError(
        "this system promises to survive a loss of power only of fewer than half its nodes");
  }
  without_power_ = std::move(struck);
  const absl::Status lost = system_->nodes().LosePower(node, salt);
  if (!lost.ok()) health_.Update(lost);
  return lost;
}

absl::Status DriverCluster::Restart(uint32_t node) {
  const absl::Status started = system_->nodes().Start(node);
  if (!started.ok()) return started;
  replicas_.CountStart(node);
  replicas_.Disturb();
  observer_->OnNodeUp(node);
  return absl::OkStatus();
}

absl::Status DriverCluster::Pause(uint32_t node) {
  if (!IsUp(node) || system_->nodes().IsPaused(node)) {
    return absl::FailedPreconditionError(absl::StrCat("node ", node, " does not run"));
  }
  system_->nodes().Pause(node);
  replicas_.Disturb();
  return absl::OkStatus();
}

void DriverCluster::Resume(uint32_t node) { system_->nodes().Resume(node); }

void DriverCluster::BeforeRestore() {
  for (auto& [id, on_event] : std::exchange(watches_, {})) {
    EndWatch(id);
    on_event({.kind = WatchEvent::Kind::kEnded, .value = "the cluster is restored"});
  }
  for (uint32_t node = 1; node <= system_->nodes().size(); ++node) {
    if (StopsForRestores() && IsUp(node)) observer_->OnNodeDown(node, "stopped for a restore");
  }
  replicas_.Disturb();
  // The restored nodes can't serve before they reach each other, and timers, which mend the links, wait for the
  // restore.
  if (system_->network() != nullptr) system_->network()->SetCuts({}).IgnoreError();
  system_->nodes().disks().DisarmAll();
  // A call that is answered later may have been carried out by the old or by the new cluster. It has no
  // position then, and a few such writes are more than a search for their order can take.
  if (StopsForRestores()) clients_.AwaitAnswers();
}

void DriverCluster::AfterRestore() {
  without_power_.clear();
  if (!cuts_.empty()) ApplyCuts().IgnoreError();
  clients_.Reconnect();
  for (uint32_t node = 1; node <= system_->nodes().size(); ++node) {
    if (!IsUp(node)) continue;
    replicas_.CountStart(node);
    if (StopsForRestores()) observer_->OnNodeUp(node);
  }
}

bool DriverCluster::StopsForRestores() const { return system_->description().restore_offline(); }

bool DriverCluster::HasMajority() const {
  uint32_t running = 0;
  for (uint32_t node = 1; node <= system_->nodes().size(); ++node) {
    running += system_->nodes().IsUp(node) && !system_->nodes().IsPaused(node) ? 1 : 0;
  }
  return 2 * running > system_->nodes().size();
}

// --- Network ---------------------------------------------------------------------------------------------------------

absl::Status DriverCluster::ApplyCuts() {
  std::set<std::pair<uint32_t, uint32_t>> cut;
  const auto is_end = [this](uint32_t end) { return end <= system_->nodes().size(); };
  bool all = true;
  for (const auto& [id, links] : cuts_) {
    for (const auto& [from, to] : links) {
      // kAllClients is the driver's end.
      is_end(from) && is_end(to) ? static_cast<void>(cut.emplace(from, to)) : static_cast<void>(all = false);
    }
  }
  const absl::Status status = system_->network()->SetCuts(cut);
  if (!status.ok() || all) return status;
  return absl::UnimplementedError("single clients are not cut off, since all of them share one address");
}

absl::Status DriverCluster::Impose(uint64_t id, const Links& links, const faults::LinkRule& rule) {
  const faults::LinkRule only_cut{.cut = rule.cut};
  absl::Status status;
  if (!(rule == only_cut)) {
    status = absl::UnimplementedError("links between other systems' servers are cut, and nothing else happens to them");
  }
  if (!rule.cut) return status;
  cuts_[id] = links;
  replicas_.Disturb();
  status.Update(ApplyCuts());
  return status;
}

void DriverCluster::Mend(uint64_t id) {
  if (cuts_.erase(id) > 0) ApplyCuts().IgnoreError();  // What can't be cut needs no mending.
}

absl::Status DriverCluster::SetLatencies(const plan::World& world) {
  return world.ByteSizeLong() == 0 ? absl::OkStatus()
                                   : absl::UnimplementedError("networks and disks are as fast as this machine's");
}

// --- Watches ---------------------------------------------------------------------------------------------------------

uint64_t DriverCluster::BeginWatch(const Watch& watch, OnEvent on_event) {
  Request request;
  request.mutable_watch()->set_node(watch.node);
  request.mutable_watch()->set_object(watch.object);
  request.mutable_watch()->set_key(TextOfBytes(watch.from_key));
  if (watch.from_revision > 0) {
    request.mutable_watch()->set_from_revision(loop_.positions().RevisionAt(watch.from_revision));
  }
  const auto id = std::make_shared<uint64_t>(0);
  *id = system_->channel().Call(
      std::move(request),
      [this, id](const Answer& answer) {
        const auto found = watches_.find(*id);
        if (found == watches_.end()) return;
        if (answer.outcome() == Answer::ok) {
          const OnEvent begun = found->second;
          return begun({.kind = WatchEvent::Kind::kBegun, .position = loop_.positions().Of(answer.watch().revision())});
        }
        const OnEvent ended = std::move(found->second);
        watches_.erase(found);
        ended({.kind = WatchEvent::Kind::kEnded, .value = ReasonOf(answer)});
      },
      [this, id](const Answer& news) { ReportNews(*id, news.watch()); });
  watches_[*id] = std::move(on_event);
  return *id;
}

void DriverCluster::ReportNews(uint64_t id, const WatchNews& news) {
  const auto found = watches_.find(id);
  if (found == watches_.end()) return;
  const OnEvent on_event = found->second;  // It may end the watch.
  if (news.resumed()) on_event({.kind = WatchEvent::Kind::kResumed});
  for (const WatchNews::Event& event : news.events()) {
    on_event({.kind = WatchEvent::Kind::kChange,
              .change = event.deleted() ? history::Kind::kDelete : history::Kind::kPut,
              .key = BytesOfText(event.row().key()),
              .value = BytesOfText(event.row().value()),
              .position = loop_.positions().Of(event.row().revision())});
  }
  if (news.ended().empty()) return;
  watches_.erase(id);
  on_event({.kind = WatchEvent::Kind::kEnded, .value = news.ended()});
}

void DriverCluster::EndWatch(uint64_t id) {
  watches_.erase(id);
  system_->channel().ForgetWatch(static_cast<uint32_t>(id));
  Request request;
  request.mutable_cancel()->set_id(static_cast<uint32_t>(id));
  system_->channel().Call(std::move(request), [](const Answer&) {});
}

// --- Maintenance -----------------------------------------------------------------------------------------------------

void DriverCluster::Maintain(uint32_t node, uint32_t /*object*/, MaintenanceKind kind) {
  const std::string name = MaintenanceName(kind);
  const auto& known = system_->description().maintenance();
  if (std::find(known.begin(), known.end(), name) == known.end()) return;
  Request request;
  request.mutable_maintain()->set_node(node);
  request.mutable_maintain()->set_kind(name);
  loop_.Ask(std::move(request), INT64_MAX / 2, kOperatorMsMax, [](const Answer&) {});
}

void DriverCluster::MoveLeader(uint32_t object, uint32_t from, uint32_t to) {
  if (!system_->description().moves_leader()) return;
  Request request;
  request.mutable_move()->set_object(object == check::kMasterObject ? 0 : object);
  request.mutable_move()->set_from(from);
  request.mutable_move()->set_to(to);
  loop_.Ask(std::move(request), INT64_MAX / 2, kOperatorMsMax, [](const Answer&) {});
}

}  // namespace holdfast::driver
