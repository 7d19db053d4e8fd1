#include "harness/run/drill/strike_text.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "harness/plan/drill_calls.h"

namespace holdfast::run {
namespace {

using plan::Drill;

// Returns words such as "the rename to backup.info".
std::string OperationText(faults::DiskOperation operation, const Strike& strike) {
  using enum faults::DiskOperation;
  const std::string path = strike.path == "." ? "the repository" : strike.path;
  switch (operation) {
    case kAppend:
    case kWrite:
      return absl::StrCat("the write to ", path, " at byte ", strike.number);
    case kRead:
      return absl::StrCat("the read of ", path, " at byte ", strike.number);
    case kSync:
    case kSyncDirectory:
      return "the sync of " + path;
    case kRename:
      return "the rename to " + path;
    case kUnlink:
    case kRemoveDirectory:
      return "the removal of " + path;
    case kOpen:
      return "the opening of " + path;
    case kClose:
      return "the closing of " + path;
    case kTruncate:
      return "the truncation of " + path;
    default:
      return "the creation of " + path;
  }
}

const char* MeanwhileText(const Strike& strike) {
  const Drill::Fault fault = strike.fault;
  if (strike.place && strike.place->is_brief()) return "a transaction and a checkpoint passed";
  if (fault == Drill::CHANGES) return "native commands ran";
  return fault == Drill::PAUSE ? "checkpoints passed" : fault == Drill::TWICE ? "a second backup ran" : "an expiry ran";
}

std::string StrikeOnDiskText(const std::string& operation, const Strike& strike) {
  const std::string when = absl::StrCat(strike.is_after ? "right after " : "at ", operation);
  const std::string by = " by " + strike.program;
  const char* const side = strike.place && plan::StandsStillBefore(*strike.place) ? "before " : "after ";
  switch (strike.fault) {
    case Drill::FULL_DISK:
    case Drill::LAST_WRITE:
      return absl::StrCat("the disk was full at ", operation, by);
    case Drill::SERVER_DISK_FULL:
      return absl::StrCat("the disk of the new server was full at ", operation, by);
    case Drill::IO_ERROR:
      return absl::StrCat(operation, by, " failed");
    case Drill::KILL:
      if (strike.place && strike.place->kills_all()) return absl::StrCat("the whole command was killed ", when, by);
      return absl::StrCat(strike.program, " was killed ", when);
    case Drill::POWER:
      return absl::StrCat("the power went ", when, by, " (", strike.file_system, ")");
    default:
      return absl::StrCat(MeanwhileText(strike), " while the command stood still ", side, operation, by);
  }
}

// Only connections, requests and the opening of the database's files count as steps.
std::string MomentText(const Strike& strike) {
  const std::string operation = strike.place ? strike.place->operation() : "";
  if (operation == plan::kReadDataCall) return " amid a file of the database";
  if (operation == plan::kPipeCall) return " at a write to a pipe";
  if (operation == plan::kAppendElsewhereCall) return " at a write to a file";
  return absl::StrCat(" at step ", strike.number, " of the command");
}

}  // namespace

std::string StrikeText(const Strike& strike) {
  if (strike.operation) return StrikeOnDiskText(OperationText(*strike.operation, strike), strike);
  const std::string when = MomentText(strike);
  switch (strike.fault) {
    case Drill::POWER_AFTER:
      return absl::StrCat("the power went right after ",
                          strike.is_over_leftovers ? "the restore, which ran over the files of one that was killed"
                          : strike.action == Drill::BACKUP  ? "a backup"
                          : strike.action == Drill::RESTORE ? "the restore"
                          : strike.action == Drill::EXPIRE  ? "an expiry"
                                                            : "an archiving",
                          " (", strike.file_system, ")");
    case Drill::FULL_DISK:
    case Drill::LAST_WRITE:
      return absl::StrCat("the disk was full when ", strike.program, " wrote to ", strike.path, " at byte ",
                          strike.number);
    case Drill::CRASH:
      return absl::StrCat("the server crashed while ", strike.program, " ran,", when);
    case Drill::CUT:
      return absl::StrCat("the connection of ", strike.program, " broke", when);
    case Drill::KILL:
      return absl::StrCat(strike.program, " was killed", when);
    default:
      return absl::StrCat(MeanwhileText(strike), " while ", strike.program, " stood still", when);
  }
}

check::Facts FactsOfStrike(const Strike& strike) {
  check::Facts facts = {{"kind", Drill::Fault_Name(strike.fault)}, {"fault", StrikeText(strike)}};
  if (strike.operation && strike.place) facts.emplace_back("place", plan::KindText(*strike.place));
  if (!strike.commands.empty()) facts.emplace_back("commands", absl::StrJoin(strike.commands, "\n"));
  if (strike.program_status) facts.emplace_back("program_status", *strike.program_status);
  return facts;
}

}  // namespace holdfast::run
