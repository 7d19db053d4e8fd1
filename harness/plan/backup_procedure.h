// This data says what a user's backup procedure can do and what it promises. Plans ask nothing else of it.

#ifndef HARNESS_PLAN_BACKUP_PROCEDURE_H_
#define HARNESS_PLAN_BACKUP_PROCEDURE_H_

#include <cstdint>

namespace holdfast::plan {

struct BackupProcedure {
  bool is_durable = false;  // What has succeeded survives a power loss.
  bool allows_ddl = false;  // A backup that has succeeded is right although native commands have run meanwhile.
  bool is_recipe = false;   // Otherwise it is a pair of commands: a recipe that can only back up, and restore by name.
  // All that its commands change can be taken back, so that several plans can run on one server.
  bool can_be_reset = false;

  bool restores_names = true;
  bool restores_latest = false;
  bool restores_times = false;
  bool restores_over_old = false;
  bool restores_durably = false;
  bool archives = false;  // Restores of the latest state and of times replay the archived log.
  bool lists = false;
  bool expires = false;
  uint32_t keeps = 0;          // Not 0: a backup itself removes all but so many of the newest.
  bool has_timelines = false;  // The system can fail over, and the procedure is a recipe.
  uint64_t scripts = 0;        // a fingerprint of their texts
};

}  // namespace holdfast::plan

#endif  // HARNESS_PLAN_BACKUP_PROCEDURE_H_
