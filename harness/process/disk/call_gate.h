// The gate that an operation passes before it has any effect on a mirrored directory. It counts operations, holds the
// one that a trap names, and keeps changes waiting while the disk is frozen. mounted_disk.h has the contract.
//
// A thread can't die while it waits for a file system in user space. So the operation of a killed thread stops waiting
// and has no effect. Otherwise a killed Holdfast that waits here itself would never end, and never end this program.
//
// Thread rule: any thread. Pass must be called without a lock that other requests need.

#ifndef HARNESS_PROCESS_DISK_CALL_GATE_H_
#define HARNESS_PROCESS_DISK_CALL_GATE_H_

#include <sys/types.h>

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "harness/process/disk/calls.h"
#include "harness/process/disk/inode.h"

namespace holdfast::process::disk {

class CallGate {
 public:
  enum class Passage : uint8_t {
    kGoOn,
    kIoError,
    kRefused,  // the operation fails with EIO too, but a sync keeps hold of the dirty bytes
    kStale,    // it is answered with ESTALE, after which the kernel tries once more
  };

  // Returns quickly whether Pass has to know the operations.
  bool is_watching() const { return is_watching_; }
  bool is_counting() const { return is_counting_; }
  // Returns whether the disk is frozen or dead.
  bool is_stopped() const { return state_ != State::kRunning; }
  // Returns whether an operation waits here, or can come to wait.
  bool MayHold();

  // `inode` is what the operation reads, if it reads. A call whose process is 0 is neither counted nor held.
  Passage Pass(pid_t thread, const HeldCall& call, const InodePtr& inode);
  // The same for a change or a sync that is not counted.
  Passage PassChange(pid_t thread);

  void StartCounting();
  std::vector<CallCount> TakeCounts();
  // Returns false if a call is held, or the disk is frozen or dead. If `nth` is 0, it only removes the trap.
  bool SetTrap(const CallKind& kind, uint64_t nth);
  std::optional<HeldCall> Held();
  // Returns false if the fate is kIoError and no call is held. The caller makes the disk full.
  bool Release(CallFate fate);
  void Heal();
  void Freeze();
  // The disk is no longer dead. REQUIRES: no operation is in the gate.
  void Revive();

 private:
  enum class State : uint8_t { kRunning, kFrozen, kDead };

  struct Trap {
    CallKind kind;
    uint64_t remaining = 0;  // operations of the kind, with the one that is to be held
  };
  struct Hold {
    HeldCall call;
    InodePtr inode;
    std::optional<CallFate> fate;
  };

  void Count(const CallKind& kind);
  // Returns false if the thread was killed first.
  bool Wait(std::unique_lock<std::mutex>& lock, pid_t thread, const std::function<bool()>& is_over);
  // Gives the held call its fate, if there is one.
  void Decide(CallFate fate);

  // These are changed only under the mutex.
  std::atomic<bool> is_counting_ = false;
  std::atomic<bool> is_watching_ = false;
  std::atomic<State> state_ = State::kRunning;

  std::mutex mutex_;  // of all that follows
  std::condition_variable changed_;
  std::vector<CallCount> counts_;
  std::map<CallKind, size_t> places_;  // in counts_
  std::optional<Trap> trap_;
  std::shared_ptr<Hold> hold_;  // Invariant: it has no fate yet.
  std::set<std::pair<InodePtr, faults::DiskOperation>> unreadable_;
};

}  // namespace holdfast::process::disk

#endif  // HARNESS_PROCESS_DISK_CALL_GATE_H_
