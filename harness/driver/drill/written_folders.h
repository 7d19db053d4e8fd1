// Chooses the folders that have to lie on Holdfast's disk, so that its faults reach the backups of a command that keeps
// them in a place of its own.
//
// What such a folder holds already is copied to the disk for each plan, so it has to be small. A rename between two of
// these folders is one between file systems, so a folder is as high up as the command is likely to work.

#ifndef HARNESS_DRIVER_DRILL_WRITTEN_FOLDERS_H_
#define HARNESS_DRIVER_DRILL_WRITTEN_FOLDERS_H_

#include <filesystem>
#include <set>
#include <string>
#include <vector>

namespace holdfast::driver {

// Returns whether the file is there, and is neither small nor a log or a cache.
bool MayBePartOfBackup(const std::filesystem::path& file);

struct WrittenFolders {
  std::set<std::string> reached = {};    // None lies in another. One may not exist yet.
  std::set<std::string> unreached = {};  // These have such files, and can't lie on the disk.
};
// `files` were written by a command, and the machine is again as it was before. The paths are absolute.
WrittenFolders FoldersOf(const std::vector<std::filesystem::path>& files, const std::filesystem::path& here);

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_DRILL_WRITTEN_FOLDERS_H_
