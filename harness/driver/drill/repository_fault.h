// One fault that waits at an operation on the repository, whoever makes it: a user's command, or the archiver.
//
// Fault model. FULL_DISK and LAST_WRITE fill the disk for a second or two, so that programs which wait for room go on,
// or with `stays_full` until the command ends. SERVER_DISK_FULL fills the disk of a server for that short time.
// IO_ERROR fails the operation, and a file that could not be read stays so until the action ends. KILL kills the
// caller, or else the whole command. POWER stops all commands and servers at one instant, kills them, and takes from
// the repository what was not synced; the servers' own files lose nothing, but what was made in /run and /dev/shm
// meanwhile is gone. These two come either before or right after an operation that changes a name. PAUSE, TWICE, EXPIRY
// and CHANGES stop the command for a while, after the operation or before the opening of a file.
//
// Thread rule: that of LiveSystem.

#ifndef HARNESS_DRIVER_DRILL_REPOSITORY_FAULT_H_
#define HARNESS_DRIVER_DRILL_REPOSITORY_FAULT_H_

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>

#include "harness/cluster/strike.h"
#include "harness/driver/drill/repository_disk.h"
#include "harness/driver/host/live_system.h"
#include "harness/driver/sandbox/volatile_files.h"
#include "harness/plan/plan.pb.h"

namespace holdfast::driver {

class RepositoryFault {
 public:
  struct Options {
    plan::Drill::Fault fault = plan::Drill::NO_FAULT;
    plan::Drill::Action action = plan::Drill::BACKUP;
    std::optional<plan::Drill::Call> call = {};  // nullopt: nothing waits
    uint64_t salt = 0;
    const process::MountedDisk* disk = nullptr;         // null: that of the repository
    std::function<absl::Status()> meanwhile = nullptr;  // runs while the command stands still
    std::function<void()> before_power_loss = nullptr;  // may be null
  };
  // The system, the repository and the disk outlive the object. Nothing waits where there is no disk.
  RepositoryFault(LiveSystem* system, const RepositoryDisk* repository, Options options);

  // Strikes if the operation has come. Never waits for it.
  void Poll();
  // Ends the fault. Returns the first error of Holdfast's own side.
  absl::Status End();
  // Cuts the power now. REQUIRES: the repository has a disk.
  void CutPower(process::CallFate held = process::CallFate::kDiskDead);
  // Stops the command while `meanwhile` runs.
  void StandStill();

  const Options& options() const { return options_; }
  const std::optional<Strike>& strike() const { return strike_; }
  bool has_cut_power() const { return has_cut_power_; }

 private:
  using Clock = std::chrono::steady_clock;
  void StrikeAt(const process::HeldCall& held);
  void KillCommand(pid_t caller);

  LiveSystem* const system_;
  const RepositoryDisk* const repository_;
  const Options options_;
  const process::MountedDisk* const disk_;
  std::optional<VolatileFiles> volatile_files_;  // of POWER in a sandbox
  absl::Status status_;
  bool is_waiting_ = false;
  std::optional<Clock::time_point> heal_at_;
  std::optional<Strike> strike_;
  bool has_cut_power_ = false;
};

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_DRILL_REPOSITORY_FAULT_H_
