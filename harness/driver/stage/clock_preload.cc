// holdfast-clock.so gives the clock of night_clock.h to the programs with which scripts ask for dates and ages.
//
// All others keep the real clock. The tools of a database compute deadlines from it, and those that only copy the times
// of files are right either way.

#include <dlfcn.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <unistd.h>

#include <array>
#include <bit>
#include <cstdarg>
#include <cstdlib>
#include <ctime>

#include "harness/driver/stage/night_clock.h"

namespace holdfast::driver {
namespace {

constexpr char kShiftedPrograms[] =
    "*/@(date|find|stat|ls|touch|test|sh|bash|dash|zsh|ksh*|busybox|perl*|python*|php*|ruby*|?awk|awk|logrotate|"
    "node|nodejs|tmpreaper|tmpwatch)";
constexpr int64_t kSecondsMax = INT64_MAX / kSecondNs / 2;

std::array<Night, 1024> stored_nights;
std::span<const Night> own_nights;  // empty: this program has the real clock

[[gnu::constructor]] void ReadNights() {
  char* text = std::getenv(kNightsVariable);
  std::array<char, 4096> program{};
  if (text == nullptr || readlink("/proc/self/exe", program.data(), program.size() - 1) < 0 ||
      fnmatch(kShiftedPrograms, program.data(), FNM_EXTMATCH) != 0) {
    return;
  }
  size_t count = 0;
  while (*text != '\0' && count < stored_nights.size()) {
    stored_nights[count++] = {std::strtoll(text, &text, 10), std::strtoll(text, &text, 10)};
  }
  own_nights = {stored_nights.data(), count};
}

template <typename Time>
void Shift(Time* time, decltype(&ScriptTime) convert = ScriptTime) {
  // UTIME_NOW and UTIME_OMIT are larger than any fraction of a second.
  if (own_nights.empty() || time->tv_nsec >= kSecondNs || time->tv_sec <= 0 || time->tv_sec > kSecondsMax) return;
  const int64_t ns = std::max<int64_t>(0, convert(own_nights, time->tv_sec * kSecondNs + time->tv_nsec));
  time->tv_sec = ns / kSecondNs;
  time->tv_nsec = ns % kSecondNs;
}

// Returns the function of the C library that `Own` replaces.
template <auto Own>
auto Original(const char* name) {
  static const auto original = reinterpret_cast<decltype(Own)>(dlsym(RTLD_NEXT, name));
  return original;
}

template <typename Info>
int WithShiftedTimes(int result, Info* info) {
  if (result != 0) return result;
  for (timespec* time : {&info->st_atim, &info->st_mtim, &info->st_ctim}) Shift(time);
  return 0;
}

std::array<timespec, 2> RealTimes(const timespec* times) {
  if (times == nullptr) return {timespec{0, UTIME_NOW}, timespec{0, UTIME_NOW}};
  std::array<timespec, 2> real = {times[0], times[1]};
  for (timespec& time : real) Shift(&time, RealTime);
  return real;
}

}  // namespace
}  // namespace holdfast::driver

using holdfast::driver::Original;
using holdfast::driver::RealTimes;
using holdfast::driver::Shift;
using holdfast::driver::WithShiftedTimes;

int clock_gettime(clockid_t clock, timespec* now) noexcept {
  const int result = Original<clock_gettime>(__func__)(clock, now);
  if (result == 0 && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE)) Shift(now);
  return result;
}

int gettimeofday(timeval* now, void* zone) noexcept {
  const int result = Original<gettimeofday>(__func__)(now, zone);
  timespec exact{now->tv_sec, now->tv_usec * 1'000};
  Shift(&exact);
  *now = {exact.tv_sec, exact.tv_nsec / 1'000};
  return result;
}

time_t time(time_t* copy) noexcept {
  timespec now{};
  clock_gettime(CLOCK_REALTIME, &now);
  if (copy != nullptr) *copy = now.tv_sec;
  return now.tv_sec;
}

int fstatat(int folder, const char* path, struct stat* info, int flags) noexcept {
  return WithShiftedTimes(Original<fstatat>(__func__)(folder, path, info, flags), info);
}
int fstatat64(int folder, const char* path, struct stat64* info, int flags) noexcept {
  return WithShiftedTimes(Original<fstatat64>(__func__)(folder, path, info, flags), info);
}
int fstat(int file, struct stat* info) noexcept {
  return WithShiftedTimes(Original<fstat>(__func__)(file, info), info);
}
int fstat64(int file, struct stat64* info) noexcept {
  return WithShiftedTimes(Original<fstat64>(__func__)(file, info), info);
}
int stat(const char* path, struct stat* info) noexcept { return fstatat(AT_FDCWD, path, info, 0); }
int stat64(const char* path, struct stat64* info) noexcept { return fstatat64(AT_FDCWD, path, info, 0); }
int lstat(const char* path, struct stat* info) noexcept { return fstatat(AT_FDCWD, path, info, AT_SYMLINK_NOFOLLOW); }
int lstat64(const char* path, struct stat64* info) noexcept {
  return fstatat64(AT_FDCWD, path, info, AT_SYMLINK_NOFOLLOW);
}

int statx(int folder, const char* path, int flags, unsigned wanted, struct statx* info) noexcept {
  const int result = Original<statx>(__func__)(folder, path, flags, wanted, info);
  if (result != 0) return result;
  // Holdfast's disk has no times of birth. A backup is written once, so its last write can stand for that.
  info->stx_btime = info->stx_mtime;
  info->stx_mask |= STATX_BTIME;
  for (auto* time : {&info->stx_atime, &info->stx_btime, &info->stx_ctime, &info->stx_mtime}) Shift(time);
  return 0;
}

// Node.js asks for the times of files in this way. Like the C library, this passes on six arguments, whatever the call.
long syscall(long number, ...) noexcept {
  va_list list;
  va_start(list, number);
  std::array<long, 6> words{};
  for (long& word : words) word = va_arg(list, long);
  va_end(list);
  if (number == SYS_statx) {
    return statx(static_cast<int>(words[0]), std::bit_cast<const char*>(words[1]), static_cast<int>(words[2]),
                 static_cast<unsigned>(words[3]), std::bit_cast<struct statx*>(words[4]));
  }
  return Original<syscall>(__func__)(number, words[0], words[1], words[2], words[3], words[4], words[5]);
}

int utimensat(int folder, const char* path, const timespec times[2], int flags) noexcept {
  return Original<utimensat>(__func__)(folder, path, RealTimes(times).data(), flags);
}
int futimens(int file, const timespec times[2]) noexcept {
  return Original<futimens>(__func__)(file, RealTimes(times).data());
}
