#include "harness/driver/drill/loaded_action.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "harness/plan/drill_calls.h"

namespace holdfast::driver {
namespace {

using ActionClock = std::chrono::steady_clock;
using plan::Drill;

// A backup that lacks these is older than its start.
constexpr int kTransactionsBefore = 2;
constexpr std::chrono::milliseconds kHoldMax(150);
constexpr std::chrono::seconds kUnhinderedCommitMax(60);
constexpr std::chrono::seconds kLeftLockMax(5);
constexpr std::chrono::minutes kTransactionMax(10);
// A second command may wait for a lock of the first one, which then goes on.
constexpr std::chrono::seconds kStandStillMax(8);
// A native command or a transaction that takes longer is taken to wait for a lock of the backup, which then goes on.
constexpr std::chrono::seconds kLockedAfter(2);
// PostgreSQL waits up to ten seconds before it starts an archiver again. No verdict depends on these limits: what is
// not archived by then is not expected of the archive.
constexpr std::chrono::seconds kStruckArchivingMax(15);
constexpr std::chrono::seconds kArchivingMax(6);
// A fault that waits for the end of an archiving would not strike without it, and a count would lack operations.
constexpr std::chrono::seconds kAwaitedArchivingMax(60);
constexpr std::chrono::seconds kNodeEndMax(10);
constexpr int kActionPollMs = 10;
constexpr int kCheckpointsInAPause = 3;

CommandFault CommandFaultOf(Drill::Fault fault) {
  switch (fault) {
    case Drill::CRASH:
      return CommandFault::kCrash;
    case Drill::CUT:
      return CommandFault::kCut;
    case Drill::KILL:
      return CommandFault::kKill;
    case Drill::FULL_DISK:
      return CommandFault::kFullDisk;
    case Drill::LAST_WRITE:
      return CommandFault::kLastWrite;
    default:
      return plan::StandsStill(fault) ? CommandFault::kPause : CommandFault::kNone;
  }
}

// Returns the beginning of that second.
absl::Time AwaitNextSecond(LiveSystem* system) {
  const absl::Time time = absl::FromUnixSeconds(absl::ToUnixSeconds(absl::Now()) + 1);
  while (absl::Now() < time + absl::Milliseconds(kActionPollMs)) system->channel().Run(kActionPollMs);
  return time;
}

// A fault can kill a server that writes its own backup. Its clients notice that before the process of its node has
// ended, which may be a supervisor. Returns when the cluster serves or a node is down.
void AwaitServiceOrEndOfNode(LiveSystem* system) {
  Request usable;
  usable.mutable_usable();
  for (const auto give_up = ActionClock::now() + kNodeEndMax; ActionClock::now() < give_up;) {
    for (uint32_t n = 1; n <= system->nodes().size(); ++n) {
      if (!system->nodes().IsUp(n)) return;
    }
    const absl::Status status = system->Ask(usable).status();
    if (status.ok() || absl::IsUnimplemented(status) || !system->channel().health().ok()) return;
    system->channel().Run(kActionPollMs);
  }
}

}  // namespace

void CountedOperations::Add(const std::vector<Drill::Call>& newer) {
  std::set<std::string> kinds;
  for (const Drill::Call& call : newer) kinds.insert(plan::KindText(call));
  std::erase_if(calls, [&kinds](const Drill::Call& call) { return kinds.contains(plan::KindText(call)); });
  calls.append_range(newer);
}

CommandWatch::Options CountedOperations::WatchFor(Drill::Fault fault, const Drill& drill, LiveSystem* system) const {
  CommandWatch::Options watch{.fault = CommandFaultOf(fault), .data_prefix = system->guard().directory() + "/node-"};
  if (const Drill::Call& call = drill.call(); plan::IsSystemCall(call)) {
    watch.kind = {call.program(), call.operation(), call.shape()};
    watch.ordinal = call.nth();
    return watch;
  }
  if (watch.fault == CommandFault::kPause) watch.fault = CommandFault::kNone;
  const OperationCounts counts = system_calls.value_or(OperationCounts());
  watch.ordinal = plan::NthOf(fault == Drill::FULL_DISK    ? counts.long_writes
                              : fault == Drill::LAST_WRITE ? counts.short_writes
                                                           : counts.steps,
                              drill.at_permille());
  return watch;
}

void NoteStrike(const RepositoryFault& on_disk, const Drill& drill, const UserBackup& user, CommandRun* command) {
  std::optional<Strike>& strike = command->strike;
  if (strike && drill.has_call()) strike->place = drill.call();
  if (on_disk.strike()) strike = on_disk.strike();
  if (!strike) return;
  strike->fault = on_disk.options().fault;
  strike->action = on_disk.options().action;
  const std::map<std::string, uint64_t> statuses = user.details().counts.value_or(OperationCounts()).statuses;
  const bool was_killed = strike->fault == Drill::KILL || on_disk.has_cut_power();
  if (!was_killed && statuses.contains(strike->program)) strike->program_status = statuses.at(strike->program);
}

std::vector<Drill::Call> WithSystemCalls(std::vector<Drill::Call> calls, const UserBackup& user) {
  const std::optional<OperationCounts>& counts = user.details().counts;
  if (counts) calls.append_range(counts->kinds);
  return calls;
}

std::optional<UserBackup::Ending> AwaitSecondCommand(LiveSystem* system, UserBackup* second) {
  std::optional<UserBackup::Ending> ending;
  for (const auto go_on = ActionClock::now() + kStandStillMax; !ending && ActionClock::now() < go_on;) {
    ending = second->Poll(kActionPollMs);
    system->channel().Run(0);
  }
  return ending;
}

absl::Status AwaitService(LiveSystem* system) {
  Request usable;
  usable.mutable_usable();
  return system->WaitUntilServing(usable);
}

LoadedAction::LoadedAction(const Parts& parts, uint32_t backup, const plan::Step& step)
    : parts_(parts),
      system_(*parts.system),
      backup_(backup),
      step_(step),
      drill_(step_.drill()),
      writer_(&system_.channel(), parts.last_transaction) {
  if (plan::StrikesAtCall(drill_) && parts.repository->disk() != nullptr) {
    call_ = plan::ChooseCall(step_, drill_.fault(), parts.counted->calls);
  }
}

absl::Status LoadedAction::Run(DrillSite::Period* period) {
  if (plan::BeginsWithCheckpoint(step_)) LetTimePass();
  for (int i = 0; i < kTransactionsBefore; ++i) {
    if (writer_.Commit(kUnhinderedCommitMax)) continue;
    return absl::UnavailableError("the sample database takes no transaction: " + writer_.last_refusal());
  }
  if (IsIdle() && system_.description().embedded()) Checkpoint();
  // A replica that the command reads must have them too.
  absl::Status status = system_.nodes().size() > 1 ? AwaitService(&system_) : absl::OkStatus();
  period->seen.earliest = writer_.committed().size();
  if (status.ok() && drill_.action() == Drill::MARK_TIME) status = MarkTime(period);
  if (status.ok()) status = parts_.repository->TakeCalls().status();
  if (!status.ok()) return status;

  RepositoryFault fault(&system_, parts_.repository,
                        {.fault = drill_.fault(),
                         .action = drill_.action(),
                         .call = call_,
                         .salt = step_.salt(),
                         .meanwhile = [this] { return Meanwhile(); },
                         .before_power_loss = [this] { writer_.Drain(kLeftLockMax); }});
  // If the server runs no archive command, the recipe fetches the log itself.
  const bool is_command =
      drill_.action() == Drill::BACKUP || drill_.action() == Drill::EXPIRE || !system_.description().timelines();
  absl::StatusOr<CommandRun> run = is_command ? RunCommand(&fault) : AwaitArchiver(&fault, /*finishes_segment=*/true);
  // Otherwise the clock would decide which of the archiver's operations belong to this backup.
  if (run.ok() && run->succeeded && is_command && drill_.is_calm() && parts_.has_archiver && !fault.strike()) {
    status = AwaitArchiver(&fault, /*finishes_segment=*/false).status();
  }
  status.Update(fault.End());
  if (!run.ok() || !status.ok()) return run.ok() ? status : run.status();
  if (parts_.beside->is_running()) beside_ending_ = parts_.beside->Wait();
  if (beside_ending_) {
    absl::StatusOr<CommandRun> beside = parts_.commands->ResultOf(*parts_.beside, *beside_ending_);
    if (!beside.ok()) return beside.status();
    period->beside = *std::move(beside);
    period->seen.earliest_of_second = earliest_of_second_;
  }
  CommandRun& command = period->command = *std::move(run);
  if (command.succeeded && !command.strike && !fault.strike()) status = AfterSuccess(&fault, is_command, period);
  NoteStrike(fault, drill_, *system_.user_backup(), &command);
  if (!is_command && command.strike) command.strike->program_status.reset();
  period->seen.has_crashed = fault.has_cut_power() || (drill_.fault() == Drill::CRASH && command.strike);
  if (status.ok()) status = Recover(period);
  if (drill_.fault() == Drill::CHANGES && command.strike) command.strike->commands = writer_.commands();
  if (drill_.fault() == Drill::CHANGES && !writer_.has_done_a_command()) command.strike.reset();
  return status;
}

absl::Status LoadedAction::AfterSuccess(RepositoryFault* fault, bool is_command, DrillSite::Period* period) {
  absl::StatusOr<std::vector<Drill::Call>> calls = parts_.repository->TakeCalls();
  if (!calls.ok()) return calls.status();
  parts_.counted->Add(*calls);
  // A power loss can't harm what has written nothing to the disk.
  const auto changes = [this](const Drill::Call& call) {
    if (drill_.action() != Drill::BACKUP) return plan::CanStrikeAt(Drill::POWER, call);
    return call.operation() == "append" || call.operation() == "write";
  };
  if (drill_.fault() == Drill::POWER_AFTER && std::ranges::any_of(*calls, changes)) {
    fault->CutPower();
    return fault->End();
  }
  if (is_command) parts_.counted->system_calls = system_.user_backup()->details().counts;
  period->calls = is_command ? WithSystemCalls(*std::move(calls), *system_.user_backup()) : *std::move(calls);
  return absl::OkStatus();
}

// A checkpoint hides that a copy of an embedded database lacks its log. On a stage even the calm backups follow one, so
// some of those under load get none.
bool LoadedAction::AsksForCheckpoints() const {
  const bool keeps_log =
      system_.staged() != nullptr && system_.description().embedded() && drill_.listing() == Drill::AS_STORED;
  return !drill_.is_calm() && !keeps_log;
}

absl::StatusOr<CommandRun> LoadedAction::RunCommand(RepositoryFault* fault) {
  UserBackup::Hooks hooks{.watch = parts_.counted->WatchFor(call_ ? Drill::NO_FAULT : drill_.fault(), drill_, &system_),
                          .on_pause = [fault] { fault->StandStill(); },
                          .before_stop = [this] { writer_.Drain(kLeftLockMax); },
                          .after_image = [this] { LetTimePass(); },
                          .on_poll =
                              [this, fault] {
                                fault->Poll();
                                if (parts_.beside->is_running()) beside_ending_ = parts_.beside->Poll();
                              },
                          .asks_for_checkpoints = AsksForCheckpoints(),
                          .is_one_of_two = drill_.fault() == Drill::TWICE || drill_.fault() == Drill::EXPIRY};
  if (!drill_.is_calm()) hooks.on_idle = [this] { writer_.KeepBusy(); };
  if (drill_.action() != Drill::BACKUP) {
    // A fault that finds no operation on the repository has no other place in these commands.
    if (plan::StrikesAtCall(drill_)) hooks.watch->fault = CommandFault::kNone;
    const bool expires = drill_.action() == Drill::EXPIRE;
    return parts_.commands->Run(expires ? parts_.commands->Expire(drill_.keep()) : parts_.commands->Archive(), hooks);
  }
  hooks.watch->pace = IsIdle() ? 0 : std::max(drill_.pace(), 1U);
  hooks.watch->listing = drill_.listing() == Drill::ASCENDING    ? CommandWatch::Listing::kAscending
                         : drill_.listing() == Drill::DESCENDING ? CommandWatch::Listing::kDescending
                                                                 : CommandWatch::Listing::kAsStored;
  hooks.watch->sees_reads =
      (drill_.is_calm() && drill_.fault() == Drill::NO_FAULT) || drill_.call().operation() == plan::kReadDataCall;
  hooks.on_hold = [this] { writer_.Commit(kHoldMax); };
  return parts_.commands->Run(parts_.commands->Backup(backup_), hooks);
}

absl::Status LoadedAction::Meanwhile() {
  if (drill_.call().is_brief()) {
    if (system_.nodes().IsUp(1) && writer_.Commit(kLockedAfter)) Checkpoint();
    return absl::OkStatus();
  }
  if (drill_.fault() == Drill::PAUSE) {
    for (int i = 0; i < kCheckpointsInAPause; ++i) LetTimePass();
    return absl::OkStatus();
  }
  if (drill_.fault() == Drill::CHANGES) {
    for (const uint32_t seed : drill_.commands()) {
      if (!system_.nodes().IsUp(1) || !writer_.Change(seed, kLockedAfter, kStandStillMax)) break;
      writer_.Commit(kHoldMax);
    }
    LetTimePass();
    return absl::OkStatus();
  }
  if (drill_.fault() == Drill::TWICE) {
    if (system_.nodes().IsUp(1)) writer_.Commit(kLockedAfter);
    AwaitNextSecond(&system_);  // Scripts name their backups after the second.
    // A replica may lack that transaction for as long as the first backup stands still.
    if (system_.nodes().size() == 1) earliest_of_second_ = writer_.committed().size();
  }
  const absl::Status begun = parts_.beside->Begin(
      drill_.fault() == Drill::TWICE ? parts_.commands->Backup(backup_ + 1) : parts_.commands->Expire(drill_.keep()),
      {.on_idle = [this] { writer_.KeepBusy(); },
       .before_stop = [this] { writer_.Drain(kLeftLockMax); },
       .is_one_of_two = true});
  if (begun.ok()) beside_ending_ = AwaitSecondCommand(&system_, parts_.beside);
  return begun;
}

// The server goes on to its next segment of the log, and a checkpoint lets it forget the older ones.
void LoadedAction::LetTimePass() {
  if (!system_.nodes().IsUp(1)) return;
  writer_.Commit(kHoldMax);
  Request request;
  request.mutable_archive()->set_finish_segment(true);
  if (system_.description().timelines()) system_.channel().Call(request, [](const Answer&) {});
  writer_.Commit(kHoldMax);
  Checkpoint();
}

void LoadedAction::Checkpoint() {
  Request request;
  request.mutable_maintain()->set_node(1);
  request.mutable_maintain()->set_kind("flush");
  request.set_deadline_ms(1'000);
  if (std::ranges::contains(system_.description().maintenance(), "flush")) system_.channel().CallAndWait(request);
}

// Tools choose the base backup by whole seconds. No transaction is open at that time, and one follows it, since
// recovery stops only when it meets a later commit.
absl::Status LoadedAction::MarkTime(DrillSite::Period* period) {
  period->time = absl::FormatTime("%Y-%m-%d %H:%M:%S+00", AwaitNextSecond(&system_), absl::UTCTimeZone());
  if (writer_.Commit(kUnhinderedCommitMax)) return absl::OkStatus();
  return absl::UnavailableError("the sample database takes no transaction: " + writer_.last_refusal());
}

absl::StatusOr<CommandRun> LoadedAction::AwaitArchiver(RepositoryFault* fault, bool finishes_segment) {
  const ActionClock::time_point begun = ActionClock::now();
  Request request;
  request.mutable_archive()->set_finish_segment(finishes_segment);
  Answer answer = system_.channel().CallAndWait(request);
  if (answer.outcome() == Answer::indeterminate)
    return absl::UnavailableError("the log can't be switched: " + answer.reason());
  request.mutable_archive()->clear_finish_segment();
  const bool is_awaited = drill_.fault() == Drill::POWER_AFTER || drill_.is_calm();
  const auto unstruck_max = is_awaited ? kAwaitedArchivingMax : kArchivingMax;
  while (answer.outcome() != Answer::ok &&
         ActionClock::now() < begun + (fault->strike() ? kStruckArchivingMax : unstruck_max)) {
    system_.channel().Run(kActionPollMs);
    fault->Poll();
    if (fault->has_cut_power()) break;
    answer = system_.channel().CallAndWait(request);
  }
  if (!system_.channel().health().ok()) return system_.channel().health();
  const bool has_succeeded = answer.outcome() == Answer::ok;
  return CommandRun{.succeeded = has_succeeded,
                    .ending = has_succeeded ? "the archive command has succeeded for all of the log"
                                            : "the archive command has not succeeded: " + answer.reason(),
                    .complaint = answer.reason()};
}

absl::Status LoadedAction::Recover(DrillSite::Period* period) {
  SystemNodes& nodes = system_.nodes();
  check::BackupSeen& seen = period->seen;
  // A command that a fault has ended may have left a lock, which a restart takes away.
  const auto patience = period->command.strike ? kLeftLockMax : kUnhinderedCommitMax;
  absl::Status status;
  writer_.Drain(std::chrono::milliseconds(period->command.took_ms) + patience);
  seen.latest = drill_.action() == Drill::MARK_TIME ? seen.earliest : writer_.committed().size();
  const bool is_refused = !seen.has_crashed && !writer_.Commit(patience) && !writer_.is_open();
  if (is_refused && period->command.strike) AwaitServiceOrEndOfNode(&system_);
  for (uint32_t n = 1; n <= nodes.size(); ++n) {
    if (writer_.is_open() || writer_.may_still_change()) nodes.Kill(n);
    if (nodes.IsUp(n)) continue;
    seen.has_crashed = true;
    nodes.Kill(n);
    status.Update(nodes.Start(n));
  }
  has_restarted_locked_server_ = writer_.is_open() && !period->command.strike;
  if (status.ok()) status = system_.WaitUntilReady();
  if (status.ok()) status = AwaitService(&system_);
  if (status.ok() && !writer_.Drain(kTransactionMax)) {
    status = absl::UnavailableError("a transaction on the sample database does not end");
  }
  seen.transactions = writer_.committed();
  seen.has_unseen_change = writer_.has_unseen_change();
  seen.is_in_doubt = writer_.is_in_doubt() && !seen.has_unseen_change;
  if (status.ok()) return status;
  return absl::UnavailableError(system_.user_backup()->secrets().Masked(absl::StrCat(
      "the original database does not serve after a backup: ", status.message(), "; ", period->command.ending)));
}

}  // namespace holdfast::driver
