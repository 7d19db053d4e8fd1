// Keeps the jobs of a campaign from replacing each other's backups.
//
// A command that ignores $HOLDFAST_BACKUP may write to a folder that all jobs share, such as one of
// --writable. So jobs take turns until one has seen the command use its own folder. The object is made before the jobs
// are forked.

#ifndef HARNESS_DRIVER_DRILL_SHARED_FOLDERS_H_
#define HARNESS_DRIVER_DRILL_SHARED_FOLDERS_H_

namespace holdfast::driver {

class SharedFolders {
 public:
  SharedFolders();
  ~SharedFolders();
  SharedFolders(const SharedFolders&) = delete;
  SharedFolders& operator=(const SharedFolders&) = delete;

  // Waits for this process's turn, if there are turns. The turn ends with the process, or with one of the calls below.
  void AwaitTurn() const;
  void EndTurn() const;
  // From now on no job waits.
  void EndAllTurns() const;

 private:
  const int file_;  // Its lock is the turn. It is empty as long as there are turns.
};

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_DRILL_SHARED_FOLDERS_H_
