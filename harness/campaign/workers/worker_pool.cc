#include "harness/campaign/workers/worker_pool.h"

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "harness/campaign/workers/child_process.h"
#include "harness/cluster/outside_signal.h"
#include "harness/run/violation_record.h"

namespace holdfast::campaign {
namespace {

using Clock = std::chrono::steady_clock;

constexpr int kPollMs = 100;
constexpr std::chrono::seconds kLatePoll(1);
constexpr std::chrono::milliseconds kMemoryInterval(500);
constexpr size_t kStackLinesMax = 60;

// One child after the other, and what the present one is at.
struct Lane {
  std::unique_ptr<ChildProcess> child;
  bool is_fresh = false;  // the child is at its first run
  int tasks_left = 0;
  std::optional<uint64_t> number;
  Clock::time_point deadline;
  std::chrono::nanoseconds kept_waiting{};  // what the child had when the deadline was last set
};

TrialReport Crashed(const char* code, check::Facts facts, const ChildProcess::End& end) {
  TrialReport report;
  report.mutable_result()->set_verdict(run::Result::CRASHED);
  report.mutable_result()->mutable_counters()->set_plans(1);
  std::vector<std::string> failed_checks;
  for (const std::string& line : end.lines) {
    if (absl::StrContains(line, "check failed")) failed_checks.push_back(line);
  }
  if (!failed_checks.empty()) facts.emplace_back("complaint", absl::StrJoin(failed_checks, ": "));
  run::Violation* violation = report.mutable_result()->add_violations();
  *violation = run::ToRecord({code, std::move(facts)});
  const size_t skipped = end.lines.size() - std::min(end.lines.size(), kStackLinesMax);
  for (size_t i = 0; i < end.lines.size(); ++i) {
    // If there is much output, only its first and last lines are kept.
    if (i < kStackLinesMax / 2 || i >= kStackLinesMax / 2 + skipped) {
      violation->add_evidence(end.lines[i]);
    }
  }
  return report;
}

class Pool {
 public:
  Pool(const WorkerPoolOptions& options, const Runs& runs)
      : options_(options), runs_(runs), lanes_(static_cast<size_t>(std::max(options.jobs, 1))) {
    serve_ = [&runs](const std::string& request) {
      return (runs.input ? runs.run_input(request) : runs.run(std::stoull(request))).SerializeAsString();
    };
  }

  absl::Status Run() {
    while (MayGoOn()) {
      for (Lane& lane : lanes_) {
        if (absl::Status status = Assign(&lane); !status.ok()) return status;
      }
      if (std::ranges::none_of(lanes_, [](const Lane& lane) { return lane.number.has_value(); })) break;
      Wait();
      // All first: a report may take its reader long, and must not make the others look late.
      for (Lane& lane : lanes_) {
        if (lane.number) lane.child->Read();
      }
      for (Lane& lane : lanes_) Settle(&lane);
      LimitMemory();
    }
    return absl::OkStatus();
  }

 private:
  absl::Status Assign(Lane* lane) {
    if (lane->number || (no_more_ && again_.empty())) return absl::OkStatus();
    const auto busy = std::ranges::count_if(lanes_, [](const Lane& other) { return other.number.has_value(); });
    if (static_cast<size_t>(busy) >= lanes_at_a_time_) return absl::OkStatus();
    const std::optional<uint64_t> number = NextNumber();
    if (!number) {
      no_more_ = true;
      return absl::OkStatus();
    }
    lane->is_fresh = lane->child == nullptr || lane->tasks_left == 0;
    if (lane->child == nullptr || lane->tasks_left == 0) {
      lane->child.reset();
      absl::StatusOr<std::unique_ptr<ChildProcess>> child = ChildProcess::Fork(serve_);
      if (!child.ok()) return child.status();
      lane->child = *std::move(child);
      lane->tasks_left = std::max(options_.tasks_per_child, 1);
    }
    --lane->tasks_left;
    lane->number = number;
    lane->deadline = Clock::now() + std::chrono::milliseconds(options_.timeout_ms);
    lane->kept_waiting = lane->child->TimeKeptWaiting();
    lane->child->Ask(runs_.input ? runs_.input(*number) : absl::StrCat(*number));
    return absl::OkStatus();
  }

  bool MayGoOn() {
    const Clock::time_point start = Clock::now();
    const bool go_on = !runs_.go_on || runs_.go_on();
    const Clock::duration spent = Clock::now() - start;
    for (Lane& lane : lanes_) lane.deadline += spent;
    return go_on;
  }

  std::optional<uint64_t> NextNumber() {
    if (again_.empty()) return runs_.next();
    const uint64_t number = again_.back();
    again_.pop_back();
    return number;
  }

  // Stores leave memory behind, so a large child is replaced before its next run. If all of them together have too
  // much, the largest one is given up, and what it was at runs again later, beside fewer others.
  void LimitMemory() {
    if (options_.memory_bytes_max == 0 || Clock::now() < next_memory_check_) return;
    next_memory_check_ = Clock::now() + kMemoryInterval;
    uint64_t total = 0;
    uint64_t most = 0;
    Lane* largest = nullptr;
    for (Lane& lane : lanes_) {
      if (lane.child == nullptr) continue;
      const uint64_t bytes = lane.child->MemoryBytes();
      if (bytes > options_.memory_bytes_max / (2 * lanes_.size())) lane.tasks_left = 0;
      total += bytes;
      if (bytes <= most) continue;
      most = bytes;
      largest = &lane;
    }
    if (total <= options_.memory_bytes_max || largest == nullptr) return;
    if (!largest->number) {
      largest->child.reset();
    } else if (largest->is_fresh && most > options_.memory_bytes_max / 2) {
      Finish(largest,
             End(largest, "memory.exceeded", {{"seen", most >> 20}, {"expected", options_.memory_bytes_max >> 20}}));
    } else {
      again_.push_back(*std::exchange(largest->number, std::nullopt));
      if (largest->is_fresh) lanes_at_a_time_ = std::max<size_t>(lanes_at_a_time_ - 1, 1);
      largest->child.reset();
    }
  }

  void Wait() {
    std::vector<pollfd> fds;
    for (const Lane& lane : lanes_) {
      if (!lane.number) continue;
      fds.push_back({lane.child->reply_fd(), POLLIN, 0});
      fds.push_back({lane.child->error_fd(), POLLIN, 0});  // a negative one is passed over
    }
    const Clock::time_point start = Clock::now();
    poll(fds.data(), fds.size(), kPollMs);
    // A run does not hang while it is stopped. If this process was stopped, so may the runs have been.
    const Clock::duration spent = Clock::now() - start;
    for (Lane& lane : lanes_) {
      if (lane.number && (spent > kLatePoll || lane.child->IsStopped())) lane.deadline += spent;
    }
  }

  // Hands over what a lane has come to, if it has.
  void Settle(Lane* lane) {
    if (!lane->number) return;
    TrialReport report;
    if (std::optional<std::string> reply = lane->child->TakeReply()) {
      if (!report.ParseFromString(*reply)) report = End(lane, "crash.garbled-reply", {});
    } else if (lane->child->gone()) {
      report = Gone(lane);
    } else if (IsOverdue(lane)) {
      lane->child->CollectStacks();
      report = End(lane, "hang.no-result", {{"expected", options_.timeout_ms / 1000}});
    } else {
      return;
    }
    Finish(lane, std::move(report));
  }

  // A run does not hang while other programs keep it from the processors.
  static bool IsOverdue(Lane* lane) {
    if (Clock::now() < lane->deadline) return false;
    const std::chrono::nanoseconds kept_waiting = std::max(lane->child->TimeKeptWaiting(), lane->kept_waiting);
    lane->deadline += kept_waiting - std::exchange(lane->kept_waiting, kept_waiting);
    return Clock::now() >= lane->deadline;
  }

  void Finish(Lane* lane, TrialReport report) {
    const uint64_t number = *std::exchange(lane->number, std::nullopt);
    if (report.retires_child()) lane->tasks_left = 0;
    if (runs_.input) no_more_ = false;
    const Clock::time_point start = Clock::now();
    runs_.done(number, std::move(report));
    const Clock::duration spent = Clock::now() - start;
    for (Lane& other : lanes_) other.deadline += spent;
  }

  static TrialReport End(Lane* lane, const char* code, check::Facts facts) {
    const ChildProcess::End end = lane->child->Reap();
    lane->child.reset();
    return Crashed(code, std::move(facts), end);
  }

  // The child has ended before it sent a reply.
  static TrialReport Gone(Lane* lane) {
    const ChildProcess::End end = lane->child->Reap();
    lane->child.reset();
    if (!IsFromOutside(end.signal))
      return Crashed("crash.process-ended", {{"signal", end.signal}, {"ending", end.how}}, end);
    TrialReport report;
    report.mutable_result()->set_verdict(run::Result::BROKEN);
    report.mutable_result()->set_harness_error(absl::StrCat(
        "the process of a run was ", end.how, ": by another program, or by the kernel for lack of memory"));
    return report;
  }

  const WorkerPoolOptions options_;
  const Runs& runs_;
  ChildProcess::Serve serve_;
  std::vector<Lane> lanes_;
  size_t lanes_at_a_time_ = lanes_.size();
  std::vector<uint64_t> again_;  // numbers whose runs were given up for lack of memory
  Clock::time_point next_memory_check_;
  bool no_more_ = false;
};

}  // namespace

std::function<std::optional<uint64_t>()> NumbersBelow(uint64_t count) {
  return [count, next = uint64_t{0}]() mutable { return next < count ? std::optional(next++) : std::nullopt; };
}

absl::Status RunMany(const WorkerPoolOptions& options, const Runs& runs) { return Pool(options, runs).Run(); }

int DefaultJobs() { return std::max(1, static_cast<int>(sysconf(_SC_NPROCESSORS_ONLN))); }

}  // namespace holdfast::campaign
