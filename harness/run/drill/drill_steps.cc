#include "harness/run/drill/drill_steps.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "harness/run/drill/strike_text.h"

namespace holdfast::run {

using plan::Drill;

DrillSteps::DrillSteps(DrillRecord* record)
    : record_(record), procedure_(record->site().Procedure()), targets_(record) {}

void DrillSteps::RunUpTo(uint32_t steps) {
  while (step_ < steps && !has_ended_ && !record_->has_stopped()) {
    const plan::Step& step = record_->plan().steps(static_cast<int>(step_));
    const bool is_last = record_->IsUnpromised(step.drill());
    if (is_last) RestoreTheRest();
    if (step.drill().action() == Drill::BACKUP && std::exchange(has_fresh_fault_, false) && procedure_.is_recipe) {
      RestoreUncheckedBackups();
    }
    if (record_->has_stopped()) return;
    record_->counters()->set_steps(++step_);
    CarryOut(step);
    has_ended_ |= is_last;
  }
}

void DrillSteps::RunToEnd() {
  RunUpTo(static_cast<uint32_t>(record_->plan().steps_size()));
  if (!has_ended_) RestoreTheRest();
  // An expiry that fails or has nothing to remove may do harm, but that it does none proves nothing.
  if (!has_expired_) RowOf(Situation::kAfterExpiry, record_->tally())->clear_held();
}

void DrillSteps::CarryOut(const plan::Step& step) {
  switch (step.drill().action()) {
    case Drill::BACKUP:
      return MakeBackup(step);
    case Drill::EXPIRE:
      return Expire(step);
    case Drill::RESTORE:
    case Drill::RESTORE_AND_GO_ON:
      return Restore(step);
    case Drill::KEEP_FILES:
      kept_after_ = record_->judge().periods();
      has_newer_timeline_ = false;
      record_->Note(record_->site().KeepFiles());
      return record_->Log("an image of the server's files is kept");
    case Drill::FAIL_OVER:
    case Drill::RETURN_TO_FILES:
      return ReturnToFiles(step.drill().action() == Drill::FAIL_OVER);
    default:
      if (Archive(step)) RestoreLatest();
  }
}

std::optional<DrillRecord::Done> DrillSteps::Perform(const plan::Step& step) {
  std::optional<DrillRecord::Done> done = record_->Perform(step);
  if (!done) return done;
  is_archived_ = false;
  if (!done->outcome.changes.empty()) model().OnUnseenChanges();
  targets_.OnPeriod(*done);
  return done;
}

bool DrillSteps::NoteFault(const Drill& drill, const DrillRecord::Done& done) {
  const std::optional<Strike>& strike = done.outcome.command.strike;
  if (!strike) return false;
  has_fresh_fault_ = true;
  targets_.OnEvent({.situation = SituationOfFault(drill),
                    .facts = FactsOfStrike(*strike),
                    .lines = done.lines,
                    .period = drill.fault() == Drill::POWER_AFTER ? 0 : done.period,
                    .is_unpromised = record_->IsUnpromised(drill),
                    .may_harm_archive = drill.action() == Drill::ARCHIVE || done.outcome.has_disturbed_archiver});
  return true;
}

void DrillSteps::NoteEvent(Situation situation, Drill::Action action, const std::string& text,
                           std::vector<std::string> lines) {
  record_->CountStruck(situation);
  targets_.OnEvent({situation, {{"kind", Drill::Action_Name(action)}, {"fault", text}}, std::move(lines)});
}

// --- What changes the repository

void DrillSteps::MakeBackup(const plan::Step& step) {
  const Drill& drill = step.drill();
  // The plans of a pair may begin with a fault, whose place has to be counted first.
  if (!procedure_.is_recipe && record_->backups() == 0 && drill.fault() != Drill::NO_FAULT && !drill.has_call() &&
      !drill.is_calm()) {
    plan::Step plain = step;
    plain.mutable_drill()->Clear();
    MakeBackup(plain);
  }
  const std::optional<DrillRecord::Done> done = Perform(step);
  if (!done) return;
  const std::optional<CommandRun>& beside = done->outcome.beside;
  NoteBackup(done->backup, *done, done->outcome.command);
  if (beside && drill.fault() == Drill::TWICE) NoteBackup(done->backup + 1, *done, *beside);
  if (beside && drill.fault() == Drill::EXPIRY) model().OnExpiry(std::max(drill.keep(), 1U));
  if (procedure_.keeps > 0) model().OnExpiry(procedure_.keeps);
  const bool is_struck = NoteFault(drill, *done);
  // If the next step repeats this fault, the restore waits for it, and then shows the harm of both.
  const auto& steps = record_->plan().steps();
  const bool comes_again = std::cmp_less(step_, steps.size()) &&
                           steps[static_cast<int>(step_)].SerializeAsString() == step.SerializeAsString();
  if (is_struck && !done->outcome.command.succeeded && comes_again && targets_.keeps_only_newest()) return;
  if (is_struck && !done->outcome.command.succeeded) RepairHelperFiles(*done->outcome.command.strike);
  // A backup is restored at once if a later one may replace it. For a pair, that holds only under load.
  const bool may_be_missed = procedure_.is_recipe
                                 ? procedure_.keeps > 0 || model().reuses_names() || !procedure_.restores_names
                                 : targets_.keeps_only_newest() && !drill.is_calm();
  const bool can_wait = !is_struck && done->outcome.command.succeeded && targets_.has_plain_restore() &&
                        drill.restore_fault() == Drill::NO_FAULT && !may_be_missed;
  targets_.List();
  if (can_wait) return;
  RestoreTargets::Options options{.step = step};
  options.step.mutable_drill()->clear_call();
  bool is_restored = false;
  for (const Backup& backup : model().Restorable()) {
    if (backup.period == done->period) is_restored |= targets_.Restore(backup, options);
  }
  if (!is_restored || (is_struck && procedure_.archives)) RestoreLatest();
  // A pair has no latest state, and what comes closest to it is the last backup that has succeeded.
  const std::vector<Backup> backups = model().Restorable();
  if (!is_restored && !procedure_.restores_latest && !backups.empty() && backups.back().period < done->period &&
      !targets_.IsChecked(backups.back())) {
    targets_.Restore(backups.back(), {});
  }
  // The oldest backup that is kept may have lost its base, and the next backup would let it expire.
  const auto oldest = std::ranges::find(backups, true, &Backup::is_promised);
  const bool has_rotated = procedure_.keeps > 0 && record_->backups() > procedure_.keeps;
  if (has_rotated && oldest != backups.end() && !targets_.IsChecked(*oldest)) targets_.Restore(*oldest, {});
}

void DrillSteps::MakeCalmBackup() {
  plan::Step step;
  step.mutable_drill()->set_is_calm(true);
  MakeBackup(step);
}

// Further backups show whether the script uses its names again. It takes two, since a name that comes from the clock
// may just have changed. One that fails shows nothing.
void DrillSteps::SettleDoubt() {
  for (int i = 0; i < 2 && targets_.has_doubt(); ++i) {
    MakeCalmBackup();
    if (!model().has_last_backup_succeeded()) return;
  }
  targets_.ReportDoubt();
}

// A command may write a file outside its repository anew in each run, such as the configuration of its tool. If a full
// disk cuts that file, both commands say so, and no backup is lost: it is a warning if the older backups are right once
// the command has run again. Where only some backups are kept, the new one would take the place of the one in doubt.
void DrillSteps::RepairHelperFiles(const Strike& strike) {
  const std::vector<Backup> backups = model().RestorableWithoutAliases();
  const bool is_outside = strike.fault == Drill::FULL_DISK && !strike.operation;
  if (!is_outside || backups.empty() || targets_.keeps_only_newest() || procedure_.keeps > 0) return;
  if (!targets_.has_plain_restore() || !targets_.IsRefused(backups.back())) return;
  MakeCalmBackup();
  if (!targets_.Restore(backups.back(), {})) return;
  record_->Remark(absl::StrCat("warning: after a full disk had cut ", strike.path,
                               ", the restore command failed until the backup command had run again; write that file "
                               "under another name, and rename it"));
}

void DrillSteps::NoteBackup(uint32_t number, const DrillRecord::Done& done, const CommandRun& command) {
  if (!command.succeeded) return model().OnBackup(number, done.period, "");
  if (command.lines.empty()) return record_->Report({"backup.has-no-name", {{"snapshot", number}}, done.lines});
  const std::vector<Backup> older = model().RestorableWithoutAliases();
  if (procedure_.is_recipe && older.size() == 1 && older[0].period < done.period &&
      older[0].name == command.lines.back()) {
    record_->Remark(
        "warning: a backup has replaced the only other one, which had the same name; if all do so, as with the name of "
        "the day, then the choice among several backups is not tested");
  }
  model().OnBackup(number, done.period, command.lines.back());
  record_->tally()->set_takes_turns(model().takes_turns());
  if (!done.outcome.is_elsewhere) return;
  targets_.OnOnlyNewestKept();
  record_->tally()->set_keeps_only_newest(true);
  record_->Remark("--save leaves $HOLDFAST_BACKUP empty, so only its newest backup was restored");
}

bool DrillSteps::Archive(const plan::Step& step) {
  const std::optional<DrillRecord::Done> done = Perform(step);
  if (!done) return false;
  const DrillSite::Period& outcome = done->outcome;
  is_archived_ = outcome.command.succeeded;
  if (is_archived_) model().OnArchived(done->period);
  if (is_archived_ && !outcome.time.empty()) model().OnMark({done->period, outcome.time});
  if (!is_archived_ && !outcome.command.strike) {
    record_->Remark(
        "the archive command kept failing in some plans, so that nothing later was expected of the archive");
  }
  return NoteFault(step.drill(), *done);
}

void DrillSteps::Expire(const plan::Step& step) {
  const std::optional<DrillRecord::Done> done = Perform(step);
  if (!done) return;
  const CommandRun& command = done->outcome.command;
  const uint32_t keep = std::max(step.drill().keep(), 1U);
  std::set<uint32_t> numbers;
  for (const Backup& backup : model().Restorable()) numbers.insert(backup.number);
  has_expired_ |= command.succeeded && numbers.size() > keep;
  model().OnExpiry(keep);
  if (command.succeeded || !command.strike) {
    NoteEvent(Situation::kAfterExpiry, Drill::EXPIRE, absl::StrCat("an expiry with a retention of ", keep),
              done->lines);
  }
  const bool is_struck = NoteFault(step.drill(), *done);
  if (!command.succeeded && !is_struck)
    record_->Remark("the recipe's expire failed: " + WithoutNumbers(command.complaint));
  targets_.List();
  // The oldest backups are the ones that may be half removed, or have lost their base.
  const std::vector<Backup> backups = model().Restorable();
  const auto promised = std::ranges::find(backups, true, &Backup::is_promised);
  for (auto backup = backups.begin(); backup != backups.end(); ++backup) {
    if (backup == promised || backup - backups.begin() < (is_struck ? 3 : 1)) targets_.Restore(*backup, {});
  }
  if (procedure_.archives || !procedure_.restores_names || is_struck) RestoreLatest();
}

// --- Forks of the history

void DrillSteps::ReturnToFiles(bool on_new_timeline) {
  if (!kept_after_) return record_->NoteIdle("no image of the server's files was kept");
  record_->Note(record_->site().ReturnToFiles(on_new_timeline));
  const uint32_t period = *std::exchange(kept_after_, std::nullopt);
  if (on_new_timeline) {
    kept_after_ = record_->judge().periods();
    has_newer_timeline_ = true;
    return Fork(period, Situation::kAfterFailover, Drill::FAIL_OVER, "a failover");
  }
  if (has_newer_timeline_) model().OnOlderTimeline();
  Fork(period, Situation::kAfterReturn, Drill::RETURN_TO_FILES, "a return of the server to older files");
}

void DrillSteps::Fork(uint32_t period, Situation situation, Drill::Action action, const std::string& text) {
  is_archived_ = false;
  model().OnFork(period);
  targets_.SaveRestoresWith(nullptr);  // The files of the repository do not show what the server has become.
  record_->Log(text);
  NoteEvent(situation, action, text, {text});
  RestoreLatest();
}

// --- Restores

void DrillSteps::Restore(const plan::Step& step) {
  const Drill& drill = step.drill();
  const RestoreTargets::Options options{.step = step, .goes_on = drill.action() == Drill::RESTORE_AND_GO_ON};
  // A new timeline takes its number from the archive.
  if (options.goes_on || drill.target() == Drill::LATEST) CompleteArchive();
  std::vector<Backup> backups = model().RestorableWithoutAliases();
  std::erase_if(backups, [&](const Backup& one) { return options.goes_on && (one.is_abandoned || !one.is_promised); });
  const std::vector<RestoreTargets::Mark> marks = model().Reachable();
  const bool has_target = drill.target() == Drill::NAME   ? !backups.empty()
                          : drill.target() == Drill::TIME ? !marks.empty()
                                                          : model().LatestFrom().has_value();
  const bool may_be_refused = drill.target() != Drill::NAME && model().IsNewestAbandoned(record_->judge().periods());
  if (!has_target || (options.goes_on && (!is_archived_ || may_be_refused))) {
    return record_->NoteIdle("there was no such target");
  }
  uint32_t fork = record_->judge().periods();
  bool is_right = false;
  if (drill.target() == Drill::NAME) {
    const Backup& backup = backups[step.salt() % backups.size()];
    // The new timeline begins at the end of this backup, which may lie before that of one that ran beside it.
    const bool is_alone = std::ranges::count(model().RestorableWithoutAliases(), backup.period, &Backup::period) == 1;
    fork = is_alone ? backup.period : backup.period - 1;
    is_right = targets_.Restore(backup, options);
  } else if (drill.target() == Drill::TIME) {
    fork = marks.back().period - 1;
    is_right = targets_.Restore(marks.back(), options);
  } else {
    is_right = targets_.RestoreLatest(options);
  }
  has_ended_ = options.goes_on && !is_right;
  has_newer_timeline_ |= options.goes_on;
  if (options.goes_on && is_right)
    Fork(fork, Situation::kAfterRestore, drill.action(), "a restore on which work went on");
}

// A hole in the archive shows only if something behind it has been acknowledged.
void DrillSteps::CompleteArchive() {
  plan::Step step;
  step.mutable_drill()->set_action(Drill::ARCHIVE);
  if (procedure_.archives && !is_archived_) Archive(step);
}

void DrillSteps::RestoreLatest() {
  if (!procedure_.restores_latest || targets_.RecallLatest()) return;
  CompleteArchive();
  targets_.RestoreLatest({});
}

void DrillSteps::RestoreUncheckedBackups() {
  if (!targets_.IsListed()) targets_.List();
  if (!targets_.IsLatestChecked()) RestoreLatest();
  for (const Backup& backup : model().Restorable()) {
    if (!targets_.IsChecked(backup)) targets_.Restore(backup, {});
  }
}

void DrillSteps::RestoreTheRest() {
  RestoreUncheckedBackups();
  if (procedure_.is_recipe && !procedure_.lists && !procedure_.restores_latest && record_->history().has_backup &&
      model().Restorable().empty()) {
    record_->Remark(
        "warning: it is not tested whether a good backup is left after a failed one, where `keeps` or an expiry lets "
        "the older ones go; that needs `list` or the target \"latest\"");
  }
  for (const RestoreTargets::Mark& mark : model().Reachable()) {
    if (!targets_.IsChecked(mark)) targets_.Restore(mark, {});
  }
  SettleDoubt();
}

}  // namespace holdfast::run
