// Tracks what a recipe's repository owes its user, after a history of backups, archivings, expiries and forks.
//
// Property. A backup that has succeeded is *promised* until it may have expired: the tool offers it, and it restores.
// Whatever else the tool offers restores too. The latest state is never older than the last backup or archiving that
// succeeded. A point in time can be reached for as long as a promised backup lies before it.
//
// The bounds come from what commands have acknowledged, and never from the repository. Periods are those of
// drill_judge.h. One thread.

#ifndef HARNESS_CHECK_BACKUPS_REPOSITORY_MODEL_H_
#define HARNESS_CHECK_BACKUPS_REPOSITORY_MODEL_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "harness/check/violation/violation.h"

namespace holdfast::check {

class RepositoryModel {
 public:
  struct Backup {
    uint32_t number = 0;
    uint32_t period = 0;
    std::string name = {};  // empty: it has failed, and the tool has not offered it
    bool has_succeeded = false;
    bool is_promised = false;
    bool is_offered = false;    // by the last list
    bool is_abandoned = false;  // The history has forked before its end.
    bool is_second = false;     // It began during another backup, and has succeeded under a name of its own.
    // A list may show a failed backup late, or a name again after a power loss has undone its expiry. The name then
    // stands for the backup of one of these periods, and `period` is a guess until a restore has told which.
    std::set<uint32_t> candidates = {};
  };
  struct Mark {
    uint32_t period = 0;
    std::string time;
  };

  // `has_archive`: restores replay the archived log.
  explicit RepositoryModel(bool has_archive) : has_archive_(has_archive) {}

  // The name is empty if the command has failed. An older backup of the same name is replaced.
  void OnBackup(uint32_t number, uint32_t period, const std::string& name);
  // An expiry has begun that keeps at least so many of the newest backups. It may have failed.
  void OnExpiry(uint32_t keep);
  // Returns a violation if a promised backup is not among the names. A new name is that of a failed backup.
  std::optional<Violation> OnList(const std::vector<std::string>& names);
  // The backup of this name has restored to a moment of this period, which is one of its candidates.
  void OnIdentified(const std::string& name, uint32_t period);
  // The archive command has succeeded for all that came before the `earliest` moment of the period.
  void OnArchived(uint32_t period);
  // REQUIRES: the log beyond that time is archived.
  void OnMark(const Mark& mark) { marks_.push_back(mark); }
  // The database has changed between two periods, so a replay that ends there gives a state that nobody has seen.
  void OnUnseenChanges() { is_latest_known_ = is_latest_known_ && !has_archive_; }
  // The history goes on from the end of this period. Later ones are abandoned.
  void OnFork(uint32_t period);
  // The server goes on although the archive has a newer timeline. A replay follows that one, so none is owed any more.
  void OnOlderTimeline() { is_on_older_timeline_ = has_archive_; }

  // These return what has to restore, the oldest first.
  std::vector<Backup> Restorable() const;
  std::vector<Mark> Reachable() const;
  // Returns the period before whose `earliest` moment the latest state may not lie, or nullopt if nothing is owed.
  std::optional<uint32_t> LatestFrom() const;
  // Returns whether the newest backup up to this period is abandoned. No replay leads from it to the present.
  bool IsNewestAbandoned(uint32_t period) const;

 private:
  struct Expiry {
    uint32_t keep = 0;
    uint32_t newest = 0;  // the period of the last backup before it
  };

  void Apply(const Expiry& expiry);
  void NoteNewName(const std::string& name);
  void Insert(Backup backup, uint32_t period);

  bool has_archive_;
  std::vector<Backup> backups_;            // those that may be in the repository, the oldest first
  std::vector<Backup> unlisted_;           // those that a list has lacked
  std::multiset<uint32_t> nameless_;       // the periods of the failed backups whose names are not known
  std::map<uint32_t, bool> is_abandoned_;  // for the period of each backup
  std::vector<Expiry> expiries_;
  std::vector<Mark> marks_;
  uint32_t latest_from_ = 0;  // 0: no backup has succeeded
  bool is_latest_known_ = true;
  bool is_on_older_timeline_ = false;
};

}  // namespace holdfast::check

#endif  // HARNESS_CHECK_BACKUPS_REPOSITORY_MODEL_H_
