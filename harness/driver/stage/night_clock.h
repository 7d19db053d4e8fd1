// The clock of a script on a stage. Each backup begins a new *night* at 02:00 UTC, and the clock leaps there.
//
// The same function turns the present time and the times of files into the script's time, so that names with dates and
// ages of files always agree, and no file has to be touched. libfaketime has one offset for all times, so under it
// the ctime of a file would never age. The nights lie in the past: whatever carries a real time, such as an object of
// S3, looks new, and is not deleted too early.
//
// A library that is preloaded into other programs uses this, so it allocates nothing.

#ifndef HARNESS_DRIVER_STAGE_NIGHT_CLOCK_H_
#define HARNESS_DRIVER_STAGE_NIGHT_CLOCK_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>

namespace holdfast::driver {

// Its value has both numbers of each night, with blanks between all of them.
inline constexpr char kNightsVariable[] = "HOLDFAST_NIGHTS";
inline constexpr int64_t kSecondNs = 1'000'000'000;
inline constexpr int64_t kDayNs = 86'400 * kSecondNs;
// Tuesday, 25 April 2023. A fixed day gives the same list of faults whenever it runs, and this week ends a month.
inline constexpr int64_t kFirstNightNs = 1'682'388'000 * kSecondNs;

// When a night has begun, on both clocks.
struct Night {
  int64_t real_ns = 0;
  int64_t script_ns = 0;
};

// REQUIRES, as does RealTime: there is a night, and they are in their order.
inline int64_t ScriptTime(std::span<const Night> nights, int64_t real_ns) {
  size_t i = nights.size() - 1;
  while (i > 0 && nights[i].real_ns > real_ns) --i;
  return nights[i].script_ns + (real_ns - nights[i].real_ns);
}

// A time over which the clock has leapt becomes the last moment before the leap.
inline int64_t RealTime(std::span<const Night> nights, int64_t script_ns) {
  size_t i = nights.size() - 1;
  while (i > 0 && nights[i].script_ns > script_ns) --i;
  const int64_t real_ns = nights[i].real_ns + (script_ns - nights[i].script_ns);
  return i + 1 < nights.size() ? std::min(real_ns, nights[i + 1].real_ns - 1) : real_ns;
}

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_STAGE_NIGHT_CLOCK_H_
