// These functions tell the verdict what a user's commands have done to the files of a folder.

#ifndef HARNESS_DRIVER_SANDBOX_FOLDER_CHANGES_H_
#define HARNESS_DRIVER_SANDBOX_FOLDER_CHANGES_H_

#include <sys/types.h>

#include <cstdint>
#include <filesystem>
#include <map>
#include <string>

namespace holdfast::driver {

// Returns whether it is the folder of a run, a campaign or a finding.
bool IsOfHoldfast(const std::filesystem::path& folder);

// All in a folder and below it that is no folder, by relative paths. Holdfast's own work directories, campaigns and
// findings are left out.
struct FolderListing {
  struct File {
    mode_t mode = 0;
    int64_t changed_ns = 0;
    bool operator==(const File&) const = default;
  };
  std::map<std::string, File> files;
  bool is_complete = true;  // A listing ends after 100,000 entries.
};
FolderListing ListFolder(const std::string& folder);

// Returns words such as "wrote a, b and 3 more files, and removed c", or an empty text if nothing has changed. Dates
// and other long numbers in names may become '#', so that all runs say the same.
std::string ChangesText(const FolderListing& before, const FolderListing& after);
// The same from the upper layer of an overlay.
std::string ChangesText(const FolderListing& upper);

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_SANDBOX_FOLDER_CHANGES_H_
