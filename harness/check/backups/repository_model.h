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
    std::string name = {};
    bool has_succeeded = false;  // under this name
    bool is_promised = false;
    bool is_abandoned = false;  // The history has forked before its end.
    bool is_second = false;     // It began during another backup, and has succeeded under a name of its own.
    bool is_alias = false;      // It has succeeded under another name.
    // A list may show a failed backup late, a second name of a backup, or a name again after a power loss has undone
    // its expiry. The name then stands for the backup of one of these periods, and `number` and `period` are a guess
    // until a restore has told which.
    std::set<uint32_t> candidates = {};
    // A script that uses its names again may fail when it has replaced this backup, or has moved an older one to this
    // name. The backups of these periods are right too, but only for such a script.
    std::set<uint32_t> substitutes = {};
  };
  struct Mark {
    uint32_t period = 0;
    std::string time;
  };

  // `has_archive`: restores replay the archived log. `has_latest`: the latest state can be restored, which shows the
  // loss of the last backup. Otherwise a list has to show it.
  RepositoryModel(bool has_archive, bool has_latest) : has_archive_(has_archive), has_latest_(has_latest) {}

  // The name is empty if the command has failed. An older backup of the same name is replaced.
  void OnBackup(uint32_t number, uint32_t period, const std::string& name);
  // An expiry has begun that keeps at least so many of the newest backups. It may have failed.
  void OnExpiry(uint32_t keep);
  // Returns a violation if a promised backup is not among the names. While a name has candidates, an expiry may have
  // kept any of them, so the same list may be wrong after OnIdentified.
  std::optional<Violation> OnList(const std::vector<std::string>& names);
  // The backup of this name has restored to a moment of this period, which is one of its candidates or
  // substitutes.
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
  std::vector<Backup> RestorableWithoutAliases() const;
  std::vector<Mark> Reachable() const;
  // Returns the period before whose `earliest` moment the latest state may not lie, or nullopt if nothing is owed.
  std::optional<uint32_t> LatestFrom() const;
  // Returns whether the newest backup up to this period is abandoned. No replay leads from it to the present.
  bool IsNewestAbandoned(uint32_t period) const;
  // Returns whether each promised backup that the last list lacks may be offered under another name, which a failed
  // backup has given it.
  bool MayLostBackupsBeRenamed() const;
  std::vector<std::string> PrintedNames() const;
  // Returns whether a backup has printed the name of an earlier one.
  bool reuses_names() const { return reuses_names_; }
  // Returns whether another name was printed between the two, which a name from the clock would not do.
  bool takes_turns() const { return takes_turns_; }
  bool has_last_backup_succeeded() const { return !runs_.empty() && runs_.back().backup.has_succeeded; }

 private:
  using Runs = std::set<size_t>;  // indexes into `runs_`

  // A run of the backup command.
  struct Run {
    Backup backup;                          // Its name is the one that it has printed.
    bool is_named = false;                  // It has printed a name, or a listed one has been found to be its.
    std::optional<size_t> gone_after = {};  // It was replaced, or missing from a list, after so many expiries.
  };
  struct Name {
    Runs runs;  // It stands for one of them.
    bool is_identified = false;
    bool is_offered = false;  // by the last list
    bool is_gone = false;     // from the last list
  };
  struct Expiry {
    uint32_t keep = 0;
    size_t runs = 0;  // how many came before it
  };

  // Each name that no backup has printed may stand for any later run from now on.
  void LetNamesMoveOn();
  // `renamed` are the promised runs whose own names the list lacks.
  void NoteListed(const std::string& text, const Runs& renamed);
  void NoteMissingRuns();
  // Returns whether a name that is not gone may stand for the run.
  bool MayBeThere(size_t run) const;
  bool IsPromised(size_t run) const;
  Backup BackupOf(const std::string& text, const Name& name) const;

  bool has_archive_;
  bool has_latest_;
  std::vector<Run> runs_;
  size_t runs_listed_ = 0;             // how many came before the last list
  std::map<std::string, Name> names_;  // all that were ever printed or listed
  std::vector<Expiry> expiries_;
  std::vector<Mark> marks_;
  uint32_t latest_from_ = 0;  // 0: no backup has succeeded
  bool is_latest_known_ = true;
  bool is_on_older_timeline_ = false;
  bool reuses_names_ = false;
  bool takes_turns_ = false;
};

}  // namespace holdfast::check

#endif  // HARNESS_CHECK_BACKUPS_REPOSITORY_MODEL_H_
