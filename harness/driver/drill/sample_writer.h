// Commits transactions on a driver's sample database, one after the other, and remembers what each has written.
//
// A native command can take the place of a transaction. Surveys before and after it show what it has written. After a
// transaction or a command without a certain effect nothing further is sent, so that the states of the database stay a
// list.
//
// Thread rule: that of DriverChannel, which outlives the object.

#ifndef HARNESS_DRIVER_DRILL_SAMPLE_WRITER_H_
#define HARNESS_DRIVER_DRILL_SAMPLE_WRITER_H_

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "harness/check/backups/database_state.h"
#include "harness/driver/host/driver_channel.h"

namespace holdfast::driver {

class SampleWriter {
 public:
  // Transactions get the numbers after `*last_number`, which outlives the object.
  SampleWriter(DriverChannel* channel, uint32_t* last_number) : channel_(channel), last_number_(last_number) {}

  // Sends a new transaction and waits for it. Returns whether it committed. A transaction that has been open for longer
  // than the patience is not waited for: a lock of the backup may hold it up.
  bool Commit(std::chrono::milliseconds patience);
  // Sends one without waiting, unless the last one is open or has only just ended.
  void KeepBusy();
  // Sends a native command, and returns whether its effect was seen in time. Otherwise it may still be open.
  // REQUIRES: nobody else writes until it returns.
  bool Change(uint32_t seed, std::chrono::milliseconds patience, std::chrono::milliseconds patience_with_surveys);
  // Waits until the open transaction has ended or is so old. Returns whether none is open.
  bool Drain(std::chrono::milliseconds patience);

  const std::vector<check::ObjectWrites>& committed() const { return log_->committed; }
  bool is_open() const { return log_->is_open; }
  bool is_in_doubt() const { return log_->is_in_doubt || log_->is_open || log_->has_unseen_change; }
  const std::string& last_refusal() const { return log_->last_refusal; }
  // Returns the native commands that were answered, also those that were refused.
  const std::vector<std::string>& commands() const { return log_->commands; }
  bool has_done_a_command() const { return log_->has_done_a_command; }
  // Returns whether the last native command is not among the committed ones, although it was sent.
  bool has_unseen_change() const { return log_->has_unseen_change; }
  // Returns whether the server may still be at work on that command, although its call has ended.
  bool may_still_change() const { return log_->has_unseen_change && log_->is_in_doubt; }

 private:
  using Clock = std::chrono::steady_clock;
  // An answer may come after the writer is gone.
  struct Log {
    std::vector<check::ObjectWrites> committed;
    bool is_open = false;
    bool is_in_doubt = false;
    bool has_done_a_command = false;
    bool has_unseen_change = false;
    std::string last_refusal;
    std::vector<std::string> commands;
    std::optional<check::DatabaseState> state;  // at present; nullopt: no survey has shown it
    Clock::time_point changed;                  // when the last transaction was sent or ended
  };
  // The call is open until `take` has got its answer.
  void Open(Request request, std::function<void(const Answer&, Log*)> take);
  void Send();
  // Returns whether the log has the present state then.
  bool Survey(std::chrono::milliseconds patience);

  DriverChannel* const channel_;
  uint32_t* const last_number_;
  const std::shared_ptr<Log> log_ = std::make_shared<Log>();
};

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_DRILL_SAMPLE_WRITER_H_
