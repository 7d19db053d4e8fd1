#include "harness/driver/drill/restore_action.h"

#include <algorithm>
#include <deque>
#include <filesystem>
#include <fstream>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "harness/history/utf8.h"
#include "harness/plan/drill_calls.h"

namespace holdfast::driver {
namespace {

using plan::Drill;

constexpr int kLastKindsRead = 2;

// Short appends count only where there are no others, since those of a server are mostly lines of its log.
Drill::Call CallOnServer(faults::DiskOperation operation, const CountedOperations& counted, uint32_t at_permille) {
  uint64_t whole = 0;
  uint64_t short_ones = 0;
  for (const auto& [kind, count] : counted.on_server.value_or(std::vector<process::CallCount>())) {
    if (kind.operation == operation) (kind.is_short ? short_ones : whole) += count;
  }
  Drill::Call call;
  call.set_program("*");
  call.set_operation(std::string(faults::DiskOperationName(operation)));
  call.set_shape("*");
  call.set_is_short(whole == 0 && short_ones > 0);
  call.set_nth(std::max<uint64_t>(1, plan::NthOf(call.is_short() ? short_ones : whole, at_permille)));
  return call;
}

// Returns the last lines with this word that the log has after this byte.
std::string LinesInLog(const std::string& path, uintmax_t first_byte, const char* word) {
  constexpr size_t kLinesKept = 5;
  constexpr size_t kLineBytesMax = 400;
  std::ifstream log(path);
  log.seekg(static_cast<std::streamoff>(first_byte));
  std::deque<std::string> lines;
  for (std::string line; std::getline(log, line);) {
    if (!absl::StrContains(absl::AsciiStrToLower(line), word)) continue;
    if (lines.size() == kLinesKept) lines.pop_front();
    lines.push_back(history::ReadableText(line, kLineBytesMax));
  }
  return absl::StrJoin(lines, "\n");
}

}  // namespace

absl::StatusOr<DrillSite::Restored> RestoreAction::Run(const DrillSite::Target& target) {
  const Drill& drill = step_.drill();
  const Drill::Fault kind = drill.restore_fault();
  absl::Status status = parts_.repository->TakeCalls().status();
  if (status.ok() && parts_.server_disk != nullptr) status = parts_.server_disk->TakeCounts().status();
  if (!status.ok()) return status;
  const std::optional<Drill::Call> call = CallOnDisk();
  RepositoryFault fault(&system_, parts_.repository,
                        {.fault = kind,
                         .action = Drill::RESTORE,
                         .call = call,
                         .disk = kind == Drill::SERVER_DISK_FULL || kind == Drill::KILL ? parts_.server_disk : nullptr,
                         .meanwhile = [this] { return ExpireMeanwhile(); }});
  UserBackup::Hooks hooks{.on_pause = [&fault] { fault.StandStill(); },
                          .on_poll = [&fault] { fault.Poll(); },
                          .is_one_of_two = kind == Drill::EXPIRY};
  // A server under test may be set not to sync, and a restore may rely on the files of one that was shut down.
  if (parts_.server_disk != nullptr) hooks.after_stop = [&] { status.Update(parts_.server_disk->Sync()); };
  // The watch takes time, so it counts only the first restore, and those that are steps of a plan.
  if (kind != Drill::NO_FAULT || !parts_.counted->system_calls || drill.action() == Drill::RESTORE) {
    hooks.watch = parts_.counted->WatchFor(call ? Drill::NO_FAULT : kind, drill, &system_);
  }
  std::error_code no_log;
  const std::string log = system_.nodes().log_file(1);
  if (const uintmax_t bytes = std::filesystem::file_size(log, no_log); !no_log) logged_before_ = bytes;
  absl::StatusOr<CommandRun> run = parts_.commands->Run(parts_.commands->Restore(target), hooks);
  if (status.Update(run.status()); !status.ok()) return status;
  DrillSite::Restored restored{.command = *std::move(run)};
  CommandRun& command = restored.command;
  if (!command.succeeded) restored.server_errors = LinesInLog(log, logged_before_, "error");
  for (const Description::Hazard& hazard : system_.description().hazards()) {
    if (!absl::StrContains(command.ending, hazard.complaint())) continue;
    absl::StrAppend(&command.ending, "; your data meets a known defect: ", hazard.warning());
  }
  if (kind == Drill::NO_FAULT && hooks.watch && command.succeeded) {
    parts_.counted->system_calls = system_.user_backup()->details().counts;
  }
  if (kind == Drill::NO_FAULT) status = CollectCalls().status();
  if (status.ok()) status = Read(&fault, &restored);
  status.Update(fault.End());
  if (parts_.beside->is_running()) expiry_ = parts_.beside->Wait();
  if (status.ok() && expiry_) {
    absl::StatusOr<CommandRun> expiry = parts_.commands->ResultOf(*parts_.beside, *expiry_);
    status = expiry.status();
    if (expiry.ok()) restored.expiry = *std::move(expiry);
  }
  if (status.ok() && !command.strike) status = KeepCounts(&restored);
  if (!status.ok()) return status;
  return restored;
}

std::optional<Drill::Call> RestoreAction::CallOnDisk() const {
  const Drill& drill = step_.drill();
  const Drill::Fault kind = drill.restore_fault();
  if (parts_.server_disk != nullptr && (kind == Drill::SERVER_DISK_FULL || kind == Drill::KILL)) {
    using enum faults::DiskOperation;
    return CallOnServer(kind == Drill::KILL ? kSync : kAppend, *parts_.counted, drill.at_permille());
  }
  if ((kind != Drill::IO_ERROR && kind != Drill::EXPIRY) || plan::IsSystemCall(drill.call())) return std::nullopt;
  std::vector<Drill::Call> reads = parts_.counted->calls;
  std::erase_if(reads, [](const Drill::Call& call) { return plan::CanStrikeAt(Drill::KILL, call); });
  // The server's recovery reads last, and reads only a few kinds of files, so it would seldom get its turn.
  if (std::ssize(reads) > kLastKindsRead && step_.salt() % 2 == 0) {
    reads.erase(reads.begin(), reads.end() - kLastKindsRead);
  }
  return plan::ChooseCall(step_, Drill::IO_ERROR, reads);
}

// The recovery of the server may be what reads the repository, so the server stands still too.
absl::Status RestoreAction::ExpireMeanwhile() {
  SystemNodes& nodes = system_.nodes();
  absl::Status begun = parts_.beside->Begin(parts_.commands->Expire(step_.drill().keep()), {.is_one_of_two = true});
  if (!begun.ok()) return begun;
  const bool is_recovering = !system_.user_backup()->is_running();
  for (uint32_t n = 1; is_recovering && n <= nodes.size(); ++n) nodes.Pause(n);
  expiry_ = AwaitSecondCommand(&system_, parts_.beside);
  for (uint32_t n = 1; is_recovering && n <= nodes.size(); ++n) nodes.Resume(n);
  return absl::OkStatus();
}

// The power is cut only if the server is down, since a running server syncs its files by itself.
absl::Status RestoreAction::CutPowerOfServer(CommandRun* command) {
  if (!command->succeeded || parts_.server_disk == nullptr || system_.nodes().IsUp(1)) return absl::OkStatus();
  command->strike = {.file_system = "XFS", .is_over_leftovers = step_.drill().at_permille() > 0};
  return parts_.server_disk->LosePower(step_.salt());
}

absl::Status RestoreAction::StartServer(RepositoryFault* fault) {
  // Recovery reads the archive, and a server that gives it up has often taken connections already.
  system_.set_on_wait([&] {
    fault->Poll();
    if (system_.nodes().IsUp(1)) return absl::OkStatus();
    return absl::UnavailableError("the server of node 1 has ended; the last line of its log: " +
                                  system_.nodes().LastLogLine(1));
  });
  absl::Status status = system_.user_backup()->StartServers();
  system_.set_on_wait(nullptr);
  return status;
}

absl::Status RestoreAction::Read(RepositoryFault* fault, DrillSite::Restored* restored) {
  CommandRun& command = restored->command;
  const bool was_struck = fault->strike().has_value();
  const bool fills_server = step_.drill().restore_fault() == Drill::SERVER_DISK_FULL;
  // The fault ends with the command, which can't report errors of the server's later writes.
  absl::Status status = fault->options().disk != nullptr ? fault->End() : absl::OkStatus();
  if (status.ok() && parts_.server_disk != nullptr && !parts_.counted->on_server && !was_struck && command.succeeded) {
    absl::StatusOr<std::vector<process::CallCount>> counts = parts_.server_disk->TakeCounts();
    if (status = counts.status(); status.ok()) parts_.counted->on_server = *std::move(counts);
  }
  if (status.ok() && step_.drill().restore_fault() == Drill::POWER_AFTER) status = CutPowerOfServer(&command);
  if (!status.ok()) return status;
  if (command.succeeded) status = StartServer(fault);
  // A server that the full disk has ended may have been seen alive for a moment.
  if (absl::IsUnavailable(status) && fills_server && was_struck) {
    for (uint32_t n = 1; n <= system_.nodes().size(); ++n) system_.nodes().Kill(n);
    status = StartServer(fault);
  }
  if (absl::IsDeadlineExceeded(status)) return status;
  NoteStrike(*fault, step_.drill(), *system_.user_backup(), &command);
  if (!was_struck && fault->strike()) command.strike->program_status.reset();
  // A recovery is a part of the restore, and reports the faults that it meets. An earlier expiry is among them, since
  // no command can keep the log from expiring until the server has fetched it. That does not excuse a server that never
  // gets as far as its recovery.
  const bool has_lost_log = step_.drill().restore_fault() == Drill::EXPIRY &&
                            parts_.counted->recovers_from_repository &&
                            !LinesInLog(system_.nodes().log_file(1), logged_before_, "recovery").empty();
  if (!status.ok() && fault->strike() && (!was_struck || has_lost_log)) command.succeeded = false;
  if (!command.succeeded && (command.strike || !system_.nodes().IsUp(1))) return absl::OkStatus();
  // The look at the database must not meet the fault.
  if (absl::Status ended = fault->End(); !ended.ok()) return ended;
  restored->has_started = status.ok();
  absl::StatusOr<check::DatabaseState> state = status.ok() ? parts_.reader->Survey() : status;
  if (state.ok()) {
    restored->state = *std::move(state);
    return absl::OkStatus();
  }
  const bool is_of_backup = restored->has_started ? absl::IsDataLoss(state.status()) : absl::IsUnavailable(status);
  if (!is_of_backup && command.succeeded) return state.status();
  restored->why_no_state = system_.user_backup()->secrets().Masked(
      absl::StrReplaceAll(state.status().message(), {{system_.guard().directory() + "/", ""}}));
  return absl::OkStatus();
}

absl::StatusOr<bool> RestoreAction::CollectCalls() {
  const absl::StatusOr<std::vector<Drill::Call>> calls = parts_.repository->TakeCalls();
  if (!calls.ok()) return calls.status();
  const auto earlier = std::ssize(calls_);
  for (const Drill::Call& call : *calls) {
    const auto end = calls_.begin() + earlier;
    const auto same = std::ranges::find(calls_.begin(), end, plan::KindText(call), plan::KindText);
    same == end ? calls_.push_back(call) : same->set_nth(same->nth() + call.nth());
  }
  return !calls->empty();
}

absl::Status RestoreAction::KeepCounts(DrillSite::Restored* restored) {
  const absl::StatusOr<bool> has_further = CollectCalls();
  if (!has_further.ok()) return has_further.status();
  if (step_.drill().restore_fault() == Drill::NO_FAULT) parts_.counted->recovers_from_repository = *has_further;
  parts_.counted->Add(calls_);
  restored->calls = WithSystemCalls(calls_, *system_.user_backup());
  return absl::OkStatus();
}

}  // namespace holdfast::driver
