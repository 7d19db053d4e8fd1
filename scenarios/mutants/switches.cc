#include "scenarios/mutants/switches.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cstdint>
#include <cstdlib>
#include <span>

#include "sut/base/check.h"

namespace holdfast::mutants {
namespace {

// hunt.py has the same two bits.
constexpr uint8_t kOn = 1;
constexpr uint8_t kReached = 2;

std::span<uint8_t> MapSwitches() {
  const char* path = std::getenv("HOLDFAST_SWITCHES");
  if (path == nullptr) return {};
  const int file = open(path, O_RDWR | O_CLOEXEC);
  const auto size = static_cast<size_t>(lseek(file, 0, SEEK_END));
  void* bytes = mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  SUT_CHECK(bytes != MAP_FAILED, "the file that HOLDFAST_SWITCHES names can't be used");
  close(file);
  return {static_cast<uint8_t*>(bytes), size};
}

}  // namespace

bool IsOn(int site) {
  static const std::span<uint8_t> kSwitches = MapSwitches();
  if (static_cast<size_t>(site) >= kSwitches.size()) return false;
  kSwitches[site] |= kReached;
  return (kSwitches[site] & kOn) != 0;
}

}  // namespace holdfast::mutants
