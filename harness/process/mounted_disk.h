// A directory that can fail and lose its power: the mount that the program holdfast-disk makes, seen from the process
// that tests a database in it.
//
// Contract: the program and its mount end with this process. If the program is killed, the run's guard
// (harness/driver/host/run_guard.h) unmounts. Thread rule: one thread, which outlives the object.

#ifndef HARNESS_PROCESS_MOUNTED_DISK_H_
#define HARNESS_PROCESS_MOUNTED_DISK_H_

#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "faults/disk_fault.h"
#include "faults/disk_rot.h"
#include "harness/process/disk/calls.h"
#include "harness/process/disk/model.h"
#include "harness/process/node_process.h"

namespace holdfast::process {

class MountedDisk {
 public:
  struct Options {
    std::string disk_binary;  // the program holdfast-disk
    disk::Model model = disk::Model::kExt4;
    std::string mark = {};  // in the environment of every process of the run; may be empty
    // See harness/process/disk/armed_faults.h.
    std::vector<std::pair<faults::PathClass, std::string>> patterns = {};
    std::vector<pid_t> spared = {};
    // TakeCounts works. The kernel then forgets the content of a file whenever it is opened, so that reads are counted.
    bool counts_calls = false;
  };
  // Not ok: this machine or this user can't mount file systems of their own; the message says why.
  static absl::Status Possible();
  // The directory exists, and what is in it stays visible. The program's log is DIRECTORY.disk.log.
  static absl::StatusOr<std::unique_ptr<MountedDisk>> Mount(const std::string& directory, const Options& options);
  ~MountedDisk();  // Unmounts. The directory keeps its content.
  MountedDisk(const MountedDisk&) = delete;
  MountedDisk& operator=(const MountedDisk&) = delete;

  // Returns a path of the directory below the mount, for reading and linking its files.
  std::string real_path() const { return "/proc/self/fd/" + std::to_string(real_); }

  // Everything in the directory is durable now.
  absl::Status Sync() const { return Ask("sync").status(); }
  // Waits a moment for a sync to begin, and calls `kill` before it ends. `kill` sends its signals and does not wait.
  // REQUIRES: LosePower follows.
  absl::Status InterruptSync(const std::function<void()>& kill) const;
  // Takes away what was not synced, or a part of it that `salt` chooses. REQUIRES: no process uses the directory.
  // Afterwards the disk is healed, and neither frozen nor dead.
  absl::Status LosePower(uint64_t salt) const { return Ask("lose-power", salt).status(); }

  // Returns the id of the fault, which outlives losses of power.
  absl::StatusOr<uint64_t> Arm(const faults::DiskFault& fault) const { return Ask("arm", 0, ToText(fault)); }
  absl::Status Disarm(uint64_t id) const { return Ask("disarm", id).status(); }
  absl::Status SetLogLatency(uint64_t latency_us) const { return Ask("log-latency", latency_us).status(); }
  // Listings of the top directory leave out this name, which can still be used.
  absl::Status Unlist(const std::string& name) const { return Ask("unlist", 0, name).status(); }
  // Returns the number of flipped bits.
  absl::StatusOr<uint64_t> Rot(const faults::DiskRot& rot, uint64_t salt) const {
    return Ask("rot", salt, ToText(rot));
  }
  // Returns the number of operations that have met this effect.
  absl::StatusOr<uint64_t> Struck(faults::DiskEffect effect) const {
    return Ask("struck", static_cast<uint64_t>(effect));
  }

  // Returns the operations since the last call, in the order in which their kinds first occurred. Those of spared
  // processes are neither counted nor held, and nor are the kernel's own writes of mapped pages.
  // REQUIRES: Options::counts_calls.
  absl::StatusOr<std::vector<CallCount>> TakeCounts() const;
  // The nth operation from now that matches the kind, counted from 1, is held before it has any effect. The trap
  // springs once, and replaces one that has not sprung. A trap on reads or opens drops the kernel's cache first.
  // REQUIRES: no call is held, and the disk is neither frozen nor dead.
  absl::Status SetTrap(const CallKind& kind, uint64_t nth) const;
  // Never waits. Other operations go on while one is held, unless they need the kernel's lock of the same file or
  // directory. If the caller is killed, its operation soon ends without effect, but counts as held until Release.
  absl::StatusOr<std::optional<HeldCall>> Held() const;
  // Only kIoError needs a held call.
  absl::Status Release(CallFate fate) const;
  // Removes the trap, lets a held call go on, and ends kDiskFull and a lasting read error.
  absl::Status Heal() const { return Ask("heal").status(); }
  // From now on every operation that would change or sync anything waits, until Release(kDiskDead) or until its caller
  // is killed.
  absl::Status Freeze() const { return Ask("freeze").status(); }

  // Mounts the disk again, and notes from then on which paths programs look at. REQUIRES: no process uses the
  // directory.
  absl::Status NotePaths() const { return Ask("note-paths").status(); }
  // Returns those paths, and ends the noting.
  absl::StatusOr<PathsSeen> TakePaths() const;

  // Not ok: the program has ended, and the directory can't be used.
  absl::Status Health() const;

 private:
  MountedDisk(std::string directory, int line);
  // These return the number of the answer. `details` takes its text.
  absl::StatusOr<uint64_t> Ask(const char* command, uint64_t number = 0, const std::string& text = "",
                               std::string* details = nullptr) const;
  absl::StatusOr<uint64_t> ReadAnswer(std::string* details = nullptr) const;
  absl::Status Failure() const;

  const std::string directory_;
  const int real_;
  const int line_;  // the program's standard input and output
  std::unique_ptr<NodeProcess> program_;
  bool counts_calls_ = false;
};

}  // namespace holdfast::process

#endif  // HARNESS_PROCESS_MOUNTED_DISK_H_
