// A step in the test of a user's own backup procedure.

#include <algorithm>
#include <initializer_list>
#include <string>

#include "absl/strings/str_cat.h"
#include "faults/refuse.h"
#include "harness/plan/drill_calls.h"
#include "harness/plan/steps/step_kinds.h"

namespace holdfast::plan {
namespace {

const char* DrillFaultText(Drill::Fault fault) {
  switch (fault) {
    case Drill::CRASH:
      return "the server crashes";
    case Drill::CUT:
      return "a connection breaks";
    case Drill::KILL:
      return "one of its programs is killed";
    case Drill::FULL_DISK:
      return "the disk fills up";
    case Drill::LAST_WRITE:
      return "the disk fills up at a short write";
    case Drill::IO_ERROR:
      return "an operation on the repository fails";
    case Drill::PAUSE:
      return "it stands still for long";
    case Drill::TWICE:
      return "a second backup is made";
    case Drill::EXPIRY:
      return "old backups expire";
    case Drill::CHANGES:
      return "native commands change the database";
    case Drill::POWER:
      return "the power goes";
    case Drill::SERVER_DISK_FULL:
      return "the disk of the new server fills up";
    default:
      return "";
  }
}

std::string DrillActionText(const Drill& drill) {
  const char* const target = drill.target() == Drill::NAME     ? "a backup by its name"
                             : drill.target() == Drill::LATEST ? "the latest state"
                                                               : "a point in time";
  switch (drill.action()) {
    case Drill::ARCHIVE:
      return "archive the WAL";
    case Drill::MARK_TIME:
      return "note a point in time, and archive the WAL";
    case Drill::EXPIRE:
      return absl::StrCat("expire backups with a retention of ", std::max(drill.keep(), 1U));
    case Drill::RESTORE:
      return absl::StrCat("restore ", target, " on a new server");
    case Drill::KEEP_FILES:
      return "keep an image of the server's files";
    case Drill::FAIL_OVER:
      return "fail over to a replica that is as old as the image";
    case Drill::RETURN_TO_FILES:
      return "start the server from the image";
    case Drill::RESTORE_AND_GO_ON:
      return absl::StrCat("restore ", target, ", and go on working there");
    default:
      return drill.is_calm() ? "back up" : "back up under load";
  }
}

const char* ListingText(Drill::Listing listing) {
  if (listing == Drill::AS_STORED) return "";
  return listing == Drill::ASCENDING ? ", with folders that list their names in ascending order"
                                     : ", with folders that list their names in descending order";
}

// Returns what the procedure lacks for the step, or null.
const char* LackOfProcedure(const Drill& drill, const BackupProcedure& procedure) {
  const Drill::Action action = drill.action();
  const bool expires =
      action == Drill::EXPIRE || drill.fault() == Drill::EXPIRY || drill.restore_fault() == Drill::EXPIRY;
  const bool is_of_pair = action == Drill::BACKUP || (action == Drill::RESTORE && drill.target() == Drill::NAME);
  if (!procedure.is_recipe && (!is_of_pair || expires)) return "--recipe";
  const bool archives = action == Drill::ARCHIVE || action == Drill::MARK_TIME || action == Drill::RESTORE_AND_GO_ON;
  if (archives && !procedure.archives) return "a recipe with an archive";
  if (drill.restore_fault() == Drill::POWER_AFTER && !procedure.restores_durably)
    return "a recipe with durable_restore";
  if (expires && !procedure.expires) return "a recipe with expire";
  const bool forks = action == Drill::KEEP_FILES || action == Drill::FAIL_OVER || action == Drill::RETURN_TO_FILES ||
                     action == Drill::RESTORE_AND_GO_ON;
  if (forks && !procedure.has_timelines) return "a system with timelines";
  const bool has_target = drill.target() == Drill::NAME     ? procedure.restores_names
                          : drill.target() == Drill::LATEST ? procedure.restores_latest
                                                            : procedure.restores_times;
  const bool restores = action == Drill::RESTORE || action == Drill::RESTORE_AND_GO_ON;
  return restores && !has_target ? "a recipe that has this target" : nullptr;
}

absl::Status CheckDrillFaults(const Drill& drill) {
  const auto is_one_of = [](Drill::Fault fault, std::initializer_list<Drill::Fault> faults) {
    return fault == Drill::NO_FAULT || std::ranges::contains(faults, fault);
  };
  if (!is_one_of(drill.restore_fault(), {Drill::CUT, Drill::KILL, Drill::FULL_DISK, Drill::IO_ERROR, Drill::EXPIRY,
                                         Drill::SERVER_DISK_FULL, Drill::POWER_AFTER})) {
    return faults::Refuse("restore_fault is ", Drill::Fault_Name(drill.restore_fault()),
                          "; CUT, KILL, FULL_DISK, IO_ERROR, EXPIRY, SERVER_DISK_FULL or POWER_AFTER is wanted");
  }
  const bool writes = drill.action() == Drill::ARCHIVE || drill.action() == Drill::EXPIRE;
  const bool is_of_writer = is_one_of(drill.fault(), {Drill::CUT, Drill::KILL, Drill::FULL_DISK, Drill::LAST_WRITE,
                                                      Drill::IO_ERROR, Drill::POWER, Drill::POWER_AFTER});
  const bool is_of_backup = drill.action() == Drill::BACKUP && drill.fault() != Drill::SERVER_DISK_FULL;
  if (drill.fault() != Drill::NO_FAULT && !is_of_backup && !(writes && is_of_writer)) {
    return faults::Refuse(Drill::Fault_Name(drill.fault()), " can't strike ", Drill::Action_Name(drill.action()));
  }
  if ((drill.fault() == Drill::CHANGES) == drill.commands().empty() || drill.commands_size() > 1000) {
    return faults::Refuse("the fault CHANGES needs 1 to 1000 commands, and no other fault has any");
  }
  if (drill.has_call() && (drill.call().nth() == 0 || (!OperationOf(drill.call()) && !IsSystemCall(drill.call())))) {
    return faults::Refuse("the call needs an operation such as rename, and an nth from 1");
  }
  if (drill.call().kills_all() &&
      (drill.action() != Drill::BACKUP || drill.fault() != Drill::KILL || IsSystemCall(drill.call()))) {
    return faults::Refuse("kills_all needs the fault KILL of a backup, at an operation on the repository");
  }
  if (drill.call().stays_full() &&
      (drill.action() != Drill::BACKUP || drill.fault() != Drill::FULL_DISK || IsSystemCall(drill.call()))) {
    return faults::Refuse("stays_full needs the fault FULL_DISK of a backup, at an operation on the repository");
  }
  if (drill.call().is_brief() && drill.fault() != Drill::PAUSE) return faults::Refuse("is_brief needs the fault PAUSE");
  return absl::OkStatus();
}

class DrillKind final : public StepKind {
 public:
  bool Is(const Step& step) const override { return step.has_drill(); }

  absl::Status Check(const Step& step, PlanSoFar* plan) const override {
    const Drill& drill = step.drill();
    if (!plan->system.can(Ability::kDrills)) {
      return faults::Refuse("a drill needs --recipe or --save and --restore, and a system that has a sample database");
    }
    if (drill.changes() > 1000) return faults::Refuse("changes is ", drill.changes(), ", more than 1000");
    if (drill.at_permille() > 1000) return faults::Refuse("at_permille is ", drill.at_permille(), ", more than 1000");
    if (!Drill::Fault_IsValid(drill.fault())) return faults::Refuse("there is no fault ", drill.fault());
    if (!Drill::Action_IsValid(drill.action())) return faults::Refuse("there is no action ", drill.action());
    if (!Drill::Listing_IsValid(drill.listing())) return faults::Refuse("there is no listing ", drill.listing());
    if (!Drill::Target_IsValid(drill.target())) return faults::Refuse("there is no target ", drill.target());
    if (const char* lack = LackOfProcedure(drill, plan->system.backup))
      return faults::Refuse("this drill needs ", lack);
    return CheckDrillFaults(drill);
  }

  std::string Text(const Step& step, faults::Words /*words*/) const override {
    const Drill& drill = step.drill();
    const auto during = [&drill](Drill::Fault fault) -> std::string {
      if (fault == Drill::KILL && drill.call().kills_all()) return " (the whole command is killed meanwhile)";
      if (fault == Drill::FULL_DISK && drill.call().stays_full()) return " (the disk fills up and stays full)";
      if (fault == Drill::PAUSE && drill.call().is_brief()) return " (it stands still for a moment meanwhile)";
      if (fault == Drill::POWER_AFTER) return " (the power goes right afterwards)";
      return fault == Drill::NO_FAULT ? "" : absl::StrCat(" (", DrillFaultText(fault), " meanwhile)");
    };
    return absl::StrCat(drill.changes() > 0 ? absl::StrCat("send ", drill.changes(), " native commands, ") : "",
                        DrillActionText(drill), ListingText(drill.listing()), during(drill.fault()),
                        drill.action() == Drill::BACKUP ? ", and later restore on a new server" : "",
                        drill.restore_fault() == Drill::POWER_AFTER && drill.at_permille() > 0
                            ? ", over the files of a restore that was killed"
                            : "",
                        during(drill.restore_fault()));
  }

  bool Simplify(Step* step) const override {
    Drill* const drill = step->mutable_drill();
    if (drill->changes() == 0) return false;
    drill->clear_changes();
    return true;
  }
};

}  // namespace

const StepKind& DrillStep() {
  static const DrillKind kind;
  return kind;
}

}  // namespace holdfast::plan
