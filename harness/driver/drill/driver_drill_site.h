// A drill site on a system behind a driver that has a sample database.
//
// Thread rule: that of LiveSystem. The process moves into the sandbox, so it should end with its drill.

#ifndef HARNESS_DRIVER_DRILL_DRIVER_DRILL_SITE_H_
#define HARNESS_DRIVER_DRILL_DRIVER_DRILL_SITE_H_

#include <ctime>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "harness/cluster/drill_site.h"
#include "harness/driver/drill/loaded_action.h"
#include "harness/driver/drill/sample_reader.h"
#include "harness/driver/drill/saved_states.h"
#include "harness/driver/drill/shared_folders.h"
#include "harness/driver/drill/written_folders.h"
#include "harness/driver/host/live_system.h"
#include "harness/driver/sandbox/file_checkpoint.h"
#include "harness/plan/generate/drill_plans.h"

namespace holdfast::driver {

// Returns what the commands can do and promise on this system.
plan::BackupProcedure ProcedureOf(const BackupCommands& commands, const Description& system);

class DriverDrillSite final : public DrillSite {
 public:
  // What was done once for all plans; see preflight.h.
  struct Preparation {
    std::vector<std::string> hazards = {};  // the names of those that the sample goes without
    bool has_met_hazards = false;           // Otherwise the commands could not be tried on them.
    std::string image = {};  // Not empty: the server's files after --load, with which the system was created.
    std::string why_no_image = {};
    uint64_t load_ms = 0;
    // ObjectId::Whole of all objects before --load and the recipe's `setup`; nullopt if there is neither.
    std::optional<std::set<std::string>> sample_objects = {};
    WrittenFolders folders = {};  // outside the repository, in which the backup command leaves files
  };
  struct Options {
    BackupCommands commands;
    plan::DrillFaults faults = plan::DrillFaults::kNone;      // those of the campaign
    process::disk::Model disk = process::disk::Model::kExt4;  // of the repository
    std::vector<std::string> choices = {};                    // of the recipe, as "NAME=value"
    Preparation preparation = {};
    // The folder that takes the evidence of findings, and an open file of it, since the sandbox hides it. -1: none.
    std::string evidence_parent = {};
    int open_evidence_parent = -1;
    std::set<std::string> lost_kinds = {};  // see kLostKindsSetting
  };
  // `folders` outlives the object.
  DriverDrillSite(std::unique_ptr<LiveSystem> system, Options options, const SharedFolders* folders);
  ~DriverDrillSite() override;

  // InvalidArgument: the command of --load or the recipe's `setup` has failed.
  absl::Status Open() override;
  // These are the steps of Open, in their order.
  absl::Status Populate();
  absl::Status Load();
  absl::Status SetUp();
  uint64_t load_ms() const { return commands_->load_ms(); }
  SampleReader& reader() { return reader_; }
  // Remembers the files of the sandbox, if there is one. The next new server finds them as they are now.
  absl::Status KeepMachine();
  void ForgetMachine() { machine_.reset(); }
  // Returns the files of the sandbox that have changed since, and the repositories that are not empty.
  std::vector<std::filesystem::path> ChangedFiles() const;
  absl::Status RollMachineBack() { return machine_ ? machine_->RollBack() : absl::OkStatus(); }

  plan::BackupProcedure Procedure() const override { return procedure_; }
  std::vector<check::ObjectKind> Kinds() const override;
  std::set<std::string> UsersObjects() const override { return users_objects_; }
  absl::StatusOr<std::vector<check::ObjectDifference>> Contrast(const check::ObjectDifference& group) override {
    return reader_.Contrast(group);
  }
  std::string WhyNot(plan::Drill::Fault fault) const override;
  std::string WhyPowerLossProvesNothing() const override;
  absl::StatusOr<Period> Perform(uint32_t backup, const plan::Step& step) override;
  absl::StatusOr<CommandRun> List() override;
  absl::Status SetOriginalAside() override;
  absl::StatusOr<Restored> Restore(const Target& target, Server server, const plan::Step& step) override;
  absl::Status KeepFiles() override;
  absl::Status ReturnToFiles(bool on_new_timeline) override;
  absl::StatusOr<uint32_t> SaveState() override;
  absl::Status ReturnToState(uint32_t state) override;
  std::vector<check::FileChange> Changes() const override;
  std::vector<std::string> Remarks() const override;
  std::set<std::string> Writers() const override;
  std::string KeepEvidence() override;
  std::string Logs() const override;
  Secrets KnownSecrets() const override { return system_->user_backup()->secrets(); }
  std::string Stall() const override { return system_->stalls().Longest(); }

 private:
  // Returns why this machine can't let the fault strike; empty if it can.
  std::string WhyImpossible(plan::Drill::Fault fault) const;
  void AwaitNewSecond();
  // Runs the action, on a stage as one night.
  absl::Status RunAction(const plan::Step& step, LoadedAction* action, Period* period);
  absl::Status Change(uint32_t commands, uint64_t salt, Period* period);
  absl::Status BringOriginalBack();
  absl::Status StartAsOriginal();
  bool IsOfArchiver(const plan::Drill::Call& pattern) const;
  // Kills all servers, and takes the disk of a restored one away.
  void EndServers();
  absl::Status MakeNewServer(Server server, bool notes_paths);
  // Does what has to come before a restore whose fault strikes the disk of the new server.
  absl::Status PrepareServerDisk(const Target& target, Server server, const plan::Step& step);
  // Starts the new server again, on a disk of Holdfast's.
  absl::Status MountServerDisk();
  absl::StatusOr<Restored> RunRestore(const Target& target, const plan::Step& step);

  struct SavedOriginal {
    uint32_t last_transaction = 0;
    std::time_t last_backup_second = 0;
    StagedMachine::Calendar calendar = {};
    std::optional<check::DatabaseState> survey = {};  // after a start from the saved files
  };

  const std::unique_ptr<LiveSystem> system_;
  const Options options_;
  const plan::BackupProcedure procedure_;
  const SharedFolders* const folders_;
  std::unique_ptr<RepositoryDisk> repository_;
  std::unique_ptr<ProcedureCommands> commands_;
  UserBackup beside_;
  SampleReader reader_;
  std::set<std::string> users_objects_;
  std::optional<FileCheckpoint> machine_;         // as the first restore since the original last ran has found it
  std::optional<check::DatabaseState> original_;  // nullopt: it has changed since the last survey
  bool is_aside_ = false;                         // The original is down, and its files lie beside the nodes'.
  bool has_restored_server_ = false;              // The nodes are as a test restore has left them.
  std::map<plan::Drill::Action, CountedOperations> counted_;
  std::map<plan::Drill::Target, CountedOperations> counted_restores_;
  bool has_notifier_ = true;  // No backup has shown that the machine lacks one.
  bool keeps_backups_elsewhere_ = false;
  uint32_t last_transaction_ = 0;
  std::time_t last_backup_second_ = 0;  // in which a backup last ended
  std::set<std::string> remarks_;
  std::unique_ptr<process::MountedDisk> server_disk_;  // of the restored server; may be null
  std::optional<SavedStates> states_;
  std::vector<SavedOriginal> originals_;  // by the number of the state
  std::optional<uint32_t> state_;         // that was last saved or returned to
  bool is_as_saved_ = false;              // The original has not changed since.
};

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_DRILL_DRIVER_DRILL_SITE_H_
