// The acts of a run, as the driver has reported them and as Holdfast has caused them. One thread.

#ifndef HARNESS_DRIVER_ACT_RECORD_H_
#define HARNESS_DRIVER_ACT_RECORD_H_

#include <cstdint>
#include <vector>

#include "harness/driver/driver.pb.h"

namespace holdfast::driver {

class ActRecord {
 public:
  // A longer record is given up, since no script could repeat it.
  static constexpr size_t kActsMax = 200'000;

  static int64_t NowUs();

  // `space` is that of the request, or 0.
  void OnAnswer(const Answer& answer, uint32_t space);
  // A snapshot that was asked for at `asked_us` is complete.
  void OnSnapshot(const Answer& answer, uint32_t snapshot, int64_t asked_us);
  void OnCrash(uint32_t node);
  void OnRestore(uint32_t snapshot);

  // Each snapshot has exactly one mark of each kind in it.
  Record Sorted() const;

 private:
  void Add(Act act);

  std::vector<Act> acts_;
};

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_ACT_RECORD_H_
