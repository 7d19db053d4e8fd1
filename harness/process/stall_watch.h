// Notices when a part of Holdfast stands still for seconds: because it was stopped, gets no processor, or the machine
// was suspended. Whatever waits for that part may time out, so a failure of such a run says nothing about the system.
//
// The parts are this process, its children holdfast-disk and holdfast-command, and a driver. The watch has a thread.

#ifndef HARNESS_PROCESS_STALL_WATCH_H_
#define HARNESS_PROCESS_STALL_WATCH_H_

#include <sys/types.h>

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <thread>

namespace holdfast::process {

class StallWatch {
 public:
  // No time-out that can lead to a finding is this short.
  static constexpr std::chrono::seconds kStallMin{5};

  // `driver` is 0 if there is none.
  explicit StallWatch(pid_t driver = 0);
  ~StallWatch();
  StallWatch(const StallWatch&) = delete;
  StallWatch& operator=(const StallWatch&) = delete;

  // Returns the longest stall so far, such as "the driver stood still for 15 s", or an empty text if there was none.
  std::string Longest() const;

 private:
  using Duration = std::chrono::nanoseconds;
  struct Sign {
    uint64_t processor_ns = 0;
    Duration alive_at{};  // when it last worked, or waited of its own will
  };

  // REQUIRES for these: the mutex is held.
  void Look() const;
  void LookAt(pid_t process, const std::string& name, Duration now, std::map<pid_t, Sign>* signs) const;
  void LookAtChildren(pid_t parent, Duration now, std::map<pid_t, Sign>* signs) const;
  void Note(const std::string& name, Duration stall) const;

  const pid_t driver_;
  mutable std::mutex mutex_;
  mutable Duration looked_at_;
  mutable std::map<pid_t, Sign> signs_;
  mutable Duration longest_{};
  mutable std::string longest_of_;
  bool is_over_ = false;
  std::condition_variable over_;
  std::thread thread_;
};

}  // namespace holdfast::process

#endif  // HARNESS_PROCESS_STALL_WATCH_H_
