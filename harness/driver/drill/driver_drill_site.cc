#include "harness/driver/drill/driver_drill_site.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "harness/driver/host/server_files.h"
#include "harness/history/utf8.h"
#include "harness/plan/drill_calls.h"
#include "sut/base/prng.h"

namespace holdfast::driver {
namespace {

using plan::Drill;

constexpr uint32_t kSampleCallMsMax = 600'000;
constexpr int64_t kShutdownMsMax = 30'000;
// After so many backups that have written nothing to the database, the command is taken to be one that only reads.
constexpr uint32_t kHarmlessSavesLeast = 2;
constexpr int kLastKindsRead = 2;
constexpr std::streamoff kLogBytesShown = 8'000;
constexpr const char* kAsideSuffix = ".aside";
constexpr const char* kOlderSuffix = ".older";

Request SampleRequest() {
  Request request;
  request.set_deadline_ms(kSampleCallMsMax);
  return request;
}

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
      beside_(system_.get(), options_.commands, "second-command") {}

// The servers may have files of the repository open.
DriverDrillSite::~DriverDrillSite() {
  for (uint32_t n = 1; n <= system_->nodes().size(); ++n) system_->nodes().Kill(n);
  folders_->EndTurn();
}

absl::Status DriverDrillSite::Open() {
  auto repository = RepositoryDisk::Open(
      system_.get(), options_.faults == plan::DrillFaults::kNone ? std::nullopt : std::optional(options_.disk),
      options_.commands.sandbox.value_or(SandboxOptions()).repositories);
  if (!repository.ok()) return repository.status();
  repository_ = *std::move(repository);
  commands_ =
      std::make_unique<ProcedureCommands>(system_.get(), options_.commands, repository_->directory(), options_.choices);
  absl::Status status = system_->Start();
  Request populate = SampleRequest();
  populate.mutable_populate();
  if (status.ok()) status = system_->Ask(populate).status();
  if (!status.ok()) return status;
  const absl::StatusOr<std::string> version = commands_->Prepare();
  if (!version.ok()) return version.status();
  if (!version->empty()) remarks_.insert("the recipe's tool was " + *version);
  // The repository was set up long ago.
  if (repository_->disk() != nullptr) status = repository_->disk()->Sync();
  return status.ok() ? AwaitService(system_.get()) : status;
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
  absl::StatusOr<check::DatabaseState> state = !status.ok() ? status : original_ ? *original_ : Survey();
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

  check::DatabaseState expected = period.seen.before;
  for (const check::ObjectWrites& writes : period.seen.transactions) check::ApplyWrites(writes, &expected);
  // A look at the original takes as long as a small backup.
  const bool is_calm = period.command.struck.empty() && !period.seen.is_in_doubt && !period.seen.has_crashed;
  const bool is_harmless =
      action != Drill::BACKUP || (harmless_saves_ >= kHarmlessSavesLeast && period.command.succeeded);
  state = is_calm && is_harmless ? expected : Survey();
  if (!state.ok()) return state.status();
  if (action == Drill::BACKUP && !(is_calm && is_harmless) && period.command.succeeded) {
    harmless_saves_ = check::DifferencesBetween(expected, *state).empty() ? harmless_saves_ + 1 : 0;
  }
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
  absl::Status status = server == Server::kAsItIs && has_restored_server_ ? absl::OkStatus() : MakeNewServer(server);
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
  absl::StatusOr<check::DatabaseState> state = status.ok() ? Survey() : status;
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
  const absl::Status started = system_->StartAnew();
  Request provide = SampleRequest();
  provide.mutable_provide()->set_nothing(server == Server::kBare);
  return started.ok() ? system_->Ask(provide).status() : started;
}

// --- Both

absl::StatusOr<check::DatabaseState> DriverDrillSite::Survey() {
  Request request = SampleRequest();
  request.mutable_survey();
  const Answer answer = system_->channel().CallAndWait(request);
  if (!system_->channel().health().ok()) return system_->channel().health();
  if (answer.outcome() == Answer::fail) return absl::DataLossError(answer.reason());
  if (answer.outcome() != Answer::ok) return absl::UnavailableError("the database can't be read: " + answer.reason());
  check::DatabaseState state;
  check::ApplyWrites(WritesOf(answer.survey()), &state);
  return state;
}

uint64_t DriverDrillSite::ElapsedMs() const {
  return static_cast<uint64_t>((std::chrono::steady_clock::now() - made_) / std::chrono::milliseconds(1));
}

std::vector<std::string> DriverDrillSite::Remarks() const {
  std::vector<std::string> remarks(remarks_.begin(), remarks_.end());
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
