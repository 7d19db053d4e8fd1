// Time and events of a cluster behind a driver: real time, timers, and the driver's answers, on one thread.
//
// Cluster time counts microseconds from the start and may pass several times as fast as real time, so that plans with
// long gaps need not take long. All callbacks come from inside RunUntil.

#ifndef HARNESS_DRIVER_DRIVER_LOOP_H_
#define HARNESS_DRIVER_DRIVER_LOOP_H_

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "harness/driver/act_record.h"
#include "harness/driver/driver_positions.h"
#include "harness/driver/host/live_system.h"

namespace holdfast::driver {

class DriverLoop {
 public:
  // The system outlives the loop.
  DriverLoop(LiveSystem* system, int64_t speed)
      : system_(system), speed_(speed), begin_(std::chrono::steady_clock::now()) {}
  DriverLoop(const DriverLoop&) = delete;
  DriverLoop& operator=(const DriverLoop&) = delete;

  LiveSystem& system() { return *system_; }
  DriverPositions& positions() { return positions_; }
  ActRecord& record() { return record_; }

  // Returns how many times as fast as real time cluster time passes.
  int64_t speed() const { return speed_; }

  int64_t NowUs() const {
    const auto passed = std::chrono::steady_clock::now() - begin_;
    return std::chrono::duration_cast<std::chrono::microseconds>(passed).count() * speed_;
  }
  void At(int64_t time_us, std::function<void()> callback) { timers_.emplace(time_us, std::move(callback)); }
  // At the next opportunity, but not from inside this call.
  void Soon(std::function<void()> callback) { At(NowUs(), std::move(callback)); }
  // `watch` is called between events, to notice what nobody reports.
  void RunUntil(int64_t time_us, const std::function<bool()>& stop, const std::function<void()>& watch);

  // Sends a request with the time that is left until `deadline_us`, at least a millisecond and at most `most_ms`.
  uint32_t Ask(Request request, int64_t deadline_us, uint32_t most_ms, DriverChannel::Callback done);

 private:
  LiveSystem* const system_;
  const int64_t speed_;
  const std::chrono::steady_clock::time_point begin_;
  DriverPositions positions_;
  ActRecord record_;
  std::multimap<int64_t, std::function<void()>> timers_;
};

// A reason in one line, for reports.
std::string ReasonOf(const Answer& answer);
history::Outcome OutcomeOf(const Answer& answer);

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_DRIVER_LOOP_H_
