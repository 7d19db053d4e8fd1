// Commits transactions on a driver's sample database, one after the other, and remembers what each has written.
//
// After a transaction without a certain outcome it sends no further one, so that the states of the database stay a
// list.
//
// Thread rule: that of DriverChannel, which outlives the object.

#ifndef HARNESS_DRIVER_DRILL_SAMPLE_WRITER_H_
#define HARNESS_DRIVER_DRILL_SAMPLE_WRITER_H_

#include <chrono>
#include <cstdint>
#include <memory>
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
  // Waits until the open transaction has ended or is so old. Returns whether none is open.
  bool Drain(std::chrono::milliseconds patience);

  const std::vector<check::ObjectWrites>& committed() const { return log_->committed; }
  bool is_open() const { return log_->is_open; }
  bool is_in_doubt() const { return log_->is_in_doubt || log_->is_open; }
  const std::string& last_refusal() const { return log_->last_refusal; }

 private:
  using Clock = std::chrono::steady_clock;
  // An answer may come after the writer is gone.
  struct Log {
    std::vector<check::ObjectWrites> committed;
    bool is_open = false;
    bool is_in_doubt = false;
    std::string last_refusal;
    Clock::time_point changed;  // when the last transaction was sent or ended
  };
  void Send();

  DriverChannel* const channel_;
  uint32_t* const last_number_;
  const std::shared_ptr<Log> log_ = std::make_shared<Log>();
};

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_DRILL_SAMPLE_WRITER_H_
