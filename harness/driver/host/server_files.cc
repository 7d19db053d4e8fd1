#include "harness/driver/host/server_files.h"

#include <sys/stat.h>

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <system_error>
#include <vector>

#include "harness/driver/host/programs.h"

namespace holdfast::driver {
namespace {

absl::Status CopyWholeFolder(const std::string& folder, const std::string& target) {
  constexpr int64_t kCopyMsMax = 600'000;
  return RunProgramWell({.binary = "cp", .arguments = {"-aT", folder, target}, .log_file = ""}, "", kCopyMsMax);
}

}  // namespace

absl::Status WriteImage(SystemNodes* nodes, const std::string& folder, const std::string& target) {
  namespace fs = std::filesystem;
  std::error_code error;
  const std::string real = fs::canonical(folder, error);
  const auto place = std::ranges::find_if(nodes->places(), [&](const Place& one) {
    return (real + "/").starts_with(fs::canonical(one.dir(), error).string() + "/");
  });
  if (place == nodes->places().end() || !fs::is_directory(real, error)) {
    return absl::InvalidArgumentError(folder + ": a folder in $HOLDFAST_DIR is wanted");
  }
  fs::remove_all(target, error);
  nodes->Pause(place->n());
  absl::Status copied = CopyWholeFolder(real, target);
  nodes->Resume(place->n());
  return copied;
}

absl::Status CopyImage(const std::string& image, const std::string& target) {
  namespace fs = std::filesystem;
  if (absl::Status copied = CopyWholeFolder(image, target); !copied.ok()) return copied;
  const std::string old_run = fs::path(image).parent_path() / "";
  std::error_code error;
  std::vector<fs::path> links;
  for (const fs::directory_entry& entry : fs::recursive_directory_iterator(target, error)) {
    if (entry.is_symlink(error)) links.push_back(entry.path());
  }
  for (auto link = links.begin(); link != links.end() && !error; ++link) {
    const std::string old = fs::read_symlink(*link, error);
    if (!old.starts_with(old_run) || !fs::remove(*link, error)) continue;
    fs::create_symlink(fs::path(target).parent_path() / old.substr(old_run.size()), *link, error);
  }
  return error ? absl::UnavailableError(target + ": " + error.message()) : absl::OkStatus();
}

absl::Status ExchangeFiles(SystemNodes* nodes, const std::string& suffix) {
  namespace fs = std::filesystem;
  for (const Place& place : nodes->places()) {
    nodes->Kill(place.n());
    const std::string other = place.dir() + suffix;
    const std::string between = place.dir() + ".moving";
    mkdir(other.c_str(), S_IRWXU);
    std::error_code error;
    fs::rename(place.dir(), between, error);
    if (!error) fs::rename(other, place.dir(), error);
    if (!error) fs::rename(between, other, error);
    if (error) return absl::UnavailableError(other + ": " + error.message());
  }
  return absl::OkStatus();
}

}  // namespace holdfast::driver
