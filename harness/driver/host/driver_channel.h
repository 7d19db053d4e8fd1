// The line to a driver: a child process that answers requests, as driver.proto describes.
//
// Contract: the callback of a call comes exactly once, inside Run. If the driver does not answer within its deadline
// and one second more, the call ends as indeterminate. A driver that ends by itself, stops answering, writes lines that
// are no answers, or floods its output is broken: `health` then says so in one line, the child is killed, all open
// calls end as indeterminate, and so does every later one. A broken driver says nothing about the system under test.
//
// Thread rule: one thread, which outlives the object (the child dies with it). Only Run waits.

#ifndef HARNESS_DRIVER_HOST_DRIVER_CHANNEL_H_
#define HARNESS_DRIVER_HOST_DRIVER_CHANNEL_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "harness/driver/driver.pb.h"
#include "harness/process/node_process.h"

namespace holdfast::driver {

class DriverChannel {
 public:
  struct Options {
    std::string program;  // a path, or a name that PATH knows
    std::vector<std::string> arguments;
    std::string log_file;  // what the driver writes to stderr; empty: only its last line is kept, for messages
    std::vector<std::string> environment;
    int network = -1;     // namespace that the driver lives in; -1: that of this process
    bool strict = false;  // Fields that driver.proto does not know break the driver. Otherwise they are ignored.
  };
  // NotFound if there is no such program, Unavailable if it can't be started.
  static absl::StatusOr<std::unique_ptr<DriverChannel>> Start(const Options& options);
  ~DriverChannel();
  DriverChannel(const DriverChannel&) = delete;
  DriverChannel& operator=(const DriverChannel&) = delete;

  using Callback = std::function<void(const Answer&)>;
  // Sends the request with an id of its own, which it returns, and in the present epoch. `news` gets the further lines
  // of a watch, which stay possible until ForgetWatch.
  uint32_t Call(Request request, Callback done, Callback news = nullptr);
  void ForgetWatch(uint32_t id) { watches_.erase(id); }
  // Handles what comes in and what times out, for at most `timeout_ms`; returns earlier after a callback.
  // REQUIRES: not called from a callback.
  void Run(int64_t timeout_ms);
  // Call, and Run until it is answered. Callbacks of other calls may come meanwhile.
  Answer CallAndWait(Request request);

  // Not ok: the driver is broken. The message is one line that names the reason.
  const absl::Status& health() const { return health_; }
  void set_epoch(uint32_t epoch) { epoch_ = epoch; }
  uint32_t epoch() const { return epoch_; }
  size_t open_calls() const { return calls_.size(); }
  // Calls that were not answered in time so far.
  uint64_t unanswered() const { return unanswered_; }
  pid_t pid() const { return child_->pid(); }
  // Returns whether the answer stands for one of those.
  static bool IsUnanswered(const Answer& answer);
  // The driver's process has ended, as it should after `bye`.
  bool HasEnded() { return child_->Poll().has_value(); }
  // The last line that the driver wrote to its log, for messages.
  const std::string& last_log_line() const { return last_log_line_; }

  static constexpr int64_t kGraceMs = 1'000;  // after a deadline
  // A driver counts as hung after so many unanswered calls in a row, if the last answer is as long ago as that.
  static constexpr int kUnansweredInRowMax = 10;
  static constexpr int64_t kSilenceMsMax = 10'000;
  static constexpr size_t kLineBytesMax = 64 << 20;       // of one answer
  static constexpr uint64_t kLogBytesMax = 64 << 20;      // of stderr in a driver's life
  static constexpr uint32_t kDefaultDeadlineMs = 10'000;  // of a request that sets none

 private:
  struct Open {
    Callback done;
    std::optional<Answer> early;  // The answer is known without the driver.
    int64_t give_up_ms = 0;
    std::string call;  // its name, for messages
  };
  DriverChannel(std::unique_ptr<process::NodeProcess> child, int input, int output, int log, const Options& options);
  void Break(std::string reason);
  void TakeOutput();
  void TakeLog();
  void TakeLine(std::string_view line);
  void SendPending();
  std::string LogEnd() const;  // for messages
  void EndLateCalls(int64_t now_ms);
  void EndCall(uint32_t id, const Answer& answer);

  const Options options_;
  const std::unique_ptr<process::NodeProcess> child_;
  int input_;   // the driver's stdin
  int output_;  // its stdout
  int log_;     // its stderr
  int log_file_ = -1;
  absl::Status health_;
  uint32_t epoch_ = 1;
  uint32_t last_id_ = 0;
  bool said_bye_ = false;
  std::map<uint32_t, Open> calls_;
  std::map<uint32_t, Callback> watches_;
  std::set<uint32_t> given_up_;  // ids whose answers may still come and are ignored
  std::string to_send_;
  std::string received_;
  size_t scanned_ = 0;  // Bytes of `received_` that hold no end of a line.
  std::string log_line_;
  std::string last_log_line_;
  uint64_t log_bytes_ = 0;
  int unanswered_in_row_ = 0;
  int64_t alive_ms_ = 0;  // when the last answer came
  uint64_t unanswered_ = 0;
  uint64_t callbacks_ = 0;
};

// The name of a request's call as driver.proto has it, for example "delete_snapshot".
std::string CallName(const Request& request);
std::string OutcomeName(Answer::Outcome outcome);

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_HOST_DRIVER_CHANNEL_H_
