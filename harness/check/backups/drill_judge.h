// Judges what a user's commands restore.
//
// Property: a restored database is the database of one of the moments that were asked for. The transactions of a drill
// commit one after the other, so its history is a list of *periods*, such as that of one backup, and each period a list
// of moments: the state before it, and that after each transaction. When the history forks, the older state simply
// begins the next period. A native command during a backup counts as a transaction.
//
// A second property: a backup command leaves the original as it was. It may only make objects of its own, do with them
// what it likes, and add rows to a table of the user's, such as a log. None of that is compared in a restore, nor is an
// object of a restored database that the original never had; both are named. One thread.

#ifndef HARNESS_CHECK_BACKUPS_DRILL_JUDGE_H_
#define HARNESS_CHECK_BACKUPS_DRILL_JUDGE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "harness/check/backups/database_state.h"
#include "harness/check/judge.h"

namespace holdfast::check {

// Records what happened to the original database in one period.
struct BackupSeen {
  uint32_t backup = 0;  // the number of the backup that was made in it; 0: none
  DatabaseState before = {};
  std::vector<ObjectWrites> transactions = {};  // those that were acknowledged, in their order
  size_t earliest = 0;                          // So many were acknowledged when the command began,
  size_t latest = 0;                            // and so many had been sent when it ended.
  size_t earliest_of_second = 0;                // as `earliest`, for a second backup that began meanwhile
  bool is_in_doubt = false;                     // One more was sent, and got no answer.
  bool has_unseen_change = false;               // The last one was a native command whose effect only `after` shows.
  bool has_crashed = false;                     // The server was killed meanwhile.
  DatabaseState after = {};
};

class DrillJudge final : public Judge {
 public:
  // `users_objects` has ObjectId::Whole of all that the user has added to the sample database.
  DrillJudge(std::vector<ObjectKind> kinds, std::set<std::string> users_objects, GroupContrast contrast)
      : Judge("restore"),
        kinds_(std::move(kinds)),
        users_objects_(std::move(users_objects)),
        contrast_(std::move(contrast)) {}

  // Returns a violation if the original has changed. Periods count from 1, in the order of the calls.
  std::optional<Violation> OnPeriod(BackupSeen period);
  uint32_t periods() const { return static_cast<uint32_t>(periods_.size()); }

  // The moments from `earliest` to `latest` of a period, or with `is_open` all from `earliest` on.
  struct Wanted {
    uint32_t period = 0;
    bool is_open = false;
    bool is_of_second = false;  // They begin at `earliest_of_second`, if that is later.
  };
  struct Comparison {
    std::optional<Violation> violation;
    std::set<std::string> compared;  // the kinds of which there was an object
    std::set<std::string> wrong;     // and those of which one differs
    std::set<std::string> added;     // ObjectId::Whole of what the original never had
    std::set<std::string> defects;   // known ones of tools, which have spoilt only values of the sample
    // Present if the state is right but for its moment: how many transactions it lacks. Negative: it has too many.
    std::optional<int64_t> lacking;
  };
  // REQUIRES: OnPeriod has got the period.
  Comparison Compare(Wanted wanted, const DatabaseState& restored) const;

  // Returns what the backup command has written itself, as in "table public.backup_log".
  std::set<std::string> WrittenByCommand() const;

 private:
  void AddUnseenChange(BackupSeen* backup) const;
  // Objects of the other kinds count only in the original.
  bool MustComeBack(const ObjectId& id) const;
  // Returns ObjectId::Whole of the objects among these that the original never had.
  std::set<std::string> NewWholes(const std::vector<ObjectDifference>& differences) const;
  bool IsWrittenByCommand(const ObjectDifference& one) const;
  // Returns whether the command may make this change of the original, and remembers it if so.
  bool AcceptFromCommand(const ObjectDifference& one, const std::set<std::string>& new_wholes);
  // Returns the differences that count against a restore. `excused`, which may be null, gets the others.
  std::vector<ObjectDifference> Wrong(std::vector<ObjectDifference> differences, Comparison* excused) const;
  struct Moment {
    uint32_t period = 0;
    size_t transactions = 0;
  };
  // Returns the first moment of the periods from `first` on at which the database had this state.
  std::optional<Moment> MomentWith(const DatabaseState& state, uint32_t first) const;
  // Returns how many transactions have committed before the moment, on all branches.
  int64_t TransactionsBefore(Moment moment) const;

  const std::vector<ObjectKind> kinds_;
  const std::set<std::string> users_objects_;
  const GroupContrast contrast_;
  std::map<uint32_t, BackupSeen> periods_;
  std::set<std::string> known_;                          // ObjectId::Whole of everything that the original ever had
  std::set<std::string> made_by_command_;                // ObjectId::Whole
  std::set<std::string> of_unknown_maker_;               // those of them that a native command may have made
  std::map<std::string, uint64_t> extended_by_command_;  // the user's tables to which it has added rows, and how many
  std::set<ObjectId> added_by_command_;                  // those rows
};

}  // namespace holdfast::check

#endif  // HARNESS_CHECK_BACKUPS_DRILL_JUDGE_H_
