#include "harness/driver/host/live_system.h"

#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "harness/driver/host/programs.h"
#include "harness/driver/host/server_files.h"
#include "harness/process/errno_status.h"

namespace holdfast::driver {
namespace {

using LiveClock = std::chrono::steady_clock;

uint32_t NodesOf(uint32_t wanted, const Description& description) {
  if (wanted > 0) return wanted;
  const auto& sizes = description.cluster_sizes();
  if (sizes.empty() || std::find(sizes.begin(), sizes.end(), 3U) != sizes.end()) return sizes.empty() ? 1 : 3;
  return *std::max_element(sizes.begin(), sizes.end());
}

// Returns the first promise that holds for servers with these flags, or null. A flag that is not set has its first
// value.
template <typename Promise>
const Promise* FittingPromise(const google::protobuf::RepeatedPtrField<Promise>& promises,
                              const Description& description, std::map<std::string, std::string> tuning) {
  for (const Description::Tuning& flag : description.tuning()) {
    if (!flag.values().empty()) tuning.try_emplace(flag.flag(), flag.values(0));
  }
  const auto is_set = [&tuning](const auto& flag) {
    return tuning.contains(flag.first) && tuning.at(flag.first) == flag.second;
  };
  for (const Promise& promise : promises) {
    if (std::all_of(promise.tuning().begin(), promise.tuning().end(), is_set)) return &promise;
  }
  return nullptr;
}

absl::Status StatusOf(const DriverChannel& channel, const Request& request, const Answer& answer) {
  if (!channel.health().ok() || answer.outcome() == Answer::ok) return channel.health();
  if (answer.unknown_call()) {
    return absl::UnimplementedError(absl::StrCat("the driver does not know the call ", CallName(request)));
  }
  if (DriverChannel::IsUnanswered(answer)) {
    return absl::DeadlineExceededError(absl::StrCat(CallName(request), ": ", answer.reason()));
  }
  return absl::UnavailableError(absl::StrCat("the driver answered ", CallName(request), " with ",
                                             OutcomeName(answer.outcome()), answer.reason().empty() ? "" : ": ",
                                             answer.reason()));
}

absl::StatusOr<Answer> AskDriver(DriverChannel* channel, const Request& request) {
  Answer answer = channel->CallAndWait(request);
  if (absl::Status status = StatusOf(*channel, request, answer); !status.ok()) return status;
  return answer;
}

absl::StatusOr<Description> AskDescription(DriverChannel* channel) {
  constexpr uint32_t kPatienceMs = 20'000;  // an interpreter may have to be loaded on a busy machine
  Request request;
  request.set_deadline_ms(kPatienceMs);
  request.mutable_describe();
  absl::StatusOr<Answer> answer = AskDriver(channel, request);
  if (!answer.ok()) return answer.status();
  if (!answer->has_describe() || answer->describe().name().empty()) {
    return absl::InternalError("the driver answered describe without the name of the system");
  }
  Description description = answer->describe();
  constexpr uint32_t kUsualValueBytesMax = 1 << 16;
  if (description.objects_max() == 0) description.set_objects_max(1);
  if (description.value_bytes_max() == 0) description.set_value_bytes_max(kUsualValueBytesMax);
  return description;
}

}  // namespace

Description::PowerLoss::Harmless HarmlessPowerLoss(const Description& description,
                                                   const std::map<std::string, std::string>& tuning) {
  const Description::PowerLoss* const promise = FittingPromise(description.power_loss(), description, tuning);
  return promise == nullptr ? Description::PowerLoss::never : promise->harmless();
}

const Description::Isolation* LiveSystem::isolation() const {
  return FittingPromise(description_.isolation(), description_, options_.tuning);
}

bool IsMissing(const Description& description) {
  return !description.missing_packages().empty() || description.has_missing_from_debian();
}

std::string InstallAdvice(const Description& description) {
  if (!description.missing_packages().empty()) {
    return absl::StrCat("apt-get install ", absl::StrJoin(description.missing_packages(), " "));
  }
  const Description::Source& source = description.missing_from_debian();
  std::string advice = absl::StrCat("get it from ", source.place());
  if (!source.conda_packages().empty()) {
    absl::StrAppend(&advice, ", or with: micromamba create -p DIR -c conda-forge ",
                    absl::StrJoin(source.conda_packages(), " "));
  }
  return absl::StrCat(advice, "; then name the folder of its programs with --programs");
}

absl::StatusOr<Description> DescribeSystem(const std::string& program, const std::vector<std::string>& arguments) {
  DriverChannel::Options options;
  options.program = program;
  options.arguments = arguments;
  absl::StatusOr<std::unique_ptr<DriverChannel>> channel = DriverChannel::Start(options);
  if (!channel.ok()) return channel.status();
  return AskDescription(channel->get());
}

absl::StatusOr<std::unique_ptr<LiveSystem>> LiveSystem::Create(const Options& options) {
  std::unique_ptr<LiveSystem> system(new LiveSystem(options));
  const absl::Status opened = system->Open();
  if (!opened.ok()) return opened;
  return system;
}

LiveSystem::~LiveSystem() {
  if (channel_ == nullptr || !channel_->health().ok()) return;
  // Nobody waits for answers here: whoever asked may be gone.
  Request bye;
  bye.set_deadline_ms(1);
  bye.mutable_bye();
  channel_->Call(bye, [](const Answer&) {});
}

void LiveSystem::EndDriver() {
  if (channel_ == nullptr || !channel_->health().ok() || channel_->HasEnded()) return;
  constexpr uint32_t kPatienceMs = 1'000;
  Request bye;
  bye.set_deadline_ms(kPatienceMs);
  bye.mutable_bye();
  channel_->CallAndWait(bye);
  const auto give_up = LiveClock::now() + std::chrono::milliseconds(kPatienceMs);
  while (!channel_->HasEnded() && LiveClock::now() < give_up) channel_->Run(1);
}

absl::Status LiveSystem::Open() {
  // The number of nodes may depend on the driver, which lives in a network that is made for that number.
  absl::StatusOr<Description> description = DescribeSystem(options_.program, options_.arguments);
  if (!description.ok()) return description.status();
  description_ = *std::move(description);
  if (IsMissing(description_)) {
    return absl::NotFoundError(absl::StrCat(description_.name(), " is not installed: ", InstallAdvice(description_)));
  }
  FitDescription(options_.backup, &description_);
  if (!options_.backup.empty()) user_backup_ = std::make_unique<UserBackup>(this, options_.backup);
  const uint32_t nodes = NodesOf(options_.nodes, description_);
  const auto& sizes = description_.cluster_sizes();
  if (!sizes.empty() && std::find(sizes.begin(), sizes.end(), nodes) == sizes.end()) {
    return absl::InvalidArgumentError(
        absl::StrCat(description_.name(), " can't have ", nodes, " nodes, only ", absl::StrJoin(sizes, ", ")));
  }
  absl::StatusOr<std::unique_ptr<RunGuard>> guard =
      RunGuard::Start({.parent = options_.work_parent, .guard_binary = options_.guard_binary});
  if (!guard.ok()) return guard.status();
  guard_ = *std::move(guard);
  if (options_.keeps_data) {
    guard_->KeepDirectory();
    std::fprintf(stderr, "data: %s\n", guard_->directory().c_str());
  }
  // The sandbox may hide the image.
  const std::string image = guard_->directory() + "/image";
  if (!options_.image.empty()) {
    if (absl::Status copied = CopyImage(options_.image, image); !copied.ok()) return copied;
  }
  if (options_.backup.is_sandboxed()) {
    SandboxOptions inside = *options_.backup.sandbox;
    inside.cache = options_.cache;
    absl::StatusOr<std::unique_ptr<Sandbox>> sandbox = Sandbox::Enter(guard_->directory(), inside);
    if (!sandbox.ok()) return sandbox.status();
    sandbox_ = *std::move(sandbox);
  }
  if (options_.own_network) {
    absl::StatusOr<std::unique_ptr<PrivateNetwork>> network = PrivateNetwork::Create(nodes);
    if (network.ok()) {
      network_ = *std::move(network);
      // A killed PostgreSQL leaves a segment of shared memory, of which the machine has a few thousand. Those of a
      // namespace go with its last process.
      unshare(CLONE_NEWIPC);
      for (uint32_t end = 0; end <= nodes; ++end) guard_->AddNetwork(network_->NamespaceOf(end));
    } else {
      reduced_.push_back(
          absl::StrCat("no links are cut and no partitions made: ", std::string(network.status().message())));
    }
  }
  if (absl::Status built = BuildStage(); !built.ok()) return built;
  DriverChannel::Options channel;
  channel.program = options_.program;
  channel.arguments = options_.arguments;
  channel.log_file = absl::StrCat(guard_->directory(), "/driver.log");
  channel.environment = {guard_->mark()};
  if (staged_ != nullptr) channel.environment.push_back(staged_->DriverVariable());
  channel.network = network_ == nullptr ? -1 : network_->NamespaceOf(PrivateNetwork::kClients);
  channel.strict = options_.strict;
  absl::StatusOr<std::unique_ptr<DriverChannel>> started = DriverChannel::Start(channel);
  if (!started.ok()) return started.status();
  channel_ = *std::move(started);
  stalls_ = std::make_unique<process::StallWatch>(channel_->pid());
  const std::map<std::string, uint32_t> no_ports;
  const std::map<std::string, uint32_t> usual_ports(description_.usual_ports().begin(),
                                                    description_.usual_ports().end());
  absl::StatusOr<std::unique_ptr<SystemNodes>> system_nodes =
      SystemNodes::Create({.nodes = nodes,
                           .port_names = {description_.ports().begin(), description_.ports().end()},
                           .first_port = options_.first_port,
                           .usual_ports = options_.backup.is_sandboxed() ? usual_ports : no_ports,
                           .is_embedded = description_.embedded(),
                           .processes = sandbox_ == nullptr ? -1 : sandbox_->space_of_servers()},
                          guard_.get(), network_.get());
  if (!system_nodes.ok()) return system_nodes.status();
  nodes_ = *std::move(system_nodes);
  if (!options_.image.empty() && std::rename(image.c_str(), nodes_->places()[0].dir().c_str()) != 0) {
    return process::ErrnoStatus(image);
  }
  const bool is_drill = options_.backup.covers != covers_missing;
  return is_drill || harmless_power_loss() == Description::PowerLoss::never ? absl::OkStatus() : MountDisks();
}

absl::Status LiveSystem::BuildStage() {
  if (!options_.backup.stage) return absl::OkStatus();
  if (network_ == nullptr) {
    return absl::UnavailableError(
        "the script's server needs a network of its own; `holdfast doctor` says how to get one");
  }
  staged_ = std::make_unique<StagedMachine>(*options_.backup.stage, guard_->directory());
  return staged_->Build(network_->NamespaceOf(1));
}

absl::Status LiveSystem::MountDisks() {
  process::MountedDisk::Options disk{
      .disk_binary = options_.disk_binary.empty() ? ProgramBeside("holdfast-disk") : options_.disk_binary,
      .model = options_.disk.value_or(process::disk::Model::kExt4),
      .mark = guard_->mark(),
      .spared = {getpid()}};
  // The processes of an embedded system descend from its driver.
  if (!description_.embedded()) disk.spared.push_back(channel_->pid());
  for (const Description::Files& files : description_.files()) {
    const std::optional<faults::PathClass> path_class = faults::PathClassFromName(files.kind());
    if (!path_class) {
      return absl::InvalidArgumentError(
          absl::StrCat("the driver's `files` has the unknown kind \"", files.kind(), "\""));
    }
    disk.patterns.emplace_back(*path_class, files.pattern());
  }
  const absl::Status mounted = nodes_->disks().Mount(disk);
  if (!mounted.ok()) reduced_.emplace_back(mounted.message());
  return absl::OkStatus();
}

absl::StatusOr<Answer> LiveSystem::Ask(const Request& request) { return AskDriver(channel_.get(), request); }

absl::Status LiveSystem::ConfigureNodes(bool restored) {
  for (uint32_t n = 1; n <= nodes_->size(); ++n) {
    Request request;
    request.set_deadline_ms(static_cast<uint32_t>(options_.patience_ms));
    request.mutable_node()->set_n(n);
    request.mutable_node()->set_restored(restored);
    request.mutable_node()->set_cache(options_.cache);
    for (const Place& place : nodes_->places()) *request.mutable_node()->add_cluster() = place;
    request.mutable_node()->mutable_tuning()->insert(options_.tuning.begin(), options_.tuning.end());
    if (user_backup_ != nullptr) {
      request.mutable_node()->mutable_user_backup()->set_sandboxed(options_.backup.is_sandboxed());
      request.mutable_node()->mutable_user_backup()->set_covers(options_.backup.covers);
      request.mutable_node()->mutable_user_backup()->set_goes_on(restored && goes_on_);
    }
    const absl::StatusOr<Answer> answer = Ask(request);
    if (!answer.ok()) return answer.status();
    const absl::Status configured = nodes_->Configure(n, answer->node());
    if (!configured.ok()) return configured;
  }
  return absl::OkStatus();
}

absl::Status LiveSystem::StartNodes() {
  for (uint32_t n = 1; n <= nodes_->size(); ++n) {
    if (nodes_->IsUp(n)) continue;
    const absl::Status started = nodes_->Start(n);
    if (!started.ok()) return started;
  }
  const absl::Status ready = WaitUntilReady();
  if (!ready.ok()) return ready;
  Request setup;
  setup.mutable_setup()->set_objects(1);
  setup.mutable_setup()->set_replicas(options_.replicas == 0 ? nodes_->size() : options_.replicas);
  return WaitUntilServing(setup);
}

absl::Status LiveSystem::Start() {
  const absl::Status configured = ConfigureNodes(/*restored=*/false);
  return configured.ok() ? StartNodes() : configured;
}

absl::Status LiveSystem::StartAnew() {
  for (uint32_t n = 1; n <= nodes_->size(); ++n) {
    if (absl::Status emptied = nodes_->Wipe(n); !emptied.ok()) return emptied;
  }
  channel_->set_epoch(channel_->epoch() + 1);
  return Start();
}

absl::Status LiveSystem::StartRestored() {
  channel_->set_epoch(channel_->epoch() + 1);
  absl::Status status;
  bool is_any_down = false;
  for (uint32_t n = 1; n <= nodes_->size(); ++n) {
    is_any_down |= !nodes_->IsUp(n);
    status.Update(nodes_->disks().Sync(n));
  }
  if (status.ok() && is_any_down) status = ConfigureNodes(/*restored=*/true);
  return status.ok() ? StartNodes() : status;
}

absl::Status LiveSystem::WaitUntilReady() {
  const auto give_up = LiveClock::now() + std::chrono::milliseconds(options_.patience_ms);
  for (uint32_t n = 1; n <= nodes_->size(); ++n) {
    const auto log_end = [this, n] {
      const std::string log = nodes_->LastLogLine(n);
      return log.empty() ? "" : absl::StrCat("; the last line of its log: ", log);
    };
    while (!nodes_->IsReady(n)) {
      if (const auto end = nodes_->TakeUnexpectedEnd(n)) {
        return absl::UnavailableError(absl::StrCat("the server of node ", n, " ", end->Text(), log_end()));
      }
      if (!nodes_->IsUp(n)) break;
      if (LiveClock::now() > give_up) {
        return absl::UnavailableError(absl::StrCat("the server of node ", n, " is not ready after ",
                                                   options_.patience_ms / 1'000, " s", log_end()));
      }
      constexpr int64_t kPauseMs = 5;
      channel_->Run(kPauseMs);
      if (!channel_->health().ok()) return channel_->health();
      if (absl::Status status = on_wait_ ? on_wait_() : absl::OkStatus(); !status.ok()) return status;
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<Answer> LiveSystem::AskUntilOk(const Request& question) {
  const auto begin = LiveClock::now();
  const auto give_up = begin + std::chrono::milliseconds(options_.patience_ms);
  constexpr std::chrono::seconds kLongWait{5};
  bool told = options_.on_long_wait == nullptr;
  while (true) {
    absl::StatusOr<Answer> answer = Ask(question);
    if (answer.ok()) return answer;
    if (!channel_->health().ok()) return channel_->health();
    if (absl::IsUnimplemented(answer.status())) return answer.status();
    if (LiveClock::now() > give_up) {
      return absl::Status(answer.status().code(),
                          absl::StrCat("the cluster does not serve after ", options_.patience_ms / 1'000,
                                       " s: ", answer.status().message()));
    }
    if (!told && LiveClock::now() > begin + kLongWait) {
      options_.on_long_wait(std::string(answer.status().message()));
      told = true;
    }
    if (absl::Status status = on_wait_ ? on_wait_() : absl::OkStatus(); !status.ok()) return status;
    constexpr int64_t kPauseMs = 50;
    channel_->Run(kPauseMs);
  }
}

absl::Status LiveSystem::Restore(const std::string& path, uint32_t deadline_ms) {
  const absl::Status restored = user_backup_ != nullptr          ? user_backup_->Restore(path, deadline_ms)
                                : description_.restore_offline() ? RestoreOffline(path, deadline_ms)
                                                                 : RestoreOnline(path, deadline_ms);
  if (!restored.ok()) return restored;
  Request usable;
  usable.mutable_usable();
  return WaitUntilServing(usable);
}

absl::Status LiveSystem::RestoreTruncated(const std::string& path, uint32_t permille, uint32_t deadline_ms) {
  const std::string copy = path + ".truncated";
  std::error_code error;
  std::filesystem::copy_file(path, copy, error);
  if (!error) std::filesystem::resize_file(copy, std::filesystem::file_size(copy, error) * permille / 1'000, error);
  const absl::Status restored = error ? absl::FailedPreconditionError(absl::StrCat("there is none: ", error.message()))
                                      : Restore(copy, deadline_ms);
  std::filesystem::remove(copy, error);
  return restored;
}

absl::Status LiveSystem::RestoreOnline(const std::string& path, uint32_t deadline_ms) {
  Request request;
  request.set_deadline_ms(deadline_ms);
  request.mutable_restore()->set_path(path);
  request.mutable_restore()->set_online(true);
  const absl::StatusOr<Answer> answer = Ask(request);
  if (answer.ok()) channel_->set_epoch(channel_->epoch() + 1);
  return answer.status();
}

absl::Status LiveSystem::RestoreOffline(const std::string& path, uint32_t deadline_ms) {
  for (uint32_t n = 1; n <= nodes_->size(); ++n) nodes_->Kill(n);
  channel_->set_epoch(channel_->epoch() + 1);
  for (uint32_t n = 1; n <= nodes_->size(); ++n) {
    const absl::Status emptied = nodes_->disks().LoseDisk(n);
    if (!emptied.ok()) return emptied;
    Request request;
    request.set_deadline_ms(deadline_ms);
    request.mutable_restore()->set_path(path);
    request.mutable_restore()->set_n(n);
    for (const Place& place : nodes_->places()) *request.mutable_restore()->add_cluster() = place;
    if (absl::Status restored = AskToRestore(request); !restored.ok()) return restored;
    // The files that a driver has put there are no promise of the system.
    const absl::Status durable = nodes_->disks().Sync(n);
    if (!durable.ok()) return durable;
  }
  absl::Status status = ConfigureNodes(/*restored=*/true);
  if (!status.ok()) return status;
  status = StartNodes();
  // The same servers have started from empty directories before.
  if (absl::IsUnavailable(status)) return absl::DataLossError(status.message());
  if (!status.ok() || !description_.restore_ends_online()) return status;
  Request request;
  request.set_deadline_ms(deadline_ms);
  request.mutable_restore()->set_path(path);
  request.mutable_restore()->set_online(true);
  return AskToRestore(request);
}

absl::Status LiveSystem::AskToRestore(const Request& request) {
  const Answer answer = channel_->CallAndWait(request);
  absl::Status status = StatusOf(*channel_, request, answer);
  // Nothing disturbs the new cluster, so that the snapshot itself is to blame.
  return absl::IsUnavailable(status) && answer.outcome() == Answer::fail ? absl::DataLossError(answer.reason())
                                                                         : status;
}

}  // namespace holdfast::driver
