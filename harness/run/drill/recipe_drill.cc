#include "harness/run/drill/recipe_drill.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "harness/run/drill/recipe_targets.h"

namespace holdfast::run {
namespace {

// The restores at the end of a long plan stop after this time.
constexpr uint64_t kLastRestoresMsMax = 10'000;

class RecipeDrill {
 public:
  explicit RecipeDrill(DrillRecord* record)
      : record_(*record),
        site_(record->site()),
        recipe_(site_.Procedure()),
        model_(recipe_.archives),
        targets_(record, &model_, &status_) {}

  absl::Status Run() {
    RunSteps();
    // An expiry that fails may do harm, but that it does none proves nothing.
    if (!has_expired_) RowOf(Situation::kAfterExpiry, record_.tally())->clear_held();
    return status_;
  }

 private:
  using Drill = plan::Drill;
  using Backup = RecipeTargets::Backup;

  void RunSteps() {
    for (const plan::Step& step : record_.plan().steps()) {
      if (targets_.has_stopped()) break;
      const bool is_last = record_.IsUnpromised(step.drill());
      if (is_last) RestoreTheRest();
      if (targets_.has_stopped()) break;
      record_.counters()->set_steps(++step_);
      CarryOut(step);
      if (is_last || has_no_original_) return;
    }
    RestoreTheRest();
  }

  void CarryOut(const plan::Step& step) {
    switch (step.drill().action()) {
      case Drill::BACKUP:
        return MakeBackup(step);
      case Drill::EXPIRE:
        return Expire(step);
      case Drill::RESTORE:
      case Drill::RESTORE_AND_GO_ON:
        return Restore(step);
      case Drill::KEEP_FILES:
        kept_after_ = record_.judge().periods();
        status_ = site_.KeepFiles();
        return record_.Log("an image of the server's files is kept");
      case Drill::FAIL_OVER:
      case Drill::RETURN_TO_FILES:
        return ReturnToFiles(step.drill().action() == Drill::FAIL_OVER);
      default:
        if (Archive(step)) RestoreLatest();
    }
  }

  // Returns nullopt if the run has stopped.
  std::optional<DrillRecord::Done> Perform(const plan::Step& step) {
    if (targets_.has_stopped()) return std::nullopt;
    absl::StatusOr<DrillRecord::Done> done = record_.Perform(step_, step);
    status_ = done.status();
    if (targets_.has_stopped()) return std::nullopt;
    is_archived_ = false;
    if (!done->outcome.changes.empty()) model_.OnUnseenChanges();
    targets_.OnPeriod(*done);
    return *std::move(done);
  }

  // Returns whether a fault has struck.
  bool NoteFault(const Drill& drill, const DrillRecord::Done& done) {
    const CommandRun& command = done.outcome.command;
    if (command.struck.empty()) return false;
    targets_.OnEvent({.situation = SituationOfFault(drill),
                      .facts = FactsOfFault(drill.fault(), command),
                      .lines = done.lines,
                      .period = drill.fault() == Drill::POWER_AFTER ? 0 : done.period,
                      .is_unpromised = record_.IsUnpromised(drill)});
    return true;
  }

  void NoteEvent(Situation situation, Drill::Action action, const std::string& text, std::vector<std::string> lines) {
    record_.CountStruck(situation);
    targets_.OnEvent({situation, {{"kind", Drill::Action_Name(action)}, {"fault", text}}, std::move(lines)});
  }

  // --- What changes the repository

  void MakeBackup(const plan::Step& step) {
    const std::optional<DrillRecord::Done> done = Perform(step);
    if (!done) return;
    const Drill& drill = step.drill();
    const std::optional<CommandRun>& beside = done->outcome.beside;
    NoteBackup(done->backup, *done, done->outcome.command);
    if (beside && drill.fault() == Drill::TWICE) NoteBackup(done->backup + 1, *done, *beside);
    if (beside && drill.fault() == Drill::EXPIRY) model_.OnExpiry(std::max(drill.keep(), 1U));
    if (recipe_.keeps > 0) model_.OnExpiry(recipe_.keeps);
    const bool is_struck = NoteFault(drill, *done);
    const bool has_succeeded = done->outcome.command.succeeded;
    if (!is_struck && has_succeeded && targets_.has_plain_restore() && recipe_.keeps == 0) return;
    targets_.List();
    if (!is_struck && has_succeeded && targets_.has_plain_restore()) return;
    bool is_restored = false;
    for (const Backup& backup : model_.Restorable()) {
      if (backup.period == done->period) is_restored |= targets_.Restore(backup, {});
    }
    if (!is_restored || (is_struck && recipe_.archives)) RestoreLatest();
  }

  void NoteBackup(uint32_t number, const DrillRecord::Done& done, const CommandRun& command) {
    if (command.succeeded && command.lines.empty() && !record_.HasFailed()) {
      return record_.Report({"backup.has-no-name", {{"snapshot", number}}, done.lines}, step_);
    }
    model_.OnBackup(number, done.period, command.succeeded && !command.lines.empty() ? command.lines.back() : "");
  }

  // Returns whether a fault has struck.
  bool Archive(const plan::Step& step) {
    const std::optional<DrillRecord::Done> done = Perform(step);
    if (!done) return false;
    const DrillSite::Period& outcome = done->outcome;
    is_archived_ = outcome.command.succeeded;
    if (is_archived_) model_.OnArchived(done->period);
    if (is_archived_ && !outcome.time.empty()) model_.OnMark({done->period, outcome.time});
    if (!is_archived_ && outcome.command.struck.empty()) {
      record_.Remark(
          "the archive command kept failing in some plans, so that nothing later was expected of the archive");
    }
    return NoteFault(step.drill(), *done);
  }

  void Expire(const plan::Step& step) {
    const std::optional<DrillRecord::Done> done = Perform(step);
    if (!done) return;
    const CommandRun& command = done->outcome.command;
    const uint32_t keep = std::max(step.drill().keep(), 1U);
    model_.OnExpiry(keep);
    has_expired_ |= command.succeeded;
    if (command.succeeded || command.struck.empty()) {
      NoteEvent(Situation::kAfterExpiry, Drill::EXPIRE, absl::StrCat("an expiry with a retention of ", keep),
                done->lines);
    }
    const bool is_struck = NoteFault(step.drill(), *done);
    if (!command.succeeded && !is_struck)
      record_.Remark("the recipe's expire failed: " + WithoutNumbers(command.complaint));
    targets_.List();
    // The oldest backups are the ones that may be half removed, or have lost their base.
    const std::vector<Backup> backups = model_.Restorable();
    const auto promised = std::ranges::find(backups, true, &Backup::is_promised);
    for (auto backup = backups.begin(); backup != backups.end(); ++backup) {
      if (backup == promised || backup - backups.begin() < (is_struck ? 3 : 1)) targets_.Restore(*backup, {});
    }
    if (recipe_.archives || !recipe_.restores_names || is_struck) RestoreLatest();
  }

  // --- Forks of the history

  void ReturnToFiles(bool on_new_timeline) {
    if (!kept_after_) return record_.NoteIdle(step_, "no image of the server's files was kept");
    status_ = site_.ReturnToFiles(on_new_timeline);
    if (on_new_timeline) return Fork(*kept_after_, Situation::kAfterFailover, Drill::FAIL_OVER, "a failover");
    Fork(*kept_after_, Situation::kAfterReturn, Drill::RETURN_TO_FILES, "a return of the server to older files");
  }

  void Fork(uint32_t period, Situation situation, Drill::Action action, const std::string& text) {
    kept_after_.reset();
    is_archived_ = false;
    model_.OnFork(period);
    record_.Log(text);
    NoteEvent(situation, action, text, {text});
    RestoreLatest();
  }

  // --- Restores

  void Restore(const plan::Step& step) {
    const Drill& drill = step.drill();
    const RecipeTargets::Manner manner{.step = step, .goes_on = drill.action() == Drill::RESTORE_AND_GO_ON};
    // A new timeline takes its number from the archive.
    if (manner.goes_on || drill.target() == Drill::LATEST) CompleteArchive();
    std::vector<Backup> backups = model_.Restorable();
    std::erase_if(backups, [&](const Backup& one) { return manner.goes_on && (one.is_abandoned || !one.is_promised); });
    const std::vector<RecipeTargets::Mark> marks = model_.Reachable();
    const bool has_target = drill.target() == Drill::NAME   ? !backups.empty()
                            : drill.target() == Drill::TIME ? !marks.empty()
                                                            : model_.LatestFrom().has_value();
    const bool may_be_refused = drill.target() != Drill::NAME && model_.IsNewestAbandoned(record_.judge().periods());
    if (!has_target || (manner.goes_on && (!is_archived_ || may_be_refused))) {
      return record_.NoteIdle(step_, "there was no such target");
    }
    uint32_t fork = record_.judge().periods();
    bool is_right = false;
    if (drill.target() == Drill::NAME) {
      const Backup& backup = backups[step.salt() % backups.size()];
      fork = backup.period - 1;
      is_right = targets_.Restore(backup, manner);
    } else if (drill.target() == Drill::TIME) {
      fork = marks.back().period - 1;
      is_right = targets_.Restore(marks.back(), manner);
    } else {
      is_right = targets_.RestoreLatest(manner);
    }
    has_no_original_ = manner.goes_on && !is_right;
    if (manner.goes_on && is_right)
      Fork(fork, Situation::kAfterRestore, drill.action(), "a restore on which work went on");
  }

  // A hole in the archive shows only if something behind it has been acknowledged.
  void CompleteArchive() {
    plan::Step step;
    step.mutable_drill()->set_action(Drill::ARCHIVE);
    if (recipe_.archives && !is_archived_) Archive(step);
  }

  void RestoreLatest() {
    if (!recipe_.restores_latest) return;
    CompleteArchive();
    targets_.RestoreLatest({});
  }

  void RestoreTheRest() {
    const uint64_t begun_ms = site_.ElapsedMs();
    const auto has_time = [&] { return !record_.IsLate(begun_ms, kLastRestoresMsMax); };
    targets_.List();
    if (!targets_.IsLatestChecked()) RestoreLatest();
    for (const RecipeTargets::Mark& mark : model_.Reachable()) {
      if (!targets_.IsChecked(mark) && has_time()) targets_.Restore(mark, {});
    }
    for (const Backup& backup : model_.Restorable()) {
      if (!targets_.IsChecked(backup) && has_time()) targets_.Restore(backup, {});
    }
  }

  DrillRecord& record_;
  DrillSite& site_;
  const plan::BackupProcedure recipe_;
  absl::Status status_;
  check::RepositoryModel model_;
  RecipeTargets targets_;
  uint32_t step_ = 0;                   // from 1
  std::optional<uint32_t> kept_after_;  // the last period before the image of the server's files
  bool is_archived_ = false;            // The archive has all that was committed before the last period ended.
  bool has_no_original_ = false;
  bool has_expired_ = false;  // An expiry has succeeded.
};

}  // namespace

absl::Status RunRecipeSteps(DrillRecord* record) { return RecipeDrill(record).Run(); }

}  // namespace holdfast::run
