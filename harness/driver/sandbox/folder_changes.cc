#include "harness/driver/sandbox/folder_changes.h"

#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <set>
#include <system_error>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "harness/history/utf8.h"
#include "re2/re2.h"

namespace holdfast::driver {
namespace {

namespace fs = std::filesystem;

constexpr size_t kListedEntriesMax = 100'000;
constexpr size_t kFileNamesShown = 8;
constexpr ptrdiff_t kDigitsOfADate = 4;

std::string WithoutDates(std::string name) {
  if (std::ranges::count_if(name, absl::ascii_isdigit) >= kDigitsOfADate) {
    static const RE2 kNumber("[0-9]+", RE2::Latin1);
    RE2::GlobalReplace(&name, kNumber, "#");
  }
  return name;
}

std::string FileNames(const std::set<std::string>& names) {
  std::vector<std::string> shown(names.begin(), names.end());
  shown.resize(std::min(shown.size(), kFileNamesShown));
  return history::ReadableText(absl::StrJoin(shown, ", ")) +
         (shown.size() < names.size() ? absl::StrCat(" and ", names.size() - shown.size(), " more") : "");
}

std::string WrittenAndRemoved(const std::set<std::string>& written, const std::set<std::string>& removed) {
  return absl::StrCat(written.empty() ? "" : "wrote " + FileNames(written),
                      written.empty() || removed.empty() ? "" : ", and ",
                      removed.empty() ? "" : "removed " + FileNames(removed));
}

}  // namespace

// The disks in the work directory of another run may hang on purpose.
bool IsOfHoldfast(const fs::path& folder) {
  std::error_code error;
  const std::string name = folder.filename();
  return (name.starts_with("holdfast-") && fs::exists(folder / "driver.log", error)) ||
         fs::exists(folder / "campaign.json", error) || fs::exists(folder / "verdict.json", error);
}

FolderListing ListFolder(const std::string& folder) {
  FolderListing listing;
  std::error_code error;
  size_t entries = 0;
  for (fs::recursive_directory_iterator it(folder, fs::directory_options::skip_permission_denied, error);
       !error && it != fs::end(it); it.increment(error)) {
    listing.is_complete = ++entries <= kListedEntriesMax;
    if (!listing.is_complete) break;
    struct stat info {};
    if (lstat(it->path().c_str(), &info) != 0 || (S_ISDIR(info.st_mode) && IsOfHoldfast(it->path()))) {
      it.disable_recursion_pending();
    } else if (!S_ISDIR(info.st_mode)) {
      listing.files[it->path().lexically_relative(folder)] = {
          info.st_mode, info.st_ctim.tv_sec * 1'000'000'000 + info.st_ctim.tv_nsec};
    }
  }
  return listing;
}

std::string ChangesText(const FolderListing& before, const FolderListing& after) {
  if (!before.is_complete || !after.is_complete) return "may have changed any of its files, which are too many to list";
  std::set<std::string> written, removed;
  for (const auto& [path, file] : after.files) {
    const auto old = before.files.find(path);
    if (old == before.files.end() || old->second != file) written.insert(WithoutDates(path));
  }
  for (const auto& [path, file] : before.files) {
    if (!after.files.contains(path)) removed.insert(path);
  }
  return WrittenAndRemoved(written, removed);
}

std::string ChangesText(const FolderListing& upper) {
  std::set<std::string> written, removed;
  for (const auto& [path, file] : upper.files) {
    // An overlay notes what was removed as a character device.
    S_ISCHR(file.mode) ? removed.insert(path) : written.insert(WithoutDates(path));
  }
  return WrittenAndRemoved(written, removed);
}

}  // namespace holdfast::driver
