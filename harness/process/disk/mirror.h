// A file system in user space (FUSE) that shows a real directory in its own place, passes everything on to it, and
// knows what was synced. What a loss of power may take is said in journal.h. Its operations
// can also fail (armed_faults.h), and be counted and held (call_gate.h).
//
// Syncs are noted, not made: they are of use only against the loss of power that is played here. Owners, modes, times
// and extended attributes are durable at once. sync(), syncfs() and sync_file_range() do not reach it, but see
// whole_sync.h.
//
// Thread rule: Mount, LosePower and the destructor belong to one thread; requests of the kernel come on others.

#ifndef HARNESS_PROCESS_DISK_MIRROR_H_
#define HARNESS_PROCESS_DISK_MIRROR_H_

#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <unordered_map>

#include "harness/process/disk/armed_faults.h"
#include "harness/process/disk/call_gate.h"
#include "harness/process/disk/inode.h"
#include "harness/process/disk/journal.h"

struct fuse_session;

namespace holdfast::process::disk {

class Mirror {
 public:
  // `directory` is mirrored in its own place. `removed`, an empty directory on the same file system, takes what may
  // come back. Throws std::system_error if they can't be used.
  Mirror(Model model, const std::string& directory, const std::string& removed);
  ~Mirror();  // Unmounts. The directory stays as it is.
  Mirror(const Mirror&) = delete;
  Mirror& operator=(const Mirror&) = delete;

  // Returns false, after a line on stderr that says why, if it can't be mounted.
  bool Mount();
  // All that was written is durable from now on.
  void SyncAll();
  // The power is about to go: no sync of unsynced data ends any more. Returns when one has begun, or after a moment.
  // Syncs take no time here, so that the power would hardly ever go during one otherwise, as it does with a real disk
  // under load.
  void HoldSyncs();
  // The syncs that are held fail, since a process can't die while it waits for a file system in user space.
  void FailHeldSyncs();
  // Ends all use of the files, takes away what a loss of power would, and mounts again. False: it failed.
  bool LosePower(uint64_t salt);
  // Mounts again, so that the kernel remembers no name, and notes from then on what is looked up and listed. False: it
  // failed.
  bool NotePaths();
  // Returns what was noted, and ends the noting.
  PathsSeen TakePaths();
  // Listings of the top directory leave out this name, which can still be used.
  void Unlist(const std::string& name);

  ArmedFaults& armed() { return armed_; }
  CallGate& gate() { return gate_; }
  // These do what the gate's methods do, and see to the full disk and the kernel's cache.
  bool SetTrap(const CallKind& kind, uint64_t nth);
  bool Release(CallFate fate);
  void Heal();
  // The kernel forgets the content of all files, so that reads come here again. Nothing happens while the gate may hold
  // an operation, since the kernel would wait for its pages.
  void DropCache();

 private:
  friend class Requests;

  struct Known {
    InodePtr inode;
    uint64_t lookups = 0;
  };

  enum class Syncs : uint8_t { kPass, kHeld, kFail };

  // A request is about an inode, as the kernel numbers it, or about a name in that directory.
  struct Subject {
    uint64_t node = 0;
    const char* name = nullptr;
  };
  // What an operation asks of the disk, as in DiskFaultSet::Operation.
  struct Demand {
    faults::DiskOperation operation = faults::DiskOperation::kAny;
    bool needs_room = true;
    bool has_data = true;
  };
  // Takes an operation through the gate. `offset` and `is_short` are as in HeldCall.
  CallGate::Passage Admit(pid_t thread, faults::DiskOperation operation, Subject subject, uint64_t offset = 0,
                          bool is_short = false);
  // Returns the path below the mount. REQUIRES: the mutex is held.
  std::string PathOf(const Inode& inode, const char* name) const;
  // Returns the fault that an operation of this thread meets. A latency is waited for, and not returned.
  std::optional<faults::DiskFaultSet::Strike> Meet(pid_t thread, Demand demand, Subject subject, Subject target);
  // Returns whether a sync of the file succeeds. It waits while syncs are held.
  bool MaySync(const Inode& inode);
  void Unmount();
  // The inode that an open file (O_PATH), which it takes over, stands for.
  InodePtr InodeOf(int file, uint64_t number);
  InodePtr RootOf(int file);
  InodePtr Find(uint64_t node);  // As the kernel names it.
  void Forget(uint64_t node, uint64_t lookups);

  const Model model_;
  const std::string directory_;
  const int removed_;
  fuse_session* session_ = nullptr;
  std::thread loop_;

  std::mutex mutex_;                                           // of all that follows
  std::unordered_map<uint64_t, Known> known_;                  // to the kernel
  std::unordered_map<uint64_t, std::weak_ptr<Inode>> inodes_;  // by number, those that somebody still holds
  // The open files and directories, by address. The kernel releases none that are open when the disk is unmounted.
  std::unordered_map<uint64_t, std::shared_ptr<void>> handles_;
  Journal journal_;
  std::optional<PathsSeen> paths_;
  std::set<std::string> unlisted_;
  std::set<InodePtr> failed_late_;  // A close has failed, and no sync has reported that yet.
  Syncs syncs_ = Syncs::kPass;
  bool has_held_sync_ = false;
  std::condition_variable syncs_changed_;

  const InodePtr root_;
  ArmedFaults armed_;
  CallGate gate_;
  std::optional<uint64_t> filling_;  // the armed fault of CallFate::kDiskFull
};

}  // namespace holdfast::process::disk

#endif  // HARNESS_PROCESS_DISK_MIRROR_H_
