// The changes of names (create, link, unlink, rename, mkdir, rmdir) of a mirrored directory that a loss of power might
// undo.
//
// Fault model of ext4. Names reach the disk in the order in which they changed, so that a loss of power leaves the
// names of some moment since the last sync. A sync of any file or directory that has changed brings all earlier changes
// to the disk. So do 30 seconds. The data of a file that was renamed over another, or closed after it had been emptied,
// reach the disk together with that change. POSIX promises none of it; the simulator's model is in
// faults/name_changes.h.
//
// What is removed or replaced moves to a directory of its own, from which it can come back until its removal is
// durable. Thread rule: the owner locks. Methods that return an int return 0 or an errno.

#ifndef HARNESS_PROCESS_DISK_UNSYNCED_NAMES_H_
#define HARNESS_PROCESS_DISK_UNSYNCED_NAMES_H_

#include <chrono>
#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "faults/name_changes.h"
#include "harness/process/disk/inode.h"
#include "harness/process/disk/model.h"

namespace holdfast::process::disk {

class UnsyncedNames {
 public:
  struct Place {
    InodePtr directory;
    std::string name;
  };

  // `removed` is an open directory on the same file system. It is empty, and outlives the object.
  UnsyncedNames(Model model, int removed) : model_(model), removed_(removed) {}
  UnsyncedNames(const UnsyncedNames&) = delete;
  UnsyncedNames& operator=(const UnsyncedNames&) = delete;

  // `what` has got the name.
  void NoteAdded(const Place& place, const InodePtr& what);
  // `what` has that name.
  int Remove(const Place& place, const InodePtr& what);
  // `replaced` has the target's name; null: nothing has.
  int Rename(const Place& source, const Place& target, const InodePtr& moved, const InodePtr& replaced);
  int Exchange(const Place& source, const Place& target);
  // The file was emptied, perhaps written again, and closed.
  void NoteReplaced(const InodePtr& inode);

  // This file or directory has changed, so that a sync of it has something to do.
  void Touch(Inode* inode) const { inode->changed_in = transaction_; }
  // A sync of it succeeded.
  void Sync(const Inode& inode);
  void SyncAll();
  // Afterwards all names that are left are durable.
  int LosePower(uint64_t draw);

 private:
  using Clock = std::chrono::steady_clock;
  struct Change : faults::NameChange<Inode, bool> {
    InodePtr flushed;  // on ext4 its data are durable with the change
    InodePtr removed;  // it lies in the directory of removed things, with the change's identity as its name
    Clock::time_point time = Clock::now();
  };

  Change NewChange(std::vector<Change::Entry> entries);
  void Note(Change change);
  int MoveAway(const Place& place, const InodePtr& what, Change* change) const;
  int Undo(const Change& change) const;
  void MakeDurable(const Change& change) const;
  // Takes the marked changes out of the journal.
  void MakeDurable(const std::vector<bool>& taken);

  const Model model_;
  const int removed_;
  uint64_t last_identity_ = 0;
  uint64_t transaction_ = 1;  // grows with every sync
  std::deque<Change> changes_;
};

}  // namespace holdfast::process::disk

#endif  // HARNESS_PROCESS_DISK_UNSYNCED_NAMES_H_
