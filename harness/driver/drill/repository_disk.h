// The folder in which a user's backups lie. Where this machine allows it, that is a disk of Holdfast's, which counts
// its operations, fails and loses its power.
//
// The kernel does not pass sync() and syncfs() on to that disk. CommandWatch catches those of the user's commands, and
// a thread of this object those of the servers, which run the archive command.
//
// Thread rule: one thread, which outlives the object.

#ifndef HARNESS_DRIVER_DRILL_REPOSITORY_DISK_H_
#define HARNESS_DRIVER_DRILL_REPOSITORY_DISK_H_

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/statusor.h"
#include "harness/driver/drill/folder_copy.h"
#include "harness/driver/host/live_system.h"
#include "harness/plan/plan.pb.h"
#include "harness/process/mounted_disk.h"

namespace holdfast::driver {

class RepositoryDisk {
 public:
  // Each of the `places`, folders of the sandbox, shows a folder of the disk that begins with a copy of its files.
  // No listing of directory() shows those. Without a model the folder is a plain one. REQUIRES: no server has run yet.
  static absl::StatusOr<std::unique_ptr<RepositoryDisk>> Open(LiveSystem* system,
                                                              std::optional<process::disk::Model> model,
                                                              std::vector<std::string> places);
  ~RepositoryDisk();
  RepositoryDisk(const RepositoryDisk&) = delete;
  RepositoryDisk& operator=(const RepositoryDisk&) = delete;

  // Every user can write to this folder.
  const std::string& directory() const { return directory_; }
  // Returns a path of the folder by which its files can be read without the disk's noticing.
  std::string real_path() const { return disk_ != nullptr ? disk_->real_path() : directory_; }
  // Returns the folder, and then the places.
  std::vector<std::string> Folders() const;
  // Returns the name under which a user knows this path of the disk.
  std::string UsersPath(const std::string& path) const;
  const char* model_name() const { return model_ == process::disk::Model::kXfs ? "XFS" : "ext4"; }
  // Returns null if the folder is a plain one, for the reason that why_plain() gives.
  const process::MountedDisk* disk() const { return disk_.get(); }
  const std::string& why_plain() const { return why_plain_; }

  // Returns the operations since the last call, as DrillSite::Period has them.
  absl::StatusOr<std::vector<plan::Drill::Call>> TakeCalls() const;
  // Writes what commands have put on the disk to a .tar.gz. Copied files that they have only read are left out.
  absl::Status Pack(const std::string& archive) const;
  // These two are those of the disk. REQUIRES: there is one, and no process uses it.
  absl::Status LosePower(uint64_t salt) const;
  absl::Status NotePaths() const;

 private:
  RepositoryDisk(std::string directory, process::disk::Model model, std::vector<std::string> places);
  absl::Status CopyPlaces(const std::string& store);
  absl::Status ShowPlaces() const;
  void HidePlaces() const;
  void RelaySyncs() const;

  const std::string directory_;
  const process::disk::Model model_;
  const std::vector<std::string> places_;
  const std::string here_;  // the working directory, which may lie in a place
  // The shapes of the copied files that no command has written since, such as the scripts. No fault waits for those.
  mutable std::set<std::string> unwritten_;
  std::vector<FolderCopy> copies_;  // of the places
  std::unique_ptr<process::MountedDisk> disk_;
  std::string why_plain_;
  std::array<int, 2> listeners_ = {-1, -1};  // a socket: servers send theirs to the second end
  std::thread relay_;
};

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_DRILL_REPOSITORY_DISK_H_
