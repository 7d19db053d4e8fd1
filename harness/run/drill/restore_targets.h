// The targets of a procedure's restores: what has happened to each since it was last right, and the sentence for one
// that is wrong.
//
// A restore that fails under a fault is right if it succeeds without the fault; one that succeeds must be right,
// whatever struck it.
//
// After an error of the site or a finding, all methods do nothing. One thread.

#ifndef HARNESS_RUN_DRILL_RESTORE_TARGETS_H_
#define HARNESS_RUN_DRILL_RESTORE_TARGETS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "harness/check/backups/repository_model.h"
#include "harness/check/backups/restore_memory.h"
#include "harness/run/drill/restore_check.h"

namespace holdfast::run {

class RestoreTargets {
 public:
  using Backup = check::RepositoryModel::Backup;
  using Mark = check::RepositoryModel::Mark;

  // The record outlives the object.
  explicit RestoreTargets(DrillRecord* record)
      : record_(record),
        procedure_(record->site().Procedure()),
        model_(procedure_.archives, procedure_.restores_latest),
        restores_(record) {}

  check::RepositoryModel& model() { return model_; }

  // A fault, an expiry or a fork of the history.
  struct Event {
    Situation situation = Situation::kUnderLoad;
    check::Facts facts;  // They include "fault", which can follow the word "after".
    std::vector<std::string> lines = {};
    uint32_t period = 0;  // Not 0: the event is a fault in the middle of the command of this period.
    bool is_unpromised = false;
    bool may_harm_archive = false;
  };
  // The events of a backup or a mark come after this call.
  void OnPeriod(const DrillRecord::Done& done);
  void OnEvent(Event event) { events_.push_back(std::move(event)); }
  // The newest backup has replaced all others, and the next one may replace it before that fails.
  void OnOnlyNewestKept();

  // How a target is restored, as in RestoreCheck::Order.
  struct Options {
    plan::Step step = {};
    bool goes_on = false;
  };
  // These return whether the target was restored, and was right.
  bool Restore(const Backup& backup, const Options& options);
  bool Restore(const Mark& mark, const Options& options);
  bool RestoreLatest(const Options& options);
  // Restores the backup, and returns whether the command keeps failing, which is no finding here. A single failure is
  // one.
  bool IsRefused(const Backup& backup);
  // Lists the backups, if the recipe can.
  // A name that may stand for several backups, or has come late, is restored at once.
  void List();

  // Returns whether a name has brought back a substitute or a backup has lost its name, and the names that were printed
  // so far do not explain that.
  bool has_doubt() const { return OpenDoubt() != nullptr; }
  // Reports the first such doubt, if there is one.
  void ReportDoubt();

  // From now on, a target that is older than this moment is not restored if the memory knows the result. May be null.
  void SaveRestoresWith(check::RestoreMemory* memory);
  // Returns whether the memory knows that the latest state is right, which then counts as checked.
  bool RecallLatest();

  // These return whether that was right after the last event and the last backup.
  bool IsChecked(const Backup& backup) const { return IsKeyChecked(KeyOf(backup)); }
  bool IsChecked(const Mark& mark) const { return IsKeyChecked({plan::Drill::TIME, mark.period}); }
  bool IsLatestChecked() const { return IsKeyChecked({plan::Drill::LATEST, model_.LatestFrom().value_or(0)}); }
  bool IsListed() const { return listed_ == Now(); }
  bool keeps_only_newest() const { return keeps_only_newest_; }
  bool has_plain_restore() const { return restores_.has_plain_restore(); }

 private:
  struct Key {
    plan::Drill::Target target = plan::Drill::NAME;
    uint32_t number = 0;          // of a backup, or else of a period
    std::string other_name = {};  // in place of the number, if the backup has not printed this name
    auto operator<=>(const Key&) const = default;
  };
  struct Moment {
    size_t events = 0;
    uint32_t backups = 0;
    bool operator==(const Moment&) const = default;
  };
  struct Period {
    size_t events_before = 0;
    bool is_under_load = false;
    std::vector<std::string> lines;
  };
  struct Case {
    Key key;
    RestoreCheck::Order order;
    size_t events_before = 0;
    std::vector<Situation> circumstances;
    bool may_refuse = false;  // No replay leads from the backup that the recipe is likely to choose to the target.
    std::optional<Backup> backup = {};
    bool may_keep_failing = false;
  };

  struct Doubt {
    check::Violation violation;
    std::optional<Situation> disturbance;
    std::string name = {};  // that has brought back a substitute
  };

  static Key KeyOf(const Backup& backup) {
    return backup.has_succeeded ? Key{.number = backup.number} : Key{.other_name = backup.name};
  }
  Moment Now() const { return {events_.size(), record_->backups()}; }
  bool IsKeyChecked(const Key& key) const { return checked_.contains(key) && checked_.at(key) == Now(); }
  Case CaseOf(const Backup& backup) const;
  bool Check(Case one, const Options& options);
  // Runs the restore, and returns nullopt if the run has stopped.
  std::optional<RestoreCheck::Attempt> Run(const Case& one);
  // Returns the name under which the memory has the target, or nullopt if it can't have it.
  std::optional<std::string> NameInMemory(const Key& key) const;
  bool Recall(const Key& key);
  // Returns whether the list is right.
  bool JudgeList(const CommandRun& list);
  void NoteExpiry(const plan::Drill& drill, const CommandRun& expiry);
  void NoteSubstitute(const Case& one, RestoreCheck::Attempt attempt);
  const Doubt* OpenDoubt() const;
  check::Violation ViolationOf(const Case& one, const RestoreCheck::Attempt& attempt) const;
  // Returns that violation with all its evidence.
  check::Violation FindingOf(const Case& one, const RestoreCheck::Attempt& attempt) const;
  // Returns the facts of the last event, if there are more events than so many.
  check::Facts FactsSince(size_t events_before) const;
  check::Violation WithEventsSince(size_t events_before, check::Violation violation) const;
  // Reports the violation, or only remarks on it after a power loss that was not promised.
  void Blame(check::Violation violation);

  DrillRecord* record_;
  plan::BackupProcedure procedure_;
  check::RepositoryModel model_;
  RestoreCheck restores_;
  std::vector<Event> events_;
  std::map<uint32_t, Period> periods_;
  std::map<Key, Moment> checked_;  // when it was last right
  Moment listed_;
  std::vector<Doubt> doubts_;
  size_t latest_checked_ = 0;  // how many events there were when any latest state was last right
  bool keeps_only_newest_ = false;
  check::RestoreMemory* memory_ = nullptr;
  Moment remembered_from_;
};

}  // namespace holdfast::run

#endif  // HARNESS_RUN_DRILL_RESTORE_TARGETS_H_
