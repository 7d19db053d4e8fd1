#include "harness/driver/sandbox/volatile_files.h"

#include <system_error>

#include "absl/strings/str_cat.h"

namespace holdfast::driver {

namespace fs = std::filesystem;

VolatileFiles::VolatileFiles(int memory) : memory_(absl::StrCat("/proc/self/fd/", memory)), kept_(List()) {}

VolatileFiles::Listing VolatileFiles::List() const {
  Listing paths;
  for (const char* folder : {"run", "dev/shm"}) {
    std::error_code error;
    if (fs::is_symlink(memory_ / folder, error)) continue;
    for (fs::recursive_directory_iterator it(memory_ / folder, fs::directory_options::skip_permission_denied, error);
         !error && it != fs::end(it); it.increment(error)) {
      if (it->path() == memory_ / "run/holdfast") {
        it.disable_recursion_pending();
      } else {
        std::error_code gone;
        const bool is_file = fs::is_regular_file(it->symlink_status(gone));
        paths[it->path()] = is_file ? it->last_write_time(gone) : fs::file_time_type();
      }
    }
  }
  return paths;
}

absl::Status VolatileFiles::Lose() const {
  for (const auto& [path, written] : List()) {
    std::error_code error;
    if (!kept_.contains(path) || kept_.at(path) != written) fs::remove_all(path, error);
    if (!error) continue;
    return absl::UnavailableError(
        absl::StrCat("the sandbox can't remove /", path.lexically_relative(memory_).string(), ": ", error.message()));
  }
  return absl::OkStatus();
}

}  // namespace holdfast::driver
