// Remembers restores by what they have read, so that one whose result is certain need not be run.
//
// All changes count from one saved state. A restore can have seen a change on the repository only if it has looked up
// its path, or listed its folder. If it was right, it is right in every state that looks the same to it. New names that
// it has only listed are compared by their shapes, since their numbers and ids differ from run to run. Changes outside
// the repository always count as seen. One thread.

#ifndef HARNESS_CHECK_BACKUPS_RESTORE_MEMORY_H_
#define HARNESS_CHECK_BACKUPS_RESTORE_MEMORY_H_

#include <map>
#include <set>
#include <string>
#include <vector>

namespace holdfast::check {

struct FileChange {
  enum class Kind : unsigned char { kAdded, kChanged, kRemoved };
  Kind kind = Kind::kAdded;
  std::string path;          // below the repository, or else absolute
  std::string shape = {};    // the path without what varies from run to run
  std::string content = {};  // a fingerprint
  // The server's archiver adds such files during every backup. They are judged where the archiver meets a fault.
  bool is_archived_log = false;
};

// Paths below the repository, which is "." itself.
struct FilesRead {
  std::set<std::string> looked_up;
  std::set<std::string> listed;
};

class RestoreMemory {
 public:
  // A restore of the target, which began after these changes, was right.
  void Add(const std::string& target, const std::vector<FileChange>& changes, FilesRead read);
  bool IsKnownToBeRight(const std::string& target, const std::vector<FileChange>& changes) const;

 private:
  struct Restore {
    FilesRead read;
    std::set<std::string> seen;
  };
  std::map<std::string, std::vector<Restore>> restores_;  // by target
};

}  // namespace holdfast::check

#endif  // HARNESS_CHECK_BACKUPS_RESTORE_MEMORY_H_
