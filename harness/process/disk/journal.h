// All that a loss of power might take from a mirrored directory: changes of names, and of the data of its files.
//
// Each change has a moment, which counts up. Fault model of ext4 and XFS: the journal keeps the changes up to some
// moment since its last commit, and none after it. journaled_data.h says what that leaves of a file. The journal is
// committed by every sync of a file or directory, and 5 seconds after its first change (JBD2_DEFAULT_MAX_COMMIT_AGE;
// XFS may wait longer). Data are written back by a sync of their file, when it is closed after a truncation, and with
// the first commit after they are 30 seconds old (dirty_expire_centisecs). Only ext4 also writes back a file that
// replaces another by a rename (auto_da_alloc). POSIX promises none of it, and under the simulator's rules only a sync
// of the file or directory itself counts.
//
// Thread rule: the owner locks. Methods that return an int return 0 or an errno.

#ifndef HARNESS_PROCESS_DISK_JOURNAL_H_
#define HARNESS_PROCESS_DISK_JOURNAL_H_

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>

#include "harness/process/disk/inode.h"
#include "harness/process/disk/model.h"
#include "harness/process/disk/unsynced_data.h"
#include "harness/process/disk/unsynced_names.h"

namespace holdfast::process::disk {

class Journal {
 public:
  using Place = UnsyncedNames::Place;
  using Time = std::chrono::steady_clock::time_point;

  // `removed` is as UnsyncedNames wants it.
  Journal(Model model, int removed, std::function<Time()> now);

  // These are explained in UnsyncedNames.
  void NoteAdded(const Place& place, const InodePtr& what) { names_.NoteAdded(place, what, NextMoment()); }
  int Remove(const Place& place, const InodePtr& what) { return names_.Remove(place, what, NextMoment()); }
  int Rename(const Place& source, const Place& target, const InodePtr& moved, const InodePtr& replaced);
  int Exchange(const Place& source, const Place& target) { return names_.Exchange(source, target, NextMoment()); }

  // `file` is the inode, open for reading.
  int ChangeData(const InodePtr& inode, int file, const DataChange& change);
  // An owner, a mode or an extended attribute has changed. That is never undone, and so neither is any earlier change
  // in the journal. No data are written back for it.
  void NoteAttributes() { earliest_ = NextMoment(); }
  void WriteBack(const Inode& inode);

  // A sync of this file or directory succeeded.
  void Sync(const Inode& inode);
  void FailSync(const Inode& inode);
  void SyncAll();
  bool HasUnsyncedData(const Inode& inode) const { return files_.contains(inode.number); }

  // `salt` chooses what is lost. Afterwards all that is left is durable.
  int LosePower(uint64_t salt, bool during_sync);

 private:
  struct File {
    InodePtr inode;
    std::unique_ptr<UnsyncedData> data;
    Time since;  // its oldest unsynced data are not older
    // Its place among the files that have changed since the last loss of power. Unlike the number of its inode, that is
    // the same whenever the same operations are done, so that a salt always chooses the same.
    uint64_t place = 0;
  };

  // Commits first, if ext4 would have done so by now. So no thread has to watch the time.
  uint64_t NextMoment();
  void CommitIfDue();
  void Commit();
  uint64_t ChooseMoment(uint64_t draw, bool during_sync) const;

  const Model model_;
  const std::function<Time()> now_;
  UnsyncedNames names_;
  std::map<uint64_t, File> files_;  // by inode, those whose data a loss of power may change
  uint64_t next_place_ = 0;
  // Invariant: committed_ <= earliest_ <= moment_.
  uint64_t committed_ = 0;
  uint64_t earliest_ = 0;  // of the moments that a loss of power may go back to
  uint64_t moment_ = 0;
  Time opened_;  // of the first change since the last commit, or else of that commit
};

}  // namespace holdfast::process::disk

#endif  // HARNESS_PROCESS_DISK_JOURNAL_H_
