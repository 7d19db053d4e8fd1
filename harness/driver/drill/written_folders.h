// Chooses the folders that have to lie on Holdfast's disk, so that its faults reach the backups of a command that keeps
// them in a place of its own.
//
// Each plan copies the existing files of such a folder to the disk, so it has to be small. A rename between two of
// these folders is one between file systems, so a folder is as high up as the command moves files. Only the
// folders for temporary files, which are often file systems of their own, stay apart.

#ifndef HARNESS_DRIVER_DRILL_WRITTEN_FOLDERS_H_
#define HARNESS_DRIVER_DRILL_WRITTEN_FOLDERS_H_

#include <filesystem>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace holdfast::driver {

// Returns whether the file is there, and is neither small nor a log or a cache.
bool MayBePartOfBackup(const std::filesystem::path& file);
// The same for a small file or a link, which may say where a backup is.
bool MayPointToBackup(const std::filesystem::path& file);

// A command has written and moved these files. The paths are absolute.
struct Writes {
  std::vector<std::filesystem::path> files = {};
  std::vector<std::filesystem::path> pointers = {};             // These are reached if that is possible.
  std::vector<std::pair<std::string, std::string>> moves = {};  // as in OperationCounts
};
struct WrittenFolders {
  std::set<std::string> reached = {};    // None lies in another. One may not exist yet.
  std::set<std::string> unreached = {};  // These have such files, and can't lie on the disk.
};
// REQUIRES: the machine is again as it was before the command.
WrittenFolders FoldersOf(const Writes& writes, const std::filesystem::path& here);

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_DRILL_WRITTEN_FOLDERS_H_
