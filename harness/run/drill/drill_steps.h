// Runs the steps of a plan on a backup procedure, and holds its repository to what repository_model.h says it owes.
//
// The first backup is restored at once, so that a plain mistake is not blamed on a fault. The next backup may hide what
// a fault has done to the repository. So the backups are listed right after each disturbance, and the targets that it
// most likely hurts are restored. A recipe's other backups are restored before the next backup, and all targets when
// the plan ends. A fault that the procedure does not promise to withstand comes after that; what it does is only
// counted.
//
// A copy of the object goes on from where the original stood. One thread.

#ifndef HARNESS_RUN_DRILL_DRILL_STEPS_H_
#define HARNESS_RUN_DRILL_DRILL_STEPS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "harness/check/backups/restore_memory.h"
#include "harness/run/drill/drill_record.h"
#include "harness/run/drill/restore_targets.h"

namespace holdfast::run {

class DrillSteps {
 public:
  // The record outlives the object. REQUIRES: it has begun.
  explicit DrillSteps(DrillRecord* record);

  // Runs the steps of the record's plan until so many are done.
  void RunUpTo(uint32_t steps);
  // Runs the other steps, and the last restores.
  void RunToEnd();
  // REQUIRES: the site is in a saved state, and `memory` is of that state and outlives the object.
  void SaveRestoresWith(check::RestoreMemory* memory) { targets_.SaveRestoresWith(memory); }

 private:
  using Backup = RestoreTargets::Backup;

  void CarryOut(const plan::Step& step);
  // Returns nullopt if the run has stopped.
  std::optional<DrillRecord::Done> Perform(const plan::Step& step);
  // Returns whether a fault has struck.
  bool NoteFault(const plan::Drill& drill, const DrillRecord::Done& done);
  void NoteEvent(Situation situation, plan::Drill::Action action, const std::string& text,
                 std::vector<std::string> lines);

  void MakeBackup(const plan::Step& step);
  void MakeCalmBackup();
  void RepairHelperFiles(const Strike& strike);
  void SettleDoubt();
  void NoteBackup(uint32_t number, const DrillRecord::Done& done, const CommandRun& command);
  // Returns whether a fault has struck.
  bool Archive(const plan::Step& step);
  void Expire(const plan::Step& step);

  void ReturnToFiles(bool on_new_timeline);
  void Fork(uint32_t period, Situation situation, plan::Drill::Action action, const std::string& text);

  void Restore(const plan::Step& step);
  void CompleteArchive();
  void RestoreLatest();
  void RestoreUncheckedBackups();
  void RestoreTheRest();

  check::RepositoryModel& model() { return targets_.model(); }

  DrillRecord* record_;
  plan::BackupProcedure procedure_;
  RestoreTargets targets_;
  uint32_t step_ = 0;                   // from 1
  std::optional<uint32_t> kept_after_;  // the last period before the image of the server's files
  bool has_newer_timeline_ = false;     // than that image
  bool is_archived_ = false;            // The archive has all that was committed before the last period ended.
  bool has_ended_ = false;              // There is no original any more, or nothing is owed.
  bool has_fresh_fault_ = false;        // One has struck since the last backup began.
  bool has_expired_ = false;            // An expiry has succeeded on more backups than it keeps.
};

}  // namespace holdfast::run

#endif  // HARNESS_RUN_DRILL_DRILL_STEPS_H_
