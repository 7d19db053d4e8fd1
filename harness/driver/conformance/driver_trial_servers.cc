// The parts of a trial that stop servers: what the driver answers then, snapshots and restores, and the end.

#include <algorithm>
#include <filesystem>
#include <utility>

#include "absl/strings/str_cat.h"
#include "harness/driver/conformance/driver_trial.h"
#include "harness/driver/conformance/trial_requests.h"

namespace holdfast::driver {

std::string DriverTrial::CheckOutcomes(const std::string& situation, const std::function<void()>& disturb,
                                       const std::function<std::string()>& repair) {
  constexpr uint32_t kDeadlineMs = 1'500;
  constexpr int kWrites = 10;  // of each session
  struct Write {
    std::string key;
    Answer answer;
  };
  std::vector<Write> writes;
  std::vector<int> left(kTrialSessions + 1, kWrites);
  const uint64_t unanswered_before = system_->channel().unanswered();
  uint32_t open = 0;
  // Each session sends its next write when the last one is answered.
  const std::function<void(uint32_t)> send = [&](uint32_t session) {
    if (left[session]-- == 0) return;
    ++open;
    const std::string key = absl::StrCat("holdfast-outcome-", ++last_key_);
    Request request;
    request.set_deadline_ms(kDeadlineMs);
    request.mutable_invoke()->set_session(session);
    *request.mutable_invoke()->add_ops() = MakeOp(Op::put, key, "v");
    system_->channel().Call(request, [&, session, key](const Answer& answer) {
      --open;
      writes.push_back({key, answer});
      // A session that met the disturbance has shown enough.
      if (answer.outcome() != Answer::ok) left[session] = 0;
      send(session);
    });
  };
  for (uint32_t session = 1; session <= kTrialSessions; ++session) send(session);
  constexpr size_t kWritesBefore = 5;
  while (writes.size() < kWritesBefore && open > 0) system_->channel().Run(100);
  disturb();
  while (open > 0) system_->channel().Run(100);
  // Nothing but the driver's care ties its processes to a node without a server.
  bool has_escaped = false;
  if (system_->description().embedded()) {
    left[1] = 1;
    send(1);
    while (open > 0) system_->channel().Run(100);
    has_escaped = writes.back().answer.outcome() == Answer::ok;
  }
  const uint64_t late = system_->channel().unanswered() - unanswered_before;
  std::string problem = repair();
  Request usable;
  usable.mutable_usable();
  if (problem.empty()) {
    const absl::Status serving = system_->WaitUntilServing(usable);
    if (!serving.ok()) problem = std::string(serving.message());
  }
  if (problem.empty()) problem = ConnectSessions(kTrialSessions);
  Rows found;
  int64_t revision = 0;
  if (problem.empty()) problem = ReadAll(&found, &revision);
  if (late > 0) {
    return absl::StrCat(situation, ", ", late, " puts with a deadline of ", kDeadlineMs,
                        " ms were not answered even one second later: the driver must answer `indeterminate` in time");
  }
  if (has_escaped) {
    return absl::StrCat(situation, ", a new put succeeded: faults miss the process that made it. ",
                        "Description.embedded says how it must be started");
  }
  if (!problem.empty()) return problem;
  for (const Write& write : writes) {
    const bool took_effect = found.contains(write.key);
    if (write.answer.outcome() == Answer::fail && took_effect) {
      return absl::StrCat(situation, ", a put was answered with `fail` (", write.answer.reason(),
                          "), but it took effect: the row is there. `fail` means that it can't have; this outcome must "
                          "be `indeterminate`");
    }
    if (write.answer.outcome() == Answer::ok && !took_effect) {
      return absl::StrCat(situation,
                          ", a put was answered with `ok`, but its row is not there afterwards. Either the "
                          "driver answers before the system has confirmed the write, or the system lost it");
    }
  }
  rows_ = std::move(found);
  last_revision_ = std::max(last_revision_, revision);
  return "";
}

std::string DriverTrial::CheckPausedServers() {
  const auto each = [this](const auto& act) {
    for (uint32_t n = 1; n <= system_->nodes().size(); ++n) act(n);
  };
  return CheckOutcomes(
      "while all servers stood still", [&] { each([this](uint32_t n) { system_->nodes().Pause(n); }); },
      [&]() -> std::string {
        each([this](uint32_t n) { system_->nodes().Resume(n); });
        // Requests that the paused servers still hold take effect now or never.
        constexpr int64_t kSettleMs = 500;
        for (const int64_t end = TrialMs() + kSettleMs; TrialMs() < end;) system_->channel().Run(50);
        return "";
      });
}

std::string DriverTrial::CheckKilledServers() {
  return CheckOutcomes(
      "while all servers were killed",
      [&] {
        for (uint32_t n = 1; n <= system_->nodes().size(); ++n) system_->nodes().Kill(n);
      },
      [&]() -> std::string {
        for (uint32_t n = 1; n <= system_->nodes().size(); ++n) {
          const absl::Status started = system_->nodes().Start(n);
          if (!started.ok()) return std::string(started.message());
        }
        const absl::Status ready = system_->WaitUntilReady();
        return ready.ok() ? "" : std::string(ready.message());
      });
}

absl::Status DriverTrial::Save(const std::string& path, uint32_t deadline_ms) {
  if (UserBackup* user = system_->user_backup()) {
    absl::Status status = user->BeginSave(path, deadline_ms);
    if (status.ok()) status = user->Wait().status();
    if (!status.ok()) return status;
    // The command may have stopped the servers.
    Request usable;
    usable.mutable_usable();
    status = system_->WaitUntilServing(usable);
    if (!status.ok()) return status;
    const std::string problem = ConnectSessions(kTrialSessions);
    return problem.empty() ? status : absl::UnavailableError(problem);
  }
  Request snapshot;
  snapshot.set_deadline_ms(deadline_ms);
  snapshot.mutable_snapshot()->set_node(1);
  snapshot.mutable_snapshot()->set_path(path);
  return system_->Ask(snapshot).status();
}

std::string DriverTrial::CheckSnapshot() {
  // The driver's snapshot holds all that the own commands have made, which is many megabytes in some systems.
  const uint32_t deadline_ms = (system_->user_backup() == nullptr ? 5 : 1) * kTrialPatienceMs;
  const std::string path = system_->guard().directory() + "/snapshot";
  const Description& can = system_->description();
  // If a single member saves its state, it must have all rows.
  const bool is_of_node = can.snapshot().of() == Description::Snapshots::node;
  std::string problem = is_of_node && can.replica() != Description::none ? CheckReplicas() : "";
  if (!problem.empty()) return problem;
  // This row is there even if all others were lost before, so that a restore that does nothing is noticed.
  problem = Put("holdfast-before", "the snapshot");
  if (!problem.empty()) return problem;
  if (const absl::Status saved = Save(path, deadline_ms); !saved.ok()) return std::string(saved.message());
  if (!std::filesystem::exists(path)) return "snapshot was answered with ok, but there is nothing at its path";
  const Rows before = rows_;
  problem = Put("holdfast-after", "the snapshot");
  if (problem.empty()) problem = Put("holdfast-1", "changed after the snapshot");
  if (!problem.empty()) return problem;
  if (system_->description().snapshot().refuses_truncated() &&
      system_->RestoreTruncated(path, /*permille=*/500, deadline_ms).ok()) {
    return "the first half of a snapshot was restored, though `describe` says that the system refuses it";
  }
  const absl::Status restored = system_->Restore(path, deadline_ms);
  if (!restored.ok()) return absl::StrCat("restore: ", std::string(restored.message()));
  problem = ConnectSessions(kTrialSessions);
  int64_t revision = 0;
  if (problem.empty()) problem = ReadAll(&rows_, &revision);
  if (problem.empty()) problem = CompareRows(rows_, before, "the restored cluster");
  last_revision_ = revision;
  if (const UserBackup* user = system_->user_backup()) {
    return problem.empty() ? "" : absl::StrCat(problem, "; ", user->last_restore().value_or(""));
  }
  if (!problem.empty()) return problem;
  Request remove;
  remove.mutable_delete_snapshot()->set_path(path);
  const absl::StatusOr<Answer> removed = system_->Ask(WithPatience(remove));
  if (!removed.ok()) return std::string(removed.status().message());
  return std::filesystem::exists(path) ? "delete_snapshot was answered with ok, but the snapshot is still there" : "";
}

std::string DriverTrial::CheckBye() {
  Request request;
  request.mutable_bye();
  const absl::StatusOr<Answer> answer = system_->Ask(request);
  is_over_ = true;
  if (!answer.ok()) return std::string(answer.status().message());
  constexpr int64_t kPatienceMs = 5'000;
  for (const int64_t end = TrialMs() + kPatienceMs; !system_->channel().HasEnded();) {
    if (TrialMs() > end) return "the driver still runs 5 s after `bye`";
    system_->channel().Run(10);
  }
  return "";
}

}  // namespace holdfast::driver
