#include "harness/driver/drill/driver_drill_site.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <system_error>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "harness/driver/host/server_files.h"
#include "harness/history/utf8.h"
#include "harness/plan/drill_calls.h"
#include "sut/base/prng.h"

namespace holdfast::driver {
namespace {

using plan::Drill;

constexpr int64_t kShutdownMsMax = 30'000;
constexpr int kLastKindsRead = 2;
constexpr std::streamoff kLogBytesShown = 8'000;
constexpr const char* kAsideSuffix = ".aside";
constexpr const char* kOlderSuffix = ".older";

}  // namespace

plan::BackupProcedure ProcedureOf(const BackupCommands& commands, const Description& system) {
  plan::BackupProcedure procedure = commands.recipe ? commands.recipe->Procedure() : plan::BackupProcedure();
  procedure.is_durable |= commands.is_durable;
  procedure.has_timelines = system.timelines();
  return procedure;
}

DriverDrillSite::DriverDrillSite(std::unique_ptr<LiveSystem> system, Options options, const SharedFolders* folders)
    : system_(std::move(system)),
      options_(std::move(options)),
      procedure_(ProcedureOf(options_.commands, system_->description())),
      folders_(folders),
      beside_(system_.get(), options_.commands, "second-command"),
      reader_(&system_->channel()) {}

// The servers may have files of the repository open.
DriverDrillSite::~DriverDrillSite() {
  for (uint32_t n = 1; n <= system_->nodes().size(); ++n) system_->nodes().Kill(n);
  folders_->EndTurn();
}

absl::Status DriverDrillSite::Open() {
  absl::Status status = Populate();
  if (status.ok()) status = Load();
  if (status.ok()) status = SetUp();
  const absl::StatusOr<check::DatabaseState> state = status.ok() ? reader_.Survey() : status;
  if (!state.ok()) return state.status();
  original_ = *state;
  if (const std::optional<std::set<std::string>>& sample = options_.groundwork.sample_objects) {
    std::ranges::set_difference(WholesOf(*state), *sample, std::inserter(users_objects_, users_objects_.end()));
  }
  return absl::OkStatus();
}

absl::Status DriverDrillSite::Populate() {
  auto repository = RepositoryDisk::Open(
      system_.get(), options_.faults == plan::DrillFaults::kNone ? std::nullopt : std::optional(options_.disk),
      options_.commands.sandbox.value_or(SandboxOptions()).repositories);
  if (!repository.ok()) return repository.status();
  repository_ = *std::move(repository);
  commands_ =
      std::make_unique<ProcedureCommands>(system_.get(), options_.commands, repository_->directory(), options_.choices);
  const Groundwork& groundwork = options_.groundwork;
  for (const Description::Hazard& hazard : system_->description().hazards()) {
    if (std::ranges::count(groundwork.hazards, hazard.name()) == 0) continue;
    remarks_.insert(absl::StrCat(
        groundwork.has_met_hazards
            ? "warning: your commands meet a known defect, so the sample was tested without such values: "
            : "the sample lacked values that meet a known defect, as a trial of them could have changed your files: ",
        hazard.warning()));
  }
  const absl::Status started = system_->Start();
  if (!started.ok() || !groundwork.image.empty()) return started;
  Request populate = SampleRequest();
  populate.mutable_populate()->mutable_without()->Add(groundwork.hazards.begin(), groundwork.hazards.end());
  return system_->Ask(populate).status();
}

absl::Status DriverDrillSite::Load() {
  const Groundwork& groundwork = options_.groundwork;
  commands_->set_load_ms(groundwork.load_ms);
  if (!options_.commands.load.empty() && !groundwork.why_no_image.empty()) {
    remarks_.insert("--load ran again for each plan, since " + groundwork.why_no_image);
  }
  return groundwork.image.empty() ? commands_->Load() : absl::OkStatus();
}

absl::Status DriverDrillSite::SetUp() {
  const absl::StatusOr<std::string> version = commands_->SetUp();
  if (!version.ok()) return version.status();
  if (!version->empty()) remarks_.insert("the recipe's tool was " + *version);
  // The repository was set up long ago.
  const absl::Status status = repository_->disk() != nullptr ? repository_->disk()->Sync() : absl::OkStatus();
  return status.ok() ? AwaitService(system_.get()) : status;
}

absl::Status DriverDrillSite::KeepMachine() {
  if (machine_ || system_->sandbox() == nullptr) return absl::OkStatus();
  auto taken = FileCheckpoint::Take(system_->sandbox()->view(), system_->guard().directory() + "/checkpoint");
  if (!taken.ok()) return taken.status();
  machine_ = *std::move(taken);
  return absl::OkStatus();
}

std::string DriverDrillSite::ChangedFile() const {
  std::error_code error;
  const SandboxOptions sandbox = options_.commands.sandbox.value_or(SandboxOptions());
  for (const std::string& folder : sandbox.repositories) {
    if (!std::filesystem::is_empty(folder, error)) return folder;
  }
  return machine_ ? machine_->FirstChange() : "";
}

std::vector<check::ObjectKind> DriverDrillSite::Kinds() const {
  std::vector<check::ObjectKind> kinds;
  const Covers covers = options_.commands.covers;
  for (const Description::ObjectKind& kind : system_->description().sample()) {
    kinds.push_back({kind.name(), kind.plural(),
                     kind.covers() > covers ? "outside --covers=" + Covers_Name(covers) : kind.why_not()});
  }
  return kinds;
}

std::string DriverDrillSite::WhyNot(Drill::Fault fault) const {
  if (options_.faults == plan::DrillFaults::kNone) return "--faults=none";
  if (fault == Drill::TWICE && !procedure_.is_recipe && options_.faults != plan::DrillFaults::kAll) {
    return "only with --faults=all";
  }
  return WhyImpossible(fault);
}

std::string DriverDrillSite::WhyImpossible(Drill::Fault fault) const {
  const bool is_power_loss = fault == Drill::POWER || fault == Drill::POWER_AFTER;
  if (is_power_loss && !has_notifier_) return "sync() can't be caught without a seccomp notifier";
  return fault >= Drill::IO_ERROR && repository_ != nullptr ? repository_->why_plain() : "";
}

// --- The original

absl::StatusOr<DrillSite::Period> DriverDrillSite::Perform(uint32_t backup, const plan::Step& step) {
  Period period;
  absl::Status status = BringOriginalBack();
  if (status.ok()) status = Change(step.drill().changes(), step.salt(), &period);
  absl::StatusOr<check::DatabaseState> state = !status.ok() ? status : original_ ? *original_ : reader_.Survey();
  if (!state.ok()) return state.status();
  period.seen.before = *std::move(state);

  plan::Step possible = step;
  const Drill::Action action = step.drill().action();
  const bool has_calls = !counted_[action].calls.empty() || step.drill().has_call();
  if (!WhyImpossible(step.drill().fault()).empty() || (step.drill().fault() == Drill::POWER_AFTER && !has_calls)) {
    possible.mutable_drill()->clear_fault();
  }
  // Only the last backup is in question, if nothing is promised for a power loss.
  if (!procedure_.is_durable && repository_->disk() != nullptr) status = repository_->disk()->Sync();
  const std::optional<SandboxOptions>& sandbox = options_.commands.sandbox;
  if (!procedure_.is_recipe && (!sandbox || !sandbox->writable.empty())) folders_->AwaitTurn();
  LoadedAction run({system_.get(), repository_.get(), commands_.get(), &beside_, &last_transaction_, &counted_[action]},
                   backup, possible);
  if (status.ok()) status = run.Run(&period);
  if (!status.ok()) return status;
  if (run.has_restarted_locked_server())
    remarks_.insert("after a backup the database took no writes until it was restarted");
  if (action == Drill::BACKUP && period.command.succeeded && !system_->user_backup()->details().counts) {
    has_notifier_ = false;
    remarks_.insert(absl::StrCat(options_.commands.is_sandboxed() || geteuid() == 0
                                     ? "this machine gives no seccomp notifier"
                                     : "without a sandbox, a watch on your commands would take sudo from them",
                                 ", so backups were not slowed, and fewer faults struck them"));
  }
  std::error_code error;
  period.is_elsewhere = !procedure_.is_recipe && std::filesystem::is_empty(commands_->Backup(backup).folder, error);
  if (!period.is_elsewhere) folders_->EndAllTurns();

  state = reader_.Survey();
  if (!state.ok()) return state.status();
  original_ = period.seen.after = *std::move(state);
  return period;
}

absl::Status DriverDrillSite::Change(uint32_t commands, uint64_t salt, Period* period) {
  for (uint32_t i = 0; i < commands; ++i) {
    original_.reset();
    Request request = SampleRequest();
    request.mutable_native()->set_space(1);
    request.mutable_native()->set_seed(static_cast<uint32_t>(sut::Mix({salt, i})));
    const Answer answer = system_->channel().CallAndWait(request);
    if (answer.outcome() == Answer::ok) period->changes.push_back(answer.native().command());
    if (answer.outcome() == Answer::indeterminate) {
      return absl::UnavailableError("a native command on the sample database got no answer: " + answer.reason());
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<CommandRun> DriverDrillSite::List() {
  if (absl::Status back = BringOriginalBack(); !back.ok()) return back;
  return commands_->Run(commands_->List(), {});
}

absl::Status DriverDrillSite::SetOriginalAside() {
  if (std::exchange(is_aside_, true)) return absl::OkStatus();
  for (uint32_t n = 1; n <= system_->nodes().size(); ++n) system_->nodes().Terminate(n, kShutdownMsMax);
  return ExchangeFiles(&system_->nodes(), kAsideSuffix);
}

absl::Status DriverDrillSite::BringOriginalBack() {
  if (!std::exchange(is_aside_, false)) return absl::OkStatus();
  const absl::Status exchanged = ExchangeFiles(&system_->nodes(), kAsideSuffix);
  return exchanged.ok() ? StartAsOriginal() : exchanged;
}

absl::Status DriverDrillSite::StartAsOriginal() {
  if (absl::Status back = RollMachineBack(); !back.ok()) return back;
  machine_.reset();
  original_.reset();
  has_restored_server_ = false;
  system_->set_goes_on(true);
  absl::Status status = system_->StartRestored();
  if (status.ok()) status = AwaitService(system_.get());
  return status.ok() ? status
                     : absl::UnavailableError(absl::StrCat("the original does not start again: ", status.message()));
}

absl::Status DriverDrillSite::KeepFiles() {
  absl::Status status = BringOriginalBack();
  for (const Place& place : system_->nodes().places()) {
    if (status.ok()) status = WriteImage(&system_->nodes(), place.dir(), place.dir() + kOlderSuffix);
  }
  return status;
}

absl::Status DriverDrillSite::ReturnToFiles(bool on_new_timeline) {
  is_aside_ = false;
  absl::Status status = ExchangeFiles(&system_->nodes(), kOlderSuffix);
  Request promote;
  promote.mutable_promote();
  if (status.ok() && on_new_timeline) status = system_->Ask(promote).status();
  return status.ok() ? StartAsOriginal() : status;
}

// --- Restores

absl::StatusOr<DrillSite::Restored> DriverDrillSite::Restore(const Target& target, Server server,
                                                             const plan::Step& step) {
  system_->set_goes_on(server == Server::kSuccessor);
  const bool keeps_server = has_restored_server_ && (server == Server::kAsItIs || server == Server::kFilled);
  absl::Status status = !keeps_server               ? MakeNewServer(server)
                        : server == Server::kFilled ? RollMachineBack()
                                                    : absl::OkStatus();
  has_restored_server_ = server != Server::kSuccessor;
  if (status.ok()) status = repository_->TakeCalls().status();
  if (!status.ok()) return status;
  const Drill::Fault fault = step.drill().restore_fault();
  CountedOperations& counted = counted_restores_[target.kind];
  std::vector<Drill::Call> reads = counted.calls;
  std::erase_if(reads, [](const Drill::Call& call) { return plan::CanStrikeAt(Drill::KILL, call); });
  // The server's recovery reads last, and reads only a few kinds of files, so it would seldom get its turn.
  if (std::ssize(reads) > kLastKindsRead && step.salt() % 2 == 0)
    reads.erase(reads.begin(), reads.end() - kLastKindsRead);
  Ambush ambush(
      system_.get(), repository_.get(),
      {.fault = fault, .call = fault == Drill::IO_ERROR ? plan::ChooseCall(step, fault, reads) : std::nullopt});
  // The watch takes time, so it counts only one restore.
  UserBackup::Company company{.on_poll = [&ambush] { ambush.Poll(); }};
  if (fault != Drill::NO_FAULT || !counted.system_calls) {
    company.watch = counted.WatchFor(fault, step.drill().at_permille(), system_.get());
  }
  absl::StatusOr<CommandRun> run = commands_->Run(commands_->Restore(target), company);
  if (!run.ok()) return run.status();
  Restored restored{.command = *std::move(run)};
  for (const Description::Hazard& hazard : system_->description().hazards()) {
    if (!absl::StrContains(restored.command.ending, hazard.complaint())) continue;
    absl::StrAppend(&restored.command.ending, "; your data meets a known defect: ", hazard.warning());
  }
  if (fault == Drill::NO_FAULT && company.watch && restored.command.succeeded) {
    counted.system_calls = system_->user_backup()->details().counts;
  }
  status = ReadRestored(&ambush, &restored);
  status.Update(ambush.End());
  const absl::StatusOr<std::vector<Drill::Call>> calls = repository_->TakeCalls();
  if (!status.ok() || !calls.ok()) return status.ok() ? calls.status() : status;
  if (fault == Drill::NO_FAULT) counted.Add(*calls);
  if (server == Server::kSuccessor) {
    is_aside_ = false;
    original_.reset();
    machine_.reset();
  }
  return restored;
}

absl::Status DriverDrillSite::ReadRestored(Ambush* ambush, Restored* restored) {
  CommandRun& command = restored->command;
  const bool was_struck = !ambush->struck().empty();
  absl::Status status;
  if (command.succeeded) {
    // Recovery reads the archive, and a server that gives it up has often taken connections already.
    system_->set_on_wait([&] {
      ambush->Poll();
      if (system_->nodes().IsUp(1)) return absl::OkStatus();
      return absl::UnavailableError("the server of node 1 has ended; the last line of its log: " +
                                    system_->nodes().LastLogLine(1));
    });
    status = system_->user_backup()->StartServers();
    system_->set_on_wait(nullptr);
    if (absl::IsDeadlineExceeded(status)) return status;
  }
  command.struck += ambush->struck();
  command.place = ambush->place();
  if (!status.ok() && !was_struck && !ambush->struck().empty()) command.succeeded = false;
  if (!command.succeeded && (!command.struck.empty() || !system_->nodes().IsUp(1))) return absl::OkStatus();
  restored->has_started = status.ok();
  absl::StatusOr<check::DatabaseState> state = status.ok() ? reader_.Survey() : status;
  if (state.ok()) {
    restored->state = *std::move(state);
    return absl::OkStatus();
  }
  const bool is_of_backup = restored->has_started ? absl::IsDataLoss(state.status()) : absl::IsUnavailable(status);
  if (!is_of_backup && command.succeeded) return state.status();
  restored->why_no_state = system_->user_backup()->secrets().Masked(
      absl::StrReplaceAll(state.status().message(), {{system_->guard().directory() + "/", ""}}));
  return absl::OkStatus();
}

absl::Status DriverDrillSite::MakeNewServer(Server server) {
  system_->nodes().ReusePrepared();
  for (uint32_t n = 1; n <= system_->nodes().size(); ++n) system_->nodes().Kill(n);
  absl::Status status = machine_ ? RollMachineBack() : KeepMachine();
  if (status.ok()) status = system_->StartAnew();
  Request provide = SampleRequest();
  provide.mutable_provide()->set_nothing(server == Server::kBare);
  return status.ok() ? system_->Ask(provide).status() : status;
}

// --- Both

uint64_t DriverDrillSite::ElapsedMs() const {
  return static_cast<uint64_t>((std::chrono::steady_clock::now() - made_) / std::chrono::milliseconds(1));
}

std::vector<std::string> DriverDrillSite::Remarks() const {
  std::vector<std::string> remarks(remarks_.begin(), remarks_.end());
  std::ranges::copy(reader_.notes(), std::back_inserter(remarks));
  if (system_->user_backup()->has_changed_owners()) {
    remarks.emplace_back(
        "a restore left files that do not belong to the database's user; Holdfast changed their owner");
  }
  if (options_.commands.recipe)
    std::ranges::move(UnusedExecutables(*options_.commands.recipe), std::back_inserter(remarks));
  if (system_->sandbox() != nullptr) std::ranges::move(system_->sandbox()->Changes(), std::back_inserter(remarks));
  if (options_.commands.is_sandboxed() && system_->network() == nullptr) {
    remarks.push_back("the server did not listen at its usual port, since " + system_->reduced().front());
  }
  return remarks;
}

std::string DriverDrillSite::Logs() const {
  std::string logs;
  for (uint32_t n = 1; n <= system_->nodes().size(); ++n) {
    std::ifstream file(system_->nodes().log_file(n), std::ios::ate);
    file.seekg(std::max<std::streamoff>(0, std::streamoff(file.tellg()) - kLogBytesShown));
    absl::StrAppend(&logs, "--- the end of the log of node ", n, "\n");
    for (std::string line; std::getline(file, line);) absl::StrAppend(&logs, history::ReadableText(line), "\n");
  }
  return logs;
}

}  // namespace holdfast::driver
