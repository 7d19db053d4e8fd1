// A database with sample data, and a user's procedure that backs it up and restores it: what a plan of drills runs on.
//
// The server that is backed up is the *original*. A restore gets a new server in its place. Methods wait until their
// work is done. An error means that Holdfast's own side has failed, and says nothing about the user's commands. One
// thread.

#ifndef HARNESS_CLUSTER_DRILL_SITE_H_
#define HARNESS_CLUSTER_DRILL_SITE_H_

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "harness/check/backups/drill_judge.h"
#include "harness/check/backups/restore_memory.h"
#include "harness/cluster/secrets.h"
#include "harness/cluster/strike.h"
#include "harness/plan/backup_procedure.h"
#include "harness/plan/plan.pb.h"

namespace holdfast {

// One run of a user's command.
struct CommandRun {
  bool succeeded = false;
  std::string ending = {};            // One line says which command it was, how it ended, and what it printed.
  std::string complaint = {};         // the line of its output that most likely says what went wrong
  std::optional<Strike> strike = {};  // nullopt: no fault has struck it
  std::vector<std::string> lines =
      {};  // Its standard output, without empty lines. A pair's backup has its number here.
  uint64_t took_ms = 0;
};

class DrillSite {
 public:
  virtual ~DrillSite() = default;

  // Starts the original, fills it, and sets the recipe up.
  virtual absl::Status Open() = 0;
  virtual plan::BackupProcedure Procedure() const = 0;
  virtual std::vector<check::ObjectKind> Kinds() const = 0;
  // Returns check::ObjectId::Whole of all that the user has added to the sample database before the first backup.
  virtual std::set<std::string> UsersObjects() const { return {}; }
  // Returns the members in which a group differs between two states that this site has returned.
  virtual absl::StatusOr<std::vector<check::ObjectDifference>> Contrast(const check::ObjectDifference& /*group*/) {
    return absl::UnimplementedError("this site has no groups");
  }
  // Returns why no such fault can strike in this campaign; empty if it can. NO_FAULT stands for forks of the history.
  virtual std::string WhyNot(plan::Drill::Fault fault) const = 0;
  // Not empty: a power loss spares some files. What it spoils is a finding, but what it leaves has not held.
  virtual std::string WhyPowerLossProvesNothing() const { return ""; }

  struct Period {
    CommandRun command = {};  // Of an archiving: it has succeeded if the archive command has, for all of the log.
    std::optional<CommandRun> beside = {};  // the second backup of TWICE, or the expiry of EXPIRY
    check::BackupSeen seen = {};
    std::vector<std::string> changes = {};  // the native commands, as a person would type them
    std::string time = {};                  // MARK_TIME: the time of the moment `earliest`
    // The operations, if no fault has struck. `nth` is how many there were of the kind.
    std::vector<plan::Drill::Call> calls = {};
    // The command has left its folder empty, so its backup lies where the next one replaces it.
    bool is_elsewhere = false;
    bool has_disturbed_archiver = false;  // The fault may have struck the server's archive command.
  };
  // Sends the native commands of the step, and carries out a BACKUP, ARCHIVE, MARK_TIME or EXPIRE under load. `backup`
  // is the number of the next backup, and a second one gets the number after it. A fault without a call can strike only
  // if the same action has run without one before, so that its operations were counted.
  virtual absl::StatusOr<Period> Perform(uint32_t backup, const plan::Step& step) = 0;
  // Runs the recipe's `list`.
  virtual absl::StatusOr<CommandRun> List() = 0;

  // Shuts the original down, so that it outlives the restores that follow. It starts again when it is needed.
  virtual absl::Status SetOriginalAside() = 0;

  // Except with kAsItIs, the machine has no file that an earlier restore has left, as far as the site can undo those.
  enum class Server : uint8_t {
    kProvided,   // a new one, with what lies outside the scope of the backups
    kBare,       // a new one as it was initialised
    kAsItIs,     // the one that the last restore has left, unless the original has run since
    kFilled,     // the same server, on a machine that is otherwise fresh
    kSuccessor,  // as kProvided, and the restored server is the original from then on
  };
  struct Target {
    plan::Drill::Target kind = plan::Drill::NAME;
    uint32_t backup = 0;    // NAME
    std::string text = {};  // the name, if a recipe gave one, or the time
  };
  struct Restored {
    CommandRun command = {};
    std::optional<check::DatabaseState> state = {};  // nullopt: the server does not start, or can't be read
    std::string why_no_state = {};
    bool has_started = false;
    std::string server_errors = {};  // If the command has failed: the last errors in the new server's log, one a line.
    std::optional<CommandRun> expiry = {};      // of the fault EXPIRY
    std::vector<plan::Drill::Call> calls = {};  // as in Period
    std::optional<check::FilesRead> read =
        {};  // Only a restore without a fault on a new server has it, after a saved state.
  };
  // Only what the step says of the fault of a restore counts. A server that does not start because a fault struck its
  // recovery counts as a failure of the command.
  virtual absl::StatusOr<Restored> Restore(const Target& target, Server server, const plan::Step& step) = 0;

  // Keeps an image of the original's files.
  virtual absl::Status KeepFiles() = 0;
  // Kills the original, and starts it from that image. The files of the killed one are the image then. REQUIRES: there
  // is one.
  virtual absl::Status ReturnToFiles(bool on_new_timeline) = 0;

  // Keeps the original, the repository and all other files as they are now, and returns a number for that state.
  // REQUIRES, as do the next two: the procedure can be reset.
  virtual absl::StatusOr<uint32_t> SaveState() = 0;
  // Afterwards all is as if the site had been idle since that state.
  virtual absl::Status ReturnToState(uint32_t state) = 0;
  // Returns what has changed since the state that was last saved or returned to, apart from the servers' files.
  virtual std::vector<check::FileChange> Changes() const = 0;

  // Returns what a user has to know of this run besides, a sentence each.
  virtual std::vector<std::string> Remarks() const = 0;
  // Returns the names of the programs that have written to the repository.
  virtual std::set<std::string> Writers() const { return {}; }
  // Returns a new folder with a copy of the repository, which the caller owns; or an empty text.
  virtual std::string KeepEvidence() { return ""; }
  // Returns the ends of the servers' logs.
  virtual std::string Logs() const = 0;
  // Returns the secrets that were recognised in the user's commands and their output so far.
  virtual Secrets KnownSecrets() const { return {}; }
  // As in Cluster.
  virtual std::string Stall() const { return ""; }
};

}  // namespace holdfast

#endif  // HARNESS_CLUSTER_DRILL_SITE_H_
