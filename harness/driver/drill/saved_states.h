// States of all files that a user's procedure can change: those of the servers, of the repository, of the sandbox, and
// what its commands have made in the work directory. Going back to one is much faster than making it again.
//
// Thread rule: that of LiveSystem.

#ifndef HARNESS_DRIVER_DRILL_SAVED_STATES_H_
#define HARNESS_DRIVER_DRILL_SAVED_STATES_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "harness/driver/drill/folder_copy.h"
#include "harness/driver/drill/repository_disk.h"
#include "harness/driver/host/live_system.h"
#include "harness/driver/sandbox/file_checkpoint.h"

namespace holdfast::driver {

class SavedStates {
 public:
  // `own_names` are the entries of the work directory that belong to the procedure. The files of each server lie in
  // the folder that has the path of its directory and `suffix`. All outlive the object. REQUIRES: there is a sandbox.
  SavedStates(LiveSystem* system, const RepositoryDisk* repository, const std::set<std::string>* own_names,
              std::string suffix);

  // Returns the number of the new state. REQUIRES, as does Return: no server and no command runs.
  absl::StatusOr<uint32_t> Save();
  // All of the repository is durable afterwards.
  absl::Status Return(uint32_t state) const;
  // Returns how all but the servers' files differ from the state.
  std::vector<check::FileChange> Changes(uint32_t state) const;

 private:
  struct State {
    std::vector<FolderCopy> servers;
    FolderCopy repository;
    FolderCopy work_directory;
    FileCheckpoint machine;
  };

  LiveSystem* const system_;
  const RepositoryDisk* const repository_;
  const std::set<std::string>* const own_names_;
  const std::string suffix_;
  std::vector<State> states_;
};

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_DRILL_SAVED_STATES_H_
