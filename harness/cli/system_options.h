// Which system a command runs its plans on: the in-tree cluster in the simulator, or as real servers, or a system
// behind a driver. This is the only place that knows them all.

#ifndef HARNESS_CLI_SYSTEM_OPTIONS_H_
#define HARNESS_CLI_SYSTEM_OPTIONS_H_

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "harness/campaign/trial.pb.h"
#include "harness/cluster/system.h"
#include "harness/driver/host/run_guard.h"
#include "harness/driver/host/user_backup.h"

namespace holdfast::cli {

// These values of --stage name no file.
inline constexpr char kNewStage[] = "new";
inline constexpr char kNoStage[] = "none";

struct SystemFlags {
  std::string cluster = "sim";
  bool is_own_cluster = false;  // the command asks for the cluster of this project, whatever a plan names
  std::string system;           // the name of a system, or a driver; empty: the cluster of this project
  std::string programs;         // the folder with its programs; empty: they are in PATH
  uint32_t speed = 4;
  std::string server_binary;  // empty: beside this command
  std::string work_dir;
  bool keep_data = false;
  // A user's own backup procedure, as in driver::BackupCommands.
  std::string save = {};
  std::string restore = {};
  uint32_t nodes = 0;
  std::string covers = {};
  std::string load = {};
  std::string faults = {};
  std::vector<std::string> repositories = {};
  std::vector<std::string> writable = {};
  bool no_sandbox = false;
  std::string recipe = {};  // an absolute path. It sets `system`, `save` and `restore`.
  bool durable = false;
  std::string disk = {};
  std::string older = {};  // the folder with the chaos server of another build; empty: all nodes run the same one
  std::map<std::string, std::string> settings = {};  // that all plans of a campaign have
  std::string stage = {};                            // as --stage; empty: ChooseStage decides
  std::optional<driver::Stage> script = {};  // what ChooseStage has learnt of the commands, also without a stage
  std::string cache = {};                    // as in driver::Node
};

inline bool HasStage(const SystemFlags& flags) { return !flags.stage.empty() && flags.stage != kNoStage; }

// The flags of a command that knows only the simulator.
inline SystemFlags OwnCluster() {
  SystemFlags flags;
  flags.is_own_cluster = true;
  return flags;
}

// --cluster.
void AddClusterOption(CLI::App* command, SystemFlags* flags);
// --programs.
void AddProgramsOption(CLI::App* command, std::string* programs);
// --recipe.
CLI::Option* AddRecipeOption(CLI::App* command, SystemFlags* flags);
// --disk.
void AddDiskOption(CLI::App* command, SystemFlags* flags);
// --save, --restore, --recipe, and the flags that need them.
void AddBackupOptions(CLI::App* command, SystemFlags* flags);
// --system, --programs, --save, --restore and --nodes. --cluster comes first, if the command has it.
void AddSystemOption(CLI::App* command, SystemFlags* flags);
// --speed.
void AddSpeedOption(CLI::App* command, SystemFlags* flags);
// --server-binary, --older, --work-dir and --keep-data.
void AddProcessOptions(CLI::App* command, SystemFlags* flags);

// InvalidArgument: a flag is about a user's backups, and there are none.
absl::Status CheckBackupFlags(const SystemFlags& flags);
// InvalidArgument: a folder or a name is wrong.
absl::StatusOr<driver::BackupCommands> BackupCommandsOf(const SystemFlags& flags);

// Returns whether plans run on real servers, where no two runs are the same.
bool IsProcesses(const SystemFlags& flags);

// Returns what findings and campaigns keep of the flags, or nothing if none of those is set.
std::optional<campaign::SystemUse> UseOf(const SystemFlags& flags);

// Names the system of the flags in a Trial or in Settings.
template <typename Stored>
void StoreSystem(const SystemFlags& flags, Stored* stored) {
  if (const auto use = UseOf(flags)) *stored->mutable_use() = *use;
  if (!IsProcesses(flags)) return;
  stored->set_cluster(campaign::PROCESSES);
  stored->set_speed(flags.speed);
  stored->set_system(flags.system);
}

// Takes the system from a FindingRecord or from Settings. Flags that say how it is used count more, if they are set.
template <typename Stored>
void TakeSystem(const Stored& stored, SystemFlags* flags) {
  flags->cluster = stored.cluster() == campaign::PROCESSES ? "process" : "sim";
  flags->system = stored.system();
  flags->speed = std::max(1U, stored.speed());
  if (flags->programs.empty()) flags->programs = stored.use().programs();
  if (flags->older.empty()) flags->older = stored.use().older();
  if (flags->save.empty()) flags->save = stored.use().save();
  if (flags->restore.empty()) flags->restore = stored.use().restore();
  if (flags->nodes == 0) flags->nodes = stored.use().nodes();
  if (flags->covers.empty()) flags->covers = stored.use().covers();
  if (flags->load.empty()) flags->load = stored.use().load();
  if (flags->faults.empty()) flags->faults = stored.use().faults();
  if (flags->recipe.empty() && flags->save == stored.use().save()) flags->recipe = stored.use().recipe();
  if (flags->stage.empty()) flags->stage = stored.use().stage();
  if (flags->disk.empty()) flags->disk = stored.use().disk();
  flags->durable |= stored.use().durable();
  const auto& repositories = stored.use().repositories();
  if (flags->repositories.empty()) flags->repositories.assign(repositories.begin(), repositories.end());
}

// A system, and the guard of its clusters' processes and files: nothing is left of them when this object goes, or when
// Holdfast is killed.
class ChosenSystem {
 public:
  ChosenSystem() = default;  // has no system yet
  // InvalidArgument: there is no server binary, or no such directory.
  static absl::StatusOr<ChosenSystem> Make(const SystemFlags& flags);

  System* get() const { return system_.get(); }

 private:
  std::unique_ptr<driver::RunGuard> guard_;
  std::unique_ptr<System> system_;
};

// A run in processes takes the time that its plan takes, on a machine that may be busy.
inline constexpr int64_t kProcessTimeoutMs = 3'600'000;

}  // namespace holdfast::cli

#endif  // HARNESS_CLI_SYSTEM_OPTIONS_H_
