#include "harness/process/older_build.h"

#include <filesystem>
#include <system_error>

#include "sut/base/prng.h"

namespace holdfast::process {

bool RunsOlderBuild(uint64_t seed, uint32_t node, uint32_t incarnation) {
  constexpr uint64_t kSalt = 0x6f6c646572;
  bool is_older = (sut::Mix({seed, kSalt}) + node) % 2 == 0;
  for (uint32_t life = 2; life <= incarnation; ++life) {
    if (sut::Below(sut::Mix({seed, kSalt, node, life}), 4) > 0) is_older = !is_older;
  }
  return is_older;
}

absl::StatusOr<bool> RemoveSyncJournal(const std::string& data_dir) {
  const std::string journal = data_dir + "/.chaos";
  std::error_code error;
  const auto removed = std::filesystem::remove_all(journal, error);
  if (error) return absl::InternalError(journal + ": " + error.message());
  return removed > 0;
}

}  // namespace holdfast::process
